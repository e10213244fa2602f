"""Decides whether UCP works on a node: its containers run, its controller is healthy, and UCP itself lists it as ready.
"""

import time

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_network import as_address
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_starting import wrong_in_the_end
from ansible.module_utils.ucp_node import Node

PAUSE = 2  # seconds between two looks
OWN_CERTIFICATE = "--external-server-cert"


def wait_until_fine(node: Node, version: str = "") -> Dict[str, Any]:
    """A worker cannot ask UCP. The answer says how long a manager should wait for it."""

    def look() -> str:
        wrong = str(node.hindrance(version))
        if wrong or node.s["role"] != "manager":
            return wrong
        return controller_problem(node) or complaint_about(nodes_of(node), node.member()["NodeID"])

    def more() -> float:
        never_comes = node.waits_for_activation() and (not node.version() or version not in ("", node.version()))
        return 0 if never_comes or node.is_refused() else node.s["wait"] - usual

    began, usual = time.time(), min(node.s["verify_wait"], node.s["wait"])
    wrong = wrong_in_the_end(look, usual, more, PAUSE)
    if wrong:
        raise Problem("UCP is not ready on this node after %d s: %s" % (time.time() - began, wrong))
    return {
        "version": node.version(),
        "node_id": node.info().get("NodeID", ""),
        "patience": node.s["wait"] if node.changes else max(usual, node.time_to_start()),
    }


def controller_problem(node: Node) -> str:
    """What is wrong with the controller on this node.

    Only the agent renews its certificate, so a drained node may lack names.
    """
    if node.s["role"] != "manager":
        return ""
    message = str(node.controller().ping()["message"])
    return message or ("" if node.waits_for_activation() else missing_names(node))


def spelled(name: str) -> str:
    """One spelling for a name or address, which certificates write in another way."""
    return str(as_address(name) or name).lower()


def missing_names(node: Node) -> str:
    if OWN_CERTIFICATE in node.s["install_options"]:
        return ""  # the operator has chosen what is in it
    there = [spelled(name) for name in node.controller().names()]
    missing = [name for name in node.s["names"] if spelled(name) not in there]
    return "the controller's certificate lacks %s" % ", ".join(missing) if missing else ""


def nodes_of(node: Node) -> List[Dict[str, Any]]:
    """Returns what a healthy controller thinks of all nodes. `excused` marks a drained or paused node that only waits
    for its agent.

    Without a login, the swarm's own list has to do.
    """
    found = []
    for one in node.ask("/nodes") if node.lacks_login() else node.healthy_controller().nodes():
        status = one.get("Status") or {}
        message = str(status.get("Message", ""))
        idle = (one.get("Spec") or {}).get("Availability") in ("drain", "pause")
        found.append(
            {
                "id": str(one.get("ID", "")),
                "name": str((one.get("Description") or {}).get("Hostname", "")),
                "state": str(status.get("State", "")),
                "message": message,
                "excused": (
                    idle
                    and status.get("State") != "ready"
                    and (message.startswith("[Pending]") or "ucp-agent" in message)
                ),
            }
        )
    return found


def complaint_about(nodes: List[Dict[str, Any]], node_id: str) -> str:
    entry = next((one for one in nodes if one["id"] == node_id), None)
    if entry is None:
        return "UCP does not list the node"
    if entry["state"] == "ready" or entry["excused"]:
        return ""
    return "UCP sees the node as %s: %s" % (entry["state"], entry["message"] or "it gives no reason")
