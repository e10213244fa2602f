"""Ordinary mistakes on real nodes: none of them costs a healthy machine its place. In order: every test builds on the
one before.

Nodes are scarce and a commission takes long, so one prepares several tests. Nothing builds on the last test.
"""

import json
import pathlib
import re
import time

import pytest

import product
from real_cluster import engine_series

pytestmark = pytest.mark.full

EVERYBODY = ["node1", "node2", "node3", "node4"]
HOSTS = pathlib.Path("/etc/hosts")
WORKER = "worker.lab.example"  # by this name the controller knows node4
# Holds the package lists as apt-daily does after a first boot.
HOLD = (
    "import fcntl, time; lock = open('/var/lib/apt/lists/lock', 'w'); fcntl.lockf(lock, fcntl.LOCK_EX); time.sleep(600)"
)
ETCDCTL = "set -a; . /etc/etcd/etcdctl.env; "

lab = product.running_lab("mistakes")


@pytest.fixture(scope="module", name="c")
def running_daemon(lab, tmp_path_factory):
    """With a proxy for the engines, and a worker whose name has two addresses. No machine has the first one."""
    directory = tmp_path_factory.mktemp("c")
    address, hosts = lab.address("node4"), HOSTS.read_text()
    inventory = directory / "hosts.yml"
    inventory.write_text(
        pathlib.Path(lab.settings["LAB_INVENTORY"])
        .read_text()
        .replace(f"ansible_host: {address}\n", f"ansible_host: {WORKER}\n")
    )
    daemon = product.Product(lab, directory, product.playbooks_with(directory / "ansible", "fragile"))
    try:
        HOSTS.write_text(f"{hosts}\n{address.rsplit('.', 1)[0]}.3 {WORKER}\n{address} {WORKER}\n")
        daemon.start()
        daemon.cli("inventory", "import", str(inventory))
        daemon.rest("PATCH", "/v1/globals", {"vars": {"env": {"http_proxy": "http://127.0.0.1:3128"}}}, status=200)
        yield daemon
    finally:
        daemon.stop()
        HOSTS.write_text(hosts)


def engine_of_the_worker(lab):
    """With what and since when it runs."""
    return lab.sh(
        "node4", "systemctl show -p InvocationID docker; cat /etc/systemd/system/docker.service.d/clusterctl-proxy.conf"
    )


@pytest.fixture(scope="module", name="engine")
def engine_before_another_manager_came(lab, c):
    assert c.lifecycle("node2") == "Unallocated"
    return engine_of_the_worker(lab)


def member_of(lab, node):
    return lab.sh(node, "docker info --format '{{.Swarm.NodeID}}'")


def members(lab):
    """{member id: (host name, state)} as the first manager sees the swarm."""
    rows = lab.sh("node1", "docker node ls --format '{{.ID}} {{.Hostname}} {{.Status}}'").splitlines()
    return {row.split()[0]: tuple(row.split()[1:]) for row in rows}


def problems(c):
    return {(problem["node"], problem["code"]) for problem in c.rest("GET", "/v1/status", status=200)["problems"]}


def test_a_name_of_which_one_address_leads_nowhere(c):
    c.until(lambda: c.node("node4")["status"]["presence"] == "Discovered", 60, "node4 to be seen")


def test_package_lists_that_are_locked_after_the_first_boot(lab, c):
    # For a later test the certificate of etcd ends soon, and node3 becomes a worker halfway.
    c.rest(
        "PATCH",
        "/v1/nodes/node3",
        {"spec": {"host_group": "service-worker", "vars": {"fragile_fails": True}}},
        status=200,
    )
    lab.sh("node4", f'systemd-run -q --unit=holder python3 -c "{HOLD}"')
    job = c.submit("commission", ["node1", "node4", "node3"], keep_on_failure=True, vars={"etcd_cert_days": 50})
    c.until(
        lambda: "Install the packages of all services" in c.rest("GET", f"/v1/jobs/{job}/log"),
        300,
        "the installation of packages",
    )
    time.sleep(10)  # apt finds the lists locked
    lab.sh("node4", "systemctl stop holder")
    ended = c.wait(job)
    assert [c.lifecycle(node) for node in ("node1", "node4", "node3")] == [
        "Allocated",
        "Allocated",
        "Unallocated",
    ], c.explain(ended)
    assert "told to break" in ended["error"]


def test_a_worker_whose_engine_was_stopped(lab, c):
    lab.sh("node4", "systemctl stop docker.socket docker")
    c.until(lambda: ("node4", "Down") in members(lab).values(), 90, "the swarm to miss node4")
    c.do("verify", ["node1"])
    shown = c.cli("node", "ls").stdout
    print(shown)
    # A look at the node may have seen the engine as well.
    assert re.search(r" node4 .*unhealthy: (docker )?swarm \(", shown)
    assert ("node4", "Unhealthy") in problems(c)
    lab.sh("node4", "systemctl start docker.socket docker")
    c.until(lambda: ("node4", "Ready") in members(lab).values(), 90, "node4 to be back")


def test_a_machine_that_was_copied_from_the_disk_of_another_one(lab, c, engine):
    assert "no_proxy=" in engine
    original = member_of(lab, "node4")
    state = lab.sh("node4", "tar -C /var/lib/docker -cz swarm | base64 -w0")
    lab.sh(
        "node3",
        (
            f"systemctl stop docker.socket docker && rm -rf /var/lib/docker/swarm && echo {state} | base64 -d | tar -C"
            " /var/lib/docker -xz && systemctl start docker.socket docker"
        ),
    )
    c.until(lambda: member_of(lab, "node3") == original, 30, "node3 to take itself for node4")
    job = c.do("check", ["node3"], state="failed")
    print(job["error"])
    assert "a copy of node4" in job["error"]
    # It owes a cleanup, with which its next commission begins.
    c.rest("PATCH", "/v1/nodes/node3", {"spec": {"vars": {"fragile_fails": False}}}, status=200)
    c.do("commission", ["node2", "node3"], host_group="service-master")
    c.until(
        lambda: sorted(members(lab).values()) == [(name, "Ready") for name in EVERYBODY],
        90,
        "all nodes to be ready, and no other member",
    )
    assert members(lab)[original][0] == "node4" and member_of(lab, "node3") != original


def test_a_version_that_does_not_exist(lab, c):
    job = c.do("update", ["node4"], state="failed", vars={"docker_version": "99.0"})
    print(job["error"])
    assert "version 99.0 of docker.io, only " + engine_series(lab, "node4") in job["error"]
    assert not {"drain", "site"} & {stage["name"] for stage in job["stages"] if stage["run"]}
    assert (
        c.lifecycle("node4") == "Allocated"
        and lab.sh("node1", "docker node inspect --format '{{.Spec.Availability}}' node4") == "active"
    )


def test_a_further_manager_changes_no_other_node(lab, c, engine):
    c.do("verify", ["node4"])
    assert ("node1", "CertificateEnds") in problems(c)
    job = c.do("update", ["node1", "node4"])
    assert engine_of_the_worker(lab) == engine
    changed = c.changed(job["id"])
    assert changed.get("node4", set()) <= {"base"}, "the names of the managers"
    # The certificate was renewed by the way.
    print(c.cli("node", "inspect", "node1").stdout)
    assert "etcd" in changed["node1"] and ("node1", "CertificateEnds") not in problems(c)


def test_a_manager_that_was_removed_by_force_and_is_switched_on_again(lab, c):
    tokens = "for role in worker manager; do docker swarm join-token -q $role; done"
    # As a variable: beside one, etcdctl refuses the option.
    health = (
        ETCDCTL
        + f"ETCDCTL_ENDPOINTS=https://{lab.address('node1')}:2379 etcdctl --command-timeout=5s endpoint health -w json"
        " 2>&1 || true"
    )
    before = lab.sh("node1", tokens).split()
    assert '"health":true' in lab.sh("node3", health)
    lab.run("kill", "node3")
    c.do("decommission", ["node3"], force=True, powered_off=True)
    assert not set(before) & set(lab.sh("node1", tokens).split())
    lab.run("start", "node3")
    answer = lab.sh("node3", health)
    print(answer)
    assert '"health":true' not in answer and '"health":true' in lab.sh("node2", health)
    listed = json.loads(lab.sh("node1", ETCDCTL + "etcdctl member list -w json"))["members"]
    assert sorted(member["name"] for member in listed) == ["node1", "node2"]
