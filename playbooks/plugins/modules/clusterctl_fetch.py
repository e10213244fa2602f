#!/usr/bin/python
"""Does the node's part of the action clusterctl_fetch."""

DOCUMENTATION = r"""
module: clusterctl_fetch
short_description: Read, write, measure or remove a file that travels in pieces
description: [Only the action of the same name calls this module. Tasks use the arguments that the action describes.]
options:
  op: {type: str, required: true, choices: [create, read, append, measure, remove], description: The step.}
  path: {type: str, required: true, description: "The file, or for C(create) the end of its name."}
  offset: {type: int, default: 0, description: Where C(read) begins.}
  size: {type: int, default: 0, description: The most bytes that C(read) returns.}
  data: {type: str, default: "", description: "The bytes to append, in base64."}
author: [clusterctl]
"""

import base64
import hashlib
import os

from typing import Any, Dict

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_problem import in_words
from ansible.module_utils.clusterctl_transfer import discard, new_file


def create(params: Dict[str, Any]) -> Dict[str, Any]:
    return {"file": new_file(params["path"])}


def read(params: Dict[str, Any]) -> Dict[str, Any]:
    with open(params["path"], "rb") as handle:
        handle.seek(params["offset"])
        return {"data": base64.b64encode(handle.read(params["size"])).decode()}


def append(params: Dict[str, Any]) -> Dict[str, Any]:
    with open(params["path"], "r+b") as handle:
        handle.seek(0, os.SEEK_END)
        handle.write(base64.b64decode(params["data"]))
    return {}


def measure(params: Dict[str, Any]) -> Dict[str, Any]:
    digest = hashlib.sha256()
    with open(params["path"], "rb") as handle:
        for block in iter(lambda: handle.read(1 << 20), b""):
            digest.update(block)
        return {"sha256": digest.hexdigest(), "size": handle.tell()}


def remove(params: Dict[str, Any]) -> Dict[str, Any]:
    discard(params["path"])
    return {}


STEPS = {"create": create, "read": read, "append": append, "measure": measure, "remove": remove}


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "op": {"type": "str", "required": True, "choices": list(STEPS)},
            "path": {"type": "str", "required": True},
            "offset": {"type": "int", "default": 0},
            "size": {"type": "int", "default": 0},
            "data": {"type": "str", "default": "", "no_log": True},
        }
    )
    try:
        result = STEPS[module.params["op"]](module.params)
    except OSError as error:
        module.fail_json(msg=in_words(error, module.params["path"]))
    module.exit_json(changed=False, **result)


if __name__ == "__main__":
    main()
