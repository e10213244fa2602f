"""The slices on a manager: where services and containers run, and what is left when they are switched off."""

import pytest

import product
from real_cluster import give_image

pytestmark = pytest.mark.full

lab = product.running_lab("slices", nodes=1)
controller = product.running_controller(commission=["node1"])


def slice_of(lab, process):
    """Returns the top folder of the process's cgroup, on v1 of that for memory."""
    lines = lab.sh("node1", f"cat /proc/$({process})/cgroup").splitlines()
    return next((line for line in lines if ":memory:" in line), lines[-1]).split("/")[1]


def test_containers_are_limited_and_services_run_beside_them(lab, c):
    give_image(lab, "node1")
    lab.sh("node1", "docker run -d --name early --stop-timeout 1 --network none box:1 /busybox sleep 1000")
    c.cli("global", "set", "slices_enabled=true", "slices_workload_memory=200M")
    c.do("update", ["node1"], allow_outage=True)
    lab.sh("node1", "docker run -d --name idle --network none box:1 /busybox sleep 1000")
    assert lab.sh("node1", "docker inspect --format '{{.State.Running}}' early") == "true"
    assert slice_of(lab, "docker inspect --format '{{.State.Pid}}' idle") == "workloads.slice"
    assert {slice_of(lab, f"pgrep -x {name}") for name in ("dockerd", "containerd", "etcd")} == {"clusterctl.slice"}
    greedy = "docker run --rm --network none box:1 /busybox dd if=/dev/zero of=/dev/null bs=300M count=1 >/dev/null 2>&1; echo $?"
    assert lab.sh("node1", greedy) == "137"

    c.cli("global", "set", "slices_workload_memory=1G")
    engine = lab.sh("node1", "pgrep -x dockerd")
    c.do("update", ["node1"], allow_outage=True)
    assert lab.sh("node1", greedy) == "0" and lab.sh("node1", "pgrep -x dockerd") == engine
    assert c.do("update", ["node1"], allow_outage=True)["nodes"][0]["up_to_date"]


def test_the_slices_can_be_switched_off(lab, c):
    lab.sh("node1", "docker rm -f idle")
    c.cli("global", "set", "slices_enabled=false")
    c.do("update", ["node1"], allow_outage=True)
    assert lab.sh("node1", "find /etc/systemd/system /etc/docker -name '*slice*' -type f -o -name workloads.slice") == ""
    assert "cgroup-parent" not in lab.sh("node1", "cat /etc/docker/daemon.json") and not c.conditions("node1")
    assert {slice_of(lab, f"pgrep -x {name}") for name in ("dockerd", "containerd")} == {"system.slice"}
