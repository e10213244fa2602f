"""Runs tasks side by side, each in a thread that waits for its process, and reports their results.

A failed task stops no other.
"""

import contextlib
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from concurrent import futures
from typing import NamedTuple

from lab_engine import Engine
from progress import Display, Log
from schedule import KINDS, Task, next_task

RESULTS = pathlib.Path("build/test")


class Result(NamedTuple):
    verdict: str  # It is ok, FAILED, or PARTIAL for a part that skipped tests which it should have run.
    passed: int
    failed: int
    skipped: int
    minutes: float
    notes: list[str]

    def __str__(self) -> str:
        return f"{self.passed} passed, {self.failed} failed, {self.skipped} skipped in {self.minutes:.1f} min"


def judge(task: Task, code: int, minutes: float) -> Result:
    counted = subprocess.run(
        [sys.executable, "scripts/test.d/count", RESULTS / task.name], stdout=subprocess.PIPE, text=True
    )
    numbers, *notes = counted.stdout.splitlines() or ["0 1 0"]
    passed, failed, skipped = map(int, numbers.split())
    if code or counted.returncode or not passed:
        failed = failed or 1  # A failed build or a suite that died has no failed test to show.
    incomplete = task.scope == "full" and any(note.startswith("skipped: ") for note in notes)
    return Result(
        "FAILED" if failed else "PARTIAL" if incomplete else "ok", passed, failed, skipped, minutes, notes[:30]
    )


def end_group(pid: int) -> None:
    with contextlib.suppress(ProcessLookupError):
        os.killpg(pid, signal.SIGTERM)


class Execution:
    def __init__(self, display: Display, verbose: bool) -> None:
        self.display, self.verbose = display, verbose
        self.engine = Engine()
        self.mutex = threading.Lock()  # It guards the next two.
        self.pids: set[int] = set()
        self.stopping = False

    def call(self, task: Task, command: list[str]) -> int:
        environment = os.environ | ({"CLUSTERCTL_TEST_RELEASE": task.release} if task.release else {})
        with self.mutex, (RESULTS / task.name / "log").open("a") as log:
            if self.stopping:
                return 1
            # With a session of its own, a suite can lower its share of the processors (give_way in
            # scripts/test.d/suite).
            process = subprocess.Popen(
                command, env=environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True
            )
            self.pids.add(process.pid)
        code = process.wait()
        with self.mutex:
            self.pids.remove(process.pid)
        if code < 0:
            end_group(process.pid)  # A suite that was killed could not end its tests.
        return code

    def perform(self, task: Task) -> Result:
        code, removed, nodes = 0, 0, KINDS[task.kind].nodes
        if nodes:
            try:
                code = self.engine.start(lambda command: self.call(task, command))
            except OSError as error:
                return Result(
                    "FAILED",
                    0,
                    1,
                    0,
                    0,
                    [f"failed: the lab cannot use {error.filename}: {error.strerror}; run the tests as root"],
                )
            removed += self.engine.remove_stale_nodes()
        began = time.monotonic()
        code = code or self.call(
            task, ["scripts/test.d/suite", task.kind, str(RESULTS / task.name), task.scope, *task.arguments]
        )
        if nodes:
            removed += self.engine.remove_stale_nodes()
        result = judge(task, code, (time.monotonic() - began) / 60)
        if removed:
            result.notes.append(f"removed stale nodes of test runs: {removed}")
        return result

    def begin(self, task: Task) -> Log:
        folder = RESULTS / task.name
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir()
        (folder / "log").touch()
        self.display.say(f"{task.name} starts; its output goes to {folder}/log")
        return Log(folder / "log")

    def report(self, task: Task, result: Result, log: Log) -> None:
        if result.failed and not self.verbose:
            self.display.write(*log.path.read_text(errors="replace").splitlines()[-60:])
        self.display.write(*("  " + note for note in result.notes))
        if result.failed:
            self.display.say(f"{task.name} failed; its output is in {log.path}")
        self.display.say(f"{task.name}: {result}")

    def run(self, tasks: list[Task], on_result: Callable[[Task, Result], None]) -> dict[Task, Result]:
        waiting, pool = list(tasks), futures.ThreadPoolExecutor()
        running: dict[Task, futures.Future[Result]] = {}
        logs: dict[Task, Log] = {}
        results: dict[Task, Result] = {}
        try:
            while waiting or running:
                while task := next_task(waiting, running):
                    waiting.remove(task)
                    logs[task] = self.begin(task)
                    running[task] = pool.submit(self.perform, task)
                self.display.status(len(results), len(tasks), {task.name: logs[task].state for task in running})
                ended = futures.wait(running.values(), 1, futures.FIRST_COMPLETED).done
                for task, future in list(running.items()):
                    lines = logs[task].read(future in ended)
                    if self.verbose:
                        self.display.write(*lines)
                    if future in ended:
                        results[task] = running.pop(task).result()
                        self.report(task, results[task], logs[task])
                        on_result(task, results[task])
        finally:
            with self.mutex:
                self.stopping = True
                for pid in self.pids:
                    end_group(pid)  # A suite ends what its tests have started before it ends itself.
            pool.shutdown()
            self.engine.stop()
        return results
