"""Lets verify judge a member by the settings that it runs with, because other wanted ones are only drift."""

import re

from typing import Any, Dict, List, Tuple

from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.clusterctl_network import host_of, interfaces
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.etcd_names import port_of


def applied_places(config: str) -> Tuple[str, str]:
    """Returns the data folder and the endpoint that a member's file names. Each is "" if the file does not."""
    text = read_text(config)
    folder = re.search(r'^data-dir: "([^"\\]+)"$', text, re.M)
    url = re.search(r'^advertise-client-urls: "(\S+:\d+)"$', text, re.M)
    return folder.group(1) if folder else "", url.group(1) if url else ""


def wanted_address(node: Any) -> str:
    try:
        return str(node.find_address())
    except Problem:
        return ""


def use_applied_settings(node: Any) -> List[str]:
    """Puts the data folder, port and address of the member's file into `node`.

    Returns the changes that an update would make for them.
    """
    folder, url = applied_places(node.s["config"])
    if not folder or not url:
        return []
    address, port = host_of(url), port_of(url)
    applied: Dict[str, Any] = {
        name: value for name, value in (("data_dir", folder), ("client_port", port)) if node.s[name] != value
    }
    # A member whose address the machine has lost is broken, and verify says so.
    if address != wanted_address(node) and any(
        one["local"] == address for found in interfaces(node.module).values() for one in found
    ):
        applied.update(address=address, explicit=True)
    if "client_port" in applied:
        node.peers = node.peers + [
            dict(peer, port=port) for peer in node.peers
        ]  # The others may have been updated or not.
    node.s.update(applied)
    return ["wrote " + node.s["config"]] if applied else []
