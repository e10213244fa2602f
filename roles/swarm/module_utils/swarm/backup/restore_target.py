"""The steps of a restore of volumes on the node that gets them.

The data arrives under a new name, and whatever has the old one is renamed.
"""

import concurrent.futures
import contextlib
import os
import re
import time

from typing import Any, List

from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.clusterctl_notes import sync_paths
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.swarm.backup.source import PATIENCE
from ansible.module_utils.swarm.backup.space import begin_copies, folder_of, scratch_beside
from ansible.module_utils.swarm.base.storage import file_systems
from ansible.module_utils.swarm.base.volumes import (
    ENDED,
    OLD_COPY_LABEL,
    JsonObject,
    container_name,
    create_volume,
    find_volume,
    remove_volume,
    service_of,
    title_of,
    user_mapping,
    users,
)
from ansible.module_utils.swarm.copying.control_folder import lacking_packages
from ansible.module_utils.swarm.copying.tree import has_content
from ansible.module_utils.swarm.data.node_guards import is_guard, lift_guard

RESTORED_LABEL = "clusterctl.restored"
ARRIVED = (  # A volume exists a moment before it has its data, so a file with this ending stands beside complete data.
    ".arrived"
)


def host_path(place: JsonObject) -> str:
    """Returns the path of a bind mount, or of a volume that stands for a folder of the node, and otherwise ""."""
    path = place["source"] if place["kind"] == "bind" else place["options"].get("device", "")
    return path and os.path.realpath(path)


def move_folder(source: str, target: str) -> None:
    """The kernel refuses this if the target has content."""
    os.rename(source, target)
    sync_paths(os.path.dirname(source), os.path.dirname(target), os.path.dirname(os.path.dirname(target)))


class RestoreTarget:
    """`module.params` are those of the module swarm_volume_backup."""

    def __init__(self, engine: Any, module: Any) -> None:
        self.engine, self.module, self.params, self.backup = engine, module, module.params, module.params["backup"]
        self.root = os.path.realpath(engine.info()["DockerRootDir"])
        self.changes: List[str] = []

    def volume_path(self, name: str) -> str:
        return os.path.realpath(self.root + "/volumes") + "/%s/_data" % name

    def new_name(self, place: JsonObject) -> str:
        """Returns the volume, or the path on the node, that has the data until the service gets it."""
        ending = ".restored-" + self.backup["ending"]
        if host_path(place) and not self.backup["drill"]:
            return host_path(place) + ending
        return re.sub(r"[^\w.-]+", "-", place["source"], flags=re.ASCII).lstrip("-._") + ending

    def new_path(self, place: JsonObject) -> str:
        name = self.new_name(place)
        return name if os.path.isabs(name) else self.volume_path(name)

    def has_arrived(self, place: JsonObject) -> bool:
        path = self.new_path(place)
        return os.path.lexists(path) and (os.path.isabs(self.new_name(place)) or os.path.exists(path + ARRIVED))

    def require_replaceable(self, place: JsonObject) -> None:
        volume, path = find_volume(self.engine, place["source"]) if place["kind"] == "volume" else {}, host_path(place)
        if user_mapping(self.engine) != self.backup["user_mapping"]:
            raise Problem("the engine maps users differently (userns-remap)")
        if (
            volume
            and not is_guard(volume)
            and (
                volume["Driver"] != "local"
                or (volume.get("Options") or {}).get("device") != place["options"].get("device")
            )
        ):
            raise Problem("the %s has another driver or device than the one in the backup" % title_of(place))
        home = path or self.volume_path(place["source"])
        if home in file_systems() or os.path.realpath(home) != home:
            raise Problem("%s is a mount point or a link, which cannot be renamed" % home)
        containers = users(self.engine, dict(place, path=path))
        for one in (
            one for one in containers if service_of(one) not in self.params["services"] and one["State"] not in ENDED
        ):
            raise Problem("the container %s uses the %s too" % (container_name(one), title_of(place)))
        if (
            (path or containers)
            and has_content(home)
            and not any(service_of(one) in self.params["services"] for one in containers)
        ):
            raise Problem(
                "%s has content that may belong to %s"
                % (home, "the container " + container_name(containers[0]) if containers else "something else")
            )

    def examine(self) -> JsonObject:
        try:
            for place in [] if self.backup["drill"] else self.backup["volumes"]:
                self.require_replaceable(place)
        except Problem as problem:
            raise Problem(
                "on %s, %s; change that, or restore to another node or with --drill" % (self.params["host"], problem),
                "cannot_restore",
            ) from None
        return {"lacks": lacking_packages(self.module, ("tar",))}

    def begin_restore(self) -> JsonObject:
        """Leaves out what an interrupted run of the same job has brought."""
        places = [
            dict(
                place,
                scratch=scratch_beside(
                    (
                        os.path.dirname(self.new_path(place))
                        if os.path.isabs(self.new_name(place))
                        else os.path.realpath(self.root + "/volumes")
                    ),
                    self.root,
                ),
            )
            for place in self.backup["volumes"]
            if not self.has_arrived(place)
        ]
        return dict(begin_copies(places, self.params["program"], PATIENCE), places=places)

    def publish(self) -> JsonObject:
        """Gives the complete copies their new names, and returns all those."""
        for place in folder_of(self.params["work"]).read("order").get("places", []):
            name = self.new_name(place)
            if os.path.isabs(name):
                os.makedirs(os.path.dirname(name), exist_ok=True)
                move_folder(place["copy"], name)
            else:
                top = os.path.dirname(place["copy"]) if place["is_file"] else place["copy"]
                move_folder(top, create_volume(self.engine, name, {RESTORED_LABEL: self.backup["id"]}, {}))
                os.close(os.open(self.new_path(place) + ARRIVED, os.O_CREAT))
            self.changes.append("restored the %s as %s" % (title_of(place), name))
        self.require_arrived()
        return {"names": [self.new_name(place) for place in self.backup["volumes"]]}

    def require_arrived(self) -> None:
        for place in (one for one in self.backup["volumes"] if not self.has_arrived(one)):
            raise Problem("the restored copy %s is gone; repeat the restore" % self.new_name(place), "data_missing")

    def put_in_place(self, place: JsonObject, ending: str) -> str:
        """Returns the new name of the former copy, or "". A container keeps the folder that it has mounted, whatever
        its name.
        """
        name, path, aside = place["source"], host_path(place), ""
        if place["kind"] == "volume":
            if not lift_guard(self.engine, name):
                raise Problem("the guard %s cannot be removed; remove the containers that refer to it" % name)
            create_volume(self.engine, name, place["labels"], place["options"])
        home = path or self.volume_path(name)
        if os.path.lexists(home) and (
            has_content(home) or any(one["State"] not in ENDED for one in users(self.engine, dict(place, path=path)))
        ):
            aside = (path or name) + ending
            os.rename(home, aside if path else create_volume(self.engine, aside, {OLD_COPY_LABEL: name}, {}))
        move_folder(self.new_path(place), home)
        return aside

    def stop(self, container: JsonObject) -> None:
        with contextlib.suppress(EngineError):  # It may have just ended.
            self.engine.post("/containers/%s/stop" % container["Id"], timeout=self.params["wait"])

    def install(self) -> JsonObject:
        """Gives the restored copies their real names, and stops the tasks that still run on the former ones.

        Returns their ids in `stopped`.
        """
        self.examine()
        self.require_arrived()
        places, ending = self.backup["volumes"], time.strftime(".old-%Y%m%d-%H%M%S", time.gmtime())
        former = [self.put_in_place(place, ending) for place in places]
        self.changes += ["put the restored %s in place" % title_of(place) for place in places]
        running = {
            one["Id"]: one
            for place in places
            for one in users(self.engine, dict(place, path=host_path(place)))
            if one["State"] not in ENDED
        }
        with concurrent.futures.ThreadPoolExecutor(max(len(running), 1)) as threads:
            list(threads.map(self.stop, running.values()))
        for place in (one for one in places if not host_path(one)):
            os.unlink(self.new_path(place) + ARRIVED)
            os.mkdir(self.new_path(place))  # The engine does not remove a volume without it.
            remove_volume(self.engine, self.new_name(place))
        return {
            "stopped": [one["Labels"].get("com.docker.swarm.task.id", "") for one in running.values()],
            "notices": [
                {
                    "code": "old_copy",
                    "hint": "keep it until you are sure that it has nothing that you need",
                    "message": "the former copy of the %s stays on %s as %s"
                    % (title_of(place), self.params["host"], aside),
                }
                for place, aside in zip(places, former)
                if aside
            ],
        }
