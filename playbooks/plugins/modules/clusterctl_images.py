#!/usr/bin/python
"""Loads archives of images into the engine, and knows which ones it has loaded."""

DOCUMENTATION = r"""
module: clusterctl_images
short_description: Load archives of images into a node's engine
description:
  - The action C(clusterctl_send) brings the archives from the control host, and only those that are missing.
  - An archive is there when the engine has all images that came out of it. O(record) says which they are.
options:
  files:
    description: The archives that are wanted.
    type: list
    elements: dict
    required: true
    suboptions: {name: {type: str, required: true}, size: {type: int, required: true}}
  copies:
    description: Paths of archives on the node, by name. They are loaded and removed.
    type: dict
    default: {}
  record:
    description: Where it is noted which images an archive holds.
    type: path
    default: /var/lib/clusterctl-node/images.json
author: [clusterctl]
"""

EXAMPLES = r"""
- name: Load the images of UCP
  clusterctl_send:
    to: clusterctl_images
    files: "{{ image_archives | clusterctl_archives(['ucp', 'mke'], ucp_version) }}"
"""

RETURN = r"""
missing: {description: names of archives that have to be brought, type: list, elements: str, returned: always}
loaded: {description: images that were loaded, type: list, elements: str, returned: always}
"""

import os
import re

from typing import Any, Dict, List

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_engine import Engine, EngineError
from ansible.module_utils.clusterctl_notes import read_note, write_note
from ansible.module_utils.clusterctl_problem import Problem, in_words


def is_there(engine: Any, image: str) -> bool:
    try:
        engine.get("/images/%s/json" % image)
        return True
    except EngineError as error:
        if error.status == 404:
            return False
        raise


def missing(engine: Any, record: Dict[str, Any], files: List[Dict[str, Any]]) -> List[str]:
    found = []
    for archive in files:
        known = record.get(archive["name"]) or {}
        if (
            known.get("size") != archive["size"]
            or not known.get("images")
            or not all(is_there(engine, image) for image in known["images"])
        ):
            found.append(archive["name"])
    return found


def load(module: Any, name: str, path: str) -> List[str]:
    code, out, error = module.run_command(["docker", "load", "--input", path])
    if code != 0:
        lines = (error or out).strip().splitlines()
        raise Problem("%s cannot be loaded: %s" % (name, lines[-1] if lines else "exit code %d" % code))
    os.unlink(path)
    return re.findall(r"^Loaded image(?: ID)?: (\S+)", out, re.M)


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "files": {
                "type": "list",
                "elements": "dict",
                "required": True,
                "options": {"name": {"type": "str", "required": True}, "size": {"type": "int", "required": True}},
            },
            "copies": {"type": "dict", "default": {}},
            "record": {"type": "path", "default": "/var/lib/clusterctl-node/images.json"},
        },
        supports_check_mode=True,
    )
    files, copies = module.params["files"], module.params["copies"]
    record = read_note(module.params["record"])
    loaded: List[str] = []
    try:
        for archive in files:
            if archive["name"] in copies:
                images = load(module, archive["name"], copies[archive["name"]])
                record[archive["name"]] = {"size": archive["size"], "images": images}
                write_note(module.params["record"], record)
                loaded += images
        left = missing(Engine(), record, files)
    except (EngineError, OSError, Problem) as error:
        module.fail_json(msg=in_words(error))
    module.exit_json(changed=bool(loaded), loaded=loaded, missing=left)


if __name__ == "__main__":
    main()
