#!/usr/bin/python
"""Finds the containers of UCP and DTR that run in the users' slice."""

DOCUMENTATION = r"""
module: slices_containers
short_description: Find the containers of UCP and DTR that run in the users' slice
description:
  - It changes nothing, and finds nothing while the engine does not answer.
options: {}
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


def unprotected(engine: Engine) -> List[str]:
    names = []
    for container in engine.get("/containers/json"):
        with contextlib.suppress(EngineError):  # It may have ended meanwhile.
            if IMAGE.match(container["Image"]):
                details = engine.get("/containers/%s/json" % container["Id"])
                if "/%s/" % USERS in read_text("/proc/%d/cgroup" % details["State"]["Pid"]):
                    names.append(details["Name"].lstrip("/"))
    return sorted(names)


def findings(names: List[str]) -> List[Dict[str, str]]:
    if not names:
        return []
    listed = names[0] + (" and %d more" % (len(names) - 1) if names[1:] else "")
    return [{"code": "unprotected_containers", "message": "containers of UCP or DTR share the memory limit of the users' containers: " + listed,
             "hint": "run clusterctl node update; if this stays, remove any PATH from the drop-ins of containerd and run clusterctl node reboot"}]


def main() -> None:
    module = AnsibleModule(argument_spec={}, supports_check_mode=True)
    names: List[str] = []
    with contextlib.suppress(EngineError):
        names = unprotected(Engine())
    module.exit_json(changed=False, findings=findings(names))


if __name__ == "__main__":
    main()
