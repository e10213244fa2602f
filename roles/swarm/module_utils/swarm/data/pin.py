"""Pins a service to its data, or starts it without that data on purpose. Neither deletes a copy. It runs on a manager.
"""

import collections
import copy
import re
import time

from typing import Any, Dict, List, Sequence, Set

from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_swarm import member
from ansible.module_utils.clusterctl_swarm_manager import entries_of
from ansible.module_utils.clusterctl_tasks import is_live, reason_of
from ansible.module_utils.swarm.base.nodes import TRIES, comes_true, is_open, labels_of
from ansible.module_utils.swarm.base.placement import at, lasting_mounts, listing, names_one_node, satisfies
from ansible.module_utils.swarm.base.service import DOWNTIME_LABEL, JsonObject, Service, hit_guard, is_job
from ansible.module_utils.swarm.data.move_record import moving_services
from ansible.module_utils.swarm.data.rule import DataRule, constraints_of, is_allowed_on
from ansible.module_utils.swarm.data.strays import strays, unused_copies
from ansible.module_utils.swarm.data.volume_map import Home, Volume, VolumeMap, change_map, with_homes
from ansible.module_utils.swarm.data.wait_rules import Homes, marked_nodes
from ansible.module_utils.swarm.data.waits import Waits

PIN_LABEL = "data."  # With the name of a service, it marks the nodes to which several replicas are pinned.
TAKEN_BACK_DAYS = 7  # Whoever names a node with an older copy has more likely mistaken the pin for a move.


def given_up_copy(rule: DataRule, node: str, volume: str) -> str:
    """Returns the name under which the guards have last set this volume aside there, or "". A move names its old copy
    differently.
    """
    names = [
        name
        for name, seen in (rule.storage.get(node, {}).get("volumes") or {}).items()
        if re.fullmatch(re.escape(volume) + r"\.old-\d{8}-\d{6}", name) and not seen["empty"]
    ]
    oldest = volume + time.strftime(".old-%Y%m%d-%H%M%S", time.gmtime(time.time() - TAKEN_BACK_DAYS * 86400))
    return max((name for name in names if name >= oldest), default="")


def has_copy(rule: DataRule, service: Service, node: str, slot: int) -> bool:
    """A node that does not answer may have one, and so may any node for a bind mount."""

    def is_there(kind: str, source: str) -> bool:
        seen = rule.seen(node, kind, source)
        return kind == "bind" or (
            bool(seen) and "guard" not in seen and (not seen["empty"] or bool(service.on({node})))
        )

    return node not in rule.storage or any(is_there(one.kind, one.source) for one in rule.places(service, node, slot))


def true_homes(rule: DataRule, service: Service) -> Homes:
    """Returns the node with the data of each slot, or fails if the owner has to say which copy counts."""
    homes, unused = rule.homes(service), unused_copies(rule)
    for stray in (one for one in strays(rule) if one.service is service):
        return {**homes, **rule.mapped_homes(service), stray.task["Slot"]: stray.home}
    if not homes:
        raise Problem("it is not known where %s has its data; name the node with --to" % service.name)
    others = {node for use in rule.uses(service, ()) for node in unused.get(use.volume, ())}
    if others and len(set(homes.values())) == 1:
        raise Problem(
            "%s has copies on %s; name the one that counts with --to"
            % (service.name, listing(sorted(map(rule.name_of, others | set(homes.values())))))
        )
    return homes


def constraint_for(rule: DataRule, node: str) -> str:
    name = rule.name_of(node)
    is_unique = sum(rule.name_of(one).lower() == name.lower() for one in rule.nodes) == 1
    return "node.hostname == " + name if is_unique else "node.id == " + node


def pinned_spec(service: Service, constraint: str, most: int, dropped: Sequence[str] = ()) -> JsonObject:
    """With start-first, the next update would run two tasks on the data. A drain is refused without the label."""
    spec = copy.deepcopy(service.spec)
    placement = spec["TaskTemplate"].setdefault("Placement", {})
    kept = [
        one for one in constraints_of(service) if not names_one_node(one) and one != constraint and one not in dropped
    ]
    placement.update({"Constraints": kept + [constraint]}, **({"MaxReplicas": most} if most else {}))
    if at(spec, "UpdateConfig.Order") == "start-first" and service.written_mounts():
        spec["UpdateConfig"]["Order"] = "stop-first"
    return dict(spec, Labels={DOWNTIME_LABEL: "true", **(spec.get("Labels") or {})})


class Pin:
    """`params` are those of the module swarm_guards. The guards are renewed before, between and after its steps.

    The pin replaces the constraints that name one node, and the `dropped` ones.
    """

    def __init__(self, engine: Any, params: JsonObject, dropped: Sequence[str] = ()) -> None:
        self.engine, self.params, self.name, self.dropped = engine, params, params["service"], dropped
        self.changes: List[str] = []
        self.waits = Waits(engine, self.changes, params["storage"])
        self.rule = DataRule([], [])

    def read(self) -> Service:
        self.rule = self.waits.read()
        for service in (one for one in self.rule.services + self.rule.jobs if one.name == self.name):
            return service
        if any(one["Spec"]["Name"] == self.name for one in self.engine.get("/services", timeout=60)):
            raise Problem("%s has no named volume and no bind mount, so it has no data on a node" % self.name)
        raise Problem("the swarm has no service %s; clusterctl workload ls lists them" % self.name, "no_such_workload")

    def chosen_node(self, service: Service) -> str:
        for wanted in self.params["to"]:
            found = entries_of(wanted, list(map(member, self.rule.nodes.values())))
            if not found:
                raise Problem("%s is no member of the swarm; name another node" % wanted["name"])
            if len(set(self.rule.homes(service).values())) > 1:
                raise Problem("%s has replicas on several nodes; leave out --to" % self.name)
            return str(found[0]["id"])
        return ""

    def require_allowed(self, service: Service, nodes: Set[str]) -> None:
        for node in sorted(nodes):
            if node not in self.rule.nodes:
                raise Problem(
                    "%s has its data on %s, which has left the swarm; commission that machine again with "
                    "--keep-existing, or run clusterctl workload start-empty %s" % (self.name, node, self.name)
                )
            for one in (one for one in constraints_of(service) if one not in self.dropped):
                if (
                    not names_one_node(one)
                    and PIN_LABEL + self.name not in one
                    and not satisfies(self.rule.nodes[node], one)
                ):
                    raise Problem(
                        "%s does not meet the constraint %s of %s; change that first"
                        % (self.rule.name_of(node), one, self.name)
                    )

    def find_given_up(self) -> JsonObject:
        """Returns the `copies` that the chosen node has to take back, by the name of each volume that is only a guard
        there.

        It pauses that node, so that no task starts there between the removal of a guard and the return of the copy.
        """
        service = self.read()
        node = (
            "" if service.runs_everywhere or service.id in moving_services(self.engine) else self.chosen_node(service)
        )
        names = [
            use.volume
            for use in self.rule.uses(service, ())
            if node and "guard" in self.rule.seen(node, "volume", use.volume)
        ]
        copies = {
            name: name if self.rule.seen(node, "volume", name).get("copied") else given_up_copy(self.rule, node, name)
            for name in names
        }
        if not copies or not all(copies.values()):
            return {"copies": {}}
        self.require_allowed(service, {node})
        self.waits.nodes.pause_if_harmless({node})
        return {"copies": copies}

    def choose(self) -> JsonObject:
        """Refuses, or notes in the map which copies count. Returns the `homes` to which the service is to be pinned."""
        service = self.read()
        if service.runs_everywhere:
            raise Problem("%s is a global service, so each of its tasks stays on its node anyway" % self.name)
        if service.id in moving_services(self.engine):
            raise Problem("the data of %s is being moved; finish that first with clusterctl workload move" % self.name)
        node = self.chosen_node(service)
        homes = dict.fromkeys(self.rule.homes(service) or [1], node) if node else {}
        if self.params["empty"]:
            self.give_up(service, homes)
        else:
            homes = homes or true_homes(self.rule, service)
            self.require_pinnable(service, homes)
            self.note_homes(service, homes)
        return {"homes": {str(slot): one for slot, one in homes.items()}}

    def require_pinnable(self, service: Service, homes: Homes) -> None:
        self.require_allowed(service, set(homes.values()))
        if len(set(collections.Counter(homes.values()).values())) > 1:
            raise Problem(
                "no constraint holds the replicas of %s, which are spread unevenly; make a service of each" % self.name
            )
        for slot, node in sorted(homes.items()):
            if not has_copy(self.rule, service, node, slot):
                raise Problem(
                    "{0} has no data of {1}; to copy the data there, run clusterctl workload move {1} --to {0}, or "
                    "to start without it, clusterctl workload start-empty {1} --to {0}".format(
                        self.rule.name_of(node), self.name
                    )
                )

    def note_homes(self, service: Service, homes: Homes) -> None:
        """All other copies are given up, so the next order renames them."""

        def noted(name: str, slot: int, old: Volume) -> Volume:
            nodes = {node for one, node in homes.items() if slot in (0, one)}
            others = {node for node in self.rule.storage if not self.rule.seen(node, "volume", name).get("empty", True)}
            new = with_homes(old, {node: Home(self.rule.name_of(node)) for node in nodes}, True)
            return new._replace(
                former=sorted({*new.former, *others} - nodes), users=sorted({*old.users, self.name}), led=0
            )

        uses = [
            use
            for use in self.rule.uses(service, self.rule.volumes.volumes)
            if use.is_local and use.slot in (0, *homes)
        ]
        change_map(
            self.engine,
            lambda old: old._replace(
                exists=True,
                volumes={
                    **old.volumes,
                    **{
                        use.volume: noted(use.volume, use.slot, old.volumes.get(use.volume, Volume({}))) for use in uses
                    },
                },
            ),
        )

    def give_up(self, service: Service, homes: Homes) -> None:
        """Gives up the copies that no task can reach or has left. A slot that runs on its data keeps it."""
        rule, left = self.rule, {one.home for one in strays(self.rule) if one.service is service}

        def is_given_up(node: str) -> bool:
            is_unreachable = not is_open(rule.nodes.get(node)) and not service.on({node})
            return is_unreachable or rule.has_lost(service, node) or node in left

        known = {
            *rule.homes(service).values(),
            *(node for _use, one in rule.mapped(service) for node in one.homes),
            *left,
        }
        gone = set(filter(is_given_up, known))
        if not gone:
            raise Problem(
                "%s has its data on %s, which is in service; to start over, remove its volume there while it has no"
                " task" % (self.name, listing(sorted(map(rule.name_of, known))) or "no node")
            )
        self.require_allowed(service, set(homes.values()))
        free = [
            node
            for key, node in rule.nodes.items()
            if is_open(node) and (key in homes.values() if homes else is_allowed_on(service, node))
        ]
        if not free:
            raise Problem("no node in service may run %s; name one with --to" % self.name)

        def change(old: VolumeMap) -> VolumeMap:
            volumes = dict(old.volumes)
            for use in (one for one in rule.uses(service, volumes) if one.volume in volumes):
                volume = volumes[use.volume]
                kept = {node: home for node, home in volume.homes.items() if node not in gone}
                volume = with_homes(volume, kept, True)
                volumes[use.volume] = volume._replace(former=sorted({*volume.former, *left} - set(kept)))
            return old._replace(volumes=volumes)

        change_map(self.engine, change)

    def pin(self) -> JsonObject:
        """Writes the constraint for the `homes`, ends a wait, and waits until the tasks run wherever they can."""
        homes = {int(slot): node for slot, node in self.params["homes"].items()}
        self.waits.nodes.unpause(set(homes.values()))
        return {"notices": self.place(homes) + self.await_tasks(set(homes.values()))}

    def place(self, homes: Homes) -> List[JsonObject]:
        service, notices = self.read(), []
        if homes and is_job(service.raw):
            line = constraint_for(self.rule, min(homes.values()))
            notices.append(
                {
                    "code": "not_pinned",
                    "message": "%s is not changed, because any change would run the job again" % self.name,
                    "hint": "before its next run, give it the constraint " + line,
                }
            )
        elif homes:
            notices += self.write_pin(service, collections.Counter(homes.values()))
        if service.wait:
            self.waits.release(service)
        self.waits.remove_labels(self.name, marked_nodes(self.engine.get("/nodes", timeout=20)).get(self.name, []))
        return notices

    def write_pin(self, service: Service, counts: Dict[str, int]) -> List[JsonObject]:
        label, most = PIN_LABEL + self.name, min(counts.values()) if len(counts) > 1 else 0
        constraint = "node.labels.%s == true" % label if most else constraint_for(self.rule, min(counts))
        for node in sorted(self.rule.nodes, key=lambda one: one not in counts) if most else []:
            if (node in counts) != (label in labels_of(self.rule.nodes[node])):
                self.waits.nodes.require_changeable(node)
                self.waits.nodes.edit(node, {label: "true" if node in counts else None})
        self.waits.use_newest_api()
        for _try in range(TRIES):
            fresh = Service(self.engine.get("/services/" + service.id), [], set())
            spec = pinned_spec(fresh, constraint, most, self.dropped)
            if spec == fresh.raw["Spec"] or self.waits.write(fresh.raw, spec):
                break
        else:
            raise Problem("the service %s keeps changing; repeat the command when its deploy has ended" % self.name)
        self.changes.append("pinned the service " + self.name)
        lines = 'labels: {%s: "true"} and placement: {constraints: [%s]%s}' % (
            DOWNTIME_LABEL,
            constraint,
            ", max_replicas_per_node: %d" % most if most else "",
        )
        return [
            {
                "code": "pinned",
                "hint": "so that its next deploy keeps that, add this under deploy in its stack file: " + lines,
                "message": "%s is pinned to %s" % (self.name, listing(sorted(map(self.rule.name_of, counts)))),
            }
        ]

    def await_tasks(self, homes: Set[str]) -> List[JsonObject]:
        began = time.time()

        def lacking() -> bool:
            """The old tasks have to end, or their copy could not be renamed."""
            service = self.read()
            is_elsewhere = homes and any(
                is_live(task)
                and task.get("NodeID") in self.rule.storage
                and task["NodeID"] not in homes
                and task["DesiredState"] != "ready"
                for task in service.tasks
            )
            away = [node for node in homes if not is_open(self.rule.nodes.get(node))]
            is_due = (
                service.replicated and not away and not service.is_periodic and service.missing() and service.current
            )
            return bool(is_elsewhere or is_due)

        service = self.read()
        if any(slot and hit_guard(slot[-1]) for slot in service.dead_slots()) and not homes:
            self.waits.force_update(service)
        if not comes_true(lambda: not lacking(), self.params["wait"], 0.5):
            tasks = [task for task in self.read().tasks if reason_of(task) and task["Status"].get("Err")]
            raise Problem(
                "%s does not run after %d s (%s); clusterctl workload ps %s shows its tasks"
                % (self.name, time.time() - began, reason_of(tasks[-1]) if tasks else "it is still starting", self.name)
            )
        away = sorted(self.rule.name_of(node) for node in homes if not is_open(self.rule.nodes.get(node)))
        if self.params["empty"] and lasting_mounts(service.spec["TaskTemplate"]):
            nodes = listing(sorted({self.rule.name_of(task["NodeID"]) for task in self.read().healthy}))
            names = {use.volume for use in self.rule.uses(self.read(), ())}
            others = [
                one.name
                for one in self.rule.services
                if one.name != self.name and names & {use.volume for use in self.rule.uses(one, ())}
            ]
            return [
                {
                    "code": "started_empty",
                    "hint": "its former copy is renamed when that node answers, and is never deleted",
                    "message": "%s %s without its former data%s"
                    % (
                        self.name,
                        "runs on " + nodes if nodes else "will start",
                        ", which it shared with " + listing(others) if others else "",
                    ),
                }
            ]
        return (
            [{"code": "data_stays", "message": "%s is down until %s returns" % (self.name, listing(away)), "hint": ""}]
            if away
            else []
        )
