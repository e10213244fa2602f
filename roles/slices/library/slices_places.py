#!/usr/bin/python
"""Finds the services, and the containers of UCP and DTR, that run outside their slices."""

DOCUMENTATION = r"""
module: slices_places
short_description: Find the services and containers that run outside their slices
description:
  - It changes nothing, and finds no container while the engine does not answer.
options:
  units: {description: The units that belong into clusterctl.slice., type: list, elements: str, required: true}
  containers: {description: Whether the node has UCP., type: bool, default: false}
author: [clusterctl]
"""

RETURN = r"""
findings: {description: warnings for the fact of verify, type: list, elements: dict, returned: always}
"""

import contextlib

from typing import Dict, List

from ansible.module_utils import clusterctl_process  # pylint: disable=unused-import
from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_engine import Engine, EngineError
from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.slices_bundle import IMAGE, USERS
from ansible.module_utils.slices_units import misplaced


def unprotected(engine: Engine) -> List[str]:
    names = []
    for container in engine.get("/containers/json"):
        with contextlib.suppress(EngineError):  # It may have ended meanwhile.
            if IMAGE.match(container["Image"]):
                details = engine.get("/containers/%s/json" % container["Id"])
                if "/%s/" % USERS in read_text("/proc/%d/cgroup" % details["State"]["Pid"]):
                    names.append(details["Name"].lstrip("/"))
    return sorted(names)


def unit_findings(units: List[str]) -> List[Dict[str, str]]:
    if not units:
        return []
    return [
        {
            "code": "unprotected_services",
            "message": "services run outside clusterctl.slice: " + ", ".join(units),
            "hint": "run clusterctl node reboot",
        }
    ]


def container_findings(names: List[str]) -> List[Dict[str, str]]:
    if not names:
        return []
    listed = names[0] + (" and %d more" % (len(names) - 1) if names[1:] else "")
    return [
        {
            "code": "unprotected_containers",
            "message": "containers of UCP or DTR share the memory limit of the users' containers: " + listed,
            "hint": (
                "run clusterctl node update; if this stays, remove any PATH from the drop-ins of containerd and run"
                " clusterctl node reboot"
            ),
        }
    ]


def main() -> None:
    options = {
        "units": {"type": "list", "elements": "str", "required": True},
        "containers": {"type": "bool", "default": False},
    }
    module = AnsibleModule(argument_spec=options, supports_check_mode=True)
    found = unit_findings(misplaced(module, module.params["units"]))
    with contextlib.suppress(EngineError):
        found += container_findings(unprotected(Engine())) if module.params["containers"] else []
    module.exit_json(changed=False, findings=found)


if __name__ == "__main__":
    main()
