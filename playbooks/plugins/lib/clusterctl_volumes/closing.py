"""The end of a backup of volumes: old backups expire, and the daemon gets the list of those that stay."""

import fcntl
import pathlib
import time

from clusterctl_volumes.expiry import expired
from clusterctl_volumes.holdings import Holdings
from clusterctl_volumes.processes import Failure, Item
from clusterctl_volumes.store import Store

PRUNE_SECONDS = 20 * 3600


def in_part(outcome: Item) -> Item:
    lacks = " and ".join(outcome["lacks"])
    message = "%s, so the backup has all but %s" % (outcome["problem"]["message"], lacks)
    return {"problem": dict(outcome["problem"], message=message), "lacks": lacks}


class Closing:
    """`state` has what the steps of Saving have done."""

    def __init__(self, store: Store) -> None:
        self.store, self.settings, self.state = store, store.settings, store.read("state")

    def expire(self, holdings: Holdings) -> None:
        """A prune reads the whole index, so the schedule has one a day. Nothing expires on the night of a damage."""
        if self.state["repositories"] != self.settings["repositories"]:
            return
        gone = expired(holdings.backups, self.settings["expire"], self.settings["id"], time.time())
        mark = pathlib.Path(self.settings["lock"] + ".pruned")
        is_due = mark.exists() and abs(time.time() - mark.stat().st_mtime) > PRUNE_SECONDS
        with self.store.locked(fcntl.LOCK_EX) as has_lock:  # A restore that reads has it.
            if not has_lock:
                return
            try:
                holdings.forget(gone)
                if is_due or (gone and self.settings["cause"] == "manual"):
                    holdings.prune()
                if is_due or not mark.exists():
                    mark.touch()
            except Failure as failure:
                holdings.notices.append(
                    {"code": "not_expired", "message": "old backups of volumes stay: %s" % failure, "hint": ""}
                )

    def outcomes(self, choice: Item) -> Item:
        groups = self.state["groups"]
        problems = {
            **{name: group["problem"] for group in groups if "problem" in group for name in group["services"]},
            **choice["problems"],
        }
        saved = {name for group in groups for name in group["services"]}
        return {
            **{name: {"left_out": why} for name, why in choice["left_out"].items()},
            **{name: {"saved": True} for name in saved},
            **{name: {"saved": True, "lacks": what} for name, what in choice["lacks"].items() if name in saved},
            **{name: {"problem": problem} for name, problem in problems.items()},
            **{name: in_part(group) for group in groups if "lacks" in group for name in group["services"]},
        }

    def close(self, choice: Item) -> Item:
        """Writes catalog.json, and returns the `notices`."""
        if self.state["trouble"]:
            raise Failure(self.state["trouble"]["message"], self.state["trouble"]["code"])
        with self.store.locked(fcntl.LOCK_EX, "another backup", ".save"):
            holdings = Holdings(self.store, self.state["repositories"])
            self.expire(holdings)
        holdings.write_catalog(services=self.outcomes(choice))
        return {"notices": choice["notices"] + self.state["notices"] + holdings.notices}
