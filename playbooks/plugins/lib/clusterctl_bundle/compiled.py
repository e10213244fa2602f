"""Shares compiled templates and modules through files: among the workers of a run, and among the runs that use the same
copy of the playbooks.
"""

import contextlib
import fcntl
import functools
import hashlib
import marshal
import os
import pathlib
import sys

from typing import Any, Callable

import jinja2

from ansible import __version__ as ansible_version

from clusterctl_bundle import internals

TOP = pathlib.Path(__file__).resolve().parents[4]
DIGEST_BYTES = 32


@functools.lru_cache(maxsize=None)
def lasting_folder(top: pathlib.Path) -> str:
    """Only a controller's copy has the folder `.jobs`.

    Nobody edits such a copy, and it is removed with all that it holds.
    """
    if (top / ".jobs").is_dir():
        with contextlib.suppress(OSError):
            folder = top / (".compiled-%s-%s-%s" % (ansible_version, jinja2.__version__, sys.implementation.cache_tag))
            folder.mkdir(0o700, exist_ok=True)
            return str(folder)
    return ""


def shared(build: Callable[[str], Any], kind: str = "template") -> Callable[[str], Any]:
    """Returns a function that calls `build` only if no worker has done so for the same text.

    The others wait for the one that does.
    """

    @functools.lru_cache(maxsize=None)
    def built(source: str) -> Any:
        name = hashlib.sha256((kind + "\0" + source).encode("utf-8", "surrogatepass")).hexdigest()
        try:
            descriptor = os.open(
                os.path.join(lasting_folder(TOP) or internals.get("DEFAULT_LOCAL_TMP"), name),
                os.O_RDWR | os.O_CREAT,
                0o600,
            )
        except OSError:  # A full disk only makes the run slower.
            return build(source)
        with open(descriptor, "r+b", buffering=0) as file:
            with contextlib.suppress(OSError):
                fcntl.flock(file, fcntl.LOCK_EX)
                stored = file.readall()
                if (
                    hashlib.sha256(stored[DIGEST_BYTES:]).digest() == stored[:DIGEST_BYTES]
                ):  # Otherwise the file is new, or its writer was cut off.
                    return marshal.loads(stored[DIGEST_BYTES:])
            value = build(source)
            with contextlib.suppress(OSError):
                data = marshal.dumps(value)
                os.ftruncate(descriptor, 0)
                os.pwrite(descriptor, hashlib.sha256(data).digest() + data, 0)
            return value

    return built
