"""An adopted worker is removed as dead, and returns."""

import pytest

import lived
import product
from real_cluster import give_image, swarm

pytestmark = pytest.mark.full

lab = product.running_lab("adoptedreturn", nodes=2)
controller = product.running_controller(imported=False)


def test_its_commission_deletes_none_of_its_volumes(lab, c):
    for node in ("node1", "node2"):
        lab.sh(node, lived.ENGINE)
    lab.sh("node1", "docker swarm init --advertise-addr " + lab.address("node1"))
    lab.sh(
        "node2",
        f"docker swarm join --token {lab.sh('node1', 'docker swarm join-token -q worker')} {lab.address('node1')}:2377",
    )
    c.cli("cluster", "adopt", lab.address("node1"), "--yes")
    give_image(lab, "node2")
    lab.sh("node2", "docker volume create precious")
    lab.run("kill", "node2")
    c.do("decommission", ["node2"], force=True, powered_off=True)
    lab.run("start", "node2")

    assert "cluster adopt" not in str(c.do("check", ["node2"], state="failed")["problems"])
    assert "precious" in str(c.do("commission", ["node2"], state="failed")["problems"])
    c.do("commission", ["node2"], keep_existing=True)
    assert lab.sh("node2", "docker volume ls -q") == "precious" and swarm(lab, "node1")["node2"] == ("Active", "worker")
