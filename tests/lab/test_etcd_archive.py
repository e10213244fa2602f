"""etcd runs from a release archive on real nodes. Every test builds on the one before.

The archives hold Debian's programs in the layout of etcd's releases. The newer one has another version number in its
programs.
"""

import json

import pytest

import product
from etcd_archives import HOME, pack, program

pytestmark = pytest.mark.full

NODES = ["node1", "node2"]
OPERATORS = "#!/bin/sh\nexit 3"
CTL = "set -a; . /etc/etcd/etcdctl.env; etcdctl "

lab = product.running_lab("etcdarchive", 2)
controller = product.running_controller()


@pytest.fixture(scope="module", name="releases")
def packed_releases(lab, tmp_path_factory):
    """Returns the value for etcd_archive, and the checksums of an older and a newer version."""
    return pack(lab, tmp_path_factory.mktemp("archives"), 2)


def set_globals(c, **variables):
    c.cli("global", "set", "-e", json.dumps(variables))


def test_a_wrong_checksum_is_refused_before_anything_is_installed(lab, c, releases):
    archive, (old, _new) = releases
    set_globals(c, etcd_version=old, etcd_checksums={old: "ab" * 32})
    c.rest("PATCH", "/v1/nodes/node1", {"spec": {"vars": {"etcd_archive": archive}}}, status=200)
    job = c.do("commission", ["node1"], state="failed", host_group="service-master")
    assert (
        "does not have the SHA-256" in json.dumps(job)
        and lab.sh("node1", f"ls -d {HOME} /usr/bin/docker", check=False) == ""
    )


def test_a_manager_with_the_archive_founds_a_cluster_with_one_that_has_the_package(lab, c, releases):
    old = next(iter(releases[1]))
    lab.sh("node1", f"cd /usr/local/bin; echo '{OPERATORS}' | tee etcd >etcdctl; chmod +x etcd etcdctl")
    set_globals(c, etcd_checksums={old: releases[1][old]})
    c.do("commission", NODES, host_group="service-master")
    assert [program(lab, node) for node in NODES] == [HOME + "/etcd", "/usr/bin/etcd"]
    assert lab.sh("node1", "ls /usr/bin/etcd", check=False) == "" and lab.sh("node1", CTL + "put kept yes") == "OK"


def test_a_member_moves_to_the_archive_and_back(lab, c, releases):
    c.do("update", ["node2"], allow_outage=True, services=["etcd"], vars={"etcd_archive": releases[0]})
    assert program(lab, "node2") == HOME + "/etcd"
    c.do("update", ["node2"], allow_outage=True, services=["etcd"])
    assert program(lab, "node2") == "/usr/bin/etcd"


def test_an_upgrade_asks_for_the_checksum_and_then_runs_the_new_release(lab, c, releases):
    archive, checksums = releases
    new = list(checksums)[1]
    upgrade = ("service", "upgrade", "etcd", "--version", new, "--allow-outage", "--yes")
    set_globals(c, etcd_archive=archive)
    c.rest("PATCH", "/v1/nodes/node1", {"spec": {"vars": {"etcd_archive": None}}}, status=200)
    assert "etcd_checksums has no SHA-256 for version " + new in c.cli(*upgrade, code=1).stdout
    set_globals(c, etcd_checksums=checksums)
    c.cli(*upgrade)
    for node in NODES:
        assert program(lab, node) == HOME + "/etcd" and new in lab.sh(node, CTL + "endpoint status")
        assert lab.sh(node, CTL + "get kept --print-value-only") == "yes"


def test_an_update_finds_nothing_to_do_and_needs_no_archive(c, releases, tmp_path):
    set_globals(c, etcd_archive=str(tmp_path / "gone.tar.gz"))
    job = c.do("update", NODES, allow_outage=True)
    assert all(node["up_to_date"] for node in job["nodes"]), job["nodes"]


def test_the_programs_go_with_the_packages_and_the_operators_stay(lab, c):
    c.do("decommission", ["node2"], force=True, allow_outage=True)
    assert lab.sh("node2", f"ls {HOME}/etcd; id -un etcd").split() == [
        HOME + "/etcd",
        "etcd",
    ] and not product.leftovers(lab, "node2")
    c.do("decommission", ["node1"], level="packages", force=True)
    assert (
        lab.sh(
            "node1",
            f"ls -d {HOME} /etc/systemd/system/etcd* /etc/etcd /var/lib/etcd; getent passwd etcd; getent group etcd",
            check=False,
        )
        == ""
    )
    assert lab.sh("node1", "cat /usr/local/bin/etcd /usr/local/bin/etcdctl") == OPERATORS + "\n" + OPERATORS
