"""A manager's files are decoded and compared with the leader's lists. tests/roles/test_lab_swarm_files.py does that
with real engines.
"""

import base64
import os
import random
from unittest.mock import Mock

import pytest
from ansible.module_utils import swarm_look
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.look_node import Node
from ansible.module_utils.swarm.base.engine_faults import refuse_loss
from ansible.module_utils.swarm.base.engine_folder import SwarmFolder
from ansible.module_utils.swarm.looks import snapshot_watch
from ansible.module_utils.swarm.raft import own_data, secretbox
from ansible.module_utils.swarm.raft.comparison import Differs, Listing
from ansible.module_utils.swarm.raft.store import CREATE, REMOVE, Damaged, files_in, read_store
from ansible.module_utils.swarm.raft.wal import ENTRY, STATE, crc32c, framed, message
from ansible.module_utils.swarm_verdict import with_own_data

OLD_KEY, NEW_KEY, UPDATE = b"o" * 32, b"n" * 32, 2
KEY_FILE = "raft-dek: %s\nraft-dek-pending: %s\n" % tuple(
    base64.b64encode(message({2: key})).decode() for key in (OLD_KEY, NEW_KEY)
)


def sealed(plain, key=OLD_KEY):
    return message({1: 1, 2: secretbox.seal(key, b"x" * 24, plain), 3: b"x" * 24})


def stored(name, version):
    return message({1: name.encode(), 2: message({1: message({1: version})})})


class Manager:
    """Its snapshot at entry 10 has the secret `a`. It also plays the leader, which lists `secrets`."""

    CONTENT = message({3: message({5: stored("swarm", 9), 6: stored("a", 5)})})

    def __init__(self, root):
        self.folder, self.secrets = SwarmFolder(str(root)), {"a": 5}
        self.snapshot, self.log = (
            root / "swarm/raft/snap-v3-encrypted/1-a.snap",
            root / f"swarm/raft/wal-v3-encrypted/{0:016}-{0:016}.wal",
        )
        key = root / "swarm/certificates/swarm-node.key"
        for path in (self.snapshot, self.log, key):
            path.parent.mkdir(parents=True)
        key.write_text(KEY_FILE)
        os.utime(key, (1, 1))
        self.write_snapshot(self.CONTENT)
        self.write_log()

    def write_snapshot(self, content):
        inner = message({1: sealed(content), 2: message({2: 10, 3: 1})})
        self.snapshot.write_bytes(message({1: crc32c(0, inner), 2: inner}))

    def write_log(self, *changes):
        entries = [
            (
                ENTRY,
                {2: 1, 3: index, 4: sealed(message({2: message({1: action, 7: stored(name, index - 1)})}), NEW_KEY)},
            )
            for index, action, name in changes
        ]
        text, checksum = b"", 0
        for kind, fields in [*entries, (STATE, {1: 1, 3: 10})]:
            text += framed(kind, checksum, message(fields))
            checksum = crc32c(checksum, message(fields))
        self.log.write_bytes(text + bytes(16))

    def get(self, path):
        return {
            "/swarm": {"ID": "swarm", "Version": {"Index": 9}},
            "/networks": [{"Id": "left-over", "Scope": "swarm"}],
            "/secrets": [{"ID": name, "Version": {"Index": version}} for name, version in self.secrets.items()],
        }.get(path)

    def store(self):
        return read_store(files_in(self.folder.path), KEY_FILE)

    def fault(self):
        return own_data.OwnData(self, self.folder).look()


@pytest.fixture(name="manager")
def manager_with_a_snapshot(tmp_path):
    return Manager(tmp_path)


def test_boxes_of_any_size_open_together_as_they_do_alone():
    texts = [random.Random(size).randbytes(size) for size in (0, 31, 32, 33, 200000, 1)]
    boxes = [(bytes([at]) * 24, secretbox.seal(OLD_KEY, bytes([at]) * 24, text)) for at, text in enumerate(texts)]
    assert secretbox.unseal_all(OLD_KEY, boxes) == texts


def test_the_log_is_replayed_behind_the_snapshot_and_a_new_leader_overwrites_its_end(manager):
    manager.write_log(
        (10, CREATE, "before"),
        (11, CREATE, "b"),
        (12, CREATE, "dropped"),
        (13, REMOVE, "b"),
        (12, REMOVE, "a"),
        (13, UPDATE, "unknown"),
    )
    assert (list(manager.store().objects["secrets"]), manager.store().index) == (["b"], 13)
    manager.write_log((11, CREATE, "b"), (13, CREATE, "c"))
    with pytest.raises(Damaged, match="lacks the entries 12 to 12"):
        manager.store()


def test_a_changed_bit_is_reported_unless_all_objects_stay_the_same(manager):
    manager.write_log((11, CREATE, "b"), (12, UPDATE, "a"))
    manager.secrets = {"a": 11, "b": 10}
    assert not manager.fault()
    right = manager.store().objects
    for path in (manager.snapshot, manager.log):
        sound = path.read_bytes()
        for at, byte in enumerate(sound):
            path.write_bytes(sound[:at] + bytes([byte ^ 1 << at % 8]) + sound[at + 1 :])
            assert manager.fault().get("message") or manager.store().objects == right, (path.name, at)
        path.write_bytes(sound)


@pytest.mark.parametrize(
    "content, said",
    [(Manager.CONTENT[7:] * 2, "cannot be decoded"), (message({3: b""}), "holds no swarm")],
    ids=["garbled", "empty"],
)
def test_a_useless_snapshot_with_right_checksums_fails_verify_and_the_quick_look(manager, content, said):
    node = Node({}, {}, [], 60)
    manager.write_snapshot(content)
    os.utime(manager.snapshot, (1, 1))
    fact = with_own_data({"healthy": True}, manager.fault(), 0)
    assert (fact["healthy"], fact["cause"]) == (False, "data_incomplete") and said in fact["message"]
    snapshot_watch.watched_fault(node, manager, manager.folder)
    node.memory["snapshot"][1].join()
    assert snapshot_watch.watched_fault(node, manager, manager.folder) == manager.fault()


def test_quick_looks_report_the_damage_that_a_backup_has_noted_until_a_verify_finds_none(
    manager, tmp_path, monkeypatch
):
    note, engine = tmp_path / "damage.json", Mock(info=lambda: {"DockerRootDir": str(tmp_path / "other")})
    note.write_text('{"message": "wrong checksum", "cause": "data_incomplete"}')
    for module in (swarm_look, own_data):
        monkeypatch.setattr(module, "DAMAGE_NOTE", str(note))
    assert not swarm_look.with_snapshot(Node({}, {}, [], 60), engine, {"healthy": True, "members": ["m1"]})["healthy"]
    assert own_data.OwnData(manager, manager.folder).fault(0) == {} and not note.exists()


def test_changes_after_the_leaders_answer_are_no_difference(manager):
    listing = Listing(manager)
    manager.write_log((11, REMOVE, "a"), (12, CREATE, "brief"), (13, CREATE, "b"))
    manager.secrets = {"b": 20, "later": 21}
    assert listing.compare(manager.store()) == {"nodes": 0, "services": 0, "secrets": 2, "configs": 0, "networks": 0}


@pytest.mark.parametrize(
    "secrets, said",
    [({"a": 5, "b": 6, "c": 7}, "2 missing secrets"), ({"a": 6}, "1 outdated secret"), ({}, "1 surplus secret")],
)
def test_an_older_difference_is_named(manager, secrets, said):
    manager.secrets = secrets
    with pytest.raises(Differs, match=said + "$"):
        Listing(manager).compare(manager.store())


def test_a_manager_that_is_only_behind_is_not_called_damaged(manager):
    manager.secrets["b"] = 10
    assert manager.fault() == {"message": "the manager has the swarm's log only up to entry 10 of 11"}


def test_the_role_refuses_only_a_large_swarm_on_an_engine_that_the_catalog_lists(plugin):
    faults = plugin("filter", "clusterctl_swarm").swarm_engine_faults("loses_data_from")
    for version, size in [("29.0.4", 4800000), ("29.5.0", 4800000), ("dev", 4800000), ("29.1.3", 3000000)]:
        refuse_loss(faults, version, size, "take %s")
    for version in ("29.1.0", "29.4.3+dfsg1"):
        with pytest.raises(Problem, match="4.6 MiB .* take 29.5.0"):
            refuse_loss(faults, version, 4800000, "take %s")
