#!/usr/bin/python
"""volplugin on one node: everything that the doors of the role need beside the member of its store."""

DOCUMENTATION = r"""
module: volplugin_node
short_description: Prepare, run, verify and remove volplugin on a node
description:
  - C(check) looks for what would be in the way and changes nothing.
  - C(prepare) brings the user, the programs and the firewall of the store. When the archive is on the control host and
    this node does not have its
    release, C(upload) says where the archive is wanted, and nothing else is done.
  - C(run) starts the daemons of this node, and on managers uploads global settings and policies.
  - C(compare) lists in C(changes) what C(prepare) and C(run) would do, and changes nothing.
  - C(verify) reports volplugin as seen from the node. For each policy it makes, mounts and removes a volume through
    Docker.
  - C(save) writes the records of the store to the file in C(path), and C(restore) adds those of O(archive) to it.
  - C(resign) stops the supervisor of a manager that is about to leave the store, so that another one takes over at
    once.
  - C(wipe) removes what the level promises. The member of the store has to be gone before (C(etcd_node)).
options:
  operation: {type: str, required: true, choices: [check, prepare, run, compare, verify, save, restore, resign, wipe]}
  settings: {type: dict, required: true, description: Where things are and what they shall be. See the role's
    vars/main.yml.}
  member: {type: dict, default: {}, description: What C(etcd_node) reports of the store's member on this node
    (C(verify)).}
  store_waits: {type: bool, default: false, description: "The store has no majority before other managers had their
    turn: they upload the settings (C(run))."}
  family: {type: str, default: "", description: Family of the operating system (C(check)).}
  package: {type: str, default: "", description: The package that holds etcd (C(check)).}
  etcd_version: {type: str, default: "", description: The version that is wanted of it (C(check)).}
  etcd_found: {type: str, default: "", description: "The version that it will have, if role etcd has found out already
    (C(check))."}
  newcomer: {type: bool, default: false, description: The node is about to be commissioned (C(check)).}
  existing: {type: str, default: "", description: What the commission does with what the node holds (C(check)).}
  archive: {type: str, default: "", description: "The file that C(save) has written, which is removed afterwards
    (C(restore))."}
  proxies: {type: dict, default: {}, description: The environment of the download (C(prepare)).}
  level: {type: str, default: state, choices: [membership, state, packages, images]}
author: [clusterctl]
"""

RETURN = r"""
changes: {description: what was done, type: list, elements: str, returned: always}
upload: {description: "where the archive is wanted, or an empty text", type: str, returned: C(prepare)}
has_store: {description: a member of the store is or was on this node, type: bool, returned: C(prepare)}
has_data: {description: it holds data, type: bool, returned: C(prepare)}
"""

import os

from typing import Any, Dict

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_network import NAME
from ansible.module_utils.clusterctl_problem import Problem, in_words
from ansible.module_utils.etcd_data import holds_data
from ansible.module_utils.volplugin_check import check
from ansible.module_utils.volplugin_layout import SUPERVISOR, parts, stopped
from ansible.module_utils.volplugin_node import Node
from ansible.module_utils.volplugin_records import restore, save
from ansible.module_utils.volplugin_release import UPLOAD, with_source
from ansible.module_utils.volplugin_settings import Settings
from ansible.module_utils.volplugin_verify import verify
from ansible.module_utils.volplugin_wipe import wipe


def prepare(node: Node) -> Dict[str, Any]:
    ready = node.prepare()
    return {
        "upload": "" if ready else UPLOAD,
        "has_store": node.has_store(),
        "has_data": holds_data(node.s["data_dir"]),
    }


def run(node: Node) -> Dict[str, Any]:
    for wanted in node.wanted_daemons(node.servers()).values():
        node.apply(wanted)
    if node.s["store"] and not node.module.params["store_waits"]:
        node.changes += Settings(node.s, node.dry).converge()
    return {}


def compare(node: Node) -> Dict[str, Any]:
    node.dry = True
    if node.has_store() and not node.s["store"]:
        node.changes.append("removed the member of the store")
    return run(node) if node.prepare() else {}


def report(node: Node) -> Dict[str, Any]:
    return {"fact": verify(node, node.module.params["member"])}


def resign(node: Node) -> Dict[str, Any]:
    node.apply(parts(units=[stopped(SUPERVISOR)]))
    return {}


def remove(node: Node) -> Dict[str, Any]:
    wipe(node, node.module.params["level"])
    return {}


OPERATIONS = {
    "check": check,
    "prepare": prepare,
    "run": run,
    "compare": compare,
    "verify": report,
    "save": save,
    "restore": restore,
    "resign": resign,
    "wipe": remove,
}
TEXT = {"type": "str", "default": ""}
SETTINGS = {
    "name": {"type": "str", "required": True},
    "address": TEXT,
    "managers": {"type": "list", "elements": "dict", "default": []},
    "store": {"type": "bool", "required": True},
    "driver": {"type": "bool", "required": True},
    "version": TEXT,
    "archive": TEXT,
    "archive_found": {"type": "bool", "default": False},
    "url": TEXT,
    "checksum": TEXT,
    "networks": {"type": "list", "elements": "str", "default": []},
    "firewall": TEXT,
    "data_dir": {"type": "path", "required": True},
    "etcd_port": {"type": "int", "required": True},
    "peer_port": {"type": "int", "required": True},
    "api_port": {"type": "int", "required": True},
    "plugin_name": {"type": "str", "required": True},
    "firewall_watch": TEXT,
    "registry_volume": {"type": "dict", "default": {}},
    "python": TEXT,
    "supervise": TEXT,
    "start_driver": TEXT,
    "in_cluster": {"type": "bool", "default": False},
    "global": {"type": "dict", "default": {}},
    "policies": {"type": "dict", "default": {}},
    "trials": {"type": "dict", "default": {}},
    "wait": {"type": "int", "default": 60},
    "verify_wait": {"type": "int", "default": 10},
    "trial_wait": {"type": "int", "default": 30},
    "download_wait": {"type": "int", "default": 60},
    "skips_trials": {"type": "bool", "default": False},
}
ARGUMENTS = {
    "operation": {"type": "str", "required": True, "choices": list(OPERATIONS)},
    "settings": {"type": "dict", "required": True, "options": SETTINGS},
    "member": {"type": "dict", "default": {}},
    "archive": TEXT,
    "store_waits": {"type": "bool", "default": False},
    "family": TEXT,
    "package": TEXT,
    "etcd_version": TEXT,
    "etcd_found": TEXT,
    "existing": TEXT,
    "newcomer": {"type": "bool", "default": False},
    "proxies": {"type": "dict", "default": {}},
    "level": {"type": "str", "default": "state", "choices": ["membership", "state", "packages", "images"]},
}


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENTS)
    # A task's `environment` would stand on a command line, with the passwords of the proxies.
    os.environ.update({name: str(value) for name, value in module.params["proxies"].items() if value})
    module.params["settings"] = with_source(module.params["settings"])
    node = Node(module)
    try:
        for name in (node.s["name"], node.s["plugin_name"]):
            if not NAME.match(name):
                raise Problem("%r can be the name of neither a node nor a driver" % name)
        result = OPERATIONS[module.params["operation"]](node)
    except (Problem, OSError) as error:
        module.fail_json(msg=in_words(error), changes=node.changes)
    module.exit_json(changed=bool(node.changes) and not node.dry, changes=node.changes, **result)


if __name__ == "__main__":
    main()
