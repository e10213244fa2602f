"""Applies the rule for data when a member gets other labels or another role, or is removed without a drain."""


from typing import Dict, Iterable, List, Optional, Set

from ansible.module_utils.clusterctl_engine import segment
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.swarm.base.pin import has_own_pin
from ansible.module_utils.swarm.base.placement import at, listing, satisfies
from ansible.module_utils.swarm.base.service import CHANGE_LABEL, UNGUARDED_LABEL, JsonObject, Service
from ansible.module_utils.swarm.data.pin_nodes import wanted_labels
from ansible.module_utils.swarm.data.pin_writer import Order
from ansible.module_utils.swarm.data.pins import Pins
from ansible.module_utils.swarm.data.rule import PIN, DataRule, consent_for, constraints_of, is_allowed_on
from ansible.module_utils.swarm.data.service_homes import note_homes
from ansible.module_utils.swarm.data.volume_map import Volume, VolumeMap, change_map, read_map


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


def before_change(pins: Pins, node_id: str, values: JsonObject) -> None:
    """Fails if the new labels or role would send a task away from its data.

    A task that they would draw to the node gets a pin.
    """
    rule, node = pins.read(), pins.engine.get("/nodes/" + segment(node_id))
    if at(node, "Spec.Availability") == "active" and with_spec(node, values) != node:
        pins.nodes.require_changeable(node_id)
    if not rule.services:
        return
    for found in displaced_data(rule, node_id, values):
        raise Problem("%s; %s" % (found["message"], found["hint"]), "leaves_data")
    for service in (
        one
        for one in rule.services
        if not one.wait
        and not has_own_pin(one.spec)
        and not rule.is_guarded(one)
        and any(not task.get("NodeID") for task in one.current)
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
            pins.hold(rule, service, homes)
            pins.warnings.append(
                {
                    "code": "data_stays",
                    "hint": "if you have copied the data there, run clusterctl workload pin %s --to %s"
                    % (service.name, rule.name_of(node_id)),
                    "message": "%s does not start on %s, because its data is on %s"
                    % (service.name, rule.name_of(node_id), rule.name_of(min(idle))),
                }
            )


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
    pins: Pins,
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
    rule = pins.read()
    late = {
        key
        for key, node in rule.nodes.items()
        if recovers and (key in restarted or at(node, "Status.State") != "ready")
    } - set(lost)
    told: Dict[bool, List[str]] = {True: [], False: []}
    orders = []
    for service in (one for one in rule.services if one.replicated):
        homes = rule.homes_before(service, set(lost) | late) if recovers else rule.homes(service)
        data = {node: rule.places(service, node, slot) for slot, node in homes.items() if node in lost or node in late}
        by_label = any("node.labels." in one for one in constraints_of(service))
        by_owner = (
            will_be_pinned(rule, service, labels)
            if labels
            else rule.is_pinned(service) and not has_own_pin(service.spec)
        )
        is_owners = by_owner and not service.wait and (recovers or not by_label)
        if not any(data.values()):
            continue
        is_kept = (
            is_owners
            or len(rule.nodes) == 1
            or has_own_pin(service.spec)
            or (labels is None and not service.wait and rule.is_guarded(service))
        )
        held = not rule.may_leave(service) and (is_kept or service.label(CHANGE_LABEL) != "false")
        if held and not (is_owners and by_label):
            note_homes(pins.engine, rule, service, homes)
        if held and not is_kept:
            orders.append(Order(service.name, homes, insists=True, closed=list(lost)))
        told[held] += [
            "%s (%s on %s)" % (service.name, listing(list(map(str, data[node]))), lost[node])
            for node in data
            if node in lost and data[node] and not is_owners
        ]
    if labels is not None:
        doubt_restored_map(pins, lost, set(restarted))
    pins.pin(orders)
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


def doubt_restored_map(pins: Pins, lost: Dict[str, str], restarted: Set[str]) -> None:
    """No node takes a task before a survey has compared its data with the map, which is as old as the backup.

    The restored manager may have the member id of a lost one, so the homes of those are kept by name.
    """

    def by_name(one: Volume) -> Volume:
        return one._replace(homes={lost.get(node, node): home for node, home in one.homes.items()})

    def change(old: VolumeMap) -> VolumeMap:
        return old._replace(
            volumes={name: by_name(one) for name, one in old.volumes.items()},
            services={name: by_name(one) for name, one in old.services.items()},
            restored=True,
            unchecked=sorted(old.all_homes() & set(rule.nodes) - set(lost) | restarted),
        )

    rule = pins.read()
    if change_map(pins.engine, change):
        active = {key for key, node in rule.nodes.items() if at(node, "Spec.Availability") == "active"}
        pins.nodes.pause(active & set(read_map(pins.engine).unchecked), UNGUARDED_LABEL)
        rule = pins.read()
        pins.set_labels(rule, wanted_labels(rule))
