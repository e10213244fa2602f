"""Lets a service wait for the nodes that have its data, and ends the wait (docs/dev/decisions/swarm.md).

Those nodes get a label, and the service a constraint on it. All state lies in the swarm, so any later run can end the wait.
"""

import collections
import copy
import json
import time

from typing import Any, Callable, Dict, Iterable, List, Optional, Set

from ansible.module_utils.clusterctl_engine import EngineError, segment
from ansible.module_utils.clusterctl_placement import at, lasting_mounts, listing
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.swarm_changes import Changes, with_record
from ansible.module_utils.swarm_mounts import Rule, consent_for, has_data_per_slot, is_allowed_on
from ansible.module_utils.swarm_move_record import moving_services
from ansible.module_utils.swarm_service import (AFTER_FAILURE, CHANGE_LABEL, DATA_LABEL, LEAVE_LABEL, LONGEST_WATCH, NO_PLACEMENT, PAUSED_LABEL, RECORD_LABEL,
                                                Item, Service, constraint_against, data_constraint, idle_nodes, record_of, seconds_of, services_of)

MOST_FILTERED = 200  # A longer list of ids would not fit into a request.
TRIES = 20
SCHEDULER_PATIENCE = 20  # seconds within which the scheduler has to use a node
FORGOTTEN_SECONDS = 3  # It takes about one for a task that it has not forgotten.

Homes = Dict[int, str]  # the node of each slot


def is_open(node: Optional[Item]) -> bool:
    availability = at(node, "Spec.Availability")
    return at(node, "Status.State") == "ready" and (availability == "active" or (availability == "pause" and PAUSED_LABEL in labels_of(node)))


def labels_of(node: Optional[Item]) -> Dict[str, str]:
    return dict(at(node, "Spec.Labels") or {})


def marked_nodes(nodes: Iterable[Item]) -> Dict[str, List[Item]]:
    """Returns the nodes that have the label of a wait, by the name of the service."""
    found: Dict[str, List[Item]] = {}
    for node in nodes:
        for label in (one for one in labels_of(node) if one.startswith(DATA_LABEL)):
            found.setdefault(label[len(DATA_LABEL):], []).append(node)
    return found


def strayed(nodes: List[Item], services: List[Service]) -> Dict[str, List[str]]:
    """Returns the services whose wait a deploy has ended, each with the ids of the nodes that have its data but no task of it."""
    marked, found = marked_nodes(nodes), {}
    for service in services:
        if service.name in marked and service.replicated and not service.wait and service.label(LEAVE_LABEL) != "true":
            used = [task.get("NodeID") for task in service.current]
            left = [node["ID"] for node in marked[service.name] if node["ID"] not in used and is_allowed_on(service, node)]
            if left and len(used) > len(marked[service.name]) - len(left) and lasting_mounts(service.spec["TaskTemplate"]):
                found[service.name] = left
    return found


def used_nodes(service: Service) -> Set[str]:
    return {task["NodeID"] for task in service.current if task.get("NodeID")}


def limit_per_node(homes: Homes) -> int:
    """Returns the limit that keeps a waiting replica off the others' nodes, or 0 if none is needed."""
    counts = collections.Counter(homes.values())
    return min(counts.values()) if len(counts) > 1 else 0


def has_room_elsewhere(service: Service, homes: Homes) -> bool:
    """To lead tasks home, a wait is loosened. Until it ends, a task that loses its node may then start on another replica's."""
    return limit_per_node(homes) not in (0, service.wait.get("most", [0, 0])[1])


def may_swap(rule: Rule, service: Service, absent: Set[str]) -> bool:
    """Swarm gives waiting slots to returning nodes in any order."""
    homes = set(rule.homes(service).values())
    return has_data_per_slot(service) and len((homes & absent) | (homes - used_nodes(service))) > 1


def can_wait_in_order(service: Service, homes: Homes, absent: Set[str]) -> bool:
    """Replicas can be started in order only after the service was scaled to 0, which must stop no task on another node."""
    if "replicas" in service.wait:
        return used_nodes(service) <= absent or not used_nodes(service) & absent
    return len(service.on(absent)) == len(service.healthy) and sorted(homes) == list(range(1, service.wanted + 1))


def why_not_held(rule: Rule, service: Service, absent: Set[str]) -> Optional[Item]:
    """Returns the reason and the cure if the service can neither leave these nodes nor wait for them."""
    homes, swaps = rule.homes(service), may_swap(rule, service, absent)
    if swaps and not can_wait_in_order(service, homes, absent):
        late = sorted(rule.name_of(node) for node in set(homes.values()) - used_nodes(service) - absent if not is_open(rule.nodes.get(node)))
        return {"why": "each replica has a volume of its own, and swarm may swap two that wait",
                "cure": "bring back %s first" % listing(late) if late else "take its nodes one at a time"}
    if service.wait or (rule.is_pinned(service) and not swaps):
        return None
    if service.label(CHANGE_LABEL) == "false":
        return {"why": "its label %s=false forbids the constraint with which it would wait" % CHANGE_LABEL, "cure": "pin it to its node, or remove that label"}
    if service.lacks_placement and not service.may_lose_history(False):
        return {"why": "it needs a constraint to wait, but " + NO_PLACEMENT, "cure": "pin it to its node in the program that has created it"}
    if any(task["NodeID"] not in absent for task in service.outdated(service.healthy)) and not service.updating:
        return {"why": "the constraint with which it would wait would continue its unfinished update", "cure": "finish or roll back that update"}
    return None


def refusal(service: Service, obstacle: Item) -> str:
    return "%s would start without its data, because %s; %s; %s" % (service.name, obstacle["why"], obstacle["cure"], consent_for(service))


def waiting_spec(service: Service, wait: Item, most: int = 0, replicas: Optional[int] = None, at_once: bool = False) -> Item:
    """`most` limits the tasks on a node. With start-first, swarm would give a waiting slot a second task at the next update."""
    spec = copy.deepcopy(service.spec)
    record = {key: wait[key] for key in ("waits", "for", "until") if key in wait}
    placement = spec["TaskTemplate"].setdefault("Placement", {})
    placement["Constraints"] = (placement.get("Constraints") or []) + [data_constraint(service.name)]
    if most:
        record["most"], placement["MaxReplicas"] = [placement.get("MaxReplicas"), most], most
    if replicas is not None:
        record["replicas"], spec["Mode"]["Replicated"]["Replicas"] = [service.wanted, replicas], replicas
    if at_once or at(spec, "UpdateConfig.Order") == "start-first":
        update = {"Parallelism": 0, "FailureAction": "pause", "Monitor": 5 * 10 ** 9, "MaxFailureRatio": 0} if at_once else spec["UpdateConfig"]
        record["update"] = [spec.get("UpdateConfig"), dict(update, Order="stop-first")]
        spec["UpdateConfig"] = record["update"][1]
    return with_record(spec, service.spec, record)


def later_homes(wait: Item, started: int) -> List[str]:
    """Returns the nodes whose slots have not been started yet. An earlier replica that crashes must not go there."""
    homes = {int(slot): node for slot, (node, _name) in wait["waits"].items()}
    return sorted(set(homes.values()) - {node for slot, node in homes.items() if slot <= started})


def with_new_placement(service: Service, spec: Item, avoid: Iterable[str] = ()) -> Item:
    """The scheduler forgets a pending task when its service gets a new version. A constraint that every node meets makes swarm replace it."""
    barred = ["version-%d" % service.raw["Version"]["Index"], *avoid]
    spec["TaskTemplate"]["Placement"]["Constraints"] += map(constraint_against, barred)
    return with_record(spec, service.spec, dict(record_of(spec), nodes=barred))


def has_older_pending_task(service: Service) -> bool:
    updated = service.raw.get("UpdatedAt")
    return bool(updated) and any(not task.get("NodeID") and seconds_of(task["CreatedAt"]) < seconds_of(str(updated)) for task in service.current)


class Waits(Changes):
    """`storage` and `leave_data` are those of the Rule."""

    def __init__(self, engine: Any, changes: List[str], storage: Optional[Dict[str, Item]] = None, leave_data: Iterable[str] = ()) -> None:
        super().__init__(engine, changes)
        self.storage, self.leave_data = storage, leave_data
        self.moving: Set[str] = set()

    def read(self) -> Rule:
        """Returns the rule for the swarm as it is now. It has only the services with mounts."""
        listed = [one for one in self.engine.get("/services", timeout=60)
                  if lasting_mounts(at(one, "Spec.TaskTemplate")) or RECORD_LABEL in (at(one, "Spec.Labels") or {})]
        filters = {"service": [one["ID"] for one in listed]} if len(listed) <= MOST_FILTERED else {}
        try:
            tasks = self.engine.get("/tasks", {"filters": json.dumps(filters)}, timeout=60) if listed else []
        except EngineError as error:
            if error.status != 404:  # One of them has just been removed.
                raise
            tasks = self.engine.get("/tasks", timeout=60)
        nodes = self.engine.get("/nodes", timeout=20)
        return Rule(nodes, services_of(listed, tasks, idle_nodes(nodes)), self.storage, self.leave_data)

    def read_unmoved(self) -> Rule:
        """Leaves out the services whose data is being moved, because only that move knows which copy is the true one."""
        rule = self.read()
        ids = moving_services(self.engine) if rule.services else set()
        self.moving = {service.name for service in rule.services if service.id in ids} - rule.leave_data
        rule.services = [service for service in rule.services if service.name not in self.moving]
        return rule

    # ---- beginning a wait ---------------------------------------------------------------------

    def needed(self, rule: Rule, absent: Set[str]) -> List[Service]:
        """Returns the services that need a constraint while these nodes are away, or fails if one of them cannot get it."""
        staying = [service for service in rule.services if rule.stays(service, absent)]
        obstacles = {service.id: why_not_held(rule, service, absent) for service in staying}
        for service in staying:
            obstacle = obstacles[service.id]
            if obstacle and any(task.get("NodeID") in absent for task in service.current):
                raise Problem(refusal(service, obstacle), "leaves_data")
        return ([one for one in staying if not obstacles[one.id] and (one.wait or not rule.is_pinned(one) or may_swap(rule, one, absent))]
                + [one for one in rule.companions(staying) if not why_not_held(rule, one, absent)])

    def keep(self, absent: Set[str], seconds: int = 0) -> None:
        """Lets all services with data on these nodes wait for them. For `seconds`, only a run about these nodes ends the waits."""
        rule = self.read_unmoved()
        for service in self.needed(rule, absent):
            homes = rule.homes(service)
            awaited = absent & set(homes.values()) or absent
            may_stray = absent & used_nodes(service) and has_room_elsewhere(service, homes)
            if seconds or may_stray or not service.wait or not awaited <= set(service.wait.get("for", [])):
                self.hold(rule, service, homes, awaited, seconds)

    def hold(self, rule: Rule, service: Service, homes: Homes, absent: Set[str], seconds: int = 0) -> None:
        """The wait lasts until all slots run and the `absent` nodes are active. A home that is not in the swarm is given by its name."""
        counts = collections.Counter(homes.values())
        self.mark(rule, service, set(counts))
        wait = dict(service.wait, waits={str(slot): [node, rule.name_of(node)] for slot, node in homes.items()},
                    **{"for": sorted(absent | set(service.wait.get("for", [])))}, **({"until": int(time.time()) + seconds} if seconds else {}))
        numbered_in_order = sorted(homes) == list(range(1, len(homes) + 1))  # Scaling up from 0 gives only these slots.
        if may_swap(rule, service, absent) and len(service.on(absent)) == len(service.healthy) and numbered_in_order:
            self.rewrite(service, wait, replicas=0)
        else:
            wanted, started = service.wait.get("replicas", [None, None])
            self.rewrite(service, wait, limit_per_node(homes), None if started == wanted else started)
        self.changes.append("let the service %s wait for %s" % (service.name, listing(sorted(map(rule.name_of, counts)))))
        if service.loses_rollback_unasked():
            self.warn_of_lost_rollback(service.name)

    def warn_of_lost_rollback(self, name: str) -> None:
        """The services of one run share a warning."""
        if not any("services" in one for one in self.warnings):
            self.warnings.append({"code": "rollback_lost", "services": [], "hint": "to go back, deploy the former definition; a pinned service keeps it"})
        warning = next(one for one in self.warnings if "services" in one)
        warning["services"].append(name)
        warning["message"] = "these services have lost their rollback version to stay with their data: " + listing(warning["services"])

    def mark(self, rule: Rule, service: Service, homes: Set[str]) -> None:
        label = DATA_LABEL + service.name
        for node_id, node in sorted(rule.nodes.items(), key=lambda pair: pair[0] not in homes):
            if (node_id in homes) != (label in labels_of(node)):
                self.edit_node(node_id, {label: "true" if node_id in homes else None})

    def rewrite(self, service: Service, wait: Item, most: int = 0, replicas: Optional[int] = None, at_once: bool = False, times: int = 2) -> None:
        """Writes the definition, by default twice, so that docker service rollback does not end the wait."""
        self.use_newest_api()
        written = 0
        for _try in range(TRIES):
            listed = [one for one in self.engine.get("/services", {"filters": json.dumps({"id": [service.id]})}) if one["ID"] == service.id]
            if not listed or written == times:
                return
            fresh = Service(listed[0], [], set())
            spec = waiting_spec(fresh, wait, most, replicas, at_once)
            written += self.write(fresh.raw, with_new_placement(fresh, spec, later_homes(wait, replicas) if replicas else ()))
        raise Problem("the service %s keeps changing, so it cannot be kept on the nodes that have its data" % service.name)

    def edit_node(self, node_id: str, labels: Dict[str, Optional[str]], availability: Optional[Dict[str, str]] = None) -> None:
        """None removes a label. `availability` maps the old value to the new one."""
        for turn in range(TRIES):
            node = self.engine.get("/nodes/" + segment(node_id))
            both = [*labels_of(node).items(), *labels.items()]
            spec = dict(node["Spec"], Labels={key: value for key, value in both if labels.get(key, value) is not None})
            spec["Availability"] = (availability or {}).get(spec["Availability"], spec["Availability"])
            try:
                self.engine.post("/nodes/%s/update" % segment(node_id), spec, {"version": node["Version"]["Index"]})
                return
            except EngineError as error:
                if "out of sequence" not in str(error) or turn == TRIES - 1:
                    raise

    def renew_old_waits(self) -> None:
        """An earlier release let a service wait after a shutdown by a constraint against each other node."""
        if not any("nodes" in service.record for service in self.changed_services()):
            return
        rule = self.read_unmoved()
        for service in (one for one in rule.services if "nodes" in one.record and one.missing()):
            homes = rule.homes(service)
            if rule.stays(service, set(homes.values())) and not set(homes.values()) & set(service.record["nodes"]):
                self.hold(rule, service, homes, set())

    def undo_all(self, node_id: str = "") -> None:
        self.renew_old_waits()
        super().undo_all(node_id)

    # ---- ending a wait ------------------------------------------------------------------------

    def settle(self, back: Iterable[str] = (), patience: float = 0) -> List[Service]:
        """Ends each wait that is over, and returns the others. The tasks of the nodes that are `back`, or else all, get time to start."""
        began, back, rule = time.time(), set(back), self.read_unmoved()
        if [service for service in rule.services if self.renew_forgotten_tasks(rule, service, back)]:
            rule = self.read_unmoved()
        for service in (one for one in rule.services if one.wait and not rule.may_leave(one)):
            if rule.homes(service):  # A machine that has joined anew lacks the label.
                self.mark(rule, service, set(rule.homes(service).values()))
                self.place_waiting_tasks(rule, service)
        self.unpause()
        while any(service.wait for service in rule.services):
            rule, waited = self.read_unmoved(), time.time() - began
            due = [one for one in rule.services if one.wait and (not back or back & {*one.wait.get("for", []), *rule.homes(one).values()})]
            young = waited < patience + LONGEST_WATCH + AFTER_FAILURE and any(not one.is_steady(task) for one in due for task in one.healthy)
            if not young and (waited >= patience or not any(is_starting(rule, service, waited) for service in due)):
                break
            time.sleep(0.3)
        over = [service for service in rule.services if service.wait and is_over(rule, service, back)]
        for service in over:
            self.release(service)
        self.tidy(self.read_unmoved() if over else rule)
        return [service for service in rule.services if service.wait and service not in over]

    def renew_forgotten_tasks(self, rule: Rule, service: Service, back: Set[str]) -> bool:
        """Its owner may have updated the service during the wait, without a change of its tasks (see with_new_placement)."""
        if not has_older_pending_task(service) or "replicas" in service.wait or service.label(CHANGE_LABEL) == "false":
            return False
        homes, used = rule.homes(service), [task["NodeID"] for task in service.current if task.get("NodeID")]
        free = {node for node in set(homes.values()) - set(used)
                if (service.wait or node in back) and is_open(rule.nodes.get(node)) and is_allowed_on(service, rule.nodes[node])}
        if not rule.stays(service, free) or self.await_placed(service, len(used) + len(free), FORGOTTEN_SECONDS):
            return False
        self.hold(rule, service, homes, free)
        return True

    def release(self, service: Service) -> None:
        """The labels go last, because swarm stops a task whose node does not meet its constraint."""
        self.use_newest_api()
        self.undo(service.id)
        self.remove_labels(service.name, marked_nodes(self.engine.get("/nodes", timeout=20)).get(service.name, []))

    def remove_labels(self, name: str, nodes: List[Item]) -> None:
        for node in nodes:
            self.edit_node(node["ID"], {DATA_LABEL + name: None})

    def tidy(self, rule: Rule) -> None:
        """Removes the labels that a crash or a deploy has left. Those of a service that runs without its data stay, for the alarm."""
        nodes, waiting = list(rule.nodes.values()), {service.name for service in rule.services if service.wait} | self.moving
        astray = strayed(nodes, rule.services)
        for name, marked in marked_nodes(nodes).items():
            if name not in waiting and (name in rule.leave_data or (name not in astray and all(map(is_open, marked)))):
                self.remove_labels(name, marked)

    def unpause(self, only: Optional[Set[str]] = None) -> None:
        for node in self.engine.get("/nodes", timeout=20):
            if PAUSED_LABEL in labels_of(node) and (only is None or node["ID"] in only):
                self.edit_node(node["ID"], {PAUSED_LABEL: None}, {"pause": "active"})

    def place_waiting_tasks(self, rule: Rule, service: Service) -> None:
        """Leads the tasks home for which one constraint and one limit for all nodes are not enough."""
        homes = rule.homes(service)
        counts = collections.Counter(homes.values())
        if "replicas" in service.wait:
            placed = {task["Slot"] for task in service.current if task.get("NodeID")}
            if max(placed, default=0) > len(placed):  # An earlier replica has lost its node, and would take the next one's.
                return
            for slot in range(len(placed) + 1, len(homes) + 1):
                if not is_open(rule.nodes.get(homes[slot])) or not self.place(service, set(counts), {homes[slot]}, slot, {"replicas": slot}):
                    return
        elif all(is_open(rule.nodes.get(node)) for node in counts) and any(not task.get("NodeID") for task in service.current):
            for most in sorted(set(counts.values()))[1:]:
                total = sum(min(count, most) for count in counts.values())
                self.await_placed(service, len(counts) * min(counts.values()))
                if not self.place(service, set(counts), {node for node in counts if counts[node] >= most}, total, {"most": most, "at_once": True}):
                    return

    def place(self, service: Service, homes: Set[str], takers: Set[str], total: int, options: Item) -> bool:
        """Lets only the `takers` get tasks, until the service has `total`. Otherwise it takes the step back, and returns False."""
        for node in (one for one in self.engine.get("/nodes", timeout=20) if one["ID"] in homes - takers and at(one, "Spec.Availability") == "active"):
            self.edit_node(node["ID"], {PAUSED_LABEL: "true"}, {"active": "pause"})
        self.unpause(takers)
        # Swarm replaces a task that has no node at the moment of a write. The replacement might come when other nodes are the takers.
        self.rewrite(service, service.wait, times=1, **options)
        if self.await_placed(service, total):
            self.rewrite(service, service.wait, times=1, **options)
            return True
        if "replicas" in options:
            self.rewrite(service, service.wait, replicas=total - 1)
        else:
            self.rewrite(service, service.wait, 1, at_once=True)
        time.sleep(2)  # Swarm has to replace the pending tasks before the other nodes are active again.
        return False

    def await_placed(self, service: Service, total: int, seconds: float = SCHEDULER_PATIENCE) -> bool:
        def placed() -> bool:
            tasks = self.engine.get("/tasks", {"filters": json.dumps({"service": [service.id]})}, timeout=60)
            return sum(bool(task.get("NodeID")) for task in Service(service.raw, tasks, set()).current) >= total

        return comes_true(placed, seconds)


def comes_true(condition: Callable[[], bool], seconds: float, pause: float = 0.2) -> bool:
    until = time.time() + seconds
    while not condition():
        if time.time() >= until:
            return False
        time.sleep(pause)
    return True


def is_starting(rule: Rule, service: Service, waited: float) -> bool:
    homes = rule.homes(service)
    if any(task["NodeID"] not in homes.values() for task in service.healthy):
        return True
    slots = [slot for slot in service.empty_slots().values() if is_open(rule.nodes.get(homes.get(slot[0]["Slot"], ""))) and not service.rests(slot)]
    return any(waited < SCHEDULER_PATIENCE or not service.is_hopeless(slot) for slot in slots)


def is_over(rule: Rule, service: Service, back: Set[str]) -> bool:
    """A task that fails at home keeps its constraint, because swarm might restart it elsewhere."""
    homes, awaited = rule.homes(service), set(service.wait.get("for", []))
    if rule.may_leave(service):
        return True
    if (time.time() < service.wait.get("until", 0) and not back & awaited) or not all(is_open(rule.nodes[node]) for node in awaited & set(rule.nodes)):
        return False
    running = {task["Slot"] for task in service.healthy if task["NodeID"] in homes.values() and service.is_steady(task)}
    running |= {slot[-1]["Slot"] for slot in service.slots().values() if service.rests(slot) and slot[-1].get("NodeID") in homes.values()}
    if not service.current and "replicas" not in service.wait:
        return all(is_open(rule.nodes.get(node)) for node in homes.values())
    return set(homes) <= running
