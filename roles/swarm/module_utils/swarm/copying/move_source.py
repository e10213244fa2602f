"""The steps of a move on the node that has the data."""

import glob
import os
import re
import time

from typing import Any, List

from ansible.module_utils import clusterctl_dockerd as dockerd
from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.clusterctl_kept_volumes import note_volumes, noted_volumes, volumes_with_content
from ansible.module_utils.clusterctl_key_files import key_files, read, this_connection
from ansible.module_utils.clusterctl_notes import sync_paths
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.swarm.base.nodes import comes_true
from ansible.module_utils.swarm.base.placement import at, listing
from ansible.module_utils.swarm.base.service import MOVED_PATH
from ansible.module_utils.swarm.base.storage import ANONYMOUS, MOVED_LABEL, file_systems, is_within, read_storage
from ansible.module_utils.swarm.base.volumes import (
    ENDED,
    OLD_COPY_LABEL,
    JsonObject,
    container_name,
    create_volume,
    find_volume,
    remove_volume,
    running_users,
    service_of,
    size_of,
    title_of,
    user_mapping,
    users,
)
from ansible.module_utils.swarm.copying.control_folder import CopyFolder, has_aes
from ansible.module_utils.swarm.copying.move_services import REPORT_PAUSE
from ansible.module_utils.swarm.copying.seeds import end_copies_ahead
from ansible.module_utils.swarm.copying.sender import distrust, trust
from ansible.module_utils.swarm.copying.tree import has_content, usage
from ansible.module_utils.swarm.data.holders import hold, release_holders
from ansible.module_utils.swarm.data.move_record import DONE
from ansible.module_utils.swarm.data.node_guards import is_guard, make_durable, place_guard

KEY_PATIENCE = 120  # seconds for which the key stays valid while nobody is logged in with it
PREVIEW_SECONDS = 5  # A plan counts files for so long.


def outermost(places: List[JsonObject]) -> List[JsonObject]:
    """A folder within another one is copied with that."""
    found: List[JsonObject] = []
    for place in sorted(places, key=lambda one: (len(one["path"]), one["path"], one["kind"] == "bind")):
        outer = next((one for one in found if is_within(place["path"], one["path"])), None)
        if outer:
            outer["volumes"] += place["volumes"]
        else:
            found.append(place)
    return found


class Source:
    """`module.params` are those of the module swarm_move."""

    def __init__(self, engine: Any, module: Any) -> None:
        self.engine, self.module, self.params, self.move = engine, module, module.params, module.params["move"]
        self.user = os.environ.get("SUDO_USER", "root")
        self.changes: List[str] = []

    def survey(self) -> JsonObject:
        found = {
            "volumes": {name: "" for name in sorted(volumes_with_content()) if not ANONYMOUS.match(name)},
            "in_swarm": bool(dockerd.contents(dockerd.configured_root())["swarm"]),
        }
        try:
            return dict(found, node_id=at(self.engine.info(), "Swarm.NodeID"), storage=read_storage(self.engine))
        except EngineError:
            return found

    def keep(self) -> JsonObject:
        """Notes what even a wipe leaves. The old copies that an earlier step has noted stay in the note."""
        earlier = {name for name in noted_volumes() if self.params["add"] or ".old-" in name}
        note_volumes(volumes_with_content() & (set(self.params["volumes"]) | earlier))
        return {}

    def locate(self, place: JsonObject) -> JsonObject:
        """A volume that stands for a folder of the node is copied as that folder."""
        volume = find_volume(self.engine, place["source"]) if place["kind"] == "volume" else {}
        if place["kind"] == "bind":
            return dict(place, path=os.path.realpath(place["source"]), volumes=[])
        if is_guard(volume):
            raise Problem(
                "it has only a guard in place of the %s; name the node that has the data with --from" % title_of(place)
            )
        options = volume.get("Options") or {}
        made = [{"name": place["source"], "labels": volume.get("Labels") or {}, "options": options}]
        if {"bind", "rbind"} & set(options.get("o", "").split(",")):
            return {
                "kind": "bind",
                "source": os.path.normpath(options["device"]),
                "path": os.path.realpath(options["device"]),
                "volumes": made,
            }
        if options or volume.get("Driver", "local") != "local":
            raise Problem("the %s has a driver, a device or a quota of its own; copy it by hand" % title_of(place))
        if volume and any(map(os.path.islink, (volume["Mountpoint"], os.path.dirname(volume["Mountpoint"])))):
            raise Problem("the %s is a link to another folder; copy it by hand" % title_of(place))
        return dict(place, path=os.path.realpath(volume["Mountpoint"]) if volume else "", volumes=made)

    def measure(self) -> JsonObject:
        until = time.monotonic() + PREVIEW_SECONDS if self.move.get("ahead") else float("inf")
        return {"move": self.measured(self.move, until)}

    def preview_source(self) -> JsonObject:
        """Returns for each of the `moves` its title, and either the measured `move` or a `refusal`."""
        found, until = [], time.monotonic() + PREVIEW_SECONDS
        for move in self.params["moves"]:
            try:
                measured = self.measured(move, until)
                sizes = ["%s (%s)" % (title_of(place), size_of([place])) for place in measured["places"]]
                found.append({"title": move["title"], "move": measured, "data": listing(sizes)})
            except Problem as problem:
                found.append({"title": move["title"], "refusal": str(problem)})
        return {"measured": found}

    def measured(self, move: JsonObject, until: float) -> JsonObject:
        places = list(map(self.locate, move["places"]))
        for place in (one for one in places if not os.path.exists(one["path"])):
            raise Problem(
                "the %s cannot be found there; bring it back, or create it if it may be empty" % title_of(place)
            )
        places = outermost(places)
        names = [service["name"] for service in move["services"]]
        for place in places:
            for container in users(self.engine, place):
                if not service_of(container) or (
                    service_of(container) not in names and container["State"] not in ENDED
                ):
                    raise Problem(
                        "the container %s uses the %s too; remove it first"
                        % (container_name(container), title_of(place))
                    )
            inner = sorted(
                point for point in file_systems() if point != place["path"] and is_within(point, place["path"])
            )
            if inner:
                raise Problem("the %s has another file system at %s; copy it by hand" % (title_of(place), inner[0]))
            place.update(usage(place["path"], until), inode=os.stat(place["path"]).st_ino)
        return dict(move, places=places, user_mapping=user_mapping(self.engine))

    def host_keys(self) -> List[str]:
        sshd = self.module.get_bin_path("sshd")
        named = re.findall(r"(?mi)^hostkey (.*)$", self.module.run_command([sshd, "-T"])[1]) if sshd else []
        paths = [path + ".pub" for path in named if os.path.exists(path + ".pub")] or glob.glob(
            "/etc/ssh/ssh_host_*_key.pub"
        )
        return [" ".join(read(path).split()[:2]) for path in paths]

    def offer(self) -> JsonObject:
        """Lets the target's key in, and returns how it can log in."""
        files = key_files(self.module, self.user)
        if not files:
            raise Problem(
                "the user %s has no file of authorized keys, which the other node needs to log in; create an empty one"
                % self.user
            )
        folder = CopyFolder.of(self.move["id"], "source")
        folder.create(self.params["program"], KEY_PATIENCE)
        folder.write("order", {"places": self.move["places"], "key_file": files[0], "socket": self.engine.path})
        folder.start("guard")
        trust(folder, files[0], self.params["public"], self.user != "root")
        self.changes.append("let %s read the data" % self.move["target"]["name"])
        _client, _port, address, port = this_connection()
        addresses = [at(self.engine.info(), "Swarm.NodeAddr"), address]
        return {
            "login": {
                "user": self.user,
                "port": int(port),
                "host_keys": self.host_keys(),
                "has_aes": has_aes(),
                "addresses": [
                    one for one in dict.fromkeys(addresses) if one and one != "::1" and not one.startswith("127.")
                ],
            }
        }

    def await_end(self) -> JsonObject:
        """Returns the `tasks` once none of them has a running container."""

        def have_ended() -> bool:
            return not any(
                (one.get("Labels") or {}).get("com.docker.swarm.task.id") in self.params["tasks"]
                for one in self.engine.get("/containers/json")
            )

        if comes_true(have_ended, REPORT_PAUSE, 0.1):
            return {"tasks": self.params["tasks"]}
        if self.params["waited"] > self.params["wait"]:
            raise Problem("its tasks have not stopped")
        return {"line": "stopping on " + self.move["source"]["name"]}

    def close_source(self) -> JsonObject:
        folder = CopyFolder.of(self.move["id"], "source")
        folder.close()
        for ended in [folder] + end_copies_ahead(self.move, "source"):
            for path in key_files(self.module, self.user):
                distrust(ended, path)
        if self.move["phase"] != DONE:
            return {"notices": []}
        return {"notices": [notice for place in self.move["places"] for notice in self.set_aside(place)]}

    def set_aside(self, place: JsonObject) -> List[JsonObject]:
        """Gives the old copy a name on which no task starts.

        On a node that is out of service, the other volumes are held again afterwards.
        """
        was_held = place["kind"] == "volume" and release_holders(self.engine)
        try:
            return self.rename_old_copy(place)
        finally:
            if was_held and not self.move["removes"]:
                hold(self.engine, read_storage(self.engine))

    def rename_old_copy(self, place: JsonObject) -> List[JsonObject]:
        """It can be repeated from any point."""
        if running_users(self.engine, place):
            raise Problem(
                "the container %s runs on the old copy of the %s; stop it"
                % (running_users(self.engine, place)[0], title_of(place))
            )
        path, node, ending = place["path"], self.move["source"]["name"], ".old-" + self.move["id"]
        is_there = os.path.exists(path) and os.stat(path).st_ino == place["inode"]
        if path in file_systems():
            return [
                {
                    "code": "data_split",
                    "message": "%s on %s is a mount point, and still has the old copy" % (path, node),
                    "hint": "unmount it and remove the folder, or swarm may start the service on it",
                }
            ]
        old = (
            path + ending
            if place["kind"] == "bind"
            else create_volume(self.engine, place["source"] + ending, {OLD_COPY_LABEL: place["source"]}, {})
        )
        if is_there and not has_content(old):
            os.rename(path, old)
            sync_paths(os.path.dirname(path), os.path.dirname(old))
            self.changes.append("renamed the old copy of the " + title_of(place))
        if self.move.get("seeded"):
            if place["kind"] == "volume":
                self.free_name(place)
            return []
        if place["kind"] == "bind":
            return [
                {
                    "code": "old_copy",
                    "message": "the old copy stays on %s as %s" % (node, old),
                    "hint": "delete it when you no longer need it",
                }
            ]
        self.free_name(place)
        is_proven = self.move.get("healthy") or place["source"] in self.move.get("proven", [])
        if self.move["removes"] and (
            not is_proven or any(notice["code"] == "data_split" for notice in self.move["notices"])
        ):
            note_volumes(noted_volumes() | {place["source"] + ending})
        return (
            []
            if self.move["removes"]
            else [
                {
                    "code": "old_copy",
                    "message": "the old copy of the %s stays on %s" % (title_of(place), node),
                    "hint": "to free its space, run clusterctl cluster backups rm %s:%s%s"
                    % (node, place["source"], ending),
                }
            ]
        )

    def free_name(self, place: JsonObject) -> None:
        """A guard takes the name.

        It lasts if a stack file or a label still selects this node, so that a task fails here rather than start empty.
        """
        name, target = place["source"], self.move["target"]["name"]
        if has_content(place["path"]):
            return
        if find_volume(self.engine, name):
            os.makedirs(place["path"], exist_ok=True)
            remove_volume(self.engine, name)
        if self.move.get("labels_stay") or (
            any(service["pins"] for service in self.move["services"]) and not self.move["removes"]
        ):
            make_durable(
                os.path.dirname(
                    create_volume(
                        self.engine,
                        name,
                        {MOVED_LABEL: target},
                        {"type": "none", "o": "bind", "device": MOVED_PATH + target},
                    )
                )
            )
        elif name in self.move.get("guarded", []):
            place_guard(self.engine, name, target)
