"""The kinds of rows in the table of remedies, and the operator who follows them through `clusterctl status`.

A step is a command of clusterctl, a command `On` nodes, a dict of orders for the stand-ins, a `Follow`, or a function
that gets the Operator.
"""

import contextlib
import fnmatch
import os
import re
import subprocess
import time
from typing import NamedTuple

THREE_MANAGERS, ONE_MANAGER, STAND_IN = "three managers", "one manager", "stand-in"
PATIENCE = 120  # seconds
# This stands for a person who answers each question with yes.
PROGRAM = '#!/bin/sh\nif "{0}" "$@" --help | grep -q -e --yes; then exec "{0}" "$@" --yes; fi\nexec "{0}" "$@"\n'


class Row(NamedTuple):
    """The test causes the fault, reads the cause from `status`, runs the printed command, and sees the row go."""

    check: str
    cause: str
    where: str
    fault: list
    says: str  # `status` has these words in the check's row.
    offers: str  # This is the row's line with the command. A * stands for any text.
    by_hand: tuple = ()  # The operator does this before the command, which is then not called a cure.
    tidy: tuple = ()  # These steps take back what the remedy leaves of the fault.


class Elsewhere(NamedTuple):
    """Another test causes the fault and sees its row go."""

    check: str
    cause: str
    test: str  # file::name, below tests/


class Untested(NamedTuple):
    check: str
    cause: str
    reason: str


class On(NamedTuple):
    nodes: str  # separated by spaces
    command: str


class Follow(NamedTuple):
    """Runs the command of a row that only leads to the next one, so it may fail."""

    check: str
    says: str
    offers: str


def name_of(row):
    return re.sub(r"\W+", "_", f"{row.check} {row.cause}")


class Operator:
    """`daemon` is the Product of a lab, or else a Daemon with the stand-ins."""

    def __init__(self, program, daemon, lab=None):
        self.daemon, self.lab, self.stand_ins = daemon, lab, contextlib.ExitStack()
        self.bmc = None
        folder = daemon.directory / "operator"
        folder.mkdir(exist_ok=True)
        (folder / "clusterctl").write_text(PROGRAM.format(program))
        (folder / "clusterctl").chmod(0o755)
        self.env = dict(
            os.environ, PATH=f"{folder}:{os.environ['PATH']}", CLUSTERCTL_SERVER=f"unix:{daemon.socket}", NO_COLOR="1"
        )

    def run(self, command, check=True):
        done = subprocess.run(
            ["sh", "-c", command], env=self.env, text=True, stdin=subprocess.DEVNULL, capture_output=True, timeout=1200
        )
        assert (
            not check or done.returncode == 0
        ), f"{command}\n{done.stdout[-3000:]}{done.stderr[-3000:]}\n{self.run('clusterctl health', False)}"
        return done.stdout

    def rows(self):
        """Returns (check, text) of each row of `status`, with its wrapped lines joined."""
        shown = re.sub(r"( \\)?\n    ", " ", self.run("clusterctl status"))
        return [(found[1], found[0]) for found in re.finditer(r"(?m)^([A-Z][A-Za-z_]+)  \S.*\n(?:  .*\n)+", shown)]

    def until(self, condition, what):
        end = time.monotonic() + PATIENCE
        while not (value := condition()):
            assert time.monotonic() < end, f"waited for {what}:\n{self.run('clusterctl health', False)}"
            time.sleep(1 if self.lab else 0.1)
        return value

    def read(self, check, says, offers):
        """Waits for such a row, and returns its text and its command."""

        def find():
            lines = [
                (text, line.strip())
                for code, text in self.rows()
                if code == check and says in text
                for line in text.splitlines()
            ]
            return next(
                (
                    (text, line.partition(": ")[2])
                    for text, line in lines
                    if fnmatch.fnmatchcase(line, offers.replace("[", "[[]"))
                ),
                None,
            )

        text, command = self.until(find, f"{check} with '{says}' and '{offers}'")
        print(text)
        return text, command

    def take(self, steps):
        for step in steps:
            if isinstance(step, On):
                for node in step.nodes.split():
                    self.lab.sh(node, step.command)
            elif isinstance(step, Follow):
                self.run(self.read(*step)[1], check=False)
            elif isinstance(step, dict):
                self.daemon.double.orders(**step)
            elif isinstance(step, str):
                self.run("clusterctl " + step, check=False)
            else:
                step(self)

    def prove(self, row):
        with self.stand_ins:
            self.take(row.fault)
            shown, command = self.read(row.check, row.says, row.offers)
            assert row.offers.startswith("fix: ") or re.search(
                r"(?m)^  (first|hint): ", shown
            ), "it says what the operator has to do"
            self.take(row.by_hand)
            self.run(command)
            self.until(
                lambda: not [text for code, text in self.rows() if code == row.check and row.says in text],
                "the row to go",
            )
            self.take(row.tidy)
