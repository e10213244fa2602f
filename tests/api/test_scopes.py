"""A token with a scope changes only the workers inside it."""

import pytest

from callers import holder
from contiv import enable
from joining import announcement, new_token

RACK = {"selector": "rack=a"}


@pytest.fixture(name="racks")
def rack_a_with_a_manager_and_two_workers(workers):
    for name, rack in {"m1": "a", "w1": "a", "w2": "a", "w3": "b"}.items():
        workers.send("PATCH", "/v1/nodes/" + name, {"spec": {"labels": {"rack": rack, "disk": "ssd"}}}).ok()
    workers.stop()
    return enable(workers).start()


def world(daemon):
    calls = len(list((daemon.double.directory / "calls").glob("*")))
    paths = ("/v1/nodes?fields=name,spec", "/v1/jobs?fields=id,state,cancel_requested,pause_requested", "/v1/globals")
    return [calls] + [daemon.get(path).body for path in paths]


def requests_for(node, kinds):
    """These are all ways to name a node in a request."""
    for kind in kinds:
        for more in ({}, {"dry_run": True, "look": True}):
            yield "POST", "/v1/jobs", {"kind": kind, "nodes": ["w1", node], **more}
        yield "POST", "/v1/plans", {"job": {"kind": kind, "nodes": [node]}, "look": True}
    yield "POST", "/update/nodes", {"nodes": ["w1", node]}
    for kind in ("update", "decommission", "commission"):
        yield "POST", f"/{kind}/node/{node}", {"host_group": "service-worker"}
    for action in ("disk-usage", "confirm-hardware", "confirm-hardware?dry_run=true"):
        yield "POST", f"/v1/nodes/{node}/{action}", None
    for action in ("accept", "reject", "forget-hostkey"):
        yield "POST", f"/v1/nodes/{node}/{action}", {}
    yield "POST", f"/v1/nodes/{node}/rename", {"name": "mine"}
    yield "PATCH", f"/v1/nodes/{node}", {"spec": {"labels": {"rack": "a"}}}
    yield "DELETE", f"/v1/nodes/{node}", None
    yield "POST", "/v1/plans", {
        "changes": {"nodes": [{"name": node, "spec": {"labels": {"rack": "a", "new": "1"}}}]},
        "work": False,
    }
    yield "POST", "/v1/inventory/import", {"nodes": [{"name": node, "spec": {"labels": {"rack": "a"}}}]}
    yield "POST", "/v1/monitor/event", {"name": "disappeared", "nodes": [{"name": node}]}


@pytest.mark.parametrize("role", ["operator", "admin"])
def test_a_scoped_operator_reaches_no_node_outside_by_any_route(racks, role):
    racks.double.orders(verify="fail:2")
    failed = racks.wait(racks.submit("verify", nodes=["w1", "w3"])["id"], "failed")["id"]
    racks.double.orders(verify="gate:go")
    running = racks.submit("verify", nodes=["w4"])["id"]
    racks.double.wait_gate("go")
    stored = racks.send("POST", "/v1/plans", {"job": {"kind": "pause", "nodes": ["w3"]}}).ok(201)["id"]
    before = world(racks)
    asked = [
        ("POST", f"/v1/jobs/{failed}/{verb}", more)
        for verb in ("retry", "resume")
        for more in ({}, {"dry_run": True, "look": True})
    ]
    asked += [("POST", f"/v1/jobs/{running}/{verb}", {}) for verb in ("cancel", "pause", "resume")] + [
        ("POST", f"/v1/plans/{stored}/apply", {})
    ]
    asked += [
        ("GET", path, None)
        for path in (f"/v1/jobs/{failed}/log", f"/v1/jobs/{failed}/events", "/info/job/last", "/info/logs/active")
    ]
    asked += [
        ("POST", "/v1/jobs", body)
        for body in (
            {"kind": "pause", "selector": "disk=ssd"},
            {"kind": "update", "selector": "rack=a"},
            {"kind": "pause", "host_group": "service-worker"},
            {"kind": "patch"},
            {"kind": "update"},
            {"kind": "verify"},
            {"kind": "observe"},
            {"kind": "backup"},
            {"kind": "rotate-ssh-key"},
            {"kind": "promote", "nodes": ["w1"]},
            {"kind": "update", "nodes": ["w1"], "host_group": "service-master"},
            {"kind": "scan"},
            {"kind": "replace", "nodes": ["w1"], "with": "w4"},
        )
    ]
    kinds = holder(racks, "kinds", role, scope=RACK).get("/v1/me").ok()["job_kinds"]
    kinds = [
        kind
        for kind in kinds
        if racks.send("POST", "/v1/jobs", {"kind": kind, "nodes": ["w1", "w3"], "dry_run": True}).status != 400
    ]
    assert {"drain", "reboot", "patch", "update", "maintenance-enter"} <= set(kinds)
    other = racks.node("w3")
    for number, node in enumerate(("", "w3", "w4", "m1", other["id"], other["spec"]["addr"])):
        ann = holder(racks, f"ann{number}", role, scope=RACK)
        for method, path, body in requests_for(node, kinds) if node else asked:
            answer = ann.send(method, path, body)
            assert answer.status == 403, (method, path, body, answer.body)
    assert world(racks) == before
    racks.double.open_gate("go")


def test_the_refusal_names_all_nodes_outside(racks):
    refusal = (
        holder(racks, "ann", "operator", scope=RACK)
        .job("verify", nodes=["w1", "w3", "w4", "m1"])
        .problem(403, "out_of_scope")
    )
    assert refusal["detail"] == "token:ann is limited to the workers of rack=a and cannot reach m1, w[3-4]"


@pytest.mark.parametrize("scope", [RACK, {"host_group": "service-worker"}])
def test_a_scoped_operator_does_all_its_work_inside(racks, scope):
    ann = holder(racks, "ann", "operator", scope=scope)
    for command in (
        "node drain w1",
        "node activate w1",
        "node maintenance enter w1 --yes",
        "node maintenance exit w1",
        "node reboot w2 --yes",
        "node patch --selector rack=a --host-group service-worker --yes",
        "node update w1 --always --yes",
        "node verify w2",
        "job logs last",
    ):
        done = ann.cli(*command.split())
        assert done.returncode == 0, (command, done.stderr)
    racks.double.orders(verify="fail:1")
    failed = racks.wait(racks.submit("verify", nodes=["w1"])["id"], "failed")["id"]
    racks.double.orders()
    racks.wait(ann.send("POST", f"/v1/jobs/{failed}/retry", {}).ok(202)["id"], "succeeded")
    assert ann.send("POST", "/update/node/w2", {}).status == 200


def test_a_scoped_admin_cannot_widen_its_scope(racks):
    bob = holder(racks, "bob", "admin", scope={"selector": "rack!=b,disk"})
    assert bob.get("/v1/me").ok()["nodes"] == ["w1", "w2"]
    bob.send("PATCH", "/v1/nodes/w1", {"spec": {"labels": {"owner": "bob"}}}).ok()
    for spec in (
        {"labels": {"rack": "c"}},
        {"labels": {"rack": "b"}},
        {"labels": {"disk": None}},
        {"addr": "192.0.2.99"},
        {"ssh": {"jump": "root@192.0.2.1"}},
    ):
        bob.send("PATCH", "/v1/nodes/w1", {"spec": spec}).problem(403, "out_of_scope")
    for spec in ({"vars": {"dsn": "x"}}, {"vars": {"a_password": {"secret": "globals.a_password@1"}}}):
        bob.send("PATCH", "/v1/nodes/w1", {"spec": spec}).problem(403, "missing_right")
    bob.send("POST", "/v1/nodes", {"name": "n1", "spec": {"addr": "192.0.2.99", "labels": {"disk": "ssd"}}}).problem(
        403, "out_of_scope"
    )
    for command in (
        "node decommission w1 --yes",
        "node commission w1 --host-group service-worker --yes",
        "node decommission w1 --yes",
        "node rm w1",
        "node decommission w2 --force --i-have-powered-it-off --yes",
    ):
        done = bob.cli(*command.split())
        assert done.returncode == 0, (command, done.stderr)


def test_no_limited_caller_changes_the_label_of_the_controllers_machine(racks):
    def labels(value):
        return {"spec": {"labels": {"controller-host": value}}}

    bob, eve = holder(racks, "bob", "admin", scope=RACK), holder(racks, "eve", "enroller")
    racks.add("n1")
    racks.send("PATCH", "/v1/nodes/w1", labels("true")).ok()
    for caller, node, value in ((bob, "w1", None), (bob, "w1", "false"), (bob, "w2", "true"), (eve, "n1", "true")):
        caller.send("PATCH", "/v1/nodes/" + node, labels(value)).problem(403, "guarded_label")
    bob.send("PATCH", "/v1/nodes/w1", {"spec": {"labels": {"owner": "bob"}}}).ok()
    holder(racks, "ann", "admin").send("PATCH", "/v1/nodes/w1", labels(None)).ok()


def test_a_scope_without_workers_draws_a_warning(racks):
    assert (
        "no worker is in the scope rakc=a"
        in racks.cli("cluster", "token", "create", "--name", "a", "--role", "operator", "-l", "rakc=a").stderr
    )
    assert (
        "no worker"
        not in racks.cli("cluster", "token", "create", "--name", "b", "--role", "operator", "-l", "rack=a").stderr
    )


def test_a_scoped_enroller_accepts_machines_only_into_its_scope(manual):
    eve = holder(manual, "eve", "enroller", scope={"host_group": "service-worker"})
    name = manual.send("POST", "/v1/join", announcement(new_token(manual)["token"], 1)).ok()["node"]
    eve.send("POST", f"/v1/nodes/{name}/accept", {"host_group": "service-master"}).problem(403, "out_of_scope")
    eve.send(
        "POST", "/v1/nodes", {"name": "m9", "spec": {"addr": "192.0.2.9", "host_group": "service-master"}}
    ).problem(403, "out_of_scope")
    eve.send("POST", f"/v1/nodes/{name}/accept", {"host_group": "service-worker"}).ok()
    eve.send("POST", "/v1/nodes", {"name": "w9", "spec": {"addr": "192.0.2.9", "host_group": "service-worker"}}).ok(201)
