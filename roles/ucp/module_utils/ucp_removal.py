"""Removes a UCP whose stores are lost, so that the vendor's tool can restore it.

Only what UCP itself has made goes, whatever else is named alike.
"""

import re

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_engine import EngineError, remove_container, segment
from ansible.module_utils.clusterctl_kept_volumes import UCP_VOLUME
from ansible.module_utils.clusterctl_problem import Problem, still_wrong
from ansible.module_utils.ucp_containers import SERVER_CERTIFICATES, VERSION_LABEL
from ansible.module_utils.ucp_converge import KUBELET
from ansible.module_utils.ucp_leave import drop_authorities, uninstall
from ansible.module_utils.ucp_node import Node
from ansible.module_utils.ucp_ready import OWN_CERTIFICATE

IMAGE = re.compile(r"(?:docker\.io/)?(?:docker|mirantis)/ucp-")


def is_of_ucp(labels: Any, image: str) -> bool:
    return VERSION_LABEL in (labels or {}) or bool(IMAGE.match(image))


def idle_nodes(node: Node) -> List[str]:
    """Returns the ids of the other drained and paused nodes.

    They keep their containers, because no agent would make new ones there.
    """
    own = node.member()["NodeID"]
    return [one["ID"] for one in node.ask("/nodes") if one["Spec"]["Availability"] != "active" and one["ID"] != own]


def remove_from_swarm(node: Node) -> None:
    """Runs on the manager.

    The vendor's tool cannot finish unless it reaches all nodes, and it would delete the operator's certificate.
    """
    reaches_all = all(
        one["Status"]["State"] == "ready" and one["Spec"]["Availability"] == "active" for one in node.ask("/nodes")
    )
    if node.vendor("ucp-uninstall").pending() or (
        reaches_all and node.agents() and OWN_CERTIFICATE not in node.s["install_options"]
    ):
        uninstall(node, purge=False)  # The next steps remove what a failure leaves.
    for service in node.ask("/services"):
        spec = service["Spec"]
        image = ((spec.get("TaskTemplate") or {}).get("ContainerSpec") or {}).get("Image", "")
        if spec["Name"].startswith("ucp-") and is_of_ucp(spec.get("Labels"), image):
            node.engine.delete("/services/" + segment(spec["Name"]))
            node.changes.append("removed the service %s" % spec["Name"])
    remove_from_node(node)
    drop_authorities(node)


def own_containers(node: Node) -> Dict[str, Dict[str, Any]]:
    return {name: one for name, one in node.containers().items() if is_of_ucp(one.get("Labels"), one.get("Image", ""))}


def remove_from_node(node: Node) -> None:
    """An agent that is just stopping may still make containers, so this goes on until there are none."""
    keeps = [SERVER_CERTIFICATES] if OWN_CERTIFICATE in node.s["install_options"] else []

    def left() -> str:
        own = sorted(own_containers(node), key=lambda name: (name == "ucp-proxy", name != KUBELET))
        # The kubelet would start its pods again. The proxy goes last, so that a second try still knows whose pods they
        # are.
        containers = own[:-1] + (sorted(node.containers("k8s_")) if own else []) + own[-1:]
        volumes = [
            one["Name"]
            for one in (node.ask("/volumes") or {}).get("Volumes") or []
            if UCP_VOLUME.fullmatch(one["Name"]) and one["Name"] not in keeps
        ]
        try:
            for name in containers:
                remove_container(node.engine, name)
            for name in volumes:
                node.engine.delete("/volumes/" + segment(name))
        except EngineError as error:
            return str(error)
        if containers or volumes:
            node.changes.append(
                "removed %d containers and %d volumes of the former UCP" % (len(containers), len(volumes))
            )
        return ", ".join(own_containers(node))

    wrong = still_wrong(left, node.s["leave_wait"])
    if wrong:
        raise Problem("the former UCP cannot be removed from this node: %s" % wrong)


def remove_leftovers_of_peer(node: Node) -> Dict[str, Any]:
    if node.info().get("NodeID") not in node.module.params["idle"]:
        remove_from_node(node)
    return {}
