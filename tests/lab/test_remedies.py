"""Runs the rows of the table of remedies that need real nodes.

If a failed row leaves the cluster broken, the next one gets a new one.
"""

import subprocess

import pytest
import yaml

import shared_cluster
from product import BINARY
from real_cluster import both_say, create, give_image, swarm
from remedy_rows import ONE_MANAGER, THREE_MANAGERS, On, Operator, name_of
from remedy_table import MEMBER, SWARM, overwritten, restarted, rows_for

pytestmark = pytest.mark.full

SIZES = {THREE_MANAGERS: (3, 1), ONE_MANAGER: (1, 1)}
QUICK_LOOKS = {"manager_interval": 2, "node_interval": 5, "per_minute": 600, "full_interval": 0}
IMPATIENT = "global set swarm_verify_wait=10 etcd_verify_wait=3 docker_wait=10"
LABELS = "docker node inspect -f '{{.Description.Hostname}}={{.Spec.Labels.place}}' $(docker node ls -q)"


class Site:
    """A shared cluster with quick looks, and with a volume, a label and a task on each node that no remedy may lose."""

    def __init__(self, cluster):
        self.cluster, self.lab, c = cluster, cluster.lab, cluster.c
        c.stop()
        c.config.write_text(yaml.safe_dump(dict(yaml.safe_load(c.config.read_text()), looks=QUICK_LOOKS)))
        c.start()
        self.operator = Operator(BINARY, c, self.lab)
        self.operator.take([IMPATIENT, "node update --allow-outage"])
        give_image(self.lab, *cluster.nodes)
        for node in cluster.nodes:
            self.lab.sh(
                node,
                f"echo {node} >$(docker volume inspect -f '{{{{.Mountpoint}}}}' $(docker volume create kept))/owner",
            )
            self.lab.sh("node1", f"docker node update --label-add place={node} {node}")
        create(self.lab, "web", "--mode global")
        self.wait_for_tasks()
        self.operator.until(lambda: "NotSeen" not in self.checks(), "the first looks")
        self.usual = self.checks()  # The lab's package lists may offer updates.

    def checks(self):
        return {code for code, _text in self.operator.rows()}

    def wait_for_tasks(self):
        self.operator.until(
            lambda: all(self.lab.sh(node, "docker ps -q -f name=web") for node in self.cluster.nodes),
            "a task on each node",
        )

    def assert_whole(self):
        nodes, lab = self.cluster.nodes, self.lab
        self.operator.until(lambda: self.checks() <= self.usual, "all rows to go")
        both_say(lab, "node1", self.cluster.managers)
        # A restarted leader lists the other nodes as unknown until they have registered again.
        self.operator.until(
            lambda: {node: state for node, (state, _role) in swarm(lab, "node1").items()}
            == dict.fromkeys(nodes, "Active"),
            "active nodes",
        )
        assert sorted(lab.sh("node1", LABELS).split()) == [f"{node}={node}" for node in nodes]
        assert [lab.sh(node, "cat /var/lib/docker/volumes/kept/_data/owner") for node in nodes] == nodes
        self.wait_for_tasks()

    def recovers(self):
        try:
            self.operator.run("clusterctl node update --allow-outage")
            self.assert_whole()
        except (AssertionError, subprocess.SubprocessError):
            return False
        return True


@pytest.fixture(scope="module", name="sites")
def sites_by_size():
    yield {}
    shared_cluster.POOL.discard()


@pytest.fixture(name="site")
def whole_site(request, sites, tmp_path_factory):
    size, failed = SIZES[request.param], request.session.testsfailed
    if size not in sites:
        sites.clear()
        sites[size] = Site(shared_cluster.POOL.take(size, tmp_path_factory.mktemp("shared")))
    yield sites[size]
    if request.session.testsfailed > failed and not sites[size].recovers():
        sites.clear()
        shared_cluster.POOL.discard()


def rows(where):
    return pytest.mark.parametrize(
        "site, row", [pytest.param(where, row, id=name_of(row)) for row in rows_for(where)], indirect=["site"]
    )


@rows(THREE_MANAGERS)
def test_the_printed_remedy_ends_a_fault_among_three_managers(site, row):
    site.operator.prove(row)
    site.assert_whole()


@pytest.mark.parametrize("site", [THREE_MANAGERS], indirect=True)
def test_a_failed_repair_hides_no_risk_and_is_not_offered_unchanged(site):
    operator = site.operator
    operator.take([restarted("node3", "mv /var/lib/docker/network /root/network; touch /var/lib/docker/network")])
    command = operator.read("EngineDown", "the majority is at risk", "fix: clusterctl node update node3")[1]
    operator.run(command, check=False)
    assert site.cluster.c.lifecycle("node3") == "Maintenance"
    assert "not a directory" in operator.read("EngineDown", "the majority is at risk", "then: " + command)[0]
    assert "fix: " + command not in operator.run("clusterctl status")
    site.lab.sh("node3", "rm /var/lib/docker/network; mv /root/network /var/lib/docker/")
    operator.run(command)
    site.assert_whole()


@pytest.mark.parametrize("site", [THREE_MANAGERS], indirect=True)
def test_a_decommission_ends_the_membership_although_the_engine_does_not_start(site):
    site.operator.take([restarted("node3", f"rm -r {SWARM}/raft")])
    site.operator.read("EngineDown", "raft log", "fix: *")
    site.operator.run("clusterctl node decommission node3 --level membership")
    assert site.lab.sh(
        "node3", f"ls -A {SWARM}; docker info -f '{{{{.Swarm.LocalNodeState}}}}'"
    ) == "inactive" and "node3" not in swarm(site.lab, "node1")
    site.operator.run("clusterctl node commission node3 --keep-existing")
    site.lab.sh("node1", "docker node update --label-add place=node3 node3")
    site.assert_whole()


@pytest.mark.parametrize("site", [ONE_MANAGER], indirect=True)
def test_an_update_leaves_the_damaged_data_of_the_only_manager_alone(site):
    logs = f"{SWARM}/raft/wal*/*.wal {MEMBER}/wal/*.wal"
    stop, start = (
        "systemctl stop etcd docker.socket docker",
        "systemctl reset-failed; systemctl start --no-block etcd docker",
    )
    site.operator.take(
        [
            On("node1", f"{stop}; tar -cPf /root/logs.tar {logs}"),
            *(On("node1", overwritten(log, place, 20)) for log, place in zip(logs.split(), (1200, 400))),
        ]
    )
    damaged = site.lab.sh("node1", f"sha256sum {logs}; {start}")
    site.operator.read("DataLost", "has made no backup", "show: clusterctl cluster backups")
    site.operator.take(["node update node1 --allow-outage", "node update node2"])
    assert site.lab.sh("node1", f"sha256sum {logs}") == damaged and site.lab.sh("node2", "docker ps -q -f name=web")
    site.operator.take([On("node1", f"{stop}; tar -xPf /root/logs.tar; {start}"), "node update --allow-outage"])
    site.assert_whole()


@rows(ONE_MANAGER)
def test_the_printed_remedy_ends_a_fault_of_the_only_manager(site, row):
    site.operator.prove(row)
    site.assert_whole()
