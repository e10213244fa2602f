"""Makes the files of a saved manager those of the machine that they are restored on, before its engine reads them.

Another machine needs a member id of its own. With the saved one, the saved machine would get its tasks as soon as it
boots again.
"""

import base64
import glob
import os
import re
import secrets
import string
import subprocess
import tempfile
import time

from typing import Any, Dict

from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.etcd_data import protobuf
from ansible.module_utils.swarm.raft.identity import AUTHORITY, CERTIFICATE, for_openssl, swarm_id_in
from ansible.module_utils.swarm.raft.node_key import SECRETBOX, UnknownCipher
from ansible.module_utils.swarm.raft.secretbox import seal
from ansible.module_utils.swarm.raft.store import CREATE, SEGMENTS, Damaged, files_in, read_store
from ansible.module_utils.swarm.raft.wal import MEMBERSHIP, ORDINARY, append_entry, message, own_raft_id

# These are values and fields of swarmkit's messages.
MANAGER, ACCEPTED, DRAIN, ROTATE = 1, 1, 2, 5
ROOT_CA, CA_KEY, CA_CERTIFICATE, DATA_PORT = 4, 1, 2, 13
SETTINGS = """[req]
prompt = no
distinguished_name = subject
[subject]
O = {swarm}
OU = swarm-manager
CN = {member}
[manager]
basicConstraints = critical, CA:FALSE
keyUsage = critical, digitalSignature, keyEncipherment
extendedKeyUsage = serverAuth, clientAuth
subjectAltName = DNS:swarm-manager, DNS:{member}, DNS:swarm-ca
"""
SIGNING = (
    "req -new -config settings -key node.key -out request",
    (
        "x509 -req -in request -CA ca.crt -CAkey ca.key -CAcreateserial -sha256 -days 90 -extfile settings -extensions"
        " manager -out node.crt"
    ),
)


class SavedManager:
    """`key` is the content of the key file in `folder`, without its lock."""

    def __init__(self, folder: str, key: str) -> None:
        header, segments = re.search(r"(?m)^raft-dek: (.*)$", key), glob.glob(
            os.path.join(glob.escape(folder), SEGMENTS)
        )
        if not header or not segments:
            raise Problem("the archive of the swarm lacks the log or its key")
        self.folder, self.key, self.segment = folder, key, max(segments)
        self.log_key = protobuf(base64.b64decode(header.group(1)))[2]

    def append(self, kind: int, payload: bytes) -> None:
        nonce = os.urandom(24)
        with open(self.segment, "r+b") as handle:
            append_entry(handle, kind, message({1: SECRETBOX, 2: seal(self.log_key, nonce, payload), 3: nonce}))

    def move_vote(self, member_id: str, address: str) -> None:
        """A forced cluster keeps the old record of its voter, unless an entry adds it again with another address."""
        with open(self.segment, "rb") as handle:
            raft_id = own_raft_id(handle.fileno())
        for step in ("", address):
            record = message({1: raft_id, 2: member_id.encode(), 3: step.encode()})
            self.append(MEMBERSHIP, message({1: 0, 2: 0, 3: raft_id, 4: record}))  # id, "add", voter, its record

    def cluster(self) -> Dict[int, Any]:
        try:
            return dict(
                protobuf(next(iter(read_store(files_in(self.folder), self.key).objects["clusters"].values()), b""))
            )
        except (Damaged, UnknownCipher):
            return {}

    def add_member(self) -> str:
        """Returns the id of a new, drained manager, or "" if the swarm's data has no usable key of its CA.

        The engine would make the entry itself, but then also a default ingress network. ROTATE lets it replace the
        saved machine's key.
        """
        cluster = self.cluster()
        authority = protobuf(cluster.get(ROOT_CA, b""))
        if not authority.get(CA_KEY) or b"ENCRYPTED" in authority[CA_KEY]:
            return ""
        member_id = "".join(secrets.choice(string.ascii_lowercase + string.digits) for _ in range(25))
        self.sign(member_id, authority)
        name, now = member_id.encode(), message({1: int(time.time())})
        meta, spec = message({1: message({1: 1}), 2: now, 3: now}), message({2: MANAGER, 3: ACCEPTED, 4: DRAIN})
        certificate = message({1: MANAGER, 3: message({1: ROTATE}), 5: name})
        node = message({1: name, 2: meta, 3: spec, 8: certificate, 9: MANAGER, 11: cluster.get(DATA_PORT, 0)})
        self.append(ORDINARY, message({2: message({1: CREATE, 2: node})}))
        return member_id

    def sign(self, member_id: str, authority: Dict[int, Any]) -> None:
        files = {
            "settings": SETTINGS.format(swarm=swarm_id_in(self.folder), member=member_id).encode(),
            "node.key": for_openssl(self.key.encode()),
            "ca.key": authority[CA_KEY],
            "ca.crt": authority[CA_CERTIFICATE],
        }
        with tempfile.TemporaryDirectory(dir=self.folder) as work:
            for name, content in files.items():
                with open(os.path.join(work, name), "wb") as handle:
                    handle.write(content)
            for command in SIGNING:
                done = subprocess.run(
                    ["openssl", *command.split()],
                    cwd=work,
                    stdin=subprocess.DEVNULL,
                    stderr=subprocess.PIPE,
                    check=False,
                )
                if done.returncode:
                    raise Problem(
                        "openssl cannot make the new manager's certificate: "
                        + " ".join(done.stderr.decode(errors="replace").split())
                    )
            os.replace(os.path.join(work, "node.crt"), os.path.join(self.folder, CERTIFICATE))
            os.replace(
                os.path.join(work, "ca.crt"), os.path.join(self.folder, AUTHORITY)
            )  # The saved file may lag behind a rotation.
