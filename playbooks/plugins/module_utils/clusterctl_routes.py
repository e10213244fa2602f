"""The networks that a node reaches, and whether a network of containers would hide one of them."""

import ipaddress
import re
import sys

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_machine import read_text

ROUTES = "/proc/net/route"
ENGINE_BRIDGE = re.compile(r"docker0|docker_gwbridge|br-[0-9a-f]{12}")
SHORTEST_PREFIX = 8  # A wider route stands in for the default route, as with many VPNs.


def site_routes() -> List[Dict[str, Any]]:
    """Returns the IPv4 routes as {network, interface, direct}, without the default route and those of the engine."""
    found = []
    for interface, destination, gateway, _flags, _refs, _use, _metric, mask, *_rest in map(
        str.split, read_text(ROUTES).splitlines()[1:]
    ):
        address, prefix = ipaddress.IPv4Address(int(destination, 16).to_bytes(4, sys.byteorder)), bin(
            int(mask, 16)
        ).count("1")
        if prefix >= SHORTEST_PREFIX and interface != "*" and not ENGINE_BRIDGE.fullmatch(interface):
            found.append(
                {"network": "%s/%d" % (address, prefix), "interface": interface, "direct": not int(gateway, 16)}
            )
    return found


def hidden_route(pool: str, routes: List[Dict[str, Any]]) -> str:
    """Returns a route that overlaps the pool, or "". A wider route through a gateway does not count: a site may set a
    part of it aside.
    """
    try:
        network = ipaddress.ip_network(pool, strict=False)
    except ValueError:
        return ""
    for route in routes:
        other = ipaddress.ip_network(route["network"])
        if network.overlaps(other) and (route["direct"] or other.prefixlen >= network.prefixlen):
            return "%(network)s on %(interface)s" % route
    return ""


def mtu_of(interface: str) -> int:
    """Returns 0 if there is no such interface."""
    return int(read_text("/sys/class/net/%s/mtu" % interface) or 0)
