#!/usr/bin/python
"""Lists, downloads and installs the operating system's updates."""

DOCUMENTATION = r"""
module: base_patch
short_description: The operating system's updates, without those of the cluster's services
description:
  - C(survey) lists the updates, and C(verify) warns of them. Neither changes the node, unless O(refresh) is set.
  - C(fetch) reads the package lists anew and downloads the updates. C(install) installs them.
  - C(install_services) installs the fixes of O(services) without restarting them. A package that gives a service its version keeps that version.
options:
  op: {description: The step., type: str, required: true, choices: [survey, verify, fetch, install, install_services]}
  family: {description: Family of the operating system., type: str, required: true, choices: [Debian, RedHat]}
  held: {description: Packages that stay as they are., type: list, elements: str, default: []}
  versioned: {description: The packages that give each service its version. They are held too., type: dict, default: {}}
  chosen: {description: "The packages of those services, as C(NAME=VERSION) where the operator has chosen one.", type: list, elements: str, default: []}
  services: {description: Held packages whose fixes this patch installs during a reboot., type: list, elements: str, default: []}
  excluded: {description: Held packages that belong to no service., type: list, elements: str, default: []}
  refresh: {description: Read the package lists anew before C(verify)., type: bool, default: false}
  max_age: {description: Seconds after which C(survey) does not trust the package lists., type: int, default: 3600}
  lock_wait: {description: Seconds to wait for another program that changes packages., type: int, default: 300}
  retries: {description: How often a failed download is tried again., type: int, default: 3}
author: [clusterctl]
"""

RETURN = r"""
updates: {description: the fact clusterctl_updates, type: dict, returned: by survey}
found: {description: "C(warnings), C(offered) and C(installed) for the verify fact", type: dict, returned: by verify}
report: {description: the fact clusterctl_report, type: dict, returned: by fetch and install}
"""

from typing import Any, Dict, List

from ansible.module_utils.base_unfinished import check_room_for_kernel
from ansible.module_utils.base_updates import (NEEDS_REBOOT, AptUpdates, DnfUpdates, Update, ask_for_reboot, first_of, left_out_warnings, reboot_reason,
                                               summary, upstream_version, warnings)
from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_offered import version_matches
from ansible.module_utils.clusterctl_problem import Problem, in_words

Result = Dict[str, Any]


def needs_upgrade(update: Update, installed: Dict[str, str], params: Result) -> bool:
    """A new version of a service is left to its upgrade, which makes a backup and can go back. So is one that the operator's choice rules out."""
    if not any(update.name in names for names in params["versioned"].values()):
        return False
    chosen = [version for name, _sign, version in (spec.partition("=") for spec in params["chosen"]) if version and name.rstrip("?") == update.name]
    return upstream_version(update.version) != upstream_version(installed[update.name]) or not all(version_matches(update.version, one) for one in chosen)


def fixes_of_services(manager: Any, params: Result) -> List[Update]:
    """Returns only those that can be installed while the other held packages stay as they are."""
    if not params["services"]:
        return []
    installed = manager.installed()
    fixes = [update for update in manager.everything() if update.name in params["services"] and not needs_upgrade(update, installed, params)]
    possible = {update.name for update in manager.pending([update.name for update in fixes])} if fixes else set()
    return [update for update in fixes if update.name in possible]


def left_out(manager: Any, params: Result, pending: List[Update], on_hold: List[str]) -> List[Dict[str, str]]:
    known = {update.name for update in pending} | set(on_hold) | set(params["excluded"])
    left = [update for update in manager.everything() if update.security and update.name not in known]
    fixes, upgrades = [], []
    if any(update.name in manager.held for update in left):
        installed, fixable = manager.installed(), fixes_of_services(manager, dict(params, services=manager.held - set(params["excluded"])))
        fixes = [update.name for update in left if update in fixable]
        upgrades = [update.name for update in left if needs_upgrade(update, installed, params)]
    return left_out_warnings(fixes, upgrades, [update.name for update in left if update.name not in fixes + upgrades])


def survey(manager: Any, params: Result) -> Result:
    with manager.newest_lists() as fresh:
        fixes, on_hold, unfinished = fixes_of_services(manager, params), manager.on_hold(), manager.unfinished()
        pending = manager.pending() + fixes
        remarks = ["the patch finishes the installation of %s." % first_of(unfinished)] if unfinished else []
        removals = manager.removals([update.name for update in fixes])
        # The controller shortens a long remark.
        remarks += ["the patch removes %s." % ", ".join(removals[start:start + 8]) for start in range(0, len(removals), 8)]
        remarks += ["%s; %s." % (one["message"], one["hint"]) for one in left_out(manager, params, pending, on_hold)]
    try:
        check_room_for_kernel([update.name for update in pending])
    except Problem as problem:
        remarks.append("the patch will fail: %s." % problem)
    found = summary(pending)
    return {"updates": dict(found, needs_reboot=found["needs_reboot"] or bool(fixes), on_hold=on_hold[:500], fresh=fresh, remarks=remarks)}


def verify(manager: Any, params: Result) -> Result:
    if params["refresh"]:
        manager.refresh()
    packages = {service: names[0] for service, names in params["versioned"].items()}
    known, present = (manager.offered(list(packages.values())), manager.installed()) if packages else ({}, {})
    offered = {service: [version.split(":")[-1] for version in known.get(name, [])] for service, name in packages.items()}
    installed = {service: present[name].split(":")[-1] for service, name in packages.items() if name in present}
    pending, on_hold = manager.pending(), manager.on_hold()
    found = warnings(pending, on_hold, manager.age_of_lists(), manager.unfinished()) + left_out(manager, params, pending, on_hold)
    return {"found": {"warnings": found, "offered": offered, "installed": installed}}


def fetch(manager: Any, params: Result) -> Result:
    manager.refresh()
    updates, fixes = manager.pending(), fixes_of_services(manager, params)
    check_room_for_kernel([update.name for update in updates])
    if updates:
        manager.fetch()
    if fixes:
        manager.fetch([update.name for update in fixes])
    return {"report": {"v": 1, "count": len(updates + fixes), "work": bool(updates or fixes or manager.unfinished() or reboot_reason())}}


def outcome(updated: List[str], removed: List[str]) -> str:
    return "updated " + (", ".join(updated) or "nothing") + ("; removed " + ", ".join(removed) if removed else "")


def install(manager: Any, params: Result) -> Result:
    finished = manager.finish()
    names = [update.name for update in manager.pending()]
    check_room_for_kernel(names)
    # This comes first, so that the reboot is not forgotten if the run breaks off.
    ask_for_reboot([name for name in names if NEEDS_REBOOT.fullmatch(name)])
    removals = manager.removals()
    manager.install()
    fixes = fixes_of_services(manager, params)
    report = {"v": 1, "count": len(names), "at_reboot": len(fixes), "needs_reboot": bool(reboot_reason() or fixes)}
    return {"changed": bool(finished or names), "msg": outcome(finished + names, removals), "report": report}


def install_services(manager: Any, params: Result) -> Result:
    names = [update.name for update in fixes_of_services(manager, params)]
    ask_for_reboot(names)
    removals = manager.removals(names) if names else []
    if names:
        manager.install(names)
    return {"changed": bool(names), "msg": outcome(names, removals)}


def main() -> None:
    steps = {"survey": survey, "verify": verify, "fetch": fetch, "install": install, "install_services": install_services}
    module = AnsibleModule(argument_spec={
        "op": {"type": "str", "required": True, "choices": list(steps)},
        "family": {"type": "str", "required": True, "choices": ["Debian", "RedHat"]},
        "held": {"type": "list", "elements": "str", "default": []},
        "versioned": {"type": "dict", "default": {}},
        "chosen": {"type": "list", "elements": "str", "default": []},
        "services": {"type": "list", "elements": "str", "default": []},
        "excluded": {"type": "list", "elements": "str", "default": []},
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
