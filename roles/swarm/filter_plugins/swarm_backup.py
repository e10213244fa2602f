"""These filters prepare the restore of a swarm on the control host."""

import base64
import json
import os
import re
import tarfile

from importlib import util
from typing import Any, Callable, Dict, List, Mapping

from ansible.errors import AnsibleFilterError

ABOUT, KEY = "clusterctl-backup.json", "certificates/swarm-node.key"
# A sealed key of the log is a record with the algorithm 1, a box of 48 bytes and a nonce of 24. An open one has only its 32 bytes.
SEALED = re.compile(rb"\x08\x01\x12\x30(.{48})\x1a\x18(.{24})", re.S)
OPEN = b"\x12\x20"


def _secretbox() -> Any:
    spec: Any = util.spec_from_file_location("swarm_secretbox", os.path.join(os.path.dirname(os.path.abspath(__file__)), "../module_utils/swarm_secretbox.py"))
    module = util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module


def opened_header(name: str, value: str, secret: bytes) -> str:
    if name == "kek-version":
        return "0"  # The manager locks its key again when the swarm's unlock key has a higher version.
    if name not in ("raft-dek", "raft-dek-pending"):
        return value
    sealed = SEALED.fullmatch(base64.b64decode(value))
    if not sealed:
        raise AnsibleFilterError("the swarm of this backup runs in FIPS mode, which only Docker's own procedure can restore")
    return base64.b64encode(OPEN + _secretbox().unseal(secret, sealed.group(2), sealed.group(1))).decode()


def opened_key(locked: str, unlock_key: str) -> str:
    """Returns the file of a manager's key as it would be without autolock. Raises ValueError for a wrong unlock key."""
    from cryptography.hazmat.primitives import serialization  # Ansible needs this library too. Loading it would slow down every other run.
    secret = base64.b64decode(unlock_key.strip().rpartition("-")[2] + "==")
    own = r"(?m)^((?:kek|raft)-[\w-]+): (.*)\n"
    headers = "".join("%s: %s\n" % (name, opened_header(name, value, secret)) for name, value in re.findall(own, locked))
    key = serialization.load_pem_private_key(re.sub(own, "", locked).replace("-----\n\n", "-----\n").encode(), secret)
    plain: str = key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()).decode()
    return plain.replace("-----\n", "-----\n" + headers + "\n", 1)


def first_members(path: str) -> Dict[str, str]:
    """Reads the description and the key, which stand before the large files."""
    found: Dict[str, str] = {}
    with tarfile.open(path, "r|gz") as archive:
        for entry in archive:
            content = archive.extractfile(entry) if entry.name in (ABOUT, KEY) else None
            if content:
                found[entry.name] = content.read().decode()
            if len(found) == 2:
                return found
    raise tarfile.TarError("it lacks the manager's key")


def swarm_backup_key(path: str, unlock_key: str) -> str:
    """Returns the manager's key from the archive, opened. The engine cannot force a new cluster from a locked one."""
    try:
        found = first_members(path)
    except (OSError, EOFError, tarfile.TarError) as error:
        raise AnsibleFilterError("the backup holds no usable data of the swarm: %s" % error) from error
    if "ENCRYPTED" not in found[KEY]:
        return found[KEY]
    try:
        return opened_key(found[KEY], json.loads(found[ABOUT]).get("unlock_key") or unlock_key)
    except ValueError as error:
        raise AnsibleFilterError("the backup is locked (autolock): set swarm_unlock_key to the key that was valid when it was made") from error


def swarm_addresses(hostvars: Mapping[str, Any], hosts: List[str]) -> List[str]:
    return [hostvars[name].get("ansible_host", name) for name in hosts if name in hostvars]


class FilterModule:
    def filters(self) -> Dict[str, Callable[..., Any]]:
        return {"swarm_backup_key": swarm_backup_key, "swarm_addresses": swarm_addresses}
