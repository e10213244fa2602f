"""Recognises the only manager of a swarm that has lost its raft log.

Such a manager starts a new log without a word. The swarm then has its old id and looks healthy, but it has no services,
secrets or other nodes.
"""

import calendar
import os
import time

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_dockerd import configured_root

LOST_LOG = (
    "the raft log of the only manager is lost: the engine has started an empty swarm, without the services, secrets and"
    " nodes"
)
FOUNDING_SECONDS = 15  # A new swarm gets its authority and its log within this time.


def seconds_of(stamp: str) -> float:
    """Reads a time such as 2026-01-02T03:04:05.678Z."""
    return calendar.timegm(time.strptime(stamp[:19], "%Y-%m-%dT%H:%M:%S")) + float("0" + stamp[19:].rstrip("Z"))


def has_lost_its_log(engine: Any, swarm: Dict[str, Any], members: List[Dict[str, Any]]) -> bool:
    """`swarm` is the engine's description of it.

    Its manager has begun this log itself, but long after it got the authority's certificate.
    """
    voters = [member["id"] for member in members if member["voter"]]
    if len(voters) != 1 or not swarm.get("CreatedAt"):
        return False
    try:
        begun = seconds_of(swarm["CreatedAt"])
        if (
            begun - os.stat(os.path.join(configured_root(), "swarm", "certificates", "swarm-root-ca.crt")).st_mtime
            < FOUNDING_SECONDS
        ):
            return False
        return abs(seconds_of(engine.get("/nodes/" + voters[0])["CreatedAt"]) - begun) < 0.5
    except (OSError, ValueError):
        return False
