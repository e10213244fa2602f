"""With the default intervals, the verdict says whether requests get through. Run it with -s to see how soon.

node1 to node3 are managers with haproxy, node4 and node5 replicas of the registry, and node6 serves their S3. Each test
leaves them healthy.
"""

import contextlib
import time

import pytest

import product
import real_cluster
from etcd_writer import MANAGERS
from open_stack import REPLICAS, holders, registry_vip, states_in_haproxy
from site_server import Site, needs_s3

pytestmark = [pytest.mark.full, needs_s3]

NODES = MANAGERS + REPLICAS
NEW_TITLES = ("overlay", "ip_vs", "registry is down", "is slow")
DROP_VXLAN = "INPUT -p udp --dport 4789 -j DROP"

lab = product.running_lab("requests", nodes=6)


def build_cluster(lab, c):
    settings = {
        "service_vip": lab.vip,
        "registry_provider": "distribution",
        "registry_vip": registry_vip(lab),
        "registry_address": registry_vip(lab) + ":5000",
        "dtr_storage": "s3",
        "dtr_storage_settings": Site(lab, "node6").serve_s3(),
        "haproxy_on": "managers",
    }
    c.rest("PATCH", "/v1/globals", {"vars": settings}, status=200)
    for name in NODES:
        capabilities = {"node4": ["--capabilities", "dtr-controller"], "node5": ["--capabilities", "dtr-replica"]}.get(
            name, []
        )
        c.cli(
            "node",
            "add",
            name,
            "--addr",
            lab.address(name),
            "--host-group",
            "service-master" if name in MANAGERS else "service-worker",
            *capabilities,
        )
    c.do("commission", NODES)
    real_cluster.give_image(lab, *NODES)


@pytest.fixture(scope="module", name="cluster")
def commissioned_cluster(lab, tmp_path_factory):
    controller = product.Product(lab, tmp_path_factory.mktemp("c"))
    controller.start()
    try:
        build_cluster(lab, controller)
        yield controller
    finally:
        controller.stop()


@pytest.fixture(name="c")
def healthy_cluster(cluster):
    wait_until_well(cluster)
    return cluster


def rows(c):
    """Pending updates of the lab's image are no fault of the cluster."""
    return [row for row in c.rest("GET", "/v1/health", status=200)["checks"] if "Updates" not in row["code"]]


def wait_for(c, what, is_there):
    """Returns the rows, and prints how long they took."""
    began = time.monotonic()
    while not is_there(found := rows(c)):
        assert time.monotonic() < began + 300, f"{what}: {c.cli('health', code=None).stdout}"
        time.sleep(1)
    print(f"\n{what}: {time.monotonic() - began:.0f} s")
    return found


def wait_until_well(c):
    wait_for(c, "no row is left", lambda found: not found)


def named(c, code, nodes):
    """Waits until this is the only row, and returns it."""
    (row,) = wait_for(
        c, f"{code} names {nodes}", lambda found: [(row["code"], row["nodes"]) for row in found] == [(code, nodes)]
    )
    print(c.cli("health", code=None).stdout)
    return row


@contextlib.contextmanager
def broken(lab, c, nodes, damage, repair):
    try:
        for node in nodes:
            lab.sh(node, damage)
        yield
    finally:
        for node in nodes:
            lab.sh(node, repair, check=False)
    wait_until_well(c)


def filtered(lab, c, nodes, rule):
    return broken(lab, c, nodes, "iptables -I " + rule, "iptables -D " + rule)


@contextlib.contextmanager
def service(lab, name, options):
    lab.sh(
        "node1",
        (
            f"docker service create --detach --no-resolve-image --stop-grace-period 1s --name {name} {options} box:1"
            " /busybox sleep 100000"
        ),
    )
    try:
        yield
    finally:
        lab.sh("node1", "docker service rm " + name)


def events(c, since=0):
    return c.rest("GET", f"/v1/events?since={since}&limit=1000")["events"]


def test_an_unplanned_reboot_is_not_taken_for_a_cut(lab, c):
    lab.run("reboot", "node5")
    seen, until = set(), time.monotonic() + 80  # A new endpoint is excused for 45 s.
    while time.monotonic() < until:
        seen.update(one["code"] for row in rows(c) for one in [row, *row["folded"]])
        time.sleep(1)
    print("\nseen meanwhile:", sorted(seen))
    assert not seen & {"OverlayCut", "IpvsMissing", "RegistryStorageDown", "Slow"}


@pytest.mark.parametrize("nodes", [NODES, ["node4"]], ids=["everywhere", "on one node"])
def test_a_closed_data_port_is_named_with_its_nodes(lab, c, nodes):
    with filtered(lab, c, nodes, DROP_VXLAN):
        assert (
            named(c, "OverlayCut", nodes)["detail"]
            == "the network ingress carries nothing to or from there (UDP port 4789)"
        )


def test_large_packets_that_get_lost_in_one_direction_name_the_two_nodes(lab, c):
    with filtered(
        lab, c, ["node5"], f"INPUT -s {lab.address('node2')} -p udp --dport 4789 -m length --length 1000: -j DROP"
    ):
        assert "only small packets between node2 and node5" in named(c, "OverlayCut", ["node2", "node5"])["detail"]


def joins_ingress(lab, node):
    """An engine tries to join a new ingress network only when its node changes, so this changes a label."""
    # Swarm refuses the change if it gives the node an address in that network at the same moment.
    answer = lab.sh("node1", f"docker node update --label-add changed=$(date +%s) {node} 2>&1", check=False)
    assert answer == node or "out of sequence" in answer
    return "ingress_sbox" in lab.sh(node, "ls /run/docker/netns")


def test_without_ingress_the_network_of_a_service_is_tried(lab, c):
    lab.sh("node1", "yes | docker network rm ingress; docker network create --driver overlay back")
    with service(lab, "db", "--mode global --network back --endpoint-mode dnsrr"), filtered(
        lab, c, ["node3"], DROP_VXLAN
    ):
        assert (
            named(c, "OverlayCut", ["node3"])["detail"]
            == "the network back carries nothing to or from there (UDP port 4789)"
        )
    lab.sh("node1", "docker network create --driver overlay --ingress ingress")
    for node in NODES:
        c.until(lambda node=node: joins_ingress(lab, node), 120, node + " joins ingress")


def test_a_missing_ipvs_is_named_once_a_service_publishes_a_port(lab, c):
    if lab.sh("node1", "ls /proc/net/ip_vs", check=False):
        pytest.skip("does not apply: this kernel has IPVS")
    with service(lab, "web", "--publish 8080:80"):
        assert named(c, "IpvsMissing", NODES)["detail"] == "the published ports of web do not answer there"


def through_haproxy(lab):
    """Returns the statuses of six pulls of a layer."""
    url = f"https://{lab.vip}:5443/v2/clusterctl/verify-node4/tags/list"
    curl = f"curl --config /etc/clusterctl-registry/curlrc --max-time 5 -o /dev/null -w '%{{http_code}} ' {url}"
    return lab.sh("node4", f"for try in 1 2 3 4 5 6; do {curl}; done", check=False).split()


def test_the_address_and_haproxy_leave_a_replica_whose_storage_hangs(lab, c):
    c.until(
        lambda: all(states_in_haproxy(lab, node)["registry-storage"] == "UP" for node in REPLICAS),
        60,
        "haproxy has both replicas",
    )
    [holder], began = holders(lab), time.monotonic()
    with filtered(lab, c, [holder], f"OUTPUT -d {lab.address('node6')} -j DROP"):
        c.until(lambda: holders(lab) == [node for node in REPLICAS if node != holder], 120, "the address moves")
        print(f"\nthe address has moved: {time.monotonic() - began:.0f} s")
        c.until(lambda: states_in_haproxy(lab, holder)["registry-storage"] == "DOWN", 120, "haproxy leaves it out")
        print(f"haproxy has left it out: {time.monotonic() - began:.0f} s")
        assert through_haproxy(lab) == ["200"] * 6
        row = named(c, "RegistryStorageDown", [holder])
        print(f"named, since the fault: {time.monotonic() - began:.0f} s")
        assert (row["severity"], row["detail"]) == ("warning", "the replica cannot read from s3://images")


def test_only_the_operators_update_adds_the_storage_check_to_older_settings(lab, c):
    settings = "/etc/clusterctl-haproxy/haproxy.cfg"
    lab.sh("node1", f"sed -i -e '/use_backend registry-storage/d' -e '/^backend registry-storage/,$d' {settings}")
    for unasked, checks in ((True, "0"), (False, "1")):
        c.do("update", ["node1"], services=["haproxy"], unasked=unasked)
        assert lab.sh("node1", f"grep -c '^backend registry-storage' {settings}", check=False) == checks


def test_the_address_stays_while_the_storage_of_all_replicas_hangs(lab, c):
    with broken(lab, c, ["node6"], "systemctl kill --signal STOP s3", "systemctl kill --signal CONT s3"):
        assert named(c, "RegistryStorageDown", REPLICAS)["severity"] == "critical"
        assert len(holders(lab)) == 1


def test_a_stopped_registry_is_down_and_its_cure_starts_it(lab, c):
    for node in REPLICAS:
        lab.sh(node, "systemctl stop clusterctl-registry")
    row = named(c, "RegistryDown", REPLICAS)
    assert (row["title"], row["remedies"][0]["command"]) == (
        "the registry is down",
        "clusterctl node update 'node[4-5]'",
    )
    c.cli("node", "update", "node[4-5]", "--yes")


def both_are_slow(found):
    titles = sorted(row["title"] for row in found)
    assert "etcd is unhealthy" not in titles
    return titles == ["etcd is slow", "the engine is slow"]


def test_services_that_get_little_processor_time_are_slow_and_get_no_restart(lab, c):
    # The processes have to run now and then, but must not answer, which they may do after even the shortest SIGCONT.
    # A tracer that attaches (PTRACE_SEIZE) and ends makes a stopped process run only inside the kernel.
    wake = "import ctypes, sys; [ctypes.CDLL(None).ptrace(0x4206, int(pid), None, None) for pid in sys.argv[1:]]"
    starve = f"""systemd-run --unit starve sh -c 'pids=$(pidof dockerd etcd); kill -STOP $pids; while sleep 5; do python3 -c "{wake}" $pids; done'"""
    with broken(lab, c, ["node2"], starve, "systemctl stop starve; kill -CONT $(pidof dockerd etcd)"):
        found = wait_for(c, "both are slow", both_are_slow)
        print(c.cli("health", code=None).stdout)
        assert not any("request" in remedy for row in found for remedy in row["remedies"])


def test_overridden_settings_are_named_until_they_are_taken_out_and_the_node_is_rebooted(lab, c):
    before = events(c)[-1]["seq"]
    drop_ins = {
        "docker": "Environment=HTTPS_PROXY=http://127.0.0.1:8",
        "clusterctl-registry": "Environment=REGISTRY_STORAGE_DELETE_ENABLED=false",
    }
    paths = [f"/etc/systemd/system/{unit}.service.d/site.conf" for unit in drop_ins]
    for path, line in zip(paths, drop_ins.values()):
        lab.sh("node5", f"mkdir -p $(dirname {path}); printf '[Service]\\n{line}\\n' >{path}; systemctl daemon-reload")
    c.rest("PATCH", "/v1/nodes/node5", {"spec": {"vars": {"env": {"https_proxy": "http://127.0.0.1:9"}}}}, status=200)
    c.do("update", ["node5"])
    assert lab.sh("node5", "docker info --format '{{.HTTPSProxy}}'") == "http://127.0.0.1:8"
    detail = named(c, "NodeFault", ["node5"])["detail"]
    assert "https_proxy of env is overridden by " + paths[0] in detail and paths[1] in detail
    lab.sh("node5", "rm " + " ".join(paths))
    c.do("reboot", ["node5"])
    assert lab.sh("node5", "docker info --format '{{.HTTPSProxy}}'") == "http://127.0.0.1:9"
    wait_until_well(c)
    changes = [one["message"] for one in events(c, before) if one["type"] == "health.changed"]
    assert not [
        one for one in changes if any(title in one for title in NEW_TITLES)
    ], "the update and the reboot raise no alarm"


def test_a_folder_that_hangs_or_is_missing_is_named(lab, c):
    """One replica is moved to a folder by hand. A FIFO in place of a file blocks its reader, as a dead share does."""
    config, folder, restart = (
        "/etc/clusterctl-registry/config.yml",
        "/srv/images",
        "systemctl restart clusterctl-registry",
    )
    to_folder = (
        f"install -d -o clusterctl-registry {folder}; cp -p {config} /root/; "
        f"sed -i 's|^  s3: .*|  filesystem: {{rootdirectory: {folder}}}|' {config}; {restart}"
    )
    with broken(lab, c, ["node5"], to_folder, f"cp /root/config.yml {config}; {restart}"):
        c.do("verify", ["node5"])
        link = lab.sh(
            "node5", f"ls {folder}/docker/registry/v2/repositories/clusterctl/verify-node5/_layers/sha256/5f70*/link"
        )
        lab.sh("node5", f"rm {link}; mkfifo {link}")
        assert named(c, "RegistryStorageDown", ["node5"])["detail"].startswith("the replica cannot read from")
        lab.sh("node5", f"rm -r {folder}")
        assert named(c, "RegistryDown", ["node5"])["detail"].startswith("the replica finds no image in")
