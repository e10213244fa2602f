"""Two managers die, the cluster is recovered, and then both come back as they were."""

import pytest

import shared_cluster
from real_cluster import both_say, holders

pytestmark = pytest.mark.full

MANAGERS = ["node1", "node2", "node3"]
DEAD = MANAGERS[1:]

lab, c = shared_cluster.fixtures(managers=3)


def old_majority(c):
    return [row["nodes"] for row in c.rest("GET", "/v1/health")["checks"] if row["code"] == "OldMajority"]


def test_the_survivor_is_saved_and_recovered(lab, c):
    for node in DEAD:
        lab.run("kill", node)
    print(c.cli("cluster", "recover", "--from", "node1", "--i-have-powered-it-off", "--yes").stdout)
    print([(stage["name"], stage["started"], stage["ended"]) for stage in c.job()["stages"]])
    both_say(lab, "node1", ["node1"])
    (saved,) = c.rest("GET", "/v1/backups", status=200)["backups"]
    assert (saved["cause"], sorted(saved["services"])) == ("recovery", ["etcd", "swarm"])


def test_they_never_hold_the_address_and_are_critical_together(lab, c):
    def both_are_reported():
        assert holders(lab, MANAGERS) == ["node1"]
        return old_majority(c) == [DEAD]

    for node in DEAD:
        lab.run("start", node)
    c.until(both_are_reported, 180, "the check OldMajority")
    assert c.rest("GET", "/v1/health")["verdict"] == "critical"
    c.until(
        lambda: all(lab.sh(node, "systemctl is-enabled clusterctl-ucarp", check=False) == "disabled" for node in DEAD),
        180,
        "the release",
    )
    assert all(lab.sh(node, "systemctl is-active clusterctl-ucarp", check=False) != "active" for node in DEAD)


def test_a_commission_wipes_them_and_ends_the_alarm(lab, c):
    c.do("commission", DEAD)
    assert old_majority(c) == []
    both_say(lab, "node1", MANAGERS)
    assert len(holders(lab, MANAGERS)) == 1
