"""Drains and rebalances of a swarm in memory: how many tasks run meanwhile, and how each service is defined afterwards.
"""

import re

import pytest
from swarm_jobs import call
from swarm_world import Killed, Swarm, definition

START_FIRST = {"Parallelism": 1, "Order": "start-first"}
# Without an earlier deploy a service is changed for a while. With one, its containers are stopped.
BOTH_WAYS = pytest.mark.parametrize("previous", [None, "v0"], ids=["by a change", "by stops"])


@pytest.fixture(name="swarm")
def swarm_of_three_nodes(monkeypatch):
    swarm = Swarm("a", "b", "c")
    swarm.clock.install(monkeypatch)
    return swarm


def drain(swarm, nodes, **options):
    result = call(swarm, "evacuate", nodes, **options)
    assert not result.get("blocked") and all(
        swarm.nodes[name]["Spec"]["Availability"] == "drain" for name in nodes.split()
    )
    swarm.settle()
    return result["state"]


@BOTH_WAYS
@pytest.mark.parametrize(
    "places, nodes, parallelism, fewest",
    [
        ("a a", "a", 1, 1),
        ("a a a a b c", "a", 1, 5),
        ("a a a a a a", "a", 2, 4),
        ("a a a", "a", 0, 1),
        ("a b", "a b", 1, 1),
        ("a a b b c c", "a b", 1, 5),
        ("a a a b b b", "a b", 2, 4),
        ("a b", "a b", 5, 1),
    ],
)
def test_a_drain_leaves_a_service_short_of_no_more_than_its_limit(swarm, previous, places, nodes, parallelism, fewest):
    spec = definition(replicas=len(places.split()), update={"Parallelism": parallelism})
    swarm.create(spec, places, previous)
    drain(swarm, nodes)
    assert min(swarm.running["web"]) == fewest and max(swarm.started["web"]) == len(swarm.places("web").split()) == len(
        places.split()
    )
    assert swarm.services["web"]["Spec"] == spec
    assert swarm.services["web"].get("PreviousSpec", spec)["TaskTemplate"] == {
        "ContainerSpec": {"Image": previous or "v1"},
        "Placement": {},
    }


def test_an_abrupt_drain_stops_all_tasks_at_once_and_the_result_says_for_how_long(swarm):
    swarm.create(definition(), "a a")
    warnings = call(swarm, "account", "a", state=drain(swarm, "a", abrupt=True))["hosts"]["a"]["warnings"]
    assert min(swarm.running["web"]) == 0 and [one["message"] for one in warnings] == [
        "web had no running task for about 5 s"
    ]


def test_the_next_drain_waits_for_the_task_that_the_last_one_has_moved(swarm):
    swarm.create(definition(), "a b")
    call(swarm, "evacuate", "a")
    drain(swarm, "b")
    assert min(swarm.running["web"]) == 1 and swarm.places("web") == "c c"


def test_a_single_task_that_says_start_first_is_never_missing(swarm):
    spec = definition(replicas=1, update=START_FIRST)
    swarm.create(spec, "a")
    state = drain(swarm, "a")
    assert min(swarm.running["web"]) == 1 and swarm.places("web") == "b" and swarm.services["web"]["Spec"] == spec
    assert call(swarm, "account", "a", state=state)["hosts"]["a"] == {
        "warnings": [],
        "moved": ["web"],
        "awaits": {},
        "downtimes": [],
    }


def test_a_drain_says_when_an_allowed_change_has_overwritten_the_target_of_a_rollback(swarm):
    swarm.create(definition(), "a a", previous="v0")
    assert [one["code"] for one in drain(swarm, "a", change_services=True)["warnings"]] == ["rollback_lost"]


def test_a_service_that_was_ill_before_does_not_block_the_drain_and_keeps_a_task(swarm):
    swarm.create(definition(replicas=3), "a a c", previous="v0")
    swarm.tasks[2].update(Status={"State": "starting"}, Due=float("inf"))
    drain(swarm, "a")
    assert min(swarm.running["web"]) == 1 and len(swarm.places("web").split()) == 2


@pytest.mark.parametrize("places, accepted, fewest", [("a a", True, 0), ("a a b", False, 1)])
def test_containers_that_cannot_be_stopped_are_left_to_the_drain_if_a_task_stays_or_downtime_is_accepted(
    swarm, places, accepted, fewest
):
    swarm.create(definition(replicas=len(places.split())), places, previous="v0")
    drain(swarm, "a", stops=False, accept_downtime=accepted)
    assert set(swarm.places("web").split()) == {"b", "c"} and min(swarm.running["web"]) == fewest


@pytest.mark.parametrize("nodes", ["a", "a b"])
def test_a_drain_ends_early_if_it_cannot_stop_the_containers_and_would_take_all_replicas(swarm, nodes):
    swarm.create(definition(), "a a", previous="v0")
    began = swarm.clock.time()
    blocked = call(swarm, "evacuate", nodes, stops=False)["blocked"]
    assert list(blocked) == ["a"]
    assert re.match(
        "not drained, because all replicas of web would stop at once.*--accept-downtime.*--change-services",
        blocked["a"],
    )
    assert (
        swarm.places("web") == "a a"
        and swarm.nodes["a"]["Spec"]["Availability"] == "pause"
        and swarm.clock.time() - began < 60
    )


def create_balanced(swarm, places, previous="v0"):
    swarm.create(definition(replicas=len(places.split())), places, previous)
    swarm.services["web"]["Endpoint"] = {"VirtualIPs": [{"NetworkID": "ingress"}]}


@pytest.mark.parametrize("step, nodes, places", [("evacuate", "a", "b b c"), ("rebalance", "a b c", "a b c")])
@pytest.mark.parametrize("failures", [[], ["c (it did not answer)"]])
def test_the_load_balancers_are_tuned_once_before_the_first_stop_and_a_failure_becomes_a_warning(
    swarm, step, nodes, places, failures
):
    def tune(hosts):
        tunings.append((hosts, swarm.places("web")))
        swarm.clock.sleep(700)  # This is longer than the next task may take to move.
        return failures

    tunings = []
    create_balanced(swarm, "a a a")
    state = call(swarm, step, nodes, untuned=["b", "c"], tune=tune)["state"]
    swarm.settle()
    assert tunings == [(["b", "c"], "a a a")] and swarm.places("web") == places and min(swarm.running["web"]) == 2
    assert [(one["code"], one["message"].rpartition(" on ")[2]) for one in state["warnings"]] == [
        ("ipvs_not_tuned", one) for one in failures
    ]


def test_a_failed_tuning_is_named_with_its_host_and_the_first_line_of_its_reason(plugin):
    results = [
        {"swarm_untuned": "a", "changes": []},
        {"swarm_untuned": "b", "unreachable": True, "msg": "ssh: connect"},
        {"swarm_untuned": "c", "failed": False, "msg": "Read-only file system\nSee stderr"},
    ]
    assert plugin("filter", "swarm_moves").swarm_tuning_failures(results) == [
        "b (it did not answer)",
        "c (Read-only file system)",
    ]


@pytest.mark.parametrize("previous, balanced", [(None, True), ("v0", False)], ids=["no stop", "no load balancer"])
def test_a_drain_that_stops_no_container_behind_a_load_balancer_tunes_nothing(swarm, previous, balanced):
    create_balanced(swarm, "a a", previous)
    if not balanced:
        del swarm.services["web"]["Endpoint"]
    drain(swarm, "a", untuned=["b"], tune=lambda hosts: pytest.fail(f"the drain tunes {hosts}"))
    assert swarm.places("web") == "b c"


@BOTH_WAYS
def test_a_task_that_does_not_start_elsewhere_ends_the_drain_and_the_other_task_stays(swarm, monkeypatch, previous):
    monkeypatch.setattr("swarm_world.START_SECONDS", float("inf"))
    swarm.create(definition(), "a a", previous)
    blocked = call(swarm, "evacuate", "a", wait=100)["blocked"]
    assert re.match(r"not drained after 100 s: service web: task web.\d is starting;", blocked["a"])
    assert swarm.places("web") == "a" and swarm.services["web"]["Spec"] == definition()


def test_only_a_deadline_that_was_given_limits_the_whole_drain(swarm):
    swarm.create(definition(replicas=8), "a " * 8)
    assert "a" in call(swarm, "evacuate", "a", wait=12, strict=True)["blocked"]
    drain(swarm, "a", wait=12)


@pytest.mark.parametrize("then", ["evacuate", "undo"])
@pytest.mark.parametrize("update", [None, START_FIRST], ids=["stop-first", "start-first"])
@pytest.mark.parametrize("posts", [1, 2, 3, 4, 5])
def test_what_a_killed_drain_has_changed_is_undone_by_the_next_run(swarm, posts, update, then):
    spec = definition(replicas=3, update=update)
    swarm.create(spec, "a a a")
    swarm.posts_until_killed = posts
    with pytest.raises(Killed):
        call(swarm, "evacuate", "a")
    assert not call(swarm, then, "a").get("blocked")
    swarm.settle()
    assert swarm.services["web"]["Spec"] == spec
    assert min(swarm.running["web"]) >= (3 if update else 2) and len(swarm.places("web").split()) == 3


@pytest.mark.parametrize("keeps_our_change", [False, True], ids=["stack deploy", "service update"])
def test_a_deploy_in_the_middle_of_a_drain_wins(swarm, keeps_our_change):
    def deploy():
        spec = swarm.get("/services/web")["Spec"] if keeps_our_change else definition(replicas=4)
        spec["TaskTemplate"]["ContainerSpec"]["Image"] = "v2"
        swarm.deploy(spec)

    swarm.create(definition(replicas=4), "a a a a")
    swarm.clock.after(7, deploy)
    drain(swarm, "a")
    assert swarm.services["web"]["Spec"] == definition(replicas=4, ContainerSpec={"Image": "v2"})
    assert [task["Spec"]["ContainerSpec"]["Image"] for task in swarm.wanted("web")] == ["v2"] * 4


def test_a_service_that_is_removed_during_the_drain_does_not_block_it(swarm):
    swarm.create(definition(replicas=4), "a a a a")
    swarm.clock.after(7, swarm.services.clear)
    assert "blocked" not in call(swarm, "evacuate", "a") and swarm.nodes["a"]["Spec"]["Availability"] == "drain"


@pytest.mark.parametrize(
    "previous, update, running",
    [(None, None, (5, 6)), ("v0", None, (5, 6)), (None, START_FIRST, (6, 7))],
    ids=["by scaling down", "by stops", "by scaling up"],
)
def test_a_rebalance_spreads_a_heap_within_the_limit_and_moves_what_it_has_predicted(swarm, previous, update, running):
    spec = definition(replicas=6, update=update)
    swarm.create(spec, "a " * 6, previous)
    assert [one["message"] for one in call(swarm, "predict", "a b c")["prediction"]["findings"]] == [
        "2 tasks of web from a to b",
        "2 tasks of web from a to c",
    ]
    assert [one["message"] for one in call(swarm, "rebalance", "a b c")["notices"]] == [
        "the rebalance has moved 4 tasks of web"
    ]
    assert swarm.places("web") == "a a b b c c" and (min(swarm.running["web"]), max(swarm.started["web"])) == running
    assert swarm.services["web"]["Spec"] == spec and call(swarm, "rebalance", "a b c")["notices"] == []


@pytest.mark.parametrize("leave_data, places", [([], "a a"), (["web"], "a b")])
def test_a_rebalance_moves_no_task_with_data_in_an_anonymous_volume_unasked(swarm, leave_data, places):
    swarm.create(definition(replicas=2), "a a")
    result = call(swarm, "rebalance", "a b", storage={"a": {"anonymous": {"web": ["/data"]}}}, leave_data=leave_data)
    assert swarm.places("web") == places and ("--name-volumes" in str(result["state"]["findings"])) != bool(leave_data)


@pytest.mark.parametrize("posts", [1, 2, 3])
def test_what_a_killed_rebalance_has_scaled_is_undone(swarm, posts):
    swarm.create(definition(), "a a")
    swarm.posts_until_killed = posts
    with pytest.raises(Killed):
        call(swarm, "rebalance", "a b c")
    call(swarm, "undo", "a b c")
    assert swarm.services["web"]["Spec"] == swarm.services["web"]["PreviousSpec"] == definition()


def test_containers_on_a_node_that_does_not_answer_again_still_count_as_missing(plugin):
    results = [
        {"swarm_earlier": "a", "not_back": []},
        {"swarm_earlier": "b", "unreachable": True, "skipped": True, "msg": "timeout"},
    ]
    assert [
        one["message"] for one in plugin("filter", "swarm_moves").swarm_still_missing(results, ["a", "b", "c"])
    ] == [
        "it is not known whether the containers of b are back: timeout",
        "it is not known whether the containers of c are back: no answer",
    ]


@pytest.mark.parametrize(
    "result, warned",
    [({}, False), ({"skipped": True}, False), ({"containers": []}, False), ({"msg": "no engine"}, True)],
)
def test_a_node_that_was_asked_for_its_containers_in_vain_gets_a_warning(plugin, result, warned):
    assert bool(plugin("filter", "swarm_moves").swarm_unlisted(result)) == warned
