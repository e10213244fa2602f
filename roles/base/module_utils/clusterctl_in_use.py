"""Finds out what a machine holds before clusterctl changes it. Nothing is started for that."""

import glob
import http.client
import json
import os
import re
import socket

from typing import Any, Dict, List

from ansible.module_utils import clusterctl_dockerd as dockerd
from ansible.module_utils.clusterctl_engine import Engine, EngineError, is_probe
from ansible.module_utils.clusterctl_machine import etcd_processes, processes, read_text
from ansible.module_utils.clusterctl_network import host_of
from ansible.module_utils.clusterctl_systemd import show_all

UNITS = ["containerd.service", "docker.socket", "docker.service", "etcd.service"]
ETCD_CONFIG = "/etc/etcd"
ETCD_HOME = "/var/lib/etcd"
# The folder of the etcd that a distribution's package starts by itself.
PACKAGED_ETCD = ETCD_HOME + "/default"


def unit_states(module: Any) -> Dict[str, Dict[str, bool]]:
    states = show_all(module, UNITS)[0] if os.path.isdir("/run/systemd/system") else {}
    return {
        name: {
            "active": state.get("ActiveState") in ("active", "activating", "reloading"),
            "enabled": state.get("UnitFileState") == "enabled",
            "masked": state.get("UnitFileState") == "masked",
        }
        for name, state in states.items()
    }


def engine_processes() -> List[int]:
    """Returns the dockerd processes that work on the machine's own network.

    Rootless engines and those in containers have their own.
    """

    def network_of(process: Any) -> str:
        try:
            return os.readlink("/proc/%s/ns/net" % process)
        except OSError:
            return ""

    # The check of the role docker runs dockerd at the same time, for its version and to validate settings.
    found = [
        pid
        for pid, words in processes()
        if os.path.basename(words[0]) == "dockerd" and not re.search("--version|/clusterctl-", " ".join(words))
    ]
    return sorted(pid for pid in found if network_of(pid) == network_of("self"))


def engine_contents(data_root: str, runs: bool) -> Dict[str, Any]:
    """Reads the disk, and adds what only a running engine can tell."""
    root = dockerd.configured_root()
    found: Dict[str, Any] = {
        "root": root,
        "entries": {},
        "containers": {},
        "volumes": [],
        "networks": [],
        "images": [],
        "swarm": "",
        "running": [],
    }
    for folder in sorted({root, os.path.realpath(data_root)}):
        held = dockerd.contents(folder)
        found["entries"][folder] = dockerd.entries(folder)
        found["containers"].update(held["containers"])
        found["swarm"] = found["swarm"] or held["swarm"]
        for kind in ("volumes", "networks", "images"):
            found[kind] += held[kind]
    # Since version 29 images are kept in containerd, where only the engine can list them.
    found["images_known"] = not os.path.exists(root + "/engine-id") or bool(
        glob.glob(glob.escape(root) + "/image/*/imagedb")
    )
    if runs:
        try:
            found.update(ask_engine(Engine(timeout=20), found))
        except EngineError:
            pass  # The disk has told what matters.
    return found


def ask_engine(engine: Engine, on_disk: Dict[str, Any]) -> Dict[str, Any]:
    listed = engine.get("/containers/json", {"all": "true"})
    containers, probes = [item for item in listed if not is_probe(item)], [
        item["Id"] for item in listed if is_probe(item)
    ]
    stored = {key: name for key, name in on_disk["containers"].items() if key not in probes}
    swarm = engine.info().get("Swarm") or {}
    member = swarm.get("LocalNodeState", "inactive") != "inactive"
    return {
        "containers": dict(
            stored, **{item["Id"]: (item.get("Names") or [item["Id"]])[0].lstrip("/") for item in containers}
        ),
        "running": [item["Id"] for item in containers if item.get("State") == "running"],
        "networks": [item["Id"] for item in engine.get("/networks")] if not member else local_networks(engine),
        "images": [item["Id"] for item in engine.get("/images/json", {"all": "true"})],
        "images_known": True,
        "swarm": swarm.get("NodeID") or on_disk["swarm"] or "unknown" if member else "",
        "swarm_managers": sorted(host_of(manager["Addr"]) for manager in swarm.get("RemoteManagers") or []),
        "swarm_control": bool(swarm.get("ControlAvailable")),
    }


def local_networks(engine: Engine) -> List[str]:
    """A manager without a majority cannot list the swarm's networks, but it can list its own."""
    return [item["Id"] for item in engine.get("/networks", {"filters": json.dumps({"scope": ["local"]})})]


def etcd_folders(data_dir: str) -> List[str]:
    """Returns the folders that hold the data of a member of etcd."""
    candidates = [data_dir, ETCD_HOME] + glob.glob(ETCD_HOME + "/*") + glob.glob("/var/lib/clusterctl-volplugin/*")
    texts = [
        read_text(path)
        for path in ["/etc/default/etcd", "/etc/systemd/system/etcd.service"] + glob.glob(ETCD_CONFIG + "/*.[cy]*")
    ]
    texts += [read_text(path) for path in glob.glob("/etc/systemd/system/etcd.service.d/*.conf")]
    texts += [" ".join(words) for _pid, words in etcd_processes()]
    for text in texts:
        candidates += re.findall(r"""^[^#\n]*?(?:ETCD_DATA_DIR|data-dir)["']?[=: ]+["']?(/[^\s"',]+)""", text, re.M)
    return sorted(
        {os.path.realpath(folder) for folder in candidates if glob.glob(glob.escape(folder) + "/member/wal/*.wal")}
    )


def packaged_etcd_is_empty() -> bool:
    """Returns whether the etcd that a package has started with its defaults runs and was never written to."""
    connection = http.client.HTTPConnection("127.0.0.1", 2379, timeout=3)
    try:
        connection.request("POST", "/v3/maintenance/status", "{}")
        return int(json.loads(connection.getresponse().read().decode())["header"]["revision"]) <= 1
    except (OSError, http.client.HTTPException, ValueError, KeyError, TypeError):
        return False
    finally:
        connection.close()


def has_engine_firewall(module: Any) -> bool:
    """Returns whether there are bridges or firewall rules that are named like the engine's."""
    if any(re.match(r"docker0$|docker_gwbridge$|br-[0-9a-f]{12}$", name) for name in dockerd.entries("/sys/class/net")):
        return True
    programs = [path for path in map(module.get_bin_path, ("iptables-save", "ip6tables-save")) if path]
    return any(
        re.search(r"\bDOCKER\b|\bdocker0\b|\bdocker_gwbridge\b", module.run_command([program])[1])
        for program in programs
    )


def look(module: Any) -> Dict[str, Any]:
    """Returns the machine's part of an entry of the record."""
    units = unit_states(module)
    etcd = etcd_folders(module.params["etcd_data_dir"])
    runs = units.get("docker.service", {}).get("active", False)
    return {
        "host_name": socket.gethostname(),
        "units": units,
        "engine": engine_contents(module.params["docker_data_root"], runs),
        "other_engines": [] if runs else engine_processes(),
        "etcd": etcd,
        "present": sorted(glob.glob(ETCD_CONFIG + "/*") + [folder + "/member" for folder in etcd]),
    }
