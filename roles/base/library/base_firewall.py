#!/usr/bin/python
"""Opens the cluster's ports in firewalld and ufw, and closes them again."""

DOCUMENTATION = r"""
module: base_firewall
short_description: Make clusterctl's rules in firewalld and ufw match the ports of the node's services
description:
  - The rules carry a mark, and the module changes no rule without it. It never starts, enables or reloads a firewall.
  - In check mode it returns C(error) instead of failing.
options:
  state: {type: str, default: present, choices: [present, absent], description: C(absent) also removes the rules of a
    firewall that is not active.}
  openings:
    description: The traffic to let in. Each entry has C(network), C(interface), C(protocol) and, for TCP and UDP,
      C(port).
    type: list
    elements: dict
    default: []
  order: {type: str, default: "", description: The id that a job shares with its continuations.}
  only_of_order: {type: bool, default: false, description: C(absent) acts only if the job O(order) has made the first
    rule.}
author: [clusterctl]
"""

import os

from typing import Any, List

from ansible.module_utils.base_firewall_rules import described, rules_for
from ansible.module_utils.base_firewalld import Firewalld
from ansible.module_utils.base_ufw import Ufw
from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_firewalls import NOTE, active_firewalls
from ansible.module_utils.clusterctl_notes import read_note, write_note
from ansible.module_utils.clusterctl_problem import Problem, in_words

# Each row holds a firewall's class and a program that shows that it is installed.
FIREWALLS = ((Firewalld, "firewall-offline-cmd"), (Ufw, "ufw"))


def converge(module: Any, firewall: Any, changes: List[str]) -> None:
    """New rules come before old ones go, so a port that stays is never closed in between."""
    wanted = rules_for(firewall, module.params["openings"])
    for verb, rules, step in (
        ("opened", wanted - firewall.ours, firewall.add),
        ("closed", firewall.ours - wanted, firewall.remove),
    ):
        changes += ["%s %s" % (verb, text) for text in described(rules, firewall.name)]
        if not module.check_mode:
            step(rules)


def present(module: Any, changes: List[str]) -> None:
    if not module.check_mode and not os.path.exists(NOTE):
        write_note(NOTE, {"order": module.params["order"]}, durable=True)
    for kind, _program in FIREWALLS:
        if kind.name in active_firewalls():
            converge(module, kind(module, True), changes)


def absent(module: Any, changes: List[str]) -> None:
    """The note goes last, so a cleanup that was interrupted is repeated."""
    if module.params["only_of_order"] and read_note(NOTE).get("order") != module.params["order"]:
        return
    for kind, program in FIREWALLS:
        if module.get_bin_path(program):
            converge(module, kind(module, kind.name in active_firewalls()), changes)
    if not module.check_mode and os.path.exists(NOTE):
        os.unlink(NOTE)


def main() -> None:
    module = AnsibleModule(
        supports_check_mode=True,
        argument_spec={
            "state": {"type": "str", "default": "present", "choices": ["present", "absent"]},
            "openings": {"type": "list", "elements": "dict", "default": []},
            "order": {"type": "str", "default": ""},
            "only_of_order": {"type": "bool", "default": False},
        },
    )
    changes: List[str] = []
    try:
        {"present": present, "absent": absent}[module.params["state"]](module, changes)
    except (Problem, OSError) as error:
        if module.check_mode:
            module.exit_json(changed=False, changes=[], error=in_words(error))
        module.fail_json(msg=in_words(error), changes=changes, changed=bool(changes))
    module.exit_json(changed=bool(changes), changes=changes)


if __name__ == "__main__":
    main()
