"""A plan refuses what its job would refuse."""

from adopting import look, member, put_members
from harness import wait_for
from working import do, plan_of


def refusal_of_plan(daemon, kind, code, **request):
    return daemon.send("POST", "/v1/jobs", dict(request, kind=kind, dry_run=True, look=True)).problem(409, code)


def test_a_node_that_reboots_gets_no_second_reboot_and_no_end_of_maintenance(cluster):
    cluster.double.orders(reboot=["boots:w1:up"])
    reboot = cluster.submit("reboot", nodes=["w1"])["id"]
    wait_for(lambda: cluster.double.calls("reboot"), "the reboot")
    assert reboot in refusal_of_plan(cluster, "reboot", "duplicate", nodes=["w1"])["detail"]
    assert reboot in refusal_of_plan(cluster, "reboot", "duplicate", host_group="service-worker")["detail"]
    assert reboot in refusal_of_plan(cluster, "verify", "busy", nodes=["w1"], if_busy="refuse")["detail"]
    for choice in ({"nodes": ["w1"]}, {"all": True}):
        assert "by itself" in refusal_of_plan(cluster, "maintenance-exit", "busy", **choice)["detail"]
    assert cluster.cli("node", "maintenance", "exit", "w1").returncode == 65
    cluster.double.open_gate("up")
    cluster.wait(reboot, "succeeded")


def test_the_end_of_an_operators_maintenance_may_wait_for_a_reboot(cluster):
    do(cluster, "maintenance-enter", "w1")
    cluster.double.orders(reboot=["boots:w1:up"])
    cluster.submit("reboot", nodes=["w1"])
    wait_for(lambda: cluster.double.calls("reboot"), "the reboot")
    plan_of(cluster, "maintenance-exit", nodes=["w1"])
    end = cluster.submit("maintenance-exit", nodes=["w1"])["id"]
    cluster.double.open_gate("up")
    cluster.wait(end, "succeeded")


def test_the_plan_of_a_retry_refuses_a_task_that_cannot_move(cluster):
    cluster.double.orders(**{"*": "pinned:w1:pin.1"})
    do(cluster, "drain", "w1", state="failed")
    for verb in ("retry", "resume"):
        refused = cluster.cli("job", verb, "last", "--plan")
        assert refused.returncode == 65 and "pin.1" in refused.stderr and "--accept-downtime" in refused.stderr
        assert cluster.cli("job", verb, "last", "--plan", "--accept-downtime").returncode == 0


def test_the_plan_of_a_shutdown_refuses_an_obstacle_unless_it_is_forced(cluster):
    cluster.double.orders(survey="obstacle:db would lose its data")
    (problem,) = refusal_of_plan(cluster, "shutdown", "would_fail")["problems"]
    assert "db would lose its data" in problem["message"] and problem["override"] == ["force"]
    plan_of(cluster, "shutdown", look=True, force=True)


def test_the_plan_of_an_adoption_stores_nothing(cluster):
    put_members(cluster, {"by-hand": member("by-hand", "198.51.100.201")})
    before = [cluster.get(path).body for path in ("/v1/nodes", "/v1/cluster", "/v1/globals")]
    plan_of(cluster, "adopt", adoption=look(cluster, "m1")["id"])
    assert [cluster.get(path).body for path in ("/v1/nodes", "/v1/cluster", "/v1/globals")] == before
