"""Keeps the files that travel between a node and the control host.

They hold secrets, so only root can read them, and none stays.
"""

import contextlib
import errno
import os
import tempfile
import time

from typing import Iterator

FOLDER = "/var/lib/clusterctl-node/transfer"
# A file of this age belongs to a run that was killed.
ABANDONED_SECONDS = 6 * 3600


def new_file(name: str) -> str:
    """Creates an empty file and returns its path, which no other run uses."""
    os.makedirs(FOLDER, 0o700, exist_ok=True)
    for entry in list(os.scandir(FOLDER)):
        with contextlib.suppress(OSError):
            if entry.stat().st_mtime < time.time() - ABANDONED_SECONDS:
                os.unlink(entry.path)
    descriptor, path = tempfile.mkstemp(suffix="-" + name, dir=FOLDER)
    os.close(descriptor)
    return path


def discard(path: str) -> None:
    with contextlib.suppress(FileNotFoundError):
        os.unlink(path)
    with contextlib.suppress(OSError):
        os.rmdir(FOLDER)


@contextlib.contextmanager
def outgoing(name: str) -> Iterator[str]:
    """Yields the path of a new file, which is removed if the block fails."""
    path = new_file(name)
    try:
        yield path
    except OSError as error:
        if error.errno in (errno.ENOSPC, errno.EDQUOT):
            error.filename = error.filename or FOLDER  # A failed write does not name its file.
        discard(path)
        raise
    except BaseException:
        discard(path)
        raise
