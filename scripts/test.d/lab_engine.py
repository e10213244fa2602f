"""Looks after the lab's Docker engine for one run of scripts/test. Any thread may use it."""

import fcntl
import os
import pathlib
import re
import signal
import subprocess
import threading
import time
from collections.abc import Callable
from typing import IO


def start_time(pid: int) -> str | None:
    """Returns the clock tick at which the process began, or None if it has ended."""
    try:
        fields = pathlib.Path(f"/proc/{pid}/stat").read_text(errors="replace").rpartition(")")[2].split()
    except OSError:
        return None
    return None if fields[0] in "ZX" else fields[19]


def has_ended(run: str) -> bool:
    """A node's label names the suite that made it, as PID-tSTART (leftovers.sh) or in older trees as PID-RANDOM. A
    demo's label is empty.
    """
    label = re.fullmatch(r"(\d+)-(t?)(\d+)", run)
    if not label:
        return False
    started = start_time(int(label[1]))
    return started is None or (label[2] == "t" and started != label[3])


def try_lock(file: IO[str]) -> bool:
    try:
        fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    return True


def is_locked(path: pathlib.Path) -> bool:
    with path.open() as file:
        return not try_lock(file)


class Engine:
    def __init__(self) -> None:
        self.folder = pathlib.Path(os.environ.get("CLUSTERCTL_LAB_ENGINE_DIR") or "/var/lib/clusterctl-lab")
        self.mutex = threading.RLock()
        self.in_use: IO[str] | None = None  # Runs in other trees see this shared lock, and leave the engine running.
        self.started: int | None = None

    def pid(self) -> int | None:
        """The pid file and the socket stay behind when the engine is killed, so this checks the process."""
        try:
            pid = int((self.folder / "dockerd.pid").read_text())
            words = pathlib.Path(f"/proc/{pid}/cmdline").read_text(errors="replace").split("\0")
        except (OSError, ValueError):
            return None
        return pid if words[0].endswith("dockerd") and self.folder / "dockerd.pid" in map(pathlib.Path, words) else None

    def docker(self, *arguments: str) -> list[str] | None:
        """Returns the lines of the output, or None after a failure.

        As in scripts/lab, the machine's engine serves if the lab has none.
        """
        host = {"DOCKER_HOST": f"unix://{self.folder}/docker.sock"} if self.pid() else {}
        try:
            return subprocess.check_output(
                ["docker", *arguments], env=os.environ | host, stderr=subprocess.DEVNULL, text=True, timeout=600
            ).splitlines()
        except (OSError, subprocess.SubprocessError):
            return None

    def start(self, call: Callable[[list[str]], int]) -> int:
        """Has `call` run scripts/lab, which starts the engine unless one is running. Returns the exit code."""
        with self.mutex:
            if not self.in_use:
                self.folder.mkdir(parents=True, exist_ok=True)
                self.in_use = (self.folder / "tests.lock").open("w")
                fcntl.flock(self.in_use, fcntl.LOCK_SH)
            was_running = self.pid()
            code = call(["scripts/lab", "image", "bookworm"])
            if not was_running:
                self.started = self.pid()
            return code

    def remove_stale_nodes(self) -> int:
        """Removes the nodes and networks of test runs that have ended, and returns the number of nodes."""
        with self.mutex:
            lines = (
                self.docker("ps", "-a", "--format", '{{.ID}}|{{.Label "clusterctl.lab"}}|{{.Label "clusterctl.run"}}')
                or []
            )
            nodes = [line.split("|", 2) for line in lines]
            stale = {node: lab for node, lab, run in nodes if has_ended(run)}
            if not stale or self.docker("rm", "-fv", *stale) is None:
                return 0
            for lab in set(stale.values()) - {lab for node, lab, _ in nodes if node not in stale} - {""}:
                self.docker("network", "rm", "clusterctl-" + lab)
            return len(stale)

    def stop(self) -> None:
        """Stops the engine if this run started it and nobody else uses it.

        Its images stay, because they take minutes to build.
        """
        if self.in_use:
            self.in_use.close()
        if not self.started or self.pid() != self.started:
            return
        own_lock = self.folder / "engine.lock"
        with own_lock.open("w") as lock:
            # A lab that is coming up has no nodes yet, but holds a lock.
            if (
                not try_lock(lock)
                or any(map(is_locked, set(self.folder.glob("*.lock")) - {own_lock}))
                or self.docker("ps", "-aq") != []
            ):
                return
            os.kill(self.started, signal.SIGTERM)
            deadline = time.monotonic() + 30
            while start_time(self.started) and time.monotonic() < deadline:
                time.sleep(0.1)
