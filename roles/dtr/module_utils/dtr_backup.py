"""The vendor's backup of the registry.

It holds settings, keys and metadata, but no images, and the registry keeps running.
"""

import os
import shutil

from typing import Any, Dict

from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_vendor_backup import described, save_archive
from ansible.module_utils.dtr_storage import place_of

FOLDER = "/var/lib/clusterctl-node/dtr-backup"


def backup(node: Any) -> Dict[str, Any]:
    """The door backup. It uses the tool of the running version, which may differ from dtr_version."""
    node.follow()
    here = node.here()
    if not here:
        raise Problem("%s carries no replica of the registry: take the backup on a node that does" % node.name)
    mine, path = here[0], os.path.join(FOLDER, "dtr.tar")
    trouble = mine.container_problem() or node.web(mine).trouble()
    if trouble:
        raise Problem(
            "the registry cannot be backed up on %s: %s. Repair this replica, or take the backup on another one"
            % (node.name, trouble)
        )
    storage = place_of(node.engine, mine)
    fatal = save_archive(
        lambda: node.run_tool("backup", ["--existing-replica-id", mine.id], mine.version, save=path), path
    )
    if fatal:
        raise Problem("the backup of the registry failed: %s" % fatal)
    answer: Dict[str, Any] = described("dtr", mine.version, path)
    answer["report"].update(member_id=mine.id, storage=storage)
    return answer


def remove_backup(node: Any) -> None:
    """Removes what an interrupted backup has left, because it holds the registry's keys."""
    if os.path.isdir(FOLDER):
        node.vendor("backup").discard()
        shutil.rmtree(FOLDER)
