"""Why a service lacks tasks, as a quick look reports it."""

import pytest
from ansible.module_utils.clusterctl_swarm import member
from ansible.module_utils.swarm.looks.workloads import Listing, workloads_of
from look_world import swarm_node

NO_NODE = ("running", "pending", "no suitable node", "")


def paused_by_a_drain():
    node = swarm_node("w1", "worker", availability="pause")
    node["Spec"]["Labels"] = {"clusterctl.paused-for-data": "true"}
    return node


def seen(*history, node=None, constraints=()):
    """Each task of the one slot is given as its desired state, its state, its error and its node."""
    tasks = [
        {
            "ID": str(number),
            "ServiceID": "s",
            "Slot": 1,
            "NodeID": place,
            "DesiredState": desired,
            "Status": {"State": state, "Err": error, "Message": "", "Timestamp": ""},
        }
        for number, (desired, state, error, place) in enumerate(history)
    ]
    service = {
        "ID": "s",
        "Spec": {
            "Name": "db",
            "Mode": {"Replicated": {"Replicas": 1}},
            "TaskTemplate": {"Placement": {"Constraints": constraints}},
        },
    }
    found = workloads_of(Listing([swarm_node("m1"), node or swarm_node("w1", "worker")], [service], {"s": tasks}))
    return dict(found["services"][0], states=[task["state"] for task in found["tasks"]])


@pytest.mark.parametrize(
    "ended, desired, wanted", [("complete", "ready", 0), ("failed", "ready", 1), ("complete", "running", 1)]
)
def test_a_task_is_not_missed_during_its_delay_after_a_clean_exit(ended, desired, wanted):
    assert seen(("shutdown", ended, "", "id-w1"), (desired, "ready", "", "id-w1"))["wanted"] == wanted
    assert (
        seen(("shutdown", ended, "", "id-w1"), ("shutdown", "shutdown", "", "id-w1"), (desired, "ready", "", "id-m1"))[
            "wanted"
        ]
        == wanted
    )


def test_a_service_that_swarm_has_given_up_lists_its_last_task():
    row = seen(("shutdown", "failed", "exit 1", "id-w1"), ("shutdown", "shutdown", "", "id-w1"))
    assert (row["cause"], row["states"]) == ("given_up", ["shutdown"])
    assert "cause" not in seen(), "a new service has no task yet"


def test_a_missing_image_is_a_cause():
    assert seen(("shutdown", "rejected", "No such image: app:2", "id-w1"))["cause"] == "no_image", "swarm has given up"
    assert (
        seen(("shutdown", "rejected", "No such image: own:1", "id-w1"), ("ready", "preparing", "", "id-m1"))["cause"]
        == "no_image"
    )


def test_a_service_waits_only_for_a_closed_node_that_it_needs():
    drained, pin = swarm_node("w1", "worker", availability="drain"), ["node.hostname==w1"]
    assert seen(NO_NODE, node=drained, constraints=pin)["waits_for"] == ["id-w1"]
    assert seen(("shutdown", "shutdown", "", "id-w1"), NO_NODE, node=drained)["waits_for"] == ["id-w1"]
    assert "waits_for" not in seen(NO_NODE, node=drained)
    assert "waits_for" not in seen(NO_NODE, node=paused_by_a_drain(), constraints=pin)


@pytest.mark.parametrize("reason, asker, healthy", [("data", "", True), ("data", "w1", False), ("guards", "w1", True)])
def test_only_the_pause_of_a_drain_is_a_fault_and_only_outside_jobs(plugin, reason, asker, healthy):
    paused = paused_by_a_drain()
    paused["Spec"]["Labels"] = {"clusterctl.paused-for-" + reason: "true"}
    witness = {"members": [member(swarm_node("m1", Leader=True)), member(paused)]}
    known = {
        "w1": {
            "swarm_seen": {"state": "active", "node_id": "id-w1"},
            "clusterctl_role": "worker",
            "swarm_witness": witness,
            "swarm_common_witness": witness,
        }
    }
    assert plugin("filter", "clusterctl_swarm").swarm_verdict(known, "w1", asker=asker)["healthy"] is healthy


@pytest.mark.parametrize("awaited, healthy", [(["w1"], True), ([], False)])
def test_a_drained_node_that_is_active_already_passes_only_if_services_wait_for_it(plugin, awaited, healthy):
    witness = {
        "members": [member(swarm_node("m1", Leader=True)), dict(member(paused_by_a_drain()), availability="active")]
    }
    known = {
        "w1": {
            "swarm_seen": {"state": "active", "node_id": "id-w1"},
            "clusterctl_role": "worker",
            "swarm_witness": witness,
            "clusterctl_availability": "drain",
            "clusterctl_awaited": awaited,
        }
    }
    assert plugin("filter", "clusterctl_swarm").swarm_verdict(known, "w1")["healthy"] is healthy
