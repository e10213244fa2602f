#!/usr/bin/python
"""Lists, downloads and installs the operating system's updates."""

DOCUMENTATION = r"""
module: base_patch
short_description: The operating system's updates, without those of the cluster's services
description:
  - C(survey) lists the updates, and C(verify) warns of them. Neither changes the node, unless O(refresh) is set.
  - C(fetch) reads the package lists anew and downloads the updates. C(install) installs them.
options:
  op: {description: The step., type: str, required: true, choices: [survey, verify, fetch, install]}
  family: {description: Family of the operating system., type: str, required: true, choices: [Debian, RedHat]}
  held: {description: Packages that stay as they are., type: list, elements: str, default: []}
  versioned: {description: The packages that give each service its version. They are held too., type: dict, default: {}}
  refresh: {description: Read the package lists anew before C(verify)., type: bool, default: false}
  max_age: {description: Seconds after which C(survey) does not trust the package lists., type: int, default: 3600}
  lock_wait: {description: Seconds to wait for another program that changes packages., type: int, default: 300}
  retries: {description: How often a failed download is tried again., type: int, default: 3}
author: [clusterctl]
"""

RETURN = r"""
updates: {description: the fact clusterctl_updates, type: dict, returned: by survey}
found: {description: "C(warnings) and C(offered) for the verify fact", type: dict, returned: by verify}
report: {description: the fact clusterctl_report, type: dict, returned: by fetch and install}
"""

from typing import Any, Dict

from ansible.module_utils.base_updates import NEEDS_REBOOT, AptUpdates, DnfUpdates, ask_for_reboot, reboot_reason, summary, warnings
from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_problem import Problem, in_words

Result = Dict[str, Any]


def survey(manager: Any, _params: Result) -> Result:
    with manager.newest_lists() as fresh:
        return {"updates": dict(summary(manager.pending()), on_hold=manager.on_hold()[:500], fresh=fresh)}


def verify(manager: Any, params: Result) -> Result:
    if params["refresh"]:
        manager.refresh()
    known = manager.offered([names[0] for names in params["versioned"].values()]) if params["versioned"] else {}
    offered = {service: [version.split(":")[-1] for version in known.get(names[0], [])] for service, names in params["versioned"].items()}
    return {"found": {"warnings": warnings(manager.pending(), manager.on_hold(), manager.age_of_lists()), "offered": offered}}


def fetch(manager: Any, _params: Result) -> Result:
    manager.refresh()
    updates = manager.pending()
    if updates:
        manager.fetch()
    return {"report": {"v": 1, "count": len(updates), "work": bool(updates or reboot_reason())}}


def install(manager: Any, _params: Result) -> Result:
    names = [update.name for update in manager.pending()]
    # This comes first, so that the reboot is not forgotten if the run breaks off.
    ask_for_reboot([name for name in names if NEEDS_REBOOT.fullmatch(name)])
    manager.install()
    report = {"v": 1, "count": len(names), "needs_reboot": bool(reboot_reason())}
    return {"changed": bool(names), "msg": "updated " + (", ".join(names) or "nothing"), "report": report}


def main() -> None:
    steps = {"survey": survey, "verify": verify, "fetch": fetch, "install": install}
    module = AnsibleModule(argument_spec={
        "op": {"type": "str", "required": True, "choices": list(steps)},
        "family": {"type": "str", "required": True, "choices": ["Debian", "RedHat"]},
        "held": {"type": "list", "elements": "str", "default": []},
        "versioned": {"type": "dict", "default": {}},
        "refresh": {"type": "bool", "default": False},
        "max_age": {"type": "int", "default": 3600},
        "lock_wait": {"type": "int", "default": 300},
        "retries": {"type": "int", "default": 3},
    })
    params = module.params
    held = set(params["held"]).union(*params["versioned"].values())
    manager = (AptUpdates if params["family"] == "Debian" else DnfUpdates)(module, held)
    try:
        module.exit_json(**{"changed": False, **steps[params["op"]](manager, params)})
    except (Problem, OSError) as error:
        module.fail_json(msg=in_words(error))


if __name__ == "__main__":
    main()
