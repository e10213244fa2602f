"""Remembers, on a node, the file systems that its tasks use, so that none starts on an empty mount point after a boot.
"""

import contextlib
import os
import time

from typing import Dict, List

from ansible.module_utils.clusterctl_notes import read_note, write_note
from ansible.module_utils.swarm.base.placement import listing
from ansible.module_utils.swarm.base.storage import file_systems

NOTE = "/var/lib/clusterctl-node/mount-points.json"
PATIENCE = 45  # seconds; the boot does not wait for a mount with the option nofail


def remember(points: Dict[str, List[str]]) -> None:
    """A second drain keeps the mount points of the first."""
    before = read_note(NOTE)
    if dict(before, **points) != before:
        write_note(NOTE, dict(before, **points), durable=True)


def missing_mounts(leave_data: List[str]) -> str:
    """Returns why the node must take no tasks, or else forgets the mount points and returns ""."""
    needed = {point: sorted(set(services) - set(leave_data)) for point, services in read_note(NOTE).items()}
    until = time.monotonic() + PATIENCE
    while True:
        mounted = file_systems()
        missing = [point for point in sorted(needed) if needed[point] and point not in mounted]
        if not missing:
            with contextlib.suppress(FileNotFoundError):
                os.remove(NOTE)
            return ""
        if time.monotonic() >= until:
            return "%s is not mounted, so %s would start on an empty folder" % (missing[0], listing(needed[missing[0]]))
        time.sleep(1)
