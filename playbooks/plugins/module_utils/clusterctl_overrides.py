"""Finds the settings of a unit that clusterctl has written and that something else on the machine overrides. It names
them and changes nothing.

The values are left out, because they may hold passwords.
"""

import glob
import os
import re

from typing import Any, Dict, List, NamedTuple, Optional, Tuple

from ansible.module_utils.clusterctl_dockerd import UNIT_FOLDERS, split_words
from ansible.module_utils.clusterctl_machine import read_text

# `systemctl set-property` writes to the first two.
FOLDERS = ("/etc/systemd/system.control", "/run/systemd/system.control") + UNIT_FOLDERS
OWN_HEADER = re.compile(r"# Written by clusterctl")
# These keys carry variables of the roles, or decide whose files the service can read. Limits and the like are the
# operator's to tune.
KEYS = ("User", "Slice", "CPUWeight", "MemoryLow", "MemoryMax")

Finding = Dict[str, Any]
Values = Dict[str, Tuple[str, str]]  # Each name has its value, and the file that gives it.


class Line(NamedTuple):
    key: str
    value: str
    path: str
    is_own: bool


def overridden(what: str, source: str) -> Finding:
    """`source` is "" if the files are in order, and only the running process differs."""
    message = (
        "%s is overridden by %s" % (what, source) if source else "%s is not in effect in the running process" % what
    )
    hint = "take it out of %s; then " % source if source else ""
    return {
        "code": "setting_overridden",
        "fault": True,
        "message": message,
        "hint": hint + "clusterctl node reboot puts the cluster's setting into effect",
    }


def unit_files(unit: str) -> List[str]:
    """Returns the unit's file and its drop-ins in the order in which systemd applies them.

    Drop-ins also come from a-.service.d and service.d.
    """
    name, _dot, kind = unit.rpartition(".")
    names = [kind] + [name[: dash.end()] + "." + kind for dash in re.finditer("-", name)] + [unit]
    drop_ins = {
        os.path.basename(path): path
        for one in names
        for folder in reversed(FOLDERS)
        for path in glob.glob("%s/%s.d/*.conf" % (folder, one))
    }
    return [path for path in (folder + "/" + unit for folder in FOLDERS) if os.path.isfile(path)][:1] + [
        drop_ins[one] for one in sorted(drop_ins)
    ]


def lines_of(unit: str) -> List[Line]:
    found = []
    for path in unit_files(unit):
        text = read_text(path)
        is_own = bool(OWN_HEADER.match(text))
        found += [
            Line(key, value.strip(), path, is_own)
            for key, value in re.findall(r"^\s*(\w+)[ \t]*=(.*)$", text.replace("\\\n", " "), re.M)
        ]
    return found


def since_reset(lines: List[Line], key: str) -> List[Line]:
    """An empty value drops the earlier lines of its key."""
    found: List[Line] = []
    for line in lines:
        if line.key == key:
            found = found + [line] if line.value else []
    return found


def environment_of(lines: List[Line]) -> Values:
    """Files win over Environment= wherever they are named, and UnsetEnvironment= wins over both."""
    found: Values = {}
    for line in since_reset(lines, "Environment"):
        found.update(
            (word.partition("=")[0], (word.partition("=")[2].replace("%%", "%"), line.path))
            for word in split_words(line.value)
        )
    for path in [
        path for line in since_reset(lines, "EnvironmentFile") for path in sorted(glob.glob(line.value.lstrip("-")))
    ]:
        found.update(
            (name, (text.strip().strip("\"'"), path))
            for name, text in re.findall(r"^\s*(\w+)[ \t]*=(.*)$", read_text(path), re.M)
        )
    for line in since_reset(lines, "UnsetEnvironment"):
        found.update((name, ("", line.path)) for name in line.value.split() if name in found)
    return found


class Unit:
    """A unit as its files have it, and as it runs."""

    def __init__(self, name: str, pid: str) -> None:
        self.name, self.lines = name, lines_of(name)
        self.own = [line for line in self.lines if line.is_own]
        self.environment = environment_of(self.lines)
        self.words = read_text("/proc/%s/cmdline" % pid).split("\0")[:-1]
        running = read_text("/proc/%s/environ" % pid).split("\0")[:-1]
        self.running: Optional[Values] = {
            entry.partition("=")[0]: (entry.partition("=")[2], "") for entry in running
        } or None

    def last_other(self, key: str) -> str:
        return next((line.path for line in reversed(self.lines) if line.key == key and not line.is_own), "")

    def key_findings(self) -> List[Finding]:
        wanted, last = {line.key: line.value for line in self.own}, {line.key: line for line in self.lines}
        return [
            overridden("%s of %s" % (key, self.name), last[key].path)
            for key in KEYS
            if key in wanted and last[key].value != wanted[key]
        ]

    def command_findings(self) -> List[Finding]:
        """A wrapper or a further option is no fault, as long as the program still gets our file."""
        own, last = since_reset(self.own, "ExecStart"), since_reset(self.lines, "ExecStart")
        if not own or not last:
            return []
        paths = re.findall(r"/etc/[^\s\"']+", own[-1].value)
        for text, source in ((last[-1].value, last[-1].path), (" ".join(self.words), "")):
            missing = [path for path in paths if path not in re.findall(r"/etc/[^\s\"']+", text)]
            if text and missing:
                return [overridden("the file %s of %s" % (missing[0], self.name), source)]
        return []

    def variable_findings(self, pattern: str) -> List[Finding]:
        """`pattern` matches the variables that the program prefers to its file."""
        given = dict(self.running or {}, **self.environment)
        return [
            overridden("the setting that %s replaces in %s" % (name, self.name), source)
            for name, (value, source) in sorted(given.items())
            if pattern and value and re.fullmatch(pattern, name)
        ]

    def findings(self, variables: str = "") -> List[Finding]:
        return self.key_findings() + self.command_findings() + self.variable_findings(variables)


def running_unit(module: Any, name: str) -> Unit:
    return Unit(
        name, module.run_command(["systemctl", "show", "--property=MainPID", "--", name])[1].strip().partition("=")[2]
    )
