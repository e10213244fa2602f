"""Data survives jobs that nobody has told to delete it. In order: every test builds on the one before."""

import pytest

import shared_cluster
from real_cluster import create, give_image, tasks

pytestmark = pytest.mark.full

lab, c = shared_cluster.fixtures(managers=1, workers=1, destroys=True)

VOLUMES = "/var/lib/docker/volumes"
IN_DB = "docker exec $(docker ps -qf name=db) /busybox "


def said(result):
    return " ".join((result.stdout + result.stderr).split())


def test_an_anonymous_volume_refuses_jobs_until_it_has_a_name(lab, c):
    give_image(lab, "node1", "node2")
    create(lab, "db", "--mount type=volume,dst=/data --constraint node.role==worker")
    c.until(lambda: tasks(lab, "db") == ["node2"])
    lab.sh("node2", IN_DB + "sh -c 'echo rows >/data/table'")
    for command in ("node reboot node2 --force --accept-downtime", "cluster shutdown --force"):
        assert "workload pin db --name-volumes" in said(c.cli(*command.split(), "--yes", code=None))
    assert "anonymous volume" in c.do("drain", ["node2"], state="failed", force=True, accept_downtime=True)["error"]
    c.cli("workload", "rebalance", "--yes")
    c.cli("node", "label", "node2", "zone=dmz")
    c.do("update", ["node2"])
    assert '"db_data:/data"' in said(c.cli("workload", "pin", "db", "--name-volumes", "--yes"))
    assert lab.sh("node2", IN_DB + "cat /data/table") == lab.sh("node2", f"cat {VOLUMES}/db_data/_data/table") == "rows"


def test_a_decommission_keeps_volumes_with_content_and_the_next_commission_says_what_to_type(lab, c):
    lab.sh("node1", "docker service rm db")
    c.until(lambda: not lab.sh("node2", "docker ps -aq"))
    lab.sh("node2", "docker volume create unused")
    shown = said(c.cli("node", "decommission", "node2", "--yes", "--force"))
    assert f"stay in {VOLUMES}: db_data" in shown and "1 empty volume (unused)" in shown
    shown = said(c.cli("node", "commission", "node2", "--host-group", "service-worker", code=None))
    assert "holds 1 volume (db_data)" in shown and "--keep-existing keeps it" in shown and "--wipe deletes it" in shown
    assert lab.sh("node2", f"cat {VOLUMES}/db_data/_data/table") == "rows"


def test_a_wipe_deletes_the_volumes_that_are_newer_than_the_commission(lab, c):
    c.cli("node", "commission", "node2", "--host-group", "service-worker", "--keep-existing")
    lab.sh("node2", f"docker volume create later; echo rows >{VOLUMES}/later/_data/table")
    c.cli("node", "decommission", "node2", "--yes", "--force", "--wipe")
    assert lab.sh("node2", f"ls {VOLUMES}/*/_data/table") == f"{VOLUMES}/db_data/_data/table"


def test_a_restore_on_the_only_manager_keeps_the_volumes_that_it_has_had(lab, c):
    lab.sh("node1", f"docker volume create orders; echo rows >{VOLUMES}/orders/_data/table")
    c.cli("cluster", "backup")
    lab.sh("node1", "systemctl stop docker docker.socket; rm -r /var/lib/docker/swarm")
    lab.run("kill", "node1")
    c.cli("node", "decommission", "node1", "--force", "--i-have-powered-it-off", "--yes")
    lab.run("start", "node1")
    c.until(lambda: c.node("node1")["status"]["presence"] == "Discovered", 180)
    c.cli("cluster", "recover", "--from-backup", "latest", "node1", "--i-have-powered-it-off", "--yes")
    assert lab.sh("node1", f"cat {VOLUMES}/orders/_data/table") == "rows"
