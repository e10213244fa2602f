"""The script of the join line tells a machine that is not Debian how to become a node. tests/api/test_join_package.py has the other cases."""

import pathlib
import shutil
import subprocess

import pytest

SCRIPT = pathlib.Path(__file__).resolve().parents[2] / "packaging/install-and-join"
STAND_INS = {"id": "echo 0", "uname": "echo N4.example.com", "curl": "printf 192.0.2.14"}


@pytest.mark.parametrize("system, name", [("ubuntu", "Ubuntu 24.04 LTS"), ("rocky", "Rocky Linux 9.4 (Blue Onyx)")])
def test_another_system_gets_the_command_that_adds_it(tmp_path, system, name):
    for tool, text in STAND_INS.items():
        (tmp_path / tool).write_text(f"#!/bin/sh\n{text}\n")
        (tmp_path / tool).chmod(0o755)
    for tool in ("mktemp", "chmod", "rm", "tr", "cut"):
        (tmp_path / tool).symlink_to(shutil.which(tool))
    (tmp_path / "os-release").write_text(f'ID={system}\nPRETTY_NAME="{name}"\n')
    (tmp_path / "ssh_host_ed25519_key.pub").write_text("ssh-ed25519 AAAAkey root@n4\n")
    script = SCRIPT.read_text().replace("/etc/os-release", f"{tmp_path}/os-release").replace("/etc/ssh/", f"{tmp_path}/")
    done = subprocess.run(["/bin/sh", "-c", script + "install_and_join https://127.0.0.1:1 pin"], env={"PATH": str(tmp_path), "CLUSTERCTL_JOIN_TOKEN": "token"},
                          capture_output=True, text=True, check=False)
    error, hint = done.stderr.splitlines()
    assert done.returncode == 65 and f"{name} cannot join by token" in error and "/root/.ssh/authorized_keys" in hint
    assert hint.endswith(": clusterctl node add n4.example.com --addr 192.0.2.14 --ssh-user root --host-key 'ssh-ed25519 AAAAkey'")
