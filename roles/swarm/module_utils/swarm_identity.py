"""Checks the certificate and key with which a manager proves who it is."""

import base64
import binascii
import os
import re
import ssl

from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_transfer import discard, new_file

KEY, CERTIFICATE, AUTHORITY = ("certificates/swarm-" + name for name in ("node.key", "node.crt", "root-ca.crt"))


def passphrase_of(unlock_key: str) -> bytes:
    try:
        return base64.b64decode(unlock_key.strip().rpartition("-")[2] + "==")
    except binascii.Error:
        return b""


def check_key(folder: str, key: bytes, unlock_key: str) -> None:
    """Fails unless the unlock key opens `key`, and that belongs to the certificate in the swarm's folder."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    path = new_file("node.key")
    try:
        with open(path, "wb") as handle:  # OpenSSL refuses the swarm's own headers.
            handle.write(re.sub(rb"(?m)^(kek|raft)-.*\n", b"", key).replace(b"-----\n\n", b"-----\n"))
        context.load_cert_chain(os.path.join(folder, CERTIFICATE), path, lambda: passphrase_of(unlock_key))
    except ssl.SSLError as error:
        raise Problem("the manager's key does not fit its certificate or the unlock key (%s)" % (error.reason or error)) from error
    finally:
        discard(path)
