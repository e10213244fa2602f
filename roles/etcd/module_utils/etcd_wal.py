"""Finds out how far a raft log goes and which members run, without asking any member. Swarm keeps its log in etcd's format too."""

import glob
import os
import socket
import struct

from typing import Dict, List

from ansible.module_utils.etcd_client import in_parallel
from ansible.module_utils.etcd_data import protobuf

ENTRY_RECORD = b"\x08\x02"
CONNECT_SECONDS = 2


def last_entry(path: str) -> bytes:
    """Returns the last whole record of this file that holds an entry."""
    found = b""
    with open(path, "rb") as file:
        size_of_file = os.fstat(file.fileno()).st_size
        while True:
            length, = struct.unpack("<Q", file.read(8).ljust(8, b"\0"))
            size, padding = length & ((1 << 56) - 1), (length >> 56) & 7 if length >> 63 else 0
            if not 0 < size <= size_of_file - file.tell():
                return found
            record = file.read(size + padding)[:size]
            if record.startswith(ENTRY_RECORD):
                found = record


def position(folder: str) -> Dict[str, int]:
    """Returns `has_data`, and the term and index of the last entry. Swarm encrypts only what an entry says, and not these numbers."""
    logs = sorted(glob.glob(os.path.join(glob.escape(folder), "*.wal")))
    for path in reversed(logs):
        try:
            entry = protobuf(protobuf(last_entry(path))[3])
            return {"has_data": True, "term": entry.get(2, 0), "index": entry.get(3, 0)}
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
