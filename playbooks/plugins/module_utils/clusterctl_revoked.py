"""Whose certificates an authority has signed, and the list of those that are not valid any more."""

import base64
import os
import shutil
import tempfile
import time

from typing import Any, Dict, List, Optional

from ansible.module_utils.clusterctl_notes import read_note, sync_paths, write_note
from ansible.module_utils.clusterctl_problem import Problem

NOTE, LIST = "certificates.json", "revoked.crl"
CONFIG = """[ca]
default_ca=authority
[authority]
database=%(folder)s/index
crlnumber=%(folder)s/number
default_md=sha256
default_crl_days=36500
crl_extensions=extensions
[extensions]
authorityKeyIdentifier=keyid
"""
# A line of openssl's index: revoked, its end (which nobody looks at), since when, serial number, file, subject.
ENTRY = "R\t20991231235959Z\t%s\t%s\tunknown\t/CN=%s\n"


class Certificates:
    """The note beside an authority: {"v": 1, "certificates": {serial: {"name", "revoked"?}}, "listed": serials in the
    list of revoked ones}.

    `authority` runs openssl and knows its files. Its lock is held.
    """

    def __init__(self, authority: Any) -> None:
        self.authority = authority
        self.note_file, self.list_file = (os.path.join(authority.directory, name) for name in (NOTE, LIST))
        stored = read_note(self.note_file)
        if not stored and any(map(os.path.exists, (self.note_file, self.list_file))):
            raise Problem(
                "%s is missing or damaged, and without it revoked certificates would be valid again: restore it from a"
                " backup, or remove it and %s if no machine that was removed by force can come back"
                % (self.note_file, self.list_file)
            )
        self.note = dict({"v": 1, "certificates": {}, "listed": None}, **stored)
        self.known: Dict[str, Dict[str, str]] = self.note["certificates"]

    def save(self) -> None:
        write_note(self.note_file, self.note, durable=True)

    def serial(self, certificate: str) -> str:
        return str(self.authority.openssl("x509", "-noout", "-serial", data=certificate)).strip().partition("=")[2]

    def is_revoked(self, certificate: str) -> bool:
        return "revoked" in self.known.get(self.serial(certificate), {})

    def remember(self, name: str, certificate: str) -> None:
        """Without it a certificate could not be revoked when its machine is gone."""
        serial = self.serial(certificate)
        if serial not in self.known:
            self.known[serial] = {"name": name}
            self.save()

    def revoke(self, names: List[str]) -> bool:
        """Ends all certificates of these nodes that there are now; true when there were any."""
        ending = [entry for entry in self.known.values() if entry["name"] in names and "revoked" not in entry]
        for entry in ending:
            entry["revoked"] = time.strftime("%y%m%d%H%M%SZ", time.gmtime())
        if ending:
            self.save()
        return bool(ending)

    def take_over(self, serials: List[str]) -> None:
        """Adds certificates that another controller has revoked. The next list is made anew."""
        for serial in serials:
            self.known.setdefault(serial, {"name": "unknown"}).setdefault(
                "revoked", time.strftime("%y%m%d%H%M%SZ", time.gmtime())
            )
        self.note["listed"] = None
        self.save()

    def revoked_serials(self) -> List[str]:
        return sorted(serial for serial, entry in self.known.items() if "revoked" in entry)

    def list_is_current(self) -> bool:
        return (
            self.note["listed"] == self.revoked_serials()
            and os.path.exists(self.list_file)
            and os.path.getsize(self.list_file) > 0
        )

    def unchanged_list(self, certificate: str) -> Optional[str]:
        """Returns the list of revoked certificates, or None if it is outdated or this certificate has not been
        remembered yet.
        """
        return (
            self.revoked()
            if self.list_is_current() and (not certificate or self.serial(certificate) in self.known)
            else None
        )

    def revoked(self) -> str:
        """The list of revoked certificates (DER, in base64).

        It is made anew only when it lacks one: a new text would be a change on each node.
        """
        if not self.list_is_current():
            serials = self.revoked_serials()
            self.write_list(serials)
            self.note["listed"] = serials
            self.save()
        with open(self.list_file, "rb") as handle:
            return base64.b64encode(handle.read()).decode()

    def write_list(self, serials: List[str]) -> None:
        scratch = tempfile.mkdtemp(prefix=".list-", dir=self.authority.directory)
        try:
            entries = [
                ENTRY % (self.known[serial]["revoked"], serial, self.known[serial]["name"]) for serial in serials
            ]
            for name, text in (
                ("index", "".join(entries)),
                ("number", "%X\n" % int(time.time())),
                ("config", CONFIG % {"folder": scratch}),
            ):
                with open(os.path.join(scratch, name), "w", encoding="utf-8") as handle:
                    handle.write(text)
            made, ready = os.path.join(scratch, "list.pem"), os.path.join(scratch, "list.der")
            self.authority.openssl(
                "ca",
                "-gencrl",
                "-config",
                os.path.join(scratch, "config"),
                "-keyfile",
                self.authority.key,
                "-cert",
                self.authority.certificate,
                "-out",
                made,
            )
            # Newer releases of etcd read this form only.
            self.authority.openssl("crl", "-in", made, "-outform", "DER", "-out", ready)
            sync_paths(ready)
            os.rename(ready, self.list_file)
        finally:
            shutil.rmtree(scratch, ignore_errors=True)
