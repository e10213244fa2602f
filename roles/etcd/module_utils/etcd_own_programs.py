"""Knows the programs that came from etcd's release archive.

They have a folder of their own outside PATH, so they never replace or hide the operator's. A note in it says whether
they are in use. All members on the node follow that note, including the one of volplugin's store.
"""

import os

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_notes import read_note, write_note

# SELinux lets systemd start programs from libexec. The cleanup of the role base removes this folder.
HOME = "/usr/local/libexec/clusterctl-etcd"
REQUIRED = ("etcd", "etcdctl")
PROGRAMS = REQUIRED + ("etcdutl",)  # etcdutl came with 3.5, and restores snapshots.


def note_path() -> str:
    return os.path.join(HOME, "release.json")


def sizes() -> Dict[str, int]:
    paths = {name: os.path.join(HOME, name) for name in PROGRAMS}
    return {name: os.path.getsize(path) for name, path in paths.items() if os.path.isfile(path)}


def in_use() -> bool:
    return bool(read_note(note_path()).get("in_use"))


def own_program(name: str) -> str:
    """Returns the path of the archive's program, or "" if the node uses a package."""
    return os.path.join(HOME, name) if in_use() else ""


def current_version() -> str:
    """Returns the version of the archive's programs, or "" if the node uses a package."""
    return str(read_note(note_path()).get("version", "")) if in_use() else ""


def has_release(release: Dict[str, str]) -> bool:
    """Returns whether all programs of this {version, checksum} are on the node."""
    note = read_note(note_path())
    return (
        bool(release)
        and all(note.get(key) == release[key] for key in ("version", "checksum"))
        and note.get("sizes") == sizes()
    )


def set_in_use(wanted: bool, **changed: Any) -> List[str]:
    """Returns the changes.

    Unused programs stay on the disk, because a member that has not been converged yet may still start them.
    """
    if in_use() == wanted and not changed:
        return []
    write_note(note_path(), dict(read_note(note_path()), in_use=wanted, **changed), durable=True)
    return ["switched to the etcd of the " + ("archive" if wanted else "package")]
