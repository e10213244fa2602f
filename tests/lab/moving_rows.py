"""A service that writes acknowledged rows, and moves of it that a test can hold halfway."""

import shlex

NODES = ["node1", "node2", "node3"]
VOLUMES = "/var/lib/docker/volumes"
# Each row goes to the volume, and is then acknowledged outside it. Files in /run/lock keep a task from starting or from
# stopping.
WRITER = """[ -e /node/broken ] && exit 1
row() { read id </proc/sys/kernel/random/uuid; echo $id >>/data/rows; echo $id >>/node/$0.acks; }
trap ': >/node/stopping; while [ -e /node/slow ]; do sleep 0.1; done; row; exit 0' TERM
while :; do row; sleep 0.3; done"""


def create(lab, name, mount, *options):
    lab.sh(
        "node1",
        (
            "docker service create -d --no-resolve-image --endpoint-mode dnsrr --stop-grace-period 5m --restart-delay"
            f" 1s --name {name} --mount type=bind,src=/run/lock,dst=/node --mount {mount},dst=/data"
            f" {' '.join(options)} box:1 /busybox sh -c {shlex.quote(WRITER)} {name}"
        ),
    )


def assert_has_all_rows(lab, c, node, name="db", folder=VOLUMES + "/db/_data"):
    c.until(
        lambda: lab.sh(node, f"docker ps -qf label=com.docker.swarm.service.name={name}", check=False),
        180,
        f"{name} runs on {node}",
    )
    acknowledged = {row for one in NODES for row in lab.sh(one, f"cat /run/lock/{name}.acks", check=False).split()}
    assert acknowledged and acknowledged <= set(lab.sh(node, f"cat {folder}/rows").split())


def move(c, source, target, *options, name="db", succeeds=True):
    done = c.cli("workload", "move", name, "--from", source, "--to", target, "--yes", *options, code=None)
    said = " ".join((done.stdout + done.stderr).split())
    print(said)
    assert (done.returncode == 0) == succeeds, said
    return said


def move_until_it_stops(lab, c, source, target):
    """Returns the job once the first copy is made. The task does not end before let_it_stop."""
    lab.sh(source, "rm -f /run/lock/stopping; touch /run/lock/slow")
    move(c, source, target, "--detach")
    c.until(lambda: lab.sh(source, "ls /run/lock/stopping", check=False), 300, "the task is told to stop")
    assert lab.sh(target, f"ls {VOLUMES}/db/_data", check=False) == ""
    return c.job()["id"]


def let_it_stop(lab, node):
    lab.sh(node, "rm /run/lock/slow")
