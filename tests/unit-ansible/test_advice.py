"""The roles do not wait for accepted downtime, tell a stopped engine once, and know what IPv6 cannot do."""

import pytest
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.dtr_web import Web
from test_tasks import engine, swarm, task

STRANDED = [
    task("s1", 1, "n1", "shutdown", "shutdown"),
    task("s1", 1, "", "pending", made=2, Err="no suitable node (scheduling constraints)"),
]


def test_a_second_drain_does_not_wait_for_a_task_whose_downtime_is_accepted():
    assert not swarm(engine(*STRANDED), stranded=[], accept_downtime=True).vacate()
    with pytest.raises(Problem, match="web.1 is pending: no suitable node"):
        swarm(engine(*STRANDED), stranded=[], accept_downtime=False).vacate()


def test_accepted_downtime_still_waits_for_a_task_that_has_a_place():
    with pytest.raises(Problem, match="web.1 is preparing"):
        swarm(engine(STRANDED[0], task("s1", 1, "n2", "preparing", made=2)), accept_downtime=True).vacate()


def test_a_stopped_engine_is_told_once(plugin):
    stopped = {"healthy": False, "message": "it does not answer", "cause": "stopped"}
    facts = {"clusterctl_service_" + name: stopped for name in ("docker", "etcd", "swarm")}
    lines = plugin("filter", "clusterctl").clusterctl_unhealthy(facts, ["docker", "etcd", "swarm"])
    assert lines == ["docker: it does not answer", "etcd: it does not answer"]


def test_a_replica_is_named_with_its_ipv6_address_in_brackets():
    assert Web("fd00::11", 443, "registry", None).place == "[fd00::11]:443"


@pytest.mark.parametrize(
    "manager, mine, here, text",
    [
        ({"ansible_host": "10.0.0.1"}, {}, {}, "uses IPv6 (fd00::2) and the manager m1 uses IPv4 (10.0.0.1)"),
        ({"ansible_host": "m1.example.com", "clusterctl_node": {"address": "10.0.0.1"}}, {}, {}, "cannot mix them"),
        (
            {"ansible_host": "fd00::1"},
            {},
            {"version": "20.10.24+dfsg1"},
            "Docker 20.10.24+dfsg1 cannot run overlay networks over IPv6",
        ),
        ({"ansible_host": "fd00::1"}, {"docker_version": "5:24.0.7-1"}, {}, "cannot run overlay networks"),
        ({"ansible_host": "fd00::1"}, {"docker_version": "26.1"}, {"version": "20.10"}, ""),
        ({"ansible_host": "fd00::1"}, {}, {"version": ""}, ""),
        ({"ansible_host": "10.0.0.1"}, {"swarm_data_address": "10.0.0.2"}, {"version": "20.10"}, ""),
        ({"ansible_host": "10.0.0.1"}, {"swarm_data_address": "eth1"}, {}, ""),
        ({"ansible_host": "10.0.0.1", "control_interface": "eth1"}, {}, {}, ""),
        ({"ansible_host": "10.0.0.1"}, {"clusterctl_existing": ""}, {"version": "20.10"}, ""),
        ({"ansible_host": "10.0.0.1"}, {}, {"state": "active"}, ""),
        ({}, {"clusterctl_managers": ["w1"]}, {"version": "20.10"}, ""),
    ],
)
def test_only_a_new_node_is_refused_for_its_address_family(plugin, manager, mine, here, text):
    hostvars = {
        "m1": manager,
        "w1": {
            "clusterctl_managers": ["m1"],
            "clusterctl_existing": "refuse",
            "clusterctl_node": {"address": "fd00::2"},
            **mine,
        },
    }
    found = plugin("filter", "swarm_families").swarm_family_problems(here, hostvars, "w1")
    assert [text in problem["message"] for problem in found] == [True] * bool(text)


@pytest.mark.parametrize(
    "addr, version, chosen, codes",
    [
        ("fd00::2", "20.10.24", "", ["address_family"]),
        ("fd00::2", "25.0.0", "", []),
        ("10.0.0.2", "20.10.24", "", []),
        ("fd00::2", "20.10.24", "10.0.0.2", []),
    ],
)
def test_verify_warns_of_an_engine_that_is_too_old_for_ipv6(plugin, addr, version, chosen, codes):
    fact = plugin("filter", "swarm_families").swarm_with_family_warning(
        {"healthy": True}, {"addr": addr, "version": version}, chosen
    )
    assert fact["healthy"] and [warning["code"] for warning in fact.get("warnings", [])] == codes
