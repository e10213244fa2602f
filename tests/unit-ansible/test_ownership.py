"""The record of what was there before a commission, and the findings of the check about a machine that is in use."""

import errno
import os
import types

import pytest

from ansible.module_utils import clusterctl_before as record
from ansible.module_utils import clusterctl_dockerd as dockerd
from ansible.module_utils import clusterctl_findings as findings
from ansible.module_utils import clusterctl_in_use as in_use
from ansible.module_utils import base_ownership
from ansible.module_utils.clusterctl_files import Files

ID = "ab" * 32
OWNER = {"owner": str(os.getuid()), "group": str(os.getgid())}


@pytest.fixture
def folder(tmp_path, monkeypatch):
    """The node's own folder, on a machine that clusterctl has not changed."""
    (tmp_path / "node").mkdir()
    monkeypatch.setattr(record, "FOLDER", str(tmp_path / "node"))
    monkeypatch.setattr(record, "is_own_name", lambda path: "clusterctl" in os.path.basename(path))
    for module in (record, findings, base_ownership):
        monkeypatch.setattr(module, "has_traces", lambda: False)
    return tmp_path


def commissioned(*entries):
    before = record.Before()
    before.commissions = [
        entry if entry.get("earlier_release") else {"files": {}, "folders": {}, **entry} for entry in entries
    ]
    before.store()


def files():
    return Files(types.SimpleNamespace(check_mode=False), lambda: None)


def write(path, content):
    files().file({"path": str(path), "content": content, "mode": "0644", "in_place": False, "restart": False, **OWNER})


def test_a_replaced_file_returns_with_its_mode(folder):
    path = folder / "daemon.json"
    path.write_text("theirs")
    path.chmod(0o600)
    commissioned({})
    write(path, "first")
    write(path, "second")
    files().absent(str(path))
    assert (path.read_text(), path.stat().st_mode & 0o777) == ("theirs", 0o600)
    again = files()
    again.absent(str(path))
    assert again.changes == []


def test_a_replaced_link_returns_and_its_target_is_not_changed(folder):
    (folder / "target").write_text("theirs")
    (folder / "link").symlink_to("target")
    commissioned({})
    write(folder / "link", "ours")
    files().absent(str(folder / "link"))
    assert os.readlink(folder / "link") == "target" and (folder / "target").read_text() == "theirs"


def test_after_two_commissions_the_operators_file_returns(folder):
    path = folder / "hostname"
    path.write_text("theirs")
    commissioned({})
    write(path, "first")
    commissioned(record.Before().first, {})
    write(path, "second")
    files().absent(str(path))
    assert path.read_text() == "theirs"


@pytest.mark.parametrize("entries", [(), (record.EARLIER_RELEASE, {})])
def test_a_file_of_an_earlier_release_is_not_taken_for_the_operators(folder, entries):
    path = folder / "daemon.json"
    path.write_text("released")
    commissioned(*entries)
    write(path, "ours")
    files().absent(str(path))
    assert not path.exists()
    assert os.path.exists(record.Before().path) == bool(entries)


def engine_folder(root):
    (root / "containers" / ID).mkdir(parents=True)
    (root / "containers" / ID / "config.v2.json").write_text('{"Name": "/db"}')
    (root / "volumes" / "pgdata" / "_data").mkdir(parents=True)
    (root / "volumes" / "metadata.db").touch()


@pytest.mark.parametrize("subfolder", ["", "100000.100000"])
def test_a_stopped_engine_is_read_from_the_disk(tmp_path, subfolder):
    engine_folder(tmp_path / subfolder)
    (tmp_path / subfolder / "swarm").mkdir()
    assert dockerd.contents(str(tmp_path)) == {
        "containers": {ID: "db"},
        "volumes": ["pgdata"],
        "networks": [],
        "images": [],
        "swarm": "",
    }
    (tmp_path / subfolder / "swarm" / "docker-state.json").touch()
    assert dockerd.contents(str(tmp_path))["swarm"] == "unknown"


def test_a_folder_named_volumes_does_not_make_a_disk_the_engines(tmp_path):
    (tmp_path / "volumes" / "holiday").mkdir(parents=True)
    assert dockerd.own_entries(str(tmp_path)) == [] and dockerd.contents(str(tmp_path))["volumes"] == []


def judged(folder, existing, engine=None, etcd=(), **given):
    params = {
        "existing": existing,
        "controller": "c1",
        "returning": False,
        "services": ["docker", "etcd"],
        "managers": ["10.0.0.1"],
        "joins_through": ["10.0.0.1"],
        "availability": "active",
        "etcd_authority": "",
        "docker_data_root": str(folder / "data"),
        "etcd_data_dir": str(folder / "etcd"),
        **given,
    }
    held = {
        "units": {},
        "etcd": list(etcd),
        "engine": {"containers": {}, "volumes": [], "swarm": "", "swarm_control": False, **(engine or {})},
    }
    problems, notes = findings.judge(findings.Examination(params, held).findings(), existing, by_hand=False)
    return (
        [problem["code"] for problem in problems],
        [note["code"] for note in notes],
        " ".join(p["message"] + p["hint"] for p in problems + notes),
    )


WORKLOADS = {"containers": {ID: "db"}, "volumes": ["pgdata"]}


@pytest.mark.parametrize(
    "existing, problems, notes", [("refuse", ["engine_in_use"], []), ("keep", [], ["kept"]), ("wipe", [], ["wiped"])]
)
def test_containers_and_volumes_are_named(folder, existing, problems, notes):
    found = judged(folder, existing, WORKLOADS)
    assert found[:2] == (problems, notes) and "1 container (db) and 1 volume (pgdata)" in found[2]


def test_a_long_list_is_cut(folder):
    assert "300 volumes (v000, v001" in judged(folder, "refuse", {"volumes": ["v%03d" % n for n in range(300)]})[2]


@pytest.mark.parametrize(
    "managers, kept", [(["10.0.0.1"], True), (["10.0.0.1", "10.0.0.9"], False), (["10.0.0.9"], False), (None, False)]
)
def test_only_the_swarm_that_the_cluster_is_built_on_can_be_kept(folder, managers, kept):
    engine = {"swarm": "n1", "swarm_managers": managers}
    assert judged(folder, "refuse", engine)[0] == ["foreign_cluster"]
    assert judged(folder, "keep", engine)[0] == ([] if kept else ["foreign_cluster"])


def test_etcd_data_can_be_kept_only_outside_our_folder(folder):
    assert judged(folder, "keep", etcd=["/var/lib/etcd/other"])[:2] == ([], ["kept"])
    assert judged(folder, "keep", etcd=[str(folder / "etcd")])[0] == ["etcd_unmanaged"]


@pytest.mark.parametrize(
    "entry, refused", [("backups", ["refuse"]), ("tmp", ["refuse", "keep", "wipe"]), ("lost+found", [])]
)
def test_other_files_in_a_data_folder_are_never_wiped(folder, entry, refused):
    (folder / "data" / entry).mkdir(parents=True)
    results = {existing: judged(folder, existing) for existing in ("refuse", "keep", "wipe")}
    assert [existing for existing, found in results.items() if found[0] == ["data_folder_in_use"]] == refused
    assert "wiped" not in results["wipe"][1]


@pytest.mark.parametrize(
    "entry, known",
    [
        ({"controller": "c1", "ended": True}, True),
        ({"controller": "c2", "ended": True}, False),
        ({"controller": "c1"}, False),
    ],
)
def test_only_the_controller_that_left_a_machine_knows_its_volumes(folder, entry, known):
    commissioned(entry)
    assert judged(folder, "refuse", WORKLOADS)[0] == ([] if known else ["engine_in_use"])


@pytest.mark.parametrize(
    "entries, given, level, spared",
    [
        ([{"order": "j1"}], {"undo": True}, "state", []),
        ([{"order": "j0"}], {"undo": True}, "state", ["base", "swarm"]),
        ([], {"undo": True}, "state", ["base", "swarm"]),
        ([{"order": "j0", "ended": True}, {"order": "j1"}], {"undo": True}, "membership", []),
        (
            [record.EARLIER_RELEASE, {"order": "j1", "engine": {"swarm": "n1"}}],
            {"undo": True},
            "membership",
            ["base", "swarm"],
        ),
        ([{"order": "j0"}, {"order": "j1"}], {"undo": True}, "state", []),
        ([{"order": "j1", "engine": {"swarm": "n1"}}], {"undo": True}, "state", ["swarm", "ucp", "dtr"]),
        (
            [{"order": "j1", "engine": {"swarm": "n1"}}],
            {"undo": True, "recorded": "n1"},
            "state",
            ["swarm", "ucp", "dtr"],
        ),
        ([{"order": "j0", "engine": {"swarm": "n1"}}], {"existing": "keep"}, "state", ["swarm", "ucp", "dtr"]),
        ([{"order": "j0", "engine": {"swarm": "n1"}}], {"existing": "refuse", "returning": True}, "state", []),
        ([{"order": "j0", "engine": {"swarm": "n1"}}], {}, "state", []),
        ([{"controller": "c1"}], {"existing": "refuse"}, "state", []),
        ([{"controller": "c2"}], {"existing": "refuse"}, "state", ["base", "swarm"]),
        ([{"controller": "c1", "ended": True}], {"existing": "refuse"}, "state", ["base", "swarm"]),
    ],
)
def test_a_cleanup_that_nobody_asked_for_removes_only_what_its_job_made(folder, entries, given, level, spared):
    commissioned(*entries)
    params = {
        "order": "j1",
        "controller": "c1",
        "undo": False,
        "existing": "",
        "level": "state",
        "services": ["base", "swarm"],
        "recorded": "",
        "returning": False,
        **given,
    }
    found = base_ownership.Ownership(types.SimpleNamespace(params=params)).begin_cleanup()
    assert (found["level"], found["spared"]) == (level, spared)


def test_a_wipe_by_hand_happens_only_once(folder):
    commissioned({"order": ""})
    assert not base_ownership.Ownership(types.SimpleNamespace(params={"existing": "wipe", "order": ""})).needs_entry()


def test_a_file_that_the_operator_added_after_the_commission_is_not_ours(folder):
    commissioned({})
    (folder / "ca.crt").write_text("theirs")
    write(folder / "etcd.yml", "ours")
    assert [record.Before().may_be_ours(str(folder / name)) for name in ("ca.crt", "etcd.yml")] == [False, True]


def test_a_folder_is_recorded_once_however_its_path_is_written(folder):
    (folder / "home").mkdir()
    commissioned({"folders": {str(folder / "home"): {"mode": 0o755}}})
    record.Before().save(str(folder / "home") + "/")
    assert record.Before().first["folders"] == {str(folder / "home"): {"mode": 0o755}}


@pytest.mark.parametrize(
    "op, existing, refused", [("begin_cleanup", "", True), ("begin", "keep", True), ("begin", "", False)]
)
def test_a_damaged_record_stops_a_cleanup_but_not_an_update(folder, plugin, monkeypatch, op, existing, refused):
    (folder / "node" / "before.json").write_text('{"v": 1, "commiss')
    module, results = plugin("modules", "clusterctl_ownership"), []

    def end(**result):
        results.append(result)
        raise SystemExit

    given = types.SimpleNamespace(
        params={"op": op, "existing": existing, "order": "j1"}, check_mode=False, fail_json=end, exit_json=end
    )
    monkeypatch.setattr(module, "AnsibleModule", lambda **_: given)
    with pytest.raises(SystemExit):
        module.main()
    assert ("is damaged" in results[0].get("msg", "")) == refused
    assert (folder / "node" / "before.json").read_text() == '{"v": 1, "commiss'


def test_a_folder_that_is_only_named_like_a_user_namespace_is_not_the_engines(tmp_path):
    engine_folder(tmp_path)
    (tmp_path / "2024.10" / "tmp").mkdir(parents=True)
    assert dockerd.work_folders(str(tmp_path)) == [str(tmp_path)] and "2024.10" not in dockerd.own_entries(
        str(tmp_path)
    )


@pytest.mark.parametrize(
    "given, volumes",
    [
        ({"undo": True}, {"pgdata", "ucp-kv"}),
        ({"undo": True, "services": ["ucp"]}, {"pgdata"}),
        ({}, set()),
        ({"existing": "keep", "order": "j2"}, {"pgdata", "ucp-kv"}),
        ({"existing": "refuse", "order": "j2", "returning": True}, set()),
        ({"existing": "keep", "order": ""}, set()),
    ],
)
def test_an_undo_spares_what_the_operator_added_during_the_job(folder, given, volumes):
    commissioned(
        {
            "order": "j1",
            "units": {"docker.service": {"active": True}},
            "engine": {"root": str(folder / "data"), "containers": {}, "volumes": []},
        }
    )
    engine_folder(folder / "data")
    (folder / "data/volumes/ucp-kv").mkdir()
    (folder / "data/network/files").mkdir(parents=True)
    (folder / "data/network/files/local-kv.db").write_text("docker/network/v1.0/network/%s/" % ID)
    params = {
        "order": "j1",
        "controller": "c1",
        "undo": False,
        "existing": "",
        "level": "state",
        "services": ["docker"],
        "recorded": "",
        "returning": False,
        **given,
    }
    base_ownership.Ownership(types.SimpleNamespace(params=params)).begin_cleanup()
    assert record.spared("volumes") == volumes
    assert (record.spared("containers"), record.spared("later_networks")) == (
        ({ID, "db"}, {ID}) if volumes else (set(), set())
    )


@pytest.mark.parametrize(
    "services, engine, refused",
    [
        (["ucp"], {"volumes": ["ucp-kv"]}, True),
        (["ucp"], {"volumes": ["ucp-controller-server-certs"]}, False),
        ([], {"volumes": ["ucp-kv"]}, False),
        (["ucp"], {"volumes": ["ucp-kv"], "swarm": "n1", "swarm_managers": ["10.0.0.1"]}, False),
    ],
)
def test_the_remains_of_another_ucp_cannot_be_kept_under_a_new_one(folder, services, engine, refused):
    assert ("UCP would take over ucp-kv" in judged(folder, "keep", engine, services=services)[2]) == refused


def test_an_engine_outside_its_unit_is_refused(folder, monkeypatch):
    own, gone = os.getpid(), 2**23
    monkeypatch.setattr(
        in_use,
        "processes",
        lambda: [
            (own, ["dockerd", "--version"]),
            (own, ["dockerd", "--config-file", "/tmp/clusterctl-x.json"]),
            (gone, ["dockerd"]),
            (own, ["/snap/docker/1/bin/dockerd", "--group", "docker"]),
        ],
    )
    assert in_use.engine_processes() == [own]
    found = findings.Examination({}, {"engine": {}, "other_engines": [own]}).other_engine()
    assert [findings.judge(found, existing, False)[0][0]["code"] for existing in ("refuse", "keep", "wipe")] == [
        "engine_unmanaged"
    ] * 3


@pytest.mark.parametrize(
    "more, commands", [({}, [["mask", "--quiet", "--", "docker.service"]]), ({"swarm_stays_in": "/var/lib/docker"}, [])]
)
def test_a_masked_unit_is_masked_again(folder, monkeypatch, more, commands):
    commissioned({"units": {"docker.service": {"masked": True}}, **more})
    monkeypatch.setattr(
        in_use, "unit_states", lambda _module: {"docker.service": {"active": False, "enabled": False, "masked": False}}
    )
    ran = []
    module = types.SimpleNamespace(
        params={"undo": False, "level": "packages"}, run_command=lambda words, **_: ran.append(words[1:])
    )
    base_ownership.Ownership(module).give_back()
    assert ran == commands


def test_a_file_behind_a_link_returns_after_a_change_in_place(folder):
    (folder / "target").write_text("theirs")
    (folder / "hostname").symlink_to("target")
    commissioned({})
    files().file(
        {
            "path": str(folder / "hostname"),
            "content": "ours",
            "mode": "0644",
            "in_place": True,
            "restart": False,
            **OWNER,
        }
    )
    base_ownership.Ownership(types.SimpleNamespace(params={"undo": False, "level": "state"})).restore_files(
        record.Before().originals()
    )
    assert (folder / "hostname").is_symlink() and (folder / "target").read_text() == "theirs"


def test_a_lost_copy_does_not_empty_the_file(folder):
    (folder / "daemon.json").write_text("theirs")
    commissioned({})
    write(folder / "daemon.json", "theirs and ours")
    next((folder / "node/before").iterdir()).unlink()
    with pytest.raises(FileNotFoundError):
        files().absent(str(folder / "daemon.json"))
    assert (folder / "daemon.json").read_text() == "theirs and ours"


def test_a_full_disk_leaves_the_record_and_the_hosts_file_as_they_were(folder, monkeypatch):
    def no_space(_descriptor):
        raise OSError(errno.ENOSPC, "No space left on device")

    commissioned({})
    (folder / "hosts").write_text("10.0.0.7 db\n")
    monkeypatch.setattr(os, "fsync", no_space)
    with pytest.raises(OSError, match="before.json'"):
        record.Before().note(operators_swarm=True)
    with pytest.raises(OSError, match="hosts'"):
        files().block({"path": str(folder / "hosts"), "name": "hosts", "content": "10.0.0.1 node1"})
    assert os.listdir(folder / "node") == ["before.json"] and record.Before().last == {"files": {}, "folders": {}}
    assert (folder / "hosts").read_text() == "10.0.0.7 db\n"


def test_the_data_folder_is_found_in_settings_with_a_byte_order_mark(tmp_path, monkeypatch):
    (tmp_path / "daemon.json").write_text('{"data-root": "/srv/engine"}', encoding="utf-8-sig")
    monkeypatch.setattr(dockerd, "unit_flags", lambda: {"config-file": str(tmp_path / "daemon.json")})
    assert dockerd.configured_root() == "/srv/engine"
