"""A cleanup keeps the volumes that have content, at every level. A wipe keeps only those that services name."""

import types

import pytest

from ansible.module_utils import (
    base_ownership,
    clusterctl_before,
    clusterctl_dockerd,
    clusterctl_engine,
    docker_release,
)
from ansible.module_utils.clusterctl_kept_volumes import kept_volumes, note_volumes
from ansible.module_utils.clusterctl_problem import Problem
from stand_in import Engine

ANONYMOUS = "a" * 64
FILLED = [ANONYMOUS, "db", "db.old-20260101", "other"]


@pytest.fixture(autouse=True)
def root(tmp_path, monkeypatch):
    monkeypatch.setattr(clusterctl_before, "FOLDER", str(tmp_path))
    monkeypatch.setattr(clusterctl_dockerd, "configured_root", lambda: str(tmp_path / "data"))
    monkeypatch.setattr(clusterctl_dockerd, "DEFAULT_ROOT", str(tmp_path / "data"))
    note_volumes(["db"])
    return tmp_path / "data"


def fill(folder):
    for name in [f"volumes/{name}/_data/rows" for name in FILLED] + ["volumes/metadata.db", "swarm/state.json"]:
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).touch()
    (folder / "volumes/empty/_data").mkdir(parents=True)


@pytest.mark.parametrize(
    "wipe, deleted", [(False, ["empty"]), (True, [ANONYMOUS, "db.old-20260101", "other", "empty"])]
)
def test_emptying_the_engine_deletes_what_its_plan_has_listed(plugin, tmp_path, root, wipe, deleted):
    fill(root)
    path = str(tmp_path / "engine.sock")
    server = Engine(
        path,
        {
            ("GET", "/info"): {"DockerRootDir": str(root)},
            ("GET", "/containers/json"): [],
            ("GET", "/networks"): [],
            ("POST", "/build/prune"): {},
            **{("DELETE", "/volumes/" + name): {} for name in deleted},
            ("GET", "/volumes"): {"Volumes": [{"Name": name, "Driver": "local"} for name in FILLED + ["empty"]]},
        },
    )
    listed = plugin("modules", "docker_contents").contents(clusterctl_engine.Engine(path), str(root), wipe=wipe)
    assert set(listed["volumes"]) - {"db"} == set(deleted) and sorted(listed["kept"]) == ([] if wipe else FILLED)
    plugin("modules", "clusterctl_engine").empty(clusterctl_engine.Engine(path), wipe)
    assert [target[len("/volumes/") :] for method, target, _body in server.calls if method == "DELETE"] == deleted


def test_the_keys_of_ucp_go_with_the_membership(root):
    for name in ("ucp-cluster-root-ca", "ucp-node-certs", "ucp-notes"):
        (root / f"volumes/{name}/_data/key.pem").mkdir(parents=True)
    assert kept_volumes(False) == {"ucp-notes"}


@pytest.mark.parametrize("level, answers", [("state", True), ("state", False), ("packages", True), ("images", True)])
@pytest.mark.parametrize("below", ["", "1000.1000"])
@pytest.mark.parametrize("wipe, kept", [(False, FILLED), (True, ["db"])])
def test_removing_the_data_folder_keeps_the_volumes_and_their_labels(root, level, answers, below, wipe, kept):
    fill(root / below)
    params = {"level": level, "answers": answers, "data_root": str(root), "wipe": wipe}
    docker_release.Release(types.SimpleNamespace(params=params, check_mode=False)).remove_data()
    assert {str(path.relative_to(root / below)) for path in root.rglob("*") if path.is_file()} == {
        "volumes/metadata.db",
        *(f"volumes/{name}/_data/rows" for name in kept),
    }
    assert not (root / below / "volumes/empty").exists()


def test_packages_are_not_purged_while_a_volume_has_content(root, monkeypatch, tmp_path):
    monkeypatch.setattr(base_ownership.in_use, "ETCD_HOME", str(tmp_path / "etcd"))
    ownership = base_ownership.Ownership(types.SimpleNamespace(params={}))
    assert not ownership.packages()["keep_data"]
    fill(root)
    assert ownership.packages()["keep_data"]


def test_a_damaged_note_stops_a_wipe(tmp_path):
    (tmp_path / "kept-volumes.json").write_text("{")
    with pytest.raises(Problem, match="is damaged"):
        kept_volumes(wipe=True)
