"""Makes a unit wait at boot for the disk of its data. Otherwise it would start on the empty folder below the mount
point.

The dependency has a drop-in of its own and matters only at the next start, so it never causes a restart.
"""

import os

from typing import Any, List

from ansible.module_utils import clusterctl_disks as disks
from ansible.module_utils.clusterctl_files import Files
from ansible.module_utils.clusterctl_machine import read_text

DROP_IN = "/etc/systemd/system/%s.d/clusterctl-disk.conf"
LATE_OPTIONS = {"nofail", "_netdev", "x-systemd.automount"}


def late_mounts(folder: str) -> List[str]:
    """Returns the mount points above the folder, except those for which every service waits anyway: the plain local
    disks of fstab.
    """
    awaited = {"/"}
    for fields in map(str.split, read_text(disks.FSTAB).splitlines()):
        if (
            len(fields) > 2
            and not fields[0].startswith(("#", "//"))
            and ":/" not in fields[0]
            and LATE_OPTIONS.isdisjoint("".join(fields[3:4]).split(","))
        ):
            awaited.add(os.path.realpath(disks.unescaped(fields[1])))
    return sorted(set(disks.mounts_above(os.path.realpath(folder))) & set(disks.configured_mounts()) - awaited)


def set_drop_in(files: Files, unit: str, points: List[str]) -> List[str]:
    if points:
        lines = "".join('RequiresMountsFor="%s"\n' % point.replace("%", "%%") for point in points)
        files.file(
            {
                "path": DROP_IN % unit,
                "content": "# Written by clusterctl.\n[Unit]\n" + lines,
                "mode": "0644",
                "owner": "root",
                "group": "root",
                "in_place": False,
                "restart": False,
            }
        )
    else:
        files.absent(DROP_IN % unit)
    if files.changes and not files.check:
        files.module.run_command(["systemctl", "daemon-reload"], check_rc=True)
    return list(files.changes)


def require_disk(module: Any, unit: str, folder: str) -> List[str]:
    """Returns the changes."""
    return set_drop_in(Files(module, lambda: None), unit, late_mounts(folder))


def compare_disk(module: Any, unit: str, folder: str) -> List[str]:
    """Returns what require_disk would change.

    An adopted node stays as it was found until it is converged for another reason.
    """
    files = Files(module, lambda: None)
    files.check = True
    return [] if files.before.last.get("adopted") else set_drop_in(files, unit, late_mounts(folder))


def release_disk(module: Any, unit: str) -> List[str]:
    """Returns the changes."""
    return set_drop_in(Files(module, lambda: None), unit, [])
