#!/usr/bin/python
"""Waits until the load balancers have followed the agent of this node."""

DOCUMENTATION = r"""
module: haproxy_agent_wait
short_description: Wait until the load balancers leave a node out, or use it again
description:
  - It changes nothing and never fails. A load balancer that does not answer sends nothing, and a connection that
    outlasts the wait holds up no work.
options:
  name: {description: The node's name in the statistics., type: str, required: true}
  in_service: {description: Whether the node takes requests., type: bool, required: true}
  balancers: {description: Their addresses., type: list, elements: str, required: true}
  port: {description: The port of their statistics., type: int, required: true}
  wait: {description: Seconds for all of them., type: int, required: true}
author: [clusterctl]
"""

RETURN = r"""
behind: {description: the load balancers that have not followed in time, type: list, elements: str, returned: always}
"""

import time

from typing import Any, Dict, List

from ansible.module_utils import clusterctl_process  # pylint: disable=unused-import
from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_balancer import statistics

LEAST_SECONDS = 2  # haproxy asks the agent once a second.


def is_behind(address: str, given: Dict[str, Any]) -> bool:
    rows = [row for row in statistics(address, given["port"], 2) or [] if row.server == given["name"]]
    if given["in_service"]:
        return any(row.state.startswith("DRAIN") for row in rows)
    return any(row.connections or row.state.startswith("UP") for row in rows)


def await_balancers(given: Dict[str, Any]) -> List[str]:
    until, behind = time.monotonic() + max(given["wait"], LEAST_SECONDS), given["balancers"]
    while True:
        behind = [address for address in behind if is_behind(address, given)]
        if not behind or time.monotonic() >= until:
            return behind
        time.sleep(0.2)


def main() -> None:
    number = {"type": "int", "required": True}
    module = AnsibleModule(
        supports_check_mode=True,
        argument_spec={
            "name": {"type": "str", "required": True},
            "in_service": {"type": "bool", "required": True},
            "balancers": {"type": "list", "elements": "str", "required": True},
            "port": number,
            "wait": number,
        },
    )
    module.exit_json(changed=False, behind=await_balancers(module.params))


if __name__ == "__main__":
    main()
