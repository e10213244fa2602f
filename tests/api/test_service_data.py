"""Jobs move the data of services, hold the services where it is, or refuse."""

import pytest

from callers import holder
from harness import wait_for
from looking import DB, WEB, start_looking, task, turn_looks_on
from test_maintenance import in_service
from working import do, inventory_of, outcomes, plan_of, resume, said, stages_run, told, wait_for_event, warnings_of

MOVE = {"workloads": ["db"], "from": "w1", "to": "m1"}
UNDRAINED = {"drain": "never", "always": True, "vars": {"docker_version": "26.1"}}


def test_only_the_name_of_a_service_lets_a_removal_leave_its_data(cluster):
    cluster.double.orders(**{"*": "data:w1:db"})
    command = ["node", "decommission", "w1", "--yes", "--force", "--accept-downtime"]
    for options in ([], ["--no-drain"], ["--leave-data", "other"]):
        refused = cluster.cli(*command, *options)
        assert refused.returncode == 65 and "--leave-data db" in refused.stderr, refused
    assert cluster.cli(*command, "--leave-data", "db", "--leave-data", "other").returncode == 0
    assert [told(cluster, name)["clusterctl_leave_data"] for name in ("move_data", "availability", "cleanup")] == [
        ["db", "other"]
    ] * 3
    assert told(cluster, "availability")["clusterctl_job_removes"]


def test_a_removal_that_is_refused_while_it_runs_leaves_all_its_nodes_as_they_were(cluster):
    cluster.double.orders(move_data="data:w1:db")
    job = do(cluster, "decommission", "w1", "m3", state="failed")
    assert (
        stages_run(job) == ["move-data"] and job["causes"][0]["code"] == "leaves_data" and "--leave-data" in job["hint"]
    )
    in_service(cluster, "w1")
    in_service(cluster, "m3")


def test_a_new_role_that_would_leave_data_is_refused(cluster):
    cluster.double.orders(survey="data:m3:db")
    assert cluster.cli("node", "demote", "m3", "--force", "--yes").returncode == 65
    assert [(one["name"], one["role"]) for one in told(cluster, "survey")["clusterctl_relabelled"]] == [
        ("m3", "worker")
    ]
    assert cluster.cli("node", "demote", "m3", "--leave-data", "db", "--plan").returncode == 0


def test_force_does_not_let_a_shutdown_leave_data(cluster):
    cluster.double.orders(before_shutdown="data:m1:db")
    assert stages_run(do(cluster, "shutdown", force=True, state="failed")) == ["before-shutdown"]
    in_service(cluster, "m1")


def test_a_decommission_offers_the_active_nodes_that_stay(workers):
    do(workers, "pause", "w2")
    workers.double.orders(move_data="data:w1:db")
    job = do(workers, "decommission", "w1", "w3", move_data=True)
    assert told(workers, "move_data")["clusterctl_move_to"] == ["w4", "m1", "m2", "m3"]
    assert warnings_of(job, "data_moved") == ["db is now on w4"]
    workers.send("POST", "/v1/jobs", {"kind": "decommission", "all": True, "move_data": True}).problem(409, "no_place")


@pytest.mark.parametrize("end", ["failed", "cancelled", "interrupted"])
def test_a_replacement_whose_move_breaks_off_settles_it_and_cleans_nothing(cluster, end):
    cluster.add("n1", "service-worker")
    cluster.double.orders(move_data="fail-host:w1:swarm" if end == "failed" else "gate:go:swarm")
    job_id = cluster.submit("replace", nodes=["w1"], **{"with": "n1"})["id"]
    if end != "failed":
        cluster.double.wait_gate("go")
    if end == "cancelled":
        cluster.send("POST", f"/v1/jobs/{job_id}/cancel", {"now": True}).ok(202)
    if end == "interrupted":
        cluster.power_cut()
        cluster.start()
    assert stages_run(cluster.wait(job_id, end))[-2:] == ["move-data", "undo-move"]
    assert told(cluster, "move_data")["clusterctl_only_undo"] and told(cluster, "move_data")["clusterctl_move_to"] == [
        "n1"
    ]
    assert not cluster.double.calls("cleanup") and [cluster.lifecycle(name) for name in ("w1", "n1")] == [
        "Allocated",
        "Allocated",
    ]
    cluster.double.orders()
    assert stages_run(cluster.wait(resume(cluster, job_id), "succeeded")) == ["move-data", "drain", "cleanup"]
    assert told(cluster, "move_data")["clusterctl_move_to"] == ["n1"]


def test_a_move_starts_where_the_task_was_last_seen(cluster):
    assert "--from" in cluster.cli("workload", "move", "db", "--to", "m1", "--yes").stderr
    tasks = [task("web", 1, "m1"), task("web", 2, "w1"), task("db", 1, "w1"), task("db", 1, "m2", "failed", "shutdown")]
    cluster.double.orders(workloads={"services": [WEB, dict(DB, running=1)], "tasks": tasks})
    start_looking(cluster)
    for name, status, code in (("web", 409, "source_unknown"), ("none", 404, "no_such_workload")):
        cluster.send("POST", "/v1/jobs", {"kind": "workload-move", "workloads": [name], "to": "m3"}).problem(
            status, code
        )
    done = cluster.cli("workload", "move", "db", "--to", "m1", "--copy-binds", "--yes")
    assert done.returncode == 0 and cluster.job("last")["title"] == "move db from w1 to m1", said(done)
    variables = told(cluster, "move_data")
    assert (variables["clusterctl_workloads"], variables["clusterctl_move_to"], variables["clusterctl_copy_binds"]) == (
        ["db"],
        ["m1"],
        True,
    )
    assert cluster.double.calls("move_data")[0]["targets"] == ["w1"] and "clusterctl_job_removes" not in variables


def test_a_move_starts_at_the_node_for_which_the_service_waits(cluster):
    at_a_guard = task("db", 1, "m2", "starting")
    cluster.double.orders(
        workloads={"services": [dict(DB, running=1, waits_for=["w1"])], "tasks": [at_a_guard]}, survey="data:w1:db"
    )
    turn_looks_on(cluster).restart()
    wait_for(lambda: cluster.get("/v1/workloads").ok()["current"], "the first look")
    shown = said(cluster.cli("workload", "move", "db", "--to", "m1", "--plan"))
    assert "move db from w1 to m1" in shown and "copies the volume db_data (20 MiB) from w1." in shown


def test_the_plan_finds_a_move_that_the_job_would_refuse(cluster):
    cluster.double.orders(survey="unmovable:w1:db")
    cluster.add("n1", "service-worker")
    for command in (
        ["workload", "move", "db", "--from", "w1", "--to", "m1", "--plan"],
        ["node", "replace", "w1", "--with", "n1", "--yes"],
    ):
        refused = cluster.cli(*command)
        assert (
            refused.returncode == 65 and "db cannot be moved" in said(refused) and "do not remove it" in said(refused)
        ), refused
    variables = told(cluster, "survey")
    assert (
        variables["clusterctl_move_from"],
        variables["clusterctl_move_to"],
        variables["clusterctl_move_to_joins"],
    ) == (["w1"], ["n1"], True)
    assert not cluster.double.calls("move_data")


def test_a_replacement_learns_whose_labels_it_inherits(cluster):
    for name in ("n1", "n2"):
        cluster.add(name, "service-worker")
    do(cluster, "replace", "w1", **{"with": "n1"})
    assert (
        inventory_of(cluster.double.calls("site")[-1])[2]["n1"]["clusterctl_scheduler_labels"]["predecessor"]["name"]
        == "w1"
    )
    do(cluster, "replace", "n1", force=True, powered_off=True, **{"with": "n2"})
    assert told(cluster, "forget")["clusterctl_successor"] == {"name": "n2", "given": {}}


def test_the_removal_of_a_dead_node_names_the_volume_of_a_service_that_has_started_elsewhere(cluster):
    risk = {
        "kind": "strayed",
        "service": "db",
        "nodes": ["w1"],
        "message": "db started empty on m1; its data is on w1",
        "command": "",
    }
    cluster.double.orders(
        workloads={
            "services": [dict(DB, running=1, mounts=["rows:/data", "/etc/ssl:/etc/ssl:ro"])],
            "tasks": [],
            "risks": [risk],
        },
        survey="row:w1:db:stays_up",
    )
    turn_looks_on(cluster).restart()
    wait_for(lambda: cluster.get("/v1/workloads").ok()["current"], "the first look")
    plan = plan_of(cluster, "decommission", nodes=["w1"], force=True, powered_off=True, look=True)
    assert warnings_of(plan, "copy_stays") == [
        "w1 keeps its copy of the volume rows of db: db started empty on m1; its data is on w1"
    ]
    assert [(row["name"], row["outcome"]) for row in plan["services"]] == [("db", "loses_data")]


def test_a_plan_does_not_claim_to_delete_a_volume_when_no_manager_has_answered(cluster):
    cluster.double.orders(survey="volume:w1:rows")
    assert "deletes 1 volume (rows)" in said(cluster.cli("node", "decommission", "w1", "--wipe", "--plan"))
    cluster.double.orders(survey="volume:w1:rows", down=["m1", "m2", "m3"])
    shown = said(cluster.cli("node", "decommission", "w1", "--wipe", "--plan"))
    assert "deletes up to 1 volume (rows)" in shown and "it keeps the volumes that services use" in shown


def test_a_move_locks_both_nodes_and_takes_turns_with_drains(workers):
    workers.double.orders(move_data="gate:go")
    move = workers.submit("workload-move", **dict(MOVE, to="w2"))["id"]
    workers.double.wait_gate("go")
    jobs = [workers.submit("pause", nodes=[name]) for name in ("w1", "w2")]
    assert [job["waiting"]["job"] for job in jobs] == [move, move]
    jobs.append(workers.submit("drain", nodes=["w3"]))
    wait_for_event(workers, f"waiting for job {move} to move its tasks")
    workers.double.open_gate("go")
    for job in jobs:
        workers.wait(job["id"], "succeeded")


def test_a_failed_move_is_undone_and_blames_no_node(cluster):
    cluster.double.orders(move_data="fail-host:w1:swarm")
    job = do(cluster, "workload-move", state="failed", **MOVE)
    assert stages_run(job) == ["move-data", "undo-move"] and outcomes(job) == {"w1": "failed", "m1": "untouched"}
    in_service(cluster, "w1")
    cluster.double.orders()
    cluster.wait(resume(cluster, job["id"]), "succeeded")


def test_bad_requests_about_data_start_nothing(cluster):
    last = do(cluster, "pause", "m2")["id"]
    for change, status, code in (
        ({"to": ""}, 400, "move_form"),
        ({"workloads": ["a", "b"]}, 400, "move_form"),
        ({"nodes": ["w1"]}, 400, "move_form"),
        ({"to": "w1"}, 400, "same_node"),
        ({"to": "nobody"}, 404, "no_such_node"),
        ({"to": "m2"}, 409, "no_place"),
    ):
        cluster.send("POST", "/v1/jobs", {"kind": "workload-move", **MOVE, **change}).problem(status, code)
    for fields in (
        {"leave_data": True},
        {"leave_data": [""]},
        {"leave_data": ["{{ x }}"]},
        {"copy_binds": True},
        {"to": "m1"},
        {"move_data": True, "force": True, "powered_off": True},
    ):
        cluster.send("POST", "/v1/jobs", {"kind": "decommission", "nodes": ["w1"], **fields}).problem(400)
    assert cluster.job("last")["id"] == last


def test_a_scope_limits_where_data_may_go(cluster):
    scoped = holder(cluster, "ann", "admin", scope={"host_group": "service-worker"})
    request = {"kind": "decommission", "nodes": ["w1"], "dry_run": True}
    scoped.send("POST", "/v1/jobs", request).ok()
    scoped.send("POST", "/v1/jobs", dict(request, move_data=True)).problem(403, "out_of_scope")


def test_a_restart_without_a_drain_holds_the_services(cluster):
    job = do(cluster, "update", "w1", **UNDRAINED)
    assert stages_run(job) == ["check", "hold-services", "site", "verify", "release-services"]
    assert [told(cluster, "keep_data", index)["clusterctl_data_step"] for index in (0, 1)] == ["hold", "release"]
    assert "hold-services" in [
        stage["name"] for stage in plan_of(cluster, "promote", nodes=["w1"], vars=UNDRAINED["vars"])["stages"]
    ]


def test_a_refused_hold_restarts_nothing_and_a_failed_restart_releases_without_waiting(cluster):
    cluster.double.orders(keep_data="data:w1:db")
    assert "site" not in stages_run(do(cluster, "update", "w1", state="failed", **UNDRAINED))
    in_service(cluster, "w1")
    cluster.double.orders(site="fail-host:w1:docker")
    assert stages_run(do(cluster, "update", "w1", state="failed", **UNDRAINED))[-2:] == ["site", "release-services"]
    assert told(cluster, "keep_data")["clusterctl_drain_deadline"] == 0


def test_a_hold_that_fails_in_a_healthy_cluster_restarts_nothing(cluster):
    cluster.double.orders(keep_data="fail:2")
    assert "site" not in stages_run(do(cluster, "update", "w1", state="failed", **UNDRAINED))


def test_not_even_a_repair_restarts_docker_if_it_would_remove_a_volume(cluster):
    cluster.double.orders(verify="unhealthy:w1:docker")
    do(cluster, "verify", "w1", state="failed")
    cluster.double.orders(keep_data="not-kept:w1")
    job = do(cluster, "update", "w1", state="failed", **UNDRAINED)
    assert "site" not in stages_run(job) and job["causes"][0]["code"] == "volume_not_kept"


def test_a_hold_that_fails_does_not_block_the_repair_of_a_node(cluster):
    cluster.double.orders(verify="unhealthy:w1:docker")
    do(cluster, "verify", "w1", state="failed")
    cluster.double.orders(keep_data="fail:2")
    assert "hold-services" in warnings_of(do(cluster, "update", "w1", **UNDRAINED), "stage_failed")[0]


@pytest.mark.parametrize("kind, fields", [("reboot", {}), ("update", {"drain": "always"})])
def test_a_node_that_lacks_a_mount_stays_drained(cluster, kind, fields):
    cluster.double.orders(availability="unmounted:w1")
    job = do(cluster, kind, "w1", state="failed", **fields)
    assert job["nodes"][0]["code"] == "mount_missing" and stages_run(job)[-1] == "restore"
    status = cluster.node("w1")["status"]
    assert (status["lifecycle"], status["applied"]["availability"]) == ("Maintenance", "drain")


def test_a_site_hint_that_matches_every_failure_switches_no_refusal_off(cluster):
    (cluster.directory / "site").mkdir()
    (cluster.directory / "site/hints.yml").write_text(
        "causes: [{code: ask_dba, text: [a, e, i, o, u], hint: ask the database team}]"
    )
    cluster.restart()
    cluster.double.orders(before_shutdown="data:m1:db")
    job = do(cluster, "shutdown", force=True, state="failed")
    assert stages_run(job) == ["before-shutdown"] and "ask the database team" in job["hint"]

    cluster.double.orders(availability="unmounted:m3")
    job = do(cluster, "reboot", "m3", state="failed")
    assert (
        job["nodes"][0]["code"] == "mount_missing"
        and stages_run(job)[-1] == "restore"
        and cluster.lifecycle("m3") == "Maintenance"
    )

    cluster.double.orders(verify="unhealthy:w1:docker")
    do(cluster, "verify", "w1", state="failed")
    cluster.double.orders(keep_data="data:w1:db")
    assert "site" not in stages_run(do(cluster, "update", "w1", state="failed", **UNDRAINED))
