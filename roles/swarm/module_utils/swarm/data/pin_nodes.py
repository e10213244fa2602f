"""Decides which nodes get the label of a service's pin. It asks no engine."""

import collections

from typing import Dict, Optional, Set

from ansible.module_utils.clusterctl_tasks import state_of
from ansible.module_utils.swarm.base.nodes import is_open, labels_of
from ansible.module_utils.swarm.base.pin import PIN_LABEL, pin_labels
from ansible.module_utils.swarm.base.placement import at
from ansible.module_utils.swarm.base.service import Service, hit_guard
from ansible.module_utils.swarm.data.rule import (
    STARTED,
    DataRule,
    has_data_per_slot,
    is_the_same_everywhere,
    tasks_at_once,
)
from ansible.module_utils.swarm.data.volume_map import Homes, facts_of

FEWEST_CANDIDATES = 10  # Swarm chooses among so many nodes for a service that has no data yet.


def homes_to_keep(rule: DataRule, service: Service) -> Homes:
    """Returns the node with the data of each slot. A task that has only been assigned to a node has written nothing."""
    started = {task.get("NodeID") for task in service.tasks if state_of(task) in STARTED and not hit_guard(task)}
    known = {**rule.mapped_homes(service), **rule.noted_homes(service)}
    started -= rule.given_up(service)
    homes = rule.homes(service)
    if service.wait or not (known or rule.data(service)):
        return homes if service.wait else {}
    return {**{slot: node for slot, node in homes.items() if node in started}, **known}


def copies_elsewhere(rule: DataRule, service: Service, kind: str) -> Set[str]:
    """Returns the nodes on which a mount of this kind has content."""
    return {
        node
        for node in set(rule.storage) & set(rule.nodes)
        for place in rule.places(service, node, 1)
        if place.kind == kind and facts_of(rule.seen(node, kind, place.source)).filled
    }


def candidates(rule: DataRule, service: Service) -> Set[str]:
    """Returns the nodes among which swarm may choose for a task that has no data yet."""
    labelled = {key for key, node in rule.nodes.items() if set(pin_labels(service.spec)) & set(labels_of(node))}
    load = collections.Counter(task.get("NodeID") for one in rule.services for task in one.current)
    free = sorted(
        (key for key in rule.allowed(service) if is_open(rule.nodes[key])),
        key=lambda key: (key not in labelled, load[key], key),
    )
    return set(free if service.runs_everywhere else free[: max(FEWEST_CANDIDATES, service.wanted)])


def nodes_to_label(rule: DataRule, service: Service, backed_up: Optional[Set[str]]) -> Optional[Set[str]]:
    """Returns None if the labels have to stay as they are, because only a survey of all nodes can place the service.

    After such a survey, `backed_up` has the services of which a backup exists.
    """
    running, homes = {task["NodeID"] for task in service.healthy}, homes_to_keep(rule, service)
    if service.starts_in_order:
        return {node for slot, node in homes.items() if slot <= service.wait["replicas"][1]} & set(rule.nodes)
    is_free = service.runs_everywhere or rule.may_leave(service) or is_the_same_everywhere(service)
    if is_free or (running and not homes):
        return running | candidates(rule, service) if pin_labels(service.spec) else set()
    if not homes:
        if backed_up is None or not pin_labels(service.spec) or any(task.get("NodeID") for task in service.current):
            return None
        copies = copies_elsewhere(rule, service, "volume")
        is_only_copy = len(copies) == tasks_at_once(service) == 1 and set(rule.nodes) <= set(rule.storage)
        # With guards, the map would have it. A backup may be newer than it.
        if is_only_copy and not rule.volumes.volumes and service.name not in backed_up:
            return copies
        if service.name in backed_up or copies:
            return set()
        return copies_elsewhere(rule, service, "bind") or candidates(rule, service)
    sound = {node for node in homes.values() if node in rule.nodes and not rule.has_lost(service, node)}
    is_growing = pin_labels(service.spec) and tasks_at_once(service) > len(homes) and set(homes.values()) <= running
    has_limit = at(service.spec, "TaskTemplate.Placement.MaxReplicas") or has_data_per_slot(service)
    return (
        sound
        | (running if pin_labels(service.spec) else set())
        | (candidates(rule, service) if is_growing and has_limit else set())
    )


def wanted_labels(
    rule: DataRule, backed_up: Optional[Set[str]] = None, given: Optional[Dict[str, Set[str]]] = None
) -> Dict[str, Set[str]]:
    """Returns the nodes that should have each label. `given` overrides those of some services, by name.

    A service has its label before it has the pin, so that the deploy which adds the line restarts nothing.
    """
    present: Dict[str, Set[str]] = collections.defaultdict(set)
    for key, node in rule.nodes.items():
        for label in (one for one in labels_of(node) if one.startswith(PIN_LABEL)):
            present[label].add(key)
    wanted: Dict[str, Set[str]] = {label: set() for label in present}
    for service in rule.services + rule.jobs:
        own, labels = PIN_LABEL + service.name, set(
            pin_labels(service.spec) + pin_labels(service.raw.get("PreviousSpec") or {})
        )
        is_known = rule.mapped(service) or service.name in rule.volumes.services
        labels |= (
            {own} if own in present or service.name in (given or {}) or (rule.volumes.lasting and is_known) else set()
        )
        nodes = (given or {}).get(service.name, nodes_to_label(rule, service, backed_up)) if labels else set()
        for label in labels:
            wanted.setdefault(label, set()).update(present.get(label, ()) if nodes is None else nodes)
    for name in {label[len(PIN_LABEL) :] for label in present} - {one.name for one in rule.services + rule.jobs}:
        wanted[PIN_LABEL + name] |= rule.volumes.sound_homes_of(name) & set(
            rule.nodes
        )  # Its stack may be deployed again.
    moving = {label for one in rule.moving for label in [PIN_LABEL + one.name, *pin_labels(one.spec)]}
    return {
        label: nodes for label, nodes in wanted.items() if nodes != present.get(label, set()) and label not in moving
    }
