"""Writes the pins of services that have the same nodes (docs/dev/decisions/swarm.md).

Those nodes are paused meanwhile, and lack the label while a previous definition is in force, so that cannot start.
"""

import json
import time

from typing import Callable, Dict, List, Set

from ansible.module_utils.clusterctl_engine import EngineError, segment
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.swarm.base.kept_labels import TRIES
from ansible.module_utils.swarm.base.nodes import comes_true, labels_of
from ansible.module_utils.swarm.base.pin import (
    ADDED_LABEL,
    AUTOMATIC,
    HALFWAY_LABEL,
    LIMITED_LABEL,
    PIN_LABEL,
    REQUEST,
    SPELLINGS,
    all_constraints,
    has_own_pin,
    has_start_first,
    names_own_pin,
    with_pin,
)
from ansible.module_utils.swarm.base.placement import at
from ansible.module_utils.swarm.base.service import (
    DOWNTIME_LABEL,
    JsonObject,
    Service,
    digest_of,
    owners_spec,
    record_of,
    without_placement,
)
from ansible.module_utils.swarm.base.temporary_changes import Changes, with_record
from ansible.module_utils.swarm.data.pin_rule import (
    BOTH,
    PRESENT,
    RUNNING,
    Order,
    costs_rollback,
    kept_tasks,
    limit_for,
    runs_previous,
    way_to_pin,
)
from ansible.module_utils.swarm.data.rule import DataRule
from ansible.module_utils.swarm.data.task_waits import (
    EFFECT_SECONDS,
    await_delays,
    await_new_tasks,
    await_stops,
    tasks_of,
)

UPDATER_SECONDS = 1  # Within this time, swarm begins to replace the tasks that a write has outdated.
REACTION_SECONDS = 0.2  # The updater's first change of a task follows the write within this time.
SCHEDULER_SECONDS = 1.1  # The scheduler puts off its round for at most one second.


def new_lines(*specs: JsonObject) -> List[str]:
    """Returns the spellings of the pin that these definitions of a service do not have."""
    lines = (one % (PIN_LABEL + specs[0]["Name"]) for one in SPELLINGS)
    return [one for one in lines if not any(one in all_constraints(spec) for spec in specs)]


class Write:
    """`spec` is the definition as it was last read or written. If the swarm has another, its owner has deployed."""

    def __init__(self, rule: DataRule, service: Service, order: Order, stopping: Set[str]) -> None:
        self.service, self.order, self.spec = service, order, service.raw["Spec"]
        homes = {node for node in order.homes.values() if node in rule.nodes and node not in order.closed}
        is_held = order.added == AUTOMATIC
        self.nodes = {node for node in homes if not (is_held and rule.has_lost(service, node)) or service.on({node})}
        self.way = way_to_pin(service, order, self.nodes, stopping) or (PRESENT if order.insists else "")
        if costs_rollback(service, self.way) and not (order.insists or order.spends):
            self.way = ""  # Its task has found the data since the order was made.
        self.kept = [task for task in kept_tasks(service, self.nodes - stopping) if task in service.healthy]
        if self.way == BOTH and service.outdated(self.kept) and not runs_previous(service):
            self.kept = []  # The previous definition must not start in their place.
        # A service whose stack file has the pin gets no label that says otherwise.
        added = service.label(ADDED_LABEL) if has_own_pin(service.spec) else order.added
        self.added = added and max(added, order.added, key=REQUEST.__eq__)
        is_whole = len(homes) < 2 or homes <= {task.get("NodeID") for task in service.current}
        present = 0 if is_whole else at(service.spec, "TaskTemplate.Placement.MaxReplicas")
        self.limit = order.limit or present or limit_for(rule, service, order.homes, self.added)
        self.last_line, self.first_line = new_lines(self.spec)[:2]
        if self.only_stops:
            self.last_line = next(one for one in all_constraints(self.spec) if names_own_pin(self.spec, one))

    @property
    def only_stops(self) -> bool:
        """A move stops the task of a pinned service by two writes, of which the last is its own definition again.

        Swarm counts any other end of a task as a restart attempt, and delays the next one unless the node is drained.
        """
        service, order = self.service, self.order
        is_plain = has_own_pin(service.spec) and service.spec == service.raw["Spec"] and not self.starts_first
        is_stale = set(order.dropped) & set(all_constraints(service.spec))
        is_single = service.replicated and service.wanted == len(service.current) == 1
        return bool(is_plain and is_single and order.closed and not (self.nodes or is_stale or order.dead))

    def pinned(self, spec: JsonObject, line: str) -> JsonObject:
        """A single replica whose stack file has the pin gets no limit."""
        order, needs_limit = self.order, self.added or len(set(self.order.homes.values())) > 1
        spec = with_pin(owners_spec(spec), line, self.limit if needs_limit else 0, self.added)
        placement = spec["TaskTemplate"]["Placement"]
        placement["Constraints"] = [one for one in placement["Constraints"] if one not in order.dropped]
        return dict(spec, Labels={**({DOWNTIME_LABEL: "true"} if order.added == REQUEST else {}), **spec["Labels"]})

    def final(self) -> JsonObject:
        """Returns the owner's definition that is to be in force."""
        if self.way != RUNNING:
            return self.service.spec
        task, previous = self.service.outdated(self.service.healthy)[0], self.service.raw.get("PreviousSpec")
        if previous and without_placement(previous["TaskTemplate"]) == without_placement(task["Spec"]):
            return dict(previous, Mode=self.service.spec["Mode"])
        template = {
            key: value for key, value in self.service.spec["TaskTemplate"].items() if key in ("Placement", "Runtime")
        }
        return dict(self.service.spec, TaskTemplate={**without_placement(task["Spec"]), **template})

    @property
    def living_nodes(self) -> Set[str]:
        """Swarm replaces a task that it has given up only if its node lacks the label."""
        return self.nodes - {node for node in self.order.dead if not self.service.on({node})}

    @property
    def may_restart(self) -> bool:
        """Only a service that has been updated can differ from its tasks."""
        return bool(self.kept and self.order.insists and self.service.raw.get("PreviousSpec"))

    @property
    def starts_first(self) -> bool:
        return has_start_first(self.service.spec) or (
            self.way == BOTH and has_start_first(self.service.raw["PreviousSpec"])
        )


def mark_of(spec: JsonObject) -> str:
    """Each version of the API lists these fields alike."""
    labels = spec.get("Labels") or {}
    return digest_of(
        {"of": [at(spec, "TaskTemplate.ContainerSpec.Image"), all_constraints(spec), labels.get(HALFWAY_LABEL)]}
    )


def is_halfway(service: JsonObject) -> bool:
    mark = (service["Spec"].get("Labels") or {}).get(HALFWAY_LABEL)
    is_rollback = (at(service, "UpdateStatus.State") or "").startswith("rollback")
    return bool(mark) and mark == mark_of(service.get("PreviousSpec") or {}) and not is_rollback


def finish_pins(changes: Changes) -> None:
    """A run may have broken off after a first write, which has left the previous definition in force."""
    listed = changes.engine.get("/services", timeout=60)
    for key in (one["ID"] for one in listed if is_halfway(one) or "trial" in record_of(one["Spec"])):
        changes.use_newest_api()
        for _try in range(TRIES):
            service = changes.engine.get("/services/" + segment(key))
            if not is_halfway(service):
                break
            spec, labels = service["Spec"], service["Spec"]["Labels"]
            line, limit = new_lines(spec, service["PreviousSpec"])[0], int(labels.get(LIMITED_LABEL, 0))
            present = with_pin(owners_spec(service["PreviousSpec"]), line, limit, labels.get(ADDED_LABEL, ""))
            if changes.write(service, present, "previous-spec"):
                changes.changes.append("finished the pin of the service " + spec["Name"])
                await_new_tasks(changes.engine, key, line)
        changes.undo(key)


class PinWriter:
    """`read` returns the rule for the swarm as it is now, and `label` is Pins.label."""

    def __init__(
        self,
        changes: Changes,
        read: Callable[[], DataRule],
        label: Callable[[DataRule, Dict[str, Set[str]]], None],
        orders: List[Order],
        stopping: Set[str],
    ) -> None:
        self.changes, self.engine, self.read, self.label = changes, changes.engine, read, label
        self.orders, self.stopping = {order.name: order for order in orders}, stopping
        self.paused: Set[str] = set()

    def run(self) -> List[Write]:
        """Returns what it has written. After an error the nodes stay paused, until finish_pins has run."""
        self.pause(self.read())
        rule = self.read()
        writes = [
            Write(rule, one, self.orders[one.name], self.stopping)
            for one in rule.services + rule.jobs
            if one.name in self.orders
        ]
        writes = [one for one in writes if one.way]
        labelled, writes = writes, [one for one in writes if not needs_only_label(one)]
        barred = [one for one in writes if one.way == BOTH and not one.kept]
        self.label(rule, {one.service.name: set() if one in barred else one.living_nodes for one in labelled})
        writes = [one for one in self.without_restarts(writes) if self.write_first(one)]
        self.await_first_writes(writes)
        self.label(rule, {one.service.name: one.nodes for one in labelled if one not in barred})
        writes = [one for one in writes if self.write_last(one)]
        self.label(rule, {one.service.name: one.nodes for one in barred})
        for write in writes:
            older = write.service.current if write.starts_first and not write.kept else ()
            await_new_tasks(self.engine, write.service.id, write.last_line, older)
        writes = [
            one
            for one in writes
            if not (one.way == BOTH and not one.order.insists and self.take_back_if_restarted(one))
        ]
        self.await_single_writers(writes)
        self.changes.nodes.unpause(self.paused)
        return writes

    def await_single_writers(self, writes: List[Write]) -> None:
        """The task of the last write waits only for the task of the first one, which has never run."""
        for write in writes:
            await_stops(self.engine, write.service, self.paused)
        if [one for one in writes if one.starts_first and await_delays(self.engine, one.service.id)]:
            time.sleep(SCHEDULER_SECONDS)

    def pause(self, rule: DataRule) -> None:
        """Swarm would also end the tasks on an active node that loses its label, without waiting for them to stop."""
        services = [one for one in rule.services + rule.jobs if one.name in self.orders]
        labels = {PIN_LABEL + name for name in self.orders}
        homes = {node for order in self.orders.values() for node in order.homes.values()}
        used = {task.get("NodeID") for one in services for task in one.current}
        for key, node in sorted(rule.nodes.items()):
            if at(node, "Spec.Availability") != "active" or not (key in homes | used or labels & set(labels_of(node))):
                continue
            if key in self.stopping:
                self.changes.nodes.edit(key, {}, {"active": "pause"})
            elif key in homes or key not in self.changes.nodes.fragile():
                self.paused.add(key)
        for key in sorted(self.paused):
            self.changes.nodes.require_changeable(key)
        self.changes.nodes.pause(self.paused)

    def replace(self, write: Write, spec: JsonObject, previous_login: bool = False) -> bool:
        """Returns False if the owner has changed or removed the service meanwhile."""
        query = {"filters": json.dumps({"id": [write.service.id]})}
        for _try in range(TRIES):
            fresh = [one for one in self.engine.get("/services", query) if one["Spec"] == write.spec]
            if not fresh:
                return False
            if self.changes.write(fresh[0], spec, "previous-spec" if previous_login else "spec"):
                write.spec = next((one["Spec"] for one in self.engine.get("/services", query)), {})
                return True
        raise Problem("the service %s keeps changing, so it cannot be pinned to its data" % write.service.name)

    def without_restarts(self, writes: List[Write]) -> List[Write]:
        """A task may differ from its service in a registry login, which the API hides. Then any pin would restart it.

        A trial with start-first shows that without harm, because the new task finds no node.
        """
        tried = [
            one
            for one in writes
            if one.way == PRESENT and one.kept and one.service.raw.get("PreviousSpec") and not one.order.insists
        ]
        for write in tried:
            spec = write.pinned(write.final(), write.last_line)
            update = {
                "Parallelism": 0,
                "FailureAction": "pause",
                "Monitor": 5 * 10**9,
                "MaxFailureRatio": 0,
                "Order": "start-first",
            }
            self.replace(
                write,
                with_record(
                    dict(spec, UpdateConfig=update), spec, {"update": [spec.get("UpdateConfig"), update], "trial": True}
                ),
            )
        if tried:
            time.sleep(UPDATER_SECONDS)
        return [one for one in writes if one not in tried or not self.take_back_if_restarted(one)]

    def restarted(self, write: Write) -> List[JsonObject]:
        """Returns the kept tasks for which swarm has made a new one."""
        tasks = tasks_of(self.engine, write.service.id)
        return [
            task for task in write.kept if any(one["ID"] != task["ID"] and one["Slot"] == task["Slot"] for one in tasks)
        ]

    def take_back_if_restarted(self, write: Write) -> bool:
        """Returns True if swarm has made a new task for one that runs.

        The service is then pinned once that has ended.
        """
        found = [task for task in self.restarted(write) if not write.service.outdated([task])]
        if found:
            spec = dict(
                write.service.spec, Labels={**(write.service.spec.get("Labels") or {}), ADDED_LABEL: found[0]["ID"]}
            )
            for _write in range(2):
                self.replace(write, spec)
            comes_true(lambda: not self.restarted(write), EFFECT_SECONDS, 0.05)
        return bool(found)

    def write_first(self, write: Write) -> bool:
        """Each write starts a job anew, so a job gets only the last one."""
        if not write.service.replicated:
            return True
        if write.way == BOTH:
            spec = write.pinned(write.service.raw["PreviousSpec"], write.first_line)
            spec["Labels"][HALFWAY_LABEL] = mark_of(write.spec)
            try:
                return self.replace(write, spec, previous_login=True)
            except EngineError as error:
                if error.status not in (400, 404):  # It names a secret, a config or a network that is gone.
                    raise
            write.way = PRESENT
        is_previous = write.way == RUNNING and bool(write.service.raw.get("PreviousSpec"))
        return self.replace(write, write.pinned(write.final(), write.first_line), is_previous)

    def write_last(self, write: Write) -> bool:
        """If the first write restarts the replicas, another would stop a second one, and the two could swap nodes."""
        if write.only_stops:
            return self.replace(write, write.service.spec, write.way == BOTH)
        rolls_back = at(write.service.spec, "UpdateConfig.FailureAction") == "rollback"
        if write.may_restart and write.service.wanted > 1 and not rolls_back and self.restarted(write):
            write.last_line = write.first_line
            return True
        return self.replace(write, write.pinned(write.final(), write.last_line), write.way == BOTH)

    def await_first_writes(self, writes: List[Write]) -> None:
        """A start-first update leaves the task that it replaces.

        If that ended later, its slot would get a second one.
        """

        def has_effect(write: Write) -> bool:
            tasks = tasks_of(self.engine, write.service.id)
            is_astray = write.starts_first and any(task.get("NodeID") not in (None, "", *write.nodes) for task in tasks)
            is_dead = write.order.dead and len(tasks) <= len(write.service.current)
            is_old = write.only_stops and write.service.current[0]["ID"] in {task["ID"] for task in tasks}
            return not is_astray and not is_dead and not is_old

        if any(write.may_restart for write in writes):
            time.sleep(REACTION_SECONDS)
        others = self.paused - {node for write in writes for node in write.nodes}
        if others and any(write.starts_first for write in writes):
            self.changes.nodes.unpause(others)
        awaited = [one for one in writes if one.starts_first or one.order.dead or one.only_stops]
        comes_true(lambda: all(map(has_effect, awaited)), EFFECT_SECONDS, 0.02)


def needs_only_label(write: Write) -> bool:
    """A service that has its pin follows the label. A write is quicker, but may restart its other replicas or start
    first, and is not worth the rollback version.
    """
    service, order = write.service, write.order
    is_pinned = has_own_pin(service.spec) and not service.wait and not service.record
    is_stale = set(order.dropped) & set(all_constraints(service.spec))
    is_in_place = not service.missing() and len(write.kept) == len(service.healthy)
    is_repair = order.added == AUTOMATIC and not order.closed
    changes_owner = is_in_place and (service.spec.get("Labels") or {}).get(ADDED_LABEL) == AUTOMATIC
    if not is_pinned or is_stale or order.dead or is_repair or changes_owner:
        return False
    return (
        is_in_place
        or not service.replicated
        or bool(write.kept)
        or has_start_first(service.spec)
        or (costs_rollback(service, write.way) and bool(service.healthy))
    )
