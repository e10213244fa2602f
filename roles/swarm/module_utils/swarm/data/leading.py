"""Leads a task that hits guards to its data, by a short pause of the other nodes (docs/dev/decisions/swarm.md).

That is for replicas that each have their own volume, which one pin cannot tell apart, and for services without a pin.
"""

import functools

from typing import Callable, List, NamedTuple, Set

from ansible.module_utils.clusterctl_tasks import state_of
from ansible.module_utils.swarm.base.nodes import comes_true, is_open
from ansible.module_utils.swarm.base.placement import at
from ansible.module_utils.swarm.base.service import SHORT_DELAY, JsonObject, Service, has_no_node, was_turned_away
from ansible.module_utils.swarm.base.temporary_changes import Changes
from ansible.module_utils.swarm.data.rule import DataRule, tasks_at_once
from ansible.module_utils.swarm.data.volume_map import Homes


class Lead(NamedTuple):
    service: Service
    slot: int
    home: str


def tasks_in_slot(service: Service, slot: int) -> List[JsonObject]:
    return [task for task in service.tasks if task.get("Slot", 0) == slot and task["DesiredState"] != "remove"]


def open_homes(rule: DataRule, service: Service) -> Homes:
    """Returns the node with the data of each slot, where a task could start now."""
    homes = rule.mapped_homes(service)
    for use, volume in rule.mapped(service):  # An added replica goes where the guard has been lifted for it.
        if use.has_copy_per_replica and len(volume.homes) == len(service.healthy) < tasks_at_once(service):
            homes.update(zip((task["Slot"] for task in service.current if task["Slot"] not in homes), volume.missing))
    return {
        slot: node
        for slot, node in homes.items()
        if is_open(rule.nodes.get(node)) and node in rule.allowed(service) and not rule.has_lost(service, node)
    }


def is_astray(tasks: List[JsonObject], homes: Set[str]) -> bool:
    """A slot in which a task runs is left alone, because the new one would write beside that."""
    if not tasks or tasks[-1]["DesiredState"] == "shutdown":
        return False
    if any(state_of(task) == "running" and task["DesiredState"] != "shutdown" for task in tasks):
        return False
    if tasks[-1].get("NodeID"):
        return tasks[-1]["NodeID"] not in homes
    return any(was_turned_away(task, homes) for task in tasks[-2:]) and not has_no_node(tasks[-1])


def due_leads(rule: DataRule) -> List[Lead]:
    """Swarm has to try again by itself within the pause."""
    found = []
    for service in (one for one in rule.services + rule.jobs if not one.wait and not rule.may_leave(one)):
        homes = (
            open_homes(rule, service)
            if service.restart_condition != "none" and service.restart_delay <= SHORT_DELAY
            else {}
        )
        found += [
            Lead(service, slot, home)
            for slot, home in homes.items()
            if is_astray(tasks_in_slot(service, slot), {home} if service.uses_slots() else set(homes.values()))
        ]
    return found


def lead(changes: Changes, read: Callable[[], DataRule], rule: DataRule) -> bool:
    """Takes one node with data after another.

    `read` returns the rule anew. Returns True if there was anything to do.
    """

    def are_placed(home: str) -> bool:
        return not any(one.home == home for one in due_leads(read()))

    homes = sorted({one.home for one in due_leads(rule)})
    for home in homes:
        rule = read()
        leads = [one for one in due_leads(rule) if one.home == home]
        others = {
            key
            for one in leads
            for key in rule.allowed(one.service) - {home}
            if at(rule.nodes[key], "Spec.Availability") == "active" and at(rule.nodes[key], "Status.State") != "down"
        }
        try:
            changes.nodes.pause_if_harmless(others)
            comes_true(functools.partial(are_placed, home), SHORT_DELAY + 5)
        finally:
            changes.nodes.unpause()
        changes.changes += ["led %s to its data on %s" % (one.service.name, rule.name_of(home)) for one in leads]
    return bool(homes)
