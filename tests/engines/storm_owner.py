"""The owner's steps in a storm. Each is taken on a service and on its twin, which shows what Docker alone does.

The steps named try_… wait for the twin's outcome, and demand the same of ours. The others do not wait, so that later
steps overtake them; their outcomes are compared when the storm ends. A step that does not fit returns False.
"""

import contextlib
import json
import random
import time
from collections.abc import Callable, Iterator

from ansible.module_utils.clusterctl_engine import EngineError, as_numbers

from owner import KEEP, with_line
from real_swarm import IMAGE, Item
from reports import now
from storm_rules import Judge, Wish
from storm_shapes import BREAKABLE, ONCE, RENAMED, REPLICAS, TWIN
from storm_shapes import constraints_of, has_data, is_held_by_pin, origin, renamed, twin_of
from storm_sight import Sight


class Shaken(Exception):
    """A node has failed by itself, so the twins need not fare alike."""


def with_image(spec: Item, image: str) -> Item:
    spec["TaskTemplate"]["ContainerSpec"]["Image"] = image
    return spec


class Twins:
    def __init__(self, judge: Judge, choices: random.Random, images: list[str]) -> None:
        self.judge, self.random, self.images = judge, choices, iter(images)
        self.swarm, self.keeper, self.owner, self.say = judge.swarm, judge.keeper, judge.owner, judge.say
        self.removed: list[Item] = []  # the files of the services that will return
        self.rollbacks: dict[str, str] = {}  # the image that a rollback must reach, where that is certain
        self.since = 0.0  # when the present comparison began

    def names(self) -> list[str]:
        return [name for name in self.owner.files if not name.startswith(TWIN)]

    def pick(self, fits: Callable[[str], object] = lambda name: True) -> str:
        return self.random.choice([name for name in self.names() if fits(name)] or [""])

    # ---- one write on both sides --------------------------------------------------------------

    def starts_first(self, name: str) -> bool:
        return self.owner.files[name].get("UpdateConfig", {}).get("Order") == "start-first"

    def may_be_undone(self, name: str) -> bool:
        """Swarm may roll an update back after any failure."""
        return self.owner.files[name].get("UpdateConfig", {}).get("FailureAction") == "rollback"

    def may_overlap(self, name: str) -> bool:
        """Docker alone starts first on the old task's node only if a pin or the other nodes leave it no choice."""
        sight = Sight(self.swarm)
        return is_held_by_pin(self.owner.files[name]) or not (sight.all_ready() and sight.all_active())

    def write(self, name: str, action: Callable[[str], object], image: str, stops_tasks: bool = True) -> None:
        """`image` is what the definition must have from now on, or "" if that is not certain."""
        former = self.judge.wishes.pop(name, None)
        self.rollbacks[name] = former.image if former else ""
        if stops_tasks:
            self.judge.disturb(name, TWIN + name)
            if self.starts_first(name) and self.may_overlap(name):
                self.judge.overlaps.update({report.data for report in self.swarm.reports.starts(origin(name))})
        for one in (name, TWIN + name):
            action(one)
        if image and not self.may_be_undone(name):
            self.judge.wishes[name] = Wish(image, time.time())

    def create(self, spec: Item) -> None:
        self.owner.create(spec)
        self.owner.create(twin_of(spec))
        self.judge.disturb(spec["Name"], TWIN + spec["Name"])
        if not self.may_be_undone(spec["Name"]):
            self.judge.wishes[spec["Name"]] = Wish(IMAGE, time.time())

    def add_line(self, name: str) -> None:
        with_line(self.owner.files[name])
        self.write(name, lambda one: self.owner.update(one, lambda _old: self.owner.files[one]), IMAGE)

    def take_away(self, name: str) -> Item:
        """Returns the service's file."""
        spec = self.owner.files[name]
        self.judge.wishes.pop(name, None)
        self.rollbacks.pop(name, None)
        for one in (TWIN + name, name):
            self.judge.disturb(one)
            self.owner.remove(one)
            del self.owner.files[one]
        return spec

    def release(self, name: str, broken: bool = False) -> str:
        image = next(self.images)
        self.say(f"deploy {image} of {name}" + ", which is broken" * broken)
        self.write(name, lambda one: self.owner.deploy(one, broken, image), image)
        return image

    def go_back(self, name: str) -> None:
        self.say(f"roll back {name}")
        self.write(name, self.owner.roll_back, self.rollbacks.get(name, ""))
        if origin(name) == "ring":  # The pin that finishes a rollback which a guard has paused is its next version.
            self.rollbacks[name] = ""

    def resize(self, name: str, replicas: int, sight: Sight) -> None:
        self.say(f"scale {name} to {replicas}")
        wish = self.judge.wishes.get(name)
        only_adds = replicas > sight.replicas(name) and sight.is_settled(name) and sight.is_settled(TWIN + name)
        self.write(name, lambda one: self.owner.scale(one, replicas), wish.image if wish else "", not only_adds)

    # ---- steps that do not wait ---------------------------------------------------------------

    def deploy(self) -> bool:
        if name := self.pick():
            self.release(name)
        return bool(name)

    def roll_back(self) -> bool:
        sight = self.judge.check()

        def has_good_former_version(name: str) -> bool:
            return "BROKEN" not in str(sight.services[name].get("PreviousSpec", "BROKEN"))

        name = self.pick(lambda one: one not in ONCE and all(map(has_good_former_version, (one, TWIN + one))))
        if name:
            self.go_back(name)
        return bool(name)

    def scale(self) -> bool:
        if name := self.pick(lambda one: origin(one) in REPLICAS):
            sight = self.judge.check()
            counts = [count for count in REPLICAS[origin(name)] if count != sight.replicas(name)]
            self.resize(name, self.random.choice(counts), sight)
        return bool(name)

    def remove(self) -> bool:
        """The service returns at once, after a look, or some steps later. Often it is the younger of the two whose
        volumes have one name.
        """
        name = self.pick(lambda one: one == "d_db") if self.random.random() < 0.5 else ""
        if not (name := name or self.pick()):
            return False
        self.say(f"remove {name}")
        self.removed.append(self.take_away(name))
        absence = self.random.choice(("none", "a look", "long"))
        if absence != "none":
            self.keeper.look()
        if absence != "long":
            self.bring_back()
        return True

    def bring_back(self) -> bool:
        if not self.removed:
            return False
        self.say(f"deploy {self.removed[-1]['Name']} again")
        self.create(self.removed.pop())
        return True

    def rename(self) -> bool:
        if name := self.pick(lambda one: origin(one) in RENAMED):
            spec = renamed(self.owner.files[name])
            self.say(f"rename {name} to {spec['Name']}")
            self.take_away(name)
            self.create(spec)
        return bool(name)

    def prune(self) -> None:
        node = self.random.choice([node for node in self.swarm.nodes.values() if node.answers])
        self.say(f"prune {node.name}")
        node.engine.post("/containers/prune")
        named_too = {"all": ["true"]} if as_numbers(node.engine.api) >= (1, 42) else {}
        node.engine.post("/volumes/prune", query={"filters": json.dumps({"label!": [KEEP], **named_too})})

    def delete_configs(self) -> None:
        """Deploy scripts begin like this."""
        self.say("delete all unused configs")
        for config in self.swarm.manager.get("/configs"):
            with contextlib.suppress(EngineError):  # It is in use, or has just been replaced.
                self.swarm.manager.delete("/configs/" + config["ID"])
        if self.random.random() < 0.5 and (name := self.pick(has_data)):
            self.release(name)

    def delete_labels(self) -> bool:
        """A provisioning tool removes the labels that its inventory lacks. Swarm then stops each pinned task there."""
        nodes = [name for name, one in self.judge.check().nodes.items() if "clusterctl.pin." in str(one["Spec"])]
        if not nodes:
            return False
        node = self.random.choice(sorted(nodes))
        self.say(f"remove the labels of pins from {node}")
        labels = self.swarm.entry(self.swarm.nodes[node])["Spec"]["Labels"]
        self.owner.change_node(node, Labels={key: labels[key] for key in labels if "clusterctl.pin." not in key})
        for name in filter(has_data, self.names()):
            self.judge.disturb(name)
        return True

    # ---- steps that compare -------------------------------------------------------------------

    def pick_comparable(self, fits: Callable[[str], object], needs_controller: bool = False) -> tuple[str, Sight]:
        """Ours may wait for a node, and for the controller if it has data and no pin in its file."""

        def is_comparable(name: str) -> bool:
            is_held = is_held_by_pin(self.owner.files[name]) and is_held_by_pin(sight.spec(name))
            may_wait = has_data(name) and (needs_controller or not is_held)
            return (
                origin(name) not in (*ONCE, *self.judge.unprotected)
                and not (self.keeper.is_off and may_wait)
                and sight.time > self.judge.disturbed.get(name, 0) + 1
                and all(sight.is_settled(one) for one in (name, TWIN + name))
                and sight.outcome(name) == sight.outcome(TWIN + name) != []
                and sight.replicas(name) == self.owner.files[name]["Mode"].get("Replicated", {}).get("Replicas", 0)
            )

        sight = self.judge.check()
        is_calm = sight.all_ready() and sight.all_active()
        return self.pick(lambda one: is_calm and fits(one) and is_comparable(one)), sight

    @contextlib.contextmanager
    def comparison(self, name: str) -> Iterator[None]:
        self.since = now() - 1
        if self.starts_first(name) and not has_data(name):
            self.judge.gapless[name] = self.since
        try:
            yield
        except Shaken:
            self.say("    a node has missed its heartbeats, so there is no comparison")
        finally:
            self.keeper.dies = False
            self.judge.gapless.clear()

    def wait(self, condition: Callable[[Sight], object], what: str) -> Sight:
        sight = self.judge.wait(lambda sight: condition(sight) or self.judge.was_shaken(sight, self.since), what)
        if not condition(sight):
            raise Shaken
        return sight

    def await_twin(self, name: str, what: str) -> Sight:
        def is_alike(sight: Sight) -> bool:
            twin = TWIN + name
            return sight.outcome(name) == sight.outcome(twin) and sight.is_settled(twin) and sight.is_settled(name)

        return self.wait(is_alike, f"{name} {what}, as its twin does")

    def let_controller_finish(self) -> Sight:
        with self.keeper.lock:
            self.keeper.dies = False
            if not self.keeper.is_off:
                self.keeper.run()
            return self.judge.check()

    def try_release(self) -> bool:
        """A good release arrives, and a rollback returns to the former one."""
        name, before = self.pick_comparable(lambda one: True)
        if not name:
            return False
        with self.comparison(name):
            self.keeper.dies = not self.keeper.is_off and self.random.random() < 0.5
            if self.keeper.dies:
                self.say("let the controller die after its next write of a service")
            image = self.release(name)
            if self.await_arrival(name, image, before):
                self.go_back(name)
                sight = self.await_twin(name, "runs its former release")
                assert sight.image(name) == before.image(name), f"the rollback of {name} has not reached its image"
        return True

    def await_arrival(self, name: str, image: str, before: Sight) -> bool:
        """Returns whether the former release is still the rollback version.

        A guard may delay a deploy. It may end one only if swarm rolls that back, or pauses it between two replicas.
        """
        known = {task["ID"] for task in before.tasks(name)}
        hits: set[str] = set()

        def has_ended(sight: Sight) -> bool:
            hits.update({task["ID"] for task in sight.tasks(name)} & self.judge.hits - known)
            has_begun = hits or image in sight.outcome(name)
            return bool(has_begun) and not sight.is_updating(name) and sight.works(name)

        self.wait(has_ended, f"the deploy of {name} ends")
        may_meet_guard = has_data(name) and not is_held_by_pin(self.owner.files[name])
        assert may_meet_guard or not hits, f"{name} has met a guard, although it has its pin or no data"
        self.let_controller_finish()
        sight = self.wait(has_ended, f"the deploy of {name} ends")
        keeps_rollback = True
        if hits and set(sight.outcome(name)) != {image} and (self.may_be_undone(name) or sight.replicas(name) > 1):
            self.say(f"    a guard has held the deploy up, so update the image of {name} again")
            keeps_rollback = sight.image(name) != image
            self.write(
                name, lambda one: one == name and self.owner.update(one, lambda old: with_image(old, image)), image
            )
            self.rollbacks[name] = ""
        self.await_twin(name, f"runs {image}")
        self.let_controller_finish()
        return keeps_rollback

    def try_broken_release(self) -> bool:
        """Swarm or the owner rolls it back."""
        name, before = self.pick_comparable(lambda one: origin(one) in BREAKABLE, needs_controller=True)
        if not name:
            return False
        former, known = before.image(name), {task["ID"] for task in before.all_tasks}

        def has_ended(sight: Sight, one: str) -> bool:
            if sight.image(one) == former:
                return bool(sight.running(one))
            errors = (task["Status"].get("Err", "") for task in sight.tasks(one) if task["ID"] not in known)
            return not sight.is_updating(one) and any("non-zero exit (1)" in error for error in errors)

        self.release(name, broken=True)
        self.judge.wait(lambda sight: has_ended(sight, name), f"the deploy of {name} ends")
        self.let_controller_finish()
        sight = self.judge.wait(
            lambda sight: has_ended(sight, name) and has_ended(sight, TWIN + name), f"the deploy of {name} ends"
        )
        self.say(f"roll back {name}, unless that has happened")
        self.write(name, lambda one: None if sight.image(one) == former else self.owner.roll_back(one), former)
        self.rollbacks[name] = ""
        self.judge.wait(lambda sight: set(sight.outcome(name)) == {former}, f"{name} runs its former release")
        return True

    def try_scale_up(self) -> bool:
        """The added replicas run, and the others go on. Those with one volume's name each get a node of their own."""

        def can_grow(name: str) -> bool:
            replicas = self.owner.files[name]["Mode"].get("Replicated", {}).get("Replicas", 3)
            return replicas < 3 and (name == "app" or 3 in REPLICAS.get(origin(name), ()))

        name, sight = self.pick_comparable(can_grow, needs_controller=True)
        if not name:
            return False
        self.judge.app_has_grown |= name == "app"
        with self.comparison(name):
            if name == "app" and self.random.random() < 0.7:
                self.grow_without_controller(name, sight)
            else:
                self.resize(name, 3, sight)
            places = self.await_twin(name, "runs three replicas").places(name)
            assert name != "app" or len(set(places)) == 3, f"{name} runs on {places}"
        if name == "app":
            self.judge.may_share.add(name)
        return True

    def grow_without_controller(self, name: str, before: Sight) -> None:
        """Swarm avoids a node after five failures, so each added replica has had its chance to join the first."""
        known = set(self.judge.hits)

        def has_had_its_chance(sight: Sight) -> bool:
            is_held = bool(constraints_of(sight.spec(name)))
            return is_held or sight.works(name) or len(self.judge.hits - known) > 6 * len(self.swarm.nodes)

        with self.keeper.lock:
            self.say("stop the controller until the added replicas have met all guards")
            self.resize(name, 3, before)
            self.wait(has_had_its_chance, f"the added replicas of {name} meet the guards")

    def behind(self, sight: Sight) -> list[str]:
        """Returns the services whose image differs from what the owner has asked for, unlike their twins'."""
        return [
            name
            for name, wish in self.judge.wishes.items()
            if sight.image(name) != wish.image and sight.image(TWIN + name) == wish.image
        ]
