"""One cluster's life on nodes of each Debian release that the product supports, and on nodes of both.

Each cluster is used by the tests in order: every test builds on the one before.
"""

import json

import pytest

import product
from real_cluster import both_say, carries_no_manager_part, holders, swarm

pytestmark = pytest.mark.full

MANAGERS = ["node1", "node2", "node3"]
ALL = MANAGERS + ["node4"]


# Releases that the nodes take in turn, and the one whose ansible-core runs the playbooks (None: the machine's own).
# A Debian 13 etcd joins members of Debian 12, not the other way round, so the first manager of a mixed cluster has
# Debian 12.
@pytest.fixture(
    scope="module",
    name="lab",
    params=[("bookworm", "trixie"), ("trixie", "trixie"), ("bookworm trixie", None)],
    ids=["debian12", "debian13", "mixed"],
)
def nodes_of_releases(request, tmp_path_factory):
    releases, controller = request.param
    lab = product.Lab("releases-" + releases.replace(" ", "-"), tmp_path_factory.mktemp("lab"), releases)
    lab.run("down", check=False)
    lab.up(4)
    lab.controller = controller
    yield lab
    lab.run("down")


@pytest.fixture(scope="module", name="c")
def running_daemon(lab, tmp_path_factory):
    program = lab.ansible_of(lab.controller) if lab.controller else "ansible-playbook"
    daemon = product.Product(lab, tmp_path_factory.mktemp("c"), ansible_playbook=program)
    daemon.start()
    daemon.cli("inventory", "import", lab.settings["LAB_INVENTORY"])
    yield daemon
    daemon.stop()


def all_is_well(lab, c, managers, workers):
    both_say(lab, managers[0], managers)
    assert {name: state for name, (state, _) in swarm(lab, managers[0]).items()} == dict.fromkeys(
        managers + workers, "Active"
    )
    assert len(holders(lab, managers)) == 1
    for node in managers + workers:
        assert c.lifecycle(node) == "Allocated" and c.conditions(node) == set()
    c.do("verify", managers + workers)


def test_commission_goes_on_when_the_daemon_is_killed(lab, c):
    job = c.submit("commission", ALL)
    c.until(lambda: "TASK [docker" in c.rest("GET", f"/v1/jobs/{job}/log"), 900, "the docker role")
    c.kill()
    c.start()
    ended = c.wait(job, 1800)
    assert ended["state"] == "succeeded", c.explain(ended)
    runs = [event["run"] for event in c.events(job) if event["event"] == "start"]
    assert len(runs) == len(set(runs)), "no run was started twice"
    all_is_well(lab, c, MANAGERS, ["node4"])


def test_a_second_converge_changes_nothing(c):
    job = c.do("update", ALL)
    assert all(n["up_to_date"] for n in job["nodes"]), job["nodes"]
    job = c.do("update", ALL, always=True)
    assert c.changed(job["id"]) == {} and not job["undo"]


def test_maintenance_of_a_manager(lab, c):
    c.cli("node", "maintenance", "enter", "node2")
    assert c.lifecycle("node2") == "Maintenance" and swarm(lab, "node1")["node2"][0] == "Drain"
    c.cli("node", "maintenance", "exit", "node2")
    all_is_well(lab, c, MANAGERS, ["node4"])


def test_promote_and_demote(lab, c):
    c.cli("node", "promote", "node4")
    all_is_well(lab, c, ALL, [])
    c.cli("node", "demote", "node4", "--yes")
    assert carries_no_manager_part(lab, "node4")
    all_is_well(lab, c, MANAGERS, ["node4"])


def test_an_update_of_docker_alone(lab, c):
    etcd_since = lab.sh("node1", "systemctl show -p ActiveEnterTimestampMonotonic --value etcd")
    c.rest("PATCH", "/v1/globals", {"vars": {"docker_daemon_options": {"debug": True}}}, status=200)
    c.cli("node", "update", "--service", "docker", "--yes")
    for node in ALL:
        assert json.loads(lab.sh(node, "cat /etc/docker/daemon.json"))["debug"] is True
    assert lab.sh("node1", "systemctl show -p ActiveEnterTimestampMonotonic --value etcd") == etcd_since != ""
    all_is_well(lab, c, MANAGERS, ["node4"])


def test_a_cancelled_run_leaves_no_process(lab, c):
    job = c.submit("update", ["node4"], vars={"docker_daemon_options": {"debug": False}})
    site = c.until(
        lambda: next(
            (s for s in c.job(job)["stages"] if s["name"] == "site" and s["state"] == "running" and s["run"]), None
        ),
        300,
        "the site stage",
    )
    c.until(lambda: product.processes_with(site["run"]), 60, "ansible-playbook")
    c.rest("POST", f"/v1/jobs/{job}/cancel", {"now": True}, status=202)
    ended = c.wait(job)
    assert ended["state"] == "cancelled", c.explain(ended)
    assert product.processes_with(site["run"]) == []
    c.do("update", ["node4"])
    all_is_well(lab, c, MANAGERS, ["node4"])


def test_a_manager_leaves_and_comes_back(lab, c):
    c.do("decommission", ["node3"])
    assert product.leftovers(lab, "node3") == {}
    both_say(lab, "node1", ["node1", "node2"])
    c.do("commission", ["node3"])
    all_is_well(lab, c, MANAGERS, ["node4"])
