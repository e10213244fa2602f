"""Takes replicas out of the registry, through a healthy one that stays."""

from typing import Any, Dict, List, Sequence

from ansible.module_utils.clusterctl_before import spared
from ansible.module_utils.clusterctl_engine import EngineError, segment
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.dtr_backup import remove_backup
from ansible.module_utils.dtr_registry import NETWORK, Replica
from ansible.module_utils.dtr_settings import forget_key


def take_out(node: Any, ids: Sequence[str]) -> None:
    """The others are told first: a replica that is only destroyed stays in their count, and with it the majority it
    needs.
    """
    everywhere = node.replicas()
    others = [replica for replica in everywhere if replica.id not in ids]
    if others:
        through = node.healthy(others)
        members = node.web(through).members()
        counted = [replica for replica in ids if replica in members]
        if counted:
            remove(node, through, counted, members)
    for replica in [one for one in node.replicas() if one.id in ids]:
        fatal = node.tool("destroy", ["--replica-id", replica.id], replica.version)
        if fatal:
            raise Problem("replica %s on %s could not be destroyed: %s" % (replica.id, replica.node, fatal))
        node.changes.append("destroyed replica %s" % replica.id)


def remove(node: Any, through: Replica, ids: Sequence[str], members: Dict[str, str]) -> None:
    """The vendor's tool wants all that stay to be healthy, which keeps the majority."""
    places = {replica.id: replica.node for replica in node.replicas()}
    unhealthy = [
        "%s on %s (%s)" % (one, places.get(one, "a node that UCP does not reach"), state)
        for one, state in sorted(members.items())
        if one not in ids and state != "OK"
    ]
    if unhealthy:
        raise Problem(
            "replica %s cannot leave the registry while others are not healthy: %s. Repair or remove these first"
            % (", ".join(ids), "; ".join(unhealthy))
        )
    fatal = node.tool("remove", ["--existing-replica-id", through.id, "--replica-ids", ",".join(ids)], through.version)
    if fatal:
        raise Problem("replica %s could not be removed from the registry: %s" % (", ".join(ids), fatal))
    node.changes.append("removed replica %s through %s" % (", ".join(ids), through.node))


def leave(node: Any) -> Dict[str, Any]:
    """The door cleanup.

    `lost` is a replica that went with the engine of this machine: another one has to take it out.
    """
    remove_backup(node)
    node.follow()
    here = [replica.id for replica in node.here()]
    kept = [
        replica
        for replica in here
        if any(is_part(name, [replica]) for name in spared("containers") | spared("volumes"))
    ]
    if kept:
        forget_key(node)
        node.forget_note()
        return {
            "kept": "replica %s was there before the commission, so its containers and volumes stay" % ", ".join(kept)
        }
    # What was copied with the disk of another node goes from this machine alone.
    ids = [replica for replica in here if replica not in node.s["others"]]
    recorded = node.s["recorded"]
    if not ids and not (recorded and has_engine(node)):
        tidy(node, here)
        return {"lost": recorded if node.s["managers"] else ""}
    if not node.s["managers"] and not has_ucp(node):
        tidy(node, here)  # the whole cluster ends, and UCP has gone first
        return {}
    others = [replica for replica in node.replicas() if replica.id not in ids + [recorded]]
    if others:
        take_out(node, ids + [recorded] if recorded and recorded not in ids else ids)
    elif ids:
        refuse_the_end(node, ids)
        take_out(node, ids)
        remove_network(node)
    tidy(node, here)
    return {}


def is_part(name: str, ids: Sequence[str]) -> bool:
    """Tells whether a container or volume of this name belongs to one of the replicas."""
    return name.startswith("dtr-") and name.endswith(tuple("-" + one for one in ids))


def has_engine(node: Any) -> bool:
    """Tells whether the vendor's tool can run here. A machine that was installed anew has no engine."""
    try:
        return bool(node.name)
    except EngineError:
        return False


def has_ucp(node: Any) -> bool:
    """Tells whether a controller can be asked."""
    try:
        return bool(node.ucp)
    except Problem:
        return False


def refuse_the_end(node: Any, ids: List[str]) -> None:
    """The last replica takes the registry with it.

    What the same job has installed may go, and so may all when the cluster ends.
    """
    own_work = node.note.get("order") and node.note["order"] == node.s["order"]
    if node.s["remove_last"] or own_work or not node.s["managers"]:
        return
    raise Problem(
        "%s carries the last replica of the registry (%s), and all images would be lost with it: set"
        " dtr_remove_last=true if that is meant" % (node.name, ", ".join(ids))
    )


def remove_network(node: Any) -> None:
    """While it is there, a new registry is only made when UCP reaches all nodes (dtr_converge)."""
    try:
        if any(network.get("Name") == NETWORK for network in node.ucp.call("GET", "/networks")):
            node.ucp.call("DELETE", "/networks/" + NETWORK)
            node.changes.append("removed the network %s" % NETWORK)
    except Problem:
        pass  # a container of somebody else is in it: nothing depends on its removal


def tidy(node: Any, ids: Sequence[str]) -> None:
    """Removes what the tool left on this node, or could not remove because UCP is gone."""
    forget_key(node)
    node.forget_note()
    if not ids:
        return
    try:
        for replica in node.here():
            for part, container in replica.parts.items():
                node.engine.delete("/containers/" + container["Id"], {"force": "true", "v": "true"})
                node.changes.append("removed %s-%s" % (part, replica.id))
        for volume in (node.engine.get("/volumes") or {}).get("Volumes") or []:
            name = volume["Name"]
            if is_part(name, ids):
                node.engine.delete("/volumes/" + segment(name))
                node.changes.append("removed the volume %s" % name)
    except EngineError as error:
        raise Problem("left-overs of the registry could not be removed: %s" % error) from None


def forget(node: Any) -> Dict[str, Any]:
    """The door forget: members that will never answer, by their recorded ids, else by the names of their nodes."""
    lost = node.module.params["members"]
    everywhere = node.replicas()
    ids = {str(entry["id"]) for entry in lost if entry.get("id")}
    ids |= {
        replica.id for replica in everywhere if replica.node in [entry["name"] for entry in lost if not entry.get("id")]
    }
    if ids and any(replica.id not in ids for replica in everywhere):
        take_out(node, sorted(ids))
    return {}
