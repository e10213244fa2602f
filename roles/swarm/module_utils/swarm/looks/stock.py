"""Takes stock of what the services of a swarm use: images, and the addresses of overlay networks."""

import collections
import ipaddress

from typing import Any, Dict, List, Set

from ansible.module_utils.clusterctl_tasks import state_of
from ansible.module_utils.swarm.base.placement import at

JsonObject = Dict[str, Any]

ENDED = ("complete", "shutdown", "failed", "rejected", "orphaned", "remove")
RESERVED = 3  # A subnet's first and last address, and its gateway.
FILLING = 0.8


def needed_images(engine: Any) -> List[str]:
    """Returns the images of all services, of their rollbacks, and of the tasks that an update has not replaced yet."""
    specs = [
        at(service, key + ".TaskTemplate")
        for service in engine.get("/services", timeout=60)
        for key in ("Spec", "PreviousSpec")
    ]
    specs += [task["Spec"] for task in engine.get("/tasks", timeout=60) if state_of(task) not in ENDED]
    return sorted({at(spec, "ContainerSpec.Image") or "" for spec in specs} - {""})


def capacity_of(network: JsonObject) -> int:
    pools = [
        ipaddress.ip_network(one.get("IPRange") or one["Subnet"], strict=False)
        for one in at(network, "IPAM.Config") or []
        if one.get("Subnet")
    ]
    return sum(pool.num_addresses - RESERVED for pool in pools if pool.version == 4)


def filling_networks(
    networks: List[JsonObject], services: List[JsonObject], tasks: List[JsonObject], nodes: int
) -> List[JsonObject]:
    """Each task, each virtual address of a service, and each node that takes part in the network has one address."""
    used = collections.Counter(
        one.get("NetworkID") for service in services for one in at(service, "Endpoint.VirtualIPs") or []
    )
    hosts: Dict[str, Set[str]] = collections.defaultdict(set)
    for task in tasks:
        for attachment in [] if state_of(task) in ENDED else task.get("NetworksAttachments") or []:
            used[at(attachment, "Network.ID")] += 1
            hosts[at(attachment, "Network.ID")].update(filter(None, [task.get("NodeID")]))
    found = []
    for network in sorted(networks, key=lambda one: str(one["Name"])):
        capacity, taken = capacity_of(network), used[network["Id"]] + (
            nodes if network.get("Ingress") else len(hosts[network["Id"]])
        )
        if network.get("Driver") == "overlay" and capacity and taken >= capacity * FILLING:
            found.append(
                {
                    "code": "network_filling",
                    "message": "the network %s uses %d of its %d addresses" % (network["Name"], taken, capacity),
                    "hint": "move services to a larger network, or let them use fewer addresses",
                }
            )
    return found[:5]


def address_findings(engine: Any) -> List[JsonObject]:
    return filling_networks(
        engine.get("/networks"),
        engine.get("/services", timeout=60),
        engine.get("/tasks", {"filters": '{"desired-state": ["running", "ready"]}'}, timeout=60),
        len(engine.get("/nodes")),
    )
