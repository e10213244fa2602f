"""Compares the settings that the engine runs with to those in its file.

A flag or another --config-file can keep them apart.
"""

import json
import os
import re

from typing import Any, Dict, List

# The field of the engine's /info that shows each setting.
FIELDS = {
    "log-driver": "LoggingDriver",
    "storage-driver": "Driver",
    "default-runtime": "DefaultRuntime",
    "live-restore": "LiveRestoreEnabled",
    "debug": "Debug",
    "experimental": "ExperimentalBuild",
}
# These settings show among its SecurityOptions, each from a major version on.
SECURITY_OPTIONS = {"userns-remap": ("name=userns", 0), "no-new-privileges": ("name=no-new-privileges", 24)}


def data_root_in_effect(info: Dict[str, Any]) -> str:
    """With user namespaces the engine reports a subfolder that is named after the ids of root."""
    root = str(info.get("DockerRootDir", ""))
    return os.path.realpath(
        re.sub(r"/\d+\.\d+$", "", root) if "name=userns" in (info.get("SecurityOptions") or []) else root
    )


def settings_findings(info: Dict[str, Any], settings: Dict[str, Any], data_root: str) -> List[Dict[str, Any]]:
    if data_root_in_effect(info) != os.path.realpath(data_root):
        return [
            {
                "code": "data_root_differs",
                "broken": True,
                "message": "the engine keeps its data in %s" % info.get("DockerRootDir"),
            }
        ]
    wrong = [
        "%s is %s instead of %s" % (key, json.dumps(info[field]), json.dumps(settings[key]))
        for key, field in FIELDS.items()
        if field in info and settings.get(key) not in (None, "", info[field])
    ]
    major = re.match(r"\d+", info.get("ServerVersion", ""))
    wrong += [
        "%s is off" % key
        for key, (option, since) in SECURITY_OPTIONS.items()
        if settings.get(key)
        and option not in (info.get("SecurityOptions") or [])
        and (not major or int(major.group()) >= since)
    ]
    return (
        [
            {
                "code": "engine_settings",
                "fault": True,
                "message": "the engine does not run with the settings of daemon.json: " + ", ".join(wrong),
                "hint": "`systemctl cat docker.service` shows its flags; take out --config-file, then restart it",
            }
        ]
        if wrong
        else []
    )
