"""Sheets of other programs, from the command to the nodes. tests/unit/inventory/lists/sheet_test.cpp has their many
forms.
"""

import pytest

from wanted import plan, records

DEVICES = """Name,Status,Rack,Role,IP Address,Last updated
s1,Active,R1,Server,198.51.100.21/24,2026-01-02 10:00
s2,Decommissioning,R1,Server,198.51.100.22/24,2026-01-02 10:00
fw1,Active,R1,Firewall,198.51.100.254/24,2026-01-02 10:00
Panel 3 (left),Active,R1,Patch Panel,,2026-01-02 10:00
"""


def sheet(daemon, text, name="sheet.csv"):
    (daemon.directory / name).write_text(text)
    return str(daemon.directory / name)


def said(daemon, *words, code=0):
    done = daemon.cli(*words)
    assert done.returncode == code, done
    return done.stdout + done.stderr


def test_the_servers_of_netbox_become_workers(cluster):
    options = [sheet(cluster, DEVICES), "-g", "Server=service-worker"]
    for command, code in (
        (["inventory", "import", "--dry-run"], 0),
        (["plan", "-f"], 2),
        (["apply", "--plan", "-f"], 0),
    ):
        text = said(cluster, *command, *options, code=code)
        assert 'fw1 (Firewall), "Panel 3 (left)" (Patch Panel)' in text and "s2 (Decommissioning)" in text
    options += ["--where", "Status=Active", "--column", "Rack=label:failure_domain"]
    said(cluster, "apply", "--yes", "-f", *options)
    assert {node["name"] for node in cluster.get("/v1/nodes").ok()["nodes"]} == {"m1", "m2", "m3", "w1", "s1"}
    assert cluster.lifecycle("s1") == "Allocated" and cluster.node("s1")["spec"]["labels"] == {"failure_domain": "R1"}
    sheet(cluster, DEVICES.replace("10:00", "11:00"))
    plan(cluster, "-f", *options, code=0)


def test_the_managers_in_an_export_stay_managers(cluster):
    text = said(
        cluster,
        "inventory",
        "import",
        sheet(cluster, "Name,Role,IP Address\nm1,Server,\ns1,Server,198.51.100.21/24\n"),
        "-g",
        "all=service-worker",
    )
    assert "m1: is in service and keeps its host group" in text
    assert [cluster.node(name)["spec"]["host_group"] for name in ("m1", "s1")] == ["service-master", "service-worker"]


def test_a_guess_does_not_change_a_node_in_service(cluster):
    before = records(cluster)
    for text in (
        "name,ilo ip,username,password\nw1,,Administrator,example\n",
        "name,user,port\nw1,ops,2222\n",
        "name,private ip\nw1,198.51.100.9\n",
        "name,admin_ip\nw1,198.51.100.9\n",
        "name,host\nw1,root@w1.example.com:2222\n",
        'name,ip\nw1,"198.51.100.9 198.51.100.8"\n',
        "device,ip,jump\nw1,198.51.100.9,gate.example.com\n",
        "name,ip (storage)\nw1,198.51.100.9\n",
    ):
        for command in (["inventory", "import", "--yes"], ["apply", "--yes", "-f"]):
            answer = said(cluster, *command, sheet(cluster, text))
            assert (
                "--column" in answer
                and ("keeps its" in answer or "Administrator" in text)
                and records(cluster) == before
            ), text
    said(cluster, "inventory", "import", sheet(cluster, "name,user\nw1,ops\n"), "--column", "user=user")
    assert cluster.node("w1")["spec"]["ssh"]["user"] == "ops"
    cluster.add("spare")
    said(cluster, "inventory", "import", sheet(cluster, "name,private ip\nspare,198.51.100.9\n"))
    assert cluster.node("spare")["spec"]["addr"] == "198.51.100.9"
    cluster.send("POST", "/v1/inventory/import", {"nodes": [{"name": "w1", "guessed": ["adr"]}]}).problem(
        400, "unknown_key"
    )


def test_a_sheet_removes_no_label(daemon):
    daemon.add("w1", addr="198.51.100.11", labels={"tier": "db", "failure_domain": "c1"})
    said(
        daemon, "apply", "--yes", "--records-only", "-f", sheet(daemon, "name,address,rack,tier\nw1,198.51.100.11,a,\n")
    )
    assert daemon.node("w1")["spec"]["labels"] == {"tier": "db", "failure_domain": "c1", "rack": "a"}


def test_the_node_of_a_row_that_is_left_out_is_not_pruned(daemon):
    daemon.add("gone")
    options = ["-f", sheet(daemon, DEVICES), "--where", "Status=Active", "--prune", "--records-only"]
    assert {node["name"] for node in plan(daemon, *options)["nodes"]} == {"gone", "s1"}
    for name, addr, line in (("s2.example.com", "198.51.100.99", 3), ("edge", "198.51.100.254", 4)):
        daemon.add(name, addr=addr)
        assert f"would remove {name}, whose row in line {line}" in said(daemon, "apply", "--yes", *options, code=65)
        daemon.ask("DELETE", "/v1/nodes/" + name).ok(204)


def test_options_for_a_sheet_are_refused_without_one(daemon):
    hosts = sheet(daemon, "all: {hosts: {n1: }}\n", "hosts.yml")
    for words in (
        ["inventory", "import", hosts],
        ["plan"],
        ["apply", "--to-revision", "0"],
        ["apply", "abc"],
        ["discover", "--plan", "127.0.0.1:1"],
    ):
        assert "need a CSV file" in said(daemon, *words, "--where", "Role=Server", code=64)


@pytest.mark.parametrize(
    "name, text, user",
    [
        ("hosts.ini", "[service-worker]\nops@198.51.100.51\n", "ops"),
        ("hosts.yml", "all: {hosts: {n1: {ansible_host: ops@198.51.100.51}}}\n", "ops"),
        ("hosts.yml", "all: {hosts: {ops@198.51.100.51: {ansible_user: root}}}\n", "root"),
    ],
)
def test_a_user_in_front_of_a_host_is_its_login(daemon, name, text, user):
    said(daemon, "inventory", "import", sheet(daemon, text, name))
    (node,) = daemon.get("/v1/nodes").ok()["nodes"]
    assert (node["spec"]["addr"], node["spec"]["ssh"]["user"]) == ("198.51.100.51", user)
