"""Trial volumes: whether Docker makes, mounts and removes volumes of a policy on this node."""

import hashlib
import json
import socket

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_engine import Engine, EngineError
from ansible.module_utils.clusterctl_network import with_port
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.volplugin_driver import socket_of
from ansible.module_utils.volplugin_policies import mount_of, share_of
from ansible.module_utils.volplugin_tool import volcli

NFS_PORT = 2049


class Driver:
    """The volume driver on this node, asked as Docker asks it."""

    def __init__(self, name: str, seconds: int) -> None:
        self.socket = Engine(socket_of(name), timeout=seconds)

    def ask(self, what: str, volume: str = "") -> Dict[str, Any]:
        try:
            answer = self.socket.request("POST", "/VolumeDriver." + what, {"Name": volume, "ID": "clusterctl"})
        except EngineError as error:
            raise Problem(str(error).replace("the engine", "the volume driver", 1)) from None
        if not isinstance(answer, dict) or answer.get("Err"):
            raise Problem(answer["Err"] if isinstance(answer, dict) else "the volume driver answers %r" % answer)
        return answer

    def volumes(self) -> List[str]:
        return [volume["Name"] for volume in self.ask("List").get("Volumes") or []]


def unreachable(policy: Dict[str, Any], options: Dict[str, Any]) -> str:
    """Why the server of an NFS share cannot serve; "" when it may.

    A mount from a dead server would hang for minutes.
    """
    server, _path = share_of(options)
    if mount_of(policy) != "nfs" or not server or "port=" in str(policy.get("driver") or ""):
        return ""
    try:
        socket.create_connection((server, NFS_PORT), 5).close()
    except OSError as error:
        return "nobody answers at %s, port %d (%s)" % (server, NFS_PORT, error.strerror or error)
    return ""


class Trial:
    """One volume of a policy.

    Its name holds the node's, so that nodes can be looked at at the same time, and stands for its options: after a
    mount that failed the driver lets nobody remove the volume, and the next trial goes on with it unless the options
    are others.
    """

    def __init__(self, settings: Dict[str, Any], policy: str) -> None:
        self.settings, self.policy = settings, settings["policies"][policy]
        self.options = dict((key, str(value)) for key, value in (settings["trials"].get(policy) or {}).items())
        if self.policy.get(
            "unlocked"
        ):  # When the mount of an unlocked volume fails, the driver gives no answer and no reason.
            self.options.setdefault("unlocked", "false")
        stamp = hashlib.sha256(json.dumps([self.policy, self.options], sort_keys=True).encode()).hexdigest()[:6]
        self.name = policy
        self.volume = "%s/clusterctl-%s-%s" % (
            policy,
            settings["name"].replace(".", "_"),
            stamp,
        )  # volplugin takes no points.
        self.engine = Engine(timeout=settings["trial_wait"])
        self.driver = Driver(settings["plugin_name"], settings["trial_wait"])

    def run(self) -> str:
        """What is wrong with volumes of the policy on this node, or ""."""
        wrong = unreachable(self.policy, self.options)
        for verb, step in (("make", self.make), ("mount", self.mount), ("remove", self.remove)):
            if wrong:
                break
            try:
                step()
            except (EngineError, Problem) as error:
                wrong = "cannot %s the volume %s: %s" % (verb, self.volume, error)
        if not wrong:
            return ""
        back_end = " ".join([mount_of(self.policy), self.options.get("mount", "")]).strip()
        return "volumes of the policy %s do not work here, their back end is %s: %s" % (self.name, back_end, wrong)

    def make(self) -> None:
        if self.volume not in self.driver.volumes():
            self.engine.post(
                "/volumes/create",
                {"Name": self.volume, "Driver": self.settings["plugin_name"], "DriverOpts": self.options},
            )

    def mount(self) -> None:
        """The driver counts a mount that fails, too, and has to be told of its end."""
        try:
            self.driver.ask("Mount", self.volume)
        except Problem:
            try:
                self.driver.ask("Unmount", self.volume)
            except Problem:
                pass
            raise
        self.driver.ask("Unmount", self.volume)

    def remove(self) -> None:
        """volplugin keeps a volume that Docker removes. Its own tool removes it for good."""
        self.engine.delete("/volumes/" + self.volume)
        if self.volume not in self.driver.volumes():
            return
        reason = "no manager is known"
        for manager in self.settings["managers"]:
            apiserver = with_port(manager["address"], self.settings["api_port"])
            worked, reason = volcli(apiserver, ["volume", "remove", self.volume], seconds=self.settings["trial_wait"])
            if worked:
                return
        raise Problem(reason)
