"""A lab node that is no member of the cluster, and serves a package archive, files and S3 to it.

A "newer" package is Debian's own with a higher version. The engine's program gets that number too, and may be made to
fail.
"""

import json
import pathlib
import re
import shutil

import pytest

needs_s3 = pytest.mark.skipif(
    not shutil.which("weed"), reason="this needs the program weed from conda-forge's seaweedfs"
)

REPACK = r"""
set -eu; cd /srv/archive; name=$1 version=$2
ls /srv/debian/${name}_*.deb >/dev/null 2>&1 || (cd /srv/debian && apt-get -qq download $name 2>/dev/null)
dpkg-deb -R /srv/debian/${name}_*.deb /srv/tree
old=$(sed -n 's/^Version: \([0-9.]*\).*/\1/p' /srv/tree/DEBIAN/control)
sed -i "s/^Version: .*/Version: $version/" /srv/tree/DEBIAN/control
new=${version%%+*}
[ $name != docker.io ] || [ ${#new} = ${#old} ] || { echo "$new must be as long as $old, which it replaces in dockerd" >&2; exit 1; }
[ $name != docker.io ] || sed -i "s/$(echo $old | sed 's/[.]/\\./g')+/$new+/g" /srv/tree/usr/sbin/dockerd
[ $# = 2 ] || printf '#!/bin/sh\necho this version is broken >&2; exit 1\n' >/srv/tree$3
dpkg-deb -Znone -b /srv/tree ${name}_$version.deb >/dev/null; rm -r /srv/tree
"""
INDEX = (
    "cd /srv/archive && apt-ftparchive --db /srv/index.db packages . >Packages && rm -f Release && "
    "apt-ftparchive -o APT::FTPArchive::Release::Label=Lab-Security release . >/srv/Release && mv /srv/Release ."
)
# Like that of many sites, this authority lacks the extension keyUsage.
HTTPS = """
set -e; cd /srv; key='-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes'
openssl req -x509 $key -subj /CN=site -keyout ca.key -out ca.crt
openssl req -x509 $key -subj /CN=files -CA ca.crt -CAkey ca.key -addext subjectAltName=IP:{0} -keyout files.key -out files.crt
systemd-run --unit files --working-directory /srv/files openssl s_server -quiet -WWW -accept {0}:443 -key /srv/files.key -cert /srv/files.crt
"""
S3_KEYS = {"accessKey": "lab", "secretKey": "only-for-the-lab"}


class Site:
    def __init__(self, lab, node):
        self.lab, self.node, self.address = lab, node, lab.address(node)

    def sh(self, command):
        return self.lab.sh(self.node, command)

    def serve_packages(self):
        self.lab.feed(self.node, "cat >/srv/repack", REPACK.encode())
        self.sh(
            "mkdir -p /srv/archive /srv/debian && apt-get -qq install -y --no-install-recommends apt-utils && " + INDEX
        )
        self.sh("systemd-run --unit archive --working-directory /srv/archive python3 -m http.server 8000")

    def source(self):
        return f"deb [trusted=yes] http://{self.address}:8000 ./"

    def make_known(self, *nodes):
        for node in nodes:
            self.lab.sh(
                node,
                (
                    f"echo '{self.source()}' >/etc/apt/sources.list.d/lab.list && "
                    f"echo 'Acquire::http::Proxy::{self.address} DIRECT;' >/etc/apt/apt.conf.d/99lab"
                ),
            )

    def publish(self):
        self.sh(INDEX)

    def debian_version(self, name):
        """Returns Debian's version of the package, or "" if this release has no such package."""
        return self.sh(f"apt-cache madison {name} | grep -v {self.address} | awk '{{print $3; exit}}'")

    def newer_version(self, name, step=1):
        """Returns Debian's version with a higher last number: 20.10.25 for the engine of Debian 12, and 26.1.6 for that
        of 13.
        """
        series, last = re.match(r"(\d+\.\d+)\.(\d+)", self.debian_version(name)).groups()
        return f"{series}.{int(last) + step}"

    def offer_newer(self, name, version, broken=""):
        self.sh(f"sh /srv/repack {name} {version} {broken}")
        if name == "docker.io" and self.debian_version(
            "docker-cli"
        ):  # From Debian 13 on, docker_version applies to both.
            self.sh(f"sh /srv/repack docker-cli {version}")
        self.publish()

    def offer_own(self, name, version, script=""):
        """Offers an empty package, whose installation runs the script."""
        control = (
            f"Package: {name}\nVersion: {version}\nArchitecture: all\nMaintainer: lab\nDescription: a package of the"
            " lab\n"
        )
        self.lab.feed(self.node, "mkdir -p /srv/tree/DEBIAN && cat >/srv/tree/DEBIAN/control", control.encode())
        self.lab.feed(
            self.node,
            "cat >/srv/tree/DEBIAN/postinst && chmod 755 /srv/tree/DEBIAN/postinst",
            f"#!/bin/sh\n{script}\n".encode(),
        )
        self.sh(f"dpkg-deb -b /srv/tree /srv/archive/{name}_{version}.deb && rm -r /srv/tree")
        self.publish()

    def serve_by_https(self, path, *nodes):
        """Serves one file with a certificate that these nodes trust, and returns its URL."""
        self.lab.feed(self.node, f"mkdir -p /srv/files && cat >/srv/files/{path.name}", path.read_bytes())
        self.sh(HTTPS.format(self.address))
        for node in nodes:
            self.lab.feed(
                node,
                "cat >/usr/local/share/ca-certificates/site.crt && update-ca-certificates",
                self.sh("cat /srv/ca.crt").encode(),
            )
        return f"https://{self.address}/{path.name}"

    def serve_s3(self):
        """Starts SeaweedFS, and returns the registry's settings for it."""
        program = shutil.which("weed")
        self.lab.feed(
            self.node, "cat >/usr/local/bin/weed && chmod 755 /usr/local/bin/weed", pathlib.Path(program).read_bytes()
        )
        users = {
            "identities": [{"name": "lab", "credentials": [S3_KEYS], "actions": ["Admin", "Read", "Write", "List"]}]
        }
        self.lab.feed(self.node, "mkdir -p /srv/s3 && cat >/srv/s3.json", json.dumps(users).encode())
        self.sh(
            f"systemd-run --unit s3 weed server -ip={self.address} -ip.bind=0.0.0.0 -dir=/srv/s3"
            " -master.volumeSizeLimitMB=64 -volume.max=20 -s3 -s3.config=/srv/s3.json"
        )
        self.sh(
            "for try in $(seq 90); do curl -s -o /dev/null http://127.0.0.1:8333 && break; sleep 1; done; "
            "echo 's3.bucket.create -name images' | timeout 60 weed shell"
        )
        return {
            "bucket": "images",
            "regionendpoint": f"http://{self.address}:8333",
            "secure": False,
            "accesskey": S3_KEYS["accessKey"],
            "secretkey": S3_KEYS["secretKey"],
        }
