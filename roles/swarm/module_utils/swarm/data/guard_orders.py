"""The steps on a manager that keep the guards: they renew the map, give each node its order, and lead tasks to their
data.
"""

import time

from typing import Any, List, Set

from ansible.module_utils.swarm.base.nodes import is_ready, labels_of
from ansible.module_utils.swarm.base.placement import at, lasting_mounts
from ansible.module_utils.swarm.base.service import (
    PAUSED_LABEL,
    UNGUARDED_LABEL,
    JsonObject,
    Service,
    digest_of,
    hit_guard,
)
from ansible.module_utils.swarm.data.guard_plan import JOB, ON, Plan, Planner, unguarded_nodes
from ansible.module_utils.swarm.data.leading import due_leads
from ansible.module_utils.swarm.data.move_record import moving_services
from ansible.module_utils.swarm.data.reservation import is_reserving
from ansible.module_utils.swarm.data.revival import given_up_in_outage, revive
from ansible.module_utils.swarm.data.rule import DataRule, is_the_same_everywhere
from ansible.module_utils.swarm.data.volume_map import VolumeMap, change_map, change_volumes, read_map, remove_map
from ansible.module_utils.swarm.data.wait_rules import SCHEDULER_PATIENCE, crowded_services, is_over
from ansible.module_utils.swarm.data.waits import Waits

KEEP = "keep"  # as a mode: the one that the map has, and nothing without a map


def may_have_data(listed: List[JsonObject]) -> bool:
    services = (Service(one, [], set()) for one in listed if lasting_mounts(at(one, "Spec.TaskTemplate")))
    return any(not one.runs_everywhere and not is_the_same_everywhere(one) for one in services)


def to_be_paused(rule: DataRule, managed: Set[str]) -> Set[str]:
    """A node that returns is the emptiest, so it would get the very tasks that are looking for their data."""

    def is_closed(node: JsonObject) -> bool:
        is_away = at(node, "Status.State") == "down" and at(node, "Spec.Availability") == "active"
        return is_away or UNGUARDED_LABEL in labels_of(node)

    return {node for node in unguarded_nodes(rule, managed) if is_closed(rule.nodes[node])}


def paused_for_guards(rule: DataRule) -> Set[str]:
    return {key for key, node in rule.nodes.items() if UNGUARDED_LABEL in labels_of(node)}


def essence(volumes: VolumeMap) -> Any:
    """Returns the part of a map whose change is worth a run."""
    return (
        {
            name: (
                sorted((node, home.born, home.filled, bool(home.lost)) for node, home in one.homes.items()),
                one.users,
                one.missing,
                one.blocked,
                one.former,
            )
            for name, one in volumes.volumes.items()
        },
        sorted(volumes.absent),
        volumes.lasting and bool(volumes.volumes),
    )


def due_survey(rule: DataRule, managed: Set[str], moving: Set[str], mode: str) -> str:
    """Returns a digest of what a survey of all nodes would change, or "". Reports that are older than the map are left
    out.
    """
    current = {
        node: one
        for node, one in rule.storage.items()
        if is_ready(rule.nodes.get(node)) and one.get("changed", 0) >= rule.volumes.nodes.get(node, 0)
    }
    rule = DataRule(list(rule.nodes.values()), rule.services, current, rule.leave_data, rule.jobs, rule.volumes)
    new, orders = Planner(rule, managed, moving, time.time()).plan(mode)
    is_over_with = rule.volumes.exists and not new.exists
    closed = to_be_paused(rule.with_map(new), managed)
    if not orders and not is_over_with and essence(new) == essence(rule.volumes) and closed == paused_for_guards(rule):
        return ""
    work = sorted({name for order in orders.values() for step in ("place", "lift") for name in order[step]})
    return str(digest_of({"map": essence(new), "work": work, "mode": mode, "returned": sorted(closed & set(orders))}))


def due_leading(rule: DataRule) -> str:
    """Returns a digest of what there is to lead, or "". It stays the same while a slot hits one guard after another."""

    def last_start(service: Service) -> str:
        return next(
            (
                task["ID"]
                for task in reversed(service.tasks)
                if task["DesiredState"] == "shutdown" and not hit_guard(task)
            ),
            "",
        )

    work: List[Any] = [
        (lead.service.id, lead.service.raw["Version"]["Index"], lead.slot, lead.action, last_start(lead.service))
        for lead in due_leads(rule, time.time())
    ]
    work += [one.id for one in crowded_services(rule)]
    work += [slot[-1]["ID"] for slots in given_up_in_outage(rule).values() for slot in slots]
    work += [
        one.id for one in rule.services if one.wait and rule.mapped(one) and is_over(rule, one, set(), time.time())
    ]
    work += [key for key, node in rule.nodes.items() if PAUSED_LABEL in labels_of(node) and not is_reserving(node)]
    return str(digest_of({"work": work})) if work else ""


class Guarding:
    """`params` are those of the module swarm_guards."""

    def __init__(self, engine: Any, params: JsonObject) -> None:
        self.engine, self.params = engine, params
        self.changes: List[str] = []
        self.waits = Waits(engine, self.changes, params["storage"], params["leave_data"])

    def ask(self) -> JsonObject:
        return {"needed": read_map(self.engine).exists or may_have_data(self.engine.get("/services", timeout=60))}

    def plan(self) -> JsonObject:
        """Renews the map, and returns the `orders` for the nodes that were seen."""
        if self.params["mode"] == KEEP and not read_map(self.engine).exists:
            return {"orders": {}}
        plans: List[Plan] = []
        rule, moving = self.waits.read(), moving_services(self.engine)
        managed = set(self.params["managed"] or rule.volumes.nodes)

        def change(old: VolumeMap) -> VolumeMap:
            mode = self.params["mode"] if self.params["mode"] != KEEP else ON if old.lasting else JOB
            plans.append(Planner(rule.with_map(old), managed, moving, time.time()).plan(mode))
            # Only a survey of all nodes shows which bind mounts are shared.
            return plans[-1].volumes._replace(local=old.local) if self.params["mode"] == KEEP else plans[-1].volumes

        if change_map(self.engine, change):
            self.changes.append("renewed the map of volumes")
        rule = rule.with_map(plans[-1].volumes)
        if self.params["lead"]:
            closed = to_be_paused(rule, managed)
            self.waits.nodes.pause(closed - paused_for_guards(rule), UNGUARDED_LABEL)
            self.waits.nodes.unpause(paused_for_guards(rule) - closed, UNGUARDED_LABEL)
        return {"orders": {node: order for node, order in plans[-1].orders.items() if node in self.params["storage"]}}

    def lead(self) -> JsonObject:
        before = self.waits.read_unmoved()
        if not before.volumes.exists:
            return {"notices": []}
        self.waits.hold_crowded(before)
        names = {use.volume for lead in due_leads(before, time.time()) for use, _volume in before.mapped(lead.service)}
        revived = [
            service for service, slots in given_up_in_outage(before).items() if revive(self.waits, service, slots)
        ]
        self.waits.settle(patience=SCHEDULER_PATIENCE if revived else 0, only_mapped=not revived)
        change_volumes(self.engine, names, lambda volume: volume._replace(led=int(time.time())))
        return {"notices": self.waits.warnings}

    def end(self) -> JsonObject:
        """The cluster is released, so nobody would keep the map or end a pause."""
        if remove_map(self.engine):
            self.changes.append("removed the map of volumes")
        self.waits.nodes.unpause(label=UNGUARDED_LABEL)
        return {}
