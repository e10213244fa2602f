"""What still has to happen before a drained node is empty: reckoned from the tasks and services of a swarm, as the engine lists them."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import re

# Everything before an end; a task that ended is complete, shutdown, failed, rejected, orphaned or removed.
LIVE = ("assigned", "accepted", "preparing", "ready", "starting", "running")
# What the scheduler still wants to run.
WANTED = ("running", "ready", "accepted", "assigned")
SHOWN_LINES = 10
LINE_LENGTH = 300


def state_of(task):
    return (task.get("Status") or {}).get("State", "unknown")


def slot_of(task):
    return "%s.%s" % (task.get("ServiceID", ""), task.get("Slot") or 0)


def is_live(task):
    return state_of(task) in LIVE


def held_slots(tasks, node_id):
    """Places of replicated services that this node holds now, as "service id.number"."""
    return sorted(set(slot_of(t) for t in tasks if t.get("NodeID") == node_id and is_live(t) and t.get("Slot")))


def by_slot(tasks):
    found = {}
    for task in tasks:
        if task.get("Slot"):
            found.setdefault(slot_of(task), []).append(task)
    for slot in found.values():
        slot.sort(key=lambda t: (t.get("CreatedAt", ""), t.get("ID", "")))
    return found


def is_replicated(service):
    return "Replicated" in ((service.get("Spec") or {}).get("Mode") or {})


def name_of(services, service_id):
    service = services.get(service_id) or {}
    return (service.get("Spec") or {}).get("Name") or service_id[:12]


def reason_of(task):
    status = task.get("Status") or {}
    return status.get("Err") or status.get("Message") or ""


def grace_of(services, service_id):
    spec = ((services.get(service_id) or {}).get("Spec") or {}).get("TaskTemplate") or {}
    period = (spec.get("ContainerSpec") or {}).get("StopGracePeriod")
    return "" if not period else " (its stop grace period is %d s)" % (period // 10 ** 9)


def taken_from(slot, node_id):
    """The replica stood on this node until it was told to stop, and what came after it does not run."""
    before = slot[-2] if len(slot) > 1 else None
    return bool(before) and before.get("NodeID") == node_id and state_of(before) in ("shutdown",) + LIVE and state_of(slot[-1]) != "running"


def has_no_place(task: dict, stranded: list, accepted: bool) -> bool:
    """Returns whether this is a task whose downtime was accepted. It may not be among those that were predicted: an earlier drain may have
    stranded it, and if room is short, the scheduler may strand another service."""
    return (accepted or bool(stranded)) and state_of(task) == "pending" and (task["ServiceID"] in stranded or "no suitable node" in reason_of(task))


def progress_of(replacement: dict, slot: list, node_id: str) -> str:
    """Says why a replacement does not run yet. One that keeps failing passes through all states, so its last error is named instead."""
    state, reason = state_of(replacement), reason_of(replacement)
    failed = [t for t in slot[-2:] if state_of(t) in ("failed", "rejected") and t["Status"].get("Err") and t.get("NodeID") != node_id]
    if failed and not (state == "pending" and replacement["Status"].get("Err")):
        return "does not start on another node: " + reason_of(failed[-1])
    return "is %s: %s" % (state, reason) if reason not in ("", state) else "is " + state


def rejection(slot: list, others: int) -> str:
    """Returns why waiting cannot help the slot, or "". `others` counts the nodes that may run it; swarm tries one five times before the next."""
    ended = [task for task in slot if state_of(task) not in LIVE + ("new", "pending")][-3:]
    if len(ended) < 3 or state_of(slot[-1]) in ("starting", "running") or any(state_of(task) != "rejected" for task in ended):
        return ""
    return reason_of(ended[-1]) if len({task.get("NodeID") for task in ended}) >= min(2, others) else ""


def blockers(node, tasks, services, slots, stranded=(), accepted=False):
    """One line for each task that still runs on the node, and for each replica that left it and does not run elsewhere.

    `node`: {id, name, state}. `tasks`: those of the services concerned. `slots`: places the node held before. Global services have no
    place elsewhere; a service that was removed or scaled down wants nothing back. `stranded`: ids of services that cannot move.
    With `accepted`, no task is waited for that the scheduler finds no node for.
    """
    lines, occupied = [], set()
    for task in tasks:
        if task.get("NodeID") != node["id"] or not is_live(task):
            continue
        if task.get("DesiredState") in ("ready", "complete"):
            continue  # Swarm stops neither a task that waits out its restart delay, nor a job that accepts an interruption.
        if node["state"] == "down" and task.get("DesiredState") not in WANTED:
            continue  # The scheduler has given it up, and a node that is down never reports its end.
        occupied.add(slot_of(task))
        name = name_of(services, task["ServiceID"])
        what = "service %s: task %s still %s on %s" % (
            name, "%s.%s" % (name, task["Slot"]) if task.get("Slot") else name, "runs" if state_of(task) == "running" else "is " + state_of(task),
            node["name"])
        if node["state"] != "ready":
            lines.append("%s as far as known: the cluster sees the node as %s" % (what, node["state"]))
        else:
            lines.append(what + grace_of(services, task["ServiceID"]))
    for key, slot in sorted(by_slot(tasks).items()):
        service_id = slot[-1]["ServiceID"]
        if service_id not in services or not is_replicated(services[service_id]):
            continue
        wanted = [t for t in slot if t.get("DesiredState") in WANTED]
        if not wanted or not (key in slots or taken_from(slot, node["id"])):
            continue
        if any(state_of(t) == "running" and t.get("NodeID") != node["id"] for t in wanted):
            continue
        last = wanted[-1]
        if last.get("NodeID") == node["id"] or (key in occupied and state_of(last) == "ready"):
            continue  # The old task is named above, and a ready replacement only waits for its end.
        if has_no_place(last, stranded, accepted):
            continue
        name = name_of(services, service_id)
        lines.append("service %s: task %s.%s %s" % (name, name, last["Slot"], progress_of(last, slot, node["id"])))
    return lines


def excerpt(lines: list) -> dict:
    """Returns the lines to show while the drain waits, and the number of the others.

    Each cause gets a line before any gets a second one, and tasks without a place come before those that are only stopping.
    """
    seen, ranked = collections.Counter(), []
    for line in sorted(lines):
        cause = re.sub(r"\.\d+ ", " ", line, count=1)  # without the replica's number
        ranked.append((seen[cause], bool(re.match(r"service \S+ task \S+ still ", line)), line))
        seen[cause] += 1
    shown = [line if len(line) <= LINE_LENGTH else line[:LINE_LENGTH - 3] + "..." for _rank, _stopping, line in sorted(ranked)[:SHOWN_LINES]]
    return {"lines": shown, "more": len(lines) - len(shown)}


def in_one_line(lines, shown=3):
    more = len(lines) - shown
    return "; ".join(lines[:shown]) + (" and %d more" % more if more > 0 else "")
