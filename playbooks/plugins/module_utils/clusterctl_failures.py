"""Tells why a unit has failed, and which kind of repair can help. Its texts stay the same while the fault does."""

import re
import time

from typing import Any, NamedTuple, Optional, Sequence, Tuple

from ansible.module_utils.clusterctl_journal import FATAL, telling_lines

PROPERTIES = "ActiveState,SubState,Result,NRestarts,StateChangeTimestampMonotonic"
RESTARTS_WITHIN = 30  # A unit whose state has been the same for longer is not in a loop of restarts.
LOGGED_WITHIN = 20  # The program has logged its reason at most so many seconds before the unit's last change of state.
TRACE_LINES = 24
BLOCKED = r"unknown (shorthand )?flag|flag provided but not defined|address already in use"
# With these words the machine is at fault, and the data may be sound.
NOT_THE_DATA = re.compile(
    (
        r"no space left|permission denied|read-only file system|input/output error|(out of|allocate) memory|too many"
        r" open files"
    ),
    re.I,
)

# `trace` is the reason together with the first lines of its stack trace.
Failure = NamedTuple("Failure", [("reason", str), ("trace", str)])


def last_failure(module: Any, unit: str) -> Optional[Failure]:
    """Returns None unless the unit has failed or keeps ending."""
    out = module.run_command(["systemctl", "show", "-p", PROPERTIES, "--", unit])[1]
    state = dict(line.split("=", 1) for line in out.splitlines() if "=" in line)
    age = time.monotonic() - int(state.get("StateChangeTimestampMonotonic") or 0) / 1e6
    restarts = state.get("SubState") == "auto-restart" or state.get("NRestarts", "0") != "0"
    if state.get("Result", "success") == "success" and not restarts:
        return None
    if state.get("ActiveState") != "failed" and (state.get("ActiveState") == "inactive" or age > RESTARTS_WITHIN):
        return None
    since = "@%d" % (time.time() - age - LOGGED_WITHIN)
    return failure_in(
        module.run_command(["journalctl", "_SYSTEMD_UNIT=" + unit, "--since", since, "--no-pager", "-o", "cat"])[1],
        state.get("Result", ""),
    )


def failure_in(journal: str, result: str) -> Failure:
    """`result` is systemd's word for the end of the unit.

    After a kill, the last lines of the program say nothing about it.
    """
    if result in ("oom-kill", "signal", "watchdog", "timeout"):
        return Failure("systemd reports " + result, "")
    lines = journal.splitlines()[-3000:]
    last = max((number for number, line in enumerate(lines) if FATAL.search(line)), default=len(lines))
    reason = " | ".join(telling_lines("\n".join(lines)))[:400] or "its journal gives no reason"
    return Failure(reason, "\n".join([reason] + lines[last : last + TRACE_LINES]))


def cause_of(failure: Failure, signs: Sequence[Tuple[str, str]]) -> str:
    """`signs` pairs a cause of docs/dev/look-contract.md with the pattern of its trace."""
    if re.search(BLOCKED, failure.reason):
        return "start_blocked"
    if NOT_THE_DATA.search(failure.reason):
        return "start_failed"
    return next((cause for cause, pattern in signs if re.search(pattern, failure.trace)), "start_failed")
