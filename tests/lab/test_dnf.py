"""The packages module with a real dnf and rpm and a signed repository.

They are Debian's builds, and manage only the empty packages of this test.
"""

import json
import os
import subprocess

import pytest

import product

pytestmark = pytest.mark.full

lab = product.running_lab("dnf", 1)

PACKAGES = {
    "engine": "Requires: runtime-with-a-name-so-long-that-dnf-breaks-its-line",
    "runtime-with-a-name-so-long-that-dnf-breaks-its-line": "",
    "rival": "Conflicts: engine",
    "client": "Conflicts: engine",
    "successor": "Obsoletes: tool < 9",
    "tool": "",
    "compose": "Requires: engine",
    "iptables-nft": "Provides: iptables",
    "runc": "",
    "containerd.io": "Obsoletes: runc\\nConflicts: runc",
    "needy": "Requires: container-selinux",
}
VERSIONS = ["27.3.1", *(f"28.0.{patch}" for patch in range(20)), "29.1.2", "29.9.0", "29.10.0"]
RUNTIME = PACKAGES["engine"].split()[1]
SET_UP = """set -e
DEBIAN_FRONTEND=noninteractive apt-get -qq install --no-install-recommends dnf rpm createrepo-c gpg gpg-agent
gpg -q --batch --passphrase '' --quick-generate-key packager rsa2048 sign never; gpg --armor --export >/srv/key.asc
mkdir -p /srv/rpms /etc/yum.repos.d /etc/dnf/vars; echo 9 >/etc/dnf/vars/releasever; cd /srv/rpms
printf '[here]\\nname=here\\nbaseurl=file:///srv/rpms\\ngpgcheck=1\\ngpgkey=file:///srv/key.asc\\n' >/etc/yum.repos.d/here.repo
"""
PUBLISH = "rpmsign --define '_gpg_name packager' --define '__gpg /usr/bin/gpg' --addsign noarch/*.rpm; createrepo_c ."
RECORD = "/var/lib/clusterctl-node/installed.json"


def build(name, fields="", version="1", release="1"):
    spec = (
        f"Name: {name}\\nVersion: {version}\\nRelease: {release}\\nSummary: t\\nLicense: MIT\\nBuildArch:"
        f" noarch\\n{fields}\\n%%description\\n%%files\\n"
    )
    return f"printf '{spec}' >spec; rpmbuild --quiet -bb --define '_rpmdir /srv/rpms' spec\n"


def kernel_package():
    """Lab nodes run the host's kernel."""
    version, _plus, variant = os.uname().release.partition("+")
    return "-".join(filter(None, ["kernel", variant, "modules-extra", version]))


@pytest.fixture(scope="module", name="run")
def packages_module(lab, tmp_path_factory):
    name, version, release = kernel_package().rsplit("-", 2)
    builds = (
        [build(*package) for package in PACKAGES.items()]
        + [build("docker-ce", "Epoch: 3", one) for one in VERSIONS]
        + [build(name, "", version, release)]
    )
    lab.sh("node1", SET_UP + "".join(builds) + PUBLISH)
    results = tmp_path_factory.mktemp("results")
    environment = dict(
        os.environ,
        LANG="C.UTF-8",
        ANSIBLE_CONFIG=str(product.ROOT / "ansible.cfg"),
        ANSIBLE_SSH_COMMON_ARGS=lab.settings["ANSIBLE_SSH_COMMON_ARGS"],
    )

    def run(state, names="", options="", module="clusterctl_packages"):
        step = ("state=" if module == "clusterctl_packages" else "op=") + state
        subprocess.run(
            [
                "ansible",
                "node1",
                "-b",
                "-i",
                lab.settings["LAB_INVENTORY"],
                "--tree",
                results,
                "-m",
                module,
                "-a",
                f"family=RedHat {step} {options}" + (f" names={names}" if names else ""),
            ],
            env=environment,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            check=False,
        )
        return json.loads((results / "node1").read_text())

    return run


def installed(lab):
    return set(lab.sh("node1", "rpm -qa --qf '%{NAME}\\n'").split()) - {"gpg-pubkey"}


def test_conflicts_obsoletes_and_exclusions_are_named(lab, run):
    lab.sh("node1", "rpm -i /srv/rpms/noarch/rival-* /srv/rpms/noarch/tool-*")
    assert [found["message"] for found in run("offered", "engine")["obstacles"]] == [
        "installing engine would remove the installed package rival"
    ]
    assert run("present", "successor")["msg"] == "installing successor would remove the installed package tool"
    assert installed(lab) == {"rival", "tool"}
    lab.sh("node1", "rpm -e rival; echo exclude=engine >>/etc/yum.repos.d/here.repo")
    assert [found["message"] for found in run("offered", "engine")["obstacles"]] == [
        "installing engine would change the held package engine"
    ]
    lab.sh("node1", "sed -i /exclude/d /etc/yum.repos.d/here.repo")


def test_a_broken_source_and_an_optional_conflict_stop_nothing(lab, run):
    lab.sh(
        "node1",
        (
            "printf '[gone]\\nname=gone\\nbaseurl=file:///gone\\ngpgcheck=0\\nskip_if_unavailable=False\\n'"
            " >/etc/yum.repos.d/gone.repo"
        ),
    )
    result = run("present", "engine,client?")
    lab.sh("node1", "rm /etc/yum.repos.d/gone.repo")
    assert result["installed"] == ["engine", RUNTIME] and "client is not installed" in result["msg"], result
    assert run("absent")["removed"] == ["engine", RUNTIME] and installed(lab) == {"tool"}


def test_every_missing_package_is_named_and_a_provided_name_is_not(run):
    assert [package["name"] for package in run("offered", "etcd,iptables,engine,ucarp")["missing"]] == ["etcd", "ucarp"]
    (found,) = run("offered", "needy")["obstacles"]
    assert (
        found["code"] == "package_dependencies"
        and "nothing provides container-selinux" in found["message"]
        and not found["warning"]
    )


def test_an_old_version_is_found_and_the_newest_are_named_first(run):
    (found,) = run("offered", "docker-ce=27.3.1,docker-ce=30")["missing"]
    assert found["version"] == "30" and found["offered"] == [f"3:{version}-1" for version in reversed(VERSIONS)]


def test_a_pin_installs_its_own_version(lab, run):
    for pin, version in (("29.1", "3:29.1.2-1"), ("29", "3:29.1.2-1"), ("3:27.3.1-1", "3:27.3.1-1")):
        assert run("present", "docker-ce=" + pin)["versions"] == {"docker-ce": version}
    lab.sh("node1", "rpm -e docker-ce; echo exclude=docker-ce >>/etc/yum.repos.d/here.repo")
    found = run("offered", "docker-ce=29.1")
    lab.sh("node1", "sed -i /exclude/d /etc/yum.repos.d/here.repo")
    assert [one["code"] for one in found["obstacles"]] == ["package_held"]


def test_a_provided_name_is_installed_once_and_removed_again(run):
    assert "iptables-nft" in run("present", "iptables")["installed"]
    assert not run("present", "iptables")["changed"]
    assert run("absent")["removed"] == ["iptables-nft"]


def test_the_imported_key_does_not_stop_a_removal(lab, run):
    run("present", "rival")
    record = json.loads(lab.sh("node1", "rpm -q gpg-pubkey >/dev/null && cat " + RECORD))
    assert "gpg-pubkey" not in record["packages"]
    record["packages"]["gpg-pubkey"] = {"version": "1", "time": 1}  # Earlier releases recorded it.
    lab.feed("node1", "cat >" + RECORD, json.dumps(record).encode())
    assert run("absent").get("removed") == ["rival"]


def test_runc_is_not_replaced(lab, run):
    lab.sh("node1", "rpm -i /srv/rpms/noarch/runc-*")
    found = run("offered", "containerd.io")["obstacles"]
    lab.sh("node1", "rpm -e runc")
    assert [one["message"] for one in found] == ["installing containerd.io would remove the installed package runc"]


def test_the_running_kernel_gets_its_extra_modules(lab, run):
    lab.sh(
        "node1",
        "mkdir -p /lib/modules/$(uname -r) && echo kernel/fs/xfs/xfs.ko.xz: >/lib/modules/$(uname -r)/modules.dep",
    )
    assert kernel_package() in run("present", options="kernel_modules=xt_addrtype")["installed"]
    assert not run("present", options="kernel_modules=xt_addrtype")["changed"]
    assert run("absent")["removed"] == [kernel_package().rsplit("-", 2)[0]]


def test_what_the_operator_needs_stays(lab, run):
    run("present", "engine")
    lab.sh("node1", "dnf -qy install compose")
    assert run("absent")["kept"] == {"engine": "needed by compose", RUNTIME: "needed by compose"}
    assert installed(lab) == {"tool", "compose", "engine", RUNTIME}


def offer(lab, *builds):
    lab.sh("node1", "set -e; cd /srv/rpms; rm noarch/*\n" + "".join(builds) + PUBLISH + "; dnf -q clean all")


def test_a_rollback_restores_engine_client_and_containerd_whose_epochs_differ(lab, run):
    offer(
        lab,
        *(
            build("docker-ce", f"Epoch: 3\\nRequires: containerd.io >= {runtime}", version)
            + build("docker-ce-cli", "Epoch: 1", version)
            + build("containerd.io", "", runtime)
            for version, runtime in (("28.5.1", "1.7"), ("29.7.2", "2.1"))
        ),
    )
    lab.sh("node1", "dnf -qy install docker-ce-28.5.1 docker-ce-cli-28.5.1 containerd.io-1.7")
    names, versions = (
        "docker-ce={0},docker-ce-cli={0},containerd.io",
        "rpm -q --qf '%{VERSION} ' docker-ce docker-ce-cli containerd.io",
    )
    former = run("fetch", names.format("29.7.2"), "service=docker", "base_versions")["former"]
    run("present", names.format("29.7.2"))
    assert lab.sh("node1", versions) == "29.7.2 29.7.2 2.1"
    results = [run("rollback", "", "service=docker", "base_versions"), run("present", names.format(former))]
    assert lab.sh("node1", versions) == "28.5.1 28.5.1 1.7" and not any(
        result.get("msg") for result in results
    ), results
    assert run("present", names.format("3:29.7.2-1"))["versions"]["docker-ce-cli"] == "1:29.7.2-1"


def test_a_patch_names_the_obsolete_package_and_the_kernel_that_it_removes(lab, run):
    offer(
        lab,
        build("tool"),
        build("successor", PACKAGES["successor"]),
        *(build("kernel", "", version) for version in "1234"),
    )
    lab.sh("node1", "dnf -qy install --setopt=obsoletes=0 tool kernel-1 kernel-2 kernel-3")
    assert run("survey", module="base_patch")["updates"]["remarks"] == ["the patch removes tool, the oldest kernel."]
    assert run("install", module="base_patch")["msg"].endswith("; removed tool, the oldest kernel")
    assert "tool" not in installed(lab) and sorted(lab.sh("node1", "rpm -q --qf '%{VERSION}' kernel")) == [
        "2",
        "3",
        "4",
    ]
