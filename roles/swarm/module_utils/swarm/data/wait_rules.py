"""Decides when a service without guards needs a constraint to wait for its data, and when that wait is over.

Nothing here writes or sleeps. docs/dev/decisions/swarm.md has the states of a wait.
"""

import collections
import copy

from typing import Dict, Iterable, List, NamedTuple, Optional, Set, Tuple

from ansible.module_utils.swarm.base.nodes import is_open, labels_of
from ansible.module_utils.swarm.base.placement import at, listing
from ansible.module_utils.swarm.base.records import Wait
from ansible.module_utils.swarm.base.service import (
    CHANGE_LABEL,
    DATA_LABEL,
    NO_PLACEMENT,
    JsonObject,
    Service,
    constraint_against,
    data_constraint,
    record_of,
    seconds_of,
)
from ansible.module_utils.swarm.base.temporary_changes import with_record
from ansible.module_utils.swarm.data.rule import DataRule, consent_for, has_data_per_slot

SCHEDULER_PATIENCE = 20  # seconds within which the scheduler has to use a node

Homes = Dict[int, str]  # the node of each slot


class Step(NamedTuple):
    """Only these nodes are active until the service has `total` tasks."""

    nodes: Set[str]
    total: int
    most: int = 0  # the limit of tasks on a node; without it, the service is scaled to `total`


def marked_nodes(nodes: Iterable[JsonObject]) -> Dict[str, List[JsonObject]]:
    """Returns the nodes that have the label of a wait, by the name of the service."""
    found: Dict[str, List[JsonObject]] = {}
    for node in nodes:
        for label in (one for one in labels_of(node) if one.startswith(DATA_LABEL)):
            found.setdefault(label[len(DATA_LABEL) :], []).append(node)
    return found


def used_nodes(service: Service) -> Set[str]:
    return {task["NodeID"] for task in service.current if task.get("NodeID")}


def limit_per_node(homes: Homes) -> int:
    """Returns the limit that keeps a waiting or an added replica off the data of the others."""
    return min(collections.Counter(homes.values()).values(), default=0)


def is_loosened(service: Service, homes: Homes) -> bool:
    """While tasks are led home, one that loses its node may start on another replica's."""
    return len(set(homes.values())) > 1 and limit_per_node(homes) != service.wait.get("most", [0, 0])[1]


def may_swap(rule: DataRule, service: Service, absent: Set[str]) -> bool:
    """Swarm gives waiting slots to returning nodes in any order."""
    homes = set(rule.homes(service).values())
    waiting = (homes & absent) | (homes - used_nodes(service))
    return has_data_per_slot(service) and len(waiting) > 1 and not rule.is_guarded(service)


def can_wait_in_order(service: Service, homes: Homes, absent: Set[str]) -> bool:
    """Replicas can be started in order only after a scale to 0, which must stop no task on another node."""
    if "replicas" in service.wait:
        return used_nodes(service) <= absent or not used_nodes(service) & absent
    return len(service.on(absent)) == len(service.healthy) and sorted(homes) == list(range(1, service.wanted + 1))


def needs_constraint(rule: DataRule, service: Service, absent: Set[str]) -> bool:
    """Returns True if nothing else keeps the service with its data while these nodes are away."""
    return not rule.is_guarded(service) and (not rule.is_pinned(service) or may_swap(rule, service, absent))


def why_not_held(rule: DataRule, service: Service, absent: Set[str]) -> Optional[JsonObject]:
    """Returns the reason and the fix if the service can neither leave these nodes nor wait for them."""
    homes = rule.homes(service)
    if may_swap(rule, service, absent) and not can_wait_in_order(service, homes, absent):
        unused = set(homes.values()) - used_nodes(service) - absent
        late = sorted(rule.name_of(node) for node in unused if not is_open(rule.nodes.get(node)))
        return {
            "why": "each replica has data of its own, and swarm may swap two that wait",
            "cure": "bring back %s first" % listing(late) if late else "take its nodes one at a time",
        }
    if service.wait or not needs_constraint(rule, service, absent):
        return None
    if service.label(CHANGE_LABEL) == "false":
        return {
            "why": "its label %s=false forbids the change with which it would wait" % CHANGE_LABEL,
            "cure": "pin it to its node, or remove that label",
        }
    if service.lacks_placement and not service.may_lose_history(False):
        return {
            "why": "it needs a constraint to wait, but " + NO_PLACEMENT,
            "cure": "pin it to its node in the program that has created it",
        }
    if any(task["NodeID"] not in absent for task in service.outdated(service.healthy)) and not service.updating:
        return {
            "why": "the constraint with which it would wait would continue its unfinished update",
            "cure": "finish or roll back that update",
        }
    return None


def refusal(service: Service, obstacle: JsonObject) -> Tuple[str, str]:
    """Returns the message and the hint."""
    return (
        "%s would start without its data, because %s" % (service.name, obstacle["why"]),
        "%s; %s" % (obstacle["cure"], consent_for(service)),
    )


def crowded_services(rule: DataRule) -> List[Service]:
    """Returns those that were scaled up behind guards. All their tasks would end up on the one copy when it is back."""
    return [
        service
        for service in rule.services
        if not service.wait
        and not why_not_held(rule, service, set())
        and any(
            rule.is_crowded(use, set(volume.homes)) and not service.on(set(volume.homes))
            for use, volume in rule.mapped(service)
        )
    ]


def waiting_spec(
    service: Service, wait: Wait, most: int = 0, replicas: Optional[int] = None, parallelism: int = 0
) -> JsonObject:
    """`most` limits the tasks on a node, and `parallelism` replaces the owner's settings for updates.

    With start-first, swarm would give a waiting slot a second task at the next update.
    """
    spec = copy.deepcopy(service.spec)
    record: JsonObject = {key: value for key, value in wait.items() if key in ("waits", "for", "until")}
    placement = spec["TaskTemplate"].setdefault("Placement", {})
    placement["Constraints"] = (placement.get("Constraints") or []) + [data_constraint(service.name)]
    if most:
        record["most"], placement["MaxReplicas"] = [placement.get("MaxReplicas"), most], most
    if replicas is not None:
        record["replicas"], spec["Mode"]["Replicated"]["Replicas"] = [service.wanted, replicas], replicas
    if parallelism or at(spec, "UpdateConfig.Order") == "start-first":
        ours = {"Parallelism": parallelism, "FailureAction": "pause", "Monitor": 5 * 10**9, "MaxFailureRatio": 0}
        record["update"] = [
            spec.get("UpdateConfig"),
            dict(ours if parallelism else spec["UpdateConfig"], Order="stop-first"),
        ]
        spec["UpdateConfig"] = record["update"][1]
    return with_record(spec, service.spec, record)


def later_homes(wait: Wait, started: int) -> List[str]:
    """Returns the nodes whose slots have not been started yet. An earlier replica that crashes must not go there."""
    homes = {int(slot): node for slot, (node, _name) in wait["waits"].items()}
    return sorted(set(homes.values()) - {node for slot, node in homes.items() if slot <= started})


def with_new_placement(service: Service, spec: JsonObject, avoid: Iterable[str] = ()) -> JsonObject:
    """The scheduler forgets a pending task when its service gets a new version.

    A constraint that every node meets makes swarm replace that task.
    """
    barred = ["version-%d" % service.raw["Version"]["Index"], *avoid]
    spec["TaskTemplate"]["Placement"]["Constraints"] += map(constraint_against, barred)
    return with_record(spec, service.spec, dict(record_of(spec), nodes=barred))


def has_older_pending_task(service: Service) -> bool:
    updated = seconds_of(service.raw["UpdatedAt"]) if service.raw.get("UpdatedAt") else 0
    return any(not task.get("NodeID") and seconds_of(task["CreatedAt"]) < updated for task in service.current)


def steps_home(rule: DataRule, service: Service) -> List[Step]:
    """Returns the steps that place the tasks for which one constraint and one limit for all nodes are not enough."""
    homes, steps = rule.homes(service), []
    if "replicas" in service.wait:
        placed = {task["Slot"] for task in service.current if task.get("NodeID")}
        has_gap = max(placed, default=0) > len(placed)  # That replica would take the node of the next one.
        for slot in range(len(placed) + 1, 0 if has_gap else len(homes) + 1):
            if not is_open(rule.nodes.get(homes[slot])):
                break
            steps.append(Step({homes[slot]}, slot))
        return steps
    counts = collections.Counter(homes.values())
    if not all(is_open(rule.nodes.get(node)) for node in counts) or all(task.get("NodeID") for task in service.current):
        return []
    return [
        Step({node for node in counts if counts[node] >= most}, sum(min(one, most) for one in counts.values()), most)
        for most in sorted(set(counts.values()))[1:]
    ]


def is_starting(rule: DataRule, service: Service, waited: float) -> bool:
    homes = rule.homes(service)
    if any(task["NodeID"] not in homes.values() for task in service.healthy):
        return True
    slots = [
        slot
        for slot in service.empty_slots().values()
        if is_open(rule.nodes.get(homes.get(slot[0]["Slot"], ""))) and not service.rests(slot)
    ]
    return not is_at_home(service, homes) and any(
        waited < SCHEDULER_PATIENCE or not service.is_hopeless(one) for one in slots
    )


def is_at_home(service: Service, homes: Homes) -> bool:
    """Returns True if a steady task runs for each slot of the wait.

    Slots that share their data stand in for each other.
    """
    tasks = [task for task in service.healthy if service.is_steady(task)]
    tasks += [slot[-1] for slot in service.slots().values() if service.rests(slot)]
    running = {task["Slot"] for task in tasks if task.get("NodeID") in homes.values()}
    return set(homes) <= running if has_data_per_slot(service) else len(running) >= max(len(homes), 1)


def is_over(rule: DataRule, service: Service, back: Set[str], now: float) -> bool:
    """A task that fails at home keeps its constraint, because swarm might restart it elsewhere."""
    homes, awaited = rule.homes(service), set(service.wait.get("for", []))
    is_reserved = now < service.wait.get("until", 0) and not back & awaited
    is_node_away = not all(is_open(rule.nodes[node]) for node in awaited & set(rule.nodes))
    has_no_task = not service.current and "replicas" not in service.wait
    if rule.may_leave(service):
        return True
    if is_reserved or is_node_away:
        return False
    return all(is_open(rule.nodes.get(node)) for node in homes.values()) if has_no_task else is_at_home(service, homes)
