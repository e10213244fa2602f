"""Reads the engine's folder `swarm`, which tells about a node even while its engine hangs, is stopped or is locked."""

import glob
import json
import os

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.clusterctl_network import host_of
from ansible.module_utils.clusterctl_notes import read_note

# A backup notes here that the files are unusable. Quick looks report that until a verify finds them sound.
DAMAGE_NOTE = "/run/clusterctl-swarm-damage.json"


class SwarmFolder:
    def __init__(self, engine_root: str) -> None:
        self.path = os.path.join(engine_root, "swarm")
        self.key_file = os.path.join(self.path, "certificates", "swarm-node.key")
        self.log_folder = os.path.join(self.path, "raft", "wal-v3-encrypted")
        # An engine that finds no such file at its start stays out of the swarm, and leaves the rest of the folder
        # alone.
        self.start_file = os.path.join(self.path, "docker-state.json")
        self.hidden_start_file = self.start_file + ".clusterctl"

    def newest_segment(self) -> str:
        return max(glob.glob(os.path.join(glob.escape(self.log_folder), "*.wal")))

    def newest_snapshot(self) -> str:
        return max(glob.glob(os.path.join(glob.escape(self.path), "raft", "snap-v3-encrypted", "*.snap")), default="")

    def snapshot_bytes(self) -> int:
        try:
            return os.path.getsize(self.newest_snapshot())
        except OSError:
            return 0

    def start_settings(self) -> Dict[str, Any]:
        return dict(read_note(self.start_file) or read_note(self.hidden_start_file))

    def hide_start_file(self) -> None:
        if os.path.exists(self.start_file):
            os.rename(self.start_file, self.hidden_start_file)

    def show_start_file(self) -> None:
        if os.path.exists(self.hidden_start_file):
            os.rename(self.hidden_start_file, self.start_file)

    def managers(self) -> List[Dict[str, str]]:
        """Returns the managers of which this node has last heard."""
        try:
            return [
                {"id": one.get("node_id", ""), "addr": host_of(one["addr"])}
                for one in json.loads(read_text(os.path.join(self.path, "state.json")))
            ]
        except (ValueError, KeyError, TypeError, AttributeError):
            return []

    def write_key(self, pem: str) -> None:
        with open(
            os.open(self.key_file + ".new", os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "w", encoding="ascii"
        ) as file:
            file.write(pem)
            file.flush()
            os.fsync(file.fileno())
        os.rename(self.key_file + ".new", self.key_file)
