"""The driver starts before the engine, and only containers that failed for lack of it are started."""

import json
import threading

import pytest
from ansible.module_utils import volplugin_driver
from stand_in import Engine

NO_VOLUME = "get shared/a: no such volume"
NO_DRIVER = (
    'get shared/a: error while checking if volume "shared/a" exists in driver "volcontiv": plugin "volcontiv" not found'
)
NO_MOUNT = "error while mounting volume '': VolumeDriver.Mount: Mount failed"


@pytest.fixture(name="node")
def engine_and_driver(tmp_path, monkeypatch):
    engine = Engine(
        str(tmp_path / "engine"), {("GET", "/containers/json"): [], ("GET", "/info"): {"DockerRootDir": str(tmp_path)}}
    )
    engine.driver = Engine(str(tmp_path / "driver"), {("POST", "/VolumeDriver.List"): {"Err": ""}})

    def add(
        name,
        error=NO_VOLUME,
        state="exited",
        policy="always",
        by_hand=False,
        driver="volcontiv",
        volume="shared/a",
        answer=None,
    ):
        engine.answers["GET", "/containers/json"].append(
            {"Id": name, "State": state, "Mounts": [{"Name": volume, "Driver": driver}]}
        )
        engine.answers["GET", f"/containers/{name}/json"] = {
            "Name": "/" + name,
            "State": {"Error": error},
            "HostConfig": {"RestartPolicy": {"Name": policy}},
        }
        engine.answers["POST", f"/containers/{name}/start"] = answer or {}
        (tmp_path / "containers" / name).mkdir(parents=True)
        (tmp_path / "containers" / name / "config.v2.json").write_text(json.dumps({"HasBeenManuallyStopped": by_hand}))

    engine.add = add
    engine.started = lambda: [path.split("/")[2] for method, path, _body in engine.calls if method == "POST"]
    monkeypatch.setattr(volplugin_driver, "ENGINE", str(tmp_path / "engine"))
    monkeypatch.setattr(volplugin_driver, "socket_of", lambda _name: str(tmp_path / "driver"))
    return engine


def test_the_driver_gets_an_empty_list_before_the_engine_runs(tmp_path, monkeypatch):
    monkeypatch.setattr(volplugin_driver, "SUBSTITUTE", str(tmp_path / "socket"))
    with volplugin_driver.listen() as listener:
        listener.settimeout(30)
        threading.Thread(target=volplugin_driver.answer_for_engine, args=[listener], daemon=True).start()
        assert volplugin_driver.ask(str(tmp_path / "socket"), "GET", "/containers/json?limit=0") == []


@pytest.mark.parametrize(
    "container, reported, started",
    [
        ({}, True, True),
        ({"error": NO_DRIVER, "policy": "unless-stopped"}, True, True),
        ({"error": NO_MOUNT}, True, False),
        ({"by_hand": True}, False, False),
        ({"error": ""}, False, False),
        ({"error": "port is already allocated"}, False, False),
        ({"policy": "no"}, False, False),
        ({"state": "created"}, False, False),
        ({"driver": "local"}, False, False),
    ],
)
def test_which_containers_are_reported_and_started(node, container, reported, started):
    node.add("db", **container)
    found = volplugin_driver.stranded(
        lambda target: volplugin_driver.ask(volplugin_driver.ENGINE, "GET", target), "volcontiv"
    )
    assert [one.name for one in found] == ["db"] * reported
    assert volplugin_driver.start_stranded("volcontiv") and node.started() == ["db"] * started


def test_nothing_starts_while_the_store_is_away(node):
    node.add("db")
    node.driver.answers["POST", "/VolumeDriver.List"] = {"Err": "etcd cluster is unavailable"}
    assert not volplugin_driver.start_stranded("volcontiv") and not node.started()


def test_a_volume_whose_mount_has_failed_gets_no_second_user(node):
    node.add("first", answer=(500, {"message": NO_MOUNT}))
    node.add("second")
    node.add("other", volume="shared/b")
    assert volplugin_driver.start_stranded("volcontiv") and node.started() == ["first", "other"]
