#!/usr/bin/python
"""The client side of a registry on one node, each door in one module run."""

DOCUMENTATION = r"""
module: registry_node
short_description: Let the Docker engine of a node trust a registry and log in to it
description:
  - C(converge) lays down the authority for the engine and the credentials for root's engine client. What it wrote for
    another address goes.
  - C(verify) looks whether these files are there and asks the engine whether it gets on with the registry. Changes
    nothing.
  - C(remove) takes the files and entries away that C(converge) wrote.
options:
  operation: {type: str, required: true, choices: [converge, verify, remove]}
  settings:
    description:
      - C(address) of the registry (HOST[:PORT], empty if there is none), certificate of its C(authority) (PEM, may be
        empty), C(username).
      - C(given_authority) says that the operator has named the authority.
    type: dict
  password: {type: str, default: "", description: Password of the user.}
  may_be_missing: {type: bool, default: false, description: The registry may be made later, so it is no fault when
    nobody answers.}
  may_be_behind: {type: bool, default: false, description: "The registry may get the password after this node, so a
    refused login is only a warning."}
  wait: {type: int, default: 0, description: Seconds that C(verify) waits for a registry that does not answer.}
author: [clusterctl]
"""

RETURN = r"""
changes: {description: what was done, type: list, elements: str, returned: always}
fact: {description: the verify fact, type: dict, returned: by verify}
"""

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_engine import Engine
from ansible.module_utils.clusterctl_problem import Problem, in_words
from ansible.module_utils.registry_client import Client
from ansible.module_utils.registry_probe import verdict, what_is_wrong


TEXT = {"type": "str", "default": ""}
ARGUMENTS = {
    "operation": {"type": "str", "required": True, "choices": ["converge", "verify", "remove"]},
    "settings": {
        "type": "dict",
        "apply_defaults": True,
        "options": {
            "address": TEXT,
            "authority": TEXT,
            "username": TEXT,
            "given_authority": {"type": "bool", "default": False},
        },
    },
    "password": {"type": "str", "default": "", "no_log": True},
    "may_be_missing": {"type": "bool", "default": False},
    "may_be_behind": {"type": "bool", "default": False},
    "wait": {"type": "int", "default": 0},
}


def main() -> None:
    """Runs the module."""
    module = AnsibleModule(argument_spec=ARGUMENTS, supports_check_mode=True)
    given, operation, settings = module.params, module.params["operation"], module.params["settings"]
    client = Client(module, only_look=operation == "verify")
    try:
        if operation == "remove":
            client.remove()
        else:
            client.converge(settings, given["password"])
    except (Problem, OSError) as error:
        module.fail_json(msg=in_words(error), changes=client.changes)
    if operation != "verify":
        module.exit_json(changed=bool(client.changes), changes=client.changes)
    wrong = ""
    if client.was_set_up_for(settings):
        # A login that the node does not have yet need not work yet.
        applied = (
            dict(settings, username="")
            if client.changes or "login" in client.kept_parts(settings, given["password"])
            else settings
        )
        wrong = what_is_wrong(Engine(), applied, given["password"], given["may_be_missing"], given["wait"])
    fact = {
        "v": 1,
        "version": "",
        "endpoint": settings["address"],
        "changes": client.changes,
        **verdict(wrong, given["may_be_behind"]),
    }
    module.exit_json(changed=False, changes=[], fact=fact)


if __name__ == "__main__":
    main()
