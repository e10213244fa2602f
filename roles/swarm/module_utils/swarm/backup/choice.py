"""Decides on a manager which volumes a backup takes, and which of them have to be of the same instant."""

from typing import Any, Dict, List, Set, Tuple

from ansible.module_utils.swarm.base.placement import lasting_mounts, listing
from ansible.module_utils.swarm.base.service import BACKUP_LABEL, BINDS_LABEL, LEAVE_LABEL, JsonObject, Service
from ansible.module_utils.swarm.data.move_record import moving_services
from ansible.module_utils.swarm.data.rule import VENDOR_VOLUMES, LocalMount, DataRule, is_the_same_everywhere
from ansible.module_utils.swarm.data.strays import as_warnings, losses, strays
from ansible.module_utils.swarm.data.waits import Waits


def why_left_out(service: Service) -> str:
    if service.label(BACKUP_LABEL) == "false":
        return "it has the label %s=false" % BACKUP_LABEL
    return (
        "it has the label %s=true" % LEAVE_LABEL
        if service.label(LEAVE_LABEL) == "true" and service.label(BACKUP_LABEL) != "true"
        else ""
    )


def slots_and_nodes(rule: DataRule, service: Service) -> List[Tuple[int, str]]:
    """If neither a task nor the map says where the data is, each copy with content counts."""
    if service.runs_everywhere:
        return sorted(
            {
                (0, task["NodeID"])
                for task in service.tasks
                if task.get("NodeID") in rule.nodes and task["Status"].get("ContainerStatus")
            }
        )
    if rule.homes(service):
        return sorted(rule.homes(service).items())
    names = {name for seen in rule.storage.values() for name in seen.get("volumes") or {}}
    return [
        (use.slot or 1, node)
        for use in rule.uses(service, names)
        for node in sorted(rule.storage)
        if not rule.seen(node, "volume", use.volume).get("empty", True)
    ]


def local_data(rule: DataRule, service: Service) -> Set[Tuple[str, LocalMount]]:
    """The backup of the cluster covers the volumes of UCP and DTR."""
    homes = slots_and_nodes(rule, service) if lasting_mounts(service.spec["TaskTemplate"]) else []
    return {
        (node, LocalMount(place.kind, place.source))
        for slot, node in homes
        for place in rule.places(service, node, slot)
        if place.kind == "bind" or not (place.doubt or place.source.startswith(VENDOR_VOLUMES))
    }


def taken_data(rule: DataRule, service: Service) -> Set[Tuple[str, LocalMount]]:
    with_binds = service.label(BINDS_LABEL) == "true"
    return (
        set()
        if why_left_out(service)
        else {pair for pair in local_data(rule, service) if with_binds or pair[1].kind == "volume"}
    )


def to_back_up(rule: DataRule) -> List[str]:
    return sorted(service.name for service in rule.services + rule.jobs if taken_data(rule, service))


def omissions(rule: DataRule, service: Service) -> List[str]:
    """Returns which data of the service no backup takes, and why."""
    if why_left_out(service):
        return [why_left_out(service)] if local_data(rule, service) else []
    binds = sorted({place.source for _node, place in local_data(rule, service) - taken_data(rule, service)})
    found = (
        ["the bind mount %s needs the label %s=true" % (listing(binds), BINDS_LABEL)]
        if binds and not service.runs_everywhere
        else []
    )
    is_shared = is_the_same_everywhere(service) or (bool(service.healthy) and not local_data(rule, service))
    volumes = [
        one["Source"]
        for one in service.written_mounts()
        if one["Type"] != "bind" and not one["Source"].startswith(VENDOR_VOLUMES)
    ]
    return found + (["the volume %s is on shared storage" % listing(volumes)] if volumes and is_shared else [])


def grouped(data: Dict[str, Set[Tuple[str, LocalMount]]]) -> List[JsonObject]:
    """`data` is by service. A group has all that its services keep on one node."""
    groups: List[Tuple[str, Set[str], Set[LocalMount]]] = []
    for name, pairs in sorted(data.items()):
        for node in sorted({node for node, _place in pairs}):
            places = {place for where, place in pairs if where == node}
            joined = [one for one in groups if one[0] == node and one[2] & places]
            groups = [one for one in groups if one not in joined]
            groups.append((node, {name}.union(*(one[1] for one in joined)), places.union(*(one[2] for one in joined))))
    return [
        {
            "node_id": node,
            "services": sorted(names),
            "places": [{"kind": one.kind, "source": one.source} for one in sorted(places)],
        }
        for node, names, places in groups
    ]


class BackupChoice:
    """`module.params` are those of the module swarm_volume_backup."""

    def __init__(self, engine: Any, module: Any) -> None:
        self.engine, self.params = engine, module.params
        self.changes: List[str] = []

    def obstacles(self, rule: DataRule) -> Dict[str, JsonObject]:
        """A backup of a service that has left its data would pass for its newest."""
        found = {one.service.name: as_warnings(rule, [one], [])[0] for one in strays(rule)}
        found.update({one.service.name: as_warnings(rule, [], [one])[0] for one in losses(rule)})
        moving = moving_services(self.engine)
        found.update(
            {
                one.name: {
                    "code": "data_moving",
                    "message": "its data is being moved",
                    "hint": "repeat the backup after the move",
                }
                for one in rule.services + rule.jobs
                if one.id in moving
            }
        )
        return found

    def choose(self) -> JsonObject:
        """Returns the `groups` to save, each with its `host`, the `problems` by service, and what is `left_out` by
        service.
        """
        rule, named = Waits(self.engine, [], self.params["storage"]).read(), set(self.params["services"])
        services = rule.services + rule.jobs
        obstacles, groups, problems = self.obstacles(rule), [], {}
        for group in grouped({one.name: taken_data(rule, one) for one in services}):
            host = self.params["hosts"].get(group["node_id"])
            silent = {
                "code": "no_answer",
                "message": "%s does not answer" % rule.name_of(group["node_id"]),
                "hint": "repeat the backup when it is back",
            }
            problem = next(
                (obstacles[name] for name in group["services"] if name in obstacles), None if host else silent
            )
            if named and not named & set(group["services"]):
                continue
            if problem:
                problems.update(dict.fromkeys(group["services"], problem))
            else:
                groups.append(dict(group, host=host, hostname=rule.name_of(group["node_id"])))
        left_out = {one.name: omissions(rule, one) for one in services}
        for name in sorted({name for seen in rule.storage.values() for name in seen.get("anonymous") or {}}):
            left_out.setdefault(name, []).append("its anonymous volume needs a name")
        for name in named - set(problems) - {name for group in groups for name in group["services"]}:
            problems[name] = {
                "code": "no_volumes",
                "message": "; ".join(left_out.get(name) or ["no service of that name has a local volume"]),
                "hint": "clusterctl cluster backup --plan lists what a backup takes",
            }
        return {
            "groups": groups,
            "problems": problems,
            "left_out": {
                name: "; ".join(why) for name, why in left_out.items() if why and (not named or name in named)
            },
        }
