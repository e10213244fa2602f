"""Decides which services move together with their data, where they can go, and which volumes a node keeps.

It asks no engine.
"""

import collections
import copy
import os
import re

from typing import Collection, Dict, Iterable, List, Optional

from ansible.module_utils.clusterctl_tasks import is_live, state_of
from ansible.module_utils.swarm.base.pin import has_own_pin, pin_line, without_pin
from ansible.module_utils.swarm.base.placement import (
    Room,
    at,
    driver_of,
    host_ports,
    lasting_mounts,
    listing,
    names_one_node,
    rooms_for,
    satisfies,
)
from ansible.module_utils.swarm.base.service import (
    CHANGE_LABEL,
    LEAVE_LABEL,
    MOVE_LABEL,
    SHARED_LABEL,
    JsonObject,
    Service,
    digest_of,
    hit_guard,
    is_job,
    seconds_of,
)
from ansible.module_utils.swarm.base.storage import is_within
from ansible.module_utils.swarm.base.templates import expanded
from ansible.module_utils.swarm.copying.move_labels import needed_labels
from ansible.module_utils.swarm.data.claims import STARTED
from ansible.module_utils.swarm.data.mounts import PIN, LocalMount, constraints_of, has_data_per_slot, is_allowed_on
from ansible.module_utils.swarm.data.rule import DataRule
from ansible.module_utils.swarm.base.anonymous import at_stake, obstacle as anonymous_obstacle

MOST_IDLE_SLOTS = 100  # A service without tasks does not tell how many slots it had.


def places_on(rule: DataRule, service: Service, source: str) -> List[LocalMount]:
    """Returns the data that a move of the service would take from this node. A global one takes none."""
    if service.runs_everywhere:
        return []
    if service.current or service.wait or (service.replicated and source in rule.homes(service).values()):
        return list(rule.data(service).get(source, []))
    return places_at_rest(rule, service, source)


def places_at_rest(rule: DataRule, service: Service, source: str) -> List[LocalMount]:
    """A job, or a service without tasks, is where one of its volumes has content, unless a claim or a later run names
    another node.
    """
    homes = set(rule.claims.held(service))
    runs = {
        task["NodeID"]: seconds_of(task["CreatedAt"])
        for task in service.tasks
        if task.get("NodeID") in rule.nodes and state_of(task) in STARTED and not hit_guard(task)
    }
    if (homes and source not in homes) or not is_allowed_on(service, rule.nodes[source]):
        return []

    def is_in_use(place: LocalMount) -> bool:
        if source not in rule.storage:
            return source in (homes or runs)
        seen = rule.seen(source, place.source)
        is_outdated = (
            not homes and source not in runs and max(runs.values(), default=0) > seen.get("born", float("inf"))
        )
        return bool(seen) and not place.empty and not is_outdated

    numbers = range(1, MOST_IDLE_SLOTS + 1) if has_data_per_slot(service) and source in rule.storage else [1]
    return sorted(
        {
            place
            for places in (rule.places(service, source, slot) for slot in numbers)
            if any(map(is_in_use, places))
            for place in places
        }
    )


def left_behind(rule: DataRule, source: str) -> List[Service]:
    """Returns the services and jobs that would be without their data if the node left for good."""
    return [
        one
        for one in rule.services + rule.jobs
        if lasting_mounts(one.spec["TaskTemplate"])
        and not rule.may_leave(one)
        and (rule.stays(one, {source}) or (not one.current and places_on(rule, one, source)))
    ]


def path_of(rule: DataRule, place: LocalMount, source: str) -> str:
    """Returns the path on the node of a bind mount, or of a volume that stands for one."""
    return str(place.source if place.kind == "bind" else rule.seen(source, place.source).get("path", ""))


def group_of(rule: DataRule, service: Service, source: str, labels: Collection[str] = ()) -> List[Service]:
    """Returns the service and all that share data with it on this node, or one of the `labels` that go over, also
    through one another.
    """
    paths = {
        one.id: [path_of(rule, place, source) or place.source for place in places_on(rule, one, source)]
        for one in rule.services + rule.jobs
    }

    def belong_together(one: Service, other: Service) -> bool:
        shares_label = (
            paths[other.id] and not rule.may_leave(other) and set(labels) & needed_labels(one) & needed_labels(other)
        )
        return bool(shares_label) or any(
            is_within(a, b) or is_within(b, a) for a in paths[one.id] for b in paths[other.id]
        )

    group, pending = [], [service]
    while pending:
        group.append(pending.pop())
        pending += [
            other
            for other in rule.services + rule.jobs
            if other not in group + pending and belong_together(group[-1], other)
        ]
    return sorted(group, key=lambda one: one.name)


def why_not_copied(rule: DataRule, service: Service, source: str, copy_binds: bool) -> Optional[JsonObject]:
    drivers = sorted(
        {
            driver_of(mount)
            for mount in lasting_mounts(service.spec["TaskTemplate"])
            if any(
                place.source == rule.source_of(service, mount, source, 1) for place in places_on(rule, service, source)
            )
        }
        - {"local"}
    )
    if drivers:
        return {
            "why": "the volume driver %s keeps its data" % drivers[0],
            "cure": "copy the data with the tools of that driver",
        }
    if any(".Node." in mount["Source"] for mount in lasting_mounts(service.spec["TaskTemplate"])):
        return {"why": "the name of its data depends on the node", "cure": "copy the data by hand"}
    for task in service.on({source}):
        for mount in (one for one in lasting_mounts(service.spec["TaskTemplate"]) if "{{" in one["Source"]):
            now = rule.source_of(service, mount, source, task.get("Slot", 0))
            then = expanded(service, mount["Source"], rule.nodes[source], task.get("Slot", 0))
            if "{{" not in then and os.path.normpath(then) != now:
                return {
                    "why": "it uses %s, and its next task would mount %s" % (now, then),
                    "cure": "give the service the label back from which that name is made",
                }
    for place in places_on(rule, service, source):
        if place.doubt:
            return {
                "why": "its %s is on a network file system" % str(place),
                "cure": "mount that on all nodes, or set the label %s=true" % SHARED_LABEL,
            }
        if path_of(rule, place, source) and not copy_binds and service.label(MOVE_LABEL) != "true":
            return {
                "why": "its bind mount %s is copied only on request" % path_of(rule, place, source),
                "cure": "pass --copy-binds",
            }
        for other in (one for one in rule.services + rule.jobs if one.runs_everywhere):
            if place in (
                places_at_rest(rule, other, source) if is_job(other.raw) else rule.data(other).get(source, [])
            ):
                return {
                    "why": "the global service %s uses its %s too" % (other.name, place),
                    "cure": "remove that mount from %s for the move" % other.name,
                }
        for container in rule.storage.get(source, {}).get("containers", []):
            if place.source in container["writes"]:
                return {
                    "why": "the container %s uses its %s too" % (container["name"], place),
                    "cure": "remove that container",
                }
    return None


def why_not_moved(rule: DataRule, service: Service, source: str, copy_binds: bool = False) -> Optional[JsonObject]:
    """Returns the reason and the cure if the service cannot take its data from this node, to whichever other."""
    counts = collections.Counter(rule.homes(service).values() if service.current else [])
    if service.runs_everywhere:
        return {"why": "it is a global service", "cure": "copy what you need by hand"}
    if rule.has_lost(service, source):
        return {
            "why": "its volume is gone from that node",
            "cure": "restore it, or run clusterctl workload start-empty " + service.name,
        }
    unnamed = at_stake(rule.storage, service, {source}, rule.leave_data)
    if unnamed:
        return dict(anonymous_obstacle(service, unnamed))
    if is_job(service.raw):
        running = {"why": "it is a job that is running", "cure": "wait until it has ended"}
        return running if any(map(is_live, service.tasks)) else why_not_copied(rule, service, source, copy_binds)
    if service.label(CHANGE_LABEL) == "false" and not has_own_pin(service.spec):
        return {"why": "its label %s=false forbids the pin that leads it" % CHANGE_LABEL, "cure": "remove that label"}
    if (service.updating and not service.wait and service.outdated(service.current)) or service.outdated(
        service.healthy
    ):
        return service.why_outdated()
    # Only the limit of tasks on a node keeps a stopped replica from the nodes of the others.
    if counts[source] > min(counts.values(), default=0):
        return {
            "why": "swarm would give one of its %d replicas there to a node that has fewer" % counts[source],
            "cure": "copy the data by hand",
        }
    if counts[source] and any(len(service.on({node})) < count for node, count in counts.items() if node != source):
        return {"why": "one of its other replicas does not run", "cure": "bring that replica back first"}
    return why_not_copied(rule, service, source, copy_binds)


def new_pins(rule: DataRule, service: Service, source: str, target: str) -> List[List[str]]:
    """Returns each constraint that selects only the source, with the pin that has to take its place."""

    def selects_source(constraint: str) -> bool:
        meeting = [key for key, node in rule.nodes.items() if satisfies(node, constraint)]
        return bool(PIN.match(constraint)) and (
            meeting == [source] or (names_one_node(constraint) and source in meeting and target not in meeting)
        )

    return [[one, pin_line(service.name)] for one in constraints_of(service) if selects_source(one)]


def with_pins(spec: JsonObject, pins: List[List[str]]) -> JsonObject:
    """Replaces the first constraint of each pair with the second."""
    spec = copy.deepcopy(spec)
    constraints = at(spec, "TaskTemplate.Placement.Constraints") or []
    for old, new in pins:
        if old in constraints:
            constraints[constraints.index(old)] = new
    return spec


def why_not_there(rule: DataRule, group: List[Service], source: str, target: str) -> str:
    """Services that do not run anyway may go to a node that takes no tasks yet."""
    node = rule.nodes[target]
    if at(node, "Status.State") != "ready":
        return "it is not ready"
    if at(node, "Spec.Availability") != "active" and any(service.on({source}) for service in group):
        return "it is not active"
    room = Room(node)
    for service in rule.services:
        for task in (one for one in service.current if one.get("NodeID") == target):
            room.take(service.id, task.get("Spec"), host_ports(service.raw))
    for service in group:
        homes = list(rule.homes(service).values())
        if target in homes and service.replicated:
            return "it has another replica of " + service.name
        pins = new_pins(rule, service, source, target)
        if pins and is_job(service.raw):
            return (
                'the job %s is pinned by "%s", and would run if that were changed; remove the job, and after the move'
                ' deploy it with "%s"' % (service.name, *pins[0])
            )
        moved = dict(service.raw, Spec=without_pin(with_pins(service.spec, pins)))
        for _task in range(max(homes.count(source), 1) if service.replicated else 1):
            rooms, reason = rooms_for(moved, [room])
            if not rooms:
                return "%s cannot run there (%s)" % (
                    service.name,
                    reason.replace("no other node has", "it lacks").replace(" elsewhere", ""),
                )
            room.take(service.id, service.spec["TaskTemplate"], host_ports(moved))
    return ""


def asks_to_move(service: Service, move_data: bool) -> bool:
    """Says whether the service is to leave a node that comes back. Its label outranks the job's option."""
    return bool(service.current) and {"true": True, "false": False}.get(service.label(MOVE_LABEL), move_data)


def why_it_waits(rule: DataRule, group: List[Service], source: str, copy_binds: bool) -> str:
    """Returns why these services, which share data, cannot leave a node that comes back, or ""."""
    for service in group:
        obstacle = why_not_moved(rule, service, source, copy_binds)
        if service.label(MOVE_LABEL) == "false":
            return "it shares data with %s, whose label %s is false" % (service.name, MOVE_LABEL)
        if obstacle:
            whose = "%s shares its data, and " % service.name if len(group) > 1 else ""
            return "%s%s; %s" % (whose, obstacle["why"], obstacle["cure"])
    return ""


def why_not_there_unchanged(rule: DataRule, group: List[Service], source: str, target: str) -> str:
    """A move from a node that comes back replaces no constraint of the owner."""
    for service in group:
        for constraint, _pin in new_pins(rule, service, source, target):
            return 'the constraint "%s" of %s rules it out' % (constraint, service.name)
    return why_not_there(rule, group, source, target)


def seeds_of(rule: DataRule, group: List[Service], source: str) -> JsonObject:
    """Returns the seed of each volume or folder that has one."""
    names = {place.source for service in group for place in places_on(rule, service, source)}
    return {name: rule.claims.seed_of((name, source)) for name in sorted(names) if rule.claims.seed_of((name, source))}


def refused_targets(reasons: Dict[str, str]) -> str:
    """`reasons` says for each host why it cannot take the data."""
    hosts: Dict[str, List[str]] = {}
    for host, reason in sorted(reasons.items()):
        hosts.setdefault(reason, []).append(host)
    return (
        "; ".join("to %s: %s" % (listing(hosts[reason]), reason) for reason in list(hosts)[:3]) or "to any other node"
    )


def shape_of(service: Service) -> str:
    """A deploy may change anything else without harm to a move."""
    return digest_of(
        {"mounts": sorted(map(digest_of, lasting_mounts(service.spec["TaskTemplate"]))), "replicas": service.wanted}
    )


def named_volumes(services: List[JsonObject], volumes: Iterable[str], leave_data: Iterable[str]) -> JsonObject:
    """Returns those of the volumes that a service names and has not given up, each with that service.

    `services` are as the engine lists them.
    """
    found = {}
    for spec in (one["Spec"] for one in services):
        if spec["Name"] not in leave_data and (spec.get("Labels") or {}).get(LEAVE_LABEL, "").strip().lower() != "true":
            for mount in (one for one in lasting_mounts(spec["TaskTemplate"]) if one["Type"] == "volume"):
                parts = re.split(
                    r"\{\{.*?\}\}", re.sub(r"\{\{\s*\.Service\.Name\s*\}\}", spec["Name"], mount["Source"])
                )
                found.update(
                    dict.fromkeys(filter(re.compile(".*".join(map(re.escape, parts))).fullmatch, volumes), spec["Name"])
                )
    return found
