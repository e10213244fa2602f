#!/usr/bin/python
"""Finds the temporary changes that nobody would undo after a release. It runs on a manager, and changes nothing."""

DOCUMENTATION = r"""
module: swarm_release
short_description: Fail if clusterctl has unfinished work in the swarm
options:
  members: {description: The ids of the nodes that are released. The default is all., type: list, elements: str}
  forced: {description: Return C(notices) instead of failing., type: bool, default: false}
author: [clusterctl]
"""

import json

from typing import Any, List, Optional

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_engine import Engine, EngineError
from ansible.module_utils.clusterctl_problem import in_words
from ansible.module_utils.swarm.base.nodes import labels_of
from ansible.module_utils.swarm.base.placement import at, listing
from ansible.module_utils.swarm.base.service import DATA_LABEL, PAUSED_LABEL, record_of
from ansible.module_utils.swarm.data.move_record import recorded_moves


def unfinished_work(engine: Any, members: Optional[List[str]]) -> List[str]:
    def concerns(record: Any) -> bool:
        return bool(record) and (
            members is None or any(json.dumps(member) in json.dumps(record) for member in members if member)
        )

    found = [
        "a move of data (config clusterctl-move-%s)" % move["id"] for move in recorded_moves(engine) if concerns(move)
    ]
    found += [
        "a temporary change of the service " + one["Spec"]["Name"]
        for one in engine.get("/services", timeout=60)
        if concerns(record_of(one["Spec"]))
    ]
    found += [
        "the label %s of %s" % (label, at(node, "Description.Hostname"))
        for node in engine.get("/nodes", timeout=20)
        if concerns(node["ID"])
        for label in labels_of(node)
        if label == PAUSED_LABEL or label.startswith(DATA_LABEL)
    ]
    return found


def main() -> None:
    module = AnsibleModule(
        argument_spec={"members": {"type": "list", "elements": "str"}, "forced": {"type": "bool", "default": False}},
        supports_check_mode=True,
    )
    try:
        found = unfinished_work(Engine(), module.params["members"])
        message = "clusterctl has unfinished work in the swarm: " + listing(found) if found else ""
    except EngineError as error:
        message = "the swarm cannot be asked for unfinished work: " + in_words(error)
    if message and not module.params["forced"]:
        module.fail_json(msg=message)
    module.exit_json(
        changed=False,
        notices=(
            [{"service": "swarm", "code": "work_unfinished", "message": message, "hint": "", "once": True}]
            if message
            else []
        ),
    )


if __name__ == "__main__":
    main()
