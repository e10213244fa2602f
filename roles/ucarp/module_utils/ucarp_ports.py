"""Finds out which TCP ports this manager answers, or would answer if it held the virtual address."""

import contextlib
import json
import socket
import zlib

from concurrent.futures import ThreadPoolExecutor
from typing import Any, Dict, List, Optional, Set

from ansible.module_utils.clusterctl_engine import Engine, EngineError
from ansible.module_utils.ucarp_sockets import ANY, listening

WEB_PORTS = {80, 443}
MOST_PORTS = 200
FIRST_RANDOM_PORT = 32768  # A container gets another one of these at each start.
CONNECT_SECONDS = 2

Published = Dict[str, Any]


def published_by(service: Dict[str, Any]) -> List[Published]:
    """`placement` changes when the owner sends the service elsewhere."""
    spec = service["Spec"]
    if "Global" not in spec["Mode"] and not spec["Mode"].get("Replicated", {}).get("Replicas"):
        return []
    placement = zlib.crc32(
        json.dumps(sorted((spec["TaskTemplate"].get("Placement") or {}).get("Constraints") or [])).encode()
    )
    return [
        {
            "port": one["PublishedPort"],
            "name": spec["Name"],
            "id": service["ID"],
            "mesh": one.get("PublishMode") != "host",
            "placement": placement,
        }
        for one in (service.get("Endpoint") or {}).get("Ports") or []
        if one.get("Protocol") == "tcp" and one.get("PublishedPort")
    ]


def service_ports(engine: Engine) -> Optional[List[Published]]:
    """Returns None if the swarm cannot be asked."""
    try:
        return [one for service in engine.get("/services") for one in published_by(service)]
    except EngineError:
        return None


def container_ports(engine: Engine) -> Set[int]:
    try:
        published = [one for container in engine.get("/containers/json") for one in container.get("Ports") or []]
    except EngineError:
        return set()
    return {
        one["PublicPort"]
        for one in published
        if one["Type"] == "tcp" and 0 < one.get("PublicPort", 0) < FIRST_RANDOM_PORT
    }


def task_ports(engine: Engine, services: List[Published]) -> Set[int]:
    """Returns the host ports of the tasks that run on this node, or are about to."""
    if all(one["mesh"] for one in services):
        return set()
    try:
        filters = {"node": [engine.info()["Swarm"]["NodeID"]], "desired-state": ["ready", "running"]}
        here = {task["ServiceID"] for task in engine.get("/tasks", {"filters": json.dumps(filters)})}
    except EngineError:
        return set()
    return {one["port"] for one in services if one["id"] in here and not one["mesh"]}


def accepts(address: str, port: int) -> bool:
    with contextlib.suppress(OSError), socket.create_connection((address, port), CONNECT_SECONDS):
        return True
    return False


def answering(address: str, vip: str, published: Set[int]) -> Set[int]:
    """The engine listens at a published port even if nothing is behind it, so these are tried at the node's own
    address.
    """
    tried = sorted(published)[:MOST_PORTS]
    with ThreadPoolExecutor(50) as pool:
        accepted = {
            port for port, is_open in zip(tried, pool.map(lambda port: accepts(address, port), tried)) if is_open
        }
    return accepted | listening(vip) | (listening(ANY) - published)
