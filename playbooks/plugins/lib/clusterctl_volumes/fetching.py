"""A restore of volumes, as far as it needs restic: it finds the backup, and streams it to a node."""

import fcntl

from clusterctl_volumes import catalog
from clusterctl_volumes.nodes import Node, Work, size_of, work_on
from clusterctl_volumes.processes import STALL_SECONDS, Failure, Item, Relay
from clusterctl_volumes.store import Store


class Fetching:
    """It takes no lock in the repository, so it works on one that is full or read-only.

    The controller's own lock holds a prune off.
    """

    def __init__(self, store: Store) -> None:
        self.store, self.say, self.wanted = store, store.say, store.settings["restore"]
        self.repository = store.repository(self.wanted["repository"])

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

    def send(self, work: Work, number: int, place: Item) -> None:
        def tick() -> None:
            self.say(
                "restoring %s on %s, %s of %s"
                % (place["source"], work.node.name, size_of(relay.bytes), size_of(max(relay.bytes, place["bytes"])))
            )

        with self.repository.dump(place["snapshot"], catalog.file_of(place)) as restic, work.running(
            "unpack", str(number)
        ) as tar:
            relay = Relay(restic, tar)
            if not relay.run(tick) and relay.writes:
                raise work.failure(tar)
            if not relay.is_whole or not restic.succeeds(tick, STALL_SECONDS):
                raise Failure("", "unread")
            if not tar.succeeds(tick):
                raise work.failure(tar)

    def send_or_explain(self, work: Work, number: int, place: Item) -> None:
        """Only a backup that fails again in a repository that answers is damaged."""
        try:
            self.send(work, number, place)
        except Failure as failure:
            if failure.code != "unread":
                raise
            self.repository.check()
            if (
                self.repository.size_read(
                    place["snapshot"], catalog.file_of(place), lambda _done: self.say("checking the backup")
                )
                >= 0
            ):
                raise Failure(
                    "%s has failed for a moment; repeat the restore" % self.repository.place, "destination_failed"
                ) from None
            self.repository.check()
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
