"""What is wrong with the member, as seen from its node."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ansible.module_utils.clusterctl_certificate import X509, first_end
from ansible.module_utils.clusterctl_disks import DataDisk
from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.clusterctl_network import host_of
from ansible.module_utils.clusterctl_overrides import running_unit
from ansible.module_utils.clusterctl_problem import Problem, still_wrong
from ansible.module_utils.clusterctl_systemd import stays_down
from ansible.module_utils.etcd_applied import use_applied_settings
from ansible.module_utils.etcd_client import in_parallel
from ansible.module_utils.etcd_cluster import peer_endpoints
from ansible.module_utils.etcd_corruption import corruption_problem, is_corrupt
from ansible.module_utils.etcd_data import DamagedLog
from ansible.module_utils.etcd_grpc import VerifyClient
from ansible.module_utils.etcd_names import hexadecimal
from ansible.module_utils.etcd_quota import applied_quota, has_no_space, quota_findings
from ansible.module_utils.etcd_releases import hangs_up


def verify(node):
    fact = {"v": 1, "version": "", "healthy": False, "message": ""}
    fact["changes"] = use_applied_settings(node)
    node.client = VerifyClient(node.s, lambda: node.endpoint)
    judged(node, fact)
    fact["warnings"] += running_unit(node.module, node.s["unit"]).findings()
    return {"fact": fact, "authority": read_text(node.s["ca"]), "changed": False}


def judged(node, fact: dict) -> dict:
    """Completes the fact with the findings about the member and its disk."""
    disk = DataDisk(node.s["unit"], node.s["data_dir"]).findings(node.s["min_free_mb"])
    fact["warnings"] = [finding for finding in disk if not finding.get("broken")]
    wrong = still_wrong(lambda: examine(node, fact), node.s["verify_wait"], min(1, node.s["retry_delay"]),
                        lambda: stays_down(node.module, [node.s["unit"]]))
    wrong = "; ".join([finding["message"] for finding in disk if finding.get("broken")] + ([wrong] if wrong else []))
    fact["healthy"], fact["message"] = not wrong, wrong
    fact.update([("cause", finding["code"]) for finding in disk if finding.get("broken")][:1])
    return fact


def examine(node, fact):
    """Fills the fact; what is wrong in one line, or "". The most telling reason comes first."""
    node.address = node.find_address()
    fact["endpoint"] = node.endpoint
    for key in ("members", "inactive", "cause"):
        fact.pop(key, None)
    state = node.unit()
    if state.get("ActiveState") != "active":
        fact["inactive"] = True
    if not os.path.exists(node.s["unit_file"]) or not os.path.exists(node.s["config"]):
        return "etcd is not installed by clusterctl on this node"
    wrong = certificate_problem(node) if node.s["secure"] else []
    fact["certificate_ends"] = first_end(node.module, [node.s["crt"], node.s["ca"]]) if node.s["secure"] else ""
    if state.get("UnitFileState") != "enabled":
        wrong.append("%s is not enabled for boot" % node.s["unit"])
    try:
        data = node.data()
    except DamagedLog as damage:
        fact["cause"] = "data_lost"
        return str(damage)
    if data:
        fact["member_id"] = hexadecimal(data["member"])
    # All at once: this member, and the others as the controller knows them.
    statuses = in_parallel(node.client.status, [node.endpoint] + peer_endpoints(node))
    mine, peers = statuses[0], [s for s in statuses[1:] if "error" not in s]
    if "error" not in mine:
        fact["version"], fact["member_id"] = mine["version"], hexadecimal(mine["member"])
        others = [one for one in fact.get("warnings", []) if one["code"] != "quota_low"]
        fact["warnings"] = others + quota_findings(mine, applied_quota(node.s["config"]))
        if not mine["learner"]:
            fill_members(node, fact, mine, peers)
    stranger = membership_problem(node, mine, data, peers, fact)
    if not stranger and not wrong and not peers and node.s["secure"] and any(in_parallel(lambda link: hangs_up(node.s, link), peer_endpoints(node))):
        stranger = "the other managers refuse this node's certificate, so it probably is not a member of the cluster any more"
    if stranger:
        fact["cause"] = "not_member"
        return "; ".join([stranger] + wrong)
    return serving_problem(node, fact, state, mine, wrong)


def serving_problem(node, fact: dict, state: dict, mine: dict, wrong: list) -> str:
    """Goes on for a node that is a member. `mine` is its status, and `wrong` holds the problems that were found before."""
    if state.get("ActiveState") != "active" or "error" in mine:
        fact["cause"] = "stopped"
    if state.get("ActiveState") != "active":
        return "; ".join(["%s is %s" % (node.s["unit"], state.get("ActiveState", "unknown"))] + wrong)
    if "error" in mine:
        return "; ".join(wrong + ["the endpoint does not answer: %s" % mine["error"]])
    if mine["learner"]:
        fact["role"] = "learner"
        return "; ".join(["the member is a learner and was not promoted"] + wrong)
    if is_corrupt(mine) and mine["leader"] and not majority_problem(fact):
        message, fact["cause"] = corruption_problem(node, mine, fact["members"])
        return "; ".join([message] + wrong)
    if has_no_space(mine) and not majority_problem(fact):
        fact["cause"] = "quota_full"
        return "; ".join(alarm_problem(node, fact) + wrong)
    reason = node.client.healthy(node.endpoint)
    if reason and (majority_problem(fact) or not mine["leader"]):  # The members may answer clients, and not reach each other.
        fact["cause"] = "no_majority"
    if reason:
        return "; ".join([majority_problem(fact) or "not healthy: %s" % reason] + wrong)
    wrong += alarm_problem(node, fact)
    return "; ".join(wrong)


def fill_members(node, fact, mine, peers):
    members = node.client.members(node.endpoint)
    known = {mine["member"]: mine}
    known.update((m["id"], peer) for m in members for peer in peers if m["client_urls"][:1] == [peer["endpoint"]])
    rest = [m for m in members if m["id"] not in known]
    for entry, answer in zip(rest, node.client.of_members(rest)):
        known[entry["id"]] = answer
    leader = mine["leader"]
    fact["members"] = []
    for entry in sorted(members, key=lambda m: (m["name"], m["id"])):
        answer = known.get(entry["id"], {"error": "unknown"})
        fact["members"].append({
            "id": hexadecimal(entry["id"]), "name": entry["name"],
            "addr": host_of(entry["peer_urls"][0]) if entry["peer_urls"] else "",
            "role": "learner" if entry["learner"] else "leader" if entry["id"] == leader else "member",
            "reachable": "error" not in answer and answer.get("cluster") == mine["cluster"] and answer.get("member") == entry["id"],
            "leader": entry["id"] == leader})
    fact["role"] = "leader" if leader == mine["member"] else "member"


def membership_problem(node, mine, data, peers, fact):
    """Does this node belong to the cluster that the other managers are in?"""
    if "error" not in mine:
        number, cluster = mine["member"], mine["cluster"]
    elif data:
        number, cluster = data["member"], data["cluster"]
    else:
        return "the node holds no etcd data and is not a member" if node.s["unit"] else ""
    stranger = other_cluster(node.client, cluster, len(fact.get("members", [])), peers)
    if stranger:
        return "this member is in another etcd cluster (%x) than %s (%x)" % (cluster, host_of(stranger["endpoint"]), stranger["cluster"])
    for peer in peers:
        if peer["cluster"] == cluster and not peer["learner"] and peer["leader"] and not node.client.healthy(peer["endpoint"]):
            if not any(m["id"] == number for m in node.client.members(peer["endpoint"])):
                return "%x is not a member of the cluster any more (member list of %s)" % (number, host_of(peer["endpoint"]))
            break
    if fact.get("members") and not any(m["id"] == hexadecimal(number) for m in fact["members"]):
        return "%x is not in its own member list" % number
    return ""


def other_cluster(client, mine, listed, peers):
    """A manager in another cluster, if that one is the cluster and ours is not: more managers are in it, or it lists more."""
    ranks = {mine: [1, listed]}
    for peer in peers:
        ranks.setdefault(peer["cluster"], [0, 0])[0] += 1
    if len(ranks) == 1:
        return None
    for peer in peers:
        if peer["cluster"] != mine and not peer["learner"]:
            ranks[peer["cluster"]][1] = max(ranks[peer["cluster"]][1], len(client.members(peer["endpoint"])))
    best = max(rank for cluster, rank in ranks.items() if cluster != mine)
    return next(p for p in peers if p["cluster"] != mine and ranks[p["cluster"]] == best) if best >= ranks[mine] else None


def majority_problem(fact):
    voters = [m for m in fact.get("members", []) if m["role"] != "learner"]
    alive = [m for m in voters if m["reachable"]]
    if voters and len(alive) < len(voters) // 2 + 1:
        return "no majority: %d of %d members answer (%s do not)" % (
            len(alive), len(voters), ", ".join(m["name"] or m["id"] for m in voters if not m["reachable"]))
    return ""


def certificate_problem(node):
    wrong = []
    for path in (node.s["ca"], node.s["crt"]):
        if node.run(*X509, "-in", path, "-noout", "-checkend", str(node.s["cert_min_days"] * 86400))[0] == 0:
            continue
        if node.run(*X509, "-in", path, "-noout")[0] != 0:
            wrong.append("%s is missing, empty or damaged" % path)
            continue
        for days, text in ((0, "has expired"), (node.s["cert_min_days"], "expires in less than %d days" % node.s["cert_min_days"])):
            if node.run(*X509, "-in", path, "-noout", "-checkend", str(days * 86400))[0] != 0:
                wrong.append("the certificate %s %s" % (path, text))
                break
    if not wrong and node.run("openssl", "verify", "-CAfile", node.s["ca"], node.s["crt"])[0] != 0:
        wrong.append("the certificate %s is not from the authority %s" % (node.s["crt"], node.s["ca"]))
    return wrong


def alarm_problem(node, fact):
    try:
        alarms = node.client.alarms(node.endpoint)
    except Problem as problem:
        return [str(problem)]
    names = {m["id"]: m["name"] for m in fact.get("members", [])}
    return ["alarm %s raised by %s" % (kind, names.get(hexadecimal(member)) or hexadecimal(member)) for member, kind in alarms]
