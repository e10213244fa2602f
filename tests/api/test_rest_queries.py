"""A client waits for a job or a plan, and asks only for the fields, events and jobs that it needs."""

import contextlib
import json

import pytest

import group
from harness import BINARY, wait_for
from recipe import background
from working import do, resume


@contextlib.contextmanager
def opened(daemon, path):
    """Yields the response as soon as its head has come, which means that the daemon is waiting."""
    with contextlib.closing(daemon.connection()) as connection:
        connection.request("GET", path)
        answer = connection.getresponse()
        assert answer.status == 200, answer.read()
        yield answer


def applied(daemon, **request):
    plan = daemon.send("POST", "/v1/plans", request).ok(201)["id"]
    assert daemon.get(f"/v1/plans/{plan}?wait=1h").ok()["state"] == "planned"
    return plan, [job["id"] for job in daemon.ask("POST", f"/v1/plans/{plan}/apply").json["jobs"]]


def test_a_wait_returns_at_the_pause_only_on_request(workers):
    workers.double.orders(upgrade="gate:go")
    plan, (job,) = applied(
        workers,
        job={"kind": "service-upgrade", "nodes": ["w1", "w2"], "services": ["docker"], "version": "26.1", "canary": 1},
    )
    with opened(workers, f"/v1/jobs/{job}?wait=1h&until=paused&fields=state") as for_pause, opened(
        workers, f"/v1/jobs/{job}?wait=1h"
    ) as for_end, opened(workers, f"/v1/plans/{plan}?wait=1h&until=paused&fields=state,job") as for_plan:
        workers.double.open_gate("go")
        assert json.load(for_pause) == {"state": "paused"} and json.load(for_plan) == {"state": "paused", "job": job}
        done = workers.cli("job", "wait", job, "--until-paused", "-o", "json")
        assert done.returncode == 0 and json.loads(done.stdout)["state"] == "paused"
        resume(workers, job)
        assert workers.get(f"/v1/jobs/{job}?wait=1h&until=paused").ok()["state"] == "succeeded"
        assert json.load(for_end)["state"] == "succeeded"


def test_the_command_line_waits_for_a_pause_that_somebody_asks_for(cluster):
    cluster.double.orders(check="gate:go")
    job = cluster.submit("update", nodes=["w1"])["id"]
    cluster.double.wait_gate("go")
    with background(
        cluster, "wait", [BINARY, "job", "wait", job, "--until-paused", "--server", cluster.socket]
    ) as waiting:
        waiting.shows(job)
        cluster.send("POST", f"/v1/jobs/{job}/pause", {}).ok(202)
        cluster.double.open_gate("go")
        assert "paused; clusterctl job resume" in waiting.ends(130)


@pytest.mark.parametrize(
    "orders, state, step", [({}, "succeeded", 1), ({"site": "fail-host:w2:docker:no space left"}, "failed", 0)]
)
def test_a_wait_for_a_plan_ends_with_its_last_job_or_its_first_failure(cluster, orders, state, step):
    cluster.double.orders(check="gate:go", **orders)
    plan, jobs = applied(
        cluster,
        changes={
            "nodes": [
                {"name": "w2", "spec": {"addr": "192.0.2.77", "host_group": "service-worker"}},
                {"name": "w1", "spec": {"availability": "pause"}},
            ]
        },
    )
    with opened(cluster, f"/v1/plans/{plan}?wait=1h") as waiting:
        cluster.double.open_gate("go")
        ended = json.load(waiting)
    assert (ended["state"], ended["job"], ended["error"]) == (state, jobs[step], cluster.job(jobs[step])["error"])


def test_a_plan_names_a_node_whose_decommission_is_queued(cluster):
    cluster.double.orders(site="gate:go")
    cluster.submit("update", nodes=["w1"])
    cluster.double.wait_gate("go")
    cluster.submit("decommission", nodes=["w1"])
    plan = cluster.send("POST", "/v1/plans", {"changes": {"nodes": [{"name": "w1"}]}}).ok()
    assert (plan["left_out"], plan["unchanged"], [one["code"] for one in plan["warnings"]]) == (["w1"], 0, ["busy"])


@pytest.mark.full
def test_a_wait_follows_a_failover_only_on_request():
    with group.running(lease_seconds=6) as three:
        three.add("m1", "service-master")
        three.double.orders(site="gate:go:etcd")
        plan, (job,) = applied(three, job={"kind": "commission", "nodes": ["m1"]})
        three.double.wait_gate("go")
        three.first.power_cut()
        successor = wait_for(lambda: three.job(job).get("resumed_by"), "the job to be resumed", 90)
        assert three.get(f"/v1/jobs/{job}?wait=1h").ok()["state"] == "interrupted"
        with opened(three.leader(), f"/v1/jobs/{job}?wait=1h&follow_resumed=true&fields=id,state") as for_job, opened(
            three.leader(), f"/v1/plans/{plan}?wait=1h&fields=job,state"
        ) as for_plan:
            three.double.open_gate("go")
            assert json.load(for_job) == {"id": successor, "state": "succeeded"} and json.load(for_plan) == {
                "job": successor,
                "state": "succeeded",
            }


def test_events_are_filtered_in_lists_pages_and_streams(cluster):
    def listed(query):
        return cluster.get("/v1/events?" + query).ok()

    job = do(cluster, "verify", "w1")["id"]
    cluster.add("gone")
    cluster.ask("DELETE", "/v1/nodes/gone").ok(204)
    every = listed("")["events"]
    added = [one for one in every if one["type"] == "node.added"]
    assert (
        len(added) == 5
        and listed("type=node.added")["events"] == added
        and listed("type=node.added&tail=2")["events"] == added[-2:]
    )
    first = listed("type=node.added&limit=3")
    rest = listed(f"type=node.added&limit=2&after={first['next']}")
    assert first["events"] + rest["events"] == added and "next" not in rest
    for key, value in (("node", "w1"), ("node", "gone"), ("job", job)):
        assert [] != listed(f"{key}={value}")["events"] == [one for one in every if one.get(key) == value]
    done = cluster.cli("events", "--type", "node.added,node.removed", "--node", "m2", "-o", "json")
    assert done.returncode == 0 and json.loads(done.stdout) == [added[1]], done.stderr
    with opened(cluster, "/v1/events?follow=true&type=job.ended&tail=0") as stream:
        job = do(cluster, "verify", "w1")["id"]
        event = json.loads(next(line for line in stream if line.startswith(b"data:"))[5:])
        assert (event["type"], event["job"]) == ("job.ended", job)


def test_jobs_are_filtered_by_time_and_one_object_by_fields(cluster):
    job = do(cluster, "verify", "w1")
    assert cluster.get(f"/v1/jobs?since={job['created']}&fields=id").ok()["jobs"] == [{"id": job["id"]}]
    assert (
        len(cluster.get("/v1/jobs?since=1d").ok()["jobs"]) == 2 and cluster.get("/v1/jobs?until=1d").ok()["jobs"] == []
    )
    assert cluster.cli("job", "ls", "--since", job["created"], "-q").stdout.split() == [job["id"]]
    assert cluster.get("/v1/jobs/last?fields=state").ok() == {"state": "succeeded"}
    node = cluster.get("/v1/nodes/w1?fields=status.lifecycle")
    assert (
        node.ok() == {"status": {"lifecycle": "Allocated"}}
        and node.headers["ETag"] == cluster.get("/v1/nodes/w1").headers["ETag"]
    )


def test_a_number_that_looks_like_a_date_is_not_taken_for_seconds(daemon):
    for number in ("2028", "1999", "202801", "20280131", "1830000000"):
        for query in ("jobs?since=", "jobs?until=", "audit?since=", "audit?until="):
            daemon.get(f"/v1/{query}{number}").problem(400, "bad_time")
        daemon.send("POST", "/v1/tokens", {"name": "ann", "expires": number}).problem(400, "bad_time")
    for age in ("90", "1800", "3600", "604800", "31536000", "2028s", "2028-01-01"):
        daemon.get("/v1/jobs?since=" + age).ok()
    for command in (("job", "ls"), ("audit",)):
        done = daemon.cli(*command, "--since", "2028")
        assert done.returncode != 0 and '"2028" may be a date or a number of seconds' in done.stderr


def test_a_query_that_can_match_nothing_is_refused(cluster):
    assert cluster.get("/v1/events?type=job.endet").problem(400, "unknown_word")["hint"] == "did you mean job.ended?"
    for query in ("events?node=nobody", "events?job=nothing"):
        cluster.get("/v1/" + query).problem(404)
    for query in (
        "events?type=",
        "events?type=,",
        "events?node=",
        "events?job=",
        "jobs?since=",
        "jobs?since=soon",
        "jobs?since=1h&until=2h",
        "jobs/last?until=paused",
        "jobs/last?wait=1s&until=done",
        "jobs/last?follow_resumed=maybe",
        "jobs/last?fields=stat",
        "nodes/w1?fields=",
    ):
        cluster.get("/v1/" + query).problem(400)
