"""Finds the part of a manager's write-ahead log that is complete, while the manager may be appending to it.

etcd_wal.py describes the format. Only the payload of an entry is encrypted, so its index can be read.
"""

import os
import struct

from typing import Any, BinaryIO, Dict, List, NamedTuple, Tuple, Union

from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.etcd_data import protobuf
from ansible.module_utils.etcd_wal import (
    CHECKSUM,
    COMMIT,
    DATA,
    ENTRY,
    INDEX,
    METADATA,
    STATE,
    TERM,
    TYPE,
    Frame,
    frames_of,
    record_of,
)

ORDINARY, MEMBERSHIP = 0, 1  # the types of entries

# The first `size` bytes of the segment and then `ending` make a log in which all entries up to `last_index` are
# committed.
Tail = NamedTuple("Tail", [("size", int), ("ending", bytes), ("last_index", int)])


def _table_entry(value: int) -> int:
    for _bit in range(8):
        value = (value >> 1) ^ (0x82F63B78 if value & 1 else 0)
    return value


TABLE = [_table_entry(byte) for byte in range(256)]


def crc32c(before: int, data: bytes) -> int:
    value = before ^ 0xFFFFFFFF
    for byte in data:
        value = TABLE[(value ^ byte) & 0xFF] ^ (value >> 8)
    return value ^ 0xFFFFFFFF


def varint(number: int) -> bytes:
    return bytes([number]) if number < 0x80 else bytes([number & 0x7F | 0x80]) + varint(number >> 7)


def message(fields: Dict[int, Union[int, bytes]]) -> bytes:
    """Encodes numbers and bytes as a protobuf message."""
    return b"".join(
        (
            varint(number << 3) + varint(value)
            if isinstance(value, int)
            else varint(number << 3 | 2) + varint(len(value)) + value
        )
        for number, value in sorted(fields.items())
    )


def framed(kind: int, before: int, data: bytes) -> bytes:
    record = message({TYPE: kind, CHECKSUM: crc32c(before, data), DATA: data})
    padding = -len(record) % 8
    return struct.pack("<Q", len(record) | ((0x80 | padding) << 56 if padding else 0)) + record + bytes(padding)


def whole_frames(descriptor: int) -> List[Frame]:
    """The log is written from front to back, so only its last frame can be unfinished."""
    frames = frames_of(descriptor)
    if len(frames) < 2:
        raise Problem("the swarm's write-ahead log is damaged")
    before, last = (record_of(descriptor, frame) for frame in frames[-2:])
    whole = TYPE in last and last.get(CHECKSUM, 0) == crc32c(before.get(CHECKSUM, 0), last.get(DATA, b""))
    return frames if whole else frames[:-1]


def last_state_and_index(descriptor: int, frames: List[Frame]) -> Tuple[Dict[int, Any], int]:
    newest: Dict[int, Dict[int, Any]] = {}
    for frame in reversed(frames):
        record = record_of(descriptor, frame)
        if record.get(TYPE) in (ENTRY, STATE):
            newest.setdefault(record[TYPE], protobuf(record.get(DATA, b"")))
        if len(newest) == 2:
            break
    return newest.get(STATE, {}), newest.get(ENTRY, {}).get(INDEX, 0)


def tail_of(descriptor: int) -> Tail:
    """A manager writes down that an entry is committed only together with the next entry, and a restore drops what is
    not committed.

    So a plain copy would lose the swarm's latest change. The ending commits it, as this manager would if it became the
    leader.
    """
    frames = whole_frames(descriptor)
    state, index = last_state_and_index(descriptor, frames)
    if not state or index <= state.get(COMMIT, 0):
        return Tail(frames[-1].end, b"", max(index, state.get(COMMIT, 0)))
    data = message({**state, COMMIT: index})
    return Tail(frames[-1].end, framed(STATE, record_of(descriptor, frames[-1]).get(CHECKSUM, 0), data), index)


def commit_all(path: str) -> None:
    """Appends the ending to a segment that nobody else writes."""
    with open(path, "r+b") as handle:
        tail = tail_of(handle.fileno())
        handle.truncate(tail.size)
        handle.seek(tail.size)
        handle.write(tail.ending)
        handle.flush()
        os.fsync(handle.fileno())


def own_raft_id(descriptor: int) -> int:
    """The member id beside it is that of the manager which began the log. A restore does not change it."""
    for frame in frames_of(descriptor)[:3]:
        record = record_of(descriptor, frame)
        if record.get(TYPE) == METADATA:
            return int(protobuf(record[DATA])[1])
    raise Problem("the swarm's write-ahead log does not name its manager")


def append_entry(handle: BinaryIO, kind: int, payload: bytes) -> None:
    """Appends a committed entry to a segment that nobody else writes."""
    frames = whole_frames(handle.fileno())
    state, index = last_state_and_index(handle.fileno(), frames)
    index = max(index, state.get(COMMIT, 0)) + 1
    entry = message({1: kind, 2: state.get(TERM, 0), INDEX: index, 4: payload})
    checksum = record_of(handle.fileno(), frames[-1]).get(CHECKSUM, 0)
    handle.truncate(frames[-1].end)
    handle.seek(frames[-1].end)
    handle.write(
        framed(ENTRY, checksum, entry) + framed(STATE, crc32c(checksum, entry), message({**state, COMMIT: index}))
    )
    handle.flush()
    os.fsync(handle.fileno())
