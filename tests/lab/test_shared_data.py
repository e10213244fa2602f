"""A start-first PostgreSQL has its files on real NFS. node1 is the manager and the NFS server, and node2 is a worker.

Both mount the share.
"""

import pytest

import postgres
from kernel_lab import KernelLab, patient_controller
from real_cluster import tasks

pytestmark = pytest.mark.full

NODES = ["node1", "node2"]
SHARE = """set -e; mkdir /export
echo '/export *(rw,async,no_root_squash,no_subtree_check)' >/etc/exports
printf '[nfsd]\\ngrace-time=10\\nlease-time=10\\n' >/etc/nfs.conf
systemctl start nfs-server"""
# A second server may do no visible harm in one try, so each task notes its start and its end on the share.
NOTED = (
    '/busybox sh -c \'echo start >>/data/servers; /serve & server=$!; trap "kill -INT $server" INT; '
    "wait $server; wait $server; echo end >>/data/servers'"
)
CHECK = "--health-cmd '/busybox grep -q ready /data/pg/postmaster.pid' --health-interval 10s --health-start-period 10m"


@pytest.fixture(scope="module", name="lab")
def two_nodes(tmp_path_factory):
    lab = KernelLab("shareddata", tmp_path_factory.mktemp("lab"))
    try:
        lab.up(len(NODES))
        yield lab
    finally:
        lab.run("down")


@pytest.fixture(scope="module", name="c")
def cluster(lab, tmp_path_factory):
    c = patient_controller(lab, tmp_path_factory.mktemp("c"))
    try:
        for node, group in zip(NODES, ("service-master", "service-worker")):
            c.cli("node", "add", node, "--addr", lab.address(node), "--host-group", group)
        c.do("commission", NODES, seconds=1800)
        lab.sh(
            "node1", "docker swarm update --dispatcher-heartbeat 60s"
        )  # A slow node misses the usual one while it starts containers.
        yield c
    finally:
        c.stop()


@pytest.fixture(name="client")
def database_on_the_worker(lab, c):
    lab.sh("node1", SHARE)
    archive = postgres.image_archive()
    for node in NODES:
        lab.sh(node, f"mount --mkdir -t nfs4 {lab.address('node1')}:/export /mnt/shared")
        lab.feed(node, "docker import - " + postgres.IMAGE, archive)
    lab.sh(
        "node1",
        (
            "docker node update --availability pause node1 && docker service create --name db"
            f" {postgres.OPTIONS} {CHECK} --update-order start-first --mount type=bind,source=/mnt/shared,target=/data"
            f" {postgres.IMAGE} {NOTED}"
        ),
    )
    c.until(lambda: tasks(lab, "db") == ["node2"], 600, "the database runs")
    lab.sh("node1", "docker node update --availability active node1")
    with postgres.Client(lab, NODES) as client:
        client.make_table()
        client.assert_no_row_is_missing()
        yield client


def test_a_drain_stops_the_server_before_it_starts_the_next_one_and_keeps_every_row(lab, c, client):
    plan = c.rest("POST", "/v1/jobs", {"kind": "drain", "nodes": ["node2"], "dry_run": True, "look": True}, status=200)[
        "plan"
    ]
    c.do("drain", ["node2"])
    assert lab.sh("node1", "cat /export/servers").split() == ["start", "end", "start"]
    assert tasks(lab, "db") == ["node1"]
    client.assert_no_row_is_missing()
    print(client.summary())
    assert [(row["name"], row["outcome"], row["refused"]) for row in plan["services"]] == [("db", "short_gap", False)]
