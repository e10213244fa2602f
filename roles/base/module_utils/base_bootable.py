"""Finds what would keep a machine from booting: an incomplete kernel, or a file system that the boot would wait for in
vain.
"""

import glob
import os
import re

from typing import Any, Dict, List, NamedTuple

from ansible.module_utils.base_unfinished import await_package_manager, program_at_work, unfinished_packages
from ansible.module_utils.clusterctl_disks import unescaped
from ansible.module_utils.clusterctl_machine import read_text

ROOT = ""
BOOT_LOADER = re.compile(r"grub-(pc|efi-(amd64|arm64)(-signed)?)|shim-signed")
MENUS = ("/boot/grub*/grub.cfg", "/boot/efi/EFI/*/grub.cfg", "/boot/loader/entries/*.conf")
NOT_AWAITED = {"nofail", "noauto", "_netdev", "x-systemd.automount", "bind", "rbind"}
DEVICE_TAGS = ("UUID", "LABEL", "PARTUUID", "PARTLABEL")
MOST_OBSTACLES = 5


class Obstacle(NamedTuple):
    what: str
    cure: str


def exists(path: str) -> bool:
    return os.path.exists(ROOT + path)


def has_content(path: str) -> bool:
    return exists(path) and os.path.getsize(ROOT + path) > 0


def text_of(*patterns: str) -> str:
    return "\n".join(read_text(path) for pattern in patterns for path in sorted(glob.glob(ROOT + pattern)))


def is_container() -> bool:
    return any(map(exists, ("/run/systemd/container", "/run/.containerenv")))


def setting(name: str, text: str) -> str:
    return "".join(re.findall(r"^\s*%s=([^#\n]*)" % name, text, re.M)[-1:]).strip("\"' \t")


def next_kernel(releases: List[str], running: str) -> str:
    """GRUB takes the newest kernel unless it is told otherwise.

    A place in its menu is taken to mean the running one.
    """
    saved, default = text_of("/boot/grub*/grubenv"), setting(
        "GRUB_DEFAULT", text_of("/etc/default/grub", "/etc/default/grub.d/*.cfg")
    )
    chosen = setting("next_entry", saved) or (setting("saved_entry", saved) if default == "saved" else default)
    named = [release for release in releases if release in chosen]
    if named:
        return max(named, key=len)
    if re.fullmatch(r"[1-9][\d>]*", chosen) and running in releases:
        return running
    return max(
        releases,
        key=lambda release: (
            [int(number) for number in re.findall(r"\d+", re.split("[a-z]", release)[0])],
            release == running,
            release,
        ),
    )


def initrd_obstacles(release: str, running: str, is_debian: bool) -> List[Obstacle]:
    """A machine that has booted without an initrd needs none, unless its menu names one."""
    pattern = "/boot/initrd.img-%s" if is_debian else "/boot/initramfs-%s.img"
    path = pattern % release
    needed = (
        exists(path)
        or exists(pattern % running)
        or exists("/run/initramfs")
        or os.path.basename(path) in text_of(*MENUS)
    )
    if not needed or has_content(path):
        return []
    command = "update-initramfs -c -k %s && update-grub" if is_debian else "dracut --force --kver %s"
    return [
        Obstacle(
            "%s is %s" % (path, "empty" if exists(path) else "missing"),
            "make room in /boot and run `%s`" % (command % release),
        )
    ]


def kernel_obstacles(module: Any) -> List[Obstacle]:
    """Containers, and machines that get their kernel from a hypervisor or the network, do not boot from /boot."""
    running, is_debian = os.uname().release, exists("/etc/debian_version")
    releases = [
        path.rpartition("/vmlinuz-")[2]
        for path in glob.glob(ROOT + "/boot/vmlinuz-[1-9]*")
        if not re.search(r"\.(old|bak|sig|signed|dpkg-\w+)$", path)
    ]
    by_grub = (
        not is_container()
        and re.search(r"BOOT_IMAGE=(\(\S*\))?(/boot)?/vmlinuz-", text_of("/proc/cmdline"))
        and text_of(MENUS[0])
    )
    if running not in releases and not by_grub:
        return []
    if not releases:
        return [Obstacle("/boot has no kernel", "install one")]
    release = next_kernel(releases, running)
    own = re.compile(r"linux-(image|modules)-.*%s(-unsigned)?" % re.escape(release))
    found = [
        Obstacle("the package %s is not completely installed" % name, "run `dpkg --configure -a`")
        for name in (unfinished_packages(module) if is_debian else [])
        if own.fullmatch(name) or BOOT_LOADER.fullmatch(name)
    ]
    if not has_content("/boot/vmlinuz-" + release):
        found.append(Obstacle("/boot/vmlinuz-%s is empty" % release, "install that kernel again"))
    if exists("/lib/modules/" + running) and not exists("/lib/modules/" + release):
        found.append(Obstacle("/lib/modules/%s is missing" % release, "install that kernel again"))
    return initrd_obstacles(release, running, is_debian) + found


def is_gone(module: Any, source: str) -> bool:
    """udev escapes some labels in its links, so blkid has the last word. Its exit code 2 means that nothing matches."""
    tag, _sign, value = re.sub("[\"']", "", source).partition("=")
    if tag not in DEVICE_TAGS:
        return source.startswith("/dev/") and not exists(source)
    if exists("/dev/disk/by-%s/%s" % (tag.lower(), value)):
        return False
    blkid = module.get_bin_path("blkid")
    return (
        bool(module.run_command([blkid, "-c", "/dev/null", "-t", tag + "=" + value])[0] == 2)
        if blkid
        else exists("/dev/disk")
    )


def mount_obstacles(module: Any) -> List[Obstacle]:
    """systemd stops in its emergency shell for these.

    It goes on without swap, finds / by itself, and ignores devices in a container.
    """
    found = []
    for fields in map(str.split, [] if is_container() else text_of("/etc/fstab").splitlines()):
        source, point, kind, options = map(unescaped, (fields + [""] * 4)[:4])
        awaited = (
            point.startswith("/")
            and point != "/"
            and kind not in ("swap", "tmpfs")
            and not NOT_AWAITED & set(options.split(","))
        )
        if awaited and is_gone(module, source):
            found.append(
                Obstacle(
                    "/etc/fstab needs %s for %s, and that device is gone" % (source, point),
                    "correct that line or give it the option nofail",
                )
            )
    return found


def boot_problem(module: Any, name: str, lock_wait: int) -> Dict[str, str]:
    found = kernel_obstacles(module)
    if program_at_work():  # It may be installing a kernel just now.
        await_package_manager(lock_wait)
        found = kernel_obstacles(module) if lock_wait else []
    found = (found + mount_obstacles(module))[:MOST_OBSTACLES]
    if not found:
        return {}
    return {
        "service": "base",
        "code": "cannot_boot",
        "message": "%s may not boot: %s" % (name, "; ".join(one.what for one in found)),
        "hint": "on %s, %s. --skip-boot-check restarts it anyway"
        % (name, ", then ".join(dict.fromkeys(one.cure for one in found))),
    }
