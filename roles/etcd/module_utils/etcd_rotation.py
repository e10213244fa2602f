"""Moves the control host's authorities of etcd through a rotation.

Each step may be repeated, and the note is written last.
"""

import glob
import hashlib
import os
import shutil
import time

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_authority import is_filled
from ansible.module_utils.clusterctl_machine import read_bytes, read_text
from ansible.module_utils.clusterctl_notes import sync_paths
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_revoked import Certificates
from ansible.module_utils.etcd_authorities import COMMON_NAME, has_signed, is_complete, text_of
from ansible.module_utils.etcd_pem import certificates_in

PHASES = ("trust", "issue", "drop")
ASIDE = "former"


def copy_durably(source: str, target: str) -> None:
    with open(os.open(target + ".new", os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "wb") as handle:
        handle.write(read_bytes(source))
        handle.flush()
        os.fsync(handle.fileno())
    shutil.copymode(source, target + ".new")
    os.rename(target + ".new", target)
    sync_paths(os.path.dirname(target))


def require_all(members: List[Dict[str, Any]]) -> None:
    """A member that the run does not reach would be locked out."""
    present = {member["id"] for member in members}
    absent = sorted({name for member in members for number, name in member["listed"].items() if number not in present})
    if absent or not members:
        raise Problem("etcd has members that take no part in the rotation: %s" % (", ".join(absent) or "all"))


def create(state: Any) -> None:
    """The name is unique, so that no client has to tell two authorities apart by their keys."""
    folder = os.path.dirname(state.next.key)
    shutil.rmtree(folder, ignore_errors=True)  # Without a phase in the note, nobody has seen what is in there.
    os.mkdir(folder, 0o700)
    state.authority(
        directory=folder,
        common_name="%s %s %s" % (COMMON_NAME, time.strftime("%Y-%m-%d", time.gmtime()), os.urandom(4).hex()),
    ).make()
    sync_paths(folder)


def safe_phase(state: Any, members: List[Dict[str, Any]]) -> str:
    """The note may come from a backup, so the members decide how far the rotation has come."""
    if not all(text_of(state.next) in certificates_in(member["authority"]) for member in members):
        return "trust"
    if state.note["phase"] == "drop" and not all(has_signed(state.next, member["certificate"]) for member in members):
        return "issue"
    return str(state.note["phase"])


def begin(state: Any) -> Dict[str, Any]:
    note, members = state.note, state.params["members"]
    require_all(members)
    if not note["phase"] and note["order"] and note["order"] == state.params["order"]:
        return {"changed": False}  # A job is resumed that had finished its rotation.
    if not note["phase"]:
        create(state)
    ledger = Certificates(state.next)
    for member in members:
        ledger.remember(member["name"], member["certificate"])
    ledger.take_over([serial for member in members for serial in state.serials_in(member["revoked"])])
    theirs = [certificates_in(member["authority"]) for member in members]
    seen = (note["old"] if note["phase"] else []) + [text for texts in theirs for text in texts]
    old = [text for text in dict.fromkeys(seen) if text != text_of(state.next)]
    signs = is_complete(state.present) and all(text_of(state.present) in texts for texts in theirs)
    return {"changed": state.save(phase=safe_phase(state, members), old=old, signs=signs, keep=state.params["keep"])}


def tell_trusted(state: Any) -> Dict[str, Any]:
    return {
        "authority": state.trusted(),
        "newest": text_of(state.newest()),
        "revoked": Certificates(state.newest()).revoked(),
        "changed": False,
    }


def sign_anew(state: Any) -> Dict[str, Any]:
    """The new authority signs in any phase here, because the node tries this certificate before it uses it."""
    return dict(state.newest().issue())


def advance(state: Any) -> Dict[str, Any]:
    now, wanted = state.note["phase"], state.params["phase"]
    return {"changed": bool(now) and state.save(phase=max(now, wanted, key=PHASES.index))}


def put_aside(state: Any) -> None:
    """The key is copied first and never again, because an interrupted call may have replaced it since."""
    text = text_of(state.present)
    if not is_complete(state.present) or text == text_of(state.next):
        return
    folder = os.path.join(state.params["directory"], ASIDE, hashlib.sha256(text.encode()).hexdigest()[:16])
    os.makedirs(folder, 0o700, exist_ok=True)
    for path in (state.present.key, state.present.certificate):
        if not is_filled(os.path.join(folder, os.path.basename(path))):
            copy_durably(path, os.path.join(folder, os.path.basename(path)))


def delete_unneeded_keys(state: Any) -> None:
    """An authority stays if the members still trust it.

    So does one that they never trusted, which may be another cluster's.
    """
    shutil.rmtree(os.path.dirname(state.next.key), ignore_errors=True)
    for path in glob.glob(os.path.join(glob.escape(state.params["directory"]), ASIDE, "*", "ca.crt")):
        if read_text(path) in state.note["former"] and read_text(path) not in state.note["old"]:
            shutil.rmtree(os.path.dirname(path))


def finish(state: Any) -> Dict[str, Any]:
    note, members = state.note, state.params["members"]
    changed = bool(note["phase"])
    if changed:
        require_all(members)
        behind = [
            member["name"]
            for member in members
            if note["phase"] != "drop" or member["authority"] != state.trusted() or not member["loaded"]
        ]
        if behind:
            raise Problem("the rotation has not reached these members of etcd: %s" % ", ".join(behind))
        put_aside(state)
        copy_durably(state.next.key, state.present.key)
        copy_durably(state.next.certificate, state.present.certificate)
        state.save(
            phase="",
            signs=False,
            order=state.params["order"],
            old=note["old"] if note["keep"] else [],
            former=list(dict.fromkeys(note["former"] + note["old"])),
        )
    delete_unneeded_keys(state)
    return {"changed": changed}
