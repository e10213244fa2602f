"""Each copy of data has a claim, and outside a job clusterctl does only what data/desired.py lists."""

import json
import types

import pytest
from data_world import bind, volume
from guard_world import PLAIN
from swarm_jobs import members, table
from swarm_world import Killed, definition
from test_swarm_guards import changed, codes, deploy
from test_swarm_pin_rule import WITH_LINE, is_calm, kept, task_of, unguardable
from test_swarm_pin_rule import one_swarm, swarms_of_three_nodes  # pylint: disable=unused-import

from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.swarm.backup.restore_pin import RestorePin
from ansible.module_utils.swarm.base.pin import pin_line
from ansible.module_utils.swarm.base.storage import STACK_LABEL
from ansible.module_utils.swarm.data import desired, risks
from ansible.module_utils.swarm.data.guard_run import Guarding, unused_claims
from ansible.module_utils.swarm.data.reconcile import Pins
from ansible.module_utils.swarm.data.record import LABEL, NAME

FOLDER = bind("/srv/db")
MOUNTS = pytest.mark.parametrize("mount", [volume(), FOLDER], ids=["volume", "folder"])


def first_deploy(swarm, name, mount, image="v1", stack="", **settings):
    container = {"Image": image, "Mounts": [mount]}
    swarm.create(definition(name, 1, {STACK_LABEL: stack}, ContainerSpec=container, **settings), "")
    for _look in range(3):
        swarm.settle()
        swarm.keep_guards()


def on(node):
    return {"Placement": {"Constraints": ["node.hostname == " + node]}}


def test_two_stacks_with_one_name_of_a_volume_keep_their_own_through_a_removal(swarm):
    for node in "ab":
        first_deploy(swarm, "db-" + node, volume(), stack=node, **on(node))
    swarm.remove("db-b")
    swarm.keep_guards()
    assert unused_claims(swarm) == {"b": {"data": ["db-b"]}} and not swarm.risks()
    swarm.made.clear()
    first_deploy(swarm, "db-b", volume(), stack="b", **on("b"))
    assert (swarm.places("db-b"), swarm.made, swarm.risks(), unused_claims(swarm)) == ("b", [], {}, {})
    with pytest.raises(Problem, match="data on a has the data of db-a"):
        swarm.pin("db-b", "a")


@pytest.mark.parametrize(
    "stack, mount, shares",
    [("shop", volume(), True), ("other", volume(ReadOnly=True), True), ("other", volume(), False)],
)
def test_a_new_service_shares_data_only_within_its_stack_or_to_read_it(swarm, stack, mount, shares):
    kept(swarm, labels={STACK_LABEL: "shop"})
    first_deploy(swarm, "new", mount, stack=stack)
    assert swarm.places("new") == ("c" if shares else "a") and is_calm(swarm)


@MOUNTS
@pytest.mark.parametrize(
    "image, target, takes_over", [("v1:new", "/data", True), ("x", "/data", False), ("v1", "/x", False)]
)
def test_a_renamed_service_takes_over_only_data_that_fits_and_health_names_other(
    swarm, mount, image, target, takes_over
):
    kept(swarm, mount=mount)
    swarm.remove("db")
    first_deploy(swarm, "new", dict(mount, Target=target), image)
    assert (swarm.places("new"), bool(swarm.made)) == (("c", False) if takes_over else ("a", True))
    assert takes_over or swarm.risks()["split"]["message"].endswith("it is the data of db, which is gone")


@MOUNTS
def test_a_pinned_service_that_is_deployed_just_after_a_survey_waits_for_the_next_one(swarm, mount):
    kept(swarm, mount=mount, **WITH_LINE)
    swarm.remove("db")
    container = {"Image": "v1", "Mounts": [mount]}
    spec = definition("new", 1, ContainerSpec=container, Placement={"Constraints": [pin_line("new")]})
    swarm.keep_guards(after_survey=lambda: swarm.create(spec, ""))
    assert not swarm.labelled("new") and swarm.look()["guards"]["survey"]
    swarm.keep_guards()
    assert (swarm.places("new"), swarm.made) == ("c", [])


def test_a_new_service_that_may_not_run_on_the_node_of_unused_data_starts_empty_and_is_not_sent_there(swarm):
    kept(swarm)
    swarm.remove("db")
    swarm.clock.sleep(10)
    first_deploy(swarm, "new", volume(), **on("b"))
    risk = swarm.risks()["split"]
    assert swarm.places("new") == "b" and risk["nodes"] == ["c"] and "workload pin" not in str(risk)


def test_an_empty_folder_is_a_guard_so_a_deploy_starts_on_the_data_and_keeps_its_rollback_version(swarm):
    spec = kept(swarm, mount=FOLDER)
    assert swarm.guards("/srv/db") == "a b" and not swarm.is_pinned("db") and not swarm.risks()
    deploy(swarm, changed(spec, Image="v2"))
    swarm.keep_guards()
    assert (swarm.places("db"), swarm.made, swarm.images("db")) == ("c", [], ["v2", "v1"])


@pytest.mark.parametrize("settings", [WITH_LINE, on("c"), {"container": {"Mounts": [FOLDER, volume()]}}])
def test_no_folder_is_renamed_for_a_service_that_something_else_keeps(swarm, settings):
    kept(swarm, mount=FOLDER, **settings)
    assert swarm.guards("/srv/db") == "" and is_calm(swarm) and not swarm.risks()


@MOUNTS
@pytest.mark.parametrize("is_dead", [False, True], ids=["", "while its node is dead"])
def test_the_claims_outlast_the_removal_of_their_config(swarm, mount, is_dead):
    spec = kept(swarm, mount=mount)
    swarm.switch("c", "down" if is_dead else "ready")
    swarm.tasks[:] = [task for task in swarm.tasks if task["DesiredState"] == "running"]
    swarm.configs.clear()
    deploy(swarm, changed(spec, Image="v2"))
    said = codes(swarm.keep_guards())
    swarm.switch("c", "ready")
    swarm.keep_guards()
    assert (swarm.places("db"), swarm.made) == ("c", []) and (is_dead or "record_removed" in said)


@pytest.mark.parametrize("target", ["/var/log/app", "/var/cache", "/tmp/x", "/var/tmp", "/run/app"])
def test_a_service_with_only_logs_or_caches_stays_free_and_plans_name_it(swarm, target):
    kept(swarm, places="b c", mount=dict(FOLDER, Target=target), stays=False)
    swarm.clock.sleep(3600)
    assert not swarm.keep_guards() and not swarm.configs and not swarm.risks()
    assert table(swarm, "c")["db"]["outcome"] == "stays_up"
    assert "holds only logs" in str(swarm.take_out("c", accept_downtime=True)) and not swarm.is_pinned("db")


@pytest.mark.parametrize("digests, is_data", [("xxx", False), ("xxy", True)])
def test_a_bound_file_is_data_only_if_the_nodes_differ(swarm, digests, is_data):
    for node, digest in zip("abc", digests):
        swarm.binds[node]["/etc/app.conf"] = dict(PLAIN, path="/etc/app.conf", digest=digest)
    kept(swarm, mount=bind("/etc/app.conf"), previous=None)
    assert swarm.is_pinned("db") == is_data and is_calm(swarm)


@pytest.mark.parametrize("digests, pinned", [("xxx", (False, False)), ("yxx", (False, True)), ("xyx", (True, True))])
def test_a_bound_file_that_two_nodes_have_alike_waits_for_the_answer_of_the_third(swarm, digests, pinned):
    for node, digest in zip("abc", digests):
        swarm.binds[node]["/etc/app.conf"] = dict(PLAIN, path="/etc/app.conf", digest=digest)
    swarm.add("db", "c", bind("/etc/app.conf"), previous=None)
    swarm.renew("on", "b c")
    Guarding(swarm, {"storage": swarm.storage("b c"), "leave_data": ()}).lead()
    at_first = swarm.is_pinned("db")
    swarm.keep_guards()
    assert (at_first, swarm.is_pinned("db")) == pinned


def test_a_service_that_has_never_written_leaves_a_node_that_was_drained_by_hand(swarm):
    swarm.add("db", "c")
    swarm.volumes["c"]["data"].update(empty=True, filled=False)
    swarm.keep_guards()
    swarm.nodes["c"]["Spec"]["Availability"] = "drain"
    swarm.settle()
    swarm.keep_guards()
    assert swarm.places("db") == "a"


def test_each_added_replica_gets_a_node_of_its_own_and_none_a_second_writer(swarm):
    spec = kept(swarm)
    deploy(swarm, changed(spec, 3))
    swarm.keep_guards()
    swarm.clock.sleep(3600)
    swarm.keep_guards()
    assert swarm.places("db") == "a b c" and swarm.is_pinned("db")
    deploy(swarm, changed(swarm.services["db"]["Spec"], 4))
    swarm.keep_guards()
    assert swarm.places("db") == "a b c" and "gets no node" in swarm.risks()["split"]["message"]
    swarm.switch("b", "down")
    swarm.join("d")
    for _look in range(2):
        swarm.keep_guards()
    assert swarm.places("db") == "a c d"
    swarm.switch("b", "ready")
    swarm.keep_guards()
    assert swarm.places("db") == "a b c d"


def test_beyond_the_limit_removed_services_lose_their_guards_first_and_the_others_get_pins(swarm, monkeypatch):
    for module in (desired, risks):
        monkeypatch.setattr(module, "MOST_GUARDED", 2)
    kept(swarm, "gone", mount=volume("aaa"))
    swarm.remove("gone")
    for name in ("one", "two", "three"):
        swarm.add(name, "c", volume(name), container={"Mounts": [volume(name), volume(name + "2")]})
    swarm.keep_guards()
    assert [swarm.guards(name) for name in ("aaa", "one", "three", "two")] == ["", "a b", "a b", ""]
    assert "beyond the limit of 2 " in swarm.risks()["unpinned"]["message"]
    deploy(swarm, changed(swarm.services["two"]["Spec"], 0))
    swarm.keep_guards()
    assert swarm.is_pinned("two") and swarm.labelled("two") == "c"


def test_no_node_has_the_label_while_a_broken_pin_leaves_the_former_image_in_force(new_swarm):
    halfway = 0
    for posts in range(1, 9):
        swarm = new_swarm()
        deploy(swarm, changed(unguardable(swarm), Image="v2"))
        swarm.posts_until_killed = posts
        with pytest.raises(Killed):
            swarm.keep_guards()
            raise Killed()
        halfway += swarm.images("db")[0] == "v1"
        for node in swarm.nodes.values():
            node["Spec"]["Availability"] = "active"
        swarm.settle()
        assert {task["Spec"]["ContainerSpec"]["Image"] for task in swarm.wanted("db") if task["NodeID"]} <= {"v2"}
    assert halfway


def test_a_task_on_another_copy_with_content_is_never_stopped(swarm):
    swarm.binds["a"]["/srv/db"] = dict(PLAIN, path="/srv/db")
    deploy(swarm, changed(kept(swarm, mount=FOLDER), Image="v2"))
    task = task_of(swarm)
    swarm.keep_guards()
    assert task_of(swarm) == task and "db started with another copy on a" in swarm.risks()["strayed"]["message"]


@pytest.mark.parametrize("by_swarm", [False, True], ids=["by an updater", "by swarm"])
def test_a_deploy_that_was_rolled_back_at_a_guard_gets_the_pin_for_the_next_round(swarm, by_swarm):
    spec, began = kept(swarm), swarm.clock.stamp()
    swarm.clock.sleep(1)
    deploy(swarm, changed(spec, Image="v2"))
    swarm.nodes["a"]["Spec"]["Availability"] = swarm.nodes["b"]["Spec"]["Availability"] = "pause"
    deploy(swarm, spec)
    swarm.services["db"]["UpdateStatus"]["State"] = "rollback_completed"
    if by_swarm:
        del swarm.services["db"]["PreviousSpec"]
        swarm.services["db"]["UpdateStatus"]["StartedAt"] = began
    swarm.keep_guards()
    assert swarm.is_pinned("db") and swarm.risks()["led"]["message"].endswith("so it was undone")


def test_a_rollback_of_a_deploy_that_has_run_keeps_its_own_rollback_version_despite_an_earlier_guard(swarm):
    spec = changed(kept(swarm), 3)
    swarm.deploy(spec)
    swarm.clock.sleep(6)
    swarm.clock.sleep(6)
    swarm.renew()
    for one in (changed(spec, Image="v2"), spec):
        for _second in range(25):
            swarm.clock.sleep(1)
        swarm.deploy(one)
    swarm.settle()
    swarm.services["db"]["UpdateStatus"]["State"] = "rollback_completed"
    swarm.keep_guards()
    assert swarm.images("db") == ["v1", "v2"]


def test_labels_that_another_program_has_removed_come_back_and_that_is_told(swarm):
    kept(swarm, **WITH_LINE)
    swarm.nodes["c"]["Spec"]["Labels"].clear()
    (task,) = swarm.wanted("db")
    swarm.end(task, "rejected", "assigned node no longer meets constraints")
    swarm.settle()
    assert codes(swarm.keep_guards()) == ["labels_removed"] and swarm.places("db") == "c"
    assert "another program had removed its label from c" in swarm.risks()["led"]["message"]


def test_a_release_names_the_limits_that_stay_and_removes_the_labels_that_no_service_needs(swarm):
    kept(swarm, "gone", mount=volume("old"))
    swarm.remove("gone")
    kept(swarm, places="b c", previous=None)
    notices = Guarding(swarm, {"storage": {}, "leave_data": []}).end()["notices"]
    assert codes(notices) == ["limit_stays"] and (swarm.labelled("gone"), swarm.labelled("db")) == ("", "b c")


def test_the_map_of_release_2_becomes_claims_without_a_restart_and_its_guesses_rename_nothing(swarm):
    """The map is as that release has written it."""
    swarm.add("db", "c")
    swarm.add("wiki", "b", FOLDER)
    swarm.add("idle", "c", volume("spool"))
    deploy(swarm, changed(swarm.services["idle"]["Spec"], 0))
    swarm.volumes["a"]["data"] = dict(PLAIN, born=5, filled=True)
    born = swarm.volumes["c"]["data"]["born"]
    volumes = {
        "data": {
            "homes": {"c": {"name": "c", "born": born, "filled": True}},
            "users": ["db"],
            "blocked": ["a"],
            "former": ["a"],
        },
        "spool": {"homes": {"c": {"name": "c"}}, "users": ["idle"], "missing": ["a", "b"]},
    }
    services = {"wiki": {"homes": {"b": {"name": "b", "slots": [1], "mounts": {"/srv/db": [0, True, ""]}}}}}
    text = json.dumps(
        {"volumes": volumes, "nodes": dict.fromkeys("abc", 0), "services": services, "lasting": True, "v": 1}
    )
    swarm.configs[NAME] = {"ID": NAME, "Version": {"Index": 1}, "Spec": {"Name": NAME, "Labels": {LABEL: text}}}
    tasks = len(swarm.tasks)
    swarm.switch("b", "unknown")
    swarm.keep_guards()
    assert [swarm.homes_of(name) for name in ("data", "spool", "/srv/db")] == [
        {"c": ["db"]},
        {"c": ["idle"]},
        {"b": ["wiki"]},
    ]
    assert (
        len(swarm.tasks) == tasks
        and list(swarm.volumes["a"]) == ["data", "spool"]
        and swarm.volumes["a"]["data"]["filled"]
    )


def test_a_copy_that_release_2_has_renamed_is_named_at_any_age_and_its_removal_never_advised(swarm):
    kept(swarm)
    storage, aside = swarm.storage(), "data.old-20200101-000000"
    storage["a"]["old_copies"], storage["a"]["volumes"][aside] = {"data": aside}, dict(PLAIN, unproven=True)
    (risk,) = swarm.look(storage=storage)["risks"]
    assert aside in risk["message"] and "may have taken a service's only copy" in risk["message"]
    assert risk["otherwise"].startswith("clusterctl workload pin db --to a") and "remove" not in str(risk)


def test_the_newest_of_several_earlier_copies_comes_first(swarm):
    kept(swarm)
    storage = swarm.storage()
    for node, written in (("a", 86400), ("b", 2 * 86400)):
        aside = "data.old-20270115-000000"
        storage[node]["old_copies"], storage[node]["volumes"][aside] = {"data": aside}, dict(
            PLAIN, written=written, bytes=2048
        )
    (risk,) = swarm.look(storage=storage)["risks"]
    assert (
        "on b as data.old-20270115-000000, last written at 1970-01-03 00:00 UTC, 2 KiB; and on a as" in risk["message"]
    )
    assert risk["otherwise"].endswith("--to b goes back to it")


def test_a_folder_with_only_empty_folders_is_no_copy_so_a_start_there_is_taken_back(swarm):
    swarm.binds["a"]["/srv/db"] = dict(PLAIN, path="/srv/db", bare=True)
    deploy(swarm, changed(kept(swarm, mount=FOLDER), Image="v2"))
    swarm.keep_guards()
    assert (swarm.places("db"), swarm.images("db")) == ("c", ["v2", "v1"])


def test_a_decision_outranks_the_notes_although_the_config_was_removed_just_before(swarm):
    kept(swarm, **WITH_LINE)
    swarm.switch("c", "down")
    swarm.keep_guards()
    swarm.configs.clear()
    pins = Pins(swarm, [])
    rule = pins.read()
    pins.decide(rule, lambda claims: claims.choose(rule.services[0], {1: "a"}))
    swarm.switch("c", "ready")
    swarm.renew()
    assert swarm.homes_of("data") == {"a": ["db"]}


def test_a_folder_that_is_too_young_for_its_guard_gets_that_later_and_no_pin_as_the_adoption_has_said(swarm):
    for node in "ab":
        swarm.binds[node]["/srv/db"] = dict(PLAIN, path="/srv/db", empty=True, fixed="new")
    kept(swarm, mount=FOLDER, previous=None)
    swarm.renew(nodes="c")
    Guarding(swarm, {"storage": {}, "leave_data": []}).lead()
    assert not swarm.is_pinned("db") and is_calm(swarm) and "no guard on a, b" in swarm.risks()["unpinned"]["message"]
    for node in "ab":
        del swarm.binds[node]["/srv/db"]["fixed"]
    assert not is_calm(swarm)
    swarm.keep_guards()
    assert swarm.guards("/srv/db") == "a b" and not swarm.is_pinned("db") and not swarm.risks()


def set_aside_on(swarm, node):
    storage, aside = swarm.storage(), "data.old-20270115-000000"
    storage[node]["old_copies"], storage[node]["volumes"][aside] = {"data": aside}, dict(PLAIN)
    (message,) = (one["message"] for one in swarm.look(storage=storage)["risks"] if one["kind"] == "aside")
    return message.partition(aside)[2]


@pytest.mark.parametrize("seconds", [0, 3600], ids=["taken back", "left there"])
@pytest.mark.parametrize(
    "chosen, other, words",
    [
        ("c", "a", ", which began empty, beside the one in use"),
        ("a", "c", ", beside the one in use, which began empty"),
    ],
)
def test_a_copy_that_is_set_aside_says_which_of_the_two_began_empty(swarm, seconds, chosen, other, words):
    spec = kept(swarm)
    del swarm.volumes["a"]["data"]
    deploy(swarm, changed(spec, Image="v2"))
    swarm.clock.sleep(seconds)
    swarm.keep_guards()
    swarm.pin("db", chosen)
    swarm.configs.clear()
    swarm.keep_guards()
    assert set_aside_on(swarm, other) == words


def restore(swarm, step, storage, **params):
    backup = {"volumes": [{"source": "data"}], "services": ["db"], "hostname": "c"}
    params.update(backup=backup, service="db", to=members("a"), leave_data=[], wait=90, storage=storage)
    return getattr(RestorePin(swarm, types.SimpleNamespace(params=params)), step)()


def begin_restore(swarm):
    """Takes the steps of tasks/backup/switch.yml up to the start of db on a."""
    plan = restore(swarm, "close_node", swarm.storage())
    swarm.volumes["a"]["data"] = dict(PLAIN, born=int(swarm.clock.now), filled=True)
    restore(swarm, "note_home", {}, orders=plan["orders"])
    swarm.renew()
    return {"orders": plan["orders"], "began": plan["began"], "stopped": []}


def test_a_start_on_purpose_began_empty_and_a_restored_copy_did_not(swarm):
    kept(swarm)
    swarm.switch("c", "down")
    swarm.pin("db", "a", empty=True)
    swarm.switch("c", "ready")
    swarm.keep_guards()
    assert set_aside_on(swarm, "c") == ", beside the one in use, which began empty"
    begin_restore(swarm)
    assert set_aside_on(swarm, "c") == ", beside the one in use"


@pytest.mark.parametrize("answers, place", [("b c", "c"), ("a b c", "")], ids=["before the pin", "after it"])
def test_a_restore_fails_if_its_target_dies_during_the_switch(swarm, answers, place):
    kept(swarm)
    params = begin_restore(swarm)
    swarm.clock.after(2, lambda: swarm.nodes["a"]["Status"].update(State="down"))
    with pytest.raises(Problem, match="a has failed during the switch"):
        restore(swarm, "start", swarm.storage(answers), **params)
    assert swarm.places("db") == place


def test_a_bound_file_stays_no_data_if_the_config_is_removed_while_the_other_nodes_are_dead(swarm):
    swarm.nodes["a"]["ManagerStatus"] = {"Leader": True}
    for node in "abc":
        swarm.binds[node]["/etc/app.conf"] = dict(PLAIN, path="/etc/app.conf", digest="x")
    kept(swarm, mount=bind("/etc/app.conf"), previous=None)
    swarm.switch("b c", "down")
    swarm.configs.clear()
    swarm.keep_guards()
    assert swarm.places("db") == "a" and not swarm.is_pinned("db") and is_calm(swarm)
