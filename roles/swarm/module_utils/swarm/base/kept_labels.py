"""Keeps the labels of members that a recovery or a restore removes, until their machines join again.

They lie in the labels of the swarm itself, so every manager has them, and so has the next backup.
"""

import json

from typing import Any, Dict, Iterable, Optional

from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.swarm.base.service import owners_labels

PREFIX = "clusterctl.labels-of."
TRIES = 20  # Workers join at the same time.

Labels = Dict[str, str]


def kept_labels(swarm: Dict[str, Any], names: Iterable[str]) -> Labels:
    """`swarm` is the engine's answer to /swarm.

    A machine is known by its name in the inventory, or by its host name.
    """
    notes, found = (swarm.get("Spec") or {}).get("Labels") or {}, {}
    for name in names:
        try:
            found.update({str(key): str(value) for key, value in json.loads(notes.get(PREFIX + name, "{}")).items()})
        except (ValueError, AttributeError):
            continue
    return found


def keep_labels(engine: Any, by_name: Dict[str, Optional[Labels]]) -> None:
    """The note of a machine without labels is removed."""
    by_name = {name: owners_labels(labels) for name, labels in by_name.items()}
    for turn in range(TRIES):
        swarm = engine.get("/swarm")
        before = swarm["Spec"].get("Labels") or {}
        notes = {
            **before,
            **{
                PREFIX + name: json.dumps(labels, sort_keys=True) if labels else None
                for name, labels in by_name.items()
            },
        }
        notes = {key: value for key, value in notes.items() if value is not None}
        if notes == before:
            return
        try:
            engine.post("/swarm/update", dict(swarm["Spec"], Labels=notes), {"version": swarm["Version"]["Index"]})
            return
        except EngineError as error:
            if "out of sequence" not in str(error) or turn == TRIES - 1:
                raise
