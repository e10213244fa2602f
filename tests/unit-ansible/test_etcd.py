"""What the modules of the role etcd reckon without a cluster."""

import random
import struct
import types

import pytest

from ansible.module_utils.clusterctl_network import host_of
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.etcd_client import Client
from ansible.module_utils.etcd_config import configuration, environment_text
from ansible.module_utils.etcd_converge import converge, original_of
from ansible.module_utils.etcd_data import data_of, holds_data
from ansible.module_utils.etcd_join import stale_entries
from ansible.module_utils.etcd_names import port_of, url
from ansible.module_utils.etcd_node import Node
from ansible.module_utils.etcd_remove import matches, own_members
from ansible.module_utils.etcd_verify import majority_problem


# ---- write-ahead log --------------------------------------------------------------------------

def varint(value):
    out = bytearray()
    while value > 127:
        out.append(value & 127 | 128)
        value >>= 7
    return bytes(out + bytearray([value]))


def frame(record):
    padding = -len(record) % 8
    length = len(record) | ((0x80 | padding) << 56 if padding else 0)
    return struct.pack("<Q", length) + record + b"\0" * padding


def log(member, cluster):
    meta = b"\x08" + varint(member) + b"\x10" + varint(cluster)
    return frame(b"\x08\x04\x10" + varint(7)) + frame(b"\x08\x01\x10" + varint(123456) + b"\x1a" + varint(len(meta)) + meta) + b"\0" * 64


def test_ids_are_read_from_the_log(tmp_path):
    folder = tmp_path / "member" / "wal"
    assert data_of(str(tmp_path)) is None
    folder.mkdir(parents=True)
    assert data_of(str(tmp_path)) is None
    (folder / "0000000000000000-0000000000000000.wal").write_bytes(log(0xFE4FA6748CE5E87B, 1))
    (folder / "0.tmp").write_bytes(b"")
    assert data_of(str(tmp_path)) == {"member": 0xFE4FA6748CE5E87B, "cluster": 1}


@pytest.mark.parametrize("data", [b"", b"\0" * 64, b"\xff" * 64, log(5, 6)[:20], random.Random(1).randbytes(256)])
def test_a_damaged_log_is_no_empty_directory(tmp_path, data):
    folder = tmp_path / "member" / "wal"
    folder.mkdir(parents=True)
    (folder / "0000000000000000-0000000000000000.wal").write_bytes(data)
    with pytest.raises(Problem, match="damaged"):
        data_of(str(tmp_path))
    assert holds_data(str(tmp_path)) and not holds_data(str(tmp_path / "empty"))


# ---- member list ------------------------------------------------------------------------------

def entry(number, name, *addresses):
    return {"id": number, "name": name, "peer_urls": ["https://%s:2380" % a for a in addresses]}


@pytest.mark.parametrize("wanted,recorded,found", [
    ({"id": "ab", "name": "other", "address": ""}, True, True),
    ({"id": "AB", "name": "other", "address": ""}, True, True),
    ({"id": "ac", "name": "n1", "address": "10.0.0.1"}, True, False),
    ({"id": "", "name": "n1", "address": "10.0.0.1"}, False, True),
    ({"id": "", "name": "n1", "address": "10.0.0.2"}, False, False),
    ({"id": "", "name": "n2", "address": "10.0.0.1"}, False, False),
    ({"id": "", "name": "n1", "address": "n1.example"}, False, True),
    ({"id": "", "name": "n1", "address": "10.0.0.2", "by_name": True}, False, True),
])
def test_who_is_removed(wanted, recorded, found):
    wanted.setdefault("by_name", False)
    assert matches(entry(0xAB, "n1", "10.0.0.1"), wanted, recorded) is found


def test_an_entry_that_never_started_is_known_by_its_address():
    wanted = {"id": "", "name": "n1", "address": "10.0.0.1", "by_name": True}
    assert matches(entry(1, "", "10.0.0.1"), wanted, False)
    assert not matches(entry(1, "", "10.0.0.11"), wanted, False)


@pytest.mark.parametrize("alive,text", [((True, True, False), ""), ((True, False, False), "no majority: 1 of 3 members answer (b, c do not)")])
def test_majority(alive, text):
    members = [{"id": n, "name": n, "role": "member", "reachable": r} for n, r in zip("abc", alive)] + [{"id": "d", "name": "d", "role": "learner", "reachable": True}]
    assert majority_problem({"members": members}) == text


def test_links():
    assert url("fd00::1", 2379) == "https://[fd00::1]:2379" and host_of("https://[fd00::1]:2379") == "fd00::1"
    assert host_of("https://10.0.0.1:2379") == "10.0.0.1" and port_of("https://10.0.0.1:2380") == 2380


@pytest.mark.parametrize("answer,err,reason", [
    (None, "Error: etcdserver: Member not found\n", "etcdserver: Member not found"),
    ([{"endpoint": "x", "health": False, "error": "context deadline exceeded"}], "Error: unhealthy cluster", "context deadline exceeded"),
    (None, '{"level":"warn","error":"rpc error: desc = \\"transport\\""}\nError: context deadline exceeded', 'rpc error: desc = "transport"'),
    (None, "", "no answer"),
])
def test_reason_in_one_line(answer, err, reason):
    assert Client.reason(answer, err) == reason


# ---- configuration ----------------------------------------------------------------------------

CONFIGURATION = """# Written by clusterctl, role etcd: changes are undone.
name: "n1"
data-dir: "/data"
listen-peer-urls: "https://10.0.0.1:2380"
listen-client-urls: "https://10.0.0.1:2379,https://127.0.0.1:2379"
initial-advertise-peer-urls: "https://10.0.0.1:2380"
advertise-client-urls: "https://10.0.0.1:2379"
initial-cluster: "n1=https://10.0.0.1:2380"
initial-cluster-state: "existing"
client-transport-security:
  cert-file: "/etc/etcd/member.crt"
  client-cert-auth: true
  key-file: "/etc/etcd/member.key"
  trusted-ca-file: "/etc/etcd/ca.crt"
peer-transport-security:
  cert-file: "/etc/etcd/member.crt"
  client-cert-auth: true
  key-file: "/etc/etcd/member.key"
  trusted-ca-file: "/etc/etcd/ca.crt"
ClientTLSInfo:
  CRLFile: "/etc/etcd/revoked.crl"
PeerTLSInfo:
  CRLFile: "/etc/etcd/revoked.crl"
enable-v2: false
heartbeat-interval: 250
election-timeout: 2500
quota-backend-bytes: 9
auto-compaction-mode: "periodic"
auto-compaction-retention: "8h"
strict-reconfig-check: true
logger: "zap"
log-outputs: ["stderr"]
log-level: "info"
"""


def member(**more):
    settings = dict({"name": "n1", "role": "etcd", "secure": True, "v2": False, "unit": "etcd.service", "own_unit": False, "config_dir": "/etc/etcd", "data_dir": "/data",
                     "client_port": 2379, "peer_port": 2380, "heartbeat_ms": 250, "election_ms": 2500, "quota_bytes": 9, "compaction": "8h", "log_level": "info"}, **more)
    made = Node(types.SimpleNamespace(params={"settings": settings, "peers": []}, check_mode=False))
    made.address = "10.0.0.1"
    return made


def test_what_the_clusters_own_members_are_started_with():
    """Another text restarts every member of every cluster."""
    assert configuration(member()) == CONFIGURATION and member().s["unit_file"] == "/etc/systemd/system/etcd.service.d/clusterctl.conf"


def test_members_without_certificates():
    other = member(role="other", secure=False, v2=True, unit="other.service", own_unit=True)
    text = configuration(other)
    assert text.startswith("# Written by clusterctl, role other") and "enable-v2: true" in text and "security" not in text and "https" not in text
    assert 'advertise-client-urls: "http://10.0.0.1:2379"' in text and other.s["unit_file"] == "/etc/systemd/system/other.service"
    assert "ETCDCTL_ENDPOINTS=http://10.0.0.1:2379" in environment_text(other) and "CERT" not in environment_text(other)


# ---- copies -----------------------------------------------------------------------------------

def test_a_copy_of_a_manager_changes_nothing(tmp_path):
    (tmp_path / "member" / "wal").mkdir(parents=True)
    (tmp_path / "member" / "wal" / "0000000000000000-0000000000000000.wal").write_bytes(log(0xAB, 1))
    copy = member(name="m9", data_dir=str(tmp_path), config_dir=str(tmp_path / "etc"))
    copy.others, copy.find_address = {"ab": "m1"}, lambda: "10.0.0.9"
    with pytest.raises(Problem, match="a copy of m1"):
        converge(copy)
    assert not (tmp_path / "etc").exists()


@pytest.mark.parametrize("listed, others, original", [
    (entry(0xAB, "n1", "10.0.0.7"), {}, ""),  # it has moved
    (entry(0xAB, "m1", "10.0.0.1"), {}, ""),  # it has another name
    (entry(0xAB, "", "10.0.0.7"), {}, ""),  # it never started
    (entry(0xAB, "m1", "10.0.0.7"), {}, "m1"),
    (entry(0xAB, "n1", "10.0.0.1"), {"ab": "m1"}, "m1"),
])
def test_whose_entry_it_is(listed, others, original):
    node = member()
    node.others = others
    assert original_of(node, listed) == original


def test_members_of_other_nodes_are_not_removed():
    node = member()
    node.others = {"ab": "m1"}
    listed = [entry(0xAB, "", "10.0.0.1"), entry(0xAC, "", "10.0.0.1")]
    node.client = types.SimpleNamespace(members=lambda endpoint: listed)
    assert own_members(node, node.endpoint) == listed[1:]
    # m1 has moved, and its old address is that of this node now.
    with pytest.raises(Problem, match="m1 is listed with the address of this node"):
        stale_entries(node, types.SimpleNamespace(members=listed))


# ---- versions ---------------------------------------------------------------------------------

@pytest.mark.parametrize("mine, others, cluster, members, text", [
    ("3.4.23-4+b4", {}, "3.4.0", {"b": "3.4.23"}, None),
    ("3.5.16-4", {}, "3.4.0", {"b": "3.4.23"}, None),
    ("3.4.23-4+b4", {}, "3.5.0", {"b": "3.5.16"}, "etcd 3.4.23 would come to this node, and the cluster is at 3.5 already"),
    ("3.4.23-4+b4", {}, "3.5.0", {"a": "3.5.16", "b": "3.5.16"}, "the cluster is at 3.5 already"),  # an update that goes back
    ("3.6.1", {}, "3.4.0", {"b": "3.4.23"}, "only one minor version at a time"),
    ("3.6.1", {}, "3.5.0", {"a": "3.5.26", "b": "3.5.16", "c": "3.6.1"}, "needs members that run 3.5.26 or later, and b has 3.5.16"),
    ("3.6.1", {}, "3.5.0", {"a": "3.5.26", "b": "3.5.30", "c": "3.6.1"}, None),
    ("3.5.16-4", {"b": "3.4.23-4+b4"}, "", {}, None),  # a new cluster of two releases
    ("3.4.23-4+b4", {"b": "3.5.16-4"}, "", {}, None),
    ("3.6.1", {"b": "3.4.23-4+b4"}, "", {}, "only one minor version at a time"),
    ("3.6.1", {"b": "3.5.16-4"}, "", {}, "b has 3.5.16"),
    ("", {"b": "3.5.16-4"}, "3.5.0", {"b": "3.5.16"}, None),
    ("3.7.0", {}, "3.6.0", {"a": "3.6.11", "b": "3.6.10"}, "needs members that run 3.6.11 or later, and b has 3.6.10"),
    ("3.7.0", {}, "3.6.0", {"a": "3.6.11", "b": "3.7.0"}, None),
    ("3.3.25+dfsg-7ubuntu0.22.04.1", {}, "", {}, "etcd 3.3.25 has no learners"),
    ("3.4.37", {}, "3.3.0", {"a": "3.3.25", "b": "3.3.25"}, None),
])
@pytest.mark.parametrize("told_by", ["etcd_checked", "etcd_asked"])
def test_versions_that_do_not_go_together(role_filter, mine, others, cluster, members, text, told_by):
    hosts = {name: {"clusterctl_managers": ["a", "b"], "etcd_checked": {"version": version, "releases": {}}} for name, version in dict(others, a=mine).items()}
    if cluster:
        hosts["a"].setdefault(told_by, {})["releases"] = {"cluster": cluster, "members": members}
    found = role_filter("etcd").etcd_version_problems(hosts, "a")
    assert [problem["code"] for problem in found] == (["etcd_version"] if text else [])
    assert not text or text in found[0]["message"] and "etcd_version" in found[0]["hint"]


@pytest.mark.parametrize("version, current, other, is_warning", [
    ("3.3.25", "3.3.25", "3.3.25", True), ("3.7.0", "3.7.0", "3.6.5", True), ("3.7.0", "3.6.11", "3.6.5", False)])
def test_the_version_that_a_member_has_already_blocks_no_work(role_filter, version, current, other, is_warning):
    releases = {"cluster": other, "members": {"a": current, "b": other}}
    hosts = {"a": {"clusterctl_managers": ["a"], "etcd_checked": {"version": version, "is_member": True, "current": current, "releases": releases}}}
    find = role_filter("etcd").etcd_version_problems
    assert (len(find(hosts, "a", warnings=True)), len(find(hosts, "a"))) == ((1, 0) if is_warning else (0, 1))
