"""The Python that was found on a node is named in later runs, so that Ansible need not look for it on a machine that is
off.
"""

import json

import pytest

NAME = "ansible_python_interpreter"
FOUND = "/usr/bin/python3"


def named(daemon):
    """{host: the Python that the newest run names for it}"""
    inventory = json.loads((daemon.double.calls()[-1]["dir"] / "inventory.json").read_text())
    hosts = inventory["all"]["children"]["clusterctl_targets"]["hosts"]
    return {name: variables[NAME]["__ansible_unsafe"] for name, variables in hosts.items() if NAME in variables}


def verify(daemon, state="succeeded"):
    return daemon.wait(daemon.submit("verify", nodes=["m1"])["id"], state)


@pytest.fixture
def found(daemon):
    daemon.double.orders(hardware={"m1": {"python": FOUND}})
    daemon.add("m1", "service-master")
    daemon.commission("m1")
    return daemon


def test_what_was_found_is_named_after_a_restart_too(found):
    first = json.loads((found.double.calls()[0]["dir"] / "inventory.json").read_text())
    assert NAME not in json.dumps(first)
    assert named(found) == {"m1": FOUND}
    found.restart()
    verify(found)
    assert named(found) == {"m1": FOUND}


def test_the_operators_choice_wins(found):
    found.send("PATCH", "/v1/nodes/m1", {"spec": {"vars": {NAME: "/opt/python"}}}).ok()
    verify(found)
    assert named(found) == {"m1": "/opt/python"}
    found.send("PATCH", "/v1/nodes/m1", {"spec": {"vars": {NAME: None}}}).ok()
    found.stop()
    found.config["ansible"]["env"]["ANSIBLE_PYTHON_INTERPRETER"] = "/opt/python"
    found.start()
    verify(found)
    assert named(found) == {}


@pytest.mark.parametrize(
    "words",
    [
        "/bin/sh: 1: /usr/bin/python3: not found",
        "Ansible requires Python 3.9 or newer on the target. Current version: 3.6.8",
    ],
)
def test_a_python_that_cannot_be_used_is_forgotten(found, words):
    found.double.orders(verify="fail-host:m1:base:" + words)
    verify(found, "failed")
    found.double.orders()
    verify(found)
    assert named(found) == {}


def test_a_job_names_the_python_of_its_own_nodes_only(found):
    """With `-e` it would also be the Python of whatever a playbook does on the control host."""
    found.add("w1", "service-worker", addr="192.0.2.9")
    found.commission("w1", vars={NAME: "/opt/python"})
    inventory = json.loads((found.double.calls("site")[-1]["dir"] / "inventory.json").read_text())["all"]["children"]
    assert inventory["clusterctl_targets"]["hosts"]["w1"][NAME] == {"__ansible_unsafe": "/opt/python"}
    assert inventory["clusterctl_peers"]["hosts"]["m1"][NAME] == {"__ansible_unsafe": FOUND}
    assert "-e" not in found.double.calls("site")[-1]["argv"]


@pytest.mark.parametrize(
    "variables",
    [
        {NAME: "python3"},
        {NAME: "/bin/sh -c id"},
        {"etcd_through": "localhost"},
        {"docker_files": []},
        {"etcd_settings": {}},
    ],
)
def test_a_job_takes_no_variable_that_a_role_or_the_control_host_works_with(daemon, variables):
    daemon.add("m1", "service-master")
    problem = daemon.send("POST", "/v1/jobs", {"kind": "commission", "nodes": ["m1"], "vars": variables}).problem(
        400, "bad_variable"
    )
    assert next(iter(variables)) in problem["detail"] and problem["hint"]
    assert daemon.get("/v1/jobs").ok()["jobs"] == []


def test_names_of_packages_are_the_operators(daemon):
    daemon.add("m1", "service-master")
    daemon.commission("m1", vars={"etcd_packages": ["etcd"], "docker_packages": ["docker.io"], NAME: "auto"})
    assert daemon.double.variables("site")["m1"]["etcd_packages"] == ["etcd"]
