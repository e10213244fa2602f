"""The controller dies at random instants under concurrent work; an independent checker reads what really ran (tests/crash)."""

import pathlib
import subprocess
import sys

import pytest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "crash"))

import checker  # noqa: E402
import repetitions  # noqa: E402
import storm  # noqa: E402
from harness import SEED, Daemon, wait_for  # noqa: E402


def held(kills, power_cuts, seed):
    seed += SEED
    found, report = storm.run(kills, power_cuts, seed)
    print("seed %d\n%s" % (seed, report))
    assert found == [], "seed %d\n%s" % (seed, report)


@pytest.mark.parametrize("kills, power_cuts, seed", [(6, 1, 1), pytest.param(12, 2, 2, marks=pytest.mark.full)])
def test_nothing_is_lost_doubled_orphaned_or_stuck(kills, power_cuts, seed):
    held(kills, power_cuts, seed)


@pytest.mark.full
@pytest.mark.parametrize("seed", repetitions.choose(1, range(100, 104)))
def test_nothing_is_lost_in_a_long_storm(seed):
    held(80, 8, seed)


@pytest.fixture
def half_removed(stopped, monkeypatch):
    """Returns a storm after which m2 cannot join: the manager w1 is in maintenance, and its decommission has failed."""
    monkeypatch.setattr(storm, "WORKERS", ["w1"])
    weather = storm.Storm(stopped, SEED, set(), operators=0)
    weather.begin()
    stopped.double.orders()
    stopped.commission("w1")
    for kind, name in (("promote", "w1"), ("decommission", "m2"), ("maintenance-enter", "w1")):
        stopped.wait(stopped.submit(kind, nodes=[name])["id"], "succeeded")
    stopped.double.orders(cleanup="fail:2")
    stopped.wait(stopped.submit("decommission", nodes=["w1"])["id"], "failed")
    assert stopped.lifecycle("w1") == "Cancelled"
    return weather


def test_all_nodes_return_after_a_failed_decommission_in_maintenance(half_removed):
    assert half_removed.way_on() == []
    assert {half_removed.daemon.lifecycle(name) for name in ("m2", "w1")} == {"Allocated"}


def test_a_node_that_stays_refused_is_a_violation(half_removed, monkeypatch):
    monkeypatch.setattr(storm, "WORKERS", [])
    (line,) = half_removed.way_on()
    assert line.startswith("m2 (Decommissioned) cannot commission") and "w1 is in maintenance" in line


def test_a_helper_with_a_shims_command_line_is_not_taken_for_a_shim(tmp_path):
    daemon = Daemon(tmp_path)
    command = [sys.executable, "-c", "import sys; sys.stdin.read()", "run-shim", tmp_path]
    with subprocess.Popen(command, stdin=subprocess.PIPE, start_new_session=True) as shim, subprocess.Popen(command, stdin=subprocess.PIPE):
        wait_for(lambda: len(daemon.processes()) == 2, "both processes")
        assert daemon.shims() == [shim.pid]


def call(run, pid=1):
    return {"env": {"CLUSTERCTL_RUN_ID": run}, "pid": pid}


def done(t, run, host, door="main"):
    return {"t": t, "run": run, "host": host, "service": "base", "door": door}


def test_the_checker_sees_what_it_is_there_to_see():
    assert checker.doubled_runs([call("a", 1), call("a", 2), call("b", 3)]) == ["run a was started 2 times"]
    mixed = [done(1, "a", "n1"), done(3, "a", "n1"), done(2, "b", "n1", "cleanup")]
    assert checker.interleaved(mixed) == ["n1 was changed by run a while run b worked on it"]
    assert checker.interleaved([done(1, "a", "n1"), done(2, "b", "n2"), done(3, "a", "n1"), done(4, "b", "n1", "check")]) == []
    assert checker.lost_jobs({"j1"}, []) == ["job j1 was accepted and is gone"]
    assert checker.stuck_jobs([{"id": "j1", "state": "running"}]) == ["job j1 is still running"]
    succeeded = {"id": "j1", "stages": [{"name": "site", "state": "succeeded", "run": "r1"}]}
    assert checker.untrue_jobs([succeeded], [call("r2")]) == ["job j1: stage site succeeded without having run"]
    observed = {"name": "observe", "state": "succeeded", "run": None}
    assert checker.untrue_jobs([dict(succeeded, stages=[*succeeded["stages"], observed])], [call("r1")]) == []
    for stages in ([observed], [*succeeded["stages"], dict(observed, run="r2")]):
        assert checker.untrue_jobs([dict(succeeded, stages=stages)], [call("r1")]) == ["job j1: stage observe succeeded without having run"]
    verified = dict(observed, name="verify")
    assert checker.untrue_jobs([dict(succeeded, stages=[*succeeded["stages"], verified])], [call("r1")]) == []
    late = dict(succeeded, stages=[*succeeded["stages"], observed, verified])
    assert checker.untrue_jobs([late], [call("r1")]) == ["job j1: stage verify succeeded without having run"]
    assert checker.broken_sequence([1, 2, 4]) == ["event 4 follows event 2"]
    seen = [{"seq": 1}, {"seq": 2, "type": "a"}, {"seq": 3}]
    assert checker.rewritten_events(seen, [{"seq": 2, "type": "b"}, {"seq": 3}]) == ["event 2 is not what a client has seen"]
    assert checker.rewritten_events(seen, seen[:2]) == ["event 3 is not what a client has seen"]
    assert checker.lost_changes({"a": 7, "b": 8}, {"a": "3", "b": "8"}) == ["the label a is 3, and 7 was acknowledged"]
    node = {"name": "n1", "spec": {"host_group": "service-master"},
            "status": {"lifecycle": "Allocated", "conditions": [], "maintenance": None,
                       "applied": {"services": ["base", "etcd"], "host_group": "service-master"}}}
    assert checker.untrue_nodes([node], {"n1": {"services": {"base": ""}}}) == ["n1 is Allocated without etcd"]
    node["status"].update(lifecycle="Unallocated", applied=None)
    assert checker.untrue_nodes([node], {"n1": {"services": {"base": ""}}}) == ["n1 is Unallocated and has base"]
    node["status"]["conditions"] = [{"type": "Dirty"}]
    assert checker.untrue_nodes([node], {"n1": {"services": {"base": ""}}}) == []
    node["status"]["lifecycle"] = "Provisioning"
    assert checker.untrue_nodes([node], {}) == ["n1 is Provisioning although nothing works on it"]
