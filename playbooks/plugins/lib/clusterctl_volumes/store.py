"""The folder in which the daemon describes the destination, and in which the tasks of a run keep what they have done.
"""

import contextlib
import fcntl
import json
import pathlib
import time

from typing import Iterator

from clusterctl_volumes.processes import Item, Say
from clusterctl_volumes.repository import Repository


class Store:
    def __init__(self, folder: str, say: Say) -> None:
        self.folder, self.say = pathlib.Path(folder), say
        self.settings = self.read("store")

    def read(self, name: str) -> Item:
        return dict(json.loads((self.folder / (name + ".json")).read_text(encoding="utf-8")))

    def write(self, name: str, value: Item) -> None:
        (self.folder / (name + ".json")).write_text(json.dumps(value), encoding="utf-8")

    def repository(self, name: str) -> Repository:
        return Repository(self.settings, self.folder, name, self.say)

    @contextlib.contextmanager
    def locked(self, kind: int, waits_for: str = "", ending: str = "") -> Iterator[bool]:
        """Without `waits_for`, it yields False if another job has the lock."""
        with open(self.settings["lock"] + ending, "ab") as lock:
            while True:
                try:
                    fcntl.flock(lock, kind | fcntl.LOCK_NB)
                    has_lock = True
                except BlockingIOError:
                    has_lock = False
                if has_lock or not waits_for:
                    break
                self.say("waiting for " + waits_for)
                time.sleep(0.5)
            yield has_lock
