"""What can make a reboot or a patch go wrong: a package manager at work, and packages that it has not finished."""

import fcntl
import glob
import os
import re
import struct
import time

from typing import Any, List

from ansible.module_utils.clusterctl_machine import read_text

LOCKS = ("/var/lib/dpkg/lock-frontend", "/var/lib/dpkg/lock", "/var/lib/rpm/.rpm.lock")
JOURNAL = "/var/lib/dpkg/updates"
FLOCK = "hhqqi"  # struct flock: type, whence, start, length and process


def program_at_work() -> str:
    """Returns the program that is changing packages, or "". It only asks about the locks, and takes none."""
    for path in filter(os.path.exists, LOCKS):
        with open(path, "rb") as lock:
            asked = struct.pack(FLOCK, fcntl.F_WRLCK, os.SEEK_SET, 0, 0, 0).ljust(32, b"\0")
            kind, _whence, _start, _length, pid = struct.unpack_from(FLOCK, fcntl.fcntl(lock, fcntl.F_GETLK, asked))
        if kind != fcntl.F_UNLCK:
            return "%s (process %d)" % (read_text("/proc/%d/comm" % pid).strip() or "a program", pid)
    return ""


def await_package_manager(seconds: float) -> str:
    """Returns the program that is still at work after that time, or "". apt lets go of its locks between two steps, so
    they must stay free.
    """
    until, free = time.monotonic() + seconds, 0
    program = program_at_work()
    while program or 0 < free < 4:
        if program and time.monotonic() >= until:
            return program
        time.sleep(0.5)
        program = program_at_work()
        free = 0 if program else free + 1
    return ""


def unfinished_packages(module: Any) -> List[str]:
    """Returns the packages that dpkg has only unpacked or half configured, unless it is still at work on them.

    If dpkg was killed between two packages, only its journal shows that. apt then refuses all work as well.
    """
    out = module.run_command(["dpkg-query", "-W", "-f", "${Package}\t${db:Status-Abbrev}\n"])[1]
    journal = "\n".join(read_text(path) for path in glob.glob(JOURNAL + "/[0-9]*"))
    names = sorted(
        set(re.findall(r"^(\S+)\t(?:.[HUFWt]|..R)", out, re.M) or re.findall(r"^Package: (\S+)", journal, re.M))
    )
    return [] if names and program_at_work() else names
