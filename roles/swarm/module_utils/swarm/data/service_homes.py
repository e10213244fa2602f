"""Follows the nodes of the services whose data no guard covers, such as that in a bind mount. It asks no engine.

The map has them by the name of the service, because unrelated services may use one path on different nodes.
"""

from typing import Any, Dict, List, Optional, Set

from ansible.module_utils.clusterctl_tasks import state_of
from ansible.module_utils.swarm.base.nodes import is_open, is_ready, labels_of
from ansible.module_utils.swarm.base.placement import lasting_mounts
from ansible.module_utils.swarm.base.service import DATA_LABEL, Service, hit_guard, is_fresh, seconds_of
from ansible.module_utils.swarm.data.members import Members
from ansible.module_utils.swarm.data.rule import STARTED, DataRule, has_data_per_slot
from ansible.module_utils.swarm.data.volume_map import (
    Facts,
    Home,
    Homes,
    Volume,
    VolumeMap,
    change_map,
    facts_of,
    is_intact,
)

MOST_SERVICES = 1000


class ServiceHomes:
    """`rule` has the renewed volumes and the former services of the map. `members` says what the nodes have said."""

    def __init__(self, rule: DataRule, members: Members, moving: Set[str]) -> None:
        self.members, self.moving = members, moving
        services = {
            one.name: one for one in rule.services if one.replicated and lasting_mounts(one.spec["TaskTemplate"])
        }
        self.rule, self.services = rule, services
        checked = {name: self.checked(services.get(name), old) for name, old in rule.volumes.services.items()}
        for name in set(services) - set(checked):  # The backup may be older than its first survey.
            homes = self.homes_since_backup(services[name], Volume({}))
            if any(kind_of(source) == "bind" for home in homes.values() for source in home.mounts):
                checked[name] = Volume(homes)
        self.rule = rule.with_map(rule.volumes._replace(services=checked))

    def plan(self) -> Dict[str, Volume]:
        old = self.rule.volumes.services
        found = {name: self.renewed(service, old.get(name, Volume({}))) for name, service in self.services.items()}
        for name in sorted(set(old) - set(found)):  # A new deploy of a removed stack has to find its data too.
            is_there = any(home.has_content and node in self.rule.nodes for node, home in old[name].homes.items())
            found[name] = old[name] if is_there else Volume({})
        return dict([(name, one) for name, one in found.items() if one.homes or one.former][:MOST_SERVICES])

    def is_broken(self, service: Optional[Service], node: str, home: Home) -> bool:
        """A node describes only the paths that its containers use or that it is asked for, but all its volumes."""
        used = (
            {place.source for slot in home.slots for place in self.rule.places(service, node, slot)}
            if service
            else set(home.mounts)
        )
        for source in used & set(home.mounts):
            seen = self.rule.seen(node, kind_of(source), source)
            if (seen or kind_of(source) == "volume") and not is_intact(Facts(*home.mounts[source]), seen):
                return True
        return False

    def checked(self, service: Optional[Service], old: Volume) -> Volume:
        """Compares each home with what its node has now. While the node is in service, its owner may start over."""
        if service and service.id in self.moving:
            return old
        homes = {}
        for before, home in (old.homes and self.homes_since_backup(service, old) or old.homes).items():
            node = self.members.successor(before, home, [service] if service else [])
            if node not in self.members.seen:
                homes[node] = home
            elif self.is_replaced_by_guard(service, node):
                continue
            elif not self.is_broken(service, node, home):
                homes[node] = home._replace(lost=0)
            elif home.lost or node != before or self.members.was_away(node):
                homes[node] = home._replace(lost=home.lost or self.members.now)
            elif not home.has_content:  # Its first task has yet to start.
                homes[node] = home
        left = {
            node: home
            for node, home in old.left.items()
            if node not in self.members.seen or not self.is_broken(service, node, home)
        }
        return old._replace(homes=homes, left=left)

    def homes_since_backup(self, service: Optional[Service], old: Volume) -> Dict[str, Home]:
        """What the nodes have outranks a restored map: the service has run on its data until the restore."""
        is_doubted = self.rule.volumes.restored or not any(home.has_content for home in old.homes.values())
        if not service or not is_doubted or max(len(old.homes), service.wanted) > 1:
            return {}
        nodes = [node for node in self.members.seen if service.name in self.rule.storage[node].get("ran", ())]
        runs_at_home = service.on(set(old.homes)) and not self.rule.volumes.restored
        if len(nodes) != 1 or nodes[0] in {*old.homes, *old.former} or runs_at_home:
            return {}
        home = self.home(service, nodes[0], sorted(self.rule.homes(service)) or [1], None)
        return {nodes[0]: home} if home.has_content else {}

    def is_replaced_by_guard(self, service: Optional[Service], node: str) -> bool:
        return any(
            node not in volume.homes and "guard" in self.rule.seen(node, "volume", use.volume)
            for use, volume in (self.rule.mapped(service) if service else [])
            if not use.slot and len(volume.homes) == 1
        )

    def first_slots(self, service: Service, former: Set[str]) -> Homes:
        """A deploy may have ended a wait of a release before 2.0, and left its label on the node with the data."""
        rule, members = self.rule, self.members
        started = {task.get("NodeID") for task in service.tasks if state_of(task) in STARTED and not hit_guard(task)}
        slots = {
            slot: node
            for slot, node in rule.homes_before(service, members.down - former).items()
            if service.wait or (node in started and not rule.heir(service, node))
        }
        marked = [key for key, node in rule.nodes.items() if DATA_LABEL + service.name in labels_of(node)]
        slots = dict.fromkeys(slots, marked[0]) if len(marked) == len(slots) == 1 else slots
        slots.update(rule.mapped_homes(service))
        is_known = all(node in members.seen or not is_ready(rule.nodes.get(node)) for node in slots.values())
        has_doubt = any(place.doubt for slot, node in slots.items() for place in rule.places(service, node, slot))
        return (
            {slot: node for slot, node in slots.items() if node not in former}
            if is_known and (members.are_all_seen or not has_doubt)
            else {}
        )

    def home(self, service: Service, node: str, slots: List[int], old: Optional[Home]) -> Home:
        """The facts of a lost home stay, so that the return of its disk ends the loss."""
        mapped = {use.volume for use, _volume in self.rule.mapped(service)}
        if old and (old.lost or node not in self.members.seen):
            return old._replace(slots=slots)
        mounts = {}
        for place in (
            one for slot in slots for one in self.rule.places(service, node, slot) if one.source not in mapped
        ):
            seen, known = self.rule.seen(node, place.kind, place.source), old.mounts.get(place.source) if old else None
            is_unknown = node not in self.members.seen or (place.kind == "bind" and not seen)
            mounts[place.source] = (known or list(Facts(filled=True))) if is_unknown else list(facts_of(seen))
        return Home(self.rule.name_of(node), slots=slots, mounts=mounts)

    def renewed(self, service: Service, old: Volume) -> Volume:
        rule = self.rule
        if service.id in self.moving or (service.starts_in_order and old.homes):
            return old
        if rule.may_leave(service):
            return Volume({}, former=sorted({*old.former, *old.homes}) if service.name in rule.leave_data else [])
        slots = rule.noted_slots(service) if old.homes else self.first_slots(service, rule.given_up(service))
        left = dict(old.left)
        for task in service.healthy if slots else []:
            node, before = task["NodeID"], slots.get(task["Slot"], task["NodeID"])
            home = self.home(service, before, [task["Slot"]], old.homes.get(before))
            has_left_data = (
                before != node
                and home.has_content
                and not home.lost
                and (before not in rule.nodes or before in rule.allowed(service))
            )
            if has_left_data and is_fresh(task) and (service.wanted == 1 or not is_open(rule.nodes.get(before))):
                continue  # The pin takes it back.
            left.update({before: home._replace(lost=int(seconds_of(task["CreatedAt"])))} if has_left_data else {})
            slots[task["Slot"]] = node
        if has_data_per_slot(service):  # The slots that were scaled away may return.
            slots = {**{slot: node for node, home in old.homes.items() for slot in home.slots}, **slots}
        homes = {
            node: self.home(service, node, sorted(slot for slot in slots if slots[slot] == node), old.homes.get(node))
            for node in set(slots.values())
        }
        has_data = any(rule.places(service, node, slot) for slot, node in slots.items())
        if (
            not homes
            or not has_data
            or (rule.can_be_guarded(service) and not any(home.mounts for home in homes.values()))
        ):
            return Volume({}, former=[] if homes else old.former)
        return Volume(
            homes,
            former=[] if service.healthy else old.former,
            left={node: home for node, home in left.items() if node not in homes},
        )


def kind_of(source: str) -> str:
    return "bind" if source.startswith("/") else "volume"


def note_homes(engine: Any, rule: DataRule, service: Service, homes: Homes, decided: bool = False) -> None:
    """Notes where a pin is to keep the service, unless guards say that. The next survey adds what the nodes have.

    If the owner has `decided` which copies count, that ends each alarm about them.
    """

    def home(node: str, old: Volume) -> Home:
        slots = sorted(slot for slot in homes if homes[slot] == node)
        mounts = {
            one.source: list(Facts(filled=not one.empty and node in rule.storage))
            for slot in slots
            for one in rule.places(service, node, slot)
        }
        known = None if decided else old.homes.get(node)
        return (
            known or Home(rule.name_of(node), mounts={key: one for key, one in mounts.items() if key not in mapped})
        )._replace(slots=slots)

    def change(old: VolumeMap) -> VolumeMap:
        noted = old.services.get(service.name)
        if not noted and rule.with_map(old).can_be_guarded(service):
            return old
        before = noted or Volume({})
        ids = {one.name: key for key, one in before.homes.items() if key not in rule.nodes}
        new = Volume(
            {
                ids.get(node, node): before.homes[ids[node]] if node in ids else home(node, before)
                for node in set(homes.values())
            },
            left={} if decided else before.left,
            former=sorted(set(before.homes) - set(homes.values())),
        )
        return old._replace(exists=True, services={**old.services, service.name: new})

    mapped = {use.volume for use, _volume in rule.mapped(service)}
    if service.replicated:
        change_map(engine, change)
