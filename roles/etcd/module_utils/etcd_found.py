"""Starts a member of a new cluster at the same time as the others, from a fixed member list."""

from typing import Any, Dict

from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.etcd_cluster import look_at_peers, remove_through
from ansible.module_utils.etcd_config import remember, write_configuration, write_files
from ansible.module_utils.etcd_join import stale_entries
from ansible.module_utils.etcd_service import NotYet, discard, ensure_enabled, start, stop, wait_healthy


def found(node: Any) -> Dict[str, Any]:
    """Starts the member and does not wait for it: the others may not have been started yet."""
    founding = node.module.params["founding"]
    node.address = node.find_address()
    if node.data() and node.founding.read().get("id") != founding["id"]:
        raise Problem("%s holds data of an etcd cluster, so no new one is started: repeat the run" % node.s["data_dir"])
    stop(node)
    if node.remove_data():
        node.changes.append("removed the data of an unfinished founding")
    node.founding.write(founding)
    write_files(
        node,
        cluster=",".join("%s=%s" % member for member in founding["members"].items()),
        state="new",
        token=founding["token"],
    )
    ensure_enabled(node)
    start(node)
    return {}


def finish_founding(node: Any) -> Dict[str, Any]:
    """Waits for the member. If it runs but finds no majority, it withdraws, and the managers take turns instead."""
    node.address = node.find_address()
    founders, remaining = node.founding.read()["members"], node.module.params["remaining"]
    try:
        status = wait_healthy(node, None if 2 * len(remaining) > len(founders) else node.s["pending_wait"])
    except NotYet as problem:
        withdraw(node)
        return {"founded": False, "msg": str(problem)}
    except Problem:
        withdraw(node)
        raise
    write_configuration(node)
    remember(node)
    node.changes.append("became a founding member")
    if node.s["name"] == remaining[0]:
        remove_silent(node, {link: name for name, link in founders.items() if name not in remaining})
    return dict(node.result(status["member"], status["cluster"]), founded=True)


def withdraw(node: Any) -> None:
    discard(node, "removed the data of the failed start")
    write_configuration(node)
    node.founding.remove()
    for view in look_at_peers(node)[0][:1]:
        for entry in stale_entries(node, view):
            remove_entry(node, view.endpoint, entry, node.s["name"])


def remove_silent(node: Any, failed: Dict[str, str]) -> None:
    """Removes the entries of failed founders, given as {peer URL: name}, whose members do not answer."""
    entries = (
        [entry for entry in node.client.members(node.endpoint) if entry["peer_urls"][0] in failed] if failed else []
    )
    for entry, status in zip(entries, node.client.of_members(entries)):
        if "error" in status:
            remove_entry(node, node.endpoint, entry, failed[entry["peer_urls"][0]])


def remove_entry(node: Any, endpoint: str, entry: Dict[str, Any], name: str) -> None:
    """A refusal is only noted, because it must not hide why the founder failed. The founder's cleanup tries again."""
    try:
        remove_through(node, endpoint, entry["id"])
        node.changes.append("removed the entry %x of %s" % (entry["id"], name))
    except Problem as problem:
        node.changes.append("could not remove the entry of %s: %s" % (name, problem))
