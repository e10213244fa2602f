"""The address ranges of UCP's Kubernetes, and what they collide with."""

import ipaddress
import re

from typing import Any, Dict, List, Tuple

from ansible.module_utils.clusterctl_routes import hidden_route, site_routes
from ansible.module_utils.clusterctl_steps import Version
from ansible.module_utils.ucp_versions import can, has_kubernetes

# {kind: (option of the tool, the vendor's default, a range that is usually free)}
RANGES = {
    "pod": ("--pod-cidr", "192.168.0.0/16", "100.64.0.0/16"),
    "service": ("--service-cluster-ip-range", "10.96.0.0/16", "100.65.0.0/16"),
}
DEFAULT_POOL = "10.0.0.0/8"
CALICO_LINK = re.compile(r"cali.*|tunl0|vxlan(-v6)?\.calico|kube-ipvs0")


def from_options(options: List[str], option: str) -> str:
    """Returns the last value that the words give to the option, or ""."""
    values = [
        word[len(option) + 1 :] or after
        for word, after in zip(options, options[1:] + [""])
        if word.partition("=")[0] == option
    ]
    return values[-1] if values else ""


def range_of(settings: Dict[str, Any], kind: str) -> str:
    option, default, _free = RANGES[kind]
    return from_options(settings["install_options"], option) or str(settings[kind + "_cidr"] or default)


def range_words(settings: Dict[str, Any], version: Version) -> List[str]:
    """Returns the options for the variables. An entry of ucp_install_options wins."""
    return [
        "%s=%s" % (option, settings[kind + "_cidr"])
        for kind, (option, _default, _free) in RANGES.items()
        if settings[kind + "_cidr"]
        and can(version, kind + "-range")
        and not from_options(settings["install_options"], option)
    ]


def overlaps(one: str, other: str) -> bool:
    try:
        return ipaddress.ip_network(one, strict=False).overlaps(ipaddress.ip_network(other, strict=False))
    except (ValueError, TypeError):
        return False


def pool_collision(settings: Dict[str, Any], version: Version, swarm: Dict[str, Any]) -> str:
    """`swarm` is what the engine says of its swarm.

    The vendor's own service range lies in the default pool, so only pods count.
    """
    pools = (swarm.get("Cluster") or {}).get("DefaultAddrPool") or settings["swarm_pools"] or [DEFAULT_POOL]
    pods = range_of(settings, "pod")
    found = (
        [pool for pool in pools if overlaps(pods, pool)] if has_kubernetes(version, settings["install_options"]) else []
    )
    return "UCP's pod range %s overlaps swarm's address pool %s" % (pods, found[0]) if found else ""


def advice(kind: str) -> str:
    return "set ucp_%s_cidr to a network that nothing else uses, such as %s" % (kind, RANGES[kind][2])


def collisions(settings: Dict[str, Any], version: Version, runs_here: bool) -> List[Tuple[str, str]]:
    """Returns (kind, message) for each range that would hide a network of this node.

    Where UCP runs, Calico has made routes of its own.
    """
    routes = [
        route
        for route in site_routes()
        if not CALICO_LINK.fullmatch(route["interface"]) and (route["direct"] or not runs_here)
    ]
    found = []
    for kind in RANGES if has_kubernetes(version, settings["install_options"]) else ():
        wanted = range_of(settings, kind)
        route = hidden_route(wanted, routes)
        if "/" not in wanted or not overlaps(wanted, wanted):
            found.append((kind, "UCP's %s range %r is not a network" % (kind, wanted)))
        elif route:
            found.append((kind, "UCP's %s range %s overlaps the route %s" % (kind, wanted, route)))
        elif kind == "service" and overlaps(wanted, range_of(settings, "pod")):
            found.append((kind, "UCP's service range %s overlaps its pod range" % wanted))
    return found
