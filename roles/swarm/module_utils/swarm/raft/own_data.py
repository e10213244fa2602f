"""Tells whether a manager has the swarm's data itself.

Its answers prove nothing, because it passes every query on to the leader.
"""

import contextlib
import os
import time

from typing import Any, Dict, Optional

from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.clusterctl_problem import Problem, in_words
from ansible.module_utils.swarm.base.engine_folder import DAMAGE_NOTE, SwarmFolder
from ansible.module_utils.swarm.raft.comparison import Behind, Differs, Listing
from ansible.module_utils.swarm.raft.node_key import UnknownCipher, is_locked, without_lock
from ansible.module_utils.swarm.raft.store import Damaged, Store, files_in, read_store

SETTLING_SECONDS = 5  # A file that the manager is just writing looks damaged, and a new key reaches it with a delay.


def incomplete(problem: Exception) -> Dict[str, Any]:
    return {"message": "its own copy of the swarm's data is unusable: %s" % problem, "cause": "data_incomplete"}


def opened_key(engine: Any, folder: SwarmFolder) -> str:
    key = read_text(folder.key_file)
    return str(without_lock(key, engine.get("/swarm/unlockkey")["UnlockKey"]) if is_locked(key) else key)


def snapshot_fault(folder: SwarmFolder, key: str) -> Dict[str, Any]:
    """Judges only the newest snapshot, which needs no leader. Returns {} unless that is surely unusable."""
    try:
        Store(files_in(folder.path), key).load_snapshot()
    except Damaged as problem:
        return incomplete(problem)
    except (UnknownCipher, OSError):
        pass
    return {}


class OwnData:
    def __init__(self, engine: Any, folder: SwarmFolder) -> None:
        self.engine, self.folder = engine, folder
        self.listing: Optional[Listing] = None  # It is kept, or a manager might never catch up with a busy swarm.

    def look(self) -> Dict[str, Any]:
        try:
            self.listing = self.listing or Listing(self.engine)
            if not os.path.isdir(self.folder.log_folder):
                raise Damaged("%s is missing" % self.folder.log_folder)
            self.listing.compare(read_store(files_in(self.folder.path), opened_key(self.engine, self.folder)))
        except UnknownCipher:
            pass
        except Behind as problem:
            return {"message": str(problem)}
        except (Damaged, Differs) as problem:
            return incomplete(problem)
        except (Problem, EngineError, OSError) as error:
            return {"unread": in_words(error)}
        return {}

    def fault(self, seconds: float) -> Dict[str, Any]:
        """Returns {}, or a `message` and perhaps a `cause`, or why the data is `unread`.

        A manager that is behind gets `seconds` to catch up.
        """
        found = self.look()
        began = time.monotonic()
        while found and time.monotonic() - began < max(SETTLING_SECONDS, seconds if list(found) == ["message"] else 0):
            time.sleep(0.5)
            found = self.look()
        if not found:
            with contextlib.suppress(OSError):
                os.unlink(DAMAGE_NOTE)
        return found
