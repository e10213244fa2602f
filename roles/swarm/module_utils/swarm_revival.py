"""Gives a new task to a slot whose restart attempts a job has used up.

Swarm replaces an ended task if its node breaks a new constraint. Unlike a forced update, that restarts none of the other tasks.
"""

import json

from typing import List

from ansible.module_utils.clusterctl_placement import at
from ansible.module_utils.clusterctl_tasks import state_of
from ansible.module_utils.swarm_changes import kept_off
from ansible.module_utils.swarm_mounts import has_data_per_slot
from ansible.module_utils.swarm_service import DATA_LABEL, Item, Service, services_of
from ansible.module_utils.swarm_waits import SCHEDULER_PATIENCE, Waits, comes_true


def read_service(waits: Waits, service_id: str) -> List[Service]:
    """The list is empty if the service has been removed."""
    listed = [one for one in waits.engine.get("/services", {"filters": json.dumps({"id": [service_id]})}) if one["ID"] == service_id]
    return services_of(listed, waits.engine.get("/tasks", {"filters": json.dumps({"service": [service_id]})}, timeout=60) if listed else [], set())


def revive(waits: Waits, service: Service, slots: List[List[Item]]) -> bool:
    """Returns False if that is not safe or not allowed. A task with the restart condition none must never run twice."""
    dead = {slot[-1]["Slot"]: slot[-1]["NodeID"] for slot in slots if slot[-1].get("NodeID") and not service.on({slot[-1]["NodeID"]})}
    if not dead or service.record or service.restart_condition == "none" or service.why_not_changed(True):
        return False
    rule = waits.read_unmoved()
    if service.name in waits.moving or not set(dead.values()) <= set(rule.nodes) or (has_data_per_slot(service) and service.missing() > 1):
        return False

    def await_tasks() -> None:
        comes_true(lambda: all(set(dead) <= {task["Slot"] for task in one.current} for one in read_service(waits, service.id)), SCHEDULER_PATIENCE)

    waits.use_newest_api()
    if service.wait or (not rule.may_leave(service) and any(rule.places(service, node, slot) for slot, node in dead.items())):
        waits.hold(rule, service, {**dead, **rule.homes(service)}, set(dead.values()))
        for held in read_service(waits, service.id):
            set_labels(waits, service, list(dead.values()), False)
            waits.rewrite(held, held.wait, held.wait.get("most", [0, 0])[1], at_once=True)
            await_tasks()
            set_labels(waits, service, list(dead.values()), True)
    else:
        for fresh in read_service(waits, service.id):  # The newest API lists more fields.
            if waits.apply(fresh, kept_off(fresh, sorted(set(dead.values())), 0)):
                await_tasks()
                waits.undo(service.id)
    waits.changes.append("started the service %s again, whose restart attempts were used up" % service.name)
    return True


def set_labels(waits: Waits, service: Service, nodes: List[str], present: bool) -> None:
    for node in sorted(set(nodes)):
        waits.edit_node(node, {DATA_LABEL + service.name: "true" if present else None})


def revive_drained(waits: Waits, node_id: str) -> None:
    """Revives the slots whose last task a drain of this node has stopped."""
    ended = waits.engine.get("/tasks", {"filters": json.dumps({"node": [node_id], "desired-state": ["shutdown"]})}, timeout=60)
    limited = [task for task in ended if state_of(task) == "shutdown" and task.get("Slot") and at(task, "Spec.RestartPolicy.MaxAttempts")]
    for service in (one for key in sorted({task["ServiceID"] for task in limited}) for one in read_service(waits, key)):
        revive(waits, service, [slot for slot in service.dead_slots() if slot[-1]["ID"] in {task["ID"] for task in limited}])
