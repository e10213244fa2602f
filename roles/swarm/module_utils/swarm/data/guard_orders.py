"""The steps on a manager that keep the guards and the pins, and the work of theirs that a quick look finds due."""

import time

from typing import Any, List, Set

from ansible.module_utils.swarm.base.nodes import is_open, is_ready, labels_of
from ansible.module_utils.swarm.base.pin import pin_labels
from ansible.module_utils.swarm.base.placement import at, lasting_mounts
from ansible.module_utils.swarm.base.service import (
    PAUSED_LABEL,
    UNGUARDED_LABEL,
    JsonObject,
    Service,
    digest_of,
    hit_guard,
)
from ansible.module_utils.swarm.data.guard_plan import JOB, ON, Plan, Planner
from ansible.module_utils.swarm.data.leading import due_leads
from ansible.module_utils.swarm.data.members import to_be_paused
from ansible.module_utils.swarm.data.move_record import moving_services
from ansible.module_utils.swarm.data.pin_nodes import wanted_labels
from ansible.module_utils.swarm.data.pin_rule import met_guard_in_deploy, reason_to_pin
from ansible.module_utils.swarm.data.pin_writer import finish_pins, is_halfway
from ansible.module_utils.swarm.data.pins import Pins
from ansible.module_utils.swarm.data.revival import given_up_in_outage, revive
from ansible.module_utils.swarm.data.rule import DataRule, is_the_same_everywhere
from ansible.module_utils.swarm.data.volume_map import Volume, VolumeMap, bound_paths, change_map, read_map, remove_map

KEEP = "keep"  # as a mode: the one that the map has, and nothing without a map


def may_have_data(listed: List[JsonObject]) -> bool:
    services = (Service(one, [], set()) for one in listed if lasting_mounts(at(one, "Spec.TaskTemplate")))
    return any(pin_labels(one["Spec"]) for one in listed) or any(
        not one.runs_everywhere and not is_the_same_everywhere(one) for one in services
    )


def paused_for_guards(rule: DataRule) -> Set[str]:
    return {key for key, node in rule.nodes.items() if UNGUARDED_LABEL in labels_of(node)}


def essence(volumes: VolumeMap) -> Any:
    """Returns the part of a map whose change is worth a run."""

    def without_times(one: Volume) -> Any:
        homes = {node: home._replace(lost=bool(home.lost)) for node, home in one.homes.items()}
        return one._replace(homes=homes, left={}), sorted(one.left)

    known = [{name: without_times(one) for name, one in some.items()} for some in (volumes.volumes, volumes.services)]
    return known, sorted(volumes.absent), volumes.unchecked, volumes.up_since, volumes.lasting and any(known)


def due_survey(rule: DataRule, managed: Set[str], moving: Set[str], mode: str, backed_up: Set[str]) -> str:
    """Returns a digest of what a survey of all nodes would change, or "". Reports older than the map are left out."""
    old = rule.volumes
    current = {
        node: one
        for node, one in rule.storage.items()
        if is_ready(rule.nodes.get(node))
        and one.get("changed", 0) >= old.nodes.get(node, 0)
        and one.get("up_since", 0) >= old.up_since.get(node, 0)
    }
    rule = DataRule(list(rule.nodes.values()), rule.services, current, rule.leave_data, rule.jobs, old)
    new, orders = Planner(rule, managed, moving, time.time()).plan(mode)
    rule.leave_out(moving)
    closed, paused = to_be_paused(rule.with_map(new)), paused_for_guards(rule)
    unplaced = sorted(set(wanted_labels(rule, backed_up)) - set(wanted_labels(rule)))
    returned = sorted(node for node in paused if is_ready(rule.nodes[node]))
    if (
        not (orders or unplaced or returned)
        and (new.exists or not old.exists)
        and essence(new) == essence(old)
        and closed == paused
    ):
        return ""
    work = sorted({name for order in orders.values() for step in ("place", "lift") for name in order[step]})
    return str(digest_of({"map": essence(new), "work": work + unplaced, "mode": mode, "returned": returned}))


def due_on_manager(rule: DataRule) -> str:
    """Returns a digest of the work that needs no survey, or "". It stays the same while a slot hits guard after
    guard.
    """

    def state(service: Service) -> List[Any]:
        started = (
            task["ID"] for task in reversed(service.tasks) if task["DesiredState"] == "shutdown" and not hit_guard(task)
        )
        return [service.id, digest_of(service.raw["Spec"]), next(started, "")]

    due = [lead.service for lead in due_leads(rule)] + list(given_up_in_outage(rule))
    due += [
        one
        for one in rule.services + rule.jobs
        if reason_to_pin(rule, one) or met_guard_in_deploy(rule, one) or is_halfway(one.raw)
    ]
    due += [
        one
        for one in rule.services
        if one.starts_in_order and is_open(rule.nodes.get(rule.homes(one).get(one.wait["replicas"][1] + 1, "")))
    ]
    work: List[Any] = [state(service) for service in due]
    work += sorted((label, sorted(nodes)) for label, nodes in wanted_labels(rule).items())
    work += [key for key, node in rule.nodes.items() if PAUSED_LABEL in labels_of(node)]
    return str(digest_of({"work": work})) if work else ""


class Guarding:
    """`params` are those of the module swarm_guards."""

    def __init__(self, engine: Any, params: JsonObject) -> None:
        self.engine, self.params = engine, params
        self.changes: List[str] = []
        self.pins = Pins(engine, self.changes, params["storage"], params["leave_data"])

    def ask(self) -> JsonObject:
        listed, volumes = self.engine.get("/services", timeout=60), read_map(self.engine)
        return {"needed": volumes.exists or may_have_data(listed), "paths": bound_paths(listed, volumes)}

    def plan(self) -> JsonObject:
        """Renews the map, and returns the `orders` for the nodes that were seen."""
        if self.params["mode"] == KEEP and not read_map(self.engine).exists:
            return {"orders": {}}
        plans: List[Plan] = []
        rule, moving = self.pins.read(), moving_services(self.engine)
        managed = set(self.params["managed"] or rule.volumes.nodes)

        def change(old: VolumeMap) -> VolumeMap:
            mode = self.params["mode"] if self.params["mode"] != KEEP else ON if old.lasting else JOB
            plans.append(Planner(rule.with_map(old), managed, moving, time.time()).plan(mode))
            return plans[-1].volumes

        if change_map(self.engine, change):
            self.changes.append("renewed the map of volumes")
        if self.params["lead"]:
            self.pins.nodes.pause(
                to_be_paused(rule.with_map(plans[-1].volumes)) - paused_for_guards(rule), UNGUARDED_LABEL
            )
        return {"orders": {node: order for node, order in plans[-1].orders.items() if node in self.params["storage"]}}

    def lead(self) -> JsonObject:
        """Only a run that has surveyed the nodes gives a new service its first labels."""
        self.pins.settle(set(self.params.get("backed_up", [])) if self.params["storage"] else None)
        for service, slots in given_up_in_outage(self.pins.read_unmoved()).items():
            revive(self.pins, service, slots)
        return {"notices": self.pins.warnings}

    def end(self) -> JsonObject:
        """The cluster is released, so nobody would keep the map or end a pause. The pins and their labels stay."""
        finish_pins(self.pins)
        if remove_map(self.engine):
            self.changes.append("removed the map of volumes")
        self.pins.nodes.unpause(label=UNGUARDED_LABEL)
        return {}
