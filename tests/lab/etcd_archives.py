"""Packs the etcd of a node's Debian release in the layout of etcd's own releases."""

import hashlib
import io
import tarfile

HOME = "/usr/local/libexec/clusterctl-etcd"
DOWNLOAD = (
    "cd $(mktemp -d) && apt-get -qq download etcd-server etcd-client 2>/dev/null && for p in *.deb; do dpkg-deb -x $p"
    " .; done && pwd"
)


def pack(lab, folder, count=1):
    """Returns the value for etcd_archive, and the checksums by version.

    Each further archive has the next version number in its programs.
    """
    unpacked = lab.sh("node1", DOWNLOAD) + "/usr/bin"
    debians = lab.sh("node1", f"{unpacked}/etcd --version").split()[2]
    programs = {
        name: lab.feed("node1", f"cat {unpacked}/{name}", b"") for name in lab.sh("node1", "ls " + unpacked).split()
    }
    series, _, last = debians.rpartition(".")
    checksums = {}
    for version in (f"{series}.{int(last) + step}" for step in range(count)):
        path = folder / f"etcd-v{version}.tar.gz"
        with tarfile.open(path, "w:gz", compresslevel=1) as archive:
            for name, data in programs.items():
                member = tarfile.TarInfo(f"etcd-v{version}-linux-amd64/{name}")
                member.size = len(data)
                archive.addfile(member, io.BytesIO(data.replace(debians.encode(), version.encode())))
        checksums[version] = hashlib.sha256(path.read_bytes()).hexdigest()
    return f"{folder}/etcd-v{{version}}.tar.gz", checksums


def variables(lab, folder):
    archive, checksums = pack(lab, folder)
    return {"etcd_archive": archive, "etcd_checksums": checksums, "etcd_version": next(iter(checksums))}


def program(lab, node):
    return lab.sh(node, "readlink /proc/$(systemctl show -p MainPID --value etcd)/exe")
