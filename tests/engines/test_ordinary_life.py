"""With guards on every node, the owners of services go on working as before, and need no command of ours."""

import os
import subprocess
import time

import pytest
from ansible.module_utils.swarm.base.pin import pin_labels
from ansible.module_utils.swarm.base.service import hit_guard

import guard_runs
from jobs import Jobs
from keeper import Keeper
from owner import Owner, definition, with_line
from real_swarm import until


class Life:
    """`db` runs on node2 of three, and is guarded."""

    def __init__(self, swarm, keeper):
        self.swarm, self.keeper, self.owner = swarm, keeper, Owner(swarm)
        self.owner.start_on(definition("db", "rows"), "node2")
        keeper.start()
        self.await_guards("rows", "node1", "node3")

    def guarded(self, volume):
        return [
            name
            for name, node in self.swarm.nodes.items()
            if "clusterctl.guard" in (node.volumes().get(volume, {}).get("Labels") or {})
        ]

    def wanted_tasks(self, name):
        return [task for task in self.swarm.tasks(name) if task["DesiredState"] in ("ready", "running")]

    def await_guards(self, volume, *nodes):
        until(lambda: self.keeper.check() or self.guarded(volume) == sorted(nodes), f"{volume} has guards on {nodes}")

    def crowd(self, node):
        """Swarm then tries the other nodes first."""
        self.owner.start(definition("crowd", replicas=3, constraints=("node.hostname==" + node,)))

    def delete_volume(self, node, volume):
        engine = self.swarm.nodes[node].engine
        until(
            lambda: engine.post("/containers/prune") and engine.delete("/volumes/" + volume) is None,
            "the volume is deleted",
        )

    def await_start(self, name, count):
        until(
            lambda: self.keeper.check() or len(self.swarm.reports.starts(name)) >= count and self.owner.works(name),
            f"{name} starts",
        )
        return self.swarm.reports.starts(name)[-1]


@pytest.fixture
def life(new_swarm):
    swarm = new_swarm(3)
    with Keeper(swarm) as keeper:
        yield Life(swarm, keeper)


def test_a_first_deploy_a_scale_up_a_global_service_and_a_new_node_need_no_command(life):
    (first,) = life.owner.start(definition("ring", "part-{{.Task.Slot}}"))
    life.await_guards("part-1", *set(life.swarm.nodes) - {first})
    life.owner.scale("ring", 2)
    _first, second = life.owner.await_service("ring")
    life.await_guards("part-2", *set(life.swarm.nodes) - {second})
    life.owner.start(definition("agent", "positions", mode={"Global": {}}))
    Jobs(life.swarm, life.keeper).commission()
    life.await_guards("rows", "node1", "node3", "node4")
    assert (
        len(life.owner.await_service("agent")) == 4
        and not life.guarded("positions")
        and not life.swarm.reports.faults()
    )


def test_a_stack_that_is_removed_and_deployed_again_is_led_to_its_data(life):
    life.crowd("node2")
    life.owner.remove("db")
    life.keeper.look()
    life.owner.create(life.owner.files["db"])
    start = life.await_start("db", 2)
    assert (start.node, start.generation) == ("node2", 2)


def test_a_task_that_swarm_has_given_up_at_a_guard_is_led_to_its_data(life):
    life.crowd("node2")
    life.owner.files["db"]["TaskTemplate"]["RestartPolicy"]["MaxAttempts"] = 1
    with life.keeper.lock:
        life.owner.deploy("db")
        hit = until(lambda: [task for task in life.swarm.tasks("db") if hit_guard(task)][1:], "db hits two guards")
    assert "node2" in hit[0]["Status"]["Err"]
    start = life.await_start("db", 2)
    assert (start.node, start.generation) == ("node2", 2)


def test_an_owner_who_deletes_the_volume_starts_over(life):
    life.owner.remove("db")
    life.delete_volume("node2", "rows")
    life.crowd("node2")
    life.owner.create(life.owner.files["db"])
    start = life.await_start("db", 2)
    assert start.generation == 0
    life.await_guards("rows", *set(life.swarm.nodes) - {start.node})


def test_a_volume_that_gets_a_device_of_its_own_loses_its_guards(life):
    """A tmpfs stands in for NFS, which the kernel may lack. With both, the service can run on any node."""
    life.owner.remove("db")
    life.delete_volume("node2", "rows")
    spec = definition("db", "rows", constraints=("node.hostname==node3",))
    spec["TaskTemplate"]["ContainerSpec"]["Mounts"][0]["VolumeOptions"]["DriverConfig"] = {
        "Name": "local",
        "Options": {"type": "tmpfs", "device": "tmpfs"},
    }
    life.owner.create(spec)
    assert life.await_start("db", 2).node == "node3"
    life.await_guards("rows")


def test_a_service_stays_down_while_its_node_is_dead_unless_it_may_leave_its_data(life):
    with life.keeper.lock:
        life.owner.start_on(definition("cache", "scratch", labels={"clusterctl.leave-data": "true"}), "node2")
    life.keeper.look()
    node = life.swarm.nodes["node2"]
    node.cut_power()
    assert life.await_start("cache", 2).node != "node2"
    until(lambda: any(map(hit_guard, life.swarm.tasks("db"))), "db hits a guard")
    node.power_on()
    node.await_engine()
    start = life.await_start("db", 2)
    assert (start.node, start.generation) == ("node2", 1)


@pytest.mark.parametrize("absence", ["drain", "power cut"])
def test_a_start_first_deploy_while_the_node_is_away_leaves_one_writer(life, absence):
    """Swarm gives the waiting slot a second task, and pauses the update when that hits a guard."""
    node, jobs = life.swarm.nodes["node2"], Jobs(life.swarm, life.keeper)
    life.owner.files["db"]["UpdateConfig"]["Order"] = "start-first"
    with life.keeper.lock:
        if absence == "drain":
            jobs.take_out("node2")
        else:
            node.cut_power()
            until(lambda: any(map(hit_guard, life.swarm.tasks("db"))), "db hits a guard")
        until(
            lambda: len(life.wanted_tasks("db")) == 2 or life.owner.deploy("db") or time.sleep(3),
            "the slot has a second task",
        )
        if absence == "drain":
            life.keeper.run = (
                lambda with_survey=True: None
            )  # In a reboot, the guards need not run before the activation.
            jobs.put_back("node2")
    if absence == "power cut":
        until(lambda: pin_labels(life.owner.service("db")["Spec"]), "db is pinned")
        node.power_on()
        node.await_engine()
    life.await_start("db", 2)
    until(lambda: len(life.wanted_tasks("db")) == 1, "the second task ends")
    assert len(life.swarm.reports.starts("db")) == 2 and not life.swarm.reports.faults()


def test_leading_a_task_does_not_spread_the_failed_update_of_a_global_service(life):
    """At each change of an active node, swarm replaces its outdated global tasks, even if their update is paused."""
    life.owner.start(definition("proxy", mode={"Global": {}}))
    life.owner.files["proxy"]["TaskTemplate"]["ContainerSpec"]["Command"] = ["/missing"]
    life.owner.files["proxy"]["TaskTemplate"]["RestartPolicy"]["Condition"] = "none"
    life.owner.deploy("proxy")
    until(lambda: life.owner.service("proxy").get("UpdateStatus", {}).get("State") == "paused", "the update is paused")
    serving = life.swarm.places("proxy")
    with life.keeper.lock:
        life.crowd("node2")
        life.owner.remove("db")
        life.owner.create(life.owner.files["db"])
        until(lambda: any(map(hit_guard, life.swarm.tasks("db"))), "db hits a guard")
        life.keeper.run()
    assert life.await_start("db", 2).node == "node2"
    assert life.swarm.places("proxy") == serving != []


def test_a_start_on_purpose_happens_once_however_long_the_pin_takes(life, monkeypatch):
    swarm, pin = life.swarm, guard_runs.PinCommand.pin
    monkeypatch.setattr(guard_runs.PinCommand, "pin", lambda command: time.sleep(5) or pin(command))
    life.crowd("node3")
    with life.keeper.lock:
        swarm.nodes["node2"].cut_power()
        swarm.await_state(swarm.nodes["node2"], "down")
        guard_runs.pin(swarm.manager, swarm.reachable(), "db", swarm.nodes["node3"].id, empty=True)
    life.await_start("db", 2)
    assert [start.node for start in swarm.reports.starts("db")] == ["node2", "node3"]


def test_a_pin_takes_back_the_copy_that_a_start_on_purpose_has_given_up(life, monkeypatch):
    swarm, node, during = life.swarm, life.swarm.nodes["node2"], []
    take_back = guard_runs.take_back
    monkeypatch.setattr(
        guard_runs,
        "take_back",
        lambda *given: during.append(swarm.entry(node)["Spec"]["Availability"]) or take_back(*given),
    )
    node.cut_power()
    swarm.await_state(node, "down")
    with life.keeper.lock:
        guard_runs.pin(swarm.manager, swarm.reachable(), "db", empty=True)
    node.power_on()
    node.await_engine()
    until(lambda: "node2" in life.guarded("rows"), "the copy is renamed, and a guard takes its place")
    with life.keeper.lock:
        notices = guard_runs.pin(swarm.manager, swarm.reachable(), "db", node.id)
    start = life.await_start("db", 3)
    assert (start.node, start.generation) == ("node2", 1) and list(node.volumes()) == ["rows"]
    assert [one["code"] for one in notices] == ["old_copy", "pinned", "old_copy"]
    assert during + [swarm.entry(node)["Spec"]["Availability"]] == ["pause", "active"]


@pytest.mark.parametrize("is_pinned", [True, False])
def test_files_that_an_owner_has_copied_into_a_guard_become_the_volume(life, is_pinned):
    swarm, source, target = life.swarm, life.swarm.nodes["node2"], life.swarm.nodes["node3"]
    life.owner.scale("db", 0)
    until(lambda: not source.containers("db"), "db has stopped")
    subprocess.run(["cp", "-aT", *(node.volumes()["rows"]["Mountpoint"] for node in (source, target))], check=True)
    files = sorted(os.listdir(source.volumes()["rows"]["Mountpoint"]))
    with life.keeper.lock:
        if is_pinned:
            guard_runs.pin(swarm.manager, swarm.reachable(), "db", target.id)
        else:
            guard_runs.renew(swarm.manager, swarm.reachable(), "off")
        assert "node3" not in life.guarded("rows") and list(target.volumes()) == ["rows"]
        assert sorted(os.listdir(target.volumes()["rows"]["Mountpoint"])) == files != []
    if is_pinned:
        life.owner.scale("db", 1)
        start = life.await_start("db", 2)
        assert (start.node, start.generation) == ("node3", 2)


def test_a_pinned_service_that_is_renamed_just_after_a_survey_starts_on_its_folder(new_swarm, monkeypatch):
    swarm, renew = new_swarm(3), guard_runs.renew
    owner, keeper = Owner(swarm), Keeper(swarm)
    swarm.provide_path("/srv/wiki")
    owner.start_on(definition("wiki", "/srv/wiki"), "node2")
    owner.update("wiki", with_line)
    keeper.run()
    owner.remove("wiki")

    def renew_and_deploy(*arguments):
        notices = renew(*arguments)
        owner.create(with_line(definition("pages", "/srv/wiki")))
        return notices

    with monkeypatch.context() as patch:
        patch.setattr(guard_runs, "renew", renew_and_deploy)
        keeper.run()
    assert "clusterctl.pin.pages" not in str(swarm.manager.get("/nodes"))
    keeper.look()
    assert owner.await_service("pages") == ["node2"]
