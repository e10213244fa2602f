#!/usr/bin/python
"""Installs the programs of etcd from its release archive."""

DOCUMENTATION = r"""
module: etcd_programs
short_description: Install etcd from a release archive
description:
  - The action C(clusterctl_send) brings the archive, and only to a node that lacks this release.
  - The present programs stay until the archive's checksum is right and its etcd has reported the wanted version on this
    node.
  - No member is restarted.
options:
  release: {type: dict, required: true, description: "The archive's C(path) on the control host, its C(version) and its
    C(checksum) (SHA-256)."}
  files: {type: list, elements: dict, default: [], description: "The archive's C(name) and C(size), if the control host
    has it."}
  copies: {type: dict, default: {}, description: The path of the archive on the node by its name.}
author: [clusterctl]
"""

RETURN = r"""
missing: {description: the name of the archive if it has to be brought, type: list, elements: str, returned: always}
changes: {description: what was done, type: list, elements: str, returned: always}
"""

import contextlib
import hashlib
import os
import re
import shutil
import subprocess
import tarfile
import zlib

from typing import Any, Dict, List

from ansible.module_utils import etcd_own_programs as own
from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_files import naming
from ansible.module_utils.clusterctl_problem import Problem, in_words

PIECE = 1 << 20


def staged(name: str) -> str:
    return os.path.join(own.HOME, name + ".new")


def check_sum(path: str, release: Dict[str, str]) -> None:
    digest = hashlib.sha256()
    with open(path, "rb") as handle:
        for piece in iter(lambda: handle.read(PIECE), b""):
            digest.update(piece)
    if digest.hexdigest() != release["checksum"]:
        raise Problem(
            "%s has the SHA-256 %s, but etcd_checksums has %s for %s"
            % (release["path"], digest.hexdigest(), release["checksum"] or "none", release["version"])
        )


def unpack(path: str, shown: str) -> List[str]:
    """Writes the programs beside their places and returns their names.

    No path in the archive decides where a file goes.
    """
    found = []
    try:
        with tarfile.open(path) as archive:
            for member in archive:
                name = os.path.basename(member.name)
                if not member.isfile() or name not in own.PROGRAMS or name in found:
                    continue
                source: Any = archive.extractfile(member)
                with naming(staged(name)), open(staged(name), "wb") as target:
                    shutil.copyfileobj(source, target, PIECE)
                    target.flush()
                    os.fchmod(target.fileno(), 0o755)
                    os.fsync(target.fileno())
                found.append(name)
    except (tarfile.TarError, EOFError, zlib.error) as error:
        raise Problem(
            "%s is not a readable tar archive: set etcd_archive to etcd-vX.Y.Z-linux-ARCH.tar.gz" % shown
        ) from error
    lacking = [name for name in own.REQUIRED if name not in found]
    if lacking:
        raise Problem(
            "%s has no program %s: set etcd_archive to etcd-vX.Y.Z-linux-ARCH.tar.gz" % (shown, " or ".join(lacking))
        )
    return found


def check_version(release: Dict[str, str]) -> None:
    try:
        done = subprocess.run(
            [staged("etcd"), "--version"],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            check=False,
        )
        said = done.stdout.decode("utf-8", "replace")
    except OSError as error:
        said = error.strerror or str(error)
    version = re.search(r"^etcd Version: (\S+)", said, re.M)
    if not version:
        raise Problem(
            "the etcd in %s does not run on this %s machine: %s"
            % (release["path"], os.uname().machine, " ".join(said.split())[:200])
        )
    if version.group(1) != release["version"]:
        raise Problem(
            "%s holds etcd %s, but etcd_version is %s" % (release["path"], version.group(1), release["version"])
        )


def install(path: str, release: Dict[str, str]) -> None:
    """Each program is replaced by a rename, which does not disturb a running member."""
    check_sum(path, release)
    os.makedirs(own.HOME, 0o755, exist_ok=True)
    try:
        names = unpack(path, release["path"])
        check_version(release)
        for name in names:
            os.rename(staged(name), os.path.join(own.HOME, name))
        for name in set(own.sizes()) - set(names):
            os.unlink(os.path.join(own.HOME, name))
        own.set_in_use(True, version=release["version"], checksum=release["checksum"], sizes=own.sizes())
    finally:
        for name in own.PROGRAMS:
            with contextlib.suppress(FileNotFoundError):
                os.unlink(staged(name))
        if not os.listdir(own.HOME):
            os.rmdir(own.HOME)


def converge(params: Dict[str, Any], check_mode: bool) -> Dict[str, List[str]]:
    release = params["release"]
    if own.has_release(release):
        return {"missing": [], "changes": [] if check_mode else own.set_in_use(True)}
    if not params["files"]:
        raise Problem(
            "the control host has no file %s: put etcd's release archive there, or correct etcd_archive"
            % release["path"]
        )
    name = params["files"][0]["name"]
    if name not in params["copies"]:
        return {"missing": [name], "changes": []}
    install(params["copies"][name], release)
    return {"missing": [], "changes": ["installed etcd %s from its archive" % release["version"]]}


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "release": {"type": "dict", "required": True},
            "files": {"type": "list", "elements": "dict", "default": []},
            "copies": {"type": "dict", "default": {}},
        },
        supports_check_mode=True,
    )
    try:
        result = converge(module.params, module.check_mode)
    except (Problem, OSError) as error:
        module.fail_json(msg=in_words(error))
    module.exit_json(changed=bool(result["changes"]), **result)


if __name__ == "__main__":
    main()
