"""Jobs under control: queue, pause, resume, retry, cancel, the fence, time limits."""

import concurrent.futures
import contextlib
import json
import re

import pytest

from harness import SLOW, wait_for

SHORT_LIMIT = "%ds" % (3 * SLOW)  # The check before the stage site must fit into it, also on a busy machine.


def fences(daemon, playbook):
    """Runs that the latest call of a playbook had to end first."""
    inventory = json.loads((daemon.double.calls(playbook)[-1]["dir"] / "inventory.json").read_text())
    return inventory["all"]["vars"]["clusterctl_fence_runs"]


def run_of(job, stage):
    return next(s["run"] for s in job["stages"] if s["name"] == stage)


def in_state(daemon, job_id, state):
    return wait_for(lambda: (lambda j: j if j["state"] == state else None)(daemon.job(job_id)), "job %s to be %s" % (job_id, state))


def test_of_twenty_requests_for_one_node_exactly_one_is_accepted(fleet):
    fleet.double.orders(site="gate:go")
    with concurrent.futures.ThreadPoolExecutor(20) as pool:
        answers = list(pool.map(lambda _: fleet.send("POST", "/v1/jobs", {"kind": "commission", "nodes": ["m1"]}), range(20)))
    accepted = [a.json for a in answers if a.status == 202]
    assert len(accepted) == 1
    for answer in answers:
        if answer.status != 202:
            assert accepted[0]["id"] in answer.problem(409, "duplicate")["detail"]
    fleet.double.open_gate("go")
    fleet.wait(accepted[0]["id"], "succeeded")
    assert len(fleet.double.calls("site")) == 1 and len(fleet.get("/v1/jobs").ok()["jobs"]) == 1


@pytest.mark.full
@pytest.mark.parametrize("status, body", [
    (400, {"kind": "dance", "nodes": ["m1"]}),
    (400, {"kind": "commission", "nodes": "m1"}),
    (400, {"kind": "commission", "nodes": ["m1"], "timeout": "soon"}),
    (400, {"kind": "commission", "nodes": ["m1"], "silence_timeout": 0}),
    (404, {"kind": "commission", "nodes": ["m1", "nobody"]}),
    (409, {"kind": "decommission", "nodes": ["m1"]}),
    (422, {"kind": "commission", "nodes": ["w1"]}),
])
def test_a_refused_request_never_blocks_the_next(fleet, status, body):
    assert fleet.send("POST", "/v1/jobs", body).status == status
    assert fleet.get("/v1/jobs").ok()["jobs"] == []
    fleet.commission("m1")


def test_a_waiting_job_says_behind_which_on_which_node_since_when(cluster):
    cluster.double.orders(verify="gate:go")
    first = cluster.submit("verify", nodes=["w1"])
    cluster.double.wait_gate("go")
    second = cluster.submit("decommission", nodes=["w1"])
    waiting = cluster.job(second["id"])["waiting"]
    assert waiting == {"job": first["id"], "node": "w1", "reason": "node", "since": second["created"]}
    line = "waiting for job %s on w1 since " % first["id"]
    assert line in cluster.cli("job", "ls").stdout and line in cluster.cli("job", "inspect", second["id"]).stdout
    cluster.double.open_gate("go")
    assert "waiting" not in cluster.wait(second["id"], "succeeded")


def test_the_removal_of_a_dead_node_never_waits_behind_bulk_work(stopped):
    stopped.config["jobs"] = {"max_parallel_runs": 1}
    daemon = stopped.start()
    for name in ("m1", "m2", "m3"):
        daemon.add(name, "service-master")
    daemon.add("w1", "service-worker")
    daemon.add("w2", "service-worker")
    daemon.send("PATCH", "/v1/globals", {"vars": {"service_vip": "192.0.2.100"}}).ok()
    daemon.commission("m1", "m2", "m3", "w1")
    daemon.double.orders(site="gate:go", down=["m3"])
    bulk = daemon.submit("commission", nodes=["w2"])
    daemon.double.wait_gate("go")
    queued = daemon.submit("verify", nodes=["w1"])
    assert daemon.job(queued["id"])["waiting"]["reason"] == "parallel_runs"
    daemon.wait(daemon.submit("decommission", nodes=["m3"], force=True, powered_off=True)["id"], "succeeded")
    assert daemon.job(bulk["id"])["state"] == "running" and daemon.job(queued["id"])["state"] == "queued"
    daemon.double.open_gate("go")
    daemon.wait(bulk["id"], "succeeded")
    daemon.wait(queued["id"], "succeeded")


def test_the_removal_of_a_dead_node_says_how_to_pass_an_ordinary_one(cluster):
    cluster.double.orders(verify="gate:go")
    look = cluster.submit("verify", nodes=["m3"])
    cluster.double.wait_gate("go")
    cluster.double.orders(down=["m3"])
    waits = cluster.submit("decommission", nodes=["m3"])
    dead = ("node", "decommission", "m3", "--force", "--i-have-powered-it-off", "--yes")
    refused = cluster.cli(*dead)
    assert refused.returncode == 65 and "hint: clusterctl job cancel %s, then the same command again" % waits["id"] in refused.stderr, refused
    assert cluster.cli("job", "cancel", waits["id"]).returncode == 0
    done = cluster.cli(*dead)
    assert done.returncode == 0 and cluster.lifecycle("m3") == "Decommissioned", done
    cluster.double.open_gate("go")
    cluster.wait(look["id"])


@pytest.mark.full
@pytest.mark.parametrize("kind", ["update", "drain", "activate", "pause", "promote", "reboot", "maintenance-enter", "maintenance-exit"])
def test_what_a_node_does_not_allow_during_a_commission_names_the_job(fleet, kind):
    fleet.double.orders(check="gate:go", site="gate:on")
    request = {"kind": kind, "nodes": ["w1"]}
    job = fleet.submit("commission", nodes=["m1", "w1"])
    fleet.double.wait_gate("go")

    def refused(state, way_on):
        for path, body in (("/v1/jobs", request), ("/v1/jobs", dict(request, dry_run=True)), ("/v1/plans", {"job": request})):
            told = fleet.send("POST", path, body).problem(409, "transition")
            assert told["detail"].endswith(": job %s (commission, %s) works on it" % (job["id"], state)), told
            assert told["hint"] == way_on % {"job": job["id"]}

    refused("running", "wait for it: clusterctl job wait %(job)s")
    fleet.send("POST", "/v1/jobs/%s/pause" % job["id"], {}).ok(202)
    fleet.double.open_gate("go")
    in_state(fleet, job["id"], "paused")
    refused("paused", "clusterctl job resume %(job)s, or clusterctl job cancel %(job)s")
    fleet.send("POST", "/v1/jobs/%s/cancel" % job["id"], {}).ok(202)
    fleet.wait(job["id"], "cancelled")


def test_pause_at_the_next_gate_survives_a_restart(fleet):
    fleet.double.orders(check="gate:go")
    job = fleet.submit("commission", nodes=["m1"])
    fleet.double.wait_gate("go")
    told = fleet.cli("job", "pause", job["id"])
    assert told.returncode == 0 and "will pause before its next stage or batch" in told.stdout
    assert fleet.job(job["id"])["pause_requested"]
    fleet.double.open_gate("go")
    assert in_state(fleet, job["id"], "paused")["paused"]
    fleet.kill()
    fleet.start()
    assert fleet.job(job["id"])["state"] == "paused" and fleet.double.playbooks() == ["check"]
    assert "paused since" in fleet.cli("job", "ls").stdout
    fleet.send("POST", "/v1/jobs", {"kind": "commission", "nodes": ["m1"]}).problem(409, "duplicate")
    resumed = fleet.cli("job", "resume", job["id"])
    assert resumed.returncode == 0, resumed.stderr
    assert fleet.wait(job["id"], "succeeded")["id"] == job["id"]
    assert fleet.double.playbooks() == ["check", "site"]
    fleet.send("POST", "/v1/jobs/%s/pause" % job["id"], {}).problem(409, "ended")
    fleet.send("POST", "/v1/jobs/%s/resume" % job["id"], {}).problem(409, "succeeded")


def test_who_watches_is_told_of_the_end_of_a_pause_before_the_next_stage(fleet):
    fleet.double.orders(check="gate:go", site="gate:on")
    job = fleet.submit("commission", nodes=["m1"])
    fleet.double.wait_gate("go")
    fleet.send("POST", "/v1/jobs/%s/pause" % job["id"], {}).ok(202)
    with contextlib.closing(fleet.connection()) as stream:
        stream.request("GET", "/v1/jobs/%s/events?follow=true" % job["id"])
        answer = stream.getresponse()
        fleet.double.open_gate("go")
        told = []
        while told[-1:] != [("stage", "site")]:
            line = answer.readline().decode()
            if line.startswith("event: "):
                data = json.loads(answer.readline().decode()[len("data: "):])
                if line.strip() in ("event: stage", "event: state"):
                    told.append((line.split()[1], data.get("name") or data["state"]))
                    if told[-1] == ("state", "paused"):
                        fleet.send("POST", "/v1/jobs/%s/resume" % job["id"], {}).ok(202)
    assert told == [("stage", "check"), ("state", "paused"), ("state", "running"), ("stage", "site")]
    fleet.double.open_gate("on")
    fleet.wait(job["id"], "succeeded")


def paused_between_batches(workers):
    """An update of two workers, one done and one to come."""
    workers.double.orders(verify="gate:go")
    job = workers.submit("update", nodes=["w3", "w4"], drain="always", max_unavailable=1)
    workers.double.wait_gate("go")
    workers.send("POST", "/v1/jobs/%s/pause" % job["id"], {}).ok(202)
    workers.double.open_gate("go")
    return in_state(workers, job["id"], "paused")


def test_the_plan_of_a_paused_job_is_what_is_left_and_leaves_it_paused(workers):
    job = paused_between_batches(workers)
    left = [node["name"] for node in job["nodes"] if node["state"] != "succeeded"]
    assert len(left) == 1
    shown = workers.cli("job", "resume", job["id"], "--plan")
    assert shown.returncode == 0 and "1 node matches: " + left[0] in shown.stdout and "nothing was done" in shown.stdout, shown
    plan = workers.send("POST", "/v1/jobs/%s/resume" % job["id"], {"dry_run": True}).ok()
    assert [(s["name"], s["nodes"]) for s in plan["plan"]["stages"]] == [(name, left) for name in ("drain", "site", "verify", "restore")]
    assert workers.job(job["id"]) == job
    assert workers.cli("job", "resume", job["id"]).returncode == 0
    assert workers.wait(job["id"], "succeeded")["id"] == job["id"]


def test_pause_in_the_last_stage_and_in_the_queue_is_refused(cluster):
    cluster.double.orders(verify="gate:go")
    job = cluster.submit("verify", nodes=["w1"])
    cluster.double.wait_gate("go")
    queued = cluster.submit("decommission", nodes=["w1"])
    cluster.send("POST", "/v1/jobs/%s/pause" % job["id"], {}).problem(409, "no_gate")
    cluster.send("POST", "/v1/jobs/%s/pause" % queued["id"], {}).problem(409, "not_started")
    cluster.send("POST", "/v1/jobs/%s/resume" % queued["id"], {}).problem(409, "not_paused")
    cluster.send("POST", "/v1/jobs/%s/cancel" % queued["id"], {}).ok(202)
    cluster.double.open_gate("go")
    cluster.wait(job["id"], "succeeded")


def test_a_cancel_says_what_it_waits_for_and_the_way_out(fleet):
    fleet.double.orders(site="gate:never")
    job = fleet.submit("commission", nodes=["m1"])
    fleet.double.wait_gate("never")
    told = fleet.cli("job", "cancel", "active")
    assert told.returncode == 0 and "is being cancelled" in told.stdout
    assert re.search(r'the job stops when its current task ends: "base: .+" on m1.*\nhint: clusterctl job cancel %s --now does not wait' % job["id"], told.stderr), told
    assert fleet.cli("job", "cancel", job["id"], "--now").returncode == 0
    fleet.wait(job["id"], "cancelled")


def test_a_paused_job_can_be_cancelled_and_twice_is_once(fleet):
    fleet.double.orders(check="gate:go")
    job = fleet.submit("commission", nodes=["m1"])
    fleet.double.wait_gate("go")
    fleet.send("POST", "/v1/jobs/%s/pause" % job["id"], {}).ok(202)
    fleet.double.open_gate("go")
    in_state(fleet, job["id"], "paused")
    fleet.send("POST", "/v1/jobs/%s/cancel" % job["id"], {}).ok(202)
    ended = fleet.wait(job["id"], "cancelled")
    assert fleet.double.playbooks() == ["check"] and fleet.lifecycle("m1") == "Unallocated"
    again = fleet.send("POST", "/v1/jobs/%s/cancel" % job["id"], {"now": True}).ok(202)
    assert again["resource_version"] == ended["resource_version"]
    fleet.double.orders()
    fleet.commission("m1")


def test_resume_after_a_power_cut_goes_on_from_the_stage_with_the_same_variables(fleet):
    fleet.double.orders(site="hang")
    job = fleet.submit("commission", nodes=["m1"], vars={"some_token": "T0ken-Value", "plain": "word"})
    wait_for(lambda: fleet.double.calls("site"), "the run")
    fleet.power_cut()
    fleet.double.orders()
    fleet.start()
    broken = fleet.wait(job["id"], "interrupted")
    assert broken["resumable"] and broken["resumable_until"]
    preview = fleet.send("POST", "/v1/jobs/%s/resume" % job["id"], {"dry_run": True}).ok()
    assert preview["nodes"] == ["m1"] and [s["name"] for s in preview["plan"]["stages"]] == ["site", "verify"]
    answer = fleet.send("POST", "/v1/jobs/%s/resume" % job["id"], {})
    new = answer.ok(202)
    assert answer.headers["Location"] == "/v1/jobs/" + new["id"] and new["continues"] == job["id"]
    new = fleet.wait(new["id"], "succeeded")
    assert fleet.double.playbooks() == ["check", "site", "site"], "nothing is cleaned away"
    assert run_of(broken, "site") in fences(fleet, "site") and fleet.node("m1")["status"]["fence_runs"] == []
    given = fleet.double.variables("site")["m1"]
    assert (given["some_token"], given["plain"]) == ("T0ken-Value", "word")
    assert fleet.job(job["id"])["continued_by"] == new["id"]
    told = fleet.send("POST", "/v1/jobs/%s/resume" % job["id"], {}).problem(409, "continued")
    assert new["id"] in told["detail"]
    assert "T0ken-Value" not in json.dumps(new) + fleet.log()
    assert fleet.lifecycle("m1") == "Allocated" and fleet.node("m1")["status"]["conditions"] == []


@pytest.mark.full
def test_a_job_that_cannot_be_resumed_does_not_say_so(fleet):
    """Whatever refuses the resume for good: the node was in another job since, another job went on, the node is gone."""
    def broken(*nodes):
        fleet.double.orders(site="slow:%d" % (10 * SLOW))
        job = fleet.commission(*nodes, timeout="%ds" % (2 * SLOW), state="failed")
        assert "clusterctl job resume" in job["hint"] and job["resumable"]
        fleet.double.orders()
        return job["id"]

    def no_more(job, code):
        seen = fleet.job(job)
        told = fleet.send("POST", "/v1/jobs/%s/resume" % job, {}).problem(409, code)
        assert not seen["resumable"] and seen["resumable_until"] is None and seen["hint"] == told["hint"]
        listed = [j for j in fleet.get("/v1/jobs").ok()["jobs"] + fleet.get("/v1/status").ok()["failed_jobs"] if j["id"] == job]
        assert [j["hint"] for j in listed] == [told["hint"]] * (2 if code == "superseded" else 1), "the status leaves out what was mended"
        assert not any(j["resumable"] for j in listed)

    first = broken("m1", "w1")
    fleet.wait(fleet.submit("check", nodes=["m1"])["id"], "succeeded")
    assert fleet.job(first)["resumable"], "a look changes nothing"
    second = broken("m1", "w1")
    no_more(first, "superseded")
    fleet.wait(fleet.send("POST", "/v1/jobs/%s/resume" % second, {}).ok(202)["id"], "succeeded")
    no_more(second, "continued")
    fleet.add("w2", "service-worker")
    third = broken("w2")
    fleet.ask("DELETE", "/v1/nodes/w2").ok(204)
    no_more(third, "removed")


def test_resume_leaves_out_what_is_done(cluster):
    cluster.add("w2", "service-worker")
    cluster.add("w3", "service-worker")
    cluster.double.orders(site="fail-host:w2:docker:no space")
    failed = cluster.commission("w2", "w3", state="failed", keep_on_failure=True)
    cluster.double.orders()
    seen = len(cluster.double.calls())
    done = cluster.cli("job", "resume", failed["id"])
    assert done.returncode == 0, done.stderr
    assert [(p["playbook"], p["targets"]) for p in cluster.double.calls()[seen:]] == [("site", ["w2"])]
    assert cluster.lifecycle("w2") == "Allocated"


def test_retry_says_how_many_nodes_match_and_takes_only_them(cluster):
    for name in ("w2", "w3", "w4"):
        cluster.add(name, "service-worker")
    cluster.double.orders(site=["fail-host:w2:docker:no space", "fail-host:w4:docker:no space"])
    failed = cluster.commission("w2", "w3", "w4", state="failed")
    asked = cluster.cli("job", "retry", failed["id"], "--failed")
    assert asked.returncode == 64 and "--yes" in asked.stderr
    plan = cluster.cli("job", "retry", failed["id"], "--failed", "--plan")
    assert plan.returncode == 0 and "2 nodes match: w2, w4" in plan.stdout
    none = cluster.cli("job", "retry", failed["id"], "--untouched", "--yes")
    assert none.returncode == 65 and "no node of job %s was left untouched" % failed["id"] in none.stderr
    cluster.double.orders()
    done = cluster.cli("job", "retry", failed["id"], "--failed", "--yes")
    assert done.returncode == 0 and "2 nodes match: w2, w4" in done.stderr, done.stderr
    new = cluster.get("/v1/jobs/last").ok()
    assert sorted(n["name"] for n in new["nodes"]) == ["w2", "w4"] and new["continues"] == failed["id"]
    cluster.send("POST", "/v1/jobs/%s/retry" % failed["id"], {}).problem(409, "continued")
    cluster.send("POST", "/v1/jobs/%s/retry" % new["id"], {}).problem(409, "succeeded")


@pytest.mark.full
def test_what_was_untouched_can_be_retried_after_what_failed(workers):
    workers.double.orders(site="fail-host:w1:docker:no")
    job = workers.wait(workers.submit("update", nodes=["w1", "w2"], vars={"app_password": "s3cret-1"}, drain="always")["id"], "failed")
    workers.double.orders()
    retry = "/v1/jobs/%s/retry" % job["id"]
    first = workers.send("POST", retry, {"failed": True}).ok(202)
    workers.wait(first["id"], "succeeded")
    workers.send("POST", retry, {"failed": True}).problem(409, "no_match")
    second = workers.send("POST", retry, {"untouched": True}).ok(202)
    assert [n["name"] for n in workers.wait(second["id"], "succeeded")["nodes"]] == ["w2"]
    assert workers.double.variables("site")["w2"]["app_password"] == "s3cret-1", "with the variables of the first"
    workers.send("POST", retry, {"untouched": True}).problem(409, "continued")


def test_nodes_of_another_job_are_not_taken_from_it(fleet):
    fleet.double.orders(site="fail:2")
    failed = fleet.commission("m1", state="failed")
    fleet.double.orders(check="gate:go")
    other = fleet.submit("check", nodes=["m1"])
    fleet.double.wait_gate("go")
    for way in ("retry", "resume"):
        problem = fleet.send("POST", "/v1/jobs/%s/%s" % (failed["id"], way), {}).problem(409, "busy")
        assert other["id"] in problem["detail"]
        fleet.send("POST", "/v1/jobs/%s/%s" % (other["id"], way), {}).problem(409)
    fleet.double.open_gate("go")
    fleet.wait(other["id"], "succeeded")
    assert len(fleet.get("/v1/jobs").ok()["jobs"]) == 2


@pytest.mark.full
def test_the_fence_is_told_to_the_next_job_whatever_it_is(cluster):
    cluster.double.orders(cleanup="fork-hang")
    job = cluster.submit("decommission", nodes=["w1"])
    wait_for((cluster.double.directory / "grandchild.pid").exists, "the run")
    cluster.send("POST", "/v1/jobs/%s/cancel" % job["id"], {"now": True}).ok(202)
    broken = cluster.wait(job["id"], "cancelled")
    run = run_of(broken, "cleanup")
    assert cluster.node("w1")["status"]["fence_runs"] == [run]
    cluster.restart()
    cluster.double.orders(verify="unreachable:w1")
    cluster.wait(cluster.submit("check", nodes=["w1"])["id"])
    assert fences(cluster, "check") == [run]
    assert cluster.node("w1")["status"]["fence_runs"] == [], "a run that had the fence ended well there"
    cluster.double.orders()
    cluster.wait(cluster.submit("decommission", nodes=["w1"])["id"], "succeeded")
    assert fences(cluster, "cleanup") == []


@pytest.mark.full
def test_a_timeout_ends_the_job_and_says_so(fleet):
    fleet.double.orders(site="slow:%d" % (10 * SLOW))
    begun = fleet.cli("node", "commission", "m1", "--timeout", SHORT_LIMIT, "--yes")
    assert begun.returncode == 1 and "not done within %s in stage site: stopped by its timeout" % SHORT_LIMIT in begun.stderr
    job = fleet.get("/v1/jobs/last").ok()
    assert job["state"] == "failed" and job["reason"] == "timeout"
    assert fleet.lifecycle("m1") == "Unallocated"


@pytest.mark.full
def test_silence_is_told_from_slowness(fleet):
    fleet.double.orders(site="slow:%d" % (4 * SLOW))
    fleet.commission("m1", silence_timeout=SHORT_LIMIT)
    fleet.wait(fleet.submit("decommission", nodes=["m1"])["id"], "succeeded")
    fleet.double.orders(site="slow:%d" % (30 * SLOW))
    job = fleet.commission("m1", state="failed", silence_timeout=int(3 * SLOW))
    assert job["reason"] == "silence_timeout" and "no output for %s in stage site" % SHORT_LIMIT in job["error"]


@pytest.mark.full
def test_a_job_that_ran_out_of_time_goes_on_with_more(fleet):
    fleet.double.orders(site="slow:%d" % (10 * SLOW))
    job = fleet.commission("m1", state="failed", timeout=SHORT_LIMIT, keep_on_failure=True)
    assert "clusterctl job resume %s --timeout DUR" % job["id"] in job["hint"]
    fleet.double.orders()
    wrong = fleet.cli("job", "resume", job["id"], "--timeout", "soon")
    assert wrong.returncode == 64 and '"timeout"' in wrong.stderr, wrong.stderr
    done = fleet.cli("job", "resume", job["id"], "--timeout", "2h")
    assert done.returncode == 0, done.stderr
    assert fleet.get("/v1/jobs/last").ok()["request"]["timeout"] == 7200
