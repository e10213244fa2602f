"""All managers are destroyed, and an encrypted backup is restored on other machines. Each test builds on the one
before.

node1 and node2 are the old managers, node3 is a worker, node4 joins after the backup, and node5 and node6 are the fresh
machines.
"""

import json

import pytest

import product
from real_cluster import both_say, give_image, holders, swarm

pytestmark = pytest.mark.full

OLD, NEW = ["node1", "node2"], ["node5", "node6"]
ETCDCTL = "set -a; . /etc/etcd/etcdctl.env; etcdctl "
SERVICE = (
    "docker service create --detach --no-resolve-image --endpoint-mode dnsrr --stop-grace-period 1s --network inner"
    " --secret word --config page "
)

lab = product.running_lab("restore", nodes=6)
c = product.running_controller(imported=False)


def content(lab, on):
    """Returns what a restore must bring back."""

    def inspect(kind, ids, *keys):
        return {
            one.get("ID") or one["Id"]: [one[key] for key in keys]
            for one in json.loads(lab.sh(on, f"docker {kind} inspect $({ids})"))
        }

    keys = json.loads(lab.sh(on, ETCDCTL + "get --prefix '' -w json"))["kvs"]
    return {
        "services": inspect("service", "docker service ls -q", "Spec"),
        "secrets": inspect("secret", "docker secret ls -q", "Spec"),
        "configs": inspect("config", "docker config ls | awk 'NR > 1 && !/clusterctl-volumes/ { print $1 }'", "Spec"),
        "worker": inspect("node", "echo node3", "Spec"),
        "networks": inspect("network", "docker network ls -q -f driver=overlay", "Name", "IPAM"),
        "etcd": {one["key"]: one["value"] for one in keys},
        "swarm": lab.sh(
            on,
            "docker info -f '{{json .Swarm.Cluster.Spec}} {{.Swarm.Cluster.ID}} {{.Swarm.Cluster.TLSInfo.TrustRoot}}'",
        ),
    }


def processes(lab):
    return lab.sh(
        "node3", "cat /run/docker.pid; docker inspect -f ' {{.Id}} {{.State.Pid}}' $(docker ps -q -f name=kept)"
    )


def read_inside(lab, c, node, service):
    container = c.until(lambda: lab.sh(node, "docker ps -q -f name=" + service), 120, f"a task of {service} on {node}")
    return lab.sh(node, f"docker exec {container} /busybox cat /run/secrets/word /page")


@pytest.fixture(scope="module", name="seen")
def what_the_tests_have_seen():
    return {}


def test_a_cluster_is_filled(lab, c):
    c.cli("global", "set", "service_vip=" + lab.vip, "backup_passphrase=a long lab phrase")
    for number in range(1, 7):
        name = f"node{number}"
        c.cli(
            "node",
            "add",
            name,
            "--addr",
            lab.address(name),
            "--host-group",
            "service-master" if name in OLD else "service-worker",
        )
    c.do("commission", OLD + ["node3"])
    give_image(lab, "node3")
    lab.sh(
        "node1",
        "set -e; docker swarm update --autolock=true --task-history-limit 3; docker node update --label-add disk=fast"
        " node3; echo sesame | docker secret create word -; echo hello | docker config create page -; docker network"
        " create -d overlay --attachable --subnet 10.77.0.0/24 inner; "
        + SERVICE
        + "--name kept --constraint node.labels.disk==fast box:1 /busybox sleep 100000; "
        + ETCDCTL
        + "put /app/colour blue; etcdctl put /app/size 7",
    )
    assert read_inside(lab, c, "node3", "kept") == "sesame\nhello"


def test_a_backup_stops_nothing(lab, c, seen):
    engines = [lab.sh(name, "cat /run/docker.pid") for name in OLD]
    lab.sh("node1", "echo last | docker config create newest -")
    seen["content"] = content(lab, "node1")
    c.cli("cluster", "backup")
    assert [lab.sh(name, "cat /run/docker.pid") for name in OLD] == engines
    (archive,) = (c.state / "cluster-backups").glob("*.tar.age")
    seen["backup"] = archive.name.partition(".")[0]
    assert [lab.sh(name, "ls /var/lib/clusterctl-node/transfer", check=False) for name in OLD] == ["", ""]


def test_the_cluster_changes_and_is_lost(lab, c, seen):
    c.do("commission", ["node4"])
    for name in ("node1", "node4"):
        lab.sh(name, "docker volume create precious")
    lab.sh(
        "node1",
        "docker swarm unlock-key --rotate; echo late | docker config create late -; " + ETCDCTL + "put /app/colour red",
    )
    refusal = c.rest(
        "POST",
        "/v1/jobs",
        {"kind": "restore", "nodes": NEW, "from_backup": seen["backup"], "powered_off": True},
        status=409,
    )
    assert refusal["code"] == "majority_answers"
    seen["processes"] = processes(lab)
    for name in OLD:
        lab.run("kill", name)
    c.cli("manager", "ls", "--refresh", code=None)


def test_the_restore_succeeds(c, seen):
    c.cli("cluster", "recover", "--from-backup", seen["backup"], *NEW, "--i-have-powered-it-off", "--yes")
    assert [c.lifecycle(name) for name in NEW + ["node3", "node4"]] == ["Allocated"] * 4
    assert [(c.lifecycle(name), "NotCleaned" in c.conditions(name)) for name in OLD] == [("Decommissioned", True)] * 2


def test_the_content_is_that_of_the_backup(lab, seen):
    assert content(lab, "node6") == seen["content"]
    both_say(lab, "node5", NEW)
    assert {name: state for name, (state, _role) in swarm(lab, "node5").items()} == dict.fromkeys(
        NEW + ["node3", "node4"], "Active"
    )
    assert len(holders(lab, NEW)) == 1
    for name in NEW:
        assert lab.sh(name, "grep -c ENCRYPTED /var/lib/docker/swarm/certificates/swarm-node.key") != "0"
        assert lab.sh(name, "ls /var/lib/clusterctl-node/transfer", check=False) == ""


def test_the_workers_have_kept_what_they_had(lab, seen):
    assert processes(lab) == seen["processes"]
    assert lab.sh("node4", "docker volume ls -q") == "precious"
    assert "clusterctl-recover" not in lab.sh("node3", "iptables -t nat -S")


def test_a_new_task_gets_the_secret_and_finds_the_old_one(lab, c):
    give_image(lab, "node5")
    lab.sh("node5", SERVICE + "--name later --constraint node.hostname==node5 box:1 /busybox sleep 100000")
    assert read_inside(lab, c, "node5", "later") == "sesame\nhello"
    ask = "docker exec $(docker ps -q -f name=later) /busybox nslookup -type=a kept"
    c.until(lambda: "10.77.0." in lab.sh("node5", ask, check=False), 120, "the name of the old worker's task")


def test_an_old_manager_that_is_locked_returns_with_its_volumes(lab, c):
    lab.run("start", "node1")
    c.do("commission", ["node1"], keep_existing=True)
    both_say(lab, "node1", ["node1"] + NEW)
    assert lab.sh("node1", "docker volume ls -q") == "precious"
