"""Copies the data of a manager into an archive without stopping it.

The copy is a state in which a power cut could have left the disk. Snapshots, keys and full segments of the log never
change in place, so it is enough that the same files are there before and after, and that the newest segment is cut
behind a complete record.
"""

import contextlib
import glob
import io
import json
import os
import socket
import tarfile
import time

from typing import Any, BinaryIO, Dict, Optional

from ansible.module_utils.clusterctl_dockerd import configured_root, work_folders
from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.clusterctl_machine import read_bytes
from ansible.module_utils.clusterctl_notes import write_note
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_swarm import Swarm
from ansible.module_utils.clusterctl_transfer import outgoing
from ansible.module_utils.swarm.base.engine_folder import DAMAGE_NOTE
from ansible.module_utils.swarm.raft.comparison import Behind, Differs, Listing
from ansible.module_utils.swarm.raft.identity import KEY, check_authority, check_key, swarm_id_in
from ansible.module_utils.swarm.raft.node_key import UnknownCipher, is_locked, without_lock
from ansible.module_utils.swarm.raft.own_data import SETTLING_SECONDS, incomplete
from ansible.module_utils.swarm.raft.store import SEGMENTS, SNAPSHOTS, Damaged, Files, Store, read_store
from ansible.module_utils.swarm.raft.wal import Tail, tail_of
from ansible.module_utils.swarm.recovery.members import saved_records

ABOUT = "clusterctl-backup.json"
SETTLED = ("certificates/swarm-*", SNAPSHOTS, "docker-state.json")


class Moved(Problem):
    """The manager has changed more than the end of its log, or lags behind. Another try may succeed."""


def listing(folder: str) -> Dict[str, Any]:
    """Maps each file of a backup to what must be the same after the copy."""
    found: Dict[str, Any] = {
        os.path.relpath(path, folder): None for path in glob.glob(os.path.join(glob.escape(folder), SEGMENTS))
    }
    for pattern in SETTLED:
        for path in glob.glob(os.path.join(glob.escape(folder), pattern)):
            seen = os.stat(path)
            found[os.path.relpath(path, folder)] = (seen.st_ino, seen.st_size, seen.st_mtime_ns)
    return found


class CutSegment:
    """Reads like the newest segment up to its last complete record, followed by the ending."""

    def __init__(self, handle: BinaryIO, tail: Tail) -> None:
        self.handle, self.left, self.ending = handle, tail.size, io.BytesIO(tail.ending)

    def read(self, count: int) -> bytes:
        data = self.handle.read(min(count, self.left))
        self.left -= len(data)
        return data + self.ending.read(count - len(data))


def add(archive: tarfile.TarFile, name: str, size: int, source: Any) -> None:
    entry = tarfile.TarInfo(name)
    entry.size, entry.mode, entry.mtime = size, 0o600, int(time.time())
    archive.addfile(entry, source)


def copy_once(folder: str, path: str, about: Dict[str, Any]) -> None:
    before = listing(folder)
    newest = max(name for name in before if name.endswith(".wal"))
    with contextlib.ExitStack() as stack:
        # Open files stay readable when the manager removes or replaces them, so nothing has to hold still during the
        # copy itself.
        files = {name: stack.enter_context(open(os.path.join(folder, name), "rb")) for name in sorted(before)}
        tail = tail_of(files[newest].fileno())
        if listing(folder) != before:
            raise Moved("the manager keeps replacing its files")
        if tail.last_index < about.get("index", 0):
            raise Moved("the manager has the swarm's log only up to entry %d of %d" % (tail.last_index, about["index"]))
        archive = stack.enter_context(tarfile.open(path, "w:gz", compresslevel=1))
        text = json.dumps(dict(about, index=tail.last_index)).encode()
        add(archive, ABOUT, len(text), io.BytesIO(text))
        for name, handle in files.items():
            if name == newest:
                add(archive, name, tail.size + len(tail.ending), CutSegment(handle, tail))
            else:
                add(archive, name, before[name][1] if before[name] else os.fstat(handle.fileno()).st_size, handle)


def store_in(path: str, key: str) -> Store:
    with tarfile.open(path, "r:gz") as archive:
        return read_store(Files(archive.getnames(), archive.extractfile), key)


class Saver(Swarm):
    listed: Optional[Listing] = None  # All tries share it, or a manager might never catch up with a busy swarm.

    def save(self) -> Dict[str, Any]:
        folder = self.folder()
        if not folder:
            if self.params["cold"]:
                return {"path": "", "report": {"files": []}}
            raise Problem("this node holds no data of a swarm's manager")
        until, doubted = time.time() + self.params["wait"], False
        with outgoing("swarm.tar.gz") as path:
            while True:
                try:
                    return {"path": path, "report": self.attempt(folder, path)}
                except (Damaged, Differs) as error:
                    if doubted:
                        write_note(DAMAGE_NOTE, incomplete(error))
                        raise Problem(
                            "the copy of this manager's data would not restore the swarm: %s; `clusterctl node verify`"
                            " finds the managers that have the data" % error
                        ) from error
                    doubted = True
                    time.sleep(min(SETTLING_SECONDS, self.params["wait"]))
                except (Moved, Behind, FileNotFoundError) as error:
                    if time.time() >= until:
                        raise Problem(
                            "no consistent copy was made in %d s: %s" % (self.params["wait"], error)
                        ) from error
                time.sleep(0.3)

    def folder(self) -> Optional[str]:
        # An engine without a majority answers late or not at all.
        roots = work_folders(configured_root()) if self.params["cold"] else [self.engine.info()["DockerRootDir"]]
        folders = [os.path.join(root, "swarm") for root in roots]
        return next((folder for folder in folders if glob.glob(os.path.join(glob.escape(folder), SEGMENTS))), None)

    def attempt(self, folder: str, path: str) -> Dict[str, Any]:
        about = self.ask_disk(folder) if self.params["cold"] else self.ask_swarm()
        about["records"] = saved_records(self.params.get("records", {}))
        key = read_bytes(os.path.join(folder, KEY))
        about["autolock"] = about.get("autolock") or is_locked(key.decode(errors="replace"))
        try:
            check_key(folder, key, about["unlock_key"])
        except (Problem, FileNotFoundError) as problem:
            if not self.params["cold"]:
                raise Moved(str(problem)) from problem  # A rotation has not reached this manager yet.
            about["unlock_key"] = ""
        if self.listed:
            check_authority(folder)
        copy_once(folder, path, about)
        if read_bytes(os.path.join(folder, KEY)) != key:
            raise Moved("the manager keeps replacing its key")
        public = {
            name: about[name] for name in ("version", "cluster_id", "node_id", "addr", "autolock") if name in about
        }
        if self.listed:
            with contextlib.suppress(UnknownCipher):
                store = store_in(path, without_lock(key.decode(), about["unlock_key"]))
                public.update(verified=self.listed.compare(store), data_bytes=store.size())
        return dict(public, files=["swarm.tar.gz"])

    def ask_disk(self, folder: str) -> Dict[str, Any]:
        about = {
            "v": 1,
            "version": "",
            "cluster_id": swarm_id_in(folder),
            "name": socket.gethostname(),
            "unlock_key": self.params["unlock_key"].strip(),
        }
        with contextlib.suppress(EngineError):
            about["version"] = self.engine.request("GET", "/version", timeout=3)["Version"]
        return about

    def ask_swarm(self) -> Dict[str, Any]:
        """The leader answers these questions, so `index` is a change that the copy must contain."""
        now, swarm = self.status_now(), self.engine.get("/swarm")
        self.listed = self.listed or Listing(self.engine)
        return {
            "v": 1,
            "version": now["version"],
            "cluster_id": swarm["ID"],
            "node_id": now["node_id"],
            "addr": now["addr"],
            "name": now["name"],
            "autolock": now["autolock"],
            "unlock_key": self.engine.get("/swarm/unlockkey")["UnlockKey"] if now["autolock"] else "",
            "managers": [member["addr"] for member in now["members"] if member["voter"]],
            "index": max(self.listed.index, swarm["Version"]["Index"]),
        }
