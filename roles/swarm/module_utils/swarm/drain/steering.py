"""Pauses nodes for the moment in which swarm places the moved tasks, because a service's definition cannot always be
changed.

Each paused node has a label, so that any later run activates it again.
"""

from typing import List, Set

from ansible.module_utils.swarm.base.nodes import comes_true, is_open
from ansible.module_utils.swarm.base.service import JsonObject, Service, has_no_node
from ansible.module_utils.swarm.data.rule import DataRule
from ansible.module_utils.swarm.drain.destinations import MOST_PAUSED, has_room, nodes_to_avoid
from ansible.module_utils.swarm.drain.stepper import Mover

PLACING_SECONDS = 5


class Steering:
    """It lasts for one step of the drain. `moving` has the services whose tasks still have to leave."""

    def __init__(self, mover: Mover, rule: DataRule, moving: List[Service], leaving: Set[str]) -> None:
        self.mover, self.rule, self.moving, self.leaving = mover, rule, moving, leaving

    def due_nodes(self) -> Set[str]:
        members = self.mover.params.get("due", [])
        if not 0 < len(members) <= MOST_PAUSED or all(service.wanted > 1 for service in self.moving):
            return set()
        due = set(self.mover.hosts(list(self.rule.nodes.values()), members))
        finished = {key for key, node in self.rule.nodes.items() if is_open(node)} - due - self.leaving
        return (
            due
            if finished
            and has_room(self.rule, self.mover.tasks(**{"desired-state": ["running"]}), self.leaving, finished)
            else set()
        )

    def before_moving(self, services: List[Service]) -> None:
        state, ports = self.mover.state, self.mover.params.get("ports", [])
        services = [one for one in services if one in self.moving]
        if "steered" not in state:
            due = self.due_nodes() if services else set()
            if not nodes_to_avoid(self.rule, services, self.leaving, due, ports):
                return
            self.mover.changer.nodes.pause_if_harmless(nodes_to_avoid(self.rule, self.moving, self.leaving, due, ports))
        state.setdefault("steered", {}).update(
            {service.id: [task["ID"] for task in service.tasks] for service in services}
        )


def end_steering(mover: Mover) -> None:
    """A task that has found no node meanwhile gets one afterwards.

    Until then the drain would take it for one that cannot move.
    """
    known = mover.state.get("steered", {})
    if not known:
        return

    def new_tasks() -> List[List[JsonObject]]:
        return [
            [task for task in service.tasks if task["ID"] not in known[service.id]]
            for service in mover.services(mover.nodes(), set(known))
        ]

    comes_true(
        lambda: all(tasks and all(task.get("NodeID") or has_no_node(task) for task in tasks) for tasks in new_tasks()),
        PLACING_SECONDS,
    )
    mover.changer.nodes.unpause()
    comes_true(lambda: all(task.get("NodeID") for tasks in new_tasks() for task in tasks), PLACING_SECONDS)
    del mover.state["steered"]
