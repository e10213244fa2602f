"""Brings a worker to a restored manager whose address it does not know, while its engine and containers keep running.

The worker keeps calling its old managers. For a while, rules of iptables send those calls to the new one, which tells it the current addresses.
"""

import contextlib
import os
import subprocess

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.clusterctl_network import as_address, host_of, with_port
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_swarm import Swarm
from ansible.module_utils.swarm_identity import AUTHORITY

CHAIN = "CLUSTERCTL-RESTORE"
TIMER = "clusterctl-redirect"
# The rules end by themselves, or else a restore that was given up would keep the worker from old managers that come back.
LIFETIME_SECONDS = 900
REMOVE = "for p in iptables ip6tables; do $p -w -t nat -D OUTPUT -j {0}; $p -w -t nat -F {0}; $p -w -t nat -X {0}; done; true".format(CHAIN)


def run(*words: str) -> str:
    """Returns the error, or "" after a success."""
    path = os.environ.get("PATH", os.defpath) + ":/usr/sbin:/sbin"
    try:
        done = subprocess.run(words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, env=dict(os.environ, PATH=path), check=False)
    except OSError as error:
        return "%s: %s" % (words[0], error.strerror)
    return "%s: %s" % (words[0], done.stdout.decode("utf-8", "replace").strip()) if done.returncode else ""


def remove_rules() -> None:
    run("systemctl", "stop", TIMER + ".timer")
    run("sh", "-c", REMOVE)


def redirections(old: List[str], new: str, ports: List[int]) -> List[List[str]]:
    table = ["ip6tables" if ":" in new else "iptables", "-w", "-t", "nat"]
    rules = [["-A", CHAIN, "-d", address, "-p", "tcp", "--dport", str(port), "-j", "DNAT", "--to-destination", with_port(new, port)]
             for address in old if as_address(address) and address != new and (":" in address) == (":" in new) for port in ports]
    return [table + words for words in [["-N", CHAIN]] + rules + [["-I", "OUTPUT", "-j", CHAIN]]] if rules else []


class Reconnector(Swarm):  # type: ignore[misc]
    def roll(self) -> Dict[str, Any]:
        """Runs on the manager, and returns what a worker has to know about it."""
        now = self.status_now()
        members = self.wait_for("a leader of the swarm", self.members)
        return {"manager": {"addr": now["addr"], "authority": self.engine.get("/swarm")["TLSInfo"]["TrustRoot"],
                            "all": [member["addr"] for member in members if member["voter"]],
                            "knows": any(member["id"] == self.params["node_id"] and member["role"] == "worker" for member in members)}}

    def redirect(self) -> Dict[str, Any]:
        """Gossip is redirected as well. Without it, the old workers and the new managers would form two overlay networks."""
        p, now = self.params, self.status_now()
        remove_rules()
        if now["state"] == "inactive" or now["control"] or now["node_id"] in p["shunned"]:
            return {}
        old = {host_of(address) for address in now["managers"]} | {member["addr"] for member in p["members"]}
        commands = redirections(sorted(old - set(p["manager"].get("all", []))), p["address"], [p["port"], p["gossip_port"]])
        timer = ["systemd-run", "--collect", "--unit", TIMER, "--on-active", str(LIFETIME_SECONDS), "sh", "-c", REMOVE.replace("$", "$$")]
        for words in [timer] + commands if commands else []:
            wrong = run(*words)
            if wrong:
                remove_rules()
                raise Problem("the calls to the old managers cannot be redirected: " + wrong)
        return {}

    def reconnect(self) -> Dict[str, Any]:
        try:
            why = self.why_not_kept()
        finally:
            remove_rules()
        if why:
            self.changes.append("left the swarm to join anew, because " + why)
            self.wait_for("this node to leave", self.has_left)
        return {"left": why}

    def why_not_kept(self) -> str:
        info, manager = self.engine.info(self.params["wait"]), self.params["manager"]
        now = self.status_now()
        if now["state"] == "inactive":
            return ""
        if now["control"] or now["state"] == "locked" or (not manager["knows"] and now["node_id"] not in ("", self.params["recorded"] or now["node_id"])):
            raise Problem("this node is a manager or in another swarm by now; `docker swarm leave --force` on it ends that")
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
        return now["state"] == "active" and bool(now["managers"]) and {host_of(address) for address in now["managers"]} <= set(self.params["manager"]["all"])

    def gossips(self) -> bool:
        """The keys of the gossip change twice a day, so those of an old backup may not fit. Without an ingress network there is nothing to see."""
        networks = [self.engine.get("/networks/" + network["Id"]) for network in self.engine.get("/networks") if network.get("Ingress")]
        peers = {peer["IP"] for network in networks for peer in network.get("Peers") or []}
        return not peers or self.params["manager"]["addr"] in peers

    def has_left(self) -> bool:
        with contextlib.suppress(EngineError):  # A worker without a manager may need a second request.
            self.engine.post("/swarm/leave", query={"force": "true"}, timeout=60)
        now = self.status_now()
        return bool(now["answers"] and now["state"] == "inactive")
