"""Leads the tasks that hit guards to their data, by a short pause of the other nodes (docs/dev/decisions/swarm.md)."""

import json
import time

from typing import Callable, Dict, List, NamedTuple, Set

from ansible.module_utils.clusterctl_tasks import WANTED, is_live, state_of
from ansible.module_utils.swarm.base.nodes import comes_true, is_open
from ansible.module_utils.swarm.base.placement import at
from ansible.module_utils.swarm.base.service import (
    CHANGE_LABEL,
    SHORT_DELAY,
    JsonObject,
    Service,
    changed_at,
    has_no_node,
    hit_guard,
    is_job,
    seconds_of,
)
from ansible.module_utils.swarm.base.temporary_changes import Changes, kept_off
from ansible.module_utils.swarm.data.rule import DataRule, is_allowed_on, tasks_at_once

# Swarm tries again by itself; it has to be made to; or a new task fails beside the old one, which has to stop first.
PAUSE, RESTART, STOP_OLD = "pause", "restart", "stop the old task"
END_SURPLUS = "end the surplus task"  # Swarm has failed to end a task, because it was replacing that after a guard.
PLACING_SECONDS = SHORT_DELAY + 5


class Lead(NamedTuple):
    service: Service
    slot: int
    home: str
    action: str
    task: JsonObject  # the slot's newest task


def tasks_by_slot(service: Service) -> Dict[int, List[JsonObject]]:
    found: Dict[int, List[JsonObject]] = {}
    for task in (one for one in service.tasks if one["DesiredState"] != "remove"):
        found.setdefault(task.get("Slot", 0), []).append(task)
    return found


def was_turned_away(task: JsonObject, homes: Set[str]) -> bool:
    """A node that lacks the image or a path rejects a task before it reaches the guard.

    Swarm also calls a task rejected that has long ended, if its node loses a label. That one has had a container.
    """
    return hit_guard(task) or (
        state_of(task) == "rejected"
        and task.get("NodeID") not in homes
        and not at(task, "Status.ContainerStatus.ContainerID")
    )


def died_with_node(rule: DataRule, service: Service, task: JsonObject) -> bool:
    """Swarm counts a power cut as a restart attempt, which may have been the last."""
    since = rule.volumes.last_absent.get(task.get("NodeID", ""), 0)
    may_run_again = (
        service.replicated and service.restart_condition != "none" and state_of(task) in ("failed", "shutdown")
    )
    return bool(
        may_run_again
        and task["DesiredState"] == "shutdown"
        and seconds_of(task["CreatedAt"]) < since <= changed_at(task)
    )


def lost_attempts_to_guards(service: Service, tasks: List[JsonObject]) -> bool:
    """Swarm has given the slot up earlier than its owner wants, because it counts each task that hits a guard as an
    attempt.
    """
    is_given_up = tasks[-1]["DesiredState"] == "shutdown" and state_of(tasks[-1]) in ("failed", "shutdown")
    return (
        is_given_up
        and service.replicated
        and service.restart_condition != "none"
        and bool(at(service.spec, "TaskTemplate.RestartPolicy.MaxAttempts"))
        and any(hit_guard(task) and not service.outdated([task]) for task in tasks)
    )


def may_restart(service: Service, tasks: List[JsonObject], now: float) -> bool:
    """No run of a job may be repeated, and a periodic service must not run early."""
    if service.label(CHANGE_LABEL) == "false" or service.record:
        return False
    if is_job(service.raw):
        run = [task for task in service.tasks if task.get("JobIteration") == tasks[-1].get("JobIteration")]
        return not any(state_of(task) == "complete" or is_live(task) for task in run)
    others = {task.get("Slot") for task in service.tasks if task["DesiredState"] in WANTED} - {tasks[-1].get("Slot")}
    if len(others) >= service.wanted:  # The slot was scaled away, and only its history is left.
        return False
    ends = [changed_at(task) for task in tasks if state_of(task) == "complete"]
    is_due = not ends or now >= ends[-1] + service.restart_delay
    return is_due and not (service.healthy and service.why_not_changed(not service.lacks_placement))


def action_for(service: Service, tasks: List[JsonObject], homes: Set[str], now: float) -> str:
    """Returns what the slot with these tasks needs to reach its data, or ""."""
    last, running = tasks[-1], [
        task for task in tasks if state_of(task) == "running" and task["DesiredState"] != "shutdown"
    ]
    has_hit = any(was_turned_away(task, homes) for task in tasks[-2:])
    is_astray = last["NodeID"] not in homes if last.get("NodeID") else has_hit and not has_no_node(last)
    if running:
        return STOP_OLD if has_hit and last not in running and last["DesiredState"] != "shutdown" else ""
    if last["DesiredState"] == "shutdown":
        is_ours = was_turned_away(last, homes) or lost_attempts_to_guards(service, tasks)
        return RESTART if is_ours and may_restart(service, tasks, now) else ""
    if not is_astray:
        return ""
    if service.restart_delay <= SHORT_DELAY:
        return PAUSE if service.restart_condition != "none" else ""
    return RESTART if has_hit and may_restart(service, tasks, now) else ""


def open_homes(rule: DataRule, service: Service) -> Dict[int, str]:
    """Returns the node with the data of each slot, where a task could start now."""
    homes = rule.mapped_homes(service)
    for use, volume in rule.mapped(service):  # An added replica goes where the guard has been lifted for it.
        if use.has_copy_per_replica and len(volume.homes) == len(service.healthy) < tasks_at_once(service):
            homes.update(zip((slot for slot in tasks_by_slot(service) if slot not in homes), volume.missing))
    return {
        slot: node
        for slot, node in homes.items()
        if is_open(rule.nodes.get(node))
        and is_allowed_on(service, rule.nodes[node])
        and not rule.has_lost(service, node)
    }


def has_second_task(service: Service, tasks: List[JsonObject]) -> bool:
    """A start-first update adds a task to a waiting slot, and never ends the other one after a guard has made
    it fail.
    """
    states = [state_of(task) for task in tasks if task["DesiredState"] in WANTED]
    is_stuck = "running" not in states or (states.count("running") > 1 and not service.updating)
    return len(states) > 1 and is_stuck and any(map(hit_guard, tasks))


def has_survived_scaling(service: Service, tasks: List[JsonObject]) -> bool:
    is_surplus = len({task["Slot"] for task in service.current}) > service.wanted and tasks[-1] in service.current
    return (
        is_surplus
        and any(map(hit_guard, tasks))
        and seconds_of(tasks[-1]["CreatedAt"]) > seconds_of(service.raw["UpdatedAt"])
    )


def surplus_tasks(rule: DataRule) -> List[Lead]:
    return [
        Lead(service, slot, "", END_SURPLUS, tasks[-1])
        for service in rule.services
        if service.replicated and not service.wait and rule.mapped(service)
        for slot, tasks in tasks_by_slot(service).items()
        if has_second_task(service, tasks) or has_survived_scaling(service, tasks)
    ]


def due_leads(rule: DataRule, now: float) -> List[Lead]:
    found = surplus_tasks(rule)
    for service in (one for one in rule.services + rule.jobs if not one.wait and not rule.may_leave(one)):
        homes, slots = open_homes(rule, service), tasks_by_slot(service)
        for slot, home in homes.items():
            others = set() if service.uses_slots() else set(homes.values())
            action = action_for(service, slots[slot], {home} | others, now) if slot in slots else ""
            if (
                slot in slots
                and died_with_node(rule, service, slots[slot][-1])
                and may_restart(service, slots[slot], now)
            ):
                action = RESTART
            found += [Lead(service, slot, home, action, slots[slot][-1])] if action else []
    return found


class Leader:
    """`read` returns the rule for the swarm as it is now."""

    def __init__(self, changes: Changes, read: Callable[[], DataRule]) -> None:
        self.changes, self.engine, self.read = changes, changes.engine, read

    def lead(self, rule: DataRule) -> List[Lead]:
        """Takes one node with data after another, and returns what it has led."""
        leads = due_leads(self.read() if self.end_surplus_tasks(rule) else rule, time.time())
        for lead in (one for one in leads if one.action == STOP_OLD):
            self.stop_old_task(lead)
        done = []
        for home in sorted({lead.home for lead in leads if lead.home}):
            rule = self.read()
            due = [one for one in due_leads(rule, time.time()) if one.home == home and one.action != STOP_OLD]
            if due:
                self.lead_to(rule, home, due)
                done += due
        return done

    def end_surplus_tasks(self, rule: DataRule) -> bool:
        """Returns True if there were any. A write makes swarm end them, unless it is just replacing them again."""
        for attempt in range(5):
            leads = surplus_tasks(self.read() if attempt else rule)
            if not leads:
                return attempt > 0
            for fresh in filter(
                None, map(self.changes.unchanged, {lead.service.id: lead.service for lead in leads}.values())
            ):
                self.changes.apply(fresh, fresh.raw["Spec"])
            comes_true(lambda: not surplus_tasks(self.read()), 2)
        return True

    def stop_old_task(self, lead: Lead) -> None:
        """After a failed start-first, swarm keeps both tasks, and the new one would reach the data beside the old one.

        Any write makes it end the old one.
        """
        fresh = self.changes.unchanged(lead.service)
        if fresh and self.changes.apply(fresh, fresh.raw["Spec"]):
            comes_true(lambda: not any(state_of(task) == "running" for task in self.tasks(lead)), PLACING_SECONDS)

    def lead_to(self, rule: DataRule, home: str, leads: List[Lead]) -> None:
        others = {
            key
            for key, node in rule.nodes.items()
            if key != home
            and at(node, "Spec.Availability") == "active"
            and at(node, "Status.State") != "down"
            and any(is_allowed_on(lead.service, node) for lead in leads)
        }
        try:
            self.changes.nodes.pause_if_harmless(others)
            self.changes.nodes.unpause({home})
            constrained = [lead.service.id for lead in leads if lead.action == RESTART and self.restart(lead)]
            comes_true(lambda: all(map(self.is_placed, leads)), PLACING_SECONDS)
            for service_id in constrained:
                self.changes.undo(service_id)
        finally:
            self.changes.nodes.unpause()
        self.changes.changes += ["led %s to its data on %s" % (lead.service.name, rule.name_of(home)) for lead in leads]

    def restart(self, lead: Lead) -> bool:
        """Returns True if the service has got a constraint. Unlike a forced update, that spares its other replicas."""
        if not lead.service.healthy:
            self.changes.force_update(lead.service)
            return False
        fresh = self.changes.unchanged(lead.service)
        return bool(fresh and self.changes.apply(fresh, kept_off(fresh, [lead.task["NodeID"]], 1)))

    def tasks(self, lead: Lead) -> List[JsonObject]:
        tasks = self.engine.get("/tasks", {"filters": json.dumps({"service": [lead.service.id]})}, timeout=60)
        return tasks_by_slot(Service(lead.service.raw, tasks, set())).get(lead.slot, [])

    def is_placed(self, lead: Lead) -> bool:
        """A slot that swarm has just given up, or whose task runs after all, is not waited for."""
        last = (self.tasks(lead) or [{}])[-1]
        if last.get("ID") == lead.task["ID"] and lead.action == RESTART:
            return False
        has_ended = not last or (last["DesiredState"] == "shutdown" and not lead.service.tries_again_soon)
        return has_ended or has_no_node(last) or last.get("NodeID") == lead.home or state_of(last) == "running"
