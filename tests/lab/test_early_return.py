"""A database waits only for what decides its node's return, and a node that is not sound gets no task."""

import contextlib
import shlex

import pytest

import product
from real_cluster import give_image, swarm, tasks

pytestmark = pytest.mark.full

lab = product.running_lab("early", 2)

ACTIVATION = ("activate", "Set the availability")
DATA = "/var/lib/docker/volumes/rows/_data"
CREATE = "docker service create --detach --no-resolve-image --endpoint-mode dnsrr --name %s box:1 /busybox sh -c %s"
DATABASE = "trap '/busybox touch /data/stopped; exit' TERM; /busybox touch /data/started; /busybox sleep 100000 & wait"


@pytest.fixture(scope="module", name="c")
def manager_and_worker_with_a_database(lab, tmp_path_factory):
    c = product.Product(lab, tmp_path_factory.mktemp("c"))
    c.start()
    for name, group in (("node1", "service-master"), ("node2", "service-worker")):
        c.cli("node", "add", name, "--addr", lab.address(name), "--host-group", group)
    c.cli("global", "set", "swarm_verify_wait=15", "docker_wait=15")
    c.do("commission", ["node1", "node2"])
    give_image(lab, "node1", "node2")
    lab.sh(
        "node1",
        "docker node update --availability pause node1; "
        + CREATE % ("db --mount source=rows,target=/data", shlex.quote(DATABASE)),
    )
    c.until(lambda: tasks(lab, "db") == ["node2"], 120, "the database runs")
    lab.sh("node1", "docker node update --availability active node1")
    yield c
    c.stop()


@contextlib.contextmanager
def at_boot(lab, command, order="Before=docker.service"):
    """The unit is enabled, and does not run before the next boot."""
    unit = (
        f"[Unit]\n{order}\n[Service]\nType=oneshot\nExecStart=/bin/sh -c"
        f" {shlex.quote(command)}\n[Install]\nWantedBy=multi-user.target\n"
    )
    lab.feed("node2", "cat >/etc/systemd/system/late.service; systemctl enable -q late", unit.encode())
    try:
        yield
    finally:
        lab.sh("node2", "systemctl disable -q late; rm /etc/systemd/system/late.service; systemctl daemon-reload")


def stage_of_activation(c, job):
    return next(
        event["stage"]
        for event in c.events(job["id"])
        if event["event"] == "result" and (event["door"], event["task"]) == ACTIVATION
    )


def assert_back_without_a_failed_task(lab):
    assert tasks(lab, "db") == ["node2"] and {row[0] for row in swarm(lab, "node1").values()} == {"Active"}
    assert tasks(lab, "db", None)[0] == "node2", "no task has hit the guard on node1"


def test_a_reboot_stops_the_database_last_and_starts_it_while_a_slow_unit_is_starting(lab, c):
    lab.sh(
        "node1",
        "docker node update --availability pause node1; "
        + CREATE % ("slow --stop-grace-period 5s", "'/busybox sleep 100000; :'"),
    )
    c.until(lambda: tasks(lab, "slow") == ["node2"], 120, "the neighbour runs")
    lab.sh("node1", "docker node update --availability active node1")
    with at_boot(
        lab,
        f"rm {DATA}/started; for i in $(seq 90); do [ -e {DATA}/started ] && exec touch /run/saw-it; sleep 1; done",
        "",
    ):
        c.do("reboot", ["node2"])
        assert lab.sh("node2", "ls /run/saw-it")
    moved = lab.sh(
        "node1", "date +%s.%N -d $(docker inspect -f '{{.State.StartedAt}}' $(docker ps -aq -f name=slow | tail -n 1))"
    )
    assert float(moved) < float(lab.sh("node2", f"stat -c %.3Y {DATA}/stopped"))
    lab.sh("node1", "docker service rm slow")
    assert tasks(lab, "db") == ["node2"]


def test_an_update_activates_the_node_in_the_run_that_restarts_its_engine(lab, c):
    lab.sh("node1", "docker swarm update --task-history-limit 2")
    assert stage_of_activation(c, c.do("update", ["node2"], vars={"docker_log_max_size": "33m"})) == "site"
    assert_back_without_a_failed_task(lab)


def test_the_end_of_a_maintenance_activates_the_node_in_its_verification(lab, c):
    c.do("maintenance-enter", ["node2"], accept_downtime=True)
    assert stage_of_activation(c, c.do("maintenance-exit", ["node2"])) == "verify" and tasks(lab, "db") == ["node2"]


@pytest.mark.parametrize(
    "fault, repair, code",
    [
        (
            "iptables -I INPUT -p udp --dport 4789 -j DROP",
            "iptables -D INPUT -p udp --dport 4789 -j DROP",
            "port_closed",
        ),
        ("mount --bind /bin/false /usr/sbin/runc", "umount /usr/sbin/runc", ""),
    ],
    ids=["cut overlay", "broken engine"],
)
def test_a_node_that_comes_back_with_a_fault_gets_no_task(lab, c, fault, repair, code):
    with at_boot(lab, fault):
        job = c.do("reboot", ["node2"], "failed")
    assert job["nodes"][0]["stage"] == "verify" and code in job["nodes"][0].get("code", ""), c.explain(job)
    assert swarm(lab, "node1")["node2"][0] == "Drain" and not tasks(lab, "db")
    lab.sh("node2", repair)
    c.do("maintenance-exit", ["node2"])
    assert tasks(lab, "db") == ["node2"]


def test_a_node_that_comes_back_without_a_mount_gets_no_task(lab, c):
    mount = "mount --bind /var/lib/docker/disk /srv/files"  # Only that folder of a lab node is on another file system.
    lab.sh("node2", "mkdir /var/lib/docker/disk /srv/files; " + mount)
    lab.sh(
        "node1",
        CREATE
        % (
            "files --constraint node.hostname==node2 --mount type=bind,source=/srv/files,target=/data",
            shlex.quote(DATABASE),
        ),
    )
    c.until(lambda: tasks(lab, "files") == ["node2"], 120, "the service runs")
    job = c.do("reboot", ["node2"], "failed", accept_downtime=True)
    assert (
        job["nodes"][0]["code"] == "mount_missing"
        and swarm(lab, "node1")["node2"][0] == "Drain"
        and not tasks(lab, "db")
    )
    lab.sh("node2", mount)
    c.do("maintenance-exit", ["node2"])
    lab.sh("node1", "docker service rm files")
    c.until(lambda: lab.sh("node2", "umount /srv/files && echo done", check=False), 120, "the mount is free")


def test_a_fault_that_shows_after_the_activation_stops_the_job_and_leaves_the_database_running(lab, c):
    late = (
        f"rm {DATA}/started; until [ -e {DATA}/started ]; do sleep 0.2; done; iptables -I INPUT -p udp --dport 7946 -j"
        " DROP"
    )
    with at_boot(lab, late, ""):
        job = c.do("reboot", ["node2"], "failed")
    assert job["nodes"][0]["code"] == "port_closed" and "runs_tasks" in [warning["code"] for warning in job["warnings"]]
    started = c.until(lambda: lab.sh("node2", "docker ps -q -f name=db"), 60, "the database runs")
    lab.sh("node2", "iptables -D INPUT -p udp --dport 7946 -j DROP")
    c.do("maintenance-exit", ["node2"])
    assert lab.sh("node2", "docker ps -q -f name=db") == started and c.lifecycle("node2") == "Allocated"
