"""A restore of volumes, as far as it needs restic: it finds the backup, and streams it to a node."""

import fcntl
import functools

from clusterctl_volumes import catalog
from clusterctl_volumes.nodes import Node, Work, size_of, work_on
from clusterctl_volumes.processes import Failure, Item, write_all
from clusterctl_volumes.reading import Reading, Unread, is_readable
from clusterctl_volumes.repository import Repository
from clusterctl_volumes.store import Store


class Fetching:
    """It takes no lock in the repository, so it works on one that is full or read-only.

    The controller's own lock holds a prune off.
    """

    def __init__(self, store: Store) -> None:
        self.store, self.say, self.wanted = store, store.say, store.settings.get("restore", {})

    @functools.cached_property
    def repository(self) -> Repository:
        return self.store.repository(self.wanted["repository"])

    def find(self, service: str) -> Item:
        self.repository.check()
        backups = catalog.backups_in(
            self.repository.snapshots("--tag", "backup=" + self.wanted["id"]), self.repository.name
        )
        for backup in (
            one
            for one in catalog.newest_first(backups)
            if one["whole"] and one["node"] == self.wanted["node"] and service in one["services"]
        ):
            return {"backup": dict(backup, drill=bool(self.wanted["drill"]), ending=self.store.settings["id"][-8:])}
        raise Failure(
            "the backup of %s is damaged or gone: %s lacks %s" % (service, self.repository.place, self.wanted["id"]),
            "backup_damaged",
        )

    def is_readable(self, backup: Item) -> bool:
        """Reads all of it. A first failure may be the destination's."""
        repository = self.store.repository(backup["repository"])
        return all(is_readable(repository, one) or is_readable(repository, one) for one in backup["volumes"])

    def send(self, work: Work, number: int, place: Item) -> None:
        def doing(done: int) -> str:
            sizes = size_of(done), size_of(max(done, place["bytes"]))
            return "restoring %s on %s, %s of %s" % (place["source"], work.node.name, *sizes)

        with work.running("unpack", str(number)) as tar:
            reading = Reading(self.repository, place, lambda data: write_all(tar, data), doing)
            try:
                reading.run()
            except BrokenPipeError:
                raise work.failure(tar) from None
            if not tar.succeeds(reading.tick):
                raise work.failure(tar)

    def send_or_explain(self, work: Work, number: int, place: Item) -> None:
        """Only a backup that fails again in a repository that answers is damaged."""
        try:
            self.send(work, number, place)
        except Unread:
            self.repository.check()
            if is_readable(self.repository, place):
                raise Failure(
                    "%s has failed for a moment; repeat the restore" % self.repository.place, "destination_failed"
                ) from None
            raise Failure(
                "the backup of %s is damaged: %s cannot be read from %s"
                % (place["source"], self.wanted["id"], self.repository.place),
                "backup_damaged",
            ) from None

    def fetch(self, node: Node, backup: Item) -> Item:
        """Returns the new `names` of the volumes. The node only says which of them it still lacks."""
        with self.store.locked(fcntl.LOCK_SH, "the removal of old backups"), work_on(
            node, "begin_restore", backup=backup
        ) as work:
            ours = {(one["kind"], one["source"]): one for one in backup["volumes"]}
            for number, place in enumerate(work.begun["places"]):
                self.send_or_explain(work, number, ours[place["kind"], place["source"]])
            names = node.call("publish", backup=backup, work=work.begun["work"])["names"]
            work.begun["done"] = True
        return {"changed": True, "names": names}
