"""Two controllers on the same machines, and a lease that runs out. The stand-in for Ansible has the nodes' gates."""

import json
import pathlib
import time

import pytest
import yaml

from adopting import look
from harness import wait_for
from test_backup import backup, empty_machine, run, succeeds


@pytest.fixture
def second(cluster):
    """Another controller's machine, from which the same nodes are reached."""
    with empty_machine() as made:
        made.config["ansible"] = cluster.config["ansible"]
        yield made


def restored_from(archive, machine, live):
    """A restore is refused while the original daemon runs on the same machine, so that one pauses meanwhile."""
    live.stop()
    machine.config_file = machine.directory / "etc/clusterctl.yml"
    succeeds(run(machine, "restore", archive))
    machine.config = dict(
        yaml.safe_load(machine.config_file.read_text()),
        listen=machine.config["listen"],
        ansible=machine.config["ansible"],
    )
    live.start()
    return machine.start()


def do(daemon, kind, node, state="succeeded", **request):
    return daemon.wait(daemon.submit(kind, nodes=[node], **request)["id"], state)


def conditions(daemon, node):
    return {condition["type"] for condition in daemon.node(node)["status"]["conditions"]}


def term(daemon):
    return daemon.get("/v1/cluster").ok()["term"]


def test_a_restored_controller_shuts_the_live_one_out(cluster, second):
    restored_from(backup(cluster), second, cluster)
    assert term(cluster) == 1 and term(second) > time.time() - 3600
    do(cluster, "update", "w1")
    do(second, "verify", "w1")

    job = do(cluster, "update", "w1", "failed")
    assert job["error"].startswith(
        f"w1: the machine serves another controller: its term is {term(second)}, and that of this controller is 1"
    )
    assert "stop this controller" in job["hint"] and job["nodes"][0]["code"] == "other_controller"
    assert conditions(cluster, "w1") == {"Superseded"} and cluster.lifecycle("w1") == "Allocated"
    assert "another controller has taken over" in cluster.cli("health").stdout

    cluster.send("PATCH", "/v1/cluster", {"drift_policy": "auto"}).ok()
    cluster.send("PATCH", "/v1/globals", {"vars": {"docker_log_driver": "local"}}).ok()
    jobs = wait_for(
        lambda: [job for job in cluster.get("/v1/jobs").ok()["jobs"] if job["initiator"] == "drift-policy"],
        "the drift policy",
    )
    assert "w1" not in [node["name"] for job in jobs for node in cluster.job(job["id"])["nodes"]]


def test_nothing_is_undone_through_a_manager_that_has_refused(cluster, second):
    restored_from(backup(cluster), second, cluster)
    cluster.double.orders(site={"do": "gate:go", "times": 1})
    cluster.add("w2", "service-worker")
    old = cluster.submit("commission", nodes=["w2"])["id"]
    cluster.double.wait_gate("go")
    second.add("w2", "service-worker", cluster.node("w2")["spec"]["addr"])
    second.commission("w2")
    cluster.double.open_gate("go")
    assert "cleanup" not in [stage["name"] for stage in cluster.wait(old, "failed")["stages"]]
    assert "swarm" in cluster.double.members()["w2"]["services"]

    second.wait(second.submit("verify", nodes=["m1", "m2", "m3"])["id"], "succeeded")
    assert [stage["name"] for stage in do(cluster, "drain", "w1", "failed")["stages"]] == ["drain"]
    assert any("Superseded" in conditions(cluster, name) for name in ("m1", "m2", "m3"))
    assert do(cluster, "reboot", "m3", "failed")["reason"] == "other_controller"


def test_two_restores_of_one_backup_do_not_both_pass(cluster, second):
    archive = backup(cluster)
    with empty_machine() as third:
        third.config["ansible"] = cluster.config["ansible"]
        restored_from(archive, second, cluster)
        do(restored_from(archive, third, cluster), "update", "w1")
        assert do(second, "update", "w1", "failed")["nodes"][0]["code"] == "other_controller"


def test_an_adoption_goes_above_the_term_that_the_nodes_report(cluster, second):
    gate = cluster.double.directory / "gates/m2"
    gate.write_text(json.dumps(dict(json.loads(gate.read_text().splitlines()[0]), term=9_000_000_000)) + "\n")
    found = look(second.start(), cluster.node("m1")["spec"]["addr"])
    second.wait(second.submit("adopt", adoption=found["id"])["id"], "succeeded")
    assert term(second) == 9_000_000_001
    assert do(cluster, "update", "w1", "failed")["nodes"][0]["code"] == "other_controller"


def test_a_job_whose_run_the_lease_has_ended_is_resumed(fleet):
    fleet.double.orders(site={"do": "hang", "times": 1})
    first = fleet.submit("commission", nodes=["m1"])["id"]
    wait_for(lambda: fleet.double.calls("site"), "the run")
    run_dir = fleet.state_dir / "runs" / fleet.job(first)["stages"][-2]["run"]
    fleet.stop()
    lease = fleet.state_dir / "lease"
    lease.write_text(pathlib.Path("/proc/sys/kernel/random/boot_id").read_text(encoding="ascii").strip() + " 1 1\n")
    wait_for((run_dir / "exit.json").exists, "the end of the run")
    lease.unlink()
    ended = fleet.start().wait(first, "interrupted")
    assert ended["error"] == "the run was interrupted: its controller lost the lead"
    assert fleet.wait(ended["resumed_by"], "succeeded")["continues"] == first
    assert fleet.lifecycle("m1") == "Allocated"
