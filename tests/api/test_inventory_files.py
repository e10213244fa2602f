"""Inventories as operators keep them: folders of several formats, and examples that are nobody's nodes."""

import os
import subprocess

import pytest

from harness import TOP
from wanted import hosts, plan, write

MANAGERS = {"service-master": {"hosts": {"m1": {"ansible_host": "198.51.100.1"}}}}
WORKER = "[service-worker]\nw1 ansible_host=198.51.100.2\n"


def folder_with(daemon, name, text):
    """inventory/managers.yml, and one more file beside it."""
    write(daemon, MANAGERS, "fleet/inventory/managers.yml")
    other = daemon.directory / "fleet" / "inventory" / name
    other.parent.mkdir(exist_ok=True)
    other.write_text(text)
    return str(daemon.directory / "fleet")


def names(daemon):
    return [node["name"] for node in daemon.get("/v1/nodes").ok()["nodes"]]


# ---- several formats in one folder ---------------------------------------------------------------


@pytest.mark.parametrize(
    "name",
    [
        pytest.param(name, marks=pytest.mark.full)
        for name in ("workers", "workers.ini", "more/workers.ini", "more/workers.yml")
    ],
)
def test_every_file_of_a_folder_counts(daemon, name):
    text = WORKER if not name.endswith(".yml") else "service-worker: {hosts: {w1: {ansible_host: 198.51.100.2}}}\n"
    folder = folder_with(daemon, name, text)
    done = daemon.cli("apply", "-f", folder, "--yes", timeout=120)
    assert done.returncode == 0 and "read by ansible-inventory" in done.stderr, done.stderr
    assert names(daemon) == ["m1", "w1"] and daemon.lifecycle("w1") == "Allocated"
    done = daemon.cli("apply", "-f", folder, "--prune", "--yes")
    assert done.returncode == 0 and "nothing to do" in done.stdout, done.stdout + done.stderr
    assert daemon.lifecycle("w1") == "Allocated"


@pytest.mark.parametrize(
    "name, text, reader",
    [
        ("workers", WORKER, "own"),
        pytest.param(
            "workers", "[service-worker:kids]\nw1\n", "auto", marks=pytest.mark.full
        ),  # Ansible cannot read it either
        ("workers.yml", "# emptied by accident\n", "auto"),
        pytest.param("workers.ini", "; emptied by accident\n", "ansible", marks=pytest.mark.full),
    ],
)
def test_nothing_is_pruned_while_a_file_was_not_read(daemon, name, text, reader):
    daemon.add("m1", "service-master", "198.51.100.1")
    daemon.add("w1", "service-worker", "198.51.100.2")
    folder = folder_with(daemon, name, text)
    refused = daemon.cli("apply", "-f", folder, "--prune", "--yes", "--reader", reader)
    assert refused.returncode == 65 and name + " was not read" in refused.stderr, refused.stderr
    assert daemon.cli("plan", "-f", folder, "--prune", "--reader", reader).returncode == 3
    seen = daemon.cli("plan", "-f", folder, "--records-only", "--reader", reader)
    assert seen.returncode == 0 and name + " is left out" in seen.stderr and "left alone" in seen.stdout, seen.stderr
    assert names(daemon) == ["m1", "w1"]


@pytest.mark.parametrize("name", ["workers.txt", "workers.cfg"])
def test_a_list_with_an_ending_that_ansible_passes_over_stops_pruning(daemon, name):
    refused = daemon.cli("apply", "-f", folder_with(daemon, name, WORKER), "--prune", "--yes")
    assert refused.returncode == 65 and name + " was not read" in refused.stderr, refused.stderr


@pytest.mark.full
def test_an_import_reads_what_a_plan_reads(daemon):
    done = daemon.cli("inventory", "import", folder_with(daemon, "workers", WORKER))
    assert done.returncode == 0, done.stderr
    assert names(daemon) == ["m1", "w1"]
    assert plan(daemon, "-f", str(daemon.directory / "fleet"), "--records-only", code=0)["nodes"] == []


# ---- the examples of the repository --------------------------------------------------------------


def test_the_examples_leave_a_live_cluster_alone(daemon):
    masters = {"node%d" % i: {"ansible_host": "198.51.100.%d" % i} for i in (1, 2, 3)}
    demo = hosts(service_master=masters, service_worker={"node4": {"ansible_host": "198.51.100.4"}})
    demo["all"]["vars"] = {"service_vip": "198.51.100.100"}
    assert daemon.cli("apply", "-f", write(daemon, demo), "--yes", timeout=120).returncode == 0
    before = daemon.get("/v1/nodes").body + daemon.get("/v1/globals").body
    for arguments in (
        ["plan", "-f", str(TOP)],
        ["apply", "-f", str(TOP), "--prune", "--yes"],
        ["inventory", "import", str(TOP)],
    ):
        done = daemon.cli(*arguments)
        assert done.returncode == (3 if arguments[0] == "plan" else 65) and "has no hosts" in done.stderr, (
            done.stdout + done.stderr
        )
    assert daemon.get("/v1/nodes").body + daemon.get("/v1/globals").body == before


# ---- another address of a node in service --------------------------------------------------------


def test_another_address_of_a_node_in_service_has_to_be_confirmed(daemon):
    def document(address):
        return write(
            daemon,
            hosts(
                service_master={"m1": {"ansible_host": "198.51.100.1"}},
                service_worker={"w1": {"ansible_host": address}},
            ),
        )

    assert daemon.cli("apply", "-f", document("198.51.100.2"), "--yes", timeout=120).returncode == 0
    moved = document("192.0.2.14")
    seen = plan(daemon, "-f", moved)
    assert [(w["code"], w["node"]) for w in seen["warnings"]] == [("address_changed", "w1")]
    assert "198.51.100.2" in seen["warnings"][0]["message"] and "192.0.2.14" in seen["warnings"][0]["message"]

    refused = daemon.cli("inventory", "import", moved)
    assert refused.returncode == 64 and "w1 is in service at 198.51.100.2" in refused.stderr, refused.stderr
    assert daemon.cli("apply", "-f", moved).returncode == 64, "there is nobody to ask"
    assert daemon.node("w1")["spec"]["addr"] == "198.51.100.2"
    assert daemon.cli("inventory", "import", moved, "--yes").returncode == 0
    assert daemon.node("w1")["spec"]["addr"] == "192.0.2.14"


# ---- hosts that are named by their addresses -----------------------------------------------------


def test_an_address_is_no_host_name_and_a_rename_is_said(daemon):
    daemon.double.orders(hardware={"192.0.2.31": {"host_name": "rack3-7"}, "w9": {"host_name": "debian"}})
    path = write(
        daemon, hosts(service_master={"192.0.2.31": None}, service_worker={"w9": {"ansible_host": "192.0.2.32"}})
    )
    done = daemon.cli("apply", "-f", path, "--yes", timeout=120)
    assert done.returncode == 0 and "192.0.2.31 is named by address" in done.stderr, done.stderr
    job = daemon.get("/v1/jobs?kind=commission").ok()["jobs"][0]
    assert [(w["code"], w["node"]) for w in job["warnings"]] == [("renamed", "w9")], "it was not known before the check"
    assert "is called debian and gets the host name w9" in done.stderr
    again = {"kind": "update", "nodes": ["w9", "192.0.2.31"], "allow_outage": True, "dry_run": True}
    assert [
        w["node"] for w in daemon.send("POST", "/v1/jobs", again).ok()["plan"]["warnings"] if w["code"] == "renamed"
    ] == ["w9"]
    again["vars"] = {"base_set_host_name": False}
    assert not [w for w in daemon.send("POST", "/v1/jobs", again).ok()["plan"]["warnings"] if w["code"] == "renamed"]
    assert daemon.get("/v1/nodes/192").status == 404, "an address has no short form"
    for name in ("localhost.localdomain", "127.0.0.1"):
        daemon.send("POST", "/v1/nodes", {"name": name, "spec": {"addr": "192.0.2.9"}}).problem(400, "reserved_name")


# ---- texts that look like templates --------------------------------------------------------------


@pytest.mark.full
@pytest.mark.parametrize("output", ["yaml", "json"])
def test_ansible_evaluates_nothing_of_an_export(daemon, output):
    text = "{{ 6 * 7 }}"
    daemon.add("m1", "service-master", vars={"of_node": text})
    daemon.send("PATCH", "/v1/globals", {"vars": {"of_all": [text]}}).ok()
    exported = daemon.directory / ("exported." + output)
    exported.write_text(daemon.cli("inventory", "export", "-o", output).stdout)
    for variable in ("of_node", "of_all"):
        seen = subprocess.run(
            ["ansible", "m1", "-i", str(exported), "-m", "ansible.builtin.debug", "-a", "var=" + variable],
            check=True,
            capture_output=True,
            text=True,
            cwd=daemon.directory,
            env={"PATH": os.environ["PATH"], "LC_ALL": "C.UTF-8", "HOME": str(daemon.directory)},
        )
        assert text in seen.stdout and "42" not in seen.stdout, seen.stdout
    for reader in ("own", "ansible"):
        assert daemon.cli("plan", "-f", str(exported), "--records-only", "--reader", reader).returncode == 0, reader
