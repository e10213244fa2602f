"""Quick and full looks at real nodes. The tests share one cluster, and the last ones take it apart."""

import contextlib
import json
import re
import time

import pytest
from harness import Lab
from look_session import DUE, Session

pytestmark = [pytest.mark.lab, pytest.mark.full]

MANAGERS = ["node1", "node2", "node3"]
RECORD = ("healthy", "message", "version", "role", "member_id", "endpoint", "members", "certificate_ends")
ENGINE = "docker.socket docker.service"
VIP_UNITS = "clusterctl-ucarp-watchdog clusterctl-ucarp"
# A busy machine causes these lines without any look.
SLOW = re.compile(
    "took too long|heartbeat|overloaded|slow |traceutil|ReadIndex|NetworkDB stats|memberlist|bulk sync", re.I
)


@pytest.fixture(scope="module", name="nodes")
def commissioned_nodes():
    lab = Lab("looks")
    lab.begin()
    if not lab.on("node4", "ls /var/lib/docker/swarm/docker-state.json 2>/dev/null", check=False):
        lab.play("site", lab.inventory(lab.everyone(), initiator="node1")).must()
    lab.verified = facts_in(lab.play("verify", lab.inventory(lab.everyone())).must())
    yield lab
    lab.end()


def facts_in(run):
    """Returns {node: {service: fact}}."""
    found = {}
    for event in run.events:
        if event["event"] == "fact" and event["name"].startswith("clusterctl_service_"):
            found.setdefault(event["host"], {})[event["name"][len("clusterctl_service_") :]] = event["value"]
    return found


def records(facts):
    return {service: {key: fact.get(key) or "" for key in RECORD} for service, fact in facts.items()}


def session(nodes, node):
    """Logs in with the request that the daemon would make of the verified facts."""
    own = nodes.verified[node]
    peers = {
        service: [
            {"id": nodes.verified[name][service]["member_id"], "name": name, "addr": nodes.hosts[name]["ansible_host"]}
            for name in MANAGERS
            if name != node
        ]
        for service in ("etcd", "swarm")
        if service in own
    }
    return Session.on_lab_node(
        node,
        list(own),
        nodes.environment,
        address=nodes.hosts[node]["ansible_host"],
        peers=peers,
        vars=nodes.variables,
        recorded={service: fact["member_id"] for service, fact in own.items() if fact.get("member_id")},
    )


def causes(answer):
    return {service: fact.get("cause", "") for service, fact in answer["services"].items() if not fact["healthy"]}


def until(looking, holds, **more):
    """Returns the first answer for which the condition holds."""
    end = time.monotonic() + 90
    while True:
        answer = looking.look(**more)
        if holds(answer):
            return answer
        assert time.monotonic() < end, json.dumps(answer, indent=1)
        time.sleep(1)


def until_causes(looking, **wanted):
    return until(looking, lambda answer: causes(answer) == wanted)["services"]


@contextlib.contextmanager
def broken(nodes, names, harm, cure):
    try:
        for name in names:
            nodes.on(name, harm)
        yield
    finally:
        for name in names:
            nodes.on(name, cure)


def full_look(nodes, targets):
    run = nodes.play("look", nodes.inventory(targets, [name for name in MANAGERS if name not in targets])).must()
    assert not run.changed()
    return run


def test_looks_at_a_healthy_cluster_report_what_verify_has(nodes):
    for node in nodes.everyone():
        with session(nodes, node) as looking:
            assert records(looking.look()["services"]) == records(nodes.verified[node])
    run = full_look(nodes, ["node2", "node4"])
    assert {node: records(facts) for node, facts in facts_in(run).items()} == {
        node: records(nodes.verified[node]) for node in ("node2", "node4")
    }
    assert "container_start" in run.facts("clusterctl_unseen")["node4"]
    assert [result["task"] for result in run.results if "delegate" in result] == ["Ask a manager about all nodes"]


def test_looks_in_a_session_leave_no_line_in_a_journal_and_keep_nothing_open(nodes):
    count = (
        "p=$(pgrep -nf '^/usr/bin/python3 -I -c import json'); ls /proc/$p/fd | wc -l; cut -d' ' -f14-17,24"
        " /proc/$p/stat"
    )
    with session(nodes, "node1") as looking:
        first = looking.look(workloads=True)
        cursors = {
            node: nodes.on(node, "journalctl -n0 --show-cursor -q").partition("cursor: ")[2] for node in MANAGERS[:2]
        }
        before = nodes.on("node1", count).split()
        answers = [looking.look(workloads=True) for _turn in range(10)]
        after = nodes.on("node1", count).split()
        lines = [
            line
            for node, cursor in cursors.items()
            for line in nodes.on(node, "journalctl -q --after-cursor '%s'" % cursor).splitlines()
        ]
    print(
        "ten looks: open files, ticks of processor time (own and children's) and pages before and after:", before, after
    )
    assert [line for line in lines if not SLOW.search(line)] == []
    varying = {"time": None, "load": None}
    assert [answer | varying for answer in answers] == [first | varying] * 10
    assert int(after[0]) <= int(before[0]) + 2


def test_a_stopped_engine_is_found_and_stays_stopped(nodes):
    with session(nodes, "node4") as looking:
        digest = looking.look()["files"]
        with broken(nodes, ["node4"], "systemctl stop docker.service", "systemctl start docker.service"):
            answer = looking.look(workloads=True)
            assert causes(answer) == {"docker": "stopped", "swarm": "stopped"} and answer["files"] == digest
            assert causes({"services": facts_in(full_look(nodes, ["node4"]))["node4"]}) == causes(answer)
            assert nodes.on("node4", "systemctl is-active " + ENGINE, check=False).split() == ["active", "inactive"]
        until_causes(looking)


def test_an_engine_that_hangs_is_found_before_the_answer_is_due(nodes):
    signal = "kill -%s $(cat /run/docker.pid)"
    with session(nodes, "node4") as looking, broken(nodes, ["node4"], signal % "STOP", signal % "CONT"):
        looking.look(services=["base"])  # The login does not count.
        assert causes(looking.look(seconds=DUE)) == {"docker": "stopped", "swarm": "stopped"}


def test_a_full_look_passes_over_a_node_that_does_not_answer(nodes):
    run = nodes.play(
        "look", nodes.inventory(["node1", "node4"], MANAGERS[1:], node_vars={"node1": {"ansible_port": 1}})
    ).must()
    assert list(facts_in(run)) == list(run.facts("clusterctl_unseen")) == ["node4"] and not run.unhealthy()


def test_a_full_disk_and_what_fills_it(nodes):
    harm = (
        "systemctl stop %s; mount -t tmpfs -o size=48m full /var/lib/docker; head -c 99M /dev/zero"
        " >/var/lib/docker/filler || true" % ENGINE
    )
    with session(nodes, "node4") as looking:
        fact = looking.look(vars={"docker_min_free_mb": 10**9})["services"]["docker"]
        assert fact["healthy"] and [warning["code"] for warning in fact["warnings"]] == ["disk_space"]
        usage = looking.look(usage=True)["usage"]
        assert usage["largest"] and "/" in [disk["mount"] for disk in usage["disks"]]
        with broken(nodes, ["node4"], harm, "umount /var/lib/docker; systemctl start " + ENGINE):
            assert causes(looking.look()) == {"docker": "disk_full", "swarm": "stopped"}
            usage = looking.look(usage=True)["usage"]
        assert {"what": "/var/lib/docker/filler", "size_mb": 48, "hint": ""} in usage["largest"]
        assert [disk["free_mb"] for disk in usage["disks"] if disk["mount"] == "/var/lib/docker"] == [0]
        until_causes(looking)


def test_workloads_say_why_a_task_is_pending(nodes):
    create = (
        "docker service create -d --no-resolve-image --name stuck --replicas 2 --constraint node.labels.disk==none"
        " nothing:1"
    )
    with session(nodes, "node2") as looking, broken(nodes, ["node1"], create, "docker service rm stuck"):
        found = until(
            looking, lambda answer: "suitable" in json.dumps(answer["workloads"]["services"]), workloads=True
        )["workloads"]
    (service,) = found["services"]
    assert (service["name"], service["running"], service["wanted"], service["image"]) == ("stuck", 0, 2, "nothing:1")
    assert [(task["slot"], task["state"], task["node"]) for task in found["tasks"]] == [
        (1, "pending", ""),
        (2, "pending", ""),
    ]


def test_workloads_say_why_a_task_has_failed(nodes):
    create = (
        "docker service create -d --no-resolve-image --name broken --restart-condition none --mount"
        " type=bind,src=/none,dst=/none empty:1"
    )
    for node in nodes.everyone():
        nodes.on(node, "tar -C /etc -c hostname | docker import -c 'CMD [\"/missing\"]' - empty:1")
    with session(nodes, "node2") as looking, broken(nodes, ["node1"], create, "docker service rm broken"):
        found = until(looking, lambda answer: "/none" in json.dumps(answer["workloads"]["services"]), workloads=True)[
            "workloads"
        ]
    assert [(task["service"], task["state"]) for task in found["tasks"]] == [("broken", "rejected")]


def test_an_address_that_nobody_holds_or_two_do(nodes):
    vip = nodes.variables["service_vip"]
    holder = next(node for node in MANAGERS if vip + "/" in nodes.on(node, "ip address"))
    backup = next(node for node in MANAGERS if node != holder)
    with session(nodes, backup) as looking:
        with broken(
            nodes, [holder], "sysctl -w net.ipv4.conf.eth0.arp_ignore=8", "sysctl -w net.ipv4.conf.eth0.arp_ignore=0"
        ):
            assert until_causes(looking, ucarp="address_unheld")["ucarp"]["role"] == "backup"
        with broken(nodes, ["node4"], "ip address add %s/32 dev eth0" % vip, "ip address delete %s/32 dev eth0" % vip):
            until_causes(looking, ucarp="address_shared")
        with broken(nodes, [backup], "systemctl stop " + VIP_UNITS, "systemctl start " + VIP_UNITS):
            assert "role" not in until_causes(looking, ucarp="stopped")["ucarp"]
        until_causes(looking)


def test_a_lost_majority_is_reported_with_the_voters_before_the_answer_is_due(nodes):
    units = ENGINE + " etcd.service"
    with session(nodes, "node1") as looking:
        looking.look()
        with broken(nodes, MANAGERS[1:], "systemctl stop " + units, "systemctl start --no-block " + units):
            facts = until(
                looking,
                lambda answer: causes(answer) == {"etcd": "no_majority", "swarm": "no_majority"},
                seconds=DUE,
                workloads=True,
            )["services"]
            with session(nodes, "node1") as later:
                assert causes(later.look())["swarm"] == "no_majority"
        for service in ("etcd", "swarm"):
            voters = {one["id"]: one["reachable"] for one in facts[service]["members"]}
            assert voters == {nodes.verified[node][service]["member_id"]: node == "node1" for node in MANAGERS}
        until_causes(looking)


def test_a_majority_that_is_frozen_is_reported_before_the_answer_is_due(nodes):
    with session(nodes, "node1") as looking:
        looking.look()
        try:
            for node in MANAGERS[1:]:
                nodes.lab("pause", node)
            facts = until(
                looking,
                lambda answer: causes(answer) == {"etcd": "no_majority", "swarm": "no_majority"},
                seconds=DUE,
                workloads=True,
            )["services"]
        finally:
            for node in MANAGERS[1:]:
                nodes.lab("unpause", node)
        assert [sorted(one["reachable"] for one in facts[service]["members"]) for service in ("etcd", "swarm")] == [
            [False, False, True]
        ] * 2
        until_causes(looking)


def test_nodes_that_have_left(nodes):
    nodes.on("node4", "docker swarm leave")
    with session(nodes, "node4") as looking:
        assert causes(looking.look()) == {"swarm": "not_member"}
    with session(nodes, "node3") as looking:
        until_causes(looking)
        nodes.on(
            "node3",
            "docker swarm leave --force; for try in $(seq 30); do docker swarm init --advertise-addr %s && break; sleep"
            " 1; done" % nodes.hosts["node3"]["ansible_host"],
        )
        nodes.on(
            "node1",
            "set -a; . /etc/etcd/etcdctl.env; for try in $(seq 30); do etcdctl member remove %s && break; sleep 1; done"
            % nodes.verified["node3"]["etcd"]["member_id"],
        )
        facts = until_causes(looking, swarm="not_member", etcd="not_member")
    assert "members" not in facts["swarm"] and "members" not in facts["etcd"]
    assert causes({"services": facts_in(full_look(nodes, ["node3"]))["node3"]}) == {
        "swarm": "not_member",
        "etcd": "not_member",
    }
