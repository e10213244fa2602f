"""Gives a new task to a slot whose restart attempts a job has used up.

Swarm replaces an ended task if its node breaks a new constraint, or lacks the label of a new pin. Unlike a forced
update, that restarts none of the other tasks.
"""

import json

from typing import Dict, List, Set

from ansible.module_utils.clusterctl_tasks import reason_of, state_of
from ansible.module_utils.swarm.base.nodes import comes_true
from ansible.module_utils.swarm.base.placement import at
from ansible.module_utils.swarm.base.service import (
    SHORT_DELAY,
    JsonObject,
    Service,
    changed_at,
    has_failed,
    has_no_place,
    seconds_of,
    services_of,
)
from ansible.module_utils.swarm.base.temporary_changes import kept_off
from ansible.module_utils.swarm.data.mounts import has_data_per_slot
from ansible.module_utils.swarm.data.pin_rule import Order
from ansible.module_utils.swarm.data.task_waits import all_tasks_of, tasks_of
from ansible.module_utils.swarm.data.reconcile import SCHEDULER_PATIENCE, Pins
from ansible.module_utils.swarm.data.record import Record, read_record
from ansible.module_utils.swarm.data.rule import DataRule, may_call

LONGEST_OUTAGE = 7 * 86400  # A later start of a service has nothing to do with it.
STOP_SECONDS = 60  # A program may refuse its clients so long before its task has ended.


def read_service(pins: Pins, service_id: str) -> List[Service]:
    """The list is empty if the service has been removed."""
    listed = pins.engine.get("/services", {"filters": json.dumps({"id": [service_id]})})
    return services_of([one for one in listed if one["ID"] == service_id], all_tasks_of(pins.engine, service_id), set())


def may_revive(service: Service) -> bool:
    """A task with the restart condition none must never run twice."""
    return service.restart_condition != "none" and not service.why_not_changed(not service.lacks_placement)


def revive(pins: Pins, service: Service, slots: List[List[JsonObject]]) -> bool:
    """Returns False if that is not safe or not allowed."""
    dead = {
        slot[-1]["Slot"]: slot[-1]["NodeID"]
        for slot in slots
        if slot[-1].get("NodeID") and not service.on({slot[-1]["NodeID"]})
    }
    if not dead or not may_revive(service) or service.record:
        return False
    rule, may_swap = pins.read_unmoved(), has_data_per_slot(service) and service.missing() > 1
    if service.name in pins.moving or not set(dead.values()) <= set(rule.nodes) or may_swap:
        return False
    pins.use_newest_api()
    homes = {**dead, **rule.homes(service)}
    if not rule.may_leave(service) and any(rule.places(service, node, slot) for slot, node in homes.items()):
        pins.decide(rule, lambda claims: claims.hold(service, homes))
        pins.pin([Order(service.name, homes, insists=True, dead=list(dead.values()))])
    else:
        for fresh in read_service(pins, service.id):  # The newest API lists more fields.
            if pins.apply(fresh, kept_off(fresh, sorted(set(dead.values())), len(dead))):
                comes_true(
                    lambda: set(dead) <= {task["Slot"] for task in tasks_of(pins.engine, service.id)},
                    SCHEDULER_PATIENCE,
                )
                pins.undo(service.id)
    pins.changes.append("started the service %s again, whose restart attempts were used up" % service.name)
    return True


def was_stopped(task: JsonObject) -> bool:
    """Swarm calls a stopped task failed if the engine has trouble with the cleanup, as when two tasks remove their
    network at once.
    """
    had_started = at(task, "Status.Message") == "started"
    return bool(
        state_of(task) == "shutdown"
        or (state_of(task) == "failed" and had_started and "non-zero exit" not in reason_of(task))
    )


def stopped_at(service: Service, task: JsonObject) -> float:
    """A node that boots reports its stopped tasks again with a new time, so the creation of a successor counts if it is
    earlier.
    """
    slot = service.slots().get(service.slot(task), [])
    successors = slot[slot.index(task) + 1 :] if task in slot else []
    return float(min([changed_at(task)] + [seconds_of(one["CreatedAt"]) for one in successors]))


def revive_drained(pins: Pins, node_id: str) -> None:
    """Revives the slots whose last task a drain of this node has stopped."""
    ended = pins.engine.get(
        "/tasks", {"filters": json.dumps({"node": [node_id], "desired-state": ["shutdown"]})}, timeout=60
    )
    limited = [
        task for task in ended if was_stopped(task) and task.get("Slot") and at(task, "Spec.RestartPolicy.MaxAttempts")
    ]
    for service in (one for key in sorted({task["ServiceID"] for task in limited}) for one in read_service(pins, key)):
        revive(
            pins, service, [slot for slot in service.dead_slots() if slot[-1]["ID"] in {task["ID"] for task in limited}]
        )


def given_up_in_outage(rule: DataRule) -> Dict[Service, List[List[JsonObject]]]:
    """Returns the slots that have used up their attempts while a service that they may call was down with its node, and
    is back.

    The task of a pinned service is created when the outage begins, so only its start tells the end.
    """
    began = rule.record.last_absent
    back = [
        (one, began[task["NodeID"]] - STOP_SECONDS, changed_at(task) + SHORT_DELAY)
        for one in rule.services
        if rule.claims.of(one)
        for task in one.healthy
        if task["NodeID"] in began and changed_at(task) < began[task["NodeID"]] + LONGEST_OUTAGE
    ]
    found = {
        service: [
            slot
            for slot in service.dead_slots()
            if has_failed(slot[-1])
            and any(
                one is not service
                and may_call(service, one)
                and since <= changed_at(slot[-1])
                and seconds_of(slot[-1]["CreatedAt"]) <= until
                for one, since, until in back
            )
        ]
        for service in rule.services
        if back
    }
    return {service: slots for service, slots in found.items() if slots and may_revive(service)}


class Dependants:
    """These services have failed while one that they may call was down with its node.

    The constructor has to run before the `nodes` are activated.
    """

    def __init__(self, pins: Pins, nodes: Set[str]) -> None:
        self.pins = pins
        self.down_since: Dict[str, float] = {}
        services = self.read()
        record = read_record(pins.engine) if services else Record()
        for service in services:
            ends = [
                stopped_at(service, task) for task in service.tasks if task.get("NodeID") in nodes and was_stopped(task)
            ]
            ends = ends if service.missing() else []
            # The tasks that hit guards push the stopped one out of the history.
            ends += [record.absent[node].since for node in record.homes(service.name) & nodes & set(record.absent)]
            if ends:
                self.down_since[service.id] = max(ends) - STOP_SECONDS

    def read(self) -> List[Service]:
        """The list is empty if no service limits its restarts."""
        listed = self.pins.engine.get("/services", timeout=60)
        if not any(at(one, "Spec.TaskTemplate.RestartPolicy.MaxAttempts") for one in listed):
            return []
        return list(services_of(listed, self.pins.engine.get("/tasks", timeout=60), set()))

    def with_needs(self) -> Dict[Service, List[Service]]:
        """Returns each of them with the services that it may have missed."""
        services, found = self.read() if self.down_since else [], {}
        for service in (one for one in services if at(one.spec, "TaskTemplate.RestartPolicy.MaxAttempts")):
            failed = max((changed_at(task) for task in service.tasks if has_failed(task)), default=0.0)
            needs = [
                one
                for one in services
                if one is not service and self.down_since.get(one.id, float("inf")) <= failed and may_call(service, one)
            ]
            if needs:
                found[service] = needs
        return found

    def have_settled(self) -> bool:
        """A task that has found no node is waited for only while none of the needed services is back."""
        return all(
            any(one.healthy for one in needs)
            and all(
                has_no_place(one.slots()[one.slot(task)]) or (task in one.healthy and one.is_steady(task))
                for one in [service, *needs]
                for task in one.current
            )
            for service, needs in self.with_needs().items()
        )

    def revive(self, seconds: float) -> bool:
        """Returns True if any of them got another try."""
        comes_true(self.have_settled, seconds, pause=1)
        revived = False
        for service, needs in self.with_needs().items():
            since = min((self.down_since[one.id] for one in needs if one.healthy), default=float("inf"))
            revived |= revive(
                self.pins,
                service,
                [slot for slot in service.dead_slots() if has_failed(slot[-1]) and changed_at(slot[-1]) >= since],
            )
        if revived:
            self.pins.settle()
            comes_true(self.have_settled, seconds, pause=1)
        return revived
