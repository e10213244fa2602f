"""The daemon looks at the nodes by itself and gives one verdict, with one row for each cause."""

import json
import re

import pytest

from harness import wait_for
from looking import (
    WEB,
    WORKLOADS,
    health,
    looks,
    lose_majority,
    start_looking,
    task,
    turn_looks_on,
    wait_for_checks,
    wait_for_looks,
)
from test_notifications import Receiver, configure
from working import do, told


@pytest.fixture(name="watched")
def cluster_with_looks(workers):
    return start_looking(workers)


@pytest.fixture(name="hook")
def receiver_of_defaults(workers):
    receiver = Receiver()
    start_looking(configure(workers, receiver))
    yield lambda: [one["json"] for one in receiver.accepted()]
    receiver.end()


def events(daemon, prefix=""):
    return [event for event in daemon.get("/v1/events").ok()["events"] if event["type"].startswith(prefix)]


def metric(daemon, name):
    return float(re.search(r"^%s (\S+)$" % re.escape(name), daemon.get("/metrics").body, re.M)[1])


def test_looks_at_a_healthy_cluster_are_no_jobs_and_store_nothing(workers):
    workers.send("PATCH", "/v1/globals", {"vars": {"some_token": "hunter2hunter2"}}).ok()
    workers.wait(workers.submit("update")["id"], "succeeded")
    daemon = start_looking(workers)
    wait_for_looks(daemon, "w4", 2)
    before = (
        daemon.get("/v1/jobs").ok(),
        events(daemon),
        metric(daemon, "clusterctl_store_commit_duration_seconds_count"),
    )
    seen = daemon.node("w4")["status"]["services"]["docker"]["observed"]
    wait_for_looks(daemon, "w4", 2)
    assert (
        daemon.get("/v1/jobs").ok(),
        events(daemon),
        metric(daemon, "clusterctl_store_commit_duration_seconds_count"),
    ) == before
    assert daemon.node("w4")["status"]["services"]["docker"]["observed"] > seen
    assert (health(daemon)["verdict"], health(daemon)["summary"]) == ("ok", "7 nodes are healthy")
    assert metric(daemon, 'clusterctl_health{verdict="ok"}') == 1
    logins = [look for look in looks(daemon, "m1") if "argv" in look]
    assert len(logins) == 1 and len(looks(daemon, "m1")) > 3, "a manager keeps its session"
    assert "etcd_look" in logins[0]["files"] and "etcd_look" not in looks(daemon, "w1")[0]["files"]
    assert "some_token" not in json.dumps(looks(daemon))


def test_a_lost_majority_is_one_row_with_its_cure_and_one_incident(workers, hook):
    lose_majority(workers)
    now = wait_for_checks(workers, "MajorityLost")
    (row,) = now["checks"]
    assert (now["verdict"], now["summary"]) == ("critical", "m[2-3]: the majority is lost")
    assert row["remedies"][0]["command"] == "clusterctl node update 'm[2-3]'"
    assert workers.send("POST", "/v1/jobs", dict(row["remedies"][0]["request"], dry_run=True)).status == 200
    assert workers.get("/v1/status").ok()["services"]["swarm"]["leader"] in ("", "m1")
    assert metric(workers, 'clusterctl_quorum_margin{service="etcd"}') == -1
    assert metric(workers, 'clusterctl_health_check{code="MajorityLost",state="cause"}') == 2
    wait_for(lambda: hook() and hook()[-1]["health"]["verdict"] == "critical", "the notification")
    told = len(hook())
    workers.restart().double.orders()
    wait_for(lambda: len(hook()) > told, "the end of the incident")
    assert [one["event"]["type"] for one in hook()[told:]] == ["health.cleared"]
    assert len({one["event"]["incident"] for one in hook()}) == 1
    assert health(workers)["verdict"] == "ok"


@pytest.mark.full
def test_nodes_that_vanish_together_are_one_notification(workers, hook):
    names = ["w1", "w2", "w3", "w4"]
    machines = [{"name": name, "addr": workers.node(name)["spec"]["addr"]} for name in names]
    stranded = {
        "services": [dict(WEB, running=1)],
        "tasks": [task("web", 1, "m1"), task("web", 2, "w1", desired="shutdown")],
    }
    workers.double.orders(down=names, workloads=stranded)
    workers.send("POST", "/v1/monitor/event", {"name": "disappeared", "nodes": machines}).ok()
    wait_for(lambda: health(workers)["checks"][0]["folded"], "the service to be short for long enough")
    (row,) = health(workers)["checks"]
    assert (row["code"], row["range"], row["folded"][0]["detail"]) == ("Disappeared", "w[1-4]", "web runs 1 of 2")
    workers.double.orders()
    assert [remedy["label"] for remedy in row["remedies"]] == ["Verify", "Remove as dead"]
    workers.send("POST", "/v1/monitor/event", {"name": "discovered", "nodes": machines}).ok()
    wait_for(lambda: len(hook()) >= 2, "the end of the incident")
    assert [one["event"]["type"] for one in hook()] == ["health.raised", "health.cleared"]
    assert hook()[0]["event"]["message"] == "warning: w[1-4]: no answer"


def test_each_fault_of_a_node_has_its_row_and_starts_no_job(watched):
    watched.send("PATCH", "/v1/cluster", {"drift_policy": "auto"}).ok()
    jobs = watched.get("/v1/jobs").ok()
    watched.double.orders(
        quick=["stopped:w1:docker", "left:w2", "disk:w3:full", "disk:w4:low", "clock:w4:300", "stopped:m3:etcd"],
        workloads=WORKLOADS,
    )
    now = wait_for_checks(
        watched, "Unhealthy", "DiskFull", "EngineDown", "OutOfSwarm", "ReplicasMissing", "DiskLow", "ClockOff"
    )
    assert [(row["range"], row["remedies"][0]["command"]) for row in now["checks"][:5]] == [
        ("m3", "clusterctl node update m3"),
        ("w3", "clusterctl node prune w3"),
        ("w1", "clusterctl node update w1"),
        ("w2", "clusterctl node update w2"),
        ("", "clusterctl workload ls --short"),
    ]
    assert [folded["code"] for folded in now["checks"][0]["folded"]] == ["MajorityAtRisk"]
    assert now["verdict"] == "warning"
    assert watched.ask("POST", "/v1/nodes/w3/disk-usage").ok()["largest"][0]["what"] == "unused images"
    watched.double.orders()
    wait_for_checks(watched)
    assert watched.get("/v1/jobs").ok() == jobs


def test_a_cut_overlay_and_a_missing_ipvs_have_their_rows(watched):
    watched.double.orders(
        quick=["overlay:w2", "no-ipvs:w3"],
        workloads={"services": [dict(WEB, running=2, balanced=True, published=True)]},
    )
    now = wait_for_checks(watched, "OverlayCut", "IpvsMissing")
    assert [row["range"] for row in now["checks"]] == ["w2", "w3"] and now["checks"][0]["detail"].endswith(
        "(UDP port 4789)"
    )
    watched.double.orders()
    wait_for_checks(watched)


def test_a_drain_tunes_the_nodes_that_a_look_found_untuned_or_that_rebooted_since(workers):
    def observed(name):
        return workers.node(name)["status"]["services"]["swarm"]["observed"]

    def tuned_by_a_drain():
        do(workers, "drain", "w1")
        names = told(workers, "availability")["clusterctl_untuned_ipvs"]
        hosts = told(workers, "availability")["clusterctl_task_hosts"]
        groups = json.loads((workers.double.calls("availability")[-1]["dir"] / "inventory.json").read_text())["all"][
            "children"
        ]
        do(workers, "activate", "w1")
        assert set(groups["clusterctl_peers"]["hosts"]) == {"m1", "m2", "m3", *names, *hosts} - {"w1"}
        return sorted(names)

    assert tuned_by_a_drain() == ["m1", "m2", "m3", "w1"], "without looks, it tunes the hosts that it has anyway"
    before = {name: observed(name) for name in ("m1", "m2", "m3", "w1", "w2", "w3", "w4")}
    workers.double.orders(quick=["untuned-ipvs:w3"])
    start_looking(workers, node_interval=86400)
    wait_for(lambda: all(observed(name) > then for name, then in before.items()), "a look at each node", 60)
    assert tuned_by_a_drain() == ["w3"]
    do(workers, "reboot", "w2")
    assert {"w2", "w3", "w4"} & set(tuned_by_a_drain()) == {"w2", "w3"}


@pytest.mark.full
def test_the_address_is_held_by_nobody_or_by_two(watched):
    watched.double.orders(quick=["stopped:m%d:ucarp" % n for n in (1, 2, 3)])
    assert wait_for_checks(watched, "AddressLost")["verdict"] == "critical"
    assert watched.get("/v1/status").ok()["vip"]["holders"] == []
    watched.double.orders(quick=["holds:m1", "holds:m2"])
    wait_for_checks(watched, "AddressHeldTwice")
    wait_for(lambda: watched.get("/v1/status").ok()["vip"]["holders"] == ["m1", "m2"], "both holders")


@pytest.mark.full
def test_a_service_whose_tasks_keep_failing_is_a_check_although_it_is_whole_at_times(watched):
    for running in (1, 2) * 3:
        watched.double.orders(
            workloads={
                "services": [dict(WEB, running=running, reason="" if running == 2 else "task: non-zero exit (3)")]
            }
        )
        wait_for(
            lambda wanted=running: [one["running"] for one in watched.get("/v1/workloads").ok()["workloads"]]
            == [wanted],
            "the next look",
        )
    assert [row["detail"] for row in health(watched)["checks"]] == ["web keeps losing tasks: task: non-zero exit (3)"]
    wait_for_checks(watched)


def test_a_mute_ends_when_it_gets_worse(watched):
    mute = {"for": "2h", "reason": "it waits for a new disk"}
    watched.send("PUT", "/v1/health/mutes/EngineDown", mute).problem(409, "not_failing")
    watched.double.orders(quick=["stopped:w1:docker"])
    wait_for_checks(watched, "EngineDown")
    for bad in (
        {"for": "2h"},
        {"reason": "x"},
        dict(mute, reason="a\nb"),
        dict(mute, until="now"),
        {"for": "soon", "reason": "x"},
    ):
        watched.send("PUT", "/v1/health/mutes/EngineDown", bad).problem(400)
    assert "EngineDown" in watched.send("PUT", "/v1/health/mutes/EngineDwn", mute).problem(404, "no_such_check")["hint"]
    watched.send("PUT", "/v1/health/mutes/enginedown", mute).ok()
    now = health(watched.restart())
    assert (now["verdict"], now["checks"][0]["muted"]["reason"]) == ("ok", mute["reason"])
    watched.double.orders(quick=["stopped:w1:docker", "stopped:w2:docker"])
    wait_for(lambda: events(watched, "health.unmuted"), "the mute to end")
    assert health(watched)["summary"] == "w[1-2]: the engine is down"
    watched.ask("DELETE", "/v1/health/mutes/EngineDown").problem(404, "not_muted")


def test_a_node_under_work_is_no_alarm(workers, hook):
    workers.double.orders(site="gate:go")
    job = workers.submit("update", nodes=["m2"], always=True)
    workers.double.wait_gate("go")
    workers.double.orders(quick=["stopped:m2:docker", "stopped:m2:etcd", "stopped:m2:ucarp"])
    wait_for(lambda: workers.get("/v1/status").ok()["services"]["etcd"]["reachable"] == 2, "the others to miss it")
    wait_for_looks(workers, "m1", 2)
    assert (health(workers)["verdict"], health(workers)["summary"]) == (
        "ok",
        "6 nodes are healthy; a job works on 1 node",
    )
    workers.double.orders()
    workers.double.open_gate("go")
    workers.wait(job["id"], "succeeded")
    wait_for_looks(workers, "m2", 2)
    assert [one["event"]["type"] for one in hook()] == ["job.ended"]


@pytest.mark.full
def test_a_row_points_to_the_update_that_is_curing_it(watched):
    watched.double.orders(quick=["stopped:w1:docker"], check="gate:go")
    (row,) = wait_for_checks(watched, "EngineDown")["checks"]
    job = watched.send("POST", "/v1/jobs", row["remedies"][0]["request"]).ok(202)["id"]
    assert [remedy["command"] for remedy in health(watched)["checks"][0]["remedies"]] == ["clusterctl job wait " + job]


@pytest.mark.full
def test_a_full_look_finds_a_file_that_was_edited_and_sees_it_mended(workers):
    daemon = start_looking(workers, full_interval=86400, node_interval=86400)
    daemon.send("PATCH", "/v1/cluster", {"drift_policy": "auto"}).ok()
    jobs = daemon.get("/v1/jobs").ok()
    wait_for_looks(daemon, "m1", 2)
    daemon.double.orders(
        quick=["edited:m1:by-hand"], look="warning:m1:docker:drifted:would write /etc/docker/daemon.json"
    )
    (row,) = wait_for_checks(daemon, "Drifted")["checks"]
    assert (row["range"], row["detail"]) == ("m1", "docker: would write /etc/docker/daemon.json")
    daemon.double.orders()
    wait_for_checks(daemon)
    assert daemon.get("/v1/jobs").ok() == jobs
    assert [call["targets"] for call in daemon.double.calls("look")] == [["m1"], ["m1"]]


def test_workloads_are_listed_by_service_and_by_node(watched):
    watched.double.orders(workloads=WORKLOADS)
    listed = wait_for(lambda: watched.get("/v1/workloads").ok()["workloads"], "the workloads")
    assert [(one["name"], one["running"], one["wanted"]) for one in listed] == [("db", 0, 1), ("web", 2, 2)]
    assert [(one["service"], one["slot"]) for one in watched.get("/v1/workloads/tasks?node=w1").ok()["tasks"]] == [
        ("web", 2)
    ]
    (pending,) = watched.get("/v1/workloads/tasks?service=db").ok()["tasks"]
    assert pending["node"] == "" and pending["message"].startswith("no suitable node")
    watched.get("/v1/workloads/tasks?service=wbe").problem(404, "no_such_workload")
    watched.get("/v1/workloads/tasks?node=nobody").problem(404)


def test_without_looks_nothing_logs_in_and_no_cluster_is_not_green(daemon):
    assert (health(daemon)["verdict"], health(daemon)["summary"], health(daemon)["looks"]["enabled"]) == (
        "unknown",
        "there is no cluster yet",
        False,
    )
    assert daemon.get("/v1/workloads").ok() == {
        "observed": None,
        "current": False,
        "note": "looks are turned off",
        "workloads": [],
    }
    del turn_looks_on(daemon).config["looks"]["enabled"]
    assert not health(daemon.restart())["looks"]["enabled"], "the switch follows monitor.enabled"
    daemon.config["monitor"] = {"enabled": True}
    assert health(daemon.restart())["looks"]["enabled"]


@pytest.mark.parametrize(
    "settings, named",
    [
        ({"manager_interval": 60}, "looks.manager_interval"),
        ({"per_minute": 0}, "looks.per_minute"),
        ({"interval": 5}, "interval"),
    ],
)
def test_mistakes_in_the_settings_of_looks(stopped, settings, named):
    stopped.config["looks"] = settings
    assert named in stopped.fails_to_start()[1]


def test_a_failed_job_leaves_the_status_when_it_is_mended(fleet):
    fleet.double.orders(site="fail:2")
    fleet.commission("m1", state="failed")
    assert len(fleet.get("/v1/status").ok()["failed_jobs"]) == 1 and [
        row["code"] for row in health(fleet)["checks"]
    ] == ["Failed"]
    fleet.double.orders()
    fleet.commission("m1")
    assert fleet.get("/v1/status").ok()["failed_jobs"] == [] and health(fleet)["verdict"] == "ok"
