"""A backup of volumes: it opens the repository, and saves and reads back one group after another."""

import fcntl
import os
import re
import time

from typing import List

from clusterctl_volumes import catalog
from clusterctl_volumes.closing import Closing
from clusterctl_volumes.nodes import Node, Work, size_of, work_on
from clusterctl_volumes.processes import Failure, Item
from clusterctl_volumes.repository import Repository
from clusterctl_volumes.store import Store

OF_THE_DESTINATION = ("destination_failed", "destination_full", "wrong_key", "repository_locked")
HINTS = {
    "no_room": "free that room, or give the service the label clusterctl.backup=false",
    "cannot_copy": "back it up yourself, and give the service the label clusterctl.backup=false",
    "pause_too_short": "allow more with clusterctl cluster backup-policy --max-pause DURATION",
    "cannot_pause": "check the disks and shares that the service uses, and repeat the backup",
    "keeps_changing": (
        "stop the other program that writes there, or repeat the backup when the service has stopped restarting"
    ),
    "destination_full": "free some room there, or lower --keep-copies",
    "repository_locked": "end that restic; the lock of one that has died lapses after 30 minutes",
    "wrong_key": "restore the repository's folder keys, or move the repository away so that a new one is made",
}


def successor_of(name: str) -> str:
    base, number = re.fullmatch(r"(volumes-[0-9a-f]+)(?:-(\d+))?", name).groups()  # type: ignore[union-attr]
    return "%s-%d" % (base, int(number or 1) + 1)


def problem_of(failure: Failure, where: str = "") -> Item:
    message = "on %s, %s" % (where, failure) if where and failure.code not in OF_THE_DESTINATION else str(failure)
    return {
        "code": failure.code or "backup_failed",
        "message": message,
        "hint": HINTS.get(failure.code, "repeat the backup with --volumes-of"),
    }


class Saving:
    """Each step is a task of Ansible, and so a process. `state` has what the earlier ones have done."""

    def __init__(self, store: Store) -> None:
        self.store, self.say, self.settings = store, store.say, store.settings
        self.state: Item = {}

    def open(self) -> Item:
        with self.store.locked(fcntl.LOCK_EX, "another backup", ".save"):
            repository = self.store.repository(self.settings["repositories"][-1])
            repository.open()
            repository.require_room()
        self.store.write(
            "state", {"repositories": self.settings["repositories"], "groups": [], "notices": [], "trouble": None}
        )
        return {}

    def send(self, work: Work, repository: Repository, backup: Item) -> List[Item]:
        title, saved = ", ".join(backup["services"]), []
        options = ["--host", work.node.name, "--time", time.strftime("%Y-%m-%d %H:%M:%S", time.gmtime())]
        for number, place in enumerate(backup["places"]):
            tags = [word for tag in catalog.tags_of(backup, place) for word in ("--tag", tag)]
            with work.running("pack", str(number)) as tar:

                def progress(done: int, place: Item = place) -> None:
                    self.say(
                        "%s: saving %s, %s of %s"
                        % (title, place["source"], size_of(done), size_of(max(done, place["bytes"])))
                    )

                made = repository.save(
                    tar,
                    options + tags + ["--stdin-filename", catalog.file_of(place)],
                    progress,
                    lambda tar=tar: work.failure(tar),  # type: ignore[misc]
                )
            saved.append(dict(made, file=catalog.file_of(place)))
        return saved

    def is_sound(self, repository: Repository, title: str, saved: List[Item]) -> bool:
        """A second failure counts as damage only if the repository still answers."""

        def is_read(one: Item) -> bool:
            return bool(
                one["size"]
                == repository.size_read(
                    one["snapshot"],
                    one["file"],
                    lambda done: self.say(
                        "%s: reading %s back, %s of %s" % (title, one["file"], size_of(done), size_of(one["size"]))
                    ),
                )
            )

        for one in (one for one in saved if not is_read(one)):
            repository.check()
            if not is_read(one):
                repository.check()
                return False
        return True

    def save_once(self, node: Node, group: Item) -> Item:
        """The names come from the manager, so a node cannot pass its data off as another service's."""
        repository, title = self.store.repository(self.state["repositories"][-1]), ", ".join(group["services"])
        repository.require_room()
        with work_on(node, "begin_backup", groups=[group], max_pause=self.settings["max_pause"]) as work:
            places = [dict(theirs, **ours) for theirs, ours in zip(work.begun["places"], group["places"])]
            paused_ms = work.copy(
                lambda: self.say(
                    "%s: copying %s on %s" % (title, size_of(sum(one["bytes"] for one in places)), node.name)
                )
            )
            saved = self.send(
                work,
                repository,
                dict(
                    group,
                    id=self.settings["id"],
                    group=os.urandom(4).hex(),
                    parts=len(group["places"]),
                    places=places,
                    paused_ms=paused_ms,
                    user_mapping=work.begun["user_mapping"],
                ),
            )
            work.begun["done"] = True
        if not self.is_sound(repository, title, saved):
            raise Failure("%s is damaged, so the backup cannot be read back" % repository.place, "backup_damaged")
        return {"repository": repository.name, "snapshots": [one["snapshot"] for one in saved]}

    def leave_damaged(self, failure: Failure) -> None:
        """Each later backup would refer to the damaged piece, and restic's repair would drop the sound pieces beside
        it.
        """
        name = successor_of(self.state["repositories"][-1])
        self.store.repository(name).open()
        self.state["repositories"].append(name)
        self.state["notices"].append(
            {
                "code": "backup_damaged",
                "message": "%s; new backups go to %s" % (str(failure).partition(", so ")[0], name),
                "hint": "check the destination's disk; older backups expire as usual, and some cannot be restored",
            }
        )

    def save_or_explain(self, node: Node, group: Item) -> Item:
        try:
            try:
                return self.save_once(node, group)
            except Failure as failure:
                if failure.code != "backup_damaged" or self.state["notices"]:
                    raise
                self.leave_damaged(failure)
                return self.save_once(node, group)
        except (KeyError, TypeError, ValueError) as error:
            return {"problem": problem_of(Failure("the answer makes no sense: %r" % error), node.name)}
        except Failure as failure:
            if failure.code in OF_THE_DESTINATION:
                self.recover_destination(failure)
            return {"problem": problem_of(failure, node.name)}

    def recover_destination(self, failure: Failure) -> None:
        """No further service is paused for a destination that is gone.

        On a full one, the failed volume's pieces go, and smaller ones may fit.
        """
        try:
            repository = self.store.repository(self.state["repositories"][-1])
            repository.check()
            Closing(self.store).prune(repository, [])
        except Failure:
            self.state["trouble"] = problem_of(failure)

    def save(self, node: Node, group: Item) -> Item:
        """It fails only if the job is cancelled."""
        self.state = self.store.read("state")
        with self.store.locked(fcntl.LOCK_EX, "another backup", ".save"):
            outcome = {"problem": self.state["trouble"]} if self.state["trouble"] else self.save_or_explain(node, group)
        self.say("")
        self.state["groups"].append(dict(outcome, services=group["services"]))
        self.store.write("state", self.state)
        return {"msg": outcome["problem"]["message"]} if "problem" in outcome else {"changed": True}
