#!/usr/bin/python
"""Sets up and examines one replica of the open registry."""

DOCUMENTATION = r"""
module: distribution_node
short_description: Set up and examine a replica of the registry
description:
  - C(check) tells where the replica has kept its images, and what else is in O(folder).
  - C(prepare) makes the account, the folders and the key, and returns a certificate request.
  - C(converge) writes the files and the users, and restarts the replica if one of them is newer than its process.
  - C(verify) logs in, and pushes and pulls O(repository).
  - In check mode C(prepare) and C(converge) only list the changes.
options:
  op: {description: The step., type: str, required: true, choices: [check, prepare, converge, verify]}
  folder: {description: "The folder of the images, if the step is to look at it, make it or ask for its free space.",
    type: str, default: ""}
  uid: {description: User and group id of the service (C(prepare))., type: int, default: 0}
  package_unit: {description: A unit of the package that is stopped and disabled (C(prepare))., type: str, default: ""}
  files: {description: "The files, as C(clusterctl_service) takes them (C(converge)).", type: list, elements: dict,
    default: []}
  users: {description: "A JSON object of names and passwords (C(converge)). As one text, it lets no short password mask
    parts of the result.", type: str}
  port: {description: The port of the replica (C(verify))., type: int, default: 0}
  wait: {description: Seconds that the replica may take to answer (C(verify))., type: int, default: 0}
  running: {description: Whether its unit is active. Otherwise it is not asked (C(verify))., type: bool, default: true}
  repository: {description: The name of the empty image. Without it nothing is pushed (C(verify))., type: str, default:
    ""}
author: [clusterctl]
"""

RETURN = r"""
changes: {description: what was done, type: list, elements: str, returned: always}
place: {description: where the replica has kept its images, type: str, returned: by check}
foreign: {description: a file in a folder that holds no registry, type: str, returned: by check}
csr: {description: the request; empty in check mode without a usable key, type: str, returned: by prepare}
certificate: {description: the certificate in use, type: str, returned: by prepare}
major: {description: the first number of the package's version, type: int, returned: by prepare}
trouble: {description: what has failed, type: str, returned: by verify}
version: {description: the version of the package, type: str, returned: by verify}
certificate_ends: {description: RFC 3339, type: str, returned: by verify}
free_mb: {description: the free space, type: int, returned: by verify if it is known}
"""

import contextlib
import os

from typing import Any, Dict

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.clusterctl_problem import Problem, in_words
from ansible.module_utils.clusterctl_service import FILES_ARGUMENT, Service
from ansible.module_utils.distribution_replica import ETC, converge, prepare
from ansible.module_utils.distribution_trial import verify


def check(module: Any, _service: Service) -> Dict[str, Any]:
    folder, names = module.params["folder"], []
    if folder and not os.path.lexists(folder + "/docker/registry"):
        with contextlib.suppress(OSError):
            names = sorted(set(os.listdir(folder)) - {"lost+found", ".snapshot"})
    return {"place": read_text(ETC + "/place").strip(), "foreign": "".join(names[:1])}


STEPS = {"check": check, "prepare": prepare, "converge": converge, "verify": verify}


def main() -> None:
    text, number = {"type": "str", "default": ""}, {"type": "int", "default": 0}
    module = AnsibleModule(
        supports_check_mode=True,
        argument_spec={
            "op": {"type": "str", "required": True, "choices": list(STEPS)},
            "folder": text,
            "uid": number,
            "package_unit": text,
            "files": FILES_ARGUMENT,
            "users": {"type": "str", "no_log": True},
            "port": number,
            "wait": number,
            "running": {"type": "bool", "default": True},
            "repository": text,
        },
    )
    service = Service(module)
    try:
        module.exit_json(
            **STEPS[module.params["op"]](module, service), changed=bool(service.changes), changes=service.changes
        )
    except (Problem, OSError) as error:
        module.fail_json(msg=in_words(error), changes=service.changes)


if __name__ == "__main__":
    main()
