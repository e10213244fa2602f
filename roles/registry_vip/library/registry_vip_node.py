#!/usr/bin/python
"""Looks where the registry's address is."""

DOCUMENTATION = r"""
module: registry_vip_node
short_description: Ask for the registry at its address, or wait until this node has given the address up
description:
  - It changes nothing, and does not fail when the time is over.
options:
  address: {description: The virtual address., type: str, required: true}
  page: {description: "Waits until the registry answers at this port and path, such as C(5000/).", type: str, default:
    ""}
  leaves: {description: Waits until this node no longer has the address., type: bool, default: false}
  wait: {description: The seconds of either wait., type: int, default: 0}
author: [clusterctl]
"""

RETURN = r"""
answers: {description: whether the registry has answered at O(page), type: bool, returned: always}
holds: {description: whether this node has the address, type: bool, returned: always}
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_problem import still_wrong


def is_silent(module: Any) -> bool:
    curl, url = module.get_bin_path("curl"), "https://%(address)s:%(page)s" % module.params
    return (
        not curl
        or module.run_command([curl, "--silent", "--fail", "--insecure", "--noproxy", "*", "--max-time", "2", url])[0]
        != 0
    )


def holds(module: Any) -> bool:
    program = module.get_bin_path("ip", required=True)
    return bool(
        module.run_command([program, "-oneline", "address", "show", "to", module.params["address"] + "/32"])[1].strip()
    )


def main() -> None:
    module = AnsibleModule(
        supports_check_mode=True,
        argument_spec={
            "address": {"type": "str", "required": True},
            "page": {"type": "str", "default": ""},
            "leaves": {"type": "bool", "default": False},
            "wait": {"type": "int", "default": 0},
        },
    )
    wait = module.params["wait"]
    answers = bool(module.params["page"]) and not still_wrong(lambda: is_silent(module), wait)
    module.exit_json(
        changed=False,
        answers=answers,
        holds=still_wrong(lambda: holds(module), wait if module.params["leaves"] else 0, 0.2),
    )


if __name__ == "__main__":
    main()
