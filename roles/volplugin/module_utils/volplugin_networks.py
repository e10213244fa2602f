"""Addresses that may reach volplugin's store, which asks nobody for a certificate."""

import ipaddress

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_network import as_address
from ansible.module_utils.clusterctl_problem import Problem

CHAIN = "CLUSTERCTL-VOLPLUGIN"


def as_networks(texts: List[str]) -> List[Any]:
    """Networks and single addresses, as ipaddress knows them."""
    found = []
    for text in texts:
        try:
            found.append(ipaddress.ip_network(str(text), strict=False))
        except ValueError:
            raise Problem("volplugin_networks: %s is no network: write it like 10.0.0.0/24" % text) from None
    return found


def firewall_rules(texts: List[str], ports: List[int]) -> Dict[int, str]:
    """{4: rules, 6: rules} for iptables-restore, spelt as iptables shows them, so that both can be compared."""
    found = {}
    for version in (4, 6):
        networks = [network for network in as_networks(texts) if network.version == version]
        lines = ["*filter", ":%s - [0:0]" % CHAIN, ":%s-OUT - [0:0]" % CHAIN]
        lines += ["-A %s -s %s -j RETURN" % (CHAIN, network) for network in networks]
        lines += ["-A %s -i lo -j RETURN" % CHAIN]
        lines += ["-A %s -p tcp -m tcp --dport %d -j DROP" % (CHAIN, port) for port in ports]
        lines += ["-A %s-OUT -d %s -j %s" % (CHAIN, network, CHAIN) for network in networks]
        found[version] = "\n".join(lines + ["COMMIT", ""])
    return found


def outsiders(texts: List[str], addresses: Dict[str, str]) -> List[str]:
    """Names in `addresses` whose address is in none of the networks. Host names are not looked up."""
    networks = as_networks(texts)
    found = []
    for name, text in sorted(addresses.items()):
        address = as_address(text)
        if address is not None and not any(
            address.version == network.version and address in network for network in networks
        ):
            found.append(name)
    return found
