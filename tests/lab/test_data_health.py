"""The daemon finds the dangers to a real service's data by itself, and the command of each row ends its danger."""

import pytest

import product
import real_cluster

pytestmark = pytest.mark.full

NODES = ["node1", "node2"]
FOLDER = "/var/lib/docker/volumes/shop_data/_data"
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
    c.until(lambda: real_cluster.tasks(lab, "shop_db") == nodes, 120, f"the service to run on {nodes}")


def commands(c):
    health = c.rest("GET", "/v1/health", status=200)
    return {row["code"]: row["remedies"][0]["command"] for row in health["checks"] + health.get("notes", []) if row["code"].startswith("Data")}


def command_of(c, code):
    found = c.until(lambda: commands(c).get(code), 300, code)
    print(found)
    return found


def test_each_danger_is_named_and_its_command_ends_it(lab, c):
    c.cli("node", "maintenance", "enter", "node2", "--accept-downtime", "--reason", "a new disk")
    c.until(lambda: "waits for node2, which has its data" in c.cli("workload", "ls").stdout, 120, "the reason")
    lab.sh("node1", DEPLOY)
    runs_on(lab, c, ["node1"])
    lab.sh("node1", command_of(c, "DataLeftBehind"))
    runs_on(lab, c, [])
    c.until(lambda: not commands(c), 120, "the alarm to end")
    c.cli("node", "maintenance", "exit", "node2")
    runs_on(lab, c, ["node2"])
    assert "clusterctl." not in lab.sh("node1", "docker service inspect -f '{{json .Spec}}' shop_db")

    lab.sh("node1", command_of(c, "DataSplit").replace(f"ssh {lab.address('node1')} sudo ", ""))
    assert lab.sh("node1", f"cat {FOLDER}.old/log") == "started"

    lab.sh("node1", command_of(c, "DataNotPinned"))
    c.until(lambda: not commands(c), 120, "the note to end")
    runs_on(lab, c, ["node2"])
    rows = c.rest("GET", "/v1/workloads", status=200)["reboot"]
    assert [(row["name"], row["outcome"], row["refused"]) for row in rows] == [("shop_db", "waits", False), ("vpn", "waits", False)]
