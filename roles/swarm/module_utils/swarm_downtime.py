"""Tells from when to when a service or a plain container was down, as the entries of `downtimes` in docs/dev/run-contract.md."""

import time

from typing import List, NamedTuple, Optional, Set

from ansible.module_utils.clusterctl_tasks import state_of
from ansible.module_utils.swarm_service import KEPT_TASKS, Item, Service, changed_at, seconds_of


class Loss(NamedTuple):
    """The moment at which a slot has lost its task. With `at_most`, a task may still have run after it."""
    at: float
    at_most: bool


def running_since(service: Service) -> Optional[float]:
    return min(map(changed_at, service.healthy), default=None)


def downtime(name: str, since: float, until: Optional[float], at_most: bool = False) -> Item:
    return {"service": name, "from": since, "until": until, "at_most": at_most}


def loss_of(service: Service, slot: List[Item], began: float, restarted: Set[str]) -> Optional[Loss]:
    """Swarm creates the next task as soon as it learns that one has ended. A node that has `restarted` under its tasks tells it late."""
    older = [task for task in slot if seconds_of(task["CreatedAt"]) < began]
    if older and older[-1] in service.healthy:
        return None
    is_forgotten = not older and len(slot) >= KEPT_TASKS
    if is_forgotten or (older and older[-1].get("NodeID") in restarted):
        return Loss(began, True)
    tasks = slot[max(0, len(older) - 1):]
    ends = [seconds_of(successor["CreatedAt"]) for successor in tasks[1:]] + [changed_at(tasks[-1])]
    losses = [end for task, end in zip(tasks, ends) if state_of(task) in ("failed", "complete", "rejected")]
    return Loss(max(began, losses[0]), len(losses) > 1) if losses else None


def last_loss(service: Service, slots: List[List[Item]], began: float, restarted: Set[str]) -> Optional[Loss]:
    """Reads from the history of the tasks since when none has run. This covers what no drain has watched."""
    losses = [loss for loss in (loss_of(service, slot, began, restarted) for slot in slots) if loss]
    if not losses or len(losses) < len(slots):
        return None
    return Loss(max(loss.at for loss in losses), any(loss.at_most for loss in losses))


def container_downtime(before: Item, found: Optional[Item], works: bool) -> Optional[Item]:
    """`before` is the container's entry in the list that was made before the work, and `found` is what the engine says now."""
    state, seen = found["State"] if found else {}, before["seen"]
    started, stopped = (seconds_of(state[key]) if key in state else 0 for key in ("StartedAt", "FinishedAt"))
    if (state.get("Running") and started < seen) or (works and not state.get("Running")):
        return None  # It has never stopped, or its owner has stopped it.
    # After a power cut, the engine gives the time of its own start as the container's end.
    booted = time.time() - time.monotonic()
    exact = seen <= stopped and not seen < booted < stopped and not (found or {}).get("RestartCount")
    return dict(downtime(before["name"], stopped if exact else seen, started if works else None, not exact), container=True)
