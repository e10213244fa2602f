"""Reads and sets the one IPVS setting that a drain relies on, in the namespaces in which the engine balances services.

Without expire_nodest_conn, IPVS keeps sending a client's repeated SYN to a task that is gone, and the client times out.
The engine wants the setting too, but fails to make it in a namespace that is older than the module ip_vs. After a boot,
that is the case for the routing mesh.
"""

import os
import re

from typing import Dict, Iterable, List

from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.swarm.looks.packets import in_namespace

INGRESS = "ingress"
SANDBOX = re.compile(r" (/\S*/netns/(?:ingress_sbox|lb_(\w+))) .* - nsfs ")
PID_FILE = "/run/docker.pid"
SETTING = "/proc/sys/net/ipv4/vs/expire_nodest_conn"


def sandboxes_of(engine_pid: object) -> Dict[str, str]:
    """Returns the namespaces by the key of their network, which is INGRESS or the start of its id.

    The engine may have mounts of its own.
    """
    process = "/proc/%s" % engine_pid
    return {
        key or INGRESS: process + "/root" + path
        for path, key in SANDBOX.findall(read_text(process + "/mountinfo"))
        if not (key and is_left_over(process + "/root", path))
    }


def is_left_over(root: str, path: str) -> bool:
    """An engine makes its namespaces anew when it starts, but one that has lost its data leaves the old ones."""
    try:
        return os.stat(root + path).st_mtime < os.stat(root + PID_FILE).st_mtime
    except FileNotFoundError:
        return False


def is_untuned(sandbox: str) -> bool:
    try:
        return bool(in_namespace(sandbox, lambda: read_text(SETTING).strip() != "1"))
    except FileNotFoundError:  # The node has just left the network.
        return False


def write_setting() -> None:
    with open(SETTING, "w", encoding="ascii") as setting:
        setting.write("1")


def tune(sandboxes: Iterable[str]) -> List[str]:
    """Returns the namespaces that it has changed. There are none if the kernel lacks ip_vs."""
    changed = []
    for sandbox in filter(is_untuned, sandboxes):
        try:
            in_namespace(sandbox, write_setting)
        except FileNotFoundError:
            continue
        changed.append(sandbox)
    return changed
