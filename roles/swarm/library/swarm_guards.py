#!/usr/bin/python
"""Keeps the guards, which no task can mount, on all nodes that lack a service's data."""

DOCUMENTATION = r"""
module: swarm_guards
short_description: Keep services from starting without their volumes
description:
  - On a node, C(survey) describes its volumes, C(carry_out) follows an O(order), C(release) removes the containers that
    keep its volumes in use, and
    C(lift_all) its guards too.
  - On a manager, C(ask) says whether any guard is C(needed), C(plan) renews the claims and returns C(orders) by
    member id, C(lead) keeps the pins and
    leads tasks to their data, and C(end) removes the claims.
  - On a manager, C(choose) notes which copy of each of the O(services) counts and returns C(homes), and C(pin)
    then pins it there.
  - Before that, C(find_given_up) on a manager returns the renamed O(copies) of the chosen node, and C(take_back) gives
    them their names back there.
options:
  op:
    description: The step.
    type: str
    required: true
    choices: [survey, carry_out, take_back, release, lift_all, ask, plan, lead, end, find_given_up, choose, pin]
  mode: {description: "Guards stand always (C(on)), for a C(job), only while a service waits (C(off)), or as the record
    says.", type: str, default: keep}
  lead: {description: The step may pause nodes., type: bool, default: true}
  storage: {description: "What the nodes have said about their volumes, by member id.", type: dict, default: {}}
  managed: {description: The member ids of the fleet's nodes. The default is those of the record., type: list, elements:
    str, default: []}
  leave_data: {description: The services that may start without their data., type: list, elements: str, default: []}
  order: {description: This node's entry of C(orders)., type: dict, default: {}}
  program: {description: "The managers' timer, if the O(order) asks for it.", type: str, default: ""}
  host: {description: This node's name in the inventory., type: str, default: ""}
  services: {description: The services to pin., type: list, elements: str, default: []}
  backed_up: {description: The services of which a backup exists., type: list, elements: str, default: []}
  paths: {description: The result of C(ask). A node describes these too., type: list, elements: str, default: []}
  as_of: {description: The result of C(ask). A newer service has to wait for the next survey., type: int, default: 0}
  to: {description: "The node to pin it to, as C({name, addr, ids}).", type: list, elements: dict, default: []}
  empty: {description: The service gives up the data that it cannot reach., type: bool, default: false}
  copies: {description: The result of C(find_given_up)., type: dict, default: {}}
  homes: {description: The result of C(choose)., type: dict, default: {}}
  wait: {description: Seconds for the service to start., type: int, default: 90}
author: [clusterctl]
"""

import functools

from typing import Any, Dict

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_engine import Engine, EngineError
from ansible.module_utils.clusterctl_problem import Problem, code_of, in_words
from ansible.module_utils.clusterctl_systemd import show
from ansible.module_utils.swarm.base.placement import at
from ansible.module_utils.swarm.base.storage import survey
from ansible.module_utils.swarm.data.guard_run import Guarding
from ansible.module_utils.swarm.data.holders import release_holders
from ansible.module_utils.swarm.data.node_guards import carry_out, lift_all, replace_note, take_back
from ansible.module_utils.swarm.data.pause_timer import remove_timer, start_timer
from ansible.module_utils.swarm.data.pin_command import PinCommand

ON_A_MANAGER: Dict[str, Any] = {
    "ask": Guarding,
    "plan": Guarding,
    "lead": Guarding,
    "end": Guarding,
    "find_given_up": PinCommand,
    "choose": PinCommand,
    "pin": PinCommand,
}
TEXT, NAMES, MAP = (
    {"type": "str", "default": ""},
    {"type": "list", "elements": "str", "default": []},
    {"type": "dict", "default": {}},
)
ARGUMENTS = {
    "op": {
        "type": "str",
        "required": True,
        "choices": ["survey", "carry_out", "take_back", "release", "lift_all", *ON_A_MANAGER],
    },
    "mode": {"type": "str", "default": "keep", "choices": ["on", "job", "off", "keep"]},
    "lead": {"type": "bool", "default": True},
    "empty": {"type": "bool", "default": False},
    "storage": MAP,
    "order": MAP,
    "homes": MAP,
    "copies": MAP,
    "managed": NAMES,
    "leave_data": NAMES,
    "host": TEXT,
    "program": TEXT,
    "services": NAMES,
    "backed_up": NAMES,
    "paths": NAMES,
    "as_of": {"type": "int", "default": 0},
    "to": {"type": "list", "elements": "dict", "default": []},
    "wait": {"type": "int", "default": 90},
}


def answer(module: Any) -> Dict[str, Any]:
    params, engine, folders = module.params, Engine(), []
    if params["op"] == "lift_all":  # These need no engine.
        remove_timer(module)
        folders = replace_note({})
    if show(module, "docker.service")[0].get("ActiveState") != "active":  # A connection would start it.
        raise EngineError("docker.service is stopped")
    if params["op"] in ON_A_MANAGER:
        step = ON_A_MANAGER[params["op"]](engine, params)
        step.pins.nodes.timers = [] if step.pins.in_job else [functools.partial(start_timer, module)]
        return dict(getattr(step, params["op"])(), changes=step.changes)
    if params["op"] == "release":
        return {"changes": ["removed the containers that kept volumes in use"] if release_holders(engine) else []}
    if params["program"]:
        start_timer(module, params["program"])
    if params["op"] == "lift_all":
        return {"changes": ["lifted the guard " + name for name in folders + lift_all(engine)]}
    if params["op"] == "take_back":
        found = take_back(engine, params["copies"], params["host"])
    else:
        found = (
            {"storage": survey(engine, params["paths"]), "changes": []}
            if params["op"] == "survey"
            else carry_out(engine, params["order"], params["host"], params["paths"])
        )
    return dict(found, node_id=at(engine.info(), "Swarm.NodeID") or "")


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENTS)
    try:
        found = answer(module)
        module.exit_json(changed=bool(found["changes"]), **found)
    except (Problem, EngineError, OSError) as error:
        module.fail_json(msg=in_words(error), **code_of(error))


if __name__ == "__main__":
    main()
