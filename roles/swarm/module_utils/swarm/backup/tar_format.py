"""Writes the headers of a tar archive in the POSIX format, as GNU tar reads them. They follow from the file alone."""

import os
import stat

from typing import List, Optional, Tuple

RECORD = 512
TYPES = {
    stat.S_IFREG: b"0",
    stat.S_IFLNK: b"2",
    stat.S_IFCHR: b"3",
    stat.S_IFBLK: b"4",
    stat.S_IFDIR: b"5",
    stat.S_IFIFO: b"6",
}
HARD_LINK, EXTENDED = b"1", b"x"

Extent = Tuple[int, int]  # an offset and a length
Attributes = List[Tuple[bytes, bytes]]


def padding(size: int) -> bytes:
    return bytes(-size % RECORD)


def number(value: int, width: int) -> bytes:
    if value < 8 ** (width - 1):
        return b"%0*o\0" % (width - 1, value)
    return b"\x80" + value.to_bytes(width - 1, "big")


def record(name: bytes, kind: bytes, size: int, found: Optional[os.stat_result] = None, link: bytes = b"") -> bytes:
    mode, owner, group, device = (found.st_mode, found.st_uid, found.st_gid, found.st_rdev) if found else (0, 0, 0, 0)
    before = name[:100].ljust(100, b"\0") + number(mode & 0o7777, 8) + number(owner, 8) + number(group, 8)
    before += number(size, 12) + number(0, 12)
    after = kind + link[:100].ljust(100, b"\0") + b"ustar\x0000" + bytes(64)
    after += number(os.major(device), 8) + number(os.minor(device), 8)
    checksum = sum(before.replace(b"\0", b"")) + sum(after.replace(b"\0", b"")) + 8 * ord(" ")
    return (before + b"%06o\0 " % checksum + after).ljust(RECORD, b"\0")


def extension(key: bytes, value: bytes) -> bytes:
    """Its length counts its own digits."""
    text = b" %s=%s\n" % (key, value)
    return b"%d%s" % (len(text) + len(str(len(text) + len(str(len(text))))), text)


def header(
    path: bytes,
    found: os.stat_result,
    attributes: Attributes,
    link: bytes = b"",
    extents: Optional[List[Extent]] = None,
) -> bytes:
    """`link` is the target of a symbolic link.

    A file with holes has `extents`, and only those follow the header.
    """
    kind = TYPES[stat.S_IFMT(found.st_mode)]
    size, holes = found.st_size if stat.S_ISREG(found.st_mode) else 0, b""
    fields = [(b"path", path)]
    if extents is not None:
        holes = b"%d\n" % (len(extents) + 1) + b"".join(b"%d\n%d\n" % one for one in extents + [(size, 0)])
        holes += padding(len(holes))
        fields = [(b"GNU.sparse.major", b"1"), (b"GNU.sparse.minor", b"0"), (b"GNU.sparse.name", path)]
        fields.append((b"GNU.sparse.realsize", b"%d" % size))
        size = len(holes) + sum(length for _offset, length in extents)
    fields += [(b"linkpath", link)] * bool(link)
    fields.append((b"mtime", b"-" * (found.st_mtime_ns < 0) + b"%d.%09d" % divmod(abs(found.st_mtime_ns), 10**9)))
    for name, value in attributes:
        fields.append((b"SCHILY.xattr." + name.replace(b"%", b"%25").replace(b"=", b"%3D"), value))
    return extended(fields) + record(path, kind, size, found, link) + holes


def hard_link(path: bytes, found: os.stat_result, earlier: bytes) -> bytes:
    return extended([(b"path", path), (b"linkpath", earlier)]) + record(path, HARD_LINK, 0, found, earlier)


def extended(fields: Attributes) -> bytes:
    text = b"".join(extension(key, value) for key, value in fields)
    return record(b"./PaxHeaders", EXTENDED, len(text)) + text + padding(len(text))
