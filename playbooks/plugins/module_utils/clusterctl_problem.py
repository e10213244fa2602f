"""What an operator must know, in one line."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import time

from ansible.module_utils import clusterctl_process  # pylint: disable=unused-import
from ansible.module_utils.common.text.converters import to_native


class Problem(Exception):
    """Says what is wrong, where, and what to do. A module fails with it and nothing else."""

    def __init__(self, message: object = "", code: str = "") -> None:
        """The daemon decides by `code`, which the module passes on in its result."""
        super().__init__(message)
        self.code = code


def code_of(error: Exception) -> dict:
    """Returns the arguments of fail_json that carry the error's code."""
    return {"code": error.code} if isinstance(error, Problem) and error.code else {}


def in_words(error, place="file"):
    """The line for a Problem, or for an OSError, which may not know where it happened."""
    if isinstance(error, OSError):
        return "%s: %s" % (error.filename or place, error.strerror or error)
    return to_native(error)


def still_wrong(look, seconds, pause=0.5, is_final=lambda: False):
    """Looks again until nothing is wrong, the time is over or `is_final` says that nothing will change. Returns what `look` says last."""
    until = time.time() + seconds
    while True:
        try:
            wrong = look()
        except Problem as problem:
            wrong = to_native(problem)
        if not wrong or time.time() >= until or is_final():
            return wrong
        time.sleep(pause)


def other_version(service: str, running: str, wanted: str) -> dict:
    """The warning of a service that works in another version than the wanted one."""
    return {"code": "other_version", "message": "version %s runs, %s is wanted" % (running, wanted),
            "hint": "clusterctl service upgrade %s --version %s" % (service, wanted)}
