"""What fills up over the years is freed, and the whole cluster is shut down and started. Run it with -s to see the
figures.

node1 to node3 are managers, node4 and node5 replicas of the registry, and node6 serves their S3. The tests build on
each other.
"""

import contextlib
import hashlib
import json
import pathlib
import shlex

import pytest

import product
from etcd_writer import MANAGERS, writing
from onlookers import Load
from open_stack import REPLICAS, holders, registry_vip
from pinned_services import owners_spec
from real_cluster import create, etcd_leader, give_image, swarm, tasks, volumes
from site_server import Site, needs_s3

pytestmark = [pytest.mark.full, needs_s3]

NODES = MANAGERS + REPLICAS
QUOTA = 24 << 20
ETCDCTL = "set -a; . /etc/etcd/etcdctl.env; etcdctl "
CURL = "curl --config /etc/clusterctl-registry/curlrc "
V2 = "application/vnd.docker.distribution.manifest.v2+json"
LIST = "application/vnd.docker.distribution.manifest.list.v2+json"
# On the collector, this stands before the real program. It holds up the search for garbage, or its deletion, while a
# file exists.
GATE = """#!/bin/sh
case "$*" in *--dry-run*) step=find ;; garbage-collect*) step=delete ;; *) step=other ;; esac
while [ -e /tmp/hold-$step ]; do touch /tmp/at-$step; sleep 0.2; done
exec /usr/bin/docker-registry "$@"
"""

lab = product.running_lab("years", nodes=6)


def build_cluster(lab, c):
    settings = {
        "service_vip": lab.vip,
        "registry_provider": "distribution",
        "registry_vip": registry_vip(lab),
        "registry_address": registry(lab),
        "dtr_storage": "s3",
        "dtr_storage_settings": Site(lab, "node6").serve_s3(),
        "etcd_quota_bytes": QUOTA,
    }
    c.rest("PATCH", "/v1/globals", {"vars": settings}, status=200)
    for name in MANAGERS:
        c.cli("node", "add", name, "--addr", lab.address(name), "--host-group", "service-master")
    for name, capability in zip(REPLICAS, ("dtr-controller", "dtr-replica")):
        c.cli(
            "node",
            "add",
            name,
            "--addr",
            lab.address(name),
            "--host-group",
            "service-worker",
            "--capabilities",
            capability + ",can-run-user-containers",
        )
    c.do("commission", NODES)
    give_image(lab, *NODES)
    lab.feed("node4", "cat >/usr/local/bin/docker-registry && chmod 755 /usr/local/bin/docker-registry", GATE.encode())


@pytest.fixture(scope="module", name="c")
def cluster(lab, tmp_path_factory):
    controller = product.Product(lab, tmp_path_factory.mktemp("c"))
    controller.start()
    try:
        if not controller.rest("GET", "/v1/nodes")["nodes"]:
            build_cluster(lab, controller)
        yield controller
    finally:
        controller.stop()


def registry(lab):
    return registry_vip(lab) + ":5000"


def checks(c):
    """Pending updates of the lab's image are no fault of the cluster."""
    return {row["code"]: row for row in c.rest("GET", "/v1/health")["checks"] if "Updates" not in row["code"]}


def said(done):
    print(done.stdout, done.stderr)
    return " ".join((done.stdout + done.stderr).split())


def push(lab, name, megabytes=2):
    """Pushes new content under this name from node1, and returns its digest."""
    image = f"{registry(lab)}/{name}"
    lab.feed(
        "node1",
        (
            "rm -rf /tmp/i && mkdir /tmp/i && cd /tmp/i && cat >busybox && chmod 755 busybox && head -c"
            f" {megabytes}000000 /dev/urandom >data && tar -c . | docker import - {image}"
        ),
        pathlib.Path("/bin/busybox").read_bytes(),
    )
    return next(word for word in lab.sh("node1", "docker push " + image).split() if word.startswith("sha256:"))


def push_list(lab, name, digest):
    repository, tag = name.split(":")
    url = f"https://127.0.0.1:5000/v2/{repository}/manifests/"
    manifest = lab.feed("node4", f"{CURL} -H 'Accept: {V2}' {url}{digest}", b"")
    assert "sha256:" + hashlib.sha256(manifest).hexdigest() == digest
    part = {
        "mediaType": V2,
        "size": len(manifest),
        "digest": digest,
        "platform": {"os": "linux", "architecture": lab.sh("node1", "dpkg --print-architecture")},
    }
    lab.feed(
        "node4",
        f"{CURL} -X PUT -H 'Content-Type: {LIST}' --data-binary @- {url}{tag}",
        json.dumps({"schemaVersion": 2, "mediaType": LIST, "manifests": [part]}).encode(),
    )


def pulls(lab, node, name):
    return lab.sh(node, f"docker pull -q {registry(lab)}/{name} >/dev/null 2>&1 && echo yes", check=False) == "yes"


def status_of(lab, node, request, path):
    return lab.sh(
        node, f"{CURL} {request} -o /dev/null -w '%{{http_code}}' https://127.0.0.1:5000/v2/{path}", check=False
    )


def upload_status(lab, node):
    """Returns 202 if the replica takes an upload, 405 if it is read-only, and 000 if it does not listen."""
    return status_of(lab, node, "-X POST", "app/blobs/uploads/")


class Pulls(Load):
    """Pulls an image, and deletes it again."""

    def __init__(self, lab, node, name):
        super().__init__("pulls", [])
        self.lab, self.node, self.image = lab, node, f"{registry(lab)}/{name}"

    def ask(self):
        return self.lab.sh(
            self.node, f"docker pull -q {self.image} 2>&1 >/dev/null && docker rmi {self.image} >/dev/null", check=False
        )


@contextlib.contextmanager
def under_load(lab, *more):
    """Asks each replica of a service and writes to etcd, and asserts afterwards that nothing has failed."""
    if not lab.sh("node1", "docker service ls -q --filter name=shop"):
        lab.sh(
            "node1",
            (
                "docker service create --quiet --no-resolve-image --name shop --replicas 3 --constraint"
                " node.role==manager --endpoint-mode dnsrr --stop-grace-period 1s --publish"
                " published=30080,target=80,mode=host box:1 /busybox sh -c 'echo hello >/index.html; exec /busybox"
                " httpd -f -h /'"
            ),
        )
    loads = [
        Load("the service on " + node, [lab.address(node) + ":30080"], "/", tls=False) for node in MANAGERS
    ] + list(more)
    with writing(lab), contextlib.ExitStack() as stack:
        for load in loads:
            stack.enter_context(load)
        yield
    print(*loads, sep="\n")
    assert all(load.answers and not load.failures() for load in loads)


def hold(lab, *steps):
    """Closes the gates of these steps, and opens the others."""
    lab.sh(
        "node4",
        "; ".join(
            f"touch /tmp/hold-{step}" if step in steps else f"rm -f /tmp/hold-{step} /tmp/at-{step}"
            for step in ("find", "delete")
        ),
    )


def await_gate(lab, c, job, step):
    c.until(
        lambda: lab.sh("node4", "ls /tmp/at-" + step, check=False) or c.job(job)["ended"],
        240,
        "the collector to " + step,
    )
    assert not c.job(job)["ended"], c.explain(c.job(job))


def cut_power_of_replica(lab, c):
    lab.run("kill", "node5")
    lab.run("start", "node5")
    c.until(lambda: upload_status(lab, "node5") != "000", 60, "the replica listens")
    assert [upload_status(lab, node) for node in REPLICAS] == ["405", "405"]


def fill_registry(lab):
    """Returns the digests of garbage, of an image that a service will name late, and of a service's former and present
    image.
    """
    garbage, late = push(lab, "app:latest", 20), push(lab, "app:latest")
    push(lab, "app:latest")
    former, present = push(lab, "web:latest"), push(lab, "web:latest")
    push(lab, "web:latest")
    push_list(lab, "multi:all", push(lab, "multi:part"))
    push(lab, "multi:part")
    lab.sh(
        "node1",
        (
            "docker service create --quiet --with-registry-auth --name web --endpoint-mode dnsrr --stop-grace-period"
            f" 1s --update-monitor 1s --constraint node.hostname==node3 {registry(lab)}/web:latest@{former} /busybox"
            " sleep 100000"
        ),
    )
    lab.sh(
        "node1", f"docker service update --quiet --with-registry-auth --image {registry(lab)}/web:latest@{present} web"
    )
    return garbage, late, former, present


def test_a_prune_deletes_only_garbage_while_requests_go_on_and_a_replica_reboots(lab, c):
    garbage, late, former, present = fill_registry(lab)
    layer = json.loads(lab.sh("node4", f"{CURL} -H 'Accept: {V2}' https://127.0.0.1:5000/v2/app/manifests/{garbage}"))[
        "layers"
    ][0]["digest"]
    assert (
        pulls(lab, "node3", "app:latest")
        and pulls(lab, "node3", "app@" + garbage)
        and status_of(lab, "node5", "--head", "app/blobs/" + layer) == "200"
    )
    lab.sh("node3", "docker volume create lonely && docker create --name mine box:1 /busybox true")
    loaded = lab.sh("node3", "tar -C /etc -c hostname | docker import -")
    if holders(lab) != ["node4"]:  # A power cut of the holder would fail pulls, with or without a prune.
        lab.sh("node5", "systemctl stop clusterctl-registry-vip; sleep 4; systemctl start clusterctl-registry-vip")

    plan = said(c.cli("node", "prune", "node3", "node4", "--plan"))
    assert "would delete 2 untagged" in plan and f"app@{garbage[:19]}" in plan and f"{registry(lab)}/app:latest" in plan
    with under_load(lab, Pulls(lab, "node2", "multi:all")):
        hold(lab, "find", "delete")
        job = c.submit("prune", ["node1", "node3", "node4"])
        await_gate(lab, c, job, "find")
        lab.sh(
            "node1",
            f"docker service create --detach --no-resolve-image --name late --replicas 0 {registry(lab)}/app@{late}",
        )
        hold(lab, "delete")
        await_gate(lab, c, job, "delete")
        cut_power_of_replica(lab, c)
        hold(lab)
        assert (
            f"distribution has deleted 1 untagged image (app@{garbage[:19]})"
            in said(c.cli("job", "wait", job)).partition("Freed:")[2]
        )

    assert status_of(lab, "node5", "--head", "app/blobs/" + layer) == "404" and [
        upload_status(lab, node) for node in REPLICAS
    ] == ["202", "202"]
    for name in ("app:latest", "app@" + late, "web@" + former, "web@" + present, "multi:all"):
        assert pulls(lab, "node2", name), name
    left = lab.sh(
        "node3", "docker images --digests --no-trunc; docker volume ls -q; docker ps -a --format '{{.Names}}'"
    )
    assert "/app " not in left and all(
        word in left for word in (former, present, loaded, "box ", "lonely", "mine")
    ), left
    lab.sh("node1", "docker service rm web late")


def test_the_replicas_stay_read_only_when_the_controller_and_one_of_them_lose_their_power(lab, c):
    push(lab, "app:latest")
    hold(lab, "delete")
    await_gate(lab, c, c.submit("prune", ["node4"], services=["distribution"]), "delete")
    c.power_cut()
    try:
        cut_power_of_replica(lab, c)
        assert pulls(lab, "node2", "app:latest")
    finally:
        hold(lab)
        c.start()
    assert c.wait("last")["state"] == "interrupted"


def cure(c, code):
    """Waits for the row, runs its first command, and waits until the row has gone."""
    c.until(lambda: checks(c).get(code, {}).get("nodes") == MANAGERS, 90, code)
    words = shlex.split(checks(c)[code]["remedies"][0]["command"])
    told = said(c.cli(*words[1:], "--yes"))
    c.until(lambda: not {"QuotaLow", "QuotaFull"} & set(checks(c)), 60, "the row goes")
    return told


def write_history(lab, megabytes):
    """Returns what etcdctl says about the writes that fail."""
    return lab.sh(
        "node1",
        (
            f"for n in $(seq {megabytes * 4}); do head -c 250000 /dev/zero | tr '\\0' x | ({ETCDCTL} put big) 2>&1"
            " >/dev/null || break; done"
        ),
    )


def test_the_printed_remedy_frees_an_etcd_that_is_nearly_full_or_full(lab, c):
    lab.sh("node1", ETCDCTL + "put kept yes")
    while (
        min(
            one["Status"]["dbSize"]
            for one in json.loads(lab.sh("node1", ETCDCTL + "endpoint status --cluster -w json"))
        )
        < 0.8 * QUOTA
    ):
        assert not write_history(lab, 1)
    leader = etcd_leader(lab, "node1")
    with under_load(lab):
        assert "etcd has shrunk from" in cure(c, "QuotaLow")
    assert etcd_leader(lab, "node1") != leader
    lab.sh("node1", "docker service rm shop")
    assert "space exceeded" in write_history(lab, 40)
    assert "etcd has shrunk from" in cure(c, "QuotaFull")
    assert not write_history(lab, 1) and lab.sh("node2", ETCDCTL + "get --print-value-only kept") == "yes"


def test_a_filling_overlay_network_is_named(lab, c):
    lab.sh("node1", "docker network create --driver overlay --subnet 10.99.0.0/29 tiny")
    create(lab, "crowd", "--network tiny --replicas 3 --constraint node.hostname==node4")
    c.until(lambda: tasks(lab, "crowd") == ["node4"] * 3, 60, "the tasks run")
    c.do("verify", MANAGERS)
    assert "the network tiny uses 4 of its 5 addresses" in json.dumps(checks(c)["NetworkFilling"])
    lab.sh("node1", "docker service rm crowd")
    c.do("verify", MANAGERS)
    assert "NetworkFilling" not in checks(c)


def test_the_timers_allow_pushes_after_the_interrupted_prune_and_it_can_be_resumed(lab, c):
    c.until(lambda: [upload_status(lab, node) for node in REPLICAS] == ["202", "202"], 400, "the replicas take uploads")
    assert not [
        node
        for node in REPLICAS
        if lab.sh(
            node, "grep -rl 'for a prune' /etc/systemd/system; systemctl -q --failed | grep registry", check=False
        )
    ]
    (interrupted,) = (job["id"] for job in c.rest("GET", "/v1/jobs")["jobs"] if job["state"] == "interrupted")
    said(c.cli("job", "resume", interrupted, "--yes"))


def is_running(lab, node):
    return lab.sh(node, "echo yes", check=False) == "yes"


def test_a_cluster_is_shut_down_and_comes_back_with_its_data(lab, c):
    # This program needs three seconds to stop, and writes down that it has had them.
    program = shlex.quote(
        "trap '/busybox sleep 3; echo stopped >>/data/log; exit 0' USR1; echo started >>/data/log; while :; do /busybox"
        " sleep 1; done"
    )
    for name, where in (("pinned", "--constraint node.hostname==node2"), ("loose", "--restart-condition on-failure")):
        lab.sh(
            "node1",
            (
                "docker service create --quiet --no-resolve-image --endpoint-mode dnsrr --name"
                f" {name} {where} --stop-signal USR1 --stop-grace-period 20s --mount"
                f" type=volume,source={name},target=/data box:1 /busybox sh -c {program}"
            ),
        )
    create(lab, "spread", "--replicas 8")
    c.until(lambda: len(tasks(lab, "spread")) == 8, 90, "the tasks run")
    (home,) = tasks(lab, "loose")
    paused = next(node for node in ("node3", "node1") if node != home)
    c.do("pause", [paused])
    lab.sh(
        "node4",
        (
            "docker run -d --name plain --network none --restart unless-stopped --stop-timeout 1 box:1 /busybox sleep"
            " 100000"
        ),
    )
    lab.sh("node1", "docker swarm update --autolock=true")
    assert "swarm_unlock_key is not set" in said(c.cli("cluster", "shutdown", "--yes", code=1))
    c.cli("global", "set", "swarm_unlock_key=" + lab.sh("node1", "docker swarm unlock-key -q"))
    definition = owners_spec(lab, "loose")

    # The controller takes node1 for its own machine, which has to go last.
    lab.feed("node1", "cat >/etc/machine-id", pathlib.Path("/etc/machine-id").read_bytes())
    c.do("verify", ["node1"])
    assert "halt-later: node1" in said(c.cli("cluster", "shutdown", "--yes")) and is_running(lab, "node1")
    began = c.job()["created"]
    c.until(lambda: not any(is_running(lab, node) for node in NODES), 120, "all machines are off")
    assert not checks(c)
    job = c.rest("POST", "/v1/jobs", {"kind": "start"}, status=202)["id"]
    for node in reversed(NODES):
        lab.run("start", node)
    ended = c.wait(job)
    print([(stage["name"], stage["started"], stage["ended"]) for stage in ended["stages"]], ended["warnings"])
    assert ended["state"] == "succeeded", c.explain(ended)

    assert {name: row[0] for name, row in swarm(lab, "node1").items()} == {
        node: "Pause" if node == paused else "Active" for node in NODES
    }
    places = tasks(lab, "spread")
    assert len(places) == 8 and {places.count(node) for node in places} == {2}, places
    for name, node in (("pinned", "node2"), ("loose", home)):
        assert tasks(lab, name) == [node]
        assert lab.sh(node, f"cat /var/lib/docker/volumes/{name}/_data/log").split() == [
            "started",
            "stopped",
            "started",
        ]
        assert [other for other in NODES if name in volumes(lab, other)] == [node]
    assert owners_spec(lab, "loose") == definition
    assert lab.sh("node4", "docker ps -q --filter name=plain")
    push(lab, "app:next")
    assert pulls(lab, "node2", "app:next") and pulls(lab, "node2", "multi:all")
    c.until(lambda: not checks(c), 90, "no row is left")
    events = c.rest("GET", "/v1/events?limit=1000")["events"]
    assert not [
        one
        for one in events
        if one["type"] in ("health.raised", "monitor.isolated")
        and one["time"] >= began
        and "updates" not in one["message"]
    ]
