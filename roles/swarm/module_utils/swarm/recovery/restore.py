"""Starts a swarm of one manager from an archive of save.py.

The files go to an engine that runs and is in no swarm, which then forces a new cluster from them. Unlike a start of the
engine on those files, that needs no restart and accepts an expired certificate.
"""

import contextlib
import glob
import json
import os
import re
import shutil
import tarfile

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.clusterctl_files import empty
from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.clusterctl_network import with_port
from ansible.module_utils.clusterctl_notes import read_note, write_note
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_swarm import answers_tls
from ansible.module_utils.clusterctl_swarm_manager import Manager
from ansible.module_utils.clusterctl_swarm_node import Node
from ansible.module_utils.clusterctl_transfer import discard
from ansible.module_utils.swarm.base.engine_faults import refuse_loss
from ansible.module_utils.swarm.membership.autolock import Lock
from ansible.module_utils.swarm.raft.identity import CERTIFICATE, KEY, has_expired, member_id_in
from ansible.module_utils.swarm.raft.node_key import UnknownCipher, is_locked, without_lock
from ansible.module_utils.swarm.raft.store import Damaged
from ansible.module_utils.swarm.recovery.new_member import SavedManager
from ansible.module_utils.swarm.recovery.save import ABOUT, store_in
from ansible.module_utils.swarm.recovery.succession import Succession
from ansible.module_utils.swarm.recovery.survivor import force_with_same_settings

# The note lies in the swarm's folder, so it goes when the node leaves the swarm.
NOTE = "clusterctl-restored.json"
RESTORED = re.compile(
    r"certificates/swarm-(node\.crt|root-ca\.crt)|raft/(wal|snap)-v3-encrypted/[0-9a-f-]+\.(wal|snap)"
)


def description(path: str) -> Dict[str, Any]:
    with tarfile.open(path, "r|gz") as archive:
        first = archive.next()
        content = archive.extractfile(first) if first and first.name == ABOUT else None
        if not content:
            raise Problem("the archive of the swarm lacks its description")
        return dict(json.loads(content.read().decode()))


def opened_key(path: str, unlock_key: str) -> str:
    """Returns the manager's key without its lock, because the engine cannot force a new cluster from a locked one."""
    with tarfile.open(path, "r|gz") as archive:
        content = next((archive.extractfile(entry) for entry in archive if entry.name == KEY), None)
        if not content:
            raise Problem("the archive of the swarm lacks the manager's key")
        try:
            return str(without_lock(content.read().decode(), unlock_key))
        except Problem as problem:
            raise Problem("%s; the backup needs the key that was valid when it was made" % problem) from None


def write_private(path: str, source: Any) -> None:
    os.makedirs(os.path.dirname(os.path.dirname(path)), 0o700, exist_ok=True)
    os.makedirs(os.path.dirname(path), 0o700, exist_ok=True)
    with open(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "wb") as handle:
        if isinstance(source, bytes):
            handle.write(source)
        else:
            shutil.copyfileobj(source, handle)
        handle.flush()
        os.fsync(handle.fileno())


def unpack(path: str, folder: str, key: str) -> None:
    """Leaves out the addresses of the old machine, and whatever no manager would have written."""
    with tarfile.open(path, "r|gz") as archive:
        for entry in archive:
            if entry.isfile() and RESTORED.fullmatch(entry.name):
                write_private(os.path.join(folder, entry.name), archive.extractfile(entry))
    write_private(os.path.join(folder, KEY), key.encode())


def major(version: str) -> int:
    found = re.match(r"\d+", version)
    return int(found.group()) if found else 0


class Restorer(Manager):
    def restore(self) -> Dict[str, Any]:
        try:
            return self.restore_from(self.params["archive"])
        except (tarfile.TarError, EOFError) as error:
            raise Problem("the archive of the swarm is damaged: %s" % error) from error
        finally:
            discard(self.params["archive"])

    def restore_from(self, archive: str) -> Dict[str, Any]:
        about, folder = description(archive), os.path.join(
            self.engine.info(self.params["wait"])["DockerRootDir"], "swarm"
        )
        note = read_note(os.path.join(folder, NOTE))
        if note.get("done") and note.get("sha256") == self.params["sha256"]:
            self.changes.extend(self.unlocked(about))
            return {"notices": note.get("notices", [])}
        if note.get("done") or (
            not note and (self.status_now()["state"] != "inactive" or os.path.exists(os.path.join(folder, "raft")))
        ):
            raise Problem("this machine holds another swarm; `docker swarm leave --force` on it deletes that")
        self.refuse_rivals(about)
        key = opened_key(archive, about.get("unlock_key") or self.params["unlock_key"])
        self.refuse_unusable(archive, key)
        self.start_over(folder)
        write_note(os.path.join(folder, NOTE), {"sha256": self.params["sha256"]}, durable=True)
        try:
            unpack(archive, folder, key)
            notices = self.force_new_cluster(about, folder, key)
        except BaseException:
            with contextlib.suppress(Problem, EngineError, OSError):
                self.start_over(folder)
            raise
        write_note(
            os.path.join(folder, NOTE),
            {"sha256": self.params["sha256"], "done": True, "notices": notices},
            durable=True,
        )
        return {"notices": notices}

    def unlocked(self, about: Dict[str, Any]) -> List[str]:
        lock = Lock(self.engine, dict(self.params, unlock_key=about.get("unlock_key") or self.params["unlock_key"]))
        lock.unlock()
        return list(lock.changes)

    def refuse_rivals(self, about: Dict[str, Any]) -> None:
        p, version = self.params, self.status_now()["version"]
        if p["begun"]:
            raise Problem(
                "%s is in a swarm already; if an earlier restore began there, name that node first"
                % ", ".join(p["begun"])
            )
        old = {member["addr"] for member in p["members"]} | set([] if p["force"] else about.get("managers", []))
        alive = [
            address
            for address in sorted(old - set(p["managers"]) - {"", p["address"]})
            if answers_tls(address, str(p["port"]))
        ]
        if alive:
            raise Problem(
                "a manager still answers at %s: switch it off, or use `clusterctl cluster recover --from`"
                % ", ".join(alive)
            )
        if major(version) < major(about["version"]) and not p["force"]:
            raise Problem(
                "the backup comes from Docker %s, and %s would drop the settings that it does not know: set"
                " docker_version, or add --force" % (about["version"], version)
            )

    def refuse_unusable(self, archive: str, key: str) -> None:
        try:
            size = store_in(archive, key).size()
        except UnknownCipher:
            return
        except Damaged as problem:
            if self.params["force"]:
                return
            raise Problem(
                "the swarm's data in this backup is unusable: %s; restore an older backup, or let the engine try with"
                " --force" % problem
            ) from None
        if len(self.params["new_managers"]) > 1:
            refuse_loss(
                self.params["faults"],
                self.status_now()["version"],
                size,
                "set docker_version to %s or later, or restore on one manager only",
            )

    def start_over(self, folder: str) -> None:
        if self.status_now()["state"] != "inactive":
            self.engine.post("/swarm/leave", query={"force": "true"}, timeout=120)
        if os.path.isdir(folder):
            empty(folder)

    def force_new_cluster(self, about: Dict[str, Any], folder: str, key: str) -> List[Dict[str, Any]]:
        """Returns warnings."""
        saved, succession = SavedManager(folder, key), Succession(self.engine, self.params, about, member_id_in(folder))
        own_id = succession.saved_id if succession.is_saved_machine() else saved.add_member() or succession.saved_id
        succession.own_id, succession.changes = own_id, self.changes
        saved.move_vote(own_id, with_port(self.params["address"], self.params["port"]))
        self.changes.append("started the swarm from the backup")
        force_with_same_settings(self.engine, Node(self.engine, self.params).addresses(), self.params["wait"] + 60)
        succession.disown()
        succession.renew_workers()
        self.wait_for(
            "this manager to lead at its own address",
            lambda: any(
                member["id"] == own_id
                and member["leader"]
                and member["reachable"]
                and member["addr"] == self.params["address"]
                for member in self.members()
            ),
        )
        succession.drop_dead_authorities()
        self.wait_for(
            "the manager to renew its certificate", lambda: not has_expired(os.path.join(folder, CERTIFICATE))
        )
        if about["autolock"]:
            self.wait_for("the manager to lock its key again", lambda: is_locked(read_text(os.path.join(folder, KEY))))
        succession.drop_old_managers()
        succession.drop_former_workers()
        succession.name_doubtful_workers()
        succession.pin_by_name()
        self.compact_log(folder)
        return [dict(notice, service="swarm", once=True) for notice in succession.notices]

    def compact_log(self, folder: str) -> None:
        """A joining manager that replayed the log would answer to the saved manager's address, and the swarm would lose
        its majority.
        """
        snapshots = os.path.join(glob.escape(folder), "raft/snap-v3-encrypted/*.snap")
        before, usual = set(glob.glob(snapshots)), self.engine.get("/swarm")["Spec"]["Raft"]

        def has_new_snapshot() -> bool:
            # Only a further write makes the new interval count.
            self.update("/swarm", {"Raft": dict(usual, SnapshotInterval=1, LogEntriesForSlowFollowers=1)})
            return bool(set(glob.glob(snapshots)) - before)

        self.wait_for("the manager to replace its log with a snapshot", has_new_snapshot)
        self.update("/swarm", {"Raft": usual})
