"""The quick look at a replica of the registry. Its front page needs no login, and fails while the storage does."""

import re

from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.look_node import Fact, Node, fact

UNITS = ("clusterctl-registry.service",)
FILES = ("/etc/clusterctl-registry/*", "/etc/systemd/system/clusterctl-registry.service")


def look(node: Node) -> Fact:
    node.require_units(UNITS)
    port = "".join(re.findall(r'addr: ":(\d+)"', read_text("/etc/clusterctl-registry/config.yml")))
    status = node.http_status("https://127.0.0.1:%s/" % port)
    return fact({200: "", 503: "the replica cannot reach its storage"}.get(status, "the replica does not answer"), patience=15)
