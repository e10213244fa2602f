"""A cluster of Debian 13 with autolock loses its controller, then its majority, and then its last manager. The tests
run in order.

Other files test each step in depth, on Debian 12.
"""

import shutil

import pytest

import etcd_archives
import product
from etcd_writer import ETCDCTL, MANAGERS, writing
from real_cluster import both_say, holders

pytestmark = pytest.mark.full

lab = product.running_lab("adoptrecover", nodes=4, releases="trixie")
controller = product.running_controller(imported=False)


def add_manager(lab, c, name):
    c.cli("node", "add", name, "--addr", lab.address(name), "--host-group", "service-master")


def store(lab, value):
    lab.sh("node1", f"set -e; echo {value} | docker config create {value} -; {ETCDCTL}etcdctl put /app/{value} {value}")


def assert_only_manager(lab, c, node, values):
    both_say(lab, node, [node])
    assert holders(lab, [node]) == [node] and c.lifecycle(node) == "Allocated"
    assert sorted(set(lab.sh(node, "docker config ls --format '{{.Name}}'").split()) - {"clusterctl-volumes"}) == values
    assert lab.sh(node, ETCDCTL + "etcdctl get --prefix /app --print-value-only").split() == values
    c.until(
        lambda: "ENCRYPTED" in lab.sh(node, "cat /var/lib/docker/swarm/certificates/swarm-node.key"),
        60,
        "the manager locks its key",
    )


def test_a_new_controller_adopts_the_cluster_and_restarts_nothing(lab, c):
    c.cli("global", "set", "service_vip=" + lab.vip)
    for name in MANAGERS:
        add_manager(lab, c, name)
    c.do("commission", MANAGERS)
    lab.sh("node1", "docker swarm update --autolock=true")
    store(lab, "first")
    before = [lab.sh(name, "pidof dockerd etcd ucarp") for name in MANAGERS]
    c.stop()
    shutil.rmtree(c.state)
    c.start()
    c.cli("cluster", "adopt", lab.address("node1"), "--yes")
    assert [lab.sh(name, "pidof dockerd etcd ucarp") for name in MANAGERS] == before
    assert all(
        c.node(name)["status"]["services"][service]["healthy"]
        for name in MANAGERS
        for service in ("etcd", "swarm", "ucarp")
    )


@pytest.mark.parametrize(
    "what, command",
    [
        ("unlock-key", "docker swarm unlock-key -q"),
        ("join-tokens", "docker swarm join-token -q manager"),
        ("swarm-ca", "docker swarm ca"),
        ("etcd-ca", "cat /etc/etcd/ca.crt"),
    ],
)
def test_a_rotation_replaces_the_secret_and_loses_no_write(lab, c, what, command):
    before = lab.sh("node1", command)
    with writing(lab):
        c.cli("cluster", "rotate", what, "--yes")
    [after] = {lab.sh(name, command) for name in MANAGERS}
    assert before not in after


def test_a_backup_restarts_nothing(lab, c):
    before = [lab.sh(name, "pidof dockerd etcd") for name in MANAGERS]
    c.cli("global", "set", "backup_passphrase=a long lab phrase")
    c.cli("cluster", "backup")
    assert [lab.sh(name, "pidof dockerd etcd") for name in MANAGERS] == before


def test_a_recovery_from_a_locked_manager_keeps_the_data(lab, c):
    store(lab, "second")
    for name in MANAGERS[1:]:
        lab.run("kill", name)
    lab.sh("node1", "systemctl restart docker")
    c.cli("cluster", "recover", "--from", "node1", "--i-have-powered-it-off", "--yes")
    assert_only_manager(lab, c, "node1", ["first", "second"])


def test_a_restore_with_etcd_from_an_archive_has_the_data_of_the_backup(lab, c, tmp_path):
    c.rest("PATCH", "/v1/globals", {"vars": etcd_archives.variables(lab, tmp_path)}, status=200)
    lab.run("kill", "node1")
    add_manager(lab, c, "node4")
    c.cli("manager", "ls", "--refresh", code=None)
    backup, _saved_by_the_recovery = sorted(
        (c.state / "cluster-backups").glob("*.tar.age"), key=lambda path: path.stat().st_mtime
    )
    c.cli(
        "cluster",
        "recover",
        "--from-backup",
        backup.name.partition(".")[0],
        "node4",
        "--i-have-powered-it-off",
        "--yes",
    )
    assert_only_manager(lab, c, "node4", ["first"])
    assert etcd_archives.program(lab, "node4") == etcd_archives.HOME + "/etcd"
