"""The operator's packages of the engine: a repository, or a folder on the control host."""

import subprocess
import types

import pytest
from python_file import load

from ansible.module_utils.clusterctl_files import Files
from ansible.module_utils.clusterctl_problem import Problem

CONTROL = "Package: %s\nVersion: 1.0\nArchitecture: all\nMaintainer: nobody <nobody@example.com>\nDescription: test\n"


def run_command(words, **_):
    done = subprocess.run(words, capture_output=True, text=True)
    return done.returncode, done.stdout, done.stderr


@pytest.fixture(name="repository")
def module_of_role(top, tmp_path):
    """A function that runs the module on a system below tmp_path: (missing, changes)."""
    module = load(top / "roles" / "docker" / "library" / "docker_repository.py")
    (tmp_path / "etc").mkdir()
    (tmp_path / "etc" / "os-release").write_text('NAME="Debian"\nVERSION_CODENAME=bookworm\n')

    def run(**params):
        defaults = {
            "family": "Debian",
            "url": "",
            "suite": "",
            "components": ["stable"],
            "key": "",
            "files": [],
            "copies": {},
            "folder": str(tmp_path / "own"),
            "root": str(tmp_path),
        }
        made = types.SimpleNamespace(params=dict(defaults, **params), check_mode=False, run_command=run_command)
        files = Files(made, lambda: None)
        return module.converge(made, files), files.changes

    return run


def test_a_repository_of_the_operator(repository, tmp_path):
    stamp = tmp_path / "var/lib/apt/periodic/clusterctl-update"
    stamp.parent.mkdir(parents=True)
    stamp.touch()
    assert repository(url="https://example.com/debian", key="KEY")[1] and not stamp.exists(), "the lists are read anew"
    source = (tmp_path / "etc/apt/sources.list.d/clusterctl-docker.list").read_text()
    assert (
        source
        == "deb [signed-by=%s/etc/apt/keyrings/clusterctl-docker.asc] https://example.com/debian bookworm stable\n"
        % tmp_path
    )
    assert repository(url="https://example.com/debian", key="KEY") == ([], [])
    repository(url="https://example.com/debian", suite="focal", components=["stable-19.03"])
    assert (
        (tmp_path / "etc/apt/sources.list.d/clusterctl-docker.list").read_text().endswith("debian focal stable-19.03\n")
    )


@pytest.mark.parametrize(
    "name, text, added",
    [
        (
            "docker.list",
            "deb [arch=amd64 signed-by=/etc/apt/keyrings/docker.asc] https://example.com/debian/ bookworm stable\n",
            False,
        ),
        (
            "docker.sources",
            "Types: deb\nURIs: https://example.com/debian\nSuites: bookworm\nComponents: stable\n",
            False,
        ),
        ("docker.sources", "Enabled: no\nTypes: deb\nURIs: https://example.com/debian\nSuites: bookworm\n", True),
        (
            "docker.list",
            "# deb https://example.com/debian bookworm stable\ndeb https://example.com/debian bullseye stable\n",
            True,
        ),
    ],
)
def test_a_repository_that_the_node_has_gets_no_second_entry(repository, tmp_path, name, text, added):
    folder = tmp_path / "etc/apt/sources.list.d"
    folder.mkdir(parents=True)
    (folder / name).write_text(text)
    repository(url="https://example.com/debian", key="KEY")
    assert (folder / "clusterctl-docker.list").exists() == added


def test_a_repository_for_dnf(repository, tmp_path):
    repository(family="RedHat", url="https://example.com/centos", key="KEY")
    text = (tmp_path / "etc/yum.repos.d/clusterctl-docker.repo").read_text()
    assert "baseurl=https://example.com/centos\n" in text and "gpgcheck=1\ngpgkey=file://%s/etc/pki/" % tmp_path in text
    with pytest.raises(Problem, match="createrepo_c"):
        repository(family="RedHat", files=[{"name": "a.rpm", "size": 1}])


def package(tmp_path, name):
    (tmp_path / name / "DEBIAN").mkdir(parents=True)
    (tmp_path / name / "DEBIAN" / "control").write_text(CONTROL % name)
    subprocess.run(
        ["dpkg-deb", "--build", str(tmp_path / name), str(tmp_path / (name + ".deb"))], check=True, capture_output=True
    )
    return tmp_path / (name + ".deb")


def test_a_folder_of_packages(repository, tmp_path):
    first, second = package(tmp_path, "docker-ce"), package(tmp_path, "containerd.io")
    wanted = [{"name": path.name, "size": path.stat().st_size} for path in (first, second)]
    assert repository(files=wanted) == (["docker-ce.deb", "containerd.io.deb"], [])
    copies = {path.name: str(path) for path in (first, second)}
    assert repository(files=wanted, copies=copies)[0] == [] and not first.exists()
    index = (tmp_path / "own" / "Packages").read_text()
    assert [block.splitlines()[0] for block in index.split("\n\n")] == ["Package: containerd.io", "Package: docker-ce"]
    assert "Filename: ./docker-ce.deb\nSize: %d\nSHA256: " % wanted[0]["size"] in index
    assert repository(files=wanted) == ([], [])
    assert repository(files=wanted[:1], copies={})[1] == [], "what is there suffices"
