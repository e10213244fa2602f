#!/usr/bin/python
"""Finds out who listens on the TCP ports of a service."""

DOCUMENTATION = r"""
module: clusterctl_listeners
short_description: Find out who listens on the TCP ports of a service
description:
  - It changes nothing. A socket belongs to the service if a process of its unit has it open.
options:
  service: {description: The service that the problems name., type: str, required: true}
  unit: {description: Its systemd unit., type: str, required: true}
  ports: {description: Each port with the variable that moves it., type: dict, required: true}
  wait: {description: Seconds to wait until no port is missing or one is taken., type: int, default: 0}
author: [clusterctl]
"""

RETURN = r"""
problems: {description: "entries for clusterctl_problems, one for each port that another program has taken", type: list,
  returned: always}
missing: {description: the ports on which the unit does not listen, type: list, elements: int, returned: always}
"""

import contextlib
import glob
import os
import time

from typing import Any, Dict, List, NamedTuple, Set

from ansible.module_utils import clusterctl_process  # pylint: disable=unused-import
from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.clusterctl_network import listening_sockets


class Listener(NamedTuple):
    address: str
    port: int
    program: str
    is_own: bool


def holders(inodes: Set[str], processes: List[str]) -> Dict[str, List[str]]:
    """Returns those of the folders in /proc whose processes have each of these sockets open."""
    targets = {"socket:[%s]" % inode: inode for inode in inodes}
    found: Dict[str, List[str]] = {inode: [] for inode in inodes}
    for process in processes if inodes else []:
        for link in glob.iglob(process + "/fd/*"):
            with contextlib.suppress(OSError, KeyError):
                found[targets[os.readlink(link)]].append(process)
    return found


def is_in_unit(process: str, unit: str) -> bool:
    return any(unit in line.split("/") for line in read_text(process + "/cgroup").splitlines())


def listeners(ports: Set[int], unit: str) -> List[Listener]:
    """The open files of all processes are searched only for a socket that the unit does not have."""
    sockets = [one for one in listening_sockets() if one[1] in ports]
    processes = glob.glob("/proc/[0-9]*") if sockets else []
    own = holders(
        {inode for _address, _port, inode in sockets}, [process for process in processes if is_in_unit(process, unit)]
    )
    others = holders({inode for inode, found in own.items() if not found}, glob.glob("/proc/[0-9]*"))
    still_open = (
        listening_sockets() if others else sockets
    )  # The unit may have closed a socket meanwhile, which then has no process.
    return [
        Listener(
            address,
            port,
            read_text(others[inode][-1] + "/comm").strip() if others.get(inode) else "",
            bool(own[inode]) or any(is_in_unit(process, unit) for process in others[inode]),
        )
        for address, port, inode in sockets
        if (address, port, inode) in still_open
    ]


def judge(found: List[Listener], service: str, ports: Dict[int, str]) -> Dict[str, Any]:
    """A program on another address of a port that the unit has already is not in its way.

    One on the same address takes some of its requests.
    """
    problems, missing = [], []
    for port, variable in sorted(ports.items()):
        own = {one.address for one in found if one.port == port and one.is_own}
        others = {
            one.program or "another program"
            for one in found
            if one.port == port and not one.is_own and (not own or one.address in own)
        }
        if not own:
            missing.append(port)
        if others:
            problems.append(
                {
                    "service": service,
                    "code": "port_taken",
                    "message": "port %d is in use by %s" % (port, ", ".join(sorted(others))),
                    "hint": "stop that program, or choose another port with " + variable,
                }
            )
    return {"problems": problems, "missing": missing}


def main() -> None:
    text = {"type": "str", "required": True}
    module = AnsibleModule(
        argument_spec={
            "service": text,
            "unit": text,
            "ports": {"type": "dict", "required": True},
            "wait": {"type": "int", "default": 0},
        },
        supports_check_mode=True,
    )
    # The door check of the role reports what is no port.
    ports = {int(port): variable for port, variable in module.params["ports"].items() if str(port).isdecimal()}
    until = time.monotonic() + module.params["wait"]
    while True:
        found = judge(listeners(set(ports), module.params["unit"]), module.params["service"], ports)
        if found["problems"] or not found["missing"] or time.monotonic() >= until:
            module.exit_json(changed=False, **found)
        time.sleep(0.2)


if __name__ == "__main__":
    main()
