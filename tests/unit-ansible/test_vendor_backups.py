"""The doors `backup` of UCP and DTR: what they ask of the vendor's tool, and what stays on the node."""

import io
import os
import pathlib
import tarfile
import time

import pytest

import dtr_world
from ansible.module_utils import dtr_backup, ucp_backup, ucp_upgrade
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_vendor_backup import is_archive
from ansible.module_utils.dtr_remove import leave
from ucp_world import Controller, cluster, container, node_with_engine, upgraded  # pylint: disable=unused-import

OLD, NEW, REPLICA = "3.8.11", "3.8.12", "0123456789ab"


def archive(mode="w"):
    out, member = io.BytesIO(), tarfile.TarInfo("data")
    member.size = 20000
    with tarfile.open(fileobj=out, mode=mode) as tar:
        tar.addfile(member, io.BytesIO(os.urandom(member.size)))
    return out.getvalue()


@pytest.mark.parametrize("mode", ["w", "w:gz"])
def test_an_archive_that_is_cut_off_is_no_backup(tmp_path, mode):
    for size, fine in ((None, True), (10000, False), (0, False)):
        (tmp_path / "file").write_bytes(archive(mode)[:size])
        assert is_archive(str(tmp_path / "file")) is fine


def ucp_tool(made):
    step, _image, _words, given = made.tools[-1]
    if step == "ucp-backup":
        pathlib.Path(given["save"]).write_bytes(archive())
    return upgraded(made) if step == "ucp-upgrade" else {}


def manager(node, running, wanted, tool=ucp_tool, backups=(), **settings):
    containers = [container(name, version=running) for name in ("ucp-proxy", "ucp-controller")]
    return node(
        containers,
        ["ucp-agent"],
        Controller(containers=cluster(node1=running)),
        tool=tool,
        backups=list(backups),
        settings={"version": wanted, "backup": True, **settings},
    )


@pytest.mark.parametrize(
    "version, words, stopped",
    [(OLD, ["backup", "--no-passphrase"], False), ("2.2.5", ["backup", "--id", "cluster"], True)],
)
def test_ucp_is_saved_by_the_tool_of_the_running_version(node, version, words, stopped):
    made = manager(node, version, version)
    answer = ucp_backup.backup(made.node)
    assert [(image.rpartition(":")[2], given) for _step, image, given, _more in made.tools] == [(version, words)]
    assert is_archive(answer["path"]) and answer["temporary"] and answer["stopped"] is stopped
    assert answer["report"] == {
        "version": version,
        "files": ["ucp-%s.tar" % version],
        "taken": answer["report"]["taken"],
    }


def test_the_catalog_knows_from_which_version_ucp_keeps_running(top):
    assert '    backup_live_from: "3.2"' in (top / "playbooks" / "catalog.yml").read_text()
    assert ucp_backup.can((3, 2, 0), "live-backup") and not ucp_backup.can((3, 1, 99), "live-backup")


def test_one_backup_serves_the_controller_and_the_upgrade(node, tmp_path, role_filter):
    answer = ucp_backup.backup(manager(node, OLD, NEW).node)
    assert not answer["temporary"] and answer["path"] == str(tmp_path / "FOLDER" / "ucp-3.8.11.tar")
    reports = {
        "backup": {"m1": {"v": 1, "services": {"ucp": answer["report"]}}, "r1": {"v": 1, "services": {"dtr": {}}}},
        "other": {"m1": {"v": 1}},
    }
    made = manager(node, OLD, NEW, backups=role_filter("ucp").ucp_backups(reports))
    ucp_upgrade.upgrade(made.node)
    assert [step for step, *_ in made.tools] == ["ucp-upgrade"] and is_archive(answer["path"])


@pytest.mark.parametrize("version, age", [(OLD, 2 * ucp_backup.RECENT), ("3.8.10", 0)])
def test_an_old_backup_does_not_serve_an_upgrade(node, version, age):
    made = manager(node, OLD, NEW, backups=[{"version": version, "taken": time.time() - age}])
    ucp_upgrade.upgrade(made.node)
    assert [step for step, *_ in made.tools] == ["ucp-backup", "ucp-upgrade"]


def test_a_backup_during_an_upgrade_leaves_the_one_from_before_it(node, tmp_path):
    before = pathlib.Path(ucp_backup.backup(manager(node, OLD, NEW).node)["path"]).read_bytes()
    made = manager(node, OLD, NEW)
    made.answers["GET", "/services"][0]["Spec"]["TaskTemplate"] = {
        "ContainerSpec": {"Image": "mirantis/ucp-agent:" + NEW}
    }
    assert ucp_backup.backup(made.node)["temporary"] and (tmp_path / "FOLDER" / "ucp-3.8.11.tar").read_bytes() == before


def test_the_archive_of_an_interrupted_run_is_not_taken_for_a_new_one(node):
    made = manager(node, OLD, OLD, lambda made: dict(ucp_tool(made), resumed=len(made.tools) == 1))
    ucp_backup.backup(made.node)
    assert len(made.tools) == 2


def test_a_failed_backup_of_ucp_leaves_no_file(node, tmp_path):
    with pytest.raises(Problem, match="the backup of UCP failed: no space left"):
        ucp_backup.backup(
            manager(node, OLD, OLD, lambda made: dict(ucp_tool(made), code=1, fatal="no space left")).node
        )
    assert os.listdir(tmp_path / "FOLDER") == []
    with pytest.raises(Problem, match="no manager of UCP"):
        ucp_backup.backup(manager(node, OLD, OLD, role="worker").node)


@pytest.fixture(name="world")
def registry_with_backups(monkeypatch, tmp_path):
    """The tool's calls are in `calls`, and `fatal` makes them fail."""
    world = dtr_world.World()
    world.connect(monkeypatch)
    world.calls, world.fatal = [], ""

    class Vendor(dtr_world.FakeVendor):
        def run(self, image, words, env=None, **more):
            if words[0] != "backup":
                return super().run(image, words, env, **more)
            world.calls.append((image, words, env))
            pathlib.Path(more["save"]).write_bytes(archive())
            return {"code": int(bool(world.fatal)), "output": "", "fatal": world.fatal, "resumed": False}

        def discard(self):
            world.calls.append("discard " + self.step)

    monkeypatch.setattr("ansible.module_utils.dtr_node.Vendor", lambda _module, step, _run: Vendor(world, step))
    monkeypatch.setattr(dtr_backup, "FOLDER", str(tmp_path / "backup"))
    return world


def test_the_registry_is_saved_through_its_own_replica_with_the_password_in_the_environment(world, tmp_path):
    world.add(REPLICA, "n1")
    answer = dtr_backup.backup(world.node("n1", tmp_path, version="2.8.2"))
    ((image, words, env),) = world.calls
    assert (image, words) == (
        "docker/dtr:2.7.1",
        ["backup", "--ucp-url", "https://10.0.0.1", "--existing-replica-id", REPLICA],
    )
    assert env["UCP_PASSWORD"] == "pw" and is_archive(answer["path"]) and answer["report"]["files"] == ["dtr-2.7.1.tar"]
    assert (answer["report"]["member_id"], answer["report"]["storage"]) == (REPLICA, "")


@pytest.mark.parametrize(
    "place, state, fatal, words",
    [
        ("n2", {}, "", "n1 carries no replica"),
        ("n1", {"healthy": False}, "", "cannot be backed up on n1"),
        ("n1", {}, "no quorum", "failed: no quorum"),
    ],
)
def test_a_failed_backup_of_the_registry_leaves_no_file(world, tmp_path, place, state, fatal, words):
    world.add(REPLICA, place, **state)
    world.fatal = fatal
    with pytest.raises(Problem, match=words):
        dtr_backup.backup(world.node("n1", tmp_path))
    assert list(tmp_path.glob("backup/*")) == []


def test_a_replica_that_leaves_keeps_no_archive_of_an_interrupted_backup(world, tmp_path):
    world.add(REPLICA, "n1")
    dtr_backup.backup(world.node("n1", tmp_path))
    leave(world.node("n1", tmp_path, remove_last=True))
    assert world.calls[-1] == "discard dtr-backup" and not (tmp_path / "backup").exists()
