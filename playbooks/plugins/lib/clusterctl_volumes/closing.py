"""The end of a backup of volumes: old backups expire, and the daemon gets the list of those that stay."""

import fcntl
import time

from typing import Dict, List

from clusterctl_volumes import catalog
from clusterctl_volumes.processes import Failure, Item
from clusterctl_volumes.repository import Repository
from clusterctl_volumes.store import Store

MOST_LISTED = 2000


class Closing:
    """`state` has what the steps of Saving have done."""

    def __init__(self, store: Store) -> None:
        self.store, self.settings, self.state = store, store.settings, store.read("state")

    def prune(self, repository: Repository, backups: List[Item]) -> bool:
        """Returns False while a restore reads. Nothing is repacked in a repository that is damaged or full."""
        with self.store.locked(fcntl.LOCK_EX) as has_lock:
            snapshots = [one for backup in backups for one in backup["snapshots"]] if has_lock else []
            for start in range(0, len(snapshots), 500):
                repository.change("removing old backups", "forget", *snapshots[start : start + 500])
            repacks = backups and repository.name == self.state["repositories"][-1]
            if has_lock:
                repository.change(
                    "freeing room at the destination",
                    "prune",
                    *(["--max-unused", "10%"] if repacks else ["--max-repack-size", "0"])
                )
            return has_lock

    def expire(self, repositories: Dict[str, Repository], backups: List[Item]) -> List[Item]:
        """Returns the backups that stay. The new ones do so even if the clock was set back."""
        gone = [
            one
            for one in catalog.expired(backups, self.settings["keep"], self.state["repositories"][-1], time.time())
            if not (one["read_back"] and one["id"] == self.settings["id"])
        ]
        for name, repository in repositories.items():
            own = [one for one in gone if one["repository"] == name]
            try:
                if own and self.prune(repository, own):
                    backups = [one for one in backups if one not in own]
            except Failure as failure:
                self.state["notices"].append(
                    {"code": "not_expired", "message": "old backups of volumes stay: %s" % failure, "hint": ""}
                )
                backups = [one for one in backups if one not in own]  # Some may be gone.
        return backups

    def read_catalog(self, repositories: Dict[str, Repository]) -> List[Item]:
        """A former repository that cannot be read must not fail the backups in the present one."""
        backups = []
        for name, repository in repositories.items():
            read_back = [
                one for group in self.state["groups"] if group.get("repository") == name for one in group["snapshots"]
            ]
            try:
                if read_back:
                    repository.change("marking the backups", "tag", "--add", catalog.READ_BACK, *read_back)
                backups += catalog.backups_in(repository.snapshots(), name)
            except Failure as failure:
                if read_back or name == self.state["repositories"][-1]:
                    raise
                self.state["notices"].append(
                    {
                        "code": "not_expired",
                        "message": str(failure),
                        "hint": "delete it if you no longer need its backups",
                    }
                )
                self.state["unread"] = self.state.get("unread", []) + [name]
        return backups

    def close(self, problems: Dict[str, Item], left_out: Dict[str, str]) -> Item:
        """Writes catalog.json, and returns the `notices`."""
        if self.state["trouble"]:
            raise Failure(self.state["trouble"]["message"], self.state["trouble"]["code"])
        repositories = {name: self.store.repository(name) for name in self.state["repositories"]}
        with self.store.locked(fcntl.LOCK_EX, "another backup", ".save"):
            backups = self.expire(repositories, self.read_catalog(repositories))
        groups = self.state["groups"]
        problems = {
            **{name: group["problem"] for group in groups if "problem" in group for name in group["services"]},
            **problems,
        }
        services: Item = {name: {"left_out": why} for name, why in left_out.items()}
        services.update({name: {"saved": True} for group in groups for name in group["services"]})
        services.update({name: {"problem": problem} for name, problem in problems.items()})
        in_use = {
            self.state["repositories"][-1],
            *(one["repository"] for one in backups),
            *self.state.get("unread", []),
        }
        self.store.write(
            "catalog",
            {
                "v": 1,
                "repositories": [name for name in repositories if name in in_use],
                "backups": catalog.listed(backups, MOST_LISTED),
                "services": services,
            },
        )
        return {"notices": self.state["notices"]}
