"""What worked before a batch works again after it, and a drain looks before it stops a task."""

from unittest.mock import Mock

import pytest
from failing_world import FailingSwarm
from swarm_jobs import call, members, put_back, scheduler, table, take_out, whole_cluster
from swarm_world import Killed, definition

from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.swarm.base.service import CHANGE_LABEL, DOWNTIME_LABEL
from ansible.module_utils.swarm.drain.needs import can_be_pulled

ON_A = {"Placement": {"Constraints": ["node.hostname == a"]}, "labels": {DOWNTIME_LABEL: "true"}}
THREE_ATTEMPTS = {"RestartPolicy": {"Condition": "on-failure", "MaxAttempts": 3}}
BOTH_WAYS = pytest.mark.parametrize("previous", [None, "v0"], ids=["deployed once", "deployed twice"])


@pytest.fixture(name="swarm")
def swarm_of_three_nodes(monkeypatch):
    swarm = FailingSwarm("a", "b", "c")
    swarm.clock.install(monkeypatch)
    return swarm


def reboot(swarm, node, meanwhile=lambda: None, **options):
    swarm.clock.sleep(1)
    worked = call(swarm, "note", node)["worked"]
    take_out(swarm, node, **options)
    meanwhile()
    scheduler(swarm, node, availability="active").schedule()
    return call(swarm, "compare", node, worked=worked)


def missing(result):
    return [one["message"].split()[0] for one in result["not_back"]]


@pytest.mark.parametrize("settings", [ON_A, {}], ids=["pinned", "not pinned"])
def test_a_database_that_keeps_failing_after_the_boot_is_named_early_and_stays_with_its_data(swarm, settings):
    swarm.add("db", "a", **settings)
    swarm.create(definition(), "a b")
    began = swarm.clock.now
    (finding,) = reboot(swarm, "a", lambda: swarm.crashes.update(db=2))["not_back"]
    assert (
        finding["message"]
        == "db has not come back after the work on a: its task keeps failing on a (task: non-zero exit (1))"
    )
    assert swarm.clock.now - began < 300 and swarm.is_pinned("db") == (not settings)


def test_a_service_on_another_node_that_breaks_during_the_batch_is_named(swarm):
    swarm.create(definition("app", 1), "b")
    assert missing(reboot(swarm, "a", lambda: (swarm.crashes.update(app=1), swarm.settle()))) == ["app"]


@pytest.mark.parametrize(
    "undrained, seen, code", [(False, False, "not_back"), (True, True, "not_back"), (True, False, "not_compared")]
)
def test_a_silent_swarm_stops_the_next_batch_unless_that_may_be_its_repair(swarm, monkeypatch, undrained, seen, code):
    swarm.create(definition(), "a b")
    worked = reboot(swarm, "a")["worked"] if seen else {}
    swarm.clock.sleep(600)
    monkeypatch.setattr(swarm, "get", Mock(side_effect=EngineError("the swarm does not have a leader", 503)))
    result = call(swarm, "note", "b", worked=worked, undrained=undrained)
    assert [one["code"] for one in result["not_back"] + result.get("unseen", [])] == [code]


def test_a_service_that_was_broken_before_blocks_nothing(swarm):
    swarm.add("db", "a", **ON_A)
    swarm.crashes["db"] = 2
    swarm.settle()
    assert missing(reboot(swarm, "a")) == []


@pytest.mark.parametrize(
    "change, named",
    [({"ContainerSpec": {"Image": "v2"}}, []), ({"ForceUpdate": 1}, ["web"]), ({"Resources": {"Limits": {}}}, ["web"])],
)
def test_only_a_real_change_by_its_owner_excuses_a_broken_service(swarm, change, named):
    swarm.create(definition(replicas=1, **ON_A), "a")
    assert (
        missing(
            reboot(
                swarm,
                "a",
                lambda: (swarm.crashes.update(web=2), swarm.deploy(definition(replicas=1, **ON_A, **change))),
            )
        )
        == named
    )


def test_a_service_that_waits_for_the_node_of_another_job_blocks_nothing(swarm):
    swarm.add("db", "b")
    assert missing(reboot(swarm, "a", lambda: take_out(swarm, "b"))) == []


def test_a_global_service_that_gets_no_task_on_the_node_again_is_named(swarm):
    swarm.create(definition("agent", None), "a b c")
    assert missing(reboot(swarm, "a")) == ["agent"]


def test_the_next_batch_begins_only_when_a_service_that_failed_late_works_again(swarm):
    swarm.add("db", "a", **ON_A)
    result = reboot(swarm, "a")
    assert missing(result) == []
    swarm.crashes["db"] = 2
    swarm.clock.sleep(3)
    assert missing(call(swarm, "note", "b", worked=result["worked"])) == ["db"]
    swarm.crashes.clear()
    assert call(swarm, "note", "b", worked=result["worked"])["worked"]["hosts"] == members("b")


@pytest.mark.parametrize("has_data", [True, False])
@pytest.mark.parametrize("settings", [ON_A, {}], ids=["pinned", "not pinned"])
def test_a_task_without_restart_attempts_runs_again_after_the_reboot(swarm, settings, has_data):
    spec = (
        swarm.add("db", "a", **THREE_ATTEMPTS, **settings)
        if has_data
        else definition("db", 1, **THREE_ATTEMPTS, **settings)
    )
    if not has_data:
        swarm.create(spec, "a", "v0")
    swarm.crash("db", 3)
    assert "its restart attempts are used up" in table(swarm, "a")["db"]["why"]
    assert missing(reboot(swarm, "a")) == []
    swarm.assert_as_deployed(spec)


def test_a_service_that_used_up_its_attempts_without_its_database_is_started_again(swarm):
    specs = [swarm.add("db", "a"), swarm.create(definition("worker", 1, **THREE_ATTEMPTS), "b", "v0").spec]
    assert missing(reboot(swarm, "a", lambda: swarm.crash("worker", 4))) == []
    swarm.assert_as_deployed(*specs)


def test_a_drain_is_refused_if_nothing_could_start_a_task_again(swarm):
    swarm.create(definition("db", 1, {CHANGE_LABEL: "false"}, **THREE_ATTEMPTS), "a")
    swarm.crash("db", 3)
    with pytest.raises(Problem, match="its restart attempts are used up"):
        take_out(swarm, "a")
    assert "docker service update --force db" in reboot(swarm, "a", accept_downtime=True)["not_back"][0]["hint"]


def lacking_image(swarm, nodes):
    swarm.rejects["web"] = nodes
    return {
        "a": {"needs": {"web": ["image v1"]}},
        **{node: {"lacks": ["image v1"] if node in nodes else []} for node in "bc"},
    }


@BOTH_WAYS
def test_a_task_whose_image_no_other_node_has_waits_for_its_node(swarm, previous):
    spec, storage = swarm.create(definition(replicas=1), "a", previous).spec, lacking_image(swarm, "b c")
    row = table(swarm, "a", storage=storage)["web"]
    assert (row["outcome"], row["why"], row["refused"]) == ("waits", "no other node has its image v1", False)
    assert table(swarm, "a", storage=storage, absence="open")["web"]["refused"]
    assert missing(reboot(swarm, "a", storage=storage)) == [] and swarm.workload("web").has_rollback_target() == bool(
        previous
    )
    swarm.assert_as_deployed(spec)


@pytest.mark.parametrize("crashes", [0, 3])
def test_a_start_ends_the_wait_of_a_database_even_if_the_shutdown_took_its_last_attempt(swarm, crashes):
    spec = swarm.add("db", "a", **THREE_ATTEMPTS)
    swarm.crash("db", crashes)
    whole_cluster(swarm, "stop")
    assert whole_cluster(swarm, "start")["findings"] == []
    swarm.assert_as_deployed(spec)


ABSENCES = pytest.mark.parametrize(
    "leave, come_back",
    [
        (lambda swarm: take_out(swarm, "a"), lambda swarm: put_back(swarm, "a")),
        (lambda swarm: whole_cluster(swarm, "stop"), lambda swarm: whole_cluster(swarm, "start")),
    ],
    ids=["maintenance", "shutdown"],
)
BACK_END = {"Networks": [{"Target": "back"}]}


@ABSENCES
def test_a_task_without_attempts_runs_again_although_docker_failed_to_clean_up_after_its_stop(swarm, leave, come_back):
    spec = swarm.add("db", "a", **THREE_ATTEMPTS, **ON_A)
    swarm.crash("db", 3)
    leave(swarm)
    swarm.tasks[-1]["Status"].update(
        State="failed", Message="started", Err="error while removing network: unknown network back"
    )
    come_back(swarm)
    assert swarm.places("db") == "a"
    swarm.assert_as_deployed(spec)


@pytest.mark.parametrize("has_data", [True, False])
@pytest.mark.parametrize("settings", [ON_A, {}], ids=["pinned", "not pinned"])
def test_the_end_of_a_maintenance_starts_only_the_service_that_gave_up_without_its_database(swarm, settings, has_data):
    swarm.add("db", "a", **BACK_END, **settings)
    needy = {**THREE_ATTEMPTS, **BACK_END}
    spec = (
        swarm.add("worker", "b", **needy)
        if has_data
        else swarm.create(definition("worker", 1, **needy), "b", "v0").spec
    )
    swarm.create(definition("broken", 1, **needy), "c")
    swarm.create(definition("unrelated", 1, Networks=[{"Target": "other"}], **THREE_ATTEMPTS), "c")
    swarm.crash("broken", 4)
    swarm.clock.sleep(600)
    take_out(swarm, "a")
    for name in ("worker", "unrelated"):
        while swarm.wanted(name):
            swarm.crash(name, 1)
    put_back(swarm, "a")
    assert [name for name in swarm.services if swarm.places(name)] == ["db", "worker"]
    swarm.assert_as_deployed(spec)


def test_a_start_gives_another_try_to_a_service_that_was_up_before_its_database(swarm, monkeypatch):
    specs = [
        swarm.add("db", "a", **BACK_END),
        swarm.create(definition("worker", 1, **THREE_ATTEMPTS, **BACK_END), "b", "v0").spec,
    ]
    whole_cluster(swarm, "stop")
    advance, up_at = swarm.advance, swarm.clock.now + 100

    def with_slow_database(task):
        swarm.crashes = {"worker": 1} if swarm.clock.now < up_at else {}
        if task["ServiceID"] != "db" or not task["NodeID"] or not swarm.crashes:
            advance(task)

    monkeypatch.setattr(swarm, "advance", with_slow_database)
    assert whole_cluster(swarm, "start")["findings"] == []
    swarm.assert_as_deployed(*specs)


def test_a_service_that_gave_up_runs_again_when_the_wait_for_a_late_node_ends(swarm):
    specs = [swarm.add("db", "a"), swarm.create(definition("worker", 1, **THREE_ATTEMPTS), "b", "v0").spec]
    whole_cluster(swarm, "stop")
    swarm.switch("a", "down")
    whole_cluster(swarm, "start")
    swarm.crash("worker", 3)
    swarm.switch("a", "ready")
    swarm.tasks[0]["Status"][
        "Timestamp"
    ] = swarm.clock.stamp()  # After its boot, the node reports the stopped task again.
    assert not swarm.places("worker")
    put_back(swarm, "a")
    swarm.assert_as_deployed(*specs)


def test_a_shutdown_does_not_wait_for_a_task_in_its_restart_delay(swarm):
    swarm.create(definition("hourly", 1, RestartPolicy={"Delay": 3600 * 10**9}), "a")
    swarm.rest("hourly")
    assert whole_cluster(swarm, "stop")["findings"] == []
    assert swarm.tasks[-1]["Status"]["State"] == "ready"


def test_a_task_goes_straight_to_the_node_that_has_its_image(swarm):
    swarm.create(definition(replicas=1), "a", "v0")
    take_out(swarm, "a", storage=lacking_image(swarm, "b"))
    assert [task["NodeID"] for task in swarm.tasks] == ["a", "c"]


@pytest.mark.parametrize("places", ["a", "a a"])
def test_a_drain_gives_up_early_if_the_other_nodes_reject_a_task(swarm, places):
    swarm.create(definition(replicas=len(places.split())), places, "v0")
    swarm.rejects["web"], began = "b c", swarm.clock.now
    with pytest.raises(Problem, match=r"the other nodes reject web \(No such image: v1\)"):
        for message in call(swarm, "evacuate", "a").get("blocked", {}).values():
            raise Problem(message)
        scheduler(swarm, "a", slots=["web.1"], wait=600).vacate()
    assert swarm.clock.now - began < 60


def test_the_undo_of_a_drain_waits_until_the_rejected_task_runs_again(swarm):
    swarm.create(definition(replicas=1), "a", "v0")
    swarm.rejects["web"] = "b c"
    with pytest.raises(Problem, match="the other nodes reject web"):
        call(swarm, "evacuate", "a")
        scheduler(swarm, "a", slots=["web.1"], wait=600).vacate()
    scheduler(swarm, "a", availability="active").schedule()
    assert not swarm.places("web")
    assert call(swarm, "await_rejected", "a", wait=90) == {"back": True} and swarm.places("web") == "a"


class Registry:
    def __init__(self, digests, status):
        self.digests, self.status = digests, status

    def get(self, path, **_options):
        if path.startswith("/distribution/") and self.status != 200:
            raise EngineError("no", self.status)
        return {"RepoDigests": self.digests}


@pytest.mark.parametrize(
    "image, pulled_before, status, expected",
    [
        ("app:1", False, 200, False),
        ("app:1", True, 403, False),
        ("nginx:1", True, 200, True),
        ("nginx:1@sha256:0", True, 500, True),
        ("r.example:5000/app@sha256:0", True, 401, True),
        ("r.example:5000/app@sha256:0", True, 500, False),
        ("localhost/app", True, 404, False),
    ],
)
def test_an_image_can_be_pulled_only_if_it_came_from_a_registry_that_still_answers(
    image, pulled_before, status, expected
):
    assert can_be_pulled(Registry(["digest"] if pulled_before else [], status), image, "id") == expected


@pytest.mark.parametrize("placement", [{}, ON_A["Placement"]], ids=["not pinned", "pinned"])
def test_a_task_that_waits_out_its_restart_delay_holds_up_nothing(swarm, placement):
    swarm.create(definition("hourly", 1, RestartPolicy={"Delay": 3600 * 10**9}, Placement=placement), "a")
    swarm.rest("hourly")
    assert "periodically" in table(swarm, "a")["hourly"]["why"]
    assert missing(reboot(swarm, "a", lambda: scheduler(swarm, "a", slots=["hourly.1"], wait=1).vacate())) == []


def test_a_periodic_task_that_swarm_has_replaced_during_its_delay_is_not_missing(swarm):
    swarm.create(definition("hourly", 1, RestartPolicy={"Delay": 3600 * 10**9}), "b")
    swarm.rest("hourly")
    worked = call(swarm, "note", "a")["worked"]
    swarm.tasks.append(dict(swarm.tasks[-1], ID="t9", NodeID="c"))
    swarm.end(swarm.tasks[-2])
    assert missing(call(swarm, "compare", "a", worked=worked)) == []
    assert scheduler(swarm, "b", slots=[], wait=1).vacate() == {}


def test_a_drain_stops_nothing_before_a_running_job_has_ended(swarm):
    swarm.add("db", "a", **ON_A)
    swarm.services["import"] = {
        "ID": "import",
        "Version": {"Index": 1},
        "Spec": dict(definition("import"), Mode={"ReplicatedJob": {}}),
    }
    swarm.add_task(swarm.services["import"], 0, "a", "running")
    job = swarm.tasks[-1]
    job["DesiredState"] = "complete"
    assert "the drain waits for its end" in table(swarm, "a")["import"]["why"]
    assert (
        call(swarm, "evacuate", "a", wait=30)["blocked"] == {"a": "not drained after 30 s: job import still runs on a"}
        and swarm.places("db") == "a"
    )
    swarm.clock.after(20, lambda: swarm.end(job, "complete", desired="complete"))
    take_out(swarm, "a")
    assert swarm.places("db") == ""


def test_a_drain_keeps_the_owners_delay_between_two_tasks(swarm):
    swarm.create(definition(replicas=3, update={"Parallelism": 1, "Delay": 60 * 10**9}), "a a a", "v0")
    take_out(swarm, "a")
    starts = [task["Due"] for task in swarm.tasks[3:]]
    assert starts[1] - starts[0] >= 60 and starts[2] - starts[1] >= 60


@BOTH_WAYS
@pytest.mark.parametrize("order", ["stop-first", "start-first"])
def test_a_single_task_moves_to_a_finished_node_although_a_due_one_is_emptier(swarm, previous, order):
    spec = swarm.create(definition(replicas=1, update={"Parallelism": 1, "Order": order}), "a", previous).spec
    swarm.create(definition("other", 1), "c")
    take_out(swarm, "a", due=members("b"))
    assert swarm.places("web") == "c" and swarm.nodes["b"]["Spec"]["Availability"] == "active"
    swarm.assert_as_deployed(spec)


def test_tasks_do_not_heap_up_on_a_finished_node_that_is_full(swarm):
    for number in range(20):
        swarm.create(definition(f"web{number}", 1), "ac"[number % 2])
    take_out(swarm, "a", due=members("b"))
    assert {swarm.places(f"web{number}") for number in range(0, 20, 2)} == {"b"}


def test_a_proxy_at_the_virtual_address_moves_to_a_manager(swarm):
    swarm.nodes["c"]["Spec"]["Role"] = "manager"
    swarm.create(
        dict(definition(replicas=1), EndpointSpec={"Ports": [{"PublishMode": "host", "PublishedPort": 80}]}), "a", "v0"
    )
    take_out(swarm, "a", ports=[80], due=members("c"))
    assert swarm.places("web") == "c"


def test_the_nodes_that_a_killed_drain_has_paused_are_active_after_its_undo(swarm):
    swarm.create(definition(replicas=1), "a")
    swarm.posts_until_killed = 1
    with pytest.raises(Killed):
        take_out(swarm, "a", due=members("b"))
    assert swarm.nodes["b"]["Spec"]["Availability"] == "pause"
    put_back(swarm, "a")
    assert swarm.nodes["b"]["Spec"] == swarm.nodes["c"]["Spec"]


def test_the_table_says_that_only_a_task_of_the_first_node_moves_twice(swarm):
    for node in "ab":
        swarm.create(definition("on_" + node, 1), node)
    rows = table(swarm, "a", drains=[members(node) for node in "abc"])
    assert [name for name, row in rows.items() if "moves twice" in row["why"]] == ["on_a"]
