"""A node comes into a swarm and leaves it: what is done on the node itself."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import subprocess

from ansible.module_utils.clusterctl_before import Before, spared
from ansible.module_utils.clusterctl_dockerd import configured_root, entries
from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.clusterctl_files import empty
from ansible.module_utils.clusterctl_network import host_of, with_port
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_swarm import Swarm, engine_has_failed
from ansible.module_utils.swarm.raft.identity import swarm_id_in

KEPT = "the swarm was there before the commission, so this node stays its last manager and keeps its engine, containers and volumes"


def swarm_folder() -> str:
    return os.path.join(configured_root(), "swarm")


class Node(Swarm):
    def addresses(self):
        address, port = self.params["address"], self.params["port"]
        found = {"ListenAddr": with_port("::" if ":" in address else "0.0.0.0", port), "AdvertiseAddr": with_port(address, port)}
        if self.params["data_address"]:
            found["DataPathAddr"] = self.params["data_address"]
        return found

    def init(self):
        if self.status_now()["state"] == "active":
            return {}
        body = {
            **self.addresses(),
            "DataPathPort": self.params["data_port"],
            "Availability": self.params["availability"],
            "DefaultAddrPool": self.params["pools"],
            # Without it the engine stores 0 beside the pools, and no overlay network ever gets a subnet.
            "SubnetSize": self.params["subnet_size"],
            "Spec": {},
        }
        self.changes.append("made a swarm")
        if not self.check:
            self.engine.post("/swarm/init", body, timeout=120)
        return self.status_now()

    def join(self):
        now = self.status_now()
        if not now["answers"]:
            raise Problem(now["message"])
        if now["state"] == "locked":
            raise Problem("this manager is locked (autolock); it is still a member and does not join anew", "autolock")
        self.refuse_foreign(now)
        if now["state"] != "inactive":
            self.leave()
        elif self.params.get("lives_on") and entries(swarm_folder()) and self.params["lives_on"] == swarm_id_in(swarm_folder()):
            self.remove_files()  # With them, the engine would join as the member that it was.
        body = {
            **self.addresses(),
            "RemoteAddrs": self.params["managers"],
            "JoinToken": self.params["token"],
            "Availability": self.params["availability"],
        }
        self.changes.append("joined")
        if self.check:
            return {}
        try:
            try:
                self.engine.post("/swarm/join", body, timeout=120)
            except EngineError as error:
                # The engine goes on by itself after its own limit; everything else is an answer.
                if "will continue in the background" not in str(error):
                    raise
            self.wait_for("this node to become active", lambda: self.status_now()["state"] == "active")
        except (EngineError, Problem) as error:
            reason = self.status_now()["message"] or str(error)
            self.leave()
            raise Problem("cannot join through %s: %s" % (", ".join(self.params["managers"]), reason))
        return self.status_now()

    def refuse_foreign(self, now):
        ours = set(host_of(a) for a in self.params["managers"])
        theirs = set(host_of(a) for a in now["managers"])
        if now["state"] == "active" and theirs and not theirs & ours:
            raise Problem("this node is a member of another swarm (managers %s); remove it there first" % ", ".join(sorted(theirs)))

    @staticmethod
    def is_last_manager(now: dict) -> bool:
        return now["control"] and not any(m["voter"] and m["id"] != now["node_id"] for m in now["members"])

    def inherit(self) -> dict:
        """Any member may become the last manager, so each one has to know that the swarm is the operator's."""
        if not self.check:
            Before().note(operators_swarm=True)
        return {}

    def has_to_stay(self, now: dict, before: Before) -> bool:
        """Returns whether the operator's swarm would end if this node left it."""
        if self.params.get("demoted"):
            return False  # For a few seconds the engine still calls itself a manager, and lists no other one.
        if self.params.get("lives_on") and self.params["lives_on"] == swarm_id_in(swarm_folder()):
            return False  # A recovery or a restore has moved the swarm to other managers.
        if now["node_id"] and now["node_id"] == before.engine.get("swarm") and self.is_last_manager(now):
            return True
        if not before.has_operators_swarm() or (now["answers"] and now["state"] == "inactive"):
            return False
        # A locked or stopped engine lists no members, so the caller has to tell that it is the last manager.
        return bool(self.params.get("last") or (now["members"] and self.is_last_manager(now)))

    def remove_files(self) -> bool:
        """Deletes what `docker swarm leave` would, and returns whether there was anything."""
        if not entries(swarm_folder()):
            return False
        self.changes.append("removed the swarm's files")
        if not self.check:
            empty(swarm_folder())
        return True

    def leave_without_engine(self) -> dict:
        """The engine gets another start if it has failed, since those files may have been the reason."""
        if self.remove_files() and not self.check and engine_has_failed():
            for verb in ("reset-failed", "start"):
                subprocess.call(["systemctl", verb, "docker.socket", "docker.service"], stderr=subprocess.DEVNULL)
        return {"answers": False}

    def leave(self):
        now, before = self.status_now(), Before()
        stays = self.has_to_stay(now, before)
        if not self.check:
            before.note(swarm_stays_in=configured_root() if stays else "")
        if stays:
            return {"answers": now["answers"], "stays": True, "msg": KEPT}
        if not now["answers"]:
            return self.leave_without_engine() if self.params.get("even_stopped") else {"answers": False}
        if now["state"] != "inactive":
            self.changes.append("left")
            if not self.check:
                self.engine.post("/swarm/leave", query={"force": "true"}, timeout=120)
                self.wait_for("this node to leave", lambda: self.status_now()["state"] == "inactive")
        try:
            bridge = self.engine.get("/networks/docker_gwbridge")
        except EngineError:
            return {"answers": True}
        if bridge.get("Id") in spared("networks"):
            return {"answers": True}
        if not self.check:
            for endpoint, container in (bridge.get("Containers") or {}).items():
                name = container.get("Name") if endpoint.startswith("gateway") or "gateway" in container.get("Name", "") else endpoint
                try:
                    self.engine.post("/networks/docker_gwbridge/disconnect", {"Container": name or endpoint, "Force": True})
                except EngineError:
                    pass
            try:
                self.engine.delete("/networks/docker_gwbridge")
            except EngineError:
                # The engine may count endpoints that are gone until its next start. `docker swarm leave` keeps the bridge too.
                return {"answers": True}
        self.changes.append("removed docker_gwbridge")
        return {"answers": True}
