"""Reads the tar archive of a volume from its snapshot, which has it in parts or, from release 1.1.0, as one file."""

import pathlib
import tempfile

from typing import Any, Callable, Iterator, List

from clusterctl_volumes import catalog
from clusterctl_volumes.parts import INDEX, Index, Position, checksum_of, path_of
from clusterctl_volumes.processes import PIECE, STALL_SECONDS, Failure, Item, wait_for
from clusterctl_volumes.receiving import room_at
from clusterctl_volumes.repository import Repository

LARGEST_WINDOW = 1 << 30


class Unread(Exception):
    """The backup is damaged, or the destination has failed."""


def index_of(repository: Repository, snapshot: str) -> Index:
    try:
        words = ("--no-lock", "dump", snapshot, "/" + INDEX)
        return Index.parse(repository.run("reading the list of files", *words, seconds=3 * STALL_SECONDS))
    except Failure as failure:
        if failure.code != "destination_failed":
            raise
        raise Unread() from failure
    except (ValueError, KeyError, TypeError) as error:
        raise Unread() from error


class Reading:
    """`volume` is from the catalog. `write` gets the archive, in another thread; `bytes` says how much so far."""

    def __init__(
        self, repository: Repository, volume: Item, write: Callable[[bytes], Any], doing: Callable[[int], str]
    ):
        self.repository, self.volume, self.write, self.doing = repository, volume, write, doing
        self.bytes = 0

    def tick(self) -> None:
        self.repository.say(self.doing(self.bytes))

    def pass_on(self, pieces: Iterator[bytes], stalled: Exception) -> None:
        def work() -> None:
            for piece in pieces:
                self.write(piece)
                self.bytes += len(piece)

        if not wait_for(work, self.tick, lambda: self.bytes, STALL_SECONDS):
            raise stalled

    def read_file(self) -> None:
        with self.repository.dump(self.volume["snapshot"], catalog.file_of(self.volume)) as restic:
            self.pass_on(iter(lambda: restic.popen.stdout.read(PIECE), b""), Unread())
            if not restic.succeeds(self.tick, STALL_SECONDS):
                raise Unread()

    @staticmethod
    def checked(index: Index, positions: List[Position], folder: pathlib.Path) -> Iterator[bytes]:
        for position in positions:
            file = folder / path_of(position, index.parts[position])
            try:
                file.chmod(0o600)
                data = file.read_bytes()
                file.unlink()
            except FileNotFoundError:
                raise Unread() from None
            if checksum_of(data) != index.parts[position].checksum:
                raise Unread()
            yield data

    def read_parts(self, index: Index, positions: List[Position]) -> None:
        """restic restores many parts at once, but in any order. It fetches one window while the last is passed on."""
        largest = room_at(str(self.repository.folder), LARGEST_WINDOW)
        arrived: Iterator[bytes] = iter(())
        with tempfile.TemporaryDirectory(dir=self.repository.folder) as top:
            for number, (window, patterns) in enumerate(index.windows(positions, largest)):
                folder = pathlib.Path(top, str(number))
                with self.repository.restoring(self.volume["snapshot"], patterns, folder) as arrive:
                    self.pass_on(arrived, BrokenPipeError())
                    if not arrive(self.doing(self.bytes)):
                        raise Unread()
                arrived = self.checked(index, window, folder)
            self.pass_on(arrived, BrokenPipeError())

    def run(self, path: str = "") -> None:
        """With `path`, it may leave out what that file or folder does not need."""
        if self.volume["in_parts"]:
            index = index_of(self.repository, self.volume["snapshot"])
            self.read_parts(index, index.needed_for(path))
        else:
            self.read_file()


def is_readable(repository: Repository, volume: Item, path: str = "") -> bool:
    """Only a snapshot that cannot be read from a repository that answers is damaged."""
    try:
        Reading(repository, volume, len, lambda _done: "checking the backup of " + volume["source"]).run(path)
        return True
    except Unread:
        repository.check()
        return False
