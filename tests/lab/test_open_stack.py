"""Three managers and three workers with the open registry on S3 and haproxy, upgraded and patched under load.

Each test leaves the cluster healthy. The newer versions are Debian's own packages with a higher number
(site_server.py).
"""

import json
import pathlib
import subprocess

import pytest

import product
from etcd_writer import MANAGERS, writing
from open_stack import (
    NODES,
    REPLICAS,
    at_registry,
    describe_cluster,
    holders,
    image,
    push_and_pull,
    registry_vip,
    run_web,
    states_in_haproxy,
    through_haproxy,
)
from site_server import Site, needs_s3

pytestmark = [pytest.mark.full, needs_s3]

lab = product.running_lab("stack", nodes=7)


def site_of(lab):
    return Site(lab, "node7")


def replicas_of(lab, service):
    return lab.sh("node1", f"docker service ls --filter name={service} --format '{{{{.Replicas}}}}'")


def build_cluster(lab, c):
    site = site_of(lab)
    site.serve_packages()
    site.make_known(*NODES)
    describe_cluster(lab, c, site)
    c.cli("node", "label", "node1", "node6", "tier=web")
    c.do("commission", NODES)


@pytest.fixture(scope="module", name="c")
def cluster(lab, tmp_path_factory):
    controller = product.Product(lab, tmp_path_factory.mktemp("c"))
    controller.start()
    build_cluster(lab, controller)
    run_web(lab, controller)
    yield controller
    controller.stop()


def starts(lab, but, also=""):
    """Returns when each of the cluster's services has started on each node."""
    show = "systemctl show -p Id,ActiveEnterTimestampMonotonic docker.service etcd.service 'clusterctl-*.service'"
    left_out = {f"Id={but}.service", f"Id={also}.service"}
    return {
        node: sorted(block for block in lab.sh(node, show).split("\n\n") if left_out.isdisjoint(block.splitlines()))
        for node in NODES
    }


def labels(lab, node):
    return json.loads(lab.sh("node1", f"docker node inspect {node} --format '{{{{json .Spec.Labels}}}}'"))


def stages_run(job):
    return [stage["name"] for stage in job["stages"] if stage["state"] != "skipped"]


def checks(c):
    return {row["code"]: row["nodes"] for row in c.rest("GET", "/v1/status")["health"]["checks"]}


def engine_version(lab, node):
    return lab.sh(node, "docker version --format '{{.Server.Version}}'").split("+")[0]


def test_an_update_has_nothing_to_do(c):
    job = c.do("update", NODES)
    assert all(node["up_to_date"] for node in job["nodes"]), job["nodes"]
    assert {name: c.conditions(name) for name in NODES} == dict.fromkeys(NODES, set())


def test_the_registry_asks_for_a_password_and_is_behind_haproxy(lab, c):
    curl = (
        "curl -s --noproxy '*' -o /dev/null -w '%{http_code}' --cacert"
        f" /etc/docker/certs.d/{registry_vip(lab)}:5000/ca.crt"
    )
    assert lab.sh("node6", f"{curl} https://{registry_vip(lab)}:5000/v2/") == "401"
    assert lab.sh("node6", f"{curl} https://{lab.vip}:5443/v2/") == "401"
    assert states_in_haproxy(lab, "node4") == {"registry": "UP", "registry-storage": "UP", "port-8080": "UP"}
    assert states_in_haproxy(lab, "node2") == {"managers": "UP", "port-8080": "UP"}
    password = pathlib.Path(c.state, "pki/registry/password").read_text(encoding="utf-8").strip()
    c.assert_no_run_keeps(password)


def test_the_registry_survives_the_death_of_its_holder(lab, c):
    push_and_pull(lab, "before:1")
    [holder] = holders(lab)
    with at_registry(lab) as load:
        lab.run("kill", holder)
        c.until(lambda: holders(lab) and not load.ask(), 60, "the other replica answers")
        push_and_pull(lab, "after:1")
    print(load)
    assert lab.sh("node2", "docker pull -q " + image(lab, "before:1"))
    lab.run("start", holder)
    c.until(lambda: c.wait(c.submit("verify", [holder]))["state"] == "succeeded", 180, "the node is back")
    assert holders(lab) == [name for name in REPLICAS if name != holder]


def test_a_replica_that_stops_gives_up_the_address(lab, c):
    [holder] = holders(lab)
    lab.sh(holder, "systemctl stop clusterctl-registry")
    c.until(lambda: holders(lab) not in ([], [holder], REPLICAS), 60, "the other replica holds the address")
    c.until(lambda: checks(c).get("RegistryDown") == [holder], 360, "a look finds it")
    c.do("update", [holder])


def test_the_registry_is_upgraded_while_images_are_pushed(lab, c):
    site_of(lab).offer_newer("docker-registry", "2.8.9+lab-1")
    before, pushed, failed = starts(lab, but="clusterctl-registry"), 0, 0
    with at_registry(lab) as load:
        job = c.submit("service-upgrade", REPLICAS, services=["distribution"], version="2.8.9")
        while c.job(job)["state"] in ("queued", "running"):
            pushed += 1
            try:
                push_and_pull(lab, f"during:{pushed}")
            except subprocess.CalledProcessError:
                failed += 1
    print(load, f"; {failed} of {pushed} pushes and pulls failed")
    assert c.job(job)["state"] == "succeeded", c.explain(c.job(job))
    assert len(load.failures()) <= 2 and failed <= 2, "only a connection that is open while the address moves may break"
    assert starts(lab, but="clusterctl-registry") == before


def test_labels_reach_the_swarm_and_those_of_others_stay(lab, c):
    assert labels(lab, "node1") == labels(lab, "node6") == {"tier": "web"}
    lab.sh("node1", "docker node update --label-add zone=theirs --label-add rack=r9 node6")
    lab.sh(
        "node1",
        (
            "docker service create --detach --with-registry-auth --name front --mode global --constraint"
            f" node.labels.tier==web --stop-grace-period 1s {image(lab)} /busybox sleep 100000"
        ),
    )
    c.until(lambda: replicas_of(lab, "front") == "2/2", 120, "its tasks run")
    c.cli("node", "label", "node6", "tier=db", "zone=ours")
    assert c.conditions("node6") == {"Drifted"} and labels(lab, "node6")["tier"] == "web"
    plan = c.cli("node", "update", "node6", "--plan")
    said = " ".join((plan.stdout + plan.stderr).split())
    assert "front (node.labels.tier==web)" in said and "zone=theirs" in said and "drain" not in said, said
    before = starts(lab, but="")
    job = c.do("update", ["node6"])
    assert stages_run(job) == ["labels", "check"] and "label_taken" in [warning["code"] for warning in job["warnings"]]
    assert labels(lab, "node6") == {"tier": "db", "zone": "theirs", "rack": "r9"} and not c.conditions("node6")
    assert starts(lab, but="") == before
    lab.sh("node1", "docker service rm front")
    lab.sh("node6", "docker swarm leave")
    c.until(lambda: "Down" in lab.sh("node1", "docker node ls --filter name=node6"), 120, "the swarm misses it")
    c.do("update", ["node6"])
    assert labels(lab, "node6") == {"tier": "db", "zone": "theirs", "rack": "r9"}
    c.cli("node", "label", "node6", "tier-", "zone-")
    c.do("update", ["node6"])
    assert labels(lab, "node6") == {"zone": "theirs", "rack": "r9"}


def test_the_engine_is_upgraded_without_a_failed_request(lab, c):
    site_of(lab).offer_newer("docker.io", "20.10.25+lab-1")
    assert "20.10.25+lab-1" in c.cli("service", "ls", "--refresh").stdout
    restarted = {"but": "docker", "also": "clusterctl-ucarp"}  # A manager hands the address over first.
    before = starts(lab, **restarted)
    with through_haproxy(lab) as load:
        c.cli("service", "upgrade", "docker", "--version", "20.10.25", "--canary", "1", "--yes")
        assert c.job()["state"] == "paused" and [engine_version(lab, node) for node in NODES].count("20.10.25") == 1
        c.cli("job", "resume", "last")
    print(load)
    assert not load.failures() and {engine_version(lab, node) for node in NODES} == {"20.10.25"}
    assert starts(lab, **restarted) == before


def test_a_node_whose_upgrade_fails_gets_its_version_back(lab, c):
    site, former = site_of(lab), engine_version(lab, "node6")
    site.sh("rm -f /srv/archive/docker.io_*")  # The former version has to come from the node itself.
    site.offer_newer("docker.io", "20.10.27+lab-1", broken="/usr/sbin/dockerd")
    job = c.do("service-upgrade", ["node6"], state="failed", services=["docker"], version="20.10.27")
    assert job["nodes"][0]["cleanup"] == "rolled back", c.explain(job)
    assert engine_version(lab, "node6") == former and c.lifecycle("node6") == "Allocated"
    assert lab.sh("node1", "docker node inspect node6 --format '{{.Spec.Availability}}'") == "active"
    c.until(lambda: states_in_haproxy(lab, "node6") == {"port-8080": "UP"}, 60, "it takes requests again")
    c.do("verify", ["node6"])


def test_etcd_is_upgraded_under_writes_in_maintenance_and_by_one_job(lab, c):
    for name in ("etcd-server", "etcd-client"):
        site_of(lab).offer_newer(name, "3.4.23-9+lab")
    before = starts(lab, but="etcd")
    with writing(lab):
        c.cli("node", "maintenance", "enter", "node3")
        assert (
            states_in_haproxy(lab, "node3")["managers"] == "DRAIN"
            and "UP" not in states_in_haproxy(lab, "node3").values()
        )
        c.cli("service", "upgrade", "etcd", "node3", "--version", "3.4.23-9", "--yes")
        assert c.lifecycle("node3") == "Maintenance" and "etcd_version" not in c.rest("GET", "/v1/globals")["vars"]
        c.cli("node", "maintenance", "exit", "node3")
        c.cli("service", "upgrade", "etcd", "node1", "node2", "--version", "3.4.23-9", "--yes")
    assert c.rest("GET", "/v1/globals")["vars"]["etcd_version"] == "3.4.23-9"
    after = starts(lab, but="etcd")
    assert {
        node: [unit for unit in before[node] if unit not in after[node] and "ucarp" not in unit] for node in NODES
    } == {node: [] for node in NODES}


def test_a_patch_reboots_only_the_nodes_that_need_it(lab, c):
    site, rebooted = site_of(lab), ["node2", "node6"]
    for name in ("lab-tool", "lab-kernel"):
        site.offer_own(name, "1")
    for node in NODES:
        lab.sh(node, "apt-get -qq update && apt-get -qq install -y lab-tool" + " lab-kernel" * (node in rebooted))
    site.offer_own("lab-tool", "2")
    site.offer_own("lab-kernel", "2", "touch /run/reboot-required")
    site.offer_newer("docker.io", "20.10.28+lab-1")
    c.cli("service", "ls", "--refresh")
    assert checks(c)["SecurityUpdates"] == NODES
    plan = c.cli("node", "patch", "--all", "--plan")
    assert "lab-kernel" in plan.stdout + plan.stderr
    before, engine = starts(lab, but=""), lab.sh("node1", "dpkg-query -W docker.io")
    with through_haproxy(lab) as load:
        c.cli("node", "patch", "--all", "--yes")
    print(load)
    after = starts(lab, but="")
    assert not load.failures() and [node for node in NODES if after[node] != before[node]] == rebooted
    assert {lab.sh(node, "dpkg-query -W lab-tool") for node in NODES} == {"lab-tool\t2"} and lab.sh(
        "node1", "dpkg-query -W docker.io"
    ) == engine
    assert not {"SecurityUpdates", "RebootDue"} & set(checks(c)) and {c.lifecycle(node) for node in NODES} == {
        "Allocated"
    }


def test_haproxy_follows_a_decommission_that_leaves_nothing(lab, c):
    c.do("decommission", ["node5"])
    assert not product.leftovers(lab, "node5") and holders(lab) == ["node4"]
    c.until(
        lambda: not states_in_haproxy(lab, "node5") and not any(c.conditions(name) for name in MANAGERS),
        300,
        "the daemon updates haproxy",
    )
    push_and_pull(lab, "last:1")
