"""The packages module fetches apt's lists only when that can help.

A real apt reads a private repository and only downloads.
"""

import hashlib
import os
import subprocess
import time
import types

import pytest

from ansible.module_utils import clusterctl_apt_lists, clusterctl_package_managers
from ansible.module_utils.clusterctl_problem import Problem

PRIVATE = """
Dir::State::Lists "{0}/lists";
Dir::State::status "{0}/status";
Dir::Etc::SourceList "{0}/sources.list";
Dir::Etc::SourceParts "/dev/null";
Dir::Etc::Parts "/dev/null";
Dir::Cache "{0}";
APT::Sandbox::User "root";
APT::Get::Download-Only "true";
"""


class Node:
    def __init__(self, packages, folder):
        self.packages, self.folder, self.commands = packages, folder, []

    def publish(self, version):
        repository = self.folder / "repository"
        for old in repository.iterdir():
            old.unlink()
        (repository / f"tool_{version}.deb").write_text(version)
        (repository / "Packages").write_text(
            f"Package: tool\nVersion: {version}\nArchitecture: all\nFilename: ./tool_{version}.deb\n"
            f"Size: {len(version)}\nSHA256: {hashlib.sha256(version.encode()).hexdigest()}\n"
        )

    def set_age(self, name, seconds):
        os.utime(self.folder / name, (time.time() - seconds,) * 2)

    def run_command(self, command, environ_update=None):
        if command[0] == "systemctl":
            return 0, "", ""
        if command[0] == "apt-get" and not {"--simulate", "--print-uris"} & set(command):
            self.commands.append(command[5] + (" offline" if "SYSTEMD_OFFLINE" in environ_update else ""))
        done = subprocess.run(
            command, env={**os.environ, **(environ_update or {})}, capture_output=True, text=True, check=False
        )
        return done.returncode, done.stdout, done.stderr

    def install(self, name="tool", version=""):
        apt = self.packages.Apt(
            types.SimpleNamespace(params={"retries": 0, "lock_wait": 5, "max_age": 3600}, run_command=self.run_command)
        )
        apt.refresh()
        apt.install([(name, version)], str(self.folder / "arrivals"))
        return self.commands


@pytest.fixture(name="node")
def node_whose_apt_has_fetched_its_lists(plugin, tmp_path, monkeypatch):
    node = Node(plugin("modules", "clusterctl_packages"), tmp_path)
    for name in ("repository", "lists/partial", "archives/partial"):
        (tmp_path / name).mkdir(parents=True)
    (tmp_path / "status").touch()
    (tmp_path / "apt.conf").write_text(PRIVATE.format(tmp_path))
    (tmp_path / "sources.list").write_text(f"deb [trusted=yes] copy:{tmp_path}/repository ./\n")
    monkeypatch.setenv("APT_CONFIG", str(tmp_path / "apt.conf"))
    monkeypatch.setattr(clusterctl_package_managers, "POLICY", str(tmp_path / "policy"))
    for constant, name in (("LISTS", "lists"), ("SOURCES", "sources.list"), ("STAMP", "stamp")):
        monkeypatch.setattr(clusterctl_apt_lists, constant, str(tmp_path / name))
    node.publish("1")
    subprocess.run(["apt-get", "-qq", "update"], check=True)
    node.set_age("sources.list", 9000)
    node.set_age("lists", 600)
    return node


def test_recent_lists_are_used(node):
    assert node.install() == ["install offline"]


@pytest.mark.parametrize("name, age", [("lists", 4000), ("lists", -4000), ("sources.list", 60)])
def test_old_lists_a_wrong_clock_and_a_new_source_need_an_update(node, name, age):
    node.set_age(name, age)
    assert node.install() == ["update", "install offline"]


def test_a_failed_download_is_repeated_with_new_lists(node):
    node.publish("1.1")
    assert node.install() == ["install offline", "update", "install offline"]
    assert (node.folder / "archives/tool_1.1_all.deb").exists()


def test_a_version_that_is_newer_than_the_lists_is_found(node):
    node.publish("1.1")
    assert node.install(version="1.1") == ["update", "install offline"]


def test_an_unknown_package_costs_one_update(node):
    with pytest.raises(Problem, match="Unable to locate package"):
        node.install("other")
    assert node.commands.count("update") == 1


def test_systemd_stays_reachable_under_the_operators_own_policy(node):
    (node.folder / "policy").write_text("#!/bin/sh\nexit 0\n")
    assert node.install() == ["install"]


@pytest.mark.parametrize("left_behind", [False, True])
def test_the_policy_holds_back_only_the_services_of_our_own_installation(node, left_behind):
    policy, answers, run_command = node.folder / "policy", [], node.run_command
    if left_behind:
        policy.write_text("#!/bin/sh\n# clusterctl: packages being installed do not start their services\nexit 101\n")

    def asking_the_policy(command, environ_update=None):
        if "install" in command:
            answers.extend(
                subprocess.run(["/bin/sh", policy], env=env, check=False).returncode for env in (environ_update, {})
            )
        return run_command(command, environ_update)

    node.run_command = asking_the_policy
    node.install()
    assert answers == [101, 0] and not policy.exists()
