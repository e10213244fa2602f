"""Tests the modules and filters of a recovery without an engine or a member."""

import base64
import json
import struct
import subprocess

import pytest
from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.etcd_wal import position
from ansible.module_utils.swarm.base.engine_folder import SwarmFolder
from ansible.module_utils.swarm.raft import node_key, secretbox
from ansible.module_utils.swarm.recovery import redirect, survivor

SECRET = b"0123456789abcdef" * 2
UNLOCK_KEY = "SWMKEY-1-" + base64.b64encode(SECRET).decode().rstrip("=")
RAFT_KEY = bytes(range(32))


def frame(kind, data):
    record = bytes([8, kind, 16, 1, 26, len(data)]) + data
    padding = -len(record) % 8
    return struct.pack("<Q", len(record) | ((0x80 | padding) << 56 if padding else 0)) + record + bytes(padding)


def entry(term, index):
    return frame(2, bytes([8, 0, 16, term, 24, index]))


@pytest.fixture(scope="module", name="keys")
def plain_and_locked_key():
    plain = subprocess.check_output("openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256".split())
    locked = subprocess.check_output(
        "openssl pkcs8 -topk8 -v2 aes-256-cbc -v2prf hmacWithSHA1 -passout".split() + ["pass:" + SECRET.decode()],
        input=plain,
    )
    box = secretbox.seal(SECRET, bytes(24), RAFT_KEY)
    header = base64.b64encode(b"\x08\x01\x12\x30" + box + b"\x1a\x18" + bytes(24)).decode()
    return plain.decode(), locked.decode().replace("-----\n", f"-----\nkek-version: 92\nraft-dek: {header}\n\n", 1)


def test_the_position_is_that_of_the_last_whole_entry(tmp_path):
    assert position(str(tmp_path)) == {"has_data": False, "term": 0, "index": 0}
    (tmp_path / "0.wal").write_bytes(entry(2, 7) + entry(3, 8) + frame(3, bytes([8, 99])) + entry(3, 9)[:-9])
    (tmp_path / "1.wal").write_bytes(frame(1, b"") + bytes(64))
    assert position(str(tmp_path)) == {"has_data": True, "term": 3, "index": 8}


def test_only_the_unlock_key_opens_the_key_file(keys):
    headers, body = node_key.pem_parts(node_key.without_lock(keys[1], UNLOCK_KEY + "\n"))
    assert body == node_key.pem_parts(keys[0])[1]
    assert headers == {"kek-version": "0", "raft-dek": base64.b64encode(b"\x12\x20" + RAFT_KEY).decode()}
    for wrong, words in (("", "not set"), ("SWMKEY-1-x", "not the key"), ("SWMKEY-1-" + "A" * 43, "not the key")):
        with pytest.raises(Problem, match=words):
            node_key.without_lock(keys[1], wrong)


class Machine:
    """Stands in for the module and the engine.

    `answers` are the engine's errors for the requests to force a cluster.
    """

    def __init__(self, root, key, answers):
        self.folder, self.answers, self.starts, self.forced, self.commands = (
            SwarmFolder(str(root)),
            list(answers),
            [],
            False,
            [],
        )
        for name, text in (
            ("certificates/swarm-node.key", key),
            ("raft/wal-v3-encrypted/0.wal", ""),
            ("docker-state.json", json.dumps({"AdvertiseAddr": "192.0.2.3:2377"})),
        ):
            (root / "swarm" / name).parent.mkdir(parents=True, exist_ok=True)
            (root / "swarm" / name).write_text(text)
        self.root = root / "swarm"

    def get_bin_path(self, name):
        return name

    def run_command(self, words):
        self.commands.append(words)
        if words[:2] == ["systemctl", "restart"]:
            self.starts.append((self.root / "docker-state.json").exists())
        return 0, f"ActiveState=active\nInvocationID={len(self.starts)}\n", ""

    def get(self, _path, _query):
        if not self.forced:
            raise EngineError("The swarm does not have a leader", 500)
        return [{"ID": "a", "ManagerStatus": {"Leader": True}}]

    def post(self, _path, body, timeout):
        assert body["ForceNewCluster"] and body["AdvertiseAddr"] == "192.0.2.3:2377" and timeout
        assert not node_key.is_locked((self.root / "certificates/swarm-node.key").read_text())
        self.forced = "keep-the-settings" in self.answers[0]
        raise EngineError(self.answers.pop(0), 500)

    def force(self, unlock_key=UNLOCK_KEY):
        params = {"address": "192.0.2.9", "port": 2377, "unlock_key": unlock_key, "wait": 0}
        survivor.Survivor(self, self, self.folder, params).force()


def test_the_engine_is_restarted_once_and_outside_its_swarm(tmp_path, keys):
    machine = Machine(tmp_path, keys[1], ['invalid protocol: "keep-the-settings"'])
    machine.force()
    machine.force()
    assert machine.starts == [False] and not machine.answers and (machine.root / "docker-state.json").exists()


def test_a_failure_locks_the_key_again(tmp_path, keys):
    machine = Machine(tmp_path, keys[1], ["no space left"])
    with pytest.raises(Problem, match="no space left"):
        machine.force()
    assert (machine.root / "certificates/swarm-node.key").read_text() == keys[1]


def test_without_the_unlock_key_nothing_is_restarted(tmp_path, keys):
    machine = Machine(tmp_path, keys[1], [])
    with pytest.raises(Problem, match="not set"):
        machine.force(unlock_key="")
    assert not machine.starts


def test_a_leader_whose_followers_are_dead_has_no_majority():
    voters = [{"addr": name} for name in "abc"]
    assert [survivor.Survivor.has_majority(voters, list(running)) for running in ("a", "ab")] == [False, True]


def test_each_redirection_is_removed_again(tmp_path, monkeypatch):
    monkeypatch.setattr(redirect, "NOTE", str(tmp_path / "note"))
    machine = Machine(tmp_path, "", [])
    redirects = redirect.Redirects(machine)
    assert redirects.add(["", "192.0.2.1", "fd00::1"], [2377, 7946], "192.0.2.3") and redirects.addresses() == [
        "192.0.2.1"
    ]
    assert redirects.remove() and not redirects.remove()
    added, removed = (
        [words[5:] for words in machine.commands if words[0] == "iptables" and words[4] == verb]
        for verb in ("-I", "-D")
    )
    assert added == removed and [rule[-1] for rule in added] == ["192.0.2.3:2377", "192.0.2.3:7946"]


def test_only_dead_voters_without_a_record_are_strangers(plugin):
    standing = {
        "leader": False,
        "address": "a3",
        "running": ["a3", "a5"],
        "voters": [{"id": f"i{n}", "addr": f"a{n}"} for n in (1, 3, 4, 5)],
    }
    reports = {"assess": {"m3": {"services": {"swarm": standing, "etcd": {"leader": True, "voters": [1, 2, 3]}}}}}
    hostvars = {
        "m3": {
            "clusterctl_reports": reports,
            "clusterctl_members": "swarm i1 m1\nswarm i3 m3\n",
            "clusterctl_managers": ["m3"],
        }
    }
    assert plugin("filter", "swarm_recovery").swarm_dead_strangers(hostvars, "m3") == [{"ids": ["i4"]}]
    assert plugin("filter", "clusterctl_recovery").clusterctl_intact_services(reports, "m3") == ["etcd"]
