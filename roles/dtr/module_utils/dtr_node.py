"""The node that a module run is about, with everything it talks to: its engine, UCP, the other replicas, and the
vendor's tool.
"""

import base64
import json
import os

from typing import Any, Dict, List, Optional, Sequence, Tuple

from ansible.module_utils.clusterctl_engine import Engine, EngineError
from ansible.module_utils.clusterctl_mirror import Mirror
from ansible.module_utils.clusterctl_notes import read_note, write_note
from ansible.module_utils.clusterctl_problem import Problem, still_wrong
from ansible.module_utils.clusterctl_ucp_api import Session, Ucp
from ansible.module_utils.clusterctl_vendor import Vendor
from ansible.module_utils.dtr_registry import Replica, on_all_nodes, on_this_node
from ansible.module_utils.dtr_versions import default_image
from ansible.module_utils.dtr_web import Web

NOTE = "/var/lib/clusterctl-node/services/dtr.json"
RESTORE = "`clusterctl cluster recover --from-backup latest NODE --i-have-powered-it-off` with a node of the registry"
PHASE2 = "/containers/dtr-phase2"
STEPS = ("install", "join", "reconfigure", "upgrade", "remove", "destroy", "emergency-repair", "restore")


class Node:
    """What the doors of the role share."""

    def __init__(self, module: Any, note: str = NOTE) -> None:
        self.module = module
        self.s: Dict[str, Any] = module.params["settings"]
        self.engine: Any = Engine()
        self.changes: List[str] = []
        self.dry = False  # Steps only note their changes.
        self.note_file = note
        self.session = Session()
        self._ucp: Any = None
        self._name = ""

    # ---- this node ----------------------------------------------------------------------------

    @property
    def name(self) -> str:
        """The node's name in the swarm, which is that of its machine."""
        if not self._name:
            self._name = str(self.engine.info()["Name"])
        return self._name

    def here(self) -> List[Replica]:
        """Replicas on this node; none when there is no engine."""
        try:
            return on_this_node(self.engine, self.name)
        except EngineError as error:
            if error.status:
                raise Problem("the engine does not tell its containers: %s" % error) from None
            return []

    def storage_settings(self) -> Dict[str, Any]:
        """Settings of an object store."""
        return dict(json.loads(base64.b64decode(self.s["storage_settings"]).decode() or "{}"))

    @property
    def note(self) -> Dict[str, Any]:
        """What the role left on the node: `began` names a command that was not seen to its end, `order` the job that
        installed the registry, `address` the registry's address that the replica was configured with."""
        return read_note(self.note_file)

    def remember(self, **values: str) -> None:
        """Changes entries of the note; an empty value removes one."""
        before = self.note
        after = {key: value for key, value in dict(before, v=1, **values).items() if value}
        if after != before:
            write_note(self.note_file, after, durable=True)

    def forget_note(self) -> None:
        """The node carries no replica any more."""
        if os.path.exists(self.note_file):
            os.unlink(self.note_file)

    # ---- UCP and the other replicas -----------------------------------------------------------

    @property
    def ucp(self) -> Any:
        """The first healthy controller.

        The cluster's own address comes first: the registry keeps the one it is installed with.
        """
        if self._ucp is None:
            self._ucp = self._find_ucp()
        return self._ucp

    def _find_ucp(self) -> Any:
        if not self.s["ucp_authority"]:
            raise Problem("no manager told the authority of UCP: bring one back, or install UCP first")
        wrong = []
        for address in self.s["controllers"]:
            candidate = Ucp(
                address,
                self.s["ucp_port"],
                self.s["ucp_username"],
                self.s["ucp_password"],
                self.s["ucp_authority"],
                session=self.session,
            )
            state = candidate.ping()
            if state["healthy"]:
                return candidate
            wrong.append(state["message"])
        raise Problem("no controller of UCP is healthy: %s" % ("; ".join(wrong) or "none is known"))

    def replicas(self) -> List[Replica]:
        """All replicas that UCP reaches."""
        return on_all_nodes(self.ucp)

    def web(self, replica: Replica) -> Web:
        """The interface of a replica."""
        if not self.s["host"]:
            raise Problem("registry_address is not set: clients need a name or address for the registry")
        address = self.s["node_address"] if replica.node == self.name else replica.address
        account = (self.s["ucp_username"], self.s["ucp_password"])
        return Web(address, replica.https_port or self.s["https_port"], self.s["host"], self.s["authority"], account)

    def healthy(self, replicas: Sequence[Replica]) -> Replica:
        """The first healthy one of these."""
        wrong = []
        for replica in replicas:
            trouble = self.web(replica).trouble()
            if not trouble:
                return replica
            wrong.append("%s: %s" % (replica.node, trouble))
        raise Problem("no replica of the registry is healthy (%s): repair one, or run %s" % ("; ".join(wrong), RESTORE))

    def comes_up(self, replica: Replica) -> str:
        """What is wrong with the replica after the time that it may take to start, or ""."""
        return str(still_wrong(lambda: self.web(replica).trouble(), self.s["start_wait"], 1))

    # ---- the vendor's tool --------------------------------------------------------------------

    def image(self, version: str) -> str:
        """The tool's image. Its tag decides which version is installed."""
        return "%s:%s" % (self.s["image"] or default_image(version), version)

    def vendor(self, step: str) -> Any:
        """The long command of one step on this node."""
        return Vendor(self.module, "dtr-" + step, self.s["run_id"])

    def tool(self, step: str, words: Sequence[str], version: str, secrets: Optional[Dict[str, str]] = None) -> str:
        """Runs a command of the tool to its end: why it failed, or "". The tool asks for whatever is not given."""
        outcome = self.run_tool(step, words, version, secrets)
        return str(outcome["fatal"] or "") if outcome["code"] else ""

    def run_tool(
        self, step: str, words: Sequence[str], version: str, secrets: Optional[Dict[str, str]] = None, **files: str
    ) -> Dict[str, Any]:
        """Works like `tool`, and returns the whole answer of Vendor.run.

        `files` are its arguments `save` and `feed`.
        """
        return dict(
            self.vendor(step).run(
                self.image(version),
                [step, "--ucp-url", self.ucp.url] + list(words),
                env=dict(self.access(), **(secrets or {})),
                wait=self.s["wait"],
                pull=self.s["pull"],
                login=self.login(),
                **files
            )
        )

    def access(self) -> Dict[str, str]:
        """The tool's variables for UCP."""
        return {
            "UCP_USERNAME": self.s["ucp_username"],
            "UCP_PASSWORD": self.s["ucp_password"],
            "UCP_CA": self.s["ucp_authority"],
        }

    def login(self) -> Optional[Tuple[str, str]]:
        """The account at the registry that the images come from."""
        return (self.s["image_username"], self.s["image_password"]) if self.s["image_username"] else None

    def fetch_images(self) -> Dict[str, Any]:
        """Brings the images of the wanted version from the mirror in dtr_image.

        What it lacks, the tool still tries to pull from the vendor.
        """
        version = self.s["version"]
        mirror = Mirror(self.engine, self.vendor("images"), self.image(version), default_image(version), self.changes)
        if not mirror.is_used(self.s["pull"]) or any(replica.version == version for replica in self.here()):
            return {}
        failure = mirror.fetch(["images"], self.s["pull"], self.login(), self.s["wait"])
        if failure:
            self.module.warn(failure)
        return {"msg": failure}

    def follow(self) -> None:
        """Waits for what earlier runs have started here. Its outcome shows in the state that is looked at next."""
        for step in STEPS:
            vendor = self.vendor(step)
            if vendor.pending():
                if not self.dry:
                    # If it ends in this very moment without success, the words are used: they change nothing.
                    vendor.run(self.image(self.s["version"]), ["images"], env=self.access(), wait=self.s["wait"])
                self.changes.append("followed the %s that an earlier run had started" % step)
        try:
            self.follow_second_half()
        except EngineError as error:
            if error.status not in (0, 404):
                raise Problem("the running command of DTR's tool cannot be followed: %s" % error) from None

    def follow_second_half(self) -> None:
        """The tool makes a container on a node for the second half of its work.

        It goes on when the tool has been killed, and holds secrets.
        """
        status = self.engine.get(PHASE2 + "/json")["State"]["Status"]
        if self.dry:
            self.changes.append("cleared the container dtr-phase2 of an earlier command")
        elif status == "exited":
            self.engine.delete(PHASE2, {"force": "true"})  # left by a power cut: the tool removes it at once
        else:
            self.engine.call("POST", PHASE2 + "/wait", timeout=self.s["wait"])
