"""Makes the node a healthy member. What it is now is read from its data directory and from the others, never from a marker."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import time

from ansible.module_utils.clusterctl_network import host_of
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.etcd_cluster import others_have_majority
from ansible.module_utils.etcd_config import outdated, remember, write_files
from ansible.module_utils.etcd_corruption import end_corruption, is_corrupt, look_at_sound_peers
from ansible.module_utils.etcd_damage import member_trouble
from ansible.module_utils.etcd_data import DamagedLog
from ansible.module_utils.etcd_join import bootstrap, join, promote
from ansible.module_utils.etcd_names import hexadecimal
from ansible.module_utils.etcd_service import KeepsEnding, NotYet, discard, ensure_enabled, start, wait_healthy


def refuse_copy(original, node):
    if original:
        raise Problem("this machine is a copy of %s: %s holds the data of its member" % (original, node.s["data_dir"]))


def original_of(node, entry):
    """The other node to which this entry of the member list belongs, or "". Without a controller its name and address tell."""
    mine = entry["name"] in ("", node.s["name"]) or node.peer_url in entry["peer_urls"]
    return node.recorded_for(entry["id"]) or ("" if mine else entry["name"])


def converge(node):
    """A member whose data is damaged joins anew, but only while the others can give it all back."""
    node.address = node.find_address()
    try:
        return run_member(node)
    except (DamagedLog, KeepsEnding) as problem:
        trouble = (str(problem), "data_lost") if isinstance(problem, DamagedLog) else member_trouble(node.module, node.s["unit"])
        if not trouble or trouble[1] != "data_lost" or not others_have_majority(node):
            raise
    discard(node, "removed the damaged data (%s)" % trouble[0])
    return run_member(node)


def run_member(node):
    held = node.data()
    refuse_copy(node.recorded_for(held["member"]) if held else "", node)
    write_files(node)
    ensure_enabled(node)
    deadline = time.time() + node.s["join_wait"]
    while True:
        data = node.data()
        views, others, errors = look_at_sound_peers(node)
        view = views[0] if views else None
        alarmed = [one for one in others if is_corrupt(one) and not one["learner"] and (not data or one["cluster"] == data["cluster"])]
        if alarmed and not view and end_corruption(node, alarmed[0]["endpoint"]):
            continue
        if data:
            if view and view.cluster != data["cluster"]:
                if node.founding.read() and node.client.healthy(node.endpoint):
                    discard(node, "removed the data of an unfinished founding")
                    continue
                raise Problem("%s holds data of etcd cluster %x, the managers are in %x: clean this node and commission it again"
                              % (node.s["data_dir"], data["cluster"], view.cluster), "etcd_cluster_id")
            if view and not view.by_id(data["member"]):
                discard(node, "removed the data of the former member %x" % data["member"])
                continue
            return keep(node, data, view)
        if view:
            return join(node, view, deadline)
        if not others and node.module.params["bootstrap"] and not node.module.params["holders"]:
            return bootstrap(node)
        if time.time() >= deadline or not node.peers:
            if others:
                raise Problem("the etcd cluster has no majority: %s" % "; ".join("%s %s" % (host_of(o["endpoint"]), o["reason"]) for o in others),
                              "swarm_no_leader")
            if node.module.params["holders"]:
                errors.insert(0, "there is a cluster, its data is on %s" % ", ".join(node.module.params["holders"]))
            raise Problem("no usable etcd member to join: %s" % ("; ".join(errors) or "no other manager is known"))
        time.sleep(node.s["retry_delay"])


def update_peer_url(node, endpoint, entry):
    if entry["peer_urls"] != [node.peer_url]:
        answer, reason = node.client.call(endpoint, ["member", "update", hexadecimal(entry["id"]), "--peer-urls=" + node.peer_url])
        if answer is None:
            raise Problem("changing the peer address in the member list: %s" % reason)
        node.changes.append("changed the peer address in the member list")


def hangs(node) -> bool:
    """A member that waits for its majority may be silent too, so the caller has to rule that out."""
    return not node.client.listening(node.endpoint) and "error" in node.client.status(node.endpoint)


def keep(node, data, view):
    """The data directory belongs to a member: run it."""
    if view:
        entry = view.by_id(data["member"])
        refuse_copy(original_of(node, entry), node)
        update_peer_url(node, view.endpoint, entry)
    if not node.runs():
        start(node)
    elif outdated(node) or ((view or not node.peers) and hangs(node)):
        before_restart(node)
        start(node, "restart")
    try:
        status = wait_healthy(node, node.s["pending_wait"] if node.module.params["pending"] and not view else None)
    except NotYet as problem:
        if view or not node.module.params["pending"]:
            raise
        # The others that make up the majority have their turn later in this run. Whether it has come, verify says.
        remember(node)
        return dict(node.result(data["member"], data["cluster"]), msg="%s; waiting for %s" % (problem, ", ".join(node.module.params["pending"])))
    if not node.peers:  # The only member has nobody else to tell that it has moved.
        for entry in node.client.members(node.endpoint):
            if entry["id"] == data["member"]:
                update_peer_url(node, node.endpoint, entry)
    if status["learner"]:
        promote(node, data["member"], time.time() + node.s["join_wait"])
    remember(node)
    return node.result(data["member"], data["cluster"])


def before_restart(node):
    """A restart must not cost the majority, and the leader hands over first."""
    mine = node.client.status(node.endpoint)
    if "error" in mine or mine["learner"] or node.client.healthy(node.endpoint):
        return  # it serves nothing now
    voters = [m for m in node.client.members(node.endpoint) if not m["learner"]]
    if len(voters) < 3:
        return
    others = [m for m in voters if m["id"] != mine["member"]]
    answers = node.client.of_members(others)
    alive = [m for m, a in zip(others, answers) if "error" not in a]
    if len(alive) < len(voters) // 2 + 1:
        raise Problem("restarting etcd here would lose the majority: only %d of the %d other members answer (%s do not)" % (
            len(alive), len(others), ", ".join(m["name"] or hexadecimal(m["id"]) for m in others if m not in alive)), "swarm_no_leader")
    if mine["leader"] == mine["member"] and alive:
        node.client.call(node.endpoint, ["move-leader", hexadecimal(alive[0]["id"])])
