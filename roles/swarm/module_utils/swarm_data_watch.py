"""Adds what the rule for data says to the workloads of a quick look. One DataWatch lasts as long as the session with a manager.

Waiting services are judged in each look. The others are judged only after a change, in a thread that may outlast the look.
"""

import json
import threading
import time

from typing import Any, Dict, List, Optional

from ansible.module_utils.clusterctl_placement import at
from ansible.module_utils.swarm_mounts import Rule
from ansible.module_utils.swarm_outlook import MOST_ROWS, rows_for_reboots
from ansible.module_utils.swarm_risks import Risks
from ansible.module_utils.swarm_service import RECORD_LABEL, Item, idle_nodes, services_of
from ansible.module_utils.swarm_waits import marked_nodes
from ansible.module_utils.swarm_workloads import Listing

REST = 20  # In a swarm that keeps changing, the thread rests so many times as long as it has worked.
SHORT_SECONDS, LONGEST_REST = 0.1, 120


def rule_for(swarm: Listing, services: List[Item], members: Dict[str, Item]) -> Rule:
    storage = {key: json.loads(one["storage"]) for key, one in members.items() if one.get("storage")}
    return Rule(swarm.nodes, services_of(services, [task for one in services for task in swarm.tasks[one["ID"]]], idle_nodes(swarm.nodes)), storage)


def stamp_of(swarm: Listing, members: Dict[str, Item]) -> Any:
    tasks = frozenset((task["ID"], task.get("NodeID"), task["DesiredState"], task["Status"]["State"]) for own in swarm.tasks.values() for task in own)
    return hash(tasks), {one["ID"]: at(one, "Version.Index") for one in swarm.services + swarm.nodes}, members


def places_of(swarm: Listing) -> Dict[str, List[str]]:
    return {one["Spec"]["Name"]: sorted(task.get("NodeID", "") for task in swarm.tasks[one["ID"]] if task["DesiredState"] == "running")
            for one in swarm.services}


def failure(error: Exception) -> Item:
    return {"data_failure": "the look at the services' data failed with %s: %s" % (type(error).__name__, str(error)[:150])}


def judge_waits(swarm: Listing, members: Dict[str, Item]) -> Item:
    marked = marked_nodes(swarm.nodes)
    services = [one for one in swarm.services if one["Spec"]["Name"] in marked or RECORD_LABEL in (at(one, "Spec.Labels") or {})]
    if not services:
        return {}
    try:
        risks = Risks(rule_for(swarm, services, members), members)
        return {"waits": risks.waits(), "risks": risks.astray()}
    except Exception as error:  # pylint: disable=broad-except
        return failure(error)


def judge_all(swarm: Listing, members: Dict[str, Item]) -> Item:
    try:
        rule = rule_for(swarm, swarm.services, members)
        containers = [{"name": one["name"], "node": node, "restarts": one["restarts"]} for node, seen in rule.storage.items() for one in seen["containers"]]
        risks = Risks(rule, members)
        return {"reboot": rows_for_reboots(rule, {key: one["name"] for key, one in members.items()}), "risks": risks.lasting(),
                "started": {task: when for seen in rule.storage.values() for task, when in seen.get("started", {}).items()},
                "containers": sorted(containers, key=lambda one: str(one["name"]))[:MOST_ROWS], "unseen": risks.names(set(rule.nodes) - set(rule.storage))}
    except Exception as error:  # pylint: disable=broad-except
        return failure(error)


class DataWatch:
    def __init__(self) -> None:
        self.judged: Item = {}
        self.stamp: Any = None
        self.thread: Optional[threading.Thread] = None
        self.rests_until = 0.0

    def judge(self, swarm: Listing, members: Dict[str, Item]) -> None:
        began = time.monotonic()
        self.judged = dict(judge_all(swarm, members), places=places_of(swarm))
        spent = time.monotonic() - began
        self.rests_until = began + min(spent * REST, LONGEST_REST) if spent > SHORT_SECONDS else 0

    def added_to(self, workloads: Item, swarm: Listing, members: Dict[str, Item], patience: float) -> Item:
        """If the thread takes more than `patience` seconds, its last result stands in."""
        waiting, stamp = judge_waits(swarm, members), stamp_of(swarm, members)
        if stamp != self.stamp and time.monotonic() >= self.rests_until and not (self.thread and self.thread.is_alive()):
            self.stamp, self.thread = stamp, threading.Thread(target=self.judge, args=(swarm, members), daemon=True)
            self.thread.start()
            self.thread.join(patience)
        judged, waits, now = dict(self.judged), waiting.pop("waits", {}), places_of(swarm)
        before, started = judged.pop("places", {}), judged.pop("started", {})
        # The command of an older result would name the wrong node if the service has moved since.
        valid = [one for one in judged.get("risks", []) if before[one["service"]] == now.get(one["service"])]
        return {**workloads, **judged, **waiting, "risks": waiting.get("risks", []) + valid[:MOST_ROWS],
                "tasks": [dict(row, since=started.get(row["id"], row["since"])) if row["state"] == "running" else row for row in workloads["tasks"]],
                "services": [dict(row, **waits.get(row["name"], {})) for row in workloads["services"]]}
