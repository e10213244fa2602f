"""A certificate authority on the control host, which signs the certificates of one service."""

import fcntl
import hashlib
import os
import pathlib
import shutil
import tempfile
import time

from typing import Any, Dict, List, Optional, Tuple

from ansible.module_utils.clusterctl_network import NAME, as_address
from ansible.module_utils.clusterctl_notes import sync_paths
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_revoked import LIST, NOTE, Certificates

# Extensions of an authority, in a configuration of openssl, and of the certificates that it signs.
AUTHORITY = (
    "[req]\ndistinguished_name=dn\n[dn]\n[ca]\nbasicConstraints=critical,CA:true,pathlen:0\n"
    "keyUsage=critical,keyCertSign,cRLSign\nsubjectKeyIdentifier=hash\n"
)
CERTIFICATE = (
    "basicConstraints=critical,CA:false\nkeyUsage=critical,digitalSignature\nextendedKeyUsage=serverAuth,clientAuth\n"
    "subjectKeyIdentifier=hash\nauthorityKeyIdentifier=keyid\nsubjectAltName=%s\n"
)
STORE_SECONDS = 60


def is_filled(path: str) -> bool:
    """An empty file is what a power cut leaves of one that was being written."""
    return os.path.isfile(path) and os.path.getsize(path) > 0


def wait_until_stored(path: str) -> None:
    """A group of controllers lists its stored files in pki/.stored.

    A key that only this machine has would be lost with it.
    """
    digest = hashlib.sha256(pathlib.Path(path).read_bytes()).hexdigest()
    for listing in [folder / ".stored" for folder in pathlib.Path(path).parents][:3]:
        end = time.monotonic() + STORE_SECONDS
        while listing.exists() and digest not in listing.read_text():
            if time.monotonic() > end:
                raise Problem("the leading controller has not stored %s: see clusterctl controller ls" % path)
            time.sleep(0.1)


def write(path: str, text: str) -> str:
    """Writes a file of the scratch folder, which only its owner can enter, and returns its path."""
    with open(path, "w") as handle:
        handle.write(text)
    return path


class Authority:
    """The files of one authority, and `openssl` that works with them."""

    def __init__(self, module: Any, subfolder: str = "", **params: Any) -> None:
        """`params` replace the options of clusterctl_ca.

        An authority in a `subfolder` shares the directory's lock and revoked certificates.
        """
        self.module = module
        self.params: Dict[str, Any] = dict(module.params, **params)
        self.directory: str = self.params["directory"]
        self.key = os.path.join(self.directory, subfolder, "ca.key")
        self.certificate = os.path.join(self.directory, subfolder, "ca.crt")
        self.changed = False

    def attempt(self, *arguments: str, data: Optional[str] = None) -> Tuple[str, str]:
        """(output, "") of openssl, or ("", what it said against it)."""
        # The public authorities of the system are of no use here, and take long to read.
        code, out, error = self.module.run_command(
            ["openssl"] + list(arguments), data=data, environ_update={"SSL_CERT_FILE": os.devnull}
        )
        return (out, "") if code == 0 else ("", (error or out).strip() or "exit code %d" % code)

    def openssl(self, *arguments: str, data: Optional[str] = None) -> str:
        """The output of openssl, which has to succeed."""
        out, error = self.attempt(*arguments, data=data)
        if error:
            raise Problem("openssl %s: %s" % (arguments[0], error))
        return out

    def lock(self) -> Any:
        """Held as long as the result is kept open."""
        os.makedirs(self.directory, 0o700, exist_ok=True)  # another run may make it at the same moment
        held = open(os.path.join(self.directory, ".lock"), "w")
        fcntl.flock(held, fcntl.LOCK_EX)
        return held

    def ensure(self) -> None:
        """Makes the authority unless it is there."""
        if not is_filled(self.certificate):
            self.make()
            return
        if not is_filled(self.key):
            raise Problem(
                "%s is missing or empty, but %s is there: restore it from a backup" % (self.key, self.certificate)
            )
        if os.stat(self.key).st_mode & 0o077:
            os.chmod(self.key, 0o600)
            self.changed = True

    def make(self) -> None:
        """Key first, certificate second, both by rename: a key alone has signed nothing yet and is made anew."""
        scratch = tempfile.mkdtemp(prefix=".new-", dir=self.directory)
        try:
            key, certificate = os.path.join(scratch, "ca.key"), os.path.join(scratch, "ca.crt")
            config = write(os.path.join(scratch, "ca.cnf"), AUTHORITY)
            old = os.umask(0o077)
            try:
                self.openssl("genpkey", "-algorithm", "EC", "-pkeyopt", "ec_paramgen_curve:P-256", "-out", key)
            finally:
                os.umask(old)
            self.openssl(
                "req",
                "-new",
                "-x509",
                "-key",
                key,
                "-sha256",
                "-days",
                str(self.params["authority_days"]),
                "-subj",
                "/CN=" + self.params["common_name"],
                "-config",
                config,
                "-extensions",
                "ca",
                "-out",
                certificate,
            )
            sync_paths(key, certificate)
            os.chmod(key, 0o600)
            for name in (NOTE, LIST):  # of an earlier authority
                if os.path.exists(os.path.join(self.directory, name)):
                    os.unlink(os.path.join(self.directory, name))
            os.rename(key, self.key)
            os.rename(certificate, self.certificate)
            sync_paths(self.directory)
        finally:
            shutil.rmtree(scratch, ignore_errors=True)
        self.changed = True

    def subject_alternatives(self) -> List[str]:
        """The wanted names as openssl writes them."""
        wanted = set()
        for text in self.params["alternatives"]:
            address = as_address(text)
            # Behind a % (the zone of an IPv6 address) any text may stand, also a further line for the configuration of
            # openssl.
            if address is not None and "%" not in text:
                wanted.add("IP:%s" % address)
            elif NAME.match(text):
                wanted.add("DNS:%s" % text.lower())
            else:
                raise Problem("%r is neither an address nor a host name" % text)
        return sorted(wanted)

    def names_in(self, path: str) -> List[str]:
        """The names of a certificate, as in subject_alternatives."""
        text = self.openssl("x509", "-in", path, "-noout", "-ext", "subjectAltName")
        found = set()
        for part in [part.strip() for part in text.replace("\n", ",").split(",")]:
            if part.startswith("IP Address:"):
                found.add("IP:%s" % as_address(part[len("IP Address:") :]))
            elif part.startswith("DNS:"):
                found.add(part)
        return sorted(found)

    def is_current(self, scratch: str) -> bool:
        """Tells whether the certificate in use can stay."""
        if "BEGIN CERTIFICATE" not in self.params["certificate"]:
            return False
        path = write(os.path.join(scratch, "now.crt"), self.params["certificate"])
        if self.attempt("verify", "-CAfile", self.certificate, path)[1]:
            return False
        if self.attempt("x509", "-in", path, "-noout", "-checkend", str(self.params["renew_days"] * 86400))[1]:
            return False
        public = self.openssl("x509", "-in", path, "-noout", "-pubkey")
        if public.strip() != self.openssl("req", "-noout", "-pubkey", data=self.params["csr"]).strip():
            return False
        if self.params["revocable"] and Certificates(self).is_revoked(self.params["certificate"]):
            return False
        return self.names_in(path) == self.subject_alternatives()

    def sign(self) -> str:
        """The certificate for the request: the one in use, or a new one."""
        name = self.params["name"]
        if not NAME.match(name):
            raise Problem("%r cannot be the name in a certificate" % name)
        if "BEGIN CERTIFICATE REQUEST" not in self.params["csr"]:
            raise Problem("the certificate request of %s is empty or damaged" % name)
        scratch = tempfile.mkdtemp(prefix=".sign-", dir=self.directory)
        try:
            if self.is_current(scratch):
                return self.params["certificate"]
            subject = self.openssl(
                "req", "-noout", "-verify", "-subject", "-nameopt", "RFC2253", data=self.params["csr"]
            )
            if "subject=CN=%s" % name not in subject.splitlines():
                raise Problem("the certificate request of %s is for %s" % (name, subject.strip()))
            extensions = write(os.path.join(scratch, "ext.cnf"), CERTIFICATE % ",".join(self.subject_alternatives()))
            request = write(os.path.join(scratch, "csr.pem"), self.params["csr"])
            self.changed = True
            return self.openssl(
                "x509",
                "-req",
                "-in",
                request,
                "-CA",
                self.certificate,
                "-CAkey",
                self.key,
                "-sha256",
                "-set_serial",
                "0x%s" % os.urandom(16).hex(),
                "-days",
                str(self.params["days"]),
                "-extfile",
                extensions,
            )
        finally:
            shutil.rmtree(scratch, ignore_errors=True)

    def run(self) -> Dict[str, Any]:
        """The result of the module."""
        with self.lock():
            return self.issue()

    def issue(self) -> Dict[str, Any]:
        """Does the work of `run` for a caller that holds the lock."""
        if self.params["revoke"] and not is_filled(self.certificate):
            return {"certificate": "", "authority": "", "revoked": "", "changed": False}  # it has signed nothing
        self.ensure()
        wait_until_stored(self.key)
        wait_until_stored(self.certificate)
        with open(self.certificate) as handle:
            authority = handle.read()
        if self.attempt("x509", "-noout", "-checkend", "0", data=authority)[1]:
            raise Problem("%s is not a valid certificate, or has expired" % self.certificate)
        if self.params["has_data"] and self.params["authority"].strip() not in ("", authority.strip()):
            raise Problem(
                "%s holds data of a cluster with another certificate authority than %s: give back that cluster's"
                " directory (clusterctl_pki_dir), or clean the node first" % (self.params["name"], self.certificate),
                "etcd_cluster_id",
            )
        certificate = self.sign() if self.params["name"] else ""
        return {
            "certificate": certificate,
            "authority": authority,
            "revoked": self.revoked(certificate),
            "changed": self.changed,
        }

    def preview(self) -> Dict[str, Any]:
        """Returns the result of the module in check mode."""
        pending = {"certificate": "", "authority": "", "revoked": "", "changed": True}
        if (
            self.params["revoke"]
            or not is_filled(self.certificate)
            or not is_filled(self.key)
            or os.stat(self.key).st_mode & 0o077
        ):
            return pending
        with tempfile.TemporaryDirectory() as scratch:
            if self.params["name"] and not self.is_current(scratch):
                return pending
        certificate = self.params["certificate"] if self.params["name"] else ""
        revoked = Certificates(self).unchanged_list(certificate) if self.params["revocable"] else ""
        if revoked is None:
            return pending
        with open(self.certificate) as handle:
            return {"certificate": certificate, "authority": handle.read(), "revoked": revoked, "changed": False}

    def revoked(self, certificate: str) -> str:
        """The list of revoked certificates, after this one was remembered and those of O(revoke) have ended."""
        if not self.params["revocable"]:
            return ""
        known = Certificates(self)
        if certificate:
            known.remember(self.params["name"], certificate)
        self.changed = known.revoke(self.params["revoke"]) or self.changed
        return known.revoked()
