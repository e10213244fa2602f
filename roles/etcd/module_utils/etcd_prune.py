"""Shrinks the database of one member, and ends the alarm NOSPACE once all members have room."""

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_machine import free_mb
from ansible.module_utils.clusterctl_problem import Problem, still_wrong
from ansible.module_utils.clusterctl_pruning import megabytes, notice
from ansible.module_utils.etcd_applied import use_applied_settings
from ansible.module_utils.etcd_converge import before_restart
from ansible.module_utils.etcd_quota import NEARLY_FULL, applied_quota, has_no_space

Item = Dict[str, Any]

# A compaction makes watchers that lag behind start anew, and a member does not answer while it is defragmented. So both
# need a reason.
COMPACT_FROM, DEFRAGMENT_FROM = 0.5, 0.1  # shares of the quota: in use, and free within the file
ROOMY = 0.95
SECONDS = 300


def own_status(node: Any) -> Item:
    status: Item = node.client.status(node.endpoint)
    if "error" in status:
        raise Problem("the member does not answer: %s" % status["error"])
    return status


def run_etcdctl(node: Any, *words: str) -> None:
    answer, reason = node.client.call(node.endpoint, list(words), timeout=SECONDS, prints_text=True)
    if answer is None and "has been compacted" not in reason:
        raise Problem("etcdctl %s has failed: %s" % (words[0], reason))


def all_members(node: Any) -> List[Item]:
    return list(node.client.of_members([one for one in node.client.members(node.endpoint) if not one["learner"]]))


def shrink(node: Any, status: Item, compacts: bool) -> None:
    if compacts:
        run_etcdctl(node, "compaction", "--physical", str(status["revision"]))
    room, needed = free_mb(node.s["data_dir"])[0], own_status(node)["used"] >> 20
    if room < needed + 64:
        raise Problem(
            "a defragmentation copies the %d MB that are in use, and its disk has only %d MB free" % (needed, room)
        )
    before_restart(node)  # A leader hands over, or all members would wait for it.
    run_etcdctl(node, "defrag")
    node.changes.append("defragmented the member")
    wrong = still_wrong(
        lambda: "" if node.client.status(node.endpoint).get("leader") else "it has no leader", node.s["wait"], 1
    )
    if wrong:
        raise Problem("the member is not back after its defragmentation: " + wrong)


def prune(node: Any) -> Item:
    use_applied_settings(node)
    node.address = node.find_address()
    before, quota, preview = own_status(node), applied_quota(node.s["config"]), node.module.params["preview"]
    compacts = before["used"] >= quota * COMPACT_FROM
    due = compacts or before["size"] - before["used"] >= quota * DEFRAGMENT_FROM
    members = all_members(node)
    # The members that are left must keep the majority, unless the alarm has stopped all writes anyway.
    if (
        due
        and not has_no_space(before)
        and len(members) > 2
        and sum("error" not in one for one in members) - 1 <= len(members) // 2
    ):
        return {
            "notices": [
                notice(
                    "etcd",
                    "not_pruned",
                    "etcd is not defragmented, because it would lose its majority meanwhile",
                    "bring its members back",
                )
            ]
        }
    if preview:
        work = "would %sdefragment its database of %s" % (
            "drop its history and " if compacts else "",
            megabytes(before["size"]),
        )
        return {"notices": [notice("etcd", "would_free", "etcd " + (work if due else "has nothing to delete"))]}
    if due and before["leader"] == before["member"] and node.module.params["followers_only"]:
        return {"notices": [], "leads": True}
    notices = []
    if due:
        shrink(node, before, compacts)
        after = own_status(node)["size"]
        notices.append(
            notice("etcd", "freed", "etcd has shrunk from %s to %s" % (megabytes(before["size"]), megabytes(after)))
        )
        if after >= quota * NEARLY_FULL:
            notices.append(
                notice(
                    "etcd",
                    "not_pruned",
                    "the keys themselves nearly fill the quota of etcd",
                    "delete keys, or raise etcd_quota_bytes and update the managers; then prune again",
                )
            )
    if has_no_space(before) and all(one.get("size", 0) < quota * ROOMY for one in all_members(node)):
        end_alarm(node)
    return {"notices": notices}


def end_alarm(node: Any) -> None:
    """etcdctl ends all alarms together, and one for corruption has to stay."""
    if all(kind == "NOSPACE" for _member, kind in node.client.alarms(node.endpoint)):
        run_etcdctl(node, "alarm", "disarm")
        node.changes.append("ended the alarm NOSPACE")
