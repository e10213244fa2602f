"""Whether a machine can boot, judged on folders that stand in for its root."""

import os
import types

import pytest

from ansible.module_utils import base_bootable

OLD, NEW = "6.1.0-9-amd64", "6.1.0-28-amd64"
INITRD, KERNEL = "boot/initrd.img-" + NEW, "boot/vmlinuz-" + NEW
DEBIAN = {
    "etc/debian_version": "12",
    "dev/sda1": "",
    "dev/disk/by-uuid/here": "",
    "boot/grub/grub.cfg": "menu",
    "proc/cmdline": "BOOT_IMAGE=/vmlinuz-" + OLD,
    **{name + release: "x" for name in ("boot/vmlinuz-", "boot/initrd.img-", "lib/modules/") for release in (OLD, NEW)},
}
EL_OLD, EL_NEW = "5.14.0-427.el9.x86_64", "5.14.0-427.3.1.el9_4.x86_64"
RHEL = {
    "boot/vmlinuz-0-rescue-9f": "x",
    "boot/vmlinuz-" + EL_OLD: "x",
    "boot/vmlinuz-" + EL_NEW: "x",
    f"boot/initramfs-{EL_OLD}.img": "x",
    "etc/default/grub": "GRUB_DEFAULT=saved",
}


@pytest.fixture(name="judge")
def judge_of_a_folder(tmp_path, monkeypatch):
    def judge(files, running=OLD, unfinished=(), at_work=""):
        for name, text in files.items():
            if text is not None:
                (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
                (tmp_path / name).write_text(text)
        monkeypatch.setattr(base_bootable, "ROOT", str(tmp_path))
        monkeypatch.setattr(
            base_bootable,
            "os",
            types.SimpleNamespace(path=os.path, uname=lambda: types.SimpleNamespace(release=running)),
        )
        monkeypatch.setattr(base_bootable, "unfinished_packages", lambda _module: unfinished)
        monkeypatch.setattr(base_bootable, "program_at_work", lambda: at_work)
        module = types.SimpleNamespace(
            get_bin_path=str, run_command=lambda words: (0 if words[-1] == "LABEL=my data" else 2, "", "")
        )
        return " ".join(base_bootable.boot_problem(module, "n1", 0).values())

    return judge


@pytest.mark.parametrize(
    "changes, said",
    [
        ({INITRD: None}, INITRD + " is missing"),
        ({INITRD: ""}, INITRD + " is empty"),
        ({KERNEL: ""}, KERNEL + " is empty"),
        ({"lib/modules/" + NEW: None}, "/lib/modules/"),
        ({KERNEL: None, "boot/vmlinuz-" + OLD: None}, "/boot has no kernel"),
        (
            {INITRD: None, "boot/initrd.img-" + OLD: None, "boot/grub/grub.cfg": "initrd /" + INITRD},
            "update-initramfs -c -k " + NEW,
        ),
        ({"etc/fstab": "UUID=gone /data ext4 defaults 0 2"}, "needs UUID=gone for /data"),
        ({"etc/fstab": "/dev/sdb1 /data xfs"}, "nofail"),
    ],
)
def test_an_obstacle_is_named(judge, changes, said):
    assert said in judge({**DEBIAN, **changes})


@pytest.mark.parametrize(
    "changes",
    [
        {},
        {"boot/initrd.img-" + OLD: ""},
        {INITRD: None, "boot/initrd.img-" + OLD: None},
        {KERNEL + ".old": "x"},
        {INITRD: None, "etc/default/grub": f'GRUB_DEFAULT="Advanced>Debian, with Linux {OLD}"'},
        {INITRD: None, "etc/default/grub": 'GRUB_DEFAULT="1>2"'},
        {INITRD: "", "boot/vmlinuz-" + OLD: None, "proc/cmdline": "root=/dev/vda"},
        {INITRD: "", "boot/vmlinuz-" + OLD: None, "run/systemd/container": "lxc", "etc/fstab": "UUID=gone /data ext4"},
        *(
            {"etc/fstab": line}
            for line in (
                "UUID=gone /data ext4 ro,nofail",
                "/dev/sr0 /media/cdrom udf noauto",
                "#UUID=gone /data ext4",
                "# /dev/sdb1 was here\n\n",
                "/dev/sdb2 none swap sw",
                "nas:/x /data nfs",
                "/dev/root / ext4",
                'UUID="here" /data ext4',
                "/dev/sda1 /data ext4",
                r"LABEL=my\040data /data ext4",
            )
        ),
    ],
)
def test_a_machine_that_boots_is_not_refused(judge, changes):
    assert judge({**DEBIAN, **changes}) == ""


@pytest.mark.parametrize(
    "package, matters",
    [("linux-image-" + NEW, True), ("grub-pc", True), ("linux-image-" + OLD, False), ("exim4", False)],
)
def test_only_an_unfinished_package_that_boots_the_machine_is_an_obstacle(judge, package, matters):
    assert (package in judge(DEBIAN, unfinished=[package])) is matters


def test_a_plan_does_not_judge_a_kernel_that_is_being_installed(judge):
    assert judge({**DEBIAN, INITRD: None}, at_work="dpkg") == ""


@pytest.mark.parametrize("saved, refused", [(EL_NEW, True), ("", True), (EL_OLD, False)])
def test_rhel_is_judged_by_its_saved_entry(judge, saved, refused):
    assert (
        "dracut --force --kver " + EL_NEW
        in judge({**RHEL, "boot/grub2/grubenv": f"saved_entry=9f-{saved}\n####"}, EL_OLD)
    ) is refused
