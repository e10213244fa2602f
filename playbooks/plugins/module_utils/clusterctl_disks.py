"""Finds out whether the disk of a service's data is mounted and has room."""

import glob
import os
import re

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_machine import free_mb, read_text
from ansible.module_utils.clusterctl_notes import read_note, write_note
from ansible.module_utils.clusterctl_systemd import RECORDS

MOUNTS = "/proc/self/mountinfo"
FSTAB = "/etc/fstab"
ENABLED_MOUNT_UNITS = "/etc/systemd/system/*.*s/*.mount"  # The folders end in .wants and .requires.
FULL_MB = 32
FULL_INODES = 256
AMPLE_INODES = 100000
PRUNED_UNITS = ("docker.service", "containerd.service", "etcd.service")


def unescaped(field: str) -> str:
    return re.sub(r"\\([0-7]{3})", lambda found: chr(int(found.group(1), 8)), field)


def is_within(path: str, folder: str) -> bool:
    return (path + "/").startswith(folder.rstrip("/") + "/")


def mounts_above(path: str) -> List[str]:
    """Returns the mount points that hold the path, outermost first.

    The engine may bind its folder onto itself, which is no disk.
    """
    found = []
    places = set()  # Each is a device and the path that `path` has on it.
    for fields in sorted((line.split() for line in read_text(MOUNTS).splitlines()), key=lambda fields: len(fields[4])):
        point = unescaped(fields[4])
        place = (fields[2], os.path.normpath(os.path.join(unescaped(fields[3]), os.path.relpath(path, point))))
        if is_within(path, point) and place not in places:
            places.add(place)
            found.append(point)
    return found


def configured_mounts() -> Dict[str, str]:
    """Returns the file that names each mount point for the boot."""
    found = {}
    for fields in map(str.split, read_text(FSTAB).splitlines()):
        if (
            len(fields) > 2
            and not fields[0].startswith("#")
            and fields[1].startswith("/")
            and "noauto" not in "".join(fields[3:4]).split(",")
        ):
            found[os.path.realpath(unescaped(fields[1]))] = FSTAB
    for unit in glob.glob(ENABLED_MOUNT_UNITS):
        for point in re.findall(r"^Where\s*=\s*(/.*?)\s*$", read_text(unit), re.M):
            found[os.path.realpath(point)] = os.path.basename(unit)
    return found


class DataDisk:
    """The disk under the data folder of one unit.

    A finding with `broken` makes the service unhealthy, and any other is a warning.
    """

    def __init__(self, unit: str, folder: str) -> None:
        self.folder = os.path.realpath(folder)
        self.note = os.path.join(RECORDS, unit + ".disk.json")
        self.remedy = "prune" if unit in PRUNED_UNITS else "none"
        self.first_step = "run clusterctl node prune, " if unit in PRUNED_UNITS else ""

    def remember(self) -> None:
        """Notes the mount point, so that its absence is found even if no file of the node names it."""
        points = [point for point in mounts_above(self.folder) if point != "/"]
        value = {"folder": self.folder, "mount": points[-1]} if points else {}
        if read_note(self.note) != value:
            write_note(self.note, value)

    def lost_mount(self) -> List[Dict[str, Any]]:
        noted = read_note(self.note)
        if noted.get("folder") != self.folder or noted.get("mount") in mounts_above(self.folder):
            return []
        return [
            {
                "code": "data_disk",
                "broken": True,
                "message": "%s is not mounted, but it held the data in %s" % (noted.get("mount"), self.folder),
                "hint": "mount it and restart the service; if the data has moved for good, remove %s" % self.note,
            }
        ]

    def unmounted(self) -> List[Dict[str, Any]]:
        mounted = mounts_above(self.folder) + ["/"]
        return [
            {
                "code": "data_disk",
                "fault": True,
                "message": "%s names %s, which is not mounted, so %s is on another disk" % (source, point, self.folder),
                "hint": "mount it, or take it out of %s" % source,
            }
            for point, source in configured_mounts().items()
            if is_within(self.folder, point) and point not in mounted
        ]

    def few_inodes(self) -> List[Dict[str, Any]]:
        volume = os.statvfs(free_mb(self.folder)[1])
        if not volume.f_files or volume.f_favail >= FULL_INODES:  # Some file systems do not count inodes.
            return []
        return [
            {
                "code": "disk_full",
                "broken": True,
                "message": "the disk of %s is full: fewer than %d inodes are free" % (self.folder, FULL_INODES),
                "hint": "remove files there, or mount a bigger file system",
            }
        ]

    def scarce_inodes(self) -> List[Dict[str, Any]]:
        volume = os.statvfs(free_mb(self.folder)[1])
        if volume.f_favail >= min(AMPLE_INODES, volume.f_files // 20):
            return []
        return [
            {
                "code": "disk_space",
                "message": "less than 5%% of the inodes are free in %s" % self.folder,
                "remedy": self.remedy,
                "hint": self.first_step + "remove files there, or mount a bigger file system",
            }
        ]

    def little_space(self, wanted_mb: int) -> List[Dict[str, Any]]:
        free = free_mb(self.folder)[0]
        hint = "free some space there, or mount a bigger file system"
        if free < FULL_MB:
            return [
                {
                    "code": "disk_full",
                    "broken": True,
                    "message": "the disk of %s is full: less than %d MB are free" % (self.folder, FULL_MB),
                    "hint": hint,
                }
            ]
        low = {
            "code": "disk_space",
            "message": "less than %d MB are free in %s" % (wanted_mb, self.folder),
            "hint": self.first_step + hint,
        }
        return [dict(low, remedy=self.remedy)] if free < wanted_mb else []

    def findings(self, wanted_mb: int) -> List[Dict[str, Any]]:
        return (self.lost_mount() or self.unmounted()) + (
            self.few_inodes() or self.little_space(wanted_mb) or self.scarce_inodes()
        )

    def problems(self, service: str, is_new: bool) -> List[Dict[str, str]]:
        """Returns what the check refuses: work that would put the data on the wrong disk, or a new service on a disk
        without inodes.
        """
        found = self.unmounted() + self.few_inodes() if is_new else self.lost_mount()
        return [
            {"service": service, "code": one["code"], "message": one["message"], "hint": one["hint"]} for one in found
        ]
