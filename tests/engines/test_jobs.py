"""Our drains and moves on real engines, also in the cases in which swarm does what its API does not show."""

import base64
import http.client
import json
import socket

import pytest

from jobs import Jobs
from keeper import Keeper
from owner import Owner, definition
from real_swarm import until


def task_ids(swarm, *services):
    return [task["ID"] for service in services for task in swarm.running(service)]


def log_in(owner, name, password):
    """Deploys the same definition with a login for the registry, which the API stores in the service but never
    shows.
    """
    service = owner.service(name)
    login = base64.urlsafe_b64encode(json.dumps({"username": "ops", "password": password}).encode()).decode()
    connection = http.client.HTTPConnection("engine")
    connection.sock = socket.socket(socket.AF_UNIX)
    connection.sock.connect(owner.swarm.manager.path)
    connection.request(
        "POST",
        f"/services/{service['ID']}/update?version={service['Version']['Index']}",
        json.dumps(service["Spec"]),
        {"Content-Type": "application/json", "X-Registry-Auth": login},
    )
    assert connection.getresponse().status == 200
    connection.close()


@pytest.mark.parametrize("guards", ["job", pytest.param("off", marks=pytest.mark.full)])
def test_a_service_keeps_its_data_through_a_drain_and_a_move(new_swarm, guards):
    swarm = new_swarm(3)
    owner, jobs = Owner(swarm), Jobs(swarm, Keeper(swarm, guards))
    owner.start_on(definition("db", "rows"), "node2")
    owner.start_on(definition("web"), "node2")
    jobs.take_out("node2")
    assert not swarm.places("db") and owner.await_service("web") != ["node2"]
    jobs.put_back("node2")
    assert owner.await_service("db") == ["node2"]
    jobs.move("db", "node2", "node3")
    assert owner.await_service("db") == ["node3"]
    assert not swarm.reports.faults() and [start.generation for start in swarm.reports.starts("db")] == [0, 2, 4]


def test_a_drain_of_services_without_a_placement_leaves_the_manager_running(new_swarm):
    """Before Docker 29.7, the leader panics if a task has a Placement and its service has none."""
    swarm = new_swarm(2)
    owner, jobs = Owner(swarm), Jobs(swarm, Keeper(swarm, "job"))
    for spec in (definition("db", "rows"), definition("web", order="start-first")):
        del spec["TaskTemplate"]["Placement"]
        owner.start_on(spec, "node2")
    manager = swarm.nodes["node1"].engine_pid()
    jobs.take_out("node2")
    jobs.put_back("node2")
    assert (owner.await_service("db"), owner.await_service("web")) == (["node2"], ["node1"])
    for name in owner.files:
        owner.update(name, lambda _old, name=name: owner.files[name])  # The owner's client sends none again.
    owner.start(definition("later"))
    assert swarm.nodes["node1"].engine_pid() == manager and not swarm.reports.faults()


def test_replicas_keep_their_volumes_when_a_hidden_login_makes_each_write_restart_them(new_swarm):
    swarm = new_swarm(4)
    owner, jobs = Owner(swarm), Jobs(swarm, Keeper(swarm, "job"))
    owner.create(definition("ring", "part-{{.Task.Slot}}", 0))
    log_in(owner, "ring", "old")
    owner.scale("ring", 3)
    homes, tasks = owner.await_service("ring"), task_ids(swarm, "ring")
    log_in(owner, "ring", "new")
    jobs.take_out(homes[0])
    jobs.put_back(homes[0])
    assert owner.await_service("ring") == homes
    assert len(set(tasks) & set(task_ids(swarm, "ring"))) == 2, "the drain has restarted a replica on another node"
    (free,) = set(swarm.nodes) - set(homes)
    jobs.move("ring", homes[1], free)
    assert owner.await_service("ring") == [homes[0], free, homes[2]] and not swarm.reports.faults()


def test_a_drain_stops_no_task_on_a_node_that_a_finished_job_has_overbooked(new_swarm):
    """At each change of an active node, swarm before 29.6 stops what exceeds its memory, and counts finished
    jobs too.
    """
    swarm = new_swarm(3)
    owner, jobs = Owner(swarm), Jobs(swarm, Keeper(swarm, "job"))
    quarter = {
        "Reservations": {
            "MemoryBytes": swarm.entry(swarm.nodes["node2"])["Description"]["Resources"]["MemoryBytes"] // 4
        }
    }
    there = {"constraints": ("node.hostname==node2",), "Resources": quarter}
    owner.create(
        definition(
            "batch",
            once=True,
            restart={"Condition": "none"},
            mode={"ReplicatedJob": {"MaxConcurrent": 4, "TotalCompletions": 8}},
            **there,
        )
    )
    until(lambda: [task["Status"]["State"] for task in swarm.tasks("batch")] == ["complete"] * 8, "the job ends")
    owner.start(definition("big", replicas=3, **there))
    owner.create(definition("ring", "part-{{.Task.Slot}}", 2, constraints=("node.role==worker",)))
    assert sorted(owner.await_service("ring")) == ["node2", "node3"]
    tasks = task_ids(swarm, "big")
    jobs.take_out("node3")
    jobs.put_back("node3")
    owner.await_service("ring")
    assert task_ids(swarm, "big") == tasks and not swarm.reports.faults()
