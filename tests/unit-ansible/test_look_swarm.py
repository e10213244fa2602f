"""Quick looks at a swarm: members, majority and workloads."""

import json
import urllib.parse

import pytest
from ansible.module_utils import clusterctl_swarm, swarm_look
from ansible.module_utils.swarm.looks import workloads as swarm_workloads
from look_world import INFO, node_with_engine, peers, swarm_node  # pylint: disable=unused-import
from small_fleet import hosts

NO_LEADER = (500, {"message": "The swarm does not have a leader"})


@pytest.fixture(name="answering")
def managers_that_answer(monkeypatch):
    found = {"id-m1"}
    monkeypatch.setattr(
        swarm_look, "probed_manager", lambda remote: {"id": remote["NodeID"], "reachable": remote["NodeID"] in found}
    )
    return found


def blocked(_swarm):
    raise swarm_look.Fault("the engine does not answer")


def with_swarm(world, **swarm):
    world.answers["GET", "/info"] = dict(INFO, Swarm=dict(INFO["Swarm"], **swarm))


def look(world, **more):
    return world.look("swarm", **{"peers": {"swarm": peers("m2", "m3")}, "recorded": {"swarm": "id-m1"}, **more})


def test_a_manager_reports_what_verify_reports_and_asks_for_info_only_once(world, plugin):
    world.answers["GET", "/nodes"][1]["Spec"]["Availability"] = "drain"
    members = sorted(map(clusterctl_swarm.member, world.answers["GET", "/nodes"]), key=lambda member: member["name"])
    verified = plugin("filter", "clusterctl_swarm").verdict(
        {"state": "active", "node_id": "id-m1", "version": "20.10.24", "members": members}, members, "manager", "drain"
    )
    assert [look(world), look(world)] == [dict(verified, covers=[], warnings=[])] * 2 and verified["healthy"]
    assert [path for _method, path, _body in world.engine.calls].count("/info") == 1


def test_nodes_that_a_new_leader_calls_unknown_are_reachable(world):
    world.answers["GET", "/nodes"] = [
        swarm_node("m1", state="unknown"),
        swarm_node("m2", Leader=True),
        swarm_node("w4", "worker", "unknown"),
        swarm_node("m3", state="unknown", Reachability="unreachable"),
        swarm_node("w5", "worker", "down"),
    ]
    fact = look(world)
    assert fact["healthy"] and [member["name"] for member in fact["members"] if not member["reachable"]] == ["m3", "w5"]


@pytest.mark.parametrize("blocks", [False, True])
def test_without_a_majority_the_voters_are_still_listed(world, answering, monkeypatch, blocks):
    assert look(world)["healthy"] and answering
    world.answers["GET", "/nodes"] = NO_LEADER
    if blocks:
        monkeypatch.setattr(clusterctl_swarm.Swarm, "nodes", blocked)
    fact = look(world)
    assert (fact["cause"], fact["message"], fact["member_id"]) == (
        "no_majority",
        "no majority: 1 of 3 managers answer",
        "id-m1",
    )
    assert [(member["id"], member["reachable"]) for member in fact["members"]] == [
        ("id-m1", True),
        ("id-m2", False),
        ("id-m3", False),
    ]
    assert world.look("docker")["healthy"]


def test_an_election_is_no_alarm(world, answering):
    before = look(world)
    answering.add("id-m3")
    world.answers["GET", "/nodes"] = NO_LEADER
    assert look(world) == before
    world.session.troubled_since["swarm"] -= swarm_look.PATIENCE
    assert look(world)["cause"] == "no_majority"


@pytest.mark.parametrize(
    "role, swarm, message, cause",
    [
        ("worker", {}, "", None),
        ("manager", {}, "the node is a worker, a manager is wanted", None),
        ("worker", {"LocalNodeState": "inactive", "NodeID": ""}, "not in a swarm", "not_member"),
        ("worker", {"LocalNodeState": "error", "Error": "node was removed from swarm"}, "removed", "not_member"),
        (
            "worker",
            {"RemoteManagers": [{"NodeID": "stranger", "Addr": "127.0.0.9:2377"}]},
            "another swarm",
            "not_member",
        ),
        ("manager", {"LocalNodeState": "locked", "NodeID": ""}, "clusterctl node unlock", "locked"),
    ],
)
def test_a_node_that_lists_no_members_is_judged_by_its_own_word(world, role, swarm, message, cause):
    with_swarm(world, ControlAvailable=False, **swarm)
    fact = look(world, role=role)
    assert message in fact["message"] and (fact["healthy"], fact.get("cause"), fact.get("members")) == (
        not message,
        cause,
        None,
    )
    assert "/nodes" not in [path for _method, path, _body in world.engine.calls]


@pytest.mark.parametrize(
    "own_id, others, cause",
    [("new", [], "not_member"), ("m1", ["id-m2", "id-m3"], "not_member"), ("m1", ["id-m2"], None)],
)
def test_a_manager_in_a_swarm_of_its_own_tells_nothing_of_it(world, answering, own_id, others, cause):
    look(world)
    answering.update(others)
    with_swarm(world, NodeID="id-" + own_id)
    world.answers.update(
        {("GET", "/nodes"): [swarm_node(own_id, Leader=True)], ("GET", "/services"): [], ("GET", "/tasks"): []}
    )
    answer = world.answer("swarm", peers={"swarm": peers("m2", "m3")}, recorded={"swarm": "id-m1"}, workloads=True)
    fact = answer["services"]["swarm"]
    assert (
        fact.get("cause") == cause
        and ["members" in fact, "member_id" in fact, "workloads" in answer] == [not cause] * 3
    )


@pytest.mark.parametrize(
    "witness, cause",
    [
        ({"members": [clusterctl_swarm.member(swarm_node("w1", "worker", availability="drain"))]}, "availability"),
        ({"unreachable": True}, None),
    ],
)
def test_a_full_look_judges_all_workers_by_one_answer_of_a_manager(plugin, witness, cause):
    known = hosts(
        m1={"swarm_common_witness": witness},
        w1={"swarm_seen": {"state": "active", "node_id": "id-w1"}, "clusterctl_role": "worker"},
    )
    fact = plugin("filter", "clusterctl_swarm").swarm_verdict(known, "w1", asker="m1")
    assert (fact["healthy"], fact.get("cause"), fact["role"]) == (not cause, cause, "worker")


class Scheduler:
    """Filters tasks as a manager does."""

    api, status = "1.41", 200

    def __init__(self, mode, tasks, **service):
        self.service = {
            "ID": "s",
            "Spec": {"Name": "web", "Mode": mode, "TaskTemplate": {"ContainerSpec": {"Image": "web:1@sha256:ab"}}},
            **service,
        }
        self.tasks = [
            {
                "ID": "t%d" % number,
                "ServiceID": "s",
                "Slot": slot,
                "NodeID": node and "id-" + node,
                "DesiredState": desired,
                "Spec": {},
                "CreatedAt": "%05d" % number,
                "Status": {
                    "State": state,
                    "Err": error,
                    "Message": state,
                    "Timestamp": "2027-01-01T10:00:00.123456789Z",
                },
            }
            for number, (slot, node, state, desired, error) in enumerate(tasks)
        ]
        self.sent = 0

    def get(self, path, _query=None):
        if path == "/configs":
            return []
        nodes = [swarm_node("m1"), swarm_node("w2", "worker", "down"), swarm_node("w3", "worker", availability="drain")]
        return [self.service] if path == "/services" else nodes

    def exchange(self, _method, target):
        filters = json.loads(urllib.parse.parse_qs(target.partition("?")[2])["filters"][0])
        fields = {"desired-state": "DesiredState", "service": "ServiceID", "node": "NodeID"}
        found = [task for task in self.tasks if all(task[fields[name]] in values for name, values in filters.items())]
        self.sent += len(found)
        return self, json.dumps(found)


def read_workloads(engine):
    return swarm_workloads.workloads_of(swarm_workloads.list_swarm(engine))


TWO = {"Replicated": {"Replicas": 2}}
RUNS = (1, "m1", "running", "running", "")


@pytest.mark.parametrize(
    "mode, tasks, counts, reason, listed",
    [
        (
            TWO,
            [RUNS, (2, "", "pending", "running", "no suitable node (a)")],
            (1, 2),
            "no suitable node (a)",
            ["t0", "t1"],
        ),
        (TWO, [RUNS, (2, "w2", "running", "running", "")], (1, 2), "", ["t0", "t1"]),
        (
            TWO,
            [RUNS, (2, "w3", "running", "shutdown", ""), (2, "m1", "running", "running", "")],
            (2, 2),
            "",
            ["t0", "t2", "t1"],
        ),
        (
            TWO,
            [
                RUNS,
                (2, "m1", "failed", "shutdown", "exit 1"),
                (2, "m1", "failed", "shutdown", "exit 2"),
                (2, "m1", "ready", "ready", ""),
            ],
            (1, 2),
            "exit 2",
            ["t0", "t2", "t3"],
        ),
        (TWO, [RUNS, (2, "m1", "complete", "shutdown", "")], (1, 1), "", ["t0"]),
        (
            {"Global": {}},
            [(0, "m1", "running", "running", ""), (0, "w2", "running", "shutdown", "")],
            (1, 1),
            "",
            ["t0", "t1"],
        ),
        (
            {"ReplicatedJob": {}},
            [(1, "m1", "failed", "shutdown", "exit 1"), (1, "m1", "complete", "complete", "")],
            (0, 0),
            "",
            [],
        ),
    ],
)
def test_workloads(mode, tasks, counts, reason, listed):
    found = read_workloads(Scheduler(mode, tasks))
    (service,) = found["services"]
    assert ((service["running"], service["wanted"]), service["reason"], service["image"]) == (counts, reason, "web:1")
    assert [task["id"] for task in found["tasks"]] == listed and all(
        task["since"] == "2027-01-01T10:00:00Z" for task in found["tasks"]
    )


def test_the_history_of_a_service_in_order_is_not_read():
    scheduler = Scheduler(
        {"Replicated": {"Replicas": 1}},
        [(1, "m1", "shutdown", "shutdown", "")] * 4 + [RUNS],
        ServiceStatus={"RunningTasks": 1},
    )
    assert not read_workloads(scheduler)["truncated"] and scheduler.sent == 1


def test_too_many_tasks_leave_out_those_that_run(monkeypatch):
    monkeypatch.setattr(swarm_workloads, "MOST_TASKS", 1)
    found = read_workloads(
        Scheduler(TWO, [RUNS, (2, "", "pending", "running", "")], UpdateStatus={"State": "rollback_started"})
    )
    assert (
        found["truncated"]
        and found["services"][0]["updating"]
        and [task["state"] for task in found["tasks"]] == ["pending"]
    )


def test_a_service_is_listed_with_its_settings_but_without_the_options_of_volumes():
    ports = [
        {"Protocol": "tcp", "PublishedPort": 443, "TargetPort": 8443},
        {"Protocol": "udp", "TargetPort": 53, "PublishMode": "host"},
    ]
    mounts = [
        {
            "Type": "volume",
            "Source": "data",
            "Target": "/data",
            "VolumeOptions": {"DriverConfig": {"Options": {"o": "password=x"}}},
        },
        {"Type": "bind", "Source": "/etc/ssl", "Target": "/ssl", "ReadOnly": True},
        {"Type": "tmpfs", "Target": "/tmp"},
    ]
    scheduler = Scheduler(TWO, [RUNS], Endpoint={"Ports": ports})
    scheduler.service["Spec"].update(
        Labels={"com.docker.stack.namespace": "shop"},
        TaskTemplate={"ContainerSpec": {"Mounts": mounts}, "Placement": {"Constraints": ["node.role==manager"] * 25}},
    )
    (found,) = read_workloads(scheduler)["services"]
    assert (found["stack"], found["ports"], found["mounts"]) == (
        "shop",
        ["443:8443", "53/udp (host)"],
        ["data:/data", "/etc/ssl:/ssl:ro"],
    )
    assert found["constraints"] == ["node.role==manager"] * 19 + ["and 6 more"]
