"""With clusterctl_bundle=false, Ansible runs every task itself.

Runs fall back to that when a new Ansible changes its internals.
"""

import pytest

import product
from real_cluster import both_say, create, give_image, tasks

pytestmark = pytest.mark.full

NODES = ["node1", "node2"]

lab = product.running_lab("unbundled", nodes=2)


@pytest.fixture(name="c")
def running_daemon(lab, tmp_path):
    program = tmp_path / "ansible-playbook"
    program.write_text('#!/bin/sh\nexec ansible-playbook -e clusterctl_bundle=false "$@"\n')
    program.chmod(0o755)
    daemon = product.Product(lab, tmp_path, ansible_playbook=str(program))
    daemon.start()
    yield daemon
    daemon.stop()


def test_a_commission_and_an_update_work_without_bundles(lab, c):
    c.cli("global", "set", "service_vip=" + lab.vip)
    for node, group in zip(NODES, ("service-master", "service-worker")):
        c.cli("node", "add", node, "--addr", lab.address(node), "--host-group", group)
    c.do("commission", NODES)
    both_say(lab, "node1", ["node1"])
    give_image(lab, *NODES)
    create(lab, "web", "--replicas 2")
    c.until(lambda: tasks(lab, "web") == NODES, 180, "a replica on each node")

    c.cli("global", "set", "docker_log_max_files=4")
    job = c.do("update", NODES, allow_outage=True)
    assert c.changed(job["id"]) == {node: {"docker"} for node in NODES}
    assert len(tasks(lab, "web")) == 2
    # A module logs its arguments only if Ansible has run it.
    assert lab.sh("node2", "journalctl | grep -E 'ansible-(docker|swarm)_.* Invoked'")
