"""What a survey says about the members of the swarm, compared with the last map. It asks no engine."""

from typing import List, Set

from ansible.module_utils.swarm.base.nodes import is_ready, labels_of
from ansible.module_utils.swarm.base.placement import at
from ansible.module_utils.swarm.base.service import UNGUARDED_LABEL, JsonObject, Service, seconds_of
from ansible.module_utils.swarm.data.rule import DataRule
from ansible.module_utils.swarm.data.volume_map import Absence, Home, VolumeMap

UNSEEN_SECONDS = 120  # A node that has returned takes tasks again after this time, even if no survey reaches it.


class Members:
    """A node without an entry in `rule.storage` has not been seen, and counts as being what the last map says."""

    def __init__(self, rule: DataRule, managed: Set[str], now: float) -> None:
        self.rule, self.old, self.now = rule, rule.volumes, int(now)
        self.down = {key for key, node in rule.nodes.items() if at(node, "Status.State") == "down"}
        self.seen = {
            key: one.get("volumes") or {}
            for key, one in rule.storage.items()
            if key in rule.nodes and "volumes" in one and not one.get("truncated")
        }
        self.managed = (managed | set(self.seen)) & set(rule.nodes)
        self.are_all_seen = self.managed - self.down <= set(self.seen)

    def was_away(self, node: str) -> bool:
        """A power cut may have passed unseen, because it has hit the controller too."""
        up_since = self.rule.storage.get(node, {}).get("up_since", 0)
        return (
            node in self.old.absent or node in self.old.unchecked or self.old.up_since.get(node, up_since) != up_since
        )

    def successor(self, node: str, home: Home, services: List[Service]) -> str:
        """A machine that joins anew under its host name takes the place of its former entry.

        If the map never had that name, the constraints of the `services` with this home decide.
        """
        if is_ready(self.rule.nodes.get(node)):
            return node
        heirs = {self.rule.heir(one, node) for one in services if home.name == node}
        if len(heirs) == 1 and all(heirs):
            return heirs.pop()
        named = (key for key in self.seen if key != node and self.rule.name_of(key) == home.name)
        return next((key for key in named if key not in self.old.nodes or node not in self.rule.nodes), node)

    def is_back(self, node: str, absence: Absence) -> bool:
        in_service = is_ready(self.rule.nodes[node]) and at(self.rule.nodes[node], "Spec.Availability") != "drain"
        return in_service and node in self.seen and absence.until <= self.now

    def is_checked(self, node: str) -> bool:
        entry = self.rule.nodes[node]
        is_overdue = "UpdatedAt" in entry and self.now - seconds_of(entry["UpdatedAt"]) > UNSEEN_SECONDS
        return is_ready(entry) and (node in self.seen or is_overdue)

    def added_to(self, new: VolumeMap) -> VolumeMap:
        """Fills in the fields about the members."""
        rule, old = self.rule, self.old
        homes = new.all_homes() & set(rule.nodes)
        absent = {**dict.fromkeys(self.down, Absence(self.now)), **old.absent}
        absent = {
            node: absence for node, absence in absent.items() if node in homes and not self.is_back(node, absence)
        }
        began = {**old.last_absent, **{node: one.since for node, one in old.absent.items()}}
        unchecked = sorted(
            node for node in (self.down | set(old.unchecked)) & homes & self.managed if not self.is_checked(node)
        )
        up_since = {**old.up_since, **{node: rule.storage[node].get("up_since", 0) for node in self.seen}}
        return new._replace(
            nodes={
                node: rule.storage[node].get("changed", 0) if node in self.seen else old.nodes.get(node, 0)
                for node in rule.nodes
            },
            absent=absent,
            unchecked=unchecked,
            restored=old.restored and bool(unchecked),
            last_absent={node: since for node, since in began.items() if node in rule.nodes and node not in absent},
            up_since={node: since for node, since in up_since.items() if node in homes and since},
        )


def to_be_paused(rule: DataRule) -> Set[str]:
    """Returns the nodes that take no tasks after their return until they have their guards, and their data is checked.

    A node that returns is the emptiest, so it would get the very tasks that are looking for their data.
    """

    def is_closed(node: JsonObject) -> bool:
        is_away = at(node, "Status.State") == "down" and at(node, "Spec.Availability") == "active"
        return is_away or UNGUARDED_LABEL in labels_of(node)

    volumes = [one for one in rule.volumes.volumes.values() if one.homes]
    return {
        key
        for key, node in rule.nodes.items()
        if is_closed(node)
        and (
            key in rule.volumes.unchecked
            or any(key in one.former or (one.lacks_guard(key) and key not in one.blocked) for one in volumes)
        )
    }
