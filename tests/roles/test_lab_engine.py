"""The engine from packages of the operator.

Debian's engine stands for Docker's own: the same program under the vendor's names.
"""

import subprocess

import pytest

from harness import Lab

SERVICES = ["base", "docker"]
VERSION = "20.10.24"
# Two versions, so that a pinned one is not simply the newest.
REPACK = """set -e
rm -rf /root/p && mkdir -p /root/p/out && cd /root/p
apt-get -qq update && apt-get -qq download docker.io
for version in 5:20.10.24-3 5:20.10.99-3; do
  dpkg-deb -R docker.io_*.deb docker-ce
  sed -i "s/^Package:.*/Package: docker-ce/; s/^Version:.*/Version: $version/; s/^Depends:/Depends: docker-ce-cli, containerd.io,/; /^Source:/d; /^Conflicts:/d" \\
    docker-ce/DEBIAN/control
  dpkg-deb -Znone -b docker-ce out >/dev/null && rm -r docker-ce
done
for name in docker-ce-cli containerd.io; do
  mkdir -p $name/DEBIAN
  printf 'Package: %s\\nVersion: 5:20.10.24-3\\nArchitecture: all\\nMaintainer: test <test@example.com>\\nDescription: test\\n' $name >$name/DEBIAN/control
  [ $name = docker-ce-cli ] || echo 'Depends: containerd, runc' >>$name/DEBIAN/control
  dpkg-deb -b $name out >/dev/null
done
tar -C out -c ."""
SERVE = """set -e
DEBIAN_FRONTEND=noninteractive apt-get -qq install --no-install-recommends gpg gpg-agent apt-utils >/dev/null
cd /root/p/out
export GNUPGHOME=/root/p/keys; mkdir -m 700 $GNUPGHOME
gpg --batch --quiet --passphrase '' --quick-gen-key test@example.com default default never
apt-ftparchive packages . >Packages && apt-ftparchive release . >/root/p/Release && mv /root/p/Release .
gpg --batch --quiet --clearsign -o InRelease Release
systemd-run -q --unit packages python3 -m http.server --bind 127.0.0.1 --directory /root/p/out 8000"""
KEY = "GNUPGHOME=/root/p/keys gpg --armor --export test@example.com 2>/dev/null"


@pytest.fixture(scope="module", name="lab")
def one_node():
    made = Lab("engine", nodes=1)
    made.begin()
    yield made
    made.end()


@pytest.fixture(scope="module", name="folder")
def packages_on_the_control_host(lab, tmp_path_factory):
    folder = tmp_path_factory.mktemp("packages")
    packed = subprocess.run(
        [lab.script, "exec", "node1", "sh", "-c", REPACK], env=lab.environment, capture_output=True, check=True
    ).stdout
    subprocess.run(["tar", "-C", str(folder), "-x"], input=packed, check=True)
    assert len(list(folder.glob("*.deb"))) == 4
    return folder


def play(lab, playbook, **variables):
    made = lab.inventory(["node1"], initiator="node1", docker_version=VERSION, **variables)
    made["all"]["hosts"]["node1"]["clusterctl_services"] = SERVICES
    return lab.play(playbook, made)


def installed(lab, name):
    return lab.on("node1", "dpkg-query -W -f '${db:Status-Abbrev}${Version}' %s 2>/dev/null || true" % name)


def comes_and_goes(lab, **variables):
    assert play(lab, "check", **variables).must().facts("clusterctl_problems") == {"node1": []}
    play(lab, "site", **variables).must()
    assert installed(lab, "docker-ce") == "ii 5:20.10.24-3" and "ii" not in installed(lab, "docker.io")
    assert play(lab, "verify", **variables).must().facts("clusterctl_service_docker")["node1"]["healthy"]
    assert play(lab, "site", **variables).must().changed() == {}

    found = play(lab, "check").facts("clusterctl_problems")["node1"]
    assert {problem["code"] for problem in found} == {
        "engine_edition",
        "package_conflict",
    }, "Debian's engine does not replace it silently"

    play(lab, "cleanup", clusterctl_leaving=["node1"], clusterctl_cleanup_level="packages", **variables).must()
    assert not [
        name for name in ("docker-ce", "docker-ce-cli", "containerd.io", "containerd") if "ii" in installed(lab, name)
    ]
    assert (
        lab.on(
            "node1",
            "ls /etc/apt/sources.list.d /etc/apt/keyrings /var/lib/clusterctl-node 2>/dev/null | grep docker || true",
        )
        == ""
    )


def test_from_a_folder(lab, folder):
    comes_and_goes(lab, docker_edition="ce", docker_packages_dir=str(folder))


@pytest.mark.usefixtures("folder")
def test_from_a_signed_repository(lab, tmp_path):
    lab.on("node1", SERVE)
    (tmp_path / "key.asc").write_text(lab.on("node1", KEY) + "\n")
    comes_and_goes(
        lab,
        docker_edition="ce",
        docker_repository="http://127.0.0.1:8000/",
        docker_repository_suite="./",
        docker_repository_components=[],
        docker_repository_key_file=str(tmp_path / "key.asc"),
    )


def test_the_usual_engine_afterwards(lab):
    play(lab, "site").must()
    assert installed(lab, "docker.io").startswith("ii 20.10.24") and play(lab, "site").must().changed() == {}
