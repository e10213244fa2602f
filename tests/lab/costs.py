"""Counts what a job costs: starts of Ansible, logins on the node that gets most, and modules that ran on nodes.

The daemon's looks and lasting guards must be off, because they log in too.
"""

import collections
import datetime

Costs = collections.namedtuple("Costs", "runs logins modules")


def logins(lab, node, until=""):
    """The run that removes a job's guards logs in after the job has ended."""
    limit = f"--until @{datetime.datetime.fromisoformat(until).timestamp():.3f}" if until else ""
    return int(
        lab.sh(node, f"journalctl --sync; journalctl -q -u ssh -o cat {limit} | grep -c '^Accepted '", check=False)
    )


def run_within(limits, lab, c, kind, nodes, **request):
    """Runs the job, and fails if it costs more than the limits. Lower them when the job gets cheaper."""
    before = {node: logins(lab, node) for node in nodes}
    job = c.do(kind, nodes, **request)
    events = c.events(job["id"])
    costs = Costs(
        runs=sum(event["event"] == "start" for event in events),
        logins=max(logins(lab, node, job["ended"]) - before[node] for node in nodes),
        modules=sum(event["event"] == "result" and event["module"] for event in events),
    )
    # A job may need no login at all, if it takes over those of the job before.
    assert (
        costs.runs and costs.modules and all(cost <= limit for cost, limit in zip(costs, limits))
    ), f"the {kind} has taken {costs}, and may take {limits}"
    return job
