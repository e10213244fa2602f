"""JSON files in which a module leaves word for later runs. They are replaced by a rename: a run that dies leaves the old one or the new one."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import os


def read_note(path):
    """{} when there is none that can be read."""
    try:
        with open(path) as handle:
            found = json.load(handle)
    except (OSError, ValueError):
        return {}
    return found if isinstance(found, dict) else {}


def sync_paths(*paths: str) -> None:
    """Writes files to the disk. For a folder, it writes the names in it."""
    for path in paths:
        descriptor = os.open(path, os.O_RDONLY)
        try:
            os.fsync(descriptor)
        finally:
            os.close(descriptor)


def write_note(path, value, durable=False, mode=None):
    """A power cut leaves the old note or the new one. With `durable` it leaves the new one."""
    folder = os.path.dirname(path)
    if not os.path.isdir(folder):
        os.makedirs(folder, 0o755)
    try:
        with open(path + ".new", "w") as handle:
            if mode is not None:
                os.fchmod(handle.fileno(), mode)
            json.dump(value, handle, indent=1, sort_keys=True)
            handle.write("\n")
            handle.flush()
            os.fsync(handle.fileno())
    except OSError as error:  # The error of a full disk names no file.
        if os.path.exists(path + ".new"):
            os.unlink(path + ".new")
        error.filename = path
        raise
    os.rename(path + ".new", path)
    if durable:
        sync_paths(folder)
