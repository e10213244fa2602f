"""Shares compiled templates among the workers of a run, through files in Ansible's private temporary folder."""

import contextlib
import functools
import hashlib
import marshal
import os
import pathlib

from types import CodeType
from typing import Callable

from clusterctl_bundle import internals


def shared(compile_template: Callable[[str], CodeType]) -> Callable[[str], CodeType]:
    """Returns a function that compiles a template only if no worker has done so yet."""
    @functools.lru_cache(maxsize=None)
    def compiled(source: str) -> CodeType:
        name = "template-" + hashlib.sha256(source.encode("utf-8", "surrogatepass")).hexdigest()
        path = pathlib.Path(internals.get("DEFAULT_LOCAL_TMP"), name)
        with contextlib.suppress(OSError):
            return marshal.loads(path.read_bytes())
        code = compile_template(source)
        draft = path.with_suffix(".%d" % os.getpid())
        with contextlib.suppress(OSError):  # A full disk only makes the run slower.
            draft.write_bytes(marshal.dumps(code))
            draft.rename(path)
        return code
    return compiled
