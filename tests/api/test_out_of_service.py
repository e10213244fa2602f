"""Every kind of work takes a node out of service in the same way, and only if it has to."""

import pathlib
import shutil
import tempfile

import pytest

from conftest import add_fleet
from hardware import UcsManager, add_bmc, blades
from harness import Daemon
from test_cluster_backup import with_modes
from test_drift import reasons
from test_maintenance import availability, in_service
from working import do, inventory_of, outcomes, plan_of, said, stages_run, told, warnings_of

VARIABLES = {
    "haproxy_on": "managers",
    "registry_provider": "distribution",
    "registry_address": "10.0.0.101:5000",
    "registry_vip": "10.0.0.101",
    "dtr_storage": "nfs",
}
PARTS = {"haproxy_agent": "balancer", "registry_vip": "registry's address", "ucarp": "managers' address"}
DISRUPTIONS = ("reboot", "site", "upgrade", "cleanup", "boot")
# A manager, a node of the registry and a plain worker leave and return by these steps.
OUT = {
    "m2": ["balancer out", "managers' address out", "drain"],
    "r1": ["registry's address out", "balancer out", "drain"],
    "w1": ["balancer out", "drain"],
}
BACK = {
    "m2": ["managers' address in", "balancer in", "active"],
    "r1": ["registry's address in", "balancer in", "active"],
    "w1": ["balancer in", "active"],
}


@pytest.fixture(scope="module", name="made")
def stopped_cluster_with_load_balancers_and_a_registry():
    daemon = Daemon(pathlib.Path(tempfile.mkdtemp(prefix="d")))
    try:
        add_fleet(daemon.start())
        daemon.send("PATCH", "/v1/globals", {"vars": VARIABLES}).ok()
        daemon.send("PATCH", "/v1/cluster", {"max_unavailable": 2}).ok()
        daemon.add("r1", "service-worker", capabilities=["dtr-controller"])
        daemon.add("r2", "service-worker", capabilities=["dtr-replica"])
        daemon.commission("m1", "m2", "m3", "w1", "r1", "r2")
        daemon.stop()
        yield daemon
    finally:
        daemon.end()
        shutil.rmtree(daemon.directory, ignore_errors=True)


@pytest.fixture(name="site")
def running_copy(made, stopped):
    return stopped.take_over(made).start()


def steps(daemon, node, jobs):
    """Returns what the runs of these jobs have changed on the node, in order."""
    runs = {stage["run"] for job in jobs for stage in job["stages"]}
    out, aside = [], set()
    for call in daemon.double.calls():
        playbook, variables, targets = inventory_of(call)
        if call["env"]["CLUSTERCTL_RUN_ID"] not in runs or node not in targets:
            continue
        given = {**variables, **targets[node]}
        if playbook == "availability":
            out.append(given["clusterctl_availability"])
        elif playbook in DISRUPTIONS:
            out.append(playbook)
        elif playbook == "handover":
            for service in given["clusterctl_services"]:
                opened = service in PARTS and service in (given.get("clusterctl_only_services") or PARTS)
                if opened and given["clusterctl_in_service"] == (service in aside):
                    aside ^= {service}
                    out.append(PARTS[service] + (" out" if service in aside else " in"))
    return [step for step in out if step != "pause"]


def assert_steps(daemon, jobs, work, nodes=tuple(OUT), returns=True):
    assert {node: steps(daemon, node, jobs) for node in nodes} == {
        node: OUT[node] + work + (BACK[node] if returns else []) for node in nodes
    }


@pytest.mark.parametrize(
    "kind, fields, work",
    [
        ("reboot", {}, "reboot"),
        ("update", {}, "site"),
        pytest.param("patch", {}, "reboot", marks=pytest.mark.full),
        pytest.param(
            "service-upgrade", {"services": ["docker"], "version": "24.0.7"}, "upgrade", marks=pytest.mark.full
        ),
    ],
)
def test_work_in_batches_takes_each_node_out_and_brings_it_back_in_order(site, kind, fields, work):
    site.double.orders(
        **{
            "*": [
                order for node in OUT for order in (f"updates:{node}:linux-image", f"differs:{node}:docker:daemon.json")
            ]
        }
    )
    assert_steps(site, [do(site, kind, *OUT, **fields)], [work])
    for node in OUT:
        in_service(site, node)


def test_a_maintenance_takes_the_same_way_in_two_jobs(site):
    entered = do(site, "maintenance-enter", *OUT)
    assert_steps(site, [entered], [], returns=False)
    assert_steps(site, [entered, do(site, "maintenance-exit", *OUT)], [])


def test_a_decommission_takes_the_way_out(site):
    assert_steps(site, [do(site, "decommission", *OUT)], ["cleanup"], returns=False)


@pytest.mark.full
def test_a_replaced_manager_takes_the_way_out(site):
    site.add("m9", "service-master")
    assert_steps(site, [do(site, "replace", "m2", **{"with": "m9"})], ["cleanup"], ["m2"], returns=False)


@pytest.mark.full
def test_a_power_cycle_takes_the_same_way(site):
    with UcsManager(blades(*OUT)) as ucs:
        site.config["ansible"]["env"]["CLUSTERCTL_BMC_WAIT"] = "0.5"
        add_bmc(site.restart(), ucs)
        assert_steps(site, [do(site, "power-cycle", *OUT)], ["boot"])


@pytest.mark.full
def test_a_backup_that_stops_an_engine_takes_the_same_way(site):
    job = do(with_modes(site, swarm="stops_member", etcd="live"), "backup")
    assert steps(site, "m2", [job]) == OUT["m2"] + BACK["m2"]
    assert stages_run(job)[-7:] == ["withdraw", "handover", "drain", "offline-backup", "verify", "takeback", "restore"]


def test_a_drained_worker_stays_out_of_the_load_balancers_until_it_is_activated(site):
    jobs = [do(site, "drain", *OUT)]
    assert steps(site, "m2", jobs) == ["balancer out", "drain", "balancer in"], "a manager goes on serving"
    assert steps(site, "r1", jobs) == OUT["r1"] + BACK["r1"][:-1], "so does the registry"
    jobs.append(do(site, "reboot", "w1"))
    assert steps(site, "w1", jobs) == ["balancer out", "drain", "drain", "reboot", "drain"]
    jobs.append(do(site, "activate", *OUT))
    assert steps(site, "w1", jobs)[-2:] == BACK["w1"]


def test_a_node_that_has_died_unnoticed_is_drained_all_the_same(site):
    site.double.orders(down=["w1"])
    job = do(site, "drain", "w1")
    assert (
        availability(site, "w1") == "drain"
        and "the stage withdraw on w1 has failed" in warnings_of(job, "stage_failed")[0]
    )


def test_a_refused_drain_puts_the_node_back_into_the_load_balancers(site):
    site.double.orders(availability="blocked:w1")
    for kind in ("drain", "reboot"):
        assert sorted(steps(site, "w1", [do(site, kind, "w1", state="failed")])) == sorted(OUT["w1"] + BACK["w1"]), kind
        in_service(site, "w1")


def test_a_drain_that_gives_up_halfway_and_is_kept_leaves_the_node_paused(cluster):
    cluster.double.orders(availability=["blocked:w1", "paused:w1"])
    do(cluster, "drain", "w1", state="failed", keep_on_failure=True)
    assert cluster.node("w1")["status"]["applied"]["availability"] == availability(cluster, "w1") == "pause"


def test_a_handover_that_fails_stops_a_reboot_but_no_removal(cluster):
    cluster.double.orders(handover=[{"do": "fail-host:m2:ucarp:nobody answers", "times": 1}])
    assert "reboot" not in stages_run(do(cluster, "reboot", "m2", state="failed"))
    cluster.double.orders(handover="fail-host:m3:ucarp:nobody answers")
    job = do(cluster, "decommission", "m3")
    assert outcomes(job) == {"m3": "succeeded"} and "nobody answers" in warnings_of(job, "stage_failed")[0]


def test_plan_and_result_name_the_service_that_is_interrupted(cluster):
    cluster.double.orders(**{"*": "single:w1:db"})
    plan = said(cluster.cli("node", "reboot", "w1", "--plan"))
    assert (
        "a drain of w1 interrupts db" in plan
        and "Tasks leave a few at a time, and are spread again at the end." in plan
    )
    assert warnings_of(do(cluster, "reboot", "w1"), "will_interrupt") == [
        "a drain of w1 interrupts db (it has one replica)"
    ]


def test_the_options_of_a_drain_reach_its_run(cluster):
    assert cluster.cli("node", "drain", "w1", "--abrupt", "--change-services", "--yes").returncode == 0
    assert (
        told(cluster, "availability")["clusterctl_abrupt"]
        and told(cluster, "availability")["clusterctl_change_services"]
    )
    do(cluster, "activate", "w1")
    do(cluster, "drain", "w1")
    assert not {"clusterctl_abrupt", "clusterctl_change_services"} & set(told(cluster, "availability"))


@pytest.mark.parametrize("kinds", [["reboot"], ["maintenance-enter", "maintenance-exit"]], ids=lambda kinds: kinds[0])
def test_the_way_back_is_told_which_plain_containers_ran_before(cluster, kinds):
    cluster.double.orders(availability="container:w1:cache")
    for kind in kinds:
        do(cluster, kind, "w1")
        cluster.restart()
    assert told(cluster, "availability")["clusterctl_departures"]["w1"]["containers"] == [{"id": "0", "name": "cache"}]


def test_the_variables_of_a_registry_go_out_without_a_drain(cluster):
    cluster.send(
        "PATCH", "/v1/globals", {"vars": {"registry_address": "registry.example.com", "registry_provider": "external"}}
    ).ok()
    assert "drain" not in [stage["name"] for stage in plan_of(cluster, "update")["stages"]]
    cluster.double.orders(check=[f"differs:{node}:registry:the login is missing" for node in ("m1", "m2", "m3", "w1")])
    assert set(stages_run(do(cluster, "update"))) == {"check", "site", "verify"} and reasons(cluster, "Drifted") == {}
    cluster.send(
        "PATCH", "/v1/globals", {"vars": {"registry_user": "ann", "registry_password": "a-long-password"}}
    ).ok()
    assert "drain" not in [stage["name"] for stage in plan_of(cluster, "update")["stages"]]


def test_the_installed_revision_of_a_package_is_no_offer_and_needs_no_upgrade(cluster):
    running = cluster.node("m1")["status"]["services"]["etcd"]["version"]
    cluster.double.orders(verify=[f"offered:etcd:{running}-4", f"installed:etcd:{running}-4"])
    do(cluster, "verify")
    (etcd,) = (row for row in cluster.get("/v1/services").ok()["services"] if row["name"] == "etcd")
    assert etcd["offered"] == []
    assert stages_run(do(cluster, "service-upgrade", services=["etcd"], version=running + "-4")) == ["verify"]


def test_a_plan_names_the_move_of_the_address_and_a_handover_knows_that_a_drain_follows(site):
    notes = [
        note
        for name in ("m1", "m2", "w1")
        for note in plan_of(site, "drain", nodes=[name]).get("notes", [])
        if "virtual address" in note
    ]
    assert notes == ["The virtual address moves from m1 to an active manager."]
    do(site, "maintenance-enter", "m1", reason="new memory")
    assert told(site, "handover")["clusterctl_drained_next"] == ["m1"]
