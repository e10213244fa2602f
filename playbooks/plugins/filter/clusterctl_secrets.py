"""Secrets that the nodes of a cluster share, each kept in a file on the control host."""

import contextlib
import hashlib
import os
import pathlib
import secrets
import string
import tempfile
import time

from typing import Any, Callable, Dict

STORE_SECONDS = 60


def is_stored(path: pathlib.Path) -> bool:
    """A group of controllers lists its stored files in pki/.stored. A single controller has no such list."""
    listing = path.parent.parent / ".stored"
    return not listing.exists() or hashlib.sha256(path.read_bytes()).hexdigest() in listing.read_text(encoding="utf-8")


def clusterctl_stored_secret(path: str, first: str = "") -> str:
    """Returns the secret in the file, which the first caller creates from `first` or at random.

    Ansible's lookup `password` makes concurrent callers sleep.
    """
    path = os.path.expanduser(path)
    if not os.path.exists(path):
        os.makedirs(os.path.dirname(path), 0o700, exist_ok=True)
        with tempfile.NamedTemporaryFile("w", dir=os.path.dirname(path)) as draft, contextlib.suppress(FileExistsError):
            draft.write(
                (first or "".join(secrets.choice(string.ascii_letters + string.digits) for _ in range(16))) + "\n"
            )
            draft.flush()
            os.fsync(draft.fileno())
            os.link(draft.name, path)
        folder = os.open(os.path.dirname(path), os.O_RDONLY)
        try:
            os.fsync(folder)
        finally:
            os.close(folder)
    end = time.monotonic() + STORE_SECONDS
    while not is_stored(pathlib.Path(path)):  # No node may get a secret that could be lost with this machine.
        if time.monotonic() > end:
            raise TimeoutError(f"the leading controller has not stored {path}: see clusterctl controller ls")
        time.sleep(0.1)
    with open(path, encoding="utf-8") as stored:
        return stored.read().rstrip()


class FilterModule:
    def filters(self) -> Dict[str, Callable[..., Any]]:
        return {"clusterctl_stored_secret": clusterctl_stored_secret}
