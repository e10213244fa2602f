"""The command `backup` of a vendor's tool, which writes a tar archive to its standard output."""

import contextlib
import os
import tarfile
import time
import zlib

from typing import Any, Callable, Dict

from ansible.module_utils.clusterctl_notes import sync_paths


def is_archive(path: str) -> bool:
    """Reads the archive to its end, so that one that is cut off does not pass."""
    try:
        with tarfile.open(path) as archive:
            return bool(archive.getnames())
    except (OSError, EOFError, tarfile.TarError, zlib.error):
        return False


def save_archive(tool: Callable[[], Dict[str, Any]], path: str) -> str:
    """Runs `tool`, which saves its output in `path`.

    Returns why there is no archive, or "". A failure leaves no file.
    """
    os.makedirs(os.path.dirname(path), 0o700, exist_ok=True)
    answer = tool()
    if answer["resumed"]:
        answer = tool()  # The first call has followed the command of an interrupted run, whose archive may be old.
    if not answer["fatal"] and is_archive(path):
        sync_paths(path)
        return ""
    with contextlib.suppress(FileNotFoundError):
        os.unlink(path)
    return str(answer["fatal"] or "the tool wrote no archive")


def described(service: str, version: str, path: str) -> Dict[str, Any]:
    """Returns the answer of a module: the file on the node, its name on the control host, and the service's entry in
    the report.
    """
    name = "%s-%s.tar" % (service, version)
    return {"path": path, "name": name, "report": {"version": version, "files": [name], "taken": int(time.time())}}
