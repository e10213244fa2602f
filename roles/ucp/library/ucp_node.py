#!/usr/bin/python
"""UCP on one node: everything the doors of the role need, each door in one or two module runs."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: ucp_node
short_description: Install, verify, upgrade and remove Docker UCP (MKE 3) on one node
description:
  - C(check) looks for what would be in the way and changes nothing.
  - C(cluster) runs on the peer, and tells the cluster's version and the risks that it lives with. It changes nothing.
  - C(ask) runs on a manager, and waits until UCP lists the nodes in O(about) as ready. It changes nothing.
  - C(images) brings the images of the wanted version from the operator's mirror.
  - C(remains) removes backups and logs from a node that leaves, and warns of what only a reboot removes.
  - C(look) tells the version and the state of UCP on this node, and on a manager what the controller thinks of all
    nodes. It changes nothing.
  - C(converge) installs UCP when the swarm of this manager has none. Everywhere else UCP's own agents do the work; the
    module waits for them and
    says what hinders them.
  - C(compare) lists in C(changes) what C(converge) would do, and changes nothing.
  - C(upgrade) gives the vendor's command on the manager with O(leads), and waits until this node has the wanted
    version.
  - C(backup) runs on a manager, and writes the vendor's archive to the file in C(path). C(settle) waits until UCP is
    ready again.
  - C(uninstall) and C(reinstall) run on the only manager after a restore or a recovery, and between them
    C(remove_leftovers) on the other nodes.
  - C(release) lets UCP upgrade the workers in O(members). It runs on a manager.
  - C(forget) ends when UCP does not list O(members) any more. It runs on a manager.
  - C(leave) ends commands that are under way. With O(last) it uninstalls UCP from the cluster, else it waits until UCP
    has removed the controller.
  - C(clean) removes containers and volumes from a node that is in no swarm.
  - Commands of the vendor's tool run as units of their own. A run that follows one that was broken off waits for its
    command.
options:
  operation:
    type: str
    required: true
    choices: [check, cluster, look, ask, converge, compare, images, upgrade, backup, settle, release, forget, remains,
      leave, clean, uninstall,
              remove_leftovers, reinstall]
  settings: {type: dict, required: true, description: What the operator wants. See the role's vars/main.yml.}
  run_id: {type: str, default: "", description: Id of the run. It is part of the names of units.}
  leads: {type: bool, default: false, description: This manager gives the vendor's command in an upgrade.}
  backups: {type: list, elements: dict, default: [], description: What the door backup has reported in this job
    (C(upgrade)).}
  members: {type: list, elements: dict, default: [], description: "Members as C({name, addr, ids}) (C(release),
    C(forget))."}
  about: {type: dict, default: {}, description: The seconds to wait for each node id (C(ask)).}
  undo: {type: bool, default: false, description: The cleanup undoes a failed commission (C(remains)).}
  commissioned: {type: bool, default: false, description: UCP was verified on this node before (C(check)).}
  cluster_risks: {type: list, elements: str, default: [], description: The codes that C(cluster) has told (C(check)).}
  last: {type: bool, default: false, description: No other manager stays (C(leave)).}
  swarm_stays: {type: bool, default: false, description: The swarm stays without UCP (C(leave)).}
  cluster: {type: str, default: "", description: The version of UCP that the cluster has (C(check)).}
  engine: {type: dict, default: {}, description: "C(family), C(edition), C(package) and C(version) of the engine that is
    wanted (C(check))."}
  archives: {type: list, elements: str, default: [], description: Archives with the images of the wanted version
    (C(check)).}
  password_file: {type: str, default: "", description: Where the administrator's password was read (C(check)).}
  license_file: {type: str, default: "", description: Where the licence was read (C(check)).}
  saved_version: {type: str, default: "", description: "The version in the backup; empty if there is none
    (C(uninstall))."}
  recovers: {type: bool, default: false, description: "This manager has survived, so it has data of its own
    (C(uninstall), C(reinstall))."}
  idle: {type: list, elements: str, default: [], description: The ids of the nodes that keep their containers
    (C(remove_leftovers)).}
  archive: {type: str, default: "", description: "The backup's file on the node, which is removed afterwards
    (C(reinstall))."}
author: [clusterctl]
"""

from typing import Any, Callable, Dict

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.clusterctl_problem import Problem, in_words
from ansible.module_utils.ucp_backup import backup
from ansible.module_utils.ucp_check import check, cluster
from ansible.module_utils.ucp_converge import compare, converge, images
from ansible.module_utils.ucp_leave import clean, leave, remains
from ansible.module_utils.ucp_node import Node
from ansible.module_utils.ucp_ready import wait_until_fine
from ansible.module_utils.ucp_removal import remove_leftovers_of_peer
from ansible.module_utils.ucp_restore import reinstall, uninstall
from ansible.module_utils.ucp_upgrade import release, upgrade
from ansible.module_utils.ucp_verify import ask, forget, look

OPERATIONS: Dict[str, Callable[[Node], Dict[str, Any]]] = {
    "check": check,
    "cluster": cluster,
    "look": look,
    "ask": ask,
    "converge": converge,
    "compare": compare,
    "images": images,
    "upgrade": upgrade,
    "backup": backup,
    "settle": wait_until_fine,
    "release": release,
    "forget": forget,
    "remains": remains,
    "leave": leave,
    "clean": clean,
    "uninstall": uninstall,
    "remove_leftovers": remove_leftovers_of_peer,
    "reinstall": reinstall,
}
TEXT = {"type": "str", "default": ""}
SECRET = {"type": "str", "default": "", "no_log": True}
LIST = {"type": "list", "elements": "str", "default": []}
SETTINGS = {
    "role": {"type": "str", "required": True, "choices": ["manager", "worker"]},
    "version": TEXT,
    "image": TEXT,
    "username": {"type": "str", "default": "admin"},
    "password": SECRET,
    "license": SECRET,
    "names": LIST,
    "controller_port": {"type": "int", "default": 443},
    "swarm_port": {"type": "int", "default": 2376},
    "grpc_port": {"type": "int", "default": 2377},
    "pull": {"type": "str", "default": "missing", "choices": ["missing", "always", "never"]},
    "registry_username": TEXT,
    "registry_password": SECRET,
    "force_minimums": {"type": "bool", "default": False},
    "install_options": LIST,
    "upgrade_options": LIST,
    "pod_cidr": TEXT,
    "service_cidr": TEXT,
    "swarm_pools": LIST,
    "accept_risks": LIST,
    "backup": {"type": "bool", "default": True},
    "availability": {"type": "str", "default": "active"},
    "wait": {"type": "int", "default": 600},
    "tool_wait": {"type": "int", "default": 3600},
    "verify_wait": {"type": "int", "default": 30},
    "answer_wait": {"type": "int", "default": 20},
    "leave_wait": {"type": "int", "default": 120},
}
ARGUMENTS = {
    "operation": {"type": "str", "required": True, "choices": list(OPERATIONS)},
    "settings": {"type": "dict", "required": True, "options": SETTINGS},
    "run_id": TEXT,
    "leads": {"type": "bool", "default": False},
    "members": {"type": "list", "elements": "dict", "default": []},
    "undo": {"type": "bool", "default": False},
    "commissioned": {"type": "bool", "default": False},
    "cluster_risks": LIST,
    "backups": {"type": "list", "elements": "dict", "default": []},
    "saved_version": TEXT,
    "recovers": {"type": "bool", "default": False},
    "idle": LIST,
    "archive": TEXT,
    "about": {"type": "dict", "default": {}},
    "last": {"type": "bool", "default": False},
    "swarm_stays": {"type": "bool", "default": False},
    "cluster": TEXT,
    "engine": {"type": "dict", "default": {}},
    "archives": LIST,
    "password_file": dict(TEXT, no_log=False),
    "license_file": TEXT,
}


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENTS, supports_check_mode=True)
    node = Node(module)
    try:
        answer = OPERATIONS[module.params["operation"]](node)
    except (Problem, EngineError, OSError) as problem:
        module.fail_json(msg=in_words(problem), changes=node.changes)
    finally:
        node.session.end()
    answer.setdefault("changed", bool(node.changes))
    module.exit_json(changes=node.changes, **answer)


if __name__ == "__main__":
    main()
