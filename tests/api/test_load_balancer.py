"""The load balancer's part in the work on a node, and how it learns of new nodes."""

import json

import pytest

from harness import wait_for
from test_drift import reasons
from test_upkeep import ALL, last_job


@pytest.fixture(name="balanced")
def cluster_with_haproxy(cluster):
    assert cluster.cli("global", "set", "haproxy_on=managers").returncode == 0
    cluster.wait(cluster.submit("update")["id"], "succeeded")
    assert reasons(cluster, "Drifted") == {}
    return cluster


def test_work_takes_a_node_out_of_the_load_balancers_first(balanced):
    def planned(kind, **request):
        plan = balanced.send("POST", "/v1/jobs", {"kind": kind, "nodes": ["w1"], "dry_run": True, **request}).ok()[
            "plan"
        ]
        return [stage["name"] for stage in plan["stages"] if stage["changes"]]

    assert planned("maintenance-enter") == ["withdraw", "drain"]
    assert planned("reboot") == ["withdraw", "drain", "reboot", "takeback", "restore"]
    assert planned("service-upgrade", services=["docker"], version="24.0") == [
        "withdraw",
        "drain",
        "upgrade",
        "takeback",
        "restore",
    ]
    assert planned("decommission") == ["move-data", "withdraw", "drain", "cleanup"]


@pytest.mark.full
def test_haproxy_is_removed_without_a_drain(balanced):
    assert balanced.cli("global", "set", "haproxy_on-").returncode == 0
    job = balanced.wait(balanced.submit("update")["id"], "succeeded")
    stages = {stage["name"] for stage in job["stages"]}
    assert "cleanup" in stages and "drain" not in stages and reasons(balanced, "Drifted") == {}
    assert not any(
        name.startswith("haproxy") for node in ALL for name in balanced.node(node)["status"]["applied"]["services"]
    )


@pytest.mark.full
def test_a_setting_of_the_engine_beside_the_removal_still_drains(balanced):
    balanced.send("PATCH", "/v1/globals", {"vars": {"haproxy_on": None, "docker_log_max_size": "9m"}}).ok()
    plan = balanced.send("POST", "/v1/jobs", {"kind": "update", "dry_run": True}).ok()["plan"]
    assert "drain" in [stage["name"] for stage in plan["stages"]]


@pytest.mark.full
def test_the_daemon_tells_the_load_balancers_of_a_new_node(balanced):
    balanced.add("w9", "service-worker")
    balanced.double.orders(check=[f"differs:{name}:haproxy:its list lacks w9" for name in ("m1", "m2", "m3")])
    balanced.commission("w9")
    wait_for(
        lambda: last_job(balanced)["initiator"] == "drift-policy" and last_job(balanced)["state"] == "succeeded",
        "the daemon's own update",
    )
    assert last_job(balanced)["request"]["services"] == ["haproxy"] and reasons(balanced, "Drifted") == {}
    inventory = (balanced.double.calls("site")[-1]["dir"] / "inventory.json").read_text()
    assert [
        node["name"]["__ansible_unsafe"]
        for node in json.loads(inventory)["all"]["vars"]["clusterctl_carriers"]["haproxy_agent"]
    ] == ALL + ["w9"]
    assert json.loads(inventory)["all"]["vars"]["clusterctl_unasked"]
