"""The program that a node runs during a backup or a restore of volumes. clusterctl_volumes/program.py packs it with
what it imports.

The controller runs `copy` and `unpack` over SSH. Each prints a mark first, and a problem as its last line of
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

from typing import Callable, Dict, Iterator

from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.clusterctl_problem import Problem, code_of, in_words
from ansible.module_utils.swarm.backup.instant_copy import copy_instant, write_out
from ansible.module_utils.swarm.backup.pause import pause
from ansible.module_utils.swarm.backup.space import delete, has_run_low
from ansible.module_utils.swarm.base.volumes import title_of
from ansible.module_utils.swarm.copying.control_folder import CopyFolder, is_locked
from ansible.module_utils.swarm.copying.tree import ATTRIBUTES_OF_THE_NODE

MARK = "clusterctl-stream"
UNPACK = [
    "tar",
    "--extract",
    "--file=-",
    "--blocking-factor=256",
    "--read-full-records",
    "--numeric-owner",
    "--same-permissions",
    "--same-owner",
    "--warning=no-timestamp",
    "--xattrs",
    "--xattrs-include=*",
    *("--xattrs-exclude=" + name for name in ATTRIBUTES_OF_THE_NODE),
]
OF_RELEASE_1_1 = ["--acls", "--xattrs-exclude=system.*"]  # Its archives have ACLs in tar's own form.


def each_second(action: Callable[[], None]) -> None:
    """This process and its children end when the action fails."""

    def repeat() -> None:
        with contextlib.suppress(Problem, OSError):
            while True:
                time.sleep(1)
                action()
        os.killpg(0, signal.SIGKILL)

    threading.Thread(target=repeat, daemon=True).start()


@contextlib.contextmanager
def working(folder: CopyFolder) -> Iterator[None]:
    """Lets `watch` find this process and its children, and renews the lease."""
    with contextlib.suppress(PermissionError):  # It leads a session, and so a group, already.
        os.setpgid(0, 0)
    folder.renew()
    with open(folder.path / "working", "wb") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        folder.write("worker", {"group": os.getpid()})
        print(MARK, flush=True)
        each_second(folder.renew)
        try:
            yield
        finally:  # Otherwise `watch` would kill it before it has told its problem.
            folder.write("worker", {})


def copy(folder: CopyFolder) -> None:
    with working(folder):
        each_second(lambda: write_out(b"\n"))
        copy_instant(folder)


def unpack(folder: CopyFolder, number: str) -> None:
    """The engine empties its folder for temporary files when it starts, and tar need not notice that."""
    place = folder.read("order")["places"][int(number)]
    with working(folder):
        top = os.path.dirname(place["copy"]) if place["is_file"] else place["copy"]
        done = subprocess.run(
            UNPACK + OF_RELEASE_1_1 * (not place["in_parts"]) + ["--directory", top],
            env=dict(os.environ, LC_ALL="C"),  # Names stay the bytes that they are.
            stderr=subprocess.PIPE,
            encoding="utf-8",
            errors="replace",
            check=False,
        )
        if done.returncode or not os.path.lexists(place["copy"]):
            raise Problem(
                "cannot copy the %s: %s"
                % (title_of(place), done.stderr.strip().partition("\n")[0] or "its copy has vanished")
            )
        if subprocess.call(["sync", "--file-system", top], stdin=subprocess.DEVNULL):
            raise Problem("cannot write the %s to the disk" % title_of(place))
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


PARTS: Dict[str, Callable[..., None]] = {"copy": copy, "pause": pause, "unpack": unpack, "watch": watch}


def main() -> int:
    try:
        PARTS[sys.argv[1]](CopyFolder(sys.argv[2]), *sys.argv[3:])
    except (Problem, EngineError, OSError) as error:
        print(json.dumps(dict(code_of(error), message=in_words(error))), file=sys.stderr, flush=True)
        return 1
    return 0


if __name__ == "__main__":
    os._exit(main())  # pylint: disable=protected-access  # Python would abort if its end met a thread that writes.
