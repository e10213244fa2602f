"""What a manager does in a move of data, on the swarm in memory: what it refuses, and where the tasks run after a break at any point."""

import itertools
import types

import pytest

from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.swarm_move_choice import Choice
from ansible.module_utils.swarm_move_plan import named_volumes
from ansible.module_utils.swarm_move_record import moving_services, recorded_moves
from ansible.module_utils.swarm_move_services import Services
from swarm_world import Killed, Swarm, definition

TIDY = {"source": "", "target": ""}


class SwarmWithConfigs(Swarm):
    def post(self, path, body, query=None):
        if path.startswith("/configs/"):
            self.configs[body["Name"]] = {"ID": body["Name"], "Version": {"Index": 1}, "Spec": body}
            path, body, query = "/nodes/a/update", self.nodes["a"]["Spec"], {"version": 1}  # The run may break off after this request too.
        super().post(path, body, query)

    def delete(self, path):
        del self.configs[path.rpartition("/")[2]]


@pytest.fixture
def new_swarm(monkeypatch):
    def make():
        swarm = SwarmWithConfigs("a", "b", "c", "d")
        swarm.clock.strftime = lambda _format: "20300101-"
        swarm.clock.install(monkeypatch)
        return swarm

    return make


@pytest.fixture
def swarm(new_swarm):
    return new_swarm()


def database(name="db", replicas=1, sources=("db",), constraints=(), **more):
    mounts = [{"Type": "bind" if one.startswith("/") else "volume", "Source": one, "Target": "/data"} for one in sources]
    return definition(name, replicas, ContainerSpec={"Image": "v1", "Mounts": mounts}, **more,
                      **({"Placement": {"Constraints": list(constraints)}} if constraints else {}))


def plan(swarm, **params):
    """The source is b, and the target c."""
    usual = {"members": [{"name": "b", "ids": ["b"]}], "to": [{"name": "c", "ids": ["c"]}], "services": [], "storage": {}, "volumes": {"db": ""},
             "leave_data": [], "move_data": True, "copy_binds": False, "last": False}
    return Choice(swarm, types.SimpleNamespace(params={**usual, **params})).plan()


@pytest.fixture
def planned(plugin):
    def choose(swarm):
        move, = plan(swarm)["moves"]
        answer = {"problem": "", "lacks": {}, "move": move, "left": 0, "swarm_candidate": move["candidates"][0]}
        return plugin("filter", "swarm_move_data").swarm_chosen_move(answer, [answer], "db")["move"]

    return choose


def take(swarm, move, steps, **params):
    result = {}
    for step in steps.split():
        began, result = swarm.clock.now, {"line": ""}
        while "line" in result:
            given = {"move": move, "wait": 600, "waited": swarm.clock.now - began, "verdict": "", "problems": TIDY, "resumed": False, **params}
            result = getattr(Services(swarm, types.SimpleNamespace(params=given)), step)()
    return result


@pytest.mark.parametrize("spec, places, words", [
    (database(sources=["/srv/db"]), "b", "its bind mount /srv/db is copied only on request; pass --copy-binds"),
    (database(labels={"clusterctl.change-definition": "false"}), "b", "clusterctl.change-definition=false"),
    (database(replicas=2), "b c", "to c: it has another replica of db"),
    (database(replicas=3), "b b a", "a node that has fewer"),
    (database(sources=["db-{{.Node.Hostname}}"]), "b", "depends on the node"),
    (database(constraints=["node.hostname != c"]), "b", "db cannot run there (constraint node.hostname != c)")])
def test_a_move_that_cannot_work_is_refused(swarm, spec, places, words):
    swarm.create(spec, places)
    assert "cannot be moved" in plan(swarm)["refusal"] and words in plan(swarm)["refusal"]


def test_a_node_leaves_its_data_only_with_consent_or_with_the_whole_swarm(swarm):
    swarm.create(database(), "b")
    assert "db would be left without its data on b (volume db)" in plan(swarm, move_data=False)["refusal"]
    assert plan(swarm, move_data=False, leave_data=["db"]) == {"moves": [], "keep": {}}
    assert plan(swarm, move_data=False, last=True) == {"moves": [], "keep": {"db": "db"}}


def test_services_that_share_data_through_a_third_move_together_unless_one_is_global(swarm):
    for name, sources in {"db": ["db"], "dump": ["db", "/srv/dumps"], "upload": ["/srv/dumps/new"], "other": ["db2"]}.items():
        swarm.create(database(name, sources=sources), "b")
    assert [move["title"] for move in plan(swarm, copy_binds=True)["moves"]] == ["db, dump, upload", "other"]
    swarm.create(database("agent", replicas=0), "a b")
    assert "the global service agent uses its volume db too" in plan(swarm, copy_binds=True)["refusal"]


def test_the_volumes_of_all_slots_and_of_global_services_are_kept():
    specs = [database("ring", sources=["{{.Service.Name}}.{{.Task.Slot}}"]), database("agent", 0, ["logs"]), database(labels={"clusterctl.leave-data": "true"})]
    assert named_volumes([{"Spec": one} for one in specs], ["ring.7", "ring77", "logs", "logs2", "db"], []) == {"ring.7": "ring", "logs": "agent"}


@pytest.mark.parametrize("before, after, others", [
    (database(update={"Order": "start-first", "Parallelism": 1}), None, []),
    (database(constraints=["node.hostname==b"]), database(constraints=["node.hostname == c"]), []),
    (database(replicas=2, sources=["db{{.Task.Slot}}"]), None, ["a"])])
def test_after_a_break_at_any_request_the_tasks_have_run_only_on_the_true_copy(new_swarm, planned, before, after, others):
    for requests in itertools.count(1):
        swarm = new_swarm()
        swarm.create(before, " ".join(others + ["b"]))
        move, swarm.posts_until_killed = planned(swarm), requests
        try:
            take(swarm, move, "begin stop commit start")
            assert requests > 10
            return
        except Killed:
            swarm.settle()
        committed = recorded_moves(swarm)[0]["phase"] != "copying"
        take(swarm, move, "start end")
        swarm.settle()
        assert swarm.places("db").split() == others + ["c" if committed else "b"]
        assert [task["NodeID"] for task in swarm.tasks if task["NodeID"] not in ("", "b")] == others + ["c"] * committed
        assert max(swarm.running["db"]) == len(others) + 1
        assert swarm.services["db"]["Spec"] == swarm.services["db"]["PreviousSpec"] == (after if committed and after else before)
        assert not swarm.configs and not any(node["Spec"]["Labels"] for node in swarm.nodes.values())


def test_a_deploy_while_the_service_is_stopped_brings_it_back_to_the_source(swarm, planned):
    swarm.create(database(), "b")
    move = planned(swarm)
    take(swarm, move, "begin stop")
    swarm.deploy(database())
    swarm.settle()
    with pytest.raises(Problem, match="db was deployed"):
        take(swarm, move, "commit")
    assert [notice["message"] for notice in take(swarm, move, "start end")["notices"]] == ["a deploy started db on a during its move"]
    assert swarm.places("db") == "b"


@pytest.mark.parametrize("earlier, later", [("begin", "stop commit start end"), ("begin stop commit", "start end")])
def test_a_deploy_at_another_time_does_not_end_the_move(swarm, planned, earlier, later):
    swarm.create(database(constraints=["node.hostname==b"]), "b")
    move = planned(swarm)
    take(swarm, move, earlier)
    swarm.deploy(database(constraints=["node.hostname==b"], labels={"new": "label"}))
    take(swarm, move, later)
    assert swarm.places("db") == "c" and swarm.services["db"]["Spec"] == database(constraints=["node.hostname == c"], labels={"new": "label"})


def test_the_service_waits_for_a_target_that_dies_after_the_commit_until_that_is_removed(swarm, planned):
    swarm.create(database(), "b")
    move = planned(swarm)
    take(swarm, move, "begin stop commit")
    swarm.nodes["c"]["Status"]["State"] = "down"
    assert take(swarm, move, "start")["trouble"] == "c is down"
    take(swarm, move, "end")
    swarm.settle()
    assert swarm.places("db") == "" and moving_services(swarm) == {"db"}
    del swarm.nodes["c"]
    assert [notice["code"] for notice in take(swarm, move, "start end")["notices"]] == ["data_lost"]
    assert swarm.places("db") == "b"


def test_the_constraint_stays_while_a_member_may_have_a_stale_copy(swarm, planned):
    swarm.create(database(), "b")
    take(swarm, planned(swarm), "begin stop commit start end", problems=dict(TIDY, source="b does not answer"))
    assert swarm.workload("db").wait["waits"] == {"1": ["c", "c"]} and moving_services(swarm) == {"db"}
    del swarm.nodes["b"]
    assert moving_services(swarm) == set()
