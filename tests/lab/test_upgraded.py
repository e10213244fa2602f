"""A cluster that the previous release has commissioned is updated, rebooted and decommissioned, and nothing restarts
unasked.

The previous release's playbooks come from git. CLUSTERCTL_RELEASED_BIN names its program; without it, today's program
runs those playbooks.
"""

import os
import subprocess

import pytest

import product
import real_cluster

pytestmark = pytest.mark.full

RELEASE = "f2e2ca39"
NODES = ["node1", "node2", "node3", "node4"]
RECORD = "/var/lib/clusterctl-node/before.json"
lab = product.running_lab("upgraded")


@pytest.fixture(scope="module")
def c(lab, tmp_path_factory):
    released, directory = tmp_path_factory.mktemp("released"), tmp_path_factory.mktemp("c")
    archive = subprocess.run(
        ["git", "-C", product.ROOT, "archive", RELEASE, "ansible.cfg", "playbooks", "roles"], capture_output=True
    )
    if archive.returncode != 0:
        pytest.skip("this clone does not have the commit " + RELEASE)
    subprocess.run(["tar", "-x", "-C", released], input=archive.stdout, check=True)
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(product, "BINARY", os.environ.get("CLUSTERCTL_RELEASED_BIN", product.BINARY))
        old = product.Product(lab, directory, released / "playbooks")
        old.start()
        old.cli("inventory", "import", lab.settings["LAB_INVENTORY"])
        old.do("commission", NODES)
        old.stop()
    real_cluster.give_image(lab, *NODES)
    real_cluster.create(lab, "shop", "--replicas 4")
    old.until(lambda: len(real_cluster.tasks(lab, "shop")) == 4)
    new = product.Product(lab, directory)
    new.start()
    yield new
    new.stop()


def invocations(lab, nodes):
    return {
        node: lab.sh(
            node, "systemctl show -p InvocationID docker containerd etcd clusterctl-ucarp; docker ps -q | sort"
        )
        for node in nodes
    }


def test_verify_and_update_restart_nothing_and_write_no_record(lab, c):
    before = invocations(lab, NODES)
    c.do("verify", NODES)
    c.do("update", NODES)
    assert invocations(lab, NODES) == before
    assert (
        lab.sh("node1", "cat /usr/local/lib/clusterctl-ucarp/vip")
        == (product.ROOT / "roles/ucarp/files/vip").read_text().strip()
    )
    assert [lab.sh(node, "ls " + RECORD, check=False) for node in NODES] == [""] * 4
    assert [c.conditions(node) for node in NODES] == [set()] * 4


@pytest.mark.parametrize("node", ["node4", "node2"])
def test_a_reboot_restarts_only_its_node(lab, c, node):
    others = [name for name in NODES if name != node]
    units = {name: text.split("\n\n")[:3] for name, text in invocations(lab, others).items()}
    c.do("reboot", [node], force=True)
    assert {name: text.split("\n\n")[:3] for name, text in invocations(lab, others).items()} == units


def test_a_commission_after_level_membership_needs_no_option(lab, c):
    lab.sh("node4", "docker volume create orders")
    c.do("decommission", ["node4"], level="membership", force=True)
    c.do("commission", ["node4"])
    assert lab.sh("node4", "docker volume ls -q") == "orders"


def test_a_decommission_removes_only_what_is_known_to_be_ours(lab, c):
    lab.sh(
        "node3",
        "echo a >/var/lib/docker/notes.txt; echo b >/var/lib/etcd/clusterctl/snapshot.db; docker volume create cache",
    )
    c.do("decommission", ["node3"], level="images", force=True, allow_outage=True)
    assert lab.sh("node3", "find /var/lib/docker /var/lib/etcd -type f | sort").split() == [
        "/var/lib/docker/notes.txt",
        "/var/lib/etcd/clusterctl/snapshot.db",
    ]
    assert set(product.leftovers(lab, "node3")) == {"etcd data"}
