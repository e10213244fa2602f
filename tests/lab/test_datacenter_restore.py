"""The smallest part of examples/datacenter loses its managers and its registry, and gets UCP, DTR and volplugin back.
Each test builds on the one before.

node1 is the manager, and node4 carries the registry. node2 and node3 become the new managers, and node5 is added
afterwards. CLUSTERCTL_TEST_KEEP=FOLDER keeps nodes and controller there, and the next call goes on with them.
"""

import json
import os
import pathlib

import pytest

import datacenter
from cluster import HURRY, Https, Ucp  # The module datacenter has put its folder on the path.
from real_cluster import give_image

pytestmark = pytest.mark.full

NEW = ["node2", "node3"]
IN_VOLUME = "docker run --rm --network none -v shared/letters:/data box:1 /busybox sh -c '%s'"
REMOVE_CONTAINERS = "docker rm -f $(docker ps -aq -f name=dtr-)"


@pytest.fixture(scope="module", name="site")
def five_nodes(tmp_path_factory):
    keep = os.environ.get("CLUSTERCTL_TEST_KEEP")
    made = datacenter.Site(
        pathlib.Path(keep) if keep else tmp_path_factory.mktemp("dc"),
        "dcrestore",
        5,
        ("mirantis/ucp 3.8.11", "mirantis/dtr 2.9.27"),
    )
    made.begin(again=(made.directory / "state").exists())
    yield made
    if keep:
        made.c.stop()
    else:
        made.end()


def ucp_on(site, node):
    ucp = Ucp(site.lab.address(node))
    assert ucp.log_in(password=datacenter.PASSWORD) == 200
    return ucp


def add_user(site, node, name):
    assert ucp_on(site, node).ask("/accounts", "-d", json.dumps({"name": name}), method="POST")[0] == 201


def users(site, node):
    return [one["name"] for one in ucp_on(site, node).json("/accounts")["accounts"]]


def ask_registry(site, node, path, *options, method="GET"):
    status, _, body = Https(site.lab.address(node)).ask(
        "/api/v0/" + path, "-u", "admin:" + datacenter.PASSWORD, *options, method=method
    )
    assert status in (200, 201), (status, body)
    return json.loads(body)


def add_repository(site, name):
    ask_registry(site, "node4", "repositories/admin", "-d", json.dumps({"name": name}), method="POST")


def repositories(site, node="node4"):
    return [one["name"] for one in ask_registry(site, node, "repositories/")["repositories"]]


def replica(site):
    return ask_registry(site, "node4", "meta/settings")["replicaID"]


def authorities(site, node):
    urls = site.lab.sh(
        node, "docker info -f '{{range .Swarm.Cluster.Spec.CAConfig.ExternalCAs}}{{.URL}} {{end}}'"
    ).split()
    return sorted(name for name in site.nodes for url in urls if f"//{site.lab.address(name)}:12381/" in url)


def recover(site, *words):
    """Returns the codes of the job's warnings."""
    site.c.cli("cluster", "recover", *words, "--i-have-powered-it-off", "--yes", timeout=2400)
    job = site.c.job(
        site.c.rest("GET", "/v1/jobs?limit=1&kind=" + ("recover" if "--from" in words else "restore"))["jobs"][0]["id"]
    )
    print(" ".join(words) + ":", datacenter.seconds(job))
    return {warning["code"] for warning in job["warnings"]}


def lose(site, *nodes):
    for node in nodes:
        site.lab.run("kill", node)
    site.c.cli("manager", "ls", "--refresh", code=None)


def test_the_example_is_applied(site):
    for node in site.nodes:
        site.lab.sh(node, HURRY)
    site.in_folder = ["node1", "node4"]
    site.apply()
    assert authorities(site, "node1") == ["node1"]


def test_a_backup_holds_all_services(site):
    add_user(site, "node1", "alice")
    add_repository(site, "saved")
    give_image(site.lab, "node4")
    site.lab.sh(
        "node4",
        "docker volume create -d volcontiv -o mount=127.0.0.1:/export/letters shared/letters && "
        + IN_VOLUME % "echo dear >/data/first",
    )
    site.lab.sh("node1", "docker volume create precious")
    site.c.cli("cluster", "backup")
    (backup,) = json.loads(site.c.cli("cluster", "backups", "-o", "json").stdout)
    assert sorted(backup["services"]) == ["dtr", "etcd", "swarm", "ucp", "volplugin"]
    assert [backup["services"]["dtr"][name] for name in ("member_id", "storage")] == [replica(site), "registry/images"]
    fetched = site.c.state.parent / "fetched.tar"
    site.c.cli("cluster", "backups", "fetch", "--to", str(fetched))
    archive = fetched.read_bytes()
    fetched.unlink()
    assert [secret for secret in site.secrets() if secret.encode() in archive] == [
        datacenter.LICENCE
    ], "UCP saves its licence, but no password"
    add_user(site, "node1", "too-late")
    add_repository(site, "later")
    lose(site, "node1")
    for node in NEW:
        site.c.cli("node", "add", node, "--addr", site.lab.address(node), "--host-group", "service-master")


def test_the_restore_brings_back_ucp_and_the_volumes_and_keeps_the_registry(site):
    recover(site, "--from-backup", "latest", *NEW)
    assert users(site, "node3") == ["admin", "alice"]
    assert site.lab.sh("node4", IN_VOLUME % "/busybox cat /data/first") == "dear"
    assert repositories(site) == ["saved", "later"]
    assert site.lists() == {
        "swarm": NEW + ["node4"],
        "ucp": NEW + ["node4"],
        "etcd": NEW,
        "volplugin": NEW,
        "dtr": ["node4"],
    }
    assert authorities(site, "node2") == NEW
    assert site.lab.sh("node3", "docker info -f '{{.Swarm.Cluster.Spec.Raft.SnapshotInterval}}'") == "10000"
    authority = site.directory / "ucp-ca.pem"
    controller = Https(site.lab.address("node2"))
    authority.write_bytes(controller.ask("/ca")[2])
    controller.options = ["--cacert", str(authority)]
    assert controller.ask("/_ping")[0] == 200, "the certificate names the new manager"


def test_a_replica_that_has_only_its_volumes_is_repaired(site):
    site.lab.sh("node4", REMOVE_CONTAINERS)
    assert "dtr_repaired" in recover(site, "--from-backup", "latest", "node4")
    assert repositories(site) == ["saved", "later"]


def test_a_registry_without_data_returns_to_the_backup(site):
    before = replica(site)
    site.lab.sh("node4", REMOVE_CONTAINERS + " && docker volume rm $(docker volume ls -q -f name=dtr-)")
    assert "dtr_restored" in recover(site, "--from-backup", "latest", "node4")
    assert (replica(site), repositories(site)) == (before, ["saved"])
    assert "registry/images" in site.lab.sh("node4", "docker inspect -f '{{.Mounts}}' dtr-registry-" + before)


def test_a_new_node_and_the_old_manager_join(site):
    site.c.cli(
        "node",
        "add",
        "node5",
        "--addr",
        site.lab.address("node5"),
        "--host-group",
        "service-worker",
        "--capabilities",
        "dtr-replica",
    )
    site.c.do("commission", ["node5"])
    site.lab.run("start", "node1")
    site.c.do("commission", ["node1"], keep_existing=True)
    managers = ["node1"] + NEW
    assert site.lists("node1") == {
        "swarm": site.nodes,
        "ucp": site.nodes,
        "etcd": managers,
        "volplugin": managers,
        "dtr": ["node4", "node5"],
    }
    assert repositories(site, "node5") == ["saved"]
    assert "precious" in site.lab.sh("node1", "docker volume ls -q").split()
    assert (
        "shared/letters" in site.lab.sh("node1", "/usr/local/lib/clusterctl-volplugin/volcli volume list-all").split()
    )


def test_a_recovery_restores_ucp_with_the_survivors_users(site):
    add_user(site, "node2", "bob")
    lose(site, "node1", "node2")
    assert not recover(site, "--from", "node3") & {"older_data", "left_by_hand", "stage_failed", "ucp_not_ready"}
    assert users(site, "node3") == ["admin", "alice", "bob"]
    assert authorities(site, "node3") == ["node3"]
    assert repositories(site) == ["saved"]
    assert site.lab.sh("node4", IN_VOLUME % "/busybox cat /data/first") == "dear"
