"""The quick look at UCP: its containers run, and on a manager the controller calls itself healthy. It does not log in.
"""

from typing import Any, Dict

from ansible.module_utils.clusterctl_certificate import first_end
from ansible.module_utils.clusterctl_ucp_api import Ucp
from ansible.module_utils.look_engine import answering_engine
from ansible.module_utils.look_node import Fact, Node, fact, stamp_of
from ansible.module_utils.ucp_containers import by_name, operators_certificate, version_of
from ansible.module_utils.ucp_versions import CONTAINERS

DEFAULTS = {"ucp_controller_port": 443}
INNER_PORT = 8080
PATIENCE = 20  # UCP's agent replaces containers by itself, for example to renew their certificates.


def controller_fact(node: Node, address: str, found: Dict[str, Dict[str, Any]], **fields: Any) -> Fact:
    published = [
        port["PublicPort"]
        for port in found["ucp-controller"].get("Ports") or []
        if port.get("PrivatePort") == INNER_PORT and port.get("PublicPort")
    ]
    controller = Ucp(
        address, (published + [node.variables(DEFAULTS)["ucp_controller_port"]])[0], timeout=node.left(12) / 2
    )
    path = operators_certificate(found)
    fields.update(
        endpoint=controller.url,
        certificate_ends=path and node.remembered("ucp", stamp_of([path]), lambda: first_end(node, [path])),
    )
    wrong = controller.ping()["message"]
    if " does not answer" in wrong.partition(": ")[0]:
        return fact("%s does not answer" % controller.url, "stopped", PATIENCE, **fields)
    return fact(wrong.partition(": ")[0], "", PATIENCE, **fields)  # The details may differ each time.


def look(node: Node) -> Fact:
    engine, role = answering_engine(node), "manager" if node.request.get("role") == "manager" else "worker"
    found, swarm = by_name(engine.get), engine.fresh_info().get("Swarm") or {}
    fields: Dict[str, Any] = {
        "role": role,
        "member_id": swarm.get("NodeID"),
        "version": version_of(found["ucp-proxy"]) if "ucp-proxy" in found else "",
    }
    if not swarm.get("NodeID"):
        return fact(
            "the node is in no swarm: the service swarm has to be there first",
            "stopped" if swarm.get("LocalNodeState") == "locked" else "not_member",
            **fields
        )
    missing = [name for name in CONTAINERS[role] if (found.get(name) or {}).get("State") != "running"]
    if missing:
        return fact(
            "on this node " + " and ".join("%s does not run" % name for name in missing), "stopped", PATIENCE, **fields
        )
    if role == "worker":
        return fact(**fields)
    if not swarm.get("ControlAvailable"):
        return fact("the node is no manager of the swarm", "", PATIENCE, **fields)
    return controller_fact(node, swarm["NodeAddr"], found, **fields)
