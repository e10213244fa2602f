"""What the check says on the RHEL family and Ubuntu. tests/lab/test_dnf.py has the same subjects with a real dnf."""

import os
import types

import pytest

from ansible.module_utils import clusterctl_offered

REDHAT = {"clusterctl_node": {"family": "RedHat"}}
SERVICES = ["base", "docker", "etcd", "ucarp"]
KERNEL = "6.12.0-55.el10.x86_64"


def test_versions_of_dnf_are_sorted_as_rpm_sorts_them():
    newest_first = ["3:29.10.0-1.el9", "3:29.9.0-10.el9", "3:29.9.0-2.el9", "3:29.9.0~rc.1-1.el9", "99.0-1.el9"]
    lines = ["Updating Subscription Management repositories."] + sorted(
        "engine " + ("" if ":" in one else "0:") + one for one in newest_first * 2
    )
    machine = types.SimpleNamespace(run_command=lambda _words: (0, "\n".join(lines), ""))
    assert clusterctl_offered.dnf_versions(machine, "engine") == newest_first


def findings(plugin, name, version="", commissioned=False, **options):
    missing = [{"name": name, "version": version, "offered": [], "reason": "", "commissioned": commissioned}]
    return plugin("filter", "clusterctl_base").base_package_problems(missing, SERVICES, REDHAT, **options)


@pytest.mark.parametrize(
    "name, service, way_out",
    [
        ("docker-ce", "docker", "download.docker.com"),
        ("containerd.io", "docker", "docker_repository"),
        ("etcd", "etcd", "etcd_archive"),
        ("ucarp", "ucarp", "vip_provider to keepalived"),
        ("kernel-modules-extra-" + KERNEL, "docker", "xt_addrtype"),
        ("openssl", "etcd", "etcd_packages"),
    ],
)
def test_the_hint_for_a_missing_package_names_the_way_out(plugin, name, service, way_out):
    (found,) = findings(plugin, name)
    assert found["service"] == service and way_out in found["hint"]


@pytest.mark.parametrize(
    "name, version, is_warning", [("etcd", "", True), ("etcd", "9.9", False), ("nfs-utlis", "", False)]
)
def test_a_commissioned_node_is_refused_only_what_the_operator_chose(plugin, name, version, is_warning):
    assert [bool(findings(plugin, name, version, True, warnings=wanted)) for wanted in (True, False)] == [
        is_warning,
        not is_warning,
    ]


@pytest.mark.parametrize(
    "release, files, packages",
    [
        (KERNEL, {"modules.dep": "kernel/net/netfilter/nf_nat.ko.xz:"}, ["kernel-modules-extra-" + KERNEL]),
        (
            "6.12.0-55.el10.aarch64+64k",
            {"modules.dep": "kernel/fs/xfs/xfs.ko.xz:"},
            ["kernel-64k-modules-extra-6.12.0-55.el10.aarch64"],
        ),
        (KERNEL, {"modules.dep": "kernel/net/netfilter/xt_addrtype.ko.xz:"}, []),
        (KERNEL, {"modules.dep": "", "modules.builtin": "kernel/net/netfilter/xt_addrtype.ko"}, []),
        (KERNEL, {}, []),
    ],
)
def test_the_running_kernel_gets_the_module_that_it_lacks(monkeypatch, tmp_path, release, files, packages):
    from ansible.module_utils import clusterctl_kernel

    (tmp_path / release).mkdir()
    for name, text in files.items():
        (tmp_path / release / name).write_text(text)
    monkeypatch.setattr(clusterctl_kernel, "MODULES", str(tmp_path))
    monkeypatch.setattr(os, "uname", lambda: types.SimpleNamespace(release=release))
    assert clusterctl_kernel.packages_with_modules(["xt_addrtype"]) == packages


@pytest.mark.parametrize(
    "installed, words",
    [
        (["runc"], "containerd.io conflicts with the installed package runc"),
        (["docker.io", "runc"], "comes from the package docker.io, docker_edition"),
        (["docker-ce", "runc"], ""),
        ([], ""),
    ],
)
def test_runc_is_in_the_way_of_dockers_packages(plugin, installed, words):
    found = plugin("filter", "clusterctl_docker").docker_problems(
        {"others": installed}, "/d", 0, "ce", ["docker-ce", "containerd.io"], ["runc", "containerd"]
    )
    assert [(one["code"], words in one["message"]) for one in found] == ([("engine_edition", True)] if words else [])
