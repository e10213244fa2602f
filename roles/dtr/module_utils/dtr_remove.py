"""Takes replicas out of the registry, through a healthy one that stays."""

import os

from typing import Any, Dict, List, Sequence

from ansible.module_utils.clusterctl_before import spared
from ansible.module_utils.clusterctl_engine import EngineError, segment
from ansible.module_utils.clusterctl_kept_volumes import has_files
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
        for replica in ids:
            keep_images(node, replica)
        take_out(node, ids + [recorded] if recorded and recorded not in ids else ids)
    elif ids:
        refuse_the_end(node, ids)
        if may_delete_data(node):  # The vendor's tool deletes all volumes.
            take_out(node, ids)
    tidy(node, here)
    if ids and not others:
        remove_network(node)
    return {}


def is_own_work(node: Any) -> bool:
    return bool(node.note.get("order") and node.note["order"] == node.s["order"])


def may_delete_data(node: Any) -> bool:
    return bool(node.s["wipe"]) or is_own_work(node)


def holds_data(volume: Dict[str, Any]) -> bool:
    """The files of a share or a folder outlast the volume that stands for it."""
    return volume.get("Driver") == "local" and not volume.get("Options") and has_files(volume["Mountpoint"])


def volumes_of(node: Any) -> List[Dict[str, Any]]:
    return list((node.engine.get("/volumes") or {}).get("Volumes") or [])


def keep_images(node: Any, replica: str) -> None:
    """The others have its database, but not the images on its own disk. Links take no room, and leave it working."""
    own = [one for one in volumes_of(node) if one["Name"] == "dtr-registry-" + replica and holds_data(one)]
    if not own or may_delete_data(node):
        return
    name = "images-of-dtr-" + replica
    folder = node.engine.post("/volumes/create", {"Name": name})["Mountpoint"]
    code, _out, error = node.module.run_command(["cp", "-alf", os.path.join(own[0]["Mountpoint"], "."), folder])
    if code != 0:
        raise Problem(
            "the images in the volume %s cannot be kept (%s): move them out of it, or add --wipe, which deletes them"
            % (own[0]["Name"], error.strip().partition("\n")[0])
        )
    node.changes.append("kept the images in the volume " + name)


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
    if node.s["remove_last"] or is_own_work(node) or not node.s["managers"]:
        return
    raise Problem(
        "%s carries the last replica of the registry (%s), and no node could pull its images afterwards: set"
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
    """Removes what the tool has not removed from this node, except the volumes with content."""
    deletes_data = may_delete_data(node)
    forget_key(node)
    node.forget_note()
    if not ids:
        return
    try:
        for replica in node.here():
            for part, container in replica.parts.items():
                node.engine.delete("/containers/" + container["Id"], {"force": "true", "v": "true"})
                node.changes.append("removed %s-%s" % (part, replica.id))
        for volume in volumes_of(node):
            name = volume["Name"]
            if is_part(name, ids) and (deletes_data or not holds_data(volume)):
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
