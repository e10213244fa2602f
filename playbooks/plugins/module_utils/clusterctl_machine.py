"""What a machine says of itself."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import glob
import os


def read_bytes(path):
    try:
        with open(path, "rb") as handle:
            return handle.read()
    except OSError:
        return b""


def read_text(path):
    """"" when there is no such file."""
    return read_bytes(path).decode("utf-8", "replace")


def free_mb(path):
    """(MiB that are free where `path` is or will be, the folder that is there now)"""
    while not os.path.isdir(path):
        path = os.path.dirname(path)
    volume = os.statvfs(path)
    return volume.f_bavail * volume.f_frsize // (1024 * 1024), path


def processes():
    """[(id, words of the command line)] of all that run."""
    return [(int(path.split("/")[2]), read_text(path).split("\0")) for path in glob.glob("/proc/[0-9]*/cmdline")]


def etcd_processes():
    """Returns the processes of etcd like processes(), but not the one in which a group of controllers keeps its state."""
    def serves_controllers(words):
        folders = [os.path.dirname(word.partition("=")[2]) for word in words if word.startswith("--data-dir=")]
        return any(os.path.basename(folder) == "group" and os.path.exists(folder + "/member.json") for folder in folders)

    return [(pid, words) for pid, words in processes() if os.path.basename(words[0]) == "etcd" and not serves_controllers(words)]


def memory_mb() -> int:
    """Returns the memory in MB as vendors count it, or 0 if it is unknown. A machine shows a little less than is built in."""
    return next((int(line.split()[1]) // 1000 for line in read_text("/proc/meminfo").splitlines() if line.startswith("MemTotal:")), 0)


def os_release() -> dict:
    lines = (line.partition("=") for line in read_text("/etc/os-release").splitlines())
    return {name: value.strip().strip("\"'") for name, _sign, value in lines}
