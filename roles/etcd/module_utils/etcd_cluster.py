"""The cluster, as its usable members see it."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import time

from ansible.module_utils.clusterctl_network import host_of
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.etcd_client import in_parallel
from ansible.module_utils.etcd_names import hexadecimal


class View(object):
    """The cluster as one usable member sees it."""

    def __init__(self, status, members):
        self.status = status
        self.endpoint = status["endpoint"]
        self.cluster = status["cluster"]
        self.members = members

    def by_id(self, number):
        return next((m for m in self.members if m["id"] == number), None)


def look(client, endpoints):
    """(usable views, other answers, errors) of these endpoints, all asked at once."""
    answers = in_parallel(client.status, endpoints)
    alive = [a for a in answers if "error" not in a]
    reasons = in_parallel(lambda a: "learner" if a["learner"] else client.healthy(a["endpoint"]), alive)
    views, others = [], []
    for answer, reason in zip(alive, reasons):
        if reason:
            others.append(dict(answer, reason=reason))
        else:
            views.append(View(answer, client.members(answer["endpoint"])))
    return views, others, [a["error"] for a in answers if "error" in a]


def peer_endpoints(node):
    found = []
    for peer in node.peers:
        link = node.link(peer["address"], int(peer.get("port") or node.s["client_port"]))
        if peer["address"] and peer["name"] != node.s["name"] and link not in found and link != node.endpoint:
            found.append(link)
    return found


def look_at_peers(node):
    views, others, errors = look(node.client, peer_endpoints(node))
    clusters = set(view.cluster for view in views)
    if len(clusters) > 1:
        # Two clusters answer: the one that lists more of the managers is the cluster, a lone member is not.
        views.sort(key=lambda view: -len(view.members))
        if len(views[0].members) == len(views[-1].members):
            raise Problem("the other managers belong to different etcd clusters: %s" % ", ".join(
                "%s in %x" % (host_of(view.endpoint), view.cluster) for view in views), "etcd_cluster_id")
        views = [view for view in views if view.cluster == views[0].cluster]
    return views, others, errors


def others_have_majority(node) -> bool:
    """Returns whether the cluster works without this member, which can then get all its data back."""
    views = look_at_peers(node)[0]
    return bool(views) and 2 * len(views) > sum(not member["learner"] for member in views[0].members)


def remove_through(node, endpoint, member):
    reason = ""
    for _attempt in range(node.s["remove_retries"]):
        answer, reason = node.client.call(endpoint, ["member", "remove", hexadecimal(member)])
        if answer or "not found" in reason:
            return
        time.sleep(node.s["retry_delay"])
    raise Problem("member remove %x through %s: %s" % (member, host_of(endpoint), reason))
