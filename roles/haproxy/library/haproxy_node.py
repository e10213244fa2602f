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
  wait: {description: Seconds that haproxy gets to notice a service of the cluster that has just started., type: int,
    default: 0}
  new: {description: Look for what would keep a first haproxy from starting on the RHEL family., type: bool, default:
    false}
author: [clusterctl]
"""

RETURN = r"""
sections: {description: "the first line of each section, such as C(listen stats)", type: list, elements: str, returned:
  always}
ports: {description: the ports that the settings bind, type: list, elements: str, returned: always}
answers: {description: whether haproxy has delivered its statistics, type: bool, returned: with O(stats_port)}
empty: {description: the sections in which no node answers, type: list, elements: str, returned: with O(stats_port)}
problems: {description: for the door C(check), type: list, elements: dict, returned: always}
"""

import os
import re
import time

from typing import Any, Dict, List

from ansible.module_utils import clusterctl_process  # pylint: disable=unused-import
from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_balancer import statistics
from ansible.module_utils.clusterctl_machine import os_release, read_text

PROGRAM = "/usr/sbin/haproxy"
SELINUX = "/sys/fs/selinux"
OLDEST = (2, 2)  # It has brought the syntax of our health checks.


def back_ends(port: int, wait: int) -> Dict[str, Any]:
    """A port of haproxy_ports is not waited for, because its service may not be deployed yet."""
    until = time.monotonic() + wait
    while True:
        rows = statistics("127.0.0.1", port, 5)
        empty = [
            row.section
            for row in rows or []
            if (row.server, row.state) == ("BACKEND", "DOWN") and row.section != "registry-storage"
        ]
        if all(section.startswith("port-") for section in empty) or time.monotonic() >= until:
            return {"answers": rows is not None, "empty": empty}
        time.sleep(0.2)


def obstacles(module: Any) -> List[Dict[str, str]]:
    found = []
    if os.path.exists(PROGRAM):
        version = "".join(re.findall(r"version (\d+\.\d+)", module.run_command([PROGRAM, "-v"])[1])[:1])
    else:
        version = "1.8" if os_release().get("VERSION_ID", "").partition(".")[0] == "8" else ""
    if version and tuple(map(int, version.split("."))) < OLDEST:
        found.append(
            {
                "code": "haproxy_version",
                "message": "this system has haproxy %s, but the health checks need %d.%d" % (version, *OLDEST),
                "hint": "install a newer haproxy first, or put the load balancer on RHEL 9, Debian or Ubuntu",
            }
        )
    # The file of a boolean has its present value, and then the pending one.
    if read_text(SELINUX + "/enforce").strip() == "1" and read_text(
        SELINUX + "/booleans/haproxy_connect_any"
    ).startswith("0"):
        found.append(
            {
                "code": "haproxy_selinux",
                "message": "SELinux lets haproxy use only the ports of web servers",
                "hint": "run setsebool -P haproxy_connect_any on",
            }
        )
    return [dict(problem, service="haproxy") for problem in found]


def main() -> None:
    number = {"type": "int", "default": 0}
    module = AnsibleModule(
        supports_check_mode=True,
        argument_spec={
            "settings": {"type": "path", "required": True},
            "stats_port": number,
            "wait": number,
            "new": {"type": "bool", "default": False},
        },
    )
    text = read_text(module.params["settings"])
    asked = back_ends(module.params["stats_port"], module.params["wait"]) if module.params["stats_port"] else {}
    # A node that has its settings already may have been prepared in another way.
    problems = obstacles(module) if module.params["new"] and not text else []
    module.exit_json(
        changed=False,
        problems=problems,
        sections=re.findall(r"(?m)^(?:listen|backend) \S+$", text),
        ports=re.findall(r"(?m)^ +bind [^ ]*:([0-9]+)", text),
        **asked
    )


if __name__ == "__main__":
    main()
