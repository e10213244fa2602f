"""Assesses a manager that may have lost its majority, and makes it the only manager of its swarm."""

import contextlib
import json
import os
import time

from typing import Any, Dict, Iterator, List, Tuple

from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.clusterctl_network import host_of, with_port
from ansible.module_utils.clusterctl_problem import Problem, still_wrong
from ansible.module_utils.clusterctl_swarm import member
from ansible.module_utils.clusterctl_systemd import show
from ansible.module_utils.etcd_wal import accepting, position
from ansible.module_utils.swarm.raft.identity import CERTIFICATE, has_expired
from ansible.module_utils.swarm.raft.node_key import without_lock
from ansible.module_utils.swarm.raft.own_data import snapshot_fault
from ansible.module_utils.swarm.raft.wal import commit_all, tail_of
from ansible.module_utils.swarm.recovery.redirect import Redirects

UNIT = "docker.service"
ASK_SECONDS = 4  # A manager that still believes in its dead leader answers nothing for 20 s, not even /info.
FORCE_SECONDS = (
    60  # The engine waits up to 20 s for other requests, 15 s for its manager to stop, and 20 s for the election.
)
STOP_SECONDS = 25
KEY_HINT = "set the variable swarm_unlock_key to the swarm's unlock key"
# After it has forced the cluster, the engine merges the request's settings into the swarm's. Empty ones would switch
# autolock off and could rotate the swarm's authority, whereas these cannot be merged, so all settings stay as they are.
KEEP_SETTINGS = "keep-the-settings"
UNMERGEABLE = {"CAConfig": {"ExternalCAs": [{"Protocol": KEEP_SETTINGS}]}}

Voters = List[Dict[str, str]]


def force_with_same_settings(engine: Any, addresses: Dict[str, str], seconds: int) -> None:
    try:
        engine.post("/swarm/init", dict(addresses, ForceNewCluster=True, Spec=UNMERGEABLE), timeout=seconds)
    except EngineError as error:
        if KEEP_SETTINGS not in str(error):
            raise


class Survivor:
    """`params` needs `address`, `port`, `unlock_key` and `wait`, and `addresses` for an assessment."""

    def __init__(self, module: Any, engine: Any, folder: Any, params: Dict[str, Any]) -> None:
        self.module, self.engine, self.folder, self.params = module, engine, folder, params
        self.changes: List[str] = []

    def unit(self) -> Dict[str, str]:
        return dict(show(self.module, UNIT)[0])

    def ask(self) -> Tuple[str, Voters]:
        """Returns the engine's state, and the voters if a leader has listed them."""
        if self.unit().get("ActiveState") != "active":
            return "stopped", []  # A request would start it.
        self.engine.timeout = ASK_SECONDS
        try:
            nodes = self.engine.get("/nodes", {"filters": json.dumps({"role": ["manager"]})})
        except EngineError as error:
            return "locked" if "unlock" in str(error) else "running", []
        return "running", [{"id": one["id"], "addr": one["addr"]} for one in map(member, nodes) if one["voter"]]

    def running(self, addresses: List[str]) -> List[str]:
        redirected = Redirects.addresses()
        return list(accepting([address for address in addresses if address not in redirected], self.params["port"]))

    @staticmethod
    def has_majority(listed: Voters, running: List[str]) -> bool:
        """A leader goes on answering for up to 20 s after its followers have died, so their ports must answer too."""
        return len(listed) == 1 or 2 * sum(voter["addr"] in running for voter in listed) > len(listed)

    def addresses(self) -> Dict[str, str]:
        started = self.folder.start_settings()
        return {
            "ListenAddr": started.get("ListenAddr")
            or with_port("::" if ":" in self.params["address"] else "0.0.0.0", self.params["port"]),
            "AdvertiseAddr": started.get("AdvertiseAddr") or with_port(self.params["address"], self.params["port"]),
            "DataPathAddr": started.get("DataPathAddr") or "",
        }

    def assess(self) -> Dict[str, Any]:
        state, listed = self.ask()
        voters = listed or self.folder.managers()
        running = self.running([voter["addr"] for voter in voters] + self.params["addresses"])
        standing = dict(
            position(self.folder.log_folder),
            state=state,
            voters=voters,
            running=running,
            leader=self.has_majority(listed, running),
            address=host_of(self.addresses()["AdvertiseAddr"]),
        )
        if not listed and self.has_expired():
            standing["state"] = "expired"
        try:
            if snapshot_fault(self.folder, self.usable_key()):
                standing["has_data"] = False
        except Problem as problem:
            standing.update(problem=str(problem), hint=KEY_HINT)
        return {"standing": standing}

    def has_expired(self) -> bool:
        return bool(has_expired(os.path.join(self.folder.path, CERTIFICATE)))

    def usable_key(self) -> str:
        return str(without_lock(read_text(self.folder.key_file), self.params["unlock_key"]))

    def force(self) -> Dict[str, Any]:
        """Does nothing if the manager has a majority."""
        self.folder.show_start_file()
        _state, listed = self.ask()
        if not self.has_majority(listed, self.running([voter["addr"] for voter in listed])):
            self.force_new_cluster(self.addresses())
        if still_wrong(lambda: "expired" if self.has_expired() else "", self.params["wait"]):
            raise Problem("the manager has not renewed its expired certificate: see `journalctl -u docker`")
        return {}

    def has_uncommitted_entries(self) -> bool:
        """The engine reports a log that cannot be read here."""
        try:
            with open(self.folder.newest_segment(), "rb") as handle:
                return bool(tail_of(handle.fileno()).ending)
        except (Problem, ValueError):
            return False

    def force_new_cluster(self, addresses: Dict[str, str]) -> None:
        """Makes a swarm with one manager from the folder.

        Without the restart, the engine would keep its endpoint in the network ingress but not announce it to the other
        nodes, so its published ports would no longer reach their tasks.
        """
        if not position(self.folder.log_folder)["has_data"]:
            raise Problem(
                "%s holds no data of a manager: recover from another manager, or from a backup" % self.folder.path
            )
        self.usable_key()  # Without the unlock key, nothing is restarted.
        self.restart_outside_swarm()
        if self.has_uncommitted_entries():  # A manager records a commit only with its next entry.
            commit_all(self.folder.newest_segment())
            self.changes.append("committed the last entries of the log")
        with self.unlocked_key():
            wrong = self.initialise(addresses)
            if wrong:
                raise Problem("the engine does not make a new swarm (%s): see `journalctl -u docker`" % wrong)

    @contextlib.contextmanager
    def unlocked_key(self) -> Iterator[None]:
        """After a failure, it puts the locked key back. After a success, the engine locks it."""
        found, usable = read_text(self.folder.key_file), self.usable_key()
        try:
            if usable != found:
                self.folder.write_key(usable)
            yield
        except (Problem, OSError):
            if usable != found and read_text(self.folder.key_file) == usable:
                self.folder.write_key(found)
            raise

    def initialise(self, addresses: Dict[str, str]) -> str:
        """Returns why that has failed, or ""."""
        try:
            force_with_same_settings(self.engine, addresses, FORCE_SECONDS)
        except EngineError as error:
            return str(error)
        self.changes.append("forced a new cluster")
        return str(still_wrong(lambda: "" if self.ask()[1] else "it has elected no leader", self.params["wait"], 0.2))

    def restart_outside_swarm(self) -> None:
        """An engine that starts outside its swarm neither waits for a majority nor asks for the unlock key, and has no
        manager to stop.
        """
        before, began = self.unit(), time.monotonic()

        def not_yet() -> str:
            now = self.unit()
            if now.get("InvocationID") != before.get("InvocationID"):
                return "" if now.get("ActiveState") == "active" else "it is %s" % now.get("ActiveState")
            if time.monotonic() - began > STOP_SECONDS:
                self.module.run_command(["systemctl", "kill", "--kill-who=main", "--signal=KILL", UNIT])
            return "it does not stop"

        self.folder.hide_start_file()
        with contextlib.ExitStack() as afterwards:
            afterwards.callback(self.folder.show_start_file)
            self.module.run_command(["systemctl", "reset-failed", UNIT, "docker.socket"])
            code, _out, error = self.module.run_command(["systemctl", "restart", "--no-block", UNIT])
            self.changes.append("restarted " + UNIT)
            wrong = error.strip() if code != 0 else still_wrong(not_yet, STOP_SECONDS + self.params["wait"], 0.2)
        if wrong:
            raise Problem("%s cannot be restarted (%s): see `journalctl -u docker`" % (UNIT, wrong))
