"""What must hold during a storm. The judge knows only what an owner can see: Docker's API, the files on the nodes and
the programs' reports.
"""

import collections
import contextlib
import datetime
import time
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

from ansible.module_utils.clusterctl_engine import EngineError

from keeper import Keeper
from owner import Owner
from real_swarm import Item, RealSwarm, until
from reports import Fault, Report, now
from storm_shapes import ONCE, TWIN, constraints_of, has_data, origin
from storm_sight import Sight, image_of, met_guard

POLL = 0.7  # seconds between two sights
LAG = 3  # Swarm has acted on a change after so many seconds.


class Wish(NamedTuple):
    """The owner has asked for this image at this Unix time."""

    image: str
    since: float


class Judge:
    def __init__(self, swarm: RealSwarm, keeper: Keeper, owner: Owner) -> None:
        self.swarm, self.keeper, self.owner, self.began = swarm, keeper, owner, now()
        self.log: list[tuple[float, str]] = []
        self.promised: dict[tuple[str, str], float] = {}  # since when the data must not start afresh on the node
        self.overlaps: collections.Counter[str] = collections.Counter()  # the second writers that start-first asked for
        self.unprotected: set[str] = set()  # These services left their data before a guard could stand.
        self.may_share: set[str] = set()  # Docker alone puts several of their replicas on one node.
        self.moved: set[tuple[str, str]] = set()  # A job may set aside this node's copy of this volume.
        self.vacated: set[str] = set()  # A job may have moved the data away from these nodes.
        self.app_has_grown = False
        self.wishes: dict[str, Wish] = {}  # It lacks a service whose update swarm may roll back.
        self.steady: dict[str, tuple[float, set[str]]] = {}  # since when these tasks have no reason to stop
        self.disturbed: dict[str, float] = {}
        self.gapless: dict[str, float] = {}  # since when a task of the service must run at each moment
        self.hits: set[str] = set()  # the tasks that have met a guard

    def say(self, text: str) -> None:
        self.log.append((now(), text))

    def check(self) -> Sight:
        self.keeper.check()
        sight = until(lambda: Sight(self.swarm), "the manager answers")
        self.hits.update(task["ID"] for task in sight.all_tasks if met_guard(task))
        for rule in (self.wrong_starts, self.lost_content, self.former_images, self.stops, self.gaps, self.wrong_pins):
            for fault in rule(sight):
                raise AssertionError(str(fault))
        return sight

    def wait(self, condition: Callable[[Sight], Any], what: str) -> Sight:
        """Returns the first sight in which the condition holds, and checks all of them."""
        return until(lambda: condition(sight := self.check()) and sight, what, pause=POLL)

    def was_shaken(self, sight: Sight, since: float) -> bool:
        """On a busy machine, a node may miss its heartbeats without the storm's help."""
        return not sight.all_ready() or any(
            when > since for node in self.swarm.nodes.values() for when in self.swarm.registrations(node)
        )

    # ---- data ---------------------------------------------------------------------------------

    def note_promises(self, sight: Sight) -> None:
        """One quick look after a start has to be enough to guard the data on every node that it can reach."""
        up = [name for name, node in self.swarm.nodes.items() if node.answers]
        if self.keeper.is_off or not all(map(sight.is_ready, up)):
            return
        started = {task["ID"] for task in sight.all_tasks if task["Status"]["State"] in ("running", "complete")}
        written = {
            report.data
            for report in self.swarm.reports.all
            if report.event == "wrote" and report.task in started and report.node in up and has_data(report.service)
        }
        if new := {(data, node) for data in written for node in up} - set(self.promised):
            self.keeper.look()
            self.promised.update(dict.fromkeys(new, now()))

    def wrong_starts(self, _sight: Sight) -> Iterator[Fault]:
        overlaps = self.overlaps.copy()
        for fault in self.swarm.reports.faults():
            report = fault.report
            if not has_data(report.service) or report.service in self.unprotected:
                continue
            if fault.kind == "twice" and (report.service in self.may_share or self.is_dockers_own_overlap(report)):
                continue
            if fault.kind != "twice" and self.is_another_replica(report):
                continue
            if fault.kind == "twice" and overlaps[report.data]:
                overlaps[report.data] -= 1
            elif fault.kind == "empty" and report.time < self.promised.get((report.data, report.node), now()):
                self.say(f"before a guard could stand, {fault}")
                self.unprotected.add(report.service)
            else:
                yield fault

    def is_another_replica(self, start: Report) -> bool:
        """The data of app is named after its node, so after a move another replica may begin anew under that name."""
        return start.service == "app" and start.node in self.vacated and self.app_has_grown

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
        updates, removals = (
            [when for when, name in writes if origin(name) == start.service]
            for writes in (self.owner.updates, self.owner.removals)
        )
        if any(before - 10 < when < before for when in removals):
            return True  # The other task may be that of the removed service, which was just starting.
        is_global = start.service == "agent"  # A change of its node overtakes its update too.
        return sum(before < when < start.time for when in updates) + is_global > 1 or any(
            before < when < start.time for when in self.swarm.registrations(self.swarm.nodes[start.node])
        )

    def lost_content(self, _sight: Sight) -> Iterator[str]:
        """What a program has written stays under its name, unless a job has moved it. That holds for twins too."""
        for node, data in {(one.node, one.data) for one in self.swarm.reports.all if one.event == "wrote"}:
            service, _, source = data.partition("@")[0].partition("/")
            if has_data(service.removeprefix(TWIN)) and (node, source) not in self.moved:
                folder = source.lstrip("/") if source.startswith("/") else f"docker/volumes/{source}/_data"
                if not (self.swarm.nodes[node].folder / folder / service).exists():
                    yield f"{data} was renamed or removed on {node}, outside a job"

    # ---- tasks --------------------------------------------------------------------------------

    def former_images(self, sight: Sight) -> Iterator[str]:
        for name, wish in self.wishes.items():
            for task in sight.tasks(name):
                if (
                    image_of(task["Spec"]) != wish.image
                    and datetime.datetime.fromisoformat(task["CreatedAt"]).timestamp() > wish.since + LAG
                    and self.swarm.reports.has_written(task["ID"])
                ):
                    yield f"{name} has started {image_of(task['Spec'])}, not {wish.image} (task {task['ID'][:8]})"

    def disturb(self, *names: str) -> None:
        """The tasks of these services, or else of all, may stop for what the storm does or has just done."""
        for name in names or list(self.owner.files):
            self.steady.pop(name, None)
            self.disturbed[name] = time.time()

    def stops(self, sight: Sight) -> Iterator[str]:
        """Once a service has settled, its tasks run until the owner, a job or a failure ends them."""
        for name in self.owner.files:
            if name in self.steady:
                since, tasks = self.steady[name]
                if stopped := tasks - {task["ID"] for task in sight.running(name)}:
                    if origin(name) not in self.unprotected and not self.was_shaken(sight, since):
                        yield f"{name} has lost the task {min(stopped)[:8]} for no reason"
                    self.disturb(name)
            elif (
                origin(name).removeprefix(TWIN) not in ONCE
                and sight.time > self.disturbed.get(name, 0) + LAG
                and sight.all_ready()
                and sight.is_settled(name)
            ):
                self.steady[name] = now() - LAG, {task["ID"] for task in sight.running(name)}

    def gaps(self, sight: Sight) -> Iterator[str]:
        for name, since in list(self.gapless.items()):
            if not sight.running(TWIN + name):
                del self.gapless[name]
            elif not sight.running(name) and not self.was_shaken(sight, since):
                yield f"{name} has a gap despite start-first, and its twin has none"

    def wrong_pins(self, sight: Sight) -> Iterator[str]:
        for name in self.owner.files:
            if not has_data(name) and any("clusterctl" in line for line in constraints_of(sight.spec(name))):
                yield f"{name} was pinned, although it has no data to keep"

    def missing(self, sight: Sight) -> list[str]:
        """Returns our services that lack a task."""
        return [
            name
            for name in self.owner.files
            if not name.startswith(TWIN)
            and origin(name) not in self.unprotected
            and not sight.works(name)
            and not self.has_ended_by_its_rules(sight, name)
        ]

    def has_ended_by_its_rules(self, sight: Sight, name: str) -> bool:
        """Swarm may give a task up after failures in which no guard had a part, and keep one too many after a failed
        start-first.
        """
        policy, tasks = self.owner.files[name]["TaskTemplate"]["RestartPolicy"], sight.tasks(name)
        if sight.replicas(name) < len(sight.running(name)):
            return not has_data(name) or len(sight.running(name)) <= len(sight.running(TWIN + name))
        if not tasks or any(task["DesiredState"] in ("ready", "running") for task in tasks):
            return False
        if policy["Condition"] == "none":
            return not met_guard(tasks[-1])
        return len(tasks) > policy.get("MaxAttempts", len(tasks)) and not any(map(met_guard, tasks))

    # ---- the report ---------------------------------------------------------------------------

    def story(self, fault: str = "") -> str:
        """Returns the steps, and the state of each service that lacks a task or that the fault names."""
        starts = [
            (
                one.time,
                f"    {one.data} finds {'another writer' if one.event == 'twice' else f'generation {one.generation}'}"
                f" on {one.node} (task {one.task[:8]})",
            )
            for one in self.swarm.reports.all
            if one.event != "wrote" and not one.service.startswith(TWIN)
        ]
        lines = [f"{when - self.began:6.1f} {text}" for when, text in sorted(self.log + self.keeper.log + starts)]
        with contextlib.suppress(EngineError, KeyError):
            sight = Sight(self.swarm)
            named = set(fault.replace("/", " ").split()) & set(self.owner.files)
            for name in sorted(named | set(self.missing(sight))):
                lines += self.state_of(sight, name) + self.state_of(sight, TWIN + name.removeprefix(TWIN))
            lines += [f"{name} is {one['Status']['State']}, {one['Spec']}" for name, one in sorted(sight.nodes.items())]
        return "\n".join(lines + [f"The logs of the engines are in {self.swarm.logs}."])

    def state_of(self, sight: Sight, name: str) -> list[str]:
        def line(task: Item) -> str:
            return (
                f"    {task['ID'][:8]} slot {task.get('Slot')} on {self.swarm.name_of(task.get('NodeID', ''))},"
                f" {image_of(task['Spec'])}: {task['Status']['State']}, should be {task['DesiredState']};"
                f" {task['Status'].get('Err', '')}"
            )

        return [
            f"{name} asks for {sight.replicas(name)} of {sight.image(name)};"
            f" {sight.spec(name)['TaskTemplate'].get('Placement')}; {sight.services[name].get('UpdateStatus')}",
            *map(line, sight.tasks(name)),
        ]
