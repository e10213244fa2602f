"""The part of Ansible's module API that bundled modules may use.

On the node it takes the place of `basic` and `converters`.
"""

import importlib
import os
import shutil
import subprocess
import threading
import time
import traceback

from typing import Any, Dict, List, Optional, Tuple

from clusterctl_bundle.node_arguments import Declined, validated

RUNNING = "clusterctl_running"
PAUSE_SECONDS = 0.15

current = threading.local()  # Each module runs in its own thread, which holds its `call` and its `secrets`.


class Ended(BaseException):
    """Carries a module's result out of its code."""


def to_bytes(value: Any, errors: str = "surrogateescape") -> bytes:
    return value if isinstance(value, bytes) else str(value).encode("utf-8", errors)


def to_text(value: Any, errors: str = "surrogateescape") -> str:
    return value.decode("utf-8", errors) if isinstance(value, bytes) else str(value)


to_native = to_text


class AnsibleModule:
    def __init__(self, argument_spec: Dict[str, Any], supports_check_mode: bool = False, **unsupported: Any) -> None:
        self.check_mode = current.call["check_mode"]
        if unsupported or (self.check_mode and not supports_check_mode):
            raise Declined()
        self.params = validated(argument_spec, current.call["arguments"], current.secrets)

    def exit_json(self, **result: Any) -> None:
        raise Ended(result)

    def fail_json(self, msg: str, **result: Any) -> None:
        raise Ended(dict(result, failed=True, msg=msg))

    def get_bin_path(self, name: str, required: bool = False) -> Optional[str]:
        folders = os.environ.get("PATH", os.defpath) + ":/sbin:/usr/sbin:/usr/local/sbin"
        path = shutil.which(name, path=folders)
        if required and not path:
            self.fail_json('Failed to find required executable "%s" in paths: %s' % (name, folders))
        return path

    def run_command(
        self,
        words: List[str],
        check_rc: bool = False,
        data: Optional[str] = None,
        environ_update: Optional[Dict[str, str]] = None,
    ) -> Tuple[int, str, str]:
        try:
            done = subprocess.run(
                [to_bytes(word) for word in words],
                input=to_bytes(data + "\n" if data else ""),
                stdout=subprocess.PIPE,
                stderr=subprocess.PIPE,
                env=dict(os.environ, **(environ_update or {})),
                check=False,
            )
        except OSError as error:
            raise Ended({"failed": True, "msg": str(error), "rc": error.errno}) from error
        out, err = to_text(done.stdout), to_text(done.stderr)
        if check_rc and done.returncode:
            self.fail_json(err.rstrip(), rc=done.returncode, stdout=out, stderr=err)
        return done.returncode, out, err


def masked(value: Any, secrets: List[str]) -> Any:
    if isinstance(value, dict):
        return {key: masked(item, secrets) for key, item in value.items()}
    if isinstance(value, (list, tuple, set)):
        return [masked(item, secrets) for item in value]
    if isinstance(value, (str, bytes)):
        value = to_text(value)
        for secret in secrets:
            value = value.replace(secret, "********")
    return value


def result_of(call: Dict[str, Any], module: Any) -> Any:
    current.call, current.secrets = call, []
    began = time.monotonic()
    try:
        module.main()
        result = {"failed": True, "msg": "the module %s ended without a result" % call["module"]}
    except Declined:
        return None
    except Ended as end:
        result = end.args[0]
    except (Exception, SystemExit) as error:  # pylint: disable=broad-except
        result = {
            "failed": True,
            "msg": "the module %s crashed: %r" % (call["module"], error),
            "module_stderr": traceback.format_exc(),
        }
    return masked(dict(result, clusterctl_ms=int((time.monotonic() - began) * 1000)), current.secrets)


class Work(threading.Thread):
    """One call of a module."""

    def __init__(self, call: Dict[str, Any]) -> None:
        super().__init__()
        self.call, self.code = call, importlib.import_module("ansible.modules." + call["module"])
        self.result: Any = None

    def run(self) -> None:
        self.result = result_of(self.call, self.code)


def await_pause(works: List[Work]) -> None:
    """Returns when all have ended, or when some have and the others take longer."""
    ended, since = 0, time.monotonic()
    while ended < len(works) and (not ended or time.monotonic() - since < PAUSE_SECONDS):
        next((work for work in works if work.is_alive()), works[0]).join(PAUSE_SECONDS / 4)
        now = sum(not work.is_alive() for work in works)
        ended, since = now, since if now == ended else time.monotonic()


def run_side_by_side(calls: List[Dict[str, Any]], running: Optional[Dict[str, Work]]) -> List[Any]:
    """Returns the result of each call, or None for one that was declined.

    In a session, a slow call with a ticket stays in `running`, and its result is RUNNING. A later call with that ticket
    goes on waiting for it.
    """
    works = [running.pop(call["ticket"]) if running and call["ticket"] in running else Work(call) for call in calls]
    for work in works:
        if work.ident is None:
            work.start()
    may_stay = running is not None and all(call["ticket"] for call in calls)
    if may_stay:
        await_pause(works)
    for work in works:
        work.join(0 if may_stay else None)
    left = {work.call["ticket"]: work for work in works if work.is_alive()}
    if running is not None:
        running.update(left)
    return [{RUNNING: True} if work.call["ticket"] in left else work.result for work in works]
