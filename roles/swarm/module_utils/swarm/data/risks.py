"""Words the dangers to the data of services for the health checks, each with the command that ends it."""

import collections
import time

from typing import Dict, Iterable, List, Set

from ansible.module_utils.swarm.base.nodes import is_open
from ansible.module_utils.swarm.base.placement import at, driver_of, listing
from ansible.module_utils.swarm.base.service import LEAVE_LABEL, JsonObject, Service
from ansible.module_utils.swarm.data.rule import DataRule, is_allowed_on
from ansible.module_utils.swarm.data.strays import Words, losses, strays, unused_copies
from ansible.module_utils.swarm.data.wait_rules import marked_nodes

LED_SECONDS = 7 * 86400  # For so long, the owner is told that tasks had to be led.
FATES = {
    "paused": ", and its last update is paused",
    "rollback_completed": ", and its last update was rolled back",
    "rollback_paused": ", and its last update was rolled back",
}


def risk(kind: str, service: Service, nodes: Iterable[str], message: str, **more: object) -> JsonObject:
    return dict(more, kind=kind, service=service.name, nodes=sorted(nodes), message=message)


def as_time(seconds: float) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(seconds))


class Risks:
    """`names` has the name of each node of the fleet, by its id in the swarm."""

    def __init__(self, rule: DataRule, names: Dict[str, str]) -> None:
        self.rule, self.words = rule, Words(rule, names)

    def names(self, nodes: Iterable[str]) -> str:
        return str(listing(sorted(map(self.words.name, nodes))))

    def waits(self) -> Dict[str, JsonObject]:
        """Returns `waits_for` and `reason` by the name of each service that waits for a node."""
        found = {}
        for service in (one for one in self.rule.services if one.wait or (self.rule.mapped(one) and one.missing())):
            homes = set(self.rule.homes(service).values()) - {one["NodeID"] for one in service.healthy}
            away = {node for node in homes if not is_open(self.rule.nodes.get(node))}
            if away:
                reason = (
                    "waits for %s, which %s its data; to start it without that data, run clusterctl workload"
                    " start-empty %s" % (self.names(away), "has" if len(away) == 1 else "have", service.name)
                )
                found[service.name] = {"waits_for": sorted(away), "reason": reason, "wanted": service.wanted}
        return found

    def alarms(self) -> List[JsonObject]:
        found = [
            risk("lost", one.service, [one.node], since=as_time(one.since), **self.words.of_loss(one))
            for one in losses(self.rule)
        ]
        found += [
            risk("strayed", one.service, [one.home], since=as_time(one.since), **self.words.of_stray(one))
            for one in strays(self.rule)
        ]
        return list({one["service"]: one for one in reversed(found)}.values())

    def lasting(self, expected: DataRule) -> List[JsonObject]:
        """`expected` is the rule as it would be with all guards in place."""
        unused, marked, found = unused_copies(self.rule), marked_nodes(self.rule.nodes.values()), []
        for service in self.rule.services:
            is_waiting = service.wait or (service.name in marked and service.missing())
            if not is_waiting and self.rule.stays(service, set(self.rule.data(service))) and not service.updating:
                found += self.split(service, unused) or self.unpinned(service, expected) or self.led(service)
        return found

    def unpinned(self, service: Service, expected: DataRule) -> List[JsonObject]:
        """A node's death would start the service empty."""
        rule, counts = self.rule, collections.Counter(self.rule.homes(service).values())
        written = [
            (node, place)
            for node, places in rule.data(service).items()
            for place in places
            if node in rule.storage and not place.empty
        ]
        is_kept = rule.is_pinned(service) or (rule.volumes.lasting and rule.is_guarded(service))
        if not written or service.missing() or not service.wanted or service.restart_condition == "none" or is_kept:
            return []
        others_have_room = len(counts) > 1 and min(counts.values()) != at(
            service.spec, "TaskTemplate.Placement.MaxReplicas"
        )
        if not others_have_room and not any(
            key not in counts and is_allowed_on(service, node) for key, node in rule.nodes.items()
        ):
            return []
        places = listing(sorted({str(place) for _node, place in written}))
        message = "%s has its %s on %s" % (service.name, places, self.names(dict(written)))
        lacking = {node for _use, volume in rule.mapped(service) for node in rule.unguarded(service, volume)}
        if rule.volumes.lasting and lacking:
            message += ", and has no guard on " + self.names(lacking)
        elif rule.volumes.lasting and not expected.is_guarded(service):
            message += ", which no guard can protect"
        guardable = {"guardable": True} if expected.is_guarded(service) else {}
        if len(set(counts.values())) > 1:
            first = "no constraint holds replicas that are spread unevenly; make a pinned service of each"
            return [risk("unpinned", service, counts, message, first=first, **guardable)]
        return [
            risk("unpinned", service, counts, message, command="clusterctl workload pin " + service.name, **guardable)
        ]

    def led(self, service: Service) -> List[JsonObject]:
        homes = set(self.rule.homes(service).values())
        is_recent = any(time.time() - volume.led < LED_SECONDS for _use, volume in self.rule.mapped(service))
        if not is_recent or self.rule.is_pinned(service):
            return []
        message = "swarm has tried to start %s away from its data on %s%s" % (
            service.name,
            self.names(homes),
            FATES.get(service.update_state, ""),
        )
        line = "placement: {constraints: [node.hostname == %s]}" % self.rule.name_of(min(homes))
        first = (
            "to start it there at once, add this under deploy in its stack file: " + line
            if len(homes) == 1
            else (
                "so that its updates go on, add this under deploy in its stack file: update_config: {failure_action:"
                " continue}"
            )
        )
        return [risk("led", service, homes, message, first=first, command="clusterctl workload pin " + service.name)]

    def split(self, service: Service, unused: Dict[str, Set[str]]) -> List[JsonObject]:
        """Nobody can tell which copy is the right one, so the owner has to compare them. The pin deletes neither."""
        plain = [
            one
            for one in service.written_mounts()
            if one["Type"] == "volume"
            and driver_of(one) == "local"
            and not at(one, "VolumeOptions.DriverConfig.Options")
        ]
        homes = self.rule.homes(service)
        volumes = sorted(
            filter(
                unused.get,
                {self.rule.source_of(service, mount, node, slot) for slot, node in homes.items() for mount in plain},
            )
        )
        if not volumes:
            return []
        nodes, node, used = (
            {one for name in volumes for one in unused[name]},
            min(unused[volumes[0]]),
            set(homes.values()),
        )
        folder = "%s/volumes/%s/_data" % (self.rule.storage[node]["root"], volumes[0])
        message = "%s is on %s, but its volume %s also has content on %s" % (
            service.name,
            self.names(used),
            listing(volumes),
            self.names(nodes),
        )
        first = "compare %s on %s with the copy in use" % (folder, self.names([node]))
        otherwise = "if no old copy matters, give it the label %s=true" % LEAVE_LABEL
        if len(used) > 1:
            return [
                risk(
                    "split",
                    service,
                    nodes,
                    message,
                    first=first,
                    otherwise=otherwise,
                    command="clusterctl workload pin " + service.name,
                )
            ]
        return [
            risk(
                "split",
                service,
                nodes,
                message,
                first=first,
                command=self.words.pin(service, min(used)),
                otherwise="if %s has the right copy, run %s; %s"
                % (self.names([node]), self.words.pin(service, node), otherwise),
            )
        ]
