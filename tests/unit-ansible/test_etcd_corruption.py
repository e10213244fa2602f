"""The alarm CORRUPT on three real members of etcd, which listen on loopback.

The table of remedies has the same with etcdctl, on nodes.
"""

import contextlib
import shutil
import socket
import subprocess
import types

import pytest

from ansible.module_utils import etcd_cluster, etcd_corruption, etcd_grpc, etcd_snapshot, etcd_verify
from ansible.module_utils.clusterctl_problem import Problem, still_wrong
from test_etcd import varint

pytestmark = pytest.mark.skipif(not shutil.which("etcd"), reason="this needs etcd")

NAMES = ["m1", "m2", "m3"]
SETTINGS = {"secure": False, "command_timeout": 20, "wait": 60, "remove_retries": 60, "retry_delay": 0.2}


class Client(etcd_grpc.GrpcClient):
    """Does in gRPC what a converge does with etcdctl, which the tests' machine lacks."""

    def __init__(self):
        super().__init__(SETTINGS, "", lambda _seconds: 20)

    def status(self, endpoint):
        return etcd_grpc.GrpcClient(SETTINGS, "", self.left).status(endpoint)

    def healthy(self, endpoint):
        return "" if self.ask(endpoint, "KV/Range", b"\x0a\x03key") else "the read is refused"

    def call(self, endpoint, arguments, *_more, **_options):
        if arguments == ["alarm", "disarm"]:
            done = all(
                self.ask(endpoint, "Maintenance/Alarm", b"\x08\x02\x10" + varint(number) + b"\x18\x02")
                for number, _kind in self.alarms(endpoint)
            )
        else:
            assert arguments[:2] == ["member", "remove"]
            done = self.ask(endpoint, "Cluster/MemberRemove", b"\x08" + varint(int(arguments[2], 16)))
        return (True, "") if done else (None, "it is refused")


class Members:
    def __init__(self, folder):
        with contextlib.ExitStack() as stack:
            links = [
                f"http://127.0.0.1:{stack.enter_context(socket.create_server(('127.0.0.1', 0))).getsockname()[1]}"
                for _ in range(6)
            ]
        self.folder, self.processes, self.client = folder, {}, Client()
        self.endpoints, self.peers = dict(zip(NAMES, links)), dict(zip(NAMES, links[3:]))

    def start(self, *names):
        for name in names:
            self.processes[name] = subprocess.Popen(  # pylint: disable=consider-using-with
                [
                    "etcd",
                    "--name",
                    name,
                    "--data-dir",
                    self.folder / name,
                    "--heartbeat-interval=50",
                    "--election-timeout=500",
                    "--strict-reconfig-check=false",
                    "--listen-client-urls",
                    self.endpoints[name],
                    "--advertise-client-urls",
                    self.endpoints[name],
                    "--listen-peer-urls",
                    self.peers[name],
                    "--initial-advertise-peer-urls",
                    self.peers[name],
                    "--initial-cluster",
                    ",".join(map("=".join, self.peers.items())),
                ],
                stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL,
            )
        for name in names:
            assert not still_wrong(lambda name=name: self.client.healthy(self.endpoints[name]), 60, 0.05)

    def stop(self, name):
        self.processes[name].terminate()
        self.processes[name].wait()

    def damage(self, name, value):
        self.stop(name)
        database = self.folder / name / "member/snap/db"
        database.write_bytes(database.read_bytes().replace(b"original", value))
        self.start(name)

    def raise_alarm(self, name):
        """Without a name, the alarm names no member."""
        named = b"\x10" + varint(self.client.status(self.endpoints[name])["member"]) if name else b""
        etcd_grpc.call(self.endpoints["m1"], None, "Maintenance/Alarm", b"\x08\x01" + named + b"\x18\x02", 20)
        for endpoint in self.endpoints.values():
            assert not still_wrong(
                lambda endpoint=endpoint: not etcd_corruption.is_corrupt(self.client.status(endpoint)), 60, 0.05
            )

    def node(self, name, client=None):
        return types.SimpleNamespace(
            s=SETTINGS,
            name=name,
            client=client or self.client,
            endpoint=self.endpoints[name],
            peer_url=self.peers[name],
            changes=[],
        )

    def judged(self, name):
        node = self.node(name, etcd_grpc.GrpcClient(SETTINGS, self.endpoints[name], lambda _seconds: 20))
        fact, mine = {}, node.client.status(node.endpoint)
        etcd_verify.fill_members(node, fact, mine, [])
        message = etcd_verify.serving_problem(node, fact, {"ActiveState": "active"}, mine, [])
        return message.removeprefix(etcd_corruption.ALARM), fact["cause"]

    def listed(self):
        return sorted(one["name"] for one in self.client.members(self.endpoints["m1"]))


@pytest.fixture(name="members")
def members_with_a_key(tmp_path, monkeypatch):
    members = Members(tmp_path)
    monkeypatch.setattr(etcd_corruption, "stop", lambda node: members.stop(node.name))
    try:
        members.start(*NAMES)
        assert members.client.ask(members.endpoints["m1"], "KV/Put", b"\x0a\x03key\x12\x08original")
        assert not any(map(members.client.healthy, members.endpoints.values()))
        yield members
    finally:
        for process in members.processes.values():
            process.kill()
            process.wait()


def test_the_member_whose_data_differs_is_removed_although_the_alarm_names_another(members):
    members.damage("m3", b"damaged!")
    members.raise_alarm("m2")
    reason = "the data of m3 differs from the majority's"
    assert [members.judged(name) for name in NAMES] == [
        (reason, "corrupt_peer"),
        (reason, "corrupt_peer"),
        (reason, "corrupt"),
    ]
    assert etcd_corruption.end_corruption(members.node("m3"), members.endpoints["m1"])
    assert members.listed() == ["m1", "m2"] and not members.client.healthy(members.endpoints["m1"])


def test_peers_with_the_alarm_are_not_usable_although_they_serve_reads(members, monkeypatch):
    monkeypatch.setattr(
        etcd_cluster, "peer_endpoints", lambda _node: [members.endpoints["m1"], members.endpoints["m2"]]
    )
    assert len(etcd_corruption.look_at_sound_peers(members.node("m3"))[0]) == 2
    members.raise_alarm("m2")
    assert not members.client.healthy(members.endpoints["m1"])
    views, others, _errors = etcd_corruption.look_at_sound_peers(members.node("m3"))
    assert not views and [etcd_corruption.is_corrupt(one) for one in others] == [True, True]


def test_a_backup_takes_no_snapshot_from_a_member_with_the_alarm(members, monkeypatch):
    monkeypatch.setattr(etcd_snapshot, "use_applied_settings", lambda _node: None)
    monkeypatch.setattr(etcd_snapshot, "outgoing", lambda _name: pytest.fail("it takes a snapshot"))
    members.raise_alarm("m3")
    node = types.SimpleNamespace(
        client=members.client, loopback=members.endpoints["m3"], module=types.SimpleNamespace(params={"cold": False})
    )
    with pytest.raises(Problem, match="cannot be saved on this node: it has the alarm CORRUPT"):
        etcd_snapshot.save(node)


def test_an_alarm_among_equal_members_ends_without_a_removal(members):
    members.raise_alarm("")
    assert sorted(members.judged(name)[1] for name in NAMES) == ["corrupt", "corrupt_peer", "corrupt_peer"]
    assert members.judged("m1")[0] == "it names no member that answers"
    assert etcd_corruption.end_corruption(members.node("m1"), members.endpoints["m2"])
    assert members.listed() == NAMES and not members.client.healthy(members.endpoints["m1"])


def test_no_member_is_removed_unless_a_majority_has_the_same_data(members):
    members.damage("m2", b"damaged!")
    members.raise_alarm("m1")
    members.stop("m3")
    assert not still_wrong(lambda: members.judged("m1") != (etcd_corruption.NO_MAJORITY, "corrupt_disputed"), 60, 0.05)
    with pytest.raises(Problem, match="no member is replaced"):
        etcd_corruption.end_corruption(members.node("m1"), members.endpoints["m2"])
    assert not etcd_corruption.end_corruption(
        members.node("m3"), members.endpoints["m2"]
    ), "the stopped member starts first"
    assert members.listed() == NAMES and members.client.alarms(members.endpoints["m1"])


@pytest.mark.full
def test_verify_starts_etcdctl_only_for_its_own_status_and_for_failures(members, monkeypatch):
    own, other, stopped = members.endpoints.values()
    members.stop("m3")
    monkeypatch.setattr(etcd_grpc.Client, "status", lambda _self, _endpoint: "by etcdctl")
    monkeypatch.setattr(etcd_grpc.Client, "members", lambda _self, _endpoint: "by etcdctl")
    monkeypatch.setattr(etcd_grpc.VerifyClient, "quickly", lambda _self: members.client)
    client = etcd_grpc.VerifyClient(SETTINGS, lambda: own)
    assert client.status(other)["member"] in [one["id"] for one in client.members(own)]
    assert client.status(own) == client.status(stopped) == client.members(stopped) == "by etcdctl"
