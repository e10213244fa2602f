"""A swarm and a container of the operator outlast a commission that goes wrong, and the decommission of every manager.

The tests run in order.
"""

import pytest

import lived
import product

pytestmark = pytest.mark.full

lab = product.running_lab("kept", nodes=2)

FOLDER = "/var/lib/clusterctl-node"
# While /run/hold exists, a restart of the engine does not return.
LIFE = """set -e
mkdir -p /etc/systemd/system/docker.service.d
cat >/etc/systemd/system/docker.service.d/hold.conf <<'END'
[Service]
ExecStartPost=/bin/sh -c 'while [ -e /run/hold ]; do touch /run/held; sleep 0.2; done'
END
systemctl daemon-reload
docker run -d --name db --stop-timeout 1 -v pgdata:/data box:1 /busybox sleep 100000
echo rows >/var/lib/docker/volumes/pgdata/_data/db
docker swarm init --advertise-addr eth0
echo x | docker secret create db_password -
"""
FAILURE = """
- name: Fail on request
  ansible.builtin.fail: {msg: failed on request}
  when: fail_verify | default(false)
"""
KILL_MODULES = (
    "for file in $(grep -lsa '^CLUSTERCTL_RUN_ID=' -z /proc/[0-9]*/environ); do kill -9 $(echo $file | cut -d/ -f3);"
    " done"
)


@pytest.fixture(scope="module")
def manifest(lab):
    lived.install_engine(lab, "node1")
    lab.sh("node1", LIFE)
    product.Product.until(
        lambda: lab.sh("node1", "docker network ls -q --filter name=docker_gwbridge"),
        60,
        "the new swarm has made its bridge",
    )
    return lived.manifest(lab, "node1")


@pytest.fixture(scope="module")
def c(lab, manifest, tmp_path_factory):
    playbooks = product.playbooks_with(tmp_path_factory.mktemp("ansible"))
    with open(playbooks.parent / "roles/swarm/tasks/verify.yml", "a") as door:
        door.write(FAILURE)
    controller = product.Product(lab, tmp_path_factory.mktemp("c"), playbooks)
    controller.start()
    controller.cli("global", "set", "vip_provider=external")
    for node in ("node1", "node2"):
        controller.cli("node", "add", node, "--addr", lab.address(node), "--host-group", "service-master")
    yield controller
    controller.stop()


def assert_only_member(lab, c, node):
    c.until(
        lambda: lab.sh(node, "docker node ls --format '{{.Self}} {{.Availability}} {{.ManagerStatus}}'", check=False)
        == "true Active Leader",
        60,
        node + " leads the swarm alone",
    )
    assert lab.sh(node, "docker secret ls --format '{{.Name}}'") == "db_password"


def codes(job):
    return {warning["code"] for warning in job["warnings"]}


def test_nothing_changes_if_the_record_does_not_fit_on_the_disk(lab, c, manifest):
    lab.sh(
        "node1", f"mkdir {FOLDER} && mount -t tmpfs -o size=4k full {FOLDER} && head -c 4096 /dev/zero >{FOLDER}/filler"
    )
    try:
        job = c.do("commission", ["node1"], state="failed", keep_existing=True)
        assert FOLDER + "/before.json: No space left on device" in job["nodes"][0]["message"], c.explain(job)
        assert lab.sh("node1", "ls " + FOLDER) == "filler"
    finally:
        lab.sh("node1", f"umount {FOLDER} && rmdir {FOLDER}")
    assert lived.manifest(lab, "node1") == manifest


def test_the_cleanup_before_a_repeated_commission_spares_the_swarm_and_what_was_added(lab, c, manifest):
    c.do(
        "commission",
        ["node1", "node2"],
        state="failed",
        keep_existing=True,
        keep_on_failure=True,
        vars={"fail_verify": True},
    )
    assert len(lab.sh("node1", "docker node ls -q -f role=manager").split()) == 2
    lab.sh("node1", "docker volume create added; docker network create added")
    # In this order node1 is cleaned first, and the check then refuses node2 as the first manager.
    job = c.do("commission", ["node2", "node1"], state="failed", keep_existing=True)
    assert job["reason"] == "check_failed", c.explain(job)
    assert_only_member(lab, c, "node1")
    assert lived.missing(lab, "node1", manifest) == []
    assert (
        lab.sh(
            "node1", "docker volume ls -q -f name=added; docker network ls -f name=added --format '{{.Name}}'"
        ).split()
        == ["added"] * 2
    )


def test_a_resumed_commission_starts_the_containers_that_the_killed_one_stopped(lab, c):
    lab.sh("node1", "touch /run/hold")
    job = c.submit("commission", ["node1"], keep_existing=True, vars={"docker_log_max_size": "11m"})
    c.until(
        lambda: lab.sh("node1", "ls /run/held", check=False) or c.job(job)["state"] == "failed",
        600,
        "the engine restarts",
    )
    c.power_cut()
    lab.sh("node1", KILL_MODULES + "; rm /run/hold", check=False)
    c.start()
    assert c.wait(job)["state"] == "interrupted", c.explain(c.job(job))
    assert lab.sh("node1", "docker inspect -f '{{.State.Status}}' db") == "exited"
    c.cli("job", "resume", job)
    assert c.lifecycle("node1") == "Allocated" and lab.sh("node1", "docker exec db /busybox cat /data/db") == "rows"
    assert_only_member(lab, c, "node1")


def test_a_promotion_warns_of_autolock_without_its_key(lab, c):
    lab.sh("node1", "docker swarm update --autolock=true")
    try:
        assert "autolock" not in codes(c.do("commission", ["node2"], host_group="service-worker"))
        assert "autolock" in codes(c.do("promote", ["node2"]))
    finally:
        lab.sh("node1", "docker swarm update --autolock=false")


def test_a_manager_that_was_added_keeps_the_swarm_when_it_leaves_last(lab, c):
    assert "swarm_kept" not in codes(c.do("decommission", ["node1"], force=True, allow_outage=True))
    assert lab.sh(
        "node1", "docker exec db /busybox cat /data/db; docker info -f '{{.Swarm.LocalNodeState}}'"
    ).split() == ["rows", "inactive"]
    assert "swarm_kept" in codes(c.do("decommission", ["node2"], level="images", force=True))
    assert_only_member(lab, c, "node2")
    assert lab.sh("node2", "systemctl is-enabled docker") == "enabled"
