"""Runs the rows of the table of remedies that need no real node, and tries the rules that hold for all remedies."""

import pytest

from harness import BINARY
from looking import start_looking
from remedy_rows import STAND_IN, Operator, name_of
from remedy_table import rows_for


@pytest.fixture(name="operator")
def operator_of_the_cluster(cluster):
    return Operator(BINARY, cluster)


def remedies(daemon, code):
    return next(row["remedies"] for row in daemon.get("/v1/health").ok()["checks"] if row["code"] == code)


@pytest.mark.parametrize("row", [pytest.param(row, id=name_of(row)) for row in rows_for(STAND_IN)])
def test_the_printed_remedy_ends_the_fault(operator, row):
    operator.prove(row)


def test_a_failed_repair_keeps_the_risk_listed_and_asks_for_a_step_first(cluster, operator):
    stopped = dict.fromkeys(["verify", "observe"], "stopped:m3:etcd")
    operator.take([stopped, "node verify m3"])
    assert [("after" in one, "only_shows" in one) for one in remedies(cluster, "Unhealthy")] == [
        (False, False),
        (False, True),
    ]
    command = operator.read("Unhealthy", "the majority is at risk", "fix: clusterctl node update m3")[1]
    operator.take(
        [dict(stopped, site="fail-host:m3:etcd:no space left on device"), command.removeprefix("clusterctl ")]
    )
    assert cluster.lifecycle("m3") == "Maintenance"
    operator.read("Unhealthy", "the majority is at risk", "then: " + command)
    assert "fix:" not in operator.run("clusterctl status") + operator.run("clusterctl health", check=False)
    (problem,) = (one for one in cluster.get("/v1/status").ok()["problems"] if one["code"] == "Unhealthy")
    assert "a file system is full" in problem["remedies"][0]["after"] == remedies(cluster, "Unhealthy")[0]["after"]
    operator.take([{}, command.removeprefix("clusterctl "), stopped, "node verify m3"])
    operator.read("Unhealthy", "etcd is unhealthy", "fix: " + command)


def test_a_node_that_comes_back_faulty_from_a_reboot_is_repaired_before_its_maintenance_ends(cluster, operator):
    cluster.double.orders(verify="unhealthy:m1:docker")
    job = cluster.wait(cluster.submit("reboot", nodes=["m1"])["id"], "failed")
    (stay,) = (one for one in job["warnings"] if one["code"] == "stays_in_maintenance")
    assert stay["message"] == "m1 stays in maintenance, because the verification after the reboot failed"
    assert job["hint"] == "after the repair, `clusterctl node maintenance exit m1` puts it back into service"
    operator.read("Failed", "first: remove what made it fail", "then: clusterctl node maintenance exit m1")


def test_an_update_that_its_check_has_refused_is_no_cure_either(operator):
    operator.take(
        ["global set etcd_log_level=warn", {"check": "problem:m1:etcd:port 2379 is in use"}, "node update m1"]
    )
    operator.read("Drifted", "first: remove what made it fail", "then: clusterctl node update m1")
    assert "fix:    clusterctl node update 'm[2-3]'" in operator.run("clusterctl health", check=False)


def test_the_only_manager_is_restored_by_one_command_and_a_failure_is_resumed(daemon):
    daemon.add("m1", "service-master")
    daemon.add("w1", "service-worker")
    daemon.commission("m1", "w1")
    operator = Operator(BINARY, start_looking(daemon))
    operator.take(["cluster backup", {"quick": ["left:m1"]}])
    command = operator.read(
        "DataLost", "later changes are lost", "fix: clusterctl cluster recover --from-backup * m1 --keep-existing"
    )[1]
    operator.take(
        [{"quick": ["left:m1"], "restore": "fail-host:m1:swarm:the disk is full"}, command.removeprefix("clusterctl ")]
    )
    assert "former" not in daemon.node("m1")["status"]
    assert [
        list(one["services"]) for one in daemon.get("/v1/backups").ok()["backups"] if one["cause"] == "recovery"
    ] == [["etcd"]]
    command = operator.read("Dirty", "first: remove what made it fail", "then: clusterctl job resume *")[1]
    assert "node commission" not in operator.run("clusterctl health", check=False), "that would found an empty cluster"
    operator.take([{}])
    operator.run(command)
    operator.until(lambda: not operator.rows(), "all rows to go")
    assert daemon.lifecycle("m1") == "Allocated" and sorted(daemon.double.members()) == ["m1", "w1"]
