"""What happens to the nodes in a storm: our jobs, and failures. A step that does not fit returns False."""

import contextlib
import time
from collections.abc import Callable, Iterator
from typing import Any

from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.swarm.base.pin import pin_line, without_pin

from jobs import WAIT, Jobs
from real_swarm import Item, Node, until
from role_modules import StepFailed
from storm_owner import Twins
from storm_shapes import MOVABLE, TWIN, has_data, origin
from storm_sight import Sight

MOST_NODES = 4


class Nodes:
    def __init__(self, twins: Twins) -> None:
        self.twins, self.judge, self.random, self.say = twins, twins.judge, twins.random, twins.say
        self.swarm, self.keeper, self.owner = twins.swarm, twins.keeper, twins.owner
        self.jobs = Jobs(self.swarm, self.keeper)
        self.jobs.move_data = True

    def is_calm(self, sight: Sight) -> bool:
        return (
            not self.jobs.departures
            and not self.judge.unprotected
            and sight.all_ready()
            and all(sight.works(name) and sight.update_state(name).endswith("completed") for name in self.owner.files)
        )

    def pick(self, fits: Callable[[Node], bool] = lambda node: True) -> Node | None:
        """Only nodes that answer are drawn, and workers with data more often."""
        nodes = [node for node in self.swarm.nodes.values() if node.answers and fits(node)]
        with_data = {one.node for one in self.swarm.reports.all if has_data(one.service) and one.service != "agent"}
        weights = [5 if node.name in with_data - {"node1"} else 1 for node in nodes]
        return self.random.choices(nodes, weights)[0] if nodes else None

    def away(self) -> list[Node]:
        return [node for node in self.swarm.nodes.values() if not node.answers or node.name in self.jobs.departures]

    def may_go(self, node: Node) -> bool:
        return node not in self.away() and len(self.away()) < len(self.swarm.nodes) - 1

    # ---- our jobs -----------------------------------------------------------------------------

    def job(self, title: str, work: Callable[[], list[Item]]) -> bool:
        """A job may be refused, or fail, only while something else is wrong. Returns whether it has succeeded."""
        calm = self.is_calm(self.judge.check())
        self.say(title)
        self.jobs.wait = WAIT if calm else 20
        try:
            for warning in work():
                self.say(f"    warning {warning['code']}: {warning['message']}")
                is_harmful = warning["code"] in ("left_data", "volume_lost") and TWIN not in warning["message"]
                assert self.judge.unprotected or not is_harmful, warning["message"]
        except StepFailed as error:
            if calm and Sight(self.swarm).all_ready() and all(node.answers for node in self.swarm.nodes.values()):
                raise
            self.say(f"    failed: {error}")
            return False
        finally:
            self.judge.disturb()
            self.twins.rollbacks.clear()  # A job may write a definition.
        return True

    def definitions(self, sight: Sight) -> list[tuple[Item, Item]]:
        """No guard stands for several replicas with one volume's name, so a job's pin costs their rollback version."""
        names = (name for name in self.owner.files if has_data(name) and (name != "app" or sight.replicas(name) < 2))
        services = (sight.services[name] for name in names)
        return [(without_pin(one["Spec"]), without_pin(one.get("PreviousSpec", one["Spec"]))) for one in services]

    def take_out(self, node: Node, absence: str) -> bool:
        sight = self.judge.check()
        before = self.definitions(sight) if self.is_calm(sight) else None
        done = self.job(f"drain {node.name}", lambda: self.jobs.take_out(node.name, absence))
        after = self.definitions(self.judge.check())
        assert before in (None, after), f"the drain has changed a guarded service: {before} became {after}"
        if not done and node.name in self.jobs.departures:
            self.put_back(node)
        return done

    def put_back(self, node: Node) -> None:
        self.await_ready(node)
        self.job(f"activate {node.name}", lambda: self.jobs.put_back(node.name))
        assert node.name not in self.jobs.departures, f"{node.name} cannot return"

    def reboot(self) -> bool:
        node = None if self.keeper.is_off else self.pick(self.may_go)
        if node:
            self.restart(node)
        return bool(node)

    def restart(self, node: Node) -> None:
        if self.take_out(node, "returns"):
            self.say(f"reboot {node.name}")
            node.cut_power()
            self.power_on(node)
            self.judge.disturb()
            self.put_back(node)

    def reboot_after_moves(self) -> bool:
        """As `reboot --move-data`. A power cut may hit the source or the target at any step of a move."""
        sight = self.judge.check()
        homes = {
            place for name in self.owner.files if origin(name) in (*MOVABLE, "wiki") for place in sight.places(name)
        }
        node = self.pick(lambda one: one.name in homes and self.may_go(one))
        if not node or self.keeper.is_off or self.judge.unprotected:
            return False
        before = self.definitions(sight) if self.is_calm(sight) else None
        reports = (one for one in self.swarm.reports.all if has_data(one.service) and one.node == node.name)
        volumes = {one.data.partition("@")[0].partition("/")[2] for one in reports}
        self.judge.moved.update((name, volume) for name in self.swarm.nodes for volume in volumes)
        self.judge.vacated.add(node.name)
        first = self.random.sample(sorted(self.swarm.nodes), 1)
        if before and first != [node.name] and self.random.random() < 0.5:
            self.jobs.copy_ahead(node.name, *first)
        with self.cutting_power_at(self.random.choice(("", "", "", "begin", "stop", "commit", "start", "end"))) as cut:
            done = self.job(f"move the data from {node.name}", lambda: self.jobs.move_away(node.name, *first))
        if cut or not done:
            self.end_moves(cut)
        else:
            after = self.definitions(self.judge.check())
            assert before is None or [one for one, _ in before] == [one for one, _ in after], f"{before} became {after}"
        if self.may_go(node):
            self.restart(node)
        return True

    @contextlib.contextmanager
    def cutting_power_at(self, step: str) -> Iterator[list[Node]]:
        """The list gets the worker that has lost its power before that step of a move."""
        lead, side, cut = self.jobs.lead, self.random.choice(("source", "target")), []

        def cut_and_lead(op: str, move: Item, **arguments: Any) -> Item:
            node = self.swarm.nodes[move[side]["name"]]
            if op == step and not cut and node.name != "node1" and node.answers:
                self.say(f"    cut the power of {node.name} before the step {op}")
                cut.append(node)
                node.cut_power()
                self.judge.disturb()
                self.jobs.wait = 20
                self.swarm.await_state(node, "down")
            return lead(op, move, **arguments)

        self.jobs.lead = cut_and_lead
        try:
            yield cut
        finally:
            del self.jobs.lead

    def end_moves(self, cut: list[Node]) -> None:
        """As the job's undo or its repetition, once the nodes are back."""
        for node in cut:
            self.bring_up(node)
            self.await_ready(node)
        self.job("end the moves that broke off", self.jobs.end_moves)

    def enter_maintenance(self) -> bool:
        node = None if self.keeper.is_off else self.pick(self.may_go)
        if node:
            self.take_out(node, "open")
        return bool(node)

    def move(self) -> bool:
        sight = self.judge.check()
        name = self.twins.pick(
            lambda one: origin(one) in MOVABLE and origin(one) not in self.judge.unprotected and sight.works(one)
        )
        places = sight.places(name) if name else []
        sources = [place for place in places if places.count(place) == 1]
        target = self.pick(lambda node: node.name not in places and node not in self.away())
        if self.keeper.is_off or not sources or not target:
            return False
        source = self.random.choice(sources)
        volumes = {one.data.partition("/")[2] for one in self.swarm.reports.starts(origin(name))}
        self.judge.moved.update((node, volume) for node in (source, target.name) for volume in volumes)
        self.job(f"move {name} from {source} to {target.name}", lambda: self.jobs.move(name, source, target.name))
        if name == "pinned":  # The job tells the owner to do so.
            self.owner.files[name]["TaskTemplate"]["Placement"]["Constraints"] = [pin_line(name)]
        return True

    def add_node(self) -> bool:
        if self.keeper.is_off or len(self.swarm.nodes) == MOST_NODES:
            return False
        self.say("commission a node")
        node, promised = self.jobs.commission(), self.judge.promised
        promised.update({(data, node.name): self.judge.began for data, place in promised if place == "node1"})
        return True

    # ---- failures -----------------------------------------------------------------------------

    def crash(self) -> bool:
        name = self.twins.pick()
        nodes = [node for node in self.swarm.nodes.values() if node.answers]
        found = [(node, one["Id"]) for node in nodes for one in node.containers(name)] if name else []
        if found:
            node, container = self.random.choice(found)
            self.say(f"crash {name} on {node.name}")
            with contextlib.suppress(EngineError):  # It may have just ended.
                node.engine.post(f"/containers/{container}/kill")
            self.judge.disturb(name)
        return bool(found)

    def fail(self, title: str, action: Callable[[Node], None]) -> bool:
        """Nothing else can happen without the manager, so it comes back at once."""
        node = self.pick(self.may_go if self.random.random() < 0.8 else lambda one: one.name in self.jobs.departures)
        if not node:
            return False
        self.say(f"{title} {node.name}")
        action(node)
        self.judge.disturb()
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
        node = self.pick()
        self.say(f"restart the engine of {node.name}")
        node.restart_engine()
        self.await_ready(node)
        self.judge.disturb()

    def await_ready(self, node: Node) -> None:
        """A node that returns just when swarm gives it up stays down until its engine restarts, with or without
        guards.
        """
        try:
            until(lambda: self.swarm.entry(node)["Status"]["State"] == "ready", f"{node.name} is ready", 30)
        except AssertionError:
            self.say(f"swarm still takes {node.name} for down, so restart its engine")
            node.restart_engine()
            self.swarm.await_state(node, "ready")
            self.judge.disturb()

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
        self.judge.disturb()

    def mend(self) -> bool:
        """Only a job activates a node, so that needs the controller."""
        nodes = [node for node in self.away() if not (node.answers and self.keeper.is_off)]
        if not nodes:
            return False
        node = self.random.choice(nodes)
        if node.answers:
            self.put_back(node)
        else:
            self.bring_up(node)
        return True
