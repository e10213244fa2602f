"""Each role leaves alone what the node's record lists as the operator's."""

import itertools
import json
import types

import pytest

from ansible.module_utils import clusterctl_before as record
from ansible.module_utils import (
    clusterctl_engine,
    clusterctl_swarm_node,
    docker_release,
    docker_restart,
    docker_service,
    dtr_remove,
    ucp_converge,
    volplugin_check,
    volplugin_wipe,
)
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_swarm import Swarm
from ansible.module_utils.clusterctl_swarm_manager import Manager
from ansible.module_utils.registry_client import Client
from dtr_world import World
from stand_in import Engine

REPLICA = "0123456789ab"


@pytest.fixture
def recorded(tmp_path, monkeypatch):
    """Writes the node's record with the given fields."""
    monkeypatch.setattr(record, "FOLDER", str(tmp_path))
    monkeypatch.setattr(record, "is_own_name", lambda _path: False)

    def write(**fields):
        before = record.Before()
        before.commissions = [{"files": {}, "folders": {}, **fields}]
        before.store()

    return write


@pytest.fixture
def engine(tmp_path):
    """Returns a client of an engine with the given answers.

    Its `changed()` lists the paths of all calls that are not GET.
    """

    def start(answers):
        path = str(tmp_path / "engine.sock")
        server, client = Engine(path, answers), clusterctl_engine.Engine(path)
        client.changed = lambda: [target for method, target, _body in server.calls if method != "GET"]
        return client

    return start


# ---- swarm ------------------------------------------------------------------------------------


def swarm_answers(state, voters):
    swarm = {
        "LocalNodeState": state,
        "NodeID": "own" if state == "active" else "",
        "ControlAvailable": state == "active",
    }
    return {
        ("GET", "/info"): {"Swarm": swarm},
        ("GET", "/swarm"): {"ID": "c1"},
        ("GET", "/nodes"): [{"ID": name, "ManagerStatus": {"Reachability": "reachable"}} for name in voters],
        ("POST", "/swarm/leave"): lambda _body: swarm.update(LocalNodeState="inactive"),
    }


@pytest.mark.parametrize(
    "fields, state, voters, last, stays",
    [
        ({}, "active", ["own"], True, False),
        ({"engine": {"swarm": "own"}}, "active", ["own"], False, True),
        ({"engine": {"swarm": "own"}}, "locked", [], True, True),
        ({"operators_swarm": True}, "active", ["own"], False, True),
        ({"operators_swarm": True}, "locked", [], True, True),
        ({"operators_swarm": True}, "active", [], False, False),
        ({"operators_swarm": True, "swarm_stays_in": "/var/lib/docker"}, "active", ["own", "other"], False, False),
    ],
)
def test_the_last_manager_stays_in_the_operators_swarm(recorded, engine, fields, state, voters, last, stays):
    recorded(**fields)
    client = engine(swarm_answers(state, voters))
    result = clusterctl_swarm_node.Node(client, {"wait": 0, "last": last}).leave()
    assert client.changed() == ([] if stays else ["/swarm/leave"])
    assert result.get("stays", False) == record.Before().keeps_engine() == stays


@pytest.mark.parametrize("status, removed", [(204, ["removed docker_gwbridge"]), (403, []), (500, [])])
def test_a_node_leaves_the_swarm_even_if_the_engine_keeps_its_bridge(recorded, engine, status, removed):
    recorded()
    answers = swarm_answers("active", ["own", "other"])
    answers["GET", "/networks/docker_gwbridge"] = {"Id": "b1", "Containers": {}}
    answers["DELETE", "/networks/docker_gwbridge"] = lambda _body: (status, {"message": "has active endpoints"})
    node = clusterctl_swarm_node.Node(engine(answers), {"wait": 0})
    assert node.leave() == {"answers": True}
    assert node.changes == ["left", *removed]


def test_a_manager_that_was_just_demoted_is_not_the_last_one(recorded, engine):
    recorded(engine={"swarm": "own"})
    client = engine(swarm_answers("active", []))
    clusterctl_swarm_node.Node(client, {"wait": 0, "demoted": True}).leave()
    assert client.changed() == ["/swarm/leave"]


@pytest.mark.parametrize(
    "fields, told",
    [
        ({"engine": {"swarm": ""}}, False),
        ({"engine": {"swarm": "own", "swarm_control": True}}, True),
        ({"engine": {"swarm": "own", "swarm_control": False}}, False),
    ],
)
def test_a_manager_tells_whose_swarm_it_is_and_a_newcomer_passes_that_on(recorded, engine, fields, told):
    recorded(**fields)
    client = engine(swarm_answers("active", ["own"]))
    manager = Manager(client, {"wait": 0, "node_id": "", "recorded": "", "name": "", "port": 2377})
    assert manager.ask()["operators"] == told
    clusterctl_swarm_node.Node(client, {}).inherit()
    assert manager.ask()["operators"]


@pytest.mark.parametrize(
    "autolock, has_key, codes", [(True, False, ["autolock"]), (True, True, []), (False, False, [])]
)
def test_autolock_without_its_key_is_a_warning(engine, plugin, autolock, has_key, codes):
    answers = swarm_answers("active", ["own"])
    answers["GET", "/info"]["Swarm"]["Cluster"] = {"Spec": {"EncryptionConfig": {"AutoLockManagers": autolock}}}
    hosts = {"m1": {"swarm_seen": Swarm(engine(answers), {}).status_now()}}
    assert [
        warning["code"]
        for warning in plugin("filter", "clusterctl_swarm").swarm_verdict(hosts, "m1", has_key).get("warnings", [])
    ] == codes


# ---- docker -----------------------------------------------------------------------------------


def test_the_engine_of_a_swarm_that_stays_loses_no_data(recorded, engine, plugin, tmp_path, monkeypatch):
    root = tmp_path / "data"
    (root / "swarm").mkdir(parents=True)
    (root / "engine-id").touch()
    recorded(swarm_stays_in=str(root), engine={"root": "/var/lib/docker", "entries": {str(root): []}})
    monkeypatch.setattr(docker_release.dockerd, "configured_root", lambda: str(root))
    module = types.SimpleNamespace(
        params={"level": "images", "answers": False, "data_root": str(root)}, check_mode=False
    )
    docker_release.Release(module).remove_data()
    steps = plugin("modules", "clusterctl_engine")
    assert steps.empty(engine({})) == [] and steps.remove_images(module, None) == []
    assert (root / "swarm").exists() and record.Before().keeps_engine_settings()


def test_a_container_that_was_created_again_keeps_its_network_and_image(recorded, engine, plugin, tmp_path):
    (tmp_path / "engine-id").touch()
    recorded(
        engine={
            "containers": {"old": "db"},
            "later_networks": ["n3"],
            "images": [],
            "images_known": True,
            "entries": {str(tmp_path): ["engine-id"]},
        }
    )
    client = engine(
        {
            ("GET", "/containers/json"): [
                {"Id": "new", "Names": ["/db"], "ImageID": "i1", "NetworkSettings": {"Networks": {"shop": {}}}}
            ],
            ("GET", "/networks"): [
                {"Id": key, "Name": name, "Scope": "local"}
                for key, name in (("n1", "shop"), ("n2", "other"), ("n3", "later"))
            ],
            ("GET", "/info"): {"DockerRootDir": str(tmp_path)},
            ("GET", "/volumes"): {},
            ("GET", "/images/json"): [{"Id": "i1"}, {"Id": "i2"}],
        }
    )
    steps = plugin("modules", "clusterctl_engine")
    steps.empty(client)
    steps.remove_images(types.SimpleNamespace(check_mode=False), client)
    assert client.changed() == ["/networks/n2", "/images/i2"]


@pytest.mark.parametrize(
    "rule, removed",
    [
        ("-A DOCKER-USER -j RETURN", ["-D FORWARD -j DOCKER-USER", "-F DOCKER-USER", "-X DOCKER-USER"]),
        ("-A DOCKER-USER -s 10.0.0.0/8 -j DROP", []),
    ],
)
def test_firewall_rules_of_the_operator_stay(plugin, monkeypatch, rule, removed):
    steps, ran = plugin("modules", "clusterctl_engine"), []
    rules = [
        "-N DOCKER-USER",
        "-A INPUT -i docker0 -j ACCEPT",
        "-A ufw-user-input -i docker0 -j ACCEPT",
        "-A FORWARD -j DOCKER-USER",
        rule,
    ]

    def run_command(words):
        if words[-1] != "-S":
            ran.append(" ".join(words[4:]))
        return 0, "\n".join(rules) if words[3] == "filter" else "", ""

    monkeypatch.setattr(steps.os, "listdir", lambda _path: [])
    steps.sweep(
        types.SimpleNamespace(check_mode=False, run_command=run_command, get_bin_path=lambda name: name == "iptables")
    )
    assert ran == removed


@pytest.fixture
def running(recorded, engine, tmp_path, monkeypatch):
    """An engine that runs the operator's container db, which was created again with --rm, and one other container."""
    recorded(engine={"containers": {"old": "db"}})
    listed = [{"Id": "c1", "Names": ["/db"]}, {"Id": "c2", "Names": ["/other"]}]
    client = engine(
        {("GET", "/containers/json"): listed, ("GET", "/containers/c1/json"): {"HostConfig": {"AutoRemove": True}}}
    )
    monkeypatch.setattr(docker_restart, "Engine", lambda **_: client)
    monkeypatch.setattr(docker_restart, "NOTE", str(tmp_path / "containers.json"))
    client.listed = listed
    return client


def test_the_next_run_starts_the_containers_that_a_killed_run_has_stopped(running):
    docker_restart.Containers().finish(restarted=False)
    assert running.changed() == []
    docker_restart.Containers()
    running.listed.clear()
    for _run in range(2):
        docker_restart.Containers().finish(restarted=False)
    assert running.changed() == ["/containers/c1/start", "/containers/c2/start"]


@pytest.mark.parametrize("state, verbs", [("running", ["start"]), ("paused", ["start", "pause"]), ("exited", ["stop"])])
def test_each_container_of_no_service_gets_its_state_back_after_a_restart(running, state, verbs):
    running.listed[0]["State"] = state
    running.listed.append({"Id": "c3", "Names": ["/web.1"], "Labels": {"com.docker.swarm.task.id": "t1"}})
    docker_restart.Containers().finish(restarted=True)
    assert running.changed() == ["/containers/c1/" + verb for verb in verbs] + ["/containers/c2/start"]


@pytest.mark.parametrize(
    "errors, restarts",
    [
        (
            [
                "failed to create task for container: task c1: already exists",
                "dial unix:///run/containerd/containerd.sock: timeout",
            ],
            1,
        ),
        (["port is already allocated"], 0),
    ],
)
def test_containerd_is_restarted_only_if_a_left_task_keeps_a_container_from_starting(
    engine, monkeypatch, errors, restarts
):
    answers, ran = [(500, {"message": error}) for error in errors] + [{}], []
    client = engine({("POST", "/containers/c1/start"): lambda _body: answers.pop(0)})
    monkeypatch.setattr(docker_restart, "Engine", lambda **_: client)
    monkeypatch.setattr(docker_restart.subprocess, "run", lambda words, **_: ran.append(" ".join(words)))
    docker_restart.give_states({"c1": "running"})
    assert ran == ["systemctl try-restart containerd.service"] * restarts
    assert len(client.changed()) == len(errors) + restarts


def test_a_container_whose_start_times_out_is_tried_again_until_the_tries_make_no_progress(engine, monkeypatch):
    late = (500, {"message": "failed to create shim task: context deadline exceeded"})
    answers, clock = [late, late, {}], itertools.count(1, 20)
    client = engine(
        {
            ("POST", "/containers/slow/start"): lambda _body: answers.pop(0),
            ("POST", "/containers/stuck/start"): lambda _body: late,
        }
    )
    monkeypatch.setattr(docker_restart, "Engine", lambda **_: client)
    monkeypatch.setattr(
        docker_restart, "time", types.SimpleNamespace(monotonic=lambda: next(clock), sleep=lambda _: None)
    )
    monkeypatch.setattr(docker_restart.subprocess, "run", lambda words, **_: pytest.fail("containerd was restarted"))
    docker_restart.give_states({"stuck": "running", "slow": "running"})
    assert not answers


def test_a_commission_does_not_restart_an_engine_that_would_delete_a_container(running, monkeypatch):
    service, restarted = docker_service.Service(types.SimpleNamespace(params={})), []
    monkeypatch.setattr(
        service,
        "parts",
        lambda *_: types.SimpleNamespace(converge=lambda: None, units=types.SimpleNamespace(restarted=restarted)),
    )
    service.refuse_loss({})
    restarted.append("docker.service")
    with pytest.raises(Problem, match=r"started with --rm \(db\)"):
        service.refuse_loss({})


def test_an_unreadable_settings_file_can_be_repaired_whatever_the_store(recorded, monkeypatch):
    recorded(engine={"containers": {"c1": "db"}})
    monkeypatch.setattr(docker_service.dockerd, "contents", lambda _root: {"containers": {"c1": "db", "c2": "other"}})
    service, wanted = docker_service.Service(types.SimpleNamespace(params={"keeps": True})), {"userns-remap": "default"}
    assert "kept containers (db)" in service.hiding_problems({}, wanted)[0]["message"]
    assert service.hiding_problems(None, wanted) == []


# ---- ucp, dtr, volplugin, registry ------------------------------------------------------------


def test_ucp_neither_removes_nor_takes_over_what_was_kept(recorded):
    recorded(engine={"containers": {"c1": "ucp-notes", "c2": "k8s_theirs"}, "volumes": ["ucp-backup"]})
    names, ran = ["ucp-notes", "ucp-proxy", "k8s_theirs", "k8s_ours"], []
    node = types.SimpleNamespace(
        s={"install_options": []},
        changes=[],
        containers=lambda prefix="ucp-": {name: {} for name in names if name.startswith(prefix)},
        ask=lambda _path: {"Volumes": [{"Name": "ucp-backup"}, {"Name": "ucp-kv"}]},
        module=types.SimpleNamespace(check_mode=False, run_command=lambda words: ran.extend(words[4:]) or (0, "", "")),
    )
    ucp_converge.remove_leftovers(node)
    assert ran == ["k8s_ours", "ucp-proxy", "ucp-kv"]
    with pytest.raises(Problem, match=r"\(ucp-backup, ucp-notes\)"):
        ucp_converge.refuse_takeover(node)


def test_a_replica_of_the_operator_is_not_destroyed(recorded, tmp_path, monkeypatch):
    recorded(engine={"volumes": ["dtr-registry-" + REPLICA]})
    world = World()
    world.connect(monkeypatch)
    world.add(REPLICA, "n1")
    assert REPLICA in dtr_remove.leave(world.node("n1", tmp_path, managers=[]))["kept"]
    assert world.orders == [] and REPLICA in world.replicas


def test_volplugin_spares_a_container_that_was_created_again(recorded, engine, monkeypatch):
    recorded(engine={"containers": {"old": "db"}})
    client = engine({})
    monkeypatch.setattr(volplugin_wipe, "Engine", lambda **_: client)
    volplugin_wipe.remove_containers(
        types.SimpleNamespace(
            changes=[], containers=lambda: [{"Id": "c1", "Names": ["/db"]}, {"Id": "c2", "Names": ["/x"]}]
        )
    )
    assert client.changed() == ["/containers/c2"]


def test_volplugin_refuses_another_driver_and_another_store_on_a_new_node(tmp_path, monkeypatch):
    monkeypatch.setattr(volplugin_check, "HOME", str(tmp_path / "home"))
    monkeypatch.setattr(volplugin_check, "socket_of", lambda name: str(tmp_path / name))
    settings = {"driver": True, "store": True, "plugin_name": "volcontiv", "data_dir": str(tmp_path)}
    counts = [len(volplugin_check.in_use(settings))]
    for name in ("volcontiv", "member", "home"):
        (tmp_path / name).mkdir()
        counts.append(len(volplugin_check.in_use(settings)))
    assert counts == [0, 1, 2, 0]


@pytest.mark.parametrize("config", [json.dumps({"auths": {"registry": {"auth": "cm9ib3Q6czNjcmV0"}}}), "{damaged"])
def test_an_authority_and_a_login_that_the_operator_had_already_stay(recorded, tmp_path, config):
    recorded()
    theirs = {tmp_path / "registry/ca.crt": ("AUTHORITY\n", 0o644), tmp_path / ".docker/config.json": (config, 0o600)}
    for path, (text, mode) in theirs.items():
        path.parent.mkdir()
        path.write_text(text)
        path.chmod(mode)

    def client():
        return Client(
            types.SimpleNamespace(check_mode=False),
            authorities=str(tmp_path),
            note=str(tmp_path / "registry.json"),
            home=str(tmp_path),
        )

    try:
        client().converge({"address": "registry", "authority": "AUTHORITY", "username": "robot"}, "s3cret")
    except Problem as problem:
        assert "is damaged" in str(problem)
    client().remove()
    assert [path.read_text() for path in theirs] == ["AUTHORITY\n", config]
