"""`workload pin` and `workload start-empty` work while the node with the data is dead, and other jobs on it do not hold
them up.
"""

import pytest

from callers import holder
from looking import WEB, start_looking, with_data
from test_maintenance import conditions
from working import do, outcomes, pause_in, plan_of, resume, said, stages_run, told, wait_for_event, warnings_of

KINDS = ["workload-pin", "workload-start-empty"]
DB = {"workloads": ["db"]}


def let_die(daemon, name):
    daemon.double.orders(down=[name])
    do(daemon, "verify", name, state="failed")
    assert daemon.node(name)["status"]["presence"] == "Disappeared"


def test_a_pin_asks_every_node_and_shows_what_the_role_says(cluster):
    done = cluster.cli("workload", "pin", "db", "--yes")
    assert done.returncode == 0 and "add the constraint to its stack file" in said(done), said(done)
    job, variables = cluster.job("last"), told(cluster, "pin")
    assert (job["title"], stages_run(job), outcomes(job)) == ("pin db to its data", ["pin"], {"m1": "succeeded"})
    assert sorted(cluster.double.calls("pin")[0]["targets"]) == ["m1", "m2", "m3", "w1"]
    assert (variables["clusterctl_workloads"], variables["clusterctl_peer"]) == (["db"], "m1")
    assert not {"clusterctl_move_to", "clusterctl_start_empty"} & set(variables)


@pytest.mark.parametrize("setting, word", [("on", "on"), ("off", "job")])
def test_a_start_without_data_tells_the_role_its_node_and_the_setting_of_the_guards(cluster, setting, word):
    cluster.send("PATCH", "/v1/cluster", {"guards": setting}).ok()
    assert cluster.cli("workload", "start-empty", "db", "--to", "m2", "--yes").returncode == 0
    variables = told(cluster, "pin")
    assert (variables["clusterctl_start_empty"], variables["clusterctl_move_to"], variables["clusterctl_guards"]) == (
        True,
        ["m2"],
        word,
    )


def test_only_a_pin_may_name_a_dead_node(cluster):
    let_die(cluster, "w1")
    assert "It stays down until w1 takes tasks again." in plan_of(cluster, "workload-pin", to="w1", **DB)["notes"]
    do(cluster, "workload-pin", to="w1", **DB)
    call = cluster.double.calls("pin")[0]
    assert (
        "w1" not in call["targets"] and "w1" in call["peers"] and told(cluster, "pin")["clusterctl_move_to"] == ["w1"]
    )
    cluster.send("POST", "/v1/jobs", {"kind": "workload-start-empty", "to": "w1", **DB}).problem(409, "no_place")
    do(cluster, "workload-start-empty", **DB)


@pytest.mark.parametrize("kind", ["drain", "maintenance-enter"])
def test_a_pin_may_name_a_node_that_is_out_of_service(cluster, kind):
    do(cluster, kind, "w1")
    before = cluster.node("w1")["status"]
    do(cluster, "workload-pin", to="w1", **DB)
    assert cluster.node("w1")["status"] == before


def test_a_manager_that_has_just_died_fails_no_pin(cluster):
    cluster.double.orders(down=["m1", "w1"])
    assert warnings_of(do(cluster, "workload-pin", **DB), "pinned") == ["db is pinned"]
    cluster.double.orders(down=["m1"], pin="fail-host:m2:swarm:db has no data")
    assert "db has no data" in do(cluster, "workload-pin", state="failed", **DB)["error"]
    assert not conditions(cluster, "m1") | conditions(cluster, "m2")


def test_neither_waits_for_a_job_that_holds_their_nodes(cluster):
    cluster.double.orders(reboot="gate:go")
    reboot = cluster.submit("reboot", nodes=["w1"])["id"]
    cluster.double.wait_gate("go")
    do(cluster, "workload-pin", to="w1", if_busy="refuse", **DB)
    do(cluster, "workload-start-empty", **DB)
    cluster.double.open_gate("go")
    cluster.wait(reboot, "succeeded")
    paused = pause_in(cluster, "availability", "decommission", nodes=["w1"])
    for kind in KINDS:
        do(cluster, kind, **DB)
    cluster.wait(resume(cluster, paused), "succeeded")


def test_a_failed_job_can_be_resumed_after_a_pin(cluster):
    cluster.double.orders(availability="blocked:m1")
    failed = do(cluster, "drain", "m1", state="failed")
    cluster.double.orders()
    assert outcomes(do(cluster, "workload-pin", **DB)) == {"m1": "succeeded"}
    cluster.wait(resume(cluster, failed["id"]), "succeeded")


def test_a_pin_takes_turns_with_a_move(workers):
    workers.double.orders(move_data="gate:go")
    move = workers.submit("workload-move", to="w2", **{"from": "w1"}, **DB)["id"]
    workers.double.wait_gate("go")
    pin = workers.submit("workload-pin", **DB)["id"]
    wait_for_event(workers, f"waiting for job {move} to move its tasks")
    assert not workers.double.calls("pin")
    workers.double.open_gate("go")
    workers.wait(pin, "succeeded")


def test_both_say_that_no_copy_is_deleted_and_refuse_bad_requests(cluster):
    cluster.add("n1")
    cluster.double.orders(workloads={"services": [WEB, with_data("db", lost=True)]})
    start_looking(cluster)
    last = cluster.job("last")["id"]
    for kind in KINDS:
        assert "No copy of its data is deleted" in " ".join(plan_of(cluster, kind, **DB)["notes"])
        for change, status, code in (
            ({"workloads": []}, 400, "bad_workload"),
            ({"nodes": ["w1"]}, 400, "pin_form"),
            ({"from": "w1"}, 400, "not_for_kind"),
            ({"to": "n1"}, 409, "transition"),
            ({"to": "nobody"}, 404, "no_such_node"),
            ({"workloads": ["none"], "dry_run": True}, 404, "no_such_workload"),
        ):
            cluster.send("POST", "/v1/jobs", {"kind": kind, **DB, **change}).problem(status, code)
        cluster.send("POST", "/v1/jobs", {"kind": kind}).problem(400, "pin_form")
        assert "needs a confirmation" in cluster.cli(*kind.split("-", 1), "db").stderr
    cluster.send("POST", "/v1/jobs", {"kind": KINDS[1], "workloads": ["db", "web"]}).problem(400, "pin_form")
    assert cluster.job("last")["id"] == last


def test_an_operator_may_pin_and_only_an_admin_may_give_data_up(cluster):
    operator = holder(cluster, "ops", "operator")
    cluster.wait(operator.job("workload-pin", **DB).ok(202)["id"], "succeeded")
    operator.job("workload-start-empty", **DB).problem(403)
    holder(cluster, "ann", "admin", scope={"host_group": "service-worker"}).job("workload-pin", to="w1", **DB).problem(
        403, "out_of_scope"
    )
