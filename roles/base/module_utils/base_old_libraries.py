"""Finds the system services that still run with a library which an update has replaced."""

import contextlib
import glob
import os
import re

from typing import List

from ansible.module_utils.clusterctl_machine import read_text

REPLACED = re.compile(r" (?:/usr)?/lib\w*/\S*\.so[.\d]*(?:\.dpkg-new|;\w+)? \(deleted\)$", re.M)
# A login has no such unit of its own, and ends by itself.
UNIT = re.compile(r"^\d+:(?:name=systemd)?:(?!.*user\.slice).*/([^/\n]+\.service|init\.scope)$", re.M)


def services_with_old_libraries(proc: str = "/proc") -> List[str]:
    """A container has libraries of its own, and another root folder."""
    found, root = set(), os.stat("/")
    for folder in glob.glob(proc + "/[0-9]*"):
        unit = UNIT.search(read_text(folder + "/cgroup"))
        with contextlib.suppress(OSError):
            if unit and os.path.samestat(os.stat(folder + "/root"), root) and REPLACED.search(read_text(folder + "/maps")):
                found.add("systemd" if unit.group(1) == "init.scope" else unit.group(1)[:-len(".service")])
    return sorted(found)
