"""Describes and checks etcd's release archive on the control host."""

import hashlib
import os
import re

from typing import Any, Callable, Dict, List, Mapping

# The archives are named after Go's architectures, and these are the kernel's names for them.
ARCHITECTURES = {"amd64": "x86_64", "arm64": "aarch64", "ppc64le": "ppc64le", "s390x": "s390x"}


def etcd_release_of(archive: str, version: Any, checksums: Mapping[Any, Any]) -> Dict[str, str]:
    """Returns {path, version, checksum}, or {} if etcd comes from a package."""
    if not archive:
        return {}
    checksum = {str(key): str(value) for key, value in checksums.items()}.get(str(version), "")
    return {
        "path": archive.replace("{version}", str(version)),
        "version": str(version),
        "checksum": checksum.strip().lower().replace("sha256:", "", 1),
    }


def checksum_of(path: str) -> str:
    digest = hashlib.sha256()
    with open(path, "rb") as handle:
        for piece in iter(lambda: handle.read(1 << 20), b""):
            digest.update(piece)
    return digest.hexdigest()


def etcd_archive_problems(release: Mapping[str, str], machine: str) -> List[Dict[str, str]]:
    """Returns why the archive cannot be installed on a node with this architecture."""
    if not release:
        return []
    path, version = release["path"], release["version"]
    found = []
    if not re.fullmatch(r"\d+\.\d+\.\d+(-(alpha|beta|rc)\.\d+)?", version):
        found.append(
            (
                "etcd_archive needs the whole version of its release, but etcd_version is %s" % (version or "not set"),
                "set etcd_version like 3.5.21, without a v",
            )
        )
    elif not os.path.isfile(path) or not os.access(path, os.R_OK):
        found.append(
            (
                "the control host has no readable file " + path,
                "download etcd %s from github.com/etcd-io/etcd/releases to that path, or correct etcd_archive"
                % version,
            )
        )
    elif not release["checksum"]:
        found.append(
            (
                "etcd_checksums has no SHA-256 for version " + version,
                'add {"%s": "…"} to etcd_checksums, with the value'
                " from the file SHA256SUMS of that release" % version,
            )
        )
    elif checksum_of(path) != release["checksum"]:
        found.append(
            (
                "%s does not have the SHA-256 that etcd_checksums gives for %s" % (path, version),
                (
                    "download the archive again, or correct etcd_checksums; {version} in etcd_archive stands for the"
                    " version"
                ),
            )
        )
    named = re.search(r"linux-(%s)" % "|".join(ARCHITECTURES), os.path.basename(path))
    if named and machine and ARCHITECTURES[named.group(1)] != machine:
        found.append(
            (
                "%s is for %s, but the node is %s" % (path, named.group(1), machine),
                "set etcd_archive and etcd_checksums of this node to the archive for its architecture",
            )
        )
    return [{"service": "etcd", "code": "etcd_archive", "message": message, "hint": hint} for message, hint in found]


class FilterModule:
    def filters(self) -> Dict[str, Callable[..., Any]]:
        return {"etcd_release_of": etcd_release_of, "etcd_archive_problems": etcd_archive_problems}
