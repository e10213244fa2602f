"""Follows docs/patching.md from Debian 12 to 13, on three managers with data in etcd and a service."""

import subprocess

import pytest

import product
from etcd_writer import ETCDCTL, MANAGERS
from page_blocks import blocks_of
from real_cluster import both_say, create, give_image, tasks

pytestmark = pytest.mark.full

lab = product.running_lab("debian13", nodes=3, releases="bookworm")
controller = product.running_controller(commission=MANAGERS)


def type_block(lab, c, block):
    commands = (
        f'clusterctl() {{ "{product.BINARY}" "$@"; }}\nssh() {{ "{product.ROOT}/scripts/lab" ssh "$@"; }}\n{block}'
    )
    done = subprocess.run(
        ["bash", "-c", commands],
        env=dict(lab.env, CLUSTERCTL_SERVER=f"unix:{c.socket}"),
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=1500,
        check=False,
    )
    assert done.returncode == 0, done.stdout[-2000:] + done.stderr[-2000:]


def test_the_cluster_lives_through_it(lab, c):
    prepare, each_node = blocks_of("patching.md", "test_release_upgrade.py")
    give_image(lab, *MANAGERS)
    create(lab, "steady", "--replicas 2")
    type_block(lab, c, prepare)
    for node in MANAGERS:
        lab.sh(node, ETCDCTL + f"etcdctl put /before/{node} kept")
        type_block(lab, c, each_node.replace("node1", node))
        assert lab.sh(node, "cat /etc/debian_version").startswith("13") and c.lifecycle(node) == "Allocated"
        both_say(lab, node, MANAGERS)
    assert lab.sh("node1", ETCDCTL + "etcdctl get --prefix /before/ --print-value-only").split() == ["kept"] * 3
    assert {c.node(node)["status"]["services"]["etcd"]["version"][:3] for node in MANAGERS} == {"3.5"}
    c.until(lambda: len(tasks(lab, "steady")) == 2, 120, "the service runs")
    assert all(node["up_to_date"] for node in c.do("update", MANAGERS)["nodes"])
