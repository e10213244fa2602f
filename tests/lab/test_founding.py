"""A new cluster is founded on all nodes at once.

Wherever that is interrupted or fails, exactly one healthy cluster comes of it.
"""

import json
import time

import pytest

import product
import real_cluster
import repetitions

pytestmark = pytest.mark.full

MANAGERS = ["node1", "node2", "node3"]
ALL = MANAGERS + ["node4"]
WAYS = {"resume": ["resume"], "retry": ["retry", "--yes"]}
lab = product.running_lab("founding")

# Much quicker than a decommission, and packages and engine stay.
FORGET_THE_CLUSTER = """
systemctl kill -s KILL etcd; systemctl stop etcd clusterctl-ucarp-watchdog clusterctl-ucarp; docker swarm leave --force
rm -rf /etc/etcd /var/lib/etcd/clusterctl /etc/clusterctl-ucarp /var/lib/clusterctl-node/*founding* /var/lib/clusterctl-node/ucarp-*
rm -rf /etc/systemd/system/etcd.service.d; systemctl daemon-reload
if ss -ltn | grep -q ':7946 '; then systemctl restart docker; fi  # The engine sometimes keeps its gossip port after it has left.
"""
KILL_MODULES = (
    "for file in $(grep -lsa '^CLUSTERCTL_RUN_ID=' -z /proc/[0-9]*/environ); do kill -9 $(echo $file | cut -d/ -f3);"
    " done"
)

START, ADMIT = "Start the member together with the others", "Admit the nodes and promote the managers in turn"
# The run is killed this many seconds after the task has begun on its first node.
MOMENTS = [
    ("Prepare key and certificate request", 0),
    ("Write the secret", 0.3),
    ("Sign the certificate", 0.1),
    ("Make a swarm", 0.4),
    ("Install ucarp and its watchdog", 0.3),
    ("Fetch the join token", 0),
    (START, 0),
    ("Join as a worker", 0.2),
    (START, 0.5),
    (START, 0.9),
    ("Wait until the member is healthy", 0),
    (ADMIT, 0.3),
    (ADMIT, 0.6),
    (ADMIT, 1.0),
    ("Conclude the founding", 0),
]
# The seed chooses two moments for each way to go on.
KILLS = [(moment, "resume") for moment in repetitions.choose(2, range(len(MOMENTS)))]
KILLS += [(moment, "retry") for moment in repetitions.choose(2, reversed(range(len(MOMENTS))))]


@pytest.fixture
def c(lab, tmp_path_factory):
    for node in ALL:
        lab.sh(node, FORGET_THE_CLUSTER, check=False)
    controller = product.Product(lab, tmp_path_factory.mktemp("c"))
    controller.start()
    controller.cli("inventory", "import", lab.settings["LAB_INVENTORY"])
    yield controller
    controller.stop()


def interrupted_commission(lab, c, task, delay=0, victims=()):
    """Kills the daemon and its run, and on the `victims` also the modules. Those on the other nodes go on."""
    job, deadline = c.submit("commission", ALL), time.monotonic() + 600
    while not any(task in path.read_text() for path in c.state.glob("runs/*/events.jsonl")):
        assert time.monotonic() < deadline and c.job(job)["state"] != "failed", c.explain(c.job(job))
        time.sleep(0.02)
    time.sleep(delay)
    c.power_cut()
    for node in victims:
        lab.sh(node, KILL_MODULES, check=False)
    c.start()
    assert c.wait(job)["state"] == "interrupted"
    return job


def assert_one_cluster(lab, c):
    assert [c.lifecycle(node) for node in ALL] == ["Allocated"] * 4
    real_cluster.both_say(lab, "node1", MANAGERS)
    assert sorted(real_cluster.swarm(lab, "node1")) == ALL and len(real_cluster.holders(lab, ALL)) == 1
    assert len({lab.sh(node, "docker info -f '{{.Swarm.Cluster.ID}}'") for node in MANAGERS}) == 1
    statuses = [
        json.loads(lab.sh(node, "set -a; . /etc/etcd/etcdctl.env; etcdctl endpoint status -w json"))
        for node in MANAGERS
    ]
    assert len({status[0]["Status"]["header"]["cluster_id"] for status in statuses}) == 1
    for node in MANAGERS:
        assert (
            lab.sh(
                node, "ls /var/lib/clusterctl-node | grep founding; grep 'state: .new' /etc/etcd/etcd.yml", check=False
            )
            == ""
        )
    assert not [
        path for path in c.state.rglob("*") if path.is_file() and b"SWMTKN-1-" in path.read_bytes()
    ], "a join token was stored"


@pytest.mark.parametrize("moment, way", KILLS)
def test_a_killed_founding_ends_in_one_cluster(lab, c, moment, way):
    victims = [[], ["node1"], ["node2", "node3"], ALL][(moment + (way == "retry")) % 4]
    c.cli("job", *WAYS[way], interrupted_commission(lab, c, *MOMENTS[moment], victims))
    assert_one_cluster(lab, c)


@pytest.mark.parametrize("way", WAYS)
def test_data_that_never_had_a_majority_is_no_obstacle(lab, c, way):
    c.cli("global", "set", "base_probe_ports=false")  # The check would refuse the closed port.
    for node in MANAGERS:
        lab.sh(node, "iptables -I INPUT -p tcp --dport 2380 -j REJECT")
    job = interrupted_commission(lab, c, "Wait until the member is healthy", 1, ALL)
    for node in ("node1", "node3"):
        lab.sh(node, "systemctl stop etcd; rm -r /var/lib/etcd/clusterctl/member")
    for node in MANAGERS:
        lab.sh(node, "iptables -D INPUT -p tcp --dport 2380 -j REJECT")
    assert lab.sh("node2", "ls /var/lib/etcd/clusterctl") == "member"
    c.cli("job", *WAYS[way], job)
    assert_one_cluster(lab, c)


def test_the_first_manager_runs_ucarp_before_the_others(lab, c):
    job = c.do("commission", ALL)
    events = c.events(job["id"])
    starts = {
        e["host"]: e["n"]
        for e in events
        if e["event"] == "result" and "started clusterctl-ucarp.service" in e.get("msg", "")
    }
    next_phase = next(e["n"] for e in events if e.get("task") == "Start the cluster")
    assert starts["node1"] < next_phase < min(starts["node2"], starts["node3"])
    assert not [e for e in events if e.get("door") == "main" and e["service"] == "ucarp"], "the founding was complete"
    assert_one_cluster(lab, c)


@pytest.mark.parametrize("broken", ["node3", "node1"])
def test_a_founder_fails(lab, c, broken):
    lab.sh(broken, "mount --bind /bin/false /usr/bin/etcd")
    try:
        job = c.do("commission", ALL, state="failed")
    finally:
        lab.sh(broken, "umount /usr/bin/etcd")
    assert "etcd.service keeps ending" in json.dumps(job["error"]), c.explain(job)
    failed = ALL if broken == "node1" else [broken]
    assert [node for node in ALL if c.lifecycle(node) != "Allocated"] == failed
    assert [product.leftovers(lab, node) for node in failed] == [{}] * len(failed)
    if broken != "node1":
        real_cluster.both_say(lab, "node1", ["node1", "node2"])
    c.do("commission", failed)
    assert_one_cluster(lab, c)
