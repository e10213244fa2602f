"""Runs the module of the same name.

An unlock key that it returns goes into `key_file` on the control host, and into no result.
"""

import os
import sys

from typing import Any, Dict, List

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../playbooks/plugins/lib"))
from clusterctl_bundle.direct import DirectAction
from clusterctl_bundle.payload import Call


def hand_over(path: str, key: str) -> None:
    """The file may be the only copy of the key outside the swarm, so it has to survive a power cut."""
    with open(os.open(path + ".new", os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "w", encoding="ascii") as draft:
        draft.write(key + "\n")
        draft.flush()
        os.fsync(draft.fileno())
    os.rename(path + ".new", path)
    folder = os.open(os.path.dirname(path), os.O_RDONLY)
    try:
        os.fsync(folder)
    finally:
        os.close(folder)


class ActionModule(DirectAction):
    def call_on_node(self, calls: List[Call], variables: Dict[str, Any]) -> List[Dict[str, Any]]:
        arguments = dict(calls[0].arguments)
        path = arguments.pop("key_file", "")
        (result,) = super().call_on_node([calls[0]._replace(arguments=arguments)], variables)
        key = result.pop("key", "")
        try:
            if key:
                hand_over(path, key)
        except OSError as error:
            return [
                {
                    "failed": True,
                    "msg": "the unlock key cannot be written to %s on the controller: %s" % (path, error.strerror),
                }
            ]
        return [result]
