"""The packages module never takes a package of the operator. A real apt and dpkg work on a private root folder."""

import fcntl
import json
import os
import re
import subprocess
import types

import pytest

from ansible.module_utils import (
    clusterctl_apt_lists,
    clusterctl_own_packages,
    clusterctl_package_managers,
    clusterctl_unattended,
)
from ansible.module_utils.clusterctl_installed import installed_by_us, read_record
from ansible.module_utils.clusterctl_problem import Problem

PURGES_DATA = '#!/bin/sh\n[ "$1" != purge ] || rm -rf "$DPKG_ROOT/data"\n'
PACKAGES = {
    "engine_1": "Depends: runtime",
    "runtime_1": "Depends: library",
    "library_1": "",
    "store_1": "",
    "other_1": "",
    "tool_1": "",
    "rival_1": "Conflicts: engine",
    "client_1": "Conflicts: engine",
    "compose_1": "Depends: engine",
    "builder_1": "Depends: runtime",
    "either_1": "Depends: engine | other",
    "store_2": "",
    "plugin_1": "Depends: store (>= 2)",
    "mailer_1": "Provides: mail-agent, tool (= 1)",
    "whole_1": "",
    "whole_2": "Depends: part",
    "part_1": "Breaks: whole (<< 2)",
    "addon_1": "Depends: part",
}
APT_CONF = """
Dir "{0}";
Dir::State::status "{0}/var/lib/dpkg/status";
Dir::Bin::dpkg "/usr/bin/dpkg";
APT::Sandbox::User "root";
APT::Get::AutomaticRemove "true";
DPkg::Options {{ "--root={0}"; "--log={0}/dpkg.log"; "--force-not-root"; "--force-script-chrootless"; "--force-unsafe-io"; }};
"""


@pytest.fixture(scope="module", name="repository")
def built_packages(tmp_path_factory):
    folder = tmp_path_factory.mktemp("repository")
    for package, relation in PACKAGES.items():
        name, version = package.split("_")
        files = {
            "DEBIAN/control": (
                f"Package: {name}\nVersion: {version}\nArchitecture: all\nMaintainer: t\nDescription: t\n{relation}\n"
            )
        }
        if name == "store":
            files.update(
                {"DEBIAN/conffiles": "/etc/store.conf\n", "etc/store.conf": "packaged\n", "DEBIAN/postrm": PURGES_DATA}
            )
        for path, text in files.items():
            (folder / package / path).parent.mkdir(parents=True, exist_ok=True)
            (folder / package / path).write_text(text)
            (folder / package / path).chmod(0o755)
        subprocess.run(
            ["dpkg-deb", "-Znone", "-b", package, package + ".deb"], cwd=folder, check=True, capture_output=True
        )
    (folder / "Packages").write_bytes(
        subprocess.run(["dpkg-scanpackages", "-m", "."], cwd=folder, check=True, capture_output=True).stdout
    )
    return folder


class Node:
    def __init__(self, packages, root):
        self.packages, self.root, self.record = packages, root, str(root / "installed.json")

    @staticmethod
    def run_command(command, environ_update=None):
        if command[0] == "systemctl":
            return 0, "", ""
        done = subprocess.run(
            command,
            env={**os.environ, **(environ_update or {})},
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            check=False,
        )
        return done.returncode, done.stdout, done.stderr

    def operator(self, line):
        code, out, error = self.run_command(
            line.replace("apt-get", "apt-get -y -o APT::Get::AutomaticRemove=false").split()
        )
        assert code == 0, out + error
        return out

    def states(self):
        return dict(
            line.split() for line in self.operator("dpkg-query -W -f ${Package}\\t${db:Status-Abbrev}\\n").splitlines()
        )

    def run(self, state, *names, check_mode=False, **options):
        params = {
            "names": list(names),
            "record": self.record,
            "family": "Debian",
            "retries": 0,
            "lock_wait": 5,
            "max_age": 3600,
            "keep_data": False,
            "blacklist": None,
            "blacklist_chosen": False,
            "newcomer": False,
            **options,
        }
        module = types.SimpleNamespace(params=params, check_mode=check_mode, run_command=self.run_command)
        return getattr(self.packages, state)(module, self.packages.Apt(module))

    def findings(self, *names):
        return [(found["code"], found["message"], found["hint"]) for found in self.run("offered", *names)["obstacles"]]

    def add_source(self, line):
        path = self.root / "etc/apt/sources.list"
        path.write_text(path.read_text() + line + "\n")
        os.utime(self.root / "var/lib/apt/lists", (0, 0))


@pytest.fixture(name="node")
def private_root(plugin, repository, tmp_path, monkeypatch):
    for name in (
        "etc/apt/apt.conf.d",
        "etc/apt/preferences.d",
        "var/lib/apt/lists/partial",
        "var/cache/apt/archives/partial",
        "var/lib/dpkg",
        "var/log/apt",
    ):
        (tmp_path / name).mkdir(parents=True)
    (tmp_path / "var/lib/dpkg/status").touch()
    (tmp_path / "apt.conf").write_text(APT_CONF.format(tmp_path))
    (tmp_path / "etc/apt/sources.list").write_text(f"deb [trusted=yes] file:{repository} ./\n")
    monkeypatch.setenv("APT_CONFIG", str(tmp_path / "apt.conf"))
    monkeypatch.setenv("DPKG_ROOT", str(tmp_path))
    monkeypatch.setattr(clusterctl_package_managers, "POLICY", str(tmp_path / "policy"))
    monkeypatch.setattr(clusterctl_unattended, "BLACKLIST", str(tmp_path / "etc/apt/apt.conf.d/52clusterctl"))
    monkeypatch.setattr(clusterctl_unattended, "NO_REBOOTS", str(tmp_path / "etc/apt/apt.conf.d/zz-clusterctl"))
    for constant, name in (("LISTS", "var/lib/apt/lists"), ("SOURCES", "etc/apt/sources.list"), ("STAMP", "stamp")):
        monkeypatch.setattr(clusterctl_apt_lists, constant, str(tmp_path / name))
    node = Node(plugin("modules", "clusterctl_packages"), tmp_path)
    node.operator("apt-get update")
    return node


def test_the_check_neither_waits_for_the_lock_nor_installs(node):
    with open(node.root / "var/lib/dpkg/lock-frontend", "w", encoding="ascii") as lock:
        fcntl.lockf(lock, fcntl.LOCK_EX)
        assert node.run("offered", "engine", "store=1") == {"missing": [], "obstacles": []}
    assert not node.states()


def test_a_conflict_is_named_and_nothing_is_removed(node):
    node.operator("apt-get install rival")
    assert [found[:2] for found in node.findings("engine")] == [
        ("package_conflict", "installing engine would remove the installed package rival")
    ]
    with pytest.raises(Problem, match="would remove the installed package rival"):
        node.run("present", "engine")
    assert node.states() == {"rival": "ii"} and read_record(node.record)["packages"] == {}


@pytest.mark.parametrize("held", ["engine", "runtime"])
def test_a_hold_is_named(node, held):
    node.operator("apt-mark hold " + held)
    assert node.findings("engine") == [
        (
            "package_held",
            "installing engine would change the held package " + held,
            "release it on the node: apt-mark unhold " + held,
        )
    ]
    with pytest.raises(Problem, match="the held package " + held):
        node.run("present", "engine")


@pytest.mark.parametrize("required, optional", [("engine", "client"), ("store=1", "plugin")])
def test_an_optional_package_neither_removes_nor_upgrades_a_service(node, required, optional):
    node.run("present", required)
    names = (required, optional + "?", "tool?", "unknown?")
    assert [found[0] for found in node.findings(*names)] == ["package_skipped"]
    result = node.run("present", *names)
    assert (
        result["installed"] == ["tool"]
        and f"{optional} is not installed" in result["msg"]
        and result["versions"][required.split("=")[0]] == "1"
    )
    assert node.run("present", *names, check_mode=True)["installed"] == []


def test_a_provided_name_is_installed_once_and_removed_again(node):
    assert "mailer" in node.run("present", "mail-agent")["installed"]
    assert node.run("present", "mail-agent", "tool", check_mode=True)["installed"] == ["tool"]
    assert node.run("absent")["removed"] == ["mailer"]


@pytest.mark.parametrize(
    "traces, newcomer, commissioned", [(False, False, False), (True, True, False), (True, False, True)]
)
def test_a_missing_package_tells_whether_the_node_is_commissioned(node, monkeypatch, traces, newcomer, commissioned):
    monkeypatch.setattr(node.packages, "has_traces", lambda: traces)
    assert [
        (found["name"], found["commissioned"])
        for found in node.run("offered", "tool", "unknown", newcomer=newcomer)["missing"]
    ] == [("unknown", commissioned)]


def test_a_disc_among_the_sources_is_only_a_warning(node):
    node.add_source("deb cdrom:[Debian 12 DVD]/ bookworm main")
    (found,) = node.run("offered", "tool")["obstacles"]
    assert found["warning"] and "sources.list line 2: deb cdrom:" in found["message"]
    result = node.run("present", "tool")
    assert result["installed"] == ["tool"] and "cdrom" in result["msg"]
    os.utime(node.root / "var/lib/apt/lists", (0, 0))
    with pytest.raises(Problem, match="Unable to locate package unknown; the package lists may be incomplete: .*cdrom"):
        node.run("present", "unknown")


def test_a_malformed_source_is_named(node):
    node.add_source("deb file:/nowhere")
    ((code, message, _hint),) = node.findings("tool")
    assert code == "package_source_broken" and re.search(r"entry 2 in list file \S+/sources.list", message)


def test_a_removal_takes_exactly_what_was_installed(node):
    node.operator("apt-get install library other")
    node.operator("apt-mark auto library other")
    assert node.run("present", "engine", "store")["installed"] == ["engine", "runtime", "store"]
    node.operator("apt-get install either")
    assert node.run("absent") == {"changed": True, "removed": ["engine", "runtime", "store"], "kept": {}}
    assert node.states() == {"library": "ii", "other": "ii", "either": "ii"} and node.operator(
        "apt-mark showauto"
    ).split() == ["library", "other"]


@pytest.mark.parametrize("earlier_release", [False, True])
@pytest.mark.parametrize(
    "command, stay, words",
    [
        ("apt-get install compose", {"compose", "engine", "runtime", "library"}, "engine (needed by compose)"),
        ("apt-get install either", {"either", "engine", "runtime", "library"}, "engine (needed by "),
        ("apt-get install builder", {"builder", "runtime", "library"}, "library (needed by builder)"),
        ("apt-mark manual runtime", {"runtime", "library"}, "runtime (marked as manually installed)"),
        ("apt-mark hold library", {"library"}, "library ("),
    ],
)
def test_what_the_operator_needs_stays(node, earlier_release, command, stay, words):
    node.run("present", "engine", "tool")
    if earlier_release:
        (node.root / "installed.json").write_text(
            json.dumps({"v": 1, "packages": dict.fromkeys(node.states(), {"version": "1", "time": 1})})
        )
    node.operator(command)
    assert words in node.run("absent", "engine")["msg"]
    assert set(node.states()) == stay


@pytest.mark.parametrize(
    "before, keep_data, kept",
    [("nothing", False, False), ("nothing", True, True), ("package", False, True), ("file", False, True)],
)
def test_data_and_configuration_that_were_there_are_not_purged(node, before, keep_data, kept):
    if before == "package":
        node.operator("apt-get install store")
        node.operator("apt-get remove store")
    if before != "nothing":
        (node.root / "etc/store.conf").write_text("theirs\n")
    (node.root / "data").mkdir()
    node.operator("apt-get check")  # The file system's clock moves on.
    node.run("present", "store", "tool")
    assert node.run("absent", keep_data=keep_data)["removed"] == ["store", "tool"]
    assert node.states() == ({"store": "rc"} if kept else {}) and (node.root / "data").exists() == kept
    assert before == "nothing" or (node.root / "etc/store.conf").read_text() == "theirs\n"


def test_after_a_killed_installation_only_its_packages_are_ours(node, monkeypatch):
    with monkeypatch.context() as killed:
        killed.setattr(clusterctl_own_packages, "settle", lambda *_arguments: [])
        node.run("present", "engine")
    node.operator("apt-get install other")
    record = read_record(node.record)
    assert installed_by_us(record, "engine") and not installed_by_us(record, "other")
    assert node.run("absent")["removed"] == ["engine", "library", "runtime"] and node.states() == {"other": "ii"}


def test_the_same_after_an_earlier_release_was_killed(node):
    (node.root / "installed.json").write_text(json.dumps({"v": 1, "packages": {}, "before": []}))
    node.operator("apt-get install engine plugin")
    assert node.run("absent", "engine")["removed"] == ["engine", "library", "runtime"] and set(node.states()) == {
        "plugin",
        "store",
    }


def test_the_blacklist_adds_to_the_operators_and_can_be_turned_off(node):
    (node.root / "etc/apt/apt.conf.d/50unattended-upgrades").write_text(
        'Unattended-Upgrade::Package-Blacklist { "linux-"; };\n'
    )

    def listed():
        return re.findall(r'Blacklist:: "(.*)"', node.operator("apt-config dump"))

    def differs(names, **options):
        return node.run("present", blacklist=names, check_mode=True, **options)["changed"]

    assert not differs(["docker.io"]), "a node of an earlier release needs no update for it"
    assert differs(["docker.io"], blacklist_chosen=True) and listed() == ["linux-"]
    assert node.run("present", blacklist=["docker.io", "runc"])["changed"] and listed() == [
        "linux-",
        "docker[.]io$",
        "runc$",
    ]
    assert not differs(["docker.io", "runc"]) and differs([])
    assert node.run("present", blacklist=[])["changed"] and listed() == ["linux-"]
    assert differs(["docker.io"])


def test_needrestart_gets_its_exemptions_only_where_it_is_installed(node, monkeypatch):
    path, units = node.root / "conf.d/clusterctl.conf", ["clusterctl-.*", "etcd"]
    monkeypatch.setattr(clusterctl_unattended, "NEEDRESTART", str(path))
    assert not node.run("present", exempt_units=units)["changed"]
    path.parent.mkdir()
    assert node.run("present", exempt_units=units, check_mode=True)["changed"] and not path.exists()
    assert node.run("present", exempt_units=units)["changed"] and not node.run("present")["changed"]
    program = (
        "$nrconf{override_rc} = {qr(^dbus) => 0};"
        + path.read_text()
        + "for $u (@ARGV) { print grep($u =~ $_, keys %{$nrconf{override_rc}}) + 0 }"
    )
    assert (
        node.run_command(
            ["perl", "-e", program, "dbus.service", "etcd.service", "clusterctl-ucarp.service", "etcd-mine.service"]
        )[1]
        == "1110"
    )
    assert node.run("present", exempt_units=[])["changed"] and not path.exists()


def test_the_former_version_is_the_engines_even_if_only_its_client_changes(node, plugin, monkeypatch):
    steps = plugin("modules", "base_versions")
    monkeypatch.setattr(steps.base_former_packages, "FOLDER", str(node.root / "former"))
    node.operator("apt-get install engine store=2")
    assert Node(steps, node.root).run("fetch", "engine=1", "store=1", service="docker") == {"former": "1"}


def test_a_rollback_removes_a_package_that_the_upgrade_split_off_but_none_of_the_operator(node, plugin, monkeypatch):
    steps = Node(plugin("modules", "base_versions"), node.root)
    monkeypatch.setattr(steps.packages.base_former_packages, "FOLDER", str(node.root / "former"))
    node.operator("apt-get install whole=1")
    steps.run("fetch", "whole=2", service="docker")
    node.operator("apt-get install whole=2 addon")
    with pytest.raises(Problem, match="remove is disabled"):
        steps.run("rollback", service="docker")
    node.operator("apt-get purge addon")
    assert steps.run("rollback", service="docker")["changed"] and node.operator("dpkg-query -W").split() == [
        "whole",
        "1",
    ]


def test_a_controller_of_a_group_keeps_its_etcd(node, monkeypatch):
    monkeypatch.setattr(clusterctl_own_packages, "GROUP", str(node.root))
    monkeypatch.setattr(clusterctl_own_packages, "ETCD_PACKAGES", {"runtime"})
    node.run("present", "engine", "tool")
    assert "runtime (needed by the controller on this machine)" in node.run("absent", "engine")["msg"]
    assert set(node.states()) == {"runtime", "library"}
