#!/usr/bin/python
"""Writes to the disk what the kernel still holds in memory."""

from ansible.module_utils import clusterctl_process  # pylint: disable=unused-import
from ansible.module_utils.basic import AnsibleModule

DOCUMENTATION = r"""
module: clusterctl_sync
short_description: Sync the file systems of some folders
options:
  folders: {description: A folder that the node lacks is left out., type: list, elements: path, required: true}
author: [clusterctl]
"""


def main() -> None:
    module = AnsibleModule(argument_spec={"folders": {"type": "list", "elements": "path", "required": True}})
    module.run_command(["sync", "--file-system", "--"] + module.params["folders"])
    module.exit_json(changed=False)


if __name__ == "__main__":
    main()
