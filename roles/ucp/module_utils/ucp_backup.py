"""The vendor's backup, for the door backup and before an upgrade, where its tool wants a recent one.

Before 3.2 the tool stops UCP on this manager for a moment.
The archive has no passphrase, because the tool takes one only on its command line. It holds the keys that lie on this
manager anyway.
"""

import contextlib
import os
import re
import time

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_steps import Version, parsed
from ansible.module_utils.clusterctl_vendor_backup import described, save_archive
from ansible.module_utils.ucp_containers import AGENTS
from ansible.module_utils.ucp_node import Node
from ansible.module_utils.ucp_ready import wait_until_fine
from ansible.module_utils.ucp_versions import can, image_of

FOLDER = "/var/lib/clusterctl-node/ucp-backups"
KEPT = 3
RECENT = 3600  # A job that is resumed after more seconds takes a new backup.
BACKUP = r"ucp-\d+\.\d+\.\d+\.tar"


def path_of(text: str) -> str:
    return os.path.join(FOLDER, "ucp-%s.tar" % text)


def own_files(folder: str, pattern: str) -> List[str]:
    """Returns the files whose names this role gives. An operator may have put others beside them."""
    return [
        os.path.join(folder, name)
        for name in (os.listdir(folder) if os.path.isdir(folder) else [])
        if re.fullmatch(pattern, name)
    ]


def words_for(node: Node, image: str, version: Version) -> List[str]:
    if can(version, "live-backup"):
        return ["backup", "--no-passphrase"]
    # Some patch of 3.1 began to ask for this option.
    asks = version[:2] == (3, 1) and "--no-passphrase" in node.tool("ucp-id", image, ["backup", "--help"])["output"]
    return ["backup", "--id", node.identity(image)] + (["--no-passphrase"] if asks else [])


def upgrade_has_begun(node: Node, text: str) -> bool:
    """Returns whether this node or UCP's agents already have the version `text`."""
    return node.version() == text or any(
        str(((one["Spec"].get("TaskTemplate") or {}).get("ContainerSpec") or {}).get("Image", ""))
        .partition("@")[0]
        .endswith(":" + text)
        for one in node.ask("/services")
        if one["Spec"]["Name"].startswith(AGENTS)
    )


def take(node: Node, text: str) -> str:
    """Writes the archive with the tool of the running version, under a temporary name.

    Returns why that failed, or "".
    """
    path, image = path_of(text) + ".new", image_of(text, node.s["image"])
    words = words_for(node, image, parsed(text) or (0, 0, 0))
    return str(save_archive(lambda: node.tool("ucp-backup", image, words, save=path), path))


def keep(text: str) -> None:
    """Gives the new archive its lasting name, and removes the oldest ones."""
    os.replace(path_of(text) + ".new", path_of(text))
    for old in sorted(own_files(FOLDER, BACKUP), key=os.path.getmtime)[:-KEPT]:
        os.unlink(old)


def backup(node: Node) -> Dict[str, Any]:
    """The door backup.

    The archive stays on the node only before an upgrade; otherwise `temporary` tells the door to remove it.
    """
    text = node.version() if node.s["role"] == "manager" else ""
    if not text:
        raise Problem("this node is no manager of UCP: take the backup on one that is")
    if node.module.check_mode:
        return {}
    stays = node.s["backup"] and node.s["version"] != "" and not upgrade_has_begun(node, node.s["version"])
    fatal = take(node, text)
    if fatal:
        raise Problem("the backup of UCP failed: %s" % fatal)
    if stays:
        keep(text)
    return dict(
        described("ucp", text, path_of(text) + ("" if stays else ".new")),
        temporary=not stays,
        stopped=not can(parsed(text) or (0, 0, 0), "live-backup"),
    )


def back_up_before_upgrade(node: Node) -> None:
    """Does nothing if the door backup has just saved this version in the same job."""
    text = node.version()
    if any(
        one.get("version") == text and time.time() - one.get("taken", 0) < RECENT
        for one in node.module.params["backups"]
    ):
        return
    node.changes.append("backed UCP %s up to %s" % (text, path_of(text)))
    if node.module.check_mode:
        return
    fatal = take(node, text)
    if fatal:
        raise Problem(
            "UCP was not upgraded, because its backup failed: %s. Mend that, or take a backup yourself and set"
            " ucp_backup to false" % fatal
        )
    keep(text)
    wait_until_fine(node)


def remove_own_files(node: Node, folder: str, pattern: str) -> None:
    """The folder goes too, unless something else is in it."""
    for path in own_files(folder, pattern):
        node.changes.append("removed %s" % path)
        if not node.module.check_mode:
            os.unlink(path)
    if not node.module.check_mode:
        with contextlib.suppress(OSError):
            os.rmdir(folder)


def remove_backups(node: Node) -> None:
    """A machine that leaves must not keep the cluster's keys."""
    remove_own_files(node, FOLDER, BACKUP + r"(\.new)?")
