"""A rolling job may last for days: it holds only its batch, leaves out dead nodes, and shares the budget and the quorum
with other jobs.
"""

import pytest

from harness import wait_for
from test_maintenance import availability, in_service, out_of_service
from working import (
    do,
    outcomes,
    plan_of,
    rebooted,
    resume,
    said,
    stages_run,
    told,
    wait_for_event,
    wait_for_pause,
    warnings_of,
)

WORKERS = ["w1", "w2", "w3", "w4"]
KERNELS = {"*": [f"updates:{name}:linux-image" for name in WORKERS]}


def paused_patch(daemon, **request):
    """Returns the id of a patch of all nodes that has found nothing for the managers, and has paused after w1."""
    daemon.double.orders(**KERNELS)
    return wait_for_pause(daemon, daemon.submit("patch", all=True, canary=1, **request))


def lose(daemon, name):
    daemon.double.orders(**KERNELS, down=[name])
    do(daemon, "verify", name, state="failed")


def test_other_work_goes_on_beside_a_paused_patch_which_then_goes_on_too(workers):
    patch = paused_patch(workers)
    assert rebooted(workers) == ["w1"]
    workers.add("w9", "service-worker")
    for kind, *nodes in (
        ["backup"],
        ["verify", "w1"],
        ["maintenance-enter", "w1"],
        ["maintenance-exit", "w1"],
        ["commission", "w9"],
        ["update", "m2"],
    ):
        do(workers, kind, *nodes)
    job = workers.wait(resume(workers.restart(), patch), "succeeded")
    assert rebooted(workers) == WORKERS and "w9" not in outcomes(job)


def test_a_paused_patch_respects_what_has_become_of_its_nodes(workers):
    patch = paused_patch(workers, max_unavailable=3)
    do(workers, "maintenance-enter", "w1")
    do(workers, "maintenance-enter", "w2", max_unavailable=3)
    do(workers, "pause", "w3")
    do(workers, "decommission", "w4")
    job = workers.wait(resume(workers, patch), "succeeded")
    assert rebooted(workers) == ["w1", "w2", "w3"] and warnings_of(job, "left_out") == [
        "w4 has left the cluster and is left out"
    ]
    out_of_service(workers, "w1")
    out_of_service(workers, "w2")
    in_service(workers, "w3", "pause")
    assert workers.lifecycle("w4") == "Decommissioned"


def test_a_running_reboot_lets_go_of_the_nodes_that_it_has_finished(workers):
    workers.double.orders(availability="left:w2:go:web.1")
    reboot = workers.submit("reboot", nodes=["w1", "w2", "w3"])
    workers.double.wait_gate("go")
    for kind, *nodes in (["verify", "w1"], ["verify", "w3"], ["backup"]):
        do(workers, kind, *nodes)
    waiting = workers.submit("verify", nodes=["w2"])
    assert workers.job(waiting["id"])["state"] == "queued"
    workers.double.open_gate("go")
    assert workers.wait(waiting["id"], "succeeded")["ended"] <= workers.wait(reboot["id"], "succeeded")["ended"]


def test_the_same_patch_is_not_started_twice(workers):
    patch = paused_patch(workers)
    assert patch in workers.send("POST", "/v1/jobs", {"kind": "patch", "all": True}).problem(409, "duplicate")["detail"]


def test_a_patch_does_not_exceed_the_budget_that_a_maintenance_has_used_up(workers):
    patch = paused_patch(workers)
    do(workers, "maintenance-enter", "w1")
    job = workers.wait(resume(workers, patch), "failed")
    assert job["reason"] == "budget" and rebooted(workers) == ["w1"]
    out_of_service(workers, "w1")


def test_a_patch_waits_for_the_worker_that_another_job_has_taken(workers):
    patch = paused_patch(workers)
    workers.double.orders(**KERNELS, reboot=[{"do": "gate:go", "times": 1}])
    other = workers.submit("reboot", nodes=["w1"])
    workers.double.wait_gate("go")
    resume(workers, patch)
    wait_for_event(workers, f"waiting for job {other['id']} to bring its workers back")
    assert [availability(workers, name) for name in WORKERS] == ["drain", "active", "active", "active"]
    workers.double.open_gate("go")
    workers.wait(patch, "succeeded")
    assert rebooted(workers) == ["w1", *WORKERS]


def paused_after_the_first_manager(daemon):
    daemon.double.orders(
        fetch=[f"updates:{name}:linux-image" for name in ("m1", "m2")],
        patch=["updates:m1:linux-image", "updates:m2:linux-image"],
    )
    return wait_for_pause(daemon, daemon.submit("patch", nodes=["m1", "m2"], canary=1))


def test_a_patch_reboots_no_manager_while_another_is_in_maintenance(cluster):
    patch = paused_after_the_first_manager(cluster)
    do(cluster, "maintenance-enter", "m3")
    job = cluster.wait(resume(cluster, patch), "failed")
    assert rebooted(cluster) == ["m1"] and "m3" in job["error"]
    in_service(cluster, "m2")
    do(cluster, "maintenance-exit", "m3")
    cluster.wait(resume(cluster, patch), "succeeded")
    assert rebooted(cluster) == ["m1", "m2"]


@pytest.mark.full  # The job gives the cluster a minute to get well.
def test_a_patch_waits_for_the_reboot_of_another_manager_and_stops_if_that_fails(cluster):
    patch = paused_after_the_first_manager(cluster)
    cluster.double.orders(reboot=["gate:go", "no-return:m3"], patch="updates:m2:linux-image")
    other = cluster.submit("reboot", nodes=["m3"])
    cluster.double.wait_gate("go")
    resume(cluster, patch)
    wait_for_event(cluster, "waiting for job " + other["id"])
    cluster.double.orders(down=["m3"], patch="updates:m2:linux-image")
    cluster.double.open_gate("go")
    job = cluster.wait(patch, "failed", seconds=180)
    assert job["reason"] == "cluster_unhealthy" and "m3" in job["error"] and rebooted(cluster) == ["m1", "m3"]
    in_service(cluster, "m2")


def test_a_job_that_waits_for_its_batch_can_be_cancelled(workers):
    patch = paused_patch(workers)
    workers.double.orders(verify="gate:go")
    other = workers.submit("verify", nodes=["w2"])
    workers.double.wait_gate("go")
    resume(workers, patch)
    wait_for_event(workers, "waiting for job " + other["id"])
    workers.send("POST", f"/v1/jobs/{patch}/cancel", {})
    assert outcomes(workers.wait(patch, "cancelled"))["w2"] == "untouched"


def test_an_update_drains_for_a_variable_of_the_engine_that_was_set_after_its_check(cluster):
    cluster.double.orders(check=["differs:w1:base:a file", "gate:go"])
    job = cluster.submit("update", nodes=["w1"])
    cluster.double.wait_gate("go")
    cluster.send("POST", f"/v1/jobs/{job['id']}/pause", {})
    cluster.double.open_gate("go")
    wait_for_pause(cluster, job)
    cluster.send("PATCH", "/v1/globals", {"vars": {"docker_log_max_size": "9m"}}).ok()
    assert "drain" in stages_run(cluster.wait(resume(cluster, job["id"]), "succeeded"))


@pytest.mark.parametrize(
    "words",
    [
        ["patch"],
        pytest.param(["patch", "--no-reboot"], marks=pytest.mark.full),
        pytest.param(["reboot"], marks=pytest.mark.full),
    ],
    ids=" ".join,
)
def test_a_dead_worker_is_left_out_and_named(workers, words):
    lose(workers, "w2")
    done = workers.cli("node", *words, "--all", "--yes")
    assert done.returncode == 0 and "w2 does not answer and is left out" in said(done), said(done)
    assert sorted(outcomes(workers.job("last"))) == ["m1", "m2", "m3", "w1", "w3", "w4"]


def test_a_worker_that_dies_while_the_job_is_paused_is_left_out(workers):
    workers.double.orders(site=[{"do": "gate:go", "times": 1}])
    job = workers.submit("update", host_group="service-worker", always=True)
    workers.double.wait_gate("go")
    workers.send("POST", f"/v1/jobs/{job['id']}/pause", {})
    workers.double.open_gate("go")
    wait_for_pause(workers, job)
    lose(workers, "w3")
    job = workers.wait(resume(workers, job["id"]), "succeeded")
    assert outcomes(job) == {"w1": "succeeded", "w2": "succeeded", "w3": "untouched", "w4": "succeeded"}
    assert warnings_of(job, "left_out") == ["w3 does not answer and is left out"]


def test_the_plan_estimates_the_time_and_names_the_option_that_shortens_it(workers):
    shown = said(workers.cli("node", "reboot", "--all", "--plan"))
    assert "At usual speeds this takes about 34 minutes. --max-unavailable 2 would make it about 25 minutes." in shown
    assert (
        plan_of(workers, "reboot", all=True, max_unavailable=2)["estimated_seconds"]
        < plan_of(workers, "reboot", all=True)["estimated_seconds"]
    )


def test_all_is_refused_beside_a_choice_of_nodes_and_never_assumed(cluster):
    for fields in (
        {},
        {"all": False},
        {"all": None},
        {"all": ""},
        {"all": " "},
        {"all": True, "nodes": ["w1"]},
        {"all": True, "selector": "rack=a"},
    ):
        cluster.send("POST", "/v1/jobs", {"kind": "reboot", "dry_run": True, **fields}).problem(400)
    assert cluster.cli("node", "reboot", "w1", "--all").returncode == 64


def test_a_security_update_with_a_new_version_is_cured_by_an_upgrade(cluster):
    cluster.double.orders(
        verify=["warning:w1:base:service_updates:docker.io", "offered:docker:24.0.7-1", "installed:docker:20.10.24-3"]
    )
    do(cluster, "verify")
    row = next(row for row in cluster.get("/v1/health").ok()["checks"] if row["code"] == "ServiceUpdates")
    assert [remedy["command"] for remedy in row["remedies"]] == ["clusterctl service upgrade docker"]


def test_what_a_patch_leaves_behind_is_a_health_check_with_a_cure(cluster):
    cluster.double.orders(
        verify=[
            "warning:w1:base:service_updates:runc",
            "warning:m1:base:security_kept_back:libssl3",
            "warning:m2:base:packages_unfinished:exim4",
        ]
    )
    do(cluster, "verify")
    cures = {
        row["code"]: row["remedies"][0]["command"]
        for row in cluster.get("/v1/health").ok()["checks"]
        if row["nodes"] in (["w1"], ["m1"], ["m2"])
    }
    assert cures == {
        "ServiceUpdates": "clusterctl node patch --with-services w1",
        "UpdatesKeptBack": "clusterctl node maintenance enter m1",
        "PackagesUnfinished": "clusterctl node patch m2",
    }
    cluster.double.orders(**KERNELS)
    assert (
        cluster.cli(*cures["ServiceUpdates"].split()[1:], "--yes").returncode == 0
        and told(cluster, "reboot")["clusterctl_with_services"]
    )
    wait_for(lambda: "ServiceUpdates" not in cluster.get("/v1/health").body, "the row to go")
    cluster.send("POST", "/v1/jobs", {"kind": "patch", "with_services": True, "no_reboot": True}).problem(400)


def test_the_cure_of_a_failed_patch_is_a_patch(cluster):
    cluster.double.orders(**{"*": "updates:w1:exim4"}, patch="fail-host:w1:base:its postinst has failed")
    do(cluster, "patch", "w1", state="failed")
    (row,) = (row for row in cluster.get("/v1/health").ok()["checks"] if row["code"] == "Failed")
    commands = [remedy["command"] for remedy in row["remedies"]]
    assert "clusterctl node patch w1" in commands and "clusterctl node update w1" not in commands
