"""An update converges only the services that differ and those that need them, and verifies all in the same run."""

import json

import pytest


def limits(daemon, playbook, count=1):
    """Returns the services that the last runs of this playbook had to converge, or None for a run that had all."""
    texts = [(call["dir"] / "inventory.json").read_text() for call in daemon.double.calls(playbook)[-count:]]
    return [json.loads(text)["all"]["vars"].get("clusterctl_due_services") for text in texts]


def update(daemon, check, state="succeeded", site=(), **request):
    daemon.double.orders(check=check, site=site)
    return daemon.wait(daemon.submit("update", **request)["id"], state)


def runs(job):
    return [stage["name"] for stage in job["stages"] if stage["run"]]


def conditions(daemon, name):
    return [condition["type"] for condition in daemon.node(name)["status"]["conditions"]]


def test_a_changed_engine_is_converged_with_the_swarm_and_the_node_has_no_drift_left(cluster):
    cluster.send(
        "PATCH", "/v1/globals", {"vars": {"docker_log_max_files": 5, "etcd_log_level": "info", "note": "new"}}
    ).ok()
    job = update(cluster, ["differs:m2:docker:x", "differs:m3:etcd:x", "differs:w1:base:x"])
    assert limits(cluster, "site", 3) == [["docker", "swarm"], ["etcd"], None]
    assert "verify" not in runs(job) and {stage["state"] for stage in job["stages"]} == {"succeeded"}
    assert not any(conditions(cluster, name) for name in ("m1", "m2", "m3", "w1"))


def test_a_batch_converges_what_differs_on_any_of_its_nodes(workers):
    workers.send("PATCH", "/v1/globals", {"vars": {"docker_users": ["ann"]}}).ok()
    update(workers, [], nodes=["w1", "w2"])
    update(workers, ["differs:w1:docker_users:x", "differs:w2:docker:x"], nodes=["w1", "w2"], max_unavailable=2)
    assert limits(workers, "site") == [["docker", "docker_users", "swarm"]]


def test_a_node_whose_swarm_is_unhealthy_is_converged_whole_because_the_engine_may_need_a_repair(cluster):
    update(cluster, "unhealthy:w1:swarm", nodes=["w1"])
    assert limits(cluster, "site") == [None]


def test_an_update_of_named_services_converges_no_other_that_needs_them(cluster):
    update(cluster, "differs:m2:docker:x", services=["docker", "etcd"], nodes=["m2"])
    assert limits(cluster, "site") == [["docker"]]


def test_a_node_whose_last_job_failed_is_converged_whole(cluster):
    update(cluster, "differs:m2:etcd:x", "failed", site="fail-host:m2:etcd")
    update(cluster, "differs:m2:etcd:x", nodes=["m2"])
    assert limits(cluster, "site", 2) == [["etcd"], None]


def test_a_variable_that_changes_during_the_drain_has_the_node_converged_whole(cluster):
    cluster.double.orders(check="differs:m2:docker:x", availability="gate:go")
    job = cluster.submit("update", nodes=["m2"])["id"]
    cluster.double.wait_gate("go")
    cluster.send("PATCH", "/v1/globals", {"vars": {"etcd_log_level": "debug"}}).ok()
    cluster.double.open_gate("go")
    cluster.wait(job, "succeeded")
    assert limits(cluster, "site") == [None] and not conditions(cluster, "m2")


@pytest.mark.parametrize("again,state", [([], "succeeded"), (["unhealthy:m2:docker"], "failed")])
def test_a_service_that_has_stopped_since_the_check_is_verified_although_it_is_not_converged(cluster, again, state):
    cluster.double.orders(check="differs:m2:etcd:x", site="unhealthy:m2:docker", verify=again)
    job = cluster.wait(cluster.submit("update", nodes=["m2"])["id"], state)
    assert runs(job)[-2:] == ["site", "verify"] and limits(cluster, "site") == [["etcd"]]


def test_an_upgrade_is_verified_by_its_own_run(cluster):
    job = cluster.wait(
        cluster.submit("service-upgrade", nodes=["w1"], services=["docker"], version="20.10.25")["id"], "succeeded"
    )
    assert "upgrade" in runs(job) and "verify" not in runs(job)


def test_a_commission_keeps_the_warning_about_a_port_that_its_check_has_found_closed(cluster):
    cluster.add("w9", "service-worker")
    cluster.double.orders(check="check-warning:w9:swarm:port_closed:7946/udp is closed")
    assert "verify" not in runs(cluster.commission("w9"))
    assert [warning["code"] for warning in cluster.node("w9")["status"]["warnings"]] == ["port_closed"]


def test_a_job_leaves_no_process_and_no_folder_of_a_run_that_it_started_ahead(cluster):
    job = update(cluster, "differs:w1:docker:x", "failed", site="fail-host:w1:docker")
    held = [call for call in cluster.double.calls() if call["argv"][2].endswith("/child/inventory.json")]
    assert held and job["undo"]
    cluster.stop()
    assert not cluster.processes()
    assert all((run / "exit.json").exists() for run in (cluster.state_dir / "runs").iterdir())
