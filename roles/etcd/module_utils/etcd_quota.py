"""Tells how much of its quota a member's database takes."""

import re

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_machine import read_text

DEFAULT_QUOTA = 2 << 30
NEARLY_FULL = 0.8


def applied_quota(config: str) -> int:
    found = re.search(r"^quota-backend-bytes: *\"?(\d+)", read_text(config), re.M)
    return (int(found.group(1)) if found else 0) or DEFAULT_QUOTA


def has_no_space(status: Dict[str, Any]) -> bool:
    return any("NOSPACE" in line for line in status.get("errors", []))


def quota_findings(status: Dict[str, Any], quota: int) -> List[Dict[str, Any]]:
    if status.get("size", 0) < quota * NEARLY_FULL:
        return []
    return [
        {
            "code": "quota_low",
            "message": "its database takes more than %d%% of the quota of %d MiB" % (NEARLY_FULL * 100, quota >> 20),
            "hint": "run clusterctl node prune --services etcd",
        }
    ]
