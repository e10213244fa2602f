"""The steps on a manager that come before and after the moves from a node."""

import os
import time

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_before import Before
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_swarm import member
from ansible.module_utils.clusterctl_swarm_manager import entries_of
from ansible.module_utils.swarm.base.anonymous import require_none
from ansible.module_utils.swarm.base.kept_labels import keep_labels
from ansible.module_utils.swarm.base.nodes import labels_of, overbooked_nodes
from ansible.module_utils.swarm.base.pin import FILE
from ansible.module_utils.swarm.base.placement import at, host_ports, lasting_mounts, listing
from ansible.module_utils.swarm.base.service import MOVE_LABEL, JsonObject, Service, idle_nodes, jobs_of, services_of
from ansible.module_utils.swarm.copying.move_labels import (
    Labels,
    hand_over,
    held_back,
    labels_of_others,
    needed_labels,
    with_labels,
)
from ansible.module_utils.swarm.copying.move_plan import (
    asks_to_move,
    group_of,
    left_behind,
    named_volumes,
    new_pins,
    places_on,
    refused_targets,
    seeds_of,
    shape_of,
    why_it_waits,
    why_not_moved,
    why_not_there,
    why_not_there_unchanged,
)
from ansible.module_utils.swarm.data.claims import Claims
from ansible.module_utils.swarm.data.move_record import COPYING, Move, recorded_moves, seed_on
from ansible.module_utils.swarm.data.pin_rule import pinned_by, runs_when_changed
from ansible.module_utils.swarm.data.mounts import consent_for
from ansible.module_utils.swarm.data.reconcile import Pins
from ansible.module_utils.swarm.data.rule import DataRule
from ansible.module_utils.swarm.data.record import Source, read_record

NEWCOMER = "newcomer"  # the id of a target that has yet to join
MOST_CANDIDATES = 8  # So many targets are asked for their room if the source comes back.


def ids_by_name(members: List[JsonObject], nodes: List[JsonObject]) -> Dict[str, str]:
    """Of several entries of a member, the one that is ready counts."""
    listed = sorted(map(member, nodes), key=lambda entry: bool(entry["state"] == "ready"))
    return {wanted["name"]: entry["id"] for wanted in members for entry in entries_of(wanted, listed)}


class Choice:
    """`module.params` are those of the module swarm_move."""

    def __init__(self, engine: Any, module: Any) -> None:
        self.engine, self.params = engine, module.params
        self.changes: List[str] = []
        self.targets: Dict[str, str] = {}  # the id of each possible target, by its name
        self.heir = ""  # the id of the target that replaces the source
        self.labels: Labels = {}  # those that it has yet to get

    def unsettled(self) -> JsonObject:
        """A move between other nodes may belong to a job that is running, until only the tidying up is left of it."""
        own, others = ({one["name"] for one in self.params[key]} for key in ("members", "to"))
        return {
            "moves": [
                move
                for move in recorded_moves(self.engine)
                if own & {move["source"]["name"], move["target"]["name"]}
                or others & {move[side]["name"] for side in move.get("left", [])}
            ]
        }

    def read(self, listed: List[JsonObject]) -> DataRule:
        nodes = self.engine.get("/nodes", timeout=20)
        has_work = self.params["services"] or any(lasting_mounts(one["Spec"]["TaskTemplate"]) for one in listed)
        has_work = has_work or any(seen.get("anonymous") for seen in self.params["storage"].values())
        tasks = self.engine.get("/tasks", timeout=60) if has_work else []
        return DataRule(
            nodes,
            services_of(listed, tasks, idle_nodes(nodes)),
            self.params["storage"],
            self.params["leave_data"],
            jobs_of(listed, tasks),
            read_record(self.engine),
        )

    def find_targets(self, rule: DataRule, source: str) -> None:
        """From here on, `rule` has a replacement as it will be after the move.

        One that has yet to join counts as a twin of the source.
        """
        if self.params["joins"] and source:
            old, name = rule.nodes[source], self.params["to"][0]["name"]
            rule.nodes[NEWCOMER] = dict(
                old,
                ID=NEWCOMER,
                Description=dict(old["Description"], Hostname=name),
                Status={"State": "ready"},
                Spec=dict(old["Spec"], Availability="active"),
            )
            if source in rule.storage:  # Only its commission can show which shares it lacks.
                rule.storage[NEWCOMER] = rule.storage[source]
            self.targets = {name: NEWCOMER}
            return
        self.targets = {
            host: key
            for host, key in ids_by_name(self.params["to"], list(rule.nodes.values())).items()
            if key != source
        }
        for key in (one for one in self.targets.values() if source and held_back(rule.nodes[one]).source == source):
            node = rule.nodes[key]
            self.heir, self.labels = key, {
                name: value for name, value in held_back(node).labels.items() if name not in labels_of(node)
            }
            rule.nodes[key] = with_labels(node, self.labels)

    def plan(self) -> JsonObject:
        """Returns the moves and the volumes to keep, or a `refusal`. Without `move_data` there are no moves."""
        if self.params["preview"] and self.unsettled()["moves"]:
            return {"unknown": "a move that broke off has to end first"}
        listed = self.engine.get("/services", timeout=60)
        rule, name = self.read(listed), self.params["members"][0]["name"]
        source = ids_by_name(self.params["members"], list(rule.nodes.values())).get(name, "")
        self.find_targets(rule, source)
        if self.params["returns"]:
            return self.plan_for_return(rule, source)
        moves: List[Move] = []
        try:
            for service in self.named(rule, source) if self.params["services"] else self.leaving(rule, source):
                if not any(one["id"] == service.id for move in moves for one in move["services"]):
                    moves.append(self.move_of(rule, group_of(rule, service, source, self.labels), source))
        except Problem as problem:
            return {"refusal": str(problem)}
        return {
            "moves": moves,
            "keep": named_volumes(listed, self.params["volumes"], self.params["leave_data"]),
            **(
                {"heir_waits": True}
                if source and any(held_back(node).source == source for node in rule.nodes.values())
                else {}
            ),
        }

    def plan_for_return(self, rule: DataRule, source: str) -> JsonObject:
        """The source comes back, so a service that cannot move only gets one of the `notices`."""
        moves, notices, seen = [], [], set()
        for service in rule.services:
            if service.id in seen or not asks_to_move(service, self.params["move_data"]):
                continue
            group = group_of(rule, service, source) if rule.stays(service, {source}) else []
            seen |= {one.id for one in group}
            try:
                why = why_it_waits(rule, group, source, self.params["copy_binds"])
                if why:
                    name = self.params["members"][0]["name"]
                    raise Problem("%s cannot be moved from %s, because %s" % (service.name, name, why))
                moves += [self.move_of(rule, group, source)] if group else []
            except Problem as problem:
                notices.append({"code": "not_moved", "message": str(problem), "hint": ""})
        if self.params["ahead"]:
            return {"moves": [dict(move, ahead=True) for move in moves if "seeds" not in move]}
        return {"moves": moves, "notices": notices}

    def note_seed(self) -> JsonObject:
        """The claims name the seed of a copy ahead before it exists, so that a break leaves none unknown."""
        move, pins = self.params["move"], Pins(self.engine, self.changes)
        keys = [(place["source"], move["source"]["id"]) for place in move["places"]]

        def note(claims: Claims) -> None:
            if any(claims.seed_of(key) or not claims.get(key) for key in keys):
                raise Problem("the claims of %s have changed meanwhile" % move["title"])
            for key in keys:
                claims.note_seed(key, seed_on(move, "target", int(time.time())))

        pins.decide(pins.read(), note)
        return {}

    def named(self, rule: DataRule, source: str) -> List[Service]:
        """Leaves out a service that an earlier run has moved already."""
        targets, found = set(self.targets.values()), []
        for name in self.params["services"]:
            service = next((one for one in rule.services + rule.jobs if one.name == name), None)
            if not service:
                raise Problem("%s cannot be moved, because the swarm has no such service" % name)
            homes = set(rule.homes(service).values())
            if source and (source in homes or service.runs_everywhere or places_on(rule, service, source)):
                found.append(service)
            elif not homes or not homes <= targets:
                raise Problem(
                    "%s cannot be moved, because it has neither a task nor data on %s; name its node with --from%s"
                    % (
                        name,
                        self.params["members"][0]["name"],
                        " (%s)" % listing(sorted(map(rule.name_of, homes))) if homes else "",
                    )
                )
        return found

    def leaving(self, rule: DataRule, source: str) -> List[Service]:
        """Returns the services whose data has to go along. No task starts anywhere when the swarm ends with the job."""
        if not source or (self.params["last"] and not Before().has_operators_swarm()):
            return []
        require_none(rule.storage, rule.services, {source}, rule.leave_data, rule.name_of)
        staying = left_behind(rule, source)
        if staying and not self.params["move_data"]:
            places = listing([str(place) for place in places_on(rule, staying[0], source)])
            others = ", and so would " + listing([one.name for one in staying[1:]]) if staying[1:] else ""
            raise Problem(
                "%s would be left without its data on %s (%s)%s; pass --move-data, or %s"
                % (staying[0].name, self.params["members"][0]["name"], places, others, consent_for(staying[0]))
            )
        return staying

    def move_of(self, rule: DataRule, group: List[Service], source: str) -> Move:
        name, title = self.params["members"][0]["name"], listing([service.name for service in group])
        busy = {
            one["id"]: move for move in recorded_moves(self.engine) if "left" not in move for one in move["services"]
        }
        for service in group:
            obstacle = why_not_moved(rule, service, source, self.params["copy_binds"])
            if service.id in busy:
                obstacle = {
                    "why": "its move to %s has not ended" % busy[service.id]["target"]["name"],
                    "cure": "repeat that move when both nodes answer",
                }
            if obstacle:
                raise Problem(
                    "%s cannot be moved from %s, because %s; %s"
                    % (service.name, name, obstacle["why"], obstacle["cure"])
                )
        overbooked = {
            key: (
                "a new label there would stop tasks, because swarm still counts what the finished job %s has reserved;"
                " run docker service rm %s" % (listing(jobs), " ".join(jobs))
            )
            for key, jobs in overbooked_nodes(self.engine).items()
            if at(rule.nodes.get(key), "Spec.Availability") == "active"
        }
        if source in overbooked:
            raise Problem("%s cannot be moved from %s: %s" % (title, name, overbooked[source]))
        returns, seeds = self.params["returns"], seeds_of(rule, group, source)
        why_not = why_not_there_unchanged if returns else why_not_there
        reasons = {host: overbooked.get(key) or why_not(rule, group, source, key) for host, key in self.targets.items()}
        if all(reasons.values()):
            raise Problem("%s cannot be moved %s" % (title, refused_targets(reasons)))
        seeded = {seed["node"] for seed in seeds.values()}
        others = [one for one in rule.services if returns and one.replicated]
        ranks = {
            host: [
                host not in self.params["first"],
                key not in seeded,
                returns and at(rule.nodes[key], "Spec.Role") == "manager",
                sum(key in rule.data(one) for one in others),
            ]
            for host, key in self.targets.items()
        }
        hosts = sorted((host for host in self.targets if not reasons[host]), key=lambda host: (ranks[host], host))
        places = sorted({(place.kind, place.source) for service in group for place in places_on(rule, service, source)})
        binds = {
            mount["Source"]
            for service in group
            for mount in lasting_mounts(service.spec["TaskTemplate"])
            if mount["Type"] == "bind"
        }
        return {
            "v": 1,
            "id": new_id(),
            "phase": COPYING,
            "title": title,
            "source": {"id": source, "name": name},
            "removes": not self.params["services"] and not returns,
            **({"returns": True} if returns else {}),
            **({"seeds": seeds} if seeds else {}),
            **({"leaves_seed": True} if returns or (self.params["services"] and has_move_label(group)) else {}),
            "places": [{"kind": kind, "source": path} for kind, path in places],
            "needs": sorted(path for path in binds if "{{" not in path),
            "ports": sorted({port for service in group if service.on({source}) for port in host_ports(service.raw)}),
            "services": [entry_of(rule, service, source) for service in group],
            "guarded": [path for kind, path in places if rule.record.sources.get(path, Source()).guarded],
            "candidates": [
                {
                    "host": host,
                    "id": self.targets[host],
                    "rank": ranks[host],
                    "pins": {one.id: new_pins(rule, one, source, self.targets[host]) for one in group},
                    **(self.labels_with(rule, group, source) if self.targets[host] == self.heir else {}),
                }
                for host in hosts[: MOST_CANDIDATES if returns else None]
            ],
        }

    def labels_with(self, rule: DataRule, group: List[Service], source: str) -> JsonObject:
        """Returns the labels that go over with this data.

        The source keeps those without which swarm would stop another task there.
        """
        labels = {
            key: value for key, value in self.labels.items() if any(key in needed_labels(service) for service in group)
        }
        needed = {key for one in rule.services if one not in group and one.on({source}) for key in needed_labels(one)}
        return {"labels": labels, "labels_stay": sorted(set(labels) & needed)}

    def hand_over(self) -> JsonObject:
        """No service has data on the sources any more, so their replacements get the remaining labels."""
        sources = set(ids_by_name(self.params["members"], self.engine.get("/nodes", timeout=20)).values())
        self.changes += [
            "gave the member %s the labels of the node that it replaces" % key
            for key in hand_over(self.engine, sources)
        ]
        return {}

    def keep_for_successor(self) -> JsonObject:
        """A dead member is removed before its replacement joins, so the swarm keeps the labels that others have set."""
        nodes, successor = {node["ID"]: node for node in self.engine.get("/nodes", timeout=20)}, self.params[
            "successor"
        ]
        for key in ids_by_name(self.params["members"], list(nodes.values())).values():
            keep_labels(self.engine, {successor["name"]: labels_of_others(nodes[key], successor["given"])})
        return {}


def new_id() -> str:
    """It has a letter, because an old copy whose name ends with a time of day can be taken back (base/storage.py)."""
    return time.strftime("%Y%m%d-") + "abcdef"[os.urandom(1)[0] % 6] + os.urandom(3).hex()[1:]


def has_move_label(group: List[Service]) -> bool:
    return any(service.label(MOVE_LABEL) == "true" for service in group)


def entry_of(rule: DataRule, service: Service, source: str) -> JsonObject:
    """A service without tasks gets a home too, in case somebody scales it up meanwhile."""
    return {
        "id": service.id,
        "name": service.name,
        "image": at(service.spec, "TaskTemplate.ContainerSpec.Image"),
        "shape": shape_of(service),
        "homes": {str(slot): node for slot, node in rule.homes(service).items()} or {"1": source},
        "idle": not service.current,
        "rests": runs_when_changed(service),
        "places": [place.source for place in places_on(rule, service, source)],
        "pinned": pinned_by(rule, service) == FILE,
        "anonymous": rule.storage.get(source, {}).get("anonymous", {}).get(service.name, []),
    }
