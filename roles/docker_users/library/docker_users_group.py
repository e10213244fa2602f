#!/usr/bin/python
"""Keeps accounts in the group docker."""

DOCUMENTATION = r"""
module: docker_users_group
short_description: Put accounts into the group docker, and take out those that it has added before
description:
  - It makes no account, and leaves the members alone that somebody else has added. In check mode it only lists the
    changes.
options:
  users: {description: The accounts that belong into the group., type: list, elements: str, required: true}
author: [clusterctl]
"""

RETURN = r"""
changes: {description: what was done, type: list, elements: str, returned: always}
fact: {description: the verify fact, type: dict, returned: on success}
"""

import grp
import os
import pwd

from typing import Any, Dict, List

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_notes import read_note, write_note
from ansible.module_utils.clusterctl_problem import Problem, in_words

GROUP = "docker"
NOTE = "/var/lib/clusterctl-node/services/docker_users.json"


def has_account(user: str) -> bool:
    try:
        pwd.getpwnam(user)
    except KeyError:
        return False
    return True


def members() -> List[str]:
    try:
        return grp.getgrnam(GROUP).gr_mem
    except KeyError:
        return []


def change_group(module: Any, option: str, user: str) -> None:
    if module.check_mode:
        return
    code, _out, error = module.run_command([module.get_bin_path("gpasswd", required=True), option, user, GROUP])
    if code != 0:
        raise Problem("cannot change the group %s: %s" % (GROUP, error.strip()))


def remember(module: Any, added: List[str]) -> None:
    if module.check_mode or read_note(NOTE).get("added", []) == added:
        return
    if added:
        write_note(NOTE, {"added": added}, durable=True)
    else:
        os.unlink(NOTE)


def converge(module: Any, wanted: List[str], changes: List[str]) -> None:
    """The note is written first, so that a run that breaks off leaves no member that would never be removed."""
    present, added = members(), read_note(NOTE).get("added", [])
    new = [user for user in wanted if user not in present and user != "root" and has_account(user)]
    remember(module, sorted({*added, *new}))
    for user in added:
        if user in present and user not in wanted:
            change_group(module, "--delete", user)
            changes.append("removed %s from the group %s" % (user, GROUP))
    for user in new:
        change_group(module, "--add", user)
        changes.append("added %s to the group %s" % (user, GROUP))
    remember(module, sorted({*added, *new} & set(wanted)))


def warnings_about(wanted: List[str]) -> List[Dict[str, str]]:
    missing = [user for user in wanted if not has_account(user)]
    if not missing:
        return []
    return [
        {
            "code": "unknown_user",
            "message": "docker_users names accounts that this node lacks: " + ", ".join(missing),
            "hint": "create them there and run clusterctl node update, or correct the variable",
        }
    ]


def main() -> None:
    module = AnsibleModule(
        argument_spec={"users": {"type": "list", "elements": "str", "required": True}}, supports_check_mode=True
    )
    wanted = sorted({user.strip() for user in module.params["users"]} - {""})
    changes: List[str] = []
    try:
        converge(module, wanted, changes)
    except (Problem, OSError) as error:
        module.fail_json(msg=in_words(error), changes=changes)
    fact = {
        "v": 1,
        "version": "",
        "healthy": True,
        "message": "",
        "changes": changes,
        "warnings": warnings_about(wanted),
    }
    module.exit_json(changed=bool(changes), changes=changes, fact=fact)


if __name__ == "__main__":
    main()
