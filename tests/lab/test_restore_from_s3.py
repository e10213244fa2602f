"""The controller and all managers are destroyed, and come back from an S3 server alone. Each test builds on the one
before.

node1 to node3 are the old managers, node4 is a worker, and node5 is the fresh machine. node6 runs SeaweedFS.
"""

import json
import shutil
import subprocess
import time

import pytest

import product
from real_cluster import both_say, give_image
from site_server import Site, needs_s3

pytestmark = [pytest.mark.full, needs_s3]

OLD = ["node1", "node2", "node3"]
ETCDCTL = "set -a; . /etc/etcd/etcdctl.env; etcdctl "
SERVICE = (
    "docker service create --detach --no-resolve-image --endpoint-mode dnsrr --stop-grace-period 1s --secret word "
)

lab = product.running_lab("from-s3", nodes=6)
c = product.running_controller(imported=False)


def content(lab, on):
    def specs(kind):
        return {
            one["ID"]: one["Spec"] for one in json.loads(lab.sh(on, f"docker {kind} inspect $(docker {kind} ls -q)"))
        }

    keys = json.loads(lab.sh(on, ETCDCTL + "get --prefix '' -w json"))["kvs"]
    return {
        "services": specs("service"),
        "secrets": specs("secret"),
        "etcd": {one["key"]: one["value"] for one in keys},
    }


def container_of(lab, c, service):
    return c.until(lambda: lab.sh("node4", "docker ps -q -f name=" + service), 120, "a task of " + service)


@pytest.fixture(scope="module", name="seen")
def what_the_operator_keeps_and_the_tests_have_seen(lab, tmp_path_factory):
    folder = tmp_path_factory.mktemp("safe")
    s3 = Site(lab, "node6").serve_s3()
    (folder / "secret").write_text(s3["secretkey"])
    (folder / "wrong").write_text("not the secret")
    subprocess.run(["age-keygen", "-o", folder / "key.txt"], check=True, capture_output=True)
    return {
        "safe": folder,
        "key": folder / "key.txt",
        "place": [
            f"{s3['regionendpoint']}/{s3['bucket']}/site",
            "--access-key",
            s3["accesskey"],
            "--secret-key-file",
            folder / "secret",
        ],
    }


def test_a_cluster_is_filled(lab, c):
    c.cli("global", "set", "service_vip=" + lab.vip)
    for name in OLD + ["node4"]:
        c.cli(
            "node",
            "add",
            name,
            "--addr",
            lab.address(name),
            "--host-group",
            "service-master" if name in OLD else "service-worker",
        )
    c.do("commission", OLD + ["node4"])
    give_image(lab, "node4")
    lab.sh(
        "node1",
        "set -e; echo sesame | docker secret create word -; "
        + SERVICE
        + "--name kept --constraint node.hostname==node4 box:1 /busybox sleep 100000; "
        + ETCDCTL
        + "put /app/colour blue; etcdctl put /app/size 7",
    )
    container_of(lab, c, "kept")


def test_the_schedule_copies_both_backups_and_old_copies_expire(lab, c, seen):
    public = subprocess.check_output(["age-keygen", "-y", seen["key"]], text=True).strip()
    policy = ["cluster", "backup-policy", "--every", "1d", "--keep", "1", "--recipient", public, "--to"]
    assert "SignatureDoesNotMatch" in c.cli(*policy, *seen["place"][:-1], seen["safe"] / "wrong", code=65).stderr
    seen["content"], seen["task"] = content(lab, "node1"), container_of(lab, c, "kept")
    c.cli(*policy, *seen["place"])
    c.until(lambda: c.rest("GET", "/v1/backups/policy")["copy"]["backups"], 300, "the copy")
    c.until(
        lambda: len(c.cli("restore", *seen["place"], "--list", "-q").stdout.split()) == 1, 60, "only the newest set"
    )
    assert "Backup" not in json.dumps(c.rest("GET", "/v1/health"))


def test_controller_and_managers_are_destroyed_and_come_back(lab, c, seen):
    c.power_cut()
    shutil.rmtree(c.state)
    for file in (c.config, c.directory / "sealing.key"):
        file.unlink()
    for name in OLD:
        lab.run("kill", name)
    c.directory = seen["safe"] / "fresh"
    c.config, c.state = c.directory / "clusterctl.yml", c.directory / "state"

    began = time.monotonic()
    print(
        c.cli("restore", *seen["place"], "--identity", seen["key"], "--config", c.config, "--state-dir", c.state).stdout
    )
    assert f"{c.directory}/ssh.private_key" in c.config.read_text(), "the SSH key is that of the backup"
    c.start()
    print(f"the controller runs after {time.monotonic() - began:.1f} s")
    c.cli("node", "add", "node5", "--addr", lab.address("node5"))
    c.cli("manager", "ls", "--refresh", code=None)
    c.cli(
        "cluster",
        "recover",
        "--from-backup",
        "latest",
        "node5",
        "--identity",
        seen["key"],
        "--i-have-powered-it-off",
        "--yes",
    )
    print(f"the cluster runs after {time.monotonic() - began:.0f} s")
    assert [c.lifecycle(name) for name in ("node4", "node5")] == ["Allocated"] * 2


def test_services_secrets_and_keys_are_those_of_the_backup(lab, c, seen):
    assert content(lab, "node5") == seen["content"] and len(seen["content"]["etcd"]) >= 2
    both_say(lab, "node5", ["node5"])
    assert container_of(lab, c, "kept") == seen["task"]
    lab.sh("node5", SERVICE + "--name later --constraint node.hostname==node4 box:1 /busybox sleep 100000")
    assert lab.sh("node4", f"docker exec {container_of(lab, c, 'later')} /busybox cat /run/secrets/word") == "sesame"


def test_the_restored_controller_goes_on_copying(c, seen):
    c.cli("cluster", "backup")
    newest = c.rest("GET", "/v1/backups/latest")["id"]
    assert f"backup {newest} belongs to it" in c.cli("cluster", "backups", "copy").stdout
    assert c.rest("GET", "/v1/backups/policy")["copy"]["backups"] == [newest]
    assert (
        newest in c.cli("restore", *seen["place"], "--identity", seen["key"], "--trial", seen["safe"] / "trial").stdout
    )
