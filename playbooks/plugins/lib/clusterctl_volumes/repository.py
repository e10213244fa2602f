"""One repository of restic at the destination of the backups. It works with restic 0.14 and later."""

import contextlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import time

from typing import Any, Callable, Iterator, List, Set

from clusterctl_volumes.listing import names_in
from clusterctl_volumes.processes import STALL_SECONDS, Failure, Item, Process, Relay, Say

OPEN_SECONDS = 60  # Newer versions would try for a quarter of an hour.
FREE_BYTES = 128 << 20  # restic needs room to clean up, and so does the next backup of the cluster.
KEPT_VARIABLES = (
    "PATH",
    "http_proxy",
    "https_proxy",
    "no_proxy",
    "HTTP_PROXY",
    "HTTPS_PROXY",
    "NO_PROXY",
    "SSL_CERT_FILE",
    "SSL_CERT_DIR",
)
CAUSES = {
    "wrong password": ("wrong_key", "the key does not open it"),
    "no space left": ("destination_full", "its disk is full"),
    "read-only file system": ("destination_failed", "it is read-only"),
}
# restic would repeat a write that fails in this way for minutes.
HOPELESS = re.compile(r"Save\(.*(no space left|read-only file system|permission denied|access ?denied)", re.IGNORECASE)
LOCKED = re.compile(r"already locked (?:exclusively )?by PID (\d+) on (\S*)")


class Repository:
    """`store` is the daemon's store.json (docs/dev/run-contract.md), and `folder` the private folder in which that
    lies.
    """

    def __init__(self, store: Item, folder: pathlib.Path, name: str, say: Say) -> None:
        self.name, self.say, self.is_local = name, say, store["url"].startswith("/")
        self.store = store
        self.parent = "%s/%s" % (store["url"].rstrip("/"), store["folder"])
        self.place = "%s/%s" % (self.parent, name)
        self.words = ["restic", "--no-cache", "--repo", self.place if self.is_local else "s3:" + self.place]
        self.environment = {key: os.environ[key] for key in KEPT_VARIABLES if key in os.environ}
        self.environment.update(
            RESTIC_PASSWORD=store["password"], TMPDIR=str(folder), HOME=str(folder), TZ="UTC", GOGC="50"
        )
        if not self.is_local:
            self.words += ["--option", "s3.bucket-lookup=path"]
            self.environment.update(
                AWS_ACCESS_KEY_ID=store["access_key"],
                AWS_SECRET_ACCESS_KEY=store["secret_key"],
                AWS_DEFAULT_REGION=store.get("region") or "us-east-1",
            )
        if store.get("ca"):
            (folder / "ca.pem").write_text(store["ca"])
            self.words += ["--cacert", str(folder / "ca.pem")]
        if not shutil.which("restic"):
            raise Failure("the controller lacks restic; run apt install restic", "no_restic")

    def failure(self, process: Process) -> Failure:
        lines = process.complaints()
        for holder in filter(None, map(LOCKED.search, lines)):
            return Failure(
                "%s is locked by the restic with PID %s on %s" % (self.place, *holder.groups()), "repository_locked"
            )
        for pattern, (code, text) in CAUSES.items():
            if any(pattern in line.lower() for line in lines):
                return Failure("%s cannot be used: %s" % (self.place, text), code)
        said = next(
            (line for line in lines if line.startswith("Fatal: ")), lines[-1] if lines else "it does not answer"
        )
        return Failure("%s cannot be used: %s" % (self.place, said.replace("Fatal: ", "")[:300]), "destination_failed")

    @contextlib.contextmanager
    def started(self, words: List[str]) -> Iterator[Any]:
        with tempfile.TemporaryFile() as output, Process(self.words + words, self.environment, output) as process:
            yield process, output

    def run(self, doing: str, *words: str, seconds: float = float("inf")) -> bytes:
        def tick() -> None:
            self.say(doing)
            if any(map(HOPELESS.match, process.complaints())):
                raise self.failure(process)

        with self.started(list(words)) as (process, output):
            if not process.succeeds(tick, seconds):
                raise self.failure(process)
            output.seek(0)
            return bytes(output.read())

    def require_mounted(self) -> None:
        if self.is_local and not os.path.isdir(self.parent):
            raise Failure("%s is missing; is its disk mounted?" % self.parent, "destination_failed")

    def check(self) -> None:
        self.require_mounted()
        self.run("opening the repository", "--no-lock", "cat", "config", seconds=OPEN_SECONDS)

    def entries(self) -> Set[str]:
        """Returns the names in its folder, and so none if it is missing."""
        self.require_mounted()
        return names_in(self.store, self.place)

    def open(self) -> bool:
        """Fails unless a backup can be written. Returns True if it has made the repository.

        restic 0.14 would make a new one over any that it cannot read, so only an empty listing counts.
        """
        entries = self.entries()
        if not entries:
            self.run("making the repository", "init", "--repository-version", "2", seconds=OPEN_SECONDS)
        elif not {"config", "keys"} <= entries:
            lost = " and ".join(sorted({"config", "keys"} - entries))
            raise Failure("%s has lost its %s, as by a rule that expires files" % (self.place, lost), "backup_damaged")
        else:
            self.change("opening the repository", "cat", "config", seconds=OPEN_SECONDS)
        return not entries

    def snapshots(self, *filters: str) -> List[Item]:
        return list(
            json.loads(
                self.run("listing the backups", "--no-lock", "snapshots", "--json", *filters, seconds=3 * STALL_SECONDS)
            )
            or []
        )

    def change(self, doing: str, *words: str, seconds: float = float("inf")) -> bytes:
        """Runs a command that locks the repository. `unlock` removes only the locks of processes that have ended."""
        try:
            return self.run(doing, *words, seconds=seconds)
        except Failure as failure:
            if failure.code != "repository_locked":
                raise
        self.run("removing stale locks", "unlock", seconds=OPEN_SECONDS)
        return self.run(doing, *words, seconds=seconds)

    def require_room(self, more: int = 0) -> None:
        if self.is_local and shutil.disk_usage(self.parent).free < FREE_BYTES + more:
            raise Failure("%s cannot be used: its disk is full" % self.place, "destination_full")

    def save(
        self,
        source: Process,
        options: List[str],
        progress: Callable[[int], None],
        source_failure: Callable[[], Failure],
    ) -> Item:
        """Returns the `snapshot` and its `size`. It is made only if the source has ended well."""

        def tick() -> None:
            self.require_room()
            progress(relay.bytes)

        # Without --force, restic reads all snapshots to find a parent, which is of no use for a stream.
        with self.started(["backup", "--stdin", "--json", "--quiet", "--force"] + options) as (restic, output):
            relay = Relay(source, restic)
            if not relay.run(tick) and relay.writes:
                wait_until = time.monotonic() + 2
                while restic.popen.poll() is None and time.monotonic() < wait_until:
                    time.sleep(0.05)
                raise self.failure(restic)
            if not relay.is_whole or not source.succeeds(tick, STALL_SECONDS):
                raise source_failure()
            if not restic.succeeds(tick, STALL_SECONDS):
                raise self.failure(restic)
            output.seek(0)
            return {"snapshot": json.loads(output.readlines()[-1])["snapshot_id"], "size": relay.bytes}

    def dump(self, snapshot: str, file: str) -> Process:
        """restic checks each piece against its hash."""
        return Process(
            self.words + ["--no-lock", "dump", snapshot, "/" + file],
            dict(self.environment, GOGC="100"),
            subprocess.PIPE,
        )

    def size_read(self, snapshot: str, file: str, progress: Callable[[int], None]) -> int:
        """Reads the whole file, and returns -1 if that fails."""
        with self.dump(snapshot, file) as restic:
            relay = Relay(restic, None)
            is_whole = relay.run(lambda: progress(relay.bytes)) and restic.succeeds(lambda: None, STALL_SECONDS)
            return relay.bytes if is_whole else -1
