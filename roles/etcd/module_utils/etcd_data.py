"""Whose data a data directory holds."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import glob
import os
import struct

from ansible.module_utils.clusterctl_problem import Problem


class DamagedLog(Problem):
    """The write-ahead log does not even name its member."""


def protobuf(data):
    """Fields of a flat protobuf message: {number: int or bytes}."""
    return dict(protobuf_fields(data))


def protobuf_fields(data: bytes) -> list:
    """Returns (number, int or bytes) of each field, also of the repeated ones."""
    fields, at = [], 0

    def varint(at):
        value, shift = 0, 0
        while True:
            byte = data[at]
            value |= (byte & 0x7F) << shift
            at += 1
            if not byte & 0x80:
                return value, at
            shift += 7

    while at < len(data):
        key, at = varint(at)
        if key & 7 == 0:
            value, at = varint(at)
            fields.append((key >> 3, value))
        elif key & 7 == 2:
            size, at = varint(at)
            fields.append((key >> 3, data[at:at + size]))
            at += size
        else:
            raise ValueError("wire type %d" % (key & 7))
    return fields


def data_of(directory):
    """Whose data the directory holds, from the write-ahead log: None, or {"member": int, "cluster": int}."""
    logs = sorted(glob.glob(os.path.join(directory, "member", "wal", "*.wal")))
    if not logs:
        return None
    for path in reversed(logs):
        try:
            with open(path, "rb") as handle:
                for _record in range(8):
                    head = handle.read(8)
                    if len(head) < 8:
                        break
                    length = struct.unpack("<Q", head)[0]
                    padding = (length >> 56) & 7 if length >> 63 else 0
                    size = length & ((1 << 56) - 1)
                    if not 0 < size < 1 << 20:
                        break
                    record = protobuf(bytearray(handle.read(size)))
                    handle.read(padding)
                    if record.get(1) == 1:
                        meta = protobuf(record.get(3, b""))
                        return {"member": meta.get(1, 0), "cluster": meta.get(2, 0)}
        except (IndexError, ValueError, IOError):
            continue
    raise DamagedLog("the write-ahead log in %s is damaged" % directory)


def holds_data(directory: str) -> bool:
    """Returns whether the directory has a member's data, even if its log is damaged."""
    try:
        return data_of(directory) is not None
    except DamagedLog:
        return True
