"""Waits until swarm's tasks have followed a write of their service."""

import json

from typing import Any, Collection, List, Set

from ansible.module_utils.clusterctl_engine import EngineError, segment
from ansible.module_utils.clusterctl_tasks import WANTED, by_slot, state_of
from ansible.module_utils.swarm.base.nodes import comes_true, is_ready
from ansible.module_utils.swarm.base.pin import all_constraints
from ansible.module_utils.swarm.base.service import SHORT_DELAY, JsonObject, Service, has_no_node
from ansible.module_utils.swarm.data.pin_rule import wanted_tasks

FORGOTTEN_SECONDS = 3  # The scheduler takes about one for a task that it has not forgotten.
WRITING = ("starting", "running")  # the states in which a task may write
EFFECT_SECONDS = SHORT_DELAY + 5


def all_tasks_of(engine: Any, service_id: str) -> List[JsonObject]:
    try:
        return list(engine.get("/tasks", {"filters": json.dumps({"service": [service_id]})}, timeout=60))
    except EngineError as error:
        if error.status != 404:
            raise
        return []


def tasks_of(engine: Any, service_id: str) -> List[JsonObject]:
    """Returns the tasks that are meant to run."""
    return sorted(wanted_tasks(all_tasks_of(engine, service_id)), key=lambda task: str(task["CreatedAt"]))


def await_stops(engine: Any, service: Service, nodes: Set[str]) -> None:
    """Waits until the tasks on these nodes that were told to stop have ended."""

    def is_stopping(task: JsonObject) -> bool:
        return task.get("NodeID") in nodes and task["DesiredState"] not in WANTED and state_of(task) in WRITING

    def have_stopped() -> bool:
        stopping = {task["NodeID"] for task in all_tasks_of(engine, service.id) if is_stopping(task)}
        return not any(is_ready(engine.get("/nodes/" + segment(node))) for node in stopping)

    comes_true(have_stopped, service.stop_grace + EFFECT_SECONDS, 0.05)


def await_delays(engine: Any, service_id: str) -> bool:
    """Returns True if two tasks of a slot wait for a node, once swarm holds back neither of them.

    The scheduler forgets the older one, but takes it up again when its delay ends.
    """

    def pairs() -> List[JsonObject]:
        waiting = [task for task in tasks_of(engine, service_id) if not task.get("NodeID")]
        return [task for slot in by_slot(waiting).values() if len(slot) > 1 for task in slot]

    comes_true(lambda: all(task["DesiredState"] == "running" for task in pairs()), EFFECT_SECONDS, 0.05)
    return bool(pairs())


def await_new_tasks(engine: Any, service_id: str, line: str, older: Collection[JsonObject] = ()) -> None:
    """Waits until the scheduler has found no node for a task of the last write, and so has forgotten those before.

    One of the `older` tasks may have the same line from a pin that a deploy has dropped.
    """
    known = {task["ID"] for task in older}

    def has_happened() -> bool:
        waiting = [task for task in tasks_of(engine, service_id) if not task.get("NodeID")]
        return not waiting or any(
            line in all_constraints({"TaskTemplate": task["Spec"]}) and has_no_node(task) and task["ID"] not in known
            for task in waiting
        )

    comes_true(has_happened, EFFECT_SECONDS if known else FORGOTTEN_SECONDS, 0.05)
