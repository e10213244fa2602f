"""Names the services that swarm may start without their data, because that lies on a manager which a recovery or a restore gives up."""

import json

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_placement import at, listing, local_data, names_one_node, satisfies, written_mounts

Item = Dict[str, Any]


def running_on(engine: Any, ids: List[str]) -> List[Item]:
    """A dead node reports nothing, so its tasks still count as running after they have been replaced."""
    tasks = engine.get("/tasks", {"filters": json.dumps({"node": ids})}, timeout=60) if ids else []
    return [task for task in tasks if task.get("Slot") and at(task, "Status.State") == "running"]


def written_places(task: Item) -> List[str]:
    return list(local_data({"Spec": {"ContainerSpec": {"Mounts": written_mounts(task["Spec"])}}}))


def may_move(task: Item, nodes: List[Item]) -> bool:
    """Only a constraint on a label or on the node itself keeps a task from the managers that join later."""
    constraints = [one for one in at(task, "Spec.Placement.Constraints") or [] if "labels." in one or names_one_node(one)]
    return not constraints or any(node["ID"] != task["NodeID"] and all(satisfies(node, one) for one in constraints) for node in nodes)


def left_data_notices(engine: Any, tasks: List[Item], names: Dict[str, str]) -> List[Item]:
    """`names` has the machine of each task, by node id."""
    writing = [task for task in tasks if written_places(task)]
    if not writing:
        return []
    nodes = engine.get("/nodes")
    services = {one["ID"]: one["Spec"]["Name"] for one in engine.get("/services", timeout=60)}
    left = sorted({"%s (%s on %s)" % (services[task["ServiceID"]], ", ".join(written_places(task)), names[task["NodeID"]])
                   for task in writing if task["ServiceID"] in services and may_move(task, nodes)})
    if not left:
        return []
    return [{"service": "swarm", "code": "data_stays", "once": True,
             "message": "these services are not pinned, so they may now run on another node without their data: " + listing(left),
             "hint": "pin each with docker service update --constraint-add node.hostname==NODE; it then waits until that machine is back with --keep-existing"}]
