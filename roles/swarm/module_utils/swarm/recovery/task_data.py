"""Takes what a node knows about the data of its tasks through a recovery or a restore of the swarm, which may end them.

Neither job can be refused for an anonymous volume, because only a working swarm can give that a name. So a container
that never starts keeps it in use, and it gets a name afterwards if its task has ended.
"""

import json
import os
import re
import time

from typing import Any, Collection, Dict, List

from ansible.module_utils.clusterctl_engine import PROBE_LABEL, remove_container
from ansible.module_utils.clusterctl_notes import sync_paths, write_note
from ansible.module_utils.clusterctl_tasks import WANTED
from ansible.module_utils.swarm.base import storage
from ansible.module_utils.swarm.base.storage import SERVICE_LABEL, JsonObject, anonymous_data, plain_folders
from ansible.module_utils.swarm.base.volumes import OLD_COPY_LABEL, create_volume, find_volume, remove_volume

KEEPER = "keeper"  # a value of PROBE_LABEL
KEPT_LABEL = "clusterctl.kept"  # It has the task, its service, and the volume at each path.
TASK_LABEL = "com.docker.swarm.task.id"


def keepers(engine: Any) -> Dict[str, JsonObject]:
    """Returns what each one keeps, by the id of its container."""
    wanted = json.dumps({"label": ["%s=%s" % (PROBE_LABEL, KEEPER)]})
    listed = engine.get("/containers/json", {"all": "true", "filters": wanted})
    return {one["Id"]: json.loads(one["Labels"][KEPT_LABEL]) for one in listed}


def keep(engine: Any) -> List[str]:
    """Also notes which services run here, because a restored swarm only knows where they ran at its backup."""
    tasks = engine.get("/containers/json", {"filters": json.dumps({"label": [SERVICE_LABEL]})})
    folders = plain_folders((engine.get("/volumes") or {}).get("Volumes") or [])
    kept, changes = {one["task"] for one in keepers(engine).values()}, []
    for container in (one for one in tasks if one["Labels"].get(TASK_LABEL) not in kept):
        service, written = container["Labels"][SERVICE_LABEL], anonymous_data(container, folders)
        volumes = {one["Destination"]: one["Name"] for one in container["Mounts"] if one["Destination"] in written}
        if not volumes or service.startswith("ucp-"):
            continue
        record = {"task": container["Labels"][TASK_LABEL], "service": service, "volumes": volumes}
        mounts = [
            {"Type": "volume", "Source": name, "Target": path, "VolumeOptions": {"NoCopy": True}}
            for path, name in volumes.items()
        ]
        body = {
            "Image": container["ImageID"],
            "Entrypoint": ["/never-started"],
            "Labels": {PROBE_LABEL: KEEPER, KEPT_LABEL: json.dumps(record)},
            "HostConfig": {"Mounts": mounts, "NetworkMode": "none"},
        }
        engine.post("/containers/create", body, {"name": "clusterctl-keeps-data-" + os.urandom(3).hex()})
        changes.append("kept the anonymous volumes of " + service)
    ran = {one["Labels"][SERVICE_LABEL] for one in tasks}
    write_note(storage.RAN_NOTE, {"v": 1, "at": int(time.time()), "services": sorted(ran)})
    return changes


def surviving(engine: Any, tasks: Collection[str]) -> List[str]:
    """Returns those of the tasks that the manager still wants."""
    wanted = {"filters": json.dumps({"id": sorted(tasks), "desired-state": list(WANTED)})}
    return [task["ID"] for task in engine.get("/tasks", wanted) or []] if tasks else []


def give_name(engine: Any, service: str, path: str, volume: str) -> str:
    """Returns the name of the volume that has the files now, or "" if an earlier attempt has moved them."""
    source = find_volume(engine, volume).get("Mountpoint", "")
    if not os.path.isdir(source) or not os.listdir(source):
        return ""
    stem = "%s%s_%s" % (service, re.sub(r"[^A-Za-z0-9]", "_", path), volume[:6])
    name = stem + time.strftime(".old-%Y%m%d-%H%M%S", time.gmtime())
    target = create_volume(engine, name, {OLD_COPY_LABEL: volume}, {})
    os.rename(source, target)
    os.mkdir(source)
    sync_paths(os.path.dirname(source), os.path.dirname(target))
    return name


def settle(engine: Any, wanted: Collection[str]) -> List[JsonObject]:
    """`wanted` comes from surviving. Returns a warning for each volume that has lost its task."""
    running = {one["Labels"].get(TASK_LABEL) for one in engine.get("/containers/json")}
    notices = []
    for container, kept in keepers(engine).items():
        ended = {} if kept["task"] in wanted and kept["task"] in running else kept["volumes"]
        for path, volume in sorted(ended.items()):
            name = give_name(engine, kept["service"], path, volume)
            message = "the task of %s has ended, and its next one starts without its anonymous volume at %s"
            hint = "its files are in the volume %s on this node; mount that one there, or remove it" % name
            notices += [{"code": "volume_kept", "message": message % (kept["service"], path), "hint": hint}] * bool(
                name
            )
        remove_container(engine, container)
        for volume in ended.values():
            remove_volume(engine, volume)
    return [dict(notice, service="swarm", once=True) for notice in notices]
