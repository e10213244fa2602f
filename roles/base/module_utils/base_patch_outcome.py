"""Finds out what an installation has really changed, by a look before and after it."""

import itertools
import shutil

from typing import Any, Dict, List

from ansible.module_utils.base_units import invocations
from ansible.module_utils.base_updates import ask_for_reboot

MOST_BYTES = 48000  # A stage's report has at most 64 KiB.


def has_docker_rules(module: Any) -> bool:
    program = shutil.which("iptables")
    return bool(program and "-j DOCKER" in module.run_command([program, "-w", "5", "-t", "nat", "-S", "PREROUTING"])[1])


class Before:
    def __init__(self, manager: Any) -> None:
        self.manager, self.module = manager, manager.module
        self.versions, self.invocations, self.had_rules = (
            manager.versions(),
            invocations(self.module),
            has_docker_rules(self.module),
        )

    def changes(self) -> List[List[str]]:
        """Returns the name and both versions of each package.

        A new one has no first version, and a removed one no second.
        """
        now = self.manager.versions()
        gone, come = sorted(self.versions - now), sorted(now - self.versions)
        return [
            [name, old, new]
            for name in sorted({name for name, _version in gone + come})
            for old, new in itertools.zip_longest(
                *([version for one, version in side if one == name] for side in (gone, come)), fillvalue=""
            )
        ]

    def report(self) -> Dict[str, Any]:
        """`count` includes the packages for which the list has no room."""
        changes = self.changes()
        sizes = itertools.accumulate(len("".join(change)) + 14 for change in changes)
        restarted = [
            name.rpartition(".")[0]
            for name, now in invocations(self.module).items()
            if now and self.invocations.get(name, now) != now
        ]
        return {
            "v": 1,
            "count": sum(bool(new) for _name, _old, new in changes),
            "restarted": sorted(restarted)[:100],
            "packages": [change for change, size in zip(changes, sizes) if size <= MOST_BYTES],
        }

    def reason_of_lost_rules(self) -> str:
        """Docker makes its rules only when it starts, so the node needs a drain and a restart."""
        if not self.had_rules or has_docker_rules(self.module):
            return ""
        ask_for_reboot(["firewall"])
        return "an update has deleted Docker's firewall rules"
