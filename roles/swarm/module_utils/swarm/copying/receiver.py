"""The side of a copy that gets the data. It fetches with rsync, and compares every file with its original.

Files are compared while the service still runs. The last pass reads only those that may have changed since.
"""

import contextlib
import hashlib
import json
import os
import re
import signal
import subprocess
import tempfile
import threading
import time

from typing import IO, Any, Dict, Iterator, List, Optional, Set, Tuple

from ansible.module_utils.clusterctl_problem import Problem, in_words
from ansible.module_utils.swarm.copying.control_folder import CopyFolder
from ansible.module_utils.swarm.copying.tree import (
    ATTRIBUTES_OF_THE_NODE,
    Entry,
    checksum,
    entries,
    fingerprint,
    paired,
)

# Without --no-whole-file, rsync 3.1.3 to 3.2.3 garbles each sparse file that it updates in place.
# A filter of attributes ends rsync's own exclusion of system.*, which --acls takes care of.
RSYNC = [
    "rsync",
    "--archive",
    "--hard-links",
    "--acls",
    "--xattrs",
    "--sparse",
    "--numeric-ids",
    "--inplace",
    "--no-whole-file",
    "--delete",
    "--no-inc-recursive",
    "--info=progress2",
    *("--filter=-x " + name for name in ("system.*", *ATTRIBUTES_OF_THE_NODE)),
]
FILES_CHANGED = (23, 24)  # rsync ends with these if files shrink or vanish while it reads them.
MOST_PASSES = 4
SHORT_PASS = 2  # seconds


class Sender:
    """The connection to the node that has the data. The order lists the commands that may reach it."""

    def __init__(self, folder: CopyFolder) -> None:
        self.folder = folder
        for self.shell in folder.read("order")["shells"]:
            self.process: Any = subprocess.Popen(
                self.shell + ["source", "describe"], stdin=subprocess.PIPE, stdout=subprocess.PIPE
            )
            greeting = self.process.stdout.readline()
            if greeting == b"\n":
                return
            self.process.kill()
            self.process.wait()
        raise Problem(
            "cannot log in to the old node with SSH: "
            + ("its shell prints text at each login" if greeting else folder.last_error())
        )

    def ask(self, question: str, number: int, argument: Any = None) -> Iterator[bytes]:
        """The sender begins at once. Read all lines before the next question."""
        with contextlib.suppress(BrokenPipeError):  # The first line of the answer says what has happened.
            self.process.stdin.write(json.dumps([question, number, argument]).encode() + b"\n")
            self.process.stdin.flush()
        return iter(self.line, b"\n")

    def line(self) -> bytes:
        line: bytes = self.process.stdout.readline()
        if not line.endswith(b"\n"):
            raise Problem("the connection to the old node broke: " + self.folder.last_error())
        return line


def proof(theirs: Entry, ours: Entry) -> bytes:
    return hashlib.sha256(ascii((theirs.path, theirs.stamp, ours.stamp)).encode()).digest()[:16]


def entries_in(listing: IO[bytes]) -> Iterator[Entry]:
    listing.seek(0)
    return (Entry(*json.loads(line)) for line in listing)


class Copy:
    """The copy of one volume or bind mount.

    `proven` stands for the files that were equal, as long as both keep their stamps.
    """

    def __init__(self, sender: Sender, number: int, item: Dict[str, str]) -> None:
        self.sender, self.number, self.title, self.top = sender, number, item["title"], item["path"]
        self.proven: Set[bytes] = set()
        self.said = ""

    def say(self, verb: str, percent: int) -> None:
        line = "%s the %s: %d %%" % (verb, self.title, percent)
        if line != self.said:
            self.said = line
            self.sender.folder.write("status", {"line": line})

    def pairs(self, listing: IO[bytes]) -> Iterator[Tuple[str, Optional[Entry], Optional[Entry]]]:
        return paired(entries_in(listing), entries(self.top))

    def unproven(self, listing: IO[bytes]) -> List[str]:
        """Returns the files that have to be compared, and makes rsync read them even if their size and time are
        right.
        """
        found = []
        for path, theirs, ours in self.pairs(listing):
            if not theirs or not theirs.is_file or (ours and proof(theirs, ours) in self.proven):
                continue
            found.append(path)
            if ours and ours.is_file and os.lstat(self.top + path).st_nlink > 1:
                os.unlink(self.top + path)  # Its other names may be files of their own by now.
            elif ours and ours.is_file:
                os.utime(self.top + path, (2, 2))  # Reproducible builds use the times 0 and 1.
        return found

    def rsync(self, in_use: bool) -> None:
        words = RSYNC + ["--rsh", " ".join(self.sender.shell), "source:%d" % self.number, self.top]
        # rsync would reject the names that the sender puts in the place of the number.
        environment = dict(os.environ, RSYNC_OLD_ARGS="1", RSYNC_PROTECT_ARGS="0")
        complaint = ""
        with subprocess.Popen(
            words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, env=environment, encoding="utf-8", errors="replace"
        ) as process:
            for line in process.stdout or []:
                progress = re.match(r" *[\d,]+ +(\d+)% +\S+ +\S+ *(\(.*?\))?", line)
                if progress:
                    self.say("copying", int(progress.group(1)))
                rest = line[progress.end() if progress else 0 :].strip()
                complaint = complaint or ("" if "vanished" in rest else rest)
        if process.returncode and not (in_use and process.returncode in FILES_CHANGED):
            raise Problem(
                "cannot copy the %s: %s"
                % (self.title, complaint.replace(self.top, "") or "rsync ended with %d" % process.returncode)
            )

    def run_pass(self, in_use: bool) -> List[str]:
        """Returns the paths that differ afterwards."""
        with tempfile.TemporaryFile(dir=os.path.dirname(self.top)) as listing:
            listing.writelines(self.sender.ask("entries", self.number, in_use))
            files = self.unproven(listing)
            checksums = self.sender.ask("checksums", self.number, files)
            self.rsync(in_use)
            with subprocess.Popen(["sync", "--file-system", self.top]) as sync:
                differing = self.compare(listing, self.equal_files(files, checksums))
            if sync.returncode:
                raise Problem("cannot write the %s to the disk: %s" % (self.title, self.sender.folder.last_error()))
            if not in_use and list(map(json.loads, self.sender.ask("fingerprint", self.number))) != [
                fingerprint(entries_in(listing))
            ]:
                raise Problem("something else writes to the %s while its services are stopped" % self.title)
        return differing

    def equal_files(self, files: List[str], checksums: Iterator[bytes]) -> Set[str]:
        equal = set()
        for done, path in enumerate(files):
            self.say("verifying", 100 * done // len(files))
            ours = checksum(self.top + path)
            if json.loads(next(checksums)) == ours != "":
                equal.add(path)
        next(checksums, None)
        return equal

    def compare(self, listing: IO[bytes], equal: Set[str]) -> List[str]:
        differing = []
        for path, theirs, ours in self.pairs(listing):
            if not theirs or not ours or theirs.attributes != ours.attributes:
                differing.append(path)
            elif path in equal and theirs.settled:
                self.proven.add(proof(theirs, ours))
            elif theirs.is_file and path not in equal and proof(theirs, ours) not in self.proven:
                differing.append(path)
        return differing

    def await_stop(self, seconds: float) -> None:
        """Only the node knows this. Swarm may call a task ended while its container is still stopping."""
        until = time.monotonic() + seconds
        while True:
            users = list(map(json.loads, self.sender.ask("users", self.number)))
            if not users:
                return
            if time.monotonic() >= until:
                raise Problem("the container %s still uses the %s" % (users[0], self.title))
            time.sleep(0.05)

    def finish(self) -> str:
        """Returns the fingerprint of the complete copy. rsync cannot mend everything in place, so what differs is
        fetched anew.
        """
        differing = set(self.run_pass(in_use=False))
        if differing:
            for entry in entries(self.top):
                if entry.path in differing and (
                    os.path.islink(self.top + entry.path) or not os.path.isdir(self.top + entry.path)
                ):
                    os.unlink(self.top + entry.path)
            differing = set(self.run_pass(in_use=False))
        if differing:
            raise Problem(
                "the copy of the %s differs from its original at %s" % (self.title, ascii(min(differing) or "/"))
            )
        return fingerprint(entries(self.top))


def copy_while_in_use(copies: List[Copy]) -> None:
    """Another pass is worth its time while the passes get much shorter."""
    previous = float("inf")
    for _pass in range(MOST_PASSES):
        began = time.monotonic()
        for copy in copies:
            copy.run_pass(in_use=True)
        took = time.monotonic() - began
        if took < SHORT_PASS or took > previous / 2:
            return
        previous = took


def work(folder: CopyFolder) -> None:
    try:
        sender = Sender(folder)
        copies = [Copy(sender, number, item) for number, item in enumerate(folder.read("order")["copies"])]
        copy_while_in_use(copies)
        folder.write("status", {"ready": True})
        while not folder.read("stopped"):
            time.sleep(0.01)
        for copy in copies:
            copy.await_stop(folder.read("stopped")["wait"])
        folder.write("status", {"fingerprints": [copy.finish() for copy in copies]})
    except Exception as error:  # pylint: disable=broad-except
        folder.write("status", {"error": in_words(error, "the copy") or repr(error)})


def receive(folder: CopyFolder) -> None:
    """Runs as the leader of a process group. With the lease, it ends its rsync and ssh, and deletes the private key."""
    threading.Thread(target=work, args=(folder,), daemon=True).start()
    while folder.is_leased():
        time.sleep(0.1)
    folder.remove()
    os.killpg(os.getpid(), signal.SIGKILL)
