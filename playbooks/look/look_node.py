"""What a look file gets to work with. All threads of a look may use it."""

import os
import shutil
import subprocess
import threading
import time

from typing import Any, Callable, Dict, Iterable, List, Optional, Tuple

from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_systemd import show_all

Fact = Dict[str, Any]

RECENT_SECONDS = 0.3
PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
LONGEST_BODY = 4096
DISK_WARNINGS = ["disk_space", "data_disk"]
OUTPUT = threading.Lock()


def say(line: str) -> None:
    with OUTPUT:
        print(line, flush=True)


def ring() -> None:
    """Asks the daemon for the next look now. It listens to the manager that reports the workloads."""
    say("clusterctl-ring")


def fact(message: str = "", cause: str = "", patience: float = 0, **fields: Any) -> Fact:
    """`patience` is for a fault that may pass by itself: it is reported only when it has lasted so many seconds."""
    return dict(
        fields,
        healthy=not message,
        message=message,
        cause=cause if message else "",
        patience=patience if message else 0,
    )


class Fault(Problem):
    """Ends the look at a service, which is then unhealthy."""

    def __init__(self, message: str, cause: str = "", patience: float = 0) -> None:
        super().__init__(message)
        self.cause, self.patience = cause, patience

    def fact(self, **fields: Any) -> Fact:
        return fact(str(self), self.cause, self.patience, **fields)


def stamp_of(paths: Iterable[str]) -> List[Any]:
    """Returns a value that changes when one of the files does."""
    stamps = []
    for path in paths:
        try:
            found = os.stat(path)
        except OSError:
            continue
        stamps.append([path, found.st_size, found.st_mtime_ns, found.st_mode, found.st_uid, found.st_gid])
    return stamps


def side_by_side(function: Callable[[Any], Any], items: List[Any]) -> List[Any]:
    from concurrent.futures import ThreadPoolExecutor  # Most looks do without it, and its import takes time.

    with ThreadPoolExecutor(max(1, len(items))) as pool:
        return list(pool.map(function, items))


class Node:
    """The node during one look. It can stand in for an Ansible module where shared code runs commands."""

    def __init__(self, request: Dict[str, Any], memory: Dict[Any, Any], units: List[str], seconds: float) -> None:
        """`memory` lasts as long as the session. systemd is asked about all `units` at once."""
        self.request, self.memory, self.units = request, memory, units
        self.deadline = time.monotonic() + seconds
        self.locks: Dict[str, Any] = {}
        self.answers: Dict[str, Tuple[float, Any]] = {}
        self.states: Dict[str, Dict[str, str]] = {}  # It holds the units as systemd has last shown them.
        self.changed_at = 0.0  # Older answers are not shared any more.

    def left(self, most: float = 60) -> float:
        """Returns a time limit for one question, so that the look still ends in time."""
        return max(0.1, min(most, self.deadline - 0.5 - time.monotonic()))

    def variables(self, defaults: Dict[str, Any]) -> Dict[str, Any]:
        """Returns the operator's values, each with the type of its default."""
        values = dict(defaults)
        for name, value in (self.request.get("vars") or {}).items():
            if name in defaults and value not in (None, ""):
                try:
                    values[name] = type(defaults[name])(value)
                except (TypeError, ValueError):
                    pass  # The check of the next job names it.
        return values

    def peers(self, service: str) -> List[Dict[str, str]]:
        return list((self.request.get("peers") or {}).get(service) or [])

    def recent(self, name: str, ask: Callable[[], Any]) -> Any:
        """Threads that ask the same question at the same moment share one answer, or one error."""
        with self.locks.setdefault(name, threading.Lock()):
            if name not in self.answers or self.answers[name][0] < max(
                self.changed_at, time.monotonic() - RECENT_SECONDS
            ):
                try:
                    answer = ask()
                except Exception as error:  # pylint: disable=broad-except
                    answer = error
                self.answers[name] = time.monotonic(), answer
            answer = self.answers[name][1]
        if isinstance(answer, Exception):
            raise answer
        return answer

    def remembered(self, name: Any, stamp: Any, ask: Callable[[], Any]) -> Any:
        """Returns the answer of an earlier look of this session as long as the stamp is the same."""
        known = self.memory.get(name)
        if not known or known[0] != stamp:
            known = self.memory[name] = stamp, ask()
        return known[1]

    @staticmethod
    def get_bin_path(name: str) -> Optional[str]:
        return shutil.which(name, path=os.environ.get("PATH", "") + ":" + PATH)

    def run_command(self, words: List[str], data: str = "") -> Tuple[int, str, str]:
        try:
            done = subprocess.run(
                [self.get_bin_path(words[0]) or words[0]] + words[1:],
                input=data.encode(),
                stdout=subprocess.PIPE,
                stderr=subprocess.PIPE,
                timeout=self.left(),
                check=False,
            )
        except subprocess.TimeoutExpired:
            raise Fault("%s does not answer in time" % words[0], "slow", 15) from None
        except OSError as error:
            return 127, "", "%s: %s" % (words[0], error.strerror)
        return done.returncode, done.stdout.decode("utf-8", "replace"), done.stderr.decode("utf-8", "replace")

    def http_status(self, url: str) -> int:
        return self.http_get(url, {}, 3)[0]

    def http_get(self, url: str, headers: Dict[str, str], seconds: float) -> Tuple[int, bytes]:
        """Returns the status, or 0 if nothing answers, and the start of the body.

        It uses no proxy, and leaves the certificate to `verify`.
        """
        import http.client  # Most looks do without these, and their import takes time.
        import ssl

        scheme, _slashes, place, path = (url + "/").split("/", 3)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        connection = (
            http.client.HTTPSConnection(place, timeout=self.left(seconds), context=context)
            if scheme == "https:"
            else http.client.HTTPConnection(place, timeout=self.left(seconds))
        )
        try:
            connection.request("GET", "/" + path[:-1], headers=headers)
            answer = connection.getresponse()
            return answer.status, answer.read(LONGEST_BODY)
        except (OSError, http.client.HTTPException):
            return 0, b""
        finally:
            connection.close()

    def unit(self, name: str) -> Dict[str, str]:
        """Returns systemd's properties of the unit as they are now."""
        names = self.units if name in self.units else [name]
        states, error = self.recent(" ".join(names), lambda: show_all(self, names))
        if error is not None:
            raise Fault(
                "systemd does not tell the state of the units", patience=15
            )  # It is silent while a package restarts it.
        self.states.update(states)
        self.memory.setdefault("enabled", {}).update((unit, states[unit].get("UnitFileState", "")) for unit in names)
        return dict(states[name])

    def require_running(self, name: str) -> Dict[str, str]:
        state = self.unit(name)
        if state.get("ActiveState") not in ("active", "reloading"):
            raise Fault("%s is not running" % name, "stopped", 0 if is_at_rest(state) else 15)
        return state

    def require_units(self, names: Iterable[str]) -> None:
        """Raises a Fault, in the words of verify, unless all run and would start at boot."""
        states = {name: self.require_running(name) for name in names}
        for name, state in states.items():
            if state.get("UnitFileState") in ("disabled", "enabled-runtime", "masked", "linked"):
                raise Fault("%s is not enabled for boot" % name)


def is_at_rest(state: Dict[str, str]) -> bool:
    """Returns whether a unit is down and systemd is not about to start it."""
    return state.get("ActiveState") in ("inactive", "failed")
