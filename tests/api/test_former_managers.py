"""The daemon follows the managers that a recovery has given up."""

import pytest

from harness import wait_for


def report(daemon, name, event):
    node = daemon.node(name)
    daemon.send(
        "POST", "/v1/monitor/event", {"name": event, "nodes": [{"name": name, "addr": node["spec"]["addr"]}]}
    ).ok()


def old_majority(daemon):
    return [
        (row["severity"], row["nodes"])
        for row in daemon.get("/v1/health").ok()["checks"]
        if row["code"] == "OldMajority"
    ]


def released(daemon):
    jobs = daemon.get("/v1/jobs?kind=release-address").ok()["jobs"]
    return sorted((job["nodes"][0]["name"], job["state"]) for job in jobs)


@pytest.fixture
def recovered(cluster):
    cluster.double.orders(down=["m2", "m3"])
    cluster.wait(cluster.submit("verify")["id"], "failed")
    for kind, request in (("drain", {}), ("decommission", {}), ("promote", {}), ("reboot", {})):
        assert (
            "clusterctl cluster recover"
            in cluster.send("POST", "/v1/jobs", dict(request, kind=kind, nodes=["w1"])).body
        ), kind
    cluster.wait(cluster.submit("recover", powered_off=True, **{"from": "m1"})["id"], "succeeded")
    assert released(cluster) == []
    return cluster


@pytest.mark.full
def test_returning_managers_lose_the_address_and_two_are_critical(recovered):
    recovered.double.orders()
    recovered.restart()
    report(recovered, "m2", "discovered")
    wait_for(lambda: released(recovered) == [("m2", "succeeded")], "the release on m2")
    assert old_majority(recovered) == []
    report(recovered, "m3", "discovered")
    wait_for(lambda: released(recovered) == [("m2", "succeeded"), ("m3", "succeeded")], "the release on m3")
    assert old_majority(recovered) == [("critical", ["m2", "m3"])]
    recovered.commission("m3")
    assert old_majority(recovered) == []
    recovered.send("POST", "/v1/jobs", {"kind": "release-address", "nodes": ["m1"]}).problem(409)
    assert recovered.cli("node", "release-address", "m2").returncode == 0


@pytest.mark.full
def test_machines_that_were_installed_anew_are_no_old_majority(recovered):
    recovered.double.orders(
        release=[
            f"unreachable:{name}:@    WARNING: REMOTE HOST IDENTIFICATION HAS CHANGED!     @" for name in ("m2", "m3")
        ]
    )
    for name in ("m2", "m3"):
        report(recovered, name, "discovered")
    wait_for(lambda: released(recovered) == [("m2", "failed"), ("m3", "failed")], "both tries")
    assert old_majority(recovered) == []
