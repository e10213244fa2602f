"""What fills up over the years is freed, and the whole cluster is shut down and started. node4 has the registry."""

import hashlib
import json
import pathlib
import shlex
import threading

import pytest

import product
from real_cluster import create, give_image, swarm, tasks

pytestmark = pytest.mark.full

MANAGERS = ["node1", "node2", "node3"]
NODES = MANAGERS + ["node4"]
QUOTA = 24 << 20
ETCDCTL = "set -a; . /etc/etcd/etcdctl.env; etcdctl "
CURL = "curl --config /etc/clusterctl-registry/curlrc "
V2 = "application/vnd.docker.distribution.manifest.v2+json"
LIST = "application/vnd.docker.distribution.manifest.list.v2+json"

lab = product.running_lab("years")


@pytest.fixture(scope="module", name="c")
def cluster(lab, tmp_path_factory):
    controller = product.Product(lab, tmp_path_factory.mktemp("c"))
    controller.start()
    if not controller.rest("GET", "/v1/nodes")["nodes"]:
        settings = {"service_vip": lab.vip, "registry_provider": "distribution", "registry_address": registry(lab), "etcd_quota_bytes": QUOTA}
        controller.rest("PATCH", "/v1/globals", {"vars": settings}, status=200)
        for name in MANAGERS:
            controller.cli("node", "add", name, "--addr", lab.address(name), "--host-group", "service-master")
        controller.cli("node", "add", "node4", "--addr", lab.address("node4"), "--host-group", "service-worker", "--capabilities",
                       "dtr-controller,can-run-user-containers")
        controller.do("commission", NODES)
        give_image(lab, *NODES)
    yield controller
    controller.stop()


def registry(lab):
    return lab.address("node4") + ":5000"


def checks(c):
    return {row["code"]: row for row in c.rest("GET", "/v1/health")["checks"]}


def said(done):
    print(done.stdout, done.stderr)
    return " ".join((done.stdout + done.stderr).split())


def cure(c, code):
    """Waits for the row, runs its first command, and waits until the row has gone."""
    c.until(lambda: checks(c).get(code, {}).get("nodes") == MANAGERS, 90, code)
    words = shlex.split(checks(c)[code]["remedies"][0]["command"])
    told = said(c.cli(*words[1:], "--yes"))
    c.until(lambda: not {"QuotaLow", "QuotaFull"} & set(checks(c)), 60, "the row goes")
    return told


def write_history(lab, megabytes):
    """Returns what etcdctl says about the writes that fail."""
    return lab.sh("node1", f"for n in $(seq {megabytes * 4}); do head -c 250000 /dev/zero | tr '\\0' x | ({ETCDCTL} put big) 2>&1 >/dev/null || break; done")


def test_the_printed_remedy_frees_an_etcd_that_is_nearly_full_or_full(lab, c):
    lab.sh("node1", ETCDCTL + "put kept yes")
    while min(one["Status"]["dbSize"] for one in json.loads(lab.sh("node1", ETCDCTL + "endpoint status --cluster -w json"))) < 0.8 * QUOTA:
        assert not write_history(lab, 1)
    assert "etcd has shrunk from" in cure(c, "QuotaLow")
    assert "space exceeded" in write_history(lab, 40)
    assert "etcd has shrunk from" in cure(c, "QuotaFull")
    assert not write_history(lab, 1) and lab.sh("node2", ETCDCTL + "get --print-value-only kept") == "yes"


def push(lab, name, megabytes=2):
    """Pushes new content under this name from node1, and returns its digest."""
    image = f"{registry(lab)}/{name}"
    lab.feed("node1", f"rm -rf /tmp/i && mkdir /tmp/i && cd /tmp/i && cat >busybox && chmod 755 busybox && head -c {megabytes}000000 /dev/urandom >data && "
                      f"tar -c . | docker import - {image}", pathlib.Path("/bin/busybox").read_bytes())
    return next(word for word in lab.sh("node1", "docker push " + image).split() if word.startswith("sha256:"))


def push_list(lab, name, digest):
    repository, tag = name.split(":")
    url = f"https://127.0.0.1:5000/v2/{repository}/manifests/"
    manifest = lab.feed("node4", f"{CURL} -H 'Accept: {V2}' {url}{digest}", b"")
    assert "sha256:" + hashlib.sha256(manifest).hexdigest() == digest
    part = {"mediaType": V2, "size": len(manifest), "digest": digest, "platform": {"os": "linux", "architecture": lab.sh("node1", "dpkg --print-architecture")}}
    lab.feed("node4", f"{CURL} -X PUT -H 'Content-Type: {LIST}' --data-binary @- {url}{tag}",
             json.dumps({"schemaVersion": 2, "mediaType": LIST, "manifests": [part]}).encode())


def stored_bytes(lab):
    return int(lab.sh("node4", "du -sb /var/lib/clusterctl-registry").split()[0])


def pulls(lab, node, name):
    return lab.sh(node, f"docker pull -q {registry(lab)}/{name} >/dev/null 2>&1 && echo yes", check=False) == "yes"


def test_a_prune_deletes_garbage_and_unused_images_while_pulls_go_on(lab, c):
    garbage = push(lab, "app:latest", 20)
    push(lab, "app:latest")
    former, present = push(lab, "web:latest"), push(lab, "web:latest")
    push(lab, "web:latest")
    push_list(lab, "multi:all", push(lab, "multi:part"))
    push(lab, "multi:part")
    lab.sh("node1", f"docker service create --quiet --with-registry-auth --name web --endpoint-mode dnsrr --stop-grace-period 1s "
                    f"--constraint node.hostname==node3 {registry(lab)}/web:latest@{former} /busybox sleep 100000")
    lab.sh("node1", f"docker service update --quiet --with-registry-auth --image {registry(lab)}/web:latest@{present} web")
    assert pulls(lab, "node3", "app:latest")
    lab.sh("node3", "docker volume create lonely && docker create --name mine box:1 /busybox true")

    plan = said(c.cli("node", "prune", "--plan"))
    assert f"1 untagged image (app@{garbage[:19]})" in plan and f"{registry(lab)}/app:latest" in plan
    before, results, done = stored_bytes(lab), [], threading.Event()

    def keep_pulling():
        while not done.is_set():
            results.append(pulls(lab, "node2", "multi:all"))
            lab.sh("node2", f"docker rmi {registry(lab)}/multi:all", check=False)

    puller = threading.Thread(target=keep_pulling)
    puller.start()
    try:
        said(c.cli("node", "prune", "node3", "node4", "--yes"))
    finally:
        done.set()
        puller.join()
    after = stored_bytes(lab)
    print(f"the registry held {before} bytes and holds {after}; {results.count(False)} of {len(results)} pulls failed")
    assert before - after > 20_000_000 and results and all(results)
    assert not pulls(lab, "node2", "app@" + garbage)
    for name in ("app:latest", "web@" + former, "web@" + present, "multi:all"):
        assert pulls(lab, "node2", name), name
    left = lab.sh("node3", "docker images --digests --format '{{.Repository}}:{{.Tag}} {{.Digest}}'; docker volume ls -q; docker ps -a --format '{{.Names}}'")
    assert "/app:" not in left and all(word in left for word in (former, present, "box:1", "lonely", "mine")), left
    push(lab, "app:next")
    lab.sh("node1", "docker service rm web")


def test_the_registry_takes_uploads_again_after_the_controller_has_lost_its_power(lab, c):
    push(lab, "app:latest")

    def takes_uploads():
        return lab.sh("node4", CURL + "-X POST https://127.0.0.1:5000/v2/app/blobs/uploads/ 2>&1 && echo yes", check=False)

    c.submit("prune", ["node4"], services=["distribution"])
    c.until(lambda: "405" in takes_uploads(), 120, "the replica is read-only")
    c.power_cut()
    try:
        assert pulls(lab, "node2", "app:latest")
        c.until(lambda: takes_uploads() == "yes", 400, "the replica takes uploads")
    finally:
        c.start()
    c.wait("last")
    c.do("prune", ["node4"], services=["distribution"])


def test_a_filling_overlay_network_is_named(lab, c):
    lab.sh("node1", "docker network create --driver overlay --subnet 10.99.0.0/29 tiny")
    create(lab, "crowd", "--network tiny --replicas 3 --constraint node.hostname==node4")
    c.until(lambda: tasks(lab, "crowd") == ["node4"] * 3, 60, "the tasks run")
    c.do("verify", MANAGERS)
    assert "the network tiny uses 4 of its 5 addresses" in json.dumps(checks(c)["NetworkFilling"])
    lab.sh("node1", "docker service rm crowd")
    c.do("verify", MANAGERS)
    assert "NetworkFilling" not in checks(c)


def is_running(lab, node):
    return lab.sh(node, "echo yes", check=False) == "yes"


def test_a_cluster_is_shut_down_and_comes_back_with_its_data(lab, c):
    # This program needs three seconds to stop, and writes down that it has had them.
    program = shlex.quote("trap '/busybox sleep 3; echo stopped >>/data/log; exit 0' USR1; echo started >>/data/log; while :; do /busybox sleep 1; done")
    for name, where in (("pinned", "--constraint node.hostname==node2"), ("loose", "--restart-condition on-failure")):
        lab.sh("node1", f"docker service create --quiet --no-resolve-image --endpoint-mode dnsrr --name {name} {where} --stop-signal USR1 "
                        f"--stop-grace-period 20s --mount type=volume,source={name},target=/data box:1 /busybox sh -c {program}")
    create(lab, "spread", "--replicas 8")
    c.until(lambda: len(tasks(lab, "spread")) == 8, 90, "the tasks run")
    home, = tasks(lab, "loose")
    paused = next(node for node in ("node3", "node1") if node != home)
    c.do("pause", [paused])
    lab.sh("node4", "docker run -d --name plain --network none --restart unless-stopped --stop-timeout 1 box:1 /busybox sleep 100000")
    lab.sh("node1", "docker swarm update --autolock=true")
    assert "swarm_unlock_key is not set" in said(c.cli("cluster", "shutdown", "--yes", code=1))
    c.cli("global", "set", "swarm_unlock_key=" + lab.sh("node1", "docker swarm unlock-key -q"))
    definition = lab.sh("node1", "docker service inspect --format '{{json .Spec}}' loose")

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

    assert {name: row[0] for name, row in swarm(lab, "node1").items()} == {node: "Pause" if node == paused else "Active" for node in NODES}
    places = tasks(lab, "spread")
    assert len(places) == 8 and sorted(places.count(node) for node in set(places)) == [2, 3, 3], places
    for name, node in (("pinned", "node2"), ("loose", home)):
        assert tasks(lab, name) == [node]
        assert lab.sh(node, f"cat /var/lib/docker/volumes/{name}/_data/log").split() == ["started", "stopped", "started"]
        assert [other for other in NODES if name in lab.sh(other, "docker volume ls -q").split()] == [node]
    assert lab.sh("node1", "docker service inspect --format '{{json .Spec}}' loose") == definition
    assert lab.sh("node4", "docker ps -q --filter name=plain")
    c.until(lambda: c.rest("GET", "/v1/health")["verdict"] == "ok", 90, "a green verdict")
    events = c.rest("GET", "/v1/events?limit=1000")["events"]
    assert not [one for one in events if one["type"] in ("health.raised", "monitor.isolated") and one["time"] >= began]
