"""A service with a large volume on the first of two nodes, for the benchmarks that move it and back it up."""

import shlex

import yaml

import product
from real_cluster import tasks

NODES = ["node1", "node2"]
DATA = "/var/lib/docker/volumes/db/_data/"


def start_service(lab, c, options):
    """All nodes share the clock of the host."""
    size, changing = options.mib * 1024 // options.files, max(options.files // 100, 1)
    change = (
        f"for n in $(seq {changing}); do dd if=/dev/urandom of=/data/$n bs={options.mib * 1024 // 100 // changing}k"
        " count=1 conv=notrunc; done"
    )
    program = (
        f"cat /proc/uptime >/node/started; trap '{change}; cat /proc/uptime >/node/stopped; exit' TERM; sleep 99999 &"
        " wait"
    )
    lab.sh(
        "node1",
        (
            f"docker volume create db; for n in $(seq {options.files}); do head -c {size}K /dev/urandom >{DATA}$n;"
            f" done; sync -f {DATA}"
        ),
    )
    lab.sh(
        "node1",
        "docker service create -d --no-resolve-image --name db --constraint node.hostname==node1 --mount"
        " src=db,dst=/data --mount type=bind,src=/run/lock,dst=/node box:1 /busybox sh -c " + shlex.quote(program),
    )
    c.until(lambda: tasks(lab, "db") == ["node1"])


def seconds_down(lab, c):
    c.until(lambda: tasks(lab, "db") == ["node2"] and lab.sh("node2", "cat /run/lock/started", check=False))
    return float(lab.sh("node2", "cat /run/lock/started").split()[0]) - float(
        lab.sh("node1", "cat /run/lock/stopped").split()[0]
    )


def run_in_lab(name, directory, work, environment=None):
    """The runs of Ansible get `environment`."""
    lab = product.Lab(name, directory + "/lab")
    try:
        lab.up(len(NODES))
        c = product.Product(lab, directory)
        settings = yaml.safe_load(c.config.read_text())
        settings["ansible"].setdefault("env", {}).update(environment or {})
        c.config.write_text(yaml.safe_dump(settings))
        c.start()
        try:
            work(lab, c)
        finally:
            c.stop()
    finally:
        lab.run("down")
