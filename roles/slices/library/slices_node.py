#!/usr/bin/python
"""Writes the slices, and moves the cluster's services into theirs."""

DOCUMENTATION = r"""
module: slices_node
short_description: Write the slices and restart the services that run elsewhere
description:
  - In check mode it only lists the changes.
options:
  files: {description: "The slices and the drop-ins, each with C(path) and C(content).", type: list, elements: dict,
    default: []}
  newer_files: {description: "Those that 1.0.0 did not write, in the same form.", type: list, elements: dict, default:
    []}
  absent: {description: The files that the node no longer needs., type: list, elements: str, default: []}
  unasked: {description: A node that has the slices gets none of O(newer_files) unless it has all of them., type: bool,
    default: false}
author: [clusterctl]
"""

RETURN = r"""
changes: {description: what was done, type: list, elements: str, returned: always}
"""

import os

from typing import Any, List

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_machine import processes
from ansible.module_utils.clusterctl_overrides import running_unit
from ansible.module_utils.clusterctl_problem import Problem, in_words
from ansible.module_utils.clusterctl_service import FILES_ARGUMENT, Item, Service
from ansible.module_utils.slices_units import misplaced

SYSTEMD = "/etc/systemd/system/"
DROP_IN = ".d/clusterctl-slice.conf"
CONTAINERD = "containerd.service"
WRAPPER_HOME = "/usr/local/lib/clusterctl-slices:"


def has_containers() -> bool:
    return any(os.path.basename(words[0]).startswith("containerd-shim") for _pid, words in processes())


def misses_wrapper(module: Any) -> bool:
    """Tells whether containerd runs without the folder of our runc in its PATH, although its unit has it."""
    unit = running_unit(module, CONTAINERD)
    wanted, running = (
        values.get("PATH", ("", ""))[0] for values in (unit.environment, unit.running or unit.environment)
    )
    return wanted.startswith(WRAPPER_HOME) and running != wanted


def wanted_files(params: Item) -> List[Item]:
    has_all = all(os.path.exists(item["path"]) for item in params["newer_files"])
    stays = params["unasked"] and os.path.exists(SYSTEMD + "workloads.slice") and not has_all
    return list(params["files"] + ([] if stays else params["newer_files"]))


def converge(module: Any, service: Service) -> None:
    files = wanted_files(module.params)
    for item in files:
        service.write(item)
    for path in module.params["absent"]:
        service.files.absent(path)
    names = [os.path.relpath(item["path"], SYSTEMD) for item in files]
    elsewhere = misplaced(module, [name[: -len(DROP_IN)] for name in names if name.endswith(DROP_IN)])
    if (
        not service.files.reload
    ):  # Otherwise `run` reloads. An earlier run may have broken off after it wrote new limits.
        service.reload_systemd()
    for name in ("workloads.slice", "datacenter.slice"):
        if name in names:
            service.run(name, outdated=False)
    if (
        CONTAINERD in elsewhere and has_containers()
    ):  # They hold it in its cgroup. The role docker moves it when the engine restarts.
        elsewhere.remove(CONTAINERD)
    if CONTAINERD not in elsewhere and misses_wrapper(module):
        elsewhere.insert(0, CONTAINERD)
    for unit in elsewhere:
        service.order("restart", unit)


def main() -> None:
    options = {
        "files": FILES_ARGUMENT,
        "newer_files": FILES_ARGUMENT,
        "absent": {"type": "list", "elements": "str", "default": []},
        "unasked": {"type": "bool", "default": False},
    }
    module = AnsibleModule(argument_spec=options, supports_check_mode=True)
    service = Service(module)
    try:
        converge(module, service)
    except (Problem, OSError) as error:
        module.fail_json(msg=in_words(error), changes=service.changes)
    module.exit_json(changed=bool(service.changes), changes=service.changes)


if __name__ == "__main__":
    main()
