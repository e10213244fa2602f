#!/usr/bin/python
"""Tells what belongs to the operator from what belongs to clusterctl, at the beginning and at the end of a node's
service.
"""

DOCUMENTATION = r"""
module: clusterctl_ownership
short_description: Check, record and give back what was on a machine before its commission
description:
  - O(op=check) reports a swarm, etcd data, containers, volumes and other files in the data folders of which the
    controller has no record.
  - O(op=begin) records what is there before the first change. With O(existing=wipe) it deletes what the check has
    listed first.
  - O(op=begin_cleanup) returns the level of the cleanup and the services that it must leave alone.
  - O(op=packages) returns whether a cleanup may remove packages, and whether it may let them delete their data folders.
  - O(op=end_cleanup) restores replaced files, modes of folders, the host name and units, closes the record, and removes
    the gate.
options:
  op: {type: str, required: true, choices: [check, begin, begin_cleanup, packages, end_cleanup], description: The step.}
  existing: {type: str, default: "", choices: ["", refuse, keep, wipe], description: What a commission does with what it
    finds. Empty in other work.}
  returning: {type: bool, default: false, description: The controller has decommissioned this node before.}
  adopted: {type: bool, default: false, description: "The controller has adopted this node, so a cleanup leaves its
    engine unless O(existing=wipe)."}
  note: {type: dict, default: {}, description: "The note that O(op=begin) leaves on the node, and that O(op=check)
    renews on a node in service."}
  controller: {type: str, default: "", description: The controller's id.}
  order: {type: str, default: "", description: The id that a job shares with its continuations.}
  undo: {type: bool, default: false, description: The cleanup undoes the failed commission O(order).}
  level: {type: str, default: state, description: The level of the cleanup.}
  services: {type: list, elements: str, default: [], description: The node's services.}
  recorded: {type: str, default: "", description: The node's id in the swarm as the controller has recorded it.}
  managers: {type: list, elements: str, default: [], description: The addresses of the cluster's managers.}
  joins_through: {type: list, elements: str, default: [], description: The addresses of the manager whose swarm the
    cluster is built on.}
  availability: {type: str, default: active, description: The wanted availability.}
  docker_data_root: {type: path, default: /var/lib/docker, description: The engine's data folder.}
  etcd_data_dir: {type: path, default: /var/lib/etcd/clusterctl, description: The data folder of etcd.}
  etcd_authority: {type: str, default: "", description: The certificate of this cluster's etcd authority.}
author: [clusterctl]
"""

from typing import Any, Dict

from ansible.module_utils import clusterctl_gate
from ansible.module_utils import clusterctl_in_use as in_use
from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.clusterctl_findings import Examination, judge
from ansible.module_utils.clusterctl_node_note import leave_note
from ansible.module_utils.clusterctl_problem import Problem, in_words
from ansible.module_utils.base_ownership import Ownership

TEXT = {"type": "str", "default": ""}
FLAG = {"type": "bool", "default": False}
LIST = {"type": "list", "elements": "str", "default": []}
ARGUMENTS = {
    "op": {"type": "str", "required": True, "choices": ["check", "begin", "begin_cleanup", "packages", "end_cleanup"]},
    "existing": dict(TEXT, choices=["", "refuse", "keep", "wipe"]),
    "returning": FLAG,
    "undo": FLAG,
    "adopted": FLAG,
    "note": {"type": "dict", "default": {}},
    "controller": TEXT,
    "order": TEXT,
    "recorded": TEXT,
    "etcd_authority": TEXT,
    "services": LIST,
    "managers": LIST,
    "joins_through": LIST,
    "level": dict(TEXT, default="state"),
    "availability": dict(TEXT, default="active"),
    "docker_data_root": {"type": "path", "default": "/var/lib/docker"},
    "etcd_data_dir": {"type": "path", "default": "/var/lib/etcd/clusterctl"},
}


def check(module: AnsibleModule, ownership: Ownership) -> Dict[str, Any]:
    """A node that clusterctl has in use is not examined, so no rule of this check can block its repair."""
    existing = module.params["existing"]
    if not ownership.needs_entry() or (not existing and ownership.before.last):
        return {"problems": [], "notes": [], "swarm": ""}
    held = in_use.look(module)
    problems, notes = judge(
        Examination(module.params, held).findings(), existing or "refuse", by_hand=not module.params["controller"]
    )
    return {"problems": problems, "notes": notes, "swarm": held["engine"]["swarm"]}


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENTS, supports_check_mode=True)
    ownership, op = Ownership(module), module.params["op"]
    try:
        # Other work goes on, so that such a node can still be repaired.
        if ownership.before.is_damaged and (op == "begin_cleanup" or module.params["existing"]):
            raise Problem(
                "%s is damaged, so it is not known what was there before the commission: restore it, or delete it to"
                " let a cleanup remove all containers and volumes" % ownership.before.path
            )
        if op == "check":
            result = check(module, ownership)
        else:
            result = {} if module.check_mode else getattr(ownership, op)()
        # Either of these is the last step of a cleanup. A later one would make the gate anew.
        if not module.check_mode and (op == "end_cleanup" or "base" in result.get("spared", [])):
            clusterctl_gate.release()
        if module.params.get("note") and not module.check_mode and ownership.before.is_in_service():
            leave_note(module.params["note"])
    except (Problem, EngineError, OSError) as error:
        module.fail_json(msg=in_words(error), changes=ownership.changes)
    module.exit_json(changed=bool(ownership.changes), changes=ownership.changes, **result)


if __name__ == "__main__":
    main()
