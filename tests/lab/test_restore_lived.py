"""A swarm that was made by hand and has lived is restored on one of its old managers. Each test builds on the one
before.

node1 and node2 are the managers, and node3 is a worker. Each has a volume named data with its own name in it, and a
service that is pinned to it.
"""

import json
import re

import pytest

import lived
import product
from pinned_services import owners_spec
from real_cluster import give_image, swarm

pytestmark = pytest.mark.full

MANAGERS, NODES = ["node1", "node2"], ["node1", "node2", "node3"]
SERVICE = (
    "docker service create --detach --no-resolve-image --endpoint-mode dnsrr --stop-grace-period 1s --restart-delay 0s "
    "--mount source=data,target=/data --name db-{0} --constraint node.labels.disk=={0} box:1 "
    "/busybox sh -c 'echo db-{0} >>/data/users; exec /busybox sleep 100000'"
)
LOOSE = (
    "docker service create --detach --no-resolve-image --endpoint-mode dnsrr --stop-grace-period 1s --mount"
    " source=loose,target=/data --name loose --constraint node.role==manager --replicas 2 --replicas-max-per-node 1"
    " box:1 /busybox sleep 100000"
)

lab = product.running_lab("restorelived", nodes=3, releases="trixie")
controller = product.running_controller(imported=False)


def saved_and_other_manager(c):
    (backup,) = json.loads(c.cli("cluster", "backups", "-o", "json").stdout)
    return sorted(MANAGERS, key=lambda node: node != backup["services"]["swarm"]["node"])


def labels(lab, on):
    """Leaves out the labels of pins, which stand where the data is."""
    rows = lab.sh(on, "docker node inspect -f '{{.Description.Hostname}} {{.Spec.Labels}}' $(docker node ls -q)")
    return sorted(re.sub(r"clusterctl\.pin\.[\w-]+:true ?", "", rows).splitlines())


def left_data(job):
    (said,) = (warning["message"] for warning in job["warnings"] if warning["code"] == "data_stays")
    return said.partition(": ")[2]


def assert_own_data(lab, c, on, nodes):
    """Each of these nodes has its own labels and runs its own service, and no other service has ever used its
    volume.
    """
    assert labels(lab, on) == [
        f"{node} map[disk:{node}{' hand:set' if node in MANAGERS else ''}]" for node in sorted(nodes)
    ]
    print(
        lab.sh(
            on,
            "docker service ps --no-trunc $(docker service ls -q); docker config inspect clusterctl-volumes",
            check=False,
        )
    )
    for node in nodes:
        c.until(lambda node=node: lab.sh(node, f"docker ps -q -f name=db-{node}"), 120, f"the service of {node} runs")
        assert set(lab.sh(node, "cat /var/lib/docker/volumes/data/_data/users").split()) == {node, "db-" + node}


def test_a_swarm_is_made_by_hand_adopted_and_saved(lab, c):
    for node in NODES:
        lab.sh(node, lived.ENGINE + f"docker volume create data; echo {node} >/var/lib/docker/volumes/data/_data/users")
    give_image(lab, *NODES)
    lab.sh("node1", "docker swarm init --advertise-addr " + lab.address("node1"))
    for node, role in (("node2", "manager"), ("node3", "worker")):
        lab.sh(
            node,
            (
                "docker swarm join --token"
                f" {lab.sh('node1', 'docker swarm join-token -q ' + role)} {lab.address('node1')}:2377"
            ),
        )
    for node in NODES:
        lab.sh("node1", f"docker node update --label-add disk={node} {node}; " + SERVICE.format(node))
    c.cli("cluster", "adopt", lab.address("node1"), "--yes")
    lab.sh("node1", "docker node update --label-add hand=set node1; docker node update --label-add hand=set node2")
    assert_own_data(lab, c, "node1", NODES)
    lab.sh("node1", LOOSE)
    c.until(
        lambda: all(lab.sh(node, "docker ps -q -f name=loose") for node in MANAGERS),
        120,
        "each manager has a task that is not pinned",
    )
    c.cli("cluster", "backup")


def test_the_worker_joins_anew_after_the_backup(lab, c):
    lab.sh("node3", "docker swarm leave")
    c.until(lambda: swarm(lab, "node1")["node3"][0] == "Down", 60, "the worker is down")
    c.do("update", ["node3"], force=True)
    assert_own_data(lab, c, "node1", NODES)


def test_a_restore_on_the_other_manager_gives_each_machine_its_own_labels(lab, c):
    saved, other = saved_and_other_manager(c)
    for node in MANAGERS:
        lab.run("kill", node)
    c.cli("manager", "ls", "--refresh", code=None)
    c.do("decommission", MANAGERS, force=True, powered_off=True)
    lab.run("start", other)
    job = c.do("restore", [other], from_backup="latest", powered_off=True, keep_existing=True)
    assert_own_data(lab, c, other, [other, "node3"])
    (said,) = (warning["message"] for warning in job["warnings"] if warning["code"] == "labels_wait")
    assert f"{saved} (disk={saved}, hand=set)" in said
    assert left_data(job) == "loose (volume loose on node1), loose (volume loose on node2)"


def test_the_saved_manager_returns_with_its_labels_and_its_volume(lab, c):
    saved, other = saved_and_other_manager(c)
    lab.run("start", saved)
    assert (
        "ends the old membership first; --keep-existing keeps its volumes"
        in c.cli("node", "check", saved, code=None).stdout
    )
    c.do("commission", [saved], keep_existing=True)
    assert_own_data(lab, c, other, NODES)
    assert swarm(lab, "node1")["node3"] == ("Active", "worker")
    assert "clusterctl.labels-of" not in lab.sh("node1", "docker info -f '{{json .Swarm.Cluster.Spec}}'")


def test_a_manager_that_a_recovery_removes_returns_with_its_labels_and_its_volume(lab, c):
    # The container is there before the managers have stored that, and they store nothing once node2 is dead.
    states = "docker service ps loose -f desired-state=running --format '{{.Node}} {{.CurrentState}}'"
    c.until(lambda: "node2 Running" in lab.sh("node1", states), 120, "node2 has a task that is not pinned")
    lab.run("kill", "node2")
    c.cli("manager", "ls", "--refresh", code=None)
    c.cli("cluster", "recover", "--from", "node1", "--i-have-powered-it-off", "--yes")
    print(lab.sh("node1", "docker service ps --no-trunc loose; docker config inspect clusterctl-volumes", check=False))
    assert (
        left_data(c.rest("GET", "/v1/jobs/" + c.rest("GET", "/v1/jobs?kind=recover&limit=1")["jobs"][0]["id"]))
        == "loose (volume loose on node2)"
    )
    lab.run("start", "node2")
    assert len(lab.sh("node1", "docker ps -q -f name=loose").split()) == 1
    c.do("commission", ["node2"], keep_existing=True)
    assert_own_data(lab, c, "node1", NODES)
    # Its volume there was empty, so the replica counts as a new one, and may meet a guard first.
    c.until(lambda: lab.sh("node2", "docker ps -q -f name=loose"), 120, "node2 has its replica again")
    assert "clusterctl" not in json.dumps(owners_spec(lab, "loose"))
