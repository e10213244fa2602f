#!/usr/bin/python
"""Moves the tasks of a swarm within the limits of their services. It runs on a manager."""

DOCUMENTATION = r"""
module: swarm_tasks
short_description: Move the tasks of a swarm a few at a time
description:
  - C(evacuate) empties and drains O(members), and C(rebalance) spreads replicas. Both return early with C(stop) if
    containers have to be stopped on
    their nodes, and are then called again with their C(state). Before the first stop of a task behind a load balancer,
      they also return C(tune).
  - C(account) tells what a drain has done to the services, and C(await_return) waits for the tasks that come back with
    a node.
  - C(await_rejected) waits, after a drain that was undone, for the tasks that the other nodes have rejected.
  - C(note) returns which services work before a batch, and C(compare) waits until they work again.
  - C(predict) tells what C(rebalance) would move. C(undo) takes back all temporary changes of services.
options:
  op: {description: The step., type: str, required: true, choices: [evacuate, account, await_return, await_rejected,
    note, compare, rebalance, predict, undo]}
  members: {description: "The nodes, as C({name, addr, ids}). A rebalance stops containers only on these.", type: list,
    elements: dict, default: []}
  state: {description: The state that the previous call has returned., type: dict, default: {}}
  untuned: {description: The hosts whose load balancers may need tuning., type: list, elements: str, default: []}
  tuning_failures: {description: "The hosts on which the tuning has just failed, with the reasons.", type: list,
    elements: str, default: []}
  wait: {description: Seconds that the next task may take to move., type: int, default: 600}
  strict: {description: O(wait) limits the whole work instead., type: bool, default: false}
  abrupt: {description: The nodes are drained at once., type: bool, default: false}
  change_services: {description: A service may be changed even if it loses the target of its rollback or its slots.,
    type: bool, default: false}
  stranded: {description: Ids of the services whose tasks cannot move., type: list, elements: str, default: []}
  accept_downtime: {description: Tasks that find no node are not waited for., type: bool, default: false}
  leave_data: {description: The services that may start without their data., type: list, elements: str, default: []}
  storage: {description: "What the nodes have said about their mounts, by member id.", type: dict, default: {}}
  returns: {description: The job puts the nodes back into service (account and compare)., type: bool, default: false}
  awaits: {description: The result of C(account) for this node (await_return)., type: dict, default: {}}
  worked: {description: The last result of C(note) or C(compare)., type: dict, default: {}}
  undrained: {description: The nodes restart under their tasks (note)., type: bool, default: false}
  patience: {description: "Seconds to wait while no task is on its way (note, compare).", type: int, default: 90}
  due: {description: "The nodes that the job will drain later, like O(members).", type: list, elements: dict, default:
    []}
  ports: {description: The ports that answer at the virtual address., type: list, elements: int, default: []}
  services: {description: Only the services with these names are spread., type: list, elements: str, default: []}
  to: {description: Only these members gain tasks., type: list, elements: str, default: []}
  host: {description: The host under whose name a rebalance reports its progress., type: str, default: ""}
  reported: {description: "The previous result C(left). The step returns once what is left differs from it. The action
    sets it.", type: dict}
  socket: {description: The engine's socket., type: path, default: /var/run/docker.sock}
author: [clusterctl]
"""

RETURN = r"""
state: {description: what the next call needs, type: dict, returned: by evacuate and rebalance}
done: {description: true, type: bool, returned: when no further call is needed}
waited: {description: the seconds that a strict O(wait) has lost, type: int, returned: when the work is done}
stop: {description: "the tasks to stop, as C({host, tasks})", type: list, elements: dict, returned: when a further call
  is needed}
tune: {description: the hosts of O(untuned), type: list, elements: str, returned: with C(stop); it is empty in all calls
  but one}
left: {description: "what each host waits for, as C({lines, more})", type: dict, returned: with O(reported)}
blocked: {description: why each host was not drained in time, type: dict, returned: by evacuate}
trouble: {description: why the rebalance was not done in time, type: str, returned: by rebalance}
notices: {description: what has moved, type: list, elements: dict, returned: by rebalance}
hosts: {description: "C(warnings), C(moved) and C(awaits) of each host", type: dict, returned: by account}
warnings_about_services: {description: the services that were down or are not back, type: list, elements: dict,
  returned: by await_return}
worked: {description: the note (module_utils/swarm/returning/working.py), type: dict, returned: by note and compare}
downtimes: {description: the times in which services had no running task, type: list, elements: dict, returned: by
  await_return and compare}
not_back: {description: the services that do not work again, type: list, elements: dict, returned: by note and compare}
prediction: {description: the fact clusterctl_rebalance_findings, type: dict, returned: by predict}
"""

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_engine import Engine, EngineError
from ansible.module_utils.clusterctl_problem import Problem, code_of, in_words
from ansible.module_utils.swarm.drain.evacuation import Evacuation
from ansible.module_utils.swarm.drain.rebalance import Rebalance
from ansible.module_utils.swarm.returning.aftermath import Aftermath
from ansible.module_utils.swarm.returning.working import Working

STEPS = {
    "evacuate": Evacuation,
    "account": Aftermath,
    "await_return": Aftermath,
    "await_rejected": Aftermath,
    "rebalance": Rebalance,
    "predict": Rebalance,
    "undo": Rebalance,
    "note": Working,
    "compare": Working,
}
FLAG = {"type": "bool", "default": False}
NAMES = {"type": "list", "elements": "str", "default": []}
ARGUMENTS = {
    "op": {"type": "str", "required": True, "choices": list(STEPS)},
    "members": {"type": "list", "elements": "dict", "default": []},
    "state": {"type": "dict", "default": {}},
    "wait": {"type": "int", "default": 600},
    "strict": FLAG,
    "abrupt": FLAG,
    "change_services": FLAG,
    "accept_downtime": FLAG,
    "returns": FLAG,
    "undrained": FLAG,
    "stranded": NAMES,
    "services": NAMES,
    "to": NAMES,
    "untuned": NAMES,
    "tuning_failures": NAMES,
    "leave_data": NAMES,
    "storage": {"type": "dict", "default": {}},
    "awaits": {"type": "dict", "default": {}},
    "worked": {"type": "dict", "default": {}},
    "patience": {"type": "int", "default": 90},
    "due": {"type": "list", "elements": "dict", "default": []},
    "ports": {"type": "list", "elements": "int", "default": []},
    "host": {"type": "str", "default": ""},
    "reported": {"type": "dict"},
    "socket": {"type": "path", "default": "/var/run/docker.sock"},
}


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENTS, supports_check_mode=True)
    step = STEPS[module.params["op"]](Engine(module.params["socket"]), module.params, module.check_mode)
    try:
        answer = getattr(step, module.params["op"])()
    except (Problem, EngineError, OSError) as error:
        module.fail_json(msg=in_words(error), changes=step.changes, **code_of(error))
    module.exit_json(changed=bool(step.changes), changes=step.changes, **answer)


if __name__ == "__main__":
    main()
