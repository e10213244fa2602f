"""Spreads the replicas of a swarm in rounds. In each, a service moves at most as many tasks as its limit allows."""

import collections
import itertools

from typing import Dict, List, Optional, Set, Tuple

from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.clusterctl_tasks import in_one_line
from ansible.module_utils.swarm.base.anonymous import at_stake, obstacle
from ansible.module_utils.swarm.base.placement import at, listing
from ansible.module_utils.swarm.base.records import Round
from ansible.module_utils.swarm.base.service import JsonObject, Service, idle_nodes, services_of
from ansible.module_utils.swarm.base.temporary_changes import has_had_its_effect, kept_off, scaled
from ansible.module_utils.swarm.drain.spread import SCALE, Move, Spread
from ansible.module_utils.swarm.drain.stepper import Mover, lines_about_missing
from ansible.module_utils.swarm.drain.ways import CHANGE, room_of

START_PATIENCE = 60  # Tasks that have waited for their node get so many seconds to start.


def places_of(service: Service) -> List[str]:
    return sorted(task["NodeID"] for task in service.healthy)


def counted(number: int) -> str:
    return "1 task" if number == 1 else "%d tasks" % number


class Rebalance(Mover):
    def rebalance(self) -> JsonObject:
        result = self.work()
        moved = ["%s of %s" % (counted(number), name) for name, number in sorted(self.state.get("moved", {}).items())]
        if result.get("done"):
            result["notices"] = (
                [{"code": "rebalanced", "message": "the rebalance has moved " + listing(moved), "hint": ""}]
                if moved
                else []
            )
        return result

    def undo(self) -> JsonObject:
        if not self.check:
            self.wait_for("a leader of the swarm", self.nodes)
            self.changer.undo_all()
            self.changer.settle()
        return {"state": self.state, "done": True}

    def predict(self) -> JsonObject:
        try:
            nodes = self.nodes()
            moves, findings = self.plan(nodes, set(self.hosts(nodes)))
        except EngineError as error:
            return {"prediction": {"v": 1, "error": str(error)}}
        names = {node["ID"]: at(node, "Description.Hostname") for node in nodes}
        counts = collections.Counter((move.service.name, names[move.task["NodeID"]], names[move.to]) for move in moves)
        told = [
            {"code": "move", "message": "%s of %s from %s to %s" % (counted(number), *key)}
            for key, number in sorted(counts.items())
        ]
        losing = sorted(
            {
                move.service.name
                for move in moves
                if move.way in (CHANGE, SCALE) and move.service.loses_rollback_unasked()
            }
        )
        if losing:
            told.append(
                {
                    "code": "loses_rollback",
                    "message": "the rebalance overwrites the target of docker service rollback for " + listing(losing),
                    "hint": "to keep that target, leave out --change-services",
                }
            )
        return {"prediction": {"v": 1, "findings": told + findings}}

    def plan(self, nodes: List[JsonObject], reachable: Set[str]) -> Tuple[List[Move], List[JsonObject]]:
        services = services_of(self.engine.get("/services", timeout=60), self.tasks(), idle_nodes(nodes))
        hosts = self.hosts(nodes)
        names: Optional[Set[str]] = set(self.params["services"]) or None
        unknown = sorted({*self.params["services"], *self.changer.leave_data} - {service.name for service in services})
        to = {node for node, host in hosts.items() if host in self.params["to"]} if self.params["to"] else None
        given_up = set(self.state.get("given_up", []))
        findings, storage = [], self.params.get("storage") or {}
        for service in (one for one in services if names is None or one.name in names):
            paths = at_stake(storage, service, storage, self.changer.leave_data)
            if paths and Spread(nodes, services).moves({service.name}, to, reachable, self.params["change_services"]):
                given_up.add(service.name)
                found = obstacle(service, paths)
                message = "%s stays unevenly spread: %s" % (service.name, found["why"])
                findings.append({"code": "not_spread", "message": message, "hint": found["cure"]})
        spread = Spread(nodes, services)
        moves = spread.moves(
            {service.name for service in services if names is None or service.name in names} - given_up,
            to,
            reachable,
            self.params["change_services"],
        )
        strangers = [
            {
                "code": "no_such_workload",
                "message": "the swarm has no service " + listing(unknown),
                "hint": "clusterctl workload ls lists them",
            }
        ]
        return moves, findings + spread.findings + (strangers if unknown and to is None else [])

    def step(self) -> bool:
        nodes = self.nodes()
        hosts = self.hosts(nodes)
        under_way = self.state.setdefault("round", {})
        if under_way:
            found = {service.id: service for service in self.services(nodes, set(under_way))}
            for service_id in list(under_way):
                if service_id not in found or self.has_moved(found[service_id], under_way[service_id]):
                    del under_way[service_id]
                    self.note_progress()
            return False
        moves, findings = self.plan(nodes, set(hosts))
        self.state["findings"] = findings
        # No service moves more tasks than the first plan has named, so the work ends even if the scheduler chooses
        # other nodes.
        planned = self.state.setdefault("planned", dict(collections.Counter(move.service.id for move in moves)))
        by_service: Dict[str, List[Move]] = {}
        for move in moves:
            by_service.setdefault(move.service.id, []).append(move)
        due = [some[: planned[key]] for key, some in by_service.items() if planned.get(key)]
        for some in due:
            self.begin(some, hosts)
        return not due

    def begin(self, moves: List[Move], hosts: Dict[str, str]) -> None:
        service, way = moves[0].service, moves[0].way
        moves = list(itertools.takewhile(lambda move: move.way == way, moves))[
            : service.limit if service.starts_first else room_of(service, 0)
        ]
        if way == CHANGE:
            begun = self.changer.apply(
                service, kept_off(service, sorted({move.task["NodeID"] for move in moves}), len(moves))
            )
        elif way == SCALE:
            begun = self.changer.apply(service, scaled(service, len(moves) if service.starts_first else -len(moves)))
        else:
            begun = self.ask_to_stop(service, [move.task for move in moves], hosts)
        if begun:
            self.state["planned"][service.id] -= len(moves)
            self.state["round"][service.id] = {"places": places_of(service), "changed": way in (CHANGE, SCALE)}

    def has_moved(self, service: Service, before: Round) -> bool:
        host = self.params["host"]
        if before["changed"] and (not service.record or has_had_its_effect(service)):
            self.changer.undo(service.id)
            before["changed"] = False
            return False
        failed = self.was_not_stopped(service)
        if not failed and (service.record or service.missing() or len(service.current) != service.wanted):
            healthy = {task["ID"] for task in service.healthy}
            starting = {service.slot(task) for task in service.current if task["ID"] not in healthy}
            lines = lines_about_missing(
                service, {slot: tasks for slot, tasks in service.slots().items() if slot in starting}
            )
            self.lines.setdefault(host, []).extend(lines or ["service %s: a task is stopping" % service.name])
            return False
        gained = sum((collections.Counter(places_of(service)) - collections.Counter(before["places"])).values())
        if gained:
            moved = self.state.setdefault("moved", {})
            moved[service.name] = moved.get(service.name, 0) + gained
        else:
            self.state.setdefault("given_up", []).append(service.name)
            reason = (
                "its container could not be stopped"
                if failed
                else "the scheduler has put its task on the same node again"
            )
            self.state["warnings"].append(
                {"code": "not_spread", "message": "%s stays unevenly spread: %s" % (service.name, reason), "hint": ""}
            )
        return True

    def give_up(self) -> JsonObject:
        lines = [line for some in self.lines.values() for line in some] or ["the tasks have not moved"]
        return {"trouble": "not rebalanced after %d s: %s" % (self.params["wait"], in_one_line(lines))}
