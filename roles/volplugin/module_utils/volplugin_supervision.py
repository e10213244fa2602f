"""Tells on a manager whether exactly one volsupervisor runs in the cluster."""

import os
import re

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_machine import processes, read_text
from ansible.module_utils.clusterctl_problem import Problem, still_wrong
from ansible.module_utils.volplugin_layout import HELPERS, SUPERVISOR, SYSTEMD
from ansible.module_utils.volplugin_supervisor import (
    LEASE,
    LOCK,
    REST,
    TICK,
    TTL,
    Record,
    Store,
    StoreError,
    field,
    foreign_owner,
)


def supervisors_here() -> int:
    return sum(os.path.basename(words[0]) == "volsupervisor" for _pid, words in processes())


class Supervision:
    """The store says which manager supervises, and each manager counts its own processes."""

    def __init__(self, settings: Dict[str, Any]) -> None:
        self.settings = settings
        self.unit = read_text(SYSTEMD + SUPERVISOR)
        # Earlier releases started volsupervisor on every manager.
        self.without_lease = bool(self.unit) and HELPERS[SUPERVISOR] not in self.unit
        port = re.search(r"--etcd http://127\.0\.0\.1:(\d+)", self.unit)
        self.store = Store("127.0.0.1", int(port.group(1)) if port else settings["etcd_port"])

    def read(self, key: str) -> Record:
        try:
            return self.store.get(key)
        except StoreError as error:
            raise Problem("the store does not say where volsupervisor runs: %s" % error) from None

    def holder(self) -> str:
        lease = self.read(LEASE)
        return str(field(lease, "name")) if field(lease, "running") else foreign_owner(self.read(LOCK))

    def elsewhere(self) -> str:
        """Returns the other manager that supervises, or ""."""
        try:
            holder = self.holder()
        except Problem:
            return ""
        return "" if holder == self.settings["name"] else holder

    def missing(self) -> str:
        """Returns why no supervisor can be seen, or "". A lease counts only once it has been renewed, because its
        holder may be dead.
        """
        if not self.unit or (self.without_lease and supervisors_here()):
            return ""
        versions = set()

        def unrenewed() -> str:
            lease = self.read(LEASE)
            versions.add(lease.get("modifiedIndex"))
            return "not renewed" if lease and len(versions) == 1 else ""

        def nobody() -> str:
            holder = self.holder()
            runs = supervisors_here() if holder == self.settings["name"] else holder
            return (
                ""
                if runs
                else "no manager runs volsupervisor, so no snapshots are taken: read journalctl -u %s" % SUPERVISOR
            )

        still_wrong(unrenewed, TTL + TICK, 0.25)
        return str(still_wrong(nobody, self.settings["verify_wait"] + REST))

    def warnings(self) -> List[Dict[str, Any]]:
        here, elsewhere = supervisors_here(), self.elsewhere()
        if self.without_lease and len(self.settings["managers"]) > 1:
            return [
                {
                    "code": "volplugin_supervisors",
                    "hint": "clusterctl node update of all managers leaves exactly one",
                    "message": (
                        "this manager starts volsupervisor even if another one runs, which takes snapshots twice"
                    ),
                }
            ]
        if here + bool(elsewhere) <= 1:
            return []
        return [
            {
                "code": "volplugin_supervisors",
                "fault": True,
                "hint": "stop each volsupervisor here that %s has not started" % SUPERVISOR,
                "message": "more than one volsupervisor runs: %d here%s"
                % (here, " and one on " + elsewhere if elsewhere else ""),
            }
        ]
