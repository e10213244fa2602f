"""Changes the definition of a service for a while, so that swarm itself moves its tasks, and undoes that."""

import copy
import json
import time

from typing import Any, List

from ansible.module_utils.clusterctl_engine import EngineError, segment
from ansible.module_utils.clusterctl_tasks import is_live
from ansible.module_utils.swarm.base.nodes import Nodes, is_conflict
from ansible.module_utils.swarm.base.placement import at
from ansible.module_utils.swarm.base.service import (
    RECORD_LABEL,
    JsonObject,
    Service,
    constraint_against,
    digest_of,
    owners_spec,
    record_of,
    services_of,
)

START_PATIENCE = 90  # seconds that an undo waits for a task that is starting beside the old one


def with_record(spec: JsonObject, owners: JsonObject, record: JsonObject) -> JsonObject:
    """`placement` tells an earlier release that its undo has to leave the Placement too."""
    record = dict(record, v=1, was=digest_of(owners), placement=True)
    spec["Labels"] = dict(spec.get("Labels") or {}, **{RECORD_LABEL: json.dumps(record, sort_keys=True)})
    return spec


def without_empty_placement(spec: JsonObject) -> JsonObject:
    return dict(
        spec, TaskTemplate={key: value for key, value in spec["TaskTemplate"].items() if key != "Placement" or value}
    )


def kept_off(service: Service, nodes: List[str], at_once: int) -> JsonObject:
    """Swarm replaces the tasks that break the new constraints. Each keeps its slot, and leaves the routing mesh before
    it stops.

    It replaces the others too if they differ in a field that the API hides, so `at_once` is never 0, which would mean
    all.
    """
    spec = copy.deepcopy(service.spec)
    update = {
        "Parallelism": max(1, at_once),
        "FailureAction": "pause",
        "Monitor": 5 * 10**9,
        "MaxFailureRatio": 0,
        "Order": "start-first" if service.starts_first else "stop-first",
    }
    update.update({"Delay": int(service.update_delay * 1e9)} if service.update_delay and at_once else {})
    record = {"nodes": nodes, "update": [spec.get("UpdateConfig"), update]}
    placement = spec["TaskTemplate"].setdefault("Placement", {})
    placement["Constraints"] = (placement.get("Constraints") or []) + [constraint_against(node) for node in nodes]
    return with_record(dict(spec, UpdateConfig=update), service.spec, record)


def scaled(service: Service, by: int) -> JsonObject:
    """Swarm takes tasks from the fullest nodes, and puts new ones on the emptiest."""
    spec = copy.deepcopy(service.spec)
    spec["Mode"]["Replicated"]["Replicas"] += by
    return with_record(spec, service.spec, {"replicas": [service.wanted, service.wanted + by]})


def has_had_its_effect(service: Service, excused: int = 0) -> bool:
    """`excused` counts the tasks that were missing before the change."""
    record, live = service.record, [task for task in service.tasks if is_live(task)]
    if "replicas" in record:
        now = at(service.raw, "Spec.Mode.Replicated.Replicas")
        return now != record["replicas"][1] or len(live) == len(service.healthy) == now
    return service.missing() <= excused and not any(task.get("NodeID") in record.get("nodes", []) for task in live)


def is_midway(service: Service) -> bool:
    """Returns True if the owner's update order would now harm a slot whose task is being replaced."""
    stopping = any(is_live(task) and task not in service.current for task in service.tasks)
    return service.has_both_tasks_starting() or (stopping and service.asks_to_start_first and service.writes_alone)


class Changes:
    """Notes what it does in `changes`, and what the service's owner should know in `warnings`."""

    def __init__(self, engine: Any, changes: List[str]) -> None:
        self.engine, self.changes, self.nodes = engine, changes, Nodes(engine)
        self.warnings: List[JsonObject] = []

    def use_newest_api(self) -> None:
        """An older version of the API would drop the fields of a definition that it does not know."""
        self.engine.api = self.engine.version()["ApiVersion"]

    def write(self, service: JsonObject, spec: JsonObject, login: str = "spec") -> bool:
        """Returns False if somebody else has changed or removed the service since it was read.

        `login` says whose registry login it gets: that of the `spec` in force, or of the `previous-spec`.
        """
        try:
            self.engine.post(
                "/services/%s/update" % segment(service["ID"]),
                spec,
                {"version": service["Version"]["Index"], "registryAuthFrom": login},
            )
        except EngineError as error:
            if error.status == 404 or is_conflict(error):
                return False
            raise
        return True

    def apply(self, service: Service, spec: JsonObject) -> bool:
        if not self.write(service.raw, spec):
            return False
        self.changes.append("changed the service %s to move its tasks" % service.name)
        if service.has_rollback_target():
            self.warn_of_rollback(service.name)
        return True

    def warn_of_rollback(self, name: str) -> None:
        self.warnings.append(
            {
                "code": "rollback_lost",
                "message": "docker service rollback %s no longer returns to its former definition" % name,
                "hint": "to go back, deploy that definition",
            }
        )

    def undo(self, service_id: str) -> None:
        """The second update makes the same definition the previous one, so that a rollback does not bring the change
        back.
        """
        for _try in range(20):
            try:
                service = self.engine.get("/services/" + segment(service_id))
            except EngineError as error:
                if error.status == 404:
                    return
                raise
            spec, previous = owners_spec(service["Spec"]), service.get("PreviousSpec") or {}
            record = record_of(service["Spec"])
            if spec == service["Spec"] and not (record_of(previous) and owners_spec(previous) == spec):
                return
            if self.write(service, spec) and record:
                self.changes.append("gave the service %s its own definition back" % spec["Name"])
                if record.get("was") not in (digest_of(spec), digest_of(without_empty_placement(spec))):
                    self.warn_of_rollback(spec["Name"])
        raise EngineError(
            "the service %s keeps changing, so its label %s could not be removed" % (service_id, RECORD_LABEL), 409
        )

    def changed_services(self) -> List[Service]:
        """Leaves out the services that wait for their data."""
        listed = self.engine.get("/services", {"filters": json.dumps({"label": [RECORD_LABEL]})}, timeout=60)
        tasks = (
            self.engine.get("/tasks", {"filters": json.dumps({"service": [one["ID"] for one in listed]})}, timeout=60)
            if listed
            else []
        )
        return [service for service in services_of(listed, tasks, set()) if not service.wait]

    def finish_undos(self) -> None:
        """A run may have broken off between the two updates of an undo."""
        for service in self.engine.get("/services", timeout=60):
            previous = service.get("PreviousSpec") or {}
            if record_of(previous) and owners_spec(previous) == service["Spec"]:
                self.use_newest_api()
                self.undo(service["ID"])

    def undo_all(self, node_id: str = "") -> None:
        """Undoes the changes that keep tasks off this node, or else all."""
        if not node_id:
            self.finish_undos()
        until = time.time() + START_PATIENCE
        while True:
            found = [
                service
                for service in self.changed_services()
                if not node_id or node_id in service.record.get("nodes", [])
            ]
            if not found:
                return
            self.use_newest_api()
            ready = [service for service in found if not is_midway(service) or time.time() >= until]
            for service in ready:
                self.undo(service.id)
            if len(ready) == len(found):
                return
            time.sleep(0.5)
