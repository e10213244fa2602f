"""Lets open connections end on the former holder of the virtual address.

The new holder passes it the packets of connections that it does not know. The former one goes on accepting them, but
answers no ARP request. Each side's changes belong to a transient unit, which undoes them when it is stopped or its time
is over.
"""

from typing import Any, List, Tuple

from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.clusterctl_problem import Problem

UNIT = "clusterctl-ucarp-move.service"
MOST_PORTS = 15  # The match `multiport` takes no more.
ONLY_OWN_ADDRESSES, BEST_OWN_SENDER = 3, 2  # These are values of arp_ignore and arp_announce.

Change = Tuple[str, str, str]  # It has a program, the arguments that make the change, and those that undo it.


def end_changes(module: Any) -> None:
    module.run_command(["systemctl", "stop", UNIT])


def change_for(module: Any, seconds: int, changes: List[Change]) -> None:
    """Makes all changes, or raises a Problem and leaves none."""

    def path(program: str) -> str:
        found = module.get_bin_path(program)
        if not found:
            raise Problem("%s is not installed" % program)
        return str(found)

    undoing = ["--property=ExecStopPost=-%s %s" % (path(program), undo) for program, _make, undo in reversed(changes)]
    unit = [path("systemd-run"), "--collect", "--quiet", "--unit=" + UNIT] + undoing + ["sleep", str(seconds)]
    for command in [unit] + [[path(program)] + make.split() for program, make, _undo in changes]:
        code, _out, error = module.run_command(command)
        if code != 0:
            end_changes(module)
            raise Problem(error.strip().partition("\n")[0] or "%s ended with %d" % (command[0], code))


def forwarding(vip: str, interface: str, former: str, ports: List[int]) -> List[Change]:
    """The former holder also gets the new connections to `ports`, which only it answers."""
    matches = ["! --syn -m conntrack --ctstate NEW,INVALID"]
    matches += [
        "-m multiport --dports " + ",".join(map(str, ports[start : start + MOST_PORTS]))
        for start in range(0, len(ports), MOST_PORTS)
    ]
    rules = [
        "PREROUTING -i %s -d %s -p tcp %s -j %s" % (interface, vip, match, target)
        for match in matches
        for target in ("DROP", "TEE --gateway " + former)
    ]
    return [("iptables", "-w -t mangle -I " + rule, "-w -t mangle -D " + rule) for rule in rules]


def accepting(vip: str, interface: str) -> List[Change]:
    """A local route is no address on an interface.

    So the watchdog leaves it alone, and no check counts a second holder.
    """

    def value(name: str, where: str) -> int:
        return int(read_text("/proc/sys/net/ipv4/conf/%s/%s" % (where, name)).strip() or 0)

    def setting(name: str, wanted: int) -> Change:
        start = "-q -w net/ipv4/conf/%s/%s=" % (interface, name)
        return "sysctl", start + str(wanted), start + str(value(name, interface))

    changes = [setting("arp_announce", BEST_OWN_SENDER)]
    if not value("arp_ignore", interface) and not value(
        "arp_ignore", "all"
    ):  # The operator's value is at least as strict.
        changes.append(setting("arp_ignore", ONLY_OWN_ADDRESSES))
    route = "local %s/32 dev lo table local metric 1" % vip
    return changes + [("ip", "route add " + route, "route delete " + route)]
