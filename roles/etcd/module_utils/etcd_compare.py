"""Names what a converge would change on a healthy member, without changing it."""

import base64
import os

from typing import Any, Dict

from ansible.module_utils.clusterctl_late_disks import compare_disk
from ansible.module_utils.clusterctl_machine import read_bytes, read_text
from ansible.module_utils.etcd_config import outdated, write, write_settings
from ansible.module_utils.etcd_own_programs import has_release, in_use
from ansible.module_utils.etcd_prepare import config_directory, request_command
from ansible.module_utils.etcd_without_package import add_unit


def compare_programs(node: Any) -> bool:
    """Returns whether the member would get other programs.

    Members of other roles only follow the choice of the role etcd.
    """
    release = node.module.params["release"]
    if node.s["own_unit"] or not (release or in_use()):
        return False
    if release and in_use() and has_release(release):
        add_unit(node)
        return False
    node.changes.append(
        "installed etcd %s from its archive" % release["version"] if release else "installed etcd from its package"
    )
    return True


def compare(node: Any) -> Dict[str, Any]:
    """Also returns what the control host needs to judge the certificates."""
    node.files.check, node.files.before_change = True, lambda: None
    node.address = node.find_address()
    if not (in_use() or node.module.get_bin_path("etcd")) or not os.path.exists(node.s["config"]):
        node.changes.append("installed the member")
        return {"changed": False, "csr": ""}
    write_settings(node)
    node.changes += compare_disk(node.module, node.s["unit"], node.s["data_dir"])
    if compare_programs(node) or "wrote %s" % node.s["config"] in node.changes or outdated(node):
        node.changes.append("restarted %s" % node.s["unit"])
    if not node.s["secure"]:
        return {"changed": False}
    node.files.directory(config_directory(node))
    if node.files.attributes(node.s["key"], 0o600, node.s["user"], node.s["user"]):
        node.changes.append("set mode or owner of %s" % node.s["key"])
    for name in ("ca", "crt", "revoked"):
        write(node, name, read_bytes(node.s[name]))  # This compares only mode and owner.
    return {
        "changed": False,
        "address": node.address,
        "has_data": node.has_data(),
        "csr": node.run(*request_command(node))[1],
        "certificate": read_text(node.s["crt"]),
        "authority": read_text(node.s["ca"]),
        "revoked": base64.b64encode(read_bytes(node.s["revoked"])).decode(),
    }
