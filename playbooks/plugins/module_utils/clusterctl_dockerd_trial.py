"""Asks the installed dockerd whether it would start with some settings. A running engine is not disturbed."""

import json
import tempfile

from typing import Any, Dict

from ansible.module_utils import clusterctl_dockerd as dockerd
from ansible.module_utils.clusterctl_machine import read_bytes

NO_FOLDER = "/dev/null/clusterctl"


def rejection(module: Any, settings: Dict[str, Any], path: str) -> str:
    """Returns why dockerd rejects the settings, or "". Engines before 23 have no --validate, but stop at a data folder
    that cannot exist.
    """
    program = module.get_bin_path("dockerd")
    if not program:
        return ""
    trial = {key: value for key, value in settings.items() if key not in ("graph", "userns-remap")}
    with tempfile.NamedTemporaryFile("w", prefix="clusterctl-", suffix=".json") as handle:
        json.dump(dict(trial, **{"data-root": NO_FOLDER}), handle)
        handle.flush()
        code, out, error = module.run_command(["timeout", "20", program, "--config-file", handle.name])
    last: str = (out + error).strip().split("\n")[-1]
    return "" if code != 1 or "/dev/null" in last else last.replace(handle.name, path)


def start_obstacle(module: Any) -> str:
    """Returns why the engine would not start again with its present file, or "". Some engines ignore what follows the
    first JSON value.
    """
    path = dockerd.settings_path(dockerd.unit_flags())
    try:
        settings = json.JSONDecoder().raw_decode(read_bytes(path).decode("utf-8-sig", "replace").strip() or "{}")[0]
        reason = rejection(module, settings, path) if isinstance(settings, dict) and settings else ""
    except ValueError as error:
        reason = str(error)
    return "the engine would not start again, because %s is invalid (%s)" % (path, reason) if reason else ""
