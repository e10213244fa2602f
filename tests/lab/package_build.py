"""Packs the built program and the working tree as the Debian package, and installs it on lab nodes.

The package needs the libraries of this machine's Debian release. A node with a newer release gets those that it lacks
from here, because a second build would take as long as the first. test_package.py builds the package on each release.
"""

import functools
import pathlib
import subprocess
import tempfile

from product import BINARY, ROOT


@functools.cache
def package():
    with tempfile.TemporaryDirectory() as folder:
        path = subprocess.check_output([ROOT / "scripts/package", "--program", BINARY, "--output", folder], text=True)
        return pathlib.Path(path.strip()).read_bytes()


@functools.cache
def download(name):
    """Returns the bytes of a package of this machine's release."""
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run(["apt-get", "-qq", "-o", "APT::Sandbox::User=root", "download", name], cwd=folder, check=True)
        (path,) = pathlib.Path(folder).glob("*.deb")
        return path.read_bytes()


def libraries_missing_on(lab, node):
    """Returns the packages with those libraries of the program that the node's release does not offer."""
    depends = [
        entry.split()[0] for entry in lab.sh(node, "dpkg-deb -f /root/packages/clusterctl.deb Depends").split(",")
    ]
    return [
        name
        for name in depends
        if name.startswith("lib") and not lab.sh(node, f"apt-cache showpkg {name} | sed -n '/^[0-9]/p; /(= /p'")
    ]


def install(lab, node):
    """Installs the package with the node's own Ansible, and without the collections that no playbook uses."""
    lab.feed(node, "mkdir -p /root/packages && cat >/root/packages/clusterctl.deb", package())
    for name in libraries_missing_on(lab, node):
        lab.feed(node, f"cat >/root/packages/{name}.deb", download(name))
    lab.feed(
        node,
        (
            "apt-get -qq update; DEBIAN_FRONTEND=noninteractive apt-get -qy install --no-install-recommends"
            " /root/packages/*.deb ansible-core >&2"
        ),
        b"",
    )
