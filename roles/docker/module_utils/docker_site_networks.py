"""Compares the addresses and the MTU of the engine's networks with those of the site.

All findings of a running engine are warnings.
"""

import ipaddress

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_routes import hidden_route, mtu_of, site_routes

USUAL_MTU = 1500
USUAL_BRIDGE = "172.17.0.0/16"
USUAL_SWARM_POOL = "10.0.0.0/8"
NEAR_SUBNETS = 16  # A swarm hands out the subnets of its pool in order, so a route is at risk once it is this close.
MTU_OPTION = "com.docker.network.driver.mtu"
POOL_HINTS = {
    "overlay": "give overlay networks a free --subnet; only a new swarm takes other swarm_address_pools",
    "bridge": "set bip and default-address-pools in docker_daemon_options; existing networks keep their subnets",
}
MTU_HINTS = {
    "overlay": "create overlay networks, ingress too, with --opt " + MTU_OPTION + "=%d",
    "bridge": "set mtu to %d in docker_daemon_options, and give other bridge networks the option " + MTU_OPTION,
}


def overlap(what: str, pool: str, routes: List[Dict[str, Any]], driver: str) -> List[Dict[str, Any]]:
    route = hidden_route(pool, routes)
    message = "%s %s overlaps the route %s, which containers may not reach" % (what, pool, route)
    return [{"code": "address_pools", "message": message, "hint": POOL_HINTS[driver]}] if route else []


def too_large(what: str, mtu: Any, interface: str, driver: str) -> List[Dict[str, Any]]:
    """The engine subtracts its own headers from the MTU of an overlay network, so that one may equal the interface's
    too.
    """
    limit, mtu = mtu_of(interface), int(mtu) if str(mtu).isdigit() and int(mtu) else USUAL_MTU
    message = "%s is set up for an MTU of %d, but %s has %d, so large packets may be lost" % (
        what,
        mtu,
        interface,
        limit,
    )
    return [{"code": "mtu", "message": message, "hint": MTU_HINTS[driver] % limit}] if 0 < limit < mtu else []


def planned_findings(settings: Dict[str, Any], interfaces: Dict[str, str]) -> List[Dict[str, Any]]:
    """Judges an engine before it is set up.

    `interfaces` names the one that carries the traffic of each network driver.
    """
    routes, pools = site_routes(), settings.get("default-address-pools")
    found = too_large("the network bridge", settings.get("mtu"), interfaces["bridge"], "bridge")
    if settings.get("bip"):
        found += [
            dict(finding, refused=True)
            for finding in overlap("the engine's bip", str(settings["bip"]), routes, "bridge")
        ]
    for pool in pools if isinstance(pools, list) else []:
        found += overlap(
            "the engine's address pool", str(pool.get("base")) if isinstance(pool, dict) else "", routes, "bridge"
        )
    if not pools and not settings.get("bip"):
        # The engine itself avoids the networks that need no gateway.
        found += overlap(
            "the engine's usual network", USUAL_BRIDGE, [route for route in routes if not route["direct"]], "bridge"
        )
    return found


def swarm_of(info: Dict[str, Any]) -> Dict[str, Any]:
    """Returns the swarm's pools and the prefix length of their subnets. Only managers know them."""
    cluster = (info.get("Swarm") or {}).get("Cluster") or {}
    return {
        "pools": (cluster.get("DefaultAddrPool") or [USUAL_SWARM_POOL]) if cluster.get("ID") else [],
        "prefix": cluster.get("SubnetSize") or 24,
    }


def pool_remarks(info: Dict[str, Any]) -> List[Dict[str, Any]]:
    """An adoption says once that the pool overlaps a route, however far away the swarm's networks still are."""
    routes = {pool: hidden_route(pool, site_routes()) for pool in swarm_of(info)["pools"]}
    return [
        {
            "code": "address_pools",
            "message": "the swarm's address pool %s overlaps the route %s" % (pool, route),
            "hint": (
                "that does no harm until an overlay network gets such a subnet; clusterctl status warns when one comes"
                " close"
            ),
        }
        for pool, route in routes.items()
        if route
    ]


def routes_at_risk(
    pool: str, prefix: int, networks: List[Dict[str, Any]], routes: List[Dict[str, Any]]
) -> List[Dict[str, Any]]:
    """Returns the routes that lie shortly after the start of the pool, or after one of its overlay networks."""
    whole, reach = ipaddress.ip_network(pool, strict=False), NEAR_SUBNETS * 2 ** (32 - prefix)
    subnets = [
        ipaddress.ip_network(part["Subnet"], strict=False)
        for network in networks
        if network.get("Driver") == "overlay"
        for part in (network.get("IPAM") or {}).get("Config") or []
        if part.get("Subnet")
    ]
    starts = [int(whole[0])] + [int(subnet[-1]) for subnet in subnets if subnet[0] in whole]
    spans = [(route, ipaddress.ip_network(route["network"])) for route in routes]
    return [route for route, span in spans if any(int(span[0]) - reach <= start <= int(span[-1]) for start in starts)]


def network_findings(
    info: Dict[str, Any], networks: List[Dict[str, Any]], interfaces: Dict[str, str]
) -> List[Dict[str, Any]]:
    """Returns at most one finding of each kind for each driver, since a swarm can have thousands of networks."""
    own = {(network.get("Options") or {}).get("com.docker.network.bridge.name") for network in networks}
    routes = [route for route in site_routes() if route["interface"] not in own]
    found, swarm = [], swarm_of(info)
    for network in sorted(networks, key=lambda network: network["Name"]):
        driver, name = network.get("Driver", ""), "the network " + network["Name"]
        if driver not in POOL_HINTS:
            continue
        for part in (network.get("IPAM") or {}).get("Config") or []:
            found += overlap(name + " with", part.get("Subnet", ""), routes, driver)
        found += too_large(name, (network.get("Options") or {}).get(MTU_OPTION), interfaces[driver], driver)
    for pool in swarm["pools"]:
        route = hidden_route(pool, routes) and hidden_route(
            pool, routes_at_risk(pool, swarm["prefix"], networks, routes)
        )
        if route:
            found.append(
                {
                    "code": "address_pools",
                    "hint": POOL_HINTS["overlay"],
                    "message": "the next overlay networks from the swarm's address pool %s may overlap the route %s"
                    % (pool, route),
                }
            )
    return list({finding["hint"]: finding for finding in reversed(found)}.values())
