"""volplugin on one node: its user, its programs and what runs there."""

import os
import pwd
import re

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_engine import Engine, EngineError
from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.clusterctl_parts import Parts
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.volplugin_layout import (
    APISERVER,
    DATA,
    DRIVER,
    ETCD,
    HOME,
    SUPERVISOR,
    SYSTEMD,
    daemons,
    firewall,
    folders,
    link,
    without,
)
from ansible.module_utils.volplugin_release import UPLOAD, install, installed, is_current

USER = "clusterctl-volplugin"  # of the store; volplugin's own programs mount and format, so they are root's


class Node:
    """What the doors of the role share."""

    def __init__(self, module: Any) -> None:
        self.module = module
        self.s: Dict[str, Any] = module.params["settings"]
        self.changes: List[str] = []
        self.dry = False  # Steps only note their changes.

    def run(self, *command: str) -> Any:
        return self.module.run_command(list(command))

    def must(self, *command: str) -> str:
        code, out, error = self.run(*command)
        if code != 0:
            raise Problem("%s: %s" % (" ".join(command[:3]), (error or out).strip() or "exit code %d" % code))
        return str(out)

    def apply(self, wanted: Dict[str, Any]) -> None:
        made = Parts(self.module, wanted, check=self.dry)
        try:
            made.converge()
        finally:
            self.changes += made.changes

    def differences(self, wanted: Dict[str, Any]) -> List[str]:
        """What would be done. Nothing is."""
        looked = Parts(self.module, wanted, check=True)
        looked.converge()
        return looked.changes

    # ---- what is there ------------------------------------------------------------------------

    def prepare(self) -> bool:
        """User, folders, programs and firewall.

        False when the archive has to be brought from the control host first, or when a dry run lacks what later steps
        need.
        """
        if not (self.dry or self.s["archive"] or self.s["url"]):
            raise Problem(
                "volplugin_archive is not set: set it to a URL, or to the whole path of the archive on the control host"
            )
        try:
            pwd.getpwnam(USER)
        except KeyError:
            self.changes.append("made the user %s" % USER)
            if self.dry:
                return False
            self.must(
                "useradd",
                "--system",
                "--user-group",
                "--no-create-home",
                "--home-dir",
                DATA,
                "--shell",
                "/usr/sbin/nologin",
                USER,
            )
        self.apply(folders(pwd.getpwnam(USER).pw_gid))
        if not is_current(self.s):
            if self.dry:
                self.changes.append("installed volplugin %s" % self.s["version"])
                return False
            if not self.s["url"] and not os.path.exists(UPLOAD):
                return False
            self.changes += install(self.s)
        self.apply(firewall(self.s))
        if self.run(HOME + "/firewall", "check")[0] != 0:
            if not self.dry:
                self.must(HOME + "/firewall", "up")
            self.changes.append("closed the ports of the store")
        return True

    # ---- what runs ----------------------------------------------------------------------------

    def wanted_daemons(self, servers: List[str]) -> Dict[str, Dict[str, Any]]:
        """{unit: its parts}, also of those that shall not be there.

        `servers`: members of the store that the driver asks.
        """
        chosen = {
            APISERVER: self.s["store"],
            SUPERVISOR: self.s["store"],
            DRIVER: self.s["driver"] or bool(self.containers()),
        }
        with_text = daemons(self.s, servers, str(installed().get("checksum", "")))
        return dict((name, with_text[name] if wanted else without(name)) for name, wanted in chosen.items())

    def containers(self) -> List[Dict[str, Any]]:
        """Containers on this node that have volumes of the driver. As long as there are any, the driver stays."""
        if not os.path.exists(SYSTEMD + DRIVER):
            return []
        try:
            everyone = Engine().get("/containers/json", {"all": "true"})
        except EngineError:
            return []
        return [
            container
            for container in everyone
            if any(mount.get("Driver") == self.s["plugin_name"] for mount in container.get("Mounts") or [])
        ]

    def all_servers(self) -> List[str]:
        """Members of the store on all managers."""
        return [link(manager["address"], self.s["etcd_port"]) for manager in self.s["managers"]]

    @staticmethod
    def known_servers() -> List[str]:
        """Members of the store that the driver on this node was told of."""
        return re.findall(r"--etcd (\S+)", read_text(SYSTEMD + DRIVER))

    def servers(self) -> List[str]:
        """Members that the driver shall ask: those that it knows, as long as two of them are managers.

        So no driver is restarted because another manager has come or gone.
        """
        everyone, known = self.all_servers(), self.known_servers()
        left = [server for server in known if server in everyone]
        return known if len(left) >= 2 else everyone

    def has_store(self) -> bool:
        """A member of the store was here, whatever the node is now."""
        return os.path.exists(SYSTEMD + ETCD)
