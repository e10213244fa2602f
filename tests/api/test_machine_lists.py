"""CSV files and launchpad.yaml, from the command to the nodes. tests/unit/inventory/lists/machine_list_test.cpp has
their many forms.
"""

import subprocess

from harness import BINARY
from wanted import plan, records

SHEET = "serial,name,mac,address,rack,group\nAB12,a1,00:25:B5:00:00:1A,198.51.100.1,R7,service-master\nAB13,a2,,198.51.100.2,R7,worker\n"
LAUNCHPAD = """apiVersion: launchpad.mirantis.com/mke/v1.4
kind: mke
spec:
  hosts:
  - {role: manager, ssh: {address: 198.51.100.1, user: ops, keyPath: key}}
  - {role: worker, ssh: {address: 198.51.100.3}}
  - {role: worker, ssh: {address: 198.51.100.4}}
  mke: {adminPassword: s3cret}
"""


def saved(daemon, text):
    (daemon.directory / "list").write_text(text)
    return str(daemon.directory / "list")


def imported(daemon, text, code=0):
    done = subprocess.run(
        [str(BINARY), "inventory", "import", "-"],
        input=text,
        capture_output=True,
        text=True,
        check=False,
        env=dict(daemon.environment(), CLUSTERCTL_SERVER="unix:%s" % daemon.socket),
    )
    assert done.returncode == code, done
    return done.stdout + done.stderr


def report(daemon, **machine):
    daemon.send("POST", "/v1/monitor/event", {"name": "discovered", "nodes": [machine]}).ok()


def test_serial_and_mac_identify_the_machine_of_a_row(daemon):
    assert "a1: created\na2: created\n" in imported(daemon, SHEET)
    a1 = daemon.node("a1")
    assert (a1["status"]["identity"]["serial"], a1["status"]["identity"]["macs"], a1["spec"]["labels"]) == (
        "AB12",
        ["00:25:b5:00:00:1a"],
        {"rack": "R7"},
    )
    assert "0 created, 0 updated, 2 unchanged" in imported(daemon, SHEET)
    assert "a2: updated (identity)" in imported(
        daemon, SHEET.replace("AB13", "AB14")
    ), "a typo can be corrected before the machine is seen"

    said = imported(daemon, "hostname;mac;rack\nother;0025b500001a;R8\n")
    assert (
        "a1: updated (labels)" in said
        and "clusterctl node rename a1 other" in said
        and daemon.node("a1")["spec"]["addr"] == "198.51.100.1"
    )
    assert "a2: updated (labels)" in imported(daemon, "serial,rack\nab14,R9\n")
    before = records(daemon)
    assert "of node a1" in imported(daemon, "name,serial\na2,AB12\n", 65)
    assert (
        "no node is known as the machine ZZ1" in imported(daemon, "serial,rack\nZZ1,R9\n", 65)
        and records(daemon) == before
    )

    report(daemon, name="localhost-7", addr="198.51.100.77", serial="AB12", macs=["00:25:b5:00:00:1a"])
    assert daemon.node("a1")["spec"]["addr"] == "198.51.100.77" and len(daemon.get("/v1/nodes").ok()["nodes"]) == 2
    blades = "".join("b%d,198.51.100.%d,BOX1,02:00:00:00:00:0%d\n" % (i, 10 + i, i) for i in (1, 2, 3))
    assert "3 created" in imported(daemon, "name,ip,serial,mac\n" + blades) and "3 unchanged" in imported(
        daemon, "name,ip,serial,mac\n" + blades
    )


def test_a_check_compares_the_machine_with_its_row(daemon):
    daemon.add("a1", "service-worker", addr="198.51.100.1")
    daemon.wait(daemon.submit("check", nodes=["a1"])["id"], "succeeded")
    serial = daemon.node("a1")["status"]["hardware"]["serial"]
    assert 'but is listed with "AB12"' in imported(daemon, SHEET, 65)
    for listed, conditions in ((serial, []), ("AB12", ["HardwareReplaced"])):
        daemon.ask("DELETE", "/v1/nodes/a1").ok(204)
        imported(daemon, "name,ip,serial\na1,198.51.100.1,%s\n" % listed)
        daemon.wait(daemon.submit("check", nodes=["a1"])["id"])
        assert [c["type"] for c in daemon.node("a1")["status"]["conditions"]] == conditions


def test_a_plan_of_a_list_keeps_variables_and_survives_a_restart(daemon):
    daemon.add("a2", addr="198.51.100.2", vars={"mtu": 9000, "my_token": "x"})
    variables = daemon.node("a2")["spec"]["vars"]
    made = plan(daemon, "-f", saved(daemon, SHEET), "--records-only")
    assert [change["field"] for change in made["nodes"][1]["fields"]] == [
        "host_group",
        "identity.serial",
        "labels.rack",
    ]
    assert daemon.restart().cli("apply", made["id"]).returncode == 0
    assert (
        daemon.node("a2")["spec"]["vars"] == variables and daemon.node("a1")["status"]["identity"]["serial"] == "AB12"
    )
    plan(daemon, "-f", saved(daemon, SHEET), "--records-only", code=0)


def test_the_hosts_of_launchpad_are_matched_by_address_or_get_free_names(daemon):
    daemon.add("boss", addr="198.51.100.1")
    daemon.add("worker1.example.com", addr="198.51.100.2")
    said = imported(daemon, LAUNCHPAD)
    assert (
        said.startswith("boss: updated (host_group, ssh)\nworker2: created\nworker3: created\n")
        and said.count("note:") == 1
        and "s3cret" not in said
    )
    assert "3 unchanged" in imported(daemon, LAUNCHPAD)
    assert plan(daemon, "-f", saved(daemon, LAUNCHPAD), "--records-only", code=0)["missing"] == ["worker1.example.com"]
