"""Health is as old as the last look, and what ends is told in time."""

import re
import time


def ending(days):
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + days * 86400))


def health(daemon):
    """What `node ls` says of each node, without the age that stands behind it."""
    lines = daemon.cli("node", "ls").stdout.splitlines()
    found = {
        line.split()[1]: re.fullmatch(r"(.*) \((\d+m)?\d+s ago\)", line[lines[0].index("HEALTH") :])
        for line in lines[1:]
    }
    assert all(found.values()), lines
    return {name: match[1] for name, match in found.items()}


def problems(daemon):
    return {(problem["node"], problem["code"]): problem for problem in daemon.get("/v1/status").ok()["problems"]}


def test_a_worker_whose_engine_was_stopped_is_not_called_healthy(daemon):
    daemon.add("m1", "service-master")
    daemon.add("w1", "service-worker")
    daemon.commission("m1", "w1")
    assert health(daemon) == {"m1": "healthy", "w1": "healthy"}
    daemon.double.orders(down=["w1"])
    daemon.wait(daemon.submit("verify", nodes=["m1"])["id"], "succeeded")
    assert health(daemon) == {"m1": "healthy", "w1": "unhealthy: swarm"}
    assert "do not reach it" in problems(daemon)[("w1", "Unhealthy")]["message"]
    assert "Observed: " in daemon.cli("status").stdout
    daemon.double.orders()
    daemon.wait(daemon.submit("verify", nodes=["w1"])["id"], "succeeded")
    assert health(daemon) == {"m1": "healthy", "w1": "healthy"} and not problems(daemon)


def test_the_end_of_a_certificate_is_told_before_it_comes(daemon):
    daemon.add("m1", "service-master")
    daemon.double.orders(verify="certificate:m1:etcd:" + ending(61))
    daemon.commission("m1")
    assert not problems(daemon) and "etcd until " + ending(61)[:10] in daemon.cli("node", "inspect", "m1").stdout
    for days, words in ((40, "its certificate ends on "), (-2, "its certificate has ended on ")):
        daemon.double.orders(verify="certificate:m1:etcd:" + ending(days))
        daemon.wait(daemon.submit("verify", nodes=["m1"])["id"], "succeeded")
        daemon.restart()
        told = problems(daemon)[("m1", "CertificateEnds")]
        assert "etcd: " + words + ending(days)[:10] == told["message"] and told["hint"] == "clusterctl node update m1"
    shown = daemon.cli("status").stdout
    assert "its certificate has ended" in shown and "clusterctl node update m1" in shown
    daemon.double.orders(verify="certificate:m1:etcd:" + ending(1095))
    daemon.wait(daemon.submit("update", nodes=["m1"], allow_outage=True)["id"], "succeeded")
    assert not problems(daemon)
