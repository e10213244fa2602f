#!/usr/bin/python
"""Tells what the services of a swarm use. It runs on a manager, and changes nothing."""

DOCUMENTATION = r"""
module: swarm_stock
short_description: List the images that services need, or the overlay networks that run out of addresses
options:
  op: {description: What to list., type: str, required: true, choices: [images, addresses]}
  socket: {description: The engine's socket., type: path, default: /var/run/docker.sock}
author: [clusterctl]
"""

RETURN = r"""
images: {description: the references as the services have them, type: list, elements: str, returned: by images}
findings: {description: a warning for each network, type: list, elements: dict, returned: by addresses}
"""

from typing import Any, Dict

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_engine import Engine, EngineError
from ansible.module_utils.clusterctl_problem import in_words
from ansible.module_utils.swarm.looks.stock import address_findings, needed_images


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "op": {"type": "str", "required": True, "choices": ["images", "addresses"]},
            "socket": {"type": "path", "default": "/var/run/docker.sock"},
        },
        supports_check_mode=True,
    )
    engine = Engine(module.params["socket"])
    try:
        answer: Dict[str, Any] = (
            {"images": needed_images(engine)}
            if module.params["op"] == "images"
            else {"findings": address_findings(engine)}
        )
    except EngineError as error:
        module.fail_json(msg=in_words(error))
    module.exit_json(changed=False, **answer)


if __name__ == "__main__":
    main()
