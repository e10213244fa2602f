"""The daemon finds the dangers to a real service's data by itself, and the command of each row ends its danger."""

import pytest

import product
import real_cluster

pytestmark = pytest.mark.full

NODES = ["node1", "node2"]
DEPLOY = """docker stack deploy --resolve-image never -c - shop <<END
version: "3.8"
services:
  db:
    image: box:1
    command: [/busybox, sh, -c, "echo started >>/data/log; exec /busybox sleep 9999"]
    stop_grace_period: 1s
    volumes: ["data:/data"]
    deploy: {endpoint_mode: dnsrr, update_config: {order: start-first}}
volumes:
  data:
END"""

running_lab = product.running_lab("datahealth", len(NODES))


@pytest.fixture(name="c")
def cluster_with_a_service_on_its_worker(lab, tmp_path):
    c = product.Product(lab, tmp_path)
    c.start()
    try:
        for node, group in zip(NODES, ("service-master", "service-worker")):
            c.cli("node", "add", node, "--addr", lab.address(node), "--host-group", group)
        c.cli("cluster", "update", "--guards", "off")
        c.do("commission", NODES)
        real_cluster.give_image(lab, *NODES)
        lab.sh("node2", "docker run -d --name vpn --network none box:1 /busybox sleep 9999")
        lab.sh("node1", "docker node update --availability pause node1; " + DEPLOY)
        runs_on(lab, c, ["node2"])
        lab.sh("node1", "docker node update --availability active node1")
        yield c
    finally:
        c.stop()


def runs_on(lab, c, nodes):
    """The task of a dead node still shows as running."""
    c.until(
        lambda: real_cluster.tasks(lab, "-f desired-state=running shop_db") == nodes,
        120,
        f"the service to run on {nodes}",
    )


def commands(c):
    health = c.rest("GET", "/v1/health", status=200)
    return {
        row["code"]: row["remedies"][0].get("command")
        for row in health["checks"] + health.get("notes", [])
        if row["code"].startswith("Data")
    }


def follow(c, code):
    """Runs the command of the row with this code."""
    c.cli(*c.until(lambda: commands(c).get(code), 300, code).split()[1:], "--yes")
    c.until(lambda: not commands(c), 180, "the row to end")


def test_without_the_setting_a_job_guards_a_service_and_a_pin_mends_an_empty_start(lab, c):
    c.cli("node", "maintenance", "enter", "node2", "--accept-downtime", "--reason", "a new fan")
    assert lab.sh("node1", "docker volume ls -qf label=clusterctl.guard") == "shop_data"
    c.until(
        lambda: "waits for node2, which has its data" in " ".join(c.cli("workload", "ls").stdout.split()),
        120,
        "the reason",
    )
    lab.sh("node1", DEPLOY)
    c.cli("node", "maintenance", "exit", "node2")
    runs_on(lab, c, ["node2"])
    c.until(lambda: not lab.sh("node1", "docker volume ls -q"), 120, "the guards to go")
    assert "clusterctl.pin.shop_db" in lab.sh("node1", "docker service inspect -f '{{json .Spec}}' shop_db")
    lab.sh("node1", DEPLOY)
    c.until(lambda: not lab.sh("node1", "docker config ls -q"), 120, "the map to go with the pin")

    assert c.until(lambda: commands(c).get("DataNotPinned"), 300, "the note") == "clusterctl workload pin shop_db"
    starts = lab.sh("node2", "sync; cat /var/lib/docker/volumes/shop_data/_data/log").split()
    lab.run("kill", "node2")
    runs_on(lab, c, ["node1"])
    c.until(lambda: commands(c).get("DataLeftBehind"), 300, "the alarm")
    lab.run("start", "node2")
    follow(c, "DataLeftBehind")
    runs_on(lab, c, ["node2"])
    assert lab.sh("node1", "cat /var/lib/docker/volumes/shop_data.old-*/_data/log") == "started"
    assert lab.sh("node2", "cat /var/lib/docker/volumes/shop_data/_data/log").split() == starts + ["started"]
