"""Finds the services that run without their data, and the volumes that are lost.

It compares the end, whatever the cause.
"""

import re
import time

from typing import Dict, List, NamedTuple, Optional, Set

from ansible.module_utils.clusterctl_tasks import state_of
from ansible.module_utils.swarm.base.placement import at, lasting_mounts, listing
from ansible.module_utils.swarm.base.service import JsonObject, Service, seconds_of
from ansible.module_utils.swarm.data.rule import DataRule, LocalMount, tasks_at_once
from ansible.module_utils.swarm.data.service_homes import kind_of
from ansible.module_utils.swarm.data.volume_map import Absence, Facts, Volume, facts_of, is_intact

TAKEN_BACK_DAYS = 7  # Whoever names a node with an older copy has more likely mistaken the pin for a move.
FIRST_SECONDS = 20  # A new service that changes its node so soon has only been trying to start.


class Stray(NamedTuple):
    """A task that runs away from its data."""

    service: Service
    node: str
    home: str  # the member id of the node with the data, or its name if it has left the swarm
    since: float
    task: JsonObject


class Loss(NamedTuple):
    service: Service
    volume: str  # or the path of a bind mount
    node: str
    since: float


def in_utc(seconds: float) -> str:
    return time.strftime("%Y-%m-%d %H:%M UTC", time.gmtime(seconds))


def unused_copies(rule: DataRule) -> Dict[str, Set[str]]:
    """Returns, by the name of a volume, the nodes on which it has content that no task and no plain container uses."""
    used = set()
    for service in (one for one in rule.services if lasting_mounts(one.spec["TaskTemplate"])):
        homes = rule.homes(service).items() if service.replicated else [(0, node) for node in rule.nodes]
        used |= {
            (node, rule.source_of(service, mount, node, slot))
            for slot, node in homes
            for mount in lasting_mounts(service.spec["TaskTemplate"])
            if service.replicated or not mount.get("ReadOnly")
        }
    found: Dict[str, Set[str]] = {}
    for node in set(rule.storage) & set(rule.nodes):
        used |= {(node, name) for container in rule.storage[node].get("containers", []) for name in container["writes"]}
        is_outdated = (
            0 < rule.storage[node].get("changed", 0) < rule.volumes.nodes.get(node, 0)
        )  # The copy may have been renamed since.
        for name, seen in rule.storage[node].get("volumes", {}).items():
            volume = rule.volumes.volumes.get(name)
            is_given_up = volume and (
                node in volume.former or (is_outdated and node not in volume.homes and not volume.lacks_guard(node))
            )
            if seen["data"] and not (
                seen["empty"] or seen["share"] or seen["path"] or (node, name) in used or is_given_up
            ):
                found.setdefault(name, set()).add(node)
    return found


def given_up_copy(rule: DataRule, node: str, volume: str) -> str:
    """Returns the name under which the guards have last set this volume aside there, or "". A move uses other names."""
    names = [
        name
        for name, seen in (rule.storage.get(node, {}).get("volumes") or {}).items()
        if name.startswith(volume) and re.fullmatch(r"\.old-\d{8}-\d{6}", name[len(volume) :]) and not seen["empty"]
    ]
    oldest = volume + time.strftime(".old-%Y%m%d-%H%M%S", time.gmtime(time.time() - TAKEN_BACK_DAYS * 86400))
    return max((name for name in names if name >= oldest), default="")


def by_the_map(rule: DataRule, service: Service, task: JsonObject) -> Optional[Stray]:
    for use, volume in rule.mapped(service):
        is_added = use.has_copy_per_replica and tasks_at_once(service) > len(volume.homes)
        if use.slot in (0, task["Slot"]) and task["NodeID"] not in volume.homes and not is_added:
            free = [node for node in volume.homes if not service.on({node}) or use.slot] or list(volume.homes)
            born = rule.seen(task["NodeID"], "volume", use.volume).get("born")
            home = free[0] if free[0] in rule.nodes else volume.homes[free[0]].name
            return Stray(service, task["NodeID"], home, born or seconds_of(task["CreatedAt"]), task)
    return None


def by_the_service(rule: DataRule, service: Service, task: JsonObject) -> Optional[Stray]:
    """The map follows a service that has run elsewhere for long, and then keeps the home that it has left."""
    home = rule.noted_homes(service).get(task["Slot"], task["NodeID"])
    if home != task["NodeID"]:
        return Stray(service, task["NodeID"], home, seconds_of(task["CreatedAt"]), task)
    for node, left in rule.volumes.services.get(service.name, Volume({})).left.items():
        newest = next((one for one in service.healthy if seconds_of(one["CreatedAt"]) >= left.lost), task)
        return Stray(service, newest["NodeID"], node if node in rule.nodes else left.name, left.lost, newest)
    return None


def by_the_copies(rule: DataRule, service: Service, task: JsonObject, unused: Dict[str, Set[str]]) -> Optional[Stray]:
    """The engine has made the volume for a task, although an older copy lay on another node."""
    dead = [
        one
        for one in service.slots()[service.slot(task)]
        if state_of(one) in ("running", "orphaned")
        and one is not task
        and at(rule.nodes.get(one.get("NodeID", "")), "Status.State") == "down"
        and one["NodeID"] not in rule.storage
    ]
    for place in (one for one in rule.places(service, task["NodeID"], task["Slot"]) if one.kind == "volume"):
        here, volume = rule.seen(task["NodeID"], "volume", place.source), rule.volumes.volumes.get(place.source)
        if not here.get("for_task") or (volume and (volume.former or not volume.homes)):
            continue
        ages = {
            node: rule.seen(node, "volume", place.source).get("born", here["born"])
            for node in unused.get(place.source, ())
        }
        ages.update({one["NodeID"]: seconds_of(one["CreatedAt"]) - FIRST_SECONDS for one in dead})
        older = [node for node, born in ages.items() if born < here["born"] - FIRST_SECONDS]
        if older:
            return Stray(service, task["NodeID"], min(older, key=ages.__getitem__), here["born"], task)
    return None


def strays(rule: DataRule) -> List[Stray]:
    """Returns at most one for each service."""
    unused, found = unused_copies(rule), []
    for service in (one for one in rule.services if one.replicated and not rule.may_leave(one)):
        tasks = service.healthy if lasting_mounts(service.spec["TaskTemplate"]) else []
        each = (
            by_the_map(rule, service, task)
            or by_the_service(rule, service, task)
            or by_the_copies(rule, service, task, unused)
            for task in tasks
        )
        found += [one for one in each if one][:1]
    return found


def losses(rule: DataRule) -> List[Loss]:
    found = []
    for service in (one for one in rule.services + rule.jobs if not rule.may_leave(one)):
        found += [
            Loss(service, use.volume, node, home.lost)
            for use, volume in rule.mapped(service)
            for node, home in volume.homes.items()
            if home.lost
        ]
        for node, home in rule.volumes.services.get(service.name, Volume({})).homes.items():
            broken = [
                one
                for one, facts in sorted(home.mounts.items())
                if not is_intact(Facts(*facts), rule.seen(node, kind_of(one), one))
            ]
            found += (
                [Loss(service, (broken or sorted(home.mounts))[0], node, home.lost)]
                if home.lost and home.mounts
                else []
            )
    return found


class Words:
    """`names` has the nodes' names in the inventory."""

    def __init__(self, rule: DataRule, names: Optional[Dict[str, str]] = None) -> None:
        self.rule, self.names = rule, names or {}

    def name(self, node: str) -> str:
        return self.names.get(node) or self.rule.name_of(node)

    def pin(self, service: Service, node: str) -> str:
        return "clusterctl workload pin %s --to %s" % (service.name, self.name(node))

    def last_write(self, service: Service, node: str) -> str:
        """Returns the words for the age of the service's data on this node."""
        slots = list(self.rule.homes(service)) or [1]
        seen = [
            self.rule.seen(node, one.kind, one.source)
            for slot in slots
            for one in self.rule.places(service, node, slot)
        ]
        written = max((one.get("written", 0) for one in seen), default=0)
        return "last written at " + in_utc(written) if written else "as it was when %s left it" % service.name

    def of_stray(self, stray: Stray) -> JsonObject:
        name, several = stray.service.name, stray.service.wanted > 1
        message = "%s%s started empty on %s at %s; its data is on %s, %s" % (
            "a replica of " if several else "",
            name,
            self.name(stray.node),
            in_utc(stray.since),
            self.name(stray.home),
            self.last_write(stray.service, stray.home),
        )
        keep = "clusterctl workload start-empty " + name if several else self.pin(stray.service, stray.node)
        return {
            "message": message,
            "command": "clusterctl workload pin " + name if several else self.pin(stray.service, stray.home),
            "otherwise": "to keep the new copy instead, which is in use since then, run " + keep,
        }

    def of_loss(self, loss: Loss) -> JsonObject:
        name, node, mount = loss.service.name, self.name(loss.node), LocalMount(kind_of(loss.volume), loss.volume)
        if loss.service.on({loss.node}):
            return {
                "message": "%s started empty on %s, where its %s was found to be new or without its disk at %s"
                % (name, node, mount, in_utc(loss.since)),
                "first": "mount its disk or restore its data, unless it may go on as it is",
                "command": self.pin(loss.service, loss.node),
            }
        message = "%s stays down, because its %s on %s is gone, empty or new" % (name, mount, node)
        empty = "to start it without that data, run clusterctl workload start-empty " + name
        if not facts_of(self.rule.seen(loss.node, mount.kind, mount.source)).filled:
            return {
                "message": message,
                "first": "if it has a backup, run clusterctl workload restore %s --to %s" % (name, node),
                "otherwise": empty,
            }
        return {
            "message": message,
            "first": "make sure that it has the right data",
            "command": self.pin(loss.service, loss.node),
        }


def as_warning(code: str, words: JsonObject) -> JsonObject:
    steps = [", then run ".join(filter(None, [words.get("first"), words.get("command")])), words.get("otherwise")]
    return {"code": code, "message": words["message"], "hint": "; ".join(filter(None, steps))}


def as_warnings(rule: DataRule, left: List[Stray], lost: List[Loss]) -> List[JsonObject]:
    """Returns one for each service."""
    words = Words(rule)
    return list(
        {
            **{one.service.name: as_warning("left_data", words.of_stray(one)) for one in left},
            **{one.service.name: as_warning("volume_lost", words.of_loss(one)) for one in lost},
        }.values()
    )


def check_batch(rule: DataRule, began: float) -> List[JsonObject]:
    """Returns a warning for each service that has left or lost its data since a batch began."""
    left = [one for one in strays(rule) if seconds_of(one.task["CreatedAt"]) >= began]
    return as_warnings(rule, left, [one for one in losses(rule) if one.since >= int(began)])


def check_return(rule: DataRule, back: Dict[str, Absence]) -> List[JsonObject]:
    """Returns a warning for each service that has left or lost its data on these nodes while they were away."""
    return as_warnings(
        rule,
        [one for one in strays(rule) if one.home in back and seconds_of(one.task["CreatedAt"]) >= back[one.home].since],
        [one for one in losses(rule) if one.node in back and one.since >= back[one.node].since],
    )


def unguarded_losses(rule: DataRule, node: str) -> str:
    """Returns why the node must take no tasks, or "". A guard cannot stand in place of a new volume that has
    content.
    """
    found = [
        one
        for one in losses(rule)
        if one.node == node
        and "guard" not in rule.seen(node, "volume", one.volume)
        and not rule.seen(node, "volume", one.volume).get("empty", True)
        and not one.service.on({node})
    ]
    if not found:
        return ""
    return "the volume %s on %s is not the one that %s had before the work; if it has the right data, run %s" % (
        listing([one.volume for one in found]),
        rule.name_of(node),
        found[0].service.name,
        Words(rule).pin(found[0].service, node),
    )
