"""Finds the operator's settings that keep all traffic of containers from leaving the node. clusterctl names them and
does not change them.
"""

import re

from typing import Any, Dict, Iterable, List

from ansible.module_utils.clusterctl_machine import read_text

INTERFACES = "/proc/sys/net/ipv4/conf"
REJECTS_ALL = re.compile(r"-A \S+ (-m comment --comment (\"[^\"]*\"|\S+) )?-j (DROP|REJECT)( --reject-with \S+)?$")
LETS_PASS = re.compile(r" -[jg] (?!LOG\b|NFLOG\b|DROP\b|REJECT\b|DOCKER-USER$|DOCKER-ISOLATION)")


def fault(cause: str, hint: str) -> Dict[str, Any]:
    return {
        "code": "forwarding_blocked",
        "fault": True,
        "message": cause + ", so containers cannot reach other machines",
        "hint": hint,
    }


def closed_interfaces(interfaces: Iterable[str]) -> List[Dict[str, Any]]:
    if read_text(INTERFACES + "/all/forwarding").strip() == "0":
        return []  # An update repairs that for all interfaces.
    return [
        fault(
            "forwarding is off on %s" % name,
            "run `sysctl -w net/ipv4/conf/%s/forwarding=1`, and remove the setting that turned it off" % name,
        )
        for name in sorted(set(interfaces))
        if name and read_text("%s/%s/forwarding" % (INTERFACES, name)).strip() == "0"
    ]


def rejecting_rule(listing: str) -> str:
    """Returns the rule that rejects every packet of a chain before another rule can let one pass, or ""."""
    for rule in listing.splitlines():
        if REJECTS_ALL.match(rule):
            return rule
        if LETS_PASS.search(rule):
            break
    return ""


def rejecting_iptables(module: Any) -> List[Dict[str, Any]]:
    program = module.get_bin_path("iptables")
    rules = [
        rejecting_rule(module.run_command([program, "-w", "5", "-S", chain])[1])
        for chain in ("FORWARD", "DOCKER-USER")
        if program
    ]
    return [
        fault(
            "the rule `%s` comes before the engine's rules" % rule,
            "remove it, or let the traffic of containers pass before it",
        )
        for rule in rules
        if rule
    ]


def dropping_nftables(module: Any) -> List[Dict[str, Any]]:
    """A packet has to pass the forward chains of all tables.

    A chain with a rule that may accept new connections is not judged.
    """
    program = module.get_bin_path("nft")
    lines = module.run_command([program, "list", "chains"])[1].splitlines() if program else []
    found, table = [], ""
    for line, following in zip(lines, lines[1:]):
        if line.startswith("table "):
            table = line[len("table ") :].rstrip(" {")
        elif table.startswith(("ip ", "inet ")) and re.search(r"hook forward .*policy drop", following):
            chain = [*table.split(), line.split()[1]]
            code, rules, _error = module.run_command([program, "list", "chain", *chain])
            passing = [rule for rule in rules.splitlines() if re.search(r"\b(accept|jump|goto|vmap|queue)\b", rule)]
            if code == 0 and all(
                re.match(r"\s*ct state [{ ]*((established|related)[, }]*)+(counter .*)?accept", rule)
                for rule in passing
            ):
                found.append(
                    fault(
                        "the nftables chain `%s` drops all forwarded traffic" % " ".join(chain),
                        "accept the traffic of the engine's bridges there, or give the chain the policy accept",
                    )
                )
    return found


def blocker_findings(module: Any, interfaces: Iterable[str]) -> List[Dict[str, Any]]:
    return closed_interfaces(interfaces) + rejecting_iptables(module) + dropping_nftables(module)
