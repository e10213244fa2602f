"""The role dtr on real nodes, with the stand-ins of UCP and DTR: node1 is the controller, the others carry the
registry.

The tests build on each other: they install the registry, let two nodes join, break it, upgrade it and take it away
again."""

import sys
import threading
import time

import pytest

from harness import TOP, Lab

sys.path.insert(0, str(TOP / "tests" / "contract"))

from cluster import ADMIN, Cluster, build, until  # noqa: E402  pylint: disable=wrong-import-position

UCP, OLD, NEW = "docker/ucp:3.2.0", "docker/dtr:2.7.1", "mirantis/dtr:2.8.2"
PASSWORD = ADMIN[3]
CARRIERS = ["node2", "node3", "node4"]
VARIABLES = {
    "scheduler_provider": "ucp-swarm",
    "ucp_version": "3.2.0",
    "ucp_admin_password": PASSWORD,
    "ucp_pull": "never",
    "registry_address": "registry.lab:9002",
    "dtr_version": "2.7.1",
    "dtr_https_port": 9002,
    "dtr_http_port": 9001,
    # A volume of each node stands for the shared storage: the stand-in keeps no images.
    "dtr_storage": "volplugin",
    "dtr_volume": "images",
    "dtr_volume_driver": "local",
    "dtr_start_wait": 60,
    "dtr_verify_wait": 5,
}


class Registry(Lab):
    """Runs doors of the role for single nodes, as a controller does: workers are targets, node1 is the peer."""

    def __init__(self, cluster, archives):
        super().__init__("dtr", len(cluster.nodes))
        self.archives = archives
        self.cluster, self.environment = cluster, cluster.lab.env
        self.up()
        self.groups = {"service-master": ["node1"], "service-worker": CARRIERS}
        self.recorded = {}

    def run(self, playbook, *targets, services=("dtr",), common=None, **variables):
        """One playbook. `variables` are those of the targets, `common` those of the run."""
        everybody = {
            **VARIABLES,
            "image_archives": self.archives,
            "clusterctl_services": ["base", "docker", *services],
            **variables,
        }
        given = {
            name: {
                **everybody,
                "clusterctl_capabilities": ["dtr-controller" if name == "node2" else "dtr-replica"],
                "clusterctl_recorded": {"dtr": self.recorded.get(name, "")},
            }
            for name in targets
        }
        given["node1"] = {**everybody, "clusterctl_services": ["base", "docker"]}
        peers = [] if "node1" in targets else ["node1"]
        run = {
            "clusterctl_only_services": list(services),
            "clusterctl_endpoint": self.cluster.address("node1"),
            **(common or {}),
        }
        return self.play(playbook, self.inventory(list(targets), peers, node_vars=given, **run))

    def verify(self, node, **variables):
        """The verify fact of a node."""
        fact = self.run("verify", node, **variables).facts("clusterctl_service_dtr")[node]
        if fact["healthy"]:
            self.recorded[node] = fact["member_id"]
        return fact

    def replicas(self, node):
        """Ids of replicas on a node."""
        return {name.rpartition("-")[2] for name in self.cluster.names(node, "dtr-nginx-", everything=True)}

    def commands(self, node, step):
        """How often a command of the vendor's tool was started there."""
        return self.on(node, f"journalctl --no-pager -o cat | grep -c 'Started .*clusterctl-dtr-{step}' || true")


@pytest.fixture(scope="module", name="registry")
def registry_nodes(tmp_path_factory):
    cluster = Cluster("dtr", tmp_path_factory.mktemp("lab"), 4)
    cluster.up([build(*UCP.split(":"))])
    cluster.add_ucp(UCP)
    for node in cluster.nodes:
        cluster.sh(node, f"echo '{cluster.address('node2')} registry.lab' >>/etc/hosts")
    yield Registry(cluster, [str(build(*image.split(":"))) for image in (OLD, NEW)])
    cluster.down()


# ---- before anything is changed ---------------------------------------------------------------


def test_check(registry):
    def codes(**variables):
        found = registry.run("check", "node2", **variables).facts("clusterctl_problems")["node2"]
        return {problem["code"] for problem in found if problem["service"] == "dtr"}

    assert codes() == set()
    registry.on(
        "node2",
        (
            "ip link add vx-001001-left type vxlan id 4097 dstport 4789 dev eth0; systemd-run -q --unit taken python3"
            " -m http.server 9002"
        ),
    )
    until(lambda: 9002 in registry.cluster.listening("node2"))
    assert codes() == {"dtr_vxlan_links", "dtr_port_taken"}
    registry.on("node2", "ip link delete vx-001001-left; systemctl stop taken")
    assert codes(dtr_version="2.3.1", dtr_storage="nfs") == {"dtr_version", "dtr_storage", "dtr_nfs_client"}


def test_a_replica_alone_is_refused(registry):
    failed = registry.run("site", "node3").failed()["node3"]["msg"]
    assert "commission a dtr-controller first" in failed and not registry.replicas("node3")


# ---- install and join -------------------------------------------------------------------------


def test_install(registry):
    run = registry.run("site", "node2", services=("registry", "dtr")).must()
    assert PASSWORD not in run.output and "PRIVATE KEY" not in run.output
    fact = registry.verify("node2")
    assert fact["healthy"] and registry.replicas("node2") == {fact["member_id"]}, fact
    # The engine of this node got the authority before the registry was there.
    registry.on(
        "node2",
        (
            f"echo '{PASSWORD}' | docker login -u admin --password-stdin registry.lab:9002 && docker logout"
            " registry.lab:9002"
        ),
    )


def test_a_join_goes_on_without_its_run(registry):
    """The module is killed on the node, as a lost connection or the fence of a later run does it."""
    registry.cluster.order("node3", "dtr-phase2-slow", "30")
    first = {}
    thread = threading.Thread(target=lambda: first.update(run=registry.run("site", "node3")))
    thread.start()
    until(lambda: "dtr-phase2" in registry.cluster.names("node3", "dtr-"), 180)
    registry.on(
        "node3",
        (
            "for p in $(grep -lz '^CLUSTERCTL_RUN_ID=run-' /proc/[0-9]*/environ 2>/dev/null | cut -d/ -f3); do kill -9"
            " $p; done"
        ),
        check=False,
    )
    thread.join()
    assert first["run"].code != 0
    registry.cluster.mend("node3")
    registry.run("site", "node3").must()
    assert registry.verify("node3")["healthy"] and len(registry.replicas("node3")) == 1
    assert registry.commands("node3", "join") == "1"


def test_power_fails_inside_a_join(registry):
    registry.cluster.order("node4", "dtr-phase2-slow", "30")
    thread = threading.Thread(target=lambda: registry.run("site", "node4"))
    thread.start()
    until(lambda: "dtr-phase2" in registry.cluster.names("node4", "dtr-"), 180)
    registry.lab("kill", "node4")
    thread.join()
    registry.lab("start", "node4")
    registry.cluster.mend("node4")
    until(lambda: not registry.cluster.ucp.not_ready(), 180)
    registry.run("site", "node4").must()
    fact = registry.verify("node4")
    assert fact["healthy"] and sorted(member["name"] for member in fact["members"]) == CARRIERS, fact


def test_again_without_a_change(registry):
    assert registry.run("site", *CARRIERS).must().changed() == {}


def test_compare_names_a_difference_and_changes_nothing(registry):
    def differences(**more):
        run = registry.run("check", "node2", common={"clusterctl_compare": True}, **more).must()
        assert run.changed() == {}
        return {
            host: [entry["message"] for entry in found if entry["service"] == "dtr"]
            for host, found in run.facts("clusterctl_differences").items()
        }

    assert differences() == {"node2": []}
    assert differences(dtr_certificate_renew_days=36500) == {"node2": ["to do: give the registry a new certificate"]}
    assert (
        registry.commands("node2", "reconfigure") == "0"
        and registry.on("node2", "ls /run/clusterctl-dtr 2>/dev/null || true") == ""
    )


def test_no_secret_is_left(registry):
    for node in registry.cluster.nodes:
        found = registry.on(
            node,
            (
                f"exec 2>/dev/null; ps axww -o args | grep -F '{PASSWORD}' | grep -v grep; journalctl --no-pager | grep"
                f" -F '{PASSWORD}'; grep -rlF '{PASSWORD}' /run /etc /root /tmp /var/lib/clusterctl-node; ls"
                " /run/clusterctl-dtr/* /run/clusterctl-vendor/*"
            ),
            check=False,
        )
        assert found == "", (node, found)


# ---- faults -----------------------------------------------------------------------------------


@pytest.mark.parametrize(
    "node, fault, value, verify, converge",
    [
        ("node3", "dtr-unhealthy", "", "not healthy: ordered by the test", "not healthy: ordered by the test"),
        ("node3", "dtr-wrong-authority", "", "clients do not trust", "clients do not trust"),
        ("node3", "dtr-slow", "30", "does not answer", "does not answer"),
        ("node1", "ucp-unhealthy", "", "", "no controller of UCP is healthy"),
        ("node1", "ucp-slow", "30", "", "no controller of UCP is healthy"),
        ("node1", "ucp-wrong-authority", "", "refuses the administrator", "no controller of UCP is healthy"),
    ],
)
def test_each_fault(registry, node, fault, value, verify, converge):
    """What verify and a converge of node3 say. An empty text: the replica works all the same."""
    registry.cluster.order(node, fault, value)
    fact = registry.verify("node3", dtr_start_wait=0)
    failed = registry.run("site", "node3", dtr_start_wait=5).failed()["node3"]["msg"]
    registry.cluster.mend(node)
    assert fact["healthy"] == (not verify) and verify in fact["message"], fact
    assert converge in failed and registry.replicas("node3") == {registry.recorded["node3"]}
    until(lambda: registry.verify("node3")["healthy"], 120)


def test_a_command_that_takes_too_long_goes_on(registry):
    before = int(registry.commands("node3", "reconfigure"))
    registry.cluster.order("node3", "dtr-phase2-slow", "20")
    failed = registry.run("site", "node3", dtr_http_port=9003, dtr_wait=5).failed()["node3"]["msg"]
    assert "dtr-reconfigure still runs after 5 s" in failed and "the next try follows it" in failed
    registry.cluster.mend("node3")
    registry.run("site", "node3", dtr_http_port=9003).must()
    assert int(registry.commands("node3", "reconfigure")) == before + 1 and 9003 in registry.cluster.listening("node3")
    registry.run("site", "node3").must()


def test_stopped_and_missing_containers_come_back(registry):
    number = registry.recorded["node3"]
    registry.on("node3", f"docker stop dtr-garant-{number}; docker rm -f dtr-api-{number}")
    assert "dtr-api" in registry.verify("node3")["message"]
    registry.run("site", "node3").must()
    assert registry.verify("node3")["healthy"] and registry.replicas("node3") == {number}


# ---- upgrade ----------------------------------------------------------------------------------


def test_upgrade_that_stops_half_way(registry):
    """The role brings the images of the new version to all nodes first."""
    for node in CARRIERS:  # the tool works on the node of a replica that it chooses
        registry.cluster.order(node, "dtr-upgrade-stops", "lost connection to the database")
    failed = registry.run("site", *CARRIERS, dtr_version="2.8.2").failed()["node2"]["msg"]
    assert (
        "lost connection to the database (" in failed
        and "). Versions now: " in failed
        and "2.8.2" in failed
        and "2.7.1" in failed
    )
    for node in CARRIERS:
        registry.cluster.mend(node)
    registry.run("site", *CARRIERS, dtr_version="2.8.2").must()
    assert [registry.verify(node, dtr_version="2.8.2")["version"] for node in CARRIERS] == 3 * ["2.8.2"]


def test_no_way_back(registry):
    found = registry.run("check", "node2").facts("clusterctl_problems")["node2"]
    assert "dtr_version" in {problem["code"] for problem in found}


# ---- leaving ----------------------------------------------------------------------------------


def test_leaves_and_comes_back(registry):
    before = registry.recorded.pop("node2")  # the node that has installed the registry
    registry.run("cleanup", "node2", dtr_version="2.8.2").must()
    assert not registry.replicas("node2") and "dtr-" not in registry.on("node2", "docker volume ls -q")
    registry.run("site", "node2", dtr_version="2.8.2").must()
    fact = registry.verify("node2", dtr_version="2.8.2")
    assert fact["healthy"] and fact["member_id"] != before and len(fact["members"]) == 3


def test_forget_a_dead_one(registry):
    registry.lab("kill", "node4")
    until(lambda: "node4" in registry.cluster.ucp.not_ready(), 120)
    refused = registry.run("cleanup", "node3", dtr_version="2.8.2").failed()["node3"]["msg"]
    assert registry.recorded["node4"] in refused and registry.replicas("node3")
    lost = [{"name": "node4", "addr": registry.cluster.address("node4"), "ids": {"dtr": registry.recorded["node4"]}}]
    registry.run(
        "forget", "node1", common={"clusterctl_lost": lost, "clusterctl_peer": "node1"}, dtr_version="2.8.2"
    ).must()
    assert sorted(member["name"] for member in registry.verify("node3", dtr_version="2.8.2")["members"]) == [
        "node2",
        "node3",
    ]
    # The role swarm does this in a whole forget. Until then the containers of the dead node hold the registry's
    # network.
    registry.on("node1", "docker node rm --force node4")


def test_the_last_one_stays_unless_it_is_named(registry):
    registry.run("cleanup", "node3", dtr_version="2.8.2").must()
    refused = registry.run("cleanup", "node2", dtr_version="2.8.2").failed()["node2"]["msg"]
    assert "dtr_remove_last=true" in refused and registry.replicas("node2")
    registry.run("cleanup", "node2", dtr_version="2.8.2", dtr_remove_last=True).must()
    assert not registry.replicas("node2")
    time.sleep(2)  # the swarm takes a network away in its own time
    assert "dtr-ol" not in registry.on("node1", "docker network ls --format '{{.Name}}'").split()
