"""Keeps one Python process on a node for the bundles of a run.

Ansible's short-lived workers reach it through the named pipes of its ssh.
"""

import contextlib
import hashlib
import json
import os
import pathlib
import select
import shutil
import subprocess

from typing import Iterator, List, Optional, Tuple

from clusterctl_bundle import internals, node_main, refusals, turns

PREFIX = "session-"
READY = node_main.READY + "\n"
SERVER = pathlib.Path(node_main.__file__)
# The shell reports Python's end. A crash would otherwise be taken for a lost connection, and its request be repeated.
ENDED = "clusterctl-bundle-ended"
PYTHON_ARGUMENTS = "-I -c 'import json, sys; exec(json.loads(sys.stdin.readline()))'; echo " + ENDED


class Lost(Exception):
    """The session could not be opened, or its connection broke."""


def temporary_folder() -> pathlib.Path:
    return pathlib.Path(internals.get("DEFAULT_LOCAL_TMP"))


@contextlib.contextmanager
def pipe_end(path: pathlib.Path, mode: int) -> Iterator[int]:
    """Opens a named pipe without waiting for its other end."""
    descriptor = os.open(path, mode | os.O_NONBLOCK)
    try:
        os.set_blocking(descriptor, True)
        yield descriptor
    finally:
        os.close(descriptor)


def send(folder: pathlib.Path, line: str) -> None:
    with pipe_end(folder / "requests", os.O_WRONLY) as descriptor, open(descriptor, "wb", closefd=False) as requests:
        requests.write(line.encode() + b"\n")


def end_all() -> None:
    """Ends the sessions of this run. Those that it misses end by themselves when they have been idle for a while."""
    for marker in temporary_folder().glob(PREFIX + "*/idle"):
        with contextlib.suppress(OSError):
            send(marker.parent, node_main.END)


class Session:
    """Only one worker at a time may use the session of an identity."""

    def __init__(self, identity: str, command: List[bytes], timeout: float) -> None:
        self._folder = temporary_folder() / (PREFIX + hashlib.sha256(identity.encode()).hexdigest())
        self._command, self._timeout = command, timeout

    def run(self, request: str) -> Tuple[str, str]:
        """Returns what the node wrote to its output and to its error stream."""
        try:
            if not self._resume():
                self._open()
            os.truncate(self._folder / "errors", 0)
            output = self._exchange(request)
            errors = (self._folder / "errors").read_text(errors="replace")
        except OSError as error:
            raise Lost() from error
        if output.endswith(READY):
            with contextlib.suppress(OSError):
                (self._folder / "idle").touch()
        elif ENDED not in output:
            raise Lost()
        return output, errors

    def _resume(self) -> bool:
        """Asks before it sends any work, so that a frozen node cannot begin that work after we have given up."""
        try:
            (
                self._folder / "idle"
            ).unlink()  # A worker that is killed leaves an unread answer behind, but not this marker.
            return self._exchange("", self._timeout).endswith(READY)
        except OSError:
            return False

    def _open(self) -> None:
        shutil.rmtree(self._folder, ignore_errors=True)
        self._folder.mkdir(0o700)
        os.mkfifo(self._folder / "requests", 0o600)
        os.mkfifo(self._folder / "answers", 0o600)
        # ssh holds both ends of each pipe, so it notices nothing when a worker ends.
        with pipe_end(self._folder / "requests", os.O_RDWR) as requests, pipe_end(
            self._folder / "answers", os.O_RDWR
        ) as answers, open(self._folder / "errors", "ab") as errors:
            ssh = subprocess.Popen(
                self._command, stdin=requests, stdout=answers, stderr=errors
            )  # pylint: disable=consider-using-with
        try:
            output = self._exchange(json.dumps(SERVER.read_text(encoding="utf-8") + "\nserve()\n"), self._timeout)
            if not output.endswith(READY):
                if ENDED not in output:
                    refusals.check_login_runs_commands(
                        ssh, output, (self._folder / "errors").read_text(errors="replace")
                    )
                raise Lost()
        except Lost:
            ssh.kill()
            raise

    def _exchange(self, line: str, timeout: Optional[float] = None) -> str:
        """Sends a line, and reads until the node is ready for the next one or the session ends."""
        output, ready = bytearray(), READY.encode()
        with pipe_end(self._folder / "answers", os.O_RDONLY) as answers, turns.waiting():
            send(self._folder, line)
            waiting = select.poll()
            waiting.register(answers, select.POLLIN)
            while not output.endswith(ready):
                if not waiting.poll(timeout and timeout * 1000):
                    raise Lost()
                part = os.read(answers, 1 << 16)
                if not part:
                    break
                output += part
        return output.decode(errors="replace")
