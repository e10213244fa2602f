"""Takes the anonymous volumes of containers that were started with --rm through work that may restart their engine."""

import contextlib

from typing import Any, List, Set

from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.swarm.base.storage import JsonObject, is_plain, plain_folders
from ansible.module_utils.swarm.base.volumes import container_name, users
from ansible.module_utils.swarm.data.kept_volumes import create_keeper, end_keeper, keepers, written_volumes

REMOVED = "the container %s was started with --rm and is gone; a new one starts without its anonymous volume at %s"


def keep_container_data(engine: Any) -> None:
    """The engine does not remove a volume that the container has asked for by its name, so that one stays as it is."""
    containers = [one for one in engine.get("/containers/json") if is_plain(one) and one.get("Mounts")]
    if not containers:
        return
    folders = plain_folders((engine.get("/volumes") or {}).get("Volumes") or [])
    kept = {name for one in keepers(engine, "container").values() for name in one["volumes"].values()}
    for container in containers:
        with contextlib.suppress(EngineError):  # It may have just ended.
            settings = engine.get("/containers/%s/json" % container["Id"])["HostConfig"]
            written = written_volumes(container, folders) if settings.get("AutoRemove") else {}
            volumes = {path: name for path, name in written.items() if name not in kept | asked_for(settings)}
            if volumes:
                create_keeper(
                    engine, container["ImageID"], {"container": container_name(container), "volumes": volumes}
                )
                kept.update(volumes.values())


def asked_for(settings: JsonObject) -> Set[str]:
    binds = {one.partition(":")[0] for one in settings.get("Binds") or []}
    return binds | {one.get("Source", "") for one in settings.get("Mounts") or []}


def is_orphan(engine: Any, volume: str) -> bool:
    return all(one["State"] in ("removing", "dead") for one in users(engine, {"kind": "volume", "source": volume}))


def settle_container_data(engine: Any) -> List[JsonObject]:
    """Returns a warning for each volume that has lost its container."""
    warnings = []
    for keeper, kept in keepers(engine, "container").items():
        orphans = {path: name for path, name in kept["volumes"].items() if is_orphan(engine, name)}
        warnings += end_keeper(engine, keeper, kept["container"], orphans, REMOVED)
    return warnings
