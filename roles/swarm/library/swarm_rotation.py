#!/usr/bin/python3
"""Takes one step in the rotation of a swarm's join tokens, CA or unlock key, on a manager."""

DOCUMENTATION = """
module: swarm_rotation
short_description: Rotate the join tokens, the CA or the unlock key of a swarm
description:
  - Each step may be repeated. The CA and the unlock key are renewed only while they are still those that I(replaces)
    names.
options:
  step:
    description: The step to take.
    type: str
    required: true
    choices: [find-leader, renew-tokens, read-ca, renew-ca, confirm-ca, read-unlock-key, renew-unlock-key,
      confirm-unlock-key]
  replaces:
    description: The SHA-256 of the CA's public key or of the unlock key that the rotation replaces.
    type: str
    default: ""
  key_file:
    description: The file on the control host into which the action writes the unlock key (read-unlock-key,
      renew-unlock-key).
    type: str
    default: ""
  unlock_key:
    description: The key with which this manager must be locked (confirm-unlock-key).
    type: str
    default: ""
  members:
    description: The ids of the members that the controller knows (read-ca), or for which it keeps the rotation open
      (confirm-ca).
    type: list
    elements: str
    default: []
  awaited:
    description: The ids of the members that are waited for even while the swarm calls them down (confirm-ca).
    type: list
    elements: str
    default: []
  wait:
    description: Seconds to wait for the swarm.
    type: int
    default: 0
"""

RETURN = """
report: {description: the fact clusterctl_report, type: dict, returned: success}
renewed: {description: ids of the members with a certificate of the new CA, type: list, elements: str, returned: by
  confirm-ca}
"""

import base64
import hashlib
import os
import re
import ssl
import tempfile
import time

from typing import Any, Dict, List

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_engine import Engine, EngineError
from ansible.module_utils.clusterctl_problem import Problem, in_words
from ansible.module_utils.clusterctl_swarm import member
from ansible.module_utils.clusterctl_swarm_manager import Manager

STEPS = [
    "find-leader",
    "renew-tokens",
    "read-ca",
    "renew-ca",
    "confirm-ca",
    "read-unlock-key",
    "renew-unlock-key",
    "confirm-unlock-key",
]
# The leader asks 30 members for a new certificate every three seconds. This allows twice that time.
MEMBERS_A_SECOND = 5


def digest(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()


def issuer(described: Dict[str, Any]) -> str:
    """Returns the digest of the CA that has signed a node's certificate.

    The swarm itself names the new CA as soon as a rotation begins.
    """
    return digest((described.get("TLSInfo") or {}).get("CertIssuerPublicKey", ""))


def has_new_ca(node: Dict[str, Any], swarm: Dict[str, Any]) -> bool:
    """The swarm's root of trust stays the old one until every member has a new certificate."""
    described = node.get("Description") or {}
    return issuer(described) == issuer(swarm) and described["TLSInfo"].get("TrustRoot") == swarm["TLSInfo"].get(
        "TrustRoot"
    )


def opens(folder: str, unlock_key: str) -> bool:
    """Returns whether the manager's TLS key on disk is encrypted with this unlock key, which is what a restart depends
    on.
    """
    with open(os.path.join(folder, "swarm-node.key"), encoding="ascii") as file:
        text = file.read()
    if "ENCRYPTED" not in text:
        return False
    # OpenSSL does not know swarm's own headers.
    text = re.sub(r"(?m)^(?!Proc-Type:|DEK-Info:)[\w-]+: .*\n", "", text)
    text = text if "DEK-Info:" in text else text.replace("\n\n", "\n")
    password = base64.b64decode(unlock_key.rpartition("-")[2] + "==")
    with tempfile.NamedTemporaryFile("w") as copy:
        copy.write(text)
        copy.flush()
        try:
            ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).load_cert_chain(
                os.path.join(folder, "swarm-node.crt"), copy.name, password
            )
        except ssl.SSLError:
            return False
    return True


def way_past(strangers: List[Dict[str, Any]]) -> str:
    """A machine that has joined twice has two entries with its name, so the command names the ids."""
    shown = sorted(strangers, key=lambda one: (one["name"], one["id"]))[:10]
    return (
        "the swarm trusts the old CA until %s has a new certificate too; start that member, or if the entry is stale,"
        " run `docker node rm %s`"
        % (", ".join(one["name"] or one["id"] for one in shown), " ".join(one["id"] for one in shown))
    )


class Rotation(Manager):
    def swarm(self) -> Dict[str, Any]:
        return self.wait_for("a leader of the swarm", lambda: self.engine.get("/swarm", timeout=20))

    def find_leader(self) -> Dict[str, Any]:
        state = (self.engine.info(self.params["wait"]).get("Swarm") or {}).get("LocalNodeState")
        if state in ("locked", "inactive"):
            raise Problem(
                "the manager is locked (autolock)" if state == "locked" else "this manager has left the swarm"
            )
        self.swarm()
        return {}

    def renew_join_tokens(self) -> Dict[str, Any]:
        old = set(self.swarm()["JoinTokens"].values())
        self.renew_tokens()
        self.wait_for("the new join tokens", lambda: not old & set(self.swarm()["JoinTokens"].values()))
        return {}

    def swarm_with_own_ca(self) -> Dict[str, Any]:
        swarm = self.swarm()
        external = [ca.get("URL", "") for ca in (swarm["Spec"].get("CAConfig") or {}).get("ExternalCAs") or []]
        if external:
            raise Problem(
                "an external CA signs the swarm's certificates (%s), so nothing was changed: "
                "rotate it with `docker swarm ca --rotate --ca-cert FILE --external-ca SPEC`" % ", ".join(external)
            )
        return swarm

    def read_ca(self) -> Dict[str, Any]:
        """A rotation that somebody has begun by hand is finished, and not begun again."""
        swarm = self.swarm_with_own_ca()
        if swarm.get("RootRotationInProgress"):
            return {"report": {"replaces": ""}}
        strangers = (
            [one for one in self.members() if one["state"] == "down" and one["id"] not in self.params["members"]]
            if self.params["members"]
            else []
        )
        if strangers:
            raise Problem("nothing was changed, because the rotation would never end: " + way_past(strangers))
        return {"report": {"replaces": issuer(swarm)}}

    def renew_ca(self) -> Dict[str, Any]:
        swarm = self.swarm_with_own_ca()
        if issuer(swarm) == self.params["replaces"]:
            settings = swarm["Spec"].get("CAConfig") or {}
            self.changes.append("made a new CA")
            self.update("/swarm", {"CAConfig": dict(settings, ForceRotate=settings.get("ForceRotate", 0) + 1)})
            self.wait_for("the new CA", lambda: issuer(self.swarm()) != self.params["replaces"])
        return {}

    def confirm_ca(self) -> Dict[str, Any]:
        """Members that are down are not waited for. The swarm goes on by itself when they return."""
        began = time.monotonic()
        while True:
            swarm, nodes = self.swarm(), self.wait_for("the list of members", self.nodes)
            behind = [member(node) for node in nodes if not has_new_ca(node, swarm)]
            complete = not swarm.get("RootRotationInProgress")
            coming = [one for one in behind if one["state"] != "down" or one["id"] in self.params["awaited"]]
            if (not coming and (complete or behind)) or time.monotonic() - began >= self.params["wait"] + len(
                nodes
            ) // MEMBERS_A_SECOND:
                break
            time.sleep(1)
        if issuer(swarm) == self.params["replaces"]:
            raise Problem("the swarm still has its old CA")
        if not complete:
            self.require_known_cause(behind)
        return {"report": {"complete": complete}, "renewed": [node["ID"] for node in nodes if has_new_ca(node, swarm)]}

    def require_known_cause(self, behind: List[Dict[str, Any]]) -> None:
        """The controller takes the rotation for finished once its own nodes are, so any other obstacle has to fail
        them.
        """
        if not behind:
            raise Problem(
                "all members have a new certificate, but the swarm has not finished the rotation: see the leader's log"
            )
        strangers = [one for one in behind if one["id"] not in self.params["members"]]
        if strangers:
            raise Problem("the rotation is not finished: " + way_past(strangers))

    def current_key(self) -> str:
        return self.wait_for("the unlock key", lambda: self.engine.get("/swarm/unlockkey")["UnlockKey"])

    def read_unlock_key(self) -> Dict[str, Any]:
        if not (self.swarm()["Spec"].get("EncryptionConfig") or {}).get("AutoLockManagers"):
            raise Problem(
                "autolock is off, so the swarm has no unlock key to rotate: `docker swarm update --autolock=true` turns"
                " it on"
            )
        return {"key": self.current_key()}

    def renew_unlock_key(self) -> Dict[str, Any]:
        if digest(self.read_unlock_key()["key"]) == self.params["replaces"]:
            self.changes.append("made a new unlock key")
            self.update("/swarm", {}, rotateManagerUnlockKey="true")
            self.wait_for("the new unlock key", lambda: digest(self.current_key()) != self.params["replaces"])
        return {"key": self.current_key()}

    def confirm_unlock_key(self) -> Dict[str, Any]:
        key = self.params["unlock_key"].strip()
        if key != self.read_unlock_key()["key"]:
            raise Problem("swarm_unlock_key is not the swarm's current key")
        folder = os.path.join(self.engine.info()["DockerRootDir"], "swarm", "certificates")
        self.wait_for("this manager to lock its data with the new key", lambda: opens(folder, key))
        return {}


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "step": {"type": "str", "required": True, "choices": STEPS},
            "replaces": {"type": "str", "default": ""},
            "key_file": {"type": "str", "default": "", "no_log": False},
            "unlock_key": {"type": "str", "default": "", "no_log": True},
            "members": {"type": "list", "elements": "str", "default": []},
            "awaited": {"type": "list", "elements": "str", "default": []},
            "wait": {"type": "int", "default": 0},
        }
    )
    rotation = Rotation(Engine(), module.params)
    try:
        answer = getattr(rotation, module.params["step"].replace("-tokens", "-join-tokens").replace("-", "_"))()
    except (Problem, EngineError, OSError) as error:
        module.fail_json(msg=in_words(error), changes=rotation.changes)
        return
    module.exit_json(
        changed=bool(rotation.changes),
        changes=rotation.changes,
        **dict(answer, report=dict(answer.get("report", {}), v=1))
    )


if __name__ == "__main__":
    main()
