"""Counts what a job costs: starts of Ansible, logins on the node that gets most, and modules that ran on nodes. The daemon's looks must be off."""

import collections

Costs = collections.namedtuple("Costs", "runs logins modules")


def logins(lab, node):
    return int(lab.sh(node, "journalctl --sync; journalctl -q -u ssh -o cat | grep -c '^Accepted '", check=False))


def run_within(limits, lab, c, kind, nodes, **request):
    """Runs the job, and fails if it costs more than the limits. Lower them when the job gets cheaper."""
    before = {node: logins(lab, node) for node in nodes}
    job = c.do(kind, nodes, **request)
    events = c.events(job["id"])
    costs = Costs(runs=sum(event["event"] == "start" for event in events),
                  logins=max(logins(lab, node) - before[node] for node in nodes),
                  modules=sum(event["event"] == "result" and event["module"] for event in events))
    assert all(0 < cost <= limit for cost, limit in zip(costs, limits)), f"the {kind} has taken {costs}, and may take {limits}"
    return job
