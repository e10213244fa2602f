"""Sends a node's connections to dead managers on to a living one, for the time of a recovery or a restore.

A node tries the managers that it knows at random, and the new leader gives it only 30 s before it replaces its tasks.
For the gossip of the overlay networks, it only ever calls the managers that it knew when it joined. The engine can be
told neither without a restart.
"""

import os

from typing import Any, List

from ansible.module_utils.clusterctl_network import as_address, with_port
from ansible.module_utils.clusterctl_notes import read_note, write_note
from ansible.module_utils.clusterctl_problem import Problem

NOTE = "/run/clusterctl-redirects.json"  # A reboot ends the rules, and the note with them.
TIMERS = "clusterctl-redirect-"
LIFETIME = "15min"  # The rules of a recovery that is never finished end by themselves.


def rule(address: str, port: int, target: str) -> List[str]:
    return [
        "OUTPUT",
        "-p",
        "tcp",
        "-d",
        address,
        "--dport",
        str(port),
        "-m",
        "comment",
        "--comment",
        "clusterctl-recover",
        "-j",
        "DNAT",
        "--to-destination",
        with_port(target, port),
    ]


class Redirects:
    def __init__(self, module: Any) -> None:
        self.module = module

    @staticmethod
    def addresses() -> List[str]:
        return list(read_note(NOTE).get("addresses", []))

    def add(self, addresses: List[str], ports: List[int], target: str) -> bool:
        self.remove()
        addresses = [address for address in addresses if as_address(address) and (":" in address) == (":" in target)]
        if not addresses:
            return False
        program = self.module.get_bin_path("ip6tables" if ":" in target else "iptables")
        if not program:
            raise Problem("iptables is not installed")
        rules = [rule(address, port, target) for address in addresses for port in ports]
        undo = [[program, "-w", "-t", "nat", "-D"] + one for one in rules]
        write_note(NOTE, {"addresses": addresses, "undo": undo})
        for number, command in enumerate(undo + [["rm", "-f", NOTE]]):
            self.module.run_command(
                ["systemd-run", "--quiet", "--collect", "--unit", "%s%d" % (TIMERS, number), "--on-active", LIFETIME]
                + command
            )
        for one in rules:
            code, _out, error = self.module.run_command([program, "-w", "-t", "nat", "-I"] + one)
            if code != 0:
                self.remove()
                raise Problem("iptables refuses the rule: %s" % error.strip())
        return True

    def remove(self) -> bool:
        undo = read_note(NOTE).get("undo", [])
        for command in undo:
            self.module.run_command(command)
        if undo:
            self.module.run_command(["systemctl", "stop", TIMERS + "*.timer"])
            os.unlink(NOTE)
        return bool(undo)
