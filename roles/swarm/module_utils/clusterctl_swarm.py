"""A swarm as one engine sees it."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import socket
import ssl
import subprocess
import time

from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.clusterctl_network import host_of
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_systemd import is_down_for_good
from ansible.module_utils.swarm.base.lost_log import LOST_LOG, has_lost_its_log


def member(node):
    manager = node.get("ManagerStatus") or {}
    status = node.get("Status") or {}
    ready = status.get("State") == "ready"
    is_manager = (node.get("Spec") or {}).get("Role") == "manager"
    return {
        "id": node["ID"],
        "name": (node.get("Description") or {}).get("Hostname", ""),
        "addr": host_of(manager.get("Addr", "")) if manager.get("Addr") and host_of(manager["Addr"]) not in ("0.0.0.0", "::") else status.get("Addr", ""),
        "role": "leader" if manager.get("Leader") else "manager" if is_manager else "worker",
        "reachable": ready and (not is_manager or manager.get("Reachability") == "reachable"),
        "leader": bool(manager.get("Leader")),
        "state": status.get("State", "unknown"),
        "availability": (node.get("Spec") or {}).get("Availability", ""),
        "voter": bool(manager),
        **({"paused_by_drain": True} if any(key.startswith("clusterctl.paused-for-") for key in (node.get("Spec") or {}).get("Labels") or {}) else {}),
        **({"paused_for_guards": True} if "clusterctl.paused-for-guards" in ((node.get("Spec") or {}).get("Labels") or {}) else {}),
        # A new leader calls all nodes unknown until they have registered again. A manager votes in the meantime.
        **({"still_votes": True} if status.get("State") == "unknown" and manager.get("Reachability") == "reachable" else {}),
    }


def is_registering(entry: dict) -> bool:
    """After an election, the leader soon calls each node ready or down. An entry without a name is left from a failed join, and stays unknown."""
    return entry["state"] == "unknown" and bool(entry["name"]) and (not entry["voter"] or "still_votes" in entry)


def has_autolock(swarm: dict) -> bool:
    """`swarm` is that part of the engine's /info. Only a manager knows the answer."""
    return bool((((swarm.get("Cluster") or {}).get("Spec") or {}).get("EncryptionConfig") or {}).get("AutoLockManagers"))


def answers_tls(host: str, port: str) -> bool:
    """A connection alone proves nothing, because the kernel accepts it for an engine that hangs. A refused handshake is an answer."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    try:
        with socket.create_connection((host, port), timeout=2) as plain:
            context.wrap_socket(plain).close()
    except OSError as error:
        return isinstance(error, ssl.SSLError)
    return True


def engine_has_failed() -> bool:
    """Returns whether systemd has given up starting the engine."""
    try:
        return subprocess.call(["systemctl", "is-failed", "--quiet", "docker.service"], stderr=subprocess.DEVNULL) == 0
    except OSError:
        return False


def engine_stays_down() -> bool:
    """Returns whether the engine is stopped or has failed, and systemd has no order to start it."""
    try:
        shown = subprocess.run(["systemctl", "show", "-p", "ActiveState,Job", "docker.service"], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, check=False)
    except OSError:
        return False
    return is_down_for_good(dict(line.split("=", 1) for line in shown.stdout.decode().splitlines() if "=" in line))


def probed_manager(remote):
    """A manager that the engine remembers. Without a leader nobody lists the members, so its port has to tell whether it runs."""
    host, port = host_of(remote["Addr"]), remote["Addr"].rsplit(":", 1)[-1]
    return {"id": remote["NodeID"], "name": "", "addr": host, "role": "manager", "reachable": answers_tls(host, port), "leader": False}


class Swarm(object):
    """Looking and waiting, which every step needs."""

    def __init__(self, engine, params, check=False):
        self.engine = engine
        self.params = params
        self.check = check
        self.changes = []

    def nodes(self):
        return self.engine.get("/nodes", timeout=20)

    def members(self):
        return sorted((member(node) for node in self.nodes()), key=lambda m: (m["name"], m["id"]))

    def status(self):
        until, pause = time.time() + self.params["wait"], 0.1
        while True:
            found = self.status_now()
            found["ingress_subnets"] = self.ingress_subnets() if found["control"] else None
            own = next((m for m in found["members"] if m["id"] == found["node_id"]), None)
            fine = found["state"] == "active" and (own["reachable"] if own else not found["control"]) and found["ingress_subnets"] != []
            # Waiting does not help a node that is in no swarm, is locked, or whose engine stays down.
            gone = found["state"] in ("inactive", "locked") if found["answers"] else engine_stays_down()
            # A node that has yet to register gets no tasks, and would count as unavailable for the next batch.
            settled = not any(map(is_registering, found["members"]))
            if (fine and settled) or gone or time.time() >= until:
                if found["state"] in ("active", "pending") and not found["members"] and found["control"]:
                    found["probed"] = self.probed_managers(found["node_id"])
                return found
            time.sleep(pause)
            pause = min(pause * 1.5, 1)

    def status_now(self):
        try:
            info = self.engine.info()
        except EngineError as error:
            return {"answers": False, "message": str(error), "state": "inactive", "node_id": "", "addr": "", "control": False,
                    "cluster_id": "", "managers": [], "members": [], "name": "", "version": ""}
        swarm = info.get("Swarm") or {}
        found = {
            "answers": True,
            "message": swarm.get("Error") or "",
            "state": swarm.get("LocalNodeState", "inactive"),
            "node_id": swarm.get("NodeID", ""),
            "addr": swarm.get("NodeAddr", ""),
            "control": bool(swarm.get("ControlAvailable")),
            "cluster_id": (swarm.get("Cluster") or {}).get("ID", ""),
            "autolock": has_autolock(swarm),
            "managers": [m["Addr"] for m in swarm.get("RemoteManagers") or []],
            "members": [],
            "name": info.get("Name", ""),
            "version": info.get("ServerVersion", ""),
        }
        if found["control"]:
            try:
                found["members"] = self.members()
                if has_lost_its_log(self.engine, swarm.get("Cluster") or {}, found["members"]):
                    found["lost_log"] = LOST_LOG
            except EngineError as error:
                found["message"] = str(error)
        return found

    def probed_managers(self, own_id):
        """The managers as this one remembers them, or nothing if it does not remember itself."""
        try:
            remotes = (self.engine.info().get("Swarm") or {}).get("RemoteManagers") or []
        except EngineError:
            return []
        known = dict((remote["NodeID"], remote) for remote in remotes if remote.get("NodeID"))
        return [probed_manager(known[node_id]) for node_id in sorted(known)] if own_id in known else []

    def ingress_subnets(self):
        """The subnets of the network behind published ports; None when there is no such network or the engine cannot say."""
        try:
            networks = [network for network in self.engine.get("/networks") if network.get("Ingress")]
        except EngineError:
            return None
        if not networks:
            return None
        return [part["Subnet"] for network in networks for part in (network.get("IPAM") or {}).get("Config") or [] if part.get("Subnet")]

    def wait_for(self, what, look):
        """Calls `look` until it gives something true, and returns that."""
        until = time.time() + self.params["wait"]
        last, pause = "", 0.03
        while True:
            try:
                value = look()
                if value:
                    return value
            except EngineError as error:
                last = ": %s" % error
            if time.time() >= until:
                raise Problem("after %d s still waiting for %s%s" % (self.params["wait"], what, last))
            time.sleep(pause)
            pause = min(pause * 1.05, 0.5)
