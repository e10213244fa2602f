"""Shares compiled templates and modules among the workers of a run, through files in Ansible's private temporary folder."""

import contextlib
import fcntl
import functools
import hashlib
import marshal
import os

from typing import Any, Callable

from clusterctl_bundle import internals


def shared(build: Callable[[str], Any], kind: str = "template") -> Callable[[str], Any]:
    """Returns a function that calls `build` only if no worker has done so for the same text. The others wait for the one that does."""
    @functools.lru_cache(maxsize=None)
    def built(source: str) -> Any:
        name = "%s-%s" % (kind, hashlib.sha256(source.encode("utf-8", "surrogatepass")).hexdigest())
        try:
            descriptor = os.open(os.path.join(internals.get("DEFAULT_LOCAL_TMP"), name), os.O_RDWR | os.O_CREAT, 0o600)
        except OSError:  # A full disk only makes the run slower.
            return build(source)
        with open(descriptor, "r+b", buffering=0) as file:
            with contextlib.suppress(OSError, EOFError, ValueError):  # The file is new, or its writer was cut off.
                fcntl.flock(file, fcntl.LOCK_EX)
                return marshal.loads(file.readall())
            value = build(source)
            with contextlib.suppress(OSError):
                os.ftruncate(descriptor, 0)
                os.pwrite(descriptor, marshal.dumps(value), 0)
            return value
    return built
