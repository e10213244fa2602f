#!/usr/bin/python
"""Finds the settings of clusterctl's units that something else on the machine overrides."""

DOCUMENTATION = r"""
module: clusterctl_overridden
short_description: Find overridden settings of units
description:
  - It changes nothing. It reads the drop-ins and environment files of each unit, and its running process.
options:
  units: {description: The systemd units., type: list, elements: str, required: true}
  variables: {description: A pattern for the environment variables that the program prefers to its file., type: str, default: ""}
author: [clusterctl]
"""

RETURN = r"""
findings: {description: "warnings for the fact of verify, with the code C(setting_overridden)", type: list, elements: dict, returned: always}
"""

from ansible.module_utils import clusterctl_process  # pylint: disable=unused-import
from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_overrides import running_unit


def main() -> None:
    module = AnsibleModule(argument_spec={"units": {"type": "list", "elements": "str", "required": True}, "variables": {"type": "str", "default": ""}},
                           supports_check_mode=True)
    units = [running_unit(module, name) for name in module.params["units"]]
    module.exit_json(changed=False, findings=[one for unit in units for one in unit.findings(module.params["variables"])])


if __name__ == "__main__":
    main()
