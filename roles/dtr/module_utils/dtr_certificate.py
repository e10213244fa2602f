"""The certificate that all replicas show to clients."""

import os

from typing import Any, Dict

from ansible.module_utils.clusterctl_notes import sync_paths
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.dtr_settings import KEY


def prepare(node: Any) -> Dict[str, Any]:
    """A certificate request when a new one is needed: the registry is not there yet, or shows one that is not good
    enough any more.
    """
    node.follow()
    needed = not node.s["own_certificate"] and is_needed(node)
    if needed and node.dry:
        node.changes.append("gave the registry a new certificate")
    return {"csr": new_request(node) if needed and not node.dry else "", "changed": bool(node.changes)}


def is_needed(node: Any) -> bool:
    """Who joins gets the certificate from the others."""
    here = node.here()
    if here and not node.note.get("began"):
        web = node.web(here[0])
        left = web.seconds_left()
        # One that does not answer at all has to be started first, with the certificate that it has.
        return bool(web.certificate()) if left is None else left < node.s["certificate_renew_days"] * 86400
    if not node.s["may_install"] or any(replica.node != node.name for replica in node.replicas()):
        return False
    return not here or node.web(here[0]).seconds_left() is None


def new_request(node: Any) -> str:
    """Makes the key where it is used, and the request that the control host signs."""
    os.makedirs(os.path.dirname(KEY), 0o700, exist_ok=True)
    old = os.umask(0o077)
    try:
        run(node, "genpkey", "-algorithm", "RSA", "-pkeyopt", "rsa_keygen_bits:2048", "-out", KEY)
    finally:
        os.umask(old)
    sync_paths(KEY)
    return run(node, "req", "-new", "-key", KEY, "-subj", "/CN=registry")


def run(node: Any, *words: str) -> str:
    """The output of openssl."""
    code, out, error = node.module.run_command(["openssl"] + list(words))
    if code != 0:
        raise Problem("openssl %s: %s" % (words[0], (error or out).strip()))
    return str(out)
