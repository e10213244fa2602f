"""The quick look at a node of the swarm. A manager lists the members, and a worker is judged by what it says itself."""

import contextlib
import re
import time

from typing import Any, Dict, List, Optional

from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.clusterctl_swarm import Swarm, probed_manager
from ansible.module_utils.swarm.base.contents import add_ages
from ansible.module_utils.swarm.base.engine_folder import DAMAGE_NOTE, SwarmFolder
from ansible.module_utils.swarm.base.storage import survey
from ansible.module_utils.swarm.looks.overlay import try_overlay
from ansible.module_utils.swarm.looks.workloads import list_swarm, workloads_of
from ansible.module_utils.clusterctl_network import with_port
from ansible.module_utils.clusterctl_notes import read_note
from ansible.module_utils.look_engine import LookEngine, answering_engine
from ansible.module_utils.look_node import Fact, Fault, Node, fact, side_by_side
from ansible.module_utils.swarm_verdict import lacks_majority, own_word, verdict, with_own_data

DEFAULTS = {"swarm_port": 2377}
PATIENCE = 30  # An election takes up to 20 s.
STARTS_SECONDS = 1

Seen = Dict[str, Any]


def status(engine: LookEngine) -> Seen:
    """A manager that still lists itself is what it was, so the usual look spares it the costly /info."""
    seen: Seen = Swarm(engine, {}).status_now()
    if (
        seen["state"] == "active"
        and not seen["message"]
        and any(member["id"] == seen["node_id"] for member in seen["members"])
    ):
        return seen
    engine.fresh_info()
    return dict(Swarm(engine, {}).status_now())


def recorded_id(node: Node) -> str:
    return str((node.request.get("recorded") or {}).get("swarm") or "")


def as_remotes(node: Node, managers: List[Dict[str, str]]) -> List[Dict[str, str]]:
    port = node.variables(DEFAULTS)["swarm_port"]
    return [{"NodeID": one.get("id", ""), "Addr": with_port(one.get("addr", ""), port)} for one in managers]


def probed_voters(node: Node, own_id: str, remotes: List[Dict[str, str]]) -> List[Dict[str, Any]]:
    """`remotes` are the managers as the engine remembers them. If it does not, the daemon's list serves."""
    if not any(remote.get("NodeID") == own_id for remote in remotes):
        remotes = as_remotes(node, node.peers("swarm") + [{"id": own_id, "addr": node.request.get("address", "")}])
    known = {remote["NodeID"]: remote for remote in remotes if remote.get("NodeID")}
    return list(side_by_side(probed_manager, [known[node_id] for node_id in sorted(known)]))


def without_leader(voters: List[Dict[str, Any]], said: str, **fields: Any) -> Fact:
    """`said` is the engine's error. If most managers answer, they are probably holding an election."""
    if lacks_majority(voters):
        return fact(
            "no majority: %d of %d managers answer" % (sum(one["reachable"] for one in voters), len(voters)),
            "no_majority",
            members=voters,
            **fields
        )
    if "leader" in said:
        return fact("the swarm has no leader", "no_majority", PATIENCE, members=voters, **fields)
    return fact("the manager does not list the nodes", "stopped", PATIENCE, members=voters, **fields)


def silent_manager(voters: List[Dict[str, Any]], own_id: str, is_slow: bool) -> Fact:
    """A manager that is slow may miss its own probe too, and still counts."""
    counted = [dict(one, reachable=True) if is_slow and one["id"] == own_id else one for one in voters]
    if is_slow and not lacks_majority(counted):
        return fact("the manager does not list the nodes in time", "slow", PATIENCE, members=counted, member_id=own_id)
    return without_leader(counted, "", member_id=own_id)


def is_elsewhere(node: Node, seen: Seen, remotes: List[Dict[str, str]]) -> bool:
    """Returns whether the node is in another swarm than the cluster's managers."""
    peers = [peer for peer in node.peers("swarm") if peer.get("id")]
    managers = {one["id"] for one in seen["members"] if one["voter"]} or {
        one["NodeID"] for one in remotes if one.get("NodeID")
    }
    if not peers or not managers or managers & {peer["id"] for peer in peers}:
        return False
    if not seen["control"] or recorded_id(node) not in ("", seen["node_id"]):
        return True
    # It may have been made the only manager on purpose. That is wrong only if the others still have their majority.
    return not lacks_majority(side_by_side(probed_manager, as_remotes(node, peers)) + [{"reachable": False}])


def registered(member: Dict[str, Any]) -> Dict[str, Any]:
    """A new leader calls all nodes unknown until they have registered again, and marks those that do not as down."""
    return (
        dict(member, state="ready", reachable=not member["voter"] or "still_votes" in member)
        if member["state"] == "unknown"
        else member
    )


def judged(node: Node, seen: Seen) -> Fact:
    """Only a full look compares the availability."""
    members = [dict(registered(member), availability="") for member in seen["members"]]
    found = verdict(dict(seen, members=members), members or own_word(seen, ""), node.request.get("role", ""), "")
    if seen["state"] != "active":
        found.pop("role", None)
    return dict(found, patience=0 if found["healthy"] or found.get("cause") or seen["state"] == "locked" else PATIENCE)


def with_snapshot(node: Node, engine: LookEngine, found: Fact) -> Fact:
    """Only verify also reads the log, and compares the objects."""
    folder = SwarmFolder(engine.info()["DockerRootDir"])
    noted = read_note(DAMAGE_NOTE)
    if found.get("members") and noted:
        return dict(with_own_data(found, noted, folder.snapshot_bytes()))
    if not found.get("members") or not folder.newest_snapshot():
        node.memory.pop("snapshot fault", None)
        return found
    from ansible.module_utils.swarm.looks.snapshot_watch import (
        watched_fault,
    )  # Workers do without it, and its import takes time.

    return dict(with_own_data(found, watched_fault(node, engine, folder), folder.snapshot_bytes()))


def look(node: Node) -> Fact:
    engine, is_manager = answering_engine(node), node.request.get("role") == "manager"
    try:
        seen = status(engine)
    except Fault as fault:
        if not is_manager:
            raise
        node.require_running("docker.service")
        own_id = (engine.kept.get("info", {}).get("Swarm") or {}).get("NodeID") or recorded_id(node)
        return silent_manager(probed_voters(node, own_id, []), own_id, fault.cause == "slow")
    remotes = (engine.info().get("Swarm") or {}).get("RemoteManagers") or []
    if seen["state"] == "active" and is_elsewhere(node, seen, remotes):
        return fact(
            "the node is in another swarm than the cluster's managers",
            "not_member",
            inactive=True,
            version=seen["version"],
        )
    waits = not seen["members"] and (seen["control"] or is_manager and seen["state"] == "pending")
    if waits or lacks_majority([registered(member) for member in seen["members"] if member["voter"]]):
        voters = probed_voters(node, seen["node_id"], remotes if waits else [])
        if waits or lacks_majority(voters):
            return without_leader(voters, seen["message"], member_id=seen["node_id"], version=seen["version"])
    return with_snapshot(node, engine, judged(node, seen))


def overlay(node: Node) -> Dict[str, Any]:
    return dict(try_overlay(node))


def task_starts(node: Node) -> Dict[str, str]:
    """Returns when the containers of tasks started, as far as the engine tells it quickly.

    The swarm renews its own times for each new leader.
    """
    known, found, until = node.memory.get("task starts", {}), {}, time.monotonic() + STARTS_SECONDS
    with contextlib.suppress(Fault, EngineError):
        engine = LookEngine(node, STARTS_SECONDS)
        for container in engine.get("/containers/json"):
            task = (container.get("Labels") or {}).get("com.docker.swarm.task.id", "")
            if task in known:
                found[task] = known[task]
            elif task and time.monotonic() < until:
                found[task] = re.sub(
                    r"\.\d+", "", engine.get("/containers/%s/json" % container["Id"])["State"]["StartedAt"]
                )
    node.memory["task starts"] = found
    return found


def storage(node: Node) -> Optional[Dict[str, Any]]:
    try:
        engine = LookEngine(node, 4)
        return dict(add_ages(survey(engine)), started=task_starts(node))
    except (Fault, EngineError):
        return None


def workloads(node: Node) -> Optional[Dict[str, Any]]:
    # Most looks do without these, and their import takes time.
    from ansible.module_utils.swarm.looks.data_watch import DataWatch, guarded_services
    from ansible.module_utils.swarm.looks.deploy_bell import DeployBell

    try:
        engine = LookEngine(node, 9)
        if not (engine.info().get("Swarm") or {}).get("ControlAvailable"):
            return None
        swarm = list_swarm(engine)
        node.remembered("bell", None, DeployBell).watch(engine, guarded_services(swarm))
    except (Fault, EngineError):
        return None
    watch = node.remembered("data", None, DataWatch)
    return dict(
        watch.added_to(workloads_of(swarm), swarm, node.memory.get("members", {}), node.left(4) / 2, node.request)
    )
