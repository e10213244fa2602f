"""What is wrong with the replica of a node, as the node sees it."""

import time

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_certificate import as_fact
from ansible.module_utils.clusterctl_problem import Problem, other_version
from ansible.module_utils.clusterctl_starting import time_to_start, wrong_in_the_end
from ansible.module_utils.dtr_registry import Replica

PAUSE = 2  # Each look may cost the administrator a login.


def verify(node: Any) -> Dict[str, Any]:
    """The door verify. Changes nothing."""
    fact: Dict[str, Any] = {"v": 1, "version": "", "healthy": False, "message": "", "endpoint": node.s["registry"]}
    wrong = wrong_in_the_end(
        lambda: examine(node, fact), node.s["verify_wait"], lambda: still_starting(node, fact), PAUSE
    )
    if not wrong and node.s["version"] not in ("", fact["version"]):
        fact["warnings"] = [other_version("dtr", fact["version"], node.s["version"])]
    fact["healthy"], fact["message"] = not wrong, wrong
    return {"fact": fact, "changed": False}


def still_starting(node: Any, fact: Dict[str, Any]) -> float:
    """Returns the seconds that the replica may still need after a reboot, a restart of the engine or an upgrade; 0 if
    waiting cannot help.
    """
    try:
        mine = (node.here() or [None])[0]
    except Problem:
        return 0
    # A certificate's end is known only once everything else is in order.
    if (
        not mine
        or mine.missing
        or any(container.get("State") in ("exited", "created") for container in mine.parts.values())
        or "certificate_ends" in fact
    ):
        return 0
    return float(time_to_start(mine.parts.values(), node.s["start_wait"]))


def examine(node: Any, fact: Dict[str, Any]) -> str:
    """Fills the fact; what is wrong in one line, or "". The most telling reason comes first."""
    fact.pop("members", None)
    fact.pop("cause", None)
    here: List[Replica] = node.here()
    if not here:
        return "%s carries no replica of the registry" % node.name
    mine = here[0]
    fact.update(version=mine.version, member_id=mine.id, role="member")
    if mine.container_problem():
        fact["cause"] = "stopped"
        return str(mine.container_problem())
    web = node.web(mine)
    trouble = web.trouble()
    if trouble:
        return trouble
    fact["members"] = members_of(node, mine, web.members())
    if not any(member["id"] == mine.id for member in fact["members"]):
        fact["cause"] = "replica_not_counted"
        return "the registry does not count replica %s" % mine.id
    left = web.seconds_left()
    fact["certificate_ends"] = "" if left is None else as_fact(time.time() + left)
    if left is not None and left < node.s["certificate_min_days"] * 86400:
        return "the certificate of the registry expires in %d days: `clusterctl node update %s` renews it" % (
            left // 86400,
            node.name,
        )
    return ""


def members_of(node: Any, mine: Replica, health: Dict[str, str]) -> List[Dict[str, Any]]:
    """The members as the registry counts them. UCP knows on which nodes the others are, those that it reaches."""
    mine.address = node.s["node_address"]
    known = {mine.id: mine}
    try:
        known.update((replica.id, replica) for replica in node.replicas())
    except Problem:
        pass  # UCP is judged by its own role
    found = []
    for number in sorted(health):
        replica = known.get(number)
        found.append(
            {
                "id": number,
                "name": replica.node if replica else "",
                "addr": replica.address if replica else "",
                "role": "member",
                "reachable": health[number] == "OK",
                "leader": False,
            }
        )
    return found
