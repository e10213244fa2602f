"""What containers cannot show, on nodes with a kernel of their own.

node1 is the manager, and has its data on a disk that is mounted late. node2 is a worker with the registry. node3 is
their NFS server.
"""

import contextlib
import subprocess
import sys

import pytest

import product
from kernel_lab import KernelLab, patient_controller
from onlookers import Load
from slow_services import Stack, Tasks, give_image

sys.path.append(str(product.ROOT / "tests" / "contract"))

import volplugin_archive  # noqa: E402

pytestmark = pytest.mark.full

NODES = ["node1", "node2"]
IMAGE = "127.0.0.1:9/box:1"
REGISTRY_FILES = "/etc/clusterctl-registry/* /etc/systemd/system/clusterctl-registry*.service"
SHARES = """set -e; install -d -m 777 /export/images /export/other /export/volume
echo '/export *(rw,no_root_squash,no_subtree_check)' >/etc/exports
printf '[nfsd]\\ngrace-time=10\\nlease-time=10\\n' >/etc/nfs.conf
systemctl start nfs-server"""
# The disk appears when the test creates /run/disk-is-there.
LATE_DISK = """set -e; mkdir /data; mkfs.ext4 -q /disk 8G; modprobe loop; echo loop >/etc/modules-load.d/loop.conf
cat >/etc/systemd/system/late-disk.service <<END
[Unit]
DefaultDependencies=no
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=sh -c 'until test -e /run/disk-is-there; do sleep 2; done'
END
echo '/disk /data ext4 loop,nofail,x-systemd.requires=late-disk.service' >>/etc/fstab
touch /run/disk-is-there; systemctl daemon-reload; systemctl start data.mount"""


@pytest.fixture(scope="module", name="lab")
def three_nodes(tmp_path_factory):
    lab = KernelLab("kernels", tmp_path_factory.mktemp("lab"))
    try:
        lab.up(3)
        yield lab
    finally:
        lab.run("down")


def prepare(lab, c):
    lab.sh("node1", LATE_DISK)
    lab.sh("node2", "dpkg --remove docker.io")  # So clusterctl installs the engine here, and finds one on node1.
    lab.sh("node3", SHARES)
    c.cli(
        "global",
        "set",
        "slices_workload_memory=200M",
        "slices_protected_memory=256M",
        "docker_data_root=/data/docker",
        "etcd_data_dir=/data/etcd",
        "registry_provider=distribution",
        f"registry_address={lab.address('node2')}:5000",
        "dtr_storage=nfs",
        f"dtr_nfs_url=nfs://{lab.address('node3')}/export/images",
    )
    c.cli(
        "node",
        "add",
        "node1",
        "--addr",
        lab.address("node1"),
        "--host-group",
        "service-master",
        "--var",
        "slices_enabled=true",
    )
    c.cli(
        "node",
        "add",
        "node2",
        "--addr",
        lab.address("node2"),
        "--host-group",
        "service-worker",
        "--capabilities",
        "dtr-controller,can-run-user-containers",
    )
    for node in NODES:
        # The kernel would write files by itself after 30 s, and a slow job would then hide a missing sync.
        lab.sh(node, "sync; sysctl vm.dirty_expire_centisecs=360000 vm.dirty_background_ratio=50 vm.dirty_ratio=60")


@pytest.fixture(scope="module", name="c")
def cluster(lab, tmp_path_factory):
    c = patient_controller(lab, tmp_path_factory.mktemp("c"))
    try:
        prepare(lab, c)
        c.do("commission", NODES, seconds=1800)
        lab.sh(
            "node1", "docker swarm update --dispatcher-heartbeat 60s"
        )  # A slow node misses the usual one while it starts containers.
        yield c
    finally:
        c.stop()


def in_container(lab, node, command, options=""):
    lab.feed(node, f"docker import - {IMAGE}", volplugin_archive.box())
    return lab.sh(node, f"docker run --rm --network none {options} {IMAGE} /busybox {command}")


def fetch(url, *options):
    """Returns the body, or None."""
    result = subprocess.run(
        ["curl", "-fsS", "--noproxy", "*", "--max-time", "10", *options, url],
        capture_output=True,
        text=True,
        check=False,
    )
    return None if result.returncode else result.stdout.strip()


def wait_for_registry(lab, c):
    url, authority = f"https://{lab.address('node2')}:5000/", c.state / "pki" / "registry" / "ca.crt"
    c.until(lambda: fetch(url, "--cacert", authority) is not None, 240, "the registry answers")


def test_a_power_cut_after_the_commission_loses_only_unsynced_files_of_others(lab, c):
    checksums = f"sha256sum {REGISTRY_FILES} /etc/docker/daemon.json /var/lib/clusterctl-node/units/*"
    before = lab.sh("node2", checksums)
    lab.sh("node2", "echo text >/root/unsynced")
    lab.cut_power("node2")
    assert lab.sh("node2", "cat /root/unsynced", check=False) == ""
    assert lab.sh("node2", checksums) == before
    wait_for_registry(lab, c)


def test_an_update_replaces_the_registrys_files_that_a_power_cut_has_emptied(lab, c):
    lab.sh("node2", f"systemctl stop clusterctl-registry; truncate -s 0 {REGISTRY_FILES}; systemctl daemon-reload")
    c.do("update", ["node2"], services=["distribution"], allow_outage=True)
    wait_for_registry(lab, c)


def test_the_routing_mesh_reaches_both_tasks_from_every_address(lab, c):
    lab.feed("node2", f"docker import - {IMAGE}", volplugin_archive.box())
    lab.sh(
        "node1",
        (
            "docker service create --detach --no-resolve-image --name web --replicas 2 --constraint"
            f" node.hostname==node2 --stop-grace-period 1s -p 8080:80 -e 'SLOT={{{{.Task.Slot}}}}' {IMAGE} /busybox sh"
            " -c 'echo $SLOT >/index.html; exec /busybox httpd -f -h /'"
        ),
    )
    for address in (lab.address("node2"), lab.address("node1"), lab.vip):
        c.until(
            lambda url=f"http://{address}:8080/": {fetch(url) for _ in range(4)} == {"1", "2"},
            240,
            f"both tasks answer at {address}",
        )
    lab.sh("node1", "docker service rm web")


def expires_connections(lab):
    return (
        lab.sh("node2", "nsenter --net=/run/docker/netns/ingress_sbox cat /proc/sys/net/ipv4/vs/expire_nodest_conn")
        == "1"
    )


@pytest.fixture(name="untuned_mesh")
def published_service_behind_an_untuned_worker(lab, c):
    """The power cut has left node2 with a routing mesh that is older than the module ip_vs."""
    give_image(lab, *NODES)
    with Tasks(lab) as tasks:
        stack = Stack(lab, tasks, {"web": {"replicas": 4}}, first_port=8081)
        stack.deploy()
        lab.sh(
            "node1", "docker service update --detach --label-add release=2 app_web"
        )  # With a version to roll back to, a drain stops its containers.
        stack.wait_until_whole(seconds=600)
        assert stack.places()["web"] == sorted(NODES * 2) and not expires_connections(lab)
        yield stack
    lab.sh("node1", "docker stack rm app")
    c.do("activate", ["node1"], seconds=600)
    c.until(
        lambda: not any(lab.sh(node, "docker network ls -q -f name=app_") for node in NODES), 300, "the stack is gone"
    )


def test_a_drain_goes_on_and_names_the_worker_whose_load_balancer_it_cannot_tune(lab, c, untuned_mesh):
    lab.sh("node2", "systemctl stop ssh")
    lab.end_logins("node2")
    try:
        job = c.do("drain", ["node1"], seconds=1200)
    finally:
        lab.sh("node2", "systemctl start ssh")
    untuned_mesh.wait_until_whole(seconds=600)
    assert untuned_mesh.places()["web"] == ["node2"] * 4
    assert [one["message"].rpartition(" on ")[2] for one in job["warnings"] if one["code"] == "ipvs_not_tuned"] == [
        "node2 (it did not answer)"
    ]


@pytest.mark.usefixtures("untuned_mesh")
def test_a_drain_fails_no_request_that_enters_at_a_worker_which_has_just_booted(lab, c):
    loads = [Load("web", [lab.address("node2") + ":8081"], "/", tls=False) for _ in range(5)]
    c.until(lambda: not any(loads[0].ask() for _ in range(4)), 120, "all tasks answer")
    with contextlib.ExitStack() as asking:
        for load in loads:
            load.pause = 0.5
            asking.enter_context(load)
        job = c.do("drain", ["node1"], seconds=1200)
    assert [str(load) for load in loads if load.failures()] == [] and expires_connections(lab)
    assert "ipvs_not_tuned" not in [one["code"] for one in job["warnings"]]


@pytest.mark.usefixtures("c")
def test_the_slices_protect_services_and_limit_containers_on_cgroup_v2(lab):
    assert lab.sh("node1", "cd /sys/fs/cgroup/clusterctl.slice; cat memory.low cpu.weight").split() == [
        str(256 << 20),
        "1000",
    ]
    # Without this option, the protection of a slice would not reach the services in it.
    assert "memory_recursiveprot" in lab.sh("node1", "findmnt -no OPTIONS /sys/fs/cgroup")
    for name in ("dockerd", "containerd", "etcd"):
        assert lab.sh("node1", f"cat /proc/$(pgrep -xo {name})/cgroup").startswith("0::/clusterctl.slice/"), name
    assert in_container(lab, "node1", "cat /proc/self/cgroup", "--cgroupns host").startswith("0::/workloads.slice/")
    assert in_container(lab, "node1", "dd if=/dev/zero of=/dev/null bs=300M count=1; echo $?") == "137"


def test_a_new_engine_confines_containers_and_an_existing_one_gets_a_warning(lab, c):
    assert [in_container(lab, node, "cat /proc/self/attr/current") for node in NODES] == [
        "unconfined",
        "docker-default (enforce)",
    ]
    assert [
        node
        for node in NODES
        for warning in c.node(node)["status"].get("warnings", [])
        if warning["code"] == "apparmor"
    ] == ["node1"]


def test_a_pushed_image_is_stored_on_the_nfs_server(lab, c):
    wait_for_registry(lab, c)
    name = f"{lab.address('node2')}:5000/pushed:1"
    lab.feed("node1", f"docker import - {name} && docker push -q {name}", volplugin_archive.box())
    assert lab.sh("node3", "ls /export/images/docker/registry/v2/repositories/pushed/_manifests/tags") == "1"
    assert lab.sh("node2", f"docker run --rm --network none {name} /busybox echo pulled") == "pulled"


def test_a_replica_that_boots_without_its_nfs_server_starts_when_the_server_returns(lab, c):
    lab.sh("node2", "sync")
    lab.run("kill", "node2")
    lab.sh("node3", "systemctl stop nfs-server")
    try:
        lab.run("start", "node2")
        assert lab.sh("node2", "journalctl -qb UNIT=clusterctl-registry.service JOB_RESULT=dependency")
    finally:
        lab.sh("node3", "systemctl start nfs-server")
    wait_for_registry(lab, c)


def test_an_update_adds_the_boot_settings_to_nodes_of_an_earlier_release_without_a_restart(lab, c):
    added = {
        "node1": "/etc/systemd/system/*.d/clusterctl-disk.conf",
        "node2": "/etc/systemd/system/clusterctl-registry-boot.service",
    }

    def state():
        return [
            lab.sh(node, f"ls {added[node]}; systemctl show -p InvocationID docker containerd etcd clusterctl-registry")
            for node in NODES
        ]

    before = state()
    for node in NODES:
        lab.sh(node, f"rm {added[node]} && systemctl daemon-reload")
    c.do("update", NODES, services=["docker", "etcd", "distribution"], allow_outage=True)
    assert state() == before


def test_the_registry_moves_to_another_share(lab, c):
    c.cli("global", "set", f"dtr_nfs_url=nfs://{lab.address('node3')}/export/other", "distribution_change_storage=true")
    c.do("update", ["node2"], services=["distribution"], allow_outage=True)
    assert lab.sh("node3", "ls /export/other/docker/registry/v2/repositories/clusterctl") == "verify-node2"


def test_the_engine_and_etcd_wait_for_a_data_disk_that_appears_late(lab, c):
    identity = "docker info --format '{{.Swarm.NodeID}}'; set -a; . /etc/etcd/etcdctl.env; etcdctl member list"
    before = lab.sh("node1", identity)
    lab.sh("node1", "systemctl reboot", check=False)
    booted = "test ! -e /run/disk-is-there && systemctl is-active containerd"
    c.until(lambda: lab.sh("node1", booted, check=False) == "active", 400, "node1 has booted without its disk")
    early = lab.sh("node1", "systemctl is-active docker etcd; ls /data; touch /run/disk-is-there")
    assert early.split() == ["inactive", "inactive"]
    c.until(lambda: lab.sh("node1", identity, check=False) == before, 400, "the swarm and etcd are back")


def test_a_volume_of_volplugin_is_stored_on_the_nfs_server(lab, c):
    share = f"{lab.address('node3')}:/export/volume"
    if not volplugin_archive.REAL:  # The stand-in mounts nothing, and hands out this folder.
        lab.sh("node2", f"mount --mkdir -t nfs4 {share} /var/lib/standin-shares/{share.replace('/', '_')}")
    policy = {"backends": {"crud": "", "mount": "nfs", "snapshot": ""}, "driver": {}, "create": {}, "runtime": {}}
    settings = dict(
        volplugin_archive.Archive("v0.3.0").variables(),
        volplugin_policies={"shared": policy},
        volplugin_trials={"shared": {"mount": share}},
    )
    c.rest("PATCH", "/v1/globals", {"vars": settings}, status=200)
    c.do("update", NODES, services=["volplugin"], allow_outage=True)
    lab.sh("node2", f"docker volume create -d volcontiv -o mount={share} shared/notes")
    in_container(lab, "node2", "sh -c 'echo kept >/notes/file'", "--mount src=shared/notes,dst=/notes")
    assert lab.sh("node3", "cat /export/volume/file") == "kept"


def test_a_node_can_be_frozen_rebooted_and_switched_off(lab):
    boot = lab.sh("node3", "echo text >/root/unsynced; cat /proc/sys/kernel/random/boot_id")
    lab.run("pause", "node3")
    assert lab.run("ssh", "node3", "true", check=False).returncode != 0
    lab.run("unpause", "node3")
    lab.run("reboot", "node3")
    text, new_boot = lab.run("ssh", "node3", "sudo cat /root/unsynced /proc/sys/kernel/random/boot_id").stdout.split()
    assert text == "text" and new_boot != boot
    assert lab.sh("node3", 'systemctl stop ssh; ip link set eth0 down; echo "it\'s here"') == "it's here"
    lab.sh("node3", "systemctl poweroff", check=False)
    product.Product.until(lambda: lab.run("ls").stdout.splitlines()[-1].split()[1] == "exited", 240, "node3 is off")
