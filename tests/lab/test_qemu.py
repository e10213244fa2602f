"""A worker with Debian's own kernel and a DMI table, in QEMU. Its manager is an ordinary lab node.

The tests run in order.
"""

import pytest

from kernel_lab import KernelLab, patient_controller
from real_cluster import swarm

pytestmark = pytest.mark.full

WORKER = "node2"


@pytest.fixture(scope="module", name="lab")
def container_and_guest(tmp_path_factory):
    lab = KernelLab("qemu", tmp_path_factory.mktemp("lab"))
    try:
        lab.use_kernel("host")
        lab.up(1)
        lab.use_kernel("qemu", "docker.io docker-cli")
        lab.up(2)
        yield lab
    finally:
        lab.run("down")


@pytest.fixture(scope="module", name="c")
def cluster(lab, tmp_path_factory):
    c = patient_controller(lab, tmp_path_factory.mktemp("c"))
    try:
        for node, group in (("node1", "service-master"), (WORKER, "service-worker")):
            c.cli("node", "add", node, "--addr", lab.address(node), "--host-group", group)
        c.do("commission", ["node1", WORKER], seconds=1800)
        yield c
    finally:
        c.stop()


def test_a_commission_reads_the_blade_and_its_chassis_from_the_dmi_table(c):
    node = c.node(WORKER)
    status = node["status"]
    assert [status["hardware"][name] for name in ("series", "model", "serial")] == [
        "b-series",
        "UCSB-B200-M5",
        "FCH2100A2",
    ]
    assert status["identity"]["uuid"].startswith("5c1c0a52-7e11-4d0b-9a35-")
    assert [node["failure_domain"][name] for name in ("source", "chassis", "slot")] == ["dmi", "FOX2100CHS1", "2"]


def test_a_patch_installs_a_new_kernel_and_the_node_returns_with_it(lab, c):
    if not lab.sh(WORKER, "apt list --upgradable 2>/dev/null | grep ^linux-image", check=False):
        pytest.skip("Debian offers only one kernel for this release today")
    before, identity = lab.sh(WORKER, "uname -r"), c.node(WORKER)["status"]["identity"]
    c.do("patch", [WORKER], seconds=2400)
    newest = lab.sh(WORKER, "linux-version list | linux-version sort | tail -n 1")
    assert lab.sh(WORKER, "uname -r") == newest != before
    assert (c.lifecycle(WORKER), c.conditions(WORKER), c.node(WORKER)["status"]["identity"]) == (
        "Allocated",
        set(),
        identity,
    )
    assert swarm(lab, "node1")[WORKER][0] == "Active"
    assert "reboot" not in [
        stage["name"] for stage in c.do("patch", [WORKER])["stages"] if stage["state"] == "succeeded"
    ]
