"""The backups of cluster and controller are copied to a folder or to S3, fetched by a backup host, and restored from
there.
"""

import contextlib
import os
import shutil
import sqlite3
import subprocess

import pytest

import group
import s3_double
from callers import holder
from conftest import add_fleet
from copying import (
    COPY,
    POLICY,
    back_up_and_copy,
    check_of,
    copy_to,
    lose,
    make_key,
    names,
    progress,
    recipient,
    run,
    s3_options,
    settled,
    start_backup,
    trial,
)
from copying import empty_folder, key_file, s3_server  # pylint: disable=unused-import
from harness import BINARY, Daemon, wait_for

pytestmark = pytest.mark.skipif(not shutil.which("age"), reason="the program age is not installed")


def test_controller_and_cluster_come_back_from_s3_alone(cluster, s3, key):
    for name in ("n1", "n2", "n3"):
        cluster.add(name)
    s3.region = "eu-west-1"
    s3.objects.update({"site/a & b": b"", "site/notes/1": b"", "site/z": b""})
    access = [s3.url + "/site/", *s3_options(s3), "--region", "eu-west-1"]
    run(cluster, 0, *POLICY, "--every", "1h", *recipient(key), "--to", *access)
    (made,) = wait_for(lambda: progress(cluster)["backups"], "the scheduled backup to be copied")
    assert all(
        data.startswith(b"age-encryption.org/v1")
        for name, data in s3.objects.items()
        if data and not name.endswith(".json")
    )
    seen = (
        "".join(
            cluster.get(path).body for path in ("/v1/backups/policy", "/v1/audit", "/v1/events?since=1", "/v1/globals")
        )
        + cluster.log()
    )
    assert s3_double.SECRET_KEY not in seen and "secret key changed" in seen and "backup.copied" in seen
    assert not [
        path for path in cluster.state_dir.glob("clusterctl.db*") if s3_double.SECRET_KEY.encode() in path.read_bytes()
    ]
    with pytest.raises(sqlite3.OperationalError, match="locked"), contextlib.closing(
        sqlite3.connect(cluster.state_dir / "clusterctl.db", 0)
    ) as store:
        store.execute("SELECT 1 FROM record")

    paths = lose(cluster)
    cluster.double.orders(down=["m1", "m2", "m3"])
    assert f"--from-backup {made}" in run(cluster, 0, "restore", *access, "--identity", key, *paths)
    cluster.start().wait(cluster.submit("observe")["id"])
    assert cluster.get("/v1/backups/latest").ok()["state"] == "ok"
    assert [job["state"] for job in cluster.get("/v1/jobs?kind=backup").ok()["jobs"]] == ["succeeded"]
    (cluster.state_dir / "cluster-backups" / f"{made}.tar.age").unlink()
    said = run(
        cluster,
        0,
        "cluster",
        "recover",
        "--from-backup",
        "latest",
        "n[1-3]",
        "--identity",
        key,
        "--i-have-powered-it-off",
        "--yes",
    )
    assert "is fetched from " + s3.url in said and sorted(cluster.double.members()) == ["n1", "n2", "n3", "w1"]
    assert f"backup {made} belongs to it" in run(cluster, 0, *COPY)


def test_a_place_that_does_not_work_is_refused_and_changes_nothing(daemon, s3, key, place):
    before = daemon.get("/v1/backups/policy").ok()
    good = s3_options(s3)
    assert "always encrypted" in run(daemon, 65, *POLICY, "--to", s3.url, *good)
    s3.refuses["DELETE"] = "AccessDenied"
    for code, words, options in [
        (65, "right secret key", [s3.url, *s3_options(s3, "hunter2")]),
        (65, "--s3-ca", [s3.url, *good[:4]]),
        (65, "create the bucket", [s3.url + "x", *good]),
        (65, "bucket's region", [s3.url, *good, "--region", "x"]),
        (65, "--keep-copies all", [s3.url, *good, "--keep", "3"]),
        (64, "needs an access key", [s3.url]),
        (64, "cannot be read", [s3.url, *good[:3], "hunter2"]),
        (64, "must not hold keys", [s3.url.replace("//", "//a:hunter2@")]),
        (65, "own disk", [place]),
        (65, "in its memory", ["/dev/shm"]),
        (65, "create the folder", [place / "none", "--allow-same-disk"]),
        (64, "full path", ["here"]),
    ]:
        said = run(daemon, code, *POLICY, *recipient(key), "--to", *options)
        assert words in said and "hunter2" not in said
    assert "create the bucket" in run(daemon, 65, *POLICY, *recipient(key), "--to", s3.url + "x", *good, "--plan")
    assert "own disk" in run(daemon, 65, *POLICY, *recipient(key), "--to", place, "--plan")
    run(daemon, 0, *POLICY, *recipient(key), "--to", place, "--allow-same-disk", "--plan")
    assert daemon.get("/v1/backups/policy").ok() == before and names(place) == []
    assert "no destination" in run(daemon, 65, *COPY)


def test_old_copies_expire_and_those_of_others_stay(cluster, key, place, tmp_path):
    (tmp_path / "o").mkdir()
    other = Daemon(tmp_path / "o")
    other.config["listen"]["unix"] = str(other_socket := cluster.directory / "other.sock")
    other.socket = other_socket
    try:
        theirs = place / copy_to(other.start(), key, place, "--allow-same-disk")
    finally:
        other.end()
    ours = place / copy_to(cluster, key, place, "--allow-same-disk", "--keep-copies", "2")
    (foreign,) = names(theirs)
    shutil.copy(theirs / foreign, ours / foreign)
    first = back_up_and_copy(cluster)
    (ours / (first[0] + ".partial-abc")).write_text("what a killed daemon has left")
    kept = back_up_and_copy(cluster) + back_up_and_copy(cluster)
    wait_for(lambda: names(ours) == sorted(kept + [foreign]), "the old copies to go")
    assert names(theirs) == [foreign]

    said = trial(cluster, 64, place, "--identity", key)
    assert "2 clusters" in said and str(ours) in said and str(theirs) in said
    assert "data: present" in said and "data: none" in said and said.count("newest: ") == 2
    assert kept[2][:26] in trial(cluster, 0, ours, "--identity", key)
    assert run(cluster, 0, "restore", ours, "--list", "-q").split() == [
        name[:26] for name in (kept[3], kept[1], foreign)
    ]
    assert kept[0][:26] in trial(cluster, 0, ours, "--identity", key, "--backup", kept[1][:12])
    make_key(tmp_path / "wrong.txt")
    assert str(ours / kept[3]) in trial(cluster, 65, ours, "--identity", tmp_path / "wrong.txt")
    (ours / kept[2]).write_bytes((ours / kept[0]).read_bytes())
    assert "--controller-only" in trial(cluster, 65, ours, "--identity", key)
    trial(cluster, 0, ours, "--identity", key, "--controller-only")


def test_a_failed_copy_is_a_health_check_until_its_remedy_has_run(cluster, s3, key):
    older = start_backup(cluster)
    copy_to(cluster, key, s3.url, *s3_options(s3))
    assert [name for name in s3.objects if name.endswith(older + ".tar.age")], "it was encrypted, and so it is copied"
    s3.refuses["PUT"] = "QuotaExceeded"
    made = start_backup(cluster)
    said = wait_for(lambda: check_of(cluster), "the check")
    assert "403 QuotaExceeded" in said and "clusterctl " + " ".join(COPY) in said
    assert "free some space" in run(cluster, 65, *COPY) and check_of(cluster.restart())
    s3.refuses.clear()
    run(cluster, 0, *COPY)
    assert (
        not check_of(cluster)
        and progress(cluster)["backups"] == [older, made]
        and "BackupTooOld" not in cluster.get("/v1/health").body
    )
    s3.objects.clear()
    cluster.restart()
    wait_for(lambda: len(s3.objects) == 3, "the lost files to be written again")


def test_a_busy_server_is_asked_again_and_other_answers_are_explained(daemon, s3, key):
    copy_to(daemon, key, s3.url, *s3_options(s3))
    s3.next_answers = {"PUT": [(503, "SlowDown"), (500, "InternalError")], "GET": [(503, "SlowDown")]}
    assert "warning: none of the cluster's data" in run(daemon, 0, *COPY) and not any(s3.next_answers.values())
    for answers, words in [
        ([(503, "SlowDown")] * 4, "overloaded"),
        ([(307, "TemporaryRedirect")], "to other.example.com"),
        ([(400, "Novel")], "400 Novel: the reason"),
    ]:
        s3.next_answers["PUT"] = answers
        assert words in run(daemon, 65, *COPY)


def test_a_copy_that_is_cut_off_is_finished_by_the_next_daemon(cluster, s3, key):
    copy_to(cluster, key, s3.url, *s3_options(s3))
    s3.hangs_on = "PUT .*controller"
    made = start_backup(cluster)
    for end in (cluster.kill, cluster.stop):
        assert s3.hanging.wait(60) and progress(cluster)["backups"] == []
        assert "no backup of the cluster's data" in trial(cluster, 0, s3.url, *s3_options(s3), "--identity", key)
        s3.hanging.clear()
        assert end() in (None, 0)
        cluster.start()
    s3.hangs_on = ""
    cluster.restart()
    wait_for(lambda: progress(cluster)["backups"] == [made], "the copy")
    assert made in trial(cluster, 0, s3.url, *s3_options(s3), "--identity", key)


def test_a_backup_host_fetches_only_encrypted_backups(cluster, key, place):
    clear = start_backup(cluster)
    host, admin = holder(cluster, "host", "backup"), holder(cluster, "ann", "admin")
    host.get(f"/v1/backups/{clear}/archive").problem(403, "missing_right")
    assert "--with-controller" in host.cli("cluster", "backups", "fetch", "controller").stderr
    public = recipient(key)[1]
    admin.send("PATCH", "/v1/backups/policy", {"recipients": [public], "controller": True}).problem(403, "not_by_token")
    assert "backed up too" in run(cluster, 0, *POLICY, "--every", "1h", "--recipient", public)
    admin.send("PATCH", "/v1/backups/policy", {"recipients": [make_key(place.with_name("theirs"))]}).problem(
        403, "not_by_token"
    )
    admin.send("PATCH", "/v1/globals", {"vars": {"backup_passphrase": "theirs"}}).problem(403, "not_by_token")
    admin.send("PATCH", "/v1/backups/policy", {"keep": 3}).ok()
    (made,) = wait_for(
        lambda: set(host.get("/v1/backups/controller").json.get("cluster_backups", ())) - {clear},
        "the controller's backup",
    )
    settled(cluster)
    place = place / "new folder"
    for _ in range(2):
        done = host.cli("cluster", "backups", "fetch", "controller", "--to", str(place))
        assert done.returncode == 0 and len(names(place)) == 2, done.stderr
    assert made in trial(cluster, 0, place, "--identity", key)
    assert made in host.cli("cluster", "backups").stdout
    assert host.get(f"/v1/backups/{clear}/archive").body.startswith("age-encryption.org/")
    host.get("/v1/nodes").problem(403, "missing_right")


def test_archives_go_to_standard_output(cluster, key):
    run(cluster, 0, *POLICY, *recipient(key))
    start_backup(cluster)
    own = f"{BINARY} backup - --config {cluster.config_file} --state-dir {cluster.state_dir}"

    def shell(line):
        return subprocess.run(
            ["bash", "-o", "pipefail", "-c", line], capture_output=True, text=True, check=False, cwd=key.parent
        )

    assert "state/clusterctl.db" in shell(f"{own} {' '.join(recipient(key))} | age -d -i {key} | tar t").stdout
    assert shell(f"{own} >own.tar").returncode == 0
    assert "restored" in trial(cluster, 0, key.with_name("own.tar"), "--identity", key)
    assert (
        "etcd/data"
        in shell(
            f"{BINARY} --server unix:{cluster.socket} cluster backups fetch --to - | age -d -i {key} | tar t"
        ).stdout
    )
    for line in (f"{own} >/dev/full", f"{own} | true", f"{own} -o json"):
        assert "error: " in shell(line).stderr
    assert not list(cluster.state_dir.glob(".clusterctl-partial*")) and not key.with_name("-").exists()
    assert "cluster backups" in shell(f"{BINARY} backup ls").stderr and not key.with_name("ls").exists()


@contextlib.contextmanager
def mounted(folder):
    if (
        subprocess.run(
            ["mount", "-t", "tmpfs", "-o", "size=4m", "none", folder], capture_output=True, check=False
        ).returncode
        != 0
    ):
        pytest.skip("no file system can be mounted here")
    try:
        yield
    finally:
        subprocess.run(["umount", "-l", folder], check=True)


def test_a_folder_that_is_full_or_not_mounted_gets_no_file(daemon, key, place):
    with mounted(place):
        ours = place / copy_to(daemon, key, place)
        before = names(ours)
        room = os.statvfs(place)
        (place / "ballast").write_bytes(bytes(room.f_bavail * room.f_frsize - 4096))
        assert "No space left" in run(daemon, 65, *COPY) and names(ours) == before
        subprocess.run(["mount", "-o", "remount,ro", place], check=True)
        assert "ReadWritePaths" in run(daemon, 65, *COPY)
    assert "own disk" in run(daemon, 65, *COPY) and "own disk" in check_of(daemon) and names(place) == []
    with mounted(place):
        assert "for a new one, repeat `cluster backup-policy --to`" in run(daemon, 65, *COPY)
        copy_to(daemon, key, place)
        assert not check_of(daemon) and len(names(ours)) == 1


@pytest.mark.full
def test_a_server_that_hangs_is_overdue_and_then_a_failure(daemon, s3, key):
    copy_to(daemon, key, s3.url, *s3_options(s3), "--every", "2s", "--keep", "all")
    s3.hangs_on = "PUT"
    assert "no new backup has reached" in wait_for(lambda: check_of(daemon), "the check")
    wait_for(lambda: "does not answer in time" in progress(daemon)["trouble"], "the failure", 120)
    s3.hangs_on = ""
    wait_for(lambda: not check_of(daemon), "the next try", 120)


@pytest.mark.full
def test_a_passphrase_encrypts_the_copies_and_none_is_made_without_it(cluster, place, tmp_path):
    (tmp_path / "phrase").write_text("a long test phrase\n")
    run(cluster, 0, "global", "set", "backup_passphrase=a long test phrase")
    run(cluster, 0, *POLICY, "--to", place, "--allow-same-disk")
    ours = place / settled(cluster)["folder"]
    made = back_up_and_copy(cluster)[0][:26]
    assert made in trial(cluster, 0, place, "--passphrase-file", tmp_path / "phrase")
    before = names(ours)
    cluster.send("PATCH", "/v1/globals", {"vars": {"backup_passphrase": None}}).ok()
    start_backup(cluster)
    assert "there is no key" in run(cluster, 65, *COPY) and names(ours) == before


@pytest.mark.full
def test_the_next_leader_finishes_the_copy_and_expires_those_of_the_last(s3, key):
    with group.running(lease_seconds=6) as three:
        add_fleet(three)
        three.commission("m1", "m2", "m3", "w1")
        folder = copy_to(three, key, s3.url, *s3_options(s3), "--keep-copies", "1")
        back_up_and_copy(three)
        s3.hangs_on = "PUT"
        made = start_backup(three)
        assert s3.hanging.wait(60)
        wait_for(
            lambda: all(list(one.state_dir.glob(f"cluster-backups/{made}*")) for one in three.controllers),
            "the standbys' copies",
            120,
        )
        three.leader().power_cut()
        s3.hangs_on = ""
        wait_for(lambda: progress(three)["backups"] == [made], "the next leader's copy", 120)
        own = three.get("/v1/backups/controller").ok()["file"]
        wait_for(
            lambda: set(s3.objects) == {f"{folder}/{name}" for name in (made + ".tar.age", own, own[:26] + ".json")},
            "the old copies to go",
        )
        assert made in trial(three.leader(), 0, s3.url, *s3_options(s3), "--identity", key)
