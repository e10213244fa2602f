"""scripts/fetch-httplib runs with the real apt and curl.

Debian's mirror and upstream are one server on loopback, and the headers are stand-ins.
"""

import functools
import hashlib
import http.server
import os
import pathlib
import re
import subprocess
import tarfile
import threading

import pytest

SCRIPT = pathlib.Path(__file__).resolve().parents[2] / "scripts/fetch-httplib"
POOL = "pool/main/c/cpp-httplib"


def header(version):
    return f'#define CPPHTTPLIB_VERSION "{version}"\nServer::process_request\n'


def checksum_line(path, name):
    return f" {hashlib.sha256(path.read_bytes()).hexdigest()} {path.stat().st_size} {name}\n"


PINNED = header("1.9.0")


class World:
    def __init__(self, top, url):
        self.top = top
        settings = {
            "version": "1.9.0",
            "sha256": hashlib.sha256(PINNED.encode()).hexdigest(),
            "keyring": top / "keyring.gpg",
            "debian": url,
            "suites": "(gone stable)",
        }
        text = SCRIPT.read_text()
        for name, value in settings.items():
            text, count = re.subn(f"(?m)^{name}=.*", f"{name}={value}", text)
            assert count == 1
        self.write("script", text)
        self.write("etc/sources.list", f"deb {url} stable main\n")
        config = self.write(
            "apt.conf",
            f'Dir::Etc "{top}/etc"; Dir::Cache "{top}"; APT::Update::Post-Invoke {{ "touch {top}/hook-ran"; }};\n',
        )
        self.environment = {
            "PATH": os.environ["PATH"],
            "APT_CONFIG": str(config),
            "CLUSTERCTL_HTTPLIB_URL": url + "/upstream.h",
        }

    def write(self, name, text):
        path = self.top / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path

    def pack(self, name, text):
        self.write("source/debian/rules", "")
        (self.top / POOL).mkdir(parents=True, exist_ok=True)
        with tarfile.open(self.top / POOL / name, "w:xz") as archive:
            archive.add(self.write("source/httplib.h", text).parent, "source")
        return self.top / POOL / name

    def publish(self, version):
        """Puts a source package into a signed suite."""
        archive = self.pack(f"cpp-httplib_{version}.tar.xz", header(version))
        fields = f"Format: 3.0 (native)\nVersion: {version}\nChecksums-Sha256:\n" + checksum_line(archive, archive.name)
        md5 = f"Files:\n {hashlib.md5(archive.read_bytes()).hexdigest()} {archive.stat().st_size} {archive.name}\n"
        dsc = self.write(f"{POOL}/cpp-httplib_{version}.dsc", "Source: cpp-httplib\n" + fields + md5)
        index = self.write(
            "dists/stable/main/source/Sources",
            f"Package: cpp-httplib\nBinary: none\nDirectory: {POOL}\n" + fields + checksum_line(dsc, dsc.name),
        )
        self.write(
            "dists/stable/Release",
            "Suite: stable\nDate: Wed, 01 Jan 2025 00:00:00 UTC\nSHA256:\n"
            + checksum_line(index, "main/source/Sources"),
        )
        subprocess.run(
            """export GNUPGHOME=$(mktemp -d); trap 'gpgconf --kill gpg-agent; rm -rf "$GNUPGHOME"' EXIT; set -e
                          gpg --batch --passphrase '' --quick-generate-key test ed25519 sign; gpg --export >keyring.gpg
                          gpg --clearsign -o dists/stable/InRelease dists/stable/Release""",
            shell=True,
            cwd=self.top,
            check=True,
        )

    def fetch(self, *copy):
        """Returns the header, or None after a failure, and what the script said."""
        done = subprocess.run(
            ["bash", "script", "cache", *copy],
            cwd=self.top,
            env=self.environment,
            capture_output=True,
            text=True,
            check=False,
        )
        assert done.stderr.count("\n") <= 1 and not (self.top / "hook-ran").exists()
        return None if done.returncode else pathlib.Path(done.stdout.strip()).read_text(), done.stderr


@pytest.fixture(name="world")
def served_world(tmp_path):
    with http.server.ThreadingHTTPServer(
        ("127.0.0.1", 0), functools.partial(http.server.SimpleHTTPRequestHandler, directory=tmp_path)
    ) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        try:
            yield World(tmp_path, f"http://127.0.0.1:{server.server_port}")
        finally:
            server.shutdown()


def test_the_mirror_is_needed_only_once(world):
    archive = world.pack("cpp-httplib_1.9.0+ds.orig.tar.xz", PINNED)
    assert world.fetch() == (PINNED, "")
    archive.unlink()
    assert world.fetch() == (PINNED, "")


def test_a_named_copy_comes_first_and_must_be_usable(world):
    world.write("upstream.h", PINNED)
    text, said = world.fetch(world.write("own/httplib.h", header("1.10.0")).parent)
    assert text == header("1.10.0") and "using 1.10.0" in said
    for bad in ("missing", world.write("old.h", header("1.8.0")), world.write("split.h", PINNED.splitlines()[0])):
        text, said = world.fetch(bad)
        assert text is None and "CLUSTERCTL_HTTPLIB" in said


def test_upstream_comes_before_a_newer_version(world):
    world.write("upstream.h", PINNED)
    world.publish("1.10.0")
    assert world.fetch() == (PINNED, "")


def test_a_newer_signed_version_is_taken_and_named_each_time(world):
    world.publish("1.10.0")
    text, said = world.fetch()
    assert text == header("1.10.0") and "using 1.10.0 from Debian's signed source package" in said
    (world.top / "keyring.gpg").unlink()
    assert world.fetch() == (text, said)


def test_a_wrong_hash_and_an_older_version_are_refused(world):
    world.pack("cpp-httplib_1.9.0+ds.orig.tar.xz", PINNED + "changed")
    world.write("upstream.h", PINNED + "changed")
    world.publish("1.8.0")
    text, said = world.fetch()
    assert text is None and "set CLUSTERCTL_HTTPLIB to its path" in said


@pytest.mark.parametrize(
    "damage",
    [
        lambda world: world.write("keyring.gpg", ""),
        lambda world: (world.top / "dists/stable/InRelease").unlink(),
        lambda world: world.pack("cpp-httplib_1.10.0.tar.xz", header("1.11.0")),
    ],
    ids=["unknown key", "unsigned", "changed"],
)
def test_a_newer_version_is_refused_unless_its_signature_holds(world, damage):
    world.publish("1.10.0")
    damage(world)
    assert world.fetch()[0] is None
