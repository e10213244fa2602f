"""What systemd knows of a unit, and the record of what the unit was started with."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import time

from ansible.module_utils.clusterctl_notes import read_note, write_note

RECORDS = "/var/lib/clusterctl-node/units"
PROPERTIES = "LoadState,ActiveState,SubState,UnitFileState,InvocationID,ActiveEnterTimestampMonotonic,NeedDaemonReload,NRestarts,Type,MainPID,Job"


def show(module, name):
    """({property: value}, None), or (what there is, why systemd cannot say)"""
    states, error = show_all(module, [name])
    return states[name], error


def show_all(module, names: list) -> tuple:
    """Asks once for several units. Returns their properties by name, and systemd's error or None."""
    code, out, error = module.run_command(["systemctl", "show", "-p", PROPERTIES, "--"] + names)
    blocks = out.split("\n\n") + [""] * len(names)
    states = {name: dict(line.split("=", 1) for line in block.splitlines() if "=" in line) for name, block in zip(names, blocks)}
    return states, error.strip() if code != 0 else None


def is_down_for_good(state: dict) -> bool:
    """Returns whether a unit is down and systemd has no order to start it, so that waiting is useless."""
    return state.get("ActiveState") in ("inactive", "failed") and state.get("Job") in ("", "0")


def stays_down(module, names: list) -> bool:
    return any(map(is_down_for_good, show_all(module, names)[0].values()))


def replaced(state):
    """Has a package replaced the program that the unit runs?"""
    try:
        return os.readlink("/proc/%s/exe" % state.get("MainPID")).endswith(" (deleted)")
    except OSError:
        return False


class Record(object):
    """Removed before the first change that asks for a restart, and written after it: a run that dies between them is finished by the next."""

    def __init__(self, name):
        self.path = os.path.join(RECORDS, name + ".json")

    def forget(self):
        if os.path.exists(self.path):
            os.unlink(self.path)

    def remember(self, digest, state):
        value = {"digest": digest, "invocation": state.get("InvocationID", "")}
        if read_note(self.path) != value:
            write_note(self.path, value)

    def outdated(self, state, digest, newest):
        """`newest`: when something on disk was last changed."""
        record = read_note(self.path)
        if record.get("digest") != digest:
            return True
        if record.get("invocation") == state.get("InvocationID"):
            return False
        # Started by somebody else: up to date if that was after the last change on disk.
        began = time.time() - (time.monotonic() - int(state.get("ActiveEnterTimestampMonotonic") or 0) / 1e6)
        return newest > began
