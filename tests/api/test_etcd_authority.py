"""The job that rotates the authority of etcd stops for a member that is away, says that it is unfinished, and is
resumed.
"""

import json

import pytest

pytestmark = pytest.mark.full
KIND = "rotate-etcd-ca"


def warned(cluster):
    return [
        name
        for name in ("m1", "m2", "m3")
        if "authority_unfinished" in [one["code"] for one in cluster.node(name)["status"].get("warnings", [])]
    ]


def steps(job):
    return [stage["name"] for stage in job["stages"] if stage["state"] == "succeeded" and stage["name"] != "observe"]


def test_a_rotation_stops_for_an_absent_member_and_is_resumed(cluster):
    cluster.double.orders(authority="gate:create")
    first = cluster.submit(KIND)["id"]
    cluster.double.wait_gate("create")
    cluster.double.orders(down=["m3"])
    cluster.double.open_gate("create")
    job = cluster.wait(first, "failed")
    assert (
        steps(job) == ["ca-create"] and "m3 does not answer" in job["error"] and "cluster rotate etcd-ca" in job["hint"]
    )
    assert warned(cluster) == ["m1", "m2", "m3"] and "rotation is unfinished" in cluster.cli("status").stdout
    assert {cluster.lifecycle(name) for name in ("m1", "m2", "m3")} == {"Allocated"}
    cluster.send("POST", "/v1/jobs", {"kind": KIND}).problem(409)

    cluster.double.orders()
    cluster.wait(cluster.submit("observe")["id"], "succeeded")
    assert "finishes the earlier rotation" in json.dumps(
        cluster.send("POST", "/v1/jobs", {"kind": KIND, "dry_run": True}).ok()
    )
    job = cluster.wait(cluster.send("POST", f"/v1/jobs/{first}/resume", {}).ok(202)["id"], "succeeded")
    assert steps(job) == ["ca-create"] + ["ca-trust"] * 3 + ["ca-issue"] * 3 + ["ca-drop"] * 3 + ["ca-finish"]
    assert not warned(cluster)
