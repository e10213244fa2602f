#!/usr/bin/python
"""Looks after what the host runs beside the cluster."""

DOCUMENTATION = r"""
module: base_host
short_description: Keep track of the host's own services through a drain, a patch or a reboot
description:
  - C(survey) names what a plan should know of the host. It changes nothing.
  - C(note) writes down the units that work, with their ports and containers.
  - C(compare) waits until they work again, and starts once those that could not run during the work.
options:
  op: {description: The step., type: str, required: true, choices: [survey, note, compare]}
  order: {description: The id that a job shares with the jobs that continue it., type: str, default: ""}
  host: {description: The name of this node (compare)., type: str, default: ""}
  exempt: {description: Names or patterns of units that are not compared., type: list, elements: str, default: []}
  drained: {description: "The node was drained (compare), or will be (survey).", type: bool, default: false}
  patched: {description: The node will be patched or rebooted (survey)., type: bool, default: false}
  attended: {description: An operator has worked on the node and may have stopped units., type: bool, default: false}
  blocks_unattended: {description: An update of the node turns off the reboots of unattended-upgrades., type: bool,
    default: true}
  may_start: {description: Start units again (compare)., type: bool, default: true}
  wait: {description: Seconds that a unit's first start may take., type: int, default: 600}
  patience: {description: "Seconds to wait for a port, a container, or a unit that keeps ending.", type: int, default:
    90}
  socket: {description: The engine's socket., type: path, default: /var/run/docker.sock}
author: [clusterctl]
"""

RETURN = r"""
findings: {description: entries of the fact clusterctl_foreseen, type: list, elements: dict, returned: by survey}
units: {description: the number of units that work, type: int, returned: by note}
not_back: {description: findings about units that do not work again, type: list, elements: dict, returned: by compare}
notices: {description: warnings that stop no job, type: list, elements: dict, returned: by compare}
"""

from typing import Any, Dict

from ansible.module_utils.base_addresses import held_addresses
from ansible.module_utils.base_host_return import compare_with_note, note_what_works
from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_problem import in_words
from ansible.module_utils.clusterctl_unattended import unattended_reboots


def survey(module: Any) -> Dict[str, Any]:
    reboots = unattended_reboots(module) if module.params["patched"] else []
    return {"findings": reboots + (held_addresses(module) if module.params["drained"] else [])}


def note(module: Any) -> Dict[str, Any]:
    return note_what_works(module)


def main() -> None:
    steps = {"survey": survey, "note": note, "compare": compare_with_note}
    module = AnsibleModule(
        argument_spec={
            "op": {"type": "str", "required": True, "choices": list(steps)},
            "order": {"type": "str", "default": ""},
            "host": {"type": "str", "default": ""},
            "exempt": {"type": "list", "elements": "str", "default": []},
            "drained": {"type": "bool", "default": False},
            "patched": {"type": "bool", "default": False},
            "attended": {"type": "bool", "default": False},
            "blocks_unattended": {"type": "bool", "default": True},
            "may_start": {"type": "bool", "default": True},
            "wait": {"type": "int", "default": 600},
            "patience": {"type": "int", "default": 90},
            "socket": {"type": "path", "default": "/var/run/docker.sock"},
        }
    )
    try:
        module.exit_json(**{"changed": False, **steps[module.params["op"]](module)})
    except OSError as error:
        module.fail_json(msg=in_words(error))


if __name__ == "__main__":
    main()
