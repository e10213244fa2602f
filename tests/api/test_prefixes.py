"""Ids by their beginning, everywhere an id is taken; what fits several is refused with the list of them."""

import json

from harness import BINARY, wait_for
from terminal import InTerminal


def test_a_node_by_the_beginning_of_its_id(cluster):
    cluster.add("n1")
    ids = {node["name"]: node["id"] for node in cluster.get("/v1/nodes").ok()["nodes"]}
    free, worker = ids["n1"][:6], ids["w1"][:6]
    for command in (["node", "inspect", free], ["node", "get", free], ["node", "history", free], ["node", "label", free, "a=b"], ["node", "accept", free],
                    ["node", "forget-hostkey", free], ["node", "allocate", free, "--as", "spare"], ["node", "allocate", free, "--as", "in-service"],
                    ["node", "move", free, "192.0.2.77"], ["node", "rename", free, "n2"], ["job", "ls", "--node", worker], ["job", "ls", "--filter", "node=" + worker],
                    ["node", "check", free, "--plan"], ["node", "commission", free, "-g", "service-worker", "--plan"], ["node", "verify", worker, "--plan"],
                    ["node", "drain", worker, "--plan"], ["node", "update", worker, "--plan"], ["node", "promote", worker, "--plan"],
                    ["node", "replace", worker, "--with", free, "--plan"], ["node", "reboot", worker, "--plan"],
                    ["node", "maintenance", "enter", worker, "--plan"], ["node", "decommission", worker, "--plan"], ["node", "rm", free, "--plan"]):
        done = cluster.cli(*command)
        assert done.returncode == 0, (command, done)
    assert cluster.cli("node", "rm", ids["n1"][:8]).returncode == 0
    assert [n["name"] for n in cluster.get("/v1/nodes").ok()["nodes"]] == ["m1", "m2", "m3", "w1"]


def test_a_name_that_no_node_has_takes_none_away(cluster):
    """It can be the beginning of an id. Whoever is asked sees which node was found."""
    cluster.add("n1")
    ids = {node["name"]: node["id"] for node in cluster.get("/v1/nodes").ok()["nodes"]}
    free, worker = ids["n1"][:7], ids["w1"][:4]
    before = cluster.get("/v1/nodes").body
    for command in (["node", "decommission", worker, "--yes"], ["node", "replace", worker, "--with", "n1", "--yes"], ["node", "rm", free], ["node", "rm", "m1", free]):
        done = cluster.cli(*command)
        assert done.returncode == 65 and "there is no node" in done.stderr and "at least 8 characters" in done.stderr, (command, done)
    for method, path, body in (("POST", "/v1/jobs", {"kind": "decommission", "nodes": [worker]}), ("DELETE", "/v1/nodes/" + free, None),
                               ("POST", "/v1/jobs", {"kind": "replace", "nodes": [worker], "with": "n1"}),
                               ("POST", "/v1/plans", {"job": {"kind": "decommission", "nodes": [worker]}}),
                               ("POST", "/v1/plans", {"changes": {"remove": [free]}}),
                               ("POST", "/v1/plans", {"changes": {"nodes": [{"name": worker, "spec": {"allocation": "retired"}}]}})):
        answer = cluster.send(method, path, body) if body else cluster.ask(method, path)
        answer.problem(404, "no_such_node")
    assert cluster.get("/v1/nodes").body == before and cluster.get("/v1/jobs?kind=decommission").ok()["jobs"] == []

    environment = {**cluster.environment(), "CLUSTERCTL_SERVER": "unix:%s" % cluster.socket}
    terminal = InTerminal([str(BINARY), "node", "decommission", worker], environment)
    terminal.wait_for(lambda text: "Decommission w1?" in text, "the question")
    terminal.press("y\n")
    assert terminal.end() == 0
    terminal.close()
    assert cluster.lifecycle("w1") == "Decommissioned"


def test_a_job_by_the_beginning_of_its_id(fleet):
    first = fleet.wait(fleet.submit("check", nodes=["w1"])["id"])["id"]
    assert fleet.cli("job", "inspect", first[:4], "-q").stdout.split() == [first]
    second = fleet.wait(fleet.submit("check", nodes=["w1"])["id"])["id"]
    both = next(n for n in range(26, 0, -1) if first[:n] == second[:n])
    assert both >= 4
    for command in (["job", "inspect"], ["job", "logs"], ["job", "wait"], ["job", "cancel"], ["job", "pause"], ["job", "resume"], ["job", "retry", "--yes"]):
        done = fleet.cli(*command, first[:both])
        assert done.returncode == 64 and "is ambiguous: it fits 2 jobs" in done.stderr and first in done.stderr and second in done.stderr, (command, done)
    assert fleet.cli("job", "inspect", second[:both + 1], "-q").stdout.split() == [second]
    assert fleet.cli("job", "inspect", first[:3]).returncode == 65


def test_active_is_one_job(cluster):
    cluster.double.orders(verify="gate:go")
    looks = [cluster.submit("verify", nodes=[name])["id"] for name in ("w1", "m1")]
    for job in looks:
        wait_for(lambda: cluster.job(job)["stages"][0]["state"] == "running", "both jobs to run")
    before = [cluster.job(job)["resource_version"] for job in looks]
    for command in (["inspect"], ["logs"], ["logs", "-f"], ["wait"], ["cancel"], ["cancel", "--now"], ["pause"], ["resume"], ["retry", "--yes"]):
        done = cluster.cli("job", *command, "active")
        assert done.returncode == 64 and "\"active\" is ambiguous: it fits 2 jobs" in done.stderr, (command, done)
        assert all(job in done.stderr for job in looks), (command, done)
    assert [cluster.job(job)["resource_version"] for job in looks] == before
    waits = cluster.submit("decommission", nodes=["w1"])["id"]
    cluster.send("POST", "/v1/jobs/%s/cancel" % looks[1], {"now": True}).ok(202)
    cluster.wait(looks[1], "cancelled")
    assert cluster.cli("job", "inspect", "active", "-q").stdout.split() == [looks[0]], "what runs goes before what waits"
    cluster.send("POST", "/v1/jobs/%s/cancel" % waits, {}).ok(202)
    cluster.double.open_gate("go")
    cluster.wait(looks[0], "succeeded")


def test_a_plan_by_the_beginning_of_its_id(fleet):
    made = [json.loads(fleet.cli("plan", "--to-revision", "1", "-o", "json").stdout)["id"] for _ in range(2)]
    both = next(n for n in range(26, 0, -1) if made[0][:n] == made[1][:n])
    done = fleet.cli("apply", made[0][:both])
    assert done.returncode == 64 and "is ambiguous: it fits 2 plans" in done.stderr and made[0] in done.stderr and made[1] in done.stderr, done
    assert fleet.get("/v1/plans/" + made[0][:both + 1]).ok()["id"] == made[0]
