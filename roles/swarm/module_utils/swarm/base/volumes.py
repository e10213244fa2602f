"""What both nodes of a move ask their engines about volumes and the containers that use them."""

import os
import shutil
import tempfile

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_engine import EngineError, is_probe, remove_container, segment
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.swarm.base.storage import SERVICE_LABEL, is_within

JsonObject = Dict[str, Any]

OLD_COPY_LABEL = "clusterctl.old-copy"
ENDED = ("created", "exited", "dead", "removing")


def title_of(place: JsonObject) -> str:
    return "%s %s" % ("volume" if place["kind"] == "volume" else "bind mount", place["source"])


def folder_on_host(place: JsonObject) -> str:
    """Returns the path of a bind mount, or of a volume that stands for a folder of the node, and otherwise ""."""
    path = place["source"] if place["kind"] == "bind" else place["options"].get("device", "")
    return str(path and os.path.normpath(path))


def size_of(places: List[JsonObject]) -> str:
    size, unit = sum(place["bytes"] for place in places) / 1024, "KiB"
    for larger in ("MiB", "GiB", "TiB"):
        size, unit = (size / 1024, larger) if size >= 1000 else (size, unit)
    return "%s%.*f %s" % (
        "more than " if any(place.get("partial") for place in places) else "",
        int(size < 10 and unit != "KiB"),
        size,
        unit,
    )


def find_volume(engine: Any, name: str) -> JsonObject:
    try:
        return dict(engine.get("/volumes/" + segment(name)))
    except EngineError as error:
        if error.status != 404:
            raise
        return {}


def create_volume(engine: Any, name: str, labels: JsonObject, options: JsonObject) -> str:
    """Returns its folder. A volume that exists stays as it is."""
    return str(
        engine.post("/volumes/create", {"Name": name, "Driver": "local", "Labels": labels, "DriverOpts": options})[
            "Mountpoint"
        ]
    )


def remove_volume(engine: Any, name: str) -> None:
    """The containers of ended tasks go with it. It stays if any other container uses it."""
    for container in users(engine, {"kind": "volume", "source": name}):
        if service_of(container) and container["State"] in ENDED:
            remove_container(engine, container["Id"])
    try:
        engine.delete("/volumes/" + segment(name))
    except EngineError as error:
        if error.status not in (404, 409) and not remove_behind_link(engine, name):
            raise


def remove_behind_link(engine: Any, name: str) -> bool:
    """If the engine's folder `volumes` is a link, the engine takes every volume for one outside its data folder.

    It refuses only after it has found the volume unused, and has unmounted it. So the files are deleted here, and the
    engine gets an empty folder next to the link in their place.
    """
    volume = find_volume(engine, name)
    folder = volume.get("Mountpoint", "")
    link = os.path.dirname(os.path.dirname(folder))
    if not os.path.islink(link) or volume.get("Driver") != "local" or os.path.islink(folder):
        return False
    if volume.get("Options"):
        os.rmdir(folder)
    else:
        shutil.rmtree(folder)
    empty = tempfile.mkdtemp(prefix="volumes.removed-", dir=os.path.dirname(link))
    os.symlink(empty, folder)
    try:
        engine.delete("/volumes/" + segment(name))
    except EngineError as error:
        os.unlink(folder)
        os.mkdir(folder)
        os.rmdir(empty)
        if error.status != 409:
            raise Problem(
                "Docker cannot remove the volume %s, because %s is a link; stop Docker, and make it a bind mount"
                % (name, link)
            ) from None
    return True


def service_of(container: JsonObject) -> str:
    return str((container.get("Labels") or {}).get(SERVICE_LABEL, ""))


def container_name(container: JsonObject) -> str:
    return str((container.get("Names") or [container["Id"]])[0].lstrip("/"))


def users(engine: Any, place: JsonObject) -> List[JsonObject]:
    """A container that mounts a folder above the place, as monitoring agents do, does not count.

    Nor does one of clusterctl's own.
    """
    names = [place["source"]] + [volume["name"] for volume in place.get("volumes", [])]
    paths = [path for path in (place["source"], place.get("path", "")) if os.path.isabs(path)]
    return [
        container
        for container in engine.get("/containers/json", {"all": "true"})
        if not is_probe(container)
        and any(
            mount.get("Name") in names or any(is_within(mount.get("Source") or "", path) for path in paths)
            for mount in container.get("Mounts") or []
        )
    ]


def running_users(engine: Any, place: JsonObject) -> List[str]:
    return [container_name(container) for container in users(engine, place) if container["State"] not in ENDED]


def user_mapping(engine: Any) -> List[str]:
    """With user namespaces, the owners of files mean the same only to an engine with the same mapping."""
    info = engine.info()
    return [
        os.path.basename(info["DockerRootDir"]) for option in info.get("SecurityOptions") or [] if "userns" in option
    ]
