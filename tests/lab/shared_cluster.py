"""One healthy cluster serves several test files of a pytest process, one file after the other.

    lab, c = shared_cluster.fixtures(managers=3, workers=1)

Before each further file, workloads and backups are removed, and the cluster must pass a verify and equal its first
description. If it does not, or if a test has failed on it, the file gets a new one. Only history carries over: jobs,
events, logs, member ids and who leads. Files that ask for the same size should follow each other in
scripts/test.d/parts.py, with one that `destroys` the cluster last.
"""

import os
import subprocess
import warnings

import pytest

import product
from real_cluster import both_say, holders

EMPTY_THE_SWARM = "for kind in service secret config; do docker $kind ls -q | xargs -r docker $kind rm; done"
EMPTY_THE_ENGINE = "docker system prune -af && docker volume ls -q | xargs -r docker volume rm -f"
# These commands describe a cluster. Add a row if a test leaves something behind that none of them shows.
ON_ONE_MANAGER = {
    "swarm settings": "docker info -f '{{json .Swarm.Cluster.Spec}}'",
    "swarm members": (
        "docker node inspect -f '{{.Description.Hostname}} {{.Status.State}} {{json .Spec}}' $(docker node ls -q)"
    ),
    "etcd keys": "set -a; . /etc/etcd/etcdctl.env; etcdctl get --prefix '' --keys-only",
}
ON_EACH_NODE = {
    "addresses": "ip -4 -o addr show eth0 | awk '{ print $4 }' | grep -v \"^$VIP/\"",
    "packages": "dpkg-query -W",
    "units": "systemctl is-active docker etcd clusterctl-ucarp; systemctl is-enabled docker etcd clusterctl-ucarp",
    "settings": "cat /etc/docker/daemon.json /etc/hosts /etc/apt/sources.list.d/*",
    "files": "find /srv /mnt /opt",
    "firewall": "iptables -S INPUT; iptables -S OUTPUT",
}


class Cluster:
    """A lab and its controller. `size` has the numbers of managers and workers, and the managers come first."""

    def __init__(self, size, directory):
        self.size, self.directory = size, directory
        self.nodes = [f"node{number + 1}" for number in range(sum(size))]
        self.managers = self.nodes[: size[0]]
        self.has_address = size[0] == 3  # The lab's inventory has three managers and the virtual address.
        self.lab = product.Lab(f"shared-{os.getpid()}", directory / "lab")
        self.c, self.when_new = None, {}

    def build(self):
        self.lab.up(len(self.nodes))
        self.c = product.Product(self.lab, self.directory)
        self.c.start()
        if self.has_address:
            self.c.cli("inventory", "import", self.lab.settings["LAB_INVENTORY"])
        else:
            for node in self.nodes:
                group = "service-master" if node in self.managers else "service-worker"
                self.c.cli("node", "add", node, "--addr", self.lab.address(node), "--host-group", group)
        self.c.do("commission", self.nodes)
        self.when_new = self.describe()

    def remove(self):
        try:
            if self.c:
                self.c.stop()
                self.c.kill_workers()
        finally:
            self.lab.run("down")

    def describe(self):
        found = {
            "configuration": self.c.config.read_text(),
            "globals": self.c.rest("GET", "/v1/globals", status=200)["vars"],
            "backup policy": self.c.rest("GET", "/v1/backups/policy", status=200),
        }
        for state in ("queued", "running", "paused"):
            found[state + " jobs"] = self.c.rest("GET", "/v1/jobs?state=" + state, status=200)["jobs"]
        for record in self.c.rest("GET", "/v1/nodes", status=200)["nodes"]:
            found["record of " + record["name"]] = (record["spec"], record["status"]["lifecycle"])
        for name, command in ON_ONE_MANAGER.items():
            found[name] = self.lines("node1", command)
        for node in self.nodes:
            for name, command in ON_EACH_NODE.items():
                found[f"{name} of {node}"] = self.lines(node, command)
        return found

    def lines(self, node, command):
        return sorted(self.lab.sh(node, f"exec 2>&1; VIP={self.lab.vip}; {command}", check=False).splitlines())

    def differences(self):
        """Returns the first and the present value of each part of the description that has changed."""
        now = self.describe()
        return {
            name: (self.when_new.get(name), now.get(name))
            for name in {**self.when_new, **now}
            if now.get(name) != self.when_new.get(name)
        }

    def remove_workloads_and_backups(self):
        self.lab.sh("node1", EMPTY_THE_SWARM)
        for node in self.nodes:
            # The swarm may be removing the same containers, so `docker rm` can fail.
            self.c.until(
                lambda node=node: not self.lab.sh(node, "docker rm -f $(docker ps -aq) >/dev/null; docker ps -aq"),
                60,
                "the containers end",
            )
            self.lab.sh(node, EMPTY_THE_ENGINE)
        for backup in self.c.rest("GET", "/v1/backups", status=200)["backups"]:
            self.c.rest("DELETE", "/v1/backups/" + backup["id"], status=204)

    def renew(self):
        """Prepares the cluster for another file. Raises an error unless it is healthy and as new afterwards."""
        changed = self.differences()
        assert not changed, changed
        self.remove_workloads_and_backups()
        self.c.do("verify", self.nodes)
        both_say(self.lab, "node1", self.managers)
        assert len(holders(self.lab, self.nodes)) == int(
            self.has_address
        ), "the virtual address has the wrong number of holders"
        assert not any(self.c.conditions(node) for node in self.nodes), "a node has a condition"
        self.c.until(lambda: self.c.rest("GET", "/v1/health", status=200)["verdict"] == "ok", 60, "the verdict is ok")


class Pool:
    """Holds at most one cluster, because an idle one takes processor time from the tests."""

    def __init__(self):
        self.cluster = None

    def take(self, size, directory):
        if self.cluster and self.cluster.size == size:
            try:
                self.cluster.renew()
                return self.cluster
            except (AssertionError, OSError, subprocess.SubprocessError) as error:
                warnings.warn(f"The shared cluster is built again, because the previous file has changed it: {error}")
        self.discard()
        self.cluster = Cluster(size, directory)
        try:
            self.cluster.build()
        except BaseException:
            self.discard()
            raise
        return self.cluster

    def discard(self):
        cluster, self.cluster = self.cluster, None
        if cluster:
            cluster.remove()


POOL = Pool()


def fixtures(managers, workers=0, destroys=False):
    """Returns the fixtures `lab` and `c` for a file. The cluster is removed after a file that `destroys` it."""

    @pytest.fixture(scope="module", name="lab")
    def shared_lab(request, tmp_path_factory):
        request.session.addfinalizer(POOL.discard)
        failed = request.session.testsfailed
        yield POOL.take((managers, workers), tmp_path_factory.mktemp("shared")).lab
        if destroys or request.session.testsfailed > failed:
            POOL.discard()

    @pytest.fixture(scope="module", name="c")
    def shared_controller(lab):
        return POOL.cluster.c

    return shared_lab, shared_controller
