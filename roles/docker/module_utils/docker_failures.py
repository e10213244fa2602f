"""Tells why the engine does not work."""

import os
import re

from typing import Any, Optional, Tuple

from ansible.module_utils.clusterctl_dockerd import unit_flags
from ansible.module_utils.clusterctl_failures import Failure, cause_of, last_failure
from ansible.module_utils.clusterctl_systemd import show
from ansible.module_utils.docker_found import SERVICE

CONTAINERD, CONTAINERD_SOCKET = "containerd.service", "/run/containerd/containerd.sock"
SIGNS = (
    ("data_lost", r"raft log corrupted|tocommit\(\d+\) is out of range"),
    ("bad_identity", r"[Ee]rror (starting|creating) cluster component"),
)
SUBJECTS = {
    "data_lost": "the swarm's raft log is lost or damaged: ",
    "bad_identity": "a file in the folder swarm is damaged: ",
}


def is_about_tasks(failure: Failure) -> bool:
    """The swarm's agent keeps a copy of the node's tasks in a database of bbolt."""
    return bool(re.search(r"(?s)^panic: .*bolt\..*swarmkit(/v2)?/(agent|node)\.", failure.trace))


def lacks_containerd(module: Any) -> bool:
    """The engine goes on answering without containerd, but it cannot start or stop a container."""
    if os.path.exists(CONTAINERD_SOCKET) or unit_flags().get("containerd") != CONTAINERD_SOCKET:
        return False
    state = show(module, CONTAINERD)[0]
    return state.get("LoadState") in ("loaded", "masked") and state.get("ActiveState") in ("inactive", "failed")


def engine_trouble(module: Any) -> Optional[Tuple[str, str]]:
    """Returns the message and the cause, or None if the engine was only stopped or is only silent."""
    state = show(module, SERVICE)[0]
    if state.get("LoadState") == "masked" and state.get("ActiveState") != "active":
        return SERVICE + " is masked", "stopped"
    if state.get("ActiveState") != "inactive" and lacks_containerd(module):
        return CONTAINERD + " is not running", "stopped"
    failure = last_failure(module, SERVICE)
    if not failure:
        return None
    cause = cause_of(failure, SIGNS)
    subject = "the swarm's tasks.db is damaged: " if is_about_tasks(failure) else SUBJECTS.get(cause, "")
    return "%s fails: %s%s" % (SERVICE, subject, failure.reason), cause
