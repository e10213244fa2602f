"""What the daemon says after work has gone wrong is true, and its commands can be pasted."""

import subprocess

from harness import wait_for
from looking import health, start_looking


def ended(daemon, kind, nodes, state="failed", **request):
    return daemon.wait(daemon.submit(kind, nodes=nodes, **request)["id"], state)


def test_a_reboot_that_does_not_finish_leaves_a_way_back(cluster):
    cluster.double.orders(reboot="autolock")
    job = ended(cluster, "reboot", ["m1"])
    assert job["error"].startswith("m1 would come back locked") and "swarm_unlock_key" in job["hint"]
    status = cluster.node("m1")["status"]
    assert (status["lifecycle"], status["conditions"], status["applied"]["availability"]) == ("Allocated", [], "active")
    assert "stays_in_maintenance" not in [warning["code"] for warning in job["warnings"]]

    cluster.double.orders(reboot="fail-host:m1:base:the reboot is inhibited")
    job = ended(cluster, "reboot", ["m1", "m2"])
    assert job["warnings"][-1] == {
        "code": "stays_in_maintenance",
        "node": "m1",
        "message": "m1 stays in maintenance, because the reboot did not finish",
        "hint": "`clusterctl node maintenance exit m1` puts it back into service",
    }
    assert [node["message"] for node in job["nodes"]] == [
        "the reboot is inhibited",
        "the job stopped because m1 failed",
    ]
    assert job["hint"] == f"`clusterctl job resume {job['id']}` continues once the cause is fixed"
    ended(cluster, "maintenance-exit", ["m1"], "succeeded")
    assert cluster.lifecycle("m1") == "Allocated"


def test_managers_that_list_no_members_have_still_been_observed(cluster):
    cluster.double.orders(verify=[f"stopped:{name}:swarm" for name in ("m1", "m2", "m3")])
    job = ended(cluster, "verify", ["m1", "m2", "m3"])
    assert cluster.get("/v1/managers").ok()["observed"] >= job["started"]


def test_the_cures_for_disk_and_clock_reach_every_node_of_their_row(workers, tmp_path):
    start_looking(workers).double.orders(quick=["disk:w1:low", "disk:w3:root", "clock:w2:300", "clock:w4:300"])
    wanted = {"DiskLow": ["w1", "w3"], "ClockOff": ["w2", "w4"]}
    wait_for(lambda: {row["code"]: row["nodes"] for row in health(workers)["checks"]} == wanted, "both rows", 120)
    rows = health(workers)["checks"]
    for name in ("clusterctl", "ssh"):
        (tmp_path / name).write_text('#!/bin/sh\necho "$@"\n')
        (tmp_path / name).chmod(0o755)
    called = [
        subprocess.run(
            ["/bin/sh", "-c", row["remedies"][-1]["command"]],
            env={"PATH": str(tmp_path)},
            capture_output=True,
            text=True,
            check=True,
        ).stdout.splitlines()
        for row in rows
    ]
    assert rows[0]["remedies"][0]["command"] == "clusterctl node prune w1", "it cannot help the root disk of w3"
    assert called == [
        ["node disk w1", "node disk w3"],
        [workers.node(name)["spec"]["addr"] + " sudo timedatectl set-ntp true" for name in ("w2", "w4")],
    ]
