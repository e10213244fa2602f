"""Words the dangers to the data of services for the health checks, each with the command that ends it."""

import collections
import time

from typing import Dict, Iterable, List, Set

from ansible.module_utils.swarm.base.nodes import is_open
from ansible.module_utils.swarm.base.pin import FILE, REQUEST, owners_limit, pin_labels, pin_line
from ansible.module_utils.swarm.base.placement import at, driver_of, lasting_mounts, listing, satisfies
from ansible.module_utils.swarm.base.service import LEAVE_LABEL, WRITERS_LABEL, JsonObject, Service, seconds_of
from ansible.module_utils.swarm.base.storage import STACK_LABEL
from ansible.module_utils.swarm.data.move_record import UNDONE
from ansible.module_utils.swarm.data.pin_nodes import copies_elsewhere, homes_to_keep, nodes_to_label
from ansible.module_utils.swarm.data.pin_rule import has_start_first, pinned_by, sharers, why_no_pin
from ansible.module_utils.swarm.data.pins import stack_file_hint, stack_file_lines
from ansible.module_utils.swarm.data.rule import DataRule, constraints_of, is_allowed_on
from ansible.module_utils.swarm.data.strays import (
    FIRST_SECONDS,
    TAKEN_BACK_DAYS,
    Words,
    given_up_copy,
    in_utc,
    losses,
    strays,
    unused_copies,
)
from ansible.module_utils.swarm.data.volume_map import DELAYED, KEPT_OLD, STRAYED, Volume, facts_of

TOLD_SECONDS = 7 * 86400  # For so long, the owner is told of a deploy that lacked the pin, or of an empty replica.
PULL_SECONDS = 900  # A node may need so long for the image of a new service.
FATES = {
    DELAYED: "the deploy of %s at %s met a guard on its way to the data on %s, which delayed it",
    UNDONE: "the deploy of %s at %s met a guard on its way to the data on %s, so swarm rolled it back",
    KEPT_OLD: (
        "the deploy of %s at %s met a guard and was undone, because the new task would have written beside the old one"
        " on %s"
    ),
    STRAYED: (
        "%s started without its data at %s, and was taken back to %s; what it wrote meanwhile stays on each other"
        " node that docker service ps lists"
    ),
}


def risk(kind: str, service: Service, nodes: Iterable[str], message: str, **more: object) -> JsonObject:
    return dict(more, kind=kind, service=service.name, nodes=sorted(nodes), message=message)


def as_time(seconds: float) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(seconds))


def age_of(seen: List[JsonObject]) -> JsonObject:
    """Returns the last write and the size of these mounts together, as far as their node has measured them."""
    written = max((one.get("written", 0) for one in seen), default=0)
    size = (
        {"bytes": sum(one.get("bytes", 0) for one in seen)}
        if seen and all("bytes" in one or one.get("empty") for one in seen)
        else {}
    )
    return dict(size, written=as_time(written)) if written else {}


def is_from_first_deploy(service: Service, node: str, born: Dict[str, float]) -> bool:
    """Replicas that were deployed together make their volumes at different times, because each node pulls the image."""
    task_created = min(seconds_of(task["CreatedAt"]) for task in service.on({node}))
    service_created = seconds_of(service.raw["CreatedAt"])
    if min(born.values()) < service_created - FIRST_SECONDS:  # The data is older than the service.
        return False
    if task_created < born[node] + FIRST_SECONDS:  # This task has made the volume.
        return task_created < service_created + FIRST_SECONDS
    return born[node] < service_created + PULL_SECONDS


class Risks:
    """`names` has the name of each node of the fleet, by its id in the swarm."""

    def __init__(self, rule: DataRule, names: Dict[str, str]) -> None:
        self.rule, self.words = rule, Words(rule, names)
        self.users = collections.Counter(
            mount["Source"] for one in rule.services + rule.jobs for mount in lasting_mounts(one.spec["TaskTemplate"])
        )

    def names(self, nodes: Iterable[str]) -> str:
        return str(listing(sorted(map(self.words.name, nodes))))

    def waits(self, backed_up: Set[str]) -> Dict[str, JsonObject]:
        """Returns `waits_for` and `reason` by the name of each service that waits for a node."""
        found = {}
        for service in (one for one in self.rule.services if one.missing() and self.is_kept(one)):
            homes = set(homes_to_keep(self.rule, service).values()) - {one["NodeID"] for one in service.healthy}
            away = {node for node in homes if not is_open(self.rule.nodes.get(node))}
            if away:
                way_out = (
                    "if that is lost, see clusterctl workload restore %s --to NODE --plan"
                    if service.name in backed_up
                    else "to start it without that data, run clusterctl workload start-empty %s"
                ) % service.name
                have = "has" if len(away) == 1 else "have"
                reason = "waits for %s, which %s its data; %s" % (self.names(away), have, way_out)
                found[service.name] = {
                    "waits_for": sorted(away),
                    "reason": reason,
                    "wanted": service.wanted,
                    "updating": False,
                }
        return found

    def is_kept(self, service: Service) -> bool:
        return bool(service.wait or self.rule.mapped(service) or pin_labels(service.spec)) and not self.rule.may_leave(
            service
        )

    def data_of(self, service: Service) -> JsonObject:
        """Returns the field `data` of the service's row (docs/dev/look-contract.md), or {} if it has no local data."""
        rule, homes = self.rule, self.rule.homes(service)
        if not service.replicated or not (rule.data(service) or (pin_labels(service.spec) and not homes)):
            return {}
        used = [rule.seen(node, one.kind, one.source) for node, places in rule.data(service).items() for one in places]
        found = dict(
            stack_file_lines(service, homes),
            pinned=pinned_by(rule, service),
            homes=sorted(set(homes.values()) & set(rule.nodes)),
        )
        found.update(
            age_of(used),
            lost=any(rule.has_lost(service, node) for node in homes.values()),
            copies=self.copies(service),
            shares=[one.name for one in sharers(rule, service)] if self.is_shared(service) else [],
        )
        return {key: value for key, value in found.items() if value or key in ("pinned", "homes")}

    def is_shared(self, service: Service) -> bool:
        return any(self.users[mount["Source"]] > 1 for mount in lasting_mounts(service.spec["TaskTemplate"]))

    def copies(self, service: Service) -> List[JsonObject]:
        """Returns the copies with content on the nodes on which the service is not."""
        rule, found, homes = self.rule, [], self.rule.homes(service)
        for node in sorted(set(rule.storage) & set(rule.nodes) - set(homes.values())):
            for place in sorted({one for slot in homes or [1] for one in rule.places(service, node, slot)}):
                seen = rule.seen(node, place.kind, place.source)
                is_known = place.kind == "bind" and node in rule.volumes.services.get(service.name, Volume({})).left
                aside = given_up_copy(rule, node, place.source) if "guard" in seen else ""
                if seen.get("copied") or facts_of(seen).filled or (is_known and not seen):
                    found.append(dict(age_of([seen]), node=node, volume=place.source))
                elif aside:
                    found.append(dict(age_of([rule.seen(node, "volume", aside)]), node=node, volume=aside, aside=True))
        return found

    def alarms(self, backed_up: Set[str]) -> List[JsonObject]:
        found = [
            risk("lost", one.service, [one.node], since=as_time(one.since), **self.words.of_loss(one))
            for one in losses(self.rule)
        ]
        found += [
            risk("strayed", one.service, [one.home], since=as_time(one.since), **self.words.of_stray(one))
            for one in strays(self.rule)
        ]
        found += [one for service in self.rule.services for one in self.unplaced(service, backed_up)]
        return list({one["service"]: one for one in reversed(found)}.values())

    def unplaced(self, service: Service, backed_up: Set[str]) -> List[JsonObject]:
        """No task of the service can start, although no node is away."""
        rule, name = self.rule, service.name
        if not service.replicated or service.healthy or not service.current or not self.is_kept(service):
            return []
        homes = set(homes_to_keep(rule, service).values())
        for node in sorted(homes & set(rule.nodes) - rule.allowed(service)):
            stale = listing([one for one in constraints_of(service) if not satisfies(rule.nodes[node], one)])
            message = "%s stays down, because its constraint %s excludes %s, which has its data" % (
                name,
                stale,
                self.names([node]),
            )
            first = "in its stack file, replace that constraint with " + pin_line(name)
            return [risk("unplaced", service, [], message, first=first, command=self.words.pin(service, node))]
        if homes or nodes_to_label(rule, service, backed_up) != set():
            return []
        copies, empty = (
            copies_elsewhere(rule, service, "volume"),
            "to start it without data, run clusterctl workload start-empty " + name,
        )
        if copies:
            ages = listing(
                ["%s (%s)" % (self.names([node]), self.words.last_write(service, node)) for node in sorted(copies)]
            )
            first = "choose one with clusterctl workload pin %s --to NODE" % name
            return [
                risk(
                    "unplaced",
                    service,
                    [],
                    "%s gets no node, because it has copies on %s" % (name, ages),
                    first=first,
                    otherwise=empty,
                )
            ]
        first = "run clusterctl workload restore %s --to NODE" % name
        return [
            risk(
                "unplaced",
                service,
                [],
                "%s gets no node, because its data is only in a backup" % name,
                first=first,
                otherwise=empty,
            )
        ] * (name in backed_up)

    def lasting(self, expected: DataRule) -> List[JsonObject]:
        """`expected` is the rule as it would be with all guards in place."""
        unused, found = unused_copies(self.rule), []
        for service in self.rule.services:
            found += self.second_writer(service)
            if not service.wait and self.rule.stays(service, set(self.rule.data(service))):
                gravest = (
                    []
                    if service.updating
                    else self.split(service, unused) or self.empty_replica(service) or self.unpinned(service, expected)
                )
                found += (gravest or self.past_deploy(service) or self.next_deploy(service)) + self.set_aside(service)
        return found

    def second_writer(self, service: Service) -> List[JsonObject]:
        """With start-first, swarm itself runs two tasks of a slot for a while."""
        if service.label(WRITERS_LABEL) == "true" or has_start_first(service.spec):
            return []
        for node, seen in sorted(self.rule.storage.items()):
            for container in (seen.get("twice") or {}).get(service.name, []):
                where = self.names([node])
                message = "a former container of %s runs again on %s, and writes to the data of its task" % (
                    service.name,
                    where,
                )
                first = "run docker stop %s on %s, and check the data" % (container, where)
                return [risk("twice", service, [node], message, first=first)]
        return []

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
        others_have_room = len(counts) > 1 and max(counts.values()) != at(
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
        obstacle = why_no_pin(service) if rule.volumes.lasting else None
        message += "; clusterctl does not pin it, because " + obstacle["why"] if obstacle else ""
        return [
            risk("unpinned", service, counts, message, command="clusterctl workload pin " + service.name, **guardable)
        ]

    def about_deploys(self, kind: str, service: Service, message: str) -> List[JsonObject]:
        homes = self.rule.homes(service)
        return [
            risk(
                kind,
                service,
                set(homes.values()),
                message,
                first=stack_file_hint(service, homes),
                command="clusterctl workload pin " + service.name,
            )
        ]

    def past_deploy(self, service: Service) -> List[JsonObject]:
        when, fate = self.rule.volumes.deploys.get(service.name, (0, ""))
        if time.time() - when >= TOLD_SECONDS or pinned_by(self.rule, service) == FILE:
            return []
        return self.about_deploys(
            "led",
            service,
            FATES[fate] % (service.name, in_utc(when), self.names(set(self.rule.homes(service).values()))),
        )

    def next_deploy(self, service: Service) -> List[JsonObject]:
        """Only docker stack deploy drops a pin."""
        rule, homes, by = self.rule, set(self.rule.homes(service).values()), pinned_by(self.rule, service)
        is_safe = by in (FILE, REQUEST) or (by and not service.label(STACK_LABEL))
        if is_safe or not rule.volumes.lasting or not rule.allowed(service) - homes:
            return []
        if not rule.can_be_guarded(service):
            effect = "may start it without its data, which no guard can protect" if by else ""
        elif has_start_first(service.spec) and service.wanted == 1 and service.label(WRITERS_LABEL) != "true":
            effect = "is undone if it meets a guard, because it is start-first"
        else:
            effect = (
                "is rolled back if it meets a guard"
                if at(service.spec, "UpdateConfig.FailureAction") == "rollback"
                else ""
            )
        return (
            self.about_deploys("deploy", service, "the next deploy of %s lacks a pin, and %s" % (service.name, effect))
            if effect
            else []
        )

    def empty_replica(self, service: Service) -> List[JsonObject]:
        """Its owner may expect replicas to share a volume, unless the definition gives each a node of its own."""
        rule = self.rule
        for use in (
            one for one in rule.uses(service, ()) if one.is_local and not one.slot and not owners_limit(service.spec)
        ):
            born = {
                task["NodeID"]: rule.seen(task["NodeID"], "volume", use.volume).get("born", 0)
                for task in service.healthy
            }
            newest = max(born, key=born.__getitem__, default="")
            if (
                newest
                and 0 < min(born.values()) < born[newest] - FIRST_SECONDS
                and time.time() - born[newest] < TOLD_SECONDS
                and not is_from_first_deploy(service, newest, born)
            ):
                message = (
                    "a replica of %s started empty on %s at %s, because the volume %s is not shared between nodes"
                    % (service.name, self.names([newest]), in_utc(born[newest]), use.volume)
                )
                first = (
                    "scale it down again, or if each replica is to have its own copy, give it max_replicas_per_node: 1"
                )
                return [risk("split", service, [newest], message, first=first)]
        return []

    def set_aside(self, service: Service) -> List[JsonObject]:
        for copy in (one for one in self.copies(service) if one.get("aside")):
            written = self.rule.seen(copy["node"], "volume", copy["volume"]).get("written")
            message = "%s has an earlier copy on %s as %s%s, beside the one in use" % (
                service.name,
                self.names([copy["node"]]),
                copy["volume"],
                ", last written at " + in_utc(written) if written else "",
            )
            otherwise = "within %d days of its date, %s goes back to it" % (
                TAKEN_BACK_DAYS,
                self.words.pin(service, copy["node"]),
            )
            return [
                risk(
                    "aside",
                    service,
                    [copy["node"]],
                    message,
                    first="take from it what you need, and remove it",
                    otherwise=otherwise,
                )
            ]
        return []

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
        message = "%s is on %s, but its volume %s also has content on %s, %s" % (
            service.name,
            self.names(used),
            listing(volumes),
            self.names(nodes),
            self.words.last_write(service, node),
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
