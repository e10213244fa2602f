"""Lets quick looks decode each new snapshot of a manager once, in a thread that may outlast the look."""

import threading
import time

from typing import Any, Dict

from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.look_node import Node, stamp_of
from ansible.module_utils.swarm.base.engine_folder import SwarmFolder
from ansible.module_utils.swarm.raft.own_data import SETTLING_SECONDS, opened_key, snapshot_fault


class SnapshotReader(threading.Thread):
    def __init__(self, folder: SwarmFolder, key: str) -> None:
        super().__init__(daemon=True)
        self.folder, self.key = folder, key
        self.fault: Dict[str, Any] = {}
        self.start()

    def run(self) -> None:
        self.fault = snapshot_fault(self.folder, self.key)


def watched_fault(node: Node, engine: Any, folder: SwarmFolder) -> Dict[str, Any]:
    """The last verdict stands until there is one about the present files."""
    stamps = stamp_of([folder.newest_snapshot(), folder.key_file])
    if all(abs(time.time() - stamp[2] / 1e9) >= SETTLING_SECONDS for stamp in stamps):
        try:
            reader = node.remembered("snapshot", stamps, lambda: SnapshotReader(folder, opened_key(engine, folder)))
            reader.join(node.left(6) / 2)
            if not reader.is_alive() and stamps == stamp_of([folder.newest_snapshot(), folder.key_file]):
                node.memory["snapshot fault"] = reader.fault
        except (Problem, EngineError):
            pass  # Verify says why the key does not open.
    return dict(node.memory.get("snapshot fault", {}))
