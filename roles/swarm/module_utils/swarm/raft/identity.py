"""Checks the certificate and key with which a manager proves who it is."""

import base64
import binascii
import os
import re
import ssl
import subprocess

from ansible.module_utils.clusterctl_certificate import X509
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_transfer import discard, new_file

KEY, CERTIFICATE, AUTHORITY = ("certificates/swarm-" + name for name in ("node.key", "node.crt", "root-ca.crt"))


def subject_part(folder: str, part: str) -> str:
    command = X509 + ["-in", os.path.join(folder, CERTIFICATE), "-noout", "-subject"]
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, check=False)
    found = re.search(r"\b%s ?= ?(\w+)" % part, done.stdout.decode(errors="replace"))
    return found.group(1) if found else ""


def swarm_id_in(folder: str) -> str:
    """Returns the id of the swarm that has issued the node's certificate, or "". A manager without a majority does not
    tell it.
    """
    return subject_part(folder, "O")


def member_id_in(folder: str) -> str:
    return subject_part(folder, "CN")


def for_openssl(key: bytes) -> bytes:
    """OpenSSL refuses the swarm's own headers."""
    return re.sub(rb"(?m)^(kek|raft)-.*\n", b"", key).replace(b"-----\n\n", b"-----\n")


def has_expired(certificate: str) -> bool:
    done = subprocess.run(
        X509 + ["-in", certificate, "-noout", "-checkend", "0"],
        stdout=subprocess.PIPE,
        stderr=subprocess.DEVNULL,
        check=False,
    )
    return b"will expire" in done.stdout


def check_authority(folder: str) -> None:
    """No engine starts a swarm without the certificate of its CA."""
    try:
        ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).load_verify_locations(os.path.join(folder, AUTHORITY))
    except OSError as error:
        raise Problem(
            "%s is missing or damaged: copy it from another node" % os.path.join(folder, AUTHORITY)
        ) from error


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
        with open(path, "wb") as handle:
            handle.write(for_openssl(key))
        context.load_cert_chain(os.path.join(folder, CERTIFICATE), path, lambda: passphrase_of(unlock_key))
    except ssl.SSLError as error:
        raise Problem(
            "the manager's key does not fit its certificate or the unlock key (%s)" % (error.reason or error)
        ) from error
    finally:
        discard(path)
