"""Shows how far the running tasks are.

A terminal gets one line that is redrawn, and a log gets a line every half minute.
"""

import pathlib
import re
import shutil
import sys
import time

# The last line of a log that matches one of these says what the task is doing.
SIGNS = [
    (r"\[(\d+/\d+)\] ", r"compiling \1"),  # ninja
    (r" *(\d+/\d+) Test +#", r"testing \1"),  # ctest
    (r".*\[ *(\d+%)\]", r"testing \1"),  # pytest
    (r"--- ([\w -]{1,40})$", r"\1"),  # our scripts
    (r"lab: building ", "building an image"),
]


class Log:
    """Follows the output of one task."""

    def __init__(self, path: pathlib.Path) -> None:
        self.path, self.offset, self.state = path, 0, "starting"

    def read(self, ended: bool = False) -> list[str]:
        """Returns the lines that are new since the last call."""
        with self.path.open("rb") as file:
            file.seek(self.offset)
            data = file.read()
        if not ended:
            data = data[: data.rfind(b"\n") + 1]
        self.offset += len(data)
        lines = data.decode(errors="replace").splitlines()
        self.state = next(
            (
                found.expand(state)
                for line in reversed(lines)
                for sign, state in SIGNS
                if (found := re.match(sign, line))
            ),
            self.state,
        )
        return lines


class Display:
    """Only the main thread may use it."""

    def __init__(self) -> None:
        self.began = self.last_status = time.monotonic()
        self.erase = ""

    def minutes(self) -> float:
        return (time.monotonic() - self.began) / 60

    def write(self, *lines: str) -> None:
        if lines:
            print(self.erase + "\n".join(lines), flush=True)
            self.erase = ""

    def say(self, text: str) -> None:
        self.write("scripts/test: " + text)

    def status(self, done: int, total: int, states: dict[str, str]) -> None:
        text = f"{self.minutes():.1f} min, {done} of {total} done" + "".join(
            f"; {name}: {state}" for name, state in states.items()
        )
        if sys.stdout.isatty():
            print(self.erase + text[: shutil.get_terminal_size().columns - 1], end="", flush=True)
            self.erase = "\r\033[K"
        elif time.monotonic() - self.last_status >= 30:
            self.last_status = time.monotonic()
            self.say(text)
