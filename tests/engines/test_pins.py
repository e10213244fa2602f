"""Pins on real engines: deploys with and without the line, a dead node, and what the API hides."""

import copy
import time
from urllib.parse import urlencode

import pytest
from ansible.module_utils.swarm.base.pin import has_own_pin
from ansible.module_utils.swarm.base.service import hit_guard
from ansible.module_utils.swarm.looks.deploy_bell import DeployBell

import guard_runs
from jobs import Jobs
from keeper import Keeper
from owner import Owner, definition, release_of, with_line
from real_swarm import until
from storm_shapes import SHAPES
from test_jobs import log_in, task_ids
from test_ordinary_life import life  # pylint: disable=unused-import


def releases(owner, name="db"):
    """Returns the present release and that of the rollback version."""
    return [release_of(owner.service(name)[key]["TaskTemplate"]) for key in ("Spec", "PreviousSpec")]


def risks(life):
    return {
        one["kind"]: one["message"]
        for one in guard_runs.look(life.swarm.manager, guard_runs.surveys(life.swarm.reachable()))["risks"]
    }


@pytest.mark.parametrize("deploys", [2, pytest.param(20, marks=pytest.mark.full)])
def test_with_the_line_no_deploy_meets_a_guard_and_the_same_file_works_after_a_move(life, deploys):
    owner, task = life.owner, task_ids(life.swarm, "db")
    life.crowd("node2")
    with life.keeper.lock:
        owner.update("db", lambda _old: with_line(owner.files["db"]))
        time.sleep(1)
        assert task_ids(life.swarm, "db") == task, "the label stood before the line came"
    for number in range(deploys):
        if number == deploys // 2:
            Jobs(life.swarm, life.keeper).move("db", "node2", "node3")
        starts = len(life.swarm.reports.starts("db"))
        owner.deploy("db")
        assert life.await_start("db", starts + 1).node == ("node2" if number < deploys // 2 else "node3")
        assert not any(map(hit_guard, life.swarm.tasks("db")))
    assert not life.swarm.reports.faults()


@pytest.mark.parametrize("dies", [False, True], ids=["", "the controller dies between the writes"])
def test_a_deploy_without_the_line_arrives_and_can_be_rolled_back(life, dies):
    life.crowd("node2")
    former = release_of(life.owner.files["db"]["TaskTemplate"])
    with life.keeper.lock:
        life.keeper.dies = dies
        life.owner.deploy("db")
        new = releases(life.owner)[0]
        until(lambda: any(map(hit_guard, life.swarm.tasks("db"))), "db hits a guard")
    life.await_start("db", 2)
    assert [release_of(task["Spec"]) for task in life.swarm.running("db")] == [new] and not life.keeper.dies
    assert releases(life.owner) == [new, former] and has_own_pin(life.owner.service("db")["Spec"])
    until(lambda: "met a guard" in risks(life).get("led", ""), "health tells of the deploy")
    life.owner.roll_back("db")
    assert life.await_start("db", 3).node == "node2" and releases(life.owner)[0] == former
    assert not life.swarm.reports.faults()


def test_the_bell_rings_for_a_deploy_that_meets_a_guard_and_not_for_the_retries(life):
    life.crowd("node2")
    bell, manager = DeployBell(), life.swarm.manager
    bell.services = frozenset([life.owner.service("db")["ID"]])

    def has_news():
        return bell.has_news(lambda path, query: manager.exchange("GET", f"{path}?{urlencode(query)}")[1])

    def hits():
        return {task["ID"] for task in life.swarm.tasks("db") if hit_guard(task)}

    with life.keeper.lock:
        assert not has_news() and not bell.deploys
        life.owner.deploy("db")
        until(has_news, "the bell rings")
        assert hits() and not bell.deploys, "a ring ends the watch"
        # Swarm's pause of the update is an event of the service too, and may ring a second time.
        until(lambda: life.owner.service("db")["UpdateStatus"]["State"] == "paused", "the update is paused")
        until(lambda: has_news() or not bell.deploys, "the watch ends")
        assert not bell.deploys
        earlier = hits()
        until(lambda: hits() - earlier, "db hits a guard again")
        assert not has_news()


def outlast_the_patience_of_swarm(life):
    """It avoids a node after five failures, and would then choose that of the data."""
    hits = set()

    def count():
        life.keeper.check()
        hits.update(task["ID"] for task in life.swarm.tasks("db") if hit_guard(task))
        return len(hits) > 14 or life.swarm.reports.faults()

    until(count, "db keeps hitting guards")
    assert len(life.swarm.reports.starts("db")) == 1


@pytest.mark.parametrize("is_late", [False, True], ids=["", "the controller is off at first"])
def test_each_start_first_deploy_on_a_volume_arrives_with_one_writer_and_can_be_rolled_back(life, is_late):
    owner, swarm = life.owner, life.swarm
    owner.files["db"]["UpdateConfig"]["Order"] = "start-first"
    owner.files["db"]["TaskTemplate"]["ContainerSpec"]["Env"].append("STOP_SECONDS=2")

    def runs(release):
        life.keeper.check()
        return [release_of(task["Spec"]) for task in life.wanted_tasks("db")] == [release] and owner.works("db")

    for number in range(2):
        former = release_of(owner.service("db")["Spec"]["TaskTemplate"])
        with life.keeper.lock:
            owner.deploy("db")
            new = releases(owner)[0]
            if is_late and not number:
                outlast_the_patience_of_swarm(life)
        until(lambda new=new: runs(new), "the release arrives")
        assert releases(owner) == [new, former]
    with life.keeper.lock:
        owner.roll_back("db")
        until(lambda: runs(former), "the former release runs")
        owner.update("db", lambda old: dict(old, TaskTemplate=dict(old["TaskTemplate"], ForceUpdate=1)))
        life.await_start("db", 5)
    assert {start.node for start in swarm.reports.starts("db")} == {"node2"} and not swarm.reports.faults()


def test_replicas_that_are_added_without_the_controller_wait_for_it_and_get_nodes_of_their_own(life):
    task = task_ids(life.swarm, "db")
    with life.keeper.lock:
        life.owner.scale("db", 3)
        outlast_the_patience_of_swarm(life)
    assert sorted(life.owner.await_service("db")) == ["node1", "node2", "node3"]
    assert set(task) < set(task_ids(life.swarm, "db"))
    assert "twice" not in [fault.kind for fault in life.swarm.reports.faults()]


@pytest.mark.full
def test_a_job_on_the_data_of_a_service_is_pinned_after_its_first_failure(life):
    life.crowd("node2")
    migration = definition(
        "migrate",
        "rows",
        once=True,
        restart={"Condition": "on-failure", "Delay": 5 * 10**9},
        mode={"ReplicatedJob": {}},
    )
    with life.keeper.lock:
        life.owner.create(migration)
        until(lambda: any(map(hit_guard, life.swarm.tasks("migrate"))), "the job hits a guard")
        life.keeper.look()
        assert has_own_pin(life.owner.service("migrate")["Spec"])
        until(lambda: any(one["Status"]["State"] == "complete" for one in life.swarm.tasks("migrate")), "the job ends")
    assert [start.node for start in life.swarm.reports.starts("migrate")] == ["node2"]


@pytest.mark.parametrize("count", [3, pytest.param(40, marks=pytest.mark.full)])
def test_the_services_of_a_dead_node_rest_and_return_by_themselves(new_swarm, count):
    swarm = new_swarm(3)
    owner, node, names = Owner(swarm), swarm.nodes["node2"], [f"db{number}" for number in range(count)]
    for name in ("node1", "node3"):
        owner.change_node(name, Availability="pause")
    for name in names:
        owner.create(definition(name, name, order="start-first" if name == "db0" else "stop-first"))
    assert {place for name in names for place in owner.await_service(name)} == {"node2"}
    for name in ("node1", "node3"):
        owner.change_node(name, Availability="active")
    with Keeper(swarm) as keeper:
        keeper.look()
        keeper.start()
        node.cut_power()
        began = time.monotonic()

        def all_rest():
            waiting = [task for task in swarm.tasks() if task["DesiredState"] in ("ready", "running")]
            return (
                keeper.check()
                or all(has_own_pin(owner.service(name)["Spec"]) for name in names)
                and not any(task.get("NodeID") for task in waiting)
            )

        # Until then, the retries of the services keep the engines busy.
        until(all_rest, "all services are pinned", 120 + 10 * count)
        print(f"{count} services rest {time.monotonic() - began:.0f} s after the power cut")
        with keeper.lock:
            placed = {task["ID"] for task in swarm.tasks() if task.get("NodeID")}

        def gets_no_new_task():
            """A start-first service may have a pending task too many, which takes one more write."""
            known = {task["ID"] for task in swarm.tasks()}
            time.sleep(4)
            return {task["ID"] for task in swarm.tasks()} <= known

        until(gets_no_new_task, "swarm makes no more tasks", 30)
        assert {task["ID"] for task in swarm.tasks() if task.get("NodeID")} <= placed
        node.power_on()
        assert {place for name in names for place in owner.await_service(name)} == {"node2"}
    assert not swarm.reports.faults()


@pytest.mark.parametrize("password, is_pinned", [("old", True), ("new", False)])
def test_a_pin_restarts_no_task_where_no_guard_can_stand(new_swarm, monkeypatch, password, is_pinned):
    """A global service mounts the volume too. A new login for the registry would make swarm replace the task."""
    swarm = new_swarm(2)
    owner = Owner(swarm)
    owner.create(definition("db", "rows", 0))
    log_in(owner, "db", "old")
    owner.scale("db", 1)
    owner.await_service("db")
    owner.start(definition("agent", "rows", mode={"Global": {}}))
    log_in(owner, "db", password)
    task = task_ids(swarm, "db")
    monkeypatch.setattr("ansible.module_utils.swarm.data.desired.ROLLBACK_SECONDS", 0)
    until(
        lambda: Keeper(swarm).look() or "clusterctl.pinned" in owner.service("db")["Spec"]["Labels"], "the pin is tried"
    )
    time.sleep(1)
    assert task_ids(swarm, "db") == task and has_own_pin(owner.service("db")["Spec"]) == is_pinned
    assert owner.service("db")["Spec"]["UpdateConfig"]["Order"] == "stop-first" and not swarm.reports.faults()


@pytest.mark.parametrize("shape", ["db", "ring", "batch"])
def test_without_guards_a_pinned_stack_that_is_removed_and_deployed_again_finds_its_data(new_swarm, shape):
    swarm = new_swarm(3)
    owner, spec = Owner(swarm), with_line(copy.deepcopy(next(one[0] for one in SHAPES if one[0]["Name"] == shape)))
    with Keeper(swarm, "off") as keeper:

        def deploy():
            known = len(swarm.reports.starts(shape))
            owner.create(spec)
            until(lambda: keeper.look() or owner.works(shape) and swarm.reports.starts(shape)[known:], "it runs")
            keeper.run()
            return swarm.reports.starts(shape)[known:]

        first = deploy()
        owner.remove(shape)
        until(lambda: not any(node.containers(shape) for node in swarm.nodes.values()), "its tasks have ended")
        keeper.run()
        assert {start.node for start in deploy()} == {start.node for start in first}


@pytest.fixture(name="wiki")
def service_on_a_folder(new_swarm):
    """It runs on node2, and the folder is empty on the other nodes."""
    swarm = new_swarm(3)
    swarm.provide_path("/srv/wiki")
    owner = Owner(swarm)
    owner.start_on(definition("wiki", "/srv/wiki", order="start-first"), "node2")
    with Keeper(swarm) as keeper:
        keeper.run()
        keeper.start()
        yield owner, keeper


def folders(swarm, node):
    return sorted(path.name.partition("-2")[0] for path in (swarm.nodes[node].folder / "srv").iterdir())


def test_each_start_first_deploy_on_a_folder_arrives_without_a_gap_and_can_be_rolled_back(wiki):
    owner, keeper = wiki

    def runs(release):
        tasks = owner.swarm.running("wiki")
        assert tasks and not keeper.crash
        return [release_of(task["Spec"]) for task in tasks] == [release]

    for _deploy in range(2):
        former = release_of(owner.service("wiki")["Spec"]["TaskTemplate"])
        with keeper.lock:
            owner.deploy("wiki")
            new = releases(owner, "wiki")[0]
        until(lambda new=new: runs(new), "the release arrives")
        assert releases(owner, "wiki") == [new, former]
    assert {start.node for start in owner.swarm.reports.starts("wiki")} == {"node2"}


def test_a_folder_that_a_job_has_given_up_is_renamed_and_can_be_taken_back(wiki):
    owner, keeper = wiki
    swarm, node = owner.swarm, owner.swarm.nodes["node2"]
    node.cut_power()
    swarm.await_state(node, "down")
    with keeper.lock:
        guard_runs.pin(swarm.manager, swarm.reachable(), "wiki", swarm.nodes["node3"].id, empty=True)
    node.power_on()
    node.await_engine()
    until(lambda: folders(swarm, "node2") == ["wiki.clusterctl-guard", "wiki.old"], "the folder is renamed")
    with keeper.lock:
        guard_runs.pin(swarm.manager, swarm.reachable(), "wiki", node.id)
    until(lambda: folders(swarm, "node3") == ["wiki.clusterctl-guard", "wiki.old"], "the other folder is renamed")
    assert swarm.places("wiki") == ["node2"] and folders(swarm, "node2") == ["wiki"]
    assert swarm.reports.starts("wiki")[-1].generation > 0


def test_a_rollback_of_replicas_that_a_guard_has_paused_is_finished(life):
    owner, swarm = life.owner, life.swarm
    life.crowd("node2")
    with life.keeper.lock:
        owner.change_node("node3", Availability="pause")
        owner.start(definition("ring", "part-{{.Task.Slot}}", 2))
        life.keeper.run()
        former = release_of(owner.service("ring")["Spec"]["TaskTemplate"])
        owner.deploy("ring")
        until(lambda: owner.service("ring").get("UpdateStatus", {}).get("State") == "completed", "the deploy ends")
        owner.change_node("node3", Availability="active")
        owner.roll_back("ring")
        until(lambda: owner.service("ring")["UpdateStatus"]["State"] == "rollback_paused", "a guard pauses it")
    until(lambda: [release_of(task["Spec"]) for task in swarm.running("ring")] == [former] * 2, "both go back")
    assert not swarm.reports.faults()
