"""The steps of a move on a manager, which lead the services from one node to the other."""

import time

from typing import Any, List

from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_tasks import is_live, reason_of, state_of
from ansible.module_utils.swarm.base.nodes import comes_true, is_open
from ansible.module_utils.swarm.base.pin import has_own_pin
from ansible.module_utils.swarm.base.placement import at, listing
from ansible.module_utils.swarm.base.service import JsonObject, Service, changed_at, has_failed
from ansible.module_utils.swarm.copying.move_pins import MovingServices
from ansible.module_utils.swarm.copying.move_results import downtimes_of, results_of
from ansible.module_utils.swarm.data.claims import Claims
from ansible.module_utils.swarm.data.move_record import (
    COMMITTED,
    COPYING,
    DONE,
    UNDONE,
    change_record,
    create_record,
    remove_record,
    seed_on,
    true_side,
)
from ansible.module_utils.swarm.data.pin_writer import finish_pins
from ansible.module_utils.swarm.data.reconcile import SCHEDULER_PATIENCE
from ansible.module_utils.swarm.data.mounts import has_data_per_slot

STEADY_SECONDS = 5  # Swarm watches an updated task for as long.
REPORT_PAUSE = 5


class Services(MovingServices):
    """A step that returns a `line` of progress is called again."""

    def __init__(self, engine: Any, module: Any) -> None:
        super().__init__(engine, module)
        self.began, self.running_since = time.time(), 0.0

    def waited(self) -> float:
        return float(self.params["waited"] + time.time() - self.began)

    def begin(self) -> JsonObject:
        """A single replica that guards keep gets its pin only when it stops, and so keeps its rollback version."""
        if not self.load():
            self.require_unchanged()
            create_record(self.engine, dict(self.move, notices=[]))
            self.load()
        finish_pins(self.pins)
        self.lead("source")
        if not comes_true(lambda: not self.restarts_replicas(), REPORT_PAUSE):
            if self.waited() > self.params["wait"]:
                raise Problem("swarm has restarted its replicas, and they are not back")
            return {"line": "waiting for the restarts of its replicas"}
        self.changes.append("began to move " + self.move["title"])
        return {}

    def restarts_replicas(self) -> bool:
        """A pin restarts those that differ in a registry login.

        The update does not end while one waits for its node.
        """
        return any(
            service.updating
            and service.wanted > 1
            and all(is_open(self.rule.nodes.get(node)) for node in entry["homes"].values())
            for service, entry in self.read()
        )

    def stop(self) -> JsonObject:
        """The source itself waits for the containers that have been told to stop."""
        finish_pins(self.pins)
        self.require_unchanged()
        if at(self.rule.nodes.get(self.node("target")), "Status.State") != "ready":
            raise Problem("%s is not ready" % self.move["target"]["name"])
        if self.load() and "stopped" not in self.move:
            running = [one.name for one in self.rule.services if one.on({self.node("source")})]
            change_record(
                self.engine, self.move, stopped=dict.fromkeys(running, time.time()), last_runs=self.last_runs()
            )
        self.lead("source", ["source"])
        if any(task.get("NodeID") == self.node("source") for one, _entry in self.read() for task in one.current):
            self.open_source()
        return self.await_stop("source", told=True)

    def open_source(self) -> None:
        """On a node that a job has paused, swarm neither stops a task that has lost its label nor starts one."""
        node = self.rule.nodes.get(self.node("source"))
        if self.move.get("returns") and at(node, "Spec.Availability") == "pause" and not is_open(node):
            change_record(self.engine, self.move, was_paused=True)
            self.pins.nodes.edit(self.node("source"), {}, {"pause": "active"})

    def halt(self) -> JsonObject:
        finish_pins(self.pins)
        self.lead("target", ["source", "target"])
        return self.await_stop("target")

    def await_stop(self, side: str, told: bool = False) -> JsonObject:
        while any(
            task.get("NodeID") == self.node(side)
            and is_live(task)
            and not (told and state_of(task) == "running" and task not in service.current)
            for service, _entry in self.read()
            for task in service.tasks
        ):
            if (
                self.waited() > self.params["wait"]
                or at(self.rule.nodes.get(self.node(side)), "Status.State") == "down"
            ):
                raise Problem("%s does not report that the tasks have stopped" % self.move[side]["name"])
            if time.time() - self.began > REPORT_PAUSE:
                return {"line": "stopping on " + self.move[side]["name"]}
            time.sleep(0.05)
        return {}

    def commit(self) -> JsonObject:
        finish_pins(self.pins)
        if not self.load() or self.move["phase"] == UNDONE:
            raise Problem("another run has taken over the move")
        if self.move["phase"] == COPYING:
            self.require_unchanged(stopped=True)
            progress = self.await_stop("source")
            if progress:
                return progress
            self.require_unchanged(stopped=True)
            change_record(self.engine, self.move, phase=COMMITTED)
        self.read()
        self.settle_data("target")
        self.lead("target", ["source"])
        self.changes.append("gave %s to %s" % (self.move["title"], self.move["target"]["name"]))
        return {}

    def start(self) -> JsonObject:
        """Runs the services on the true copy. Returns the record, and the `trouble` if they do not run."""
        finish_pins(self.pins)
        if not self.load() or "left" in self.move:  # Without a record, the move has not begun.
            return {
                "move": dict(self.move, phase=UNDONE) if self.move["phase"] == COPYING else self.move,
                "trouble": "",
            }
        self.read()
        if self.move["phase"] == COMMITTED and self.node("target") not in self.rule.nodes:
            self.note(
                "data_lost",
                "%s has left the swarm with what was written there since the move" % self.move["target"]["name"],
                "",
                phase=UNDONE,
            )
        elif self.move["phase"] == COMMITTED and self.params["verdict"]:
            change_record(self.engine, self.move, phase=self.params["verdict"])
        elif self.move["phase"] == COPYING:
            change_record(self.engine, self.move, phase=UNDONE)
        self.settle_data(true_side(self.move))
        result = self.await_old_tasks()
        if not result and self.move["phase"] == UNDONE and self.move.get("stopped"):
            self.open_source()
        result = result or self.await_start(true_side(self.move))
        if self.running_since and self.move.get("stopped") and "back" not in self.move:
            change_record(self.engine, self.move, back=self.running_since)
        if self.move["phase"] == COMMITTED and result.get("trouble") == "":
            self.note_success()
        return dict(result, move=self.move)

    def note_success(self) -> None:
        """`proven` has the places whose services all run on the copy.

        The cleanup of a removed node keeps the other old copies.
        """
        running = {one.id for one in self.rule.services if one.on({self.node("target")})}
        tried, untried = (
            {
                place
                for entry in self.move["services"]
                if (entry["id"] in running) == runs
                for place in entry.get("places", [])
            }
            for runs in (True, False)
        )
        downtimes = {
            name: max(1, round(self.running_since - stopped))
            for name, stopped in self.move.get("stopped", {}).items()
            if self.running_since
        }
        is_sound = not untried - tried and all(notice["code"] != "data_split" for notice in self.move["notices"])
        change_record(
            self.engine,
            self.move,
            **({"seeded": int(time.time())} if self.move.get("leaves_seed") and is_sound else {}),
            phase=DONE,
            healthy=len(running) == len(self.move["services"]),
            proven=sorted(tried - untried),
            downtimes=downtimes,
        )

    def old_tasks(self) -> List[JsonObject]:
        """Returns the tasks that may still be stopping on the source, if the move has stopped any.

        A task whose node has lost the label counts as rejected at once, and no later state is reported.
        """

        def may_run(service: Service, task: JsonObject) -> bool:
            return is_live(task) or (
                state_of(task) == "rejected" and time.time() - changed_at(task) < service.stop_grace + REPORT_PAUSE
            )

        old = [
            task
            for service, _entry in self.read()
            for task in service.tasks
            if task.get("NodeID") == self.node("source") and task not in service.current and may_run(service, task)
        ]
        is_there = at(self.rule.nodes.get(self.node("source")), "Status.State") not in ("down", None)
        return old if is_there and "stopped" in self.move else []

    def list_rejected(self) -> JsonObject:
        """Returns the `tasks` of which only the source can say whether they have ended."""
        old = self.old_tasks() if self.load() and self.move["phase"] in (COPYING, UNDONE) else []
        return {"tasks": [task["ID"] for task in old if state_of(task) == "rejected"]}

    def await_old_tasks(self) -> JsonObject:
        """Swarm would start a task on the source beside the one that is still stopping there.

        A `verdict` follows the last copy, for which the source has seen them end.
        """

        def is_stopping() -> bool:
            return any(
                is_live(task) or not (self.params["verdict"] or task["ID"] in self.params["tasks"])
                for task in self.old_tasks()
            )

        if self.move["phase"] != UNDONE or comes_true(lambda: not is_stopping(), REPORT_PAUSE):
            return {}
        if self.waited() > self.params["wait"]:
            raise Problem("%s does not report that the tasks have stopped" % self.move["source"]["name"])
        return {"line": "stopping on " + self.move["source"]["name"]}

    def await_start(self, side: str) -> JsonObject:
        """The pins are renewed all the while, because a deploy removes them."""
        name, steady, since = self.move[side]["name"], None, 0.0
        while True:
            for service, entry in self.read():
                if self.strays(service, entry, side):
                    who = "swarm started a replica of %s" if has_own_pin(service.spec) else "a deploy started %s"
                    self.note(
                        "data_split",
                        "%s on %s during its move" % (who % service.name, listing(self.strays(service, entry, side))),
                        "what it wrote meanwhile lies there: copy what you need, and then remove that volume",
                    )
            self.lead(side, ["source"] if side == "target" else [])
            if not is_open(self.rule.nodes.get(self.node(side))):
                return {
                    "trouble": (
                        "" if at(self.rule.nodes.get(self.node(side)), "Status.State") == "ready" else name + " is down"
                    )
                }
            missing = [
                service
                for service, entry in self.read()
                if not entry["idle"] and not self.is_at_home(service, entry, side)
            ]
            running = (
                None
                if missing
                else [task["ID"] for service in self.rule.services for task in service.on({self.node(side)})]
            )
            steady, since = running, since if running == steady else time.time()
            if not missing and (side == "source" or not running or time.time() - since >= STEADY_SECONDS):
                self.running_since = since
                return {"trouble": ""}
            if missing and (
                self.waited() > self.params["wait"]
                or (self.waited() > SCHEDULER_PATIENCE and any(map(is_hopeless, missing)))
            ):
                return {"trouble": "%s does not start on %s (%s)" % (missing[0].name, name, last_reason(missing[0]))}
            if missing and time.time() - self.began > REPORT_PAUSE:
                return {"line": "starting on " + name}
            time.sleep(0.1 if missing else 0.3)

    def is_at_home(self, service: Service, entry: JsonObject, side: str) -> bool:
        """Returns True if the moved replicas run on this side.

        One that has a volume of its own must be of the right slot.
        """
        slots = [slot for slot, node in self.homes(entry, side).items() if node == self.node(side)]
        there = [
            task for task in service.on({self.node(side)}) if task["Slot"] in slots or not has_data_per_slot(service)
        ]
        return len(there) >= min(len(slots), service.wanted)

    def note_seeds(self) -> None:
        """The copy that stays behind is the next seed. Otherwise the former one stays, unless it is the data now."""
        move, home = self.move, self.node(true_side(self.move))
        seeds = {name: seed for name, seed in move.get("seeds", {}).items() if seed["node"] != home}
        if move.get("seeded"):
            new = seed_on(move, "source", move["seeded"])
            seeds = {name: new for entry in move["services"] for name in entry["places"]}

        def note(claims: Claims) -> None:
            for name, seed in seeds.items():
                claims.note_seed((name, home), seed)

        if seeds:
            self.pins.decide(self.rule, note)

    def end(self) -> JsonObject:
        """`problems` says why a side has not tidied up."""
        if not self.load() or self.move["phase"] in (COPYING, COMMITTED):
            return {"notices": []}
        is_first = "left" not in self.move
        self.read()
        left = [
            one
            for one in self.move.get("left", ["source", "target"])
            if self.params["problems"][one] and self.node(one) in self.rule.nodes
        ]
        if is_first:
            self.note_seeds()
            if self.move.get("was_paused") and self.node("source") in self.rule.nodes:
                self.pins.nodes.edit(self.node("source"), {}, {"active": "pause"})
        if left:
            change_record(self.engine, self.move, left=left)
        else:
            remove_record(self.engine, self.move)
        self.pins.end_released_waits(self.pins.read_unmoved())
        untidy = [
            {
                "code": "move_untidy",
                "message": "the move of %s has left something behind: %s"
                % (self.move["title"], self.params["problems"][one]),
                "hint": "the next move from or to that node tidies up"
                + (", and removes its volume clusterctl-incoming-" + self.move["id"] if one == "target" else ""),
            }
            for one in left
        ]
        if not is_first:
            return {"notices": untidy}
        return {"notices": self.move["notices"] + results_of(self.move) + untidy, "downtimes": downtimes_of(self.move)}


def is_hopeless(service: Service) -> bool:
    return not service.current or any(map(service.is_hopeless, service.empty_slots().values()))


def last_reason(service: Service) -> str:
    tasks = [task for task in service.tasks if has_failed(task)] or service.tasks
    return str(reason_of(tasks[-1])) if tasks else "it has no task"
