"""A swarm with autolock and two managers. In order: every test builds on the one before."""

import pytest

import product
from real_cluster import managers

pytestmark = pytest.mark.full

MANAGERS = ["node1", "node2"]

lab = product.running_lab("autolock", nodes=2)


@pytest.fixture(scope="module", name="c")
def two_managers(lab, tmp_path_factory):
    controller = product.Product(lab, tmp_path_factory.mktemp("c"))
    controller.start()
    controller.cli("global", "set", "vip_provider=external")
    for name in MANAGERS:
        controller.cli("node", "add", name, "--addr", lab.address(name), "--host-group", "service-master")
    controller.do("commission", MANAGERS)
    lab.sh("node1", "docker swarm update --autolock=true")
    controller.key = lab.sh("node1", "docker swarm unlock-key -q")
    controller.ids = member_ids(lab)
    yield controller
    controller.stop()


def member_ids(lab):
    return sorted(lab.sh("node1", "docker node ls -q").split())


def engine_start(lab):
    return lab.sh("node2", "systemctl show -p InvocationID docker.service")


def test_without_the_key_nothing_is_restarted(lab, c):
    before = engine_start(lab)
    assert "come back locked" in c.cli("node", "reboot", "node2", "--allow-outage", "--plan", code=65).stderr
    assert "come back locked" in c.do("reboot", ["node2"], state="failed", allow_outage=True)["error"]
    job = c.do("update", ["node2"], state="failed", allow_outage=True, vars={"docker_log_max_size": "11m"})
    assert "come back locked" in job["error"] and "swarm_unlock_key" in job["hint"]
    c.do("update", ["node2"], allow_outage=True)
    assert engine_start(lab) == before and c.conditions("node2") == set()


def test_a_locked_manager_is_named_and_not_updated(lab, c):
    lab.sh("node2", "systemctl restart docker")
    assert "is locked" in c.do("verify", ["node2"], state="failed")["error"]
    said = c.cli("node", "update", "node2", "--allow-outage", code=None)
    assert (
        said.returncode != 0
        and "is locked" in " ".join(said.stdout.split())
        and "censored" not in said.stdout + said.stderr
    )


def test_only_the_right_key_unlocks(lab, c):
    assert (
        "does not unlock"
        in c.do("unlock", ["node2"], state="failed", vars={"swarm_unlock_key": "SWMKEY-1-" + "A" * 43})["error"]
    )
    c.cli("global", "set", "swarm_unlock_key=" + c.key)
    c.cli("node", "unlock", "node2")
    assert managers(lab, "node1") == MANAGERS and member_ids(lab) == c.ids


def test_with_the_key_a_manager_comes_back(lab, c):
    before = engine_start(lab)
    c.do("update", ["node2"], allow_outage=True, services=["docker"], vars={"docker_log_max_size": "11m"})
    assert engine_start(lab) != before
    c.until(lambda: "Reachable" in lab.sh("node2", "docker node ls", check=False))
    c.rest("PATCH", "/v1/nodes/node2", {"spec": {"vars": {"docker_log_max_size": "11m"}}}, status=200)
    c.do("reboot", ["node2"], allow_outage=True)
    assert managers(lab, "node2") == MANAGERS and member_ids(lab) == c.ids


def test_an_update_unlocks(lab, c):
    lab.sh("node2", "systemctl restart docker")
    c.do("update", ["node2"], allow_outage=True)
    assert managers(lab, "node1") == MANAGERS and member_ids(lab) == c.ids


def test_all_managers_are_unlocked_at_once(lab, c):
    for name in MANAGERS:
        lab.sh(name, "systemctl restart docker")
    c.cli("node", "unlock")
    assert managers(lab, "node1") == MANAGERS and member_ids(lab) == c.ids
    c.assert_no_run_keeps(c.key)
