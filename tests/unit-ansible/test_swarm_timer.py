"""What the managers' timer does while the controller is off, or busy with a job."""

import base64
import io
import pathlib
import types
import zipfile

import pytest
from data_world import bind, volume
from python_file import load
from test_swarm_guards import changed, deploy
from test_swarm_pin_rule import START_FIRST, is_calm, kept, order_of, task_of, tasks_on
from test_swarm_pin_rule import one_swarm, swarms_of_three_nodes  # pylint: disable=unused-import

from ansible.module_utils.swarm.base.pin import WRITERS_LABEL
from ansible.module_utils.swarm.base.service import CHANGE_LABEL, KEPT_TASKS, LEAVE_LABEL
from ansible.module_utils.swarm.data import pause_timer
from ansible.module_utils.swarm.data.guard_run import Guarding


def run_timer(swarm, seconds=120):
    """Swarm avoids a node after five failures from now on."""
    timer, swarm.counts_failures = pause_timer.Timer(swarm), True
    for _second in range(seconds):
        swarm.clock.sleep(1)
        timer.watch()


def forget_old_tasks(swarm):
    own = [task for task in swarm.tasks if task["ServiceID"] == "db"]
    swarm.tasks[:] = [task for task in swarm.tasks if task not in own[:-KEPT_TASKS]]


def test_without_the_timer_guards_drive_added_replicas_to_the_one_copy(swarm):
    swarm.counts_failures = True
    deploy(swarm, changed(kept(swarm), 3))
    assert swarm.places("db") == "c c c"


@pytest.mark.parametrize("settings", [{}, {"mount": bind("/srv/db")}, {"update": START_FIRST}])
def test_added_replicas_wait_for_the_controller_and_then_get_nodes_of_their_own(swarm, settings):
    spec, task = kept(swarm, **settings), task_of(swarm)
    swarm.deploy(changed(spec, 3))
    run_timer(swarm)
    assert [one["ID"] for one in tasks_on(swarm, "c")] == [task] and not swarm.made
    for _look in range(4):
        swarm.keep_guards()
    assert swarm.places("db") == "a b c" and [one["ID"] for one in tasks_on(swarm, "c")] == [task]
    assert swarm.is_pinned("db") and is_calm(swarm)


def test_a_deploy_of_more_replicas_and_a_new_image_tells_what_the_limit_has_cost(swarm):
    swarm.deploy(changed(kept(swarm), 3, Image="v2"))
    run_timer(swarm)
    assert swarm.places("db") == "c" and swarm.risks()["led"]["message"].endswith("no longer returns to v1")


def test_the_controller_has_the_first_turn(swarm):
    swarm.deploy(changed(kept(swarm), 3))
    run_timer(swarm, 17)
    swarm.renew()
    run_timer(swarm)
    assert swarm.places("db") == "a b c" and swarm.services["db"]["Writes"] == 2


@pytest.mark.parametrize(
    "settings",
    [
        *({"labels": {key: "true"}} for key in (LEAVE_LABEL, WRITERS_LABEL)),
        {"labels": {CHANGE_LABEL: "false"}},
        {"mount": volume(ReadOnly=True)},
        {"mount": volume("data{{.Task.Slot}}")},
    ],
)
def test_no_limit_is_set_without_need_or_against_the_wish_of_the_owner(swarm, settings):
    swarm.deploy(changed(kept(swarm, **settings), 3, Image="v2"))
    run_timer(swarm)
    assert swarm.services["db"]["Writes"] == 2


def test_a_start_first_deploy_waits_for_the_controller_and_keeps_its_rollback_version(swarm):
    spec, task, swarm.alone = kept(swarm, update=START_FIRST), task_of(swarm), set()
    swarm.deploy(changed(spec, Image="v2"))
    run_timer(swarm)
    assert [one["ID"] for one in tasks_on(swarm, "c")] == [task]
    assert (swarm.images("db"), order_of(swarm)) == (["v2", "v1"], "start-first")
    swarm.keep_guards()
    assert [one["Spec"]["ContainerSpec"]["Image"] for one in swarm.wanted("db")] == ["v2"]
    assert (swarm.places("db"), swarm.images("db")) == ("c", ["v2", "v1"]) and is_calm(swarm)


def test_an_update_that_was_undone_during_a_job_gets_its_pin_although_swarm_has_forgotten_the_cause(swarm):
    spec = kept(swarm)
    swarm.deploy(changed(spec, Image="v2"))
    run_timer(swarm, 7)
    swarm.deploy(spec)
    swarm.clock.sleep(1)
    swarm.services["db"]["UpdateStatus"]["State"] = "rollback_paused"
    swarm.services["db"]["Reconciled"] = swarm.services["db"]["Version"]["Index"]
    run_timer(swarm)
    forget_old_tasks(swarm)
    assert swarm.places("db") == "c" and swarm.look()["guards"]["due"]
    swarm.keep_guards()
    assert swarm.is_pinned("db")


def test_each_manager_gets_the_timer_once_as_soon_as_any_service_has_data(swarm):
    def installs():
        params = {"mode": "on", "lead": True, "leave_data": [], "managed": list("abc"), "storage": swarm.storage()}
        return [node for node, order in Guarding(swarm, params).plan()["orders"].items() if order["timer"]]

    swarm.nodes["a"]["ManagerStatus"] = {"Leader": True}
    assert not installs()
    swarm.add("db", "c")
    assert installs() == ["a"]
    swarm.keep_guards()
    assert not installs() and is_calm(swarm)
    swarm.nodes["b"]["ManagerStatus"] = swarm.nodes["a"].pop("ManagerStatus")
    assert installs() == ["b"] and not is_calm(swarm)
    swarm.keep_guards()
    assert [node for node in "abc" if "timer" in swarm.notes.get(node, {})] == ["b"]


def test_only_an_order_that_asks_for_the_timer_carries_it():
    filters = load(pathlib.Path(__file__).parents[2] / "roles/swarm/filter_plugins/swarm_guards.py", "guard_filters")
    program = filters.FilterModule().filters()["swarm_timer_program"]
    with zipfile.ZipFile(io.BytesIO(base64.b64decode(program({"timer": True})))) as archive:
        assert b"class Timer" in archive.read("__main__.py") and program({"timer": False}) == ""


def test_the_timer_is_only_restarted_when_it_is_installed_and_leaves_nothing(tmp_path, monkeypatch):
    for name, path in {"PROGRAM": "lib/program", "UNIT_FILE": "units/unit", "LINK": "units/wants/unit"}.items():
        monkeypatch.setattr(pause_timer, name, str(tmp_path / path))
    verbs = []
    module = types.SimpleNamespace(run_command=lambda words: verbs.append(words[1]))
    pause_timer.start_timer(module, base64.b64encode(b"program").decode())
    pause_timer.start_timer(module)
    assert verbs == ["daemon-reload", "restart", "start"] and (tmp_path / "lib/program").read_text() == "program"
    assert f" -I {tmp_path}/lib/program\n" in (tmp_path / "units/wants/unit").read_text()
    pause_timer.remove_timer(module)
    assert sorted(path.name for path in tmp_path.rglob("*")) == ["lib", "units"]
