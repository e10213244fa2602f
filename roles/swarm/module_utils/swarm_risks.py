"""Words the dangers to the data of services for the health checks, each with the command that ends it. The Rule says what is data."""

import collections
import json
import shlex

from typing import Dict, Iterable, List, Set, Tuple

from ansible.module_utils.clusterctl_placement import at, driver_of, lasting_mounts, listing
from ansible.module_utils.swarm_mounts import Rule, has_data_per_slot, is_allowed_on
from ansible.module_utils.swarm_service import DOWNTIME_LABEL, LEAVE_LABEL, RECORD_LABEL, Item, Service, data_constraint, record_of
from ansible.module_utils.swarm_waits import is_open, marked_nodes, strayed, waiting_spec


def command(*words: str) -> str:
    return " ".join(map(shlex.quote, words))


def update_command(service: Service, *options: str) -> str:
    """The update may replace a task, and with start-first the new one would run beside the old one."""
    order = ["--update-order", "stop-first"] if at(service.spec, "UpdateConfig.Order") == "start-first" else []
    return command("docker", "service", "update", "--detach", *options, *order, service.name)


def risk(kind: str, service: Service, nodes: Iterable[str], message: str, **cure: str) -> Item:
    return dict(cure, kind=kind, service=service.name, nodes=sorted(nodes), message=message)


class Risks:
    """`members` has the name and the address of each node of the fleet, by its id in the swarm."""

    def __init__(self, rule: Rule, members: Dict[str, Item]) -> None:
        self.rule, self.members = rule, members
        self.hostnames = collections.Counter(rule.name_of(node).lower() for node in rule.nodes)

    def names(self, nodes: Iterable[str]) -> str:
        return str(listing(sorted(at(self.members.get(node), "name") or self.rule.name_of(node) for node in nodes)))

    def lasting(self) -> List[Item]:
        """A service with split data gets no command that pins it, because it may be on the wrong copy."""
        unused, marked, found = self.unused_volumes(), marked_nodes(self.rule.nodes.values()), []
        for service in self.rule.services:
            if service.name not in marked and self.rule.stays(service, set(self.rule.data(service))) and not service.updating:
                found += self.split(service, unused) or self.unpinned(service)
        return found

    # ---- services that wait -------------------------------------------------------------------

    def waits(self) -> Dict[str, Item]:
        """Returns `waits_for` and `reason` by the name of the service."""
        found = {}
        for service in (one for one in self.rule.services if one.wait):
            away = {node for node in self.rule.homes(service).values() if not is_open(self.rule.nodes.get(node))} - {one["NodeID"] for one in service.healthy}
            if away:
                reason = "waits for %s, which %s its data; to start it without that data, run clusterctl workload rebalance --leave-data %s" % (
                    self.names(away), "has" if len(away) == 1 else "have", service.name)
                found[service.name] = {"waits_for": sorted(away), "reason": reason, "wanted": service.wanted}
        return found

    def astray(self) -> List[Item]:
        left = strayed(list(self.rule.nodes.values()), self.rule.services)
        return [self.of_strayed(service, left[service.name]) for service in self.rule.services if service.name in left]

    def of_strayed(self, service: Service, left: List[str]) -> Item:
        """The command also writes the record of the wait. Without that, no job would remove the constraint."""
        homes = self.former_homes(service, left)
        counts = collections.Counter(homes.values())
        stops = has_data_per_slot(service) and len(left) > 1  # Swarm might swap them, so a job has to start them one by one.
        most = min(counts.values()) if len(counts) > 1 and not stops else 0
        wait = {"waits": {str(slot): [node, self.rule.name_of(node)] for slot, node in homes.items()}, "for": left}
        record = json.dumps(record_of(waiting_spec(service, wait, most, 0 if stops else None)), separators=(",", ":"))
        limits = ["--replicas", "0"] if stops else ["--replicas-max-per-node", str(most)] if most else []
        wrong = {task["NodeID"] for task in service.current if task.get("NodeID")} - set(counts)
        message = "a deploy has ended the wait of %s for %s" % (service.name, self.names(left))
        return risk("strayed", service, left, message + (", and it is on %s without its data" % self.names(wrong) if wrong else ""),
                    command=update_command(service, "--constraint-add", data_constraint(service.name), "--label-add", RECORD_LABEL + "=" + record, *limits))

    def former_homes(self, service: Service, left: List[str]) -> Dict[int, str]:
        """A second deploy wipes the record from the previous definition too. Then the volumes and the oldest tasks tell where a slot belongs."""
        free = {node["ID"] for node in marked_nodes(self.rule.nodes.values())[service.name]}
        recorded = {int(slot): home[0] for slot, home in record_of(service.raw.get("PreviousSpec") or {}).get("waits", {}).items()}
        if set(recorded.values()) == free:
            return recorded
        homes: Dict[int, str] = {}
        for task in service.current:
            slot = task["Slot"]
            owners = [node for node in left if any(self.rule.seen(node, one.kind, one.source) for one in self.rule.places(service, node, slot))]
            homes[slot] = task["NodeID"] if task.get("NodeID") in free else min(owners or left, key=list(homes.values()).count)
            free.discard(homes[slot])
        return homes

    # ---- services that a node's death would start empty ---------------------------------------

    def unpinned(self, service: Service) -> List[Item]:
        counts = collections.Counter(self.rule.homes(service).values())
        written = [(node, place) for node, places in self.rule.data(service).items() for place in places if node in self.rule.storage and not place.empty]
        if not written or service.missing() or at(service.spec, "TaskTemplate.RestartPolicy.Condition") == "none" or self.rule.is_pinned(service):
            return []
        others_have_room = len(counts) > 1 and min(counts.values()) != at(service.spec, "TaskTemplate.Placement.MaxReplicas")
        if not others_have_room and not any(key not in counts and is_allowed_on(service, node) for key, node in self.rule.nodes.items()):
            return []
        message = "%s has its %s on %s" % (service.name, listing(sorted({str(place) for _node, place in written})), self.names(dict(written)))
        if len(set(counts.values())) > 1:
            return [risk("unpinned", service, counts, message, first="no constraint holds replicas that are spread unevenly; make a pinned service of each")]
        return [risk("unpinned", service, counts, message, command=self.pin_command(service, counts))]

    def pin_command(self, service: Service, counts: Dict[str, int]) -> str:
        """A reboot is refused for a pinned service that does not accept its downtime."""
        accept = ["--label-add", DOWNTIME_LABEL + "=true"]
        if len(counts) == 1:
            return update_command(service, "--constraint-add", self.constraint_for(min(counts)), *accept)
        label = "data." + service.name
        pin = update_command(service, "--constraint-add", "node.labels.%s==true" % label, "--replicas-max-per-node", str(min(counts.values())), *accept)
        return " && ".join([command("docker", "node", "update", "--label-add", label + "=true", node) for node in sorted(counts)] + [pin])

    def constraint_for(self, node: str) -> str:
        name = str(self.rule.name_of(node))
        return "node.hostname==" + name if self.hostnames[name.lower()] == 1 else "node.id==" + node

    # ---- data that lies split over nodes ------------------------------------------------------

    def unused_volumes(self) -> Dict[str, Set[str]]:
        """Returns, by the name of a volume, the nodes on which it has content that no task and no plain container uses."""
        used: Set[Tuple[str, str]] = set()
        for service in self.rule.services:
            mounts = lasting_mounts(service.spec["TaskTemplate"])
            if mounts:
                homes = self.rule.homes(service).items() if service.replicated else [(0, node) for node in self.rule.nodes]
                used.update((node, self.rule.source_of(service, mount, node, slot)) for slot, node in homes for mount in mounts
                            if service.replicated or not mount.get("ReadOnly"))
        found: Dict[str, Set[str]] = {}
        for node in set(self.rule.storage) & set(self.rule.nodes):
            storage = self.rule.storage[node]
            used.update((node, name) for container in storage.get("containers", []) for name in container["writes"])
            for name, seen in storage.get("volumes", {}).items():
                if seen["data"] and not (seen["empty"] or seen["share"] or seen["path"] or (node, name) in used):
                    found.setdefault(name, set()).add(node)
        return found

    def split(self, service: Service, unused: Dict[str, Set[str]]) -> List[Item]:
        """Nobody can tell which copy is the right one, so the command deletes nothing. It takes one copy at a time."""
        plain = [one for one in service.written_mounts()
                 if one["Type"] == "volume" and driver_of(one) == "local" and not at(one, "VolumeOptions.DriverConfig.Options")]
        homes = self.rule.homes(service)
        volumes = sorted(filter(unused.get, {self.rule.source_of(service, mount, node, slot) for slot, node in homes.items() for mount in plain}))
        if not volumes:
            return []
        nodes, node = {one for name in volumes for one in unused[name]}, min(unused[volumes[0]])
        folder = "%s/volumes/%s/_data" % (self.rule.storage[node]["root"], volumes[0])
        login, here = ("ssh", self.members[node]["addr"], "sudo"), self.names(set(homes.values()))
        first = ("compare %s on %s with the copy in use, and take over what is missing. If %s has the right copy, pin %s there instead. "
                 "If no old copy matters, give it the label %s=true" % (folder, self.names([node]), self.names([node]), service.name, LEAVE_LABEL))
        aside = [command(*login, *map(shlex.quote, words)) for words in (["mv", "-T", folder, folder + ".old"], ["mkdir", folder])]
        message = "%s is on %s, but its volume %s also has content on %s" % (service.name, here, listing(volumes), self.names(nodes))
        return [risk("split", service, nodes, message, first=first, command=" && ".join(aside))]
