"""Decodes the objects in a manager's files as a starting engine does: it loads the newest snapshot and replays the log
behind it.

etcd_wal.py describes the log. The numbers of the fields are those of swarmkit's snapshot.proto, raft.proto and
objects.proto.
"""

import base64
import contextlib
import fnmatch
import glob
import os
import struct

from typing import Any, Callable, Dict, Iterator, List, NamedTuple, Optional, Tuple

from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.etcd_data import protobuf, protobuf_fields
from ansible.module_utils.etcd_wal import CHECKSUM, DATA, ENTRY, INDEX, TYPE
from ansible.module_utils.swarm.raft.node_key import RAFT_KEYS, SECRETBOX, UnknownCipher, pem_parts
from ansible.module_utils.swarm.raft.secretbox import unseal_all
from ansible.module_utils.swarm.raft.wal import MEMBERSHIP, crc32c

SEGMENTS, SNAPSHOTS = "raft/wal-v3-encrypted/*.wal", "raft/snap-v3-encrypted/*.snap"
IN_SNAPSHOT = {1: "nodes", 2: "services", 3: "networks", 4: "tasks", 5: "clusters", 6: "secrets", 9: "configs"}
IN_ACTION = {2: "nodes", 3: "services", 4: "tasks", 5: "networks", 6: "clusters", 7: "secrets", 10: "configs"}
CREATE, REMOVE = 1, 3
FIRST_CHECKSUM, LAST_TYPE = (
    4,
    5,
)  # These are types of records. The first one continues the checksum of the segment before.
FERNET = 2
LONGEST_RECORD = 1 << 27
ENTRIES_AT_ONCE = 64

# `names` are relative to the swarm's folder, and `open` returns the binary stream of one.
Files = NamedTuple("Files", [("names", List[str]), ("open", Callable[[str], Any])])


class Damaged(Problem):
    """No engine would get the swarm out of these files."""


def files_in(folder: str) -> Files:
    paths = [
        path for pattern in (SEGMENTS, SNAPSHOTS) for path in glob.glob(os.path.join(glob.escape(folder), pattern))
    ]
    return Files(
        [os.path.relpath(path, folder) for path in paths], lambda name: open(os.path.join(folder, name), "rb")
    )  # pylint: disable=consider-using-with


def newest_snapshot(files: Files) -> str:
    return max(fnmatch.filter(files.names, SNAPSHOTS), default="")


@contextlib.contextmanager
def decoding(what: str) -> Iterator[None]:
    try:
        yield
    except (LookupError, ValueError, TypeError, AttributeError):
        raise Damaged(what + " cannot be decoded") from None


def records_in(stream: Any, name: str, is_last: bool) -> Iterator[Dict[int, Any]]:
    """Only the last record of the last segment may be unfinished."""
    checksum = 0
    while True:
        length = struct.unpack("<Q", stream.read(8).ljust(8, b"\0"))[0]
        if not length:
            return
        data = stream.read(min(length & ((1 << 56) - 1), LONGEST_RECORD))
        stream.read((length >> 56) & 7 if length >> 63 else 0)
        try:
            record = protobuf(data)
            checksum = record[CHECKSUM] if record[TYPE] == FIRST_CHECKSUM else crc32c(checksum, record.get(DATA, b""))
            is_whole = record[CHECKSUM] == checksum and 0 < record[TYPE] <= LAST_TYPE
        except (LookupError, ValueError, TypeError):
            is_whole = False
        if not is_whole:
            if is_last and not any(stream.read(8)):
                return
            raise Damaged("%s has a wrong checksum" % name)
        yield record


class Store:
    """`objects` maps each kind and id to the encoded object, as it is after the entry `index`.

    `key` is the manager's key file without its lock.
    """

    def __init__(self, files: Files, key: str) -> None:
        self.files, self.index = files, 0
        self.objects: Dict[str, Dict[str, bytes]] = {kind: {} for kind in IN_SNAPSHOT.values()}
        with decoding("the key of the log"):
            headers = pem_parts(key)[0]
            self.keys = [protobuf(base64.b64decode(headers[name]))[2] for name in RAFT_KEYS if name in headers]

    def size(self) -> int:
        """Returns about the size that a snapshot would have now."""
        return sum(len(one) for kind in self.objects.values() for one in kind.values())

    def decrypted(self, sealed: List[bytes]) -> List[bytes]:
        """While the key of the log is rotated, each record has one of two keys."""
        records = [protobuf(one) for one in sealed]
        if any(record.get(1) == FERNET for record in records):
            raise UnknownCipher("clusterctl cannot decrypt the data of a swarm in FIPS mode")
        plain: List[Optional[bytes]] = [None] * len(records)
        for key in self.keys:
            closed = [at for at, text in enumerate(plain) if text is None and records[at][1] == SECRETBOX]
            for at, text in zip(closed, unseal_all(key, [(records[at][3], records[at][2]) for at in closed])):
                plain[at] = text
        if None in plain:
            raise ValueError("no key opens a record")
        return [text or b"" for text in plain]

    def sealed_snapshot(self, name: str) -> Tuple[bytes, int]:
        with self.files.open(name) as stream:
            outer = protobuf(stream.read())
        if outer[1] != crc32c(0, outer[2]):
            raise Damaged("%s has a wrong checksum" % name)
        snapshot = protobuf(outer[2])
        return snapshot[1], protobuf(snapshot[2])[2]

    def load_snapshot(self) -> None:
        name = newest_snapshot(self.files)
        if not name:
            return
        with decoding(name):
            sealed, self.index = self.sealed_snapshot(name)
            for number, one in protobuf_fields(protobuf(self.decrypted([sealed])[0])[3]):
                if number in IN_SNAPSHOT:
                    self.apply(CREATE, IN_SNAPSHOT[number], one)
        # A manager that could not load a snapshot goes on without objects, and later writes that down as a snapshot of
        # its own.
        if not self.objects["clusters"]:
            raise Damaged("%s holds no swarm" % name)

    def entries(self) -> List[Dict[int, Any]]:
        """Returns the entries behind the snapshot. The name of a segment ends in its first index."""
        names = sorted(fnmatch.filter(self.files.names, SEGMENTS))
        first = max(at for at, name in enumerate(names) if int(name[-20:-4], 16) <= self.index)
        found: List[Dict[int, Any]] = []
        for name in names[first:]:
            with self.files.open(name) as stream:
                for entry in (
                    protobuf(record[DATA])
                    for record in records_in(stream, name, name == names[-1])
                    if record[TYPE] == ENTRY
                ):
                    place = entry[INDEX] - self.index - 1
                    if place > len(found):
                        raise Damaged(
                            "the log lacks the entries %d to %d" % (self.index + len(found) + 1, entry[INDEX] - 1)
                        )
                    if place >= 0:
                        found[place:] = [entry]  # A new leader overwrites what the old one had not committed.
        return found

    def replay_log(self) -> None:
        with decoding("the log"):
            entries = self.entries()
            for at in range(0, len(entries), ENTRIES_AT_ONCE):
                batch = entries[at : at + ENTRIES_AT_ONCE]
                for entry, request in zip(batch, self.decrypted([entry[4] for entry in batch])):
                    if entry.get(1) != MEMBERSHIP:
                        self.apply_request(request)
            self.index += len(entries)

    def apply_request(self, request: bytes) -> None:
        for action in (protobuf(value) for number, value in protobuf_fields(request) if number == 2):
            for number in action.keys() & IN_ACTION.keys():
                self.apply(action[1], IN_ACTION[number], action[number])

    def apply(self, action: int, kind: str, encoded: bytes) -> None:
        object_id = protobuf(encoded)[1].decode()
        if action == REMOVE:
            self.objects[kind].pop(object_id, None)
        elif (
            action == CREATE or object_id in self.objects[kind]
        ):  # The engine drops the update of an object that it lacks.
            self.objects[kind][object_id] = encoded


def read_store(files: Files, key: str) -> Store:
    """Takes every entry as committed, as a restore does. Raises Damaged or UnknownCipher."""
    store = Store(files, key)
    store.load_snapshot()
    store.replay_log()
    return store
