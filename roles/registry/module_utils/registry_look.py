"""The quick look at a registry's client. It does not ask the registry, because the engine would log each such question.
"""

import os
import pwd

from typing import List

from ansible.module_utils.clusterctl_notes import read_note
from ansible.module_utils.look_engine import answering_engine
from ansible.module_utils.look_node import Fact, Fault, Node, fact

NOTE = "/var/lib/clusterctl-node/services/registry.json"
FILES = (NOTE,)
DEFAULTS = {"registry_provider": "dtr", "registry_address": "", "scheduler_provider": "swarm-mode"}


def files(_node: Node) -> List[str]:
    note = read_note(NOTE)
    return (["/etc/docker/certs.d/%s/ca.crt" % note.get("address")] if note.get("authority") else []) + (
        [os.path.join(pwd.getpwuid(0).pw_dir, ".docker", "config.json")] if note.get("login") else []
    )


def look(node: Node) -> Fact:
    given = node.variables(DEFAULTS)
    address = "" if given["registry_provider"] == "none" else given["registry_address"]
    # Verify tolerates silence if the registry is the cluster's own.
    is_own = given["registry_provider"] == "distribution" or (
        given["registry_provider"],
        given["scheduler_provider"],
    ) == ("dtr", "ucp-swarm")
    try:
        if address and not is_own and read_note(NOTE).get("address") == address:
            answering_engine(node)
    except Fault as fault:
        return fault.fact(endpoint=address)
    return fact(endpoint=address)
