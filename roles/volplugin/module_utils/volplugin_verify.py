"""What is wrong with volplugin on this node."""

import os

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_engine import Engine, EngineError
from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.clusterctl_problem import Problem, other_version, still_wrong
from ansible.module_utils.volplugin_driver import stranded
from ansible.module_utils.volplugin_layout import APISERVER, DRIVER, HOME, SUPERVISOR, SYSTEMD, driver_command, firewall
from ansible.module_utils.volplugin_node import Node
from ansible.module_utils.volplugin_release import installed
from ansible.module_utils.volplugin_settings import Settings
from ansible.module_utils.volplugin_supervision import Supervision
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
        if node.s["store"]:
            supervision = Supervision(node.s)
            wrong = wrong or supervision.missing()
            fact["warnings"] += supervision.warnings()
        fact["warnings"] += stranded_containers(node)
    if release and release["version"] != node.s["version"]:
        fact["warnings"].append(other_version("volplugin", release["version"], node.s["version"]))
    fact.update(healthy=not wrong, message=wrong)
    return fact


def unit_changes(node: Node, wanted: Dict[str, Dict[str, Any]]) -> Dict[str, List[str]]:
    """Returns what an update would do to each daemon. One that the node is still to get has not stopped."""
    changes = {
        name: (
            node.differences(daemon) if not daemon["files"] or os.path.exists(SYSTEMD + name) else ["installed " + name]
        )
        for name, daemon in wanted.items()
    }
    supervision = Supervision(node.s)
    # The supervisor of an earlier release exits while another one has volplugin's lock.
    if supervision.without_lease and supervision.elsewhere():
        changes[SUPERVISOR] = [change for change in changes[SUPERVISOR] if not change.startswith("started ")]
    return changes


def examine(node: Node, member: Dict[str, Any], fact: Dict[str, Any]) -> List[str]:
    """One line for each thing that is wrong.

    Volumes are tried when all else is well and the wanted settings are in effect.
    """
    wrong = []
    fact.pop("cause", None)
    fact.update({"cause": member["cause"]} if member.get("cause") else {})
    if member.get("message"):
        wrong.append("the store: %s" % member["message"])
    servers = node.known_servers() or node.all_servers()
    wanted = node.wanted_daemons(servers)
    units, rules = unit_changes(node, wanted), node.differences(firewall(node.s))
    changes = rules + [change for of_unit in units.values() for change in of_unit]
    # These are judged here, so that verify waits for a daemon that is just starting.
    wrong += ["%s is not running" % change.partition(" ")[2] for change in changes if change.startswith("started ")]
    if any(change.startswith("started ") for change in changes):
        fact.setdefault("cause", "stopped")
    fact["changes"] = list(member.get("changes") or []) + [
        change for change in changes if not change.startswith("started ")
    ]
    code, out, _error = node.run(HOME + "/firewall", "check")
    if code != 0:
        fact.setdefault("cause", "store_firewall")
        wrong.append(out.strip() or "the firewall cannot be looked at")
    # The units of an earlier release differ until an update, and that must not end the trials.
    pending = list(member.get("changes") or []) + rules + units[APISERVER]
    if node.s["store"] and not wrong and not pending:
        wrong += wrong_settings(node, pending)
        fact["changes"] += pending
    if wanted[DRIVER]["files"]:
        wrong += forgotten_servers(node)
        if not wrong and not pending and driver_command(node.s, servers) + "\n" in read_text(SYSTEMD + DRIVER):
            wrong += wrong_volumes(node, fact)
    return wrong


def stranded_containers(node: Node) -> List[Dict[str, str]]:
    if not os.path.exists(SYSTEMD + DRIVER):
        return []
    try:
        found = stranded(Engine().get, node.s["plugin_name"])
    except EngineError:
        return []
    if not found:
        return []
    names = sorted(container.name for container in found)
    shown = ", ".join(names[:5]) + (" and %d more" % (len(names) - 5) if names[5:] else "")
    return [
        {
            "code": "volplugin_containers",
            "message": "the engine could not start %s for lack of a volume: %s" % (shown, found[0].error[:300]),
            "hint": (
                "when volplugin is healthy, run systemctl restart %s, and docker start for each container that stays"
                " down" % DRIVER
            ),
        }
    ]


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
    """A driver is not told of every manager that comes or goes.

    It must be before the last one that it knows has gone.
    """
    known, everyone = node.known_servers(), node.all_servers()
    left = [server for server in known if server in everyone]
    if len(left) < len(known) and len(left) < 2:
        return ["of the %d managers that the driver knows %d are left: update this node" % (len(known), len(left))]
    return []


def wrong_volumes(node: Node, fact: Dict[str, Any]) -> List[str]:
    try:
        Driver(node.s["plugin_name"], node.s["trial_wait"]).volumes()
    except Problem as problem:
        return [str(problem)]
    wrong = [] if node.s.get("skips_trials") else [Trial(node.s, policy).run() for policy in sorted(node.s["policies"])]
    if any(wrong):
        fact["cause"] = "trial_volume"
    return [line for line in wrong if line]
