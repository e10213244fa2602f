"""Finds the members whose data has raised the alarm CORRUPT, and ends the alarm without them.

The alarm stops all writes on all members. The member that it names proves nothing: some versions of etcd name none, and
a damaged leader names a sound follower. So the members' hashes of their keys decide.
"""

from typing import Any, Dict, List, NamedTuple, Tuple

from ansible.module_utils.clusterctl_problem import Problem, still_wrong
from ansible.module_utils.etcd_client import in_parallel
from ansible.module_utils.etcd_cluster import View, look_at_peers, remove_through
from ansible.module_utils.etcd_names import hexadecimal
from ansible.module_utils.etcd_service import stop

Item = Dict[str, Any]
ALARM = "the alarm CORRUPT stops all writes: "
NO_MAJORITY = "no majority of the members has the same data"
HASH_SECONDS = 120

# `sound` is empty unless a majority has the same data. `unknown` have told no hash.
Comparison = NamedTuple("Comparison", [("sound", List[Item]), ("differing", List[Item]), ("unknown", List[Item])])


def is_corrupt(status: Item) -> bool:
    return any("CORRUPT" in line for line in status.get("errors", []))


def look_at_sound_peers(node: Any) -> Tuple[List[View], List[Item], List[str]]:
    """As look_at_peers(), but a member with the alarm is not usable.

    It still serves reads, so etcdctl 3.4 calls it healthy.
    """
    views, others, errors = look_at_peers(node)
    alarmed = [dict(view.status, reason="has the alarm CORRUPT") for view in views if is_corrupt(view.status)]
    return [view for view in views if not is_corrupt(view.status)], others + alarmed, errors


def compared(client: Any, endpoint: str, seconds: int) -> Comparison:
    voters = [one for one in client.members(endpoint) if not one["learner"]]
    hashes = in_parallel(
        lambda one: client.hash_of_keys(one["client_urls"][0], seconds) if one["client_urls"] else None, voters
    )
    usual = [found for found in hashes if found and 2 * hashes.count(found) > len(voters)]
    out = Comparison([], [], [])
    for one, found in zip(voters, hashes):
        (out.sound if found in usual else out.differing if found else out.unknown).append(one)
    return out


def corruption_problem(node: Any, mine: Item, members: List[Item]) -> Tuple[str, str]:
    """Returns the message, which is the same on all members, and the cause. `members` are those of the fact."""
    if len(members) == 1:
        return ALARM + "no other member has the data", "data_lost"
    answering = {one["id"]: one["name"] for one in members if one["reachable"]}
    found = compared(node.client, node.endpoint, node.s["command_timeout"])
    if not found.sound and not any(hexadecimal(one["id"]) in answering for one in found.unknown):
        return ALARM + NO_MAJORITY, "corrupt_disputed"
    if found.sound and found.differing:
        blamed = [one["id"] for one in found.differing]
        reason = "the data of %s differs from the majority's" % ", ".join(
            sorted(one["name"] for one in found.differing)
        )
    else:  # The update of any member compares them again, with more time.
        blamed = [
            number
            for number, kind in node.client.alarms(node.endpoint)
            if kind == "CORRUPT" and hexadecimal(number) in answering
        ]
        reason = "it names " + (
            ", ".join(sorted(answering[hexadecimal(number)] for number in blamed)) or "no member that answers"
        )
    return ALARM + reason, "corrupt" if mine["member"] in (blamed or [mine["leader"]]) else "corrupt_peer"


def end_corruption(node: Any, endpoint: str) -> bool:
    """Removes all members but the majority with the same data, and ends the alarm. Each of them joins anew in its
    converge.

    Returns False if this member has to start before anything can be decided.
    """
    found = compared(node.client, endpoint, HASH_SECONDS)
    if not found.sound:
        if "error" in node.client.status(node.endpoint):
            return False
        raise Problem(
            "%s%s, so no member is replaced: start the missing members, or restore a backup" % (ALARM, NO_MAJORITY)
        )
    through = next(one["client_urls"][0] for one in found.sound if node.peer_url not in one["peer_urls"])
    for one in found.differing + found.unknown:
        if node.peer_url in one["peer_urls"]:
            stop(node)  # A leader hands over when it stops.
        remove_through(node, through, one["id"])
        node.changes.append("removed the member %s, which has not shown the majority's data" % one["name"])
    wrong = still_wrong(
        lambda: node.client.call(through, ["alarm", "disarm"], prints_text=True)[1] or node.client.healthy(through),
        node.s["wait"],
    )
    if wrong:
        raise Problem("the alarm CORRUPT does not end: " + wrong)
    node.changes.append("ended the alarm CORRUPT")
    return True
