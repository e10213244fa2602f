"""The steps on a manager that come before a move, and change nothing."""

import os
import time

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_before import Before
from ansible.module_utils.clusterctl_placement import at, lasting_mounts, listing
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_swarm import member
from ansible.module_utils.clusterctl_swarm_manager import entries_of
from ansible.module_utils.swarm_mounts import Rule, consent_for
from ansible.module_utils.swarm_move_plan import group_of, named_volumes, new_pins, places_on, shape_of, why_not_moved, why_not_there
from ansible.module_utils.swarm_move_record import COPYING, Move, recorded_moves
from ansible.module_utils.swarm_service import Item, Service, idle_nodes, services_of


def ids_by_name(members: List[Item], nodes: List[Item]) -> Dict[str, str]:
    """Of several entries of a member, the one that is ready counts."""
    listed = sorted(map(member, nodes), key=lambda entry: bool(entry["state"] == "ready"))
    return {wanted["name"]: entry["id"] for wanted in members for entry in entries_of(wanted, listed)}


class Choice:
    """`module.params` are those of the module swarm_move."""

    def __init__(self, engine: Any, module: Any) -> None:
        self.engine, self.params = engine, module.params
        self.changes: List[str] = []

    def unsettled(self) -> Item:
        """A move between other nodes may belong to a job that is running, until only the tidying up is left of it."""
        own, others = ({one["name"] for one in self.params[key]} for key in ("members", "to"))
        return {"moves": [move for move in recorded_moves(self.engine) if own & {move["source"]["name"], move["target"]["name"]}
                          or others & {move[side]["name"] for side in move.get("left", [])}]}

    def read(self, listed: List[Item]) -> Rule:
        nodes = self.engine.get("/nodes", timeout=20)
        has_work = self.params["services"] or any(lasting_mounts(one["Spec"]["TaskTemplate"]) for one in listed)
        tasks = self.engine.get("/tasks", timeout=60) if has_work else []
        return Rule(nodes, services_of(listed, tasks, idle_nodes(nodes)), self.params["storage"], self.params["leave_data"])

    def plan(self) -> Item:
        """Returns the moves and the volumes to keep, or a `refusal`. Without `move_data` there are no moves."""
        listed = self.engine.get("/services", timeout=60)
        rule, name = self.read(listed), self.params["members"][0]["name"]
        source = ids_by_name(self.params["members"], list(rule.nodes.values())).get(name, "")
        moves: List[Move] = []
        try:
            for service in self.named(rule, source) if self.params["services"] else self.leaving(rule, source):
                if not any(one["id"] == service.id for move in moves for one in move["services"]):
                    moves.append(self.move_of(rule, group_of(rule, service, source), source))
        except Problem as problem:
            return {"refusal": str(problem)}
        return {"moves": moves, "keep": named_volumes(listed, self.params["volumes"], self.params["leave_data"])}

    def named(self, rule: Rule, source: str) -> List[Service]:
        """Leaves out a service that an earlier run has moved already."""
        targets, found = set(ids_by_name(self.params["to"], list(rule.nodes.values())).values()), []
        for name in self.params["services"]:
            service = next((one for one in rule.services if one.name == name), None)
            if not service:
                raise Problem("%s cannot be moved, because the swarm has no such service" % name)
            homes = set(rule.homes(service).values())
            if source and (source in homes or not service.replicated or places_on(rule, service, source)):
                found.append(service)
            elif not homes or not homes <= targets:
                raise Problem("%s cannot be moved, because it has neither a task nor data on %s; name its node with --from%s"
                              % (name, self.params["members"][0]["name"], " (%s)" % listing(sorted(map(rule.name_of, homes))) if homes else ""))
        return found

    def leaving(self, rule: Rule, source: str) -> List[Service]:
        """Returns the services whose data has to go along. No task starts anywhere when the swarm ends with the job."""
        if not source or (self.params["last"] and not Before().has_operators_swarm()):
            return []
        staying = [service for service in rule.services if rule.stays(service, {source})]
        if staying and not self.params["move_data"]:
            places = listing([str(place) for place in places_on(rule, staying[0], source)])
            others = ", and so would " + listing([one.name for one in staying[1:]]) if staying[1:] else ""
            raise Problem("%s would be left without its data on %s (%s)%s; pass --move-data, or %s"
                          % (staying[0].name, self.params["members"][0]["name"], places, others, consent_for(staying[0])))
        idle = [one for one in rule.services if self.params["move_data"] and not rule.may_leave(one) and not rule.homes(one) and places_on(rule, one, source)]
        return staying + [one for one in idle if not why_not_moved(rule, one, source, self.params["copy_binds"])]

    def move_of(self, rule: Rule, group: List[Service], source: str) -> Move:
        name, title = self.params["members"][0]["name"], listing([service.name for service in group])
        busy = {one["id"]: move for move in recorded_moves(self.engine) if "left" not in move for one in move["services"]}
        for service in group:
            obstacle = why_not_moved(rule, service, source, self.params["copy_binds"])
            if service.id in busy:
                obstacle = {"why": "its move to %s has not ended" % busy[service.id]["target"]["name"], "cure": "repeat that move when both nodes answer"}
            if obstacle:
                raise Problem("%s cannot be moved from %s, because %s; %s" % (service.name, name, obstacle["why"], obstacle["cure"]))
        targets = {host: key for host, key in ids_by_name(self.params["to"], list(rule.nodes.values())).items() if key != source}
        reasons = {host: why_not_there(rule, group, source, key) for host, key in targets.items()}
        if all(reasons.values()):
            raise Problem("%s cannot be moved %s" % (title, "; ".join("to %s: %s" % pair for pair in sorted(reasons.items())[:3]) or "to any other member"))
        places = sorted({(place.kind, place.source) for service in group for place in places_on(rule, service, source)})
        binds = {mount["Source"] for service in group for mount in lasting_mounts(service.spec["TaskTemplate"]) if mount["Type"] == "bind"}
        return {"v": 1, "id": time.strftime("%Y%m%d-") + os.urandom(3).hex(), "phase": COPYING, "title": title, "source": {"id": source, "name": name},
                "removes": not self.params["services"], "places": [{"kind": kind, "source": path} for kind, path in places],
                "needs": sorted(path for path in binds if "{{" not in path), "services": [entry_of(rule, service, source) for service in group],
                "candidates": [{"host": host, "id": key, "pins": {one.id: new_pins(rule, one, source, key) for one in group}}
                               for host, key in sorted(targets.items()) if not reasons[host]]}


def entry_of(rule: Rule, service: Service, source: str) -> Item:
    """A service without tasks gets a home too, in case somebody scales it up meanwhile."""
    return {"id": service.id, "name": service.name, "image": at(service.spec, "TaskTemplate.ContainerSpec.Image"), "shape": shape_of(service),
            "homes": {str(slot): node for slot, node in rule.homes(service).items()} or {"1": source}, "idle": not service.current,
            "anonymous": rule.storage.get(source, {}).get("anonymous", {}).get(service.name, [])}
