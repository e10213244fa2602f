"""The volumes that a cleanup has to keep: all that have content, and after --wipe only those that services name.

Only a manager knows the services, and a cleanup takes the node out of its swarm first. So an earlier stage leaves the
names in a note on the node.
"""

import contextlib
import os
import re

from typing import Iterable, Set

from ansible.module_utils import clusterctl_before
from ansible.module_utils import clusterctl_dockerd as dockerd
from ansible.module_utils.clusterctl_notes import read_note, write_note
from ansible.module_utils.clusterctl_problem import Problem

# These hold a node's keys and its share of UCP's stores. They go with its membership, as the swarm's folder does.
UCP_VOLUME = re.compile(
    r"ucp-(auth-(api|store|worker)-(certs|data)|(client|cluster)-root-ca|controller-(client|server)-certs|kv(-certs)?"
    r"|metrics-(data|inventory)|node-certs)"
)


def note_path() -> str:
    return os.path.join(clusterctl_before.FOLDER, "kept-volumes.json")


def has_files(folder: str) -> bool:
    """A folder that cannot be read may hold anything."""
    try:
        return bool(os.listdir(folder))
    except OSError:
        return os.path.lexists(folder)


def volumes_with_content(root: str = "") -> Set[str]:
    """Reads the disk, so that the volumes of a stopped engine are found too. `root` is its data folder."""
    return {
        name
        for folder in dockerd.work_folders(root or dockerd.configured_root())
        for name in dockerd.entries(folder + "/volumes")
        if has_files("%s/volumes/%s/_data" % (folder, name)) and not UCP_VOLUME.fullmatch(name)
    }


def kept_volumes(wipe: bool, root: str = "") -> Set[str]:
    return noted_volumes() if wipe else volumes_with_content(root)


def noted_volumes() -> Set[str]:
    names = read_note(note_path()).get("volumes")
    if not isinstance(names, list) and os.path.lexists(note_path()):
        raise Problem(
            "%s is damaged, so it is not known which volumes services use: save those that you need, and delete that"
            " file" % note_path()
        )
    return set(names or [])


def note_volumes(names: Iterable[str]) -> None:
    """Replaces the note. Without names it removes the note."""
    listed = sorted(names)
    if listed:
        write_note(note_path(), {"v": 1, "volumes": listed}, durable=True)
        return
    with contextlib.suppress(FileNotFoundError):
        os.unlink(note_path())
