"""Machines that have been in use lose nothing: not by a commission that fails at any step, and not by a decommission at
any level.
"""

import re

import pytest
import yaml

import lived
import product
import repetitions

pytestmark = pytest.mark.full

lab = product.running_lab("lived", nodes=2)

# node1 founds the cluster and runs a container. node2 has only stopped containers, so its engine gets the role's
# settings.
NODES = ["node1", "node2"]
CHANGING_DOORS = [
    ("base", "packages"),
    ("base", "main"),
    ("docker", "main"),
    ("etcd", "found"),
    ("ucarp", "found"),
    ("swarm", "found"),
    ("swarm", "verify"),
]
WITHOUT_MODULE = ("ansible.builtin.set_fact", "ansible.builtin.meta", "ansible.builtin.include_role")


def door_text(role, door, top=product.ROOT):
    return (top / "roles" / role / "tasks" / (door + ".yml")).read_text()


def steps_of(role, door):
    tasks = yaml.safe_load(door_text(role, door))
    return [task["name"] for task in tasks if not set(task) & set(WITHOUT_MODULE)][: 1 if door == "verify" else None]


# The seed chooses one step of each door.
STEPS = [
    "%s/%s: %s" % (role, door, name)
    for role, door in CHANGING_DOORS
    for name in repetitions.choose(1, steps_of(role, door))
]


def playbooks_that_can_fail(directory):
    """Returns a copy of the playbooks in which the variable `fail_after` makes the commission fail after the step that
    it names.
    """
    playbooks = product.playbooks_with(directory)
    for role, door in CHANGING_DOORS:
        tasks = []
        for task in yaml.safe_load(door_text(role, door)):
            step = "%s/%s: %s" % (role, door, task["name"])
            failure = {
                "name": "Fail on request",
                "ansible.builtin.fail": {"msg": "failed on request"},
                "when": "fail_after | default('') == %r" % step,
            }
            tasks += [task, failure] if step in STEPS else [task]
        (directory / "roles" / role / "tasks" / (door + ".yml")).write_text(
            yaml.safe_dump(tasks, sort_keys=False, width=1000)
        )
    return playbooks


@pytest.fixture(scope="module")
def manifests(lab):
    for node in NODES:
        lived.live_on(lab, node, running=node == "node1")
    return {node: lived.manifest(lab, node) for node in NODES}


@pytest.fixture(scope="module")
def c(lab, manifests, tmp_path_factory):
    controller = product.Product(
        lab, tmp_path_factory.mktemp("c"), playbooks_that_can_fail(tmp_path_factory.mktemp("ansible"))
    )
    controller.start()
    controller.cli("node", "add", "node1", "--addr", lab.address("node1"), "--host-group", "service-master")
    controller.cli("node", "add", "node2", "--addr", lab.address("node2"), "--host-group", "service-worker")
    controller.cli("global", "set", "service_vip=" + lab.vip)
    yield controller
    controller.stop()


def assert_nothing_is_lost(lab, manifests):
    assert {node: lived.missing(lab, node, manifests[node]) for node in NODES} == {node: [] for node in NODES}


def test_the_check_refuses_them_and_names_what_they_hold(lab, c, manifests):
    job = c.do("commission", NODES, state="failed")
    assert job["reason"] == "check_failed"
    found = " ".join(
        problem["message"] + " " + problem["hint"] for problem in job["problems"] if problem["node"] == "node1"
    )
    for word in ("db, report", "pgdata", "notes.txt", "backups", "--keep-existing", "--wipe"):
        assert word in found
    assert {node: lived.manifest(lab, node) for node in NODES} == manifests
    assert lab.sh("node1", "ls -d /var/lib/clusterctl-node", check=False) == ""


@pytest.mark.parametrize("step", STEPS, ids=lambda step: re.sub(r"\W+", "-", step))
def test_a_commission_that_fails_after_a_step_loses_nothing(lab, c, manifests, step):
    job = c.do("commission", NODES, state="failed", keep_existing=True, vars={"fail_after": step})
    assert "failed on request" in job["nodes"][0]["message"] and job["nodes"][0]["cleanup"] == "cleaned", c.explain(job)
    assert_nothing_is_lost(lab, manifests)
    assert not set(product.leftovers(lab, "node1")) & {"swarm data", "address"}


@pytest.mark.parametrize("level", ["membership", "state", "packages", "images"])
def test_a_decommission_loses_nothing(lab, c, manifests, level):
    started = lab.sh("node1", "docker inspect -f '{{.State.StartedAt}}' db")
    c.do("commission", NODES, keep_existing=True)
    assert lab.sh("node1", "docker inspect -f '{{.State.StartedAt}}' db") == started
    settings = yaml.safe_load(lab.sh("node2", "cat /etc/docker/daemon.json"))
    assert settings.items() >= yaml.safe_load(lived.SETTINGS).items() and "data-root" in settings
    lab.sh(
        "node2",
        "docker volume create made-at-%s; docker tag box:1 box:2; echo | docker import - later:%s || true"
        % (level, level),
    )
    c.do("decommission", ["node2"], level=level, force=True)
    c.do("decommission", ["node1"], level=level, force=True)
    assert_nothing_is_lost(lab, manifests)
    assert ("made-at-" + level in lab.sh("node2", "docker volume ls -q")) == (level == "membership")
