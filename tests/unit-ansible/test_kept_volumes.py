"""A cleanup keeps the volumes that services name, at every level."""

import types

import pytest

from ansible.module_utils import base_ownership, clusterctl_before, clusterctl_engine, docker_release
from ansible.module_utils.clusterctl_kept_volumes import keep_volumes, kept_volumes
from ansible.module_utils.clusterctl_problem import Problem
from stand_in import Engine


@pytest.fixture(autouse=True)
def noted(tmp_path, monkeypatch):
    monkeypatch.setattr(clusterctl_before, "FOLDER", str(tmp_path))
    keep_volumes(["db"])


def test_emptying_the_engine_deletes_only_the_other_volumes(plugin, tmp_path):
    path = str(tmp_path / "engine.sock")
    server = Engine(
        path,
        {
            ("GET", "/containers/json"): [],
            ("GET", "/networks"): [],
            ("POST", "/build/prune"): {},
            ("DELETE", "/volumes/other"): {},
            ("GET", "/volumes"): {"Volumes": [{"Name": name, "Driver": "local"} for name in ("db", "other")]},
        },
    )
    plugin("modules", "clusterctl_engine").empty(clusterctl_engine.Engine(path))
    assert [target for method, target, _body in server.calls if method == "DELETE"] == ["/volumes/other"]


@pytest.mark.parametrize("level, answers", [("state", True), ("state", False), ("packages", True), ("images", True)])
@pytest.mark.parametrize("below", ["", "1000.1000"])
def test_removing_the_data_folder_keeps_the_volume_and_its_labels(tmp_path, monkeypatch, level, answers, below):
    root = tmp_path / "data"
    for name in ("volumes/db/_data/rows", "volumes/other/_data/rows", "volumes/metadata.db", "swarm/state.json"):
        (root / below / name).parent.mkdir(parents=True, exist_ok=True)
        (root / below / name).touch()
    monkeypatch.setattr(docker_release.dockerd, "configured_root", lambda: str(root))
    docker_release.Release(
        types.SimpleNamespace(params={"level": level, "answers": answers, "data_root": str(root)}, check_mode=False)
    ).remove_data()
    assert sorted(str(path.relative_to(root / below)) for path in root.rglob("*") if path.is_file()) == [
        "volumes/db/_data/rows",
        "volumes/metadata.db",
    ]


def test_packages_are_not_purged_while_a_volume_is_kept(monkeypatch):
    monkeypatch.setattr(base_ownership.dockerd, "entries", lambda _folder: [])
    ownership = base_ownership.Ownership(types.SimpleNamespace(params={}))
    assert ownership.packages()["keep_data"]
    keep_volumes([])
    assert not ownership.packages()["keep_data"]


def test_a_damaged_note_stops_the_cleanup(tmp_path):
    (tmp_path / "kept-volumes.json").write_text("{")
    with pytest.raises(Problem, match="is damaged"):
        kept_volumes()
