"""Takes members off the list, through the member that runs on this node."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import time

from ansible.module_utils.clusterctl_network import as_address, host_of
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.common.text.converters import to_native
from ansible.module_utils.etcd_cluster import look, remove_through
from ansible.module_utils.etcd_names import hexadecimal


def remove(node):
    endpoint = node.loopback
    if not node.managed() and not node.data():
        return {"removed": []}  # this node is in no cluster, so nobody is listed here
    deadline = time.time() + (0 if node.founding.read() else node.s["remove_wait"])  # An unfinished founding may never get a majority.
    while True:
        views, others, errors = look(node.client, [endpoint])
        if views:
            break
        if time.time() >= deadline:
            raise Problem("no member can be removed through %s: %s" % (
                node.s["name"], "the cluster has no majority (%s)" % others[0]["reason"] if others else errors[0]), "swarm_no_leader" if others else "")
        time.sleep(node.s["retry_delay"])
    removed = []
    for wanted in node.module.params["members"]:
        wanted = {"id": to_native(wanted.get("id") or ""), "name": to_native(wanted.get("name") or ""),
                  "address": to_native(wanted.get("address") or ""), "by_name": bool(wanted.get("by_name"))}
        members = own_members(node, endpoint)
        recorded = any(hexadecimal(m["id"]) == wanted["id"].lower() for m in members)
        for entry in [m for m in members if matches(m, wanted, recorded)]:
            hand_over(node, endpoint, entry)
            remove_through(node, endpoint, entry["id"])
            removed.append({"id": hexadecimal(entry["id"]), "name": entry["name"]})
            node.changes.append("removed the member %s (%x)" % (entry["name"] or wanted["name"], entry["id"]))
        left = [m for m in own_members(node, endpoint) if matches(m, wanted, recorded)]
        if left:
            raise Problem("the member %s is still listed" % (wanted["name"] or wanted["id"]))
    return {"removed": removed, "namesakes": namesakes(node, endpoint)}


def namesakes(node, endpoint: str) -> list:
    """Returns the names to remove that also belong to another member, which answers."""
    names = {wanted.get("name") for wanted in node.module.params["members"]}
    entries = [entry for entry in node.client.members(endpoint) if entry["name"] in names]
    return [entry["name"] for entry, status in zip(entries, node.client.of_members(entries)) if "error" not in status]


def own_members(node, endpoint):
    """The member list without those of other nodes."""
    return [m for m in node.client.members(endpoint) if not node.recorded_for(m["id"])]


def matches(entry, wanted, recorded):
    """By recorded id when the list has it, else by name and address (an entry that never started has no name)."""
    if recorded:
        return hexadecimal(entry["id"]) == wanted["id"].lower()
    hosts = [host_of(link) for link in entry["peer_urls"]]
    if entry["name"]:
        return entry["name"] == wanted["name"] and (wanted["by_name"] or not as_address(wanted["address"]) or wanted["address"] in hosts)
    return wanted["address"] in hosts


def hand_over(node, endpoint, entry):
    """A leader that leaves gives the lead to the member behind `endpoint` first: nobody has to wait for an election."""
    here = node.client.status(endpoint)
    if "error" in here or here["leader"] != entry["id"] or here["member"] == entry["id"]:
        return
    for link in entry["client_urls"]:
        answer, _reason = node.client.call(link, ["move-leader", hexadecimal(here["member"])])
        if answer:
            node.changes.append("%s took over the lead" % node.s["name"])
            return
