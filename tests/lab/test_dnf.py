"""The packages module with a real dnf and rpm. They are Debian's builds, and manage only the empty packages of this test."""

import json
import os
import subprocess

import pytest

import product

pytestmark = pytest.mark.full

lab = product.running_lab("dnf", 1)

PACKAGES = {"engine": "Requires: runtime-with-a-name-so-long-that-dnf-breaks-its-line", "runtime-with-a-name-so-long-that-dnf-breaks-its-line": "",
            "rival": "Conflicts: engine", "client": "Conflicts: engine", "successor": "Obsoletes: tool < 9", "tool": "", "compose": "Requires: engine"}
RUNTIME = PACKAGES["engine"].split()[1]
SET_UP = """set -e
DEBIAN_FRONTEND=noninteractive apt-get -qq install --no-install-recommends dnf rpm createrepo-c
mkdir -p /srv/rpms /etc/yum.repos.d /etc/dnf/vars; echo 9 >/etc/dnf/vars/releasever; cd /srv/rpms
printf '[here]\\nname=here\\nbaseurl=file:///srv/rpms\\ngpgcheck=0\\n' >/etc/yum.repos.d/here.repo
"""
BUILD = """printf 'Name: {0}\\nVersion: 1\\nRelease: 1\\nSummary: t\\nLicense: MIT\\nBuildArch: noarch\\n{1}\\n%%description\\n%%files\\n' >spec
rpmbuild --quiet -bb --define '_rpmdir /srv/rpms' spec
"""


@pytest.fixture(scope="module", name="run")
def packages_module(lab, tmp_path_factory):
    lab.sh("node1", SET_UP + "".join(BUILD.format(*package) for package in PACKAGES.items()) + "createrepo_c .")
    results = tmp_path_factory.mktemp("results")
    environment = dict(os.environ, LANG="C.UTF-8", ANSIBLE_CONFIG=str(product.ROOT / "ansible.cfg"),
                       ANSIBLE_SSH_COMMON_ARGS=lab.settings["ANSIBLE_SSH_COMMON_ARGS"])

    def run(state, names=""):
        subprocess.run(["ansible", "node1", "-b", "-i", lab.settings["LAB_INVENTORY"], "--tree", results, "-m", "clusterctl_packages", "-a",
                        f"family=RedHat state={state}" + (f" names={names}" if names else "")], env=environment, stdin=subprocess.DEVNULL,
                       capture_output=True, check=False)
        return json.loads((results / "node1").read_text())
    return run


def installed(lab):
    return set(lab.sh("node1", "rpm -qa --qf '%{NAME}\\n'").split())


def test_conflicts_obsoletes_and_exclusions_are_named(lab, run):
    lab.sh("node1", "rpm -i /srv/rpms/noarch/rival-* /srv/rpms/noarch/tool-*")
    assert [found["message"] for found in run("offered", "engine")["obstacles"]] == ["installing engine would remove the installed package rival"]
    assert run("present", "successor")["msg"] == "installing successor would remove the installed package tool"
    assert installed(lab) == {"rival", "tool"}
    lab.sh("node1", "rpm -e rival; echo exclude=engine >>/etc/yum.repos.d/here.repo")
    assert [found["message"] for found in run("offered", "engine")["obstacles"]] == ["installing engine would change the held package engine"]
    lab.sh("node1", "sed -i /exclude/d /etc/yum.repos.d/here.repo")


def test_a_broken_source_and_an_optional_conflict_stop_nothing(lab, run):
    lab.sh("node1", "printf '[gone]\\nname=gone\\nbaseurl=file:///gone\\ngpgcheck=0\\nskip_if_unavailable=False\\n' >/etc/yum.repos.d/gone.repo")
    result = run("present", "engine,client?")
    lab.sh("node1", "rm /etc/yum.repos.d/gone.repo")
    assert result["installed"] == ["engine", RUNTIME] and "client is not installed" in result["msg"], result
    assert run("absent")["removed"] == ["engine", RUNTIME] and installed(lab) == {"tool"}


def test_what_the_operator_needs_stays(lab, run):
    run("present", "engine")
    lab.sh("node1", "dnf -qy install compose")
    assert run("absent")["kept"] == {"engine": "needed by compose", RUNTIME: "needed by compose"}
    assert installed(lab) == {"tool", "compose", "engine", RUNTIME}
