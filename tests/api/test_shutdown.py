"""`cluster shutdown` and `cluster start` switch the whole cluster off and on in the right order."""

import pytest

import group
from hardware import Imc, UcsManager, add_bmc, blades
from harness import wait_for
from test_maintenance import availability, conditions, in_service
from working import do, outcomes, plan_of, said, stages_run, told, warnings_of

ALL = ["m1", "m2", "m3", "w1"]


def steps(plan):
    return [(stage["name"], stage["nodes"]) for stage in plan["stages"]]


def shut_down(daemon):
    return [name for name in ALL if "ShutDown" in conditions(daemon, name)]


def test_a_shutdown_is_quiet_and_the_start_gives_each_node_back_its_state(cluster):
    do(cluster, "pause", "m2")
    do(cluster, "maintenance-enter", "w1", reason="a new fan")
    cluster.send("PATCH", "/v1/nodes/m1", {"spec": {"labels": {"controller-host": "true"}}}).ok()
    assert steps(plan_of(cluster, "shutdown"))[2:] == [("halt", ["w1"]), ("halt", ["m2", "m3"]), ("halt-later", ["m1"])]
    done = cluster.cli("cluster", "shutdown", "--yes")
    assert done.returncode == 0 and "clusterctl cluster start" in said(done), said(done)
    assert shut_down(cluster) == ALL and {availability(cluster, name) for name in ALL} == {"drain"}
    health = cluster.get("/v1/health").ok()
    assert (health["verdict"], health["checks"]) == ("unknown", []) and "the cluster is shut down" in health["summary"]
    assert [one["code"] for one in cluster.get("/v1/status").ok()["problems"]] == [
        "Drifted"
    ], "only the new label is listed"
    assert "clusterctl_shut_down 1" in cluster.get("/metrics").body
    for request in (
        {"kind": "backup"},
        {"kind": "activate", "nodes": ["m2"]},
        {"kind": "maintenance-exit", "nodes": ["w1"]},
        {"kind": "prune"},
    ):
        cluster.send("POST", "/v1/jobs", request).problem(409, "shut_down")

    job = do(cluster.restart(), "start")
    assert stages_run(job) == ["boot", "boot", "start-tasks", "verify", "rebalance"]
    assert [call["targets"] for call in cluster.double.calls("boot")] == [["m1", "m2", "m3"], ["w1"]]
    assert [availability(cluster, name) for name in ALL] == ["active", "pause", "active", "drain"] and not shut_down(
        cluster
    )
    assert cluster.get("/v1/nodes/w1").ok()["status"]["maintenance"]["reason"] == "a new fan"
    cluster.send("POST", "/v1/jobs", {"kind": "start"}).problem(409, "not_shut_down")


@pytest.mark.full
def test_a_group_on_the_managers_goes_last_and_resumes_no_shutdown_when_the_power_returns():
    with group.prepared(lease_seconds=6) as three:
        for number, standby in enumerate(three.controllers[1:], 2):
            standby.address = f"127.0.0.{number}"
            standby.config["listen"]["tcp"] = f"{standby.address}:{standby.port}"
        three.start().add("m1", "service-master", labels={"controller-host": "true"})
        for name, standby in zip(("m2", "m3"), three.controllers[1:]):
            three.add(name, "service-master", addr=standby.address)
        three.add("w1", "service-worker")
        three.send("PATCH", "/v1/globals", {"vars": {"service_vip": "192.0.2.100"}}).ok()
        do(three, "commission", *ALL)
        assert steps(plan_of(three, "shutdown"))[2:] == [("halt", ["w1"]), ("halt-later", ["m1", "m2", "m3"])]

        three.double.orders(halt="gate:go")
        first = three.submit("shutdown")["id"]
        three.double.wait_gate("go")
        leader, standbys = three.leader(), three.standbys()
        for standby in standbys:
            standby.kill()  # Its etcd goes on voting.
        wait_for(
            lambda: steps(plan_of(three, "shutdown"))[2:] == [("halt-later", ALL)],
            "a plan that keeps all machines on",
            60,
        )
        leader.power_cut()
        for standby in standbys:
            standby.end_processes()
        three.double.orders()
        for controller in three.controllers:
            controller.start()
        three.wait_whole()
        ended = three.wait(first, "interrupted")
        assert "resumed_by" not in ended and warnings_of(ended, "not_resumed") and warnings_of(ended, "shut_down")

        assert three.cli("job", "resume", first, "--yes").returncode == 0
        assert stages_run(three.job("last"))[-1] == "halt-later" and shut_down(three) == ALL
        do(three, "start")
        assert not shut_down(three) and {availability(three, name) for name in ALL} == {"active"}


def test_a_dead_node_holds_up_neither_the_shutdown_nor_the_start(cluster):
    cluster.double.orders(down=["w1"])
    assert outcomes(do(cluster, "shutdown", state="failed")) == {
        "m1": "succeeded",
        "m2": "succeeded",
        "m3": "succeeded",
        "w1": "failed",
    }
    assert shut_down(cluster) == ["m1", "m2", "m3"] and availability(cluster, "w1") == "drain"
    cluster.double.orders(down=["w1", "m3"], start_tasks="waits-for-data")
    job = do(cluster, "start", state="failed", deadline=20)
    assert (
        outcomes(job) == {"m1": "succeeded", "m2": "succeeded", "m3": "failed"}
        and told(cluster, "boot")["clusterctl_boot_wait"] == 20
    )
    assert "rebalance" not in stages_run(job), "it would start a service without its data"
    assert not shut_down(cluster) and {availability(cluster, name) for name in ALL} == {"active"}
    assert {"m3", "w1"} <= {name for row in cluster.get("/v1/health").ok()["checks"] for name in row["nodes"]}


def test_a_start_without_a_majority_can_be_repeated(cluster):
    do(cluster, "shutdown")
    cluster.double.orders(down=["m2", "m3"])
    assert warnings_of(do(cluster, "start", state="failed"), "shut_down") and shut_down(cluster) == ALL
    cluster.double.orders()
    do(cluster, "start")
    for name in ALL:
        in_service(cluster, name)


def test_an_obstacle_stops_the_shutdown_before_any_change_unless_it_is_forced(cluster):
    cluster.double.orders(survey="obstacle:db would lose its data", before_shutdown="obstacle:db would lose its data")
    assert "db would lose its data" in said(cluster.cli("cluster", "shutdown", "--plan"))
    assert "db would lose its data" in do(cluster, "shutdown", state="failed")["error"]
    assert not shut_down(cluster) and not cluster.double.calls("stop_tasks")
    cluster.double.orders(stop_tasks="obstacle:the swarm has no leader")
    assert (
        stages_run(do(cluster, "shutdown", force=True)) == ["before-shutdown", "stop-tasks", "halt", "halt"]
        and shut_down(cluster) == ALL
    )


def test_bmcs_prove_that_the_machines_are_off_and_switch_them_on(cluster):
    with UcsManager(blades("m1", "m2", "m3")) as ucs:
        cluster.config["ansible"]["env"]["CLUSTERCTL_BMC_WAIT"] = "0.5"
        add_bmc(cluster.restart(), ucs)
        assert stages_run(do(cluster, "shutdown"))[2:] == ["halt", "halt", "shutdown"]
        assert cluster.get("/v1/nodes/m2").ok()["status"]["machine"]["power"] == "off"
        job = do(cluster, "start")
        assert stages_run(job)[:3] == ["power-on", "boot", "boot"] and warnings_of(job, "switch_on") == [
            "no BMC can switch on w1"
        ]
        assert cluster.get("/v1/nodes/m2").ok()["status"]["machine"]["power"] == "on"


def test_no_power_button_is_pressed_on_a_machine_that_is_switching_itself_off(cluster):
    with Imc(blades("w1")) as imc:
        system = "/redfish/v1/Systems/1"
        reset = {
            "target": system + "/Actions/ComputerSystem.Reset",
            "ResetType@Redfish.AllowableValues": ["On", "ForceOff", "PushPowerButton"],
        }
        imc.changes[system] = {"Actions": {"#ComputerSystem.Reset": reset}}
        add_bmc(cluster, imc)
        imc.requests.clear()

        def go_off(_):
            if len(imc.requests) > 5:
                imc.servers[0].power = "off"

        imc.intercept = go_off
        do(cluster, "shutdown")
        assert cluster.node("w1")["status"]["machine"]["power"] == "off" and not imc.orders


def test_work_that_would_take_all_nodes_down_points_to_the_shutdown(cluster):
    for words in (["maintenance", "enter"], ["power", "off"]):
        assert "clusterctl cluster shutdown" in said(cluster.cli("node", *words, *ALL, "--plan"))
        assert "cluster shutdown" not in said(cluster.cli("node", *words, "m1", "m2", "--plan"))
    for kind in ("shutdown", "start"):
        cluster.send("POST", "/v1/jobs", {"kind": kind, "nodes": ["w1"]}).problem(400, "not_for_kind")
