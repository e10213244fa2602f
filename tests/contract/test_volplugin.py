"""The contract of volplugin, row by row: its programs with a real etcd, and the volume driver with a real engine.

The tests run in order.
"""

import json
import os

import pytest
from cluster import Cluster, until
from volplugin_archive import SHARE, SHARE_FOLDER, Archive, box, needs_stand_in

pytestmark = pytest.mark.full
POLICY = '{"backends":{"crud":"","mount":"nfs","snapshot":""},"driver":{},"create":{},"runtime":{}}'
SOCKET = "/run/docker/plugins/volcontiv.sock"
UNPACK = (
    "mkdir -p {0}; python3 -c 'import sys, tarfile; tarfile.open(fileobj=sys.stdin.buffer,"
    ' mode="r|bz2").extractall("{0}")\''
)


@pytest.fixture(scope="module", name="archive")
def archive_under_test():
    return Archive("git-3865691")


@pytest.fixture(scope="module", name="cluster")
def running_node(tmp_path_factory, archive):
    made = Cluster(os.environ.get("CLUSTERCTL_LAB_NAME", "standins") + "-volplugin", tmp_path_factory.mktemp("lab"), 1)
    made.up([])
    made.lab.feed("node1", "docker import - box:1", box())
    made.lab.feed("node1", UNPACK.format("/opt"), archive.path.read_bytes())
    made.sh("node1", f"cp /opt/volplugin-{archive.version}/* /usr/local/bin && mkdir -p {SHARE_FOLDER}")
    made.sh(
        "node1",
        (
            "printf '#!/bin/sh\\nexit 101\\n' >/usr/sbin/policy-rc.d; chmod +x"
            " /usr/sbin/policy-rc.d;DEBIAN_FRONTEND=noninteractive apt-get -qy install --no-install-recommends"
            " etcd-server >/dev/null 2>&1; rm /usr/sbin/policy-rc.d"
        ),
    )
    yield made
    made.down()


def run(cluster, command, unit):
    cluster.sh("node1", f"systemd-run -q --unit {unit} {command}")


def journal(cluster, unit):
    return cluster.sh("node1", f"journalctl -q -u {unit} -o cat")


def said(cluster, command):
    return cluster.sh("node1", f"({command}) 2>&1 </dev/null", check=False)


def mount(cluster, volume):
    return said(cluster, f"timeout 60 docker run --rm -v {volume}:/data box:1 /busybox echo mounted")


@pytest.mark.parametrize(
    "command, text",
    [
        ("volplugin --no-such-flag", "flag provided but not defined: -no-such-flag"),
        ("apiserver --listen", "flag needs an argument: -listen"),
        ("volcli tenant list", "No help topic for 'tenant"),
        ("volcli policy upload", "Invalid number of arguments"),
    ],
)
def test_refused_words(cluster, command, text):
    assert text in said(cluster, command)


def test_an_etcd_without_the_old_interface(cluster):
    run(cluster, "etcd --data-dir /var/lib/etcd-new", "etcd-new")
    until(lambda: 2379 in cluster.listening("node1"), 30)
    run(cluster, "volsupervisor", "hopeless")
    until(lambda: "not valid etcd cluster endpoint" in journal(cluster, "hopeless"), 30)
    cluster.sh("node1", "systemctl stop hopeless etcd-new")


def test_the_default_address_stays_beside_the_given_one(cluster):
    """Nothing listens at the given one. The supervisor waits for the global settings."""
    run(cluster, "etcd --enable-v2=true --data-dir /var/lib/etcd-old", "etcd-old")
    until(lambda: 2379 in cluster.listening("node1"), 30)
    for program in ("apiserver", "volsupervisor"):
        run(cluster, f"{program} --etcd http://127.0.0.1:2389 --prefix /volplugin", program)
    until(lambda: "Key not found" in journal(cluster, "volsupervisor") and 9005 in cluster.listening("node1"), 30)
    cluster.sh("node1", "echo '{}' | volcli global upload")
    assert "global-config" in said(cluster, "curl -s http://127.0.0.1:2379/v2/keys/volplugin")


def test_the_last_commit_has_one_supervisor_that_stops_slowly(cluster, archive):
    if archive.version == "v0.3.0":
        pytest.skip("does not apply: the supervisor of v0.3.0 has no lock")
    lock = "curl -s http://127.0.0.1:2379/v2/keys/volplugin/users/volsupervisor/volsupervisor"
    until(lambda: "Hostname" in said(cluster, lock), 30)
    assert "already in use" in said(cluster, "timeout -s KILL 20 volsupervisor --host-label other")
    cluster.sh("node1", "systemctl kill volsupervisor")
    until(lambda: "Key not found" in said(cluster, lock), 30)
    assert said(cluster, "systemctl is-active volsupervisor") == "active"


def test_the_driver_waits_for_the_engine(cluster):
    cluster.sh("node1", "systemctl stop docker.socket docker")
    run(cluster, "volplugin", "volplugin")
    until(lambda: "Could not query docker" in journal(cluster, "volplugin"), 30)
    assert said(cluster, f"test -S {SOCKET} && echo open") == ""
    cluster.sh("node1", "systemctl start docker")
    until(lambda: said(cluster, f"test -S {SOCKET} && echo open"), 30)


def test_a_volume_needs_its_policy_and_share(cluster):
    create = f"docker volume create -d volcontiv fast/data --opt mount={SHARE}"
    assert "Retrieving Policy: fast: Does not exist" in said(cluster, create)
    assert "must be one of the following" in said(
        cluster, 'echo \'{"backends":{"mount":"floppy"}}\' | volcli policy upload fast'
    )
    cluster.sh("node1", f"echo '{POLICY}' | volcli policy upload fast")
    assert cluster.sh("node1", "volcli policy list") == "fast"
    assert "No source or volume supplied" in said(cluster, "docker volume create -d volcontiv fast/data")
    assert said(cluster, create) == "fast/data"


@pytest.mark.parametrize(
    "command",
    [f"echo '{POLICY}' | volcli policy upload a.b", f"docker volume create -d volcontiv fast/a.b --opt mount={SHARE}"],
)
def test_names_have_no_points(cluster, command):
    assert "Does not match pattern" in said(cluster, command)


def test_a_container_uses_the_volume(cluster):
    assert cluster.sh("node1", "docker volume ls -q -f driver=volcontiv") == "fast/data"
    cluster.sh("node1", "docker run -d --name user -v fast/data:/data box:1 /busybox sleep 1000")
    cluster.sh("node1", "docker exec user /busybox sh -c 'echo kept >/data/file'")
    assert cluster.sh("node1", "cat $(docker volume inspect -f '{{.Mountpoint}}' fast/data)/file") == "kept"


def test_volumes_of_volcli_and_docker_are_the_same(cluster):
    cluster.sh("node1", f"volcli volume create fast/more --opt mount={SHARE}")
    assert cluster.sh("node1", "volcli volume list-all").split() == ["fast/data", "fast/more"]
    cluster.sh("node1", "docker rm -f user && docker volume rm fast/data && volcli volume remove fast/more")
    assert cluster.sh("node1", "volcli volume list-all; docker volume ls -q -f driver=volcontiv").split() == [
        "fast/data",
        "fast/data",
    ], "Docker removes none"
    cluster.sh("node1", "timeout 60 volcli volume remove fast/data")
    assert cluster.sh("node1", "volcli volume list-all; docker volume ls -q -f driver=volcontiv") == ""


@pytest.mark.parametrize("policy, unlocked, second", [("fast", False, "Duplicate mount"), ("open", True, "mounted")])
def test_only_an_unlocked_volume_has_two_users(cluster, policy, unlocked, second):
    """Only volcli shows the flag, which a volume takes from its policy when it is created."""
    cluster.sh(
        "node1", f"echo '{json.dumps(dict(json.loads(POLICY), unlocked=unlocked))}' | volcli policy upload {policy}"
    )
    cluster.sh("node1", f"docker volume create -d volcontiv {policy}/two --opt mount={SHARE}")
    cluster.sh("node1", f"docker run -d -v {policy}/two:/data box:1 /busybox sleep 1000")
    assert second in mount(cluster, policy + "/two")
    assert json.loads(cluster.sh("node1", f"volcli volume get {policy}/two")).get("unlocked", False) is unlocked
    assert "unlocked" not in cluster.sh("node1", f"docker volume inspect {policy}/two")


def test_a_volume_that_another_host_has_locked_is_refused(cluster):
    cluster.sh("node1", f"volcli volume create fast/away --opt mount={SHARE}")
    lock = json.dumps({"Volume": "fast/away", "Hostname": "other", "Reason": "Mount"})
    cluster.sh(
        "node1",
        (
            f"curl -sf -X PUT --data-urlencode 'value={lock}'"
            " http://127.0.0.1:2379/v2/keys/volplugin/users/mount/fast/away"
        ),
    )
    assert "Locking Operation Failed" in mount(cluster, "fast/away")


def test_a_server_behind_a_veth_is_refused(cluster):
    cluster.sh(
        "node1",
        (
            f"docker volume create -d volcontiv open/far --opt mount={cluster.address('node1')}:/export --opt"
            " unlocked=false"
        ),
    )
    assert "Could not find a suitable clientaddr" in mount(cluster, "open/far")


def test_a_failed_mount_of_an_unlocked_volume_gets_no_answer_and_counts(cluster):
    cluster.sh("node1", f"volcli volume create open/lost --opt mount={cluster.address('node1')}:/export")
    assert (
        said(
            cluster,
            (
                f'curl -s -m 5 --unix-socket {SOCKET} -d \'{{"Name": "open/lost"}}\' http://driver/VolumeDriver.Mount'
                " || echo late"
            ),
        )
        == "late"
    )
    assert mount(cluster, "open/lost") == "mounted"


@needs_stand_in
def test_ordered_faults(cluster):
    """The engine tells what the driver says."""
    cluster.sh("node1", f"volcli volume create fast/broken --opt mount={SHARE}")
    cluster.order("node1", "volplugin-mount-fails", "access denied by server")
    refused = mount(cluster, "fast/broken")
    cluster.mend("node1")
    assert "access denied by server" in refused
    cluster.order("node1", "volplugin-slow", "3")
    ask = f"curl -s -m 2 -X POST --unix-socket {SOCKET} http://driver/VolumeDriver.List || echo late"
    late = cluster.sh("node1", ask)
    cluster.mend("node1")
    assert late == "late" and "fast/broken" in cluster.sh("node1", ask)
