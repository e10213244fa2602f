"""`workload rebalance`, and the stages with which other jobs spread again what they have heaped up."""

import pytest

from callers import holder
from looking import WEB, start_looking, wait_for_checks
from test_maintenance import conditions, in_service
from working import do, inventory_of, outcomes, plan_of, resume, said, stages_run, told, wait_for_event, warnings_of

HEAPED = ["heaped:web:m1:w1", "heaped:api:m2:w1"]


def test_the_plan_names_each_move_and_moves_nothing(cluster):
    assert "No task would move." in said(cluster.cli("workload", "rebalance", "--plan"))
    cluster.double.orders(survey=HEAPED)
    plan = said(cluster.cli("workload", "rebalance", "--plan"))
    assert "It moves 1 task of web from m1 to w1." in plan and "1 task of api" in plan
    assert "api" not in said(cluster.cli("workload", "rebalance", "web", "--plan"))
    assert not cluster.double.calls("rebalance")


def test_a_rebalance_runs_on_one_manager_and_reports_its_moves(cluster):
    cluster.double.orders(**{"*": HEAPED})
    done = cluster.cli("workload", "rebalance", "web", "--change-services", "--deadline", "90s", "--yes")
    assert done.returncode == 0 and "the rebalance has moved 1 task of web" in said(done), said(done)
    variables, call = told(cluster, "rebalance"), cluster.double.calls("rebalance")[0]
    assert (
        variables["clusterctl_workloads"],
        variables["clusterctl_change_services"],
        variables["clusterctl_drain_deadline"],
    ) == (["web"], True, 90)
    assert len(call["targets"]) == 1 and sorted(call["targets"] + call["peers"]) == ["m1", "m2", "m3", "w1"]
    in_service(cluster, call["targets"][0])


def test_a_rebalance_needs_a_cluster_and_a_manager_that_answers(daemon):
    daemon.send("POST", "/v1/jobs", {"kind": "rebalance"}).problem(404, "no_nodes")
    daemon.add("m1", "service-master")
    daemon.commission("m1")
    daemon.double.orders(down=["m1"])
    do(daemon, "verify", state="failed")
    daemon.send("POST", "/v1/jobs", {"kind": "rebalance"}).problem(409, "no_reachable_manager")


def test_no_empty_or_bad_choice_of_services_starts_a_rebalance(cluster):
    bad = [
        None,
        [],
        {},
        "",
        " ",
        "web",
        [None],
        [""],
        [" "],
        ["\t"],
        [","],
        ["web", ""],
        ["a b"],
        ["{{ x }}"],
        ["x" * 64],
        [7],
    ]
    others = [
        {"nodes": ["w1"]},
        {"nodes": []},
        {"selector": "rack=a"},
        {"host_group": "service-worker"},
        {"all": True},
        {"abrupt": True},
    ]
    accepted = [
        fields
        for fields in [{"workloads": value} for value in bad] + others
        if cluster.send("POST", "/v1/jobs", {"kind": "rebalance", "dry_run": True, **fields}).status != 400
    ]
    assert not accepted
    for word in ("", " ", ","):
        assert cluster.cli("workload", "rebalance", word, "--yes").returncode in (64, 65), word
    cluster.send("POST", "/v1/jobs", {"kind": "drain", "nodes": ["w1"], "workloads": ["web"]}).problem(400)
    assert not cluster.double.calls("rebalance")


def test_an_operator_may_rebalance_but_no_viewer_and_no_token_with_a_scope(cluster):
    for name in ("m1", "m2", "m3", "w1"):
        cluster.send("PATCH", "/v1/nodes/" + name, {"spec": {"labels": {"rack": "a"}}}).ok()
    holder(cluster, "reader", "viewer").job("rebalance").problem(403)
    scoped = holder(cluster, "rack", "operator", scope={"selector": "rack=a"})
    scoped.job("rebalance").problem(403)
    cluster.wait(holder(cluster, "ops", "operator").job("rebalance").ok(202)["id"], "succeeded")
    cluster.double.orders(availability="runs:w1:web")
    assert stages_run(cluster.wait(scoped.job("reboot", nodes=["w1"]).ok(202)["id"], "succeeded"))[-1] == "rebalance"


def test_a_job_spreads_only_the_services_that_it_has_moved_onto_the_nodes_that_are_back(workers):
    workers.double.orders(**{"*": ["runs:w1:web", "runs:w2:api", *HEAPED]})
    job = do(workers, "reboot", "w1", "w2")
    assert stages_run(job) == ["check-boot", "drain", "reboot", "verify", "restore"] * 2 + [
        "rebalance"
    ] and warnings_of(job, "rebalanced")
    assert (told(workers, "rebalance")["clusterctl_workloads"], told(workers, "rebalance")["clusterctl_gaining"]) == (
        ["api", "web"],
        ["w1", "w2"],
    )
    assert "rebalance" not in stages_run(do(workers, "reboot", "w3")), "nothing has left w3"
    assert "rebalance" not in stages_run(do(workers, "reboot", "w1", abrupt=True))


def test_the_end_of_a_maintenance_spreads_what_its_start_has_moved(cluster):
    cluster.double.orders(availability="runs:w1:web")
    assert stages_run(do(cluster, "maintenance-enter", "w1")) == ["drain"]
    assert stages_run(do(cluster, "maintenance-exit", "w1")) == ["verify", "return", "rebalance"]
    assert told(cluster, "rebalance")["clusterctl_workloads"] == ["web"]


def test_a_closing_rebalance_that_fails_is_undone_and_only_warns(cluster):
    cluster.double.orders(availability="runs:m1:web", rebalance=[{"do": "fail:2", "times": 1}])
    job = do(cluster, "reboot", "m1")
    assert stages_run(job)[-2:] == ["rebalance", "undo-changes"] and told(cluster, "rebalance")["clusterctl_only_undo"]
    assert "the stage rebalance has failed" in warnings_of(job, "stage_failed")[0] and outcomes(job) == {
        "m1": "succeeded"
    }
    assert [conditions(cluster, name) for name in ("m1", "m2", "m3")] == [set()] * 3


def test_a_job_that_has_failed_leaves_the_spreading_to_its_resume(workers):
    orders = {"availability": ["runs:w1:web", "runs:w2:api"]}
    workers.double.orders(**orders, upgrade="fail-host:w2:docker:no space left")
    job = do(workers, "service-upgrade", "w1", "w2", "w3", state="failed", services=["docker"], version="24.0.7")
    assert not workers.double.calls("rebalance")
    workers.double.orders(**orders)
    assert stages_run(workers.wait(resume(workers, job["id"]), "succeeded"))[-1] == "rebalance"
    assert (told(workers, "rebalance")["clusterctl_workloads"], told(workers, "rebalance")["clusterctl_gaining"]) == (
        ["api", "web"],
        ["w1", "w2", "w3"],
    )


@pytest.mark.parametrize("kind, nodes", [("rebalance", {}), ("reboot", {"nodes": ["w1"]})], ids=["asked", "closing"])
@pytest.mark.parametrize("end", ["cancel", "power cut"])
def test_a_rebalance_that_is_broken_off_takes_back_its_changes_of_services(cluster, kind, nodes, end):
    cluster.double.orders(availability="runs:w1:web", rebalance=[{"do": "gate:go", "times": 1}])
    job = cluster.submit(kind, **nodes)
    cluster.double.wait_gate("go")
    if end == "cancel":
        cluster.send("POST", f"/v1/jobs/{job['id']}/cancel", {"now": True})
    else:
        cluster.power_cut()
        cluster.start()
    job = cluster.wait(job["id"])
    assert [(stage["name"], stage["state"]) for stage in job["stages"][-2:]] == [
        ("rebalance", "cancelled" if end == "cancel" else "interrupted"),
        ("undo-changes", "succeeded"),
    ]
    if nodes and end == "power cut":
        assert job["state"] == "succeeded" and warnings_of(
            job, "stage_failed"
        ), "the nodes are done, so nothing is left to resume"
    else:
        assert job["state"] == job["stages"][-2]["state"]
    for name in ("m1", "m2", "m3", "w1"):
        in_service(cluster, name)
        assert conditions(cluster, name) == set(), name


def test_a_rebalance_that_fails_takes_back_its_changes_and_can_be_resumed(cluster):
    cluster.double.orders(rebalance=[{"do": "fail:2", "times": 1}])
    job = do(cluster, "rebalance", state="failed", workloads=["web"])
    assert stages_run(job) == ["rebalance", "undo-changes"] and conditions(cluster, job["nodes"][0]["name"]) == set()
    cluster.wait(resume(cluster, job["id"]), "succeeded")
    assert told(cluster, "rebalance")["clusterctl_workloads"] == ["web"]


@pytest.mark.parametrize("keep, last", [(False, "availability"), (True, "rebalance")])
def test_a_cancelled_drain_takes_back_its_changes_also_if_the_node_stays_as_it_is(cluster, keep, last):
    cluster.double.orders(availability=[{"do": "gate:go", "times": 1}])
    job = cluster.submit("drain", nodes=["w1"], keep_on_failure=keep)
    cluster.double.wait_gate("go")
    cluster.send("POST", f"/v1/jobs/{job['id']}/cancel", {"now": True})
    cluster.wait(job["id"], "cancelled")
    playbook, variables, _ = inventory_of(cluster.double.calls()[-1])
    assert (playbook, variables.get("clusterctl_only_undo", False)) == (last, keep)


def test_only_one_run_moves_tasks_at_a_time_also_after_a_restart(workers):
    workers.double.orders(availability="left:w1:go:web.1")
    first = workers.submit("drain", nodes=["w1"])
    workers.double.wait_gate("go")
    others = [workers.submit("drain", nodes=["w2"], max_unavailable=2), workers.submit("rebalance")]
    wait_for_event(workers, f"waiting for job {first['id']} to move its tasks")
    workers.restart()
    do(workers, "verify", "w4")
    assert len(workers.double.calls("availability")) == 1 and not workers.double.calls("rebalance")
    workers.double.open_gate("go")
    for job in (first, *others):
        workers.wait(job["id"], "succeeded")


def test_replicas_on_one_node_are_a_warning_whose_cure_is_a_rebalance(cluster):
    start_looking(cluster)
    cluster.double.orders(
        workloads={"services": [dict(WEB, heaped_on=cluster.double.members()["w1"]["services"]["swarm"])]}
    )
    (row,) = wait_for_checks(cluster, "ReplicasOnOneNode")["checks"]
    assert (
        "web runs all 2 replicas on w1" in row["detail"]
        and row["remedies"][0]["command"] == "clusterctl workload rebalance"
    )
    assert plan_of(cluster, "rebalance")["title"] == "rebalance all services"
