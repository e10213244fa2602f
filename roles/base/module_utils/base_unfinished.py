"""What can make a reboot or a patch go wrong: a package manager at work, packages that it has not finished, and a full /boot."""

import fcntl
import glob
import os
import re
import shutil
import struct
import time

from typing import Any, List, Sequence

from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.clusterctl_problem import Problem

LOCKS = ("/var/lib/dpkg/lock-frontend", "/var/lib/dpkg/lock", "/var/lib/rpm/.rpm.lock")
KERNEL = re.compile(r"linux-image-\d.*|kernel(-core|-uek)?")
JOURNAL = "/var/lib/dpkg/updates"
BOOT = "/boot"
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
    """Returns the program that is still at work after that time, or "". apt lets go of its locks between two steps, so they must stay free."""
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
    names = sorted(set(re.findall(r"^(\S+)\t(?:.[HUFWt]|..R)", out, re.M) or re.findall(r"^Package: (\S+)", journal, re.M)))
    return [] if names and program_at_work() else names


def check_room_for_kernel(updates: Sequence[str]) -> None:
    """A new kernel needs as much room as the largest one so far, and its initial file system is written twice."""
    if not any(KERNEL.fullmatch(name) for name in updates):
        return
    releases = [path.partition("vmlinuz-")[2] for path in glob.glob(BOOT + "/vmlinuz-[0-9]*")]
    sizes = [[os.path.getsize(path) for path in glob.glob("%s/*%s*" % (BOOT, glob.escape(release))) if os.path.isfile(path)] for release in releases]
    needed, free = max((sum(one) + max(one) for one in sizes if one), default=0), shutil.disk_usage(BOOT).free
    if free < needed:
        old = ", ".join(sorted(set(releases) - {os.uname().release}))
        cure = "remove kernels that do not run (%s) with the package manager" % old if old else "make room there"
        raise Problem("%s has %d MB free, and the new kernel needs about %d MB; %s" % (BOOT, free >> 20, needed >> 20, cure))
