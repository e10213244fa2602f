"""Keeps a node's volumes and its only copies of images in use while their tasks are away, so that no prune deletes
them.

A prune first removes the stopped containers, so only a running one holds anything. It runs the node's own `sleep`,
because the image may have no such program, and the engine starts it again at a boot before it answers anybody.
"""

import contextlib
import json
import os
import re
import shutil

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_engine import HOLDER, PROBE_LABEL, EngineError
from ansible.module_utils.swarm.base.storage import ANONYMOUS, SERVICE_LABEL, JsonObject

MOST_IMAGES = 10
# A prune leaves an image that is in use only one of its tags. This label of a holder has those that tasks need.
TAGS_LABEL = "clusterctl.tags"


def sleep_from_the_node() -> JsonObject:
    """Returns the command and the mounts with which a container runs the node's `sleep`, or {}."""
    with open("/proc/self/maps", encoding="utf-8", errors="replace") as maps:
        files = {line.split()[-1] for line in maps}
    loader = next((one for one in sorted(files) if re.search(r"/ld-[^/]*\.so[.\d]*$", one)), "")
    sleep = os.path.realpath(shutil.which("sleep") or "/bin/sleep")
    folders = {"/.clusterctl/lib": os.path.dirname(loader), "/.clusterctl/bin": os.path.dirname(sleep)}
    command = [
        "/.clusterctl/lib/" + os.path.basename(loader),
        "--library-path",
        "/.clusterctl/lib",
        "/.clusterctl/bin/" + os.path.basename(sleep),
        "infinity",
    ]
    mounts = [
        {"Type": "bind", "Source": source, "Target": target, "ReadOnly": True} for target, source in folders.items()
    ]
    return {"command": command, "mounts": mounts} if loader else {}


def holders(engine: Any) -> List[JsonObject]:
    listed = engine.get("/containers/json", {"all": "true", "filters": json.dumps({"label": [PROBE_LABEL]})})
    return [one for one in listed if (one.get("Labels") or {}).get(PROBE_LABEL) == HOLDER]


def start_holder(engine: Any, image: str, tags: List[str], volumes: List[str], sleep: JsonObject) -> None:
    mounts = [
        {
            "Type": "volume",
            "Source": name,
            "Target": "/.clusterctl/volumes/" + name,
            "ReadOnly": True,
            "VolumeOptions": {"NoCopy": True},
        }
        for name in volumes
    ]
    body = {
        "Image": image,
        "Entrypoint": sleep["command"],
        "Cmd": [],
        "User": "65534:65534",
        "WorkingDir": "/",
        "Labels": {PROBE_LABEL: HOLDER, TAGS_LABEL: " ".join(tags)},
        "Healthcheck": {"Test": ["NONE"]},
        "StopSignal": "SIGKILL",
        "HostConfig": {
            "Mounts": sleep["mounts"] + mounts,
            "NetworkMode": "none",
            "CapDrop": ["ALL"],
            "Init": False,
            "RestartPolicy": {"Name": "always"},
            "LogConfig": {"Type": "none"},
        },
    }
    created = engine.post("/containers/create", body, {"name": "clusterctl-keeps-data-" + os.urandom(3).hex()})
    engine.post("/containers/%s/start" % created["Id"])


def tags_of(tasks: List[JsonObject], image: str) -> List[str]:
    """The engine lists the id in place of a tag that has gone to another image."""
    names = {one.get("Image", "") for one in tasks if one["ImageID"] == image and one["State"] == "running"}
    return sorted(name for name in names if name and "@" not in name and not name.startswith("sha256:"))


def restore_tags(engine: Any) -> None:
    """A tag that somebody has given to another image meanwhile stays there."""
    for holder in holders(engine):
        for name in holder["Labels"].get(TAGS_LABEL, "").split():
            try:
                engine.get("/images/%s/json" % name)
            except EngineError as error:
                if error.status != 404:
                    raise
                engine.post("/images/%s/tag" % holder["ImageID"], query={"repo": name})


def hold(engine: Any, storage: JsonObject) -> None:
    """`storage` is the node's answer, with its `needs`.

    If a holder does not start, the check at the return still counts.
    """
    tasks = [
        one for one in engine.get("/containers/json", {"all": "true"}) if SERVICE_LABEL in (one.get("Labels") or {})
    ]
    held = [one for one in holders(engine) if one["State"] == "running"]
    free = {name for name, seen in storage["volumes"].items() if seen.get("filled") and not ANONYMOUS.match(name)}
    free -= {mount.get("Name") for one in held for mount in one.get("Mounts") or []}
    rare = {name for name, needs in storage.get("needs", {}).items() if any(one.startswith("image ") for one in needs)}
    images: Dict[str, None] = {
        one["ImageID"]: None for one in tasks if one["State"] == "running" and one["Labels"][SERVICE_LABEL] in rare
    }
    used = {
        mount["Name"]: one["ImageID"] for one in tasks for mount in one.get("Mounts") or [] if mount.get("Name") in free
    }
    due = [one for one in images if one not in {holder["ImageID"] for holder in held}][:MOST_IMAGES]
    sleep = sleep_from_the_node() if due or used else {}
    for number, image in enumerate((due or list(used.values())[:1]) if sleep else []):
        with contextlib.suppress(EngineError):
            start_holder(engine, image, tags_of(tasks, image), [] if number else sorted(used), sleep)


def release_holders(engine: Any) -> bool:
    """Returns True if there were any. Only the anonymous volumes that their images have made go with them."""
    found = holders(engine)
    if found:
        restore_tags(engine)
    for holder in found:
        try:
            engine.delete("/containers/" + holder["Id"], {"force": "true", "v": "true"})
        except EngineError as error:
            if error.status not in (404, 409):
                raise
    return bool(found)
