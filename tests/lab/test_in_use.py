"""A controller meets machines and clusters of which it has no record, and engines that the operator has set up."""

import json

import pytest

import lived
import product
import real_cluster

pytestmark = pytest.mark.full

lab = product.running_lab("inuse", nodes=2)
BOTH = ["node1", "node2"]
FLAGS = """mkdir -p /etc/systemd/system/docker.service.d
printf '[Service]\\nExecStart=\\nExecStart=/usr/sbin/dockerd -H fd:// --data-root=/var/lib/docker --log-opt max-size=50m\\n' \\
  >/etc/systemd/system/docker.service.d/options.conf
systemctl daemon-reload; systemctl restart docker
"""


@pytest.fixture
def controllers(lab, tmp_path_factory):
    """Starts a controller with an empty state each time it is called."""
    started = []

    def start():
        controller = product.Product(lab, tmp_path_factory.mktemp("c"))
        controller.start()
        started.append(controller)
        for node, group in zip(BOTH, ("service-master", "service-worker")):
            controller.cli("node", "add", node, "--addr", lab.address(node), "--host-group", group)
        return controller

    yield start
    for controller in started:
        controller.stop()


def said(job, part="problems"):
    return " ".join("%s: %s (%s)" % (item["code"], item["message"], item["hint"]) for item in job[part])


def test_a_data_disk_keeps_its_other_files(lab, controllers):
    c = controllers()
    lab.sh("node1", "mkdir -p /mnt/data/backups; echo rows >/mnt/data/backups/dump.sql; ln -s /mnt/data /srv/docker")
    before = lived.manifest(lab, "node1")
    variables = {
        "docker_data_root": "/srv/docker/",
        "docker_daemon_options": {"log-driver": "journald", "storage-driver": "vfs"},
    }
    assert "data_folder_in_use" in said(c.do("commission", ["node1"], state="failed", vars=variables))
    broken = dict(variables, docker_daemon_options={"storage-driver": "none-such"})
    assert (
        c.do("commission", ["node1"], state="failed", vars=broken, keep_existing=True)["nodes"][0]["cleanup"]
        == "cleaned"
    )
    assert lived.missing(lab, "node1", before) == [] and lab.sh("node1", "ls /mnt/data") == "backups"
    c.cli("global", "set", "-e", json.dumps(variables))
    c.do("commission", ["node1"], keep_existing=True)
    c.do("decommission", ["node1"], level="images", force=True)
    assert lived.missing(lab, "node1", before) == [] and lab.sh("node1", "ls /mnt/data") == "backups"


def test_a_stopped_engine_with_flags_keeps_its_volume(lab, controllers):
    c = controllers()
    lived.install_engine(lab, "node1")
    lab.sh(
        "node1",
        FLAGS
        + "docker volume create pgdata; echo rows >/var/lib/docker/volumes/pgdata/_data/db; systemctl stop docker",
    )
    before = lived.manifest(lab, "node1")
    job = c.do("commission", ["node1"], state="failed")
    assert "1 volume (pgdata)" in said(job) and "data-root, log-opts" in said(job, "warnings")
    assert lived.manifest(lab, "node1") ^ before == set()
    c.do("commission", ["node1"], keep_existing=True)
    c.do("decommission", ["node1"], level="images", force=True)
    assert lived.missing(lab, "node1", before) == []


def test_a_swarm_made_by_hand_is_refused_and_never_dissolved(lab, controllers):
    c = controllers()
    lab.sh(
        "node1",
        "docker swarm init --advertise-addr eth0 --availability drain; echo x | docker secret create db_password -",
    )
    assert "foreign_cluster" in said(c.do("commission", ["node1"], state="failed"))
    assert "--availability drain" in said(c.do("commission", ["node1"], state="failed", keep_existing=True))
    failed = c.do(
        "commission",
        ["node1"],
        state="failed",
        keep_existing=True,
        availability="drain",
        vars={"etcd_log_level": "info", "etcd_election_ms": 1},
    )
    assert failed["nodes"][0]["cleanup"] == "cleaned" and "db_password" in lab.sh("node1", "docker secret ls")
    c.do("commission", ["node1"], keep_existing=True, availability="drain")
    c.do("decommission", ["node1"], force=True)
    assert "db_password" in lab.sh("node1", "docker secret ls")


def test_a_controller_that_lost_its_state_leaves_its_cluster_alone(lab, controllers):
    first = controllers()
    plan = first.cli("node", "commission", *BOTH, "--wipe", "--plan")
    assert "pgdata" in plan.stdout + plan.stderr and "swarm" in plan.stdout + plan.stderr
    job = first.do("commission", BOTH, wipe=True)
    assert "pgdata" in said(job, "warnings") and lab.sh("node1", "docker secret ls -q; docker volume ls -q") == ""
    real_cluster.give_image(lab, "node2")
    lab.sh("node2", "docker volume create orders")
    real_cluster.create(lab, "shop")
    first.until(lambda: real_cluster.tasks(lab, "shop"))
    before = {node: lived.manifest(lab, node) for node in BOTH}
    second = controllers()
    refusal = said(second.do("commission", BOTH, state="failed"))
    for word in (
        "foreign_cluster",
        "etcd_unmanaged",
        "orders",
        "clusterctl restore",
        "clusterctl cluster adopt",
        "--wipe",
    ):
        assert word in refusal
    assert "etcd_unmanaged" in said(second.do("commission", BOTH, state="failed", keep_existing=True))
    assert {node: lived.manifest(lab, node) for node in BOTH} == before
    first.do("verify", BOTH)
    second.do("commission", BOTH, wipe=True)
    assert lab.sh("node1", "docker service ls -q") == "" and lab.sh("node2", "docker volume ls -q") == ""


def test_bad_settings_leave_the_engine_running(lab, controllers):
    c = controllers()
    c.do("commission", BOTH, wipe=True)
    settings, started = lab.sh("node2", "cat /etc/docker/daemon.json"), lab.sh(
        "node2", "systemctl show -p InvocationID docker"
    )
    job = c.do("update", ["node2"], state="failed", vars={"docker_daemon_options": {"no-such-key": 1}})
    assert "no-such-key" in said(job) and lab.sh("node2", "systemctl show -p InvocationID docker") == started
    job = c.do("update", ["node2"], state="failed", vars={"docker_daemon_options": {"storage-driver": "none-such"}})
    assert "previous settings again" in job["nodes"][0]["message"]
    assert lab.sh("node2", "docker info >/dev/null && cat /etc/docker/daemon.json") == settings
    lab.sh("node2", "sed -i '1s/{/{\"mtu\": 1400,/' /etc/docker/daemon.json")
    assert '{"mtu": 1400}' in said(c.do("update", ["node2"]), "warnings")
    assert "1400" in lab.sh("node2", "cat /etc/docker/daemon.json.*.replaced")
    lab.sh("node2", "docker volume create stays")
    c.do("decommission", ["node2"], level="membership", force=True)
    c.do("commission", ["node2"])
    assert lab.sh("node2", "docker volume ls -q") == "stays"
