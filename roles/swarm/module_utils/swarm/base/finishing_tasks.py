"""Finds the tasks that end by themselves, for which a drain waits before it stops anything."""

from typing import Dict, List

from ansible.module_utils.clusterctl_tasks import is_live
from ansible.module_utils.swarm.base.service import DOWNTIME_LABEL, JsonObject, Service, is_job


def running_jobs(listed: List[JsonObject], tasks: List[JsonObject], services: List[Service]) -> Dict[str, List[str]]:
    """Returns the nodes of each job and periodic service that runs now and does not accept an interruption, by its
    name.
    """
    jobs = {one["ID"]: Service(one, [], set()) for one in listed if is_job(one)}
    runs = [
        (jobs[task["ServiceID"]], task)
        for task in tasks
        if task.get("ServiceID") in jobs and is_live(task) and task["DesiredState"] == "complete"
    ]
    runs += [(service, task) for service in services if service.is_periodic for task in service.healthy]
    found: Dict[str, List[str]] = {}
    for service, task in runs:
        if service.label(DOWNTIME_LABEL) != "true":
            found.setdefault(service.name, []).append(task["NodeID"])
    return found
