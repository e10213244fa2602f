"""The kernels in /boot: which one should run, and whether another one fits."""

import glob
import os
import re
import shutil

from typing import Dict, List, Tuple

from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.clusterctl_notes import read_note
from ansible.module_utils.clusterctl_offered import rpm_order

BOOT = "/boot"
REBOOT_NOTE = "/var/lib/clusterctl-node/reboot.json"
KERNEL = re.compile(r"linux-image-\d.*|kernel(-core|-uek)?")
KERNEL_PACKAGES = [
    "linux-image-*",
    "linux-headers-*",
    "linux-modules-*",
    "kernel",
    "kernel-core",
    "kernel-modules*",
    "kernel-uek*",
]
REMOVAL = "clusterctl node patch NODE --remove-old-kernels removes the unused kernels"


def boot_time() -> float:
    """Returns when process 1 started, which in a container is later than the kernel's boot."""
    kernel = int(re.findall(r"^btime (\d+)", read_text("/proc/stat"), re.M)[0])
    return kernel + int(read_text("/proc/1/stat").rpartition(") ")[2].split()[19]) / os.sysconf("SC_CLK_TCK")


def releases() -> List[str]:
    """The oldest comes first."""
    return sorted(
        (
            path.rpartition("/vmlinuz-")[2]
            for path in glob.glob(BOOT + "/vmlinuz-[0-9]*")
            if "rescue" not in os.path.basename(path)
        ),
        key=rpm_order,
    )


def newer_releases() -> List[str]:
    return [release for release in releases() if rpm_order(release) > rpm_order(os.uname().release)]


def new_kernel() -> str:
    """Returns the newer kernel that has come since the boot, or "". The boot loader has passed over any other, and
    would do so again.
    """
    return "".join(
        [release for release in newer_releases() if os.stat("%s/vmlinuz-%s" % (BOOT, release)).st_ctime > boot_time()][
            -1:
        ]
    )


def wanted_kernel() -> str:
    """Returns the kernel for which clusterctl reboots the node or has rebooted it, unless that runs."""
    noted = str(read_note(REBOOT_NOTE).get("kernel", ""))
    return str(new_kernel() or (noted if noted in newer_releases() else ""))


def kernel_warnings() -> List[Dict[str, str]]:
    wanted = wanted_kernel()
    if not wanted or new_kernel():
        return []
    return [
        {
            "code": "kernel_not_running",
            "message": "the node was rebooted for the kernel %s, but has booted %s" % (wanted, os.uname().release),
            "hint": (
                "make the new kernel the boot loader's default (GRUB_DEFAULT, or a saved entry), and reboot the node"
            ),
        }
    ]


def sizes_of(release: str) -> List[int]:
    return [
        os.path.getsize(path)
        for path in glob.glob("%s/*-%s*" % (BOOT, glob.escape(release)))
        if os.path.isfile(path) and re.search(r"-%s(\.\w+|kdump\.img)?$" % re.escape(release), path)
    ]


def room(removed: List[str]) -> Tuple[int, int]:
    """Returns the bytes that are free after the removal of these packages, and those that a new kernel needs.

    It needs as much as the largest one so far, and its initial file system is written twice.
    """
    sizes = {release: sizes_of(release) for release in releases()}
    freed = sum(
        sum(one)
        for release, one in sizes.items()
        if any(name.endswith(release) or name.endswith(release + "-unsigned") for name in removed)
    )
    needed = max((sum(one) + max(one) for one in sizes.values() if one), default=0)
    return (shutil.disk_usage(BOOT).free if sizes else 0) + freed, needed


def lack_of_room(free: int, needed: int, may_remove: bool) -> Dict[str, str]:
    return {
        "message": "%s has %d MB free, and a new kernel needs about %d MB" % (BOOT, free >> 20, needed >> 20),
        "hint": REMOVAL if may_remove and len(releases()) > 2 else "make room in %s on the node" % BOOT,
    }


def room_warnings() -> List[Dict[str, str]]:
    """Warns one kernel ahead if old ones can go.

    A /boot that only holds a few is in order as long as the next one fits.
    """
    free, needed = room([])
    is_tight = free < needed * (2 if len(releases()) > 2 else 1)
    return [{"code": "boot_nearly_full", **lack_of_room(free, needed, True)}] if is_tight else []
