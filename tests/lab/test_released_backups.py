"""The last release's controller, its manager and a worker are lost, and this tree's program restores its backups."""

import shutil

import pytest

import product
from released_cluster import (
    PIN,
    await_guards,
    back_up_to,
    cluster_of_the_release,
    rows,
    shown,
    start_this_release,
    start_writer,
)

pytestmark = pytest.mark.full

until = product.Product.until


def lose_the_controller(c, safe):
    """The next start takes the configuration and the state that a restore has put into the folder."""
    c.power_cut()
    shutil.rmtree(c.state)
    for file in (c.config, c.directory / "sealing.key"):
        file.unlink()
    c.directory = safe / "fresh"
    c.config, c.state, c.program = c.directory / "clusterctl.yml", c.directory / "state", product.BINARY


def test_the_controller_the_swarm_and_a_volume_come_back(tmp_path_factory):
    safe = tmp_path_factory.mktemp("safe")
    with cluster_of_the_release(tmp_path_factory.mktemp("lost"), spare_machines=1, name="rellost") as (lab, c):
        start_writer(lab, c, "db")
        start_writer(lab, c, "books", PIN)
        await_guards(lab)
        lab.sh("node1", "echo sesame | docker secret create word -")
        written, task = rows(lab, "db"), lab.sh("node3", "docker ps -q")
        inspect = "docker secret ls -q; docker service inspect --format '{{.ID}} {{json .Spec}}' books"
        content = lab.sh("node1", inspect)
        back_up_to(c, safe, "db", "books")
        lose_the_controller(c, safe)
        for node in ("node1", "node2"):
            lab.run("kill", node)

        key, gone = ["--identity", safe / "key"], ["--i-have-powered-it-off", "--yes"]
        shown(c, "restore", safe / "backups", *key, "--config", c.config, "--state-dir", c.state)
        start_this_release(c)
        c.cli("node", "add", "node4", "--addr", lab.address("node4"))
        shown(c, "manager", "ls", "--refresh", code=None)
        shown(c, "cluster", "recover", "--from-backup", "latest", "node4", *key, *gone, code=None)
        assert [c.lifecycle(node) for node in ("node3", "node4")] == ["Allocated"] * 2
        assert lab.sh("node4", inspect) == content
        assert lab.sh("node3", "docker ps -q") == task

        shown(c, "node", "decommission", "node2", "--force", *gone)
        assert not any(lab.sh(node, "ls /run/lock/db.acks", check=False) for node in ("node3", "node4"))
        shown(c, "workload", "restore", "db", "--to", "node3", "--yes")
        until(lambda: lab.sh("node3", "cat /run/lock/db.acks", check=False), 120, "db writes again")
        assert written <= rows(lab, "db", "node3")
