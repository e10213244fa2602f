"""Patches and reboots of one manager, with its real dpkg and apt.

After the commission, its only source has packages that the tests build there.
"""

import pytest

from harness import Lab

pytestmark = pytest.mark.lab

NODE = "node1"
ONLY_OWN_SOURCE = """set -e
mkdir -p /srv/security && touch /srv/security/Packages
rm -f /etc/apt/sources.list.d/* && echo 'deb [trusted=yes] copy:/srv/security ./' >/etc/apt/sources.list"""
# This builds the folder /root/built into /root/built.deb.
BUILD = """set -e
rm -rf /root/built && mkdir -p /root/built/DEBIAN && cd /root/built
printf 'Package: {name}\\nVersion: {version}\\nArchitecture: all\\nMaintainer: test <test@example.com>\\nDescription: test\\n' >DEBIAN/control
cat >DEBIAN/postinst <<'END'
#!/bin/sh
{script}
END
chmod 755 DEBIAN/postinst
{contents}
dpkg-deb -Znone -b /root/built >/dev/null"""
OFFER = """set -e
cd /srv/security && cp /root/built.deb {0}
describe() {{ echo "$(sha256sum <$1 | cut -d' ' -f1) $(stat -c %s $1) $1"; }}
{{ dpkg-deb -f {0}; describe {0} | awk '{{ print "SHA256: " $1 "\\nSize: " $2 "\\nFilename: ./" $3 "\\n" }}'; }} >>Packages
printf 'Label: Test-Security\\nSHA256:\\n %s\\n' "$(describe Packages)" >Release"""
LIBRARY = "mkdir -p usr/lib && cp -L /usr/lib/*/libz.so.1 usr/lib/liblab.so.1"
SAME_RUNC = "mkdir -p usr/sbin usr/bin && cp -a /usr/sbin/runc usr/sbin/ && cp -a /usr/bin/runc usr/bin/"
WAITS = "touch /root/began; until [ -e /root/go ]; do sleep 0.2; done"


@pytest.fixture(scope="module", name="lab")
def commissioned_node():
    made = Lab("patching", nodes=1)
    try:
        made.begin()
        made.play("site", made.inventory([NODE], initiator=NODE)).must()
        made.on(NODE, ONLY_OWN_SOURCE)
        yield made
    finally:
        made.end()


def build(lab, name, version, script="", contents=""):
    lab.on(NODE, BUILD.format(name=name, version=version, script=script, contents=contents))


def offer(lab, name, version, **parts):
    build(lab, name, version, **parts)
    lab.on(NODE, OFFER.format(f"{name}_{version}.deb"))


def install(lab, name, **parts):
    build(lab, name, "1", **parts)
    lab.on(NODE, "dpkg -i /root/built.deb")


def begin_slow_installation(lab, name):
    """The package's script ends when there is a file /root/go."""
    build(lab, name, "1", script=WAITS)
    lab.on(
        NODE,
        (
            f"rm -f /root/began /root/go; systemd-run --unit {name} dpkg -i /root/built.deb; until [ -e /root/began ];"
            " do sleep 0.2; done"
        ),
    )


def play(lab, playbook, **variables):
    return lab.play(playbook, lab.inventory([NODE], **variables))


def report(lab, playbook, **variables):
    return play(lab, playbook, **variables).must().facts("clusterctl_report")[NODE]


def warnings(lab):
    run = play(
        lab,
        "verify",
        clusterctl_only_services=["base"],
        clusterctl_asks_for_updates=True,
        base_refresh_package_lists=True,
    )
    return {one["code"]: one["message"] for one in run.must().facts("clusterctl_service_base")[NODE]["warnings"]}


def state(lab, name):
    return lab.on(NODE, "dpkg-query -W -f '${db:Status-Abbrev}${Version}' " + name)


def boot(lab):
    return lab.on(NODE, "cat /proc/sys/kernel/random/boot_id")


def test_a_commission_leaves_no_reboot_due_and_nothing_unfinished(lab):
    offer(lab, "lab-unused", "1")
    assert warnings(lab) == {}


def test_a_failing_script_fails_each_patch_in_its_own_words_until_it_is_mended(lab):
    install(lab, "lab-tool")
    offer(lab, "lab-tool", "2", script="[ -e /root/licence ] || { echo the licence file is missing >&2; exit 1; }")
    for _patch in range(2):
        assert report(lab, "fetch")["work"]
        assert "the licence file is missing" in play(lab, "patch").failed()[NODE]["msg"]
    lab.on(NODE, "touch /root/licence")
    assert not report(lab, "patch")["needs_reboot"] and state(lab, "lab-tool") == "ii 2"


def test_an_interrupted_installation_is_named_and_a_patch_finishes_it(lab):
    offer(lab, "lab-tool", "3")
    begin_slow_installation(lab, "lab-killed")
    lab.on(
        NODE,
        (
            "systemctl kill --signal=KILL lab-killed; while systemctl -q is-active lab-killed; do sleep 0.2; done;"
            " touch /root/go"
        ),
    )
    assert warnings(lab)["packages_unfinished"] == "the installation of lab-killed is not finished"
    assert report(lab, "fetch")["work"] and not report(lab, "patch")["needs_reboot"]
    assert (state(lab, "lab-killed"), state(lab, "lab-tool")) == ("ii 1", "ii 3")


def test_a_replaced_library_that_a_service_uses_makes_a_reboot_due(lab):
    install(lab, "lab-library", contents=LIBRARY)
    lab.on(NODE, "systemd-run --unit lab-user --service-type exec -E LD_PRELOAD=/usr/lib/liblab.so.1 sleep infinity")
    offer(lab, "lab-library", "2", contents=LIBRARY)
    assert report(lab, "fetch")["work"] and report(lab, "patch")["needs_reboot"]
    assert warnings(lab) == {"reboot_due": "an update has replaced libraries that are still in use by lab-user"}


def test_a_reboot_waits_for_dpkg_and_is_refused_if_that_does_not_end(lab):
    before = boot(lab)
    begin_slow_installation(lab, "lab-slow")
    assert (
        "the node was not rebooted: dpkg (process" in play(lab, "reboot", base_lock_wait=1).failed()[NODE]["msg"]
        and boot(lab) == before
    )
    # The script ends some seconds after the next run has reached the node.
    lab.on(
        NODE,
        (
            "systemd-run sh -c 'until grep -qsa CLUSTERCTL_RUN_ID=patien[t] /proc/*/environ; do sleep 0.1; done; sleep"
            " 10; touch /root/go'"
        ),
    )
    play(lab, "reboot", clusterctl_run_id="patient").must()
    assert boot(lab) != before and state(lab, "lab-slow") == "ii 1" and warnings(lab) == {}


def test_a_fix_of_runc_is_named_and_only_a_patch_with_the_services_installs_it_at_the_reboot(lab):
    old, before, services = state(lab, "runc"), boot(lab), {"clusterctl_with_services": True}
    offer(lab, "runc", old[3:] + "+fix1", contents=SAME_RUNC)
    assert (
        warnings(lab) == {"service_updates": "there are security updates for runc"} and not report(lab, "fetch")["work"]
    )
    planned = play(lab, "survey", clusterctl_patched=[NODE], **services).must().facts("clusterctl_updates")[NODE]
    assert (planned["packages"], planned["needs_reboot"]) == (["runc"], True)
    assert (
        report(lab, "fetch", **services)["work"]
        and report(lab, "patch", **services)["needs_reboot"]
        and state(lab, "runc") == old
    )
    play(lab, "reboot", **services).must()
    assert state(lab, "runc") == old + "+fix1" and boot(lab) != before
    assert play(lab, "verify").must().unhealthy() == {} and warnings(lab) == {}
