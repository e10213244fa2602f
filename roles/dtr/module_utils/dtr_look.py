"""The quick look at a replica of DTR. Without a login the registry does not list its members, so each one is asked for
its health.
"""

import time

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_certificate import X509, as_fact, end_in
from ansible.module_utils.clusterctl_network import with_port
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.dtr_registry import on_this_node
from ansible.module_utils.dtr_web import Web
from ansible.module_utils.look_engine import answering_engine
from ansible.module_utils.look_node import Fact, Node, fact, side_by_side

FILES = ("/var/lib/clusterctl-node/services/dtr.json",)
DEFAULTS = {"registry_address": "", "dtr_https_port": 443, "dtr_certificate_min_days": 30}
PATIENCE = 20


def ping(node: Node, address: str, ports: List[int]) -> int:
    """Returns the status of the first of these ports behind which there is a replica, or 0."""
    for port in ports if address else []:
        try:
            status, answer = Web(address, port, address, None, timeout=node.left(4)).ask("/_ping")
        except Problem:
            continue
        if port == ports[0] or isinstance(answer, dict) and "Healthy" in answer:
            return int(status)
    return 0


def certificate_end(node: Node, address: str, port: int) -> float:
    """Returns 0 if no certificate is shown."""
    shown = Web(address, port, address, None, timeout=node.left(3)).certificate()
    code, out, _error = (
        node.remembered("dtr", shown, lambda: node.run_command(X509 + ["-noout", "-enddate"], shown))
        if shown
        else (1, "", "")
    )
    return float(end_in(out)) if code == 0 else 0


def replica_fact(node: Node, own: Dict[str, str], port: int, **fields: Any) -> Fact:
    given = node.variables(DEFAULTS)
    replicas = [own] + [peer for peer in node.peers("dtr") if peer.get("id") != own["id"]]
    others = list(
        dict.fromkeys([port, given["dtr_https_port"], DEFAULTS["dtr_https_port"]])
    )  # Each replica may have a port of its own.
    statuses = side_by_side(lambda one: ping(node, one.get("addr", ""), [port] if one is own else others), replicas)
    if not statuses[0]:
        return fact(with_port(own["addr"], port) + " does not answer", "stopped", PATIENCE, **fields)
    members = [
        {
            "id": one.get("id", ""),
            "name": one.get("name", ""),
            "addr": one.get("addr", ""),
            "role": "member",
            "reachable": status == 200,
            "leader": False,
        }
        for one, status in zip(replicas, statuses)
    ]
    fields["members"] = sorted(members, key=lambda member: member["id"])
    running = 1 + statuses[1:].count(200)
    if statuses[0] != 200 and 2 * running <= len(replicas):
        members[0]["reachable"] = True
        return fact("no majority: %d of %d replicas answer" % (running, len(replicas)), "no_majority", **fields)
    if statuses[0] != 200:
        return fact("the replica is not healthy: HTTP status %d" % statuses[0], "", PATIENCE, **fields)
    end, days = certificate_end(node, own["addr"], port), given["dtr_certificate_min_days"]
    soon = "the certificate of the registry expires in less than %d days: `clusterctl node update %s` renews it" % (
        days,
        own["name"],
    )
    return fact(
        soon if end and end - time.time() < days * 86400 else "", certificate_ends=end and as_fact(end), **fields
    )


def look(node: Node) -> Fact:
    engine, given = answering_engine(node), node.variables(DEFAULTS)
    info = engine.info()
    here = on_this_node(engine, info["Name"])
    if not here:
        return fact(
            "%s carries no replica of the registry" % info["Name"], "not_member", endpoint=given["registry_address"]
        )
    mine = here[0]
    fields = {"version": mine.version, "member_id": mine.id, "role": "member", "endpoint": given["registry_address"]}
    if mine.container_problem():
        return fact(mine.container_problem(), "stopped", **fields)
    own = {
        "id": mine.id,
        "name": info["Name"],
        "addr": (info.get("Swarm") or {}).get("NodeAddr") or node.request.get("address", ""),
    }
    return replica_fact(node, own, mine.https_port or given["dtr_https_port"], **fields)
