"""Takes the anonymous volumes of containers that were started with --rm through work that may restart their engine."""

from typing import Any, Dict, List

from ansible.module_utils.swarm.base.storage import JsonObject, anonymous_volumes, is_plain, plain_folders
from ansible.module_utils.swarm.base.volumes import container_name, find_volume, users
from ansible.module_utils.swarm.data.kept_volumes import create_keeper, end_keeper, keepers
from ansible.module_utils.swarm.returning.plain_containers import inspect

REMOVED = "the container %s was started with --rm and is gone; a new one starts without its anonymous volume at %s"


def removed_volumes(engine: Any, container: JsonObject) -> Dict[str, str]:
    """Returns the volumes that would go with the container. One that it has asked for by name stays."""
    settings = (inspect(engine, container["Id"]) or {}).get("HostConfig", {})  # It may have just ended.
    if not settings.get("AutoRemove"):
        return {}
    asked_for = {one.partition(":")[0] for one in settings.get("Binds") or []}
    asked_for |= {one.get("Source") for one in settings.get("Mounts") or []}
    names = {one["Name"] for one in container["Mounts"] if one.get("Name")} - asked_for
    return dict(anonymous_volumes(container, plain_folders([find_volume(engine, name) for name in names])))


def keep_container_data(engine: Any) -> None:
    kept = {name for one in keepers(engine, "container").values() for name in one["volumes"].values()}
    for container in (one for one in engine.get("/containers/json") if is_plain(one) and one.get("Mounts")):
        volumes = {path: name for path, name in removed_volumes(engine, container).items() if name not in kept}
        if volumes:
            create_keeper(engine, container, volumes, {"container": container_name(container)})
            kept.update(volumes.values())


def is_orphan(engine: Any, volume: str) -> bool:
    return all(one["State"] in ("removing", "dead") for one in users(engine, {"kind": "volume", "source": volume}))


def settle_container_data(engine: Any) -> List[JsonObject]:
    """Returns a warning for each volume that has lost its container."""
    warnings = []
    for keeper, kept in keepers(engine, "container").items():
        orphans = {path: name for path, name in kept["volumes"].items() if is_orphan(engine, name)}
        warnings += end_keeper(engine, keeper, kept, orphans, REMOVED)
    return warnings
