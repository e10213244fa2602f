"""The note of how an adopted engine was found. The role tolerates what it lists, so that an update has no reason to
restart the engine.

{"units": {name: {active, enabled}}, "invocation", "program", "kept_keys": [key of daemon.json], "kept_paths": [path]}
"""

import os

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_notes import read_note

FOUND = "/var/lib/clusterctl-node/units/docker.found.json"
SERVICE = "docker.service"


def read_found() -> Dict[str, Any]:
    return dict(read_note(FOUND))


def program_stamp(path: str) -> str:
    """Stands for the program on the disk, which may be newer than the one that runs."""
    found = os.stat(path) if path else None
    return "%d %d" % (found.st_size, found.st_mtime) if found else ""


def as_found(units: List[Dict[str, Any]], found: Dict[str, Any]) -> List[Dict[str, Any]]:
    """Leaves out a socket that the operator did not use, and asks only for the enabling that the operator had."""
    states = found.get("units") or {}
    return [
        unit if states.get(unit["name"], {}).get("enabled", True) else dict(unit, enabled=None)
        for unit in units
        if unit["name"] == SERVICE or states.get(unit["name"], {}).get("active", True)
    ]
