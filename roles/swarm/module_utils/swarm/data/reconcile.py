"""Makes the labels, the pins and the pauses what desired.py wants them to be. It runs on a manager.

All state lies in the swarm, so a later run finishes what an earlier one has begun.
"""

import collections
import copy
import functools
import json
import time

from typing import Any, Callable, Collection, Dict, FrozenSet, Iterable, List, Optional, Set

from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_tasks import reason_of
from ansible.module_utils.swarm.base.nodes import TRIES, comes_true, is_open, labels_of
from ansible.module_utils.swarm.base.pin import AUTOMATIC, PIN_LABEL, has_own_pin, pin_labels, pin_line, with_pin
from ansible.module_utils.swarm.base.placement import at, lasting_mounts, listing
from ansible.module_utils.swarm.base.service import (
    DATA_LABEL,
    RECENT_SECONDS,
    SHORT_DELAY,
    UNGUARDED_LABEL,
    JsonObject,
    Service,
    changed_at,
    idle_nodes,
    jobs_of,
    record_of,
    services_of,
    wait_of,
)
from ansible.module_utils.swarm.base.temporary_changes import Changes, with_record
from ansible.module_utils.swarm.data.pin_rule import (
    RUNNING,
    Order,
    costs_rollback,
    former_image,
    has_forgotten_task,
    has_outgrown_its_limit,
    has_tight_limit,
    limit_for,
    met_guard_in_deploy,
)
from ansible.module_utils.swarm.data.claims import Claims
from ansible.module_utils.swarm.data.desired import (
    needed_labels,
    nodes_to_check,
    pin_for,
    tasks_to_steer,
    wanted_labels,
)
from ansible.module_utils.swarm.data.move_record import moving_services
from ansible.module_utils.swarm.data.pin_writer import PinWriter, Write, finish_pins
from ansible.module_utils.swarm.data.record import (
    ROLLBACK_LOST,
    STRAYED,
    UNLABELLED,
    Homes,
    Record,
    change_claims,
    note_deploys,
    read_record,
)
from ansible.module_utils.swarm.data.rule import DataRule
from ansible.module_utils.swarm.data.task_waits import FORGOTTEN_SECONDS

MOST_FILTERED = 200  # A longer list of ids would not fit into a request.
SCHEDULER_PATIENCE = 20  # seconds within which the scheduler has to use a node


def may_be_concerned(service: JsonObject) -> bool:
    """A service with a limit of restarts may use that up while another one waits."""
    spec, task = service["Spec"], at(service, "Spec.TaskTemplate") or {}
    is_marked = pin_labels(spec) or pin_labels(service.get("PreviousSpec") or {}) or record_of(spec)
    return bool(lasting_mounts(task) or at(task, "RestartPolicy.MaxAttempts") or is_marked)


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
        self.changes, self.storage, self.leave_data = changes, storage, leave_data
        self.moving: Set[str] = set()
        self.in_job = True  # Otherwise only health can tell the owner what a pin has cost.
        self.as_of = 0  # the newest version of a service when the survey began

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
        return DataRule(
            nodes, services, self.storage, self.leave_data, jobs_of(listed, tasks), read_record(self.engine)
        )

    def read_unmoved(self) -> DataRule:
        """Leaves out the services whose data is being moved, because only that move knows which copy counts."""
        rule = self.read()
        ids = moving_services(self.engine) if rule.services or rule.jobs else set()
        rule.leave_out(
            {one.id for one in rule.services + rule.jobs if one.id in ids and one.name not in rule.leave_data}
        )
        self.moving = {one.name for one in rule.moving}
        return rule

    def decide(self, rule: DataRule, decision: Callable[[Claims], None]) -> bool:
        """Stores a job's decision about the claims. Returns True if that has changed any."""

        def change(old: Record) -> Record:
            claims = Claims(rule, old, time.time())
            decision(claims)
            return claims.record()

        return change_claims(self.engine, change)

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
        services = (one for one in rule.services + rule.jobs if one.name in given)
        labels = {PIN_LABEL + name for name in given}.union(*map(needed_labels, services))
        wanted = wanted_labels(rule, None, given)
        self.set_labels(rule, {label: wanted[label] for label in labels & set(wanted)}, True)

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
            words = "these services will return with their former release, because their update was paused: "
            self.warn("deploy_undone", words, name, "deploy them again once their node is back")
        if costs_rollback(service, write.way):
            image = former_image(service).partition("@")[0]
            is_unasked = image and not self.in_job and not service.update_state.startswith("rollback")
            note_deploys(self.engine, {name: [ROLLBACK_LOST, image]} if is_unasked else {})
            self.warn(
                "rollback_lost",
                "these services have lost their rollback version to stay with their data: ",
                name + (" (%s)" % image if image else ""),
                "to go back, deploy the former definition; a pin in the stack file keeps that version",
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
        self.decide(rule, lambda claims: claims.hold(service, homes))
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

    # ---- one replica to one node ------------------------------------------------------------------------------------

    def steer(self, node: str, others: Set[str], start: Callable[[], bool]) -> bool:
        """Leaves swarm only this node while `start` has it place a task, and returns what that returns."""
        active = {
            one["ID"]
            for one in self.engine.get("/nodes", timeout=20)
            if at(one, "Spec.Availability") == "active" and at(one, "Status.State") != "down"
        }
        try:
            self.nodes.pause_if_harmless(others & active - {node})
            return start()
        finally:
            self.nodes.unpause()

    def steer_tasks(self, rule: DataRule) -> None:
        def are_placed(node: str) -> bool:
            return comes_true(lambda: node not in tasks_to_steer(self.read_unmoved()), SHORT_DELAY + 5)

        for node in sorted(tasks_to_steer(rule)):
            rule = self.read_unmoved()
            services = tasks_to_steer(rule).get(node, [])
            self.steer(
                node, {key for one in services for key in rule.allowed(one)}, functools.partial(are_placed, node)
            )
            self.changes += ["led %s to its data on %s" % (one.name, rule.name_of(node)) for one in services]

    def scale(self, name: str, homes: Homes, started: int) -> None:
        """Lets only the first slots run. The service's record has the node of each slot meanwhile."""
        self.use_newest_api()
        for _try in range(TRIES):
            rule = self.read()
            service = next((one for one in rule.services if one.name == name), None)
            if not service:
                return
            self.label(rule, {name: {node for slot, node in homes.items() if slot <= started} & set(rule.nodes)})
            spec = copy.deepcopy(service.spec)
            if not has_own_pin(spec):
                spec = with_pin(spec, pin_line(name), limit_for(rule, service, homes, AUTOMATIC), AUTOMATIC)
            waits = {str(slot): [node, rule.name_of(node)] for slot, node in homes.items()}
            spec["Mode"] = {"Replicated": {"Replicas": started}}
            record = {"waits": waits, "replicas": [service.wanted, started]}
            if self.write(service.raw, with_record(spec, service.spec, record)):
                return
        raise Problem("the service %s keeps changing, so it cannot be kept on the nodes that have its data" % name)

    def start_in_order(self, rule: DataRule, service: Service) -> None:
        """Swarm would give the waiting slots of a shutdown to the nodes in any order, so they are added one by one."""

        def placed() -> Set[int]:
            services = (one for one in self.read().services if one.name == service.name)
            return {task["Slot"] for one in services for task in one.current if task.get("NodeID")}

        def add(slot: int) -> bool:
            self.scale(service.name, homes, slot)
            if comes_true(lambda: slot in placed(), SCHEDULER_PATIENCE):
                return True
            self.scale(service.name, homes, slot - 1)
            time.sleep(2)  # Swarm has to remove the task before the other nodes are active again.
            return False

        homes, started = rule.homes(service), service.wait["replicas"][1]
        if placed() != set(range(1, started + 1)):
            return  # A replica without a node would take that of the next one.
        for slot in range(started + 1, len(homes) + 1):
            if not is_open(rule.nodes.get(homes[slot])) or rule.has_lost(service, homes[slot]):
                return
            if not self.steer(homes[slot], set(homes.values()), functools.partial(add, slot)):
                return
        self.pin([Order(service.name, homes, insists=True)])

    # ---- at any time ------------------------------------------------------------------------------------------------

    def keep_labels(self, rule: DataRule, backed_up: Optional[Set[str]]) -> None:
        """Swarm stops a pinned service if its node loses the label, which only another program does without cause."""
        wanted = wanted_labels(rule, backed_up, as_of=self.as_of)
        for service in (one for one in rule.services if has_own_pin(one.spec) and not one.wait):
            label = PIN_LABEL + service.name
            bare = {node for node in wanted.get(label, ()) if label not in labels_of(rule.nodes[node])}
            if any(
                task.get("NodeID") in bare
                and "no longer meets constraints" in reason_of(task)
                and time.time() - changed_at(task) < RECENT_SECONDS
                for task in service.tasks
            ):
                note_deploys(self.engine, {service.name: [UNLABELLED]})
                words = "swarm has stopped these services, because another program removed their label from a node: "
                self.warn("labels_removed", words, service.name, "let it leave the labels that begin with clusterctl.")
        self.set_labels(rule, wanted)

    def note_guard_hits(self, rule: DataRule) -> None:
        fates = {one.name: met_guard_in_deploy(rule, one) for one in rule.services}
        note_deploys(self.engine, {name: [fate] for name, fate in fates.items() if fate})

    def keep_pins(self, backed_up: Optional[Set[str]] = None, forgotten: bool = False) -> DataRule:
        """Brings the labels and the pins up to date, and returns the rule as it is then.

        `backed_up` is that of nodes_to_label, and `forgotten` that of pin_for.
        """
        finish_pins(self)
        rule, orders = self.read_unmoved(), []
        self.keep_labels(rule, backed_up)
        self.note_guard_hits(rule)
        for service in rule.services + rule.jobs:
            order = pin_for(rule, service, forgotten)
            if order and (order.insists or not set(order.homes.values()) & self.nodes.fragile()):
                orders.append(order)
                if service.wait or rule.claims.empty_starts(service):
                    self.decide(rule, functools.partial(Claims.bring_back, service=service, homes=order.homes))
                    note_deploys(self.engine, {service.name: [STRAYED]} if rule.claims.empty_starts(service) else {})
        self.pin(orders)
        return self.read_unmoved() if orders else rule

    def end_released_waits(self, rule: DataRule) -> None:
        """Removes what is left of the waits of releases before 2.0, once pins have taken their place."""
        for service in (one for one in rule.services if one.wait and not one.starts_in_order):
            if not rule.stays(service, set(rule.data(service))):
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
        checked = {key for key, node in rule.nodes.items() if UNGUARDED_LABEL in labels_of(node)} - nodes_to_check(rule)
        if checked:
            self.nodes.unpause(checked, UNGUARDED_LABEL)
        for service in (one for one in rule.services if one.starts_in_order):
            self.start_in_order(rule, service)
        if awaits_scheduler(rule):
            comes_true(lambda: not awaits_scheduler(self.read_unmoved()), FORGOTTEN_SECONDS, 0.1)
            rule = self.keep_pins(forgotten=True)
        self.steer_tasks(rule)
        return len(self.changes) > before


def awaits_scheduler(rule: DataRule) -> bool:
    """Returns True if a service needs another write, unless or once the scheduler has given its task the free node."""
    return any(
        has_forgotten_task(rule, one) or (has_tight_limit(rule, one) and not has_outgrown_its_limit(rule, one))
        for one in rule.services
    )
