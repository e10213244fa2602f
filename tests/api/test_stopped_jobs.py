"""A rolling job that meets a shutdown, another job or a refused drain says why it stops, and its printed cure finishes
it.
"""

import re

import pytest

from hardware import UcsManager, add_bmc, blades
from harness import wait_for
from test_maintenance import in_service
from test_notifications import Receiver, configure
from working import (
    do,
    outcomes,
    pause_in,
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

KERNELS = {"*": ["updates:m2:linux-image", "updates:m3:linux-image", "updates:w1:linux-image"]}


def test_an_update_does_not_demote_a_node_that_was_promoted_while_it_waited(workers):
    update = pause_in(workers, "site", "update", nodes=["w1", "w2", "w3"], always=True, drain="never")
    workers.double.orders(site=[{"do": "gate:go", "times": 1}])
    promotion = workers.submit("promote", nodes=["w3"])["id"]
    workers.double.wait_gate("go")
    assert update in workers.send("POST", "/v1/jobs/last/resume", {}).problem(409, "not_paused")["hint"]
    resume(workers, update)
    wait_for_event(workers, "waiting for job " + promotion)
    workers.double.open_gate("go")
    assert set(outcomes(workers.wait(update, "succeeded")).values()) == {"succeeded"}
    assert workers.double.members()["w3"]["role"] == "manager"


@pytest.mark.full
@pytest.mark.parametrize("kind, playbook", [("decommission", "cleanup"), ("reboot", "reboot")])
@pytest.mark.parametrize("replans", [False, True])
def test_a_reboot_waits_for_the_job_that_uses_up_its_budget(workers, kind, playbook, replans):
    reboot = pause_in(workers, "reboot", "reboot", nodes=["w1", "w2", "w3"])
    if replans:  # Its next batch then needs no budget, but the plan of the one after that does.
        do(workers, "decommission", "w2")
    workers.double.orders(**{playbook: "gate:go"})
    other = workers.submit(kind, nodes=["w4"])["id"]
    workers.double.wait_gate("go")
    resume(workers, reboot)
    wait_for_event(workers, f"waiting for job {other} to bring its workers back")
    workers.double.open_gate("go")
    assert outcomes(workers.wait(reboot, "succeeded"))["w3"] == "succeeded"


@pytest.mark.full
def test_resume_last_names_the_paused_job(workers):
    reboot = pause_in(workers, "reboot", "reboot", nodes=["w1", "w2"])
    do(workers, "verify", "w1")
    done = workers.cli("job", "resume", "last")
    assert done.returncode == 65 and "clusterctl job resume " + reboot in said(done)
    workers.send("POST", f"/v1/jobs/{reboot}/resume", {"accept_downtime": True}).problem(409, "not_ended")


@pytest.mark.parametrize(
    "kind, playbook, fields",
    [
        ("update", "site", {"always": True}),
        pytest.param("reboot", "reboot", {}, marks=pytest.mark.full),
        pytest.param(
            "service-upgrade",
            "upgrade",
            {"services": ["docker"], "version": "26.1.5", "skip_backup": True},
            marks=pytest.mark.full,
        ),
    ],
)
def test_a_shutdown_pauses_running_work_until_the_start(cluster, kind, playbook, fields):
    cluster.double.orders(**{playbook: "gate:go"})
    job = cluster.submit(kind, nodes=["m2", "w1"], skip_dead=True, **fields)
    cluster.double.wait_gate("go")
    shutdown = cluster.submit("shutdown")
    assert job["id"] in warnings_of(shutdown, "job_unfinished")[0]
    cluster.double.open_gate("go")
    cluster.wait(shutdown["id"], "succeeded")
    assert warnings_of(cluster.job(wait_for_pause(cluster, job)), "shut_down")
    cluster.send("POST", f"/v1/jobs/{job['id']}/resume", {}).problem(409, "shut_down")
    assert job["id"] in warnings_of(plan_of(cluster, "start"), "job_unfinished")[0]
    do(cluster, "start")
    ended = cluster.wait(resume(cluster, job["id"]), "succeeded")
    assert outcomes(ended) == {"m2": "succeeded", "w1": "succeeded"} and not warnings_of(ended, "shut_down")


@pytest.mark.full
def test_an_update_behind_a_shutdown_does_not_succeed_without_the_halted_nodes(cluster):
    for name in ("m1", "m2", "m3"):  # These halt last, so they still answer when the shutdown ends.
        cluster.send("PATCH", "/v1/nodes/" + name, {"spec": {"labels": {"controller-host": "true"}}}).ok()
    cluster.double.orders(halt="gate:go", check="up-to-date")
    cluster.submit("shutdown")
    cluster.double.wait_gate("go")
    update = cluster.submit("update", all=True)["id"]
    cluster.double.open_gate("go")
    job = cluster.wait(update, "failed")
    assert job["reason"] == "shut_down" and "w1" in job["error"]
    do(cluster, "start")
    assert cluster.cli(*re.findall("`clusterctl (.*?)`", job["hint"])[1].split(), "--yes").returncode == 0


@pytest.mark.full
def test_a_power_cycle_drains_a_silent_node_that_has_come_back_in_its_pause(cluster):
    with UcsManager(blades("m2", "w1")) as ucs:
        add_bmc(cluster, ucs)
        cluster.double.orders(down=["w1"])
        do(cluster, "verify", "w1", state="failed")
        cycle = pause_in(cluster, "boot", "power-cycle", {"down": ["w1"]}, nodes=["m2", "w1"], force=True)
        cluster.double.orders()
        do(cluster, "verify", "w1")
        stages = stages_run(cluster.wait(resume(cluster, cycle), "succeeded"))
        assert stages.count("drain") == 2 and "power-off" not in stages


def test_a_refused_drain_stays_the_cause_and_the_printed_cure_finishes_the_patch(cluster):
    cluster.double.orders(verify="warning:m2:base:reboot_due:a new kernel")
    do(cluster, "verify", "m2")
    cluster.double.orders(**KERNELS, availability="pinned:m2:db.1")
    job = do(cluster, "patch", "m2", "m3", state="failed")
    cure = f"clusterctl job resume {job['id']} --accept-downtime"
    assert (
        job["reason"] == "node_failed"
        and "db.1" in job["error"]
        and "is down" not in job["error"]
        and f"`{cure}`" in job["hint"]
    )
    assert "quorum_lost" not in cluster.get("/v1/audit").body
    rows = {
        row["code"]: [remedy["command"] for remedy in row["remedies"]]
        for row in cluster.get("/v1/health").ok()["checks"]
    }
    assert (
        rows["Failed"][0] == cure and rows["RebootDue"] == [cure] and "clusterctl node update m2" not in rows["Failed"]
    )
    assert cure in said(cluster.cli("status"))
    done = cluster.cli(*cure.split()[1:])
    assert done.returncode == 0 and rebooted(cluster) == ["m2", "m3"], said(done)
    in_service(cluster, "m2")


@pytest.mark.full
@pytest.mark.parametrize("fields", [{}, {"max_failures": 2}])
def test_the_webhook_gets_the_first_cause(cluster, fields):
    receiver = Receiver()
    configure(cluster, receiver, events=["job.ended"]).restart().double.orders(**KERNELS, availability="blocked:m2")
    job = do(cluster, "patch", "m2", "m3", state="failed", **fields)
    sent = wait_for(
        lambda: [one["json"]["job"] for one in receiver.accepted() if job["id"].encode() in one["body"]],
        "the notification",
    )[0]
    receiver.end()
    assert (
        sent["reason"] == "node_failed"
        and sent["error"].startswith("m2: swarm: not drained")
        and "job resume" in sent["hint"]
    )


@pytest.mark.full
@pytest.mark.parametrize("verb", ["resume", "retry"])
def test_consents_are_added_to_those_of_the_job_also_after_its_data_was_moved(cluster, verb):
    cluster.double.orders(availability="blocked:w1")
    job = do(cluster, "reboot", "w1", state="failed", leave_data=["cache"])
    cluster.double.orders()
    do(cluster, "workload-move", workloads=["db"], to="m1", **{"from": "w1"})
    done = cluster.cli(
        "job",
        verb,
        job["id"],
        "--yes",
        "--leave-data",
        "web",
        "--deadline",
        "2m",
        "--change-services",
        "--max-unavailable",
        "2",
    )
    assert done.returncode == 0, said(done)
    drain = told(cluster, "availability", -2)
    assert [drain["clusterctl_" + name] for name in ("leave_data", "drain_deadline", "change_services")] == [
        ["cache", "web"],
        120,
        True,
    ]
    assert "clusterctl_accept_downtime" not in drain and cluster.job("last")["request"]["max_unavailable"] == "2"


def test_a_bad_or_forbidden_consent_starts_nothing(cluster):
    cluster.double.orders(prune="fail:2")
    job = do(cluster, "prune", "w1", state="failed")["id"]
    token = cluster.send("POST", "/v1/tokens", {"name": "ann", "role": "operator"}).ok(201)["token"]
    for verb in ("resume", "retry"):
        path = f"/v1/jobs/{job}/{verb}"
        cluster.send("POST", path, {"accept_downtime": True}).problem(400, "not_for_kind")
        for body in (
            {"accept_downtime": "yes"},
            {"leave_data": ["a b"]},
            {"deadline": "soon"},
            {"max_unavailable": 0},
            {"wipe": True},
        ):
            cluster.send("POST", path, body).problem(400)
        cluster.send("POST", path, {"force": True}, {"Authorization": "Bearer " + token}, via="tcp").problem(403)
    assert cluster.job("last")["id"] == job
