#!/usr/bin/python
"""Finds the settings of clusterctl's units that something else on the machine overrides."""

DOCUMENTATION = r"""
module: clusterctl_overridden
short_description: Find overridden settings of units
description:
  - It changes nothing. It reads the drop-ins and environment files of each unit, and its running process.
  - It also tells the state of the first unit, in the form that the filter C(clusterctl_unit_fact) takes.
options:
  units: {description: The systemd units., type: list, elements: str, required: true}
  variables: {description: A pattern for the environment variables that the program prefers to its file., type: str,
    default: ""}
author: [clusterctl]
"""

RETURN = r"""
findings: {description: "warnings for the fact of verify, with the code C(setting_overridden)", type: list, elements:
  dict, returned: always}
name: {description: the first unit, type: str, returned: always}
status: {description: what systemd shows of it, type: dict, returned: always}
"""

from ansible.module_utils import clusterctl_process  # pylint: disable=unused-import
from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_overrides import Unit
from ansible.module_utils.clusterctl_systemd import show_all


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "units": {"type": "list", "elements": "str", "required": True},
            "variables": {"type": "str", "default": ""},
        },
        supports_check_mode=True,
    )
    names = module.params["units"]
    states = show_all(module, names)[0]
    findings = [
        one
        for name in names
        for one in Unit(name, states[name].get("MainPID", "")).findings(module.params["variables"])
    ]
    module.exit_json(changed=False, findings=findings, name=names[0], status=states[names[0]])


if __name__ == "__main__":
    main()
