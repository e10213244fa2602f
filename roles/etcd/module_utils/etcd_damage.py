"""Recognises a member whose data is damaged."""

from typing import Any, Optional, Tuple

from ansible.module_utils.clusterctl_failures import cause_of, last_failure

SIGNS = (
    (
        "data_lost",
        r"invalid database|checksum error|bolt\.\(|freepages|crc mismatch|\bwal(pb)?: |\bsnap: |raft log"
        r" corrupted|\bproto: |"
        r"recover(ing)? (v3 )?backend from snapshot|snapshot file doesn't exist|has already been bootstrapped",
    ),
)


def member_trouble(module: Any, unit: str) -> Optional[Tuple[str, str]]:
    """Returns the message and the cause if the unit has failed or keeps ending."""
    failure = last_failure(module, unit)
    if not failure:
        return None
    cause = cause_of(failure, SIGNS)
    return "%s fails: %s%s" % (unit, "its data is damaged: " if cause == "data_lost" else "", failure.reason), cause
