"""A node for which a service waits is activated in its verification, and a job looks at the managers only where it has
not just seen them.
"""

import pytest


def ended(daemon, kind, nodes, state="succeeded", **request):
    return daemon.wait(daemon.submit(kind, nodes=nodes, **request)["id"], state)


def told(daemon, playbook, name):
    """Returns a variable of the playbook's last run, or None."""
    return daemon.double.run_variables(playbook).get(name)


def state_of(daemon, name):
    status = daemon.node(name)["status"]
    return (
        status["lifecycle"],
        status["applied"]["availability"],
        daemon.double.members()[name].get("availability", "active"),
    )


def codes(job):
    return [warning["code"] for warning in job["warnings"]]


def test_a_reboot_names_only_the_node_for_which_a_service_waits(workers):
    workers.double.orders(availability="waits:w1:db")
    ended(workers, "reboot", ["w1"])
    assert told(workers, "reboot", "clusterctl_awaited") == told(workers, "verify", "clusterctl_awaited") == ["w1"]
    assert told(workers, "verify", "clusterctl_has_restarted") and state_of(workers, "w1") == (
        "Allocated",
        "active",
        "active",
    )
    ended(workers, "reboot", ["w2"])
    assert told(workers, "reboot", "clusterctl_awaited") is told(workers, "verify", "clusterctl_awaited") is None


def test_a_later_fault_stops_the_reboot_and_leaves_the_database_running(workers):
    workers.double.orders(availability="waits:w1:db", verify="unhealthy:w1:base")
    job = ended(workers, "reboot", ["w1", "w2"], "failed", max_unavailable="1")
    assert state_of(workers, "w1") == ("Maintenance", "active", "active") and "runs_tasks" in codes(job)
    assert workers.double.playbooks()[-2:] == ["reboot", "verify"]
    workers.double.orders()
    ended(workers, "maintenance-exit", ["w1"])
    assert state_of(workers, "w1") == ("Allocated", "active", "active")


def test_a_node_with_a_broken_engine_stays_drained(workers):
    workers.double.orders(availability="waits:w1:db", verify="unhealthy:w1:docker")
    job = ended(workers, "reboot", ["w1"], "failed")
    assert state_of(workers, "w1") == ("Maintenance", "drain", "drain") and "runs_tasks" not in codes(job)


def test_a_node_that_comes_back_with_a_cut_overlay_stays_drained_unless_the_cut_is_known(workers):
    workers.double.orders(verify="warning:w1:swarm:port_closed:the port 4789/udp of w1 is closed")
    for kind in ("reboot", "maintenance-exit"):
        assert ended(workers, kind, ["w1"], "failed")["nodes"][0]["code"] == "port_closed"
        assert state_of(workers, "w1") == ("Maintenance", "drain", "drain")
    ended(workers, "verify", ["w1"], "failed")
    ended(workers, "maintenance-exit", ["w1"])


@pytest.mark.parametrize(
    "fault, state, after", [([], "succeeded", "Allocated"), (["unhealthy:w1:base"], "failed", "Maintenance")]
)
def test_the_end_of_a_maintenance_activates_the_node_in_its_verification(workers, fault, state, after):
    workers.double.orders(availability="waits:w1:db", verify=fault)
    ended(workers, "maintenance-enter", ["w1"])
    job = ended(workers, "maintenance-exit", ["w1"], state)
    assert told(workers, "verify", "clusterctl_awaited") == ["w1"] and not told(
        workers, "verify", "clusterctl_has_restarted"
    )
    assert state_of(workers, "w1") == (after, "active", "active") and ("runs_tasks" in codes(job)) == bool(fault)


def test_a_node_that_a_failed_exit_has_left_active_is_not_rebooted_without_a_drain(workers):
    workers.double.orders(availability="waits:w1:db", verify="unhealthy:w1:base")
    ended(workers, "maintenance-enter", ["w1"])
    ended(workers, "maintenance-exit", ["w1"], "failed")
    assert (
        "maintenance enter w1"
        in workers.send("POST", "/v1/jobs", {"kind": "reboot", "nodes": ["w1"]}).problem(409, "in_service")["hint"]
    )
    workers.double.orders(availability="waits:w1:db")
    ended(workers, "maintenance-enter", ["w1"])
    ended(workers, "reboot", ["w1"])
    assert state_of(workers, "w1") == ("Maintenance", "drain", "drain")


def test_a_resumed_reboot_that_fails_after_the_activation_records_the_node_as_active(workers):
    workers.double.orders(availability="waits:w1:db", verify="unhealthy:w1:docker")
    first = ended(workers, "reboot", ["w1"], "failed")
    workers.double.orders(availability="waits:w1:db", verify="unhealthy:w1:base")
    assert workers.cli("job", "resume", first["id"]).returncode != 0
    assert state_of(workers, "w1") == ("Maintenance", "active", "active") and "runs_tasks" in codes(workers.job("last"))


def test_a_known_closed_port_of_etcd_does_not_hide_a_cut_overlay(cluster):
    known = "warning:m2:etcd:port_closed:the port 2380/tcp of m2 is closed"
    cluster.double.orders(verify=known)
    ended(cluster, "verify", ["m2"], "failed")
    cluster.double.orders(verify=[known, "warning:m2:swarm:port_closed:the port 4789/udp of m2 is closed"])
    assert "4789" in ended(cluster, "reboot", ["m2"], "failed")["nodes"][0]["message"]


def test_an_update_activates_the_node_in_the_run_that_changes_it(workers):
    workers.double.orders(availability="waits:w1:db")
    ended(workers, "update", ["w1"], drain="always")
    assert told(workers, "site", "clusterctl_awaited") == ["w1"] and state_of(workers, "w1") == (
        "Allocated",
        "active",
        "active",
    )


def test_a_verification_of_its_own_expects_the_availability_that_the_update_has_set(workers):
    workers.double.orders(availability="waits:w1:db", site="unhealthy:w1:base")
    ended(workers, "update", ["w1"], drain="always")
    assert (
        workers.double.variables("verify")["w1"]["clusterctl_availability"] == "active"
        and told(workers, "verify", "clusterctl_awaited") is None
    )


def test_a_node_that_was_paused_is_not_activated(workers):
    ended(workers, "pause", ["w1"])
    workers.double.orders(availability="waits:w1:db")
    ended(workers, "reboot", ["w1"])
    assert told(workers, "verify", "clusterctl_awaited") is None and state_of(workers, "w1") == (
        "Allocated",
        "pause",
        "pause",
    )


def observations(job):
    """Returns for each observation whether it had a run."""
    return [
        bool(stage.get("run"))
        for stage in job["stages"]
        if stage["name"] == "observe" and stage["state"] == "succeeded"
    ]


def test_a_rolling_reboot_observes_once_before_each_manager_stops(cluster):
    assert observations(ended(cluster, "reboot", ["m1", "m2", "m3"])) == [True, True, False, True, False, True]


def test_without_a_second_observation_each_one_has_its_run(fleet):
    fleet.send("PATCH", "/v1/globals", {"vars": {"vip_provider": "external"}}).ok()
    fleet.commission("m1", "m2", "m3", "w1")
    assert observations(ended(fleet, "reboot", ["m1", "m2", "m3"])) == [True, True, True]


def test_a_manager_that_a_verification_misses_stops_the_job_before_the_next_drain(cluster):
    cluster.double.orders(reboot="gate:rebooting")
    job = cluster.submit("reboot", nodes=["m2", "m3"])["id"]
    cluster.double.wait_gate("rebooting")
    cluster.double.orders(down=["m1"])
    cluster.double.open_gate("rebooting")
    job = cluster.wait(job, "failed")
    assert job["reason"] == "quorum_lost" and observations(job) == [True, True, True]
    assert [stage["name"] for stage in job["stages"] if stage.get("run")].count("drain") == 1
