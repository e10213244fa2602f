"""The stand-ins of UCP, DTR and volplugin beside a container that takes all it can, on cgroup v2. Each test builds on
the one before.

node1 is the manager, and gets the slices after its commission. node2 carries the registry, and has them from the start.
"""

import hashlib
import json
import pathlib
import re
import time

import pytest

import datacenter
import product
from cluster import HURRY, REGISTRIES, Https, build  # The module datacenter has put its folder on the path.
from kernel_lab import KernelLab, patient_controller
from real_cluster import give_image

pytestmark = pytest.mark.full

NODES = ["node1", "node2"]
WITH_ENDPOINT = {"node1": "ucp-controller", "node2": "dtr-nginx"}
PROTECTED_UNITS = (
    "containerd docker clusterctl-volplugin-etcd clusterctl-volplugin-apiserver clusterctl-volplugin-supervisor"
)
PATIENT_STOP = (
    "cd /run/systemd/system; mkdir -p docker.service.d; printf '[Service]\\nTimeoutStopSec=600\\n'"
    " >docker.service.d/lab.conf; systemctl daemon-reload"
)
LOOP = "while :; do :; done"
TAKE_MEMORY = (
    "docker run -d --name greedy --network none box:1 /busybox timeout 900 /busybox sh -c 'while :; do /busybox tail"
    " /dev/zero; done'"
)
TAKE_PROCESSOR = f"docker exec -d greedy /busybox sh -c 'for i in $(/busybox seq 16); do {LOOP} & done; wait'"


@pytest.fixture(scope="module", name="lab")
def two_nodes(tmp_path_factory):
    lab = KernelLab("vslices", tmp_path_factory.mktemp("lab"))
    try:
        lab.up(2)
        for node in NODES:
            lab.sh(node, f"echo 127.0.0.1 {' '.join(REGISTRIES)} >>/etc/hosts; {HURRY}")
        yield lab
    finally:
        lab.run("down")


def variables(lab, directory):
    (directory / "password").write_text(datacenter.PASSWORD + "\n")
    volplugin = build("volplugin", "v0.3.0")
    return {
        "scheduler_provider": "ucp-swarm",
        "ucp_version": "3.8.11",
        "ucp_admin_password_file": str(directory / "password"),
        "ucp_pull": "never",
        "ucp_accept_risks": ["ucp_system", "ucp_edition"],
        "ucp_force_minimums": True,
        "ucp_pod_cidr": "100.64.0.0/16",
        "registry_provider": "dtr",
        "dtr_version": "2.9.27",
        "registry_address": lab.address("node2"),
        "image_archives": [str(build("mirantis/ucp", "3.8.11")), str(build("mirantis/dtr", "2.9.27"))],
        "volplugin_version": "v0.3.0",
        "volplugin_archive": str(volplugin),
        "volplugin_checksums": {"v0.3.0": hashlib.sha256(volplugin.read_bytes()).hexdigest()},
        # These nodes need minutes to fill their memory, and cannot stop UCP's containers in the usual 15 s.
        "slices_workload_memory": "300M",
        "docker_daemon_options": {"dns": [lab.address("node2")], "shutdown-timeout": 500},
    }


@pytest.fixture(scope="module", name="c")
def cluster(lab, tmp_path_factory):
    directory = tmp_path_factory.mktemp("c")
    playbooks = product.playbooks_with(directory / "ansible")
    catalog = playbooks / "catalog.yml"  # These nodes have less memory than the originals need.
    catalog.write_text(re.sub(r"(?m)^    memory: .*", "    memory: 64M", catalog.read_text()))
    c = patient_controller(lab, directory, playbooks=playbooks)
    try:
        c.rest("PATCH", "/v1/globals", {"vars": variables(lab, directory)}, status=200)
        c.cli("node", "add", "node1", "--addr", lab.address("node1"), "--capabilities", "ucp-controller")
        c.cli(
            "node",
            "add",
            "node2",
            "--addr",
            lab.address("node2"),
            "--capabilities",
            "dtr-controller",
            "--var",
            "slices_enabled=true",
        )
        c.do("commission", ["node1"], seconds=1800)
        lab.sh(
            "node1", "docker swarm update --dispatcher-heartbeat 60s"
        )  # A slow node misses the usual one while it starts containers.
        lab.sh("node1", PATIENT_STOP)
        c.do("commission", ["node2"], seconds=1800)
        yield c
    finally:
        c.stop()


def vendor_containers(lab, node):
    """Returns the pid of each running container of UCP and DTR, by its name."""
    lines = lab.sh(
        node, "docker ps -q -f name=ucp- -f name=dtr- | xargs docker inspect -f '{{.Name}} {{.State.Pid}}'", check=False
    ).splitlines()
    return {name.lstrip("/"): pid for name, pid in map(str.split, lines) if pid != "0"}


def slices_of(lab, node, pids):
    return {
        line.split("/")[1]
        for line in lab.sh(node, "cat " + " ".join(f"/proc/{pid}/cgroup" for pid in pids)).splitlines()
    }


def endpoint_container(lab, node):
    return next((name for name in vendor_containers(lab, node) if name.startswith(WITH_ENDPOINT[node])), None)


def counter(lab, node, path, name):
    return int(dict(line.split() for line in lab.sh(node, f"cat /sys/fs/cgroup/{path}").splitlines())[name])


def warnings(c, node):
    return [warning["code"] for warning in c.node(node)["status"].get("warnings", [])]


def test_turning_the_slices_on_moves_ucp_and_volplugin(lab, c):
    assert slices_of(lab, "node1", vendor_containers(lab, "node1").values()) == {"system.slice"}
    c.cli("global", "set", "slices_enabled=true")
    c.do("update", ["node1"], allow_outage=True, seconds=1800)
    for node in NODES:
        assert endpoint_container(lab, node) and slices_of(lab, node, vendor_containers(lab, node).values()) == {
            "datacenter.slice"
        }
        assert "unprotected_containers" not in warnings(c, node)
    assert slices_of(lab, "node1", lab.sh("node1", "systemctl show -p MainPID --value " + PROTECTED_UNITS).split()) == {
        "clusterctl.slice"
    }
    total = int(lab.sh("node1", "grep MemTotal /proc/meminfo").split()[1]) * 1024
    weight, low = map(int, lab.sh("node1", "cd /sys/fs/cgroup/datacenter.slice; cat cpu.weight memory.low").split())
    assert weight == 1000 and low == pytest.approx(total * 0.15, rel=0.01)
    assert c.do("update", ["node1"], allow_outage=True)["nodes"][0]["up_to_date"]


@pytest.mark.usefixtures("c")
def test_a_container_that_ucp_makes_again_is_protected_from_its_start(lab):
    before = lab.sh("node1", "docker inspect -f '{{.Id}}' ucp-controller; docker rm -f ucp-controller >/dev/null")
    pid = product.Product.until(
        lambda: vendor_containers(lab, "node1").get("ucp-controller"), 600, "UCP has made its controller again"
    )
    assert lab.sh("node1", "docker inspect -f '{{.Id}}' ucp-controller") != before
    assert (
        slices_of(lab, "node1", [pid]) == {"datacenter.slice"}
        and lab.sh("node1", f"cat /proc/{pid}/oom_score_adj") == "-250"
    )
    # The engine still finds the cgroup.
    lab.sh("node1", "docker pause ucp-controller && docker unpause ucp-controller")
    assert json.loads(lab.sh("node1", "docker stats --no-stream --format json ucp-controller"))["PIDs"] != "0"


@pytest.mark.usefixtures("c")
@pytest.mark.parametrize("node", NODES)
def test_a_greedy_container_is_killed_at_its_limit_and_gets_little_processor_time(lab, node):
    give_image(lab, node)
    protected = endpoint_container(lab, node)
    lab.feed(
        node,
        "cat >/tmp/busybox; chmod +x /tmp/busybox; docker cp /tmp/busybox %s:/busybox" % protected,
        pathlib.Path("/bin/busybox").read_bytes(),
    )
    product.Product.until(lambda: Https(lab.address(node)).ask("/_ping")[0] == 200, 600, "it is healthy")
    before = vendor_containers(lab, node)
    lab.sh(node, TAKE_MEMORY)
    try:
        product.Product.until(
            lambda: counter(lab, node, "workloads.slice/memory.events", "oom_kill"),
            280,
            "the kernel has killed a greedy process",
        )
        lab.sh(node, TAKE_PROCESSOR)
        assert [Https(lab.address(node)).ask("/_ping")[0] for _ in range(10)] == [200] * 10
        lab.sh(node, f"docker exec -d {protected} /busybox timeout 40 /busybox sh -c '{LOOP}'")
        start = [counter(lab, node, f"{name}.slice/cpu.stat", "usage_usec") for name in ("datacenter", "workloads")]
        time.sleep(20)
        ours, theirs = (
            counter(lab, node, f"{name}.slice/cpu.stat", "usage_usec") - was
            for name, was in zip(("datacenter", "workloads"), start)
        )
    finally:
        lab.sh(node, "docker rm -f greedy")
    print(f"{node}: one busy process in {protected} got {ours / theirs:.1f} times the processor time of 17 greedy ones")
    assert ours > 4 * theirs and vendor_containers(lab, node) == before
    for name in ("datacenter", "clusterctl"):
        assert [counter(lab, node, f"{name}.slice/memory.events", event) for event in ("oom_kill", "low")] == [0, 0]


def test_verify_warns_of_a_container_that_was_started_without_the_wrapper(lab, c):
    lab.sh(
        "node1",
        (
            "chmod -x /usr/local/lib/clusterctl-slices/runc; docker restart ucp-controller; chmod +x"
            " /usr/local/lib/clusterctl-slices/runc"
        ),
    )
    c.do("verify", ["node1"])
    assert "unprotected_containers" in warnings(c, "node1")


def test_turning_the_slices_off_leaves_no_file_and_ucp_runs(lab, c):
    c.cli("global", "set", "slices_enabled=false")
    c.do("update", ["node1"], allow_outage=True, seconds=1800)
    assert (
        lab.sh(
            "node1", "find /etc/systemd/system /etc/docker /usr/local/lib -name '*slice*' ! -name slices.target.wants"
        )
        == ""
    )
    assert endpoint_container(lab, "node1") and slices_of(lab, "node1", vendor_containers(lab, "node1").values()) == {
        "system.slice"
    }
