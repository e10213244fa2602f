"""The note that tells a later adoption what a node was for.

Anybody with root on the node can write it, so it is only a claim.
"""

import contextlib
import json
import os
import time

from typing import Any, Dict

from ansible.module_utils import clusterctl_before
from ansible.module_utils.clusterctl_notes import read_note, write_note

FIELDS = {
    "name": str,
    "cluster_name": str,
    "host_group": str,
    "capabilities": list,
    "labels": dict,
    "vars": dict,
    "written": str,
}
MOST_BYTES = 16384  # The note has to fit into the report of describe.yml.


def note_path() -> str:
    return os.path.join(clusterctl_before.FOLDER, "note.json")


def leave_note(note: Dict[str, Any]) -> None:
    """The note is no change to the node, and a full disk must not stop a repair. An empty note leaves the old one."""
    known = read_note(note_path())
    if not note or known == dict(note, v=1, written=known.get("written")):
        return
    with contextlib.suppress(OSError):
        write_note(note_path(), dict(note, v=1, written=time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())), mode=0o600)


def claimed_note() -> Dict[str, Any]:
    """Returns the fields that have the right type. A note that is too long loses its variables, and then all."""
    note = {name: value for name, value in read_note(note_path()).items() if isinstance(value, FIELDS.get(name, ()))}
    shorter = {name: value for name, value in note.items() if name != "vars"}
    return next((one for one in (note, shorter) if len(json.dumps(one)) <= MOST_BYTES), {})


def remove_note() -> None:
    with contextlib.suppress(FileNotFoundError):
        os.unlink(note_path())
