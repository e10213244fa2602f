"""The steps of a move on a manager, which lead the services from one node to the other.

Throughout, the services wait for their data (swarm_waits.py). A constraint against the source stops them there, and their new tasks find no node
until the target gets the label of the wait. So two tasks of a slot never run at once, and other replicas keep running.
"""

import collections
import json
import time

from typing import Any, Iterable, List, Tuple

from ansible.module_utils.clusterctl_placement import at, listing
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_tasks import is_live, reason_of, state_of
from ansible.module_utils.swarm_changes import with_record
from ansible.module_utils.swarm_mounts import Rule
from ansible.module_utils.swarm_move_plan import shape_of, with_pins
from ansible.module_utils.swarm_move_record import (COMMITTED, COPYING, DONE, UNDONE, change_record, create_record, moving_services, recorded_moves,
                                                    remove_record, true_side)
from ansible.module_utils.swarm_service import DATA_LABEL, Item, Service, has_failed, idle_nodes, record_of, services_of
from ansible.module_utils.swarm_waits import SCHEDULER_PATIENCE, TRIES, Homes, Waits, comes_true, is_open, labels_of, waiting_spec, with_new_placement

STEADY_SECONDS = 5  # Swarm watches an updated task for as long.
REPORT_PAUSE = 5


class Services:
    """`module.params` are those of the module swarm_move. A step that returns a `line` of progress is called again."""

    def __init__(self, engine: Any, module: Any) -> None:
        self.engine, self.params, self.move = engine, module.params, dict(module.params["move"])
        self.changes: List[str] = []
        self.waits, self.rule, self.began = Waits(engine, self.changes), Rule([], []), time.time()

    def read(self) -> List[Tuple[Service, Item]]:
        """Returns each service that still exists with its entry in the record, and renews `rule`."""
        entries = {entry["id"]: entry for entry in self.move["services"]}
        listed = [one for one in self.engine.get("/services", {"filters": json.dumps({"id": sorted(entries)})}) if one["ID"] in entries]
        tasks = self.engine.get("/tasks", {"filters": json.dumps({"service": [one["ID"] for one in listed]})}, timeout=60) if listed else []
        nodes = self.engine.get("/nodes", timeout=20)
        self.rule = Rule(nodes, services_of(listed, tasks, idle_nodes(nodes)))
        return [(service, entries[service.id]) for service in self.rule.services]

    def load(self) -> bool:
        """The run may have lost the answer to an earlier step, so only the record counts."""
        found = [move for move in recorded_moves(self.engine) if move["id"] == self.move["id"]]
        self.move = found[0] if found else self.move
        return bool(found)

    def node(self, side: str) -> str:
        return str(self.move[side]["id"])

    def homes(self, entry: Item, side: str) -> Homes:
        return {int(slot): self.node(side) if node == self.node("source") else node for slot, node in entry["homes"].items()}

    def waited(self) -> float:
        return float(self.params["waited"] + time.time() - self.began)

    # ---- constraints --------------------------------------------------------------------------

    def led_spec(self, service: Service, entry: Item, side: str, closed: List[str]) -> Item:
        homes = self.homes(entry, side)
        counts = collections.Counter(homes.values())
        pins = entry["pins"] if closed else [pair[::-1] for pair in entry["pins"]]
        pinned = Service(dict(service.raw, Spec=with_pins(service.spec, pins)), [], set())
        wait = {"waits": {str(slot): [node, self.rule.name_of(node)] for slot, node in homes.items()}, "for": [self.node(side)]}
        spec = with_new_placement(pinned, waiting_spec(pinned, wait, counts[self.node(side)] if len(counts) > 1 else 0, at_once=True), closed)
        return with_record(spec, pinned.spec, dict(record_of(spec), closed=closed))

    def lead(self, side: str, closed: Iterable[str] = ()) -> None:
        """Lets the services wait for one side, and keeps their tasks off the `closed` sides. The second update is for docker service rollback."""
        shut = [self.node(one) for one in closed]
        for _try in range(TRIES):
            due = []
            for service, entry in self.read():
                self.label_homes(service, entry, side)
                spec = self.led_spec(service, entry, side, shut)
                records = (service.wait, record_of(service.raw.get("PreviousSpec") or {}))
                if any(record.get(key) != record_of(spec)[key] for record in records for key in ("waits", "closed")):
                    due.append((service, spec))
            if not due:
                return
            for service, spec in due:
                self.waits.write(service.raw, spec)
        raise Problem("the definition keeps changing")

    def label_homes(self, service: Service, entry: Item, side: str) -> None:
        for node in set(self.homes(entry, side).values()) & set(self.rule.nodes):
            if DATA_LABEL + service.name not in labels_of(self.rule.nodes[node]):
                self.waits.edit_node(node, {DATA_LABEL + service.name: "true"})

    def unlabel_others(self, side: str) -> None:
        for service, entry in self.read():
            homes = self.homes(entry, side).values()
            self.waits.remove_labels(service.name, [node for key, node in self.rule.nodes.items()
                                                    if key not in homes and DATA_LABEL + service.name in labels_of(node)])

    def strays(self, service: Service, entry: Item, side: str) -> List[str]:
        """Returns the nodes on which a task was started away from its data."""
        homes = self.homes(entry, side)
        return sorted({self.rule.name_of(task["NodeID"]) for task in service.current if task.get("NodeID") and task["NodeID"] not in homes.values()})

    def require_unchanged(self, stopped: bool = False) -> None:
        found = self.read()
        if len(found) != len(self.move["services"]):
            raise Problem("the service was removed meanwhile")
        for service, entry in found:
            if shape_of(service) != entry["shape"] or self.strays(service, entry, "source") or (stopped and not service.wait.get("closed")):
                raise Problem("%s was deployed, scaled or started elsewhere meanwhile" % service.name)

    # ---- steps --------------------------------------------------------------------------------

    def begin(self) -> Item:
        self.waits.use_newest_api()
        self.require_unchanged()
        for service in (one for one in self.rule.services if one.loses_rollback_unasked()):
            self.waits.warn_of_rollback(service.name)
        create_record(self.engine, dict(self.move, notices=self.waits.warnings))
        self.unlabel_others("source")
        self.lead("source")
        self.changes.append("began to move " + self.move["title"])
        return {}

    def stop(self) -> Item:
        """The source itself waits for the containers that have been told to stop."""
        self.waits.use_newest_api()
        self.require_unchanged()
        if at(self.rule.nodes.get(self.node("target")), "Status.State") != "ready":
            raise Problem("%s is not ready" % self.move["target"]["name"])
        self.lead("source", ["source"])
        return self.await_stop("source", told=True)

    def halt(self) -> Item:
        self.waits.use_newest_api()
        self.lead("target", ["source", "target"])
        return self.await_stop("target")

    def await_stop(self, side: str, told: bool = False) -> Item:
        while any(task.get("NodeID") == self.node(side) and is_live(task) and not (told and state_of(task) == "running" and task not in service.current)
                  for service, _entry in self.read() for task in service.tasks):
            if self.waited() > self.params["wait"] or at(self.rule.nodes.get(self.node(side)), "Status.State") == "down":
                raise Problem("%s does not report that the tasks have stopped" % self.move[side]["name"])
            if time.time() - self.began > REPORT_PAUSE:
                return {"line": "stopping on " + self.move[side]["name"]}
            time.sleep(0.05)
        return {}

    def commit(self) -> Item:
        self.waits.use_newest_api()
        if not self.load() or self.move["phase"] == UNDONE:
            raise Problem("another run has taken over the move")
        if self.move["phase"] == COPYING:
            self.require_unchanged(stopped=True)
            progress = self.await_stop("source")
            if progress:
                return progress
            self.require_unchanged(stopped=True)
            change_record(self.engine, self.move, phase=COMMITTED)
        for service, entry in self.read():
            self.label_homes(service, entry, "target")
        # The next update would replace the tasks that have no node yet, which takes longer.
        comes_true(lambda: all(task.get("NodeID") for service, _entry in self.read() for task in service.current), 2)
        self.lead("target", ["source"])
        self.changes.append("gave %s to %s" % (self.move["title"], self.move["target"]["name"]))
        return {}

    def start(self) -> Item:
        """Runs the services on the true copy. Returns the record, and the `trouble` if they do not run."""
        self.waits.use_newest_api()
        if not self.load() or "left" in self.move:  # Without a record, the move has not begun.
            return {"move": dict(self.move, phase=UNDONE) if self.move["phase"] == COPYING else self.move, "trouble": ""}
        self.read()
        if self.move["phase"] == COMMITTED and self.node("target") not in self.rule.nodes:
            self.note("data_lost", "%s has left the swarm with what was written there since the move" % self.move["target"]["name"], "", phase=UNDONE)
        elif self.move["phase"] == COMMITTED and self.params["verdict"]:
            change_record(self.engine, self.move, phase=self.params["verdict"])
        elif self.move["phase"] == COPYING:
            change_record(self.engine, self.move, phase=UNDONE)
        result = self.await_old_tasks() or self.await_start(true_side(self.move))
        if self.move["phase"] == COMMITTED and result.get("trouble") == "":
            change_record(self.engine, self.move, phase=DONE, healthy=all(one.on({self.node("target")}) for one in self.rule.services))
        return dict(result, move=self.move)

    def await_old_tasks(self) -> Item:
        """Swarm would start a task on the source beside the one that is still stopping there."""
        def is_stopping() -> bool:
            old = [task for service, _entry in self.read() if service.wait.get("closed") for task in service.tasks if task not in service.current]
            return (any(task.get("NodeID") == self.node("source") and is_live(task) for task in old)
                    and at(self.rule.nodes.get(self.node("source")), "Status.State") not in ("down", None))

        if self.move["phase"] != UNDONE or comes_true(lambda: not is_stopping(), REPORT_PAUSE):
            return {}
        if self.waited() > self.params["wait"]:
            raise Problem("%s does not report that the tasks have stopped" % self.move["source"]["name"])
        return {"line": "stopping on " + self.move["source"]["name"]}

    def note(self, code: str, message: str, hint: str, **fields: Any) -> None:
        notice = {"code": code, "message": message, "hint": hint}
        if notice not in self.move["notices"]:
            change_record(self.engine, self.move, notices=self.move["notices"] + [notice], **fields)

    def await_start(self, side: str) -> Item:
        """The constraints are renewed all the while, because a deploy removes them."""
        name, steady, since = self.move[side]["name"], None, 0.0
        self.unlabel_others(side)
        while True:
            for service, entry in self.read():
                if self.strays(service, entry, side):
                    self.note("data_split", "a deploy started %s on %s during its move" % (service.name, listing(self.strays(service, entry, side))),
                              "what it wrote meanwhile lies there: copy what you need, and then remove that volume")
            self.lead(side, ["source"] if side == "target" else [])
            if not is_open(self.rule.nodes.get(self.node(side))):
                return {"trouble": "" if at(self.rule.nodes.get(self.node(side)), "Status.State") == "ready" else name + " is down"}
            missing = [service for service, entry in self.read() if not entry["idle"]
                       and len(service.on({self.node(side)})) < min(list(self.homes(entry, side).values()).count(self.node(side)), service.wanted)]
            running = None if missing else [task["ID"] for service in self.rule.services for task in service.on({self.node(side)})]
            steady, since = running, since if running == steady else time.time()
            if not missing and (side == "source" or not running or time.time() - since >= STEADY_SECONDS):
                return {"trouble": ""}
            if missing and (self.waited() > self.params["wait"] or (self.waited() > SCHEDULER_PATIENCE and any(map(is_hopeless, missing)))):
                return {"trouble": "%s does not start on %s (%s)" % (missing[0].name, name, last_reason(missing[0]))}
            if missing and time.time() - self.began > REPORT_PAUSE:
                return {"line": "starting on " + name}
            time.sleep(0.3)

    def end(self) -> Item:
        """`problems` says why a side has not tidied up. A service that does not run keeps waiting for the true copy."""
        if not self.load() or self.move["phase"] in (COPYING, COMMITTED):
            return {"notices": []}
        side, is_first = true_side(self.move), "left" not in self.move
        for service, entry in self.read():
            if is_first and not service.missing():
                self.waits.hold(self.rule, service, self.homes(entry, side), {self.node(side)})
        left = [one for one in self.move.get("left", ["source", "target"]) if self.params["problems"][one] and self.node(one) in self.rule.nodes]
        if left:
            change_record(self.engine, self.move, left=left)
        else:
            remove_record(self.engine, self.move)
        held = moving_services(self.engine)
        for service, entry in self.read():
            if service.id not in held and service.wait.get("for") == [self.node(side)] and is_open(self.rule.nodes.get(self.node(side))):
                if entry["idle"] or not service.missing():
                    self.waits.release(service)
        untidy = [{"code": "move_untidy", "message": "the move of %s has left something behind: %s" % (self.move["title"], self.params["problems"][one]),
                   "hint": "the next move from or to that node tidies up"} for one in left]
        return {"notices": (self.move["notices"] + results_of(self.move, self.params["resumed"]) if is_first else []) + untidy}


def is_hopeless(service: Service) -> bool:
    return not service.current or any(map(service.is_hopeless, service.empty_slots().values()))


def last_reason(service: Service) -> str:
    tasks = [task for task in service.tasks if has_failed(task)] or service.tasks
    return str(reason_of(tasks[-1])) if tasks else "it has no task"


def results_of(move: Item, resumed: bool) -> List[Item]:
    found, target = [], move["target"]["name"]
    for entry in move["services"] if move["phase"] == DONE else []:
        name = entry["name"]
        found += [{"code": "constraint_changed", "message": "%s is now pinned to %s, but its next deploy would undo that" % (name, target),
                   "hint": 'in its stack file, change the constraint "%s" to "%s"' % tuple(pair)} for pair in entry["pins"]]
        if entry["idle"] and not entry["pins"]:
            found.append({"code": "data_moved", "message": "%s has no task, and its data is now on %s" % (name, target),
                          "hint": 'unless a label pins it there, give it this constraint before you start it: "node.hostname == %s"' % target})
        elif (resumed or move["removes"]) and not entry["pins"]:
            found.append({"code": "data_moved", "message": "%s and its data are now on %s" % (name, target), "hint": ""})
        if entry["anonymous"]:
            found.append({"code": "data_stays", "message": "the anonymous volume of %s at %s was not copied" % (name, listing(entry["anonymous"])),
                          "hint": "each new task gets an empty one: mount a named volume there"})
    return found
