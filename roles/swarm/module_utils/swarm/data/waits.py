"""Lets services wait for the nodes that have their data, and ends the wait (docs/dev/decisions/swarm.md).

A guarded service needs only to be led back. Any other gets a constraint on a label of its nodes. All state lies in the
swarm, so any later run can end a wait.
"""

import json
import time

from typing import Any, Dict, Iterable, List, Optional, Set

from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.swarm.base.nodes import TRIES, comes_true, is_open, labels_of
from ansible.module_utils.swarm.base.placement import at, lasting_mounts, listing
from ansible.module_utils.swarm.base.records import Wait
from ansible.module_utils.swarm.base.service import (
    AFTER_FAILURE,
    CHANGE_LABEL,
    DATA_LABEL,
    LONGEST_WATCH,
    RECORD_LABEL,
    JsonObject,
    Service,
    idle_nodes,
    jobs_of,
    services_of,
    wait_of,
)
from ansible.module_utils.swarm.base.temporary_changes import Changes
from ansible.module_utils.swarm.data.leading import Leader
from ansible.module_utils.swarm.data.move_record import moving_services
from ansible.module_utils.swarm.data.reservation import are_placed_at_home, is_reserving
from ansible.module_utils.swarm.data.rule import DataRule, is_allowed_on
from ansible.module_utils.swarm.data.strays import strays
from ansible.module_utils.swarm.data.volume_map import begin_absence, read_map
from ansible.module_utils.swarm.data.wait_rules import (
    SCHEDULER_PATIENCE,
    Homes,
    Step,
    crowded_services,
    has_older_pending_task,
    is_loosened,
    is_over,
    is_starting,
    later_homes,
    limit_per_node,
    marked_nodes,
    may_swap,
    needs_constraint,
    refusal,
    steps_home,
    used_nodes,
    waiting_spec,
    why_not_held,
    with_new_placement,
)

MOST_FILTERED = 200  # A longer list of ids would not fit into a request.
FORGOTTEN_SECONDS = 3  # The scheduler takes about one for a task that it has not forgotten.


def may_be_concerned(service: JsonObject) -> bool:
    """A service with a limit of restarts may use that up while another one waits."""
    template = at(service, "Spec.TaskTemplate")
    return bool(
        lasting_mounts(template)
        or at(template, "RestartPolicy.MaxAttempts")
        or RECORD_LABEL in (at(service, "Spec.Labels") or {})
    )


class Waits(Changes):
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

    def read(self) -> DataRule:
        """Returns the rule for the swarm as it is now. It has only the services that a wait may concern."""
        listed = list(filter(may_be_concerned, self.engine.get("/services", timeout=60)))
        filters = {"service": [one["ID"] for one in listed]} if len(listed) <= MOST_FILTERED else {}
        try:
            tasks = self.engine.get("/tasks", {"filters": json.dumps(filters)}, timeout=60) if listed else []
        except EngineError as error:
            if error.status != 404:  # One of them has just been removed.
                raise
            tasks = self.engine.get("/tasks", timeout=60)
        nodes = self.engine.get("/nodes", timeout=20)
        return DataRule(
            nodes,
            services_of(listed, tasks, idle_nodes(nodes)),
            self.storage,
            self.leave_data,
            jobs_of(listed, tasks),
            read_map(self.engine),
        )

    def read_unmoved(self) -> DataRule:
        """Leaves out the services whose data is being moved, because only that move knows which copy is the
        true one.
        """
        rule = self.read()
        ids = moving_services(self.engine) if rule.services or rule.jobs else set()
        self.moving = {service.name for service in rule.services + rule.jobs if service.id in ids} - rule.leave_data
        rule.services = [service for service in rule.services if service.name not in self.moving]
        rule.jobs = [job for job in rule.jobs if job.name not in self.moving]
        return rule

    # ---- beginning a wait -------------------------------------------------------------------------------------------

    def needed(self, rule: DataRule, absent: Set[str]) -> List[Service]:
        """Returns the services that need a constraint while these nodes are away. It fails if one cannot get it."""
        staying = [service for service in rule.services if rule.stays(service, absent)]
        obstacles = {service.id: why_not_held(rule, service, absent) for service in staying}
        for service in staying:
            obstacle = obstacles[service.id]
            if obstacle and any(task.get("NodeID") in absent for task in service.current):
                raise Problem("; ".join(refusal(service, obstacle)), "leaves_data")
        return [
            one for one in staying if not obstacles[one.id] and (one.wait or needs_constraint(rule, one, absent))
        ] + [one for one in rule.companions(staying) if not why_not_held(rule, one, absent)]

    def keep(self, absent: Set[str], seconds: int = 0) -> None:
        """Lets all services with data on these nodes wait for them. For `seconds`, only a run about them ends that."""
        rule = self.read_unmoved()
        for service in self.needed(rule, absent):
            homes = rule.homes(service)
            awaited = absent & set(homes.values()) or absent
            may_stray = absent & used_nodes(service) and is_loosened(service, homes)
            if seconds or may_stray or not service.wait or not awaited <= set(service.wait.get("for", [])):
                self.hold(rule, service, homes, awaited, seconds)
        if rule.volumes.exists:
            begin_absence(self.engine, absent, rule.storage, seconds)

    def hold_crowded(self, rule: DataRule) -> None:
        for service in crowded_services(rule):
            self.hold(rule, service, rule.mapped_homes(service), set(rule.mapped_homes(service).values()))

    def hold(self, rule: DataRule, service: Service, homes: Homes, absent: Set[str], seconds: int = 0) -> None:
        """The wait lasts until all slots run and the `absent` nodes are active.

        A former member is given by its name.
        """
        self.mark(rule, service, set(homes.values()))
        wait: Wait = {
            "waits": {str(slot): [node, rule.name_of(node)] for slot, node in homes.items()},
            "for": sorted(absent | set(service.wait.get("for", []))),
        }
        if seconds or "until" in service.wait:
            wait["until"] = int(time.time()) + seconds if seconds else service.wait["until"]
        numbered_in_order = sorted(homes) == list(range(1, len(homes) + 1))  # Scaling up from 0 gives only these slots.
        if may_swap(rule, service, absent) and len(service.on(absent)) == len(service.healthy) and numbered_in_order:
            self.rewrite(service, wait, replicas=0)
        else:
            wanted, started = service.wait.get("replicas") or (None, None)
            self.rewrite(service, wait, limit_per_node(homes), None if started == wanted else started)
        names = sorted(map(rule.name_of, set(homes.values())))
        self.changes.append("let the service %s wait for %s" % (service.name, listing(names)))
        if service.loses_rollback_unasked():
            self.warn_of_lost_rollback(service.name)

    def warn_of_lost_rollback(self, name: str) -> None:
        """The services of one run share a warning."""
        if not any("services" in one for one in self.warnings):
            self.warnings.append(
                {
                    "code": "rollback_lost",
                    "services": [],
                    "hint": "to go back, deploy the former definition; a pinned service keeps it",
                }
            )
        warning = next(one for one in self.warnings if "services" in one)
        warning["services"].append(name)
        warning["message"] = "these services have lost their rollback version to stay with their data: " + listing(
            warning["services"]
        )

    def mark(self, rule: DataRule, service: Service, homes: Set[str]) -> None:
        label = DATA_LABEL + service.name
        for node_id, node in sorted(rule.nodes.items(), key=lambda pair: pair[0] not in homes):
            if (node_id in homes) != (label in labels_of(node)):
                self.nodes.require_changeable(node_id)
                self.nodes.edit(node_id, {label: "true" if node_id in homes else None})

    def rewrite(
        self,
        service: Service,
        wait: Wait,
        most: int = 0,
        replicas: Optional[int] = None,
        parallelism: int = 0,
        times: int = 2,
    ) -> None:
        """Writes the definition, by default twice, so that docker service rollback does not end the wait."""
        self.use_newest_api()
        written = 0
        for _try in range(TRIES):
            listed = self.engine.get("/services", {"filters": json.dumps({"id": [service.id]})})
            fresh = next((Service(one, [], set()) for one in listed if one["ID"] == service.id), None)
            if not fresh or written == times:
                return
            spec = waiting_spec(fresh, wait, most, replicas, parallelism)
            written += self.write(
                fresh.raw, with_new_placement(fresh, spec, later_homes(wait, replicas) if replicas else ())
            )
        raise Problem(
            "the service %s keeps changing, so it cannot be kept on the nodes that have its data" % service.name
        )

    def renew_old_waits(self) -> None:
        """An earlier release let a service wait after a shutdown by a constraint against each other node."""
        if not any("nodes" in service.record for service in self.changed_services()):
            return
        rule = self.read_unmoved()
        for service in (one for one in rule.services if "nodes" in one.record and one.missing()):
            homes = rule.homes(service)
            is_kept_at_home = rule.stays(service, set(homes.values())) and not set(homes.values()) & set(
                service.record["nodes"]
            )
            if is_kept_at_home and not rule.is_guarded(service):
                self.hold(rule, service, homes, set())

    def undo_all(self, node_id: str = "") -> None:
        self.renew_old_waits()
        super().undo_all(node_id)

    # ---- ending a wait ----------------------------------------------------------------------------------------------

    def end_surplus_tasks(self, rule: DataRule) -> None:
        Leader(self, self.read_unmoved).end_surplus_tasks(rule)

    def lead(self, rule: Optional[DataRule] = None) -> bool:
        """Leads the tasks that hit guards to their data. Returns True if there were any."""
        return bool(Leader(self, self.read_unmoved).lead(rule or self.read_unmoved()))

    def settle(self, back: Iterable[str] = (), patience: float = 0, only_mapped: bool = False) -> List[Service]:
        """Ends each wait that is over, and returns the others.

        The tasks of the nodes that are `back`, or else all, get time.
        """

        def waiting(rule: DataRule) -> List[Service]:
            return [one for one in rule.services if one.wait and (not only_mapped or rule.mapped(one))]

        began, back, rule = time.time(), set(back), self.read_unmoved()
        if any(map(is_reserving, rule.nodes.values())):
            comes_true(lambda: are_placed_at_home(self.read_unmoved(), set(back)), FORGOTTEN_SECONDS, pause=0.05)
            rule = self.read_unmoved()
        if not only_mapped and [
            service for service in rule.services if self.renew_forgotten_tasks(rule, service, back)
        ]:
            rule = self.read_unmoved()
        for service in (one for one in waiting(rule) if not rule.may_leave(one) and rule.homes(one)):
            self.mark(
                rule, service, set(rule.homes(service).values())
            )  # A machine that has joined anew lacks the label.
            self.place_waiting_tasks(rule, service)
        self.nodes.unpause()
        self.lead(rule)
        while waiting(rule):
            rule = self.read_unmoved()
            if not is_worth_waiting(rule, waiting(rule), back, time.time() - began, patience):
                break
            time.sleep(0.3)
        over = [service for service in waiting(rule) if is_over(rule, service, back, time.time())]
        for service in over:
            self.release(service)
        if not only_mapped:
            self.tidy(self.read_unmoved() if over else rule)
        return [service for service in waiting(rule) if service not in over]

    def renew_forgotten_tasks(self, rule: DataRule, service: Service, back: Set[str]) -> bool:
        """Its owner may have updated the service during the wait, without a change of its tasks (see
        with_new_placement).
        """
        if not has_older_pending_task(service) or "replicas" in service.wait or service.label(CHANGE_LABEL) == "false":
            return False
        homes, used = rule.homes(service), [task["NodeID"] for task in service.current if task.get("NodeID")]
        free = {
            node
            for node in set(homes.values()) - set(used)
            if (service.wait or node in back)
            and is_open(rule.nodes.get(node))
            and is_allowed_on(service, rule.nodes[node])
        }
        if not rule.stays(service, free) or self.await_placed(service, len(used) + len(free), FORGOTTEN_SECONDS):
            return False
        self.hold(rule, service, homes, free)
        return True

    def release(self, service: Service) -> None:
        """The labels go last, because swarm stops a task whose node does not meet its constraint."""
        self.use_newest_api()
        self.undo(service.id)
        self.remove_labels(service.name, marked_nodes(self.engine.get("/nodes", timeout=20)).get(service.name, []))

    def remove_labels(self, name: str, nodes: List[JsonObject]) -> None:
        for node in (one for one in nodes if one["ID"] not in self.nodes.overbooked()):
            self.nodes.edit(node["ID"], {DATA_LABEL + name: None})

    def tidy(self, rule: DataRule) -> None:
        """Removes the labels that a crash or a deploy has left, unless a rollback or the alarm still needs them."""
        marked = marked_nodes(rule.nodes.values())
        waiting = {service.name for service in rule.services if service.wait} | self.moving
        needed = {one.name for one in rule.services if one.raw.get("PreviousSpec") and wait_of(one.raw["PreviousSpec"])}
        needed |= {stray.service.name for stray in strays(rule)} if marked else set()
        for name, nodes in marked.items():
            is_unused = name not in needed and all(map(is_open, nodes))
            if name not in waiting and (name in rule.leave_data or is_unused):
                self.remove_labels(name, nodes)

    def place_waiting_tasks(self, rule: DataRule, service: Service) -> None:
        homes = rule.homes(service)
        for step in steps_home(rule, service):
            if step.most:
                self.await_placed(service, len(set(homes.values())) * limit_per_node(homes))
            if not self.place(service, set(homes.values()), step):
                return

    def place(self, service: Service, homes: Set[str], step: Step) -> bool:
        """Takes the step back and returns False if swarm has not placed the tasks."""
        active = {
            one["ID"] for one in self.engine.get("/nodes", timeout=20) if at(one, "Spec.Availability") == "active"
        }
        options: JsonObject = {"most": step.most, "parallelism": len(homes)} if step.most else {"replicas": step.total}
        self.nodes.pause((homes - step.nodes) & active)
        self.nodes.unpause(step.nodes)
        # Swarm replaces a task that has no node at the moment of a write, and other nodes might be active by then.
        self.rewrite(service, service.wait, times=1, **options)
        if self.await_placed(service, step.total):
            self.rewrite(service, service.wait, times=1, **options)
            return True
        options.update({"most": 1} if step.most else {"replicas": step.total - 1})
        self.rewrite(service, service.wait, **options)
        time.sleep(2)  # Swarm has to replace the pending tasks before the other nodes are active again.
        return False

    def await_placed(self, service: Service, total: int, seconds: float = SCHEDULER_PATIENCE) -> bool:
        def placed() -> bool:
            tasks = self.engine.get("/tasks", {"filters": json.dumps({"service": [service.id]})}, timeout=60)
            return sum(bool(task.get("NodeID")) for task in Service(service.raw, tasks, set()).current) >= total

        return comes_true(placed, seconds)


def is_worth_waiting(rule: DataRule, waiting: List[Service], back: Set[str], waited: float, patience: float) -> bool:
    """Returns True while a task of these services is starting, or has not been watched for long enough."""
    due = [one for one in waiting if not back or back & {*one.wait.get("for", []), *rule.homes(one).values()}]
    is_young = any(not service.is_steady(task) for service in due for task in service.healthy)
    if is_young and waited < patience + LONGEST_WATCH + AFTER_FAILURE:
        return True
    return waited < patience and any(is_starting(rule, service, waited) for service in due)
