"""Writes pins, and keeps their labels on the nodes that have the data. It runs on a manager.

pin_rule.py and pin_nodes.py decide. All state lies in the swarm, so a later run finishes what an earlier one has begun.
"""

import collections
import json

from typing import Any, Collection, Dict, FrozenSet, Iterable, List, Optional, Set

from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.swarm.base.nodes import comes_true, labels_of
from ansible.module_utils.swarm.base.pin import AUTOMATIC, PIN_LABEL, has_own_pin, owners_limit, pin_labels, pin_line
from ansible.module_utils.swarm.base.placement import at, lasting_mounts, listing
from ansible.module_utils.swarm.base.service import (
    DATA_LABEL,
    DOWNTIME_LABEL,
    GIVEN_NAME_LABEL,
    UNGUARDED_LABEL,
    JsonObject,
    Service,
    idle_nodes,
    jobs_of,
    record_of,
    services_of,
    wait_of,
)
from ansible.module_utils.swarm.base.temporary_changes import Changes
from ansible.module_utils.swarm.data.leading import lead
from ansible.module_utils.swarm.data.members import to_be_paused
from ansible.module_utils.swarm.data.move_record import moving_services
from ansible.module_utils.swarm.data.pin_nodes import homes_to_keep, wanted_labels
from ansible.module_utils.swarm.data.pin_rule import (
    RUNNING,
    costs_rollback,
    given_up_slots,
    has_forgotten_task,
    has_just_strayed,
    has_outgrown_its_limit,
    has_released_wait,
    has_start_first,
    has_tight_limit,
    is_harmless,
    is_loose,
    may_join,
    may_swap,
    met_guard_in_deploy,
    reason_to_pin,
    refusal,
    why_no_pin,
    why_not_kept,
)
from ansible.module_utils.swarm.data.pin_writer import FORGOTTEN_SECONDS, Order, PinWriter, Write, finish_pins
from ansible.module_utils.swarm.data.rule import DataRule
from ansible.module_utils.swarm.data.service_homes import note_homes
from ansible.module_utils.swarm.data.slot_order import SlotOrder
from ansible.module_utils.swarm.data.volume_map import KEPT_OLD, STRAYED, Homes, begin_absence, note_deploys, read_map

MOST_FILTERED = 200  # A longer list of ids would not fit into a request.
SCHEDULER_PATIENCE = 20  # seconds within which the scheduler has to use a node


def may_be_concerned(service: JsonObject) -> bool:
    """A service with a limit of restarts may use that up while another one waits."""
    spec, task = service["Spec"], at(service, "Spec.TaskTemplate") or {}
    is_marked = pin_labels(spec) or pin_labels(service.get("PreviousSpec") or {}) or record_of(spec)
    return bool(lasting_mounts(task) or at(task, "RestartPolicy.MaxAttempts") or is_marked)


def stack_file_lines(service: Service, homes: Homes) -> JsonObject:
    """Returns the values that the owner's stack file needs under deploy.placement, and the volumes that it lacks."""
    given_names = [
        {"volume": one["Source"], "path": one["Target"]}
        for one in lasting_mounts(service.spec["TaskTemplate"])
        if GIVEN_NAME_LABEL in (at(one, "VolumeOptions.Labels") or {})
    ]
    counts = collections.Counter(homes.values())
    needs_limit = len(counts) > 1 and not has_start_first(service.spec) and not owners_limit(service.spec)
    return {
        "constraint": pin_line(service.name),
        **({"max_replicas_per_node": max(counts.values())} if needs_limit else {}),
        **({"given_names": given_names} if given_names else {}),
    }


def stack_file_hint(service: Service, homes: Homes) -> str:
    limit = stack_file_lines(service, homes).get("max_replicas_per_node")
    return 'add this under deploy in its stack file: labels: {%s: "true"} and placement: {constraints: [%s]%s}' % (
        DOWNTIME_LABEL,
        pin_line(service.name),
        ", max_replicas_per_node: %d" % limit if limit else "",
    )


class Pins(Changes):
    """`storage` and `leave_data` are those of the DataRule."""

    def __init__(
        self,
        engine: Any,
        changes: List[str],
        storage: Optional[Dict[str, JsonObject]] = None,
        leave_data: Iterable[str] = (),
    ) -> None:
        super().__init__(engine, changes)
        self.storage, self.leave_data = storage, leave_data
        self.moving: Set[str] = set()

    def read(self, also: Collection[str] = ()) -> DataRule:
        """Returns the rule for the swarm as it is now, for the services that it may concern and `also` these."""
        listed = self.engine.get("/services", timeout=60)
        listed = [one for one in listed if may_be_concerned(one) or one["Spec"]["Name"] in also]
        filters = {"service": [one["ID"] for one in listed]} if len(listed) <= MOST_FILTERED else {}
        try:
            tasks = self.engine.get("/tasks", {"filters": json.dumps(filters)}, timeout=60) if listed else []
        except EngineError as error:
            if error.status != 404:  # One of them has just been removed.
                raise
            tasks = self.engine.get("/tasks", timeout=60)
        nodes = self.engine.get("/nodes", timeout=20)
        services = services_of(listed, tasks, idle_nodes(nodes))
        return DataRule(nodes, services, self.storage, self.leave_data, jobs_of(listed, tasks), read_map(self.engine))

    def read_unmoved(self) -> DataRule:
        """Leaves out the services whose data is being moved, because only that move knows which copy counts."""
        rule = self.read()
        ids = moving_services(self.engine) if rule.services or rule.jobs else set()
        rule.leave_out(
            {one.id for one in rule.services + rule.jobs if one.id in ids and one.name not in rule.leave_data}
        )
        self.moving = {one.name for one in rule.moving}
        return rule

    # ---- labels -----------------------------------------------------------------------------------------------------

    def set_labels(self, rule: DataRule, wanted: Dict[str, Set[str]], insists: bool = False) -> None:
        """Unless it `insists`, it spares the nodes on which any change would stop a task, as far as no service
        waits.
        """
        edits: Dict[str, Dict[str, Optional[str]]] = collections.defaultdict(dict)
        for label, nodes in wanted.items():
            for key, node in rule.nodes.items():
                if (key in nodes) != (label in labels_of(node)):
                    edits[key][label] = "true" if key in nodes else None
        needed = {label for one in rule.services + rule.jobs for label in pin_labels(one.spec)}
        for key in sorted(edits, key=lambda one: (None in edits[one].values(), one)):
            is_active = at(rule.nodes[key], "Spec.Availability") == "active"
            if is_active and insists:
                self.nodes.require_changeable(key)
            elif is_active and (
                key in self.nodes.overbooked() or (key in self.nodes.fragile() and not needed & set(edits[key]))
            ):
                continue
            self.nodes.edit(key, edits[key])
            labels: Dict[str, Optional[str]] = dict(labels_of(rule.nodes[key]), **edits[key])
            rule.nodes[key]["Spec"]["Labels"] = {name: value for name, value in labels.items() if value is not None}

    def label(self, rule: DataRule, given: Dict[str, Set[str]]) -> None:
        """Gives the labels of the named services to these nodes."""
        specs = [
            spec
            for one in rule.services + rule.jobs
            if one.name in given
            for spec in (one.spec, one.raw.get("PreviousSpec") or {})
        ]
        labels = {PIN_LABEL + name for name in given} | {label for spec in specs for label in pin_labels(spec)}
        self.set_labels(
            rule, {label: nodes for label, nodes in wanted_labels(rule, None, given).items() if label in labels}, True
        )

    # ---- pins -------------------------------------------------------------------------------------------------------

    def pin(self, orders: Iterable[Order], stopping: Iterable[str] = ()) -> None:
        """The `stopping` nodes are about to be drained, and stay paused."""
        groups: Dict[FrozenSet[str], List[Order]] = collections.defaultdict(list)
        for order in orders:
            groups[frozenset(order.homes.values())].append(order)
        for group in groups.values():
            self.use_newest_api()
            for write in PinWriter(self, self.read, self.label, group, set(stopping)).run():
                self.tell_of(write)

    def tell_of(self, write: Write) -> None:
        """The services of one run share each warning."""
        service, name = write.service, write.service.name
        if write.way == RUNNING:
            note_deploys(self.engine, {name: KEPT_OLD})
            self.warnings.append(
                {
                    "code": "deploy_undone",
                    "hint": stack_file_hint(service, write.order.homes) + "; then deploy again",
                    "message": "%s keeps its old task, because a new one would write beside it" % name,
                }
            )
        if costs_rollback(service, write.way):
            self.warn(
                "rollback_lost",
                "these services have lost their rollback version to stay with their data: ",
                name,
                (
                    "to go back, deploy the former definition; with the pin in its stack file, a service keeps that"
                    " version"
                ),
            )
        if not has_own_pin(service.spec):
            self.changes.append("pinned the service " + name)
            if write.order.added == AUTOMATIC:
                self.warn(
                    "pinned",
                    "these services are now pinned to their data, until their next stack deploy: ",
                    name,
                    "clusterctl workload pin STACK --override prints the lines for your stack file",
                )

    def warn(self, code: str, words: str, name: str, hint: str) -> None:
        if not any(one["code"] == code and "services" in one for one in self.warnings):
            self.warnings.append({"code": code, "services": [], "hint": hint})
        warning = next(one for one in self.warnings if one["code"] == code and "services" in one)
        warning["services"] = sorted({*warning["services"], name})
        warning["message"] = words + listing(warning["services"])

    def hold(self, rule: DataRule, service: Service, homes: Homes) -> None:
        """Pins the service at any cost. A former member is given by its name."""
        note_homes(self.engine, rule, service, homes)
        self.pin([Order(service.name, homes, insists=True)])

    def undo_all(self, node_id: str = "") -> None:
        """The first releases let a service wait after a shutdown by a constraint against each other node."""
        finish_pins(self)
        if any("nodes" in service.record for service in self.changed_services()):
            rule = self.read_unmoved()
            for service in (one for one in rule.services if "nodes" in one.record and one.missing()):
                homes = rule.homes(service)
                if rule.stays(service, set(homes.values())) and not set(homes.values()) & set(service.record["nodes"]):
                    self.hold(rule, service, homes)
        super().undo_all(node_id)

    # ---- before a job takes nodes -----------------------------------------------------------------------------------

    def staying(self, rule: DataRule, absent: Set[str]) -> List[Service]:
        """Returns the services that have to wait for these nodes. It fails if one cannot."""
        found = [service for service in rule.services if rule.stays(service, absent)]
        for service in (one for one in found if any(task.get("NodeID") in absent for task in one.current)):
            obstacle = why_not_kept(rule, service, absent)
            if obstacle:
                raise Problem("; ".join(refusal(service, obstacle)), "leaves_data")
        return [one for one in found + rule.companions(found) if not why_not_kept(rule, one, absent)]

    def keep(self, absent: Set[str], drains: bool = False, seconds: int = 0) -> None:
        """Lets all services with data on these nodes wait for them.

        If the caller `drains` them next, their tasks may stop now, so that a pin keeps the rollback version. For so
        many `seconds`, only a run about these nodes ends their absence.
        """
        rule, orders, stopping = self.read_unmoved(), [], absent if drains else set()
        is_alone = len(rule.nodes) == 1 and seconds  # The tasks of a node that only restarts can go nowhere else.
        staying = [] if is_alone else self.staying(rule, absent)
        for service in staying:
            homes = rule.homes(service)
            joins = may_join(rule, service, absent)
            is_needed = joins or is_loose(rule, service)
            is_welcome = service.on(absent) and not (
                rule.is_pinned(service)
                or service.is_periodic
                or why_no_pin(service)
                or (set(homes.values()) - stopping) & self.nodes.fragile()
            )
            if is_needed or (is_welcome and is_harmless(rule, service, set(homes.values()), stopping)):
                note_homes(self.engine, rule, service, homes)
                orders.append(
                    Order(
                        service.name,
                        homes,
                        insists=is_needed,
                        limit=min(collections.Counter(homes.values()).values()) * joins,
                    )
                )
        begin_absence(self.engine, absent, rule.storage, seconds)
        self.pin(orders, stopping)
        for service in (one for one in staying if drains and one.on(absent) and may_swap(rule, one, absent)):
            SlotOrder(self, self.read, self.label, service.name).stop(rule.homes(service))

    # ---- at any time ------------------------------------------------------------------------------------------------

    def keep_pins(self, backed_up: Optional[Set[str]] = None, forgotten: bool = False) -> DataRule:
        """Brings the labels and the pins up to date, and returns the rule as it is then.

        `backed_up` is that of nodes_to_label. A task counts as `forgotten` only once the scheduler has had its time.
        """
        finish_pins(self)
        rule = self.read_unmoved()
        self.set_labels(rule, wanted_labels(rule, backed_up))
        deploys = {one.name: met_guard_in_deploy(rule, one) for one in rule.services}
        orders = []
        for service in rule.services + rule.jobs:
            reason, homes = reason_to_pin(rule, service), homes_to_keep(rule, service)
            if not reason or (reason.holds is has_forgotten_task and not forgotten):
                continue
            if reason.at_any_cost or not set(homes.values()) & self.nodes.fragile():
                dead = [slot[-1].get("NodeID", "") for slot in given_up_slots(rule, service)]
                orders.append(Order(service.name, homes, insists=reason.at_any_cost, dead=dead))
                deploys.update({service.name: STRAYED} if reason.holds is has_just_strayed else {})
            if service.wait:
                note_homes(self.engine, rule, service, homes)
        note_deploys(self.engine, {name: fate for name, fate in deploys.items() if fate})
        self.pin(orders)
        return self.read_unmoved() if orders else rule

    def end_released_waits(self, rule: DataRule) -> None:
        """Removes what is left of the waits of releases before 2.0, once pins have taken their place."""
        for service in (
            one for one in rule.services if has_released_wait(rule, one) and not rule.stays(one, set(rule.data(one)))
        ):
            self.use_newest_api()
            self.undo(service.id)
        services = [*rule.services, *rule.moving]
        waiting = {one.name for one in services if one.wait or wait_of(one.raw.get("PreviousSpec") or one.spec)}
        waiting |= {
            one.name
            for one in services
            if rule.stays(one, set(rule.data(one))) and not (rule.is_pinned(one) or rule.is_guarded(one))
        }
        labels = {label for node in rule.nodes.values() for label in labels_of(node) if label.startswith(DATA_LABEL)}
        self.set_labels(rule, {label: set() for label in labels if label[len(DATA_LABEL) :] not in waiting})

    def settle(self, backed_up: Optional[Set[str]] = None) -> bool:
        """Gives each task that waits the way to its data, as far as that is open.

        Returns True if it has changed any.
        """
        before, rule = len(self.changes), self.keep_pins(backed_up)
        self.end_released_waits(rule)
        self.nodes.unpause()
        checked = {key for key, node in rule.nodes.items() if UNGUARDED_LABEL in labels_of(node)} - to_be_paused(rule)
        if checked:
            self.nodes.unpause(checked, UNGUARDED_LABEL)
        for service in (one for one in rule.services if one.starts_in_order):
            if SlotOrder(self, self.read, self.label, service.name).start():
                self.pin([Order(service.name, rule.homes(service), insists=True)])
        if awaits_scheduler(rule):
            comes_true(lambda: not awaits_scheduler(self.read_unmoved()), FORGOTTEN_SECONDS, 0.1)
            rule = self.keep_pins(forgotten=True)
        return lead(self, self.read_unmoved, rule) or len(self.changes) > before


def awaits_scheduler(rule: DataRule) -> bool:
    """Returns True if a service needs another write, unless or once the scheduler has given its task the free node."""
    return any(
        has_forgotten_task(rule, one) or (has_tight_limit(rule, one) and not has_outgrown_its_limit(rule, one))
        for one in rule.services
    )
