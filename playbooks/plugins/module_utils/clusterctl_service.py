"""A service whose unit touches /run/NAME/started when it starts. It is outdated as soon as one of its files is newer
than that.

A handler would be lost if a run broke off between writing a file and restarting. This way the next run still finds the
restart due.
"""

import contextlib
import os
import stat
import tempfile
import time

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_files import Files
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_units import Units

Item = Dict[str, Any]

USUAL = {"owner": "root", "group": "root", "in_place": False, "restart": False}
RUNNING = ("active", "reloading", "activating", "deactivating")
# Settings hold passwords, so no content is logged.
FILES_ARGUMENT = {
    "type": "list",
    "elements": "dict",
    "default": [],
    "options": {
        "path": {"type": "path", "required": True},
        "content": {"type": "str", "required": True, "no_log": True},
        "mode": {"type": "str", "default": "0644"},
        "group": {"type": "str", "default": "root"},
        "validate": {"type": "list", "elements": "str"},
    },
}


def stamp_of(unit: str) -> str:
    return "/run/%s/started" % unit.rpartition(".")[0]


def newer_than(stamp: str, paths: List[str]) -> List[str]:
    """Returns the plain files at or below these paths that have changed since the stamp was touched.

    Without a stamp there are none.
    """
    below = [
        os.path.join(folder, name) for path in paths for folder, _folders, names in os.walk(path) for name in names
    ]
    found = []
    for path in paths + below:
        with contextlib.suppress(OSError):
            info = os.lstat(path)
            if stat.S_ISREG(info.st_mode) and info.st_ctime_ns > os.stat(stamp).st_mtime_ns:
                found.append(path)
    return found


class Service:
    """Changes files and units, or in check mode only notes what it would change."""

    def __init__(self, module: Any) -> None:
        self.module = module
        self.files = Files(module, lambda: None)
        self.changes: List[str] = self.files.changes
        self.touched: List[str] = []

    def units(self, *names: str) -> Units:
        units = Units(self.module, list(names), 0)
        units.changes = self.changes
        return units

    def turn_off(self, unit: str) -> None:
        if unit:
            self.units(unit).stop({"name": unit, "state": "stopped", "enabled": False})

    def make_folder(self, item: Item) -> None:
        self.files.directory(dict(USUAL, **item))

    def write(self, item: Item) -> None:
        if item.get("validate") and not self.module.check_mode and Files.read(item["path"]) != item["content"].encode():
            self._validate(item)
        count = len(self.changes)
        self.files.file(dict(USUAL, **item))
        self.touched += [item["path"]] if len(self.changes) > count else []

    def _validate(self, item: Item) -> None:
        with tempfile.NamedTemporaryFile(prefix="clusterctl-") as draft:
            draft.write(item["content"].encode())
            draft.flush()
            code, out, error = self.module.run_command(item["validate"] + [draft.name])
        if code != 0:
            raise Problem(
                "%s refuses the new %s: %s"
                % (item["validate"][0], item["path"], " ".join((error or out).split()) or "exit code %d" % code)
            )

    def outdated_files(self, unit: str, watched: List[str]) -> List[str]:
        """Returns those of the unit's file and of the files in `watched` that the running service has not seen."""
        paths = watched + ["/etc/systemd/system/" + unit]
        touched = [path for path in self.touched if path in paths or os.path.dirname(path) in paths]
        return touched + newer_than(stamp_of(unit), paths)

    def reload_systemd(self) -> None:
        if not self.module.check_mode:
            self.units().must("daemon-reload")

    def enable(self, unit: str, state: Dict[str, str]) -> None:
        if state.get("UnitFileState") != "enabled":
            self.changes.append("enabled " + unit)
            if not self.module.check_mode:
                self.units().must("enable", "--quiet", "--", unit)

    def order(self, verb: str, unit: str) -> None:
        """`verb` is start, restart or reload."""
        self.changes.append("%sed %s" % (verb, unit))
        if self.module.check_mode:
            return
        units, began = self.units(), time.time()
        code, _out, error = units.systemctl(verb, "--", unit)
        if code != 0:
            raise Problem(
                "%s did not %s: %s"
                % (unit, "reload" if verb == "reload" else "start", units.reason(unit, began) or error.strip())
            )

    def run(self, unit: str, outdated: bool, verb: str = "restart") -> None:
        """Enables and starts the unit. If it runs and is outdated, it gets the order `verb`."""
        state = self.units(unit).show(unit)
        running = state.get("ActiveState") in RUNNING
        if outdated or not running or self.files.reload:
            self.reload_systemd()
        self.enable(unit, state)
        if outdated or not running:
            self.order(verb if running else "start", unit)
