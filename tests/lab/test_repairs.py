"""One cluster of three managers and a worker is damaged by hand in one way after another, and clusterctl repairs it."""

import pytest

import shared_cluster
from real_cluster import both_say, engine_series, holders, swarm

pytestmark = pytest.mark.full

MANAGERS = ["node1", "node2", "node3"]
NODES = MANAGERS + ["node4"]
IMPATIENT = {
    "swarm_verify_wait": 1,
    "etcd_verify_wait": 1,
    "ucarp_verify_wait": 1,
}  # for a verify that is meant to fail

lab, c = shared_cluster.fixtures(managers=3, workers=1, destroys=True)


def stages(job):
    return [stage["name"] for stage in job["stages"]]


def drained(job):
    return [node for stage in job["stages"] if stage["name"] == "drain" for node in stage["nodes"]]


def stop_members(lab, nodes):
    for node in nodes:
        lab.sh(node, "systemctl stop etcd docker.socket docker")


def remove_worker(lab):
    lab.sh("node4", "docker swarm leave")
    lab.sh("node1", "docker node rm --force node4")


def move(lab, c, node):
    """Gives the node a volume, a label and another address, and returns that address."""
    lab.sh(node, "docker volume create pgdata")
    lab.sh("node1", "docker node update --label-add tier=db " + node)
    old = c.node(node)["spec"]["addr"]
    network, number = old.rsplit(".", 1)
    new = f"{network}.{int(number) + 50}"
    lab.sh(node, f"ip addr del {old}/24 dev eth0; ip addr add {new}/24 dev eth0")
    c.cli("node", "move", node, new)
    return new


def assert_kept(lab, node, address):
    assert lab.sh(node, "docker volume ls -q") == "pgdata"
    assert lab.sh(node, "docker info --format '{{.Swarm.NodeAddr}}'") == address
    assert (
        lab.sh(
            "node1",
            "docker node inspect --format '{{.Spec.Labels.tier}} {{.Status.State}} {{.Spec.Availability}}' " + node,
        )
        == "db ready active"
    )


def test_an_upgrade_to_the_installed_version_drains_nothing(lab, c):
    assert stages(c.do("service-upgrade", NODES, services=["docker"], version=engine_series(lab, "node1"))) == [
        "verify"
    ]
    assert not any(c.conditions(node) for node in NODES)


def test_a_worker_that_is_no_member_needs_no_drain(lab, c):
    remove_worker(lab)
    c.do("verify", ["node4"], state="failed")
    assert not drained(c.do("update", ["node4"]))
    remove_worker(lab)
    assert drained(c.do("update", ["node4"], drain="always")) == ["node4"]
    assert swarm(lab, "node1")["node4"] == ("Active", "worker")


def test_stopped_members_start_without_a_majority(lab, c):
    stop_members(lab, ["node2", "node3"])
    c.until(lambda: "have a leader" in lab.sh("node1", "docker node ls 2>&1", check=False), 90, "the swarm to notice")
    c.do("verify", ["node1"], state="failed", vars=IMPATIENT)
    assert "`clusterctl node update node2 node3`" in c.cli("node", "drain", "node4", code=65).stderr
    assert not drained(c.do("update", ["node2"]))
    assert [swarm(lab, "node2")[node][0] for node in ("node1", "node2")] == ["Active", "Active"]


def test_all_members_start_together(lab, c):
    stop_members(lab, MANAGERS)
    job = c.do("update", NODES)
    assert sorted(next(stage["nodes"] for stage in job["stages"] if stage["name"] == "site")) == MANAGERS
    both_say(lab, "node1", MANAGERS)
    assert len(holders(lab, MANAGERS)) == 1


def test_a_manager_and_a_worker_that_moved_keep_their_volumes_and_labels(lab, c):
    manager, worker = move(lab, c, "node3"), move(lab, c, "node4")
    assert "Drifted" in c.conditions("node1") & c.conditions("node2")
    assert drained(c.do("update", NODES)) == ["node3", "node4"]
    assert_kept(lab, "node3", manager)
    assert_kept(lab, "node4", worker)
    both_say(lab, "node1", MANAGERS)
    for node in NODES:
        assert manager + " node3" in lab.sh(node, "cat /etc/hosts") and not c.conditions(node)


def test_managers_that_a_new_cluster_left_behind_do_not_vote(lab, c):
    for node in ("node2", "node3"):
        lab.run("kill", node)
    lab.sh("node1", f"docker swarm init --force-new-cluster --advertise-addr {lab.address('node1')}")
    lab.sh("node1", "echo 'force-new-cluster: true' >>/etc/etcd/etcd.yml; systemctl restart etcd")
    c.until(
        lambda: "is healthy"
        in lab.sh("node1", "set -a; . /etc/etcd/etcdctl.env; etcdctl endpoint health 2>&1", check=False)
    )
    lab.sh("node1", "sed -i /^force-new-cluster/d /etc/etcd/etcd.yml")
    c.do("verify", ["node1"])
    services = c.rest("GET", "/v1/status")["services"]
    assert [(services[name]["members"], services[name]["reachable"]) for name in ("etcd", "swarm")] == [(1, 1), (1, 1)]
    c.do("decommission", ["node2", "node3"], force=True, powered_off=True)
    assert sorted(swarm(lab, "node1")) == ["node1", "node4"]


def test_the_only_manager_moves_if_it_keeps_its_old_address(lab, c):
    new = lab.address("node1").rsplit(".", 1)[0] + ".61"
    lab.sh("node1", f"ip addr add {new}/24 dev eth0")
    c.cli("node", "move", "node1", new)
    c.do("update", ["node1"], allow_outage=True)
    assert f"https://{new}:2380" in lab.sh("node1", "set -a; . /etc/etcd/etcdctl.env; etcdctl member list")
    assert swarm(lab, "node1") == {"node1": ("Active", "Leader"), "node4": ("Active", "worker")}
