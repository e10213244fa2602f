"""Judges a node of a swarm.

The role's filter loads this file on the control host, so it imports only the standard library.
"""

import re

from typing import Any, Dict, List, Optional, Tuple

MAX_REPORTED_MEMBERS = 1000  # The controller refuses a fact with more.
LOCKED = (
    "the manager is locked (autolock): set swarm_unlock_key and run `clusterctl node unlock`, or run `docker swarm"
    " unlock` on it"
)
DAMAGED_TASKS = re.compile(r"^(invalid database|checksum error|version mismatch)")  # These are all the words of bbolt.
# The first pattern that fits the engine's error gives the cause, and what the error is about.
ERRORS = (
    (re.compile("removed from"), "not_member", ""),
    (re.compile("no space left|permission denied|read-only file system|input/output error"), "", ""),
    (re.compile("address already in use"), "start_blocked", ""),
    (DAMAGED_TASKS, "start_failed", "its tasks.db is damaged: "),
    (re.compile(r"\bWAL\b|\bwal(pb)?: |\bsnap: |raft node: (proto: |unexpected EOF)"), "data_lost", ""),
    (re.compile("loading TLS certificate"), "bad_identity", ""),
)

Member = Dict[str, Any]
Problem = Tuple[str, str]  # It holds the message and the cause. Each may be empty.


def reported_members(members: List[Member]) -> List[Member]:
    """Returns the members for the fact.

    A swarm that is too large for it reports its managers first, then the unreachable workers.
    """
    if len(members) <= MAX_REPORTED_MEMBERS:
        return members
    return sorted(members, key=lambda m: (m["role"] == "worker", m["reachable"]))[:MAX_REPORTED_MEMBERS]


def reported_member(member: Member) -> Member:
    """Returns a member as the fact lists it.

    Only a node with a ManagerStatus votes, whatever role it is meant to have.
    """
    role = member["role"]
    if member["voter"] == (role == "worker"):
        role = "manager" if member["voter"] else "learner"
    return dict(
        {key: member[key] for key in ("id", "name", "addr", "leader")},
        role=role,
        reachable=member["reachable"] or "still_votes" in member,
    )


def own_word(seen: Dict[str, Any], availability: str) -> List[Member]:
    """Stands for the managers' list if a worker is judged only by what it says itself."""
    return [
        {
            "id": seen.get("node_id"),
            "role": "worker",
            "state": "ready",
            "reachable": True,
            "availability": availability,
            "assumed": True,
        }
    ]


def state_problem(seen: Dict[str, Any]) -> Problem:
    """Returns what the node itself knows to be wrong."""
    state, detail = seen.get("state"), seen.get("message") or ""
    if not seen.get("answers", True):
        return detail or "the engine does not answer", "stopped"
    if state == "locked":
        return LOCKED, "locked"
    if state == "inactive":
        return "the node is not in a swarm", "not_member"
    if state != "active":
        cause, subject = next(
            ((cause, subject) for pattern, cause, subject in ERRORS if pattern.search(detail)), ("", "")
        )
        return "the node's swarm state is %s%s" % (state, ": " + subject + detail if detail else ""), cause
    return (seen["lost_log"], "data_lost") if seen.get("lost_log") else ("", "")


def listing_problem(
    seen: Dict[str, Any], members: Optional[List[Member]], wanted_role: str, availability: str, moved: bool
) -> Problem:
    """Returns what is wrong with the node's entry in the managers' list."""
    if members is None:
        return "no manager could be asked%s" % (": " + seen["message"] if seen.get("message") else ""), ""
    own = next((m for m in members if m["id"] == seen.get("node_id")), None)
    if own is None:
        return "the cluster does not list the node's id %s" % seen.get("node_id"), "not_member"
    if (own["role"] != "worker") != (wanted_role == "manager"):
        return (
            "the node is a %s, a %s is wanted" % ("manager" if own["role"] != "worker" else "worker", wanted_role),
            "",
        )
    if moved:
        return (
            "the node joined the swarm as %s, an address that it has no more: an update lets it join anew"
            % seen.get("addr"),
            "address_moved",
        )
    if own["state"] != "ready" or not own["reachable"]:
        return "the cluster sees the node as %s" % (own["state"] if own["state"] != "ready" else "unreachable"), ""
    if own["availability"] != availability:
        return "availability is %s, %s is wanted" % (own["availability"], availability), "availability"
    return (
        ("", "")
        if own.get("assumed") or any(m["leader"] for m in members)
        else ("the swarm has no leader", "no_majority")
    )


def lacks_majority(voters: List[Member]) -> bool:
    return bool(voters) and 2 * sum(voter["reachable"] for voter in voters) <= len(voters)


def verdict(
    seen: Dict[str, Any],
    members: Optional[List[Member]],
    wanted_role: str,
    availability: str,
    moved: bool = False,
    ingress_subnets: Optional[List[str]] = None,
) -> Dict[str, Any]:
    """The verify fact from what the node says (`seen`) and what a manager says (`members`, None when nobody could be
    asked).
    """
    fact = {"v": 1, "version": seen.get("version", ""), "member_id": seen.get("node_id", "")}
    own = next((m for m in members or [] if m["id"] == seen.get("node_id")), None)
    if own:
        fact["role"] = own["role"]
    if seen.get("members"):
        fact["members"] = [reported_member(m) for m in reported_members(seen["members"])]
    elif seen.get("probed"):
        fact["members"] = seen["probed"]
    if not seen.get("answers", True) or seen.get("state") in ("inactive", "locked") or (members and own is None):
        fact["inactive"] = True
    message, cause = state_problem(seen)
    if not message:
        message, cause = listing_problem(seen, members, wanted_role, availability, moved)
    if not message and ingress_subnets == []:
        message, cause = (
            "the network ingress has no subnet, so no published port works; only a new swarm mends that",
            "ingress",
        )
    if message and not cause and lacks_majority(seen.get("probed") or []):
        cause = "no_majority"
    return dict(fact, healthy=not message, message=message, **({"cause": cause} if cause else {}))


def with_own_data(fact: Dict[str, Any], fault: Dict[str, str], snapshot_bytes: int) -> Dict[str, Any]:
    """Adds what swarm_own_data has found.

    Unusable data outranks the other faults of a running manager, because it forbids elections.
    """
    fact = dict(fact, snapshot_bytes=snapshot_bytes) if snapshot_bytes else fact
    if fault.get("cause") and fact.get("cause") != "data_lost" or fault.get("message") and fact["healthy"]:
        return dict(fact, healthy=False, **fault)
    if fault.get("unread") and fact["healthy"]:
        return dict(
            fact,
            warnings=fact.get("warnings", [])
            + [
                {
                    "code": "data_unread",
                    "hint": "verify the node again",
                    "message": "the manager's own data could not be checked: " + fault["unread"],
                }
            ],
        )
    return fact
