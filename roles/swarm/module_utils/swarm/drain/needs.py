"""Finds out whether other nodes have the images and the bound paths without which a task cannot start.

The scheduler looks at neither.
"""

import concurrent.futures
import contextlib
import os
import re

from typing import Any, Dict, List
from urllib.parse import quote

from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.swarm.base.storage import SERVICE_LABEL, JsonObject, file_systems, locate

IMAGE, PATH = "image ", "path "  # A need is one of these with a name.
ON_EVERY_NODE = re.compile(
    r"/(proc|sys|dev|(var/)?run/docker\.sock|etc/(localtime|hostname|hosts|os-release)|var/log)?/?$"
)
REGISTRY_SECONDS = 5


def is_from_hub(image: str) -> bool:
    host = image.partition("/")[0] if "/" in image else "docker.io"
    return host == "docker.io" or not re.search(r"[.:]|^localhost$", host)


def can_be_pulled(engine: Any, image: str, image_id: str) -> bool:
    """Swarm does not reveal a service's login, so a registry that asks for one counts as working.

    Docker Hub counts each question as a pull.
    """
    try:
        if "@" not in image and not engine.get("/images/%s/json" % image_id).get("RepoDigests"):
            return False
        if "@" not in image or not is_from_hub(image):
            engine.get("/distribution/%s/json" % quote(image, safe="/:@"), timeout=REGISTRY_SECONDS)
        return True
    except EngineError as error:  # Docker Hub also asks for a login if it does not know the image.
        return not is_from_hub(image) and (
            error.status in (401, 403) or bool(re.search("unauthorized|denied|basic auth", str(error)))
        )


def read_needs(engine: Any) -> Dict[str, List[str]]:
    """Returns, for each replicated service on this node, what another node may lack."""
    containers = {}
    for listed in engine.get("/containers/json"):
        labels = listed.get("Labels") or {}
        if (
            re.search(r"\.\d{1,9}\.\w+$", labels.get("com.docker.swarm.task.name", ""))
            and labels[SERVICE_LABEL] not in containers
        ):
            with contextlib.suppress(EngineError):  # It may have just ended.
                containers[labels[SERVICE_LABEL]] = engine.get("/containers/%s/json" % listed["Id"])
    images = {one["Config"]["Image"]: one["Image"] for one in containers.values()}
    with concurrent.futures.ThreadPoolExecutor(16) as pool:
        pulled = dict(zip(images, pool.map(lambda image: can_be_pulled(engine, image, images[image]), images)))
    found = {
        name: ([] if pulled[one["Config"]["Image"]] else [IMAGE + one["Config"]["Image"]]) + bound_paths(one)
        for name, one in containers.items()
    }
    return {name: needs for name, needs in found.items() if needs}


def bound_paths(container: JsonObject) -> List[str]:
    return [
        PATH + mount["Source"]
        for mount in container["HostConfig"].get("Mounts") or []
        if mount["Type"] == "bind"
        and not ON_EVERY_NODE.match(mount["Source"])
        and not (mount.get("BindOptions") or {}).get("CreateMountpoint")
    ]


def has_path(path: str) -> bool:
    """A network file system might hang, so it is not entered."""
    systems = file_systems()
    real, point = locate(path, systems)
    return (point in systems and (bool(systems[point].share) or systems[point].kind == "autofs")) or os.path.exists(
        real
    )


def has_image(engine: Any, image: str) -> bool:
    try:
        return bool(engine.get("/images/%s/json" % quote(image, safe="/:@")))
    except EngineError as error:
        return bool(error.status != 404)


def lacking(engine: Any, needs: List[str]) -> List[str]:
    return [
        need
        for need in needs
        if not (has_path(need[len(PATH) :]) if need.startswith(PATH) else has_image(engine, need[len(IMAGE) :]))
    ]
