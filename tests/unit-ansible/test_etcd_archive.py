"""etcd's release archive is checked on the control host and on the node. tests/lab/test_etcd_archive.py runs a cluster
from one.
"""

import hashlib
import io
import subprocess
import tarfile

import pytest

from ansible.module_utils import etcd_own_programs as own
from ansible.module_utils.clusterctl_problem import Problem


def programs(version):
    return {
        "etcd": f"#!/bin/sh\necho 'etcd Version: {version}'\n",
        "etcdctl": "#!/bin/sh\n",
        "README.md": "",
        "../../etcdutl": "#!/bin/sh\n",
    }


def pack(folder, version, files=None):
    path = folder / f"etcd-v{version}-linux-amd64.tar.gz"
    with tarfile.open(path, "w:gz") as archive:
        for name, text in (files or programs(version)).items():
            member = tarfile.TarInfo(f"etcd-v{version}-linux-amd64/{name}")
            member.size = len(text)
            archive.addfile(member, io.BytesIO(text.encode()))
    return release_of(path, version)


def release_of(path, version):
    return {"path": str(path), "version": version, "checksum": hashlib.sha256(path.read_bytes()).hexdigest()}


@pytest.fixture(name="home")
def folder_of_the_programs(monkeypatch, tmp_path):
    monkeypatch.setattr(own, "HOME", str(tmp_path / "libexec/etcd"))
    return tmp_path / "libexec/etcd"


@pytest.fixture(name="converge")
def module_on_a_node(plugin, home):
    def run(release, found=True, sent=True):
        params = {
            "release": release,
            "files": [{"name": "archive"}] if found else [],
            "copies": {"archive": release["path"]} if sent else {},
        }
        return plugin("modules", "etcd_programs").converge(params, False)

    return run


def test_the_archive_is_sent_once_and_only_its_programs_are_unpacked(converge, home, tmp_path):
    release = pack(tmp_path, "3.5.21")
    assert (
        converge(release, sent=False)["missing"] == ["archive"] and not home.exists() and own.own_program("etcd") == ""
    )
    assert converge(release)["changes"] == ["installed etcd 3.5.21 from its archive"]
    assert sorted(path.name for path in home.parent.rglob("*")) == [
        "etcd",
        "etcd",
        "etcdctl",
        "etcdutl",
        "release.json",
    ]
    assert subprocess.check_output([own.own_program("etcd")], text=True) == "etcd Version: 3.5.21\n"
    assert converge(release, found=False, sent=False) == {"missing": [], "changes": []}
    (home / "etcdctl").write_text("")
    assert converge(release, sent=False)["missing"] == ["archive"]


def test_a_node_returns_to_the_package_and_to_the_archive(converge, home, tmp_path):
    release = pack(tmp_path, "3.5.21")
    assert own.set_in_use(False) == [] and not home.exists(), "a node with the package gets no file"
    converge(release)
    assert (
        own.set_in_use(False)
        and (own.own_program("etcd"), own.current_version()) == ("", "")
        and (home / "etcd").exists()
    )
    assert converge(release, sent=False)["changes"] and own.current_version() == "3.5.21"


@pytest.mark.parametrize(
    "files, change, words",
    [
        (None, {"checksum": "ab" * 32}, "but etcd_checksums has abab"),
        (programs("3.5.9"), {}, "holds etcd 3.5.9, but etcd_version is 3.5.26"),
        ({"etcd": "#!/bin/sh\n"}, {}, "has no program etcdctl"),
        (
            dict(programs(""), etcd="\x7fELF for another machine"),
            {},
            "does not run on this .* machine: Exec format error",
        ),
    ],
)
def test_a_wrong_archive_leaves_the_present_programs(converge, home, tmp_path, files, change, words):
    converge(pack(tmp_path, "3.5.21"))
    before = {path: path.read_bytes() for path in home.iterdir()}
    with pytest.raises(Problem, match=words):
        converge(dict(pack(tmp_path, "3.5.26", files), **change))
    assert {path: path.read_bytes() for path in home.iterdir()} == before


def test_a_file_that_is_no_archive_leaves_nothing(converge, home, tmp_path):
    (tmp_path / "page").write_text("<html>Not found</html>")
    with pytest.raises(Problem, match="not a readable tar archive"):
        converge(release_of(tmp_path / "page", "3.5.21"))
    assert not home.exists()


@pytest.mark.parametrize(
    "version, checksum, machine, words",
    [
        ("3.5.21", "right", "x86_64", ""),
        ("3.5.21", "right", "aarch64", "is for amd64, but the node is aarch64"),
        ("", "right", "x86_64", "etcd_version is not set"),
        ("3.5", "right", "x86_64", "needs the whole version"),
        ("3.5.26", "right", "x86_64", "no readable file"),
        ("3.5.21", "", "x86_64", "no SHA-256 for version 3.5.21"),
        ("3.5.21", "ab" * 32, "x86_64", "does not have the SHA-256"),
    ],
)
def test_the_check_of_the_archive(plugin, tmp_path, version, checksum, machine, words):
    filters, right = plugin("filter", "etcd_archive"), "sha256:" + pack(tmp_path, "3.5.21")["checksum"].upper()
    release = filters.etcd_release_of(
        f"{tmp_path}/etcd-v{{version}}-linux-amd64.tar.gz", version, {"3.5.21": checksum.replace("right", right)}
    )
    assert [words in found["message"] for found in filters.etcd_archive_problems(release, machine)] == (
        [True] if words else []
    )


@pytest.mark.parametrize("family", ["Debian", "RedHat"])
def test_the_archive_replaces_the_packages(plugin, family):
    assert plugin("filter", "clusterctl").clusterctl_packages(
        ["etcd"], family, {"etcd_archive": "/a", "etcd_version": "3.5.21"}
    ) == ["openssl"]
