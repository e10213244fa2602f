"""The map of volumes: where each guarded volume lies, and which members lack its guard (docs/dev/decisions/swarm.md).

It is a label of a config in the swarm, so it outlasts the controller, a deploy and the nodes. Nodes stand in it with
their member ids, and all times are Unix times.
"""

import base64
import json
import os
import time

from typing import Any, Callable, Dict, Iterable, List, NamedTuple, Optional, Set

from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.swarm.base.nodes import TRIES, is_conflict
from ansible.module_utils.swarm.base.placement import at, lasting_mounts
from ansible.module_utils.swarm.base.service import JsonObject

NAME, LABEL = "clusterctl-volumes", "clusterctl.volumes"
EXPLANATION = b"clusterctl notes in a label of this config on which node each volume has its data.\n"
ALL = "*"  # It stands for a long list of members.


# What has become of a deploy that has met a guard, or has started a task away from its data.
DELAYED, UNDONE, KEPT_OLD, STRAYED = "delayed", "undone", "kept_old", "strayed"

Homes = Dict[int, str]  # the node of each slot


class Facts(NamedTuple):
    """What tells a volume or a folder from a new one in its place."""

    born: int = 0  # when the volume was created, or 0 if that has not been seen
    filled: bool = False  # It has been seen with files that outlast a task.
    disk: str = ""  # the mount point of its file system, unless that is /


def facts_of(seen: JsonObject) -> Facts:
    """`seen` is what a node says about a volume or a path."""
    filled = seen["filled"] if "filled" in seen else not seen.get("empty", True) and not seen.get("gone")
    return Facts(seen.get("born", 0), filled, seen.get("mount_point", "").rstrip("/"))


def is_intact(before: Facts, seen: JsonObject) -> bool:
    """A volume keeps its age if the disk that was mounted in it is missing."""
    now = facts_of(seen)
    if not seen or "guard" in seen or seen.get("gone") or before.disk.startswith(now.disk + "/"):
        return False
    return before.born in (0, now.born) and (now.filled or not before.filled or bool(seen.get("emptied")))


class Home(NamedTuple):
    """A node that has the data of a volume, or of a service."""

    name: str  # its host name
    born: int = 0  # These three are the Facts of a volume.
    filled: bool = False
    disk: str = ""
    lost: int = 0  # when the data was found to be gone, emptied or new, although its owner could not have done that
    slots: List[int] = []  # Only a service has these, and the Facts of each mount that is no volume of the map.
    mounts: Dict[str, List[Any]] = {}

    @property
    def has_content(self) -> bool:
        """It is for a service, whose mounts may all be volumes of the map."""
        return not self.mounts or any(Facts(*facts).filled for facts in self.mounts.values())


class Volume(NamedTuple):
    homes: Dict[str, Home]  # It is empty from the moment at which the data is given up until a task runs again.
    users: List[str] = []  # the services that are known to use this data
    missing: List[str] = []  # the members that have yet to get a guard, or [ALL]
    blocked: List[str] = []  # the members on which something else has the volume's name
    former: List[str] = []  # the members whose copy the owner has given up; it is renamed at the first chance
    left: Dict[str, Home] = {}  # the homes that a service has left with data on them; `lost` says when

    def lacks_guard(self, node_id: str) -> bool:
        return node_id not in self.homes and (node_id in self.missing + self.blocked or self.missing == [ALL])


class Absence(NamedTuple):
    """A node with data is out of service or down. What happens to its volumes meanwhile is not their owner's wish."""

    since: int
    until: int = 0  # For so long it counts as absent even if it seems to be in service.


class VolumeMap(NamedTuple):
    volumes: Dict[str, Volume] = {}
    nodes: Dict[str, int] = {}  # each member, with the last change of its volumes that has been seen, in ms
    absent: Dict[str, Absence] = {}
    services: Dict[str, Volume] = {}  # those that have local data which no guard covers, by name
    lasting: bool = False  # The guards also stand between jobs.
    exists: bool = False
    last_absent: Dict[str, int] = {}  # for a node that has come back by itself, when its absence began
    unchecked: List[str] = []  # the homes that were down, and have not been seen since
    up_since: Dict[str, int] = {}  # when the engine of each home had last started
    deploys: Dict[str, List[Any]] = {}  # by service, the time and the fate of a deploy that lacked the pin
    restored: bool = False  # The map comes from a backup, and data may have moved since.

    def all_homes(self) -> Set[str]:
        return {node for one in (*self.volumes.values(), *self.services.values()) for node in one.homes}

    def sound_homes_of(self, service: str) -> Set[str]:
        found = (
            [self.services[service]]
            if service in self.services
            else [one for one in self.volumes.values() if service in one.users]
        )
        return {node for one in found for node, home in one.homes.items() if not home.lost}


def bound_paths(listed: List[JsonObject], volumes: VolumeMap) -> List[str]:
    """Returns the paths that a node has to describe even if none of its containers uses them."""
    mounts = [
        mount
        for one in listed
        if "Global" not in one["Spec"]["Mode"]
        for mount in lasting_mounts(at(one, "Spec.TaskTemplate"))
    ]
    paths = {os.path.normpath(one["Source"]) for one in mounts if one["Type"] == "bind" and not one.get("ReadOnly")}
    paths |= {source for one in volumes.services.values() for home in one.homes.values() for source in home.mounts}
    return sorted(path for path in paths if path.startswith("/") and "{{" not in path)


def encoded(value: Any) -> Any:
    """Leaves out the fields that have their defaults."""
    if hasattr(value, "_asdict"):
        return {key: encoded(one) for key, one in value._asdict().items() if one or key in ("homes", "name", "since")}
    return {key: encoded(one) for key, one in value.items()} if isinstance(value, dict) else value


def decoded(text: str) -> VolumeMap:
    """A map that cannot be read counts as empty, and the next survey of the nodes replaces it."""

    def known(kind: Any, fields: JsonObject) -> Any:
        return kind(**{key: one for key, one in fields.items() if key in kind._fields})

    def volume(fields: JsonObject) -> Any:
        homes = {
            key: {node: known(Home, one) for node, one in fields.get(key, {}).items()} for key in ("homes", "left")
        }
        return known(Volume, dict(fields, **homes))

    try:
        whole = json.loads(text)
        volumes = {
            key: {name: volume(one) for name, one in whole.get(key, {}).items()} for key in ("volumes", "services")
        }
        absent = {node: known(Absence, one) for node, one in whole.get("absent", {}).items()}
        found: VolumeMap = known(VolumeMap, dict(whole, absent=absent, exists=True, **volumes))
        return found
    except (AttributeError, KeyError, TypeError, ValueError):
        return VolumeMap(exists=True)


def find_config(engine: Any) -> Optional[JsonObject]:
    try:
        configs = engine.get("/configs", {"filters": json.dumps({"label": [LABEL]})})
    except EngineError as error:
        if error.status != 404:  # Engines before 17.06 have no configs.
            raise
        return None
    return next((one for one in configs or [] if one["Spec"]["Name"] == NAME), None)


def read_map(engine: Any) -> VolumeMap:
    config = find_config(engine)
    return decoded(config["Spec"]["Labels"][LABEL]) if config else VolumeMap()


def change_map(engine: Any, change: Callable[[VolumeMap], VolumeMap]) -> bool:
    """Stores what `change` makes of the map, and removes it if `exists` is False. Returns True if that is a change."""
    for _try in range(TRIES):
        config = find_config(engine)
        old = decoded(config["Spec"]["Labels"][LABEL]) if config else VolumeMap()
        new = change(old)
        if new == old or not (new.exists or config):
            return False
        labels = {LABEL: json.dumps(dict(encoded(new._replace(exists=False)), v=1), separators=(",", ":"))}
        try:
            if not config:
                engine.post(
                    "/configs/create", {"Name": NAME, "Labels": labels, "Data": base64.b64encode(EXPLANATION).decode()}
                )
            elif new.exists:
                engine.post(
                    "/configs/%s/update" % config["ID"],
                    dict(config["Spec"], Labels=labels),
                    {"version": config["Version"]["Index"]},
                )
            else:
                engine.delete("/configs/" + config["ID"])
            return True
        except EngineError as error:
            if not is_conflict(error) and error.status not in (404, 409):
                raise
    raise Problem("the config %s keeps changing or is not clusterctl's; remove it with docker config rm" % NAME)


def remove_map(engine: Any) -> bool:
    return change_map(engine, lambda _old: VolumeMap())


def change_volumes(engine: Any, names: Iterable[str], change: Callable[[Volume], Volume]) -> None:
    """Leaves out the names that the map lacks."""
    chosen = set(names)
    change_map(
        engine,
        lambda old: old._replace(
            volumes={name: change(one) if name in chosen else one for name, one in old.volumes.items()}
        ),
    )


def with_homes(volume: Volume, homes: Dict[str, Home], give_up: bool) -> Volume:
    """The former homes count as unguarded until a survey has seen their guards."""
    left = set(volume.homes) - set(homes)
    return volume._replace(
        homes=homes,
        missing=sorted((set(volume.missing) | left) - set(homes)),
        blocked=sorted(set(volume.blocked) - set(homes)),
        former=sorted((set(volume.former) | (left if give_up else set())) - set(homes)),
    )


def move_home(engine: Any, volume_names: Iterable[str], source_id: str, target_id: str, target_name: str) -> None:
    """Notes that a move has made the target's copy the true one. It can be repeated."""

    def moved(volume: Volume) -> Volume:
        others = {node: home for node, home in volume.homes.items() if node != source_id}
        return with_homes(volume, {target_id: Home(target_name), **others}, False)

    change_volumes(engine, volume_names, moved)


def begin_absence(engine: Any, node_ids: Iterable[str], storage: Dict[str, JsonObject], seconds: int = 0) -> None:
    """Notes what the volumes of these nodes are like before the work. `storage` is what the nodes have just said."""

    def as_seen(name: str, node: str, home: Home) -> Home:
        seen = (storage.get(node, {}).get("volumes") or {}).get(name) or {}
        return home._replace(**facts_of(seen)._asdict()) if seen.get("born") else home

    def change(old: VolumeMap) -> VolumeMap:
        now, due = int(time.time()), set(node_ids) & old.all_homes()
        volumes = {
            name: one._replace(
                homes={
                    node: (
                        as_seen(name, node, home) if node in due and node not in old.absent and not home.lost else home
                    )
                    for node, home in one.homes.items()
                }
            )
            for name, one in old.volumes.items()
        }
        absent = {node: old.absent.get(node, Absence(now)) for node in due}
        absent = {node: one._replace(until=now + seconds) if seconds else one for node, one in absent.items()}
        return old._replace(volumes=volumes, absent={**old.absent, **absent})

    change_map(engine, change)


def note_deploys(engine: Any, fates: Dict[str, str]) -> None:
    """An empty fate ends the note about that service."""

    def change(old: VolumeMap) -> VolumeMap:
        deploys = {**old.deploys, **{name: [int(time.time()) + 1, fate] for name, fate in fates.items()}}
        return old._replace(deploys={name: one for name, one in deploys.items() if one[1]})

    if fates:
        change_map(engine, change)


def end_absence(engine: Any, node_ids: Iterable[str]) -> None:
    back = set(node_ids)
    change_map(
        engine, lambda old: old._replace(absent={key: one for key, one in old.absent.items() if key not in back})
    )
