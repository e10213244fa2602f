"""What one file leaves on a shared cluster is removed or noticed before the next file gets it."""

import pytest

import shared_cluster
from real_cluster import create, give_image, tasks

pytestmark = pytest.mark.full

lab, c = shared_cluster.fixtures(managers=1, workers=1)

ETCDCTL = "set -a; . /etc/etcd/etcdctl.env; etcdctl "
# Each row has a command for node1, and the one that undoes it.
CHANGES = {
    "swarm settings": ("docker swarm update --autolock=true", "docker swarm update --autolock=false"),
    "swarm members": ("docker node update --label-add left=yes node2", "docker node update --label-rm left node2"),
    "etcd keys": (ETCDCTL + "put /left yes", ETCDCTL + "del /left"),
    "addresses of node1": ("ip addr add 198.51.100.2/32 dev eth0", "ip addr del 198.51.100.2/32 dev eth0"),
    "units of node1": ("systemctl disable etcd", "systemctl enable etcd"),
    "settings of node1": ("echo '# left' >>/etc/hosts", "sed -i '/^# left$/d' /etc/hosts"),
    "files of node1": ("touch /srv/left", "rm /srv/left"),
    "firewall of node1": ("iptables -A INPUT -p tcp --dport 9 -j DROP", "iptables -D INPUT -p tcp --dport 9 -j DROP"),
}


@pytest.fixture(name="cluster")
def present_cluster(lab):
    return shared_cluster.POOL.cluster


def test_changes_to_nodes_and_records_are_noticed(lab, c, cluster):
    for commands in CHANGES.values():
        lab.sh("node1", commands[0])
    c.rest("PATCH", "/v1/globals", {"vars": {"base_reboot_wait": 601}}, status=200)
    c.rest("PATCH", "/v1/nodes/node2", {"spec": {"vars": {"base_reboot_wait": 602}}}, status=200)
    assert set(cluster.differences()) == {*CHANGES, "globals", "record of node2"}
    with pytest.raises(AssertionError, match="/srv/left"):
        cluster.renew()
    for commands in CHANGES.values():
        lab.sh("node1", commands[1])
    c.rest("PATCH", "/v1/globals", {"vars": {"base_reboot_wait": None}}, status=200)
    c.rest("PATCH", "/v1/nodes/node2", {"spec": {"vars": {"base_reboot_wait": None}}}, status=200)
    assert cluster.differences() == {}


def test_services_are_removed_with_their_images_and_volumes(lab, c, cluster):
    give_image(lab, *cluster.nodes)
    create(lab, "left", "--mode global --mount type=volume,src=left,dst=/data")
    c.until(lambda: tasks(lab, "left") == cluster.nodes, 120, "the tasks run")
    cluster.remove_workloads_and_backups()
    assert lab.sh("node1", "docker service ls -q") == ""
    assert [lab.sh(node, "docker ps -aq; docker images -q; docker volume ls -q") for node in cluster.nodes] == ["", ""]
