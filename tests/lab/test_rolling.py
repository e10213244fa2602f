"""drain, activate and update on real nodes with a real swarm, in order: every test builds on the one before.

The worker runs a newer Debian than the managers, and the playbooks run with the ansible-core of that newer release.
"""

import json

import pytest

import product
from costs import Costs, run_within
from real_cluster import both_say, carries_no_manager_part, create, give_image, leader, tasks

ALL = ["node1", "node2", "node3", "node4"]


lab = product.running_lab("rolling", releases="bookworm bookworm bookworm trixie")


@pytest.fixture(scope="module", name="c")
def running_daemon(lab, tmp_path_factory):
    daemon = product.Product(lab, tmp_path_factory.mktemp("c"), ansible_playbook=lab.ansible_of("trixie"), copies=True, looks={"enabled": False})
    daemon.start()
    yield daemon
    daemon.stop()


def availability(lab, node):
    return lab.sh("node1", "docker node inspect --format '{{.Spec.Availability}}' " + node)


def test_a_commission_with_the_newer_ansible_costs_no_more_than_before(lab, c):
    c.cli("inventory", "import", lab.settings["LAB_INVENTORY"])
    c.cli("cluster", "update", "--guards", "off")
    job = run_within(Costs(runs=2, logins=1, modules=64), lab, c, "commission", ["node1", "node4"])
    versions = {event["ansible"] for event in c.events(job["id"]) if event["event"] == "start"}
    assert versions and all(version.startswith("2.19.") for version in versions), versions
    assert [lab.sh(node, ". /etc/os-release; echo $VERSION_ID") for node in ("node1", "node4")] == ["12", "13"]
    assert "[DEPRECATION WARNING]" not in c.rest("GET", f"/v1/jobs/{job['id']}/log")


def test_an_update_with_nothing_to_do_costs_no_more_than_before(lab, c):
    run_within(Costs(runs=1, logins=1, modules=44), lab, c, "update", ["node1", "node4"], allow_outage=True)


@pytest.mark.full
def test_an_update_of_one_setting_costs_no_more_than_before(lab, c):
    c.cli("global", "set", "docker_log_max_files=4")
    job = run_within(Costs(runs=8, logins=1, modules=120), lab, c, "update", ["node1", "node4"], allow_outage=True)
    assert c.changed(job["id"]) == {"node1": {"docker"}, "node4": {"docker"}}
    assert not c.conditions("node1") and not c.conditions("node4")


def test_a_drain_moves_what_runs(lab, c):
    give_image(lab, "node1", "node4")
    create(lab, "web", "--replicas 2")
    c.until(lambda: tasks(lab, "web") == ["node1", "node4"], 180, "a replica on each node")
    out = c.cli("node", "drain", "node4")
    assert "succeeded" in out.stdout
    assert availability(lab, "node4") == "drain"
    assert tasks(lab, "web") == ["node1", "node1"], "the drain has ended, so everything has moved"
    assert lab.sh("node4", "docker ps -qf is-task=true") == ""
    assert c.node("node4")["status"]["applied"]["availability"] == "drain"
    c.do("verify", ["node4"])

    c.cli("node", "activate", "node4")
    assert availability(lab, "node4") == "active"


@pytest.mark.full
def test_an_update_repairs_a_stopped_engine_that_had_a_replica(lab, c):
    create(lab, "spare", "--replicas 2")
    c.until(lambda: tasks(lab, "spare") == ["node1", "node4"], 180, "a replica on each node")
    lab.sh("node4", "systemctl stop docker.socket docker.service")
    c.until(lambda: lab.sh("node1", "docker node inspect -f '{{.Status.State}}' node4") == "down", 120, "the swarm notices")
    job = c.do("update", ["node4"], drain="always", deadline=120)
    assert ("drain", "succeeded") in [(stage["name"], stage["state"]) for stage in job["stages"]]
    assert availability(lab, "node4") == "active" and not c.conditions("node4")
    lab.sh("node1", "docker service rm spare")


@pytest.mark.full
def test_what_blocks_a_drain_is_said_and_the_node_comes_back(lab, c):
    create(lab, "pinned", "--constraint node.hostname==node4", "--stop-grace-period 30s")
    c.until(lambda: tasks(lab, "pinned") == ["node4"], 180, "the pinned task")
    assert "pinned.1 (constraint node.hostname==node4)" in c.cli("node", "drain", "node4", code=65).stderr
    first = lab.sh("node4", "docker ps -q --filter name=pinned")
    out = c.cli("node", "drain", "node4", "--accept-downtime", "--deadline", "3s", code=1)
    assert "not drained after 3 s: service pinned: task pinned.1 still runs on node4 (its stop grace period is 30 s)" in out.stdout
    assert availability(lab, "node4") == "active" and c.node("node4")["spec"]["availability"] == "active"
    c.until(lambda: first not in lab.sh("node4", "docker ps -q"), 180, "the old task stops")
    c.until(lambda: tasks(lab, "pinned") == ["node4"], 180, "it runs again where it has to")
    assert [e["state"] for e in c.job()["undo"]] == ["undone"]


@pytest.mark.full
def test_a_worker_becomes_a_manager_and_a_worker_again(lab, c):
    there = lab.sh("node4", "docker ps -q --filter name=pinned")
    assert there
    c.cli("node", "promote", "node4")
    both_say(lab, "node4", ["node1", "node4"])
    c.cli("node", "demote", "node4", "--yes")
    both_say(lab, "node1", ["node1"])
    assert carries_no_manager_part(lab, "node4")
    assert lab.sh("node4", "docker ps -q --filter name=pinned") == there, "what ran goes on"
    assert c.lifecycle("node4") == "Allocated" and not c.conditions("node4")
    lab.sh("node1", "docker service rm pinned")


def engine_starts(lab, nodes):
    return {node: lab.sh(node, "systemctl show -p ActiveEnterTimestampMonotonic --value docker") for node in nodes}


@pytest.mark.full
def test_an_update_rolls_over_a_real_cluster(lab, c):
    c.do("commission", ["node2", "node3"])
    give_image(lab, "node2", "node3")
    before, first_leader = engine_starts(lab, ALL), leader(lab, "node1")
    c.rest("PATCH", "/v1/globals", {"vars": {"docker_daemon_options": {"experimental": True}}}, status=200)
    out = c.cli("node", "update", "--yes")
    assert "succeeded" in out.stdout
    job = c.job()
    batches = [s["nodes"] for s in job["stages"] if s["name"] == "site"]
    assert sorted(batches) == [[node] for node in ALL] and batches[2:] == [[first_leader], ["node4"]]
    assert {e["state"] for e in job["undo"]} == {"undone"} and len(job["undo"]) == 4 + 3, "four drains and three handovers"
    after = engine_starts(lab, ALL)
    for node in ALL:
        assert json.loads(lab.sh(node, "cat /etc/docker/daemon.json"))["experimental"] is True
        assert before[node] != after[node], "the engine was started anew"
        assert availability(lab, node) == "active" and c.lifecycle(node) == "Allocated"
    assert len(tasks(lab, "web")) == 2
    c.do("verify", ALL)


@pytest.mark.full
def test_a_second_update_changes_nothing_and_drains_nothing(lab, c):
    before = engine_starts(lab, ALL)
    job = c.do("update", ALL)
    assert [s["name"] for s in job["stages"]] == ["check"] and all(n["up_to_date"] for n in job["nodes"]), job["nodes"]
    job = c.do("update", ALL, always=True)
    assert c.changed(job["id"]) == {} and engine_starts(lab, ALL) == before
    assert not job["undo"]


def unit_starts(lab, node):
    """Since when each of these runs; etcd's own unit may carry another name than its package."""
    out = lab.sh(node, "systemctl show -p Id,ActiveEnterTimestampMonotonic docker 'etcd*' 'clusterctl-ucarp*' 'ucarp*'")
    return {block.split("Id=")[1].split()[0]: block.split("Monotonic=")[1].split()[0] for block in out.split("\n\n") if "Id=" in block}


@pytest.mark.full
def test_one_service_alone(lab, c):
    """What another service is converged with, and when it was started, stays."""
    before = {node: unit_starts(lab, node) for node in ("node1", "node2", "node3")}
    assert all(any("etcd" in unit for unit in units) for units in before.values()), before
    c.rest("PATCH", "/v1/globals", {"vars": {"etcd_log_level": "debug", "docker_daemon_options": {"experimental": False}}}, status=200)
    out = c.cli("node", "update", "--service", "etcd", "--yes")
    assert "succeeded" in out.stdout and "drain" not in [s["name"] for s in c.job()["stages"]]
    for node, units in before.items():
        after = unit_starts(lab, node)
        assert [unit for unit in units if units[unit] != after[unit]] == [unit for unit in units if "etcd" in unit], (units, after)
        assert "debug" in lab.sh(node, "grep log-level /etc/etcd/etcd.yml")
        assert json.loads(lab.sh(node, "cat /etc/docker/daemon.json"))["experimental"] is True
        assert [d["type"] for d in c.node(node)["status"]["conditions"]] == ["Drifted"]
    c.rest("PATCH", "/v1/globals", {"vars": {"docker_daemon_options": {"experimental": True}}}, status=200)
    assert not any(c.node(node)["status"]["conditions"] for node in ALL)


@pytest.mark.full
def test_a_power_cut_of_the_controller_in_an_update(lab, c):
    job = c.submit("update", ["node4"], vars={"docker_daemon_options": {"experimental": False}})
    c.until(lambda: any(s["name"] == "site" and s["state"] == "running" for s in c.job(job)["stages"]), 300, "the site stage")
    assert availability(lab, "node4") == "drain"
    c.power_cut()
    c.start()
    ended = c.wait(job)
    assert ended["state"] == "interrupted" and [e["state"] for e in ended["undo"]] == ["undone"]
    assert availability(lab, "node4") == "active"
    c.do("update", ["node4"])
    assert c.lifecycle("node4") == "Allocated" and not c.conditions("node4")
