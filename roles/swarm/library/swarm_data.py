#!/usr/bin/python
"""Saves the data of a swarm."""

DOCUMENTATION = r"""
module: swarm_data
short_description: Save the data of a swarm
description:
  - C(save) copies the data of this manager into an archive on the node, and returns its C(path) and a C(report) without secrets.
options:
  op: {type: str, required: true, choices: [save], description: The step.}
  wait: {type: int, default: 0, description: Seconds to wait for the state that the step is about.}
  cold: {type: bool, default: false, description: "The swarm has no majority, so only the disk is read (save)."}
  unlock_key: {type: str, default: "", description: The key of a swarm with autolock.}
  socket: {type: path, default: /var/run/docker.sock, description: The engine's socket.}
author: [clusterctl]
"""

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_engine import Engine, EngineError
from ansible.module_utils.clusterctl_problem import Problem, in_words
from ansible.module_utils.swarm_save import Saver

STEPS = {"save": Saver}


def main() -> None:
    module = AnsibleModule(argument_spec={
        "op": {"type": "str", "required": True, "choices": list(STEPS)},
        "wait": {"type": "int", "default": 0},
        "cold": {"type": "bool", "default": False},
        "unlock_key": {"type": "str", "default": "", "no_log": True},
        "socket": {"type": "path", "default": "/var/run/docker.sock"},
    })
    step = STEPS[module.params["op"]](Engine(module.params["socket"]), module.params)
    try:
        answer = getattr(step, module.params["op"])()
    except (Problem, EngineError, OSError) as error:
        module.fail_json(msg=in_words(error), changes=step.changes)
    module.exit_json(changed=bool(step.changes), changes=step.changes, **answer)


if __name__ == "__main__":
    main()
