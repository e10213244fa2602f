"""The role reports from when to when a service or a plain container was down."""

import time

import pytest
from failing_world import FailingSwarm
from swarm_jobs import call, put_back
from swarm_world import definition

from ansible.module_utils.swarm.base.downtime import container_downtime


@pytest.fixture(name="swarm")
def swarm_with_two_services(monkeypatch):
    swarm = FailingSwarm("a", "b", "c")
    swarm.clock.install(monkeypatch)
    swarm.create(definition(), "a b")
    swarm.create(definition("db", 1, Placement={"Constraints": ["node.hostname == a"]}), "a")
    swarm.clock.sleep(10)
    return swarm


def test_a_drain_opens_a_downtime_and_the_return_closes_it(swarm):
    worked = call(swarm, "note", "a")["worked"]
    state = call(swarm, "evacuate", "a", stranded=["db"], accept_downtime=True)["state"]
    account = call(swarm, "account", "a", state=state, stranded=["db"], returns=True)["hosts"]["a"]
    (opened,) = account["downtimes"]
    swarm.clock.sleep(100)
    put_back(swarm, "a")
    (closed,) = call(swarm, "compare", "a", worked=worked, awaits=account["awaits"])["downtimes"]
    assert (
        opened == dict(closed, until=None)
        and closed["service"] == "db"
        and 100 <= closed["until"] - closed["from"] < 130
    )


def test_a_patch_that_restarts_the_engine_reports_the_service_that_was_down(swarm):
    worked = call(swarm, "note", "a")["worked"]
    swarm.clock.sleep(2)
    for state in ("down", "ready"):
        swarm.nodes["a"]["Status"]["State"] = state
        swarm.settle()
    assert [one["service"] for one in call(swarm, "compare", "a", worked=worked)["downtimes"]] == ["db"]


@pytest.mark.parametrize("during_patch", [False, True])
def test_the_return_leaves_to_the_drain_only_the_gaps_that_it_has_watched(swarm, during_patch):
    """A new leader renews the times of running tasks, so a second report would lengthen the gap."""
    worked = {}
    for stops in (during_patch, not during_patch):
        worked = call(swarm, "note", "a", worked=worked)["worked"]
        swarm.clock.sleep(2)
        if stops:
            swarm.stop(swarm.workload("db").healthy[0]["ID"])
        swarm.settle()
    assert bool(call(swarm, "compare", "a", worked=worked, returns=True)["downtimes"]) == during_patch


@pytest.mark.parametrize(
    "node, undrained", [("a", True), ("a", False), ("c", False)], ids=["no drain", "no reboot", "another node"]
)
def test_a_gap_that_no_drain_has_watched_is_read_from_the_tasks(swarm, node, undrained):
    worked = call(swarm, "note", node, undrained=undrained)["worked"]
    swarm.clock.sleep(50)
    for name in ("web", "db"):
        swarm.stop(swarm.workload(name).on({"a"})[0]["ID"])
    swarm.settle()
    (found,) = call(swarm, "compare", node, worked=worked)["downtimes"]
    assert (found["service"], found["at_most"], found["until"] - found["from"] > 50) == ("db", True, undrained)


def test_a_service_that_keeps_failing_is_reported_only_by_the_batch_in_which_it_broke(swarm):
    for expected in ([("db", None)], []):
        worked = call(swarm, "note", "c")["worked"]
        swarm.crashes["db"] = 2
        swarm.settle()
        assert [
            (one["service"], one["until"]) for one in call(swarm, "compare", "c", worked=worked)["downtimes"]
        ] == expected


@pytest.mark.parametrize(
    "stopped, started, running, works, expected",
    [
        (20, 40, True, True, (20, 40, False)),
        (35, 40, True, True, (10, 40, True)),
        (20, 5, False, False, (20, None, False)),
        (1, 5, True, True, None),
        (20, 5, False, True, None),
    ],
    ids=["reboot", "power cut", "not back", "never stopped", "stopped by its owner"],
)
def test_a_container_is_down_from_its_stop_to_its_start(monkeypatch, stopped, started, running, works, expected):
    monkeypatch.setattr(time, "monotonic", lambda: time.time() - 30)
    state = {
        "FinishedAt": f"1970-01-01T00:00:{stopped:02}Z",
        "StartedAt": f"1970-01-01T00:00:{started:02}Z",
        "Running": running,
    }
    found = container_downtime({"name": "vpn", "seen": 10}, {"State": state}, works)
    assert (found and (found["from"], found["until"], found["at_most"])) == expected


@pytest.mark.parametrize(
    "change",
    [
        {},
        {"compared": {}},
        {"note": {}},
        {"note": {"at": 1, "partial": True}},
        {"listed": {"msg": "no engine"}},
        {"plain": {"unreachable": True}},
    ],
)
def test_a_batch_counts_as_watched_only_if_every_question_was_answered(plugin, change):
    answers = {
        "compared": {"downtimes": []},
        "note": {"at": 1, "services": {}},
        "listed": {},
        "plain": {"skipped": True},
        **change,
    }
    assert plugin("filter", "swarm_moves").swarm_downtimes(**answers)["watched"] == (not change)
