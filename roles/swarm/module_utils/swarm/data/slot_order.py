"""Stops and starts replicas that each have data of their own where no guard can stand, as in a shutdown.

Swarm would give their waiting tasks to the returning nodes in any order. So the service is scaled to 0, and up again
slot by slot, each while only its own node takes tasks. Its record has the node of each slot meanwhile.
"""

import copy
import time

from typing import Callable, Dict, Set

from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.swarm.base.kept_labels import TRIES
from ansible.module_utils.swarm.base.nodes import comes_true, is_open
from ansible.module_utils.swarm.base.pin import AUTOMATIC, has_own_pin, pin_line, with_pin
from ansible.module_utils.swarm.base.placement import at
from ansible.module_utils.swarm.base.temporary_changes import Changes, with_record
from ansible.module_utils.swarm.data.pin_rule import limit_for
from ansible.module_utils.swarm.data.rule import DataRule
from ansible.module_utils.swarm.data.volume_map import Homes

PLACING_SECONDS = 20


class SlotOrder:
    """`read` returns the rule for the swarm as it is now, and `label` is Pins.label."""

    def __init__(
        self,
        changes: Changes,
        read: Callable[[], DataRule],
        label: Callable[[DataRule, Dict[str, Set[str]]], None],
        name: str,
    ) -> None:
        self.changes, self.read, self.label, self.name = changes, read, label, name

    def scale(self, homes: Homes, started: int) -> None:
        self.changes.use_newest_api()
        for _try in range(TRIES):
            rule = self.read()
            for service in (one for one in rule.services if one.name == self.name):
                self.label(
                    rule, {self.name: {node for slot, node in homes.items() if slot <= started} & set(rule.nodes)}
                )
                spec = copy.deepcopy(service.spec)
                if not has_own_pin(spec):
                    spec = with_pin(spec, pin_line(self.name), limit_for(rule, service, homes), AUTOMATIC)
                record = {
                    "waits": {str(slot): [node, rule.name_of(node)] for slot, node in homes.items()},
                    "replicas": [service.wanted, started],
                }
                if not self.changes.write(
                    service.raw,
                    with_record(dict(spec, Mode={"Replicated": {"Replicas": started}}), service.spec, record),
                ):
                    break
            else:
                return
        raise Problem("the service %s keeps changing, so it cannot be kept on the nodes that have its data" % self.name)

    def stop(self, homes: Homes) -> None:
        self.scale(homes, 0)
        self.changes.changes.append("scaled the service %s to 0 until its nodes are back" % self.name)

    def placed(self) -> Set[int]:
        return {
            task["Slot"]
            for one in self.read().services
            if one.name == self.name
            for task in one.current
            if task.get("NodeID")
        }

    def start(self) -> bool:
        """Returns True once all slots have their nodes."""
        rule, placed = self.read(), self.placed()
        service = next((one for one in rule.services if one.name == self.name and one.starts_in_order), None)
        if not service or placed != set(range(1, service.wait["replicas"][1] + 1)):
            return False  # A replica without a node would take that of the next one.
        homes = rule.homes(service)
        active = {node for node in homes.values() if at(rule.nodes.get(node), "Spec.Availability") == "active"}
        try:
            for slot in range(len(placed) + 1, len(homes) + 1):
                if not is_open(rule.nodes.get(homes[slot])) or rule.has_lost(service, homes[slot]):
                    return False
                self.changes.nodes.pause(active - {homes[slot]})
                self.changes.nodes.unpause({homes[slot]})
                self.scale(homes, slot)
                if not comes_true(lambda slot=slot: slot in self.placed(), PLACING_SECONDS):  # type: ignore[misc]
                    self.scale(homes, slot - 1)
                    time.sleep(2)  # Swarm has to remove the task before the other nodes are active again.
                    return False
            return True
        finally:
            self.changes.nodes.unpause()
