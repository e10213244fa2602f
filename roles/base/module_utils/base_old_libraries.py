"""Finds the system services that still run with a library which an update has replaced."""

import contextlib
import glob
import os
import re

from typing import List

from ansible.module_utils.clusterctl_machine import read_text

REPLACED = re.compile(r" (?:/usr)?/lib\w*/\S*\.so[.\d]*(?:\.dpkg-\w+|;\w+)? \(deleted\)$", re.M)
# A login has no such unit of its own, and ends by itself.
UNIT = re.compile(r"^\d+:(?:name=systemd)?:(?!.*user\.slice).*/([^/\n]+\.service|init\.scope)(?:/.*)?$", re.M)
# Without pam_systemd, logins and cron jobs stay in these units. So do clusterctl's own runs.
STARTS_SESSIONS = ("ssh.service", "sshd.service", "cron.service", "crond.service")


def is_session(folder: str, unit: str) -> bool:
    return unit.startswith(("ssh@", "sshd@")) or (
        unit in STARTS_SESSIONS and "\nPPid:\t1\n" not in read_text(folder + "/status")
    )


def services_with_old_libraries(proc: str = "/proc") -> List[str]:
    """A container has libraries of its own, and another root folder."""
    found, root = set(), os.stat("/")
    for folder in glob.glob(proc + "/[0-9]*"):
        unit = UNIT.search(read_text(folder + "/cgroup"))
        if not unit or is_session(folder, unit.group(1)):
            continue
        with contextlib.suppress(OSError):
            if os.path.samestat(os.stat(folder + "/root"), root) and REPLACED.search(read_text(folder + "/maps")):
                found.add("systemd" if unit.group(1) == "init.scope" else unit.group(1)[: -len(".service")])
    return sorted(found)
