"""A restore on fresh machines, with the stand-in for Ansible: the whole way, a failure, and a killed daemon."""

import json

import pytest

from harness import wait_for

OLD, NEW = ["m1", "m2", "m3"], ["n1", "n2", "n3"]
KEY = {"backup_passphrase": "a long test phrase"}
REQUEST = {"nodes": NEW, "from_backup": "latest", "powered_off": True, "vars": KEY}


@pytest.fixture(name="lost")
def cluster_without_managers(cluster):
    cluster.wait(cluster.submit("backup", vars=KEY)["id"], "succeeded")
    for name in NEW:
        cluster.add(name)
    cluster.send("POST", "/v1/jobs", dict(REQUEST, kind="restore")).problem(409, "majority_answers")
    cluster.double.orders(down=OLD)
    cluster.wait(cluster.submit("observe")["id"])
    return cluster


def assert_restored(daemon):
    assert sorted(daemon.double.members()) == NEW + ["w1"]
    for name in NEW + ["w1"]:
        status = daemon.node(name)["status"]
        assert (status["lifecycle"], status["conditions"]) == ("Allocated", []), name
    for name in OLD:
        status = daemon.node(name)["status"]
        assert status["lifecycle"] == "Decommissioned" and "NotCleaned" in [one["type"] for one in status["conditions"]]
    assert not list(daemon.directory.glob("**/cluster-backups/.work/*/restored"))


def test_fresh_machines_take_over(lost):
    lost.send("POST", "/v1/jobs", dict(REQUEST, kind="restore", vars={})).problem(409, "backup_key_missing")
    job = lost.wait(lost.submit("restore", **REQUEST)["id"], "succeeded")
    assert [stage["name"] for stage in job["stages"]] == [
        "check",
        "engine",
        "redirect",
        "load-backup",
        "site",
        "verify",
        "reconnect",
        "site",
        "verify",
        "release-services",
    ]
    assert_restored(lost)
    lost.send("POST", "/v1/jobs", dict(REQUEST, kind="restore")).problem(409, "majority_answers")


@pytest.mark.full
def test_the_command_plans_and_restores(lost, tmp_path):
    (tmp_path / "phrase").write_text(KEY["backup_passphrase"] + "\n")
    command = ["cluster", "recover", "--from-backup", "latest", "n[1-3]", "--passphrase-file", str(tmp_path / "phrase")]
    plan = lost.cli(*command, "--plan")
    assert plan.returncode == 0 and "n1 takes the place" in " ".join(plan.stdout.split()), plan.stderr
    unknown = lost.cli(*command, "nope", "nope2", "--i-have-powered-it-off", "--yes")
    assert unknown.returncode == 65 and '"nope"' in unknown.stderr and '"nope2"' in unknown.stderr, unknown.stderr
    assert not lost.double.calls("restore")
    done = lost.cli(*command, "--i-have-powered-it-off", "--yes", timeout=600)
    assert done.returncode == 0, done.stderr
    assert_restored(lost)


def test_a_former_manager_that_takes_the_restore_keeps_its_volumes(daemon):
    daemon.add("m1", "service-master")
    daemon.wait(daemon.submit("commission", nodes=["m1"])["id"], "succeeded")
    daemon.wait(daemon.submit("backup", vars=KEY)["id"], "succeeded")
    daemon.double.orders(down=["m1"])
    daemon.wait(daemon.submit("decommission", nodes=["m1"], force=True, powered_off=True)["id"], "succeeded")
    daemon.double.orders()
    daemon.wait(daemon.submit("restore", **dict(REQUEST, nodes=["m1"]))["id"], "succeeded")
    assert daemon.double.variables("cleanup")["m1"]["clusterctl_existing"] == "keep"
    assert daemon.double.run_variables("cleanup")["clusterctl_cleanup_level"] == "membership"


def resume(daemon, job):
    daemon.double.orders(down=OLD)
    daemon.wait(daemon.send("POST", "/v1/jobs/%s/resume" % job["id"], {}).ok(202)["id"], "succeeded")


@pytest.mark.full
def test_a_failed_restore_keeps_the_old_records_and_is_resumed(lost):
    lost.double.orders(down=OLD, restore="fail-host:n1:swarm:the disk is full")
    job = lost.wait(lost.submit("restore", **REQUEST)["id"], "failed")
    assert "the disk is full" in job["error"]
    assert [lost.lifecycle(name) for name in OLD + ["w1"]] == ["Allocated"] * 4
    assert not [name for name in NEW if "ucarp" in lost.double.members()[name]["services"]]
    resume(lost, job)
    assert_restored(lost)


@pytest.mark.full
@pytest.mark.parametrize(
    "orders",
    [{"site": "fail-host:n3:etcd:no space"}, {"reconnect": "fail-host:w1:swarm:no engine"}],
    ids=["manager", "worker"],
)
def test_a_node_that_fails_later_holds_up_no_other(lost, orders):
    lost.double.orders(down=OLD, **orders)
    job = lost.wait(lost.submit("restore", **REQUEST)["id"], "failed")
    assert lost.lifecycle("n1") == "Allocated"
    resume(lost, job)
    assert len(lost.double.calls("restore")) == 1
    assert_restored(lost)


@pytest.mark.parametrize("resumed", [True, False], ids=["resumed", "repeated"])
def test_a_worker_that_cannot_keep_a_volume_stops_it_before_the_swarm_is_back(lost, resumed):
    lost.double.orders(down=OLD, redirect="not-kept:w1")
    job = lost.wait(lost.submit("restore", **REQUEST)["id"], "failed")
    assert "volume_not_kept" in [cause["code"] for cause in job["causes"]] and not lost.double.calls("restore")
    if resumed:
        resume(lost, job)
    else:
        lost.double.orders(down=OLD)
        lost.wait(lost.submit("restore", **REQUEST)["id"], "succeeded")
    assert_restored(lost)


@pytest.mark.full
@pytest.mark.parametrize("playbook", ["site", "redirect", "restore", "verify", "reconnect"])
@pytest.mark.parametrize("runs_survive", [True, False], ids=["killed", "power-cut"])
def test_the_daemon_dies(lost, playbook, runs_survive):
    lost.double.orders(down=OLD, **{playbook: "gate:held"})
    job = lost.submit("restore", **REQUEST)
    lost.double.wait_gate("held")
    wait_for(lambda: "running" in [stage["state"] for stage in lost.job(job["id"])["stages"]], "the stage to be stored")
    if runs_survive:
        lost.kill()
    else:
        lost.power_cut()
    lost.double.open_gate("held")
    lost.start()
    lost.wait(job["id"], "succeeded" if runs_survive else "interrupted")
    if not runs_survive:
        resume(lost, job)
    assert_restored(lost)


def warns_of_engine(daemon, kind, **request):
    plan = daemon.send("POST", "/v1/jobs", dict(request, kind=kind, dry_run=True)).ok()["plan"]
    return "untested_engine" in [warning["code"] for warning in plan["warnings"]]


@pytest.mark.parametrize("version, untested", [("20.10.24", False), ("28.1.1", True), ("28.5.2+dfsg1", False)])
def test_plans_warn_of_an_untested_engine(cluster, version, untested):
    file = cluster.double.directory / "cluster.json"
    machines = json.loads(file.read_text())
    for machine in machines["nodes"].values():
        machine["versions"] = {"docker": version, "swarm": version}
    file.write_text(json.dumps(machines))
    cluster.wait(cluster.submit("verify")["id"], "succeeded")
    assert warns_of_engine(cluster, "backup") == untested
    assert not warns_of_engine(cluster, "backup", services=["etcd"])
    cluster.wait(cluster.submit("backup")["id"], "succeeded")
    cluster.double.orders(down=OLD[:2])
    assert warns_of_engine(cluster, "recover", **{"from": "m3"}) == untested
    cluster.double.orders(down=OLD)
    cluster.wait(cluster.submit("observe")["id"])
    for name in NEW:
        cluster.add(name)
    assert warns_of_engine(cluster, "restore", **(REQUEST | {"vars": {}})) == untested
    assert warns_of_engine(cluster, "restore", **(REQUEST | {"vars": {"docker_version": "29.0"}}))
