"""Turns a dry run of the module base_firewall into findings."""

import contextlib
import ipaddress

from typing import Any, Callable, Dict, List, Mapping

MOST_NAMES = 5


def finding(code: str, message: str, hint: str = "", **marks: bool) -> Dict[str, Any]:
    return {"service": "base", "code": code, "message": message, "hint": hint, **marks}


def base_firewall_failures(seen: Mapping[str, Any]) -> List[Dict[str, Any]]:
    return [finding("firewall_failed", seen["error"])] if "error" in seen else []


def base_firewall_notices(seen: Mapping[str, Any], newcomer: bool) -> List[Dict[str, Any]]:
    """Names the ports that will be opened. Only the job shows this, and the node does not keep it."""
    subject = "the commission" if newcomer else "the next change to the node"
    return [
        finding(
            "firewall_ports",
            "%s opens %s" % (subject, change.partition(" ")[2]),
            "base_open_ports=false leaves the firewall to you",
            once=True,
        )
        for change in seen.get("changes", [])
        if change.startswith("opened ")
    ]


def base_firewall_outsiders(hostvars: Any, hosts: List[str], openings: List[Dict[str, Any]]) -> List[Dict[str, Any]]:
    """Finds the nodes of this run that the openings leave out.

    The probes would miss them, because only a few nodes send.
    """
    networks = set()
    for opening in openings:
        with contextlib.suppress(ValueError):  # The module reports that.
            networks.add(ipaddress.ip_network(opening["network"], strict=False))
    addresses = (
        {host: (hostvars[host].get("clusterctl_node") or {}).get("address") for host in hosts} if networks else {}
    )
    outside = [
        "%s (%s)" % (host, address)
        for host, address in addresses.items()
        if address and not any(ipaddress.ip_address(address) in network for network in networks)
    ]
    names = ", ".join(outside[:MOST_NAMES]) + (
        " and %d more" % (len(outside) - MOST_NAMES) if len(outside) > MOST_NAMES else ""
    )
    message = "the firewall would be opened only to %s, which leaves out %s" % (
        ", ".join(sorted(map(str, networks))),
        names,
    )
    return (
        [finding("firewall_networks", message, "list the networks of all nodes in base_cluster_networks")]
        if outside
        else []
    )


class FilterModule:
    def filters(self) -> Dict[str, Callable[..., Any]]:
        return {
            "base_firewall_failures": base_firewall_failures,
            "base_firewall_notices": base_firewall_notices,
            "base_firewall_outsiders": base_firewall_outsiders,
        }
