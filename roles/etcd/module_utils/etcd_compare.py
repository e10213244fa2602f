"""Names what a converge would change on a healthy member, without changing it."""

import base64
import os

from typing import Any, Dict

from ansible.module_utils.clusterctl_machine import read_bytes, read_text
from ansible.module_utils.etcd_config import outdated, write, write_settings
from ansible.module_utils.etcd_prepare import config_directory, request_command


def compare(node: Any) -> Dict[str, Any]:
    """Also returns what the control host needs to judge the certificates."""
    node.files.check, node.files.before_change = True, lambda: None
    node.address = node.find_address()
    if not node.module.get_bin_path("etcd") or not os.path.exists(node.s["config"]):
        node.changes.append("installed the member")
        return {"changed": False, "csr": ""}
    write_settings(node)
    if "wrote %s" % node.s["config"] in node.changes or outdated(node):
        node.changes.append("restarted %s" % node.s["unit"])
    if not node.s["secure"]:
        return {"changed": False}
    node.files.directory(config_directory(node))
    if node.files.attributes(node.s["key"], 0o600, node.s["user"], node.s["user"]):
        node.changes.append("set mode or owner of %s" % node.s["key"])
    for name in ("ca", "crt", "revoked"):
        write(node, name, read_bytes(node.s[name]))  # This compares only mode and owner.
    return {"changed": False, "address": node.address, "has_data": node.data() is not None, "csr": node.run(*request_command(node))[1],
            "certificate": read_text(node.s["crt"]), "authority": read_text(node.s["ca"]),
            "revoked": base64.b64encode(read_bytes(node.s["revoked"])).decode()}
