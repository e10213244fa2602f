#!/usr/bin/python
"""Saves the data of a swarm, restores it, and brings the workers back."""

DOCUMENTATION = r"""
module: swarm_data
short_description: Save or restore the data of a swarm
description:
  - C(save) copies the data of this manager into an archive on the node, and returns its C(path) and a C(report) without
    secrets.
  - C(restore) starts a swarm of one manager from O(archive), and removes that file. It returns warnings as C(notices).
  - C(redirect) sends a worker's calls to its old managers to O(address) for a while.
  - C(roll) runs on a restored manager and returns C(manager), which C(reconnect) needs on the worker O(node_id).
  - C(reconnect) waits until the worker works with the new managers. Otherwise the worker leaves, and C(left) says why.
options:
  op: {type: str, required: true, choices: [save, restore, redirect, roll, reconnect], description: The step.}
  wait: {type: int, default: 0, description: Seconds to wait for the state that the step is about.}
  cold: {type: bool, default: false, description: "The swarm has no majority, so only the disk is read (save)."}
  unlock_key: {type: str, default: "", description: The key of a swarm with autolock.}
  archive: {type: str, default: "", description: The path of the archive on the node (restore).}
  sha256: {type: str, default: "", description: "Its digest, by which a second run knows the restored swarm (restore)."}
  force: {type: bool, default: false, description: "An older engine, or a manager at an address that only the backup
    names, is accepted (restore)."}
  begun: {type: list, elements: str, default: [], description: Names of other new managers that are in a swarm
    (restore).}
  address: {type: str, default: "", description: "The address of the first new manager, or of the worker (roll)."}
  data_address: {type: str, default: "", description: "Its address for the traffic between containers, if that is
    another one (restore)."}
  port: {type: int, default: 2377, description: The port of the managers.}
  gossip_port: {type: int, default: 7946, description: The port for traffic between engines.}
  managers: {type: list, elements: str, default: [], description: The addresses of all new managers.}
  members: {type: list, elements: dict, default: [], description: "The lost managers, as C({name, addr, ids})."}
  shunned: {type: list, elements: str, default: [], description: Ids of members that must not be redirected.}
  name: {type: str, default: "", description: "This node's name in the inventory (restore), or the worker's host name
    (roll)."}
  saved_by: {type: str, default: "", description: The name of the node that was saved (restore).}
  leave_data: {description: The services that may start without their data (restore)., type: list, elements: str,
    default: []}
  new_managers: {type: list, elements: str, default: [], description: The names of all new managers (restore).}
  faults: {type: list, elements: dict, default: [], description: The faults of engines that lose data (restore).}
  node_id: {type: str, default: "", description: The worker's id (roll).}
  recorded: {type: str, default: "", description: The id that the controller has for the worker (reconnect).}
  manager: {type: dict, default: {}, description: The result of C(roll).}
  records: {type: dict, default: {}, description: "The variable C(clusterctl_records) (save, restore)."}
  socket: {type: path, default: /var/run/docker.sock, description: The engine's socket.}
author: [clusterctl]
"""

from functools import partial
from typing import Any, Callable, Dict, Union

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_engine import Engine, EngineError
from ansible.module_utils.clusterctl_problem import Problem, code_of, in_words
from ansible.module_utils.swarm.recovery.reconnect import Reconnector
from ansible.module_utils.swarm.recovery.redirect import Redirects
from ansible.module_utils.swarm.recovery.restore import Restorer
from ansible.module_utils.swarm.recovery.save import Saver


def main() -> None:
    text, flag = {"type": "str", "default": ""}, {"type": "bool", "default": False}
    texts = {"type": "list", "elements": "str", "default": []}
    module = AnsibleModule(
        argument_spec={
            "op": {"type": "str", "required": True, "choices": ["save", "restore", "redirect", "roll", "reconnect"]},
            "wait": {"type": "int", "default": 0},
            "cold": flag,
            "force": flag,
            "unlock_key": dict(text, no_log=True),
            "archive": text,
            "sha256": text,
            "address": text,
            "data_address": text,
            "node_id": text,
            "recorded": text,
            "name": text,
            "saved_by": text,
            "port": {"type": "int", "default": 2377},
            "gossip_port": {"type": "int", "default": 7946},
            "begun": texts,
            "managers": texts,
            "shunned": texts,
            "new_managers": texts,
            "leave_data": texts,
            "members": {"type": "list", "elements": "dict", "default": []},
            "faults": {"type": "list", "elements": "dict", "default": []},
            "manager": {"type": "dict", "default": {}},
            "records": {"type": "dict", "default": {}},
            "socket": {"type": "path", "default": "/var/run/docker.sock"},
        }
    )
    reconnector = partial(Reconnector, redirects=Redirects(module))
    steps: Dict[str, Callable[[Engine, Dict[str, Any]], Union[Saver, Restorer, Reconnector]]] = {
        "save": Saver,
        "restore": Restorer,
        "redirect": reconnector,
        "roll": reconnector,
        "reconnect": reconnector,
    }
    step = steps[module.params["op"]](Engine(module.params["socket"]), module.params)
    try:
        answer = getattr(step, module.params["op"])()
    except (Problem, EngineError, OSError) as error:
        module.fail_json(msg=in_words(error), changes=step.changes, **code_of(error))
    module.exit_json(changed=bool(step.changes), changes=step.changes, **answer)


if __name__ == "__main__":
    main()
