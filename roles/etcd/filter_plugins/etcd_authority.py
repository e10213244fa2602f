"""Compares the authorities that a member trusts with those on the control host, which module_utils/etcd_authorities.py
describes.
"""

import json
import pathlib
import re

from typing import Any, Callable, Dict, List, Mapping

ROTATE = "`clusterctl cluster rotate etcd-ca`"


def content_of(path: pathlib.Path) -> str:
    try:
        return path.read_text(encoding="ascii")
    except (OSError, ValueError):
        return ""


def note_in(folder: pathlib.Path) -> Dict[str, Any]:
    try:
        return dict(json.loads(content_of(folder / "authorities.json")))
    except (ValueError, TypeError):
        return {}


def newest_of(trusted: str) -> str:
    found = re.search(r"-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----", trusted)
    return found.group(0) + "\n" if found else ""


def can_sign(folder: pathlib.Path, trusted: str) -> bool:
    """Returns whether the cluster of a member that trusts these authorities accepts what the control host signs."""
    note = note_in(folder)
    signer = folder / "next" if note.get("phase") in ("issue", "drop") else folder
    certificate = newest_of(content_of(signer / "ca.crt"))
    if not certificate or not content_of(signer / "ca.key"):
        return False
    if note.get("phase") == "trust":
        return bool(note.get("signs")) and certificate in trusted
    return certificate == newest_of(trusted)


def etcd_with_authority(fact: Mapping[str, Any], trusted: str, directory: str) -> Dict[str, Any]:
    """Adds a warning to a verify fact if a rotation is unfinished or needed."""
    folder = pathlib.Path(directory)
    note, newest = note_in(folder), newest_of(trusted)
    if newest and note.get("phase"):
        warning = {
            "code": "authority_unfinished",
            "message": "the rotation of its certificate authority is unfinished",
            "hint": ROTATE + " finishes it",
        }
    elif newest and newest not in note.get("former", []) and not can_sign(folder, trusted):
        ends = (fact.get("certificate_ends") or "")[:10]
        warning = {
            "code": "authority_lost",
            "hint": ROTATE + " makes a new authority",
            "message": (
                "this controller has no key of its certificate authority, so it can neither add a manager nor renew the"
                " certificate" + (", which is valid until " + ends if ends else "")
            ),
        }
    else:
        return dict(fact)
    return dict(fact, warnings=[*fact.get("warnings", []), warning])


def etcd_authority_problems(trusted: str, directory: str) -> List[Dict[str, str]]:
    """Returns why no member can be added to the cluster of a peer that trusts these authorities."""
    if not newest_of(trusted) or can_sign(pathlib.Path(directory), trusted):
        return []
    return [
        {
            "service": "etcd",
            "code": "etcd_authority",
            "hint": "run %s first" % ROTATE,
            "message": "this controller has no key of etcd's certificate authority, so it cannot add a member",
        }
    ]


class FilterModule:
    def filters(self) -> Dict[str, Callable[..., Any]]:
        return {"etcd_with_authority": etcd_with_authority, "etcd_authority_problems": etcd_authority_problems}
