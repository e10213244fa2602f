"""With both providers, the virtual address leaves a manager whose etcd or engine is dead."""

import time

from vip_lab import MANAGERS, answering, converge, fixtures, holder, holders, moved, seconds_until

founded, ucarp = fixtures("services", ("base", "docker", "etcd", "ucarp"))


def wait_until_watched(lab, service):
    """The watchdog ignores a service that it has never seen working."""
    armed = "cat /var/lib/clusterctl-node/ucarp-armed.json"
    seconds_until(
        lab, lambda: all(service in lab.on(node, armed, check=False) for node in MANAGERS), service + " is watched"
    )


def test_dead_etcd_hands_over(ucarp):
    wait_until_watched(ucarp, "etcd")
    node = holder(ucarp)
    ucarp.on(node, "systemctl stop etcd")
    try:
        seconds_until(ucarp, lambda: moved(ucarp, node), "etcd stopped on the holder, another one holds")
        assert "etcd" in ucarp.on(node, "cat /run/clusterctl-ucarp/demoted")
    finally:
        ucarp.on(node, "systemctl start etcd")
    new = holder(ucarp)
    seconds_until(
        ucarp,
        lambda: "demoted" not in ucarp.on(node, "ls /run/clusterctl-ucarp"),
        "etcd started, the node takes part again",
    )
    time.sleep(6)
    assert holders(ucarp) == [new] and len(answering(ucarp)) == 1
    assert converge(ucarp).must().changed() == {}


def test_hanging_dockerd_hands_over(ucarp):
    wait_until_watched(ucarp, "docker")
    node = holder(ucarp)
    ucarp.on(node, "systemctl kill -s STOP docker")
    try:
        seconds_until(ucarp, lambda: moved(ucarp, node), "dockerd hangs on the holder, another one holds", 60)
    finally:
        ucarp.on(node, "systemctl kill -s CONT docker")
