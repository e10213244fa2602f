"""Tells from when to when a service or a plain container was down, as the entries of `downtimes` in
docs/dev/run-contract.md.
"""

import time

from typing import List, NamedTuple, Optional, Set

from ansible.module_utils.clusterctl_tasks import state_of
from ansible.module_utils.swarm.base.service import KEPT_TASKS, JsonObject, Service, changed_at, seconds_of


class Batch(NamedTuple):
    began: float
    nodes: Set[str]
    undrained: bool  # The nodes restart under their tasks, and tell late that those have ended.
    drained: Optional[float]  # From then on, a drain has watched the tasks of the nodes.


def running_since(service: Service) -> Optional[float]:
    """This is too late if the swarm has got a new leader since, which renews the times of all running tasks."""
    return min(map(changed_at, service.healthy), default=None)


def downtime(name: str, since: float, until: Optional[float], at_most: bool = False) -> JsonObject:
    return {"service": name, "from": since, "until": until, "at_most": at_most}


def loss_of(service: Service, slot: List[JsonObject], batch: Batch) -> Optional[float]:
    """Returns when the slot has first lost a task unwatched.

    Swarm creates the next task as soon as it learns that one has ended.
    """
    older = [task for task in slot if seconds_of(task["CreatedAt"]) < batch.began]
    if older and older[-1] in service.healthy:
        return None
    is_forgotten = not older and len(slot) >= KEPT_TASKS
    if is_forgotten or (older and batch.undrained and older[-1].get("NodeID") in batch.nodes):
        return batch.began
    tasks = slot[max(0, len(older) - 1) :]
    ends: List[float] = [seconds_of(successor["CreatedAt"]) for successor in tasks[1:]] + [changed_at(tasks[-1])]
    for task, end in zip(tasks, ends):
        is_watched = batch.drained and end >= batch.drained and task.get("NodeID") in batch.nodes
        # Swarm shuts down the tasks of an engine that a package has restarted for too long. An update would have
        # changed them.
        was_lost = (
            state_of(task) == "shutdown"
            and not batch.drained
            and task.get("NodeID") in batch.nodes
            and not service.outdated([task])
        )
        if (state_of(task) in ("failed", "complete", "rejected") or was_lost) and not is_watched:
            return max(batch.began, end)
    return None


def last_loss(service: Service, slots: List[List[JsonObject]], batch: Batch) -> Optional[float]:
    """Reads from the history of the tasks the earliest time from which none may have run."""
    losses = [loss for loss in (loss_of(service, slot, batch) for slot in slots) if loss]
    return max(losses) if losses and len(losses) == len(slots) else None


def container_downtime(before: JsonObject, found: Optional[JsonObject], works: bool) -> Optional[JsonObject]:
    """`before` is the container's entry in the list that was made before the work, and `found` is what the engine says
    now.
    """
    state, seen = found["State"] if found else {}, before["seen"]
    started, stopped = (seconds_of(state[key]) if key in state else 0 for key in ("StartedAt", "FinishedAt"))
    if (state.get("Running") and started < seen) or (works and not state.get("Running")):
        return None  # It has never stopped, or its owner has stopped it.
    # After a power cut, the engine gives the time of its own start as the container's end.
    booted = time.time() - time.monotonic()
    exact = seen <= stopped and not seen < booted < stopped and not (found or {}).get("RestartCount")
    return dict(
        downtime(before["name"], stopped if exact else seen, started if works else None, not exact), container=True
    )
