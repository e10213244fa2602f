"""Everything that a service has on a node, brought into place in one go: directories, files, blocks of text and units.
"""

import hashlib
import json
import os

from typing import Any, Dict, List, Set

from ansible.module_utils.clusterctl_files import Files
from ansible.module_utils.clusterctl_systemd import Record
from ansible.module_utils.clusterctl_units import Units
from ansible.module_utils.common.text.converters import to_bytes, to_native

OWNER = {"owner": {"type": "str", "default": "root"}, "group": {"type": "str", "default": "root"}}
PATH = {"type": "path", "required": True}


def list_of(**options: Any) -> Dict[str, Any]:
    return {"type": "list", "elements": "dict", "default": [], "options": options}


# The arguments of the module clusterctl_unit.
PART_ARGUMENTS = {
    "directories": list_of(path=PATH, mode={"type": "str", "default": "0755"}, **OWNER),
    "files": list_of(
        path=PATH,
        content={"type": "str", "required": True},
        mode={"type": "str", "default": "0644"},
        accepts={"type": "str"},
        in_place={"type": "bool", "default": False},
        restart={"type": "bool", "default": True},
        spares={"type": "list", "elements": "str"},
        **OWNER
    ),
    "blocks": list_of(
        path=PATH,
        name={"type": "str", "required": True},
        content={"type": "str", "default": ""},
        enough={"type": "list", "elements": "str"},
    ),
    "absent": {"type": "list", "elements": "path", "default": []},
    "units": list_of(
        name={"type": "str", "required": True},
        state={"type": "str", "choices": ["started", "stopped"]},
        enabled={"type": "bool"},
        restart={"type": "bool", "default": True},
        program={"type": "bool", "default": False},
    ),
    "inputs": {"type": "dict", "default": {}},
    "settle": {"type": "float", "default": 1.0},
    "reload": {"type": "bool", "default": True},
}


def digest_of(files: List[Dict[str, Any]], blocks: List[Dict[str, Any]], inputs: Dict[str, Any]) -> str:
    """Stands for all that a restart depends on."""
    parts = [[f["path"], f["content"], f["mode"], f["owner"], f["group"]] for f in files if f["restart"]]
    text = json.dumps([sorted(parts), inputs], sort_keys=True)
    return hashlib.sha256(to_bytes(text)).hexdigest()


def as_needed_by(unit: str, files: List[Dict[str, Any]]) -> List[Dict[str, Any]]:
    """Returns the files, with the present text of those that spare this unit."""
    return [
        dict(f, content=to_native(Files.read(f["path"]) or f["content"])) if unit in (f.get("spares") or []) else f
        for f in files
    ]


def last_change(files: List[Dict[str, Any]]) -> float:
    return max([os.stat(f["path"]).st_mtime for f in files if f["restart"] and os.path.exists(f["path"])] or [0])


class Parts:
    """What a service shall have, in the form of the arguments of clusterctl_unit, and how it comes about.

    `check` only notes what would be done.
    """

    def __init__(self, module: Any, wanted: Dict[str, Any], check: bool = False) -> None:
        self.wanted = wanted
        self.units = Units(module, [unit["name"] for unit in wanted["units"]], wanted["settle"])
        self.files = Files(module, self.forget)
        self.units.check = self.files.check = self.check = check or module.check_mode

    @property
    def changes(self) -> List[str]:
        return list(self.files.changes + self.units.changes)

    def forget(self) -> None:
        """Forgotten first: if this run dies before the restart, the next one knows that it is due."""
        for unit in self.wanted["units"]:
            if unit["state"] != "stopped" and unit["restart"]:
                self.units.forget(unit["name"])

    def enable_and_reload(self, started: List[Dict[str, Any]]) -> None:
        """Reloads systemd at most once for all new files and all newly enabled units."""
        self.units.read_states()
        states = [self.units.show(unit["name"]) for unit in started]
        disabled = [
            unit["name"]
            for unit, state in zip(started, states)
            if unit["enabled"] and state.get("UnitFileState") == "disabled"
        ]
        if disabled:
            self.units.enable_before_reload(disabled)
        changed = self.files.reload or bool(disabled)
        stale = any(
            state.get("NeedDaemonReload") == "yes" or (changed and state.get("LoadState") == "not-found")
            for state in states
        )
        if stale or (changed and self.wanted.get("reload", True)):
            self.units.must("daemon-reload")

    def units_to_spare(self, wanted: Dict[str, Any]) -> Set[str]:
        """Returns the units that were started as they are wanted, but for the text of files that spare them."""
        found = set()
        for name in self.units.names:
            needed = as_needed_by(name, wanted["files"])
            if needed != wanted["files"]:
                if not Record(name).outdated(
                    self.units.show(name), digest_of(needed, wanted["blocks"], wanted["inputs"]), last_change(needed)
                ):
                    found.add(name)
        return found

    def converge(self) -> None:
        files, units = self.files, self.units
        wanted = dict(self.wanted, files=[files.as_it_stands(item) for item in self.wanted["files"]])
        digest = digest_of(wanted["files"], wanted["blocks"], wanted["inputs"])
        for unit in wanted["units"]:
            if unit["state"] == "stopped" or unit["enabled"] is False:
                units.stop(unit)
        for path in wanted["absent"]:
            files.absent(path)
        for item in wanted["directories"]:
            files.directory(item)
        to_spare = self.units_to_spare(wanted)
        for item in wanted["files"]:
            spared = to_spare.intersection(item.get("spares") or []) - units.forgotten
            files.file(item)
            units.spare(spared)
        for item in wanted["blocks"]:
            files.block(item)
        started = [unit for unit in wanted["units"] if unit["state"] != "stopped"]
        if not self.check:
            self.enable_and_reload(started)
            for unit in started:  # A socket does not start while its service is masked.
                units.unmask(unit["name"])
        for unit in wanted["units"]:
            if unit["state"] == "stopped" and files.reload and not self.check:
                units.systemctl("reset-failed", "--", unit["name"])
        newest = last_change(wanted["files"])
        for unit in started:
            units.start(unit, digest, newest)
        units.settle_all()
