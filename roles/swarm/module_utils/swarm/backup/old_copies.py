"""Lists and removes, on a node, the copies of data that moves, restores and drills have left."""

import glob
import os
import re
import shutil
import time

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_engine import segment
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.swarm.backup.units import OURS
from ansible.module_utils.swarm.base.storage import file_systems, is_within, locate
from ansible.module_utils.swarm.base.volumes import JsonObject, container_name, users
from ansible.module_utils.swarm.copying.tree import usage

NAME = re.compile(r".+\.(old-\d{8}-[0-9a-f]{6}|(restored|replaced|clusterctl-(old|restored|replaced))-[0-9a-z]{8})")
COUNTING_SECONDS = 20


class OldCopies:
    """`module.params` are those of the module swarm_volume_backup."""

    def __init__(self, engine: Any, module: Any) -> None:
        self.engine, self.params = engine, module.params
        self.changes: List[str] = []

    def found(self) -> Dict[str, str]:
        """Returns the path of each by its name. The copy of a folder of the node lies beside it, and that of a mounted
        disk within it.
        """
        volumes, systems = (self.engine.get("/volumes") or {}).get("Volumes") or [], file_systems()
        folders = self.params["folders"] + [(one.get("Options") or {}).get("device", "") for one in volumes]
        folders += [one["Mountpoint"] for one in volumes if one["Driver"] == "local" and not one["Options"]]
        located = (locate(one, systems) for one in folders if os.path.isabs(one))
        paths = {
            path: path
            for folder, point in located
            if point not in systems or not (systems[point].share or systems[point].kind == "autofs")
            for path in glob.glob(glob.escape(folder) + ".*") + glob.glob(glob.escape(folder) + "/" + OURS + "*")
            if not os.path.islink(path)
        }
        plain = {one["Name"]: one["Mountpoint"] for one in volumes if one["Driver"] == "local" and not one["Options"]}
        return {name: path for name, path in {**paths, **plain}.items() if NAME.fullmatch(name)}

    def users_of(self, name: str, path: str) -> List[str]:
        return sorted(container_name(one) for one in users(self.engine, {"source": name, "path": path}))

    def list_copies(self) -> JsonObject:
        until = time.monotonic() + COUNTING_SECONDS
        copies = []
        for name, path in sorted(self.found().items()):
            size = usage(path, until)
            copies.append(
                {
                    "name": name,
                    "bytes": size["bytes"],
                    "partial": bool(size.get("partial")),
                    "used_by": self.users_of(name, path),
                }
            )
        return {"copies": copies}

    def remove_copy(self) -> JsonObject:
        name, host = self.params["copy"], self.params["host"]
        path = self.found().get(name)
        if not path:
            raise Problem("%s has no old copy %s" % (host, name), "no_such_backup")
        for user in self.users_of(name, path):
            raise Problem("the container %s on %s uses %s; remove it first" % (user, host, name), "in_use")
        for point in (one for one in file_systems() if is_within(one, path)):
            raise Problem("a file system is mounted at %s on %s; unmount it first" % (point, host), "in_use")
        if not os.path.isabs(name):
            self.engine.call("DELETE", "/volumes/" + segment(name), timeout=self.params["wait"])
        elif os.path.isdir(path):
            shutil.rmtree(path)
        else:
            os.unlink(path)
        self.changes.append("removed " + name)
        return {}
