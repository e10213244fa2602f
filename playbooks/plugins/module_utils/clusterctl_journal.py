"""Finds the lines in the journal that say why a unit did not start."""

import json
import re

from typing import Any, List

# Docker and containerd log with logrus, etcd with capnslog or zap.
ROUTINE = re.compile(r'level=(debug|info|warning)\b|"level":"(debug|info|warn)"| [DINW] \| |^-- ')
FATAL = re.compile(
    r"^(failed to start daemon|unable to configure|panic:|fatal error:|Status:"
    r' )|level=(fatal|panic)\b|"level":"(fatal|panic)"| C \| '
)
LOGGED_PANIC = re.compile(r'level=panic\b|"level":"panic"')
MOST_LINES = 4
MOST_CHARACTERS = 1500


def plain(line: str) -> str:
    """Returns the message and the error of a structured line, without its time."""
    try:
        fields = (
            json.loads(line) if line.startswith("{") else dict(re.findall(r'\b(msg|error)="((?:[^"\\]|\\.)*)"', line))
        )
    except ValueError:
        return line
    return ": ".join(str(fields[key]) for key in ("msg", "error") if fields.get(key)) or line


def telling_lines(journal: str) -> List[str]:
    """Returns the last fatal line, or else the last lines that are not routine.

    A restart loop repeats them, so each is returned once.
    """
    lines = [line for line in map(str.strip, journal.splitlines()) if line and not ROUTINE.search(line)]
    fatal = [line for line in lines if FATAL.search(line)]
    if len(fatal) > 1 and fatal[-1].startswith("panic:") and LOGGED_PANIC.search(fatal[-2]):
        fatal.pop()  # Go repeats a logged panic without its error, or as a mere address.
    return [plain(line) for line in fatal[-1:]] or list(dict.fromkeys(map(plain, reversed(lines))))[:MOST_LINES][::-1]


def why_it_failed(module: Any, unit: str, since: float) -> str:
    """Returns what the unit's program logged about its failure, or else what systemd logged about the unit."""
    module.run_command(["journalctl", "--sync"])
    for match in ("_SYSTEMD_UNIT=" + unit, "--unit=" + unit):
        # Together with --since, the option -n selects the first lines in some versions of systemd.
        _code, out, _error = module.run_command(
            ["journalctl", match, "--since", "@%.6f" % since, "--no-pager", "-o", "cat"]
        )
        lines = telling_lines("\n".join(out.splitlines()[-1000:]))
        if lines:
            return " | ".join(line[: MOST_CHARACTERS // len(lines)] for line in lines)
    return ""
