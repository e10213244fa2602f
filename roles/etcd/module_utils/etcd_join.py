"""A node without data comes into a cluster: a new one, or that of the others. What fails is undone."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re
import time

from ansible.module_utils.clusterctl_network import host_of
from ansible.module_utils.clusterctl_problem import Problem, still_wrong
from ansible.module_utils.common.text.converters import to_native
from ansible.module_utils.etcd_cluster import look_at_peers, remove_through
from ansible.module_utils.etcd_config import remember, write_configuration
from ansible.module_utils.etcd_names import hexadecimal
from ansible.module_utils.etcd_service import discard, start, stop, wait_healthy


def bootstrap(node):
    stop(node)
    token = "%s-%s" % (re.sub(r"[^A-Za-z0-9.-]", "-", node.s["cluster_name"]), os.urandom(8).hex())
    write_configuration(node, state="new", token=token)
    try:
        start(node)
        status = wait_healthy(node)
    except Problem:
        discard(node, "removed the data of the failed start")
        write_configuration(node)
        raise
    write_configuration(node)
    remember(node)
    node.changes.append("started a new cluster")
    return node.result(status["member"], status["cluster"])


def stale_entries(node, view):
    """Entries of this node, which can never come back to life without its data."""
    found = [entry for entry in view.members if entry["name"] == node.s["name"] or node.peer_url in entry["peer_urls"]]
    for entry in found:
        if node.recorded_for(entry["id"]):
            raise Problem("%s is listed with the address of this node: update it first" % node.recorded_for(entry["id"]))
    return found


def join(node, view, deadline):
    stale = stale_entries(node, view)
    stop(node)
    node.remove_data()
    node.founding.remove()
    for entry in stale:
        remove_through(node, view.endpoint, entry["id"])
        node.changes.append("removed the stale member %x" % entry["id"])
    added = add_learner(node, view.endpoint, deadline)
    try:
        names = ["%s=%s" % (node.s["name"] if m["ID"] == added["member"]["ID"] else m.get("name") or "member-%x" % m["ID"], link)
                 for m in added["members"] for link in m["peerURLs"]]
        write_configuration(node, cluster=",".join(names))
        start(node)
        status = wait_healthy(node)
        promote(node, status["member"], time.time() + node.s["join_wait"])
    except Exception as error:
        reason = to_native(error)
        try:
            remove_through(node, view.endpoint, added["member"]["ID"])
        except Problem as problem:
            reason += " (and its entry %x could not be removed: %s)" % (added["member"]["ID"], problem)
        discard(node, "removed the data of the failed join")
        write_configuration(node)
        raise Problem("joining the cluster failed: %s" % reason)
    write_configuration(node)
    remember(node)
    node.changes.append("joined the cluster")
    return node.result(status["member"], status["cluster"])


def add_learner(node, endpoint, deadline):
    while True:
        answer, reason = node.client.call(endpoint, ["member", "add", node.s["name"], "--learner", "--peer-urls=" + node.peer_url])
        if answer:
            return answer
        if time.time() >= deadline:
            raise Problem("adding a learner through %s: %s" % (host_of(endpoint), reason))
        time.sleep(min(0.3, node.s["retry_delay"]))  # refused for a moment after another member has come


def promote(node, member, deadline):
    while True:
        views, _others, errors = look_at_peers(node)
        reason = "; ".join(errors) or "no usable member"
        if views:
            entry = views[0].by_id(member)
            if not entry:
                raise Problem("the member list has lost the entry %x" % member)
            if not entry["learner"]:
                break
            answer, reason = node.client.call(views[0].endpoint, ["member", "promote", hexadecimal(member)])
            if answer:
                node.changes.append("promoted to a voting member")
                break
        if time.time() >= deadline:
            raise Problem("the learner was not promoted within %d s: %s" % (node.s["join_wait"], reason))
        time.sleep(min(0.3, node.s["retry_delay"]))
    reason = still_wrong(lambda: node.client.healthy(node.endpoint), node.s["wait"], 0.3)
    if reason:
        raise Problem("promoted, but not healthy after %d s: %s" % (node.s["wait"], reason))
