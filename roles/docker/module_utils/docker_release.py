"""Gives an emptied engine back: its settings and units return to what the operator had, and the data that clusterctl's
engine made is removed.
"""

import os

from typing import Any, Dict, List, Set

from ansible.module_utils import clusterctl_dockerd as dockerd
from ansible.module_utils.clusterctl_before import LEFT, LEFT_TEXT, LEFT_TEXT_WITH_DATA, Before, spared
from ansible.module_utils.clusterctl_files import Files
from ansible.module_utils.clusterctl_kept_volumes import kept_volumes, volumes_with_content
from ansible.module_utils.clusterctl_late_disks import release_disk
from ansible.module_utils.clusterctl_notes import read_note
from ansible.module_utils.clusterctl_units import Units
from ansible.module_utils.docker_restart import Containers, containers_of_operator, deleted_by_restart
from ansible.module_utils.docker_service import SERVICE, WRITTEN, Service

UNITS = ["docker.socket", SERVICE, "containerd.service"]
MOST_NAMES = 10


def without_kept_volumes(folder: str, names: List[str], kept: Set[str]) -> List[str]:
    """Returns the paths to remove for these entries of a data folder. metadata.db has the labels and options of the
    volumes that stay.
    """
    present = set(dockerd.entries(folder + "/volumes"))
    if "volumes" not in names or not present & kept:
        return names
    return [name for name in names if name != "volumes"] + [
        "volumes/" + name for name in sorted(present - kept - {"metadata.db"})
    ]


def notices_of_kept(names: Set[str], root: str) -> List[Dict[str, str]]:
    shown = sorted(names, key=lambda name: (len(name) == 64, name))[:MOST_NAMES]
    more = " and %d more" % (len(names) - len(shown)) if len(names) > len(shown) else ""
    notice = {
        "service": "docker",
        "code": "volumes_kept",
        "message": "these volumes have content, and stay in %s/volumes: %s%s" % (root, ", ".join(shown), more),
        "hint": "the next commission of this machine needs --keep-existing, or --wipe, which deletes them",
    }
    return [notice] if names else []


class Release:
    """`module.params` are those of the module docker_setup."""

    def __init__(self, module: Any) -> None:
        self.module, self.params = module, module.params
        self.before = Before()
        self.files = Files(module, lambda: None)
        self.units = Units(module, UNITS, 0)
        self.path = dockerd.settings_path(dockerd.unit_flags())

    @property
    def changes(self) -> List[str]:
        return list(self.units.changes + self.files.changes)

    def release(self) -> Dict[str, Any]:
        stays = self.before.keeps_engine()
        containers = Containers(self.params["answers"]) if stays and not self.files.check else None
        if not stays or not self.params["answers"]:
            self.stop(stays)
            self.remove_data()
        root = dockerd.configured_root()  # The operator's settings may name another one.
        kept = volumes_with_content(root)
        self.restore_settings()
        for name in UNITS:
            self.units.changes += release_disk(self.module, name)
        put_off = self.keep_running(containers) if containers else ""
        for name in UNITS if self.before.unit(SERVICE).get("active") else []:
            self.units.stop({"name": name, "state": None, "enabled": self.before.unit(name).get("enabled", False)})
        if (
            self.params["level"] == "state" and not self.before.commissions
        ):  # With a record, the end of the cleanup writes this file.
            text = LEFT_TEXT_WITH_DATA if kept else LEFT_TEXT
            self.files.file(
                {
                    "path": LEFT,
                    "content": text,
                    "mode": "0644",
                    "owner": "root",
                    "group": "root",
                    "in_place": False,
                    "restart": False,
                }
            )
        self.files.absent(self.params["marker"])
        return {
            "sweep": not stays and not self.before.first.get("firewall"),
            "restart_put_off_for": put_off,
            "notices": notices_of_kept(kept - spared("volumes"), root),
        }

    def keep_running(self, containers: Containers) -> str:
        """Returns the names of the containers that a restart would delete. The engine then keeps running as it is."""
        deleted: str = (
            deleted_by_restart(containers_of_operator()) if self.params["answers"] and self.needs_restart() else ""
        )
        restarts = not self.params["answers"] or (self.needs_restart() and not deleted)
        if restarts:
            self.units.systemctl("reset-failed", "docker.socket", SERVICE)
            self.units.must("restart", SERVICE)
            self.units.changes.append("restarted " + SERVICE)
            containers.states = containers.states or dict.fromkeys(self.before.engine.get("running") or [], "running")
        containers.finish(restarts)
        return deleted

    def stop(self, stays: bool) -> None:
        """containerd may run other programs' containers, so it goes on if the operator had it running."""
        for name in UNITS:
            had = self.before.unit(name)
            goes_on = name == "containerd.service" and (stays or had.get("active"))
            self.units.stop(
                {"name": name, "state": None if goes_on else "stopped", "enabled": stays or had.get("enabled", False)}
            )
        if not stays:
            self.files.absent("/run/docker")

    def restore_settings(self) -> None:
        for path in self.params["absent"]:
            self.files.absent(path)
        written = self.path in self.before.originals() or "files" not in self.before.first
        if written and not self.before.keeps_engine_settings():
            service = Service(self.module)
            # Without the note of what the role wrote, an edit cannot be told from the role's own text.
            if read_note(WRITTEN) and service.is_edited() and not self.files.check:
                self.files.changes.append(service.save_edits(self.files))
            self.files.absent(self.path)
        if self.files.reload and not self.files.check:
            self.units.must("daemon-reload")

    def needs_restart(self) -> bool:
        return self.files.reload or any(change.endswith(" " + self.path) for change in self.files.changes)

    def remove_data(self) -> None:
        """Only the engine can tell which files belong to images, so without its answer they go too, unless they were
        there before.
        """
        root = (
            dockerd.configured_root()
        )  # docker_data_root may have been changed to a folder that the engine has never used.
        recorded = self.before.engine.get("entries") or {}
        if self.before.keeps_swarm() or (root not in recorded and not dockerd.own_entries(root)):
            return
        had = recorded.get(root, [])
        everything = self.params["level"] == "images" or not self.params["answers"]
        kept = kept_volumes(self.params["wipe"], root)
        if set(had) & set(dockerd.own_entries(root)):
            self.remove_from_used_folder(root, kept)
            return
        names = dockerd.STATE_ENTRIES + (dockerd.IMAGE_ENTRIES if everything else ())
        for folder in dockerd.work_folders(root):
            if os.path.basename(folder) in had:
                continue
            paths = without_kept_volumes(folder, [name for name in names if folder != root or name not in had], kept)
            for path in paths:
                self.files.absent(os.path.join(folder, path))
            if folder != root and everything and "volumes" in paths:
                self.files.absent(folder)
        is_ours = root not in (self.before.first.get("folders") or {}) and root == os.path.normpath(
            self.params["data_root"]
        )
        is_empty = os.path.isdir(root) and not os.listdir(root) and not os.path.ismount(root)
        if everything and is_ours and is_empty and not self.files.check:
            os.rmdir(root)

    def remove_from_used_folder(self, root: str, volumes: Set[str]) -> None:
        """Removes what the engine could not be asked to remove from a folder that also holds the operator's data."""
        held = dockerd.contents(root)
        if held["swarm"] and self.before.engine.get("swarm"):
            return  # The node is still in the operator's swarm, whose tasks come and go.
        kept = spared("containers")
        paths = ["containers/" + key for key, name in held["containers"].items() if not kept & {key, name}]
        paths += ["volumes/" + name for name in set(held["volumes"]) - spared("volumes") - volumes]
        for folder in dockerd.work_folders(root):
            for path in paths + (["swarm"] if held["swarm"] else []):
                self.files.absent(os.path.join(folder, path))
