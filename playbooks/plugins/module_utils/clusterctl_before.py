"""The record of what was on a node before its commission. Every cleanup reads it and leaves those things alone.

The file holds {"v": 1, "commissions": [...]}, oldest first. There is more than one entry if a node was commissioned
again while it still carried the results of an earlier commission. docs/dev/run-contract.md describes the fields. A node
that an earlier release commissioned has no record.
"""

import contextlib
import fcntl
import glob
import hashlib
import os
import shutil
import stat

from typing import Any, Dict, Iterator, List, Optional, Set

from ansible.module_utils.clusterctl_installed import read_record
from ansible.module_utils.clusterctl_machine import read_bytes, read_text
from ansible.module_utils.clusterctl_notes import read_note, write_note

Entry = Dict[str, Any]

FOLDER = "/var/lib/clusterctl-node"
# Stands for a commission by a release that kept no record.
EARLIER_RELEASE: Entry = {"earlier_release": True}
# This file shows that clusterctl manages the engine.
ENGINE_MARKER = FOLDER + "/services/docker"
# Only clusterctl writes these.
OWN_FILES = (ENGINE_MARKER, "/etc/systemd/system/etcd.service.d/clusterctl.conf", "/etc/clusterctl-*/*")
# A cleanup that leaves the packages writes this file. Whoever uses them afterwards is the operator.
LEFT = FOLDER + "/services/docker.left"
LEFT_TEXT = "left by clusterctl\n"
LEFT_TEXT_WITH_DATA = "left by clusterctl; the engine had data before\n"


def has_traces() -> bool:
    """Returns whether any release of clusterctl has changed this machine and has not cleaned it since."""
    if any(glob.glob(pattern) for pattern in OWN_FILES) or "# BEGIN clusterctl hosts" in read_text("/etc/hosts"):
        return True
    installed = read_record()
    return bool(installed["packages"] or "before" in installed) and not os.path.exists(LEFT)


def is_own_name(path: str) -> bool:
    """Returns whether the path is named after clusterctl, so that it cannot be the operator's."""
    return any(part.lstrip(".").startswith("clusterctl") or "-clusterctl" in part for part in path.split("/"))


def attributes_of(path: str) -> Entry:
    found = os.stat(path)
    return {"mode": stat.S_IMODE(found.st_mode), "uid": found.st_uid, "gid": found.st_gid}


def set_attributes(path: str, saved: Entry) -> None:
    os.chown(path, saved["uid"], saved["gid"])
    os.chmod(path, saved["mode"])


class Before:
    """The record of one node. Without a record nothing is saved and nothing is spared."""

    def __init__(self, folder: str = "") -> None:
        self.folder = folder or FOLDER
        self.path = os.path.join(self.folder, "before.json")
        self.copies = os.path.join(self.folder, "before")
        self.commissions = self._read()

    def _read(self) -> List[Entry]:
        return list(read_note(self.path).get("commissions") or [])

    @property
    def is_damaged(self) -> bool:
        """A record that cannot be read must not pass for a node without one, where a cleanup spares nothing."""
        return os.path.lexists(self.path) and not self._read()

    @property
    def first(self) -> Entry:
        """Describes the machine as the operator had it."""
        return self.commissions[0] if self.commissions else {}

    @property
    def last(self) -> Entry:
        """Describes the machine just before the latest commission."""
        return self.commissions[-1] if self.commissions else {}

    @property
    def engine(self) -> Entry:
        return self.last.get("engine") or {}

    def store(self) -> None:
        if self.commissions:
            write_note(self.path, {"v": 1, "commissions": self.commissions}, durable=True)
            return
        if os.path.exists(self.path):
            os.unlink(self.path)
        shutil.rmtree(self.copies, ignore_errors=True)

    @contextlib.contextmanager
    def _editing(self) -> Iterator[None]:
        """Modules run side by side, so each change reads the record again under a lock."""
        lock = os.open(self.folder, os.O_RDONLY)
        try:
            fcntl.flock(lock, fcntl.LOCK_EX)
            self.commissions = self._read()
            yield
            self.store()
        finally:
            os.close(lock)

    def note(self, **values: Any) -> None:
        """Sets fields of the latest entry. A field that is missing counts as false."""
        if self.last and any((self.last.get(name) or False) != (value or False) for name, value in values.items()):
            with self._editing():
                self.last.update(values)

    def _takes(self, kind: str, path: str) -> bool:
        return (
            kind in self.last and not self.last.get("ended") and path not in self.last[kind] and not is_own_name(path)
        )

    def save(self, path: str, shared: bool = False) -> None:
        """Call this before a file or folder is changed.

        A `shared` file also gets the operator's later changes, so its role restores it.
        """
        kind, path = ("folders", os.path.realpath(path)) if os.path.isdir(path) else ("files", os.path.normpath(path))
        if not self._takes(kind, path):
            return
        with self._editing():
            if self._takes(kind, path):
                self.last[kind][path] = attributes_of(path) if kind == "folders" else self._copy(path, shared)

    def _copy(self, path: str, shared: bool) -> Optional[Entry]:
        if not os.path.lexists(path):
            return None
        name = "%d-%s-%s" % (
            len(self.commissions),
            hashlib.sha256(os.fsencode(path)).hexdigest()[:12],
            os.path.basename(path),
        )
        os.makedirs(self.copies, 0o700, exist_ok=True)
        with open(os.path.join(self.copies, name), "wb") as copy:
            copy.write(read_bytes(path))
            copy.flush()
            os.fsync(copy.fileno())
        if os.path.islink(path):
            return {"copy": name, "link": os.readlink(path), "shared": shared}
        return dict(attributes_of(path), copy=name, mtime=os.stat(path).st_mtime, shared=shared)

    def originals(self, kind: str = "files") -> Dict[str, Optional[Entry]]:
        """Returns the operator's version of each path that clusterctl has changed, or None if the path did not
        exist.
        """
        found: Dict[str, Optional[Entry]] = {}
        for commission in reversed(self.commissions):
            found.update(commission.get(kind) or {})
        # The files of an earlier release cannot be told from the operator's, so none is restored.
        return {path: None for path in found} if self.first.get("earlier_release") else found

    def content(self, saved: Optional[Entry]) -> bytes:
        return read_bytes(os.path.join(self.copies, saved["copy"])) if saved else b""

    def is_operators(self, path: str) -> bool:
        """Returns whether the path is one of the watched ones that was there before, and is still or again the
        operator's.
        """
        if not self.commissions:
            return os.path.lexists(path) and not is_own_name(path) and not has_traces()
        saved = self.originals().get(path)
        return path in self.first.get("present", []) and (saved is None or self.is_back(path, saved))

    def may_be_ours(self, path: str) -> bool:
        """With a complete record, a file is clusterctl's only if clusterctl has written it, even if the operator added
        it later.
        """
        return not self.is_operators(path) and (
            "files" not in self.first or is_own_name(path) or path in self.originals()
        )

    def is_back(self, path: str, saved: Entry) -> bool:
        if "link" in saved:
            return os.path.islink(path) and os.readlink(path) == saved["link"]
        same_kind = os.path.isfile(path) and not os.path.islink(path)
        return same_kind and read_bytes(path) == self.content(saved) and attributes_of(path).items() <= saved.items()

    def restore(self, path: str, saved: Entry) -> None:
        """Writes in place, because /etc/hostname can be a mount point.

        The copy stays, so an interrupted call can be repeated.
        """
        with open(
            os.path.join(self.copies, saved["copy"]), "rb"
        ) as copy:  # A lost copy must not pass for an empty file.
            content = copy.read()
        os.makedirs(os.path.dirname(path), 0o755, exist_ok=True)
        if os.path.islink(path) or ("link" in saved and os.path.exists(path)):
            os.unlink(path)
        if "link" in saved:
            os.symlink(saved["link"], path)
            return
        with open(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "wb") as handle:
            handle.write(content)
            handle.flush()
            os.fsync(handle.fileno())
        set_attributes(path, saved)
        os.utime(path, (saved["mtime"], saved["mtime"]))

    def unit(self, name: str) -> Entry:
        """Returns {active, enabled, masked} as the operator had the unit."""
        return (self.first.get("units") or {}).get(name) or {}

    def has_operators_swarm(self) -> bool:
        """Returns whether the node's swarm is older than the cluster: the node was one of its managers, or was told so
        when it joined.
        """
        return bool(
            self.last.get("operators_swarm") or (self.engine.get("swarm") and self.engine.get("swarm_control", True))
        )

    def keeps_swarm(self) -> bool:
        """Returns whether the cleanup has found this node to be the last manager of the operator's swarm."""
        return bool(self.last.get("swarm_stays_in"))

    def is_in_service(self) -> bool:
        """Returns whether a controller has commissioned or adopted the node, and has not given it back."""
        return not (self.last.get("ended") or self.last.get("visit")) if self.last else os.path.exists(ENGINE_MARKER)

    def adoption(self) -> Entry:
        """Returns {by_hand, advertised} if the node was adopted, or else {}. `by_hand` is false for a node that
        clusterctl has made.
        """
        if not self.last.get("adopted") and not self.last.get("taken_over"):
            return {}
        return {"by_hand": bool(self.last.get("adopted")), "advertised": self.last.get("advertised", "")}

    def spares_engine(self, adopted: bool, wipe: bool) -> bool:
        """Returns whether a cleanup has to leave the engine with all that it holds.

        `adopted` is what the controller says.
        """
        return not wipe and bool(adopted or self.last.get("adopted") or self.last.get("engine_stays"))

    def keeps_engine(self) -> bool:
        """Returns whether the engine goes on running after a cleanup: the operator had it running, or has containers or
        a swarm on it.
        """
        in_use = (
            self.unit("docker.service").get("active") or self.engine.get("running") or self.engine.get("swarm_control")
        )
        return bool(in_use or self.keeps_swarm() or self.last.get("engine_stays"))

    def keeps_engine_settings(self) -> bool:
        """Returns whether the engine needs clusterctl's daemon.json to find the containers, volumes and swarm that
        stay.
        """
        holds_data = self.engine.get("containers") or self.engine.get("volumes") or self.engine.get("swarm_control")
        root = self.last.get("swarm_stays_in") or (self.engine["root"] if holds_data else "")
        return (
            bool(self.last.get("engine_stays")) or bool(root) and root != (self.first.get("engine") or {}).get("root")
        )


def spared(kind: str) -> Set[str]:
    """Returns what a cleanup keeps: "containers" by id and by name, "volumes" by name, "networks" and "images"
    by id.
    """
    before = Before()
    found = [] if before.last.get("wiping") and kind in ("containers", "volumes") else before.engine.get(kind) or []
    return set(found) | (set(found.values()) if isinstance(found, dict) else set())


def is_spared_container(container: Entry, kept: Set[str]) -> bool:
    """Takes an item of the engine's list.

    A container that its owner has created again under the same name is still the owner's.
    """
    return bool(kept & {container["Id"], *(name.lstrip("/") for name in container.get("Names") or [])})
