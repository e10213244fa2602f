"""Collects what the containers say about their data (reporter.sh), and finds the starts that must not happen.

The engines send the lines as syslog does, so a service needs no mount or network for it, and a line outlasts its
container.
"""

import re
import socket
import threading
import time
from typing import NamedTuple

LINE = re.compile(r"(node\d+)\[\d+\]: ([\d.]+) (found|wrote|twice) (\S+) (\S+) (\d+)$")


def now() -> float:
    """Returns the time on the clock of the reports."""
    return time.clock_gettime(time.CLOCK_BOOTTIME)


class Report(NamedTuple):
    time: float
    node: str
    event: str
    data: str  # SERVICE/VOLUME
    task: str
    generation: int

    @property
    def service(self) -> str:
        return self.data.partition("/")[0]


class Fault(NamedTuple):
    kind: str  # empty, stale or twice
    report: Report

    def __str__(self) -> str:
        return (
            f"{self.report.data} started {self.kind} on {self.report.node} (task {self.report.task[:8]}, generation"
            f" {self.report.generation})"
        )


def faults_in(reports: list[Report]) -> list[Fault]:
    newest: dict[str, int] = {}
    found = []
    for report in sorted(reports, key=lambda one: (one.time, one.event == "wrote")):  # A frozen engine delivers late.
        if report.event == "wrote":
            newest[report.data] = max(report.generation, newest.get(report.data, 0))
        elif report.event == "twice":
            found.append(Fault("twice", report))
        elif report.generation < newest.get(report.data, 0):
            found.append(Fault("stale" if report.generation else "empty", report))
    return found


class Reports:
    def __init__(self, path: str) -> None:
        self.path = path
        self.all: list[Report] = []
        self.socket = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.socket.bind(path)
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()

    def read(self) -> None:
        while line := self.socket.recv(4096):
            if found := LINE.search(line.decode().strip()):
                node, seconds, event, data, task, generation = found.groups()
                self.all.append(Report(float(seconds), node, event, data, task, int(generation)))

    def close(self) -> None:
        self.socket.shutdown(socket.SHUT_RDWR)
        self.reader.join()
        self.socket.close()

    def starts(self, service: str) -> list[Report]:
        return [report for report in self.all if report.service == service and report.event == "found"]

    def has_written(self, task: str) -> bool:
        return any(report.task == task and report.event == "wrote" for report in self.all)

    def faults(self) -> list[Fault]:
        return faults_in(list(self.all))
