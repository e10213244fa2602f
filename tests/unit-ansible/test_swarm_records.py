"""A restore compares the saved members of a swarm with the controller's records."""

from unittest import mock

import pytest
from ansible.module_utils.swarm.recovery.members import Records, saved_records
from ansible.module_utils.swarm.recovery.reconnect import Reconnector


def entry(member_id="id1", name="w1", addr="192.0.2.1", **labels):
    return {
        "ID": member_id,
        "CreatedAt": "1",
        "Description": {"Hostname": name},
        "Status": {"Addr": addr, "State": "down"},
        "Spec": {"Role": "worker", "Labels": labels},
    }


def records(term="c/1", **changes):
    record = {
        "name": "w1",
        "addr": "192.0.2.1",
        "member": True,
        "member_id": "id1",
        "labels": {"disk": "db"},
        "availability": "active",
    }
    return {"term": term, "nodes": {"n1": dict(record, **changes)}}


SAVED = saved_records(records())
LEFT = {"member": False, "member_id": ""}


@pytest.mark.parametrize(
    "saved, present, labels, revived",
    [
        (SAVED, records(), {"disk": "db", "hand": "set"}, {}),
        (SAVED, records(labels={}), {"hand": "set"}, {}),
        (SAVED, records(labels={"tier": "web"}, member_id="id2"), {"tier": "web", "hand": "set"}, {}),
        (SAVED, records("c/2", labels={}), {"disk": "db", "hand": "set"}, {"disk": "db"}),
        ({}, records(labels={"disk": "mail"}), {"disk": "mail", "hand": "set"}, {}),
        (SAVED, {}, {"disk": "db", "hand": "set"}, {}),
    ],
)
def test_a_member_gets_the_labels_of_its_record_and_keeps_those_of_others(saved, present, labels, revived):
    node = entry(disk="db", hand="set")
    assert (Records(saved, present).labels_of(node), Records(saved, present).revived_labels(node)) == (labels, revived)


@pytest.mark.parametrize(
    "saved, present, node, stale",
    [
        (SAVED, records(), entry(), False),
        (SAVED, records(**LEFT), entry(addr="198.51.100.1"), True),
        (SAVED, records(member_id="id2"), entry(), True),
        (SAVED, records(member_id=""), entry(), False),
        (SAVED, {"term": "c/1", "nodes": {}}, entry(), True),
        (SAVED, {"term": "c/2", "nodes": {}}, entry(), False),
        (SAVED, records("c/2", member_id="id0"), entry(), False),
        (SAVED, records(**LEFT), entry("foreign", addr="192.0.2.7"), False),
        ({}, records(**LEFT), entry(), True),
        ({}, {}, entry(), False),
    ],
)
def test_an_entry_is_stale_only_if_the_records_show_that_its_machine_has_left(saved, present, node, stale):
    assert Records(saved, present).is_stale(node) == stale


@pytest.mark.parametrize(
    "name, address, dropped", [("w1", "192.0.2.1", ["/nodes/id1"]), ("w1", "192.0.2.7", []), ("", "192.0.2.1", [])]
)
def test_a_worker_that_joined_anew_removes_only_the_entry_with_its_name_and_address(name, address, dropped):
    answers = {"/nodes": [entry(), entry("nameless", name="")], "/swarm": {"TLSInfo": {"TrustRoot": ""}, "Spec": {}}}
    engine = mock.Mock(get=lambda path, *_, **__: answers[path])
    step = Reconnector(engine, {"node_id": "id2", "name": name, "address": address, "wait": 0}, None)
    step.status_now = lambda: {"addr": "192.0.2.9"}
    step.roll()
    assert [call.args[0] for call in engine.delete.mock_calls] == dropped
