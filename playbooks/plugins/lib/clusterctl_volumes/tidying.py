"""Checks or removes the backups that store.json names, and lists all of them anew. It needs no node."""

import fcntl

from typing import List

from clusterctl_volumes.expiry import key_of
from clusterctl_volumes.fetching import Fetching
from clusterctl_volumes.holdings import Holdings
from clusterctl_volumes.processes import Item
from clusterctl_volumes.store import Store


class Tidying:
    def __init__(self, store: Store) -> None:
        self.store, self.settings = store, store.settings

    def named(self, holdings: Holdings, purpose: str) -> List[Item]:
        keys = set(map(key_of, self.settings[purpose]))
        return [one for one in holdings.backups if key_of(one) in keys]

    def check(self) -> List[Item]:
        """Returns the verdicts. Backups go on meanwhile, but none expires."""
        with self.store.locked(fcntl.LOCK_SH, "the removal of old backups"):
            backups = self.named(Holdings(self.store, self.settings["repositories"]), "check")
            return [
                {
                    **{key: one[key] for key in ("id", "node", "services")},
                    "intact": Fetching(self.store).is_readable(one),
                }
                for one in backups
                if one["whole"]
            ]

    def tidy(self) -> Item:
        """Writes catalog.json, and returns the `notices`."""
        checked = self.check() if self.settings["check"] else []
        with self.store.locked(fcntl.LOCK_EX, "a backup", ".save"):
            holdings = Holdings(self.store, self.settings["repositories"])
            gone = self.named(holdings, "remove")
            if gone:
                with self.store.locked(fcntl.LOCK_EX, "a restore or a check"):
                    holdings.forget(gone)
                    holdings.prune("0")
        holdings.write_catalog(checked=checked)
        return {"changed": bool(gone), "notices": holdings.notices}
