"""Finds out how far a raft log goes and which members run, without asking any member. Swarm keeps its log in etcd's
format too.

A segment is a row of frames, followed by zeros. A frame is a length of eight bytes, a record and padding. Each record
has a type, data, and a checksum that continues the one before.
"""

import glob
import os
import socket
import struct

from typing import Any, Dict, List, NamedTuple

from ansible.module_utils.etcd_client import in_parallel
from ansible.module_utils.etcd_data import protobuf

# These are the types of records, and the numbers of the fields that are read.
METADATA, ENTRY, STATE = 1, 2, 3
TYPE, CHECKSUM, DATA = 1, 2, 3
TERM, COMMIT, INDEX = 1, 3, 3
CONNECT_SECONDS = 2

Frame = NamedTuple("Frame", [("start", int), ("size", int), ("end", int)])


def frames_of(descriptor: int) -> List[Frame]:
    found: List[Frame] = []
    at = 0
    while True:
        head = os.pread(descriptor, 8, at)
        length = struct.unpack("<Q", head)[0] if len(head) == 8 else 0
        size = length & ((1 << 56) - 1)
        end = at + 8 + size + ((length >> 56) & 7 if length >> 63 else 0)
        if not size or end > os.fstat(descriptor).st_size:
            return found
        found.append(Frame(at + 8, size, end))
        at = end


def record_of(descriptor: int, frame: Frame) -> Dict[int, Any]:
    try:
        return dict(protobuf(os.pread(descriptor, frame.size, frame.start)))
    except (IndexError, ValueError):
        return {}


def last_entry(path: str) -> Dict[int, Any]:
    """Returns the last whole entry of this segment, or nothing."""
    with open(path, "rb") as file:
        records = (record_of(file.fileno(), frame) for frame in reversed(frames_of(file.fileno())))
        return next((dict(protobuf(record[DATA])) for record in records if record.get(TYPE) == ENTRY), {})


def position(folder: str) -> Dict[str, int]:
    """Returns `has_data`, and the term and index of the last entry.

    Swarm encrypts only what an entry says, and not these numbers.
    """
    logs = sorted(glob.glob(os.path.join(glob.escape(folder), "*.wal")))
    for path in reversed(logs):
        try:
            entry = last_entry(path)
            return {"has_data": True, "term": entry.get(2, 0), "index": entry[INDEX]}
        except (KeyError, IndexError, ValueError, OSError):
            continue  # A new file has no entry yet, and a power cut may have torn the last one.
    return {"has_data": bool(logs), "term": 0, "index": 0}


def accepting(addresses: List[str], port: int) -> List[str]:
    """Returns the addresses at which something listens on the port. All are tried at once."""

    def accepts(address: str) -> bool:
        try:
            socket.create_connection((address, port), CONNECT_SECONDS).close()
        except (OSError, UnicodeError):
            return False
        return True

    distinct = sorted(set(filter(None, addresses)))
    return [address for address, is_open in zip(distinct, in_parallel(accepts, distinct)) if is_open]
