"""Secrets that the nodes of a cluster share, each kept in a file on the control host."""

import contextlib
import os
import secrets
import string
import tempfile

from typing import Any, Callable, Dict


def clusterctl_stored_secret(path: str, first: str = "") -> str:
    """Returns the secret in the file, which the first caller creates from `first` or at random. Ansible's lookup `password` makes concurrent callers sleep."""
    path = os.path.expanduser(path)
    if not os.path.exists(path):
        os.makedirs(os.path.dirname(path), 0o700, exist_ok=True)
        with tempfile.NamedTemporaryFile("w", dir=os.path.dirname(path)) as draft, contextlib.suppress(FileExistsError):
            draft.write((first or "".join(secrets.choice(string.ascii_letters + string.digits) for _ in range(16))) + "\n")
            draft.flush()
            os.fsync(draft.fileno())
            os.link(draft.name, path)
    with open(path, encoding="utf-8") as stored:
        return stored.read().rstrip()


class FilterModule:
    def filters(self) -> Dict[str, Callable[..., Any]]:
        return {"clusterctl_stored_secret": clusterctl_stored_secret}
