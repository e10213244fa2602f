"""The authority of etcd is rotated on three managers while a writer uses all members.

Every test builds on the one before.
"""

import shutil

import pytest

import product
from etcd_writer import ETCDCTL, MANAGERS, writing
from real_cluster import etcd, etcd_leader

pytestmark = pytest.mark.full

lab = product.running_lab("authority", nodes=4)


def add_manager(lab, c, name):
    c.cli("node", "add", name, "--addr", lab.address(name), "--host-group", "service-master")


def commission(lab, c):
    c.cli("global", "set", "service_vip=" + lab.vip)
    for name in MANAGERS:
        add_manager(lab, c, name)
    c.do("commission", MANAGERS)


@pytest.fixture(scope="module", name="c")
def three_managers(lab, tmp_path_factory):
    controller = product.Product(lab, tmp_path_factory.mktemp("c"))
    controller.start()
    commission(lab, controller)
    yield controller
    controller.stop()


def begin_rotation(c):
    return c.rest("POST", "/v1/jobs", {"kind": "rotate-etcd-ca"}, status=202)["id"]


def rotate(c):
    job = c.wait(begin_rotation(c))
    assert job["state"] == "succeeded", c.explain(job)


def warnings(c):
    return {
        one["code"]
        for name in MANAGERS
        for one in c.node(name)["status"].get("warnings", [])
        if one["code"].startswith("authority")
    }


def of_all(lab, command):
    return [lab.sh(name, command) for name in MANAGERS]


def certificates(lab):
    return of_all(lab, "cd /etc/etcd; sha256sum ca.crt member.crt member.key revoked.crl")


def assert_finished(lab, c, authority=None):
    present = (c.state / "pki/etcd/ca.crt").read_text()
    assert of_all(lab, "cat /etc/etcd/ca.crt") == [present.strip()] * 3 and authority in (None, present)
    assert etcd(lab, "node1") == dict.fromkeys(MANAGERS, "voter") and not warnings(c)
    assert list(c.state.glob("pki/etcd/**/*.key")) == [c.state / "pki/etcd/ca.key"]


def until_stage_begins(c, job, name):
    def has_begun():
        now = c.job(job)
        assert now["state"] != "failed", c.explain(now)
        return any(stage["name"] == name and stage["state"] in ("running", "succeeded") for stage in now["stages"])

    c.until(has_begun, 900, name)


def test_a_rotation_loses_no_write_and_ends_the_old_certificates(lab, c):
    lab.sh("node1", "cp -aT /etc/etcd /root/old")
    engines, keys = of_all(lab, "pidof dockerd"), of_all(lab, "sha256sum /etc/etcd/member.key")
    with writing(lab):
        rotate(c)
    assert_finished(lab, c)
    assert of_all(lab, "pidof dockerd") == engines and not set(keys) & set(
        of_all(lab, "sha256sum /etc/etcd/member.key")
    )
    old_client = (
        "ETCDCTL_CERT=/root/old/member.crt ETCDCTL_KEY=/root/old/member.key etcdctl --command-timeout=1s endpoint"
        " health --cluster"
    )
    assert lab.sh("node1", ETCDCTL + old_client + " >/dev/null 2>&1 || echo refused") == "refused"
    assert not c.changed(c.do("update", MANAGERS, services=["etcd"])["id"])


def switch_off_meanwhile(lab, c):
    """Returns the new authority once the member is back."""
    job = begin_rotation(c)
    until_stage_begins(c, job, "ca-issue")
    c.rest("POST", f"/v1/jobs/{job}/pause", {})
    c.until(lambda: c.job(job)["state"] == "paused", 300, "the pause")
    if etcd_leader(lab, "node1") == "node3":  # An election would fail writes, with or without a rotation.
        lab.sh("node3", ETCDCTL + "etcdctl move-leader " + c.node("node1")["status"]["services"]["etcd"]["member_id"])
    lab.run("kill", "node3")
    c.rest("POST", f"/v1/jobs/{job}/resume", {})
    ended = c.wait(job)
    assert ended["state"] == "failed" and "node3" in ended["error"], c.explain(ended)
    assert "rotation of its certificate authority is unfinished" in " ".join(
        c.cli("status", "-o", "wide", code=None).stdout.split()
    )
    new = (c.state / "pki/etcd/next/ca.crt").read_text()
    lab.up(4)
    c.do("verify", MANAGERS, vars={"etcd_verify_wait": 120})
    assert warnings(c) == {"authority_unfinished"}
    return new


def test_a_member_is_switched_off_meanwhile(lab, c):
    with writing(lab):
        new = switch_off_meanwhile(lab, c)
        rotate(c)
    assert_finished(lab, c, new)


def test_members_whose_authority_is_lost_are_repaired_and_keep_their_certificates(lab, c):
    shutil.rmtree(c.state / "pki/etcd")
    before = certificates(lab)
    lab.sh("node2", "systemctl stop etcd")
    c.do("update", MANAGERS, services=["etcd"])
    assert (
        certificates(lab) == before
        and warnings(c) == {"authority_lost"}
        and etcd(lab, "node2") == dict.fromkeys(MANAGERS, "voter")
    )
    assert "cluster rotate etcd-ca" in " ".join(c.cli("status", "-o", "wide", code=None).stdout.split())
    add_manager(lab, c, "node4")
    job = c.do("commission", ["node4"], state="failed")
    assert job["reason"] == "check_failed" and "cluster rotate etcd-ca" in job["hint"]
    assert not (c.state / "pki/etcd/ca.key").exists()


def cut_power_meanwhile(c):
    """Returns the new authority, after an update of a member that the rotation has not reached."""
    job = begin_rotation(c)
    until_stage_begins(c, job, "ca-trust")
    c.power_cut()
    new = (c.state / "pki/etcd/next/ca.crt").read_text()
    c.start()
    if c.wait(job)["state"] != "succeeded":  # A cut between two runs interrupts nothing.
        c.do("update", ["node3"], services=["etcd"])
        assert warnings(c) == {"authority_unfinished"}
    return new


def test_a_rotation_without_the_old_key_survives_a_power_cut_of_the_controller(lab, c):
    with writing(lab):
        new = cut_power_meanwhile(c)
        if warnings(c):
            rotate(c)
    assert_finished(lab, c, new)


def test_a_manager_is_added_to_an_adopted_etcd(lab, c):
    c.stop()
    shutil.rmtree(c.state)
    c.start()
    before = certificates(lab)
    c.cli("cluster", "adopt", lab.address("node1"), "--yes")
    assert certificates(lab) == before and warnings(c) == {"authority_lost"}
    with writing(lab):
        c.cli("cluster", "rotate", "etcd-ca", "--yes")
        assert_finished(lab, c)
        add_manager(lab, c, "node4")
        c.do("commission", ["node4"])
    assert etcd(lab, "node4") == dict.fromkeys(MANAGERS + ["node4"], "voter")
