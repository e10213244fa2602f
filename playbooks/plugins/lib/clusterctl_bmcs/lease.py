"""Reads the lease of the controller that has started the run, so that one that has lost the lead sends no order.

A BMC has no gate. The run's shim reads the same file only five times a second, and after a pause of the whole machine
it may wake too late.
"""

import json
import os
import pathlib
import time

from typing import List, Optional

from .model import Problem


class Lease:
    def __init__(self) -> None:
        """A single controller has no lease file, and a playbook that is run by hand has no run."""
        self.file: Optional[pathlib.Path] = None
        folder = os.environ.get("CLUSTERCTL_RUN_DIR")
        record = pathlib.Path(folder).parent / "run.json" if folder else None
        if record and record.exists():
            name = json.loads(record.read_text(encoding="utf-8")).get("lease_file")
            self.file = pathlib.Path(name) if name else None
        self.epoch = (self.words() or [])[2:]

    def words(self) -> Optional[List[str]]:
        try:
            return self.file.read_text(encoding="utf-8").split() if self.file else None
        except FileNotFoundError:
            return None
        except (OSError, ValueError):
            return []

    def require(self, bmc: str) -> None:
        words = self.words()
        if words is None:
            return
        self.epoch = self.epoch or words[2:]
        boot = pathlib.Path("/proc/sys/kernel/random/boot_id").read_text(encoding="utf-8").strip()
        ours = len(words) == 3 and words[0] == boot and words[2:] == self.epoch and words[1].isdigit()
        if not ours or time.clock_gettime(time.CLOCK_BOOTTIME) * 1000 >= int(words[1]):
            raise Problem(
                "other_controller",
                "this controller no longer leads, so it sends no order to %s" % bmc,
                "ask the leader",
            )
