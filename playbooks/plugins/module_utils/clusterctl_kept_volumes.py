"""The volumes that a cleanup has to keep, because services name them.

Only a manager knows the services, and a cleanup takes the node out of its swarm first. So an earlier stage leaves the
names in a note on the node.
"""

import contextlib
import os

from typing import Iterable, Set

from ansible.module_utils import clusterctl_before
from ansible.module_utils.clusterctl_notes import read_note, write_note
from ansible.module_utils.clusterctl_problem import Problem


def note_path() -> str:
    return os.path.join(clusterctl_before.FOLDER, "kept-volumes.json")


def kept_volumes() -> Set[str]:
    names = read_note(note_path()).get("volumes")
    if not isinstance(names, list) and os.path.lexists(note_path()):
        raise Problem(
            "%s is damaged, so it is not known which volumes services use: save those that you need, and delete that"
            " file" % note_path()
        )
    return set(names or [])


def keep_volumes(names: Iterable[str]) -> None:
    """Replaces the note. Without names it removes the note."""
    listed = sorted(names)
    if listed:
        write_note(note_path(), {"v": 1, "volumes": listed}, durable=True)
        return
    with contextlib.suppress(FileNotFoundError):
        os.unlink(note_path())
