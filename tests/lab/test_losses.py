"""What will be lost is said before, on real nodes with real services. In order: every test builds on the one before."""

import pytest

import shared_cluster
from real_cluster import create, give_image, swarm, tasks

pytestmark = pytest.mark.full

lab, c = shared_cluster.fixtures(managers=1, workers=1, destroys=True)


def task_ids(lab):
    return lab.sh("node1", "docker service ps -q $(docker service ls -q)")


def test_tasks_that_cannot_move_are_found_before_they_stop(lab, c):
    give_image(lab, "node1", "node2")
    lab.sh("node1", "docker node update --availability pause node1")
    create(lab, "db", "--mount type=volume,src=pgdata,dst=/data")
    create(lab, "once", "--restart-condition none")
    c.until(lambda: tasks(lab, "db") + tasks(lab, "once") == ["node2", "node2"])
    lab.sh("node1", "docker node update --availability active node1")
    create(lab, "pin", "--constraint node.hostname==node2")
    create(lab, "each", "--replicas 2 --replicas-max-per-node 1")
    create(lab, "agent", "--mode global")
    c.until(lambda: len(tasks(lab, "pin") + tasks(lab, "each") + tasks(lab, "agent")) == 5)
    before = task_ids(lab)
    said = c.cli("node", "reboot", "node2", "--force", code=65).stderr
    assert "pin.1 (constraint node.hostname==node2)" in said and "once.1" in said
    assert not [
        name for name in ("agent", "each", "db") if name + "." in said
    ], "the first two still serve, and the database waits"
    job = c.do("maintenance-enter", ["node2"], state="failed")
    assert "pin.1" in job["error"] and "--accept-downtime" in job["hint"]
    assert task_ids(lab) == before and c.lifecycle("node2") == "Allocated" and c.conditions("node2") == set()


def test_their_downtime_can_be_accepted(lab, c):
    said = c.cli("node", "maintenance", "enter", "node2", "--accept-downtime", "--deadline", "60s").stderr
    assert "volume pgdata" in said
    assert (tasks(lab, "db"), tasks(lab, "pin"), tasks(lab, "each"), tasks(lab, "once")) == ([], [], ["node1"], [])
    c.cli(
        "node", "maintenance", "enter", "node2", "--accept-downtime", "--deadline", "60s", "--reason", "a second drain"
    )
    c.cli("node", "maintenance", "exit", "node2")
    c.until(lambda: tasks(lab, "pin") + tasks(lab, "db") == ["node2", "node2"])


def test_a_decommission_names_a_volume_that_was_just_made(lab, c):
    lab.sh("node2", "docker volume create fresh && docker create --name mine box:1 /busybox true")
    assert (
        "without its data"
        in c.cli("node", "decommission", "node2", "--yes", "--force", "--accept-downtime", code=65).stderr
    )
    said = c.cli("node", "decommission", "node2", "--plan", "--accept-downtime", "--leave-data", "db").stdout
    assert (
        "2 empty volumes (fresh, pgdata)" in said
        and "(mine, " in said
        and "--level membership" in said
        and "1. node2: move-data, drain" in said
    )
    c.cli("node", "decommission", "node2", "--yes", "--accept-downtime", "--leave-data", "db", "--level", "membership")
    assert list(swarm(lab, "node1")) == ["node1"] and lab.sh("node2", "docker volume ls -q").split() == [
        "fresh",
        "pgdata",
    ]
