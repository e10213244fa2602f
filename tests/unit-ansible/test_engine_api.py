"""Every call to the engine names an API version that the engine and we know."""

import pytest

from ansible.module_utils import clusterctl_engine
from stand_in import Engine

ENGINES = [
    ({"oldest": "1.12", "newest": "1.41"}, "1.41"),  # 20.10
    ({"oldest": "1.24", "newest": "1.45"}, "1.45"),  # 26.1
    ({"oldest": "1.44", "newest": "1.52"}, "1.45"),  # 29.0
    ({"oldest": "1.44", "newest": "1.52", "needs_version": True}, "1.45"),
    ({"oldest": "1.50", "newest": "1.60"}, "1.50"),  # newer than all we know
]
MANAGER = {
    ("GET", "/info"): {"Swarm": {"LocalNodeState": "active", "ControlAvailable": True}},
    ("GET", "/nodes"): [{"ID": "a"}],
    ("GET", "/containers/json"): [],
}


@pytest.fixture
def vip(vip, tmp_path, monkeypatch):
    monkeypatch.setattr(vip, "DOCKER_SOCKET", str(tmp_path / "engine.sock"))
    return vip


@pytest.mark.parametrize("limits, version", ENGINES)
def test_modules(tmp_path, limits, version):
    there = Engine(str(tmp_path / "engine.sock"), MANAGER, **limits)
    engine = clusterctl_engine.Engine(str(tmp_path / "engine.sock"))
    assert engine.info()["Swarm"] and engine.get("/nodes", {"a": "b"}) == [{"ID": "a"}]
    assert there.versions == [version, version]
    assert ("/version" in there.targets) == (
        limits["newest"] != version
    ), "only a newer engine is asked the expensive question"


@pytest.mark.parametrize("limits, version", ENGINES)
def test_watchdog_of_the_virtual_address(vip, tmp_path, limits, version):
    there = Engine(str(tmp_path / "engine.sock"), MANAGER, **limits)
    vip.check_docker(2)
    vip.check_swarm(2)
    assert there.versions == [version, version]


def test_the_watchdog_follows_an_engine_that_was_replaced(vip, tmp_path):
    there = Engine(str(tmp_path / "engine.sock"), MANAGER, oldest="1.12", newest="1.41")
    vip.check_swarm(2)
    there.oldest, there.newest = "1.44", "1.52"
    vip.check_swarm(2)
    vip.check_docker(2)
    assert there.versions == ["1.41", "1.45", "1.45"]


def test_the_watchdog_sees_a_manager_without_a_majority_and_a_dead_engine(vip, tmp_path):
    with pytest.raises(OSError):
        vip.check_docker(2)
    Engine(str(tmp_path / "engine.sock"), {**MANAGER, ("GET", "/nodes"): (503, {"message": "no leader"})})
    vip.check_docker(2)
    with pytest.raises(RuntimeError, match="503"):
        vip.check_swarm(2)
