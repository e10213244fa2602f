"""Another user of a node finds no planted secret in its files, units or processes. In order, on one manager."""

import pytest

import product
from slow_services import IMAGE, give_image

pytestmark = pytest.mark.full

MARK = "Pl4nted"
# Docker uses no FTP, so nothing connects to this proxy.
PROXY = f'ftp://ops:{MARK}%40$x"y@127.0.0.1:9'
SECRETS = {
    "env": {"ftp_proxy": PROXY},
    "docker_daemon_options": {"log-opts": {"labels": f"token={MARK}"}},
    "ucarp_secret": MARK + "-vip",
    "db_pass": MARK + "-db",
}
AS_NOBODY = "setpriv --reuid 65534 --regid 65534 --clear-groups "
# The brackets keep the pattern from matching the search itself.
PATTERN = f"'[{MARK[0]}]{MARK[1:]}'"
WATCH = f"while sleep 0.1; do cat /proc/[0-9]*/cmdline /proc/[0-9]*/environ | grep -a {PATTERN}; done"

lab = product.running_lab("secrets", nodes=1)


@pytest.fixture(scope="module", name="c")
def commissioned_with_secrets(lab, tmp_path_factory):
    lab.feed("node1", "cat >/watch.sh", WATCH.encode())
    lab.sh(
        "node1", f"systemd-run -u watch -p StandardOutput=file:/watched -p StandardError=null {AS_NOBODY}sh /watch.sh"
    )
    daemon = product.Product(lab, tmp_path_factory.mktemp("c"))
    try:
        daemon.start()
        daemon.cli("inventory", "import", lab.settings["LAB_INVENTORY"])
        daemon.rest("PATCH", "/v1/globals", {"vars": dict(SECRETS, service_vip=lab.vip, swarm_wait=15)}, status=200)
        daemon.do("commission", ["node1"])
        yield daemon
    finally:
        daemon.stop()


@pytest.mark.usefixtures("c")
def test_the_engine_has_the_secrets_and_another_user_finds_none(lab):
    assert f"FTP_PROXY={PROXY}" in lab.sh("node1", "cat /proc/$(pidof dockerd)/environ").split("\0")
    files = f"grep -rlsa {PATTERN} /etc /run /tmp /var/tmp /var/log /var/lib/clusterctl* /usr/local /home /root"
    assert "/etc/docker/daemon.json" in lab.sh("node1", files, check=False)
    assert lab.sh("node1", AS_NOBODY + files, check=False) == ""
    # Only root reaches systemd without D-Bus, which shows every user the same.
    units = lab.sh("node1", "systemctl show '*.service'")
    assert "clusterctl-proxy.env" in units and MARK not in units
    assert lab.sh("node1", "systemctl is-active watch; cat /watched; systemctl stop watch") == "active"


def test_an_update_restarts_nothing_for_them(lab, c):
    before = lab.sh("node1", "pidof dockerd")
    c.do("update", ["node1"], allow_outage=True, always=True, services=["docker"], drain="never")
    assert lab.sh("node1", "pidof dockerd") == before


def test_the_end_of_a_maintenance_fails_for_a_container_that_keeps_crashing(lab, c):
    give_image(lab, "node1")
    script = "test -e /flags/broken && exit 3; exec /busybox sleep 9999"
    options = "--restart always --stop-timeout 1 --network none -v /srv/flags:/flags"
    lab.sh("node1", f"docker run -d --name vpn {options} {IMAGE} /busybox sh -c '{script}'")
    c.do("maintenance-enter", ["node1"], allow_outage=True, force=True)
    lab.sh("node1", "touch /srv/flags/broken; docker restart vpn")
    job = c.do("maintenance-exit", ["node1"], state="failed")
    assert job["reason"] == "not_back" and job["error"].startswith("the container vpn has not come back on node1")
    assert c.lifecycle("node1") == "Allocated"
    assert lab.sh("node1", "docker node inspect self -f '{{.Spec.Availability}}'") == "active"
