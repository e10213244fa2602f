"""Applies the rule for data when a member gets other labels or another role, or is removed without a drain."""

import time

from typing import Dict, Iterable, List, Optional, Set

from ansible.module_utils.clusterctl_engine import segment
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_tasks import state_of
from ansible.module_utils.swarm.base.placement import at, listing, satisfies
from ansible.module_utils.swarm.base.service import CHANGE_LABEL, JsonObject, Service, seconds_of
from ansible.module_utils.swarm.data.rule import PIN, DataRule, consent_for, constraints_of, is_allowed_on
from ansible.module_utils.swarm.data.volume_map import remove_map
from ansible.module_utils.swarm.data.wait_rules import Homes
from ansible.module_utils.swarm.data.waits import Waits

FRESH_SECONDS = 120  # A replacement that is older has written data of its own.


def with_spec(node: JsonObject, values: JsonObject) -> JsonObject:
    return dict(node, Spec=dict(node["Spec"], **values))


def displaced_data(rule: DataRule, node_id: str, values: JsonObject) -> List[JsonObject]:
    """Returns a finding for each service that these values of the node would send away from its data."""
    node = rule.nodes[node_id]
    return [
        {
            "code": "leaves_data",
            "firm": True,
            "hint": "move it first with clusterctl workload move; " + consent_for(service),
            "message": "%s would start without its data, because %s would no longer meet its constraints (%s)"
            % (service.name, rule.name_of(node_id), listing(constraints_of(service))),
        }
        for service in rule.services
        if rule.stays(service, {node_id})
        and is_allowed_on(service, node)
        and not is_allowed_on(service, with_spec(node, values))
        and not rule.is_pinned(service)
    ]


def before_change(waits: Waits, node_id: str, values: JsonObject) -> None:
    """Fails if the new labels or role would send a task away from its data.

    A task that they would draw to the node gets a constraint.
    """
    rule, node = waits.read(), waits.engine.get("/nodes/" + segment(node_id))
    if at(node, "Spec.Availability") == "active" and with_spec(node, values) != node:
        waits.nodes.require_changeable(node_id)
    if not rule.services:
        return
    for found in displaced_data(rule, node_id, values):
        raise Problem("%s; %s" % (found["message"], found["hint"]), "leaves_data")
    for service in (
        one
        for one in rule.services
        if not one.wait and not rule.is_guarded(one) and any(not task.get("NodeID") for task in one.current)
    ):
        homes = rule.homes(service)
        idle = set(homes.values()) - {task.get("NodeID") for task in service.current} - {node_id}
        # The machine may have joined anew. For a member that is gone, before_removal has decided.
        idle = {one for one in idle if one in rule.nodes and rule.name_of(one) != rule.name_of(node_id)}
        if (
            rule.stays(service, idle)
            and not is_allowed_on(service, node)
            and is_allowed_on(service, with_spec(node, values))
        ):
            if service.label(CHANGE_LABEL) == "false":
                raise Problem(
                    "%s would start on %s without its data; %s"
                    % (service.name, rule.name_of(node_id), consent_for(service)),
                    "leaves_data",
                )
            waits.hold(rule, service, homes, set())
            waits.warnings.append(
                {
                    "code": "data_stays",
                    "hint": "if you have copied the data there, run clusterctl workload pin %s --to %s"
                    % (service.name, rule.name_of(node_id)),
                    "message": "%s does not start on %s, because its data is on %s"
                    % (service.name, rule.name_of(node_id), rule.name_of(min(idle))),
                }
            )


def homes_before(rule: DataRule, service: Service, away: Set[str]) -> Homes:
    """Swarm may just have replaced the tasks of the nodes that are away."""
    homes = rule.homes(service)
    for tasks in service.slots().values() if not service.wait else []:
        older = [
            task
            for task in tasks
            if task.get("NodeID") and time.time() - seconds_of(task["CreatedAt"]) >= FRESH_SECONDS
        ]
        # A dead node reports nothing, so its task still counts as running.
        silent = [task for task in tasks if task.get("NodeID") in away and state_of(task) == "running"]
        last = max(older + silent, key=tasks.index, default=None)
        if last and last["NodeID"] in away and last["Slot"] in homes:
            homes[last["Slot"]] = last["NodeID"]
    return dict(homes)


def will_be_pinned(rule: DataRule, service: Service, labels: Dict[str, JsonObject]) -> bool:
    """Judges by the labels that the members are about to get.

    Since the backup, a label may have spread, or moved together with the data.
    """
    pins = list(filter(PIN.match, constraints_of(service)))
    nodes = {
        key: with_spec(node, {"Labels": labels[key]}) if key in labels else node for key, node in rule.nodes.items()
    }
    allowed = {key for key, node in nodes.items() if all(satisfies(node, one) for one in pins)}
    return bool(pins) and (
        len(set(map(rule.name_of, allowed))) < 2
        or (rule.is_pinned(service) and allowed <= set(rule.homes(service).values()))
    )


def before_removal(
    waits: Waits,
    lost: Dict[str, str],
    recovers: bool,
    restarted: Iterable[str] = (),
    labels: Optional[Dict[str, JsonObject]] = None,
) -> List[JsonObject]:
    """Lets the services with data on the `lost` members wait for machines with these host names, and returns notices.

    After a recovery or a restore, swarm also replaces the tasks of each other node that is late. Such a job keeps the
    labels of the lost members for them, whereas a replacement hands them to another machine. A restore passes today's
    `labels` by member id.
    """
    if labels is not None:  # The map of a backup may name a node from which the data has moved since.
        remove_map(waits.engine)
    rule = waits.read()
    late = {
        key
        for key, node in rule.nodes.items()
        if recovers and (key in restarted or at(node, "Status.State") != "ready")
    } - set(lost)
    told: Dict[bool, List[str]] = {True: [], False: []}
    for service in (one for one in rule.services if one.replicated):
        homes = homes_before(rule, service, set(lost) | late) if recovers else rule.homes(service)
        data = {node: rule.places(service, node, slot) for slot, node in homes.items() if node in lost or node in late}
        by_label = any("node.labels." in one for one in constraints_of(service))
        pinned = will_be_pinned(rule, service, labels) if labels else rule.is_pinned(service)
        if not any(data.values()) or (pinned and not service.wait and (recovers or not by_label)):
            continue
        is_guarded = not recovers and not service.wait and rule.is_guarded(service)
        held = not rule.may_leave(service) and (is_guarded or service.label(CHANGE_LABEL) != "false")
        if held and not is_guarded:
            waits.hold(rule, service, {slot: lost.get(node, node) for slot, node in homes.items()}, late & set(data))
        told[held] += [
            "%s (%s on %s)" % (service.name, listing(list(map(str, data[node]))), lost[node])
            for node in data
            if node in lost and data[node]
        ]
    rows = (
        (
            told[True],
            "these services wait for the machines that have their data: ",
            (
                "commission the machine again with --keep-existing, or end a wait with clusterctl workload start-empty"
                " SERVICE"
            ),
        ),
        (told[False], "these services may now run on another node without their data: ", ""),
    )
    return [
        {"service": "swarm", "code": "data_stays", "once": True, "message": text + listing(sorted(names)), "hint": hint}
        for names, text, hint in rows
        if names
    ]
