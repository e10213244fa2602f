#!/usr/bin/python
"""The swarm's part in the shutdown of the whole cluster and in its start. It runs on a manager."""

DOCUMENTATION = r"""
module: swarm_shutdown
short_description: Stop all tasks of a swarm where they run, and start them again
description:
  - C(await_leader) waits until this manager is part of a majority.
  - C(examine) changes nothing, and fails if the swarm would come back locked or a task might start without its data.
  - C(stop) drains all O(members) without moving a task. A service with data on its nodes is pinned to them.
  - C(start) gives all O(members) their availability at the same time, and waits for the tasks.
options:
  op: {description: The step., type: str, required: true, choices: [await_leader, examine, stop, start]}
  members: {description: "All nodes, as C({name, addr, ids, availability}).", type: list, elements: dict, default: []}
  awaited: {description: The names of the members that have booted (start)., type: list, elements: str, default: []}
  unfit: {description: The names of the members that stay drained (start)., type: list, elements: str, default: []}
  leave_data: {description: The services that may start without their data., type: list, elements: str, default: []}
  storage: {description: What each node has said about its mounts., type: dict, default: {}}
  unlock_key: {description: The key that the start will use., type: str, default: ""}
  deadline: {description: Seconds that the tasks may take to stop; -1 for their grace period and a minute., type: int,
    default: -1}
  wait: {description: Seconds to wait for a leader and for nodes to register., type: int, default: 90}
  socket: {description: The engine's socket., type: path, default: /var/run/docker.sock}
author: [clusterctl]
"""

RETURN = r"""
findings: {description: warnings for the job, type: list, elements: dict, returned: except by await_leader}
waits_for_data: {description: a service waits for nodes that are not back, type: bool, returned: by start}
"""

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_engine import Engine, EngineError
from ansible.module_utils.clusterctl_problem import Problem, code_of, in_words
from ansible.module_utils.swarm.drain.shutdown import Shutdown

ARGUMENTS = {
    "op": {"type": "str", "required": True, "choices": ["await_leader", "examine", "stop", "start"]},
    "members": {"type": "list", "elements": "dict", "default": []},
    "awaited": {"type": "list", "elements": "str", "default": []},
    "unfit": {"type": "list", "elements": "str", "default": []},
    "leave_data": {"type": "list", "elements": "str", "default": []},
    "storage": {"type": "dict", "default": {}},
    "unlock_key": {"type": "str", "default": "", "no_log": True},
    "deadline": {"type": "int", "default": -1},
    "wait": {"type": "int", "default": 90},
    "socket": {"type": "path", "default": "/var/run/docker.sock"},
}


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENTS)
    step = Shutdown(Engine(module.params["socket"]), module.params)
    try:
        answer = getattr(step, module.params["op"])()
    except (Problem, EngineError) as error:
        module.fail_json(msg=in_words(error), changes=step.changes, **code_of(error))
    module.exit_json(changed=bool(step.changes), changes=step.changes, **answer)


if __name__ == "__main__":
    main()
