"""With its default settings and no job running, the daemon finds the faults of a real cluster by itself.

Run it with -s to see how soon.
"""

import time

import pytest

import product
import real_cluster
from watchers import Watchers

pytestmark = pytest.mark.full

MANAGERS = ["node1", "node2", "node3"]
NODES = MANAGERS + ["node4", "node5"]
STOP_ENGINE = "systemctl stop docker.socket docker"
# The code, words of its title, and what is done on which nodes.
FAULTS = {
    "engine stopped on a worker": ("EngineDown", "the engine is down", ["node4"], STOP_ENGINE),
    "etcd stopped": ("Unhealthy", "etcd is unhealthy", ["node2"], "systemctl stop etcd"),
    "majority lost": ("MajorityLost", "the majority is lost", ["node2", "node3"], STOP_ENGINE + " etcd"),
    "a node left the swarm": ("OutOfSwarm", "out of the swarm", ["node4"], "docker swarm leave"),
    "the address lost": ("AddressLost", "nobody holds", MANAGERS, "systemctl stop clusterctl-ucarp"),
}

running_lab = product.running_lab("health", len(NODES))


@pytest.fixture(scope="module", name="watchers")
def watched_cluster(lab, tmp_path_factory):
    watchers = Watchers(product.Product(lab, tmp_path_factory.mktemp("c")))
    c = watchers.c
    c.start()
    try:
        c.cli("inventory", "import", lab.settings["LAB_INVENTORY"])
        c.do("commission", NODES)
        real_cluster.give_image(lab, *NODES)
        real_cluster.create(lab, "web", "--replicas 4")
        watchers.open_page()
        yield watchers
    finally:
        watchers.end()
        c.stop()


@pytest.fixture(name="c")
def controller(watchers):
    watchers.wait_until_well()
    return watchers.c


@pytest.mark.parametrize("fault", FAULTS)
def test_a_fault_is_named_everywhere_and_its_cure_repairs_it(lab, watchers, c, fault):
    code, title, nodes, command = FAULTS[fault]
    told, jobs, began = len(watchers.incidents()), c.rest("GET", "/v1/jobs"), time.monotonic()
    for node in nodes:
        lab.sh(node, command)
    print(f"\n{fault}: {watchers.seconds_until_named(code, title, began, 240)}\n{c.cli('status').stdout}")
    (row,) = watchers.health()["checks"]
    assert row["nodes"] == nodes and c.rest("GET", "/v1/jobs") == jobs
    assert lab.sh(nodes[0], "systemctl is-active docker", check=False) == (
        "inactive" if STOP_ENGINE in command else "active"
    ), "a look starts nothing"
    watchers.run_command(row["remedies"][0]["command"])
    watchers.wait_until_well()
    assert len({one["event"]["incident"] for one in watchers.incidents()[told:]}) == 1


def test_the_load_of_a_node_agrees_with_free_and_df(lab, c):
    def agrees():
        (load,) = c.rest("GET", "/v1/load?node=node1", status=200)["load"]
        size, available = map(int, lab.sh("node1", "free -m | awk '/^Mem/ {print $2, $7}'").split())
        disks = [
            abs(disk["percent"] - int(lab.sh("node1", "df --output=pcent " + disk["mount"]).split()[-1][:-1]))
            for disk in load["disks"]
        ]
        return (
            load["current"]
            and "cpu" in load
            and abs(load["memory"]["used_mb"] - (size - available)) < size / 50
            and max(disks) <= 1
        )

    c.until(
        agrees, 180, "figures like those of free and df"
    )  # The node shares its memory and disk with the host, so they move.


def test_a_full_disk_and_an_edited_file_are_found_in_the_round(lab, watchers, c):
    c.rest("PATCH", "/v1/nodes/node5", {"spec": {"vars": {"docker_min_free_mb": 100}}}, status=200)
    c.do("update", ["node5"])
    lab.sh(
        "node5",
        (
            f"{STOP_ENGINE}; mkdir /mnt/small; mount -t tmpfs -o size=400m small /mnt/small; cp -a"
            " /var/lib/docker/swarm /mnt/small/;mount --bind /mnt/small /var/lib/docker; systemctl start docker"
        ),
    )
    c.do("verify", ["node5"], vars={"docker_start_probe": False})
    watchers.wait_until_well()
    lab.sh("node4", 'sed -i \'s/max-file": "[0-9]*/max-file": "77/\' /etc/docker/daemon.json')
    lab.sh("node5", "head -c 9G /dev/zero >/var/lib/docker/filler || true")
    print("\ndisk full:", watchers.seconds_until_named("DiskFull", "a disk is full", time.monotonic(), 600))
    shown = watchers.run_command(watchers.health()["checks"][0]["remedies"][-1]["command"]).stdout
    print(shown)
    assert "filler" in shown and lab.sh("node5", "ls /var/lib/docker/filler")
    lab.sh("node5", f"{STOP_ENGINE}; umount -R /var/lib/docker; systemctl start docker")
    c.until(
        lambda: [row["code"] for row in watchers.health()["checks"]] == ["Drifted"], 600, "only the drift to be left"
    )
    watchers.run_command(watchers.health()["checks"][0]["remedies"][0]["command"])
    watchers.wait_until_well()


def test_a_service_that_finds_no_node_is_a_check(lab, watchers, c):
    real_cluster.create(lab, "db", "--constraint node.labels.disk==ssd")
    (row,) = c.until(lambda: watchers.health()["checks"], 240, "the check")
    assert row["code"] == "ReplicasMissing" and "db runs 0 of 1: no suitable node" in row["detail"]
    assert "no suitable node" in c.cli("workload", "ps", "db").stdout and "web" in c.cli("workload", "ls").stdout
    lab.sh("node1", "docker service rm db")


def test_planned_work_raises_no_alarm(watchers, c):
    c.cli("global", "set", "docker_log_max_size=11m")
    update = c.submit("update", NODES)
    told, last = len(watchers.incidents()), c.rest("GET", "/v1/events?limit=1000")["events"][-1]["seq"]
    assert c.wait(update)["state"] == "succeeded"
    c.do("reboot", NODES, seconds=1500)
    c.do("promote", ["node4"])
    seen = watchers.health()["time"]
    c.until(lambda: watchers.health()["looks"]["managers_seen"] > seen, 120, "a look at each manager")
    changes = [
        event["message"]
        for event in c.rest("GET", f"/v1/events?since={last}&limit=1000")["events"]
        if event["type"] == "health.changed"
    ]
    assert ([one for one in changes if not one.startswith("ok: ")], watchers.incidents()[told:]) == ([], [])
