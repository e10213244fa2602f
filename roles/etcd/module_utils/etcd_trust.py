"""A member's part in a rotation of the authority. It first tries each change against all running members.

etcd reads its certificate, its key and the revoked certificates at each connection, but the trusted authorities only
when it starts.
"""

import base64
import os
import tempfile

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_machine import read_bytes, read_text
from ansible.module_utils.clusterctl_notes import sync_paths
from ansible.module_utils.clusterctl_problem import Problem, still_wrong
from ansible.module_utils.etcd_applied import use_applied_settings
from ansible.module_utils.etcd_client import Client
from ansible.module_utils.etcd_config import outdated, remember, write, write_revoked
from ansible.module_utils.etcd_converge import before_restart
from ansible.module_utils.etcd_names import hexadecimal
from ansible.module_utils.etcd_pem import certificates_in
from ansible.module_utils.etcd_service import start, wait_healthy


def find_member(node: Any) -> None:
    """A rotation applies no other setting, so it works with those that the member runs with."""
    use_applied_settings(node)
    node.address = node.find_address()


def staged(node: Any, name: str) -> str:
    """A cleanup removes the files that are named like this."""
    return os.path.join(node.s["config_dir"], ".clusterctl-next." + name)


def name_of(member: Dict[str, Any]) -> str:
    return str(member["name"] or hexadecimal(member["id"]))


def require_answers(node: Any, failure: str, **files: str) -> None:
    """Asks all members with other `files` than this node uses.

    `failure` has a place for the names of those that do not answer.
    """
    client = Client(dict(node.s, **files))

    def silent() -> str:
        members: List[Dict[str, Any]] = node.client.members(node.endpoint)
        names = [name_of(member) for member, status in zip(members, client.of_members(members)) if "error" in status]
        return failure % ", ".join(names) if names else ""

    wrong = still_wrong(silent, node.s["verify_wait"], node.s["retry_delay"])
    if wrong:
        raise Problem(wrong)


def require_certificates_from(node: Any, authorities: str, words: str) -> None:
    with tempfile.NamedTemporaryFile("w") as file:
        file.write(authorities)
        file.flush()
        require_answers(
            node, "these members of etcd do not answer, or have no certificate from " + words + ": %s", ca=file.name
        )


def distrust(node: Any) -> Dict[str, Any]:
    """The list of another authority would make the certificates valid again that the member's own has revoked."""
    if node.managed() and set(certificates_in(read_text(node.s["ca"]))[:1]) & set(
        certificates_in(node.module.params["authority"])
    ):
        write_revoked(node)
    return {}


def show_trust(node: Any) -> Dict[str, Any]:
    find_member(node)
    status = wait_healthy(node, node.s["verify_wait"])
    listed = {hexadecimal(member["id"]): name_of(member) for member in node.client.members(node.endpoint)}
    return {
        "trust": {
            "name": node.s["name"],
            "id": hexadecimal(status["member"]),
            "listed": listed,
            "loaded": not outdated(node),
            "certificate": read_text(node.s["crt"]),
            "authority": read_text(node.s["ca"]),
            "revoked": base64.b64encode(read_bytes(node.s["revoked"])).decode(),
        }
    }


def trust(node: Any) -> Dict[str, Any]:
    """Restarts the member with these authorities, unless it runs with them."""
    find_member(node)
    wanted = node.module.params["authority"]
    require_certificates_from(node, wanted, "a trusted authority")
    write_revoked(node)
    if read_text(node.s["ca"]) == wanted and not outdated(node):
        return {}
    before_restart(node)
    write(node, "ca", wanted)
    last_start = node.unit().get("InvocationID")
    start(node, "restart")
    if still_wrong(lambda: node.unit().get("InvocationID") == last_start, node.s["wait"], 0.1):
        raise Problem("%s has not restarted within %d s" % (node.s["unit"], node.s["wait"]))
    wait_healthy(node)
    remember(node)
    return {}


def request_anew(node: Any) -> Dict[str, Any]:
    """The member gets a new key too, because a stolen one would work with the new certificate."""
    find_member(node)
    key = node.must("openssl", "genpkey", "-algorithm", "EC", "-pkeyopt", "ec_paramgen_curve:P-256")
    node.files.replace(staged(node, "key"), key.encode(), 0o600, node.s["user"], node.s["user"])
    return {
        "address": node.address,
        "csr": node.must("openssl", "req", "-new", "-key", staged(node, "key"), "-subj", "/CN=" + node.s["name"]),
    }


def try_certificate(node: Any) -> Dict[str, Any]:
    find_member(node)
    node.files.replace(staged(node, "crt"), node.module.params["certificate"].encode(), 0o644, "root", "root")
    require_answers(
        node,
        "these members of etcd do not answer, or do not trust the new authority yet: %s",
        crt=staged(node, "crt"),
        key=staged(node, "key"),
    )
    return {}


def use_certificate(node: Any) -> Dict[str, Any]:
    find_member(node)
    was_current = not outdated(node)
    for name in ("key", "crt"):
        os.rename(staged(node, name), node.s[name])
    sync_paths(os.path.dirname(node.s["key"]))
    node.changes.append("replaced the key and the certificate")
    if was_current:  # The next update has no reason to restart the member.
        remember(node)
    wait_healthy(node)
    return {}


def try_authority(node: Any) -> Dict[str, Any]:
    find_member(node)
    require_certificates_from(node, node.module.params["authority"], "the new authority")
    return {}
