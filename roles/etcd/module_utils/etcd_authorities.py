"""The authorities of etcd on the control host: which of them signs, and which the members have to trust.

The directory holds the present authority, during a rotation the new one in next/, and the note authorities.json:

  phase   is set only during a rotation. trust: the members learn the new authority. issue: all have learnt it, so it
          signs.
          drop: all have its certificates, so they may forget the others.
  signs   says whether the present authority can sign in the phase trust: its key is here, and all members trust it.
  old     lists the other authorities that the members trust. They stay trusted in and after the phase drop only with
          `keep`.
  former  lists all that the members have ever trusted, so that a machine that returns with one of them is recognised.
  order   is the clusterctl_order of the last finished rotation.
"""

import base64
import os
import tempfile

from typing import Any, Dict, List, Optional

from ansible.module_utils.clusterctl_authority import Authority, is_filled, write
from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.clusterctl_network import as_address
from ansible.module_utils.clusterctl_notes import read_note, write_note
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_revoked import Certificates
from ansible.module_utils.etcd_pem import certificates_in

NOTE, NEXT = "authorities.json", "next"
COMMON_NAME = "clusterctl etcd"


def text_of(authority: Any) -> str:
    return "".join(certificates_in(read_text(authority.certificate))[:1])


def is_complete(authority: Any) -> bool:
    return bool(is_filled(authority.key) and is_filled(authority.certificate))


def has_signed(authority: Any, certificate: str) -> bool:
    return bool(certificate) and not authority.attempt("verify", "-CAfile", authority.certificate, data=certificate)[1]


class Authorities:
    """The caller holds the directory's lock, unless it only reads."""

    def __init__(self, module: Any) -> None:
        self.module, self.params = module, module.params
        self.present, self.next = self.authority(), self.authority(NEXT)
        self.note_file = os.path.join(self.params["directory"], NOTE)
        stored = read_note(self.note_file)
        if not stored and os.path.exists(self.note_file):
            raise Problem(
                "%s is damaged, and it says which authorities the members of etcd trust: restore it from a backup"
                % self.note_file
            )
        self.note: Dict[str, Any] = dict(
            {"v": 1, "phase": "", "signs": False, "keep": False, "old": [], "former": [], "order": ""}, **stored
        )
        if self.note["phase"] and not is_complete(self.next):
            raise Problem(
                "%s lacks the new authority of an unfinished rotation: restore it from a backup"
                % os.path.dirname(self.next.key)
            )

    def authority(self, subfolder: str = "", **params: Any) -> Any:
        return Authority(
            self.module, subfolder, **dict({"common_name": COMMON_NAME, "revocable": True, "has_data": False}, **params)
        )

    def save(self, **values: Any) -> bool:
        """Returns whether the note has changed."""
        if dict(self.note, **values) == self.note:
            return False
        self.note.update(values)
        write_note(self.note_file, self.note, durable=True)
        return True

    def newest(self) -> Any:
        return self.next if self.note["phase"] else self.present

    def trusted(self) -> str:
        """Returns the text of the members' ca.crt."""
        others = self.note["old"] if self.note["keep"] or self.note["phase"] in ("trust", "issue") else []
        return text_of(self.newest()) + "".join(others)

    def known(self) -> List[str]:
        return [text_of(self.newest()), text_of(self.present)] + self.note["old"] + self.note["former"]

    def signer(self) -> Optional[Any]:
        """Returns the authority whose certificates all members accept, or None if its key is not here."""
        if self.note["phase"] == "trust" and not has_signed(self.next, self.params["certificate"]):
            return self.present if self.note["signs"] and is_complete(self.present) else None
        return self.newest() if is_complete(self.newest()) else None

    def sign(self) -> Dict[str, Any]:
        """Returns the certificate, the authorities and the revoked certificates that a converge gives the node."""
        theirs = certificates_in(self.params["authority"])
        is_foreign, signer = bool(theirs) and theirs[0] not in self.known(), self.signer()
        if self.params["is_member"] and theirs and (is_foreign or not signer):
            return self.leave_as_it_is(
                self.params["authority"] if is_foreign or not self.note["phase"] else self.trusted()
            )
        if is_foreign and self.params["has_data"]:
            raise Problem(
                "%s holds data of a cluster with another certificate authority than %s: give back that cluster's"
                " directory (clusterctl_pki_dir), or clean the node first"
                % (self.params["name"], self.present.certificate),
                "etcd_cluster_id",
            )
        # Without a signer this is a new cluster, because the door check adds no member to one that would refuse it.
        signer = signer or self.newest()
        result: Dict[str, Any] = signer.preview() if self.module.check_mode else signer.issue()
        return dict(result, authority=self.trusted()) if result["authority"] else result

    def leave_as_it_is(self, authorities: str) -> Dict[str, Any]:
        """A member keeps its certificate, because the others would accept none that can be signed here."""
        flaw = self.flaw_of_certificate()
        if flaw:
            raise Problem(
                "the etcd certificate of %s %s, and this controller has no key of its authority"
                % (self.params["name"], flaw)
            )
        return {
            "certificate": self.params["certificate"],
            "authority": authorities,
            "revoked": self.params["revoked"] or self.empty_list(),
            "changed": False,
        }

    def flaw_of_certificate(self) -> str:
        public, error = self.present.attempt("x509", "-noout", "-pubkey", data=self.params["certificate"] or "none")
        if error:
            return "is missing or damaged"
        if public.strip() != self.present.openssl("req", "-noout", "-pubkey", data=self.params["csr"]).strip():
            return "does not match its key"
        with tempfile.TemporaryDirectory() as scratch:
            names = self.present.names_in(write(os.path.join(scratch, "member.crt"), self.params["certificate"]))
        return (
            ""
            if "IP:%s" % as_address(self.params["address"]) in names
            else "is not valid for %s" % self.params["address"]
        )

    def empty_list(self) -> str:
        """etcd lets nobody in without a list of revoked certificates, but it does not check who has signed the list."""
        with tempfile.TemporaryDirectory() as scratch:
            once = self.authority(directory=scratch)
            once.make()
            return str(Certificates(once).revoked())

    def revoke(self) -> Dict[str, Any]:
        """The result's `authority` names all known ones, because the list is only for members that trust one of
        them.
        """
        if not is_complete(self.newest()):
            return {"authority": "", "revoked": "", "changed": False}
        return dict(self.newest().issue(), authority="".join(self.known()))

    def serials_in(self, revoked: str) -> List[str]:
        """Reads a member's list of revoked certificates (DER, in base64). A damaged list has none."""
        with tempfile.NamedTemporaryFile() as file:
            file.write(base64.b64decode(revoked))
            file.flush()
            lines = self.present.attempt("crl", "-inform", "DER", "-in", file.name, "-noout", "-text")[0].splitlines()
        return [line.split()[-1] for line in lines if line.strip().startswith("Serial Number:")]
