"""Keeps clusterctl's rules in firewalld. Each is both running and saved, so firewalld never needs a reload."""

import re

from typing import Any, Dict, List, Set

from ansible.module_utils.base_firewall_rules import Firewall, Rule, as_network

# A rich rule has no comment, so this priority is clusterctl's mark. It also lets the operator's rules come first.
PRIORITY = 32123
OUR_RULE = re.compile(
    r'rule priority="%d" family="ipv[46]" source address="([^"]+)" '
    r'(?:port port="([\d-]+)" protocol="(tcp|udp)"|protocol value="(\d+)") accept' % PRIORITY
)

Zones = Dict[str, Dict[str, List[str]]]


def rich_rule(rule: Rule) -> str:
    traffic = (
        'port port="%s" protocol="%s"' % (rule.ports, rule.protocol)
        if rule.ports
        else 'protocol value="%s"' % rule.protocol
    )
    return 'rule priority="%d" family="ipv%d" source address="%s" %s accept' % (
        PRIORITY,
        as_network(rule.network).version,
        rule.network,
        traffic,
    )


def read_zones(listing: str) -> Zones:
    """Reads the output of --list-all-zones."""
    zones: Zones = {}
    zone: Dict[str, List[str]] = {}
    for line in filter(str.strip, listing.splitlines()):
        if not line[0].isspace():
            zone = zones[line.split()[0]] = {"target": [], "interfaces": [], "sources": [], "rules": []}
        elif line.strip().startswith("rule "):
            zone["rules"].append(line.strip())
        else:
            key, _colon, values = line.strip().partition(":")
            zone[key] = values.split()
    return zones


class Firewalld(Firewall):
    name = "firewalld"

    def __init__(self, module: Any, active: bool) -> None:
        """A stopped firewalld has only saved rules, and another program edits them."""
        super().__init__(module)
        self.commands = (
            {False: ["firewall-cmd"], True: ["firewall-cmd", "--permanent"]}
            if active
            else {True: ["firewall-offline-cmd"]}
        )
        self.zones = {
            permanent: read_zones(self.run(*command, "--list-all-zones"))
            for permanent, command in self.commands.items()
        }
        self.default_zone = self.run("firewall-cmd", "--get-default-zone").strip() if active else ""
        self.ours = {
            Rule(found.group(1), found.group(3) or found.group(4), found.group(2) or "", name, permanent)
            for permanent, zones in self.zones.items()
            for name, zone in zones.items()
            for found in map(OUR_RULE.fullmatch, zone["rules"])
            if found
        }

    def receiving_zones(self, zones: Zones, network: Any, interface: str) -> Set[str]:
        """A packet goes to a zone that lists its source, or else to the zone of its interface."""
        sources = [
            (name, source)
            for name, zone in zones.items()
            for source in map(as_network, zone["sources"])
            if source and source.overlaps(network)
        ]
        found = {name for name, _source in sources}
        if any(source.prefixlen <= network.prefixlen for _name, source in sources):
            return found
        return found | {
            next((name for name, zone in zones.items() if interface in zone["interfaces"]), self.default_zone)
        }

    def wanted(self, rule: Rule, interface: str) -> Set[Rule]:
        """The running and the saved settings may name different zones.

        Either can be in effect after a reload, so both get the rule.
        """
        names = {
            name
            for zones in self.zones.values()
            for name in self.receiving_zones(zones, as_network(rule.network), interface)
        }
        return {
            rule._replace(zone=name, permanent=permanent)
            for permanent, zones in self.zones.items()
            for name in names
            if name in zones and zones[name]["target"] != ["ACCEPT"]
        }

    def change(self, verb: str, rules: Set[Rule]) -> None:
        for permanent, zone in sorted({(rule.permanent, rule.zone) for rule in rules}):
            options = [
                "--%s-rich-rule=%s" % (verb, rich_rule(rule))
                for rule in sorted(rules)
                if (rule.permanent, rule.zone) == (permanent, zone)
            ]
            self.run(*self.commands[permanent], "--zone=" + zone, *options)

    def add(self, rules: Set[Rule]) -> None:
        self.change("add", rules)

    def remove(self, rules: Set[Rule]) -> None:
        self.change("remove", rules)
