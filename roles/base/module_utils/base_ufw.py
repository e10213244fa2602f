"""Keeps clusterctl's rules in ufw, which saves each rule and applies it at once."""

from typing import Any, Dict, List, Optional, Set

from ansible.module_utils.base_firewall_rules import Firewall, Rule, as_network
from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.clusterctl_problem import Problem

RULE_FILES = ("/etc/ufw/user.rules", "/etc/ufw/user6.rules")
MARK = "managed by clusterctl"
ANYWHERE = ("0.0.0.0/0", "::/0")
# ufw knows IP protocols only by name, and IP-in-IP not at all.
PROTOCOL_NAMES = {"tcp": "tcp", "udp": "udp", "50": "esp", "112": "vrrp"}
PROTOCOLS = {name: protocol for protocol, name in PROTOCOL_NAMES.items()}
# Before 0.36.2 it lacks `vrrp` too. A rule for the multicast group of that protocol takes its place.
VRRP_GROUP = "224.0.0.18"


def rule_of(fields: List[str]) -> Optional[Rule]:
    """Takes the fields of a line "### tuple ###". Returns None for a kind of rule that clusterctl never makes."""
    if len(fields) != 7:
        return None
    action, protocol, ports, destination, source_ports, source, direction = fields
    if action.startswith("route:") or (source_ports, direction) != ("any", "in") or as_network(source) is None:
        return None
    if (protocol, ports, destination) == ("any", "any", VRRP_GROUP):
        return Rule(str(as_network(source)), "112")
    if protocol not in PROTOCOLS or destination not in ANYWHERE:
        return None
    return Rule(str(as_network(source)), PROTOCOLS[protocol], "" if ports == "any" else ports.replace(":", "-"))


def words_of(rule: Rule, by_group: bool) -> List[str]:
    ports = ["port", rule.ports.replace("-", ":")] if rule.ports else []
    traffic = [VRRP_GROUP] if by_group else ["any", *ports, "proto", PROTOCOL_NAMES[rule.protocol]]
    return ["allow", "from", rule.network, "to", *traffic, "comment", MARK]


class Ufw(Firewall):
    name = "ufw"

    def __init__(self, module: Any, _active: bool) -> None:
        super().__init__(module)
        self.operators: Set[Rule] = set()
        self.words: Dict[Rule, List[str]] = {}
        for line in "\n".join(map(read_text, RULE_FILES)).splitlines():
            text, _mark, comment = line.partition("### tuple ### ")[2].partition(" comment=")
            rule = rule_of(text.split())
            if rule and text.startswith("allow ") and comment.strip() == MARK.encode().hex():
                self.words[rule] = words_of(rule, VRRP_GROUP in text.split()[3:4])
            elif rule:
                self.operators.add(rule)
        self.ours = set(self.words)

    def wanted(self, rule: Rule, interface: str) -> Set[Rule]:
        """ufw would replace the operator's rule for the same traffic with ours, even one that denies it."""
        return {rule} - self.operators if rule.protocol in PROTOCOL_NAMES else set()

    def add(self, rules: Set[Rule]) -> None:
        for rule in sorted(rules):
            try:
                self.run("ufw", *words_of(rule, False))
            except Problem as problem:
                if rule.protocol != "112" or "Unsupported protocol" not in str(problem):
                    raise
                if as_network(rule.network).version == 4:
                    self.run("ufw", *words_of(rule, True))

    def remove(self, rules: Set[Rule]) -> None:
        for rule in sorted(rules):
            self.run("ufw", "delete", *self.words[rule])
