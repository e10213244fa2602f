"""Chooses address pools for a new swarm that hide none of the networks which its nodes reach."""

import ipaddress

from typing import Any, Callable, Dict, List, Tuple

Route = Tuple[ipaddress.IPv4Network, bool]  # The flag says that no gateway is in between.

ENGINE_POOL = ipaddress.IPv4Network("10.0.0.0/8")
# Sites tend to number their networks from below. The engine takes its own bridges from 172.17.0.0 on and from
# 192.168.0.0/16.
CANDIDATES = [
    ENGINE_POOL,
    *reversed(list(ENGINE_POOL.subnets(new_prefix=14))),
    *map(ipaddress.IPv4Network, ("172.16.0.0/16", "198.18.0.0/15")),
]


def routes_of(hostvars: Any, hosts: List[str]) -> Dict[Route, str]:
    """Returns one host for each route."""
    return {
        (ipaddress.IPv4Network(route["network"]), route["direct"]): host
        for host in reversed(hosts)
        for route in (hostvars[host].get("clusterctl_node") or {}).get("routes", [])
    }


def free_pools(routes: Dict[Route, str], subnet_size: int) -> List[ipaddress.IPv4Network]:
    return [
        pool
        for pool in CANDIDATES
        if pool.prefixlen <= subnet_size and not any(pool.overlaps(network) for network, _direct in routes)
    ]


def swarm_pools(given: List[str], hostvars: Any, hosts: List[str], subnet_size: int) -> List[str]:
    """Returns the operator's pools, or else a free one. An empty list leaves the choice to the engine."""
    return list(given) or [
        str(pool) for pool in free_pools(routes_of(hostvars, hosts), subnet_size)[:1] if pool != ENGINE_POOL
    ]


def swarm_route_problems(given: List[str], hostvars: Any, hosts: List[str], subnet_size: int) -> List[Dict[str, str]]:
    """Returns why these hosts cannot form a swarm with the given pools, or with any that could be chosen."""
    routes = routes_of(hostvars, hosts)
    free = free_pools(routes, subnet_size)
    hint = "set swarm_address_pools to networks that the site does not use" + (", such as %s" % free[0] if free else "")
    messages = (
        []
        if given or free or subnet_size < ENGINE_POOL.prefixlen
        else ["the routes of the nodes overlap every usual address pool"]
    )
    for pool in given:
        try:
            wanted = ipaddress.IPv4Network(pool, strict=False)
        except ValueError:
            continue  # Another finding names it.
        # A site may set aside a part of a wider network that lies behind a gateway.
        messages += [
            "the address pool %s overlaps the route %s of %s" % (pool, network, host)
            for (network, direct), host in routes.items()
            if wanted.overlaps(network) and (direct or network.prefixlen >= wanted.prefixlen)
        ]
    return [{"service": "swarm", "code": "address_pools", "message": message, "hint": hint} for message in messages[:1]]


class FilterModule:
    def filters(self) -> Dict[str, Callable[..., Any]]:
        return {"swarm_pools": swarm_pools, "swarm_route_problems": swarm_route_problems}
