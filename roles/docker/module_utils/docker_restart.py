"""Carries the operator's containers over a restart of the engine, which stops those that have no restart policy."""

import contextlib
import os

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_before import FOLDER, is_spared_container, spared
from ansible.module_utils.clusterctl_engine import Engine, EngineError
from ansible.module_utils.clusterctl_notes import read_note, write_note

NOTE = FOLDER + "/units/containers.json"


def running_of_operator() -> List[Dict[str, Any]]:
    """The swarm starts its tasks again by itself."""
    kept = spared("containers")
    try:
        listed = Engine().get("/containers/json") if kept else []
    except EngineError:
        return []
    return [item for item in listed if is_spared_container(item, kept) and "com.docker.swarm.task.id" not in (item.get("Labels") or {})]


def deleted_by_restart() -> List[str]:
    """Returns the names of the operator's containers that were started with --rm."""
    names = []
    for item in running_of_operator():
        with contextlib.suppress(EngineError):
            if Engine().get("/containers/%s/json" % item["Id"])["HostConfig"].get("AutoRemove"):
                names.append(item["Names"][0].lstrip("/"))
    return sorted(names)


class Containers:
    """Notes the running containers before a possible restart. If the run dies after the restart, the next one starts them."""

    def __init__(self, runs: bool = True) -> None:
        self.left_over: List[str] = read_note(NOTE).get("ids", [])
        self.ids = sorted({*self.left_over, *(item["Id"] for item in (running_of_operator() if runs else []))})
        if self.ids != self.left_over:
            with contextlib.suppress(OSError):  # A full disk must not stop a repair.
                write_note(NOTE, {"ids": self.ids})

    def finish(self, restarted: bool) -> None:
        for container in self.ids if restarted else self.left_over:
            with contextlib.suppress(EngineError):
                Engine(timeout=60).post("/containers/%s/start" % container)
        with contextlib.suppress(FileNotFoundError):
            os.unlink(NOTE)
