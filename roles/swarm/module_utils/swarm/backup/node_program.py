"""The program that a node runs during a backup or a restore of volumes. clusterctl_volumes/program.py packs it with
what it imports.

The controller runs `copy`, `pack` and `unpack` over SSH. Each prints a mark first, and a problem as its last line of
errors.
"""

import contextlib
import fcntl
import json
import os
import signal
import subprocess
import sys
import threading
import time

from typing import Callable, Dict, Iterator, List

from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.clusterctl_problem import Problem, code_of, in_words
from ansible.module_utils.swarm.backup.instant_copy import copy_instant
from ansible.module_utils.swarm.backup.pause import pause
from ansible.module_utils.swarm.backup.space import delete, has_run_low
from ansible.module_utils.swarm.base.volumes import title_of
from ansible.module_utils.swarm.copying.control_folder import CopyFolder, is_locked
from ansible.module_utils.swarm.copying.tree import ATTRIBUTES_OF_THE_NODE

MARK = "clusterctl-stream"
TAR = [
    "tar",
    "--file=-",
    "--blocking-factor=256",
    "--numeric-owner",
    "--acls",
    "--xattrs",
    "--xattrs-include=*",
    *("--xattrs-exclude=" + name for name in ("system.*", *ATTRIBUTES_OF_THE_NODE)),
]
# The same files must give the same bytes, or restic would store them again.
PACK = [
    "--create",
    "--sparse",
    "--sort=name",
    "--format=posix",
    "--warning=no-file-ignored",
    "--pax-option=delete=atime,delete=ctime,exthdr.name=%d/PaxHeaders/%f",
]
UNPACK = ["--extract", "--read-full-records", "--same-permissions", "--same-owner", "--warning=no-timestamp"]


@contextlib.contextmanager
def working(folder: CopyFolder, beats: bool = False) -> Iterator[None]:
    """Lets `watch` find this process and its children, and renews the lease.

    With `beats`, a lost connection ends them.
    """

    def keep_leased() -> None:
        with contextlib.suppress(Problem, OSError):
            while True:
                time.sleep(1)
                folder.renew()
                os.write(1, b"\n" * beats)
        os.killpg(0, signal.SIGKILL)

    with contextlib.suppress(PermissionError):  # It leads a session, and so a group, already.
        os.setpgid(0, 0)
    folder.renew()
    with open(folder.path / "working", "wb") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        folder.write("worker", {"group": os.getpid()})
        print(MARK, flush=True)
        threading.Thread(target=keep_leased, daemon=True).start()
        yield
        folder.write("worker", {})


def copy(folder: CopyFolder) -> None:
    with working(folder, beats=True):
        copy_instant(folder)


def run_tar(folder: CopyFolder, number: str, words: List[str]) -> None:
    """The engine empties its folder for temporary files when it starts, and tar need not notice that."""
    place = folder.read("order")["places"][int(number)]
    with working(folder):
        top = os.path.dirname(place["copy"]) if place["is_file"] else place["copy"]
        done = subprocess.run(
            TAR + ["--directory", top] + words, stderr=subprocess.PIPE, encoding="utf-8", errors="replace", check=False
        )
        if done.returncode or not os.path.lexists(place["copy"]):
            raise Problem(
                "cannot copy the %s: %s"
                % (title_of(place), done.stderr.strip().partition("\n")[0] or "its copy has vanished")
            )
        if "--extract" in words and subprocess.call(["sync", "--file-system", top], stdin=subprocess.DEVNULL):
            raise Problem("cannot write the %s to the disk" % title_of(place))


def pack(folder: CopyFolder, number: str) -> None:
    run_tar(folder, number, PACK + ["."])


def unpack(folder: CopyFolder, number: str) -> None:
    run_tar(folder, number, UNPACK)
    while os.read(0, 1 << 16):
        pass


def has_died(folder: CopyFolder, group: int) -> bool:
    with contextlib.suppress(FileNotFoundError), open(folder.path / "working", "rb") as lock:
        return not is_locked(lock) and folder.read("worker").get("group") == group
    return False


def watch(folder: CopyFolder) -> None:
    """Ends the work before a disk is full, and deletes the copies when the work has failed or the lease has ended."""
    scratch, group, low = folder.read("order")["scratch"], 0, ""
    while folder.is_leased() and not low:
        group = folder.read("worker").get("group", 0)
        if group and has_died(folder, group):
            break
        low = next(filter(has_run_low, scratch), "")
        time.sleep(0.05)
    if low:
        folder.write(
            "stopped", {"message": "the disk of %s has too little room left" % os.path.dirname(low), "code": "no_room"}
        )
    if group:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(group, signal.SIGKILL)
    delete(scratch)
    while low and folder.is_leased():  # The controller has yet to read why.
        time.sleep(0.1)
    folder.remove()


PARTS: Dict[str, Callable[..., None]] = {"copy": copy, "pause": pause, "pack": pack, "unpack": unpack, "watch": watch}

if __name__ == "__main__":
    try:
        PARTS[sys.argv[1]](CopyFolder(sys.argv[2]), *sys.argv[3:])
    except (Problem, EngineError, OSError) as error:
        sys.exit(json.dumps(dict(code_of(error), message=in_words(error))))
