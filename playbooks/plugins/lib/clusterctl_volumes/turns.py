"""A backup reads back only what is new. All the rest of the repository is read in turns, a share each day."""

import contextlib
import json
import pathlib

from clusterctl_volumes.processes import Failure
from clusterctl_volumes.repository import Repository

TURNS, DAY = 30, 86400


def is_share_sound(repository: Repository, share: str) -> bool:
    """A second failure counts as damage only if the repository still answers."""
    for _try in range(2):
        try:
            repository.run("reading older backups back", "--no-lock", "check", "--read-data-subset", share)
            return True
        except Failure as failure:
            if failure.code != "destination_failed":
                raise
            repository.check()
    return False


def read_due_shares(repository: Repository, note: pathlib.Path, now: float) -> None:
    """`note` has the last day whose share has been read. A controller without one begins with today's."""

    def write_note(day: int) -> None:
        note.write_text(json.dumps({"day": day}), encoding="utf-8")

    today = int(now // DAY)
    last = today - 1
    with contextlib.suppress(OSError, ValueError, KeyError, TypeError):
        last = min(int(json.loads(note.read_text(encoding="utf-8"))["day"]), today)
    shares = {day: "%d/%d" % (day % TURNS + 1, TURNS) for day in range(max(last, today - TURNS) + 1, today + 1)}
    for day, share in shares.items() if len(shares) < TURNS else [(today, "1/1")]:
        if not is_share_sound(repository, share):
            raise Failure("%s is damaged, so older backups cannot be read" % repository.place, "backup_damaged")
        write_note(day)
    if not shares:
        write_note(today)  # The clock may have been set back.
