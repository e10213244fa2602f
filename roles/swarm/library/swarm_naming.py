#!/usr/bin/python
"""Takes one step in giving the anonymous volumes of a service names."""

DOCUMENTATION = r"""
module: swarm_naming
short_description: Take one step in giving anonymous volumes names
description:
  - On each node, C(find) describes the service's volumes, and C(rename) moves their folders into named volumes.
  - On a manager, C(choose) refuses or picks the names, and C(mount) starts the service again with the named volumes.
options:
  op: {description: The step., type: str, required: true, choices: [find, choose, rename, mount]}
  service: {description: The name of the service., type: str, required: true}
  host: {description: This node's name in the inventory., type: str, default: ""}
  found: {description: The results of C(find)., type: list, elements: dict, default: []}
  order: {description: The result of C(choose)., type: dict, default: {}}
  wait: {description: Seconds that the service may take to stop or start., type: int, default: 600}
  socket: {description: The engine's socket., type: path, default: /var/run/docker.sock}
author: [clusterctl]
"""

from typing import Any, Dict

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_engine import Engine, EngineError
from ansible.module_utils.clusterctl_problem import Problem, in_words
from ansible.module_utils.swarm.copying.naming import NodeVolumes, ServiceVolumes

STEPS: Dict[str, Any] = {"find": NodeVolumes, "choose": ServiceVolumes, "rename": NodeVolumes, "mount": ServiceVolumes}
ARGUMENTS: Dict[str, Any] = {
    "op": {"type": "str", "required": True, "choices": list(STEPS)},
    "service": {"type": "str", "required": True},
    "host": {"type": "str", "default": ""},
    "found": {"type": "list", "elements": "dict", "default": []},
    "order": {"type": "dict", "default": {}},
    "wait": {"type": "int", "default": 600},
    "socket": {"type": "path", "default": "/var/run/docker.sock"},
}


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENTS)
    step = STEPS[module.params["op"]](Engine(module.params["socket"]), module)
    try:
        answer = getattr(step, module.params["op"])()
    except (Problem, EngineError, OSError) as error:
        module.fail_json(msg=in_words(error), changes=step.changes)
    module.exit_json(changed=bool(step.changes), changes=step.changes, **answer)


if __name__ == "__main__":
    main()
