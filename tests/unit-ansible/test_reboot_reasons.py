"""What makes a reboot due, and what makes it wait."""

import contextlib
import subprocess
import sys
import types

import pytest

from ansible.module_utils import base_kernels, base_unfinished, base_updates
from ansible.module_utils.base_old_libraries import services_with_old_libraries

OLD = "/usr/lib/x86_64-linux-gnu/libssl.so.3 (deleted)"
HOLDS_LOCK = (
    "import fcntl, sys; lock = open(sys.argv[1], 'w'); fcntl.lockf(lock, fcntl.LOCK_EX); print(flush=True);"
    " sys.stdin.read()"
)


def process(proc, cgroup, mapped, parent=1, root="/"):
    folder = proc / "42"
    folder.mkdir()
    (folder / "cgroup").write_text(cgroup + "\n")
    (folder / "status").write_text(f"Name:\tprogram\nPPid:\t{parent}\n")
    (folder / "maps").write_text(f"7f00-7f10 r-xp 00000000 08:01 1234          {mapped}\n")
    (folder / "root").symlink_to(root)
    return str(proc)


@pytest.mark.parametrize(
    "cgroup, parent, names",
    [
        ("0::/system.slice/etcd.service", 1, ["etcd"]),
        ("2:cpu:/\n1:name=systemd:/system.slice/haproxy.service", 7, ["haproxy"]),
        ("0::/system.slice/systemd-udevd.service/udev", 1, ["systemd-udevd"]),
        ("0::/init.scope", 0, ["systemd"]),
        ("0::/system.slice/ssh.service", 1, ["ssh"]),
        ("0::/system.slice/ssh.service", 7, []),
        ("0::/user.slice/user-0.slice/session-3.scope", 7, []),
        ("0::/user.slice/user-0.slice/user@0.service/init.scope", 1, []),
    ],
)
def test_a_replaced_library_counts_in_a_system_service_and_not_in_a_login(tmp_path, cgroup, parent, names):
    assert services_with_old_libraries(process(tmp_path, cgroup, OLD, parent)) == names


@pytest.mark.parametrize(
    "mapped, counts",
    [
        ("/usr/lib64/libssl.so.3.0.7;6571a2f0 (deleted)", True),
        ("/lib/x86_64-linux-gnu/libz.so.1.dpkg-new (deleted)", True),
        ("/usr/lib/x86_64-linux-gnu/libssl.so.3", False),
        ("/tmp/unpacked/libjni.so (deleted)", False),
        ("/memfd:runc_cloned:/proc/self/exe (deleted)", False),
        ("/usr/lib/locale/locale-archive (deleted)", False),
        ("/dev/zero (deleted)", False),
    ],
)
def test_only_a_deleted_library_of_the_system_counts(tmp_path, mapped, counts):
    assert bool(services_with_old_libraries(process(tmp_path, "0::/system.slice/etcd.service", mapped))) is counts


@pytest.mark.parametrize("root", [".", "gone"], ids=["in a container", "ended meanwhile"])
def test_a_process_with_another_root_folder_does_not_count(tmp_path, root):
    assert not services_with_old_libraries(process(tmp_path, "0::/system.slice/containerd.service", OLD, root=root))


def test_old_libraries_make_a_reboot_due_and_the_warning_names_their_users(monkeypatch, tmp_path):
    monkeypatch.setattr(base_kernels, "boot_time", lambda: float("inf"))
    monkeypatch.setattr(base_updates, "REBOOT_REQUIRED", str(tmp_path / "none"))
    monkeypatch.setattr(base_updates, "services_with_old_libraries", lambda: ["etcd", "ssh"])
    assert [(one["code"], one["message"]) for one in base_updates.warnings([], [], 0)] == [
        ("reboot_due", "an update has replaced libraries that are still in use by etcd, ssh")
    ]


@contextlib.contextmanager
def locked(path):
    with subprocess.Popen(
        [sys.executable, "-c", HOLDS_LOCK, path], stdin=subprocess.PIPE, stdout=subprocess.PIPE
    ) as holder:
        holder.stdout.readline()
        yield holder.pid


def test_packages_count_as_unfinished_only_when_no_program_holds_the_lock(monkeypatch, tmp_path):
    monkeypatch.setattr(base_unfinished, "LOCKS", (str(tmp_path / "missing"), str(tmp_path / "lock")))
    states = "fine\tii \nremoved\trc \nheld\thi \nunpacked\tiU \nhalf\tiF \nbroken\tiHR\ntriggered\tit \n"
    module = types.SimpleNamespace(run_command=lambda _words: (0, states, ""))
    with locked(tmp_path / "lock") as pid:
        assert base_unfinished.await_package_manager(0).endswith(f" (process {pid})")
        assert base_unfinished.unfinished_packages(module) == []
    assert base_unfinished.await_package_manager(0) == ""
    assert base_unfinished.unfinished_packages(module) == ["broken", "half", "triggered", "unpacked"]


def test_a_reboot_waits_through_the_gap_between_two_steps_of_apt(monkeypatch):
    answers = ["apt-get", "", "", "dpkg", "", "", "", ""]
    monkeypatch.setattr(base_unfinished, "program_at_work", lambda: answers.pop(0))
    monkeypatch.setattr(
        base_unfinished, "time", types.SimpleNamespace(monotonic=lambda: 0, sleep=lambda _seconds: None)
    )
    assert base_unfinished.await_package_manager(300) == "" and not answers
