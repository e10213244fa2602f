"""A restore takes what its owner asks for, and no more: one path, one service, a copy, or all of a dead node."""

import os
import subprocess

import pytest
from clusterctl_volumes.processes import Failure

from owner import definition
from real_swarm import until
from role_modules import StepFailed, run
from test_backup_changes import MIB, content_of, disk_at, on_folder
from test_volume_backups import SAVED, World, alone  # pylint: disable=unused-import

pytestmark = pytest.mark.full


def with_mount(spec, source, target, **more):
    spec["TaskTemplate"]["ContainerSpec"]["Mounts"].append(
        {"Type": "volume", "Source": source, "Target": target, **more}
    )
    return spec


def texts(top):
    return {str(path.relative_to(top)): path.read_text() for path in top.rglob("*.txt")}


def test_one_path_comes_back_while_the_service_runs(alone, tmp_path):
    backups, top = alone.backups, alone.folder("node1", "rows")
    for name in ("a/b/one.txt", "a/b/two.txt", "a/other.txt", "top.txt"):
        (top / name).parent.mkdir(parents=True, exist_ok=True)
        (top / name).write_text("saved")
    (top / "large").write_bytes(os.urandom(5 * MIB))
    os.chown(top / "a", 12, 34)
    backups.back_up()
    for path in top.rglob("*.txt"):
        path.write_text("later")
    notices = backups.restore_path("db", "node1", "/data/a/b/one.txt")
    aside = notices[1]["message"].split()[-1].partition("/")[0]
    assert texts(alone.folder("node1", aside)) == {"one.txt": "later"}
    assert [name for name, text in texts(top).items() if text == "saved"] == ["a/b/one.txt"]
    subprocess.run(["rm", "-r", top / "a"], check=True)
    assert len(backups.restore_path("db", "node1", "rows/a/b/")) == 1 and (top / "a").stat().st_uid == 12
    assert texts(top) == {"a/b/one.txt": "saved", "a/b/two.txt": "saved", "top.txt": "later"}
    assert set(alone.swarm.nodes["node1"].volumes()) == {"rows", aside} and len(alone.swarm.reports.starts("db")) == 1

    (drilled,) = backups.drill("db", "node1", path="large")
    assert os.listdir(drilled) == ["large"] and (drilled / "large").read_bytes() == (top / "large").read_bytes()
    subprocess.run(["mv", top / "a", tmp_path], check=True)
    (top / "a").symlink_to(tmp_path / "a")
    for path, line in (
        ("a/other.txt", "a is no folder now"),
        ("absent", "the backup of the volume rows has no absent"),
        ("/etc/passwd", "lies in no volume of the backup"),
        ("../rows", "lies in no volume of the backup"),
        ("/data", "is the whole volume rows"),
    ):
        with pytest.raises((StepFailed, Failure), match=line):
            backups.restore_path("db", "node1", path)
    assert os.listdir(tmp_path / "a") == ["b"]


def test_a_copy_goes_to_another_service_and_backups_follow_a_renamed_stack(new_swarm, tmp_path):
    world = World(new_swarm(1), tmp_path)
    owner, backups = world.owner, world.backups
    owner.start(definition("shop_db", "shop_data"))
    owner.start(definition("stage_db", "other-name"))
    (world.folder("node1", "shop_data") / "order.txt").write_text("saved")
    backups.back_up("shop_db")
    (world.folder("node1", "shop_data") / "order.txt").write_text("later")
    for name, volume in (("stage_db", "other-name"), ("test_db", "test_data")):
        backups.restore("shop_db", "node1", **{"as": name})
        assert texts(world.folder("node1", volume)) == {"order.txt": "saved"}
    owner.start(definition("shop_dump", "shop_data"))
    with pytest.raises(StepFailed, match="shop_dump shares the volume shop_data with shop_db"):
        backups.restore("shop_db", "node1", **{"as": "shop_dump"})
    assert texts(world.folder("node1", "shop_data")) == {"order.txt": "later"}
    assert len(world.swarm.reports.starts("shop_db")) == 1

    for name in ("shop_db", "shop_dump"):
        owner.remove(name)
        until(lambda name=name: not world.swarm.nodes["node1"].containers(name), "it has stopped")
    owner.start(definition("store_db", "shop_data"))
    backups.restore("shop_db", "node1", **{"as": "store_db"})
    assert texts(world.folder("node1", "shop_data")) == {"order.txt": "saved"} and owner.await_service("store_db")


def test_a_reader_joins_no_services_and_one_restore_brings_all_of_a_dead_node(new_swarm, tmp_path):
    world = World(new_swarm(2), tmp_path)
    swarm, owner, backups = world.swarm, world.owner, world.backups
    for name in ("wiki", "shop", "notes", "gone"):
        owner.start_on(definition(name, name + "_data"), "node2")
        (world.folder("node2", name + "_data") / "page.txt").write_text("saved")
    reader = with_mount(definition("reader"), "wiki_data", "/wiki", ReadOnly=True)
    owner.start_on(with_mount(reader, "shop_data", "/shop", ReadOnly=True), "node2")
    backups.guard()
    backups.back_up()
    owner.remove("gone")
    for name in ("wiki", "shop"):
        (world.folder("node2", name + "_data") / "page.txt").write_text("later")
    starts = len(swarm.reports.starts("shop"))
    backups.restore("wiki", "node2")
    assert [texts(world.folder("node2", name))["page.txt"] for name in ("wiki_data", "shop_data")] == ["saved", "later"]
    assert len(swarm.reports.starts("shop")) == starts

    swarm.nodes["node2"].cut_power()
    swarm.await_state(swarm.nodes["node2"], "down")
    backups.restore("", "node1", {"node": "node2"})
    assert [one["message"] for one in backups.notices] == ["gone is left out, because it is no longer deployed"]
    for name in ("wiki", "shop", "notes"):
        assert owner.await_service(name) == ["node1"] and texts(world.folder("node1", name + "_data"))
    assert owner.await_service("reader") == ["node1"]
    with pytest.raises(
        StepFailed, match="no service waits for data from node2: .* notes is left out, because its data"
    ):
        backups.restore("", "node1", {"node": "node2"})


def test_a_mounted_disk_gets_its_data_back_and_an_inner_folder_goes_with_it(private_mounts, new_swarm, tmp_path):
    with disk_at(tmp_path / "disk", "ext4", 200 * MIB, tmp_path) as disk:
        (disk / "uploads").mkdir()
        world, spec = World(new_swarm(1), tmp_path), on_folder("db", "rows", disk)
        inner = on_folder("db", "uploads", disk / "uploads")["TaskTemplate"]["ContainerSpec"]["Mounts"][0]
        world.owner.start(with_mount(spec, "uploads", "/uploads", VolumeOptions=inner["VolumeOptions"]))
        (disk / "uploads/picture.txt").write_text("saved")
        os.chown(disk, 12, 34)
        assert world.backups.back_up() == {"db": SAVED}
        (disk / "uploads/picture.txt").write_text("later")
        os.chown(disk, 0, 0)
        notices = world.backups.restore("db", "node1")
        (old,) = [one.name for one in disk.glob(".clusterctl-*")]
        assert any(one["message"].endswith(old) for one in notices) and disk.stat().st_uid == 12
        assert texts(disk) == {"uploads/picture.txt": "saved", old + "/uploads/picture.txt": "later"}
        assert world.owner.await_service("db") and world.last_start("db") == ("node1", 1)
        listed = run("swarm_volume_backup", world.swarm.nodes["node1"], "list_copies")["copies"]
        assert [one["name"] for one in listed] == [str(disk / old)]
        world.backups.back_up()
        assert [texts(one) for one in sorted(world.backups.drill("db", "node1"))] == [
            {"uploads/picture.txt": "saved"},
            {"picture.txt": "saved"},
        ]


def test_nested_folders_come_back_and_a_mount_that_stays_is_named(new_swarm, tmp_path):
    outer, log = tmp_path / "app", tmp_path / "log"
    (outer / "uploads").mkdir(parents=True)
    log.mkdir()
    world, spec = World(new_swarm(1), tmp_path), on_folder("db", "rows", outer)
    inner = on_folder("db", "uploads", outer / "uploads")["TaskTemplate"]["ContainerSpec"]["Mounts"][0]
    with_mount(spec, "uploads", "/uploads", VolumeOptions=inner["VolumeOptions"])
    spec["Labels"]["clusterctl.backup-skip"] = "/log"
    world.owner.start(with_mount(spec, str(log), "/log", Type="bind"))
    (outer / "uploads/picture.txt").write_text("saved")
    world.backups.back_up()
    saved = content_of(outer / "uploads")
    (outer / "uploads/picture.txt").write_text("later")
    world.backups.restore("db", "node1")
    assert content_of(outer / "uploads") == saved and world.owner.await_service("db")
    assert [one["message"] for one in world.backups.notices] == [
        f"the bind mount {log} of db is not in the backup, and stays as it is"
    ]
