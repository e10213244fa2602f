"""Lets the CA of a swarm sign a manager's certificate again, with a time that is over.

The argument is the engine's folder `swarm`.
"""

import datetime
import pathlib
import sys

import ansible.module_utils
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization

TOP = pathlib.Path(__file__).resolve().parents[2]
HELPERS = [TOP / "playbooks/plugins/module_utils", *TOP.glob("roles/*/module_utils")]
ansible.module_utils.__path__.extend(map(str, HELPERS))

from ansible.module_utils.etcd_data import protobuf  # noqa: E402
from ansible.module_utils.swarm.recovery.new_member import CA_KEY, ROOT_CA, SavedManager  # noqa: E402


def expire(folder):
    path = folder / "certificates/swarm-node.crt"
    authority = protobuf(SavedManager(str(folder), path.with_suffix(".key").read_text()).cluster()[ROOT_CA])
    old = x509.load_pem_x509_certificate(path.read_bytes())
    end = datetime.datetime.now(datetime.timezone.utc) - datetime.timedelta(minutes=1)
    new = x509.CertificateBuilder(
        old.issuer, old.subject, old.public_key(), old.serial_number, extensions=list(old.extensions)
    )
    new = new.not_valid_before(end - datetime.timedelta(hours=1)).not_valid_after(end)
    path.write_bytes(
        new.sign(serialization.load_pem_private_key(authority[CA_KEY], None), hashes.SHA256()).public_bytes(
            serialization.Encoding.PEM
        )
    )


if __name__ == "__main__":
    expire(pathlib.Path(sys.argv[1]))
