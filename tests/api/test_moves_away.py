"""A job that drains moves the services with data first, if its request or their label asks for that."""

import pathlib
from typing import Any

import pytest
from mail_server import MailServer

from callers import holder
from harness import wait_for
from looking import start_looking, turn_looks_on, with_data
from patch_windows import open_window, report_of
from test_maintenance import in_service
from working import do, inventory_of, plan_of, resume, said, stages_run, told, wait_for_event, warnings_of

MANAGERS = ["m1", "m2", "m3"]
SCHEDULE = ["--days", "sun", "--window", "02:00-05:00", "--time-zone", "UTC"]
ROW = ["row:w1:db:waits", "size:w1:db:2147483648"]


def variables_of_runs(daemon: Any, playbook: str) -> list[dict[str, Any]]:
    return [inventory_of(call)[1] for call in daemon.double.calls(playbook)]


def plans_a_move(daemon: Any) -> bool:
    return "move-data" in [stage["name"] for stage in plan_of(daemon, "reboot", nodes=["w1"])["stages"]]


def test_a_reboot_prefers_finished_nodes_and_copies_ahead_for_the_next_batch(workers: Any) -> None:
    do(workers, "pause", "m2", "m3")
    workers.double.orders(move_data="data:w1:db")
    job = do(workers, "reboot", "w1", "w2", "w3", move_data=True, copy_binds=True)
    assert stages_run(job).count("move-data") == 3
    assert stages_run(job)[:4] == ["check-boot", "move-data", "drain", "reboot"]
    moves, reboots = variables_of_runs(workers, "move_data"), variables_of_runs(workers, "reboot")
    assert [(one["clusterctl_move_to"], one["clusterctl_move_first"]) for one in moves] == [
        (["w4", "m1", "w3", "w2"], ["w4", "m1"]),
        (["w1", "w4", "m1", "w3"], ["w1", "w4", "m1"]),
        (["w1", "w2", "w4", "m1"], ["w1", "w2", "w4", "m1"]),
    ]
    assert [(one.get("clusterctl_copy_next"), one.get("clusterctl_move_to")) for one in reboots] == [
        (["w2"], ["w4", "m1", "w3"]),
        (["w3"], ["w1", "w4", "m1"]),
        (None, None),
    ]
    for one in moves + reboots[:2]:
        assert one["clusterctl_move_returns"] and one["clusterctl_move_data"] and one["clusterctl_copy_binds"]
        assert "clusterctl_job_removes" not in one
    assert warnings_of(job, "data_moved") == ["db is now on w4"]
    assert "db was down for 3s." in job["summary"]["text"]


def test_a_job_that_nobody_asks_to_move_has_no_such_run(cluster: Any) -> None:
    do(cluster, "reboot", "m2", "w1")
    assert not cluster.double.calls("move_data")
    assert not [name for name in told(cluster, "reboot", 0) if "move" in name or "copy" in name]


def test_a_patch_moves_only_off_a_node_that_needs_a_reboot(workers: Any) -> None:
    workers.double.orders(**{"*": ["updates:w1:exim4", "updates:w2:linux-image", "updates:w4:linux-image"]})
    do(workers, "patch", "w1", "w2", "w3", "w4", move_data=True)
    assert [call["targets"] for call in workers.double.calls("move_data")] == [["w2"], ["w4"]]
    assert told(workers, "move_data", 0)["clusterctl_move_first"] == ["w1", "w3", *MANAGERS]
    assert told(workers, "reboot", 0)["clusterctl_copy_next"] == ["w4"]


@pytest.mark.full
def test_an_update_moves_only_off_a_node_that_it_drains(cluster: Any) -> None:
    assert "move-data" not in stages_run(do(cluster, "update", "w1", move_data=True))
    assert stages_run(do(cluster, "update", "w1", drain="always", move_data=True))[1:3] == ["move-data", "drain"]


@pytest.mark.parametrize("kind", ["drain", "maintenance-enter"])
def test_no_data_goes_to_a_node_that_the_job_leaves_out_of_service(workers: Any, kind: str) -> None:
    do(workers, kind, "w1", "w2", move_data=True, max_unavailable="2")
    assert told(workers, "move_data", 0)["clusterctl_move_to"] == ["w3", "w4", *MANAGERS]


def test_a_node_that_has_just_died_is_still_drained(cluster: Any) -> None:
    cluster.double.orders(down=["w1"])
    job = do(cluster, "drain", "w1", move_data=True)
    assert stages_run(job) == ["move-data", "drain"]
    assert warnings_of(job, "not_moved") == ["w1 does not answer, so no data has moved off it"]


def test_the_label_asks_for_moves_also_after_a_restart_and_in_a_patch_window(cluster: Any) -> None:
    cluster.double.orders(workloads={"services": [with_data("shop_db", move=True)]})
    start_looking(cluster)
    wait_for(lambda: plans_a_move(cluster), "the label to be seen")
    turn_looks_on(cluster, enabled=False).restart()
    cluster.double.orders(**{"*": "updates:w1:linux-image"})
    report_of(cluster, open_window(cluster, with_services=False))
    assert told(cluster, "move_data")["clusterctl_move_returns"]
    assert "clusterctl_move_data" not in told(cluster, "move_data")
    cluster.double.orders(workloads={"services": [with_data("shop_db", move=False)]})
    turn_looks_on(cluster).restart()
    wait_for(lambda: not plans_a_move(cluster), "the label to be gone")


@pytest.mark.full
def test_the_mail_of_a_patch_window_gives_the_downtime_and_the_new_node(cluster: Any, tmp_path: pathlib.Path) -> None:
    with MailServer(tmp_path) as server:
        cluster.config["notifications"] = [server.receiver()]
        updates = "updates:w1:linux-image"
        cluster.restart().double.orders(fetch=updates, patch=updates, move_data="data:w1:db")
        report_of(cluster, open_window(cluster, with_services=False, move_data=True))
        wait_for(lambda: server.raw, "the mail")
        assert "db was down for 3s.\r\ndb is now on m1." in server.mails[0].get_content()


@pytest.mark.parametrize("end", ["failed", "cancelled", "interrupted"])
def test_a_move_that_breaks_off_is_settled_and_nothing_is_drained(cluster: Any, end: str) -> None:
    cluster.double.orders(move_data="fail-host:w1:swarm" if end == "failed" else "gate:go:swarm")
    job_id = cluster.submit("reboot", nodes=["w1"], move_data=True)["id"]
    if end != "failed":
        cluster.double.wait_gate("go")
    if end == "cancelled":
        cluster.send("POST", f"/v1/jobs/{job_id}/cancel", {"now": True}).ok(202)
    if end == "interrupted":
        cluster.power_cut()
        cluster.start()
    assert stages_run(cluster.wait(job_id, end)) == ["check-boot", "move-data", "undo-move"]
    undo = told(cluster, "move_data")
    assert undo["clusterctl_only_undo"] and undo["clusterctl_move_to"] == MANAGERS
    assert cluster.lifecycle("w1") == "Allocated"
    cluster.double.orders()
    assert "move-data" in stages_run(cluster.wait(resume(cluster, job_id), "succeeded"))
    in_service(cluster, "w1")


@pytest.mark.full
@pytest.mark.parametrize("kind", ["drain", "maintenance-enter"])
def test_nodes_whose_move_has_failed_take_tasks_again(workers: Any, kind: str) -> None:
    workers.double.orders(move_data="fail-host:w1:swarm")
    job = do(workers, kind, "w1", "w2", move_data=True, max_unavailable="2", state="failed")
    assert "undo-move" in stages_run(job) and "drain" not in stages_run(job)
    for name in ("w1", "w2"):
        node = workers.get(f"/v1/nodes/{name}").ok()
        assert workers.lifecycle(name) == "Allocated"
        assert node["spec"]["availability"] == node["status"]["applied"]["availability"] == "active"


@pytest.mark.full
def test_a_resume_can_move_a_service_that_has_stopped_the_job(cluster: Any) -> None:
    cluster.double.orders(availability="pinned:w1:db.1")
    failed = do(cluster, "reboot", "w1", state="failed")
    cluster.double.orders()
    done = cluster.cli("job", "resume", failed["id"], "--move-data", "--yes")
    assert done.returncode == 0 and "move-data" in stages_run(cluster.job("last")), said(done)


@pytest.mark.full
def test_a_move_holds_its_destinations_and_passes_over_the_nodes_of_other_jobs(workers: Any) -> None:
    workers.double.orders(prune="gate:prune", move_data="gate:move:swarm")
    pruning = workers.submit("prune", nodes=["w2"])["id"]
    workers.double.wait_gate("prune")
    moving = workers.submit("reboot", nodes=["w1"], move_data=True)["id"]
    workers.double.wait_gate("move")
    assert told(workers, "move_data")["clusterctl_move_to"] == ["w3", "w4", *MANAGERS]
    waiting = workers.submit("prune", nodes=["w3"])["id"]
    workers.double.open_gate("prune")
    workers.wait(pruning, "succeeded")
    assert workers.job(waiting)["state"] == "queued"
    workers.double.open_gate("move")
    workers.wait(moving, "succeeded")
    workers.wait(waiting, "succeeded")


@pytest.mark.full
def test_another_move_waits_for_a_copy_that_is_made_ahead(workers: Any) -> None:
    workers.double.orders(reboot="boots:w1:boot")
    rebooting = workers.submit("reboot", nodes=["w1", "w2"], move_data=True)["id"]
    workers.double.wait_gate("boot")
    moving = workers.submit("workload-move", workloads=["db"], to="w4", **{"from": "w3"})["id"]
    wait_for_event(workers, f"waiting for job {rebooting}")
    workers.double.open_gate("boot")
    workers.wait(moving, "succeeded")
    workers.wait(rebooting, "succeeded")


def test_the_plan_gives_the_last_boot_and_the_data_to_copy(cluster: Any) -> None:
    def cost(*options: str) -> str:
        return said(cluster.cli("node", "reboot", "w1", "--plan", *options)).partition("cost: ")[2]

    cluster.double.orders(survey=ROW, reboot="boot-took:w1:130")
    assert cost().startswith("--move-data would copy 2.0 GiB")
    do(cluster, "reboot", "w1")
    cluster.restart()
    assert cost().startswith("the last boot of its node took 2m10s; --move-data would copy 2.0 GiB")
    assert "clusterctl_move_returns" not in told(cluster, "survey")
    assert "; the move copies 2.0 GiB" in cost("--move-data")
    assert told(cluster, "survey")["clusterctl_move_to"] == MANAGERS
    cluster.double.orders(survey=["row:w1:db:waits", "size:w1:db:20971520:seed"])
    assert "; the move copies about 20 MiB into its seed" in cost("--move-data")
    cluster.double.orders(survey=[*ROW, "unmovable:w1:db"])
    assert "; it cannot move: no other node has room" in cost("--move-data")


@pytest.mark.full
def test_a_plan_without_a_move_has_the_size_from_the_last_look(cluster: Any) -> None:
    cluster.double.orders(workloads={"services": [with_data("db", bytes=8192)]}, survey="row:w1:db:waits")
    start_looking(cluster)
    assert plan_of(cluster, "drain", nodes=["w1"], look=True)["services"][0]["copy_bytes"] == 8192


@pytest.mark.full
def test_a_confirmed_move_does_not_cover_a_wait(cluster: Any) -> None:
    cluster.double.orders(survey=ROW)
    request = {"kind": "reboot", "nodes": ["w1"], "move_data": True}
    confirmation = plan_of(cluster, look=True, **request)["confirmation"]
    cluster.double.orders(survey=[*ROW, "unmovable:w1:db"])
    refused = cluster.send("POST", "/v1/jobs", dict(request, confirmation=confirmation))
    assert refused.json["code"] == "plan_changed" and "stops the service db" in refused.body


def test_an_operator_moves_volumes_and_a_scope_leaves_moves_to_the_label(cluster: Any) -> None:
    operator = holder(cluster, "olga", "operator")
    operator.job("reboot", nodes=["w1"], move_data=True, dry_run=True).ok()
    operator.job("reboot", nodes=["w1"], move_data=True, copy_binds=True).problem(403)
    scoped = holder(cluster, "rack", "operator", scope={"host_group": "service-worker"})
    scoped.job("reboot", nodes=["w1"], move_data=True).problem(403, "out_of_scope")
    cluster.double.orders(workloads={"services": [with_data("shop_db", move=True)]})
    start_looking(cluster)
    wait_for(lambda: plans_a_move(cluster), "the label to be seen")
    assert "move-data" in stages_run(cluster.wait(scoped.job("reboot", nodes=["w1"]).ok(202)["id"], "succeeded"))


@pytest.mark.full
def test_apply_passes_the_option_on_to_a_drain(cluster: Any, tmp_path: pathlib.Path) -> None:
    file = tmp_path / "fleet.yml"
    old = "w1: {ansible_host: 192.0.2.5, clusterctl_availability: drain}"
    file.write_text(f"service-worker: {{hosts: {{{old}, n1: {{ansible_host: 192.0.2.77}}}}}}\n")
    assert cluster.cli("apply", "-f", str(file), "--move-data", "--plan").returncode == 0
    assert told(cluster, "survey")["clusterctl_move_to"] == MANAGERS
    done = cluster.cli("apply", "-f", str(file), "--move-data", "--yes")
    assert done.returncode == 0 and stages_run(cluster.job("last")) == ["move-data", "drain"], said(done)
    assert told(cluster, "move_data")["clusterctl_move_to"] == ["n1", *MANAGERS]


@pytest.mark.full
def test_a_policy_that_stops_moving_data_copies_no_bind_mounts(cluster: Any) -> None:
    assert "--move-data --copy-binds" in said(
        cluster.cli("cluster", "patch-policy", *SCHEDULE, "--move-data", "--copy-binds")
    )
    done = cluster.cli("cluster", "patch-policy", "--no-move-data")
    assert done.returncode == 0 and not cluster.get("/v1/patch-policy").ok()["copy_binds"], said(done)


def test_a_seed_is_listed_with_its_size(cluster: Any) -> None:
    cluster.double.orders(backup_volumes=["old-copy:w1:db_data.old-1:8192:db", "seed:w1:db_data.old-1"])
    listed = said(cluster.cli("cluster", "backups", "ls", "--old-copies"))
    assert "w1:db_data.old-1 8192 - db yes" in listed


@pytest.mark.parametrize("kind", ["reboot", "patch", "update"])
def test_workers_without_data_go_first_so_that_a_service_moves_once(workers: Any, kind: str) -> None:
    def order(**request: Any) -> list[str]:
        request |= ({} if "nodes" in request else {"all": True}) | ({"drain": "always"} if kind == "update" else {})
        stages = plan_of(workers, kind, **request)["stages"]
        return [name for stage in stages if stage["name"] == "drain" for name in stage["nodes"] if name[0] == "w"]

    services = [with_data("shop_db", move=True), with_data("wiki_db", homes=["w3"])]
    workers.double.orders(workloads={"services": services})
    start_looking(workers)
    wait_for(lambda: plans_a_move(workers), "the label to be seen")
    assert order() == ["w2", "w3", "w4", "w1"]
    assert order(move_data=True) == ["w2", "w4", "w1", "w3"]
    assert order(nodes=["w1", "w2"], move_data=True) == ["w1", "w2"]
