"""Reads a node's use of processor, memory and disks.

The daemon works out the processor's use from the counters of two looks.
"""

import os
import re

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_machine import read_text

PROC = "/proc"


def processor() -> Dict[str, Any]:
    """Time spent waiting for a disk is idle, and time that a hypervisor has taken is busy.

    The ticks of guests are part of `user`.
    """
    text, uptime = read_text(PROC + "/stat"), re.match(r"\d+\.\d+", read_text(PROC + "/uptime"))
    ticks = re.match("cpu" + r" +(\d+)" * 8, text)
    if not ticks or not uptime:
        return {}
    user, nice, system, idle, iowait, irq, softirq, steal = map(int, ticks.groups())
    return {
        "boot": read_text(PROC + "/sys/kernel/random/boot_id").strip(),
        "cpus": len(re.findall(r"^cpu\d", text, re.M)),
        "uptime_ms": round(float(uptime.group()) * 1000),
        "busy": user + nice + system + irq + softirq + steal,
        "idle": idle + iowait,
    }


def memory() -> Dict[str, int]:
    """Caches that the kernel can drop count as free."""
    kb = dict(re.findall(r"^Mem(Total|Available): +(\d+) kB", read_text(PROC + "/meminfo"), re.M))
    if len(kb) < 2:
        return {}
    return {"memory_mb": int(kb["Total"]) // 1024, "memory_used_mb": (int(kb["Total"]) - int(kb["Available"])) // 1024}


def counters() -> Dict[str, Any]:
    return dict(processor(), **memory())


def disks() -> List[Dict[str, Any]]:
    """A dead disk may make this hang, so it runs in a thread of its own."""
    from ansible.module_utils.look_usage import (
        MB,
        data_mounts,
    )  # It needs a file of the role etcd, and the look must not depend on that.

    found = []
    for mount in data_mounts():
        try:
            disk = os.statvfs(mount)
        except OSError:
            continue
        found.append(
            {
                "mount": mount,
                "used_mb": (disk.f_blocks - disk.f_bfree) * disk.f_frsize // MB,
                "free_mb": disk.f_bavail * disk.f_frsize // MB,
            }
        )
    return found
