"""What a manager does in a move of data, on the swarm in memory: what it refuses, and where the tasks run after a break
at any point.
"""

import itertools
import json
import socket
import types

import pytest

from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.swarm.base.kept_labels import kept_labels
from ansible.module_utils.swarm.base.pin import has_own_pin, without_pin
from ansible.module_utils.swarm.base.storage import OLD_COPY
from ansible.module_utils.swarm.copying.move_choice import Choice, new_id
from ansible.module_utils.swarm.copying.move_plan import named_volumes
from ansible.module_utils.swarm.copying.move_services import Services
from ansible.module_utils.swarm.copying.move_target import Target
from ansible.module_utils.swarm.data.move_record import moving_services, recorded_moves
from ansible.module_utils.swarm.data.record import Claim, Record, Source, change_claims, read_record
from ansible.module_utils.swarm.drain.foresight import foresee
from ansible.module_utils.swarm.membership.labels import Labeller
from swarm_world import Killed, Swarm, definition

TIDY = {"source": "", "target": ""}


class SwarmWithConfigs(Swarm):
    def post(self, path, body, query=None):
        if path.startswith("/configs/"):
            self.configs[body["Name"]] = {"ID": body["Name"], "Version": {"Index": 1}, "Spec": body}
            path, body, query = (
                "/nodes/a/update",
                self.nodes["a"]["Spec"],
                {"version": 1},
            )  # The run may break off after this request too.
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
    mounts = [
        {"Type": "bind" if one.startswith("/") else "volume", "Source": one, "Target": "/data"} for one in sources
    ]
    return definition(
        name,
        replicas,
        ContainerSpec={"Image": "v1", "Mounts": mounts},
        **more,
        **({"Placement": {"Constraints": list(constraints)}} if constraints else {}),
    )


def plan(swarm, **params):
    """The source is b, and the target c."""
    usual = {
        "members": [{"name": "b", "ids": ["b"]}],
        "to": [{"name": "c", "ids": ["c"]}],
        "services": [],
        "storage": {},
        "volumes": {"db": ""},
        "leave_data": [],
        "move_data": True,
        "copy_binds": False,
        "last": False,
        "preview": False,
        "joins": False,
        "returns": False,
        "ahead": False,
        "first": [],
    }
    return Choice(swarm, types.SimpleNamespace(params={**usual, **params})).plan()


@pytest.fixture
def planned(plugin):
    def choose(swarm, **params):
        (move,) = plan(swarm, **params)["moves"]
        move["places"] = [dict(place, bytes=20 << 20, volumes=[{"name": place["source"]}]) for place in move["places"]]
        answer = {"problem": "", "lacks": {}, "move": move, "left": 0, "swarm_candidate": move["candidates"][0]}
        return plugin("filter", "swarm_move_data").swarm_chosen_move(answer, [answer], "db")["move"]

    return choose


def owners(swarm):
    return without_pin(swarm.services["db"]["Spec"])


def take(swarm, move, steps, **params):
    result = {}
    for step in steps.split():
        began, result = swarm.clock.now, {"line": ""}
        while "line" in result:
            given = {
                "move": move,
                "wait": 600,
                "waited": swarm.clock.now - began,
                "verdict": "",
                "tasks": [],
                "problems": TIDY,
                **params,
            }
            result = getattr(Services(swarm, types.SimpleNamespace(params=given)), step)()
    return result


@pytest.mark.parametrize(
    "spec, places, words",
    [
        (database(sources=["/srv/db"]), "b", "its bind mount /srv/db is copied only on request; pass --copy-binds"),
        (database(labels={"clusterctl.change-definition": "false"}), "b", "clusterctl.change-definition=false"),
        (database(replicas=2), "b c", "to c: it has another replica of db"),
        (database(replicas=3), "b b a", "a node that has fewer"),
        (database(sources=["db-{{.Node.Hostname}}"]), "b", "depends on the node"),
        (database(constraints=["node.hostname != c"]), "b", "db cannot run there (constraint node.hostname != c)"),
    ],
)
def test_a_move_that_cannot_work_is_refused(swarm, spec, places, words):
    swarm.create(spec, places)
    assert "cannot be moved" in plan(swarm)["refusal"] and words in plan(swarm)["refusal"]


def test_a_node_leaves_its_data_only_with_consent_or_with_the_whole_swarm(swarm):
    swarm.create(database(), "b")
    assert "db would be left without its data on b (volume db)" in plan(swarm, move_data=False)["refusal"]
    assert plan(swarm, move_data=False, leave_data=["db"]) == {"moves": [], "keep": {}}
    assert plan(swarm, move_data=False, last=True) == {"moves": [], "keep": {"db": "db"}}


def test_services_that_share_data_through_a_third_move_together_unless_one_is_global(swarm):
    for name, sources in {
        "db": ["db"],
        "dump": ["db", "/srv/dumps"],
        "upload": ["/srv/dumps/new"],
        "other": ["db2"],
    }.items():
        swarm.create(database(name, sources=sources), "b")
    assert [move["title"] for move in plan(swarm, copy_binds=True)["moves"]] == ["db, dump, upload", "other"]
    swarm.create(database("agent", replicas=0), "a b")
    assert "the global service agent uses its volume db too" in plan(swarm, copy_binds=True)["refusal"]


def test_the_volumes_of_all_slots_and_of_global_services_are_kept():
    specs = [
        database("ring", sources=["{{.Service.Name}}.{{.Task.Slot}}"]),
        database("agent", 0, ["logs"]),
        database(labels={"clusterctl.leave-data": "true"}),
    ]
    assert named_volumes([{"Spec": one} for one in specs], ["ring.7", "ring77", "logs", "logs2", "db"], []) == {
        "ring.7": "ring",
        "logs": "agent",
    }


@pytest.mark.parametrize(
    "before, after, others",
    [
        (database(update={"Order": "start-first", "Parallelism": 1}), None, []),
        (database(constraints=["node.hostname==b"]), database(), []),
        (database(replicas=2, sources=["db{{.Task.Slot}}"]), None, ["a"]),
    ],
)
def test_after_a_break_at_any_request_the_tasks_have_run_only_on_the_true_copy(
    new_swarm, planned, before, after, others
):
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
        assert owners(swarm) in [
            without_pin(one) for one in ([after] if committed and after else [before, after or before])
        ] and not recorded_moves(swarm)
        assert "paused" not in str(swarm.nodes)
        assert [key for key, node in swarm.nodes.items() if node["Spec"]["Labels"]] == swarm.places("db").split()


def test_a_deploy_while_the_service_is_stopped_brings_it_back_to_the_source(swarm, planned):
    swarm.create(database(), "b")
    move = planned(swarm)
    take(swarm, move, "begin stop")
    swarm.deploy(database())
    swarm.settle()
    with pytest.raises(Problem, match="db was deployed"):
        take(swarm, move, "commit")
    assert [notice["message"] for notice in take(swarm, move, "start end")["notices"]] == [
        "a deploy started db on a during its move"
    ]
    assert swarm.places("db") == "b"


@pytest.mark.parametrize("earlier, later", [("begin", "stop commit start end"), ("begin stop commit", "start end")])
def test_a_deploy_at_another_time_does_not_end_the_move(swarm, planned, earlier, later):
    swarm.create(database(constraints=["node.hostname==b"]), "b")
    move = planned(swarm)
    take(swarm, move, earlier)
    swarm.deploy(database(constraints=["node.hostname==b"], labels={"new": "label"}))
    take(swarm, move, later)
    assert swarm.places("db") == "c" and owners(swarm) == database(labels={"new": "label"})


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
    assert (
        has_own_pin(swarm.workload("db").spec)
        and not swarm.nodes["b"]["Spec"]["Labels"]
        and moving_services(swarm) == {"db"}
    )
    del swarm.nodes["b"]
    assert moving_services(swarm) == set()


def test_a_move_reports_the_volume_its_size_and_the_downtime_and_offers_the_pin(swarm, planned):
    swarm.create(database(), "b")
    move = planned(swarm, services=["db"])
    take(swarm, move, "begin stop")
    swarm.clock.sleep(30)
    assert take(swarm, move, "commit start end")["notices"] == [
        {
            "code": "data_moved",
            "message": "db is now on c with its volume db (20 MiB); it was down for 35 s",
            "hint": (
                "so that its next deploy finds it there, give it the constraint node.labels.clusterctl.pin.db == true"
            ),
        }
    ]


def test_only_the_label_moves_once_replicas_have_their_pin(swarm, planned):
    swarm.create(database(replicas=3, sources=["db{{.Task.Slot}}"]), "a b d")
    move = planned(swarm)
    take(swarm, move, "begin")
    version = swarm.services["db"]["Version"]
    take(swarm, move, "stop commit start end")
    assert swarm.places("db") == "a c d" and swarm.services["db"]["Version"] == version


def test_replicas_that_have_swapped_their_nodes_end_the_move(swarm, planned):
    swarm.create(database(replicas=2, sources=["db{{.Task.Slot}}"]), "a b")
    move = planned(swarm)
    take(swarm, move, "begin")
    swarm.tasks[0]["NodeID"], swarm.tasks[1]["NodeID"] = "b", "a"
    with pytest.raises(Problem, match="started elsewhere"):
        take(swarm, move, "stop")


def test_a_move_that_release_1_0_0_began_ends_on_the_target(swarm, planned):
    swarm.create(database(), "b")
    move = planned(swarm)
    take(swarm, move, "begin stop commit")
    config = swarm.configs["clusterctl-move-" + move["id"]]
    record = {
        key: value for key, value in recorded_moves(swarm)[0].items() if key not in ("guarded", "stopped", "last_runs")
    }
    record["services"] = [
        {key: value for key, value in one.items() if key not in ("rests", "places", "pinned")}
        for one in record["services"]
    ]
    config["Spec"]["Labels"]["clusterctl.move"] = json.dumps(record)
    assert [notice["message"] for notice in take(swarm, record, "start end")["notices"]] == [
        "db is now on c with its data"
    ]
    assert swarm.places("db") == "c" and owners(swarm) == database() and not recorded_moves(swarm)


# ---- jobs, and services without a task --------------------------------------------------------


def filled(*names, born=0):
    return {
        "b": {
            "volumes": {name: {"data": True, "empty": False, "share": "", "path": "", "born": born} for name in names}
        }
    }


def add_job(swarm, node="b", state="complete", **more):
    swarm.services["dump"] = {
        "ID": "dump",
        "Version": {"Index": 1},
        "Spec": dict(database("dump", **more), Mode={"ReplicatedJob": {}}),
    }
    swarm.add_task(swarm.services["dump"], 0, node, state)
    swarm.tasks[-1]["DesiredState"] = "complete"


def test_a_service_between_two_runs_is_not_left_behind_and_its_move_starts_no_run(swarm, planned):
    swarm.scale = lambda _service: None  # Swarm gives such a slot no new task.
    swarm.create(database(RestartPolicy={"Condition": "none"}), "b")
    swarm.end(swarm.tasks[0], "complete")
    assert (
        "db would be left without its data on b (volume db)"
        in plan(swarm, move_data=False, storage=filled("db"))["refusal"]
    )
    (notice,) = take(swarm, planned(swarm, storage=filled("db")), "begin stop commit start end")["notices"]
    assert notice["message"] == "db has no task, and its data is now on c"
    assert swarm.services["db"]["Version"]["Index"] == 1


def test_a_job_moves_with_the_service_whose_volume_it_shares_unless_it_is_pinned_or_runs(swarm):
    swarm.create(database(), "b")
    add_job(swarm)
    assert [move["title"] for move in plan(swarm, services=["db"], storage=filled("db"))["moves"]] == ["db, dump"]
    add_job(swarm, constraints=["node.hostname==b"])
    assert (
        'the job dump is pinned by "node.hostname==b"' in plan(swarm, services=["db"], storage=filled("db"))["refusal"]
    )
    add_job(swarm, state="running")
    assert (
        "dump cannot be moved from b, because it is a job that is running"
        in plan(swarm, services=["db"], storage=filled("db"))["refusal"]
    )


@pytest.mark.parametrize(
    "options, outcome, codes", [({}, "loses_data", ["leaves_data"]), ({"move_data": True}, "not_running", [])]
)
def test_the_plan_of_a_removal_names_a_job_and_does_not_delete_its_volume(swarm, options, outcome, codes):
    swarm.nodes["a"]["Spec"]["Role"] = "manager"
    add_job(swarm)
    found = foresee(
        swarm,
        {"drains": [[{"name": "b", "ids": ["b"], "absence": "removed"}]], "storage": filled("db"), **options},
        True,
    )
    assert [(row["name"], row["outcome"], row["nodes"]) for row in found["services"]] == [("dump", outcome, ["b"])]
    assert [one["code"] for one in found["findings"]] == codes and found["kept_volumes"] == {"b": ["db"]}


def test_a_run_of_a_job_after_the_stop_ends_the_move(swarm, planned):
    add_job(swarm)
    move = planned(swarm, storage=filled("db"))
    take(swarm, move, "begin stop")
    add_job(swarm)
    with pytest.raises(Problem, match="dump has started a run meanwhile"):
        take(swarm, move, "commit")


def test_a_job_that_has_run_elsewhere_since_does_not_take_an_old_copy_along(swarm):
    add_job(swarm, "a")
    assert plan(swarm, storage=filled("db", born=swarm.clock.now - 60))["moves"] == []
    assert len(plan(swarm, storage=filled("db", born=swarm.clock.now + 60))["moves"]) == 1


# ---- a node that comes back -------------------------------------------------------------------

TARGETS = [{"name": name, "ids": [name]} for name in "acd"]


def foreseen(swarm, **params):
    storage = filled("db")
    storage["b"]["volumes"]["db"].update(bytes=1000, newer_bytes=10)
    asked = {"drains": [[{"name": "b", "ids": ["b"], "absence": "returns"}]], "storage": storage}
    asked.update({"move_returns": True, "move_to": TARGETS, "move_first": [], **params})
    return next(row for row in foresee(swarm, asked, True)["services"] if row["name"] == "db")


@pytest.mark.parametrize(
    "label, option, more, words",
    [
        ("true", False, {}, "moves"),
        ("true", False, {"sources": ["/srv/db"]}, "moves"),
        ("", True, {}, "moves"),
        ("", False, {}, ""),
        ("", True, {"sources": ["/srv/db"]}, "pass --copy-binds"),
        ("true", False, {"constraints": ["node.hostname==b"]}, 'the constraint "node.hostname==b" of db rules it out'),
    ],
)
def test_the_plan_and_the_job_agree_on_what_leaves_a_node_that_comes_back(swarm, label, option, more, words):
    swarm.create(database(labels={"clusterctl.move-data": label}, **more), "b")
    found, row = plan(swarm, returns=True, move_data=option, to=TARGETS), foreseen(swarm, move_data=option)
    assert (len(found["moves"]), row["outcome"]) == ((1, "short_gap") if words == "moves" else (0, "waits"))
    assert row["refused"] == ("constraints" in more)
    reasons = [one["message"] for one in found["notices"]] + [row[key] for key in row if key == "not_moved"]
    assert [words in one for one in reasons] == ([] if words in ("", "moves") else [True, True])


def test_the_plan_says_that_a_label_forbids_the_move(swarm):
    swarm.create(database(labels={"clusterctl.move-data": "false"}), "b")
    assert plan(swarm, returns=True, move_data=True, to=TARGETS) == {"moves": [], "notices": []}
    assert foreseen(swarm, move_data=True)["not_moved"] == "its label clusterctl.move-data is false"


def test_targets_that_are_refused_for_one_reason_are_named_together(swarm):
    swarm.create(database(constraints=["node.hostname==b"]), "b")
    why = 'to a, c, d: the constraint "node.hostname==b" of db rules it out'
    assert foreseen(swarm, move_data=True)["not_moved"] == why


def test_the_sizes_of_a_survey_outlast_the_search_for_images(plugin):
    measured = {"node_id": "b", "storage": {"volumes": {"db": {"bytes": 7}}}}
    later = {"node_id": "b", "storage": {"volumes": {"db": {}}, "lacks": ["image shop"]}}
    storage = plugin("filter", "swarm_moves").swarm_storage(
        {"b": {"swarm_local": measured, "swarm_offered": later}}, ["b"]
    )
    assert storage == {"b": {"volumes": {"db": {"bytes": 7}}, "lacks": ["image shop"]}}


def test_a_service_stays_with_one_that_shares_its_data_and_must_not_move(swarm):
    swarm.create(database(), "b")
    swarm.create(database("dump", labels={"clusterctl.move-data": "false"}), "b")
    found = plan(swarm, returns=True)
    assert not found["moves"] and "it shares data with dump" in found["notices"][0]["message"]


def test_the_plan_gives_what_is_to_be_copied_and_no_move_to_a_job_that_makes_none(swarm):
    swarm.create(database(labels={"clusterctl.move-data": "true"}), "b")
    claim = Claim("b", users={"db": [1]}, seed={"node": "d", "host": "d", "id": "20300101-abcdef", "time": 1})
    change_claims(swarm, lambda _old: Record({"db": Source({"b": claim})}, exists=True))
    assert [foreseen(swarm).get(key) for key in ("copy_bytes", "seed")] == [10, True]
    assert [foreseen(swarm, move_first=["c"]).get(key) for key in ("copy_bytes", "seed")] == [1000, None]
    assert foreseen(swarm, move_returns=False)["outcome"] == "waits"
    (move,) = plan(swarm, returns=True, to=TARGETS, first=["c"])["moves"]
    assert [one["host"] for one in move["candidates"]] == ["c", "d", "a"]


def test_a_service_goes_to_a_manager_only_if_no_worker_is_as_good(swarm):
    for key, node in swarm.nodes.items():
        node["Spec"]["Role"] = "manager" if key == "a" else "worker"
    swarm.create(database(), "b")
    (move,) = plan(swarm, returns=True, to=TARGETS, first=["a", "d"])["moves"]
    assert [one["host"] for one in move["candidates"]] == ["d", "a", "c"]


def test_services_that_leave_for_a_reboot_do_not_all_end_on_one_node(swarm):
    swarm.create(database(), "b")
    swarm.create(database("mail", sources=("mail",)), "a")
    (move,) = plan(swarm, returns=True, to=TARGETS, first=["a", "c"])["moves"]
    assert [one["host"] for one in move["candidates"]] == ["c", "a", "d"]


@pytest.mark.parametrize("protocol, kind", [("tcp", socket.SOCK_STREAM), ("udp", socket.SOCK_DGRAM)])
def test_a_target_on_which_another_program_has_the_port_is_refused_before_the_stop(swarm, protocol, kind):
    with socket.socket(type=kind) as other:
        other.bind(("127.0.0.1", 0))
        port = {"PublishMode": "host", "PublishedPort": other.getsockname()[1], "Protocol": protocol}
        swarm.create(dict(database(), EndpointSpec={"Ports": [port]}), "b")
        (move,) = plan(swarm, returns=True)["moves"]
        target = Target(swarm, types.SimpleNamespace(params={"move": dict(move, places=[])}, get_bin_path=str))
        with pytest.raises(Problem, match=f"its port {port['PublishedPort']}/{protocol} is in use"):
            target.examine()
    target.examine()


def test_the_copy_that_a_move_leaves_never_looks_like_one_that_was_given_up():
    assert not any(OLD_COPY.fullmatch("db.old-" + new_id()) for _draw in range(500))


def test_an_undone_move_reports_its_downtime(swarm, planned):
    swarm.create(database(), "b")
    move = planned(swarm, returns=True)
    take(swarm, move, "begin stop")
    swarm.clock.sleep(30)
    (down,) = take(swarm, move, "start end")["downtimes"]
    assert down["service"] == "db" and down["until"] - down["from"] >= 30 and swarm.places("db") == "b"


# ---- the labels of a replacement, and the map of volumes ----------------------------------------


def label_newcomer(swarm, wanted, given=None):
    """The node c replaces b, whose record has given it `wanted`."""
    request = {"name": "c", "ids": ["c"], "wanted": wanted, "given": given or {}}
    request.update({} if given else {"predecessor": {"name": "b", "ids": ["b"], "given": wanted}})
    return Labeller(swarm, {"members": [request], "older": [], "wait": 5}, False).label()["labelled"]


def labels(swarm, node):
    return {
        key: value for key, value in swarm.nodes[node]["Spec"]["Labels"].items() if not key.startswith("clusterctl.")
    }


@pytest.mark.parametrize("recorded", [{"db": "true", "rack": "7"}, {}])
def test_the_label_that_pins_data_goes_over_with_that_data_and_back_with_an_undo(swarm, planned, recorded):
    swarm.nodes["b"]["Spec"]["Labels"] = {"db": "true", "rack": "7", "com.docker.ucp.x": "1"}
    pinned = database(constraints=["node.labels.db==true"])
    swarm.create(pinned, "b")
    add_job(swarm, sources=["dumps"], constraints=["node.labels.db==true"])
    assert label_newcomer(swarm, recorded)["given"] == recorded and labels(swarm, "c") == {"rack": "7"}
    label_newcomer(swarm, dict(recorded, ssd="yes"), recorded or {"old": "label"})
    assert labels(swarm, "c") == {"rack": "7", "ssd": "yes"}
    for verdict, home, other in (("undone", "b", "c"), ("", "c", "b")):
        move = planned(swarm, storage=filled("db", "dumps"))
        take(swarm, move, "begin stop")
        assert move["title"] == "db, dump" and "db" not in labels(swarm, "c")
        take(swarm, move, "commit start end", verdict=verdict)
        assert swarm.places("db") == home and labels(swarm, home)["db"] == "true" and "db" not in labels(swarm, other)
        assert owners(swarm) == pinned and swarm.services["dump"]["Version"]["Index"] == 1


def test_a_label_that_was_held_back_goes_over_when_no_data_is_left_to_move(swarm):
    swarm.nodes["b"]["Spec"]["Labels"] = {"db": "true"}
    swarm.create(database(constraints=["node.labels.db==true"]), "b")
    label_newcomer(swarm, {})
    assert plan(swarm, leave_data=["db"]) == {"moves": [], "keep": {}, "heir_waits": True}
    Choice(swarm, types.SimpleNamespace(params={"members": [{"name": "b", "ids": ["b"]}]})).hand_over()
    assert swarm.nodes["c"]["Spec"]["Labels"] == {"db": "true"}


def test_the_swarm_keeps_the_labels_of_a_dead_member_for_its_replacement(swarm):
    swarm.nodes["b"]["Spec"]["Labels"] = {"db": "true", "rack": "7"}
    state, get = {"Version": {"Index": 1}, "Spec": {}}, swarm.get
    engine = types.SimpleNamespace(
        get=lambda path, **_options: state if path == "/swarm" else get(path),
        post=lambda _path, spec, _query: state.update(Spec=spec),
    )
    params = {"members": [{"name": "b", "ids": ["b"]}], "successor": {"name": "new", "given": {"rack": "7"}}}
    Choice(engine, types.SimpleNamespace(params=params)).keep_for_successor()
    assert kept_labels(state, ["new"]) == {"db": "true"}


def test_a_preview_judges_a_target_that_has_yet_to_join(swarm):
    swarm.nodes["b"]["Spec"]["Labels"] = {"db": "true"}
    swarm.create(database(constraints=["node.labels.db==true"]), "b")
    asked = {"to": [{"name": "new", "ids": []}], "preview": True, "joins": True, "storage": filled("db")}
    assert [(one["host"], one["pins"]) for one in plan(swarm, **asked)["moves"][0]["candidates"]] == [
        ("new", {"db": []})
    ]
    add_job(swarm, constraints=["node.hostname==b"])
    assert 'deploy it with "node.labels.clusterctl.pin.dump == true"' in plan(swarm, **asked)["refusal"]


def test_a_preview_does_not_refuse_the_repetition_of_a_move_that_broke_off(swarm, planned):
    swarm.create(database(), "b")
    take(swarm, planned(swarm), "begin")
    assert list(plan(swarm, preview=True)) == ["unknown"]


def test_a_plan_names_the_size_or_warns_against_removing_the_copy_on_the_target(plugin):
    findings = plugin("filter", "swarm_move_data").swarm_move_findings
    move = {"title": "db", "places": [{}], "services": [{"name": "db"}], "candidates": [{"host": "c"}]}
    measured = {"problem": "", "measured": [{"title": "db", "move": move, "data": "volume db (20 MiB)"}]}
    free = {"swarm_target": "c", "problem": "", "refusals": {}}
    assert [one["message"] for one in findings({"problem": ""}, measured, [free], "b")] == [
        "The move of db copies the volume db (20 MiB) from b while it runs, and stops it to copy the rest"
    ]
    (found,) = findings(
        {"problem": ""},
        measured,
        [dict(free, refusals={"db": {"refusal": "its volume db has content", "code": "has_content"}})],
        "b",
    )
    assert (found["code"], found["message"]) == ("move_refused", "db cannot be moved to c: its volume db has content")
    assert found["hint"].startswith("do not remove it") and "clusterctl workload pin db --to c" in found["hint"]
    silent = {"swarm_target": "c", "problem": "c does not answer"}
    assert [one["code"] for one in findings({"problem": ""}, measured, [silent], "b")] == [
        "would_move",
        "preview_failed",
    ]


def test_the_map_of_volumes_follows_the_commit_and_its_undo(swarm, planned):
    swarm.create(database(), "b")
    change_claims(swarm, lambda _old: Record({"db": Source({"b": Claim("b", users={"db": [1]})})}, exists=True))
    move = planned(swarm)
    for steps, verdict, home in (("begin stop", "", "b"), ("commit", "", "c"), ("start end", "undone", "b")):
        take(swarm, move, steps, verdict=verdict)
        assert read_record(swarm).homes("db") == {home}
