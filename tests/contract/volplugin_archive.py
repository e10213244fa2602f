"""The archive of volplugin that tests install: the real one that CLUSTERCTL_TEST_VOLPLUGIN names, or else a stand-in.
"""

import hashlib
import os
import pathlib
import re
import subprocess
import warnings

import pytest

REAL = os.environ.get("CLUSTERCTL_TEST_VOLPLUGIN", "")
BUILD = pathlib.Path(__file__).resolve().parents[1] / "doubles" / "ddc" / "build"
# The only server that lab nodes reach through a plain network card is the node itself.
SHARE, SHARE_FOLDER = "127.0.0.1:/export", "/var/lib/standin-shares/127.0.0.1:_export"
POLICY = {"backends": {"crud": "", "mount": "nfs", "snapshot": ""}, "driver": {}, "create": {}, "runtime": {}}
# The role asks whether the server of a share answers, before the driver mounts it.
SERVER = (
    "[Service]\nExecStart=/usr/bin/python3 -m http.server -b 127.0.0.1 -d /srv"
    " 2049\n[Install]\nWantedBy=multi-user.target\n"
)
SERVE_SHARE = (
    f"mkdir -p {SHARE_FOLDER}; printf '{SERVER}' >/etc/systemd/system/nfs-server.service; systemctl enable -q --now"
    " nfs-server"
)

needs_stand_in = pytest.mark.skipif(bool(REAL), reason="does not apply: only the stand-in takes orders for faults")


class Archive:
    def __init__(self, stand_in):
        if REAL:
            self.path = pathlib.Path(REAL).resolve()
        else:
            warnings.warn(
                f"these tests use the stand-in of volplugin {stand_in}; CLUSTERCTL_TEST_VOLPLUGIN can name a real"
                " archive"
            )
            self.path = pathlib.Path(subprocess.check_output([BUILD, "volplugin", stand_in], text=True).strip())
        named = re.fullmatch(r"volplugin-(.+)\.tar\.bz2", self.path.name)
        assert named, f"{self.path} must be called volplugin-VERSION.tar.bz2"
        self.version, self.checksum = named[1], hashlib.sha256(self.path.read_bytes()).hexdigest()

    def variables(self):
        return {
            "volplugin_version": self.version,
            "volplugin_archive": str(self.path.with_name("volplugin-{version}.tar.bz2")),
            "volplugin_checksums": {self.version: self.checksum},
        }


def box():
    """A root file system for `docker import`, because the lab's engines reach no registry."""
    return subprocess.check_output(["tar", "-C", "/bin", "-c", "busybox"])
