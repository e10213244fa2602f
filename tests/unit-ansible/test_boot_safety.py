"""Which units wait for a disk at boot, and which nodes get AppArmor's parser."""

import types

import pytest

from ansible.module_utils import clusterctl_apparmor, clusterctl_disks, clusterctl_late_disks


@pytest.fixture(name="machine")
def machine_with_a_data_disk(tmp_path, monkeypatch):
    for name, path in (("MOUNTS", "mounts"), ("FSTAB", "fstab"), ("ENABLED_MOUNT_UNITS", "*.mount")):
        monkeypatch.setattr(clusterctl_disks, name, str(tmp_path / path))
    (tmp_path / "mounts").write_text(
        "20 1 8:1 / / rw - ext4 /dev/sda1 rw\n21 20 8:17 / /mnt/my\\040data rw - ext4 /dev/sdb1 rw\n"
    )
    return tmp_path


@pytest.mark.parametrize(
    "name, text, waits",
    [
        ("fstab", "/dev/sdb1 /mnt/my\\040data ext4 noatime,nofail 0 2", True),
        ("fstab", "/dev/sdb1 /mnt/my\\040data xfs _netdev", True),
        ("fstab", "filer:/data /mnt/my\\040data nfs defaults", True),
        ("data.mount", "[Mount]\nWhere=/mnt/my data\n", True),
        ("fstab", "/dev/sdb1 /mnt/my\\040data ext4 defaults", False),
        ("fstab", "/dev/sdc1 /mnt ext4 nofail", False),
        ("fstab", "", False),
    ],
)
def test_a_unit_waits_only_for_a_mounted_disk_that_the_boot_does_not_await(machine, name, text, waits):
    (machine / name).write_text(text)
    assert clusterctl_late_disks.late_mounts("/mnt/my data/docker") == (["/mnt/my data"] if waits else [])


def test_a_dependency_on_a_disk_that_is_gone_is_removed_with_only_a_reload(machine, monkeypatch):
    monkeypatch.setattr(clusterctl_late_disks, "DROP_IN", str(machine / "clusterctl-%s.conf"))
    drop_in, commands = machine / "clusterctl-docker.service.conf", []
    drop_in.write_text("[Unit]\nRequiresMountsFor=/gone\n")
    module = types.SimpleNamespace(check_mode=False, run_command=lambda words, **_: commands.append(words))
    assert clusterctl_late_disks.compare_disk(module, "docker.service", "/gone/docker") and drop_in.exists()
    assert clusterctl_late_disks.require_disk(module, "docker.service", "/gone/docker") and not drop_in.exists()
    assert not clusterctl_late_disks.require_disk(module, "docker.service", "/gone/docker")
    assert commands == [["systemctl", "daemon-reload"]]


@pytest.mark.parametrize(
    "present, lacking", [(["KERNEL_INTERFACE"], ["apparmor"]), (["KERNEL_INTERFACE", "PARSER"], []), ([], [])]
)
def test_only_a_first_engine_brings_the_missing_parser(tmp_path, monkeypatch, present, lacking):
    for name in ("KERNEL_INTERFACE", "PARSER"):
        monkeypatch.setattr(clusterctl_apparmor, name, str(tmp_path if name in present else tmp_path / "missing"))
    assert clusterctl_apparmor.apparmor_packages(["docker.io"], ["bash"]) == lacking
    assert [finding["code"] for finding in clusterctl_apparmor.apparmor_findings()] == lacking
    assert not clusterctl_apparmor.apparmor_packages(["docker-ce"], ["docker.io"])
    assert not clusterctl_apparmor.apparmor_packages(["haproxy"], [])
