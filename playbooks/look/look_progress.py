"""Tells a service that is slow from one that hangs, when neither answers in time."""

import glob
import re
import time

from typing import Any, Dict

from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.look_node import Node

STILL_SECONDS = 20  # A process that has neither run nor waited for a processor or a disk for so long hangs.
SILENT_SECONDS = 600  # So does one that runs, but has answered nothing for so long.


def note_answer(node: Node, unit: str) -> None:
    node.memory.pop(("silence", unit), None)


def is_slow(node: Node, unit: str, stopped_hangs: bool = False) -> bool:
    """Returns whether the unit, which has just been silent, is still at work. No time is left to ask systemd again.

    With `stopped_hangs`, a process that a signal has stopped counts as hanging until it is seen to move.
    """
    state, now = node.states.get(unit, {}), time.monotonic()
    threads = "".join(read_text(path) for path in sorted(glob.glob("/proc/%s/task/*/status" % state.get("MainPID"))))
    states, switches = set(re.findall(r"^State:\s+(\w)", threads, re.M)), re.findall(r"ctxt_switches:\s+(\d+)", threads)
    if state.get("ActiveState") != "active" or not states:
        return False
    first: Dict[str, Any] = {
        "since": now,
        "switches": switches,
        "moved": now - STILL_SECONDS if stopped_hangs and states <= {"T", "t"} else now,
    }
    silence = node.remembered(("silence", unit), state.get("InvocationID"), lambda: first)
    if switches != silence["switches"] or states & {"R", "D"}:
        silence.update(switches=switches, moved=now)
    return bool(now - silence["moved"] < STILL_SECONDS and now - silence["since"] < SILENT_SECONDS)
