#!/usr/bin/python
"""Prepares the upgrade of a service's packages, and takes it back."""

DOCUMENTATION = r"""
module: base_versions
short_description: Download the new packages of a service and keep the former ones, or install those again
description:
  - C(fetch) installs nothing. C(rollback) installs the kept packages without starting their services.
  - dnf keeps none, because its repositories hold the older versions.
options:
  op: {description: The step., type: str, required: true, choices: [fetch, rollback]}
  family: {description: Family of the operating system., type: str, required: true, choices: [Debian, RedHat]}
  service: {description: Name of the service., type: str, required: true}
  names: {description: "Its packages, as C(clusterctl_packages) takes them.", type: list, elements: str, default: []}
  lock_wait: {description: Seconds to wait for another program that changes packages., type: int, default: 300}
  retries: {description: How often a failed download is tried again., type: int, default: 3}
author: [clusterctl]
"""

RETURN = r"""
former: {description: "the version that the upgrade replaces, or empty if it replaces none", type: str, returned: by fetch}
"""

from typing import Any, Dict, List, Tuple

from ansible.module_utils import base_former_packages
from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_offered import SKIP_BROKEN_SOURCES, version_matches
from ansible.module_utils.clusterctl_package_managers import Apt, Dnf
from ansible.module_utils.clusterctl_problem import Problem, in_words


def outdated(names: List[str], installed: Dict[str, str]) -> List[Tuple[str, str]]:
    """Returns the installed packages that do not have their wanted version."""
    pairs = [(name.rstrip("?"), version) for name, _equals, version in (text.partition("=") for text in names)]
    return [(name, version) for name, version in pairs if version and name in installed and not version_matches(installed[name], version)]


def fetch(module: Any, manager: Any) -> Dict[str, Any]:
    installed = manager.installed()
    wanted = outdated(module.params["names"], installed)
    if not wanted:
        return {"former": ""}
    if isinstance(manager, Dnf):
        manager.dnf("install", "--downloadonly", SKIP_BROKEN_SOURCES, *manager.specs(wanted))
        return {"former": installed[wanted[0][0]]}
    manager.update()  # Lists that are an hour old may name files that the mirror has dropped.
    manager.apt("install", "--download-only", "--no-install-recommends", "--no-remove", *[manager.resolve(*pair) for pair in wanted])
    replaced = manager.simulate_install(wanted).installs & set(installed)
    base_former_packages.keep(module, module.params["service"], {name: installed[name] for name in replaced})
    return {"former": installed[wanted[0][0]]}


def rollback(module: Any, manager: Any) -> Dict[str, Any]:
    files = base_former_packages.kept(module.params["service"])
    if files:
        with manager.services_held_back():
            manager.apt("install", "--allow-downgrades", "--no-remove", "-o", "Dpkg::Options::=--force-confold", *files)
    return {"changed": bool(files)}


def main() -> None:
    steps = {"fetch": fetch, "rollback": rollback}
    module = AnsibleModule(argument_spec={
        "op": {"type": "str", "required": True, "choices": list(steps)},
        "family": {"type": "str", "required": True, "choices": ["Debian", "RedHat"]},
        "service": {"type": "str", "required": True},
        "names": {"type": "list", "elements": "str", "default": []},
        "lock_wait": {"type": "int", "default": 300},
        "retries": {"type": "int", "default": 3},
    })
    manager = Apt(module) if module.params["family"] == "Debian" else Dnf(module)
    try:
        module.exit_json(**{"changed": False, **steps[module.params["op"]](module, manager)})
    except (Problem, OSError) as error:
        module.fail_json(msg=in_words(error))


if __name__ == "__main__":
    main()
