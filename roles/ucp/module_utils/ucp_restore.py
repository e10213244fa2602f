"""Restores UCP on the only manager of a restored or recovered swarm, in two module runs. Between them, the other nodes
remove their leftovers.

A note keeps the progress for the next try. It lies in the swarm's folder, so it goes when the node leaves the swarm.
"""

import contextlib
import os

from typing import Any, Dict, Iterator, List

from ansible.module_utils.clusterctl_notes import read_note, write_note
from ansible.module_utils.clusterctl_problem import Problem, still_wrong
from ansible.module_utils.clusterctl_steps import parsed
from ansible.module_utils.clusterctl_transfer import discard
from ansible.module_utils.ucp_backup import keep, path_of, take
from ansible.module_utils.ucp_containers import operators_certificate
from ansible.module_utils.ucp_converge import NAMES_LABEL, name_controller, start_stopped
from ansible.module_utils.ucp_node import Node
from ansible.module_utils.ucp_ready import OWN_CERTIFICATE, PAUSE, complaint_about, nodes_of, spelled, wait_until_fine
from ansible.module_utils.ucp_removal import idle_nodes, remove_from_swarm
from ansible.module_utils.ucp_versions import can, image_of

NOTE = "clusterctl-ucp-restore.json"
REMOVED, RESTORED, DONE = "removed", "restored", "done"


def note_path(node: Node) -> str:
    return os.path.join(node.engine.info()["DockerRootDir"], "swarm", NOTE)


def notice(code: str, message: str, hint: str) -> Dict[str, Any]:
    return {"service": "ucp", "code": code, "message": message, "hint": hint, "once": True}


def uninstall(node: Node) -> Dict[str, Any]:
    """`due` says whether `reinstall` has work, `removes` whether the other nodes have, and `wants_archive` whether the
    backup's file is needed.
    """
    params, note = node.module.params, read_note(note_path(node))
    answer: Dict[str, Any] = {
        "due": False,
        "removes": False,
        "wants_archive": False,
        "version": "",
        "idle": [],
        "notes": [],
    }
    if note.get("state") == DONE and not params["recovers"]:
        return answer
    if note.get("state") not in (REMOVED, RESTORED):
        note = (
            choose_in_recovery(node, answer["notes"])
            if params["recovers"]
            else {"version": params["saved_version"], "archive": ""}
        )
        if not note:
            return answer
    elif note["state"] == REMOVED and not note["archive"] and params["saved_version"]:
        note["version"] = params["saved_version"]
    answer.update(due=True, version=note["version"])
    if note.get("state") == RESTORED or node.vendor("ucp-restore").pending():
        return answer
    if not note["archive"] and not params["saved_version"]:
        raise Problem(
            "the backup holds no data of UCP, or cannot be opened: `clusterctl cluster backups check` shows what it"
            " holds"
        )
    write_note(note_path(node), dict(note, state=REMOVED), durable=True)
    node.s["version"] = note["version"]
    remove_from_swarm(node)
    return dict(answer, removes=True, wants_archive=not note["archive"], idle=idle_nodes(node))


def choose_in_recovery(node: Node, notes: List[Dict[str, Any]]) -> Dict[str, str]:
    """Returns what to restore, or {} to leave UCP alone.

    The survivor's own data is the newest, but the vendor's tool may not get it without a majority.
    """
    with contextlib.suppress(Problem):
        start_stopped(node)
    if not still_wrong(lambda: node.controller().ping()["message"], node.s["verify_wait"], PAUSE):
        return {}
    text, saved = node.version(), node.module.params["saved_version"]
    fatal = save_survivor(node, text) if text else "UCP does not run on this manager"
    if not fatal:
        return {"version": text, "archive": path_of(text)}
    if saved:
        notes.append(
            notice(
                "older_data",
                "UCP returns to its last backup, because the survivor's data could not be saved: %s" % fatal,
                "repeat the later changes of its users and settings",
            )
        )
        return {"version": saved, "archive": ""}
    notes.append(
        notice(
            "left_by_hand",
            "UCP is not restored, because no backup of it can be read and the survivor's data could not be saved: %s"
            % fatal,
            "copy a backup that holds UCP into cluster-backups/, set its key if it has one, and resume the job",
        )
    )
    return {}


def save_survivor(node: Node, text: str) -> str:
    """Returns why that has failed, or "". The tool may wait for a majority for ever."""
    usual, node.s["tool_wait"] = node.s["tool_wait"], min(node.s["tool_wait"], node.s["wait"])
    try:
        fatal = str(take(node, text))
    except Problem as problem:
        node.vendor("ucp-backup").discard()
        fatal = str(problem).partition(";")[0]
    node.s["tool_wait"] = usual
    if not fatal:
        keep(text)
        node.changes.append("backed UCP %s up to %s" % (text, path_of(text)))
    return fatal


def reinstall(node: Node) -> Dict[str, Any]:
    note, brought = read_note(note_path(node)), node.module.params["archive"]
    node.s["version"] = note["version"]
    try:
        with activated(node):
            if note["state"] == REMOVED:
                run_restore(node, note["archive"] or brought)
                write_note(note_path(node), dict(note, state=RESTORED), durable=True)
            notes = renew_certificate(node)
            await_controller(node)
            notes += late_nodes(node) if node.module.params["recovers"] else []
    finally:
        if brought:
            discard(brought)
    write_note(note_path(node), dict(note, state=DONE), durable=True)
    return {"notes": notes}


@contextlib.contextmanager
def activated(node: Node) -> Iterator[None]:
    """UCP reaches only an active node, and the survivor of a recovery may be drained."""
    wanted, own = node.s["availability"], node.member()["NodeID"]
    if wanted != "active":
        node.swarm.set_spec(own, Availability="active")
        node.s["availability"] = "active"
    try:
        yield
    finally:
        if wanted != "active":
            node.swarm.set_spec(own, Availability=wanted)


def restore_words(node: Node) -> List[str]:
    """The tool takes no id, no login and no --pull."""
    version = parsed(node.s["version"]) or (0, 0, 0)
    words = (["restore"] if can(version, "restore") else ["install", "--from-backup"]) + [
        "--host-address",
        node.member()["NodeAddr"],
    ]
    for name in node.s["names"]:
        words += ["--san", name]
    if can(version, "restore-options"):
        words += ["--swarm-grpc-port", str(node.s["grpc_port"])] + (
            ["--force-minimums"] if node.s["force_minimums"] else []
        )
    return words


def run_restore(node: Node, archive: str) -> None:
    text = node.s["version"]
    image = image_of(text, node.s["image"])
    if not node.vendor("ucp-restore").pending():
        pull = node.fetch_images(text)
        fatal = "" if pull == "never" else node.tool("ucp-images", image, ["images", "--pull", pull])["fatal"]
        if fatal:
            raise Problem("the backup needs the images of UCP %s: %s" % (text, fatal))
        drop_own_address(node)
    key = node.ask("/swarm/unlockkey").get("UnlockKey") or ""
    answer = node.tool("ucp-restore", image, restore_words(node), env={"UNLOCK_KEY": key}, feed=archive)
    if answer["code"] != 0:
        raise Problem("UCP %s cannot be restored: %s" % (text, node.failure(answer)))
    node.changes.append("restored UCP %s" % text)


def drop_own_address(node: Node) -> None:
    """UCP renews the certificate when this label changes, so there must be something to add to it after the restore."""
    member = node.member()
    labels = node.ask("/nodes/%s" % member["NodeID"])["Spec"].get("Labels") or {}
    names = labels.get(NAMES_LABEL, "").split(",")
    if member["NodeAddr"] in names:
        node.swarm.set_spec(
            member["NodeID"],
            Labels=dict(labels, **{NAMES_LABEL: ",".join(name for name in names if name != member["NodeAddr"])}),
        )


def renew_certificate(node: Node) -> List[Dict[str, Any]]:
    """The controller comes back with the certificate of the saved manager.

    Returns a warning if only the operator can renew it.
    """
    wrong = still_wrong(lambda: node.hindrance() or node.controller().ping()["message"], node.s["wait"], PAUSE)
    if wrong:
        raise Problem("the restored UCP does not start within %d s: %s" % (node.s["wait"], wrong))
    wanted = node.s["names"] + [node.member()["NodeAddr"]]
    there = [spelled(name) for name in node.controller().names()]
    if all(spelled(name) in there for name in wanted):
        return []
    if OWN_CERTIFICATE in node.s["install_options"] or operators_certificate(node.containers()):
        return [
            notice(
                "ucp_certificate",
                "the controller has your certificate from the backup, which names only %s" % ", ".join(there),
                "give UCP a new one if clients use the address of this manager",
            )
        ]
    node.s["names"] = wanted
    name_controller(node)
    return []


def await_controller(node: Node) -> None:
    try:
        wait_until_fine(node)
    except Problem:
        if not node.is_refused():
            raise
        raise Problem(
            "UCP is restored, and has the password that %s had at the time of the backup: put that one into"
            " ucp_admin_password or ucp_admin_password_file, and resume the job" % node.s["username"]
        ) from None


def late_nodes(node: Node) -> List[Dict[str, Any]]:
    """The workers are no part of a recovery, so this is its only look at them."""
    expected = {
        one["ID"]: one["Description"]["Hostname"]
        for one in node.ask("/nodes")
        if one["Status"]["State"] == "ready" and one["Spec"]["Role"] == "worker"
    }

    def late() -> str:
        listed = nodes_of(node)
        return ", ".join(sorted(name for node_id, name in expected.items() if complaint_about(listed, node_id)))

    wrong = still_wrong(late, node.s["wait"], PAUSE)
    return (
        [
            notice(
                "ucp_not_ready",
                "the restored UCP is not ready on all workers: %s" % wrong,
                "run `clusterctl node update` on them",
            )
        ]
        if wrong
        else []
    )
