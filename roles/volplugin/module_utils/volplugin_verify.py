"""What is wrong with volplugin on this node."""

import os

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_problem import Problem, other_version, still_wrong
from ansible.module_utils.volplugin_layout import DRIVER, HOME, SYSTEMD, firewall
from ansible.module_utils.volplugin_node import Node
from ansible.module_utils.volplugin_release import installed
from ansible.module_utils.volplugin_settings import Settings
from ansible.module_utils.volplugin_trial import Driver, Trial


def verify(node: Node, member: Dict[str, Any]) -> Dict[str, Any]:
    """The fact that the door reports. `member`: that of the store's member on a manager, else {}."""
    release = installed()
    fact = dict((key, member[key]) for key in ("role", "member_id", "endpoint") if member.get(key))
    fact.update(v=1, version=str(release.get("version", "")), warnings=list(member.get("warnings") or []))
    if not release:
        wrong = "volplugin is not installed, or not all of it"
    else:
        wrong = still_wrong(lambda: "; ".join(examine(node, member, fact)), node.s["verify_wait"], 1)
    if release and release["version"] != node.s["version"]:
        fact["warnings"].append(other_version("volplugin", release["version"], node.s["version"]))
    fact.update(healthy=not wrong, message=wrong)
    return fact


def examine(node: Node, member: Dict[str, Any], fact: Dict[str, Any]) -> List[str]:
    """One line for each thing that is wrong. Volumes are tried when all else is well and the wanted settings are in effect."""
    wrong = []
    if member.get("message"):
        wrong.append("the store: %s" % member["message"])
    changes = node.differences(firewall(node.s))
    wanted = node.wanted_daemons(node.known_servers() or node.all_servers())
    for name, daemon in wanted.items():
        # A daemon that the node is still to get has not stopped.
        changes += node.differences(daemon) if not daemon["files"] or os.path.exists(SYSTEMD + name) else ["installed " + name]
    # These are judged here, so that verify waits for a daemon that is just starting.
    wrong += ["%s is not running" % change.partition(" ")[2] for change in changes if change.startswith("started ")]
    fact["changes"] = list(member.get("changes") or []) + [change for change in changes if not change.startswith("started ")]
    code, out, _error = node.run(HOME + "/firewall", "check")
    if code != 0:
        wrong.append(out.strip() or "the firewall cannot be looked at")
    if node.s["store"] and not wrong and not fact["changes"]:
        wrong += wrong_settings(node, fact["changes"])
    if wanted[DRIVER]["files"]:
        wrong += forgotten_servers(node)
        if not wrong and not fact["changes"]:
            wrong += wrong_volumes(node)
    return wrong


def wrong_settings(node: Node, changes: List[str]) -> List[str]:
    """Adds the policies that only wait for their upload to `changes`."""
    settings = Settings(node.s)
    silent = settings.silent()
    if silent:
        return ["the interface does not answer: %s" % silent]
    changed = settings.changed_policies()
    damaged = [name for name in changed if settings.was_uploaded(name)]
    changes += ["uploaded the policy %s" % name for name in changed if name not in damaged]
    return ["the policy %s is not as it was left" % name for name in damaged]


def forgotten_servers(node: Node) -> List[str]:
    """A driver is not told of every manager that comes or goes. It must be before the last one that it knows has gone."""
    known, everyone = node.known_servers(), node.all_servers()
    left = [server for server in known if server in everyone]
    if len(left) < len(known) and len(left) < 2:
        return ["of the %d managers that the driver knows %d are left: update this node" % (len(known), len(left))]
    return []


def wrong_volumes(node: Node) -> List[str]:
    try:
        Driver(node.s["plugin_name"], node.s["trial_wait"]).volumes()
    except Problem as problem:
        return [str(problem)]
    wrong = [Trial(node.s, policy).run() for policy in sorted(node.s["policies"])]
    return [line for line in wrong if line]
