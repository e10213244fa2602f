"""Brings a worker to a restored manager whose address it does not know, while its engine and containers keep running.

The worker keeps calling its old managers. For a while, rules of iptables send those calls to the new one, which tells
it the current addresses.
"""

import contextlib
import os

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.clusterctl_network import host_of
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_swarm_manager import Manager
from ansible.module_utils.swarm.raft.identity import AUTHORITY


class Reconnector(Manager):
    def __init__(self, engine: Any, params: Dict[str, Any], redirects: Any) -> None:
        super().__init__(engine, params)
        self.redirects = redirects

    def roll(self) -> Dict[str, Any]:
        """Runs on the manager, and returns what a worker has to know about it."""
        now = self.status_now()
        members = self.wait_for("a leader of the swarm", self.members)
        knows = any(member["id"] == self.params["node_id"] and member["role"] == "worker" for member in members)
        if (
            not knows and self.params["name"]
        ):  # An engine that does not answer tells no name, and nameless entries are not its own.
            own = [
                one
                for one in members
                if one["name"] == self.params["name"] and one["addr"] in (self.params["address"], "", "0.0.0.0")
            ]
            self.drop_former_entries([one for one in own if one["role"] == "worker" and one["state"] != "ready"])
        return {
            "manager": {
                "addr": now["addr"],
                "authority": self.engine.get("/swarm")["TLSInfo"]["TrustRoot"],
                "all": [member["addr"] for member in members if member["voter"]],
                "knows": knows,
            }
        }

    def drop_former_entries(self, entries: List[Dict[str, Any]]) -> None:
        """The worker has joined anew since the backup. It gets the labels of its former entry when it joins again."""
        self.keep_labels_of(self.params["name"], [entry["id"] for entry in entries])
        for entry in entries:
            self.drop(entry)

    def redirect(self) -> Dict[str, Any]:
        """Gossip is redirected as well.

        Without it, the old workers and the new managers would form two overlay networks.
        """
        p, now = self.params, self.status_now()
        self.redirects.remove()
        if now["state"] == "inactive" or now["control"] or now["node_id"] in p["shunned"]:
            return {}
        old = {host_of(address) for address in now["managers"]} | {member["addr"] for member in p["members"]}
        self.redirects.add(
            sorted(old - {p["address"], *p["manager"].get("all", [])}), [p["port"], p["gossip_port"]], p["address"]
        )
        return {}

    def reconnect(self) -> Dict[str, Any]:
        try:
            why = self.why_not_kept()
        finally:
            self.redirects.remove()
        if why:
            self.changes.append("left the swarm to join anew, because " + why)
            self.wait_for("this node to leave", self.has_left)
        return {"left": why}

    def why_not_kept(self) -> str:
        info, manager = self.engine.info(self.params["wait"]), self.params["manager"]
        now = self.status_now()
        if now["state"] == "inactive":
            return ""
        if (
            now["control"]
            or now["state"] == "locked"
            or (not manager["knows"] and now["node_id"] not in ("", self.params["recorded"] or now["node_id"]))
        ):
            raise Problem(
                "this node is a manager or in another swarm by now; `docker swarm leave --force` on it ends that"
            )
        if not manager["knows"]:
            return "the backup does not know it as a worker"
        if read_text(os.path.join(info["DockerRootDir"], "swarm", AUTHORITY)).strip() != manager["authority"].strip():
            return "the swarm's authority was replaced after the backup"
        try:
            self.redirect()
            self.wait_for("its call to the new managers", self.knows_managers)
            self.wait_for("the new managers in its overlay networks", self.gossips)
        except Problem as problem:
            return "it did not connect (%s)" % problem
        return ""

    def knows_managers(self) -> bool:
        now = self.status_now()
        return (
            now["state"] == "active"
            and bool(now["managers"])
            and {host_of(address) for address in now["managers"]} <= set(self.params["manager"]["all"])
        )

    def gossips(self) -> bool:
        """The keys of the gossip change twice a day, so those of an old backup may not fit.

        Without an ingress network there is nothing to see.
        """
        networks = [
            self.engine.get("/networks/" + network["Id"])
            for network in self.engine.get("/networks")
            if network.get("Ingress")
        ]
        peers = {peer["IP"] for network in networks for peer in network.get("Peers") or []}
        return not peers or self.params["manager"]["addr"] in peers

    def has_left(self) -> bool:
        with contextlib.suppress(EngineError):  # A worker without a manager may need a second request.
            self.engine.post("/swarm/leave", query={"force": "true"}, timeout=60)
        now = self.status_now()
        return bool(now["answers"] and now["state"] == "inactive")
