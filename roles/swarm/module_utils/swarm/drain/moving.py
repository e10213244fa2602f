"""Foresees the moves of data from nodes that come back, and what they copy. It asks no engine."""

from typing import Dict, List, Set

from ansible.module_utils.swarm.base.service import MOVE_LABEL, JsonObject, Service
from ansible.module_utils.swarm.copying.move_plan import (
    asks_to_move,
    group_of,
    places_on,
    refused_targets,
    seeds_of,
    why_it_waits,
    why_not_there_unchanged,
)
from ansible.module_utils.swarm.data.rule import DataRule
from ansible.module_utils.swarm.drain.verdicts import Options


class Moves:
    """`targets` has the name of each possible destination by its id, and `first` the names of the preferred ones."""

    def __init__(self, rule: DataRule, options: Options, targets: Dict[str, str], first: List[str]) -> None:
        self.rule, self.options, self.targets, self.first = rule, options, targets, first
        self.fields: Dict[str, JsonObject] = {}  # for the row of each service

    def size(self, services: List[Service], source: str, seeded: Set[str]) -> JsonObject:
        """It is empty unless the node has counted all files. Of the `seeded` data, only the newer files count."""
        names = {place.source for service in services for place in places_on(self.rule, service, source)}
        seen = {name: self.rule.seen(source, name) for name in names}
        if not names or not all("bytes" in one for one in seen.values()):
            return {}
        sizes = (one.get("newer_bytes", one["bytes"]) if name in seeded else one["bytes"] for name, one in seen.items())
        return {"copy_bytes": sum(sizes)}

    def why_not_on(self, group: List[Service], source: str, target: str, has_seed: bool) -> str:
        places = {place for service in group for place in places_on(self.rule, service, source)}
        for place in sorted(places):
            claim = self.rule.claims.get((place.source, target))
            if claim and claim.filled:
                return "its %s has content, which is never overwritten" % str(place)
        free = self.rule.storage.get(target, {}).get("free_bytes", float("inf"))
        is_full = free < self.size(group, source, set()).get("copy_bytes", 0) and not has_seed
        if is_full and all(place.kind == "volume" for place in places):
            return "it has too little free space"
        return why_not_there_unchanged(self.rule, group, source, target)

    def of(self, service: Service, source: str, absent: Set[str]) -> JsonObject:
        group = group_of(self.rule, service, source)
        if not any(asks_to_move(one, self.options.move_data) for one in group):
            is_forbidden = service.label(MOVE_LABEL) == "false"
            return (
                {"not_moved": "its label %s is false" % MOVE_LABEL}
                if is_forbidden
                else self.size([service], source, set())
            )
        seeds = {name: seed["node"] for name, seed in seeds_of(self.rule, group, source).items()}
        why = why_it_waits(self.rule, group, source, self.options.copy_binds)
        targets = [] if why else [key for key in self.targets if key not in absent]
        reasons = {}
        for key in sorted(targets, key=lambda one: (self.targets[one] not in self.first, one not in seeds.values())):
            reasons[self.targets[key]] = self.why_not_on(group, source, key, key in seeds.values())
            if not reasons[self.targets[key]]:
                seeded = {name for name, node in seeds.items() if node == key}
                return dict(self.size([service], source, seeded), moves=True, **({"seed": True} if seeded else {}))
        why = why or (refused_targets(reasons) if reasons else "no other node takes tasks")
        is_asked = asks_to_move(service, self.options.move_data)
        return dict(self.size([service], source, set()), **({"not_moved": why} if is_asked else {}))

    def add(self, service: Service, absent: Set[str]) -> bool:
        """Returns True if the service leaves all these nodes with its data."""
        found = [self.of(service, node, absent) for node in sorted(absent & set(self.rule.data(service)))]
        fields = self.fields.setdefault(service.name, {})
        for one in found:
            size = fields.get("copy_bytes", 0) + one.get("copy_bytes", 0)
            fields.update({key: size if key == "copy_bytes" else one[key] for key in one if key != "moves"})
        return all("moves" in one for one in found)
