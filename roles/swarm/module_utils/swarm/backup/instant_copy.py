"""Copies volumes within a node as they are at one instant: first while their containers run, and then the rest while
those are paused.
"""

import contextlib
import errno
import hashlib
import json
import os
import select
import signal
import stat
import subprocess
import sys
import time

from typing import Any, Iterator, List, Set

from ansible.module_utils.clusterctl_engine import Engine, EngineError, is_probe
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.swarm.base.storage import is_within
from ansible.module_utils.swarm.base.volumes import ENDED, JsonObject, title_of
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
ENGINE_PATIENCE = 3600  # seconds for which the end of a pause waits for an engine that restarts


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


def writers(engine: Any, places: List[JsonObject]) -> List[JsonObject]:
    """A container that mounts a folder above a place, as monitoring agents do, does not count."""

    def writes(mount: JsonObject) -> bool:
        return bool(mount.get("RW")) and any(
            mount.get("Name") == place["source"] or is_within(mount.get("Source") or "", path)
            for place in places
            for path in (place["path"], place["source"])
        )

    return [
        one
        for one in engine.get("/containers/json")
        if one["State"] not in ENDED and not is_probe(one) and any(map(writes, one.get("Mounts") or []))
    ]


def unpause(engine: Any, containers: List[str]) -> None:
    until = time.monotonic() + ENGINE_PATIENCE
    while containers and time.monotonic() < until:
        for container in list(containers):
            with contextlib.suppress(EngineError):
                engine.post("/containers/%s/unpause" % container)
                containers.remove(container)
        with contextlib.suppress(EngineError):
            containers = containers and [
                one["Id"]
                for one in engine.get("/containers/json")
                if one["Id"] in containers and one["State"] == "paused"
            ]
        time.sleep(0.2 if containers else 0)


def pause(folder: CopyFolder, *containers: str) -> None:
    """Pauses the containers until its input ends or the limit is reached.

    It is a process of its own, so that it outlives the run.
    """
    order = folder.read("order")
    engine, began = Engine(order["socket"]), time.monotonic()
    woken, wake = os.pipe()
    for number in (signal.SIGTERM, signal.SIGHUP, signal.SIGINT):
        signal.signal(number, lambda *_details: os.write(wake, b"!"))
    try:
        for container in containers:
            with contextlib.suppress(EngineError):  # The check after the copy finds one that runs.
                engine.post("/containers/%s/pause" % container, timeout=order["max_pause"])
        print(flush=True)
        in_time = 0 in select.select([0, woken], [], [], max(0, began + order["max_pause"] - time.monotonic()))[0]
    finally:
        unpause(engine, list(containers))
    print(json.dumps({"in_time": in_time, "paused_ms": int((time.monotonic() - began) * 1000) if containers else 0}))


@contextlib.contextmanager
def paused(folder: CopyFolder, containers: List[str]) -> Iterator[JsonObject]:
    """The result has `in_time` and `paused_ms` afterwards.

    The process lacks the marks by which a later run would kill it.
    """
    process: Any = subprocess.Popen(
        folder.command("pause") + containers,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.DEVNULL,
        start_new_session=True,
        cwd="/",
        env={"PATH": os.environ["PATH"]},
    )
    result: JsonObject = {}
    try:
        process.stdout.readline()
        yield result
    finally:
        process.stdin.close()
        result.update(json.loads(process.stdout.read() or "{}"))
        if process.wait():
            unpause(Engine(folder.read("order")["socket"]), containers)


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
        if running and not result.get("in_time"):
            raise Problem(
                "the last changes could not be copied within the pause of %g s" % order["max_pause"], "pause_too_short"
            )
        if is_still and set(running) <= set(now) and set(now.values()) <= {"paused"}:
            sys.stdout.write(json.dumps({"paused_ms": result.get("paused_ms", 0)}) + "\n")
            return
    raise Problem("its files keep changing while its containers are paused", "keeps_changing")
