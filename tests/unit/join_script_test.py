"""The script of the join line runs on machines that are not Debian. tests/api/test_join_package.py has the other cases.
"""

import pathlib
import shutil
import subprocess

import pytest

SCRIPT = pathlib.Path(__file__).resolve().parents[2] / "packaging/install-and-join"
STAND_INS = {"id": "echo 0", "uname": "echo N4.example.com", "curl": "printf 192.0.2.14"}


def with_apt(offered):
    """Returns the stand-ins for a machine with apt, whose controller has the package for this system only."""
    return {
        "curl": (
            f'case "$*" in *system={offered}_amd64) printf 200;; *system=*) printf 404;; *) printf 192.0.2.14;; esac'
        ),
        "dpkg": "echo amd64",
        "dpkg-deb": "echo 1",
        "apt-get": 'cd "$PATH"; printf \'#!/bin/sh\\nread -r _; echo "$@"\' >clusterctl; chmod +x clusterctl',
    }


def join(tmp_path, system, stand_ins):
    for tool, text in {**STAND_INS, **stand_ins}.items():
        (tmp_path / tool).write_text(f"#!/bin/sh\n{text}\n")
        (tmp_path / tool).chmod(0o755)
    for tool in ("mktemp", "chmod", "rm", "tr", "cut", "sed", "seq"):
        (tmp_path / tool).symlink_to(shutil.which(tool))
    (tmp_path / "os-release").write_text('ID={0}\nVERSION_ID={1}\nPRETTY_NAME="{0} {1}"\n'.format(*system.split()))
    (tmp_path / "ssh_host_ed25519_key.pub").write_text("ssh-ed25519 AAAAkey root@n4\n")
    script = (
        SCRIPT.read_text().replace("/etc/os-release", f"{tmp_path}/os-release").replace("/etc/ssh/", f"{tmp_path}/")
    )
    return subprocess.run(
        ["/bin/sh", "-c", script + "install_and_join https://127.0.0.1:1 pin"],
        env={"PATH": str(tmp_path), "CLUSTERCTL_JOIN_TOKEN": "token"},
        capture_output=True,
        text=True,
        check=False,
    )


def test_ubuntu_installs_its_own_package_with_a_warning(tmp_path):
    done = join(tmp_path, "ubuntu 24.04", with_apt("ubuntu24.04"))
    assert done.returncode == 0 and "cluster join https://127.0.0.1:1" in done.stdout
    assert done.stderr == "warning: clusterctl is tested on Debian 12 and 13, but not on ubuntu 24.04\n"


@pytest.mark.parametrize(
    "system, stand_ins, reason",
    [
        ("ubuntu 24.04", with_apt("deb13"), "no package for ubuntu 24.04 on amd64"),
        ("rocky 9.4", {}, "rocky 9.4 cannot join by token"),
    ],
)
def test_a_system_without_a_package_gets_the_command_that_adds_it(tmp_path, system, stand_ins, reason):
    done = join(tmp_path, system, stand_ins)
    error, hint = done.stderr.splitlines()
    assert done.returncode == 65 and reason in error and "/root/.ssh/authorized_keys" in hint
    assert hint.endswith(
        ": clusterctl node add n4.example.com --addr 192.0.2.14 --ssh-user root --host-key 'ssh-ed25519 AAAAkey'"
    )
