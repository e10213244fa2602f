"""The data that no guard holds, through a restart of an only node, a rebalance and a restore of the swarm.

Every test builds on the one before.
"""

import json
import re

import pytest

import product
from real_cluster import create, give_image, tasks
from removed_container import refusing_containers

pytestmark = pytest.mark.full

lab = product.running_lab("recovereddata", nodes=3)
c = product.running_controller(imported=False)

WORKERS = ["node2", "node3"]
RESTARTS_ENGINE = {"docker_log_max_size": "11m"}


def commission(lab, c, group, nodes):
    for node in nodes:
        c.cli("node", "add", node, "--addr", lab.address(node), "--host-group", group)
    c.do("commission", nodes)
    give_image(lab, *nodes)


def in_tasks(lab, node, name, command):
    return lab.sh(
        node, f"for one in $(docker ps -qf name={name}); do docker exec $one /busybox sh -c '{command}'; done"
    )


def test_an_only_node_restarts_its_engine_once_its_anonymous_volume_has_a_name(lab, c):
    commission(lab, c, "service-master", ["node1"])
    create(lab, "notes", "--mount type=volume,dst=/data")
    c.until(lambda: tasks(lab, "notes"))
    in_tasks(lab, "node1", "notes", "echo rows >/data/table")
    job = c.do("update", ["node1"], state="failed", vars=RESTARTS_ENGINE, allow_outage=True)
    assert "anonymous volume" in job["error"], c.explain(job)
    c.cli("workload", "pin", "notes", "--name-volumes", "--yes")
    c.do("update", ["node1"], vars=RESTARTS_ENGINE, allow_outage=True)
    assert c.until(lambda: in_tasks(lab, "node1", "notes", "cat /data/table")) == "rows"
    lab.sh("node1", "docker service rm notes")


def test_the_plan_of_a_rebalance_lists_no_move_that_its_job_would_skip(lab, c):
    commission(lab, c, "service-worker", WORKERS)
    for node in WORKERS:
        lab.sh(node, "docker commit -c 'VOLUME /data' $(docker create --name base box:1 true) spool:1; docker rm base")
    lab.sh(
        "node1",
        "docker node update --availability pause node3; docker service create -d --no-resolve-image --replicas 2"
        " --stop-grace-period 1s --constraint node.role==worker --name spool spool:1 /busybox sleep 100000",
    )
    c.until(lambda: tasks(lab, "spool") == ["node2"] * 2)
    lab.sh("node1", "docker node update --availability active node3")
    assert "1 task of spool from node2 to node3" in c.cli("workload", "rebalance", "--plan").stdout
    in_tasks(lab, "node2", "spool", "echo rows >/data/table")
    said = c.cli("workload", "rebalance", "--plan", code=None)
    assert "from node2" not in said.stdout and "--name-volumes" in said.stdout + said.stderr
    lab.sh("node1", "docker service rm spool")


def test_a_restored_swarm_follows_a_folder_that_has_moved_and_deletes_no_anonymous_volume(lab, c):
    lab.sh("node2", "mkdir /srv/files; echo before >/srv/files/table")
    create(
        lab, "files", "--mount type=bind,src=/srv/files,dst=/data --constraint node.labels.clusterctl.pin.files==true"
    )
    for name in ("steady", "queue"):
        create(lab, name, "--mount type=volume,dst=/data --constraint node.hostname==node3")
    c.until(lambda: tasks(lab, "files") + tasks(lab, "queue steady") == ["node2", "node3", "node3"], 120)
    c.cli("cluster", "backup")
    c.cli("workload", "move", "files", "--from", "node2", "--to", "node3", "--copy-binds", "--yes")
    lab.sh("node1", "docker service update -q --no-resolve-image --force queue")
    for name in ("files", "steady", "queue"):
        in_tasks(lab, "node3", name, f"echo {name} >/data/table")

    lab.sh("node1", "systemctl stop docker docker.socket; rm -r /var/lib/docker/swarm")
    lab.run("kill", "node1")
    c.cli("node", "decommission", "node1", "--force", "--i-have-powered-it-off", "--yes")
    lab.run("start", "node1")
    c.until(lambda: c.node("node1")["status"]["presence"] == "Discovered", 180)
    with refusing_containers(lab, "node3"):
        c.cli("cluster", "recover", "--from-backup", "latest", "node1", "--i-have-powered-it-off", "--yes", code=1)
    assert "volume_not_kept" in [cause["code"] for cause in c.job()["causes"]]
    assert in_tasks(lab, "node3", "queue", "cat /data/table") == "queue"
    print(c.cli("job", "resume", "last", "--yes").stderr)

    (volume,) = set(re.findall(r"\w+\.old-\d{8}-\d{6}", json.dumps(c.job()["warnings"])))
    assert lab.sh("node3", f"cat /var/lib/docker/volumes/{volume}/_data/table") == "queue"
    assert in_tasks(lab, "node3", "steady", "cat /data/table") == "steady"
    assert not lab.sh("node3", "docker ps -aqf label=clusterctl.probe=keeper")
    c.until(lambda: tasks(lab, "-f desired-state=running files") == ["node3"], 180, "the service follows its folder")
    assert in_tasks(lab, "node3", "files", "cat /data/table") == "files" and not lab.sh("node2", "docker ps -q")
