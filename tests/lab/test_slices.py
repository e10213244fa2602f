"""The slices on a manager: where services and containers run, and what is left when they are switched off."""

import pytest

import product
from real_cluster import give_image

pytestmark = pytest.mark.full

DROP_IN = "/etc/systemd/system/docker.service.d/clusterctl-slice.conf"

lab = product.running_lab("slices", nodes=1)
controller = product.running_controller(commission=["node1"])


def slice_of(lab, process):
    """Returns the top folder of the process's cgroup, on v1 of that for memory."""
    lines = lab.sh("node1", f"cat /proc/$({process})/cgroup").splitlines()
    return next((line for line in lines if ":memory:" in line), lines[-1]).split("/")[1]


def engine_starts(lab):
    return int(lab.sh("node1", "journalctl --sync; journalctl -u docker | grep -c 'Starting docker.service'"))


def test_containers_are_limited_and_services_run_beside_them(lab, c):
    give_image(lab, "node1")
    lab.sh("node1", "docker run -d --name early --stop-timeout 1 --network none box:1 /busybox sleep 1000")
    c.cli("global", "set", "slices_enabled=true", "slices_workload_memory=200M")
    # A client such as a monitoring agent must not start the stopped engine early through its socket.
    lab.sh(
        "node1",
        "systemd-run -q --unit client -p RuntimeMaxSec=300 sh -c 'while sleep 0.1; do docker version >/dev/null; done'",
    )
    starts = engine_starts(lab)
    c.do("update", ["node1"], allow_outage=True)
    lab.sh("node1", "systemctl stop client")
    assert engine_starts(lab) == starts + 1
    lab.sh("node1", "docker run -d --name idle --network none box:1 /busybox sleep 1000")
    assert lab.sh("node1", "docker inspect --format '{{.State.Running}}' early") == "true"
    assert slice_of(lab, "docker inspect --format '{{.State.Pid}}' idle") == "workloads.slice"
    assert {slice_of(lab, f"pgrep -x {name}") for name in ("dockerd", "containerd", "etcd")} == {"clusterctl.slice"}
    greedy = (
        "docker run --rm --network none box:1 /busybox dd if=/dev/zero of=/dev/null bs=300M count=1 >/dev/null 2>&1;"
        " echo $?"
    )
    assert lab.sh("node1", greedy) == "137"

    c.cli("global", "set", "slices_workload_memory=1G")
    engine = lab.sh("node1", "pgrep -x dockerd")
    c.do("update", ["node1"], allow_outage=True)
    assert lab.sh("node1", greedy) == "0" and lab.sh("node1", "pgrep -x dockerd") == engine
    assert c.do("update", ["node1"], allow_outage=True)["nodes"][0]["up_to_date"]


def test_verify_warns_of_an_engine_that_a_left_process_has_kept_outside_its_slice(lab, c):
    def warnings():
        c.do("verify", ["node1"])
        return [warning["code"] for warning in c.node("node1")["status"].get("warnings", [])]

    assert "unprotected_services" not in warnings()
    lab.sh(
        "node1",
        f"""docker rm -f idle early; systemctl stop docker.socket docker; mv {DROP_IN} /root; systemctl daemon-reload; systemctl start docker
        systemd-run -q --unit left sleep 300; sleep 1
        for file in $(find /sys/fs/cgroup -path '*/docker.service/cgroup.procs'); do systemctl show -P MainPID left >$file; done
        mv /root/clusterctl-slice.conf {DROP_IN}; systemctl daemon-reload; systemctl restart docker""",
    )
    assert "unprotected_services" in warnings()
    c.do("reboot", ["node1"], allow_outage=True, force=True)
    assert "unprotected_services" not in warnings()


def test_the_slices_can_be_switched_off(lab, c):
    c.cli("global", "set", "slices_enabled=false")
    c.do("update", ["node1"], allow_outage=True)
    assert (
        lab.sh("node1", "find /etc/systemd/system /etc/docker -name '*slice*' -type f -o -name workloads.slice") == ""
    )
    assert "cgroup-parent" not in lab.sh("node1", "cat /etc/docker/daemon.json") and not c.conditions("node1")
    assert {slice_of(lab, f"pgrep -x {name}") for name in ("dockerd", "containerd")} == {"system.slice"}
