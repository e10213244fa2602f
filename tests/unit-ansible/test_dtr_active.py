"""The role dtr activates a drained node for a moment, while swarm changes the same node."""

import time
import types

import pytest

from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.dtr_active import active, all_active

CONFLICT = "rpc error: code = Unknown desc = update out of sequence"


class Ucp:
    """Holds one node. Before each of the next `conflicts` writes, somebody else changes a label of it."""

    def __init__(self):
        self.spec, self.version = {"Availability": "drain"}, 1
        self.conflicts, self.writes, self.refusal = 0, 0, CONFLICT

    def call(self, method, path, body=None):
        if method == "POST":
            self.writes += 1
            if self.conflicts:
                self.conflicts -= 1
                self.spec, self.version = dict(self.spec, Labels={"rack": "r1"}), self.version + 1
            if path != f"/nodes/id1/update?version={self.version}":
                raise Problem(self.refusal)
            self.spec, self.version = body, self.version + 1
        return {"Spec": dict(self.spec), "Version": {"Index": self.version}}


@pytest.fixture(name="node")
def drained_node(monkeypatch):
    monkeypatch.setattr(time, "sleep", lambda _seconds: None)
    engine = types.SimpleNamespace(info=lambda: {"Swarm": {"NodeID": "id1"}})
    return types.SimpleNamespace(dry=False, s={"availability": "drain"}, engine=engine, ucp=Ucp())


@pytest.mark.parametrize("at_start, at_end", [(2, 0), (0, 2)])
def test_a_node_that_changes_meanwhile_is_drained_again_and_keeps_the_change(node, at_start, at_end):
    node.ucp.conflicts = at_start
    with active(node):
        assert node.ucp.spec["Availability"] == "active"
        node.ucp.conflicts = at_end
    assert node.ucp.spec == {"Availability": "drain", "Labels": {"rack": "r1"}}


@pytest.mark.parametrize("refusal, writes", [(CONFLICT, 10), ("access denied", 1)])
def test_a_lasting_refusal_is_reported_and_only_a_conflict_is_tried_again(node, refusal, writes):
    node.ucp.conflicts, node.ucp.refusal = 100, refusal
    with pytest.raises(Problem, match=refusal), active(node):
        pytest.fail("the node is not active")
    assert node.ucp.writes == writes


class Swarm:
    """Three nodes, of which n2 is drained and n3 paused, and their tasks."""

    def __init__(self):
        self.states, self.tasks = {"n1": "active", "n2": "drain", "n3": "pause"}, []

    def nodes(self):
        return [
            {"ID": name, "Description": {"Hostname": name}, "Spec": {"Availability": state}, "Version": {"Index": 1}}
            for name, state in self.states.items()
        ]

    def call(self, method, path, body=None):
        if path.startswith("/tasks?"):
            return self.tasks
        if path.startswith("/services/"):
            return {"Spec": {"Name": "db"}}
        name = path.split("/")[2]
        if method == "POST":
            self.states[name] = body["Availability"]
        return next(entry for entry in self.nodes() if entry["ID"] == name)


@pytest.fixture(name="swarm")
def three_nodes():
    return Swarm()


def upgrading(swarm, *names):
    return all_active(types.SimpleNamespace(ucp=swarm), list(names))


def test_the_replicas_nodes_are_active_only_during_an_upgrade_even_if_it_fails(swarm):
    swarm.states["other"] = "drain"
    before = dict(swarm.states)
    with pytest.raises(Problem, match="no space"), upgrading(swarm, "n1", "n2", "n3"):
        assert swarm.states == {"n1": "active", "n2": "active", "n3": "active", "other": "drain"}
        swarm.tasks = [{"NodeID": "n2", "ServiceID": "global", "Spec": {}}]
        raise Problem("no space")
    assert swarm.states == before


def test_a_replica_that_comes_meanwhile_is_not_evicted(swarm):
    with upgrading(swarm, "n2"):
        swarm.tasks = [{"NodeID": "n2", "Slot": 1, "Spec": {}}]
    assert swarm.states["n2"] == "pause"


def test_no_node_is_activated_while_a_service_waits_with_its_volumes(swarm):
    swarm.tasks = [{"ServiceID": "s1", "Slot": 1, "Spec": {"ContainerSpec": {"Mounts": [{"Source": "db"}]}}}]
    with pytest.raises(Problem, match="activate n2, and the service db"), upgrading(swarm, "n1", "n2"):
        pytest.fail("the upgrade began")
    assert swarm.states["n2"] == "drain"
    with upgrading(swarm, "n1"):
        pass
