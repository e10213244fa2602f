#!/usr/bin/python
"""Writes the slices, and moves the cluster's services into theirs."""

DOCUMENTATION = r"""
module: slices_node
short_description: Write the slices and restart the services that run elsewhere
description:
  - In check mode it only lists the changes.
options:
  files: {description: "The slices and the drop-ins, each with C(path) and C(content).", type: list, elements: dict, default: []}
  units: {description: The units that belong into clusterctl.slice., type: list, elements: str, required: true}
author: [clusterctl]
"""

RETURN = r"""
changes: {description: what was done, type: list, elements: str, returned: always}
"""

import os

from typing import Any, List

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_problem import Problem, in_words
from ansible.module_utils.clusterctl_service import FILES_ARGUMENT, Service


def misplaced(module: Any) -> List[str]:
    places = module.run_command(["systemctl", "show", "--property=ControlGroup", "--value", "--"] + module.params["units"], check_rc=True)[1]
    return [os.path.basename(place) for place in places.splitlines() if place and "/clusterctl.slice/" not in place]


def converge(module: Any, service: Service) -> None:
    for item in module.params["files"]:
        service.write(item)
    elsewhere = misplaced(module)
    if not service.files.reload:  # Otherwise `run` reloads. An earlier run may have broken off after it wrote new limits.
        service.reload_systemd()
    service.run("workloads.slice", outdated=False)
    for unit in elsewhere:
        service.order("restart", unit)


def main() -> None:
    module = AnsibleModule(argument_spec={"files": FILES_ARGUMENT, "units": {"type": "list", "elements": "str", "required": True}}, supports_check_mode=True)
    service = Service(module)
    try:
        converge(module, service)
    except (Problem, OSError) as error:
        module.fail_json(msg=in_words(error), changes=service.changes)
    module.exit_json(changed=bool(service.changes), changes=service.changes)


if __name__ == "__main__":
    main()
