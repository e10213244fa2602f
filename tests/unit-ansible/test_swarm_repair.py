"""The steps of clusterctl_swarm for nodes that have moved, left or lost their majority."""

import socket
import threading

import pytest

from ansible.module_utils import clusterctl_engine
from ansible.module_utils.clusterctl_swarm import Swarm, answers_tls, member
from ansible.module_utils.clusterctl_swarm_manager import Manager
from ansible.module_utils.clusterctl_swarm_node import Node
from ansible.module_utils.clusterctl_swarm_scheduler import Scheduler
from stand_in import Engine
from test_swarm import LEADER, node

DEFAULTS = {
    "wait": 0,
    "address": "10.0.0.9",
    "data_address": "",
    "node_id": "",
    "recorded": "",
    "older": [],
    "name": "",
    "port": 2377,
    "data_port": 4789,
    "pools": [],
    "subnet_size": 24,
    "availability": "active",
    "renew_tokens": False,
    "role": "worker",
    "managers": [],
    "members": [],
}
SWARM = {"ID": "c1", "Spec": {"Name": "default"}, "JoinTokens": {"Worker": "secret"}}
M = node("m", "manager", manager=LEADER, addr="10.0.0.1")


@pytest.fixture(name="step")
def make_step(tmp_path):
    def make(who, answers, **params):
        path = str(tmp_path / "engine.sock")
        engine = Engine(path, answers)
        return who(clusterctl_engine.Engine(path), dict(DEFAULTS, **params)), engine

    return make


def posted(engine, path):
    return [body for method, where, body in engine.calls if method == "POST" and where.split("?")[0] == path]


def test_an_ipv6_address_is_advertised_in_brackets(step):
    made, engine = step(
        Node,
        {("GET", "/info"): {"Swarm": {"LocalNodeState": "inactive"}}, ("POST", "/swarm/init"): "id"},
        address="fd00::11",
    )
    made.init()
    body = posted(engine, "/swarm/init")[0]
    assert (body["ListenAddr"], body["AdvertiseAddr"]) == ("[::]:2377", "[fd00::11]:2377")


def test_nodes_join_through_an_ipv6_address_in_brackets(step):
    answers = {
        ("GET", "/nodes"): [node("m", "manager", manager=dict(LEADER, Addr="[fd00::11]:2377"))],
        ("GET", "/swarm"): SWARM,
    }
    assert step(Manager, answers)[0].ask()["managers"] == ["[fd00::11]:2377"]


def test_a_node_that_is_no_member_needs_no_drain(step):
    made, engine = step(
        Scheduler,
        {("GET", "/nodes"): [M]},
        members=[{"name": "w", "addr": "10.0.0.9", "ids": ["id-w"]}],
        availability="drain",
        if_listed=True,
    )
    assert made.schedule()["listed"] is False and not made.changes
    assert {method for method, _, _ in engine.calls} == {"GET"}


def test_an_entry_at_the_address_of_the_node_is_not_taken_for_no_member(step):
    made, _ = step(
        Scheduler,
        {("GET", "/nodes"): [M, node("other")]},
        members=[{"name": "w", "addr": "10.0.0.9", "ids": ["id-w"]}],
        if_listed=True,
    )
    assert not made.is_no_member()


@pytest.mark.parametrize(
    "entries, down",
    [([node("w", state="down")], True), ([node("w")], False), ([node("w", state="unknown")], False), ([], False)],
)
def test_only_a_member_that_is_still_listed_as_down_has_to_register_again(step, entries, down):
    assert step(Manager, {("GET", "/nodes"): [M, *entries]}, node_id="id-w")[0].stays_down() == {"down": down}


def test_a_manager_that_cannot_list_the_members_makes_none_register_again(step):
    assert step(Manager, {}, node_id="id-w")[0].stays_down() == {"down": False}


def test_a_new_entry_inherits_the_labels_of_the_old_one_but_not_its_pause(step):
    old, new = node("w-old", state="down"), node("w")
    old["Spec"]["Labels"], new["Spec"]["Labels"] = {
        "tier": "db",
        "zone": "a",
        "clusterctl.paused-for-guards": "true",
    }, {"zone": "b"}
    answers = {
        ("GET", "/nodes"): [M, old, new],
        ("GET", "/nodes/id-w"): new,
        ("POST", "/nodes/id-w/update"): {},
        ("DELETE", "/nodes/id-w-old"): {},
    }
    made, engine = step(Manager, answers, node_id="id-w", name="w", older=["id-w-old"])
    made.admit()
    assert posted(engine, "/nodes/id-w/update")[0]["Labels"] == {"tier": "db", "zone": "b"}
    assert [method for method, _, _ in engine.calls if method != "GET"] == ["POST", "DELETE"]


def refuse_handshake(listener):
    with listener.accept()[0] as connection:
        connection.recv(4096)
        connection.sendall(bytes([21, 3, 3, 0, 2, 2, 40]))  # This is TLS's alert "handshake failure".


def test_a_manager_that_hangs_does_not_count_as_running(monkeypatch):
    connect = socket.create_connection
    monkeypatch.setattr(socket, "create_connection", lambda place, timeout: connect(place, 0.05))
    with socket.create_server(("127.0.0.1", 0)) as hanging:
        assert not answers_tls(*hanging.getsockname())


def test_a_manager_without_a_leader_tells_which_managers_run(step):
    with socket.create_server(("127.0.0.1", 0)) as running, socket.socket() as stopped:
        stopped.bind(("127.0.0.1", 0))
        threading.Thread(target=refuse_handshake, args=(running,), daemon=True).start()
        remotes = [
            {"NodeID": name, "Addr": f"127.0.0.1:{port.getsockname()[1]}"}
            for name, port in (("a", running), ("b", stopped))
        ]
        info = {
            "Swarm": {"LocalNodeState": "active", "NodeID": "a", "ControlAvailable": True, "RemoteManagers": remotes}
        }
        found = step(Swarm, {("GET", "/info"): info})[0].status()
    assert [(m["id"], m["reachable"]) for m in found["probed"]] == [("a", True), ("b", False)]


@pytest.mark.parametrize(
    "state, reachability, counts",
    [("unknown", "reachable", True), ("unknown", "unreachable", False), ("down", "reachable", False)],
)
def test_a_manager_counts_while_a_new_leader_waits_for_its_registration(plugin, state, reachability, counts):
    entry = {
        "ID": "m2",
        "Spec": {"Role": "manager"},
        "Status": {"State": state},
        "ManagerStatus": {"Reachability": reachability},
    }
    assert plugin("filter", "clusterctl_swarm").judge.reported_member(member(entry))["reachable"] is counts


@pytest.mark.parametrize(
    "first, later, wait, state",
    [
        pytest.param(node("w", state="unknown"), "ready", 30, "ready", id="registers"),
        pytest.param(node("w", state="unknown"), "down", 30, "down", id="has died"),
        pytest.param(node("w", state="unknown"), "ready", 0, "unknown", id="no time left"),
        pytest.param(node("w", state="down"), "ready", 30, "down", id="was down before"),
        pytest.param(
            dict(node("w", state="unknown"), Description={}), "ready", 30, "unknown", id="has never registered"
        ),
        pytest.param(
            node("w", "manager", state="unknown", manager={"Reachability": "unreachable"}),
            "down",
            30,
            "unknown",
            id="lost manager",
        ),
    ],
)
def test_a_verify_after_an_election_waits_for_the_nodes_that_register_again(step, first, later, wait, state):
    made, _ = step(
        Swarm,
        {("GET", "/info"): {"Swarm": {"LocalNodeState": "active", "NodeID": "id-m", "ControlAvailable": True}}},
        wait=wait,
    )
    made.nodes = iter([[M, first], [M, node("w", state=later)]]).__next__
    assert {one["id"]: one["state"] for one in made.status()["members"]} == {"id-m": "ready", "id-w": state}


def test_a_node_joins_through_the_leader(step):
    follower = node("a", "manager", manager={"Reachability": "reachable", "Addr": "10.0.0.2:2377"})
    asked = step(Manager, {("GET", "/nodes"): [follower, M], ("GET", "/swarm"): SWARM})[0].ask()
    assert asked["managers"] == ["10.0.0.1:2377", "10.0.0.2:2377"]


def test_a_promotion_ends_when_the_swarm_takes_changes_again(step):
    new, answers = node("w"), [{}, (503, {"message": "context deadline exceeded"}), {}]

    def update(body):
        new.update(Spec=body, ManagerStatus={"Reachability": "reachable", "Addr": "10.0.0.9:2377"})
        return answers.pop(0)

    routes = {
        ("GET", "/nodes"): lambda _body: [M, new],
        ("GET", "/nodes/id-w"): lambda _body: new,
        ("POST", "/nodes/id-w/update"): update,
    }
    step(Manager, routes, node_id="id-w", name="w", role="manager", wait=5)[0].admit()
    assert answers == [] and new["Spec"] == {"Role": "manager", "Availability": "active", "Labels": {"keep": "me"}}
