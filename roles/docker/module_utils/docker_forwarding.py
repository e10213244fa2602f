"""Examines and repairs what the kernel needs to carry the traffic of containers: forwarding, and the engine's bridges
and firewall rules.
"""

import glob
import os
import re

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_files import Files
from ansible.module_utils.clusterctl_machine import processes, read_text
from ansible.module_utils.clusterctl_overrides import overridden
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.docker_restart import Containers, containers_of_operator, deleted_by_restart, restart_refusal

SWITCH = "/proc/sys/net/ipv4/ip_forward"
LINKS = "/sys/class/net"
# Files are applied in the order of their names, and the last value wins.
OVERRIDE = "/etc/sysctl.d/zz-clusterctl-forwarding.conf"
SYSCTL_FILES = (
    "/etc/sysctl.conf",
    "/etc/sysctl.d/*.conf",
    "/run/sysctl.d/*.conf",
    "/usr/local/lib/sysctl.d/*.conf",
    "/usr/lib/sysctl.d/*.conf",
)
TURNS_OFF = re.compile(r"^\s*-?net[./]ipv4[./](ip_forward|conf[./]all[./]forwarding)\s*=\s*0\s*$", re.M)
# Each row holds a table, a chain, and a rule that the engine puts there for its default bridge.
RULES = (
    ("filter", "FORWARD", r"-j DOCKER(-FORWARD)?$"),
    ("nat", "PREROUTING", r"-j DOCKER$"),
    ("nat", "POSTROUTING", r"-o {bridge} .*-j (MASQUERADE|SNAT)"),
)


def broken_bridges(networks: List[Dict[str, Any]]) -> Dict[str, str]:
    """Returns "gone" or "down" for each of the engine's two own bridges that carries no traffic."""
    usual = {"bridge": "docker0", "docker_gwbridge": "docker_gwbridge"}
    names = [
        (network.get("Options") or {}).get("com.docker.network.bridge.name", usual[network["Name"]])
        for network in networks
        if network["Name"] in usual and network.get("Driver") == "bridge"
    ]
    flags = {name: read_text("%s/%s/flags" % (LINKS, name)).strip() for name in names}
    return {
        name: "down" if text else "gone" for name, text in flags.items() if not int(text or "0", 16) & 1
    }  # The lowest bit is IFF_UP.


def later_files() -> List[Dict[str, Any]]:
    """Names the files that turn forwarding off after the role's own.

    Of files with the same name, only the first counts.
    """
    files = {os.path.basename(path): path for pattern in reversed(SYSCTL_FILES[1:]) for path in glob.glob(pattern)}
    return [
        dict(
            overridden("net.ipv4.ip_forward", path),
            hint="take it out of %s, or the next reload of these files cuts the containers off" % path,
        )
        for name, path in sorted(files.items())
        if name > os.path.basename(OVERRIDE) and TURNS_OFF.search(read_text(path))
    ]


class Forwarding:
    def __init__(self, module: Any, settings: Dict[str, Any]) -> None:
        """`settings` are those of the engine's file."""
        self.module, self.settings = module, settings

    def is_turned_off(self, setting: str) -> bool:
        """Returns whether the operator has told the engine to leave this alone, in its file or by a flag."""
        flags = [word for _pid, words in processes() if words[0].endswith("dockerd") for word in words]
        return self.settings.get(setting) is False or "--%s=false" % setting in flags or "--%s=0" % setting in flags

    def missing_rules(self, networks: List[Dict[str, Any]]) -> List[str]:
        """Returns the chains that have lost the engine's rules. A chain that cannot be listed is not judged."""
        options = next((network.get("Options") or {} for network in networks if network["Name"] == "bridge"), None)
        program = self.module.get_bin_path("iptables")
        if options is None or not program or self.settings.get("firewall-backend") == "nftables":
            return []
        bridge = re.escape(options.get("com.docker.network.bridge.name", "docker0"))
        masquerades = options.get("com.docker.network.bridge.enable_ip_masquerade") != "false"
        missing = []
        for table, chain, rule in RULES if masquerades else RULES[:-1]:
            code, out, _error = self.module.run_command([program, "-w", "5", "-t", table, "-S", chain])
            if code == 0 and not re.search(rule.format(bridge=bridge), out, re.M):
                missing.append(chain)
        return [] if missing and self.is_turned_off("iptables") else missing

    def findings(self, networks: List[Dict[str, Any]]) -> List[Dict[str, Any]]:
        found: List[Dict[str, Any]] = []
        if read_text(SWITCH).strip() == "0":
            found.append(
                {
                    "code": "forwarding",
                    "broken": not self.is_turned_off("ip-forward"),
                    "hint": "take ip-forward out of the engine's settings",
                    "message": "forwarding is off (net.ipv4.ip_forward=0), so containers cannot reach other machines",
                }
            )
        contested = later_files()
        if contested and not self.is_turned_off("ip-forward"):
            found += contested
        missing = self.missing_rules(networks)
        if missing:
            found.append(
                {
                    "code": "firewall_rules",
                    "broken": True,
                    "message": (
                        "the engine's firewall rules are missing from %s, as after a reload of the firewall"
                        % ", ".join(missing)
                    ),
                }
            )
        return found + [
            {
                "code": "bridge",
                "broken": True,
                "message": "the engine's bridge %s is %s, so its containers have no network" % entry,
            }
            for entry in sorted(broken_bridges(networks).items())
        ]

    def repair(self, networks: List[Dict[str, Any]]) -> List[str]:
        files = Files(self.module, lambda: None)
        is_off = read_text(SWITCH).strip() == "0"
        contested = any(TURNS_OFF.search(read_text(path)) for pattern in SYSCTL_FILES for path in glob.glob(pattern))
        if (is_off or contested) and not self.is_turned_off("ip-forward"):
            if contested:
                files.file(
                    {
                        "path": OVERRIDE,
                        "content": "# Written by clusterctl: containers need forwarding.\nnet.ipv4.ip_forward = 1\n",
                        "mode": "0644",
                        "owner": "root",
                        "group": "root",
                        "in_place": False,
                        "restart": False,
                    }
                )
            if is_off:
                files.changes.append("turned on forwarding")
            if is_off and not self.module.check_mode:
                with open(SWITCH, "w", encoding="ascii") as switch:
                    switch.write("1\n")
        bridges = broken_bridges(networks)
        for name in sorted(name for name, state in bridges.items() if state == "down"):
            files.changes.append("brought up the bridge " + name)
            if not self.module.check_mode:
                self.module.run_command(["ip", "link", "set", "dev", name, "up"], check_rc=True)
        if "gone" in bridges.values() or self.missing_rules(networks):
            files.changes.append("restarted docker.service to restore its bridges and firewall rules")
            self.restart_engine()
        return list(files.changes)

    def restart_engine(self) -> None:
        if self.module.check_mode:
            return
        deleted = deleted_by_restart(containers_of_operator())
        if deleted:
            raise restart_refusal(deleted)
        containers = Containers()
        self.module.run_command(
            ["systemctl", "reset-failed", "docker.service"]
        )  # This also resets its limit of starts.
        code, _out, error = self.module.run_command(["systemctl", "restart", "docker.service"])
        if code != 0:
            raise Problem("docker.service did not start again: %s" % error.strip())
        containers.finish(True)
