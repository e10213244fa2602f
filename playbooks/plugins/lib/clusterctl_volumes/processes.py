"""Runs restic and the programs on a node, and passes data between them without keeping any."""

import contextlib
import fcntl
import os
import subprocess
import tempfile
import threading
import time

from typing import Any, Callable, Dict, List, Optional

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
    """It is killed when its block or this process ends, and before its input does. restic would take a cut stream for a
    whole one.
    """

    def __init__(
        self, words: List[Any], environment: Optional[Dict[str, str]] = None, output: Any = subprocess.PIPE
    ) -> None:
        self.errors = tempfile.TemporaryFile()
        self.popen: Any = subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", "--", *words],
            env=environment,
            bufsize=0,
            stdin=subprocess.PIPE,
            stdout=output,
            stderr=self.errors,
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

    def succeeds(self, tick: Callable[[], None], seconds: float = float("inf")) -> bool:
        """Ends its input, and waits for its end."""
        self.popen.stdin.close()
        return wait_for(self.popen.wait, tick, lambda: 0, seconds) and self.popen.returncode == 0


def wait_for(work: Callable[[], Any], tick: Callable[[], None], progress: Callable[[], int], seconds: float) -> bool:
    """Returns False if `progress` has stood still for so long.

    The caller then kills the processes for which `work` waits.
    """
    thread = threading.Thread(target=work, daemon=True)
    thread.start()
    seen, since = progress(), time.monotonic()
    while thread.is_alive():
        if progress() != seen:
            seen, since = progress(), time.monotonic()
        if time.monotonic() > since + seconds:
            return False
        tick()
        thread.join(0.1)
    return True


class Relay:
    """Passes one process's output to another's input, or only counts it."""

    def __init__(self, source: Process, sink: Optional[Process]) -> None:
        self.source, self.sink = source.popen.stdout, sink.popen.stdin if sink else None
        self.bytes, self.is_whole, self.writes = 0, False, False

    def work(self) -> None:
        buffer = memoryview(bytearray(PIECE))
        with contextlib.suppress(OSError, ValueError):  # A process has ended, and says why itself.
            for size in iter(lambda: self.source.readinto(buffer), 0):
                done, self.writes = 0, True
                while self.sink and done < size:
                    done += self.sink.write(buffer[done:size])
                self.bytes, self.writes = self.bytes + size, False
            self.is_whole = True

    def run(self, tick: Callable[[], None]) -> bool:
        """Returns True if all has arrived. Otherwise `writes` says that the sink has failed rather than the source."""
        return wait_for(self.work, tick, lambda: self.bytes, STALL_SECONDS) and self.is_whole
