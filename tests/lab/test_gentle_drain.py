"""Tasks leave a node a few at a time, and each service ends as its owner wrote it. node1 is the manager, and runs no
task.
"""

import contextlib
import subprocess
import time

import pytest

import shared_cluster
from removed_container import refusing_containers, take_kept_volume, write_in_removed_container
from slow_services import IMAGE, Stack, Tasks, give_image

pytestmark = pytest.mark.full

lab, c = shared_cluster.fixtures(managers=1, workers=2, destroys=True)

WORKERS = ["node2", "node3"]
ON_WORKERS = {"placement": {"constraints": ["node.role == worker"]}}
PAIR = dict(ON_WORKERS, replicas=2)
FIRST = dict(ON_WORKERS, replicas=1, update_config={"order": "start-first"})
PINNED = {"replicas": 1, "placement": {"constraints": ["node.hostname == node2"]}}
RECORD = "clusterctl.temporary-change"


@pytest.fixture(name="heaped")
def stack_on_node2(lab, c):
    """Returns a function that deploys services with all their tasks on node2."""

    def deploy(**services):
        stack = Stack(lab, tasks, services)
        lab.sh("node1", "docker node update --availability pause node3")
        stack.deploy()
        stack.wait_until_whole()
        lab.sh("node1", "docker node update --availability active node3")
        tasks.count_anew()
        return stack

    give_image(lab, *WORKERS)
    with Tasks(lab) as tasks:
        yield deploy
        lab.sh("node1", "docker service ls -q | xargs -r docker service rm")
        for node in WORKERS:
            c.until(
                lambda node=node: not lab.sh(
                    node, "docker rm -f $(docker ps -aq) >/dev/null; docker ps -aq", check=False
                ),
                60,
                "the containers end",
            )
    if "Drain" in lab.sh("node1", "docker node ls") or "Pause" in lab.sh("node1", "docker node ls"):
        c.do("activate", WORKERS)


def give_history(stack):
    """Changes a label of each service, which gives it a target for a rollback and restarts no task."""
    for name in stack.services:
        stack.lab.sh("node1", f"docker service update --detach --label-add release=2 app_{name}")


def warnings_of(record):
    return [f"{one['code']}: {one['message']}" for one in record["warnings"]]


def plan_of(c, kind, nodes, **fields):
    return c.rest("POST", "/v1/jobs", dict(fields, kind=kind, nodes=nodes, dry_run=True, look=True), status=200)["plan"]


def test_an_update_of_both_workers_keeps_every_limit_and_spreads_the_replicas_again(c, heaped):
    stack = heaped(pair=PAIR, six=dict(ON_WORKERS, replicas=6, update_config={"parallelism": 2}), first=FIRST)
    definitions = stack.definitions()
    c.cli("global", "set", "docker_log_max_size=31m")
    job = c.do("update", WORKERS)
    stack.wait_until_whole()
    assert stack.tasks.fewest["pair"] == 1 and stack.tasks.fewest["six"] >= 4 and stack.tasks.fewest["first"] == 1
    assert (stack.tasks.most["pair"], stack.tasks.most["six"]) == (2, 6)
    assert (stack.places()["pair"], stack.places()["six"]) == (WORKERS, sorted(WORKERS * 3))
    assert stack.definitions() == definitions
    assert [line for line in warnings_of(job) if line.startswith(("interrupted", "not_back"))] == []


def test_a_service_with_a_history_keeps_its_rollback_and_its_last_task(c, heaped):
    stack = heaped(three=dict(ON_WORKERS, replicas=3))
    give_history(stack)
    before = stack.listed()["three"]
    c.do("drain", ["node2"])
    assert (stack.tasks.fewest, stack.tasks.most, stack.places()) == (
        {"three": 2},
        {"three": 3},
        {"three": ["node3"] * 3},
    )
    assert [stack.listed()["three"][key] for key in ("Spec", "PreviousSpec")] == [
        before["Spec"],
        before["PreviousSpec"],
    ]


def test_a_node_without_ssh_keeps_both_replicas_until_the_option_that_the_failure_names(lab, c, heaped):
    stack = heaped(pair=PAIR)
    give_history(stack)
    lab.sh("node2", "systemctl stop ssh.socket ssh.service", check=False)
    lab.end_logins("node2")
    try:
        error = c.do("drain", ["node2"], state="failed", seconds=200)["error"]
        assert "all replicas of app_pair would stop at once" in error and "--change-services" in error
        assert stack.tasks.starts == {"pair": 0}
        c.do("drain", ["node2"], change_services=True)
    finally:
        lab.sh("node2", "systemctl start ssh.service")
    assert (stack.tasks.fewest, stack.places()) == ({"pair": 1}, {"pair": ["node3"] * 2})


def test_a_service_that_swarm_would_not_restart_needs_the_option_that_the_refusal_names(c, heaped):
    stack = heaped(pair=dict(PAIR, restart_policy={"condition": "on-failure"}))
    give_history(stack)
    refused = c.cli("node", "drain", "node2", "--yes", code=None)
    assert (
        refused.returncode
        and "app_pair" in refused.stdout + refused.stderr
        and "--change-services" in refused.stdout + refused.stderr
    )
    assert stack.tasks.starts == {"pair": 0}
    job = c.do("drain", ["node2"], change_services=True)
    assert (stack.tasks.fewest, stack.places()) == ({"pair": 1}, {"pair": ["node3"] * 2})
    assert "rollback_lost: docker service rollback app_pair no longer returns to its former definition" in warnings_of(
        job
    )


def test_an_abrupt_drain_stops_both_replicas_and_says_so(c, heaped):
    stack = heaped(pair=PAIR)
    assert any("interrupts app_pair" in line for line in warnings_of(plan_of(c, "drain", ["node2"], abrupt=True)))
    job = c.do("drain", ["node2"], abrupt=True)
    assert stack.tasks.fewest == {"pair": 0}
    assert any(line.startswith("interrupted: app_pair had no running task") for line in warnings_of(job))


def test_a_service_that_was_ill_before_does_not_block_the_drain(lab, c, heaped):
    stack = heaped(pair=dict(PAIR, placement=dict(ON_WORKERS["placement"], max_replicas_per_node=2)))
    lab.sh(
        "node1",
        (
            "docker service create --detach --no-resolve-image --endpoint-mode dnsrr --name ill --replicas 2"
            f" --restart-delay 2s --constraint node.role==worker {IMAGE} /busybox false"
        ),
    )
    c.until(lambda: lab.sh("node1", "docker service ps ill").count("Failed") >= 4, 90, "the tasks fail")
    c.do("drain", ["node2"], seconds=200)
    assert (stack.tasks.fewest, stack.places()) == ({"pair": 1}, {"pair": ["node3"] * 2})


def test_a_reboot_names_the_pinned_service_and_brings_back_a_plain_container(lab, c, heaped):
    stack = heaped(pinned=PINNED)
    lab.sh("node1", "docker network create -d overlay --attachable plain")
    lab.sh(
        "node2",
        (
            f"docker run -d --name stays --restart always --network plain --stop-timeout 1 {IMAGE} /busybox sleep 9999;"
            f" docker run -d --name ends --stop-timeout 1 {IMAGE} /busybox sleep 9999"
        ),
    )
    assert "app_pinned" in c.cli("node", "reboot", "node2", "--plan", "--accept-downtime").stdout
    job = c.do("reboot", ["node2"], state="failed", accept_downtime=True)
    assert job["error"].startswith("the container ends has not come back on node2")
    assert stack.places() == {"pinned": ["node2"]}
    assert lab.sh("node2", "docker ps --format '{{.Names}}' -f name=stays -f name=ends") == "stays"
    assert "interrupted: app_pinned had no running task for about" in "\n".join(warnings_of(job))
    lab.sh("node2", "docker rm -f stays")
    c.until(lambda: lab.sh("node1", "docker network rm plain", check=False), 60, "the network is free")


@pytest.mark.usefixtures("heaped")
@pytest.mark.parametrize(
    "kind, fields", [("reboot", {}), ("update", {"drain": "never", "vars": {"docker_log_max_size": "30m"}})]
)
def test_a_restart_keeps_the_data_of_a_container_that_docker_removes(lab, c, kind, fields):
    write_in_removed_container(lab, "node2", IMAGE)
    with refusing_containers(lab, "node2"):
        refused = c.do(kind, ["node2"], state="failed", **fields)
    assert refused["causes"][0]["code"] == "volume_not_kept" and "scratch" in refused["error"]

    job = c.do(kind, ["node2"], state="failed", **fields)
    assert "it was started with --rm" in job["error"]
    assert take_kept_volume(lab, "node2") in "\n".join(one.get("hint", "") for one in job["warnings"])


@pytest.mark.usefixtures("heaped")
def test_so_does_a_reboot_in_maintenance_for_a_container_that_came_after_the_drain(lab, c):
    c.cli("node", "maintenance", "enter", "node2", "--yes")
    write_in_removed_container(lab, "node2", IMAGE)
    c.do("reboot", ["node2"])
    said = c.cli("node", "maintenance", "exit", "node2", "--yes")
    assert take_kept_volume(lab, "node2") in said.stdout + said.stderr


def test_the_summary_has_what_was_down_with_and_without_a_drain(lab, c, heaped):
    heaped(pinned=PINNED, pair=PAIR)
    lab.sh("node2", f"docker run -d --name vpn --restart always --stop-timeout 1 {IMAGE} /busybox sleep 9999")
    for kind, fields in (
        ("reboot", {"accept_downtime": True}),
        ("update", {"drain": "never", "vars": {"docker_log_max_size": "32m"}}),
    ):
        job = c.do(kind, ["node2"], **fields)
        summary = job["summary"]
        print(summary["text"])
        assert [(one["service"], one["container"]) for one in summary["downtimes"]] == [
            ("app_pinned", False),
            ("vpn", True),
        ] and summary["watched"]
        assert all(job["started"] < one["from"] < one["until"] < job["ended"] for one in summary["downtimes"])
        assert summary["downtimes"][0]["at_most"] == (kind == "update")


def test_a_rebalance_moves_as_few_tasks_as_it_can_and_ends_the_warning(lab, c, heaped):
    stack = heaped(pair=PAIR, four=dict(ON_WORKERS, replicas=4), one=dict(ON_WORKERS, replicas=1))
    lab.sh("node1", "docker service update --detach --label-add release=2 app_four")
    definitions = stack.definitions()

    def warned():
        c.cli("manager", "ls", "--refresh")
        return "ReplicasOnOneNode" in [row["code"] for row in c.rest("GET", "/v1/health", status=200)["checks"]]

    c.until(warned, 120, "the warning")
    plan = c.cli("workload", "rebalance", "--plan").stdout
    assert "1 task of app_pair from node2 to node3" in plan and "2 tasks of app_four from node2 to node3" in plan
    c.cli("workload", "rebalance", "--yes")
    stack.wait_until_whole()
    assert stack.places() == {"pair": WORKERS, "four": sorted(WORKERS * 2), "one": ["node2"]}
    assert (stack.tasks.starts, stack.tasks.fewest) == (
        {"pair": 1, "four": 2, "one": 0},
        {"pair": 1, "four": 3, "one": 1},
    )
    assert stack.definitions() == definitions
    c.until(lambda: not warned(), 120, "the warning ends")


def is_changed(stack):
    return any(RECORD in spec["Labels"] for spec in stack.definitions().values())


def test_a_deploy_during_the_drain_wins(c, heaped):
    stack = heaped(three=dict(ON_WORKERS, replicas=3), first=FIRST)
    job = c.submit("drain", ["node2"])
    c.until(lambda: is_changed(stack), 120, "the services are changed")
    stack.services["three"] = dict(ON_WORKERS, replicas=4, update_config={"parallelism": 1, "delay": "1s"})
    stack.environment["three"] = {"RELEASE": "2"}
    c.until(lambda: deployed(stack), 30, "the deploy")
    assert c.wait(job)["state"] == "succeeded", c.explain(c.job(job))
    stack.wait_until_whole()
    assert stack.places() == {"three": ["node3"] * 4, "first": ["node3"]}
    assert stack.tasks.fewest["three"] >= 1
    after = stack.definitions()
    stack.deploy()
    assert stack.definitions() == after


def deployed(stack):
    """Swarm refuses a deploy that has read a service just before somebody else changes it."""
    try:
        stack.deploy()
    except subprocess.CalledProcessError as error:
        assert b"out of sequence" in error.output
        return False
    return True


@contextlib.contextmanager
def ends_as_written(stack):
    definitions = stack.definitions()
    yield
    stack.wait_until_whole()
    assert stack.definitions() == definitions
    assert (stack.tasks.fewest["three"], stack.tasks.most["three"], stack.tasks.fewest["first"]) == (2, 3, 1)
    assert not any(RECORD in one.get("PreviousSpec", {}).get("Labels", {}) for one in stack.listed().values())


def test_a_daemon_that_is_killed_at_each_step_finishes_the_reboot(c, heaped):
    stack = heaped(three=dict(ON_WORKERS, replicas=3), first=FIRST)
    with ends_as_written(stack):
        job, seen = c.submit("reboot", ["node2"]), set()
        while not (record := c.job(job))["ended"]:
            step = (
                len([stage for stage in record["stages"] if stage["state"] != "pending"]),
                sum(stack.tasks.starts.values()),
            )
            if step not in seen:
                seen.add(step)
                c.kill()
                c.start()
            time.sleep(0.3)
        assert record["state"] == "succeeded" and len(seen) > 5, c.explain(record)


@pytest.mark.parametrize("ending", ["power cut", "cancel"])
def test_a_drain_that_breaks_off_gives_the_services_their_definitions_back(c, heaped, ending):
    stack = heaped(three=dict(ON_WORKERS, replicas=3), first=FIRST)
    with ends_as_written(stack):
        job = c.submit("drain", ["node2"])
        c.until(lambda: is_changed(stack), 120, "the services are changed")
        if ending == "cancel":
            c.rest("POST", f"/v1/jobs/{job}/cancel", {})
        else:
            c.power_cut()
            c.start()
        c.wait(job)
        c.until(lambda: not is_changed(stack), 120, "the changes are undone")
