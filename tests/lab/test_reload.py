"""A real engine takes the settings that it can reload without a restart, and no task moves. The tests run in order."""

import json

import pytest

import product
from real_cluster import create, give_image

pytestmark = pytest.mark.full
NODES = ["node1", "node2"]
# Nothing is pulled, so these addresses are never contacted.
SETTINGS = {
    "debug": True,
    "default-ipc-mode": "shareable",
    "default-shm-size": "128m",
    "insecure-registries": ["127.0.0.2:5000"],
    "labels": ["tier=web", "disk=ssd"],
    "max-concurrent-downloads": 7,
    "max-concurrent-uploads": 2,
    "registry-mirrors": ["http://127.0.0.1:9"],
    "shutdown-timeout": 40,
}

lab = product.running_lab("reload", nodes=2)


@pytest.fixture(scope="module", name="c")
def cluster_with_a_service(lab, tmp_path_factory):
    c = product.Product(lab, tmp_path_factory.mktemp("c"), looks={"enabled": False})
    c.start()
    try:
        for node, group in zip(NODES, ("manager", "worker")):
            c.cli("node", "add", node, "--addr", lab.address(node), "--host-group", group)
        c.do("commission", NODES)
        give_image(lab, *NODES)
        create(lab, "web", "--replicas 2 --replicas-max-per-node 1")
        c.until(lambda: all(lab.sh(node, "docker ps -q -f name=web") for node in NODES), 120, "the tasks run")
        yield c
    finally:
        c.stop()


def running(lab):
    return [lab.sh(node, "systemctl show -p InvocationID docker; docker ps -q -f name=web") for node in NODES]


def info(lab, node="node2"):
    return json.loads(lab.sh(node, "docker info --format '{{json .}}'"))


def set_options(c, options):
    c.rest("PATCH", "/v1/globals", {"vars": {"docker_daemon_options": options}}, status=200)


def stage_names(job):
    return {stage["name"] for stage in job["stages"]}


@pytest.mark.parametrize("options", [SETTINGS, {}], ids=["set", "removed"])
def test_settings_come_and_go_without_a_restart(lab, c, options):
    before = running(lab)
    set_options(c, options)
    assert "drain" not in c.cli("node", "update", "--allow-outage", "--plan").stdout
    assert stage_names(c.do("update", NODES, allow_outage=True)) == {"check", "observe", "site", "verify"}
    assert running(lab) == before
    for node in NODES:
        seen, written = info(lab, node), json.loads(lab.sh(node, "cat /etc/docker/daemon.json"))
        assert sorted(seen["Labels"]) == sorted(options.get("labels", [])) and seen["Debug"] == bool(options)
        assert bool(seen["RegistryConfig"]["Mirrors"]) == bool(options)
        assert ("127.0.0.2:5000" in seen["RegistryConfig"]["IndexConfigs"]) == bool(options)
        assert {key: written[key] for key in SETTINGS if key in written} == options
    made = "id=$(docker create box:1 /busybox); docker inspect -f '{{.HostConfig.ShmSize}}' $id; docker rm $id >&2"
    assert int(lab.sh("node2", made)) == (128 if options else 64) << 20
    assert all(node["up_to_date"] for node in c.do("update", NODES, allow_outage=True)["nodes"])


def test_a_value_that_the_engine_refuses_changes_nothing(lab, c):
    before, text = running(lab), lab.sh("node2", "cat /etc/docker/daemon.json")
    wrong = {"docker_daemon_options": {"labels": ["a=1"], "registry-mirrors": ["ftp://127.0.0.1"]}}
    job = c.do("update", ["node2"], state="failed", vars=wrong)
    assert "ftp" in c.explain(job) and "drain" not in stage_names(job)
    assert running(lab) == before and not info(lab)["Labels"]
    assert lab.sh("node2", "cat /etc/docker/daemon.json") == text
    c.do("update", ["node2"])  # It drains a node on which a job has failed.
    assert running(lab)[1].split()[0] == before[1].split()[0], "the engine has not restarted"


def test_another_setting_beside_them_restarts_the_engine_after_a_drain(lab, c):
    before = running(lab)
    set_options(c, {"labels": ["a=1"], "experimental": True})
    assert "drain" in stage_names(c.do("update", ["node2"], accept_downtime=True))
    assert running(lab)[1].split()[0] != before[1].split()[0]
    assert info(lab)["ExperimentalBuild"] and info(lab)["Labels"] == ["a=1"]
