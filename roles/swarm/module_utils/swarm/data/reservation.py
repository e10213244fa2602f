"""Keeps the tasks of guarded services pending through a short restart, by a pause of the other nodes
(docs/dev/decisions/swarm.md).

The label of each paused node holds the time at which the pause ends. A timer on the manager ends it then, whatever
becomes of the job.
"""

import subprocess
import time

from typing import List, Set

from ansible.module_utils.swarm.base.nodes import Nodes, labels_of
from ansible.module_utils.swarm.base.placement import at
from ansible.module_utils.swarm.base.service import PAUSED_LABEL, UNGUARDED_LABEL, JsonObject, Service
from ansible.module_utils.swarm.data.rule import DataRule, is_allowed_on

SECONDS = 30
MOST_NODES = 50  # Each takes two writes to the swarm.
STILL_OURS = (
    '{{if and (eq .Spec.Availability "pause") (not (index .Spec.Labels "%s"))}}--availability active{{end}}'
    % UNGUARDED_LABEL
)
END_OF_PAUSE = (
    'for node in $(docker -H "$1" node ls -q --filter "node.label=$2=$3"); do '
    'docker -H "$1" node update --label-rm "$2" $(docker -H "$1" node inspect -f "$4" "$node") "$node"; done; true'
)


def is_reserving(node: JsonObject) -> bool:
    until = labels_of(node).get(PAUSED_LABEL, "")
    return until.isdigit() and time.time() < int(until)


def start_timer(socket: str, until: str) -> bool:
    command = [
        "systemd-run",
        "--collect",
        "--quiet",
        "--on-active=%d" % SECONDS,
        "--timer-property=AccuracySec=1s",
        "sh",
        "-c",
        END_OF_PAUSE,
        "sh",
        "unix://" + socket,
        PAUSED_LABEL,
        until,
        STILL_OURS,
    ]
    try:
        return (
            subprocess.run(
                command,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL,
                timeout=10,
                check=False,
            ).returncode
            == 0
        )
    except (OSError, subprocess.TimeoutExpired):
        return False


def places_of_strays(rule: DataRule, nodes: List[JsonObject], waiting: List[Service], home: str) -> Set[str]:
    """Returns the nodes on which swarm would try the tasks of these services."""
    roaming = [service for service in waiting if service.replicated and not service.wait and rule.is_guarded(service)]
    return {
        node["ID"]
        for node in nodes
        if node["ID"] != home
        and at(node, "Status.State") != "down"
        and at(node, "Spec.Availability") == "active"
        and any(is_allowed_on(service, node) for service in roaming)
    }


def reserve(nodes: Nodes, others: Set[str], socket: str) -> None:
    """Without the timer, nothing is paused."""
    until = str(int(time.time()) + SECONDS)
    if 0 < len(others) <= MOST_NODES and start_timer(socket, until):
        nodes.pause_if_harmless(others, until)


def are_placed_at_home(rule: DataRule, back: Set[str]) -> bool:
    """Returns True once no task whose data is on these nodes lacks a node."""
    return all(
        task.get("NodeID")
        for service in rule.services
        for task in service.current
        if rule.mapped_homes(service).get(task.get("Slot", 0)) in back
    )
