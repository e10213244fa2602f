"""When the daemon runs guards.yml, and what waits for it. The stand-in has guards for the services in its `volumes`."""

import json
import pathlib
import re
from typing import Any, Dict, List

import pytest
import released_state
from adopting import look, member, put_members
from harness import Daemon, wait_for
from looking import looks, start_looking, turn_looks_on, wait_for_checks, wait_for_looks
from test_maintenance import ok
from working import do

OFFER = "clusterctl cluster update --guards on"
WAITING = "waiting for the guards of volumes"
DB = ["db"]
UPDATES = {"*": [f"updates:{name}:openssl" for name in ("m1", "m3", "w1")]}


def runs(daemon: Daemon) -> List[Dict[str, Any]]:
    """Returns the variables of each run, with its `targets` and its `call`."""
    found = []
    for call in daemon.double.calls("guards"):
        inventory = json.loads(
            (call["dir"] / "inventory.json").read_text(), object_hook=lambda o: o.get("__ansible_unsafe", o)
        )
        found.append(dict(inventory["all"]["vars"], targets=sorted(call["targets"]), call=call))
    return found


def modes(daemon: Daemon) -> List[str]:
    return [run["clusterctl_guards"] for run in runs(daemon)]


def standing(daemon: Daemon) -> List[str]:
    path = daemon.double.directory / "guards.json"
    return json.loads(path.read_text()) if path.exists() else []


def setting(daemon: Daemon) -> str:
    return daemon.get("/v1/cluster").ok()["guards"]


def messages(daemon: Daemon) -> List[str]:
    return [event["message"] for event in daemon.get("/v1/events").ok()["events"]]


def warnings(job: Dict[str, Any]) -> Dict[str, str]:
    return {one["code"]: one["message"] for one in job["warnings"]}


def wait_until_idle(daemon: Daemon) -> None:
    wait_for(lambda: not list((daemon.state_dir / "runs").glob("survey-*")), "the run to end")


def by_hand(daemon: Daemon) -> Dict[str, Any]:
    put_members(daemon, {"m9": member("m9", "198.51.100.9"), "w9": member("w9", "198.51.100.10")})
    return daemon.wait(daemon.submit("adopt", adoption=look(daemon, "198.51.100.9")["id"])["id"], "succeeded")


@pytest.fixture(name="off")
def cluster_without_the_setting(cluster: Daemon) -> Daemon:
    cluster.double.orders(volumes=DB)
    ok(cluster.cli("cluster", "update", "--guards", "off"))
    wait_for(lambda: modes(cluster) == ["off"], "the run for the new setting")
    wait_until_idle(cluster)
    (cluster.double.directory / "guard-calls").rename(cluster.double.directory / "earlier-guard-calls")
    return cluster


@pytest.fixture(name="watched")
def guarded_cluster_with_looks(cluster: Daemon) -> Daemon:
    cluster.double.orders(volumes=DB)
    start_looking(cluster)
    wait_for(lambda: standing(cluster) == DB, "the first guards")
    wait_until_idle(cluster)
    return cluster


def test_the_setting_is_on_by_default_and_the_first_commission_guards_the_new_nodes(fleet: Daemon) -> None:
    assert setting(fleet) == "on"
    fleet.commission("m1", "w1")
    assert wait_for(lambda: runs(fleet), "the run after the job")[0]["targets"] == ["m1", "w1"]
    assert setting(fleet.restart()) == "on" and re.search(r"Guards:? +on\n", ok(fleet.cli("cluster", "info")))


def test_the_first_commission_keeps_the_choice_of_an_operator(fleet: Daemon) -> None:
    ok(fleet.cli("cluster", "update", "--guards", "off"))
    fleet.commission("m1")
    assert setting(fleet) == "off"


@pytest.mark.parametrize("release", ["367425e8", "2640e146"])
def test_a_cluster_of_an_earlier_release_is_guarded_without_a_command(stopped: Daemon, release: str) -> None:
    released_state.restore(pathlib.Path(__file__).with_name("released") / release, stopped)
    stopped.double.orders(volumes=DB)
    assert setting(turn_looks_on(stopped).start()) == "on"
    wait_for(lambda: standing(stopped) == DB, "the first guards")


def test_an_unknown_value_is_refused_and_a_change_is_in_the_audit(cluster: Daemon) -> None:
    for value in ("founded", "", True):
        cluster.send("PATCH", "/v1/cluster", {"guards": value}).problem(400)
    assert setting(cluster) == "on"
    cluster.send("PATCH", "/v1/cluster", {"guards": "off"}).ok()
    assert "guards: on → off" in json.dumps(cluster.get("/v1/audit").ok(), ensure_ascii=False)


def test_an_adoption_by_a_new_controller_lifts_no_guard_and_places_the_missing_ones(daemon: Daemon) -> None:
    (daemon.double.directory / "guards.json").write_text(json.dumps(DB))
    assert "guards_off" not in warnings(by_hand(daemon)) and setting(daemon) == "on"
    daemon.double.orders(volumes=DB + ["shop"])
    start_looking(daemon)
    wait_for(lambda: standing(daemon) == ["db", "shop"], "the new guard")
    assert set(modes(daemon)) == {"on"}


def test_an_adoption_keeps_the_choice_of_an_operator_and_offers_the_guards(daemon: Daemon) -> None:
    ok(daemon.cli("cluster", "update", "--guards", "off"))
    job = by_hand(daemon)
    assert setting(daemon) == "off" and OFFER in ok(daemon.cli("job", "inspect", job["id"]))


def test_the_patch_policy_offers_the_setting_while_it_is_off(cluster: Daemon) -> None:
    def shown() -> str:
        done = cluster.cli("cluster", "patch-policy")
        return done.stdout + done.stderr

    cluster.send("PATCH", "/v1/patch-policy", {"days": "sun", "window": "02:00-05:00", "time_zone": "UTC"}).ok()
    assert OFFER not in shown()
    cluster.send("PATCH", "/v1/cluster", {"guards": "off"}).ok()
    assert OFFER in shown()


def test_a_rolling_job_places_guards_once_with_its_own_logins_and_lifts_them_afterwards(off: Daemon) -> None:
    off.double.orders(
        volumes=DB + ["cache"], guards=["gate:placed", "notice:unguarded:logs has a bind mount"], reboot="gate:booted"
    )
    before = len(off.double.calls("availability"))
    job = off.submit("reboot", nodes=["m3", "w1"], leave_data=["cache"])["id"]
    off.double.wait_gate("placed")
    assert len(off.double.calls("availability")) == before
    off.double.open_gate("placed")
    off.double.wait_gate("booted")
    assert standing(off) == DB
    off.double.open_gate("booted")
    assert "logs has a bind mount" in warnings(off.wait(job, "succeeded"))["unguarded"]
    wait_for(lambda: not standing(off), "the guards to be lifted")
    first = runs(off)[0]
    assert (
        modes(off) == ["job", "off"]
        and first["targets"] == ["m1", "m2", "m3", "w1"]
        and first["clusterctl_leave_data"] == ["cache"]
    )
    assert (
        len({call["env"]["ANSIBLE_SSH_CONTROL_PATH_DIR"] for call in (first["call"], off.double.calls("reboot")[0])})
        == 1
    )
    assert [one["kind"] for one in off.get("/v1/jobs").ok()["jobs"]] == ["reboot", "commission"]


def test_a_paused_job_keeps_its_guards_and_renews_them_when_it_is_resumed(off: Daemon) -> None:
    off.double.orders(volumes=DB, **UPDATES)
    job = off.submit("patch", nodes=["m3", "w1"], canary=1)["id"]
    wait_for(lambda: off.job(job)["state"] == "paused", "the pause")
    assert modes(off) == ["job"] and standing(off) == DB
    off.restart().send("POST", f"/v1/jobs/{job}/resume", {}).ok(202)
    off.wait(job, "succeeded")
    wait_for(lambda: modes(off) == ["job", "job", "off"], "the last run")


def test_a_waiting_job_says_so_and_can_be_cancelled(watched: Daemon) -> None:
    watched.double.orders(volumes=DB, guards="gate:never")
    job = watched.submit("drain", nodes=["w1"])["id"]
    wait_for(lambda: WAITING in messages(watched), "the job to say what it waits for")
    watched.send("POST", f"/v1/jobs/{job}/cancel", {}).ok(202)
    watched.wait(job, "cancelled")
    assert not watched.double.calls("availability")


def test_a_drain_goes_on_with_a_warning_if_the_run_fails(cluster: Daemon) -> None:
    cluster.double.orders(guards="fail:2")
    assert "the double was told to fail" in warnings(do(cluster, "drain", "w1"))["guards_failed"]


def test_a_patch_installs_nothing_if_the_run_fails_and_can_be_resumed(cluster: Daemon) -> None:
    cluster.double.orders(guards="fail:2", **UPDATES)
    job = do(cluster, "patch", "w1", state="failed")
    assert (
        job["reason"] == "guards_failed"
        and not cluster.double.calls("patch")
        and cluster.lifecycle("w1") == "Allocated"
    )
    cluster.double.orders(**UPDATES)
    ok(cluster.cli("job", "resume", job["id"]))
    assert cluster.double.calls("patch")


def test_a_run_has_to_pass_the_gate_of_each_node(cluster: Daemon) -> None:
    do(cluster, "drain", "w1")
    hosts = cluster.double.variables("guards")
    assert {one["clusterctl_gate"].split()[0] for one in hosts.values()} == {"claim"}


def test_a_new_service_gets_one_run_without_a_job_or_an_event(watched: Daemon) -> None:
    events = messages(watched)
    wait_for_looks(watched, "m1", 3)
    assert modes(watched) == ["on"]
    watched.double.orders(volumes=DB + ["shop"])
    wait_for(lambda: standing(watched) == ["db", "shop"], "the new guard")
    wait_for_looks(watched, "m1", 3)
    assert modes(watched) == ["on", "on"] and messages(watched) == events


@pytest.mark.full
def test_a_new_service_is_guarded_while_a_job_works_on_the_only_manager(fleet: Daemon) -> None:
    fleet.commission("m1", "w1")
    fleet.double.orders(volumes=[], patch="gate:patched", **UPDATES)
    job = start_looking(fleet).submit("patch", nodes=["m1"], allow_outage=True, leave_data=["cache"])["id"]
    fleet.double.wait_gate("patched")
    wait_for_looks(fleet, "m1", 3)
    fleet.double.orders(volumes=DB + ["cache"])
    wait_for(lambda: standing(fleet) == DB, "the new guard")
    request = looks(fleet, "m1")[-1]["request"]
    assert (request["guards"], request["leave_data"]) == ("on", ["cache"])
    fleet.double.open_gate("patched")
    fleet.wait(job, "succeeded")


def test_a_look_that_has_found_nothing_to_guard_spares_a_pause_its_run_but_not_a_later_drain(cluster: Daemon) -> None:
    cluster.double.orders(volumes=[])
    do(start_looking(cluster, manager_interval=5, node_interval=10), "pause", "w1")
    assert not runs(cluster)
    cluster.double.orders(volumes=DB, availability="left:w1:drained:web.1")
    job = cluster.submit("drain", nodes=["w1"])["id"]
    cluster.double.wait_gate("drained")
    assert standing(cluster) == DB
    cluster.double.open_gate("drained")
    cluster.wait(job, "succeeded")


def test_a_pause_and_an_activation_need_no_run_while_all_guards_stand_but_a_drained_node_does(watched: Daemon) -> None:
    def runs_during(kind: str) -> int:
        before = len(runs(watched))
        do(watched, kind, "w1")
        return len(runs(watched)) - before

    wait_for_looks(watched, "m1", 2)
    assert [runs_during(kind) for kind in ("pause", "activate", "pause", "activate")] == [0, 0, 0, 0]
    assert runs_during("drain") and runs_during("activate")


@pytest.mark.full
def test_leading_needs_one_manager_and_is_repeated_only_after_a_pause(watched: Daemon) -> None:
    watched.double.orders(workloads={"guards": {"needed": True, "due": "lead db", "survey": False}})
    wait_for(lambda: len(runs(watched)) == 3, "the repetition")
    again = runs(watched)[2]
    assert (
        again["targets"] == [again["clusterctl_peer"]]
        and again["clusterctl_guards_lead"]
        and not again["clusterctl_guards_survey"]
    )


@pytest.mark.full
def test_no_run_overlaps_a_drain_and_an_activation_does_not_wait_for_that_drain(workers: Daemon) -> None:
    do(workers, "pause", "w2")
    workers.double.orders(volumes=DB, availability="left:w1:drained:web.1")
    job = start_looking(workers).submit("drain", nodes=["w1"])["id"]
    workers.double.wait_gate("drained")
    before = len(runs(workers))
    workers.double.orders(volumes=DB + ["shop"])
    do(workers, "activate", "w2")
    wait_for_looks(workers, "m1", 4)
    assert len(runs(workers)) == before
    workers.double.open_gate("drained")
    workers.wait(job, "succeeded")
    wait_for(lambda: "shop" in standing(workers), "the new guard")


@pytest.mark.full
def test_a_run_beside_a_commission_spares_the_new_node_and_pauses_none(watched: Daemon) -> None:
    watched.add("w2", "service-worker")
    watched.double.orders(volumes=DB, site="gate:joined")
    job = watched.submit("commission", nodes=["w2"])["id"]
    watched.double.wait_gate("joined")
    watched.double.orders(volumes=DB + ["shop"])
    wait_for(lambda: "shop" in standing(watched), "the new guard")
    assert "w2" not in runs(watched)[-1]["targets"] and not runs(watched)[-1]["clusterctl_guards_lead"]
    watched.double.open_gate("joined")
    watched.wait(job, "succeeded")
    wait_for(lambda: "w2" in runs(watched)[-1]["targets"], "the run after the job")


def test_a_leaving_node_is_surveyed_first_and_gets_no_guards_afterwards(workers: Daemon) -> None:
    do(workers, "decommission", "w1")
    wait_for(lambda: len(runs(workers)) == 2, "the run after the job")
    assert ["w1" in run["targets"] for run in runs(workers)] == [True, False]


@pytest.mark.full
def test_nothing_runs_during_or_after_the_release_of_the_cluster(watched: Daemon) -> None:
    watched.double.orders(volumes=DB, check_release="gate:checked")
    job = watched.submit("release", all=True)["id"]
    watched.double.wait_gate("checked")
    watched.double.orders(volumes=DB + ["shop"])
    wait_for_looks(watched, "m1", 3)
    watched.double.open_gate("checked")
    watched.wait(job, "succeeded")
    watched.add("spare", "service-worker")
    do(watched, "check", "spare")
    assert modes(watched) == ["on"]


@pytest.mark.full
def test_a_repair_gets_no_run_before_it_and_stops_one_that_hangs(watched: Daemon) -> None:
    watched.send("PATCH", "/v1/globals", {"vars": {"swarm_unlock_key": "SWMKEY-1-x"}}).ok()
    watched.double.orders(volumes=DB + ["shop"], guards={"do": "gate:never", "times": 1})
    watched.double.wait_gate("never")
    assert "guards_failed" not in warnings(do(watched, "unlock", "m1"))
    wait_for(lambda: "shop" in standing(watched), "the next run")


@pytest.mark.full
def test_a_run_that_keeps_failing_is_a_warning_until_one_succeeds(watched: Daemon) -> None:
    watched.double.orders(volumes=DB + ["shop"], guards="fail:2")
    health = wait_for_checks(watched, "GuardsFailing")
    assert health["verdict"] == "warning" and "the double was told to fail" in json.dumps(health["checks"])
    watched.double.orders(volumes=DB + ["shop"])
    wait_for_checks(watched)
    assert "shop" in standing(watched)
