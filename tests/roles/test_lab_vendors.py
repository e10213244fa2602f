"""MKE and MSR as a site has them: from its own mirror, slow to get ready, and with an administrator who is logged in.

node1 is the manager and serves the mirror. The tests run in order."""

import subprocess
import sys
import tarfile

import pytest

from harness import TOP, Lab

sys.path.insert(0, str(TOP / "tests" / "contract"))

from cluster import ADMIN, REGISTRIES, Ucp, build, until  # noqa: E402  pylint: disable=wrong-import-position

OLD, NEW, MSR = "3.8.11", "3.8.12", "2.9.27"
MIRROR, PASSWORD, WORKERS = "mirror.lab:5000", ADMIN[3], ["node2", "node3"]
SERVE = """
set -e
DEBIAN_FRONTEND=noninteractive apt-get -qy install --no-install-recommends docker-registry >/dev/null 2>&1
cd /etc/docker/registry
python3 -W ignore -c "import crypt; print('robot:' + crypt.crypt('of-the-mirror', crypt.mksalt(crypt.METHOD_BLOWFISH, rounds=16)))" >users
cat >config.yml <<'END'
version: 0.1
storage: {filesystem: {rootdirectory: /var/lib/docker-registry}}
http: {addr: ":5000"}
auth: {htpasswd: {realm: lab, path: /etc/docker/registry/users}}
END
systemctl restart docker-registry
until echo of-the-mirror | docker login -u robot --password-stdin mirror.lab:5000; do sleep 1; done
"""
PUSH = """
set -e
for image in $(docker images --format '{{.Repository}}:{{.Tag}}' | grep ^mirantis/); do
  docker tag $image mirror.lab:5000/site/${image#*/} && docker push mirror.lab:5000/site/${image#*/} >/dev/null
done
docker rmi -f $(docker images -q | sort -u) >/dev/null
docker logout mirror.lab:5000
"""


class Site(Lab):
    """Runs the playbooks as a controller does. No node has an image at first, and none reaches the vendor."""

    def __init__(self):
        super().__init__("vendors", 3)
        self.begin()
        self.groups = {"service-master": ["node1"], "service-worker": WORKERS}
        self.address, self.admin = self.hosts["node1"]["ansible_host"], None
        self.given = {
            "scheduler_provider": "ucp-swarm",
            "ucp_version": OLD,
            "ucp_admin_password": PASSWORD,
            "ucp_force_minimums": True,
            "ucp_pod_cidr": "100.64.0.0/16",
            "ucp_image": MIRROR + "/site/ucp",
            "dtr_image": MIRROR + "/site/dtr",
            "dtr_version": MSR,
            "image_registry_username": "robot",
            "image_registry_password": "of-the-mirror",
            "service_vip": "",
            "registry_address": "registry.lab",
            "docker_daemon_options": {"dns": [self.address], "insecure-registries": [MIRROR]},
        }

    def fill_mirror(self):
        names = (
            "".join(f"127.0.0.1 {name}\n" for name in REGISTRIES)
            + f"{self.address} mirror.lab\n{self.hosts['node2']['ansible_host']} registry.lab\n"
        )
        for node in self.everyone():
            self.on(node, f"printf '%s' '{names}' >>/etc/hosts")
        self.run("site", *self.everyone(), only=["base", "docker"]).must()
        self.on("node1", SERVE)
        for image in (("mirantis/ucp", OLD), ("mirantis/ucp", NEW), ("mirantis/dtr", MSR)):
            with open(build(*image), "rb") as archive:
                subprocess.run(
                    [self.script, "exec", "node1", "docker", "load"],
                    stdin=archive,
                    env=self.environment,
                    capture_output=True,
                    check=True,
                )
        self.on("node1", PUSH)

    def run(self, playbook, *targets, only=(), **more):
        common = {name: more.pop(name) for name in list(more) if name in ("clusterctl_leaving", "clusterctl_managers")}
        services = {
            node: ["base", "docker", "swarm", "ucp"] + (["dtr"] if node == "node2" and "dtr" in only else [])
            for node in self.everyone()
        }
        given = {
            node: {**self.given, "clusterctl_services": services[node], **(more if node in targets else {})}
            for node in self.everyone()
        }
        given["node2"]["clusterctl_capabilities"] = ["dtr-controller"]
        peers = [] if "node1" in targets else ["node1"]
        initiator = None if peers or self.admin else "node1"
        return self.play(
            playbook,
            self.inventory(
                list(targets),
                peers,
                initiator,
                given,
                clusterctl_only_services=list(only),
                clusterctl_endpoint=self.address,
                **common,
            ),
        )

    def sessions(self):
        return Ucp(self.address).json("/standin/sessions")


@pytest.fixture(scope="module", name="site")
def three_nodes():
    made = Site()
    made.fill_mirror()
    yield made
    made.end()


def codes(run, fact, node):
    return [one["code"] for one in run.facts(fact).get(node, []) if one["service"] == "ucp"]


def test_the_check_warns_of_debian_and_refuses_a_range_that_hides_the_node(site):
    run = site.run("check", "node1", ucp_service_cidr=site.address.rpartition(".")[0] + ".0/24")
    assert codes(run, "clusterctl_problems", "node1") == ["ucp_address_range"] and codes(
        run, "clusterctl_warnings", "node1"
    ) == ["ucp_system", "ucp_edition"]


def test_ucp_is_installed_from_the_mirror_and_is_ready_when_main_ends(site):
    site.run("site", "node1").must()
    sessions = site.sessions()
    site.admin = Ucp(site.address)
    assert site.admin.log_in() == 200 and site.admin.not_ready() == {}
    assert sessions == {"logins": 1, "open": 0, "dropped": 0}


def test_slow_workers_join_and_the_administrator_stays_logged_in(site):
    before = site.sessions()["logins"]
    site.run("check", *WORKERS).must()
    site.run("site", *WORKERS).must()
    assert site.sessions() == {"logins": before + 1, "open": 1, "dropped": 0}
    assert len(site.admin.json("/nodes")) == 3 and site.admin.not_ready() == {}
    site.run("verify", *WORKERS).must()
    assert site.run("site", *WORKERS).must().changed() == {}


def test_a_failure_of_msr_names_its_reason_and_keeps_its_log(site):
    failed = site.run("site", "node2", only=["dtr"], dtr_options=["--replica-id", "xyz"]).failed()["node2"]["msg"]
    assert "invalid replica ID 'xyz'" in failed and "/var/log/clusterctl-vendor/dtr-install.log" in failed
    log = site.on("node2", "cat /var/log/clusterctl-vendor/dtr-install.log")
    assert "Connecting to UCP" in log and PASSWORD not in log and "\x1b" not in log


def test_a_node_with_msr_is_given_time_after_a_reboot(site):
    site.run("site", "node2", only=["dtr"]).must()
    site.on("node2", "mkdir -p /var/lib/standin-faults; echo 80 >/var/lib/standin-faults/dtr-ready-after")
    site.lab("reboot", "node2")
    until(lambda: site.on("node2", "systemctl is-system-running --wait", check=False) in ("running", "degraded"))
    site.run("verify", "node2", only=["ucp", "dtr"], ucp_verify_wait=5, dtr_verify_wait=5).must()
    assert site.sessions()["dropped"] == 0


def test_the_archives_of_both_vendors_reach_the_control_host_and_leave_the_nodes(site, tmp_path):
    for service, node, version, member in (
        ("ucp", "node1", OLD, "ucp-backup/version"),
        ("dtr", "node2", MSR, f"dtr-backup-v{MSR}/rethink/properties/0"),
    ):
        run = site.run("backup", node, only=[service], clusterctl_backup_dir=str(tmp_path)).must()
        report, archive = (
            run.facts("clusterctl_report")[node]["services"][service],
            tmp_path / service / f"{service}-{version}.tar",
        )
        assert (report["version"], report["files"]) == (version, [archive.name]) and PASSWORD not in run.output
        assert list(archive.parent.iterdir()) == [archive] and archive.stat().st_mode & 0o777 == 0o600
        with tarfile.open(archive) as opened:
            assert opened.extractfile(member).read()
        assert site.on(node, f"find /var/lib/clusterctl-node -name '{service}*.tar*'") == ""


def test_a_drained_worker_is_verified_with_a_warning(site):
    site.on("node1", "docker node update --availability drain node3")
    fact = (
        site.run("verify", "node3", only=["ucp"], clusterctl_availability="drain")
        .must()
        .facts("clusterctl_service_ucp")["node3"]
    )
    site.on("node1", "docker node update --availability active node3")
    assert [warning["code"] for warning in fact["warnings"]] == ["ucp_not_active"]


def test_an_upgrade_takes_a_backup_and_its_images_from_the_mirror(site):
    site.given["ucp_version"] = NEW
    site.run("upgrade", *site.everyone(), only=["ucp"]).must()
    facts = site.run("verify", *site.everyone(), only=["ucp"]).must().facts("clusterctl_service_ucp")
    assert {fact["version"] for fact in facts.values()} == {NEW}
    backup = f"/var/lib/clusterctl-node/ucp-backups/ucp-{OLD}.tar"
    assert site.on("node1", f"stat -c %a {backup}; tar -xOf {backup} ucp-backup/version").split() == ["600", OLD]
    assert site.admin.not_ready() == {}


def test_a_node_that_leaves_says_that_a_reboot_is_due(site):
    site.on("node3", "iptables -N cali-INPUT")
    run = site.run("cleanup", "node3", clusterctl_leaving=["node3"]).must()
    assert codes(run, "clusterctl_warnings", "node3") == ["reboot_due"]
