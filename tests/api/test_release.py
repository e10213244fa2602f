"""A release removes the records of nodes and changes no membership. tests/lab/test_node_release.py shows what it does
to a machine.
"""

from test_maintenance import ok
from working import do, told

REFUSES_THE_KEY = "unreachable:w1:Permission denied (publickey)."


def names(daemon):
    return [node["name"] for node in daemon.get("/v1/nodes").ok()["nodes"]]


def warnings(job):
    return [one["code"] for one in job["warnings"]]


def test_the_schedules_end_with_the_last_node_and_the_swarm_stays(cluster):
    cluster.add("spare")
    members = cluster.double.members()
    ok(cluster.cli("cluster", "backup"))
    cluster.send("PATCH", "/v1/backups/policy", {"every": "1d", "at": "03:00"}).ok()
    cluster.send("PATCH", "/v1/patch-policy", {"days": "sun", "window": "02:00-05:00", "time_zone": "UTC"}).ok()
    ok(cluster.cli("node", "release", "w1", "--yes"))
    assert names(cluster) == ["m1", "m2", "m3", "spare"] and cluster.get("/v1/patch-policy").ok()["next"]
    assert "The patch policy is switched off" in ok(cluster.cli("node", "release", "--all", "--plan"))
    ok(cluster.cli("node", "release", "--all", "--yes"))
    assert told(cluster, "release_node")["clusterctl_release"]["whole"], "a manager removes the map of volumes"
    cluster.restart()
    assert not names(cluster) and {name: one["services"] for name, one in members.items()} == {
        name: one["services"] for name, one in cluster.double.members().items()
    }
    assert not cluster.get("/v1/patch-policy").ok()["next"] and not cluster.get("/v1/backups/policy").ok()["every"]
    assert "m1" in ok(cluster.cli("job", "inspect", "last"))


def test_a_single_manager_and_a_node_in_maintenance_are_refused_even_with_force(cluster):
    cluster.send("POST", "/v1/jobs", {"kind": "release"}).problem(400, "no_nodes")
    cluster.send("POST", "/v1/jobs", {"kind": "release", "nodes": ["m1"], "force": True}).problem(409, "still_needed")
    do(cluster, "maintenance-enter", "w1")
    assert "maintenance exit w1" in cluster.cli("node", "release", "--all", "--force", "--yes").stderr


def test_a_failed_check_of_one_node_releases_none(cluster):
    cluster.double.orders(check_release="fail-host:m2:base:nobody could become root")
    do(cluster, "release", all=True, force=True, state="failed")
    assert len(names(cluster)) == 4 and not cluster.double.calls("release_node")


def test_a_failed_worker_keeps_the_managers_until_the_resume(workers):
    workers.double.orders(release_node="fail-host:w2:base")
    job = do(workers, "release", all=True, state="failed")
    assert names(workers) == ["m1", "m2", "m3", "w2"]
    workers.double.orders()
    ok(workers.cli("job", "resume", job["id"]))
    assert not names(workers)


def test_a_resume_gives_up_a_node_whose_report_was_lost(cluster):
    cluster.double.orders(release_node="gate:go")
    job = cluster.submit("release", all=True)["id"]
    cluster.double.wait_gate("go")
    cluster.power_cut()
    cluster.start()
    cluster.wait(job, "interrupted")
    cluster.double.orders(**{"*": REFUSES_THE_KEY})
    ok(cluster.cli("job", "resume", job))
    assert not names(cluster) and "release_unseen" in warnings(cluster.job("last"))


def test_a_node_that_cannot_be_reached_is_forgotten_only_with_force(cluster):
    for orders in ({"*": REFUSES_THE_KEY}, {"down": ["w1"]}):
        cluster.double.orders(**orders)
        do(cluster, "release", "w1", state="failed")
    cluster.send("POST", "/v1/jobs", {"kind": "release", "all": True}).problem(409, "unreachable")
    assert "release_unseen" in warnings(do(cluster, "release", all=True, force=True)) and not names(cluster)
