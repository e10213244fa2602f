"""Runs restic and the programs on a node."""

import contextlib
import fcntl
import os
import subprocess
import tempfile
import threading
import time

from typing import Any, Callable, Dict, List

PIECE = 1 << 20
F_SETPIPE_SZ = 1031
STALL_SECONDS = 300

Item = Dict[str, Any]
Say = Callable[[str], None]  # It reports progress, and raises Failure if the job is cancelled.


class Failure(Exception):
    """The daemon decides by `code`."""

    def __init__(self, message: str, code: str = "") -> None:
        super().__init__(message)
        self.code = code


class Process(contextlib.AbstractContextManager):  # type: ignore[type-arg]
    """It is killed when its block or this process ends, and before its input does, so that it takes no cut stream for a
    whole one.
    """

    def __init__(self, words: List[Any], output: Any = subprocess.PIPE, **more: Any) -> None:
        """`more` is for Popen."""
        self.errors = tempfile.TemporaryFile()
        self.popen: Any = subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", "--", *words],
            bufsize=0,
            stdin=subprocess.PIPE,
            stdout=output,
            stderr=self.errors,
            **more,
        )
        for pipe in (one for one in (self.popen.stdin, self.popen.stdout) if one):
            with contextlib.suppress(OSError):
                fcntl.fcntl(pipe, F_SETPIPE_SZ, PIECE)

    def __exit__(self, *_error: object) -> None:
        self.popen.kill()
        self.popen.wait()
        for file in filter(None, (self.popen.stdin, self.popen.stdout, self.errors)):
            file.close()

    def complaints(self) -> List[str]:
        """The process shares the position in the file, which therefore stays as it is."""
        text = os.pread(self.errors.fileno(), 20000, max(0, os.fstat(self.errors.fileno()).st_size - 20000))
        return [line.strip() for line in text.decode(errors="replace").splitlines() if line.strip()]

    def traffic(self) -> int:
        """Returns the MiB that it has read and written."""
        with contextlib.suppress(OSError), open("/proc/%d/io" % self.popen.pid, "rb") as counts:
            return sum(int(counts.readline().split()[1]) for _line in range(2)) >> 20
        return time.monotonic_ns()

    def succeeds(self, tick: Callable[[], None], seconds: float = float("inf"), of_rest: bool = False) -> bool:
        """Ends its input, and waits for its end. With `of_rest`, only seconds without traffic count."""
        self.popen.stdin.close()
        return (
            wait_for(self.popen.wait, tick, lambda: of_rest and self.traffic(), seconds) and self.popen.returncode == 0
        )


def write_all(process: Process, data: bytes) -> None:
    rest = memoryview(data)
    while rest:
        rest = rest[process.popen.stdin.write(rest) :]


def wait_for(work: Callable[[], Any], tick: Callable[[], None], progress: Callable[[], int], seconds: float) -> bool:
    """Raises what `work` raises. Returns False if `progress` has stood still for so long.

    The caller then kills the processes for which `work` waits.
    """

    def keep_error() -> None:
        try:
            work()
        except Exception as error:  # pylint: disable=broad-exception-caught
            errors.append(error)

    errors: List[Exception] = []
    thread = threading.Thread(target=keep_error, daemon=True)
    thread.start()
    seen, since = progress(), time.monotonic()
    while thread.is_alive():
        if progress() != seen:
            seen, since = progress(), time.monotonic()
        if time.monotonic() > since + seconds:
            return False
        tick()
        thread.join(0.1)
    if errors:
        raise errors[0]
    return True
