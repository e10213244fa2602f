"""A service with data stops last, and its task stays pending through a short restart."""

import pytest
from guard_world import GuardSwarm
from swarm_world import definition

from ansible.module_utils.swarm.base.service import PAUSED_LABEL
from ansible.module_utils.swarm.data import reservation
from ansible.module_utils.swarm.data.guard_orders import due_leading
from ansible.module_utils.swarm.data.waits import Waits


@pytest.fixture(name="swarm")
def swarm_with_a_guarded_database_on_c(monkeypatch):
    swarm = GuardSwarm("a", "b", "c")
    swarm.clock.install(monkeypatch)
    swarm.add("db", "c")
    swarm.keep_guards()
    monkeypatch.setattr(reservation, "start_timer", lambda _socket, _until: True)
    return swarm


def paused(swarm):
    return [name for name, node in swarm.nodes.items() if PAUSED_LABEL in (node["Spec"].get("Labels") or {})]


def places_at_the_drain(swarm, monkeypatch, name):
    """Returns a list that gets the places of the service at the moment at which c is drained."""

    def post(path, body, query=None):
        if path == "/nodes/c/update" and body["Availability"] == "drain":
            seen.append(swarm.places(name))
        return usual(path, body, query)

    seen, usual = [], swarm.post
    monkeypatch.setattr(swarm, "post", post)
    return seen


@pytest.mark.parametrize("places", ["c", "a b c"])
def test_a_service_without_data_runs_elsewhere_before_the_database_stops(swarm, monkeypatch, places):
    swarm.create(definition("web", len(places.split())), places, previous=definition("web", 9))
    seen = places_at_the_drain(swarm, monkeypatch, "web")
    swarm.take_out("c")
    assert len(seen[0].split()) == len(places.split()) and "c" not in seen[0]


def test_before_a_short_restart_the_other_nodes_are_paused_until_the_database_has_its_node(swarm):
    swarm.take_out("c", returns_soon=True, socket="")
    assert paused(swarm) == ["a", "b"] and not any(task.get("NodeID") for task in swarm.wanted("db"))
    swarm.put_back("c")
    assert (
        swarm.places("db") == "c"
        and not paused(swarm)
        and {task["NodeID"] for task in swarm.tasks if task["ServiceID"] == "db"} == {"c"}
    )


def test_a_task_that_leaves_with_the_drain_gets_its_node_before_the_pause(swarm):
    swarm.create(definition("web", 1, RestartPolicy={"Condition": "on-failure"}), "c", previous=definition("web", 9))
    swarm.take_out("c", returns_soon=True, socket="")
    assert swarm.places("web") in ("a", "b") and paused(swarm) == ["a", "b"]


def test_no_node_is_paused_for_a_long_absence_or_without_the_timer(swarm, monkeypatch):
    swarm.take_out("c")
    assert not paused(swarm)
    swarm.put_back("c")
    monkeypatch.setattr(reservation, "start_timer", lambda _socket, _until: False)
    swarm.take_out("c", returns_soon=True, socket="")
    assert not paused(swarm)


def test_the_daemon_ends_a_pause_only_after_its_time(swarm):
    swarm.nodes["a"]["Spec"].update(Availability="pause", Labels={PAUSED_LABEL: str(int(swarm.clock.now) + 30)})
    assert not due_leading(Waits(swarm, []).read())
    swarm.clock.sleep(31)
    assert due_leading(Waits(swarm, []).read())
