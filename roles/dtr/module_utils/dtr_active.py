"""Swarm attaches a replica's containers to their overlay network with a task, so they start only while their node is
active.
"""

import contextlib
import json
import time

from typing import Any, Dict, Iterator, List
from urllib.parse import urlencode

from ansible.module_utils.clusterctl_problem import Problem

TRIES = 10


def write_availability(node: Any, node_id: str, wanted: str) -> str:
    """Sets it through UCP, and returns the one from before."""
    entry = node.ucp.call("GET", "/nodes/" + node_id)
    before = str(entry["Spec"]["Availability"])
    if before != wanted:
        node.ucp.call(
            "POST",
            "/nodes/%s/update?version=%d" % (node_id, entry["Version"]["Index"]),
            dict(entry["Spec"], Availability=wanted),
        )
    return before


def set_availability(node: Any, node_id: str, wanted: str) -> str:
    """Swarm changes a node when it attaches it to a network, and then refuses a write that is based on an
    earlier read.
    """
    for _ in range(TRIES - 1):
        try:
            return write_availability(node, node_id, wanted)
        except Problem as problem:
            if "out of sequence" not in str(problem):
                raise
        time.sleep(0.3)
    return write_availability(node, node_id, wanted)


@contextlib.contextmanager
def active(node: Any) -> Iterator[None]:
    """Activates a drained or paused node for the time of the block. Containers that are attached stay so afterwards."""
    if node.dry or node.s["availability"] == "active":
        yield
        return
    node_id = node.engine.info()["Swarm"]["NodeID"]
    before = set_availability(node, node_id, "active")
    try:
        yield
    finally:
        set_availability(node, node_id, before)


def wanted_tasks(node: Any) -> List[Dict[str, Any]]:
    return list(node.ucp.call("GET", "/tasks?" + urlencode({"filters": json.dumps({"desired-state": ["running"]})})))


def refuse_waiting_data(node: Any, names: List[str]) -> None:
    """A task that waits for a node would start there, perhaps while its disk is being repaired."""
    for task in wanted_tasks(node):
        if not task.get("NodeID") and (task["Spec"].get("ContainerSpec") or {}).get("Mounts"):
            service = node.ucp.call("GET", "/services/" + task["ServiceID"])["Spec"]["Name"]
            raise Problem(
                "the upgrade has to activate %s, and the service %s, which waits with its volumes, could start there:"
                " end the maintenance or activate the node, and repeat the upgrade" % (", ".join(names), service)
            )


def end_activation(node: Any, node_id: str, before: str) -> None:
    """Swarm's own drain would part a task that has come meanwhile from its data, so its node is only paused."""
    has_replicas = True
    try:
        has_replicas = any(task.get("NodeID") == node_id and task.get("Slot") for task in wanted_tasks(node))
    finally:
        set_availability(node, node_id, "pause" if has_replicas else before)


@contextlib.contextmanager
def all_active(node: Any, names: List[str]) -> Iterator[None]:
    """Activates those of these nodes that are drained or paused, for the time of the block."""
    idle = {
        entry["Description"]["Hostname"]: entry["ID"]
        for entry in node.ucp.nodes()
        if entry["Description"]["Hostname"] in names and entry["Spec"]["Availability"] != "active"
    }
    if idle:
        refuse_waiting_data(node, sorted(idle))
    with contextlib.ExitStack() as stack:
        for node_id in idle.values():
            stack.callback(end_activation, node, node_id, set_availability(node, node_id, "active"))
        yield
