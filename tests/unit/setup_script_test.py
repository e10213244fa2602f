"""scripts/setup goes by the programs and packages of a system, whatever its name. apt and dpkg are stand-ins here."""

import pathlib
import shutil
import subprocess

import pytest

SCRIPT = pathlib.Path(__file__).resolve().parents[2] / "scripts/setup"


def apt(**versions):
    """Returns stand-ins for a system with no package, which offers version 99 of all but these."""
    cases = "".join(f"{name.replace('_', '-')}) version='{version}';; " for name, version in versions.items())
    return {
        "dpkg-query": "exit 1",
        "apt-get": 'echo "apt-get $*"',
        "debconf-set-selections": "read -r _",
        "apt-cache": (
            f'shift; for name; do case $name in {cases}*) version=1:99;; esac; echo $name:; echo "  Candidate:'
            ' $version"; done'
        ),
    }


@pytest.fixture(name="run")
def setup_on_a_system(tmp_path):
    def run(system, programs, *options):
        for name, text in {"id": "echo 0", **programs}.items():
            (tmp_path / name).write_text(f"#!/bin/sh\n{text}\n")
            (tmp_path / name).chmod(0o755)
        for name in ("awk", "chmod", "fold", "grep", "rm", "sed", "sort"):
            (tmp_path / name).symlink_to(shutil.which(name))
        (tmp_path / "os-release").write_text('ID={0}\nVERSION_ID={1}\nPRETTY_NAME="{0} {1}"\n'.format(*system.split()))
        script = SCRIPT.read_text().replace("/etc/", f"{tmp_path}/").replace("/usr/sbin/", f"{tmp_path}/")
        done = subprocess.run(
            ["/bin/bash", "-c", script, "setup", *options],
            env={"PATH": str(tmp_path)},
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            check=False,
        )
        return done.returncode, done.stdout.split(), done.stderr.splitlines()

    return run


def test_debian_gets_its_packages_without_a_warning(run):
    code, installed, said = run("debian 13", apt())
    assert (code, said) == (0, []) and {"g++", "docker.io", "docker-cli"} <= set(installed)


DEMO = {"g++", "ccache", "ansible-core", "etcd-server", "docker.io", "mmdebstrap", "busybox-static", "jq", "arping"}
TESTS = {"libgtest-dev", "clang-22", "pylint", "python3-pytest-xdist", "zsh", "fish"}


@pytest.mark.parametrize(
    "option, wanted, unwanted",
    [
        ("--demo", DEMO, TESTS | {"chromium"}),
        ("--no-browser", DEMO | TESTS, {"chromium"}),
        ("--full", DEMO | TESTS | {"chromium", "nginx"}, set()),
        ("--build-only", {"g++", "libgtest-dev"}, {"ansible-core", "docker.io", "clang-22"}),
    ],
)
def test_an_option_installs_only_what_its_work_uses(run, option, wanted, unwanted):
    code, installed, _said = run("debian 13", apt(), option)
    assert code == 0 and wanted <= set(installed) and not unwanted & set(installed)


def test_a_new_server_without_an_init_script_is_disabled(run, tmp_path):
    wanted = tmp_path / "systemd/system/multi-user.target.wants"
    wanted.mkdir(parents=True)
    for name in ("etcd.service", "nginx.service"):
        (wanted / name).touch()
    assert run("debian 14", apt())[0] == 0 and [path.name for path in wanted.iterdir()] == ["nginx.service"]


def test_ubuntu_gets_what_it_offers_and_is_called_untested_once(run):
    code, installed, said = run("ubuntu 24.04", apt(cmake="4.4.1-1build7", docker_cli="(none)", chromium="(none)"))
    assert code == 0 and "cmake" in installed and not {"docker-cli", "chromium"} & set(installed)
    assert len(said) == 2 and said[0].endswith("but not on ubuntu 24.04") and "does not offer chromium," in said[1]


@pytest.mark.parametrize(
    "versions, reason",
    [
        (
            {"cmake": "4.3.1-1", "g++": "4:15.2.0-3", "nodejs": "24.1.0", "ansible_core": "2.12.0-1"},
            "cmake 4.4 (found 4.3.1-1), g++ 16 (found 15.2.0-3), nodejs 26 (found 24.1.0), ansible-core 2.14 (found 2.12.0-1)",
        ),
        ({"libcli11_dev": "(none)"}, "apt does not offer libcli11-dev; check its sources"),
    ],
)
def test_a_system_that_cannot_build_it_gets_no_package(run, versions, reason):
    code, installed, said = run("ubuntu 22.04", apt(**versions))
    assert (code, installed) == (1, []) and reason in said[-1]


def test_programs_from_other_sources_count_and_stay(run):
    code, installed, _said = run(
        "linuxmint 21", {**apt(cmake="3.22"), "cmake": "echo cmake version 4.4.1", "dockerd": "", "docker": ""}
    )
    assert code == 0 and installed and not {"cmake", "docker.io", "docker-cli"} & set(installed)


@pytest.mark.parametrize("programs, expected", [((), 1), (("c++", "cmake", "ninja", "pkg-config"), 0)])
def test_a_system_without_apt_gets_a_list_and_goes_on_if_it_can_compile(run, programs, expected):
    code, _installed, said = run("rocky 10", dict.fromkeys(programs, ""))
    assert code == expected and "libyaml-cpp-dev" in " ".join(said)
