"""A seeded storm: our jobs, the owners' work and failures of nodes, in a random order.

The seed fixes the choices, but not swarm's timing.
"""

import collections
import contextlib
import json
import random
import time
from collections.abc import Callable, Iterator

from ansible.module_utils.clusterctl_engine import EngineError, as_numbers
from ansible.module_utils.swarm.base.pin import pin_line, without_pin
from ansible.module_utils.swarm.base.service import hit_guard

from jobs import WAIT, Jobs
from keeper import Keeper
from owner import KEEP, Owner, definition, release_of, with_line
from real_swarm import Item, Node, RealSwarm, until
from reports import Fault, Report, now
from role_modules import StepFailed

# Each storm has the first shape, and a few of the others. It starts on a worker, together with the services that share
# a volume.
SHAPES: list[list[Item]] = [
    [definition("db", "rows")],
    [definition("ring", "part-{{.Task.Slot}}", 2)],
    [definition("limited", "tries", restart={"MaxAttempts": 3})],
    [definition("eager", "cache", order="start-first")],
    [definition("cron", "spool", once=True, restart={"Condition": "none"})],
    [
        definition(
            "batch",
            "results",
            once=True,
            restart={"Condition": "on-failure"},
            mode={"ReplicatedJob": {"MaxConcurrent": 1, "TotalCompletions": 1}},
        )
    ],
    [definition("shop_app", "shop_files"), definition("shop_dump", "shop_files")],
    [definition("pinned", "ledger", constraints=("node.hostname==node2",))],
    [definition("leaver", "scratch", labels={"clusterctl.leave-data": "true"})],
    [definition("agent", "positions", mode={"Global": {}})],
    [definition("web", replicas=2, order="start-first")],
]
UNGUARDED = ("leaver", "web")
REPLICAS = {"db": (0, 1), "limited": (0, 1), "pinned": (0, 1), "ring": (1, 2, 3), "web": (1, 2, 3)}
MOVABLE = ("db", "ring", "limited", "eager", "shop_app", "pinned")
RELEASED = ("db", "eager", "shop_app", "pinned")  # Their deploys and rollbacks are judged.
WEIGHTS = {
    "reboot": 2,
    "enter_maintenance": 3,
    "move": 3,
    "deploy": 4,
    "try_release": 6,
    "roll_back": 3,
    "scale": 3,
    "deploy_anew": 3,
    "crash": 3,
    "cut_power": 6,
    "freeze": 3,
    "restart_engine": 1,
    "add_node": 1,
    "prune": 2,
    "mend": 5,
}
OTHER_SHAPES, STEPS, MOST_NODES = 3, 10, 4


class Storm:
    """A step that does not fit the swarm's state returns False, and another one is drawn."""

    def __init__(self, swarm: RealSwarm, seed: int, keeper: Keeper) -> None:
        self.swarm, self.seed, self.keeper, self.random = swarm, seed, keeper, random.Random(seed)
        self.owner, self.jobs, self.began = Owner(swarm), Jobs(swarm, keeper), now()
        self.log: list[tuple[float, str]] = []
        self.promised: dict[tuple[str, str], float] = {}  # since when the data must not start afresh on the node
        self.overlaps: collections.Counter[
            str
        ] = collections.Counter()  # how often the owner's start-first has asked for a second writer
        self.unprotected: set[str] = set()  # These services left their data before a guard could stand.

    def say(self, text: str) -> None:
        self.log.append((now(), text))

    def run(self) -> None:
        try:
            self.set_up()
            for _step in range(STEPS):
                while getattr(self, self.random.choices(list(WEIGHTS), list(WEIGHTS.values()))[0])() is False:
                    pass
                time.sleep(self.random.choice((0, 0.5, 2, 4)))
                self.check()
                self.note_promises()
            self.calm_down()
        except (AssertionError, EngineError, StepFailed) as error:
            raise AssertionError(f"seed {self.seed}: {error}\n{self.story()}") from error

    def set_up(self) -> None:
        """About half of the stack files have the pin."""
        shapes = json.loads(json.dumps([SHAPES[0], *self.random.sample(SHAPES[1:], OTHER_SHAPES)]))
        specs = [spec for shape in shapes for spec in shape]
        lined = [
            one for one in specs if one["Name"] not in (*UNGUARDED, "agent", "pinned") and self.random.random() < 0.5
        ]
        for spec in (one for one in specs if one["Name"] in RELEASED):
            spec["UpdateConfig"]["FailureAction"] = self.random.choice(("pause", "continue", "rollback"))
        on_one_worker = [spec for shape in shapes for spec in shape if shape is shapes[0] or len(shape) > 1]
        home = self.random.choice(("node2", "node3"))
        for spec in on_one_worker:
            self.owner.start_on(spec, home)
        self.keeper.look()
        self.keeper.start()
        for spec in specs:
            if spec not in on_one_worker:
                self.owner.create(with_line(spec) if spec in lined else spec)
            elif spec in lined:
                self.owner.update(spec["Name"], lambda _old, spec=with_line(spec): spec)
        for spec in specs:
            nodes = " ".join(self.owner.await_service(spec["Name"])) or "any node"
            self.say(
                f"start {spec['Name']} on {nodes}, {'with' if spec in lined else 'without'} the line, {spec.get('UpdateConfig', {}).get('FailureAction')}"
            )
        self.note_promises()

    def calm_down(self) -> None:
        while self.mend() is not False:
            pass
        for node in self.swarm.nodes.values():
            self.await_ready(node)
        self.say("wait for all services")
        until(lambda: self.check() or not self.missing(), "all services run again")
        until(
            lambda: all(
                self.swarm.entry(node)["Spec"]["Availability"] == "active" for node in self.swarm.nodes.values()
            ),
            "all nodes are active",
        )
        self.check()

    # ---- what must hold -----------------------------------------------------------------------

    def note_promises(self) -> None:
        """One quick look after a start has to be enough to guard the data on every node that it can reach."""
        if not all(self.is_ready(node) for node in self.swarm.nodes.values() if node.answers):
            return
        up = [node for node in self.swarm.nodes.values() if node.answers]
        started = {task["ID"] for task in self.swarm.tasks() if task["Status"]["State"] in ("running", "complete")}
        written = {
            report.data
            for report in self.swarm.reports.all
            if report.event == "wrote" and report.task in started and self.swarm.nodes[report.node] in up
        }
        if new := {(data, node.name) for data in written for node in up} - set(self.promised):
            self.keeper.look()
            self.promised.update(dict.fromkeys(new, now()))

    def faults(self) -> Iterator[Fault]:
        overlaps = self.overlaps.copy()
        for fault in self.swarm.reports.faults():
            report = fault.report
            if report.service in UNGUARDED or report.service in self.unprotected:
                continue
            if fault.kind == "twice" and self.is_dockers_own_overlap(report):
                continue
            if fault.kind == "twice" and overlaps[report.data]:
                overlaps[report.data] -= 1
            elif fault.kind == "empty" and report.time < self.promised.get((report.data, report.node), now()):
                self.say(f"before a guard could stand, {fault}")
                self.unprotected.add(report.service)
            else:
                yield fault

    def is_dockers_own_overlap(self, start: Report) -> bool:
        """With or without guards, swarm does not wait for the old task if its node has lost its session, or if an
        update overtakes another.
        """
        others = (
            one.time
            for one in self.swarm.reports.starts(start.service)
            if one.data == start.data and one.task != start.task
        )
        before = max((when for when in others if when <= start.time), default=start.time)
        updates = [when for when, name in self.owner.updates if name == start.service and before < when < start.time]
        if any(name == start.service and before - 10 < when < before for when, name in self.owner.removals):
            return True  # The other task may be that of the removed service, which was just starting.
        is_global = (
            "Global" in self.owner.files[start.service]["Mode"]
        )  # A change of its node overtakes its update too.
        return len(updates) + is_global > 1 or any(
            before < when < start.time for when in self.swarm.registrations(self.swarm.nodes[start.node])
        )

    def check(self) -> None:
        self.keeper.check()
        for fault in self.faults():
            raise AssertionError(str(fault))

    def missing(self) -> list[str]:
        return [
            name
            for name in self.owner.files
            if name not in self.unprotected and not self.owner.works(name) and not self.has_ended_by_its_rules(name)
        ]

    def has_ended_by_its_rules(self, name: str) -> bool:
        """Swarm may give a task up after failures in which no guard had a part, and keep one too many after a failed
        start-first.
        """
        policy, tasks = self.owner.files[name]["TaskTemplate"]["RestartPolicy"], self.swarm.tasks(name)
        if (
            name in UNGUARDED
            and len(self.swarm.running(name)) > self.owner.service(name)["Spec"]["Mode"]["Replicated"]["Replicas"]
        ):
            return True
        if not tasks or any(task["DesiredState"] in ("ready", "running") for task in tasks):
            return False
        if policy["Condition"] == "none":
            return not hit_guard(tasks[-1])
        return len(tasks) > policy.get("MaxAttempts", len(tasks)) and not any(map(hit_guard, tasks))

    def is_ready(self, node: Node) -> bool:
        return node.answers and self.swarm.entry(node)["Status"]["State"] == "ready"

    def is_calm(self) -> bool:
        return (
            not self.jobs.departures
            and not self.unprotected
            and all(map(self.is_ready, self.swarm.nodes.values()))
            and all(
                self.owner.works(name)
                and (self.owner.service(name).get("UpdateStatus") or {}).get("State", "completed").endswith("completed")
                for name in self.owner.files
            )
        )

    def definitions(self) -> list[tuple[Item, Item]]:
        services = (self.owner.service(name) for name in self.owner.files if name not in UNGUARDED)
        return [(without_pin(one["Spec"]), without_pin(one.get("PreviousSpec", one["Spec"]))) for one in services]

    def story(self) -> str:
        starts = [
            (
                one.time,
                (
                    f"    {one.data} finds"
                    f" {'another writer' if one.event == 'twice' else f'generation {one.generation}'} on"
                    f" {one.node} (task {one.task[:8]})"
                ),
            )
            for one in self.swarm.reports.all
            if one.event != "wrote"
        ]
        lines = [f"{when - self.began:6.1f} {text}" for when, text in sorted(self.log + self.keeper.log + starts)]
        with contextlib.suppress(EngineError):
            for name in self.missing():
                lines.append(f"{name} does not run; {self.owner.service(name).get('UpdateStatus')}")
                lines += [
                    f"    {task['ID'][:8]} slot {task.get('Slot')} on {self.swarm.name_of(task.get('NodeID', ''))}:"
                    f" {task['Status']['State']}, should be {task['DesiredState']}; {task['Status'].get('Err', '')}"
                    for task in self.swarm.tasks(name)
                ]
            lines += [
                f"{node.name} is {self.swarm.entry(node)['Status']['State']}, {self.swarm.entry(node)['Spec']}"
                for node in self.swarm.nodes.values()
            ]
        return "\n".join(lines + [f"The logs of the engines are in {self.swarm.logs}."])

    # ---- choices ------------------------------------------------------------------------------

    def pick_node(self, fits: Callable[[Node], bool] = lambda node: True) -> Node | None:
        """Only nodes that answer are drawn, and workers with data more often."""
        nodes = [node for node in self.swarm.nodes.values() if node.answers and fits(node)]
        with_data = {
            report.node for report in self.swarm.reports.all if report.service not in (*UNGUARDED, "agent")
        } - {"node1"}
        return self.random.choices(nodes, [5 if node.name in with_data else 1 for node in nodes])[0] if nodes else None

    def pick_service(self, fits: Callable[[str], bool] = lambda name: True) -> str:
        return self.random.choice([name for name in self.owner.files if fits(name)] or [""])

    def away(self) -> list[Node]:
        return [node for node in self.swarm.nodes.values() if not node.answers or node.name in self.jobs.departures]

    def may_go(self, node: Node) -> bool:
        return node not in self.away() and len(self.away()) < len(self.swarm.nodes) - 1

    # ---- our jobs -----------------------------------------------------------------------------

    def job(self, title: str, work: Callable[[], list[Item]]) -> bool:
        """A job may be refused, or fail, only while something else is wrong. Returns whether it has succeeded."""
        calm = self.is_calm()
        self.say(title)
        self.jobs.wait = WAIT if calm else 20
        try:
            for warning in work():
                self.say(f"    warning {warning['code']}: {warning['message']}")
                assert self.unprotected or warning["code"] not in ("left_data", "volume_lost"), warning["message"]
        except StepFailed as error:
            if calm and all(map(self.is_ready, self.swarm.nodes.values())):
                raise
            self.say(f"    failed: {error}")
            return False
        return True

    def take_out(self, node: Node, absence: str) -> bool:
        definitions = self.definitions() if self.is_calm() else None
        done = self.job(f"drain {node.name}", lambda: self.jobs.take_out(node.name, absence))
        assert definitions in (
            None,
            self.definitions(),
        ), f"the drain has changed a guarded service: {definitions} became {self.definitions()}"
        if not done and node.name in self.jobs.departures:
            self.put_back(node)
        return done

    def put_back(self, node: Node) -> None:
        self.await_ready(node)
        self.job(f"activate {node.name}", lambda: self.jobs.put_back(node.name))
        assert node.name not in self.jobs.departures, f"{node.name} cannot return"

    def reboot(self) -> bool:
        node = self.pick_node(self.may_go)
        if node and self.take_out(node, "returns"):
            self.say(f"reboot {node.name}")
            node.cut_power()
            self.power_on(node)
            self.put_back(node)
        return bool(node)

    def enter_maintenance(self) -> bool:
        node = self.pick_node(self.may_go)
        if node:
            self.take_out(node, "open")
        return bool(node)

    def move(self) -> bool:
        name = self.pick_service(lambda one: one in MOVABLE and one not in self.unprotected and self.owner.works(one))
        places = self.swarm.places(name) if name else []
        sources = [place for place in places if places.count(place) == 1]
        target = self.pick_node(lambda node: node.name not in places and node not in self.away())
        if not sources or not target:
            return False
        source = self.random.choice(sources)
        self.job(f"move {name} from {source} to {target.name}", lambda: self.jobs.move(name, source, target.name))
        if name == "pinned":  # The job tells the owner to do so.
            self.owner.files[name]["TaskTemplate"]["Placement"]["Constraints"] = [pin_line(name)]
        return True

    def add_node(self) -> bool:
        if len(self.swarm.nodes) == MOST_NODES:
            return False
        self.say("commission a node")
        node = self.jobs.commission()
        reached = {report.data for report in self.swarm.reports.all if (report.data, "node1") in self.promised}
        self.promised.update({(data, node.name): self.began for data in reached})
        return True

    # ---- the owners' work ---------------------------------------------------------------------

    def allow_start_first(self, name: str) -> None:
        if self.owner.files[name].get("UpdateConfig", {}).get("Order") == "start-first":
            self.overlaps.update({report.data for report in self.swarm.reports.starts(name)})

    def deploy(self) -> None:
        name = self.pick_service()
        self.say(f"deploy {name}")
        self.allow_start_first(name)
        self.owner.deploy(name)

    def runs(self, name: str, release: list[str]) -> bool:
        tasks = self.swarm.running(name)
        return self.owner.works(name) and [release_of(task["Spec"]) for task in tasks] == [release]

    def try_release(self) -> bool:
        """A good release arrives unless a guard makes swarm or us undo it, and a rollback returns to the former one."""
        name = self.pick_service(
            lambda one: one in RELEASED
            and self.swarm.running(one)
            and self.owner.files[one]["Mode"]["Replicated"]["Replicas"]  # A rollback may have undone a scale to 0.
        )
        if not name or not self.is_calm():
            return False
        former, broken = release_of(self.owner.service(name)["Spec"]["TaskTemplate"]), self.random.random() < 0.5
        known, self.keeper.dies = {task["ID"] for task in self.swarm.tasks(name)}, self.random.random() < 0.5
        self.say(
            f"deploy a {'broken' if broken else 'good'} release of {name}"
            + ", and let the controller die" * self.keeper.dies
        )
        self.allow_start_first(name)
        self.owner.deploy(name, broken)
        hits: set[str] = set()

        def has_ended() -> bool:
            self.check()
            present, tasks = release_of(self.owner.service(name)["Spec"]["TaskTemplate"]), [
                one for one in self.swarm.tasks(name) if one["ID"] not in known
            ]
            hits.update(task["ID"] for task in tasks if hit_guard(task))
            has_crashed = any("non-zero exit (1)" in task["Status"].get("Err", "") for task in tasks)
            return has_crashed if "BROKEN=1" in present else self.runs(name, present)

        until(has_ended, f"the deploy of {name} ends")
        with self.keeper.lock:
            self.keeper.dies = False
            self.keeper.run()
            service, config = self.owner.service(name), self.owner.files[name]["UpdateConfig"]
            is_undone = release_of(service["Spec"]["TaskTemplate"]) == former
            is_lined = pin_line(name) in self.owner.files[name]["TaskTemplate"]["Placement"].get("Constraints", [])
            assert not (hits and is_lined), f"{name} has met a guard despite its line"
            may_be_undone = (config["FailureAction"] == "rollback" and (hits or broken)) or (
                config["Order"] == "start-first" and not is_lined
            )
            assert may_be_undone or not is_undone, f"the release of {name} has not arrived"
            if not is_undone and not (broken and config["FailureAction"] == "rollback"):
                self.say(f"roll back {name}")
                self.allow_start_first(name)
                self.owner.roll_back(name)
        until(lambda: self.check() or self.runs(name, former), f"{name} runs its former release")
        return True

    def roll_back(self) -> bool:
        name = self.pick_service(
            lambda one: one not in ("cron", "batch")
            and "BROKEN" not in str(self.owner.service(one).get("PreviousSpec", "BROKEN"))
        )
        if name:
            self.say(f"roll back {name}")
            self.allow_start_first(name)
            self.owner.roll_back(name)
        return bool(name)

    def scale(self) -> None:
        name = self.pick_service(REPLICAS.__contains__)
        replicas = self.random.choice(
            [
                count
                for count in REPLICAS[name]
                if count != self.owner.service(name)["Spec"]["Mode"]["Replicated"]["Replicas"]
            ]
        )
        self.say(f"scale {name} to {replicas}")
        self.owner.scale(name, replicas)

    def deploy_anew(self) -> None:
        name = self.pick_service()
        self.say(f"remove {name}, and deploy it again")
        self.owner.remove(name)
        if self.random.random() < 0.5:
            self.keeper.look()
        self.owner.create(self.owner.files[name])

    def prune(self) -> None:
        node = self.pick_node()
        self.say(f"prune {node.name}")
        node.engine.post("/containers/prune")
        named_too = {"all": ["true"]} if as_numbers(node.engine.api) >= (1, 42) else {}
        node.engine.post("/volumes/prune", query={"filters": json.dumps({"label!": [KEEP], **named_too})})

    # ---- failures -----------------------------------------------------------------------------

    def crash(self) -> bool:
        name = self.pick_service()
        found = [
            (node, one["Id"]) for node in self.swarm.nodes.values() if node.answers for one in node.containers(name)
        ]
        if found:
            node, container = self.random.choice(found)
            self.say(f"crash {name} on {node.name}")
            with contextlib.suppress(EngineError):  # It may have just ended.
                node.engine.post(f"/containers/{container}/kill")
        return bool(found)

    def fail(self, title: str, action: Callable[[Node], None]) -> bool:
        """Nothing else can happen without the manager, so it comes back at once."""
        node = self.pick_node(
            self.may_go if self.random.random() < 0.8 else lambda one: one.name in self.jobs.departures
        )
        if not node:
            return False
        self.say(f"{title} {node.name}")
        action(node)
        if node.name == "node1":
            time.sleep(self.random.choice((1, 8)))
            self.bring_up(node)
        elif self.random.random() < 0.7:
            with contextlib.suppress(AssertionError):  # A manager that has been frozen itself may never notice it.
                self.swarm.await_state(node, "down")
                self.say(f"{node.name} is down")
        return True

    def cut_power(self) -> bool:
        return self.fail("cut the power of", Node.cut_power)

    def freeze(self) -> bool:
        return self.fail("freeze", Node.freeze)

    def restart_engine(self) -> None:
        node = self.pick_node()
        self.say(f"restart the engine of {node.name}")
        node.restart_engine()
        self.await_ready(node)

    def await_ready(self, node: Node) -> None:
        """A node that returns just when swarm gives it up stays down until its engine restarts, with or without
        guards.
        """
        try:
            until(lambda: self.is_ready(node), f"{node.name} is ready", 30)
        except AssertionError:
            self.say(f"swarm still takes {node.name} for down, so restart its engine")
            node.restart_engine()
            self.swarm.await_state(node, "ready")

    def power_on(self, node: Node) -> None:
        node.power_on()
        node.await_engine()
        until(lambda: self.swarm.entry(node), "the manager answers")

    def bring_up(self, node: Node) -> None:
        self.say(f"{'thaw' if node.frozen else 'power on'} {node.name}")
        if node.frozen:
            node.thaw()
        else:
            self.power_on(node)

    def mend(self) -> bool:
        if not self.away():
            return False
        node = self.random.choice(self.away())
        if node.answers:
            self.put_back(node)
        else:
            self.bring_up(node)
        return True
