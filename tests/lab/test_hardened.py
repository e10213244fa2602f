"""One machine that is hardened in the usual ways and has packages of its own. The tests follow its life in order."""

import pytest

import product
from hardened import INSTALL, SPEAK_GERMAN, failure, log_in_as, warnings

pytestmark = pytest.mark.full

lab = product.running_lab("hardened", 1)
controller = product.running_controller()

BUILD = """mkdir -p /srv/debs/{0}/DEBIAN && cd /srv/debs
printf 'Package: {0}\\nVersion: 99\\nArchitecture: all\\nMaintainer: t\\nDescription: t\\n{1}\\n' >{0}/DEBIAN/control && dpkg-deb -b {0}
"""
REWRITE_HOSTS_AT_BOOT = """(echo "# Your system has configured 'manage_etc_hosts' as True."; cat /etc/hosts) >/etc/hosts.template
cp /etc/hosts.template /etc/hosts
printf '[Service]\\nType=oneshot\\nExecStart=cp /etc/hosts.template /etc/hosts\\n[Install]\\nWantedBy=multi-user.target\\n' >/etc/systemd/system/hosts.service
systemctl enable hosts.service
"""
BLACKLIST = "apt-config dump | grep Package-Blacklist:: || true"


def test_the_check_names_a_conflict_and_a_hold(lab, c):
    log_in_as(c, "ops")
    lab.sh("node1", INSTALL + "podman-docker")
    row = failure(c, "commission")
    assert row["code"] == "package_conflict" and "podman-docker" in row["message"]
    lab.sh(
        "node1", "dpkg -s podman-docker && apt-get -qq purge --auto-remove podman-docker && apt-mark hold etcd-server"
    )
    row = failure(c, "commission")
    lab.sh("node1", "apt-mark unhold etcd-server")
    assert row["code"] == "package_held" and "apt-mark unhold etcd-server" in row["hint"]


def test_a_commission_in_german_with_a_strict_umask_a_disc_and_a_locked_dpkg(lab, c):
    log_in_as(c, "ops")
    lab.sh(
        "node1",
        SPEAK_GERMAN + REWRITE_HOSTS_AT_BOOT + "echo 'Defaults umask=0077,umask_override' >/etc/sudoers.d/umask\n"
        "echo 'deb cdrom:[Debian 12 DVD]/ bookworm main' >/etc/apt/sources.list.d/dvd.list",
    )
    c.cli("global", "set", "etcd_data_dir=/srv/fast/etcd")
    # The lock is held until a few seconds after our installation has begun.
    lab.sh(
        "node1",
        (
            "systemd-run python3 -c \"import fcntl, os, time; lock = open('/var/lib/dpkg/lock-frontend', 'w');"
            " fcntl.lockf(lock, fcntl.LOCK_EX)\nwhile not"
            " os.path.exists('/var/lib/clusterctl-node/installed.json.arrivals'): time.sleep(0.2)\ntime.sleep(4)\""
        ),
    )
    found = {warning["code"]: warning["message"] for warning in c.do("commission", ["node1"])["warnings"]}
    print(found)
    assert "dvd.list line 1" in found["package_source_broken"] and "cloud-init" in found["hosts_rewritten"]
    assert lab.sh("node1", "stat -c %a /srv/fast") == "755"
    listed = lab.sh("node1", BLACKLIST)
    assert (
        all(name + "$" in listed for name in ("docker[.]io", "containerd", "runc", "etcd-server"))
        and lab.sh("node1", "apt-mark showhold") == ""
    )


def test_an_optional_package_that_conflicts_does_not_block_a_repair(lab, c):
    lab.sh(
        "node1",
        BUILD.format("docker-cli", "Conflicts: docker.io")
        + """
        (cat docker-cli/DEBIAN/control; echo "Filename: ./docker-cli.deb"; echo "Size: $(stat -c %s docker-cli.deb)") >Packages
        echo 'deb [trusted=yes] file:/srv/debs ./' >/etc/apt/sources.list.d/second.list
        rm /etc/apt/sources.list.d/dvd.list; apt-get -qq update; dpkg --remove --force-depends procps""",
    )
    c.do("update", ["node1"], allow_outage=True)
    assert lab.sh("node1", "dpkg-query -W -f '${db:Status-Abbrev}' docker.io procps") == "ii ii"
    assert "docker-cli is not installed: it would remove or replace docker.io" in warnings(c)["package_skipped"]


def test_a_reboot_behind_a_rate_limit_restores_the_hosts_file(lab, c):
    lab.sh("node1", INSTALL + "ufw && ufw default allow incoming && ufw limit ssh && ufw --force enable")
    c.do("reboot", ["node1"], allow_outage=True, force=True)
    assert "clusterctl-endpoint" in lab.sh("node1", "cat /etc/hosts")
    lab.sh("node1", "iptables -Z ufw-user-limit")
    jobs = (c.do("check", ["node1"]) for _ in range(12))  # Each check logs in anew.
    reached = any(
        lab.sh("node1", "iptables -vxnL ufw-user-limit | awk '/REJECT/ { print $1 }'") != "0" for _job in jobs
    )
    lab.sh("node1", "ufw disable")
    assert reached, "a job has run into the limit and has succeeded"


def test_an_engine_that_does_not_start_is_explained_by_its_last_words(c):
    row = failure(
        c, "update", allow_outage=True, vars={"docker_daemon_options": {"default-runtime": "runc", "bridge": "nosuch0"}}
    )
    assert "failed to start daemon" in row["message"] and "level=info" not in row["message"]


def test_a_decommission_leaves_what_a_package_of_the_operator_needs(lab, c):
    lab.sh("node1", BUILD.format("compose", "Depends: docker.io") + "dpkg -i compose.deb")
    job = c.do("decommission", ["node1"], level="packages", force=True)
    print(job["warnings"])
    assert "docker.io (needed by compose)" in str(job["warnings"])
    installed = lab.sh("node1", "dpkg-query -W -f '${db:Status-Abbrev}${Package}\\n' | sed -n 's/^ii //p'").split()
    assert {"compose", "docker.io", "containerd", "runc"} <= set(installed) and "etcd-server" not in installed
    assert lab.sh("node1", BLACKLIST) == ""
