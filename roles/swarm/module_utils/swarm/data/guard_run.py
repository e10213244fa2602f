"""The steps of guards.yml on a manager, and the work of theirs that a quick look finds due."""

import os
import time

from typing import Any, Collection, Dict, List, Set

from ansible.module_utils.swarm.base.nodes import is_open, is_ready, labels_of
from ansible.module_utils.swarm.base.pin import LIMITED_LABEL, PIN_LABEL, pin_labels
from ansible.module_utils.swarm.base.placement import at, lasting_mounts
from ansible.module_utils.swarm.base.service import (
    PAUSED_LABEL,
    UNGUARDED_LABEL,
    JsonObject,
    Service,
    digest_of,
    hit_guard,
)
from ansible.module_utils.swarm.data.desired import (
    JOB,
    ON,
    Plan,
    needed_labels,
    nodes_to_check,
    pin_for,
    plan_guards,
    tasks_to_steer,
    wanted_labels,
)
from ansible.module_utils.swarm.data.mounts import is_the_same_everywhere, kind_of
from ansible.module_utils.swarm.data.move_record import moving_services
from ansible.module_utils.swarm.data.pin_rule import met_guard_in_deploy
from ansible.module_utils.swarm.data.pin_writer import finish_pins, is_halfway
from ansible.module_utils.swarm.data.reconcile import Pins
from ansible.module_utils.swarm.data.record import NAME, Record, change_claims, read_record
from ansible.module_utils.swarm.data.revival import given_up_in_outage, revive
from ansible.module_utils.swarm.data.rule import DataRule
from ansible.module_utils.swarm.data.survey import Survey

KEEP = "keep"  # as a mode: the one that the record has, and nothing without a record


def may_have_data(listed: List[JsonObject]) -> bool:
    services = (Service(one, [], set()) for one in listed if lasting_mounts(at(one, "Spec.TaskTemplate")))
    return any(pin_labels(one["Spec"]) for one in listed) or any(
        not one.runs_everywhere and not is_the_same_everywhere(one) for one in services
    )


def paused_for_guards(rule: DataRule) -> Set[str]:
    return {key for key, node in rule.nodes.items() if UNGUARDED_LABEL in labels_of(node)}


def bound_paths(listed: List[JsonObject], record: Record) -> List[str]:
    """Returns the paths that a node has to describe even if none of its containers uses them."""
    templates = [at(one, "Spec.TaskTemplate") for one in listed if "Global" not in one["Spec"]["Mode"]]
    mounts = [one for each in templates for one in lasting_mounts(each) if not one.get("ReadOnly")]
    paths = {os.path.normpath(one["Source"]) for one in mounts} | set(record.sources)
    return sorted(path for path in paths if kind_of(path) == "bind" and "{{" not in path)


def surveyed(rule: DataRule, managed: Set[str], backed_up: Collection[str] = ()) -> DataRule:
    """Returns the rule with the claims as a survey would leave them."""
    return rule.with_record(Survey(rule, managed, time.time(), backed_up).renewed())


def expected_rule(rule: DataRule) -> DataRule:
    """Returns the rule as it will be once a job has placed the guards of volumes."""
    record = plan_guards(surveyed(rule, set(rule.nodes)), set(rule.nodes), JOB).record
    sources = {name: one._replace(missing=[]) for name, one in record.sources.items() if kind_of(name) == "volume"}
    return rule.with_record(record._replace(sources={**record.sources, **sources}, lasting=rule.record.lasting))


def unused_claims(engine: Any) -> Dict[str, Dict[str, List[str]]]:
    """Returns the data of removed services: by member id and by name or path, the services that have used it."""
    present, found = {one["Spec"]["Name"] for one in engine.get("/services", timeout=60)}, {}  # type: Any, Any
    for name, source in read_record(engine).sources.items():
        for node, claim in source.claims.items():
            if claim.users and claim.filled and not present & {*claim.users, *claim.left}:
                found.setdefault(node, {})[name] = sorted(claim.users)
    return dict(found)


def essence(record: Record) -> Any:
    """Returns the part of a record whose change is worth a run."""
    claims = {
        name: [{node: claim._replace(since=0) for node, claim in one.claims.items()}, one[2:]]
        for name, one in record.sources.items()
    }
    nodes = sorted(record.absent), record.unchecked, record.up_since
    return (claims, record.alike, *nodes, record.lasting and bool(claims))


def due_survey(old: Record, rule: DataRule, managed: Set[str], mode: str, backed_up: Set[str]) -> str:
    """Returns a digest of what a survey of all nodes would change, or "". `rule` is a result of `surveyed`."""
    new, orders = plan_guards(rule, managed & set(rule.nodes), mode)
    rule, paused = rule.with_record(new), paused_for_guards(rule)
    unplaced = sorted(set(wanted_labels(rule, backed_up)) - set(wanted_labels(rule)))
    returned = sorted(node for node in paused if is_ready(rule.nodes[node]))
    is_same = (new.exists or not old.exists) and essence(new) == essence(old) and nodes_to_check(rule) == paused
    if is_same and not (orders or unplaced or returned):
        return ""
    work = sorted({name for order in orders.values() for step in ("place", "lift", "aside") for name in order[step]})
    return str(digest_of({"claims": essence(new), "work": work + unplaced, "mode": mode, "returned": returned}))


def due_on_manager(rule: DataRule) -> str:
    """Returns a digest of the work that needs no survey, or "". It stays the same while a slot hits guard after
    guard.
    """

    def state(service: Service) -> List[Any]:
        started = (
            task["ID"] for task in reversed(service.tasks) if task["DesiredState"] == "shutdown" and not hit_guard(task)
        )
        return [service.id, digest_of(service.raw["Spec"]), next(started, "")]

    due = [one for some in tasks_to_steer(rule).values() for one in some] + list(given_up_in_outage(rule))
    due += [
        one
        for one in rule.services + rule.jobs
        if pin_for(rule, one) or met_guard_in_deploy(rule, one) or is_halfway(one.raw)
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
        self.pins.in_job = False

    def ask(self) -> JsonObject:
        listed, record = self.engine.get("/services", timeout=60), read_record(self.engine)
        return {
            "needed": record.exists or may_have_data(listed),
            "paths": bound_paths(listed, record),
            "as_of": max((one["Version"]["Index"] for one in listed), default=0),
        }

    def plan(self) -> JsonObject:
        """Renews the claims, and returns the `orders` for the nodes that were seen."""
        has_notes = any(one.get("claims") for one in self.params["storage"].values())
        rule = self.pins.read()
        if self.params["mode"] == KEEP and not rule.record.exists and not has_notes:
            return {"orders": {}, "notices": []}
        plans: List[Plan] = []
        rule.leave_out(moving_services(self.engine))
        managed = set(self.params["managed"] or rule.record.nodes or rule.nodes) & set(rule.nodes) | rule.surveyed

        def change(old: Record) -> Record:
            mode = self.params["mode"] if self.params["mode"] != KEEP else ON if old.lasting else JOB
            renewed = surveyed(rule.with_record(old), managed, self.params.get("backed_up", ()))
            plans.append(plan_guards(renewed, managed, mode))
            return plans[-1].record

        if change_claims(self.engine, change):
            self.changes.append("renewed the claims")
        record, orders = plans[-1]
        closed = nodes_to_check(rule.with_record(record)) - paused_for_guards(rule)
        if closed and self.params["lead"]:
            self.pins.nodes.pause(closed, UNGUARDED_LABEL)
        message = "the config %s had been removed, and is made anew from the notes of the nodes" % NAME
        notice = {"code": "record_removed", "message": message, "hint": "let the cleanup of unused configs leave it"}
        return {"orders": orders, "notices": [notice] * (has_notes and record.exists and not rule.record.exists)}

    def lead(self) -> JsonObject:
        """Only a run that has surveyed the nodes since its deploy gives a new service its first labels."""
        self.pins.as_of = self.params.get("as_of", 0)
        self.pins.settle(set(self.params.get("backed_up", [])) if self.params["storage"] else None)
        for service, slots in given_up_in_outage(self.pins.read_unmoved()).items():
            revive(self.pins, service, slots)
        return {"notices": self.pins.warnings}

    def end(self) -> JsonObject:
        """The cluster is released, so nobody would keep the claims or end a pause. The pins and their labels stay."""
        finish_pins(self.pins)
        if change_claims(self.engine, lambda _old: Record()):
            self.changes.append("removed the claims")
        self.pins.nodes.unpause(label=UNGUARDED_LABEL)
        rule = self.pins.read()
        labels = {label for node in rule.nodes.values() for label in labels_of(node) if label.startswith(PIN_LABEL)}
        labels.difference_update(*map(needed_labels, rule.services + rule.jobs))
        self.pins.set_labels(rule, dict.fromkeys(labels, set()))
        for service in (one for one in rule.services if one.label(LIMITED_LABEL)):
            words = "these services keep clusterctl's limit of replicas on a node, so an added replica may get none: "
            self.pins.warn("limit_stays", words, service.name, "a stack deploy removes it, and any pin")
        return {"notices": self.pins.warnings}
