"""The script inventory/clusterctl, installed as in the package and read by the real Ansible."""

import json
import os
import shutil
import subprocess

from callers import holder
from harness import BINARY, TOP

LABELS = {"rack": "r-7", "gpu": "", "note": "{{ 6 * 7 }}"}


def ansible(daemon, program, *words, token=None):
    script = daemon.directory / "share/inventory/clusterctl"
    script.parent.mkdir(parents=True, exist_ok=True)
    shutil.copy(TOP / "inventory/clusterctl", script)
    env = {
        "PATH": f"{BINARY.parent}:{os.environ['PATH']}",
        "HOME": str(daemon.directory),
        "LC_ALL": "C.UTF-8",
        "CLUSTERCTL_SERVER": f"unix:{daemon.socket}",
        "ANSIBLE_INVENTORY_UNPARSED_FAILED": "true",
    }
    if token:
        file = daemon.directory / "reader.token"
        file.touch(mode=0o600)
        file.write_text(token)
        env.update(CLUSTERCTL_SERVER=f"http://127.0.0.1:{daemon.port}", CLUSTERCTL_TOKEN_FILE=str(file))
    done = subprocess.run(
        [program, "-i", script, *words],
        env={**daemon.environment(), **env},
        cwd=daemon.directory,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=120,
        check=False,
    )
    assert done.returncode == 0, done
    return done.stdout


def test_ansible_gets_groups_by_label_and_state(workers):
    for name in ("w1", "w2"):
        workers.send("PATCH", "/v1/nodes/" + name, {"spec": {"labels": LABELS}}).ok()
    assert workers.cli("node", "maintenance", "enter", "w2", "--yes").returncode == 0
    listed = json.loads(ansible(workers, "ansible-inventory", "--list"))
    members = {group: sorted(body.get("hosts", [])) for group, body in listed.items()}
    assert members["label_rack_r_7"] == members["label_gpu"] == ["w1", "w2"] and members["state_maintenance"] == ["w2"]
    assert members["state_allocated"] == members["availability_active"] == ["m1", "m2", "m3", "w1", "w3", "w4"]
    assert members["manager"] == members["service-master"] == ["m1", "m2", "m3"]
    w2 = listed["_meta"]["hostvars"]["w2"]
    assert (w2["clusterctl_state"], w2["clusterctl_availability"], w2["clusterctl_labels"]["rack"]) == (
        "Maintenance",
        "drain",
        "r-7",
    )
    assert len(members["clusterctl_targets"]) == 7 and "service_vip" in w2
    # The module debug contacts no host.
    shown = ansible(
        workers,
        "ansible",
        "label_rack_r_7:!state_maintenance",
        "-m",
        "debug",
        "-a",
        "msg={{clusterctl_labels.note}}",
        token=holder(workers, "eve", "viewer").token,
    )
    assert "w1 | SUCCESS" in shown and "w2" not in shown and LABELS["note"] in shown


def test_a_node_whose_update_was_broken_off_is_spared_by_its_group_and_not_drained_by_its_variable(workers):
    workers.double.orders(site="gate:go:docker")
    job = workers.submit("update", nodes=["w1"], vars={"docker_version": "24"})
    workers.double.wait_gate("go")
    workers.power_cut()
    workers.start().wait(job["id"], "interrupted")
    listed = workers.get("/v1/inventory").ok()
    assert listed["state_maintenance"]["hosts"] == listed["availability_drain"]["hosts"] == ["w1"]
    assert listed["_meta"]["hostvars"]["w1"]["clusterctl_availability"] == "active"


def test_readers_get_the_groups_but_no_variables(cluster):
    cluster.send("PATCH", "/v1/globals", {"vars": {"dsn": "plain-value", "db_password": "secret-value"}}).ok()
    whole = cluster.get("/v1/inventory")
    assert "plain-value" in whole.body and "secret-value" not in whole.body
    for role in ("viewer", "operator"):
        answer = holder(cluster, role, role).get("/v1/inventory")
        assert set(whole.json) - set(answer.ok()) == {"all", "clusterctl_targets"}
        assert all(
            name.startswith(("ansible_", "clusterctl_"))
            for host in answer.json["_meta"]["hostvars"].values()
            for name in host
        )
        assert "-value" not in answer.body and "(hidden)" not in answer.body
