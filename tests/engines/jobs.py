"""Our drains, returns and moves: the modules of the role swarm in the order of its tasks, without Ansible and the
daemon.
"""

import contextlib
import functools
import os
import subprocess
import time
import types
from collections.abc import Callable
from typing import Any

from ansible.module_utils.swarm.base.storage import read_storage
from ansible.module_utils.swarm.base.volumes import running_users
from ansible.module_utils.swarm.copying.move_source import Source
from ansible.module_utils.swarm.copying.move_target import Target
from ansible.module_utils.swarm.copying.tree import fingerprint

import guard_runs
from keeper import Keeper
from real_swarm import Item, Node, RealSwarm, until
from role_modules import StepFailed, loaded, run

WAIT = 90  # seconds for each step


def members(*nodes: Node) -> list[Item]:
    return [{"name": node.name, "addr": node.address.partition(":")[0], "ids": [node.id]} for node in nodes]


class NotMoved(StepFailed):
    """No node can take the data, and nothing has been changed."""


def filters() -> types.ModuleType:
    return loaded("filter_plugins/swarm_move_data.py")


def attempt(node: Node, op: str, **arguments: Any) -> Item:
    """Returns a failure as the `problem`, as the action swarm_move does."""
    try:
        return dict(run("swarm_move", node, op, **arguments), problem="")
    except StepFailed as error:
        return {"problem": f"{node.name}: {error}", "code": error.code}


def as_job(work: Callable[..., list[Item]]) -> Callable[..., list[Item]]:
    @functools.wraps(work)
    def with_guards(self: "Jobs", *arguments: str) -> list[Item]:
        with self.keeper.job():
            return work(self, *arguments)

    return with_guards


class Jobs:
    """A job that fails or is refused raises StepFailed."""

    def __init__(self, swarm: RealSwarm, keeper: Keeper) -> None:
        self.swarm, self.keeper, self.wait = swarm, keeper, WAIT
        self.force = self.move_data = False
        self.departures: dict[str, Item] = {}  # what the daemon notes for each node that is out of service

    def ask(self, module: str, op: str, **arguments: Any) -> Item:
        return run(module, self.swarm.nodes["node1"], op, **{"wait": self.wait, **arguments})

    # ---- tasks/availability.yml ---------------------------------------------------------------

    @as_job
    def take_out(self, name: str, absence: str = "returns") -> list[Item]:
        """Drains the node, and returns the warnings. `absence` is "returns" in a reboot, and "open" in maintenance."""
        node = self.swarm.nodes[name]
        storage = {node.id: guard_runs.before_drain(node.surveyed)} if node.answers else {}
        own = {"members": members(node)}
        foreseen = self.ask(
            "clusterctl_swarm",
            "before_drain",
            **own,
            drains=[members(node)],
            storage=storage,
            absence=absence,
            accept_downtime=True,
            force=self.force,
        )
        self.departures[name] = {"absence": absence, "awaits": {}}
        moved = self.evacuate(**own, stranded=foreseen["stranded"], storage=storage, accept_downtime=True)
        if moved.get("blocked"):
            raise StepFailed(moved["blocked"][name])
        scheduled = self.ask(
            "clusterctl_swarm", "schedule", **own, availability="drain", storage=storage, absence=absence
        )
        self.ask(
            "clusterctl_swarm",
            "vacate",
            **own,
            slots=scheduled["slots"] + moved["state"].get("slots", {}).get(name, []),
            accept_downtime=True,
            ill=loaded("filter_plugins/swarm_moves.py").swarm_ill_slots(moved["state"]),
            stranded=foreseen["stranded"],
        )
        account = {}
        if moved["state"].get("services"):
            account = self.ask(
                "swarm_tasks",
                "account",
                **own,
                state=moved["state"],
                stranded=foreseen["stranded"],
                returns=absence == "returns",
            )["hosts"][name]
        self.departures[name]["awaits"] = account.get("awaits", {})
        return foreseen["findings"] + account.get("warnings", []) + scheduled["notices"]

    def evacuate(self, **arguments: Any) -> Item:
        """tasks/drain/move.yml"""
        result: Item = {"state": {}, "stop": []}
        while "stop" in result:
            for order in result["stop"]:
                if self.swarm.nodes[order["host"]].answers:
                    self.stop_tasks(self.swarm.nodes[order["host"]], order["tasks"])
            result = self.ask("swarm_tasks", "evacuate", state=result["state"], **arguments)
        return result

    def stop_tasks(self, node: Node, tasks: list[Item]) -> None:
        """The module swarm_containers needs the node's own view of its processes, and only for services with a
        network.
        """
        for container in node.engine.get("/containers/json"):
            if container["Labels"].get("com.docker.swarm.task.id") in [task["id"] for task in tasks]:
                node.engine.post(f"/containers/{container['Id']}/stop")

    @as_job
    def put_back(self, name: str) -> list[Item]:
        """Activates the node, and returns the warnings."""
        node, departure = self.swarm.nodes[name], self.departures[name]
        own, storage = {"members": members(node)}, guard_runs.before_return(self.swarm.manager, node.surveyed)
        found = self.ask(
            "clusterctl_swarm",
            "schedule",
            **own,
            availability="active",
            storage=storage,
            absence=departure["absence"],
            stranded=list(departure["awaits"]),
        )["notices"]
        del self.departures[name]
        if departure["awaits"]:
            found += self.ask("swarm_tasks", "await_return", **own, awaits=departure["awaits"])[
                "warnings_about_services"
            ]
        guard_runs.after_return(node.engine)
        return found

    # ---- tasks/membership/join.yml ------------------------------------------------------------

    def commission(self) -> Node:
        with self.keeper.lock:
            has_guards = self.ask("clusterctl_swarm", "ask")["has_guards"]
            node = self.swarm.join(self.swarm.boot(), "pause" if has_guards else "active")
            if has_guards:
                guard_runs.renew(self.swarm.manager, {node.id: node.surveyed})
            self.ask("clusterctl_swarm", "admit", node_id=node.id, name=node.name)
        return node

    # ---- tasks/move_data.yml ------------------------------------------------------------------

    def plan_moves(self, source: Node, targets: list[Node], **arguments: Any) -> Item:
        if not source.answers:
            raise StepFailed(f"survey: {source.name} does not answer")
        with source.view():
            storage = read_storage(source.engine)
        plan = self.ask(
            "swarm_move",
            "plan",
            members=members(source),
            to=members(*targets),
            storage={source.id: storage},
            volumes={name: "" for name, volume in source.volumes().items() if os.listdir(volume["Mountpoint"])},
            **arguments,
        )
        if "refusal" in plan:
            raise StepFailed(plan["refusal"])
        return plan

    @as_job
    def move(self, service: str, source_name: str, target_name: str) -> list[Item]:
        """Moves the service with its data, and returns the warnings."""
        source = self.swarm.nodes[source_name]
        plan = self.plan_moves(source, [self.swarm.nodes[target_name]], services=[service])
        return [notice for planned in plan["moves"] for notice in self.move_group(planned, source)]

    @as_job
    def move_away(self, source_name: str, *first: str) -> list[Item]:
        """Moves what can leave a node that comes back, preferably to the `first` nodes, and returns the warnings."""
        source = self.swarm.nodes[source_name]
        others = [node for node in self.swarm.nodes.values() if node is not source and node.answers]
        asked = {"returns": True, "move_data": self.move_data, "copy_binds": self.move_data, "first": list(first)}
        plan = self.plan_moves(source, others, **asked)
        notices = plan["notices"]
        for title in (planned["title"] for planned in plan["moves"]):
            for planned in (one for one in self.plan_moves(source, others, **asked)["moves"] if one["title"] == title):
                try:
                    notices += self.move_group(planned, source)
                except NotMoved as error:
                    notices += filters().swarm_not_moved(str(error))
        return notices

    def copy_ahead(self, source_name: str, target_name: str) -> None:
        """tasks/copy_ahead.yml, with cp in place of the copy. A move does without a seed that could not be noted."""
        source, target = self.swarm.nodes[source_name], self.swarm.nodes[target_name]
        for planned in self.plan_moves(source, [target], returns=True, ahead=True, move_data=self.move_data)["moves"]:
            with contextlib.suppress(NotMoved):
                move = self.choose_target(planned, source)
                if attempt(self.swarm.nodes["node1"], "note_seed", move=move)["problem"]:
                    continue
                seeds = Target(target.engine, types.SimpleNamespace(params={"move": move})).make_seeds()
                for place, seed in zip(move["places"], seeds):
                    subprocess.run(["cp", "-aT", place["path"], seed], check=True)

    def choose_target(self, planned: Item, source: Node) -> Item:
        """tasks/copying/copy.yml"""
        measured, examined = attempt(source, "measure", move=planned), []
        for candidate in measured.get("move", {}).get("candidates", []):
            answer = attempt(self.swarm.nodes[candidate["host"]], "examine", move=measured["move"])
            examined.append(dict(answer, swarm_candidate=candidate))
        chosen = filters().swarm_chosen_move(measured, examined, planned["title"])
        if "refusal" in chosen:
            raise NotMoved(chosen["refusal"])
        return chosen["move"]

    def move_group(self, planned: Item, source: Node) -> list[Item]:
        """tasks/copying/switch.yml"""
        move = self.choose_target(planned, source)
        target = self.swarm.nodes[move["target"]["name"]]
        try:
            self.lead("begin", move)
            self.lead("stop", move)
            self.copy(move, source, target)
            self.lead("commit", move)
        finally:
            notices, trouble = self.end_move(move)
        if trouble:
            raise StepFailed(trouble)
        return notices

    @as_job
    def end_moves(self) -> list[Item]:
        moves = self.ask("swarm_move", "unsettled", members=members(*self.swarm.nodes.values()))["moves"]
        return [notice for move in moves for notice in self.end_move(move)[0]]

    def end_move(self, move: Item) -> tuple[list[Item], str]:
        """tasks/copying/end.yml. Returns the warnings, and why the services do not run."""
        source, target = (self.swarm.nodes[move[side]["name"]] for side in ("source", "target"))
        rejected, ended = self.lead("list_rejected", move)["tasks"], {"line": ""}
        while rejected and source.answers and "line" in ended:
            ended = run("swarm_move", source, "await_end", move=move, tasks=rejected)
        started = self.lead("start", move, tasks=ended.get("tasks", []))
        known = started["move"]
        closed = {"target": attempt(target, "close_target", move=known), "source": {"problem": "it does not answer"}}
        if source.answers:
            closed["source"] = {"problem": "", "notices": self.set_aside(known, source)}
        notices = [notice for one in closed.values() for notice in one.get("notices", [])]
        for host in filters().swarm_stale_seed_hosts(known):
            notices += filters().swarm_kept_seeds([attempt(self.swarm.nodes[host], "drop_seed", move=move)], move)
        problems = {side: one["problem"] for side, one in closed.items()}
        return notices + self.lead("end", move, problems=problems)["notices"], started["trouble"]

    def lead(self, op: str, move: Item, **arguments: Any) -> Item:
        """Calls the step until it ends, as its action does."""
        began, result = time.monotonic(), {"line": ""}
        while "line" in result:
            result = self.ask("swarm_move", op, move=move, waited=int(time.monotonic() - began), **arguments)
        return result

    def copy(self, move: Item, source: Node, target: Node) -> None:
        """cp stands in for the copy over SSH. The copy gets its name as in a real move."""
        if not source.answers or not target.answers:
            raise StepFailed("copy: a node does not answer")
        receiver = Target(target.engine, types.SimpleNamespace(params={"move": move}))
        with target.view():
            receiver.make_drafts()
        for place in move["places"]:
            until(lambda place=place: not running_users(source.engine, place), "the containers on the source stop")
            with target.view():
                draft = receiver.draft(place)
            outside = [source.outside(place["path"]), target.outside(draft)]
            subprocess.run(["rm", "-rf", outside[1]], check=True)
            subprocess.run(["cp", "-a", *outside], check=True)
            with target.view():
                receiver.publish(place, fingerprint(draft))

    def set_aside(self, move: Item, source: Node) -> list[Item]:
        """This is the step close_source without the withdrawal of the key, which would edit this machine's authorized
        keys.
        """
        sender = Source(source.engine, types.SimpleNamespace(params={"move": move}))
        with source.view():
            return [one for place in move["places"] if move["phase"] == "done" for one in sender.set_aside(place)]
