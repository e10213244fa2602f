#!/usr/bin/python
"""Reads the settings that haproxy has, and asks it for its back ends."""

DOCUMENTATION = r"""
module: haproxy_node
short_description: Read the settings and the statistics of the load balancer
description:
  - It changes nothing.
options:
  settings: {description: The file with the settings., type: path, required: true}
  stats_port: {description: The port of the statistics. Without it they are not read., type: int, default: 0}
  wait: {description: Seconds that haproxy gets to notice a service of the cluster that has just started., type: int, default: 0}
author: [clusterctl]
"""

RETURN = r"""
sections: {description: "the first line of each section, such as C(listen stats)", type: list, elements: str, returned: always}
ports: {description: the ports that the settings bind, type: list, elements: str, returned: always}
answers: {description: whether haproxy has delivered its statistics, type: bool, returned: with O(stats_port)}
empty: {description: the sections in which no node answers, type: list, elements: str, returned: with O(stats_port)}
"""

import re
import time

from typing import Any, Dict

from ansible.module_utils import clusterctl_process  # pylint: disable=unused-import
from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_balancer import statistics
from ansible.module_utils.clusterctl_machine import read_text


def back_ends(port: int, wait: int) -> Dict[str, Any]:
    """A port of haproxy_ports is not waited for, because its service may not be deployed yet."""
    until = time.monotonic() + wait
    while True:
        rows = statistics("127.0.0.1", port, 5)
        empty = [row.section for row in rows or [] if (row.server, row.state) == ("BACKEND", "DOWN") and row.section != "registry-storage"]
        if all(section.startswith("port-") for section in empty) or time.monotonic() >= until:
            return {"answers": rows is not None, "empty": empty}
        time.sleep(0.2)


def main() -> None:
    number = {"type": "int", "default": 0}
    module = AnsibleModule(argument_spec={"settings": {"type": "path", "required": True}, "stats_port": number, "wait": number}, supports_check_mode=True)
    text = read_text(module.params["settings"])
    asked = back_ends(module.params["stats_port"], module.params["wait"]) if module.params["stats_port"] else {}
    module.exit_json(changed=False, sections=re.findall(r"(?m)^(?:listen|backend) \S+$", text), ports=re.findall(r"(?m)^ +bind [^ ]*:([0-9]+)", text), **asked)


if __name__ == "__main__":
    main()
