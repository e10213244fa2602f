#!/usr/bin/python3
"""Adds the controller's new SSH key to an account, or removes its old ones. All other lines stay byte for byte."""

DOCUMENTATION = """
module: clusterctl_ssh_keys
short_description: Replace the controller's key in the authorized keys of an account
description:
  - Works on the files that sshd's AuthorizedKeysFile names for this login.
options:
  op:
    description: C(add) copies each line of the first old key that has any, with its options, for the new key. C(remove)
      deletes the lines of all old keys.
    type: str
    required: true
    choices: [add, remove]
  user:
    description: The account. Empty means the one that has logged in.
    type: str
    default: ""
  new:
    description: The new public key, without a comment.
    type: str
    required: true
  old:
    description: The old public keys, the newest first.
    type: list
    elements: str
    default: []
  comment:
    description: The comment of the new lines.
    type: str
    default: clusterctl
"""

RETURN = """
files: {description: the files that hold the new key, type: list, elements: str, returned: success}
"""

import json
import os

from typing import Dict, List

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_key_files import MEMBERSHIP, holds, key_files, lines_of, options_of, read, replace
from ansible.module_utils.clusterctl_problem import Problem, in_words


def with_new_key(texts: Dict[str, str], old: List[str], new: str, comment: str) -> Dict[str, str]:
    """Where no file holds an old key, the operator grants access in another way, and no line is invented."""
    model = next((key for key in old if any(holds(text, key) for text in texts.values())), None)
    changed = {}
    for path, text in texts.items():
        if model and holds(text, model) and not holds(text, new):
            found = [options_of(line, model) for line in lines_of(text)]
            added = "".join("%s%s %s\n" % (options, new, comment) for options in found if options is not None)
            changed[path] = text + ("" if text.endswith("\n") else "\n") + added
    return changed


def without_keys(texts: Dict[str, str], old: List[str]) -> Dict[str, str]:
    kept = {
        path: "".join(line for line in lines_of(text) if not any(holds(line, key) for key in old))
        for path, text in texts.items()
    }
    return {path: text for path, text in kept.items() if text != texts[path]}


def with_new_membership(path: str, old: List[str], new: str) -> Dict[str, str]:
    try:
        membership = json.loads(read(path).encode("latin-1").decode())
    except (FileNotFoundError, ValueError):
        return {}
    return (
        {path: json.dumps(dict(membership, public_key=new), indent=2) + "\n"}
        if membership.get("public_key") in old
        else {}
    )


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "op": {"type": "str", "required": True, "choices": ["add", "remove"]},
            "user": {"type": "str", "default": ""},
            "new": {"type": "str", "required": True},
            "old": {"type": "list", "elements": "str", "default": []},
            "comment": {"type": "str", "default": "clusterctl"},
        }
    )
    old, new = module.params["old"], module.params["new"]
    try:
        texts = {
            path: read(path) for path in key_files(module, module.params["user"] or os.environ.get("SUDO_USER", "root"))
        }
        if module.params["op"] == "add":
            changed = with_new_key(texts, old, new, module.params["comment"])
        else:
            changed = {**without_keys(texts, old), **with_new_membership(MEMBERSHIP, old, new)}
        for path, text in changed.items():
            replace(path, text)
    except (Problem, OSError) as error:
        module.fail_json(msg=in_words(error))
        return
    module.exit_json(
        changed=bool(changed),
        changes=["wrote " + path for path in changed],
        files=[path for path, text in texts.items() if holds(changed.get(path, text), new)],
    )


if __name__ == "__main__":
    main()
