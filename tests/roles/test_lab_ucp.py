"""The role ucp on nodes, with the stand-ins of the vendor's images (tests/doubles/ddc).

In order: every test builds on the one before.
"""

import json
import pathlib
import subprocess
import sys
import threading
import time

import pytest

from harness import TOP, Lab

sys.path.insert(0, str(TOP / "tests" / "contract"))

from cluster import HURRY, MEND  # noqa: E402  pylint: disable=wrong-import-position

OLD, NEW = "3.2.0", "3.3.4"
PASSWORD, LICENCE = "correct horse battery", '{"key_id": "licence-of-the-test", "private_key": "x"}'
SERVICES = ["base", "docker", "swarm", "ucp"]
REGISTRIES = (
    "docker.io",
    "index.docker.io",
    "registry-1.docker.io",
    "auth.docker.io",
    "production.cloudflare.docker.com",
)


def archive(image, version):
    done = subprocess.run(
        [TOP / "tests" / "doubles" / "ddc" / "build", image, version], capture_output=True, text=True, check=True
    )
    return done.stdout.strip()


class Cluster:
    """Nodes whose engines reach no registry, and the variables of a site that has the vendor's archives."""

    def __init__(self, folder):
        (folder / "password").write_text(PASSWORD + "\n")
        (folder / "licence").write_text(LICENCE)
        self.lab = Lab("ucp")
        self.archives = [archive("docker/ucp", OLD), archive("mirantis/ucp", NEW)]
        self.lab.begin()
        for node in self.lab.everyone():
            self.on(node, "printf '%s' '" + "".join("127.0.0.1 %s\n" % name for name in REGISTRIES) + "' >>/etc/hosts")
            self.on(node, HURRY)
        self.variables = {
            "scheduler_provider": "ucp-swarm",
            "ucp_version": OLD,
            "ucp_admin_password_file": str(folder / "password"),
            "ucp_pull": "never",
            "ucp_license_file": str(folder / "licence"),
            "image_archives": self.archives,
            "ucp_force_minimums": True,
            "ucp_names": ["ucp.example.com"],
            "ucp_verify_wait": 20,
            "ucp_answer_wait": 5,
            "ucp_wait": 300,
            # Without this, containers ask public name servers.
            "docker_daemon_options": {"dns": [self.lab.hosts["node1"]["ansible_host"]]},
        }

    def on(self, node, script, check=True):
        return self.lab.on(node, script, check=check)

    def inventory(self, targets, peers=(), recorded=None, **more):
        made = self.lab.inventory(
            targets, peers, None if peers else more.pop("initiator", None), **dict(self.variables, **more)
        )
        for name, host in made["all"]["hosts"].items():
            host["clusterctl_services"] = SERVICES
            host["clusterctl_recorded"] = (recorded or {}).get(name, {})
        return made

    def play(self, playbook, targets, peers=(), fresh_environment=None, **more):
        return self.lab.play(playbook, self.inventory(targets, peers, **more), fresh_environment=fresh_environment)

    def upgrade(self, targets, peers=(), **more):
        return self.play("upgrade", targets, peers, clusterctl_only_services=["ucp"], **more)

    def order(self, node, fault, value=""):
        self.on(
            node, "mkdir -p /var/lib/standin-faults && printf '%%s' '%s' >/var/lib/standin-faults/%s" % (value, fault)
        )

    def mend(self, node):
        self.on(node, MEND)

    def versions(self):
        return {
            node: self.on(node, "docker inspect --format '{{.Config.Image}}' ucp-proxy").partition(":")[2]
            for node in self.lab.everyone()
        }

    def starts(self, node, step):
        """So often a unit of this step has started."""
        return int(self.on(node, "journalctl --no-pager -o cat _PID=1 | grep -c 'Started.*%s' || true" % step))


@pytest.fixture(scope="module", name="cluster")
def four_nodes(tmp_path_factory):
    made = Cluster(tmp_path_factory.mktemp("ucp"))
    yield made
    made.lab.end()


def until(condition, seconds=300):
    end = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < end
        time.sleep(0.5)


def kill_marked(mark):
    """Ends the processes of this machine that a test has marked in their environment."""
    found = 0
    for path in pathlib.Path("/proc").glob("[0-9]*/environ"):
        try:
            if mark.encode() in path.read_bytes().split(b"\0"):
                subprocess.run(["kill", "-KILL", path.parent.name], check=False)
                found += 1
        except OSError:
            pass
    return found


def tells_no_secret(cluster, run, nodes):
    """Neither the run's files nor anything on the nodes has the password or the licence."""
    for secret in (PASSWORD, "licence-of-the-test"):
        assert all(secret not in path.read_text() for path in run.directory.iterdir() if path.is_file())
        for node in nodes:
            places = "/run /tmp /root /home /etc /var/log /var/lib/clusterctl-node /var/tmp"
            assert cluster.on(node, "grep -rlFs -D skip '%s' %s || true" % (secret, places)) == ""
            assert cluster.on(node, "journalctl --no-pager | grep -F '%s' | grep -v grep || true" % secret) == ""


# ---- install and join -------------------------------------------------------------------------


def test_check_finds_what_is_wrong_with_the_variables(cluster):
    found = cluster.play(
        "check",
        ["node1"],
        initiator="node1",
        ucp_version="1.1.4",
        ucp_admin_password_file="/no/such/file",
        ucp_license_file="/none",
    )
    assert [problem["code"] for problem in found.facts("clusterctl_problems")["node1"]] == [
        "ucp_version",
        "ucp_password",
        "ucp_license",
    ]
    assert cluster.play("check", ["node1"], initiator="node1").must().facts("clusterctl_problems") == {"node1": []}


def test_check_finds_a_port_that_something_else_has(cluster):
    cluster.on("node1", "systemd-run -q --unit taken python3 -m http.server 12385")
    until(lambda: "12385" in cluster.on("node1", "ss -Hltn"))
    found = cluster.play("check", ["node1"], initiator="node1").facts("clusterctl_problems")["node1"]
    cluster.on("node1", "systemctl stop taken")
    assert [(problem["code"], problem["message"]) for problem in found] == [
        ("ucp_port", "something else listens on port 12385")
    ]


def test_an_engine_that_the_tool_refuses(cluster):
    cluster.order("node1", "engine-version", "18.9.2")
    refused = cluster.play("site", ["node1"], initiator="node1").failed()["node1"]["msg"]
    cluster.mend("node1")
    assert refused.startswith(
        "UCP %s cannot be installed: Your engine version 18.9.2 is too old.  UCP requires at least version 19.03 ("
        % OLD
    )
    assert cluster.on("node1", "docker ps -aq; docker service ls -q; ls /run/clusterctl-vendor") == ""


def test_an_installation_goes_on_when_its_run_breaks_off(cluster):
    before = cluster.starts("node1", "ucp-install")
    cluster.order("node1", "ucp-reconcile-slow", "25")
    inventory = cluster.inventory(["node1"], initiator="node1")
    run_id = inventory["all"]["vars"]["clusterctl_run_id"]
    runs = []
    thread = threading.Thread(
        target=lambda: runs.append(cluster.lab.play("site", inventory, fresh_environment={"UCP_TEST_RUN": run_id}))
    )
    thread.start()
    until(lambda: cluster.on("node1", "systemctl is-active 'clusterctl-ucp-install-*'", check=False) == "active")
    assert PASSWORD not in cluster.on("node1", "cat /proc/[0-9]*/cmdline | tr '\\0' ' '")
    assert kill_marked("UCP_TEST_RUN=" + run_id)
    thread.join()
    assert runs[0].code != 0

    again = cluster.play("site", ["node1"], initiator="node1", clusterctl_fence_runs=[run_id]).must()
    cluster.mend("node1")
    assert cluster.starts("node1", "ucp-install") - before == 1, "the second run has followed the command of the first"
    fact = cluster.play("verify", ["node1"]).must().facts("clusterctl_service_ucp")["node1"]
    assert fact["healthy"] and fact["version"] == OLD and fact["endpoint"].startswith("https://")
    assert fact["member_id"] == cluster.on("node1", "docker info --format '{{.Swarm.NodeID}}'")
    tells_no_secret(cluster, again, ["node1"])


def test_the_second_converge_changes_nothing(cluster):
    assert cluster.play("site", ["node1"]).must().changed() == {}


def test_compare_names_a_difference_and_changes_nothing(cluster):
    def differences(**more):
        run = cluster.play("check", ["node1"], clusterctl_compare=True, **more).must()
        assert run.changed() == {}
        return {
            host: [entry["message"] for entry in found if entry["service"] == "ucp"]
            for host, found in run.facts("clusterctl_differences").items()
        }

    assert differences() == {"node1": []}
    # The certificate has this name already, so verify finds nothing wrong.
    (message,) = differences(ucp_names=["ucp.example.com", "localhost"])["node1"]
    assert "com.docker.ucp.SANs" in message and "localhost" in message
    assert "localhost" not in cluster.on("node1", "docker node inspect --format '{{.Spec.Labels}}' self")


def test_managers_and_a_worker_join(cluster):
    joining = ["node2", "node3", "node4"]
    cluster.play("check", joining, ["node1"]).must()
    run = cluster.play("site", joining, ["node1"]).must()
    cluster.play("verify", joining, ["node1"]).must()
    everybody = cluster.play("verify", cluster.lab.everyone()).must().facts("clusterctl_service_ucp")
    assert {name: fact["role"] for name, fact in everybody.items()} == {
        "node1": "manager",
        "node2": "manager",
        "node3": "manager",
        "node4": "worker",
    }
    assert not any(cluster.starts(node, "ucp-install") for node in joining)
    again = cluster.play("site", cluster.lab.everyone()).must()
    assert again.changed() == {
        "node1": {("base", "Name the node and its managers")}
    }, "the first one learns the names of the others"
    tells_no_secret(cluster, run, cluster.lab.everyone())


# ---- verify sees every fault ------------------------------------------------------------------

FAULT = "mkdir -p /var/lib/standin-faults; echo '%s' >/var/lib/standin-faults/%s"


@pytest.mark.parametrize(
    "broken",
    [
        {
            "node2": (FAULT % ("503", "ucp-unhealthy"), "/_ping answers with status 503"),
            "node3": ("docker stop ucp-kv", "/_ping answers with status 500: ucp-kv is not running"),
            "node4": ("docker stop ucp-dsinfo", "UCP sees the node as down: The ucp-dsinfo container is exited"),
        },
        {
            "node2": (FAULT % ("8", "ucp-slow"), "does not answer"),
            "node4": ("docker stop ucp-proxy", "on this node ucp-proxy is exited"),
        },
        {
            "node2": (FAULT % ("", "ucp-wrong-authority"), "its authority did not sign"),
            "node4": (
                FAULT % ("no space left", "ucp-reconcile-fails") + "; docker rm -f ucp-proxy",
                "UCP cannot set up this node: no space left",
            ),
        },
    ],
    ids=["ill", "slow", "wrong"],
)
def test_every_fault_is_seen_where_it_is(cluster, broken):
    for node, (script, _) in broken.items():
        cluster.on(node, script)
    try:
        seen = cluster.play("verify", cluster.lab.everyone(), clusterctl_only_services=["ucp"], ucp_wait=0).unhealthy()
    finally:
        for node in broken:
            cluster.mend(node)
            cluster.on(node, "docker start ucp-kv ucp-dsinfo ucp-proxy 2>/dev/null || true")
    assert sorted(seen) == sorted(broken), seen
    assert {node: text in seen[node]["ucp"] for node, (_, text) in broken.items()} == dict.fromkeys(broken, True), seen


def test_a_converge_mends_what_was_stopped_or_removed(cluster):
    cluster.on("node3", "docker stop ucp-kv")
    cluster.on("node4", "docker stop ucp-dsinfo; docker rm -f ucp-proxy")
    cluster.play("site", cluster.lab.everyone()).must()
    cluster.play("verify", cluster.lab.everyone()).must()


# ---- upgrade ----------------------------------------------------------------------------------


def test_wrong_steps_are_found_before_anything_changes(cluster):
    for version, code in (("3.4.1", "ucp_step"), ("3.1.4", "ucp_step")):
        found = cluster.play("check", ["node1"], ucp_version=version, ucp_pull="missing").facts("clusterctl_problems")[
            "node1"
        ]
        assert [problem["code"] for problem in found] == [code]
    assert set(cluster.versions().values()) == {OLD}


def test_an_engine_that_is_too_old_for_the_next_version(cluster):
    cluster.order("node1", "engine-version", "19.03.5")
    refused = cluster.upgrade(["node1", "node2", "node3"], ucp_version=NEW)
    cluster.mend("node1")
    assert (
        "Your engine version 19.3.5 is too old.  UCP requires at least version 19.03.8"
        in refused.failed()["node1"]["msg"]
    )
    assert refused.failed()["node2"]["msg"] == "not attempted: first manager node1 could not upgrade UCP"
    assert set(cluster.versions().values()) == {OLD}


def test_an_upgrade_that_stops_half_way_goes_on(cluster):
    cluster.order("node3", "ucp-reconcile-fails", "no space left on device")
    cluster.on("node2", "docker rmi mirantis/ucp-agent:%s" % NEW)
    # As the controller does it: one manager is the target, and brings the images to the others.
    stopped = cluster.upgrade(["node1"], ["node2", "node3"], ucp_version=NEW)
    assert "UCP cannot be upgraded to %s" % NEW in stopped.failed()["node1"]["msg"]
    assert cluster.versions()["node3"] == OLD == cluster.versions()["node4"]
    cluster.mend("node3")
    cluster.upgrade(["node1", "node2", "node3"], ucp_version=NEW).must()
    assert cluster.versions() == {"node1": NEW, "node2": NEW, "node3": NEW, "node4": OLD}, "the worker is held"


def test_a_held_worker_is_upgraded_when_its_turn_comes(cluster):
    cluster.upgrade(["node4"], ["node1"], ucp_version=NEW).must()
    cluster.variables["ucp_version"] = NEW
    cluster.play("verify", cluster.lab.everyone()).must()
    assert cluster.upgrade(cluster.lab.everyone()).must().changed() == {}


# ---- members go and come ----------------------------------------------------------------------


def member_ids(cluster):
    facts = cluster.play("verify", cluster.lab.everyone()).must().facts("clusterctl_service_ucp")
    return {name: {"ucp": fact["member_id"], "swarm": fact["member_id"]} for name, fact in facts.items()}


def listed(cluster, node):
    """Names of all nodes, as the swarm under UCP lists them."""
    return sorted(cluster.on(node, "docker node ls --format '{{.Hostname}}'").split())


def test_the_first_controller_is_lost_and_another_machine_takes_its_place(cluster):
    recorded = member_ids(cluster)
    cluster.lab.lab("kill", "node1")
    lost = [{"name": "node1", "addr": cluster.lab.hosts["node1"]["ansible_host"], "ids": recorded["node1"]}]
    cluster.play("forget", [], ["node2", "node3"], clusterctl_lost=lost, clusterctl_managers=["node2", "node3"]).must()
    assert listed(cluster, "node2") == ["node2", "node3", "node4"]
    cluster.play("verify", ["node2", "node3", "node4"]).must()

    cluster.lab.lab("start", "node1")
    until(lambda: cluster.on("node1", "systemctl is-system-running --wait", check=False) in ("running", "degraded"))
    installed = {node: cluster.starts(node, "ucp-install") for node in ("node1", "node2")}
    cluster.play("cleanup", ["node1"], ["node2"], clusterctl_leaving=["node1"]).must()
    assert cluster.on("node1", "docker ps -aq 2>/dev/null || true") == ""
    cluster.play("site", ["node1"], ["node2"], clusterctl_managers=["node2", "node3", "node1"]).must()
    cluster.play("verify", cluster.lab.everyone()).must()
    assert listed(cluster, "node2") == ["node1", "node2", "node3", "node4"]
    assert {node: cluster.starts(node, "ucp-install") for node in installed} == installed


def test_a_node_leaves_and_its_engine_goes_on(cluster):
    cluster.play(
        "cleanup", ["node4"], ["node1"], clusterctl_leaving=["node4"], clusterctl_cleanup_level="membership"
    ).must()
    assert cluster.on("node4", "docker ps -aq; docker volume ls -q") == "" and listed(cluster, "node1") == [
        "node1",
        "node2",
        "node3",
    ]


def test_the_last_manager_takes_ucp_along(cluster):
    managers = ["node1", "node2", "node3"]
    run = cluster.play("cleanup", managers, clusterctl_leaving=managers, clusterctl_managers=[]).must()
    uninstalled = [
        event for event in run.results if event["task"].startswith("End what is under way") and event["changed"]
    ]
    assert len(uninstalled) == 1
    for node in managers:
        assert (
            cluster.on(
                node,
                (
                    "ls /run/clusterctl-vendor 2>/dev/null; systemctl list-units --plain --no-legend 'clusterctl*'"
                    " 'docker*' --state=active"
                ),
            )
            == ""
        )
        assert (
            cluster.on(
                node,
                "find /var/lib/docker/volumes /var/lib/docker/containers -mindepth 1 -type d 2>/dev/null | head -3",
            )
            == ""
        )
    assert json.loads(
        cluster.on("node1", "cat /var/lib/clusterctl-node/images.json")
    ), "images stay, and so does the note about them"


def test_an_installation_that_fails_goes_on_when_the_cause_is_gone(cluster):
    cluster.order("node1", "ucp-reconcile-fails", "no space left on device")
    failed = cluster.play("site", ["node1"], initiator="node1").failed()["node1"]["msg"]
    cluster.mend("node1")
    assert (
        failed.startswith("UCP %s cannot be installed: " % NEW) and "reconcile exited with non-zero status: 1" in failed
    )
    cluster.play("site", ["node1"]).must()
    cluster.play("verify", ["node1"]).must()


def test_a_node_goes_although_ucp_cannot_be_uninstalled(cluster):
    cluster.order("node1", "ucp-uninstall-slow", "200")
    cluster.play("cleanup", ["node1"], clusterctl_leaving=["node1"], clusterctl_managers=[]).must()
    cluster.mend("node1")
    assert (
        cluster.on(
            "node1",
            (
                "find /var/lib/docker/volumes /var/lib/docker/containers /run/clusterctl-vendor -mindepth 1 -type d"
                " 2>/dev/null | head -3"
            ),
        )
        == ""
    )
