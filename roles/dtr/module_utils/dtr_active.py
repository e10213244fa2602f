"""Swarm attaches a replica's containers to their overlay network with a task, so they start only while their node is
active.
"""

import contextlib
import time

from typing import Any, Iterator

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
