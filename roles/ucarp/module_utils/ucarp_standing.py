"""Whether a manager competes for the virtual address, or stands back with the lowest priority.

That lasts across reboots.
"""

import os

from typing import Any

from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.clusterctl_notes import sync_paths
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_systemd import show
from ansible.module_utils.ucarp_providers import RUN, UNIT, applied, applied_provider

# The launcher asks only whether this file exists.
ASIDE_FILE = "/var/lib/clusterctl-node/ucarp-aside"
# This note has the ports that the node answered when it had to give the address up.
ANSWERED_FILE = "/var/lib/clusterctl-node/ucarp-answered.json"
# A job works on a node that stands ASIDE. One that is only DRAINED may be given the address.
USUAL, DRAINED, ASIDE = "usual", "drained", "aside"


def standing() -> str:
    if not os.path.exists(ASIDE_FILE):
        return USUAL
    return DRAINED if read_text(ASIDE_FILE).strip() == DRAINED else ASIDE


def write_standing(wanted: str) -> None:
    if wanted == USUAL:
        os.unlink(ASIDE_FILE)
        return
    os.makedirs(os.path.dirname(ASIDE_FILE), exist_ok=True)
    # An empty file fits on a full disk too.
    with open(ASIDE_FILE + ".new", "w", encoding="ascii") as handle:
        handle.write(DRAINED if wanted == DRAINED else "")
        handle.flush()
        os.fsync(handle.fileno())
    os.rename(ASIDE_FILE + ".new", ASIDE_FILE)
    sync_paths(os.path.dirname(ASIDE_FILE))


def holds() -> bool:
    return bool(read_text(RUN + "/held"))


def is_demoted() -> bool:
    """Returns whether the watchdog takes the node's services for dead."""
    return os.path.exists(RUN + "/demoted")


def main_pid(module: Any) -> str:
    return str(show(module, UNIT)[0].get("MainPID", "0"))


def has_lowest_priority(pid: str) -> bool:
    return applied_provider("").skew(pid) >= int(applied().get("skew_demoted", 240))


def restart(module: Any) -> None:
    """The provider gets its priority when it starts. A holder that ends gives the address away at once."""
    code, _out, error = module.run_command(["systemctl", "restart", UNIT])
    if code != 0:
        raise Problem("restarting %s: %s" % (UNIT, error.strip()))
