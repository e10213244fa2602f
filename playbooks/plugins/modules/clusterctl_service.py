#!/usr/bin/python
"""Writes the files of a service and runs its unit."""

DOCUMENTATION = r"""
module: clusterctl_service
short_description: Write the files of a service, and restart it if they are newer than its process
description:
  - The unit has to touch C(/run/NAME/started) whenever it starts or reloads. Unlike C(clusterctl_unit), this keeps no
    record on the node.
  - In check mode it only lists the changes.
options:
  unit: {description: The unit. It is enabled and started., type: str, required: true}
  directory: {description: The folder of the service. A newer file in it makes the service outdated., type: path,
    required: true}
  directory_mode: {description: Its mode., type: str, default: "0755"}
  files:
    description: Each has C(path) and C(content), and may have C(mode), C(group) and C(validate), a command that gets
      the path of a draft appended.
    type: list
    elements: dict
    default: []
  programs: {description: Further files that make the service outdated when they are newer., type: list, elements: path,
    default: []}
  outdated: {description: The service is outdated whatever its files say., type: bool, default: false}
  when_outdated: {description: What a running service gets then., type: str, choices: [restart, reload], default:
    restart}
  package_unit: {description: A unit of the package that is stopped and disabled first., type: str, default: ""}
author: [clusterctl]
"""

RETURN = r"""
changes: {description: what was done, type: list, elements: str, returned: always}
"""

from typing import Any, Dict

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_problem import Problem, in_words
from ansible.module_utils.clusterctl_service import FILES_ARGUMENT, Service


def converge(service: Service, given: Dict[str, Any]) -> None:
    service.turn_off(given["package_unit"])
    service.make_folder({"path": given["directory"], "mode": given["directory_mode"]})
    for item in given["files"]:
        service.write(item)
    outdated = service.outdated_files(given["unit"], [given["directory"]] + given["programs"])
    service.run(given["unit"], given["outdated"] or bool(outdated), given["when_outdated"])


def main() -> None:
    module = AnsibleModule(
        supports_check_mode=True,
        argument_spec={
            "unit": {"type": "str", "required": True},
            "directory": {"type": "path", "required": True},
            "directory_mode": {"type": "str", "default": "0755"},
            "files": FILES_ARGUMENT,
            "programs": {"type": "list", "elements": "path", "default": []},
            "outdated": {"type": "bool", "default": False},
            "when_outdated": {"type": "str", "choices": ["restart", "reload"], "default": "restart"},
            "package_unit": {"type": "str", "default": ""},
        },
    )
    service = Service(module)
    try:
        converge(service, module.params)
    except (Problem, OSError) as error:
        module.fail_json(msg=in_words(error), changes=service.changes)
    module.exit_json(changed=bool(service.changes), changes=service.changes)


if __name__ == "__main__":
    main()
