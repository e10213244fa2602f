"""clusterctl pins a service by itself where that is needed, and the pin follows the data."""

import contextlib
import copy
import itertools
import json

import pytest
from data_world import bind, volume
from guard_world import PLAIN, GuardSwarm
from swarm_world import Killed, definition
from test_swarm_guards import changed, deploy

from ansible.module_utils.swarm.base.pin import WRITERS_LABEL, pin_line, without_pin
from ansible.module_utils.swarm.base.service import (
    CHANGE_LABEL,
    DOWNTIME_LABEL,
    LEAVE_LABEL,
    NAMING_LABEL,
    RECORD_LABEL,
)
from ansible.module_utils.swarm.data.absence import before_removal, keep
from ansible.module_utils.swarm.data.pin_rule import Order
from ansible.module_utils.swarm.data.reconcile import Pins

START_FIRST = {"Parallelism": 1, "Order": "start-first"}
WITH_LINE = {"Placement": {"Constraints": [pin_line("db")]}}


@pytest.fixture(name="new_swarm")
def swarms_of_three_nodes(monkeypatch):
    """Other tasks fill c, so swarm tries the other nodes first."""

    def make():
        swarm = GuardSwarm("a", "b", "c")
        swarm.clock.install(monkeypatch)
        swarm.create(
            definition("crowd", 3, {DOWNTIME_LABEL: "true"}, Placement={"Constraints": ["node.id == c"]}), "c c c"
        )
        return swarm

    return make


@pytest.fixture(name="swarm")
def one_swarm(new_swarm):
    return new_swarm()


def kept(swarm, name="db", places="c", mount=None, **settings):
    spec = swarm.add(name, places, mount, **settings)
    swarm.keep_guards()
    return spec


def unguardable(swarm, **settings):
    """Returns the definition of db, which has a folder on c that is a mount point on each node."""
    swarm.fix_folder("/srv/db")
    return kept(swarm, mount=bind("/srv/db"), **settings)


def task_of(swarm, name="db"):
    (task,) = swarm.wanted(name)
    return task["ID"]


def is_calm(swarm):
    return not swarm.look()["guards"]["due"] and "paused" not in str(swarm.nodes)


def first_deploy(swarm, mount=None):
    swarm.create(definition("db", 1, ContainerSpec={"Image": "v1", "Mounts": [mount or volume()]}, **WITH_LINE), "")
    swarm.settle()


def test_a_guarded_service_has_its_label_and_so_gets_the_line_without_a_restart(swarm):
    spec = kept(swarm)
    task = task_of(swarm)
    assert swarm.labelled("db") == "c" and not swarm.is_pinned("db")
    deploy(swarm, dict(spec, TaskTemplate=dict(spec["TaskTemplate"], **WITH_LINE)))
    assert task_of(swarm) == task and swarm.look()["services"][1]["data"]["pinned"] == "file" and is_calm(swarm)


def test_a_first_deploy_with_the_line_gets_a_node_and_then_keeps_it(swarm):
    first_deploy(swarm)
    assert swarm.places("db") == "" and swarm.look()["guards"]["survey"]
    swarm.keep_guards()
    swarm.keep_guards()
    assert swarm.places("db") == swarm.labelled("db") == "a" and swarm.guards() == "b c" and is_calm(swarm)
    assert swarm.services["db"]["Writes"] == 1


@pytest.mark.parametrize("mount, kind", [(volume(), "volumes"), (bind("/srv/db"), "binds")])
def test_a_first_deploy_goes_to_the_one_node_that_has_its_data(swarm, mount, kind):
    getattr(swarm, kind)["c"][mount["Source"]] = dict(PLAIN, filled=True)
    first_deploy(swarm, mount)
    swarm.keep_guards()
    assert (swarm.places("db"), swarm.made) == ("c", [])


@pytest.mark.parametrize(
    "copies, backed_up, words", [("", ["db"], "only in a backup"), ("a c", [], "has copies on a (")]
)
def test_a_first_deploy_gets_no_node_if_its_data_is_in_doubt_until_its_owner_decides(swarm, copies, backed_up, words):
    for node in copies.split():
        swarm.volumes[node]["data"] = dict(PLAIN, born=1, filled=True)
    first_deploy(swarm)
    swarm.keep_guards(backed_up=backed_up)
    (alarm,) = swarm.look(backed_up=backed_up)["risks"]
    assert swarm.places("db") == "" and alarm["kind"] == "unplaced" and words in alarm["message"]
    swarm.pin("db", "c", empty=not copies)
    swarm.keep_guards(backed_up=backed_up)
    assert swarm.places("db") == swarm.labelled("db") == "c"


@pytest.mark.parametrize("backed_up, place", [([], "a"), (["db"], "")])
def test_without_guards_a_leftover_copy_is_taken_unless_a_backup_may_be_newer(swarm, backed_up, place):
    swarm.volumes["a"]["data"] = dict(PLAIN, born=1, filled=True)
    first_deploy(swarm)
    swarm.keep_guards("off", backed_up=backed_up)
    assert swarm.places("db") == swarm.labelled("db") == place


def test_the_line_of_a_renamed_stack_follows_the_data_too(swarm):
    kept(swarm)
    swarm.services.pop("db")
    swarm.tasks[:] = swarm.wanted("crowd")
    swarm.keep_guards()
    swarm.create(definition("new", 1, ContainerSpec={"Image": "v1", "Mounts": [volume()]}, **WITH_LINE), "")
    swarm.keep_guards()
    assert (swarm.places("new"), swarm.labelled("db"), swarm.made) == ("c", "c", [])


def test_a_break_after_any_write_of_a_pin_starts_no_old_image_and_keeps_the_rollback_version(new_swarm):
    for posts in itertools.count(1):
        swarm = new_swarm()
        deploy(swarm, changed(kept(swarm), Image="v2"))
        swarm.posts_until_killed, tasks = posts, len(swarm.tasks)
        try:
            swarm.keep_guards()
            assert posts > 4
            return
        except Killed:
            swarm.settle()
        swarm.keep_guards()
        assert (swarm.places("db"), swarm.images("db")) == ("c", ["v2", "v1"]) and is_calm(swarm)
        assert {task["Spec"]["ContainerSpec"]["Image"] for task in swarm.tasks[tasks:] if task["NodeID"] == "c"} == {
            "v2"
        }


def order_of(swarm):
    return swarm.services["db"]["Spec"]["UpdateConfig"]["Order"]


def tasks_on(swarm, node):
    return [task for task in swarm.wanted("db") if task["NodeID"] == node]


@pytest.mark.parametrize(
    "settings, most", [({}, 1), ({"labels": {WRITERS_LABEL: "true"}}, 2), ({"mount": bind("/srv/db")}, 2)]
)
def test_each_start_first_deploy_that_meets_a_guard_arrives_and_stops_first_on_a_volume(
    swarm, monkeypatch, settings, most
):
    spec, swarm.alone, writers = kept(swarm, update=START_FIRST, **settings), set(), set()
    monkeypatch.setattr(swarm, "count", lambda: writers.add(len(tasks_on(swarm, "c"))))
    for former, image in (("v1", "v2"), ("v2", "v3")):
        deploy(swarm, changed(spec, Image=image))
        swarm.keep_guards()
        assert [task["Spec"]["ContainerSpec"]["Image"] for task in swarm.wanted("db")] == [image]
        assert (swarm.places("db"), swarm.images("db"), swarm.made) == ("c", [image, former], []) and is_calm(swarm)
    assert without_pin(swarm.services["db"]["Spec"]) == changed(spec, Image="v3")
    assert ("remove its start-first" in swarm.risks()["led"]["first"]) == (most == 1)
    deploy(swarm, changed(swarm.services["db"]["Spec"], Image="v4"))
    assert max(writers) == most and (min(writers) == 0) == (most == 1)


@pytest.mark.parametrize("posts", range(1, 7))
def test_a_second_start_first_deploy_before_the_pin_arrives_and_the_first_never_starts(swarm, posts):
    spec, swarm.alone = kept(swarm, update=START_FIRST), set()
    for image in ("v2", "v3"):
        deploy(swarm, changed(spec, Image=image))
    swarm.posts_until_killed = posts
    with contextlib.suppress(Killed):
        swarm.keep_guards()
    swarm.posts_until_killed = None
    swarm.keep_guards()
    started = {task["Spec"]["ContainerSpec"]["Image"] for task in swarm.tasks[3:] if task["NodeID"] == "c"}
    assert (swarm.places("db"), swarm.images("db"), started) == ("c", ["v3", "v2"], {"v1", "v3"})


def test_a_start_first_deploy_whose_pin_costs_the_rollback_version_arrives_and_says_so(swarm):
    spec, swarm.alone = kept(swarm, update=START_FIRST), set()
    deploy(swarm, dict(changed(spec, Image="v2"), EndpointSpec={"Mode": "dnsrr"}))
    assert "rollback_lost" in [one["code"] for one in swarm.keep_guards()]
    assert [task["Spec"]["ContainerSpec"]["Image"] for task in tasks_on(swarm, "c")] == ["v2"]


def test_a_pin_on_request_brings_start_first_back(swarm):
    spec, swarm.alone = kept(swarm, update=START_FIRST), set()
    deploy(swarm, changed(spec, Image="v2"))
    swarm.keep_guards()
    assert order_of(swarm) == "stop-first"
    swarm.pin("db")
    assert order_of(swarm) == "start-first" and "MaxReplicas" not in str(swarm.services["db"]["Spec"])


def test_a_guarded_service_that_swarm_might_roll_back_is_led_and_not_pinned(swarm):
    kept(swarm, update={"Parallelism": 1, "FailureAction": "rollback"})
    swarm.take_out("c")
    swarm.put_back("c")
    assert (swarm.places("db"), swarm.services["db"]["Writes"]) == ("c", 1)
    assert "is rolled back if it meets a guard" in swarm.risks()["deploy"]["message"]


def test_the_tasks_of_a_dead_node_rest_and_return_once_its_data_is_checked(swarm):
    for name in ("one", "two"):
        kept(swarm, name, mount=volume(name))
    swarm.switch("c", "down")
    swarm.keep_guards()
    tasks = len(swarm.tasks)
    swarm.switch("c", "ready")
    assert len(swarm.tasks) == tasks and not swarm.places("one") and swarm.look()["guards"]["survey"]
    swarm.keep_guards()
    assert (swarm.places("one"), swarm.places("two"), swarm.images("one")) == ("c", "c", ["v1", "v0"]) and is_calm(
        swarm
    )
    assert not swarm.risks()


@pytest.mark.parametrize("previous", [None, "v0"])
def test_where_no_guard_can_stand_a_pin_comes_at_once_or_an_hour_after_the_deploy_and_keeps_the_task(swarm, previous):
    unguardable(swarm, previous=previous)
    task = task_of(swarm)
    assert swarm.is_pinned("db") == (not previous) and is_calm(swarm)
    if previous:
        assert (
            swarm.images("db") == ["v1", "v0"]
            and "pins it only at 2027-01-15 09:00" in swarm.risks()["unpinned"]["message"]
        )
        swarm.clock.sleep(3600)
        assert swarm.look()["guards"]["due"]
        lost, _pinned = swarm.keep_guards()
        assert lost["code"] == "rollback_lost" and lost["message"].endswith("db (v0)")
        assert swarm.risks()["led"]["message"].endswith("rollback no longer returns to v0")
    assert swarm.is_pinned("db") and task_of(swarm) == task
    swarm.switch("c", "down")
    swarm.switch("c", "ready")
    assert (swarm.places("db"), swarm.made) == ("c", [])


@pytest.mark.parametrize("labels, mode", [({LEAVE_LABEL: "true"}, "on"), ({CHANGE_LABEL: "false"}, "on"), ({}, "off")])
def test_no_pin_is_set_against_the_wish_of_the_owner(swarm, labels, mode):
    swarm.fix_folder("/srv/db")
    swarm.add("db", "c", bind("/srv/db"), None, labels=labels)
    swarm.keep_guards(mode)
    assert swarm.services["db"]["Writes"] == 1 and not swarm.look(mode)["guards"]["due"]


def test_a_service_whose_volumes_are_being_named_gets_no_pin(swarm):
    unguardable(swarm, previous=None, labels={NAMING_LABEL: "{}"})
    assert not swarm.is_pinned("db")


def test_a_task_that_differs_in_a_hidden_login_is_not_restarted_for_a_pin(swarm):
    swarm.fix_folder("/srv/db")
    swarm.add("db", "c", bind("/srv/db"), previous="v1")
    swarm.alone.clear()
    swarm.tasks[-1]["HiddenLogin"], task = True, task_of(swarm)
    swarm.keep_guards()
    assert task_of(swarm) == task and not swarm.is_pinned("db") and is_calm(swarm) and "unpinned" in swarm.risks()
    swarm.take_out("c")
    assert swarm.is_pinned("db") and swarm.made == []


def test_a_deploy_that_starts_a_bind_mount_empty_is_taken_back_and_told(swarm):
    spec = unguardable(swarm)
    deploy(swarm, changed(spec, Image="v2"))
    assert swarm.places("db") == "a" and swarm.risks()["strayed"]["command"] == "clusterctl workload pin db --to c"
    swarm.keep_guards()
    assert (swarm.places("db"), swarm.images("db")) == ("c", ["v2", "v1"]) and list(swarm.binds["a"]) == ["/srv/db"]
    assert swarm.risks()["split"]["message"].endswith("that copy began empty")


def test_a_service_that_has_long_run_on_a_new_copy_stays_there_under_an_alarm(swarm):
    deploy(swarm, changed(unguardable(swarm), Image="v2"))
    swarm.clock.sleep(3600)
    swarm.keep_guards()
    assert swarm.places("db") == swarm.labelled("db") == "a" and swarm.risks()["strayed"]["nodes"] == ["c"]
    swarm.pin("db", "a")
    assert list(swarm.risks()) == ["split"] and "move the files" in swarm.risks()["split"]["otherwise"]


def test_a_service_whose_node_dies_before_the_first_survey_does_not_stay_on_an_empty_volume(swarm):
    swarm.add("db", "c")
    swarm.switch("c", "down")
    swarm.tasks[3]["Status"]["State"] = "running"  # A dead node reports no end.
    assert swarm.look(storage=swarm.storage())["risks"][0]["command"] == "clusterctl workload pin db --to c"
    swarm.keep_guards()
    assert (swarm.places("db"), swarm.labelled("db")) == ("", "c")


def test_services_that_share_a_volume_are_pinned_together(swarm):
    for name in ("shop", "worker"):
        swarm.add(name, "a")
    swarm.volumes["c"]["data"] = dict(PLAIN, born=1, filled=True)
    assert swarm.look()["services"][1]["data"]["shares"] == ["worker"]
    swarm.pin("shop", "c")
    assert (swarm.places("shop"), swarm.places("worker")) == ("c", "c")


@pytest.mark.parametrize("is_deployed_again", [False, True])
@pytest.mark.parametrize("has_older_data", [False, True])
def test_a_slow_pull_in_a_first_deploy_is_no_split(swarm, is_deployed_again, has_older_data):
    spec = swarm.add("db", "a b")
    swarm.volumes["a"]["data"]["born"] = int(swarm.clock.now) - 3600 * has_older_data
    swarm.volumes["b"]["data"]["born"] = int(swarm.clock.now) + 120
    swarm.clock.now += 3600
    swarm.keep_guards()
    if is_deployed_again:
        deploy(swarm, changed(spec, Image="v2"))
        swarm.keep_guards()
    assert ("split" in swarm.risks()) == has_older_data


def test_an_added_replica_is_told_and_its_leftover_keeps_its_name(swarm):
    spec = kept(swarm)
    swarm.clock.now += 60
    deploy(swarm, changed(spec, 2))
    for _look in range(3):
        swarm.keep_guards()
    assert swarm.places("db") == "a c" and "started empty on a" in swarm.risks()["split"]["message"]
    swarm.end(swarm.wanted("db")[-1], desired="remove")
    deploy(swarm, spec)
    swarm.keep_guards()
    assert swarm.places("db") == "c" and swarm.volumes["a"]["data"]["filled"]


def test_an_old_constraint_in_the_stack_file_is_named(swarm):
    spec = kept(swarm)
    deploy(
        swarm, dict(spec, TaskTemplate=dict(spec["TaskTemplate"], Placement={"Constraints": ["node.hostname == a"]}))
    )
    swarm.keep_guards()
    alarm = swarm.risks()["unplaced"]
    assert "its constraint node.hostname == a excludes c" in alarm["message"] and alarm["first"].endswith(
        pin_line("db")
    )
    swarm.pin("db", "c")
    assert swarm.places("db") == "c"


LOSSES = {
    "a new volume": (volume(), lambda swarm: swarm.volumes["c"].clear()),
    "a volume without its disk": (volume(), lambda swarm: swarm.volumes["c"]["data"].update(mount_point="/")),
    "a folder without its disk": (
        bind("/srv/db"),
        lambda swarm: swarm.binds["c"]["/srv/db"].update(mount_point="/", empty=True),
    ),
}


@pytest.mark.parametrize("settings", [{}, {"Placement": {"Constraints": ["node.hostname == c"]}}], ids=["", "by name"])
@pytest.mark.parametrize("loss", LOSSES)
def test_a_node_that_returns_without_the_data_starts_nothing_on_it(swarm, loss, settings):
    mount, lose = LOSSES[loss]
    swarm.add("db", "c", mount, **settings)
    for seen in (*swarm.volumes["c"].values(), *swarm.binds["c"].values()):
        seen["mount_point"] = "/mnt/disk"
    swarm.keep_guards()
    swarm.switch("c", "down")
    swarm.keep_guards()
    lose(swarm)
    swarm.switch("c", "ready")
    swarm.keep_guards()
    assert (swarm.places("db"), swarm.places("crowd"), swarm.made, list(swarm.risks())) == ("", "c c c", [], ["lost"])
    if "disk" in loss:
        for seen in (*swarm.volumes["c"].values(), *swarm.binds["c"].values()):
            seen.update(mount_point="/mnt/disk", empty=False)
        swarm.keep_guards()
        assert swarm.places("db") == "c" and not swarm.risks()


@pytest.mark.parametrize("boots, kinds", [(1, ["lost"]), (0, [])])
def test_a_volume_that_is_new_after_a_boot_that_nobody_has_seen_counts_as_lost(swarm, boots, kinds):
    swarm.boots["c"] = 1
    kept(swarm, **WITH_LINE)
    swarm.boots["c"] += boots
    swarm.volumes["c"]["data"]["born"] += 100
    swarm.keep_guards()
    assert list(swarm.risks()) == kinds


def two_volumes(swarm):
    kept(swarm, container={"Mounts": [volume(), volume("queue")]})
    swarm.take_out("c")


def test_a_volume_that_its_own_service_has_emptied_is_not_lost(swarm):
    two_volumes(swarm)
    swarm.volumes["c"]["queue"].update(filled=False, empty=True, emptied=True)
    assert not swarm.put_back("c") and swarm.places("db") == "c"


def test_giving_up_one_volume_keeps_the_others(swarm):
    two_volumes(swarm)
    del swarm.volumes["c"]["queue"]
    swarm.put_back("c")
    swarm.pin("db", empty=True)
    assert (swarm.places("db"), swarm.made, sorted(swarm.volumes["c"])) == ("c", [("c", "queue")], ["data", "queue"])


def restore_swarm(swarm, manager):
    before_removal(Pins(swarm, []), {}, True, {manager}, {})


def test_a_restored_manager_without_its_volume_does_not_start_its_database(swarm):
    kept(swarm, Placement={"Constraints": ["node.hostname == c"]})
    swarm.volumes["c"].clear()
    restore_swarm(swarm, "c")
    swarm.stop(task_of(swarm), "No such container")
    swarm.settle()
    swarm.keep_guards()
    assert (swarm.places("db"), swarm.made, list(swarm.risks())) == ("", [], ["lost"])


@pytest.mark.parametrize("is_recorded", [True, False], ids=["", "never surveyed"])
@pytest.mark.parametrize("mount", [volume(), bind("/srv/db")], ids=["volume", "folder"])
def test_what_the_nodes_have_noted_outranks_a_restored_swarm(swarm, mount, is_recorded):
    """After the backup, db has been given a copy on b. That on c was given up, but could not be renamed."""
    kept(swarm, mount=mount, **WITH_LINE)
    saved = copy.deepcopy((swarm.configs if is_recorded else {}, swarm.nodes, swarm.tasks))
    copies = swarm.volumes if mount["Type"] == "volume" else swarm.binds
    old = copies["b"][mount["Source"]] = dict(copies["c"][mount["Source"]])
    swarm.pin("db", "b")
    swarm.configs, swarm.nodes, swarm.tasks = saved
    copies["c"][mount["Source"]] = old
    restore_swarm(swarm, "a")
    swarm.end(swarm.wanted("db")[0], "failed", "No such container")
    swarm.keep_guards()
    assert (swarm.places("db"), swarm.labelled("db"), swarm.made) == ("b", "b", [])


def test_the_restart_of_an_only_node_needs_no_pin(monkeypatch):
    swarm = GuardSwarm("a")
    swarm.clock.install(monkeypatch)
    swarm.add("db", "a", bind("/srv/db"), labels={CHANGE_LABEL: "false"})
    keep(Pins(swarm, [], swarm.storage()), {"a"}, seconds=600)
    assert swarm.places("db") == "a" and not swarm.is_pinned("db")


def test_a_wait_of_a_release_before_2_becomes_a_pin(swarm):
    spec = swarm.add("db", "c", bind("/srv/db"))
    record = {"waits": {"1": ["c", "c"]}, "for": ["c"], "most": [None, 1], "nodes": ["version-1"], "v": 1}
    placement = {"Constraints": ["node.labels.clusterctl.data.db == true", "node.id != version-1"], "MaxReplicas": 1}
    swarm.nodes["c"]["Spec"]["Labels"]["clusterctl.data.db"] = "true"
    for _write in range(2):
        swarm.deploy(
            dict(
                spec,
                Labels={RECORD_LABEL: json.dumps(record)},
                TaskTemplate=dict(spec["TaskTemplate"], Placement=placement),
            )
        )
    swarm.nodes["c"]["Spec"]["Availability"] = "drain"
    swarm.settle()
    swarm.put_back("c")
    swarm.assert_as_deployed(spec)
    assert swarm.is_pinned("db") and swarm.made == []


def set_availability(swarm, nodes, availability):
    for node in nodes.split():
        swarm.nodes[node]["Spec"]["Availability"] = availability


def test_a_pin_is_dropped_if_the_task_has_just_found_its_data_and_it_would_cost_the_rollback_version(swarm):
    spec = kept(swarm)
    set_availability(swarm, "a b", "pause")
    deploy(swarm, changed(spec, Image="v2"))
    set_availability(swarm, "a b", "active")
    Pins(swarm, [], {}).pin([Order("db", {1: "c"})])
    assert (swarm.places("db"), swarm.images("db")) == ("c", ["v2", "v1"]) and "pause" not in str(swarm.nodes)


def test_an_added_replica_that_the_scheduler_has_forgotten_gets_a_new_task(swarm):
    spec = kept(swarm, mount=volume("part-{{.Task.Slot}}"), **WITH_LINE)
    set_availability(swarm, "a b c", "pause")
    for _write in range(2):
        deploy(swarm, dict(spec, Mode={"Replicated": {"Replicas": 2}}))
    swarm.wanted("db")[-1]["Forgotten"] = True
    set_availability(swarm, "a b c", "active")
    for _round in range(2):
        swarm.keep_guards()
    assert len(swarm.places("db").split()) == 2


def test_the_volume_of_a_removed_stack_is_left_alone_although_another_stack_uses_its_name(swarm):
    for name in "ab":
        swarm.add("db-" + name, name, Placement={"Constraints": ["node.hostname == " + name]})
    swarm.keep_guards()
    swarm.remove("db-b")
    for _look in range(3):
        swarm.keep_guards()
    assert list(swarm.volumes["b"]) == ["data"] and swarm.volumes["b"]["data"]["filled"]
