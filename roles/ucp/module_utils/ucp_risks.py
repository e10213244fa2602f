"""Finds the systems, engines and networks on which UCP cannot work or has no support. Nothing is changed."""

import os
import re

from typing import List, NamedTuple

from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.clusterctl_offered import version_to_be
from ansible.module_utils.clusterctl_steps import Version, parsed
from ansible.module_utils.ucp_node import Node
from ansible.module_utils.ucp_ranges import advice, collisions, pool_collision
from ansible.module_utils.ucp_versions import NEW_ENGINE, can, engine_name, has_kubernetes, oldest_engine

CGROUP_V2 = "/sys/fs/cgroup/cgroup.controllers"
OS_RELEASE = "/etc/os-release"
VENDORS_EDITIONS = ("cs", "ee", "mcr")

# A fatal risk refuses a new node. Any other risk is a warning.
Risk = NamedTuple("Risk", [("code", str), ("message", str), ("hint", str), ("fatal", bool)])


def cgroup(node: Node, version: Version) -> List[Risk]:
    if (
        not os.path.exists(CGROUP_V2)
        or not has_kubernetes(version, node.s["install_options"])
        or can(version, "cgroup-v2")
    ):
        return []
    fatal = version < (3, 3, 0)
    return [
        Risk(
            "ucp_cgroup",
            "this node has cgroup v2, on which the kubelet of UCP %d.%d %s"
            % (*version[:2], "does not start" if fatal else "may not start"),
            "use MKE 3.8 or later, or boot the node with systemd.unified_cgroup_hierarchy=0",
            fatal,
        )
    ]


def support(node: Node) -> List[Risk]:
    found = []
    if re.search(r'(?m)^ID="?debian"?$', read_text(OS_RELEASE)):
        found.append(
            Risk("ucp_system", "the vendor does not support UCP on Debian", "use Ubuntu or the RHEL family", False)
        )
    edition = node.module.params["engine"].get("edition", "mcr")
    if edition not in VENDORS_EDITIONS:
        found.append(
            Risk(
                "ucp_edition",
                "the vendor supports UCP only on its own engine, and docker_edition is %s" % edition,
                "set docker_edition to mcr and docker_repository to the vendor's repository",
                False,
            )
        )
    return found


def ranges(node: Node, version: Version, runs_here: bool) -> List[Risk]:
    fixed = runs_here or node.module.params["cluster"]
    found = collisions(node.s, version, runs_here)
    pool = pool_collision(node.s, version, node.info()) if node.s["role"] == "manager" and not fixed else ""
    return [
        Risk(
            "ucp_address_range",
            message,
            "the range is fixed at UCP's installation, so move the node to another network" if fixed else advice(kind),
            True,
        )
        for kind, message in found + ([("pod", pool)] if pool else [])
    ]


def running_engine(node: Node) -> str:
    try:
        return str(node.engine.info().get("ServerVersion", ""))
    except EngineError:
        return ""


def planned_engine(node: Node) -> str:
    """Returns the version that the node will have when its packages are installed, or "" if nobody knows."""
    wanted = node.module.params["engine"]
    text = (
        version_to_be(node.module, wanted.get("family", ""), wanted["package"], wanted.get("version", ""), update=False)
        if wanted.get("package")
        else ""
    )
    return str(text or running_engine(node))


def engine(text: str, version: Version) -> List[Risk]:
    """Compares the engine's version in `text` with that of UCP."""
    numbers = [int(number) for number in re.findall(r"\d+", re.split(r"[~+-]", text.split(":")[-1])[0])[:3]]
    if not numbers:
        return []
    # "29" is at least 29.0.0, and "19.03" may be any of its patches.
    lowest, highest = tuple((numbers + [0, 0])[:3]), tuple((numbers + [999, 999])[:3])
    names = (text, ".".join(map(str, version)))
    if highest < oldest_engine(version):
        return [
            Risk(
                "ucp_engine",
                "the engine %s is too old for UCP %s, which needs %s" % (*names, engine_name(oldest_engine(version))),
                "choose a newer one with docker_edition and docker_version, or an older ucp_version",
                True,
            )
        ]
    if lowest >= NEW_ENGINE and not can(version, "new-engine"):
        return [
            Risk(
                "ucp_engine",
                "the engine %s refuses the old API that UCP %s speaks" % names,
                "set docker_version to a version before 29, or use MKE 3.8.11 or later",
                True,
            )
        ]
    return []


def present_risks(node: Node, here: str) -> List[Risk]:
    """Returns the fatal risks with which UCP `here` runs on this node already."""
    version = parsed(here)
    return (
        cgroup(node, version) + ranges(node, version, True) + engine(running_engine(node), version) if version else []
    )
