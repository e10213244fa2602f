"""Takes the lock of autolock off a manager's key file.

The engine forgets the unlock key when it forces a new cluster, and then cannot read its own key (moby #36852). Once the
manager has a leader again, it locks the file by itself with the same unlock key.
"""

import base64
import hashlib
import re
import textwrap

from typing import Dict, List, Tuple

from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.etcd_data import protobuf
from ansible.module_utils.swarm.raft.aes import aes_cbc_decrypt
from ansible.module_utils.swarm.raft.secretbox import unseal

KEY_PREFIX = "SWMKEY-1-"
AES_256_CBC = bytes.fromhex("60864801650304012a")
HMAC_SHA256 = bytes.fromhex("2a864886f70d0209")
SEQUENCE = 0x30
SECRETBOX = 1
RAFT_KEYS = ("raft-dek", "raft-dek-pending")
WRONG_KEY = "the swarm has autolock on, and swarm_unlock_key is not the key of this manager"
UNKNOWN_LOCK = (
    "the swarm has autolock on, and this manager's key is locked in a way that clusterctl cannot open (FIPS mode, or"
    " Docker before 18.06)"
)


class UnknownCipher(Problem):
    """The data may be sound, but only the engine can decrypt it."""


def is_locked(pem: str) -> bool:
    return bool(re.search(r"^(-----BEGIN |Proc-Type: 4,)ENCRYPTED", pem, re.M))


def der_leaves(data: bytes) -> List[bytes]:
    """Returns the values in DER, with all sequences flattened."""
    leaves: List[bytes] = []
    while data:
        tag, size, start = data[0], data[1], 2
        if size & 0x80:
            start += size & 0x7F
            size = int.from_bytes(data[2:start], "big")
        if start + size > len(data):
            raise ValueError("a value is cut off")
        value, data = data[start : start + size], data[start + size :]
        leaves += der_leaves(value) if tag == SEQUENCE else [value]
    return leaves


def pem_parts(pem: str) -> Tuple[Dict[str, str], bytes]:
    lines = [line for line in pem.splitlines() if not line.startswith("-----")]
    headers = {name: value.strip() for name, colon, value in (line.partition(":") for line in lines) if colon}
    return headers, base64.b64decode("".join(line for line in lines if ":" not in line))


def private_key(locked: bytes, secret: bytes) -> bytes:
    """Decrypts PKCS #8, which also proves the secret."""
    try:
        leaves = der_leaves(locked)
        (salt, rounds), (cipher, vector, data) = leaves[2:4], leaves[-3:]
    except (IndexError, ValueError):
        raise UnknownCipher(UNKNOWN_LOCK) from None
    if cipher != AES_256_CBC:
        raise UnknownCipher(UNKNOWN_LOCK)
    key = hashlib.pbkdf2_hmac(
        "sha256" if HMAC_SHA256 in leaves else "sha1", secret, salt, int.from_bytes(rounds, "big"), 32
    )
    padded = aes_cbc_decrypt(key, vector, data)
    try:
        plain = padded[: -padded[-1]]
        if plain[0] == SEQUENCE and der_leaves(plain)[0] == b"\0":
            return bytes(plain)
    except (IndexError, ValueError):
        pass
    raise Problem(WRONG_KEY)


def open_raft_key(header: str, secret: bytes) -> str:
    record = protobuf(base64.b64decode(header))
    if record.get(1) != SECRETBOX:
        raise UnknownCipher(UNKNOWN_LOCK)
    try:
        key = unseal(secret, record[3], record[2])
    except ValueError:
        raise Problem("the key of the swarm's log is damaged") from None
    return base64.b64encode(bytes([0x12, len(key)]) + key).decode()


def without_lock(pem: str, unlock_key: str) -> str:
    """Returns the key file as a manager without autolock has it."""
    if not is_locked(pem):
        return pem
    unlock_key = unlock_key.strip()
    if not unlock_key:
        raise Problem("the swarm has autolock on, and swarm_unlock_key is not set")
    if not re.fullmatch(KEY_PREFIX + r"[A-Za-z0-9+/]{43}", unlock_key):
        raise Problem(WRONG_KEY)
    secret = base64.b64decode(unlock_key[len(KEY_PREFIX) :] + "=")
    headers, locked = pem_parts(pem)
    body = base64.b64encode(private_key(locked, secret)).decode()
    headers.update({name: open_raft_key(headers[name], secret) for name in RAFT_KEYS if name in headers})
    headers["kek-version"] = "0"  # The manager only takes an unlock key with a newer version.
    lines = ["%s: %s" % header for header in sorted(headers.items())] + [""] + textwrap.wrap(body, 64)
    return "\n".join(["-----BEGIN PRIVATE KEY-----", *lines, "-----END PRIVATE KEY-----", ""])
