"""UCP goes: from the whole cluster with its last controller, or from one node that has left the swarm."""

import os
import re
import time

from typing import Any, Dict, List
from urllib.parse import urlsplit

from ansible.module_utils import clusterctl_vendor_log
from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.clusterctl_problem import Problem, still_wrong
from ansible.module_utils.clusterctl_steps import parsed
from ansible.module_utils.ucp_backup import remove_backups, remove_own_files
from ansible.module_utils.ucp_converge import remove_leftovers
from ansible.module_utils.ucp_containers import agent_runs
from ansible.module_utils.ucp_node import Node
from ansible.module_utils.ucp_ranges import CALICO_LINK
from ansible.module_utils.ucp_ready import PAUSE
from ansible.module_utils.ucp_versions import can, image_of

STEPS = ("ucp-id", "ucp-images", "ucp-backup", "ucp-install", "ucp-upgrade", "ucp-restore")
AUTHORITY_PORT = 12381
LINKS = "/sys/class/net"
AGENT_COMES = 20  # seconds in which the agent for workers takes the place of the one for managers


def leave(node: Node) -> Dict[str, Any]:
    """Ends commands that are still under way. With `last`, UCP is taken off all nodes, else the node stops being a
    controller.

    A failure to uninstall matters only when the swarm is to stay: else the node leaves next, and its engine is emptied.
    """
    if not node.module.check_mode:
        for step in STEPS:
            if node.vendor(step).discard():
                node.changes.append("ended %s" % step)
    if not node.module.params["last"]:
        waits = not node.module.check_mode and not node.module.params["swarm_stays"]
        alone = time.time() + min(AGENT_COMES, node.s["leave_wait"])
        return {
            "message": (
                still_wrong(lambda: controller_left(node, time.time() >= alone), node.s["leave_wait"], PAUSE)
                if waits
                else ""
            )
        }
    if not node.info().get("ControlAvailable") or not (node.vendor("ucp-uninstall").pending() or node.agents()):
        return {"message": ""}
    message = uninstall(node)
    if message and node.module.params["swarm_stays"]:
        raise Problem(message)
    if not node.module.params["swarm_stays"] or node.module.check_mode or drop_authorities(node):
        return {"message": message}
    return {
        "message": "",
        "notes": [
            {
                "service": "ucp",
                "code": "swarm_without_ca",
                "hint": "install UCP again, or make a new swarm",
                "message": "no node can join the swarm any more, because only UCP had the key of its CA",
            }
        ],
    }


def drop_authorities(node: Node) -> bool:
    """UCP makes each manager an external CA, and while the swarm lists one it signs nothing itself.

    Returns False if it lacks the key for that.
    """
    settings = (node.ask("/swarm").get("Spec") or {}).get("CAConfig") or {}
    listed = settings.get("ExternalCAs") or []
    others = [one for one in listed if urlsplit(one["URL"]).port != AUTHORITY_PORT]
    if others == listed:
        return True
    try:
        node.swarm.update("/swarm", {"CAConfig": dict(settings, ExternalCAs=others)})
    except EngineError as error:
        if "external CA" not in str(error):
            raise
        return False
    node.changes.append("removed UCP from the swarm's external CAs")
    return True


def controller_left(node: Node, alone: bool) -> str:
    """A manager was made a worker. UCP takes its databases out of those of the other controllers before it removes the
    controller here.

    A node that has left the swarm has nobody who would do that, and neither has one without an agent. `alone`: no agent
    will come any more. Nor has a machine that returns after a restore, because it is still a manager of its old swarm.
    """
    swarm = node.info()
    if swarm.get("LocalNodeState") != "active" or (alone and swarm.get("ControlAvailable")):
        return ""
    found = node.containers()
    removes = agent_runs(found) or not alone
    return "UCP has not removed its controller from this node" if removes and "ucp-controller" in found else ""


def uninstall(node: Node, purge: bool = True) -> str:
    """The reason why it failed, or ""."""
    text = node.version() or node.s["version"]
    version = parsed(text)
    if version is None:
        return "UCP cannot be uninstalled: nothing says which version it has"
    node.changes.append("uninstalled UCP %s" % text)
    if node.module.check_mode:
        return ""
    image = image_of(text, node.s["image"])
    try:
        words = ["uninstall-ucp", "--id", node.identity(image), "--pull", node.fetch_images(text)]
        # Without this option, the tool would empty /etc/cni, which then belongs to the operator.
        words += [word for word in node.s["install_options"] if word.partition("=")[0] == "--unmanaged-cni"]
        words += ["--purge-config"] if purge and can(version, "purge-config") else []
        answer = node.tool(
            "ucp-uninstall", image, words, mounts=["/var/log:/var/log"] if can(version, "uninstall-logs") else []
        )
    except Problem as problem:
        return "UCP cannot be uninstalled: %s" % problem
    return "UCP cannot be uninstalled: %s" % answer["fatal"] if answer["code"] != 0 else ""


def clean(node: Node) -> Dict[str, Any]:
    """Removes what UCP has made on a node that is in no swarm any more. In a swarm its agent would make it again."""
    swarm = node.info()
    if swarm and swarm.get("LocalNodeState", "inactive") == "inactive":
        remove_leftovers(node)
    return {}


def remains(node: Node) -> Dict[str, Any]:
    """Removes backups and logs, and names what only a reboot removes.

    The undo of a failed commission keeps the log of that failure.
    """
    remove_backups(node)
    if not node.module.params["undo"]:
        remove_own_files(node, clusterctl_vendor_log.LOGS, r"(ucp|dtr)-[a-z-]+\.log")
    found = network_of_pods(node) if node.info() and node.version() else []
    if not found:
        return {"notes": []}
    return {
        "notes": [
            {
                "service": "ucp",
                "code": "reboot_due",
                "message": "UCP's Kubernetes leaves %s behind" % " and ".join(found),
                "hint": "reboot the machine before you use it for anything else",
            }
        ]
    }


def network_of_pods(node: Node) -> List[str]:
    """The vendor's uninstaller leaves these, too.

    The module ipip makes tunl0 for anybody, so that link proves nothing.
    """
    program = node.module.get_bin_path("iptables-save", opt_dirs=["/usr/sbin", "/sbin"])
    chains = re.findall(r"(?m)^:(?:cali-|KUBE-)", node.module.run_command([program])[1]) if program else []
    links = [name for name in os.listdir(LINKS) if CALICO_LINK.fullmatch(name) and name != "tunl0"]
    return [text for text, found in (("firewall rules (cali-*, KUBE-*)", chains), ("network links", links)) if found]
