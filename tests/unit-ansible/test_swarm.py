"""The steps of clusterctl_swarm against a stand-in for the engine."""

import pytest

from ansible.module_utils import clusterctl_engine
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_swarm import Swarm
from ansible.module_utils.clusterctl_swarm_manager import Manager
from ansible.module_utils.clusterctl_swarm_node import Node
from stand_in import Engine


def node(name, role="worker", state="ready", availability="active", addr="10.0.0.9", manager=None):
    return {"ID": "id-" + name, "Version": {"Index": 7}, "Spec": {"Role": role, "Availability": availability, "Labels": {"keep": "me"}},
            "Description": {"Hostname": name.rstrip("0123456789-old") or name}, "Status": {"State": state, "Addr": addr}, "ManagerStatus": manager}


LEADER = {"Leader": True, "Reachability": "reachable", "Addr": "10.0.0.1:2377"}


@pytest.fixture
def swarm(tmp_path):
    def make(who, answers, **params):
        path = str(tmp_path / "engine.sock")
        engine = Engine(path, answers)
        full = dict(wait=2, address="10.0.0.9", data_address="", node_id="", recorded="", older=[], name="", port=2377, data_port=4789, pools=[], subnet_size=24,
                    availability="active", renew_tokens=False, role="worker", token=None, managers=[], members=[])
        return who(clusterctl_engine.Engine(path), dict(full, **params)), engine

    return make


def test_status_without_an_engine_is_an_answer(tmp_path):
    found = Swarm(clusterctl_engine.Engine(str(tmp_path / "none")), {"wait": 0}).status()
    assert found["answers"] is False and "does not answer" in found["message"]


def test_ask_gives_a_token_only_to_strangers(swarm):
    answers = {("GET", "/nodes"): [node("m", "manager", manager=LEADER), node("w")],
               ("GET", "/swarm"): {"ID": "c1", "JoinTokens": {"Worker": "secret", "Manager": "top"}}}
    known = swarm(Manager, answers, node_id="id-w", name="w")[0].ask()
    assert known["known"] and known["settled"] and "token" not in known and known["managers"] == ["10.0.0.1:2377"] and known["older"] == []


def test_ask_tells_the_entries_that_look_like_the_node(swarm):
    answers = {("GET", "/nodes"): [node("m", "manager", manager=LEADER), node("w"), dict(node("w", state="down"), ID="id-old"), node("x", addr="10.9.9.9")],
               ("GET", "/swarm"): {"ID": "c1"}}
    asked = swarm(Manager, answers, node_id="id-w", name="w", recorded="id-x")[0].ask()
    assert asked["settled"] and asked["older"] == ["id-old", "id-x"]


def test_ask_stranger(swarm):
    answers = {("GET", "/nodes"): [node("m", "manager", manager=LEADER)],
               ("GET", "/swarm"): {"ID": "c1", "JoinTokens": {"Worker": "secret", "Manager": "top"}}}
    manager = swarm(Manager, answers, node_id="id-w", name="w")[0]
    asked = manager.ask()
    assert not asked["known"] and not asked["settled"] and "token" not in asked and manager.token() == {"token": "secret"}


def test_a_swarm_is_made_with_the_size_of_its_subnets(swarm):
    answers = {("GET", "/info"): {"Swarm": {"LocalNodeState": "inactive"}}, ("POST", "/swarm/init"): "id"}
    made, engine = swarm(Node, answers, pools=["10.20.0.0/16"], subnet_size=26)
    made.init()
    body = next(body for method, path, body in engine.calls if path == "/swarm/init")
    assert body["DefaultAddrPool"] == ["10.20.0.0/16"] and body["SubnetSize"] == 26


@pytest.mark.parametrize("networks, subnets", [
    ([{"Name": "ingress", "Ingress": True, "IPAM": {"Config": [{"Subnet": "10.0.0.0/24"}]}}], ["10.0.0.0/24"]),
    ([{"Name": "ingress", "Ingress": True, "IPAM": {"Config": None}}, {"Name": "bridge", "IPAM": {"Config": [{"Subnet": "172.17.0.0/16"}]}}], []),
    ([{"Name": "ingress", "Ingress": True, "IPAM": None}], []),
    ([{"Name": "bridge", "Ingress": False}], None),
    ((500, {"message": "no"}), None),
])
def test_a_manager_tells_the_subnets_of_the_ingress_network(swarm, networks, subnets):
    answers = {("GET", "/info"): {"Swarm": {"LocalNodeState": "active", "NodeID": "id-m", "ControlAvailable": True}},
               ("GET", "/nodes"): [node("m", "manager", manager=LEADER)], ("GET", "/networks"): networks}
    assert swarm(Swarm, answers, wait=0)[0].status()["ingress_subnets"] == subnets


def test_join_refuses_a_member_of_another_swarm(swarm):
    answers = {("GET", "/info"): {"Swarm": {"LocalNodeState": "active", "NodeID": "x", "RemoteManagers": [{"Addr": "192.0.2.1:2377", "NodeID": "y"}]}}}
    made, engine = swarm(Node, answers, managers=["10.0.0.1:2377"], token="t")
    with pytest.raises(Problem, match="another swarm"):
        made.join()
    assert [call[1] for call in engine.calls] == ["/info"]


def test_a_failed_join_leaves_and_tells_why(swarm):
    state = {"now": "inactive"}

    def left(_body):
        state["now"] = "inactive"
        return {}

    answers = {("GET", "/info"): lambda _b: {"Swarm": {"LocalNodeState": state["now"], "Error": "invalid join token" if state["now"] == "error" else ""}},
               ("POST", "/swarm/join"): lambda _b: (state.update(now="error"), (503, {"message": "refused"}))[1],
               ("POST", "/swarm/leave"): left}
    made, engine = swarm(Node, answers, managers=["10.0.0.1:2377"], token="t")
    with pytest.raises(Problem, match="invalid join token"):
        made.join()
    assert ("POST", "/swarm/leave", None) in engine.calls and state["now"] == "inactive"


def test_admit_removes_older_entries_and_keeps_the_rest_of_the_spec(swarm):
    members = [node("m", "manager", manager=LEADER), node("w"), dict(node("w", state="down"), ID="id-old"), dict(node("w", state="down", addr="10.9.9.9"), ID="other-machine")]

    def update(body):
        members[1]["Spec"] = body
        return {}

    def remove(_body):
        members[:] = [m for m in members if m["ID"] != "id-old"]
        return {}

    answers = {("GET", "/nodes"): lambda _b: members, ("GET", "/nodes/id-w"): lambda _b: members[1],
               ("POST", "/nodes/id-w/update"): update, ("DELETE", "/nodes/id-old"): remove}
    made, _engine = swarm(Manager, answers, node_id="id-w", name="w", availability="drain", older=["id-old", "id-w"])
    made.admit()
    assert members[1]["Spec"] == {"Role": "worker", "Availability": "drain", "Labels": {"keep": "me"}}
    assert [m["ID"] for m in members] == ["id-m", "id-w", "other-machine"]


def test_the_entry_with_the_old_address_goes_and_the_new_one_of_that_name_stays(swarm):
    members = [node("m", "manager", manager=LEADER), node("w", addr="10.0.0.9"), dict(node("w", addr="10.0.0.5"), ID="id-old")]

    def remove(_body):
        members[:] = [m for m in members if m["ID"] != "id-old"]
        return {}

    answers = {("GET", "/nodes"): lambda _b: members, ("DELETE", "/nodes/id-old"): remove}
    made, _engine = swarm(Manager, answers, members=[{"name": "w", "addr": "10.0.0.5", "ids": ["id-old"]}])
    made.remove()
    assert [m["ID"] for m in members] == ["id-m", "id-w"]
    made.remove()


def test_who_is_removed_by_force_knows_no_token_any_more(swarm):
    members, orders = [node("m", "manager", manager=LEADER), node("w", state="down")], []

    def remove(_body):
        orders.append("removed")
        members.pop()

    answers = {("GET", "/nodes"): lambda _b: members, ("GET", "/swarm"): {"Version": {"Index": 3}, "Spec": {"Name": "default"}},
               ("POST", "/swarm/update"): lambda body: orders.append(body), ("DELETE", "/nodes/id-w"): remove}
    made, engine = swarm(Manager, answers, members=[{"name": "w", "ids": ["id-w"]}], renew_tokens=True)
    made.remove()
    assert orders == [{"Name": "default"}, "removed"]
    target = next(target for target in engine.targets if "/swarm/update?" in target)
    assert "rotateWorkerToken=true" in target and "rotateManagerToken=true" in target and "version=3" in target
    made.remove()
    assert len(orders) == 2, "who is not listed changes nothing"


def test_remove_by_id_beats_name_and_needs_the_address_for_a_name(swarm):
    members = [node("m", "manager", manager=LEADER), node("w", state="down", addr="10.0.0.5")]
    gone = []
    answers = {("GET", "/nodes"): lambda _b: [m for m in members if m["ID"] not in gone],
               ("DELETE", "/nodes/id-w"): lambda _b: gone.append("id-w") or {}}
    made, _engine = swarm(Manager, answers, members=[{"name": "w", "addr": "10.0.0.6", "ids": []}])
    made.remove()
    assert gone == []
    made.params["members"] = [{"name": "w", "addr": "10.0.0.5", "ids": ["forgotten"]}]
    assert made.remove() == {"alike": ["id-w"], "notices": []} and gone == [], "it may be the one that this machine was copied from"
    made.params["members"] = [{"name": "anything", "addr": "", "ids": ["id-w"]}]
    assert made.remove() == {"alike": [], "notices": []} and gone == ["id-w"]


def test_the_next_manager_is_promoted_only_when_the_last_is_reachable(swarm):
    nodes = {name: node(name) for name in "wabc"}
    answers = {("GET", "/nodes"): lambda _body: list(nodes.values())}
    for name, reachability in (("a", "reachable"), ("b", "unreachable"), ("c", "reachable")):
        promoted = {name: node(name, "manager", manager={"Reachability": reachability})}
        answers["GET", "/nodes/id-" + name] = nodes[name]
        answers["POST", "/nodes/id-%s/update" % name] = lambda _body, promoted=promoted: nodes.update(promoted)
    members = [{"name": name, "node_id": "id-" + name, "role": "worker" if name == "w" else "manager", "availability": "active"} for name in nodes]
    result = swarm(Manager, answers, members=members, wait=0)[0].admit_all()
    assert result["admitted"] == ["w", "a"] and "b to be a reachable manager" in result["msg"] and nodes["c"]["Spec"]["Role"] == "worker"
