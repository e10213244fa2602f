"""Deletes the swarm membership, containers, volumes and etcd data of a machine whose commission was told to wipe it.

Images and other files stay.
"""

import glob
import os

from typing import Any, Dict, List

from ansible.module_utils import clusterctl_dockerd as dockerd
from ansible.module_utils import clusterctl_in_use as in_use
from ansible.module_utils.clusterctl_before import FOLDER
from ansible.module_utils.clusterctl_engine import Engine, EngineError, remove_container, segment
from ansible.module_utils.clusterctl_files import Files
from ansible.module_utils.clusterctl_machine import etcd_processes
from ansible.module_utils.clusterctl_problem import Problem


def wipe(module: Any, held: Dict[str, Any]) -> List[str]:
    """Returns what was deleted. `held` comes from clusterctl_in_use.look."""
    files = Files(module, lambda: None)
    stop_services(module, held)
    changes = empty_engine() if "swarm_managers" in held["engine"] else []
    if not changes and held["units"].get("docker.service", {}).get("active") and "swarm_managers" not in held["engine"]:
        module.run_command(
            ["systemctl", "stop", "docker.socket", "docker.service"], check_rc=True
        )  # It runs, but does not answer.
    for root in held["engine"]["entries"]:
        left = dockerd.contents(root)
        for folder in dockerd.work_folders(root):
            paths = ["containers/" + name for name in left["containers"]] + [
                "volumes/" + name for name in left["volumes"]
            ]
            for path in paths + (["swarm"] if left["swarm"] else []):
                files.absent(os.path.join(folder, path))
    for folder in held["etcd"]:
        files.absent(folder + "/member")
    for note in glob.glob(FOLDER + "/*-founding.json"):
        files.absent(note)
    return changes + files.changes


def stop_services(module: Any, held: Dict[str, Any]) -> None:
    """Stops etcd, and the services of another controller, before anything is deleted."""
    units = [os.path.basename(path) for path in glob.glob("/etc/systemd/system/clusterctl-[uv]*.service")]
    units += ["etcd.service"] if held["etcd"] and held["units"].get("etcd.service", {}).get("active") else []
    if units:
        module.run_command(["systemctl", "disable", "--now", "--quiet", "--"] + units, check_rc=True)
    own_root = os.readlink("/proc/self/ns/mnt")
    for pid, _words in etcd_processes() if held["etcd"] else []:
        if os.path.realpath("/proc/%d/ns/mnt" % pid).endswith(own_root):
            raise Problem(
                "an etcd outside etcd.service still uses %s (process %d): stop it first"
                % (", ".join(held["etcd"]), pid)
            )
    if os.path.exists("/etc/systemd/system/etcd.service.d/clusterctl.conf"):
        for name in ("member.crt", "ca.crt", "revoked.crl"):  # The other controller has signed them.
            Files(module, lambda: None).absent(os.path.join(in_use.ETCD_CONFIG, name))


def empty_engine() -> List[str]:
    engine, changes = Engine(timeout=120), []
    if (engine.info().get("Swarm") or {}).get("LocalNodeState", "inactive") != "inactive":
        engine.post("/swarm/leave", query={"force": "true"})
        changes.append("left the swarm")
    for item in engine.get("/containers/json", {"all": "true"}):
        changes.append("removed the container " + (item.get("Names") or [item["Id"]])[0].lstrip("/"))
        remove_container(engine, item["Id"])
    for item in (engine.get("/volumes") or {}).get("Volumes") or []:
        if item.get("Driver") == "local":  # Other drivers keep their data elsewhere, where other machines may use it.
            changes.append("removed the volume " + item["Name"])
            remove_volume(engine, item["Name"])
    return changes


def remove_volume(engine: Engine, name: str) -> None:
    try:
        engine.delete("/volumes/" + segment(name), {"force": "true"})
    except EngineError as error:
        if error.status not in (404, 409):  # It is gone, or wipe() removes its folder.
            raise
