"""Copies volumes within a node as they are at one instant: first while their containers run, and then the rest while
those are paused.
"""

import contextlib
import errno
import hashlib
import json
import os
import stat
import subprocess
import sys
import time

from typing import List, Set

from ansible.module_utils.clusterctl_engine import Engine
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.swarm.backup.pause import paused, writers
from ansible.module_utils.swarm.base.volumes import JsonObject, title_of
from ansible.module_utils.swarm.copying.control_folder import CopyFolder
from ansible.module_utils.swarm.copying.receiver import FILES_CHANGED, MOST_PASSES
from ansible.module_utils.swarm.copying.tree import ATTRIBUTES_OF_THE_NODE, GONE, TICK, mapped_inodes, walk

RSYNC = [
    "rsync",
    "--archive",
    "--hard-links",
    "--acls",
    "--xattrs",
    "--sparse",
    "--numeric-ids",
    "--delete",
    "--modify-window=-1",
    *("--filter=-x " + name for name in ("system.*", *ATTRIBUTES_OF_THE_NODE)),
]
BLOCK, LARGE_FILE = 1 << 18, 1 << 20
SHORT_PASS = 0.5  # seconds
PAUSES = 3  # A task that starts or ends during a pause spoils it.


def stamp_of(path: str, found: os.stat_result) -> bytes:
    return hashlib.sha256(
        ascii((path, found.st_ino, found.st_size, found.st_mtime_ns, found.st_ctime_ns)).encode()
    ).digest()[:16]


def next_data(descriptor: int, offset: int, size: int) -> int:
    try:
        return os.lseek(descriptor, offset, os.SEEK_DATA)
    except OSError as error:
        return size if error.errno == errno.ENXIO else offset


def write_differences(source: int, copy: int, size: int) -> None:
    """Reading both files is several times faster than writing one anew."""
    os.ftruncate(copy, size)
    offset = 0
    while offset < size:
        offset = min(next_data(source, offset, size), next_data(copy, offset, size), size)
        block = os.pread(source, min(BLOCK, size - offset), offset)
        if not block:
            return
        if block != os.pread(copy, len(block), offset) and os.pwrite(copy, block, offset) != len(block):
            raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
        offset += len(block)


class Mirror:
    """The local copy of one place.

    `proven` has the stamps of the files that cannot have changed since they were copied.
    """

    def __init__(self, place: JsonObject) -> None:
        self.place, self.source, self.copy = place, place["path"], place["copy"]
        self.proven: Set[bytes] = set()
        self.seen = b""

    def fingerprint(self) -> bytes:
        whole = hashlib.sha256()
        for path, found in walk(self.source):
            whole.update(stamp_of(path, found))
        return whole.digest()

    def renew_file(self, path: str, found: os.stat_result) -> None:
        """rsync trusts size and time, so it must not find a file that may differ. No link of the copy is followed."""
        copy = self.copy + path
        if not os.path.isfile(copy) or os.path.realpath(copy) != copy:
            return
        if found.st_size >= LARGE_FILE and os.lstat(copy).st_nlink == 1:
            with contextlib.suppress(*GONE), contextlib.ExitStack() as files:
                source = os.open(self.source + path, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK)
                files.callback(os.close, source)
                if os.path.samestat(os.fstat(source), found):
                    write_differences(
                        source, files.enter_context(open(copy, "r+b", buffering=0)).fileno(), found.st_size
                    )
                    os.utime(copy, ns=(found.st_atime_ns, found.st_mtime_ns))
                    return
        os.unlink(copy)

    def renew(self, mapped: Set[int], in_use: bool) -> None:
        """`mapped` has the files that a program can write without changing their times."""
        settled_before, proven, whole = time.time() - TICK, set(), hashlib.sha256()
        for path, found in walk(self.source):
            stamp = stamp_of(path, found)
            whole.update(stamp)
            if stat.S_ISREG(found.st_mode) and (stamp not in self.proven or found.st_ino in mapped):
                self.renew_file(path, found)
            if stat.S_ISREG(found.st_mode) and found.st_ino not in mapped and found.st_ctime < settled_before:
                proven.add(stamp)
        ending = "" if self.place["is_file"] else "/"
        done = subprocess.run(
            RSYNC + ["--size-only"] * in_use + [self.source + ending, self.copy + ending],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            encoding="utf-8",
            errors="replace",
            check=False,
        )
        self.proven, self.seen = proven, whole.digest()
        if done.returncode and not (done.returncode in FILES_CHANGED and (in_use or self.fingerprint() != self.seen)):
            raise Problem(
                "cannot copy the %s: %s"
                % (title_of(self.place), done.stdout.strip().partition("\n")[0].replace(self.source, ""))
            )


def copy_while_in_use(mirrors: List[Mirror]) -> None:
    """Another pass is worth its time while the passes get much shorter."""
    previous = float("inf")
    for _pass in range(MOST_PASSES):
        began, mapped = time.monotonic(), mapped_inodes()
        for mirror in mirrors:
            mirror.renew(mapped, in_use=True)
        took = time.monotonic() - began
        if took < SHORT_PASS or took > previous / 2:
            return
        previous = took


def copy_instant(folder: CopyFolder) -> None:
    """Prints how long the pause has lasted. A container that its owner has paused stays so."""
    order = folder.read("order")
    engine, mirrors = Engine(order["socket"]), [Mirror(place) for place in order["places"]]
    for _pause in range(PAUSES):
        copy_while_in_use(mirrors)
        running = [one["Id"] for one in writers(engine, order["places"]) if one["State"] != "paused"]
        with paused(folder, running) as result:
            mapped = mapped_inodes()
            for mirror in mirrors:
                mirror.renew(mapped, in_use=False)
            is_still = all(mirror.fingerprint() == mirror.seen for mirror in mirrors)
            now = {one["Id"]: one["State"] for one in writers(engine, order["places"])}
        if result["is_stuck"]:
            raise Problem("a container cannot be paused, as when it waits for a disk or a share", "cannot_pause")
        if running and result["is_held"] and not result["in_time"]:
            raise Problem(
                "the last changes could not be copied within the pause of %g s" % order["max_pause"], "pause_too_short"
            )
        if result["is_held"] and is_still and set(running) <= set(now) and set(now.values()) <= {"paused"}:
            sys.stdout.write(json.dumps({"paused_ms": result.get("paused_ms", 0)}) + "\n")
            return
    raise Problem("its files keep changing while its containers are paused", "keeps_changing")
