"""The rule for the data of services, which every kind of job follows.

A task never starts away from what it has written, and two tasks of one slot never write the same data. Only the owner
of a service can lift either. A mount that no node has described counts as data.
"""

import collections
import copy
import os
import re

from typing import Collection, Dict, Iterable, List, NamedTuple, Optional, Set, Tuple

from ansible.module_utils.clusterctl_tasks import state_of
from ansible.module_utils.swarm.base.nodes import labels_of
from ansible.module_utils.swarm.base.pin import OUR_PIN, all_constraints, has_own_pin
from ansible.module_utils.swarm.base.placement import at, driver_of, lasting_mounts, satisfies
from ansible.module_utils.swarm.base.service import (
    CHANGE_LABEL,
    LEAVE_LABEL,
    SHARED_LABEL,
    UNGUARDED_LABEL,
    JsonObject,
    Service,
    hit_guard,
    is_fresh,
    is_job,
)
from ansible.module_utils.swarm.base.storage import STACK_LABEL, SYSTEM_PATH, is_network_type, is_within, share_at
from ansible.module_utils.swarm.base.templates import real_source
from ansible.module_utils.swarm.data.volume_map import Homes, Volume, VolumeMap, facts_of

STARTED = ("starting", "running", "complete", "shutdown", "failed", "orphaned")
# A node that joins later does not meet such a constraint by itself.
PIN = re.compile(r"\s*node\.(id|hostname|labels\.[^=!\s]+)\s*==", re.IGNORECASE)
VENDOR_VOLUMES = ("ucp-", "dtr-")  # Their installers create these on each node that needs them.
ANY_SLOT = 987654321  # It stands in a name for the number of the slot.


class LocalMount(NamedTuple):
    """A mount whose data other nodes lack."""

    kind: str  # "volume" or "bind"
    source: str  # the name of the volume, or the path on the node
    empty: bool = False  # The node has seen that it holds nothing.
    doubt: str = ""  # why it does not count as shared, although it is on a network file system

    def __str__(self) -> str:
        return "%s %s%s" % (
            "bind mount" if self.kind == "bind" else "volume",
            self.source,
            " (%s)" % self.doubt if self.doubt else "",
        )


class Use(NamedTuple):
    """A service mounts a named volume."""

    service: Service
    volume: str
    slot: int  # the slot that has this name for itself, or 0 if all tasks use it
    is_local: bool  # By its definition, the volume lies on the node's own disk.

    @property
    def has_copy_per_replica(self) -> bool:
        return (
            not self.slot
            and self.service.replicated
            and at(self.service.spec, "TaskTemplate.Placement.MaxReplicas") == 1
        )


def tasks_at_once(service: Service) -> int:
    job = at(service.spec, "Mode.ReplicatedJob")
    return int(
        service.wanted if job is None else min(job.get("MaxConcurrent") or 1, job.get("TotalCompletions") or 1 << 30)
    )


def consent_for(service: Service) -> str:
    return "if it may start empty, pass --leave-data %s or give it the label %s=true" % (service.name, LEAVE_LABEL)


def constraints_of(service: Service) -> List[str]:
    """Returns the owner's constraints. Those of pins follow the data."""
    return [one for one in all_constraints(service.spec) if not OUR_PIN.match(one)]


def is_allowed_on(service: Service, node: JsonObject) -> bool:
    return all(satisfies(node, one) for one in constraints_of(service))


def has_data_per_slot(service: Service) -> bool:
    return any(".Task.Slot" in mount["Source"] for mount in lasting_mounts(service.spec["TaskTemplate"]))


def is_the_same_everywhere(service: Service) -> bool:
    """Returns True if the definition alone shows that a task finds the same files on each node, or if its owner does
    not mind.
    """

    def is_shared(mount: JsonObject) -> bool:
        if mount.get("Type") == "bind":
            return bool(SYSTEM_PATH.match(mount["Source"]))
        return mount.get("Type") != "volume" or bool(
            is_network_type(at(mount, "VolumeOptions.DriverConfig.Options.type") or "")
        )

    mounts = at(service.spec, "TaskTemplate.ContainerSpec.Mounts") or []
    return "true" in (service.label(LEAVE_LABEL), service.label(SHARED_LABEL)) or all(map(is_shared, mounts))


def networks_of(service: Service) -> Set[str]:
    return {one.get("Target") for one in at(service.spec, "TaskTemplate.Networks") or []}


def may_call(one: Service, other: Service) -> bool:
    """Services without a network of their own may use each other's published ports."""
    return not networks_of(one) or not networks_of(other) or bool(networks_of(one) & networks_of(other))


class DataRule:
    """Says which data each service has on which node, and what keeps the service there.

    `storage` has the answers of read_storage by node id, and `leave_data` the services that the job may start without
    their data. `jobs` are the services that run jobs, and `volumes` is the map of the guarded volumes.
    """

    def __init__(
        self,
        nodes: List[JsonObject],
        services: List[Service],
        storage: Optional[Dict[str, JsonObject]] = None,
        leave_data: Iterable[str] = (),
        jobs: Iterable[Service] = (),
        volumes: VolumeMap = VolumeMap(),
    ) -> None:
        self.nodes, self.jobs, self.volumes = {node["ID"]: node for node in nodes}, list(jobs), volumes
        self._mapped: Dict[str, List[Tuple[Use, Volume]]] = {}
        self.services, self.storage, self.leave_data = services, storage or {}, set(leave_data)
        self._written = {
            mount["Source"]
            for service in services
            if service.replicated
            for mount in lasting_mounts(service.spec["TaskTemplate"])
            if mount["Type"] == "bind"
            and not mount.get("ReadOnly")
            and mount["Source"] != "/"
            and not SYSTEM_PATH.match(mount["Source"])
        }
        self.moving: List[Service] = []  # those that were left out
        self._data: Dict[str, Dict[str, List[LocalMount]]] = {}
        self._allowed: Dict[Tuple[str, ...], Set[str]] = {}
        self._loose: Dict[str, List[Service]] = {}  # the services with data that are not pinned, by stack
        for service in services:
            service.writes_alone = service.writes_alone and self._writes_for_other_nodes(service)

    def with_map(self, volumes: VolumeMap) -> "DataRule":
        other = copy.copy(self)
        vars(other).update(volumes=volumes, _mapped={}, _data={}, _loose={})
        return other

    def leave_out(self, ids: Collection[str]) -> None:
        self.moving = [one for one in self.services + self.jobs if one.id in ids]
        self.services, self.jobs = ([one for one in some if one.id not in ids] for some in (self.services, self.jobs))

    def allowed(self, service: Service) -> Set[str]:
        """Returns the nodes that meet the owner's constraints."""
        key = tuple(constraints_of(service))
        if key not in self._allowed:
            self._allowed[key] = {one for one, node in self.nodes.items() if is_allowed_on(service, node)}
        return self._allowed[key]

    def name_of(self, node_id: str) -> str:
        return str(at(self.nodes.get(node_id), "Description.Hostname") or node_id)

    def may_leave(self, service: Service) -> bool:
        return service.name in self.leave_data or service.label(LEAVE_LABEL) == "true"

    def homes(self, service: Service) -> Homes:
        """Returns the node on which each slot runs, or else the one with its data, or else the one of its last task.

        A node that has left the swarm stands there with its name.
        """
        found = {}
        for tasks in service.slots().values() if service.replicated else []:
            placed = [
                task
                for task in tasks
                if task.get("NodeID")
                and (state_of(task) in STARTED or task["DesiredState"] == "running")
                and not hit_guard(task)
            ]
            healthy = [task for task in placed if task in service.healthy]
            if placed and any(task in service.current for task in tasks):
                found[tasks[0]["Slot"]] = (healthy[0] if healthy else placed[-1])["NodeID"]
        running = {task.get("Slot") for task in service.healthy}
        # A task that was stopped on a guard has left nothing there.
        if any(not use.slot for use, _volume in self.mapped(service)):
            found = {slot: node for slot, node in found.items() if slot in running}
        known = {**self.mapped_homes(service), **self.noted_homes(service)}
        for slot, (node_id, name) in service.wait.get("waits", {}).items():
            known[int(slot)] = (
                node_id
                if node_id in self.nodes
                else next((one for one in self.nodes if self.name_of(one) == name), name)
            )
        return {**found, **{slot: node for slot, node in known.items() if slot not in running}}

    def homes_before(self, service: Service, away: Set[str]) -> Homes:
        """Swarm may just have replaced the tasks of the nodes that are away."""
        homes = self.homes(service)
        for tasks in service.slots().values() if not service.wait else []:
            older = [task for task in tasks if task.get("NodeID") and not is_fresh(task) and not hit_guard(task)]
            # A dead node reports nothing, so its task still counts as running.
            silent = [task for task in tasks if task.get("NodeID") in away and state_of(task) == "running"]
            last = max(older + silent, key=tasks.index, default=None)
            if last and last["NodeID"] in away and last["Slot"] in homes:
                homes[last["Slot"]] = last["NodeID"]
        return homes

    def noted_slots(self, service: Service) -> Homes:
        """Returns the member id that the map has for each slot of the service. Replicas that share a name may swap."""
        noted = self.volumes.services.get(service.name) if service.replicated else None
        known = {slot: node for node, home in noted.homes.items() for slot in home.slots} if noted else {}
        slots = (
            {task["Slot"] for task in service.current + [slot[-1] for slot in service.dead_slots()]} if known else set()
        )
        if not slots or has_data_per_slot(service):
            return {slot: node for slot, node in known.items() if slot in slots or not slots}
        found = {task["Slot"]: task["NodeID"] for task in service.healthy if task["NodeID"] in known.values()}
        unused = sorted(set(known.values()) - set(found.values()))
        spare = collections.Counter(known.values()) - collections.Counter([*found.values(), *unused])
        # A replica that has joined another counts as having left the copy that none uses.
        joined = [
            slot for slot, node in found.items() if list(found.values()).count(node) > list(known.values()).count(node)
        ]
        others = sorted(slots - set(found))
        return {
            **found,
            **dict(
                zip(
                    others + joined[::-1],
                    unused
                    + (sorted(spare.elements()) if len(others) >= len(unused) else [])[: len(others) - len(unused)],
                )
            ),
        }

    def noted_homes(self, service: Service) -> Homes:
        return {
            slot: node if node in self.nodes else self.volumes.services[service.name].homes[node].name
            for slot, node in self.noted_slots(service).items()
        }

    def uses(self, service: Service, known: Iterable[str]) -> List[Use]:
        """Returns the service's named volumes, also the `known` ones of slots that it lacks now.

        A name that depends on the node is left out.
        """
        found = []
        for mount in (
            one
            for one in lasting_mounts(service.spec["TaskTemplate"])
            if one["Type"] == "volume" and ".Node." not in one["Source"]
        ):
            name, kind = (
                self.source_of(service, mount, "", ANY_SLOT),
                at(mount, "VolumeOptions.DriverConfig.Options.type") or "",
            )
            is_local = (
                driver_of(mount) == "local" and not is_network_type(kind) and service.label(SHARED_LABEL) != "true"
            )
            if name.startswith(VENDOR_VOLUMES):
                continue
            if str(ANY_SLOT) not in name and "{{" not in name:
                found.append(Use(service, name, 0, is_local))
            elif service.replicated and "{{" not in name:
                matches = map(re.compile(re.escape(name).replace(str(ANY_SLOT), r"([1-9]\d{0,5})")).fullmatch, known)
                slots = {int(one.group(1)) for one in matches if one} | {task["Slot"] for task in service.current}
                found += [
                    Use(service, name.replace(str(ANY_SLOT), str(slot)), slot, is_local) for slot in sorted(slots)
                ]
        return found

    def mapped(self, service: Service) -> List[Tuple[Use, Volume]]:
        """Returns the volumes of the service's slots that have a home in the map.

        A service without tasks has all its slots.
        """
        if service.id not in self._mapped:
            volumes, slots = self.volumes.volumes, {
                task.get("Slot") for task in service.tasks if task["DesiredState"] != "remove"
            }
            uses = self.uses(service, volumes) if volumes and not service.runs_everywhere else []
            self._mapped[service.id] = [
                (use, volumes[use.volume])
                for use in uses
                if use.is_local
                and use.volume in volumes
                and volumes[use.volume].homes
                and (not use.slot or not slots or use.slot in slots)
            ]
        return self._mapped[service.id]

    def mapped_homes(self, service: Service) -> Dict[int, str]:
        """Returns the node with the data of each slot, as far as the map has it.

        Replicas that share a name take the homes that are free.
        """
        found: Dict[int, str] = {}
        running = {task["Slot"]: task["NodeID"] for task in service.healthy if service.replicated}
        slots = sorted({task.get("Slot", 0) for task in service.tasks if task["DesiredState"] != "remove"}) or [1]
        for use, volume in self.mapped(service):
            homes = sorted(node if node in self.nodes else home.name for node, home in volume.homes.items())
            if use.slot or is_job(service.raw):
                found = {**dict.fromkeys([use.slot] if use.slot else slots, homes[0]), **found}
                continue
            at_home = {slot: node for slot, node in running.items() if node in homes}
            free = zip(
                (slot for slot in slots if slot not in at_home),
                (node for node in homes if node not in at_home.values()),
            )
            found = {**dict(free), **at_home, **found}
        return found

    def given_up(self, service: Service) -> Set[str]:
        """Returns the nodes whose copy of the service's data its owner has given up."""
        noted = [self.volumes.services.get(service.name)] + [
            self.volumes.volumes.get(use.volume) for use in self.uses(service, ())
        ]
        return {node for one in noted if one for node in one.former if not service.on({node})}

    def has_lost(self, service: Service, node_id: str) -> bool:
        known = [volume for _use, volume in self.mapped(service)] + [
            self.volumes.services.get(service.name, Volume({}))
        ]
        return any(one.homes[node_id].lost for one in known if node_id in one.homes)

    def is_crowded(self, use: Use, homes: Set[str]) -> bool:
        """Returns True if guards would drive several tasks to one copy of the volume, unless their owner wants that."""
        if use.slot or use.has_copy_per_replica or tasks_at_once(use.service) < 2:
            return False
        is_wanted = has_own_pin(use.service.spec) and not at(use.service.spec, "TaskTemplate.Placement.MaxReplicas")
        return len(homes) > 1 or (bool(self.allowed(use.service) - homes) and not is_wanted)

    def unguarded(self, service: Service, volume: Volume) -> List[str]:
        """Returns the nodes on which a task could start without this volume's data.

        One that is paused or drained gets its guard first.
        """

        def takes_tasks(node: JsonObject) -> bool:
            is_closed = at(node, "Status.State") == "down" and at(node, "Spec.Availability") != "active"
            return not is_closed and UNGUARDED_LABEL not in labels_of(node)

        return [
            key
            for key, node in self.nodes.items()
            if key not in volume.homes
            and is_allowed_on(service, node)
            and (
                key in volume.blocked
                or ((volume.lacks_guard(key) or key not in self.volumes.nodes) and takes_tasks(node))
            )
        ]

    def is_guarded(self, service: Service) -> bool:
        """Returns True if guards keep each task with its data.

        One guarded volume of a slot does that for all its mounts.
        """
        if not self.mapped(service) or (service.label(CHANGE_LABEL) == "false" and not service.tries_again_soon):
            return False
        slots = {
            use.slot
            for use, volume in self.mapped(service)
            if not self.is_crowded(use, set(volume.homes)) and not self.unguarded(service, volume)
        }
        return 0 in slots or (bool(slots) and set(self.homes(service)) <= slots)

    def can_be_guarded(self, service: Service) -> bool:
        """Returns True if it is guarded once the nodes that lack a guard have got it."""
        volumes = {use.volume: volume._replace(missing=[]) for use, volume in self.mapped(service)}
        return bool(volumes) and self.with_map(
            self.volumes._replace(volumes=volumes, nodes=dict.fromkeys(self.nodes, 0))
        ).is_guarded(service)

    def data(self, service: Service) -> Dict[str, List[LocalMount]]:
        """Returns the service's local data by node, even if its owner lets it leave that."""
        if service.id not in self._data:
            found: Dict[str, Set[LocalMount]] = {}
            if lasting_mounts(service.spec["TaskTemplate"]):
                homes = (
                    list(self.homes(service).items())
                    if not service.runs_everywhere
                    else [(0, task.get("NodeID", "")) for task in service.current]
                )
                for slot, node_id in homes:
                    found.setdefault(node_id, set()).update(self.places(service, node_id, slot))
            self._data[service.id] = {node_id: sorted(places) for node_id, places in found.items() if places}
        return self._data[service.id]

    def stays(self, service: Service, nodes: Set[str]) -> bool:
        """Returns True if a task of the service must not leave one of these nodes."""
        return service.replicated and not self.may_leave(service) and bool(nodes & set(self.data(service)))

    def is_pinned(self, service: Service) -> bool:
        """Returns True if the definition lets no task start on another node than its own, by a pin or the owner's
        constraints. Replicas that share a name and start first may meet on one copy anyway.
        """
        pins, counts = list(filter(PIN.match, all_constraints(service.spec))), collections.Counter(
            self.homes(service).values()
        )
        others = (node for key, node in self.nodes.items() if key not in counts)
        if not has_own_pin(service.spec) and (
            not pins or any(all(satisfies(node, one) for one in pins) for node in others)
        ):
            return False
        if len(counts) < 2 or 0 < (at(service.spec, "TaskTemplate.Placement.MaxReplicas") or 0) <= max(counts.values()):
            return True
        may_meet = at(service.spec, "UpdateConfig.Order") == "start-first" and not has_data_per_slot(service)
        return may_meet or (has_own_pin(service.spec) and self.can_be_guarded(service))

    def is_tied(self, service: Service) -> bool:
        """Returns True if the owner's constraints leave the service one node at most."""
        return any(map(PIN.match, constraints_of(service))) and len(self.allowed(service)) < 2

    def heir(self, service: Service, node_id: str) -> str:
        """Returns the node that takes the place of a removed member: the service is tied to it, and it has data. Or "".

        Nothing tells that member's host name, so it cannot be matched by name with the machine that joins anew.
        """
        for node in self.allowed(service) if node_id not in self.nodes and self.is_tied(service) else ():
            if any(facts_of(self.seen(node, one.kind, one.source)).filled for one in self.places(service, node, 1)):
                return node
        return ""

    def companions(self, waiting: List[Service]) -> List[Service]:
        """Returns the unguarded services of the same stack that have data, and may fail while these wait.

        Swarm would restart them on any node.
        """
        if waiting and not self._loose:
            self._loose[""] = []
            for service in (
                one
                for one in self.services
                if self.stays(one, set(self.data(one))) and not self.is_pinned(one) and not self.is_guarded(one)
            ):
                self._loose.setdefault(service.label(STACK_LABEL), []).append(service)
        found = {
            one
            for other in waiting
            for one in self._loose.get(other.label(STACK_LABEL), [])
            if networks_of(one) & networks_of(other)
        }
        return sorted(found - set(waiting), key=lambda service: str(service.name))

    def source_of(self, service: Service, mount: JsonObject, node_id: str, slot: int) -> str:
        node = self.nodes.get(node_id) or {"ID": node_id}
        source = real_source(service, mount, node, slot, self.storage.get(node_id, {}))
        return str(os.path.normpath(source) if mount["Type"] == "bind" else source)

    def seen(self, node_id: str, kind: str, source: str) -> JsonObject:
        """Returns what the node has said about a volume or a path, or {}."""
        return dict(
            (self.storage.get(node_id, {}).get("binds" if kind == "bind" else "volumes") or {}).get(source) or {}
        )

    def places(self, service: Service, node_id: str, slot: int) -> List[LocalMount]:
        """Returns the mounts whose data a task of this slot would not find on another node."""
        mounts = lasting_mounts(service.spec["TaskTemplate"]) if service.label(SHARED_LABEL) != "true" else []
        return [
            place
            for place in (
                self._place(service, mount, node_id, self.source_of(service, mount, node_id, slot)) for mount in mounts
            )
            if place
        ]

    def _place(self, service: Service, mount: JsonObject, node_id: str, source: str) -> Optional[LocalMount]:
        kind, seen = mount["Type"], self.seen(node_id, mount["Type"], source)
        if kind == "cluster" or not seen.get(
            "data", kind != "bind" or not (SYSTEM_PATH.match(source) or source.endswith(".sock"))
        ):
            return None
        if mount.get("ReadOnly") and kind == "bind" and not any(is_within(source, folder) for folder in self._written):
            return None
        driver = driver_of(mount)
        declared = (
            is_network_type(at(mount, "VolumeOptions.DriverConfig.Options.type") or "")
            if driver == "local"
            else "local" not in driver
        )
        if not seen.get("share"):
            return None if declared and not seen else LocalMount(kind, source, bool(seen.get("empty")))
        others = sorted(
            key
            for key, node in self.nodes.items()
            if key != node_id and at(node, "Status.State") != "down" and is_allowed_on(service, node)
        )
        doubts = (self._doubt(other, mount, source, seen, declared) for other in others)
        return next((LocalMount(kind, source, False, doubt) for doubt in doubts if doubt), None)

    def _doubt(self, other: str, mount: JsonObject, source: str, here: JsonObject, declared: bool) -> str:
        """Returns why the other node may lack the shared files, or "". `declared` means that the engine mounts them by
        itself.
        """
        there = self.seen(other, mount["Type"], source)
        if declared and (not there or driver_of(mount) != "local"):
            return ""
        if other not in self.storage:
            return "not seen on " + self.name_of(other)
        path = source if mount["Type"] == "bind" else at(mount, "VolumeOptions.DriverConfig.Options.device") or ""
        share = there.get("share") if there else path and share_at(self.storage[other].get("shares") or {}, path)
        return "" if share == here["share"] else "not shared with " + self.name_of(other)

    def _writes_for_other_nodes(self, service: Service) -> bool:
        """A local folder may be exported or synchronised, so only a plain volume is known to be private."""

        def is_harmless(mount: JsonObject, task: JsonObject) -> bool:
            seen = self.seen(
                task["NodeID"], mount["Type"], self.source_of(service, mount, task["NodeID"], task.get("Slot", 0))
            )
            private = (
                not seen.get("share")
                and not seen.get("path")
                and driver_of(mount) == "local"
                and service.label(SHARED_LABEL) != "true"
            )
            return bool(seen) and (not seen["data"] or private)

        return not service.healthy or not all(
            is_harmless(mount, task) for mount in service.written_mounts() for task in service.healthy
        )
