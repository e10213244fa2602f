"""The copy of a manager's data, its way to another machine, and the decisions about workers."""

import base64
import os
import tarfile
from unittest import mock

import pytest
from ansible.module_utils import clusterctl_transfer
from ansible.module_utils.clusterctl_problem import Problem, in_words
from ansible.module_utils.etcd_data import protobuf
from ansible.module_utils.swarm.raft import secretbox, wal
from ansible.module_utils.swarm.raft.wal import ENTRY, METADATA, STATE, crc32c, framed, message
from ansible.module_utils.swarm.recovery import reconnect, restore, save
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec

SEGMENT = "raft/wal-v3-encrypted/0000000000000000-0000000000000000.wal"
SECRET, LOG_KEY = bytes(range(32)), b"k" * 32
UNLOCK_KEY = "SWMKEY-1-" + base64.b64encode(SECRET).decode().rstrip("=")


def log_of(*records):
    text, checksum = b"", 0
    for kind, fields in [(METADATA, {1: 77, 2: b"nodeid", 3: b"192.0.2.1:2377"}), *records]:
        text += framed(kind, checksum, message(fields))
        checksum = crc32c(checksum, message(fields))
    return text


def entry(index):
    return ENTRY, {1: 0, 2: 4, 3: index, 4: b"payload"}


def state(commit):
    return STATE, {1: 4, 2: 77, 3: commit}


def key_file(locked):
    def header(value):
        record = {1: 1, 2: secretbox.seal(SECRET, b"n" * 24, value), 3: b"n" * 24} if locked else {2: value}
        return base64.b64encode(message(record)).decode()

    lock = serialization.BestAvailableEncryption(SECRET) if locked else serialization.NoEncryption()
    pem = (
        ec.generate_private_key(ec.SECP256R1())
        .private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, lock)
        .decode()
    )
    return pem.replace("-----\n", "-----\nkek-version: 12\nraft-dek: %s\n\n" % header(LOG_KEY), 1)


@pytest.fixture(name="folder")
def folder_of_a_manager(tmp_path, monkeypatch):
    monkeypatch.setattr(clusterctl_transfer, "FOLDER", str(tmp_path / "transfer"))
    files = {
        SEGMENT: log_of(entry(1), state(1), entry(2)) + bytes(4096),
        save.KEY: key_file(True).encode(),
        "docker-state.json": b"{}",
        "raft/wal-v3-encrypted/0.tmp": bytes(64),
        "worker/tasks.db": b"tasks",
    }
    for name, content in files.items():
        (tmp_path / "swarm" / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / "swarm" / name).write_bytes(content)
    return tmp_path / "swarm"


def copied(folder, **about):
    path = str(folder.parent / "swarm.tar.gz")
    save.copy_once(str(folder), path, about)
    return path


def log_in(path):
    with tarfile.open(path) as archive:
        return archive.extractfile(SEGMENT).read()


def test_the_checksum_and_the_cipher_match_their_published_vectors():
    assert crc32c(0, b"123456789") == 0xE3069283
    key = bytes.fromhex("1b27556473e985d462cd51197a9a46c76009549eac6474f206c4ee0844f68389")
    nonce = bytes.fromhex("69696ee955b62b73cd62bda875fc73d68219e0036b7a0b37")
    assert secretbox.key_streams(key, [(nonce, 16)])[0][:16].hex() == "eea6a7251c1e72916d11c2cb214d3c25"
    key = bytes.fromhex("85d6be7857556d337f4452fe42d506a80103808afb0db2fd4abff6af4149f51b")
    assert secretbox.tag_of(key, b"Cryptographic Forum Research Group").hex() == "a8061dc1305136c6c22b8baf0c0127a9"


def test_the_copy_commits_the_latest_change(folder):
    path = copied(folder, index=2)
    assert log_in(path) == log_of(entry(1), state(1), entry(2), state(2))
    with tarfile.open(path) as archive:
        assert archive.getnames() == [save.ABOUT, save.KEY, "docker-state.json", SEGMENT]


def test_a_record_that_is_being_written_is_left_out(folder):
    whole, longer = log_of(entry(1), state(1)), log_of(entry(1), state(1), entry(2))
    for size in range(len(whole), len(longer.rstrip(b"\0"))):
        (folder / SEGMENT).write_bytes(longer[:size] + bytes(512))
        assert log_in(copied(folder)) == whole, size


def test_a_manager_that_lags_or_replaces_a_file_gives_no_copy(folder, monkeypatch):
    with pytest.raises(save.Moved, match="entry 2 of 3"):
        copied(folder, index=3)

    def rotate_meanwhile(descriptor):
        (folder / save.KEY).write_text("another key")
        return wal.tail_of(descriptor)

    monkeypatch.setattr(save, "tail_of", rotate_meanwhile)
    with pytest.raises(save.Moved, match="replacing"):
        copied(folder)


def test_the_key_in_the_archive_opens_only_with_its_unlock_key(folder):
    key = restore.opened_key(copied(folder), UNLOCK_KEY)
    assert (
        "ENCRYPTED" not in key
        and "kek-version: 0\nraft-dek: %s\n\n" % base64.b64encode(message({2: LOG_KEY})).decode() in key
    )
    for wrong in ("", "SWMKEY-1-" + "B" * 43):
        with pytest.raises(Problem, match="swarm_unlock_key is not .* valid when it was made"):
            restore.opened_key(copied(folder), wrong)


def test_the_restored_manager_gets_its_own_address(folder, tmp_path):
    new, key = tmp_path / "new", key_file(False)
    restore.unpack(copied(folder), str(new), key)
    assert sorted(str(path.relative_to(new)) for path in new.rglob("*") if path.is_file()) == [save.KEY, SEGMENT]
    restore.SavedManager(str(new), key).move_vote("nodeid", "192.0.2.9:2377")
    with open(new / SEGMENT, "rb") as handle:
        added, committed = (
            protobuf(wal.record_of(handle.fileno(), frame)[3]) for frame in wal.whole_frames(handle.fileno())[-2:]
        )
    assert (added[1], added[2], added[3], committed) == (1, 4, 4, state(4)[1])
    box = protobuf(added[4])
    assert protobuf(protobuf(secretbox.unseal(LOG_KEY, box[3], box[2]))[4]) == {
        1: 77,
        2: b"nodeid",
        3: b"192.0.2.9:2377",
    }


class Engine:
    """Answers like an engine with this part of /info, and records what it is told."""

    def __init__(self, root, peers=(), **swarm):
        self.root, self.peers, self.swarm, self.posted = str(root), peers, swarm, []

    def info(self, _wait=0):
        return {"DockerRootDir": self.root, "ServerVersion": "26.1.5", "Swarm": self.swarm}

    def get(self, path):
        return (
            [{"Id": "n", "Ingress": True}]
            if path == "/networks"
            else {"Peers": [{"IP": address} for address in self.peers]}
        )

    def post(self, path, **_more):
        self.posted.append(path)
        self.swarm = {}


@pytest.mark.parametrize(
    "in_swarm, params, about, said",
    [
        (True, {}, {}, "holds another swarm"),
        (False, {"begun": ["n2"]}, {}, "n2 is in a swarm"),
        (False, {"members": [{"addr": "192.0.2.1"}], "force": True}, {}, "still answers at 192.0.2.1:"),
        (False, {}, {"managers": ["192.0.2.1", "192.0.2.8", "192.0.2.9"]}, "still answers at 192.0.2.1:"),
        (False, {}, {"version": "28.0.1"}, "comes from Docker 28.0.1"),
        (False, {"unlock_key": UNLOCK_KEY}, {"unlock_key": "SWMKEY-1-" + "B" * 43}, "valid when it was made"),
    ],
)
def test_a_restore_is_refused_before_it_changes_anything(folder, tmp_path, monkeypatch, in_swarm, params, about, said):
    monkeypatch.setattr(restore, "answers_tls", lambda host, port: True)
    engine = Engine(tmp_path / "new", LocalNodeState="active" if in_swarm else "inactive")
    archive = copied(folder, **dict({"version": "20.10.24"}, **about))
    given = {
        "archive": archive,
        "sha256": "1",
        "wait": 0,
        "begun": [],
        "members": [],
        "force": False,
        "managers": ["192.0.2.8"],
        "address": "192.0.2.9",
        "port": 2377,
    }
    with pytest.raises(Problem, match=said):
        restore.Restorer(engine, dict(given, **params)).restore()
    assert not engine.posted and not (tmp_path / "new").exists() and not os.path.exists(archive)


@pytest.mark.parametrize(
    "manager, calls, peers, why",
    [
        ({}, "192.0.2.9", ["192.0.2.5", "192.0.2.9"], ""),
        ({"knows": False}, "192.0.2.1", [], "does not know it"),
        ({"authority": "older"}, "192.0.2.1", [], "authority was replaced"),
        ({}, "192.0.2.1", [], "its call to the new managers"),
        ({}, "192.0.2.9", ["192.0.2.5"], "its overlay networks"),
    ],
)
def test_a_worker_leaves_only_if_it_cannot_connect(folder, manager, calls, peers, why):
    redirects = mock.Mock()
    (folder / reconnect.AUTHORITY).write_text("ours\n")
    engine = Engine(
        folder.parent, peers, LocalNodeState="active", NodeID="w", RemoteManagers=[{"Addr": calls + ":2377"}]
    )
    params = {
        "manager": dict({"addr": "192.0.2.9", "all": ["192.0.2.9"], "authority": "ours", "knows": True}, **manager),
        "address": "192.0.2.9",
        "recorded": "w",
        "shunned": [],
        "members": [{"addr": "192.0.2.1"}],
        "port": 2377,
        "gossip_port": 7946,
        "wait": 0,
    }
    left = reconnect.Reconnector(engine, params, redirects).reconnect()["left"]
    assert why in left and engine.posted == (["/swarm/leave"] if why else [])
    assert redirects.mock_calls[-1] == mock.call.remove()
    assert (mock.call.add(["192.0.2.1"], [2377, 7946], "192.0.2.9") in redirects.mock_calls) == (not manager)


def test_a_full_disk_is_named_by_its_folder(tmp_path, monkeypatch):
    monkeypatch.setattr(clusterctl_transfer, "FOLDER", str(tmp_path))
    with pytest.raises(OSError) as failure, clusterctl_transfer.outgoing("swarm.tar.gz"), open(
        "/dev/full", "wb", buffering=0
    ) as full:
        full.write(b"x")
    assert in_words(failure.value) == f"{tmp_path}: No space left on device"


def test_the_report_names_only_services_with_files(plugin):
    facts = {"clusterctl_backup_swarm": {"files": ["swarm.tar.gz"]}, "clusterctl_backup_etcd": {"files": []}}
    filters = plugin("filter", "clusterctl_backups")
    assert filters.clusterctl_backup_report(facts, ["etcd", "swarm"]) == {
        "v": 1,
        "services": {"swarm": {"files": ["swarm.tar.gz"]}},
    }
    assert filters.clusterctl_with_door(["base", "etcd", "swarm"], "restore") == ["etcd", "swarm"]
