"""Gives a node the data of a cluster of one member, made from a snapshot. A converge then starts it."""

import hashlib
import os
import re
import shutil

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_notes import read_note, write_note
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_transfer import discard
from ansible.module_utils.etcd_config import write_files
from ansible.module_utils.etcd_own_programs import own_program
from ansible.module_utils.etcd_service import stop

# The note lies in the member's folder, so it arrives and goes together with the data.
NOTE = "clusterctl-restored.json"
PAGE = 512
REVISION_BUMP = 10**9  # This covers a week of 1,500 writes a second.


def minor(version: str) -> List[int]:
    return [int(part) for part in re.findall(r"\d+", version)[:2]]


def refuse_older(node: Any, saved: str) -> None:
    own = node.must(own_program("etcd") or "etcd", "--version").partition("\n")[0].rpartition(" ")[2]
    if minor(own) < minor(saved):
        raise Problem(
            "the backup comes from etcd %s, which %s cannot read: set etcd_version, or etcd_archive" % (saved, own)
        )


def restore_command(node: Any, snapshot: str, folder: str) -> List[str]:
    """etcdutl came with 3.5, and etcdctl lost this command with 3.6. Only a snapshot that a member has sent ends in a
    digest.
    """
    own = own_program("etcdctl")
    tool = own_program("etcdutl") if own else node.module.get_bin_path("etcdutl")
    command = [
        tool if tool and os.path.exists(tool) else own or "etcdctl",
        "snapshot",
        "restore",
        snapshot,
        "--data-dir",
        folder,
        "--name",
        node.s["name"],
        "--initial-cluster",
        "%s=%s" % (node.s["name"], node.peer_url),
        "--initial-advertise-peer-urls",
        node.peer_url,
        "--initial-cluster-token",
        "restored-" + os.urandom(8).hex(),
    ]
    # Clients that watch keys would otherwise wait for revisions that they have seen already, and miss the changes up to
    # there.
    if "--bump-revision" in node.module.run_command(command[:3] + ["--help"], environ_update={"ETCDCTL_API": "3"})[1]:
        command += ["--bump-revision", str(REVISION_BUMP), "--mark-compacted"]
    return command + ([] if os.path.getsize(snapshot) % PAGE == hashlib.sha256().digest_size else ["--skip-hash-check"])


def put_in_place(node: Any, snapshot: Dict[str, str]) -> None:
    work = os.path.join(os.path.dirname(node.member_folder), "clusterctl-restore")
    shutil.rmtree(work, ignore_errors=True)
    try:
        code, out, error = node.module.run_command(
            restore_command(node, snapshot["path"], work), environ_update={"ETCDCTL_API": "3"}
        )
        if code != 0:
            raise Problem("the snapshot of etcd cannot be restored: %s" % node.client.reason(None, error or out))
        write_note(os.path.join(work, "member", NOTE), {"sha256": snapshot["sha256"]}, durable=True)
        node.must("chown", "-R", "%s:" % node.s["user"], "--", work)
        os.rename(os.path.join(work, "member"), node.member_folder)
    finally:
        shutil.rmtree(work, ignore_errors=True)
    node.changes.append("restored the snapshot")


def restore(node: Any) -> Dict[str, Any]:
    snapshot = node.module.params["snapshot"]
    try:
        if read_note(os.path.join(node.member_folder, NOTE)).get("sha256") == snapshot["sha256"]:
            return {}
        if node.data():
            raise Problem("%s holds other data of etcd; decommission this node to delete them" % node.s["data_dir"])
        refuse_older(node, snapshot.get("version") or "")
        node.address = node.find_address()
        stop(node)
        node.remove_data()
        write_files(node)  # Data without the certificate of our authority would count as another cluster's.
        put_in_place(node, snapshot)
    finally:
        discard(snapshot["path"])
    return {}
