"""The verdict on the command line: status, health, workloads, and cures that can be pasted."""

import json
import re
import shlex

from harness import TOP, wait_for
from looking import NO_PLACE, WORKLOADS, health, lose_majority, start_looking, wait_for_checks

# controller/views/row_remedies.cpp builds these commands. The test below adds the commands in the table of checks.
CURES = [
    "node accept {nodes}",
    "node confirm-hardware {nodes}",
    "node forget-hostkey {nodes}",
    "node check {nodes}",
    "node verify {nodes}",
    "node activate {nodes}",
    "node pause {nodes}",
    "node drain {nodes}",
    "node maintenance exit {nodes}",
    "node update {nodes} --allow-outage",
    (
        "node commission {nodes} --host-group service-worker --capabilities a,b --availability drain --controller-host"
        " --keep-existing"
    ),
    "node decommission {nodes} --force --i-have-powered-it-off --yes",
    "service upgrade docker --version 24.0 --yes",
    "job retry 01abcdef --yes",
]


def shown(daemon, *words, code=0):
    done = daemon.cli(*words)
    assert done.returncode == code, done
    return done.stdout


def test_every_cure_is_understood(stopped):
    """No daemon runs, so a command that is understood ends with 69, and any other with 64."""
    options = set(re.findall(r'"(--[a-z-]+)"', (TOP / "clusterctl/controller/views/row_remedies.cpp").read_text()))
    assert options == set(re.findall(r"--[a-z-]+", " ".join(CURES))) - {"--yes"}
    tables = "".join(
        (TOP / "clusterctl" / name).read_text()
        for name in ("health/checks.cpp", "fleet/conditions.h", "fleet/conditions.cpp")
    )
    fallbacks = set(re.findall(r'", "clusterctl ([^"]+)", "', tables))
    assert {
        "node inspect {first}",
        "cluster rotate ssh-key",
        "node disk {node}",
        "workload ls --short",
        "manager ls --refresh",
    } <= fallbacks
    for cure in CURES + [
        one + " --yes" * one.startswith(("cluster rotate", "node patch", "node prune", "node demote"))
        for one in sorted(fallbacks)
    ]:
        done = stopped.cli(*shlex.split(cure.format(node="w1", first="w1", nodes="'worker[1-3,7]' m2")))
        assert done.returncode == 69, (cure, done)


def test_a_lost_majority_from_the_first_line_to_its_cure(cluster):
    start_looking(cluster)
    assert shown(cluster, "health").startswith("OK: 4 nodes are healthy\nObserved: managers ")
    lose_majority(cluster)
    status = shown(cluster, "status")
    assert status.startswith("CRITICAL: m[2-3]: the majority is lost\n") and re.search(
        r"^etcd +3 +1 +majority lost +-$", status, re.M
    ), status
    assert "also: the engine is down; etcd is unhealthy\n" in status
    for command in (["node", "ls"], ["manager", "ls"], ["cluster", "info"]):
        assert "leader" not in shown(cluster, *command).lower()
    assert "check:  clusterctl node verify 'm[2-3]'" in shown(cluster, "health", code=2)
    assert json.loads(shown(cluster, "health", "-o", "json", code=2))["verdict"] == "critical"
    assert {"problems", "monitor", "health"} <= set(json.loads(shown(cluster, "status", "-o", "json")))
    (cure,) = re.findall(r"fix: clusterctl (.*)", status)
    assert shown(cluster, *shlex.split(cure), "--plan", "-q").split() == ["m2", "m3"]
    cluster.stop()
    assert shown(cluster, "health", code=3).startswith("UNKNOWN: ")


def test_workloads_a_full_disk_and_a_mute(cluster):
    assert "looks are turned off" in cluster.cli("workload", "ls", "-q").stderr
    start_looking(cluster).double.orders(quick=["disk:w1:full"], workloads=WORKLOADS)
    wait_for_checks(cluster, "DiskFull", "ReplicasMissing")
    disk, short = (
        shown(cluster, *shlex.split(cure))
        for cure in re.findall(r"show: +clusterctl (.*)", shown(cluster, "health", code=1))
    )
    assert re.search(r"11.7 GB +unused images +docker image prune -a", disk) and "Nothing was deleted" in disk
    assert (
        re.search(r"db +replicated +0 of 1 +postgres:16", short) and "db: " + NO_PLACE in short and "web" not in short
    )
    assert "db.1 (pending): " + NO_PLACE in shown(cluster, "workload", "ps", "db")
    assert [line.split()[:3] for line in shown(cluster, "workload", "ps", "--node", "w1").splitlines()[1:]] == [
        ["web.2", "w1", "running"]
    ]
    assert "Workloads:    web: 1 running\n" in shown(cluster, "node", "inspect", "w1")
    for code in ("diskfull", "ReplicasMissing"):
        shown(cluster, "health", "mute", code, "--for", "2h", "--reason", "it is known")
    assert len(re.findall(r"muted: +until \S+ \S+ by \S+: it is known", shown(cluster, "health"))) == 2
    assert "(muted)" in shown(cluster, "status")
    shown(cluster, "health", "unmute", "DiskFull")
    assert (
        wait_for(lambda: cluster.complete("health", "unmute", "").stdout, "an offer").split("\t")[0]
        == "ReplicasMissing"
    )
    assert shown(cluster, "health", code=1).startswith("WARNING: w1: a disk is full\n")
    shown(cluster, "health", "unmute", "DiskFull", code=65)


def test_no_list_calls_healthy_what_is_old(cluster):
    cluster.stop()
    cluster.date_reports(days_ago=3).start()
    assert shown(cluster, "status").startswith("UNKNOWN: m[1-3], w1: no current facts\n")
    assert all(re.search(r"unknown \(3d ago\)$", line) for line in shown(cluster, "node", "ls").splitlines()[1:])
    assert not re.search(r"healthy|\byes\b", shown(cluster, "node", "inspect", "m1"))
    assert re.search(r"^etcd +\S+ +3 +0 \(3 unknown\) +unknown$", shown(cluster, "service", "ls"), re.M)
    assert len(re.findall(r"Unknown \(3d ago\) +active +Unknown", shown(cluster, "manager", "ls"))) == 3
    shown(cluster, "node", "verify", "m[1-3]", "w1")
    assert shown(cluster, "status").startswith("OK: ") and "unknown" not in shown(cluster, "node", "ls") + shown(
        cluster, "service", "ls"
    )


def test_the_hardware_of_several_nodes_is_confirmed_together_or_not_at_all(daemon):
    def verify(prefix):
        daemon.double.orders(
            hardware={
                "w%d" % n: {"serial": "%s%d" % (prefix, n), "uuid": "4c4c4544-0042-4810-8051-b4c04f564d3%d" % n}
                for n in (1, 2)
            }
        )
        shown(daemon, "node", "verify")

    daemon.add("m1", "service-master")
    for name in ("w1", "w2"):
        daemon.add(name, "service-worker")
    daemon.commission("m1", "w1", "w2")
    verify("OLD")
    verify("NEW")
    cure = wait_for_checks(daemon, "HardwareReplaced")["checks"][0]["remedies"][0]["command"]
    assert cure == "clusterctl node confirm-hardware 'w[1-2]'"
    shown(daemon, "node", "confirm-hardware", "w[1-2]", "m1", code=65)
    assert shown(daemon, "node", "confirm-hardware", "w[1-2]", "--plan", "-q") == "w1\nw2\n"
    assert health(daemon)["checks"][0]["nodes"] == ["w1", "w2"]
    assert shown(daemon, *shlex.split(cure)[1:]).count("has its hardware confirmed") == 2
    wait_for_checks(daemon, "NeedsVerification")
