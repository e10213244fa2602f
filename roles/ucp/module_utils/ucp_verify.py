"""What is wrong with UCP on a node, as seen from the node; and what a controller thinks of all nodes."""

import time

from typing import Any, Dict

from ansible.module_utils.clusterctl_certificate import first_end
from ansible.module_utils.clusterctl_problem import Problem, still_wrong
from ansible.module_utils.clusterctl_starting import wrong_in_the_end
from ansible.module_utils.ucp_containers import operators_certificate
from ansible.module_utils.ucp_node import Node
from ansible.module_utils.ucp_ready import PAUSE, complaint_about, controller_problem, missing_names, nodes_of


def look(node: Node) -> Dict[str, Any]:
    """{"node_id", "version", "message", "endpoint", "nodes", "patience", "postponed"}; `nodes` and `certificate_ends`
    only from a manager.
    """
    seen: Dict[str, Any] = {"node_id": "", "version": "", "endpoint": "", "nodes": [], "postponed": ""}
    seen["message"] = wrong_in_the_end(lambda: examine(node, seen), node.s["verify_wait"], node.time_to_start, PAUSE)
    seen["patience"] = max(node.s["verify_wait"], node.time_to_start())
    return {"seen": seen}


def examine(node: Node, seen: Dict[str, Any]) -> str:
    swarm = node.info()
    if not swarm:
        return "the engine does not answer"
    seen["node_id"], seen["version"] = swarm.get("NodeID", ""), node.version()
    wrong = str(node.hindrance())
    if wrong or node.s["role"] != "manager":
        return wrong
    if not swarm.get("ControlAvailable"):
        return "the node is no manager of the swarm"
    seen["endpoint"] = node.controller().url
    certificate = operators_certificate(node.containers())
    if certificate:
        seen["certificate_ends"] = first_end(node.module, [certificate])
    wrong = controller_problem(node)
    if wrong:
        return wrong
    seen["postponed"] = missing_names(node) if node.waits_for_activation() else ""
    seen["nodes"], seen["lacks_login"] = nodes_of(node), node.lacks_login()
    return str(complaint_about(seen["nodes"], seen["node_id"]))


def ask(node: Node) -> Dict[str, Any]:
    """Waits on a manager until UCP lists the nodes in `about` as ready, each for its own number of seconds.

    One login serves them all.
    """
    about, began = node.module.params["about"], time.time()
    seen: Dict[str, Any] = {"nodes": [], "asked": list(about)}

    def waiting() -> str:
        seen["nodes"] = []  # An old answer must not outlive a controller that fails.
        seen["nodes"] = nodes_of(node)
        late = [
            node_id
            for node_id, seconds in about.items()
            if complaint_about(seen["nodes"], node_id) and time.time() < began + seconds
        ]
        return "UCP is not ready on %d nodes" % len(late) if late else ""

    longest = max(about.values())
    usual = min(longest, node.s["verify_wait"])
    seen["message"] = wrong_in_the_end(waiting, usual, lambda: 0 if node.is_refused() else longest - usual, PAUSE)
    return {"seen": seen}


def forget(node: Node) -> Dict[str, Any]:
    """Members that the swarm has lost disappear from UCP by themselves.

    The door ends when they have, and the controller is in good order.
    """
    lost = [one for member in node.module.params["members"] for one in member.get("ids") or []]

    def left() -> str:
        listed = [entry["name"] or entry["id"] for entry in nodes_of(node) if entry["id"] in lost]
        return "UCP still lists %s" % ", ".join(listed) if listed else controller_problem(node)

    wrong = "" if node.module.check_mode or not node.version() else still_wrong(left, node.s["wait"], PAUSE)
    if wrong:
        raise Problem("after %d s: %s" % (node.s["wait"], wrong))
    return {}
