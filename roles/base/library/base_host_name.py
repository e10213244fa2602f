#!/usr/bin/python
"""Sets the host name of the running system."""

DOCUMENTATION = r"""
module: base_host_name
short_description: Set the host name until the next boot
options:
  name: {type: str, required: true, description: The host name.}
author: [clusterctl]
"""

import socket

from ansible.module_utils import clusterctl_process  # pylint: disable=unused-import
from ansible.module_utils.basic import AnsibleModule


def main() -> None:
    module = AnsibleModule(argument_spec={"name": {"type": "str", "required": True}}, supports_check_mode=True)
    differs = socket.gethostname() != module.params["name"]
    if differs and not module.check_mode:
        module.run_command(["hostname", module.params["name"]], check_rc=True)
    module.exit_json(changed=differs)


if __name__ == "__main__":
    main()
