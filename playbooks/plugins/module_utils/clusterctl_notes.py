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


def write_note(path, value, durable=False, mode=None):
    """`durable` is for what must be known after a power cut that follows at once."""
    folder = os.path.dirname(path)
    if not os.path.isdir(folder):
        os.makedirs(folder, 0o755)
    try:
        with open(path + ".new", "w") as handle:
            if mode is not None:
                os.fchmod(handle.fileno(), mode)
            json.dump(value, handle, indent=1, sort_keys=True)
            handle.write("\n")
            if durable:
                handle.flush()
                os.fsync(handle.fileno())
    except OSError as error:  # The error of a full disk names no file.
        if os.path.exists(path + ".new"):
            os.unlink(path + ".new")
        error.filename = path
        raise
    os.rename(path + ".new", path)
    if durable:
        place = os.open(folder, os.O_RDONLY)
        try:
            os.fsync(place)
        finally:
            os.close(place)
