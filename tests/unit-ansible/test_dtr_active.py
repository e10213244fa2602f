"""The role dtr activates a drained node for a moment, while swarm changes the same node."""

import time
import types

import pytest

from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.dtr_active import active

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
