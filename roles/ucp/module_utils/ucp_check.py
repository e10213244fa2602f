"""What would keep UCP from working on this node. Nothing is changed."""

import os

from typing import Any, Dict, List, Tuple

from ansible.module_utils.clusterctl_machine import memory_mb
from ansible.module_utils.clusterctl_mirror import has_image
from ansible.module_utils.clusterctl_network import listening
from ansible.module_utils.clusterctl_steps import Version, parsed
from ansible.module_utils.ucp_backup import path_of
from ansible.module_utils.ucp_node import Node
from ansible.module_utils.ucp_risks import (
    Risk,
    cgroup,
    engine,
    planned_engine,
    present_risks,
    ranges,
    running_engine,
    support,
)
from ansible.module_utils.ucp_versions import MINIMUMS, ABILITIES, image_of, ports_of, upgrade_problem, version_problem

Finding = Tuple[str, str, str]  # code, message, hint


def entry(code: str, message: str, hint: str, **marks: bool) -> Dict[str, Any]:
    return {"service": "ucp", "code": code, "message": message, "hint": hint, **marks}


def cluster(node: Node) -> Dict[str, Any]:
    """Runs on the peer. It tells the cluster's version, and the risks that the cluster lives with."""
    here = node.version() if node.info() else ""
    return {"version": here, "risks": [risk.code for risk in present_risks(node, here)]}


def check(node: Node) -> Dict[str, Any]:
    """`cluster` is the version of UCP that the peer has told; "" when the cluster has none, or there is no peer."""
    wrong = version_problem(node.s["version"])
    if wrong:
        return {"problems": [entry("ucp_version", *wrong)] + [entry(*one) for one in files(node)], "notes": []}
    version = parsed(node.s["version"]) or (0, 0, 0)
    here = node.version() if node.info() else ""
    found = steps(node, here, version)
    refused, warnings = weigh(node, here, version)
    if not found and here not in ("", node.s["version"]) and node.module.params["leads"] and node.s["backup"]:
        warnings.append(
            entry(
                "ucp_backup",
                "an upgrade first backs UCP up to %s on a manager" % path_of(here),
                "copy that file to a safe place; it holds the cluster's keys, and a decommission deletes it",
                once=True,
            )
        )
    found += refused
    if not here:
        found += ports(node, version) + minimums(node, version) + availability(node)
    if here != node.s["version"]:
        found += image(node)
    return {"problems": [entry(*one) for one in found + files(node)], "notes": warnings}


def weigh(node: Node, here: str, version: Version) -> Tuple[List[Finding], List[Dict[str, Any]]]:
    """Sorts the risks into problems and warnings.

    What a node or its cluster lives with already is a warning, so that it blocks no repair.
    """
    params = node.module.params
    established = bool(here or params["commissioned"])
    risks: List[Risk] = (
        cgroup(node, version)
        + ranges(node, version, established)
        + engine(planned_engine(node), version)
        + support(node)
    )
    lived_with = {risk.code for risk in risks} if established else set(params["cluster_risks"])
    # Another engine or another UCP is a change, and it must not lead into trouble.
    if here and not engine(running_engine(node), parsed(here) or version):
        lived_with.discard("ucp_engine")
    refused, warnings = [], []
    for code, message, hint, fatal in risks:
        accepted = code != "ucp_engine" and code in node.s["accept_risks"]
        if fatal and not accepted and code not in lived_with:
            refused.append((code, message, hint))
        else:
            warnings.append(entry(code, message, hint, once=accepted))
    return refused, warnings


def steps(node: Node, here: str, version: Version) -> List[Finding]:
    running = here or node.module.params["cluster"]
    installed = parsed(running)
    if not installed or running == node.s["version"]:
        return []
    message, hint = upgrade_problem(installed, version)
    if message:
        return [("ucp_step", message, hint)]
    if not here:
        return [
            (
                "ucp_version_differs",
                "the cluster runs UCP %s, and ucp_version is %s: a new node gets the version of the cluster"
                % (running, node.s["version"]),
                "set ucp_version to %s, or upgrade UCP first" % running,
            )
        ]
    return []


def availability(node: Node) -> List[Finding]:
    """UCP comes as a task of a global service, which swarm starts only on an active node."""
    if node.s["availability"] == "active" or node.module.params["commissioned"]:
        return []
    return [
        (
            "ucp_not_active",
            "the node has the availability %s, but UCP can only set up an active node" % node.s["availability"],
            "commission it as active; to keep work off managers, use UCP's own setting (Admin Settings > Scheduler)",
        )
    ]


def ports(node: Node, version: Version) -> List[Finding]:
    open_now = listening()
    taken = [port for port in ports_of(version, node.s["role"], node.s) if port in open_now]
    if not taken:
        return []
    return [
        (
            "ucp_port",
            "something else listens on port %s" % ", ".join(map(str, taken)),
            "stop it; ucp_controller_port moves 443, ucp_swarm_port moves 2376",
        )
    ]


def minimums(node: Node, version: Version) -> List[Finding]:
    if node.s["force_minimums"] or version < ABILITIES["force-minimums"]:
        return []
    memory, processors = MINIMUMS[node.s["role"]]
    has = memory_mb() or memory
    if has >= memory * 0.9 and (os.cpu_count() or processors) >= processors:
        return []
    return [
        (
            "ucp_minimums",
            "UCP wants %d MB of memory and %d processors, this machine has %d and %d"
            % (memory, processors, has, os.cpu_count() or 0),
            "take a bigger machine, or set ucp_force_minimums to install UCP all the same",
        )
    ]


def image(node: Node) -> List[Finding]:
    """Without a registry, the images have to be there or to come from an archive."""
    name = image_of(node.s["version"], node.s["image"])
    if node.s["pull"] != "never" or node.module.params["archives"] or has_image(node.engine, name):
        return []
    return [
        (
            "ucp_image",
            "%s is not on the node, ucp_pull is never, and image_archives has no archive of UCP %s"
            % (name, node.s["version"]),
            "put the vendor's archive (ucp_images_%s.tar.gz) there, or set ucp_pull to missing" % node.s["version"],
        )
    ]


def files(node: Node) -> List[Finding]:
    """What is read on the control host. Its absence shows as an empty value."""
    found: List[Finding] = []
    params = node.module.params
    if node.s["role"] == "manager" and not node.s["password"] and (params["password_file"] or not node.lacks_login()):
        path = params["password_file"]
        found.append(
            (
                "ucp_password",
                (
                    "%s cannot be read on the control host, or is empty" % path
                    if path
                    else "there is no password for UCP's administrator"
                ),
                "put the password into the file that ucp_admin_password_file names, or set ucp_admin_password",
            )
        )
    if params["license_file"] and not node.s["license"]:
        found.append(
            (
                "ucp_license",
                "%s cannot be read on the control host, or is empty" % params["license_file"],
                "set ucp_license_file to the path of the licence on the control host",
            )
        )
    return found
