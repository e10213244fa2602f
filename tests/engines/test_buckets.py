"""Backups of volumes in a bucket, with the restic of each Debian. Each fault gives one line, leaves nothing paused, and
costs no good backup.
"""

import os
import pathlib
import signal
import subprocess
import sys
import threading

import pytest
from clusterctl_volumes.processes import Failure

from debian_engines import unpack_packages
from owner import definition
from real_swarm import until
from test_backup_changes import MIB, content_of, fill, overwrite
from test_volume_backups import SAVED, alone, during_the_pause  # pylint: disable=unused-import

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "api"))
import s3_double

pytestmark = pytest.mark.full


@pytest.fixture(params=["bookworm", "trixie"])
def bucket(request, alone, tmp_path, monkeypatch):
    """It has one backup of `db`, which must still be sound after the test."""
    unpack_packages(request.param, tmp_path / "restic", "restic")
    monkeypatch.setenv("PATH", f"{tmp_path}/restic/usr/bin:{os.environ['PATH']}")
    backups, top = alone.backups, alone.folder("node1", "rows")
    with s3_double.Server(tmp_path) as server:
        keys = {"access_key": s3_double.ACCESS_KEY, "secret_key": s3_double.SECRET_KEY}
        backups.settings.update(keys, url=server.url, ca=server.ca_file.read_text())
        fill(top)
        assert backups.back_up() == {"db": SAVED}
        first, content = backups.of("db")[0], content_of(top)
        yield server
        assert not alone.paused() and not alone.leftovers()
        assert content_of(backups.drill("db", "node1", first)[0]) == content
        server.shutdown()


def test_a_bucket_gets_only_the_changes(alone, bucket):
    top, stored = alone.folder("node1", "rows"), bucket.used()
    overwrite(top / "table", 17 * MIB, b"changed")
    assert alone.backups.back_up() == {"db": SAVED} and bucket.used() - stored < 1.3 * MIB
    assert content_of(alone.backups.drill("db", "node1")[0]) == content_of(top)


def test_a_bucket_that_is_absent_closed_or_full_and_a_wrong_key_pause_nothing(alone, bucket, monkeypatch):
    settings = alone.backups.settings
    for target, change, line in [
        (settings, {"url": bucket.url + "-gone"}, "cannot be listed: it answers 404 NoSuchBucket"),
        (settings, {"url": "https://127.0.0.1:1/backups"}, "cannot be listed: .*Connection refused"),
        (settings, {"secret_key": "another"}, "cannot be listed: it answers 403 SignatureDoesNotMatch"),
        (settings, {"password": "wrong"}, "cannot be used: the key does not open it"),
        (bucket.refuses, {"PUT": "AccessDenied"}, "cannot be used"),
        (bucket.refuses, {"GET": "AccessDenied", "HEAD": "AccessDenied"}, "cannot be used"),
        (vars(bucket), {"quota": 0}, "cannot be used: it is full, or has reached its quota"),
    ]:
        with monkeypatch.context() as patch, pytest.raises(Failure, match="volumes-0a " + line):
            for key, value in change.items():
                patch.setitem(target, key, value)
            alone.backups.back_up()
    assert alone.count_pauses() == 1 and alone.backups.back_up() == {"db": SAVED}


def test_a_bucket_that_fills_up_fails_only_the_volume_that_does_not_fit(alone, bucket):
    alone.owner.start(definition("notes", "texts"))
    (alone.folder("node1", "rows") / "large").write_bytes(os.urandom(60 * MIB))
    bucket.quota = bucket.used() + 20 * MIB
    outcome = alone.backups.back_up()
    assert outcome["notes"] == SAVED and outcome["db"]["problem"]["code"] == "destination_full"
    bucket.quota = float("inf")
    assert alone.backups.back_up()["db"] == SAVED


def test_a_changed_bit_in_a_bucket_fails_the_restore_and_begins_a_new_repository(alone, bucket):
    backups, before = alone.backups, set(bucket.objects)
    (alone.folder("node1", "rows") / "large").write_bytes(os.urandom(8 * MIB))
    backups.back_up()
    pack = max(set(bucket.objects) - before, key=lambda key: len(bucket.objects[key]))
    content = bytearray(bucket.objects[pack])
    content[len(content) // 2] ^= 1
    bucket.objects[pack] = bytes(content)
    with pytest.raises(Failure, match="^the backup of rows is damaged: job00002 cannot be read from "):
        backups.drill("db", "node1")
    (backups.folder / "lock.read").write_text('{"day": 0}')  # A month has passed.
    assert backups.back_up() == {"db": SAVED} and "new backups go to volumes-0a-2" in backups.notices[0]["message"]


def test_a_bucket_that_has_expired_a_file_gets_a_new_repository(alone, bucket):
    config = bucket.objects.pop("cluster/volumes-0a/config")
    assert alone.backups.back_up() == {"db": SAVED} and "has lost its config" in alone.backups.notices[0]["message"]
    bucket.objects["cluster/volumes-0a/config"] = config


def test_a_restic_that_is_killed_while_it_writes_to_a_bucket_holds_up_no_later_backup(alone, bucket):
    """So it ends when its controller dies. Its lock stays in the bucket."""

    def kill():
        bucket.hanging.wait(120)
        bucket.hangs_on = ""
        os.kill(int(subprocess.check_output(["pgrep", "-xP", str(os.getpid()), "restic"])), signal.SIGKILL)

    bucket.hangs_on, thread = "PUT .*/data/", threading.Thread(target=kill)
    thread.start()
    assert alone.backups.back_up()["db"]["problem"]["code"] == "destination_failed"
    thread.join()
    assert alone.backups.back_up() == {"db": SAVED} and len(alone.backups.of("db")) == 2


def test_a_node_that_breaks_off_during_the_pause_leaves_the_bucket_usable(alone, bucket, monkeypatch):
    with during_the_pause(alone, monkeypatch, lambda pid: os.kill(pid, signal.SIGKILL)):
        assert alone.backups.back_up()["db"]["problem"]["message"] == "on node1, the connection broke"
    until(lambda: not alone.paused() and not alone.leftovers(), "the node has tidied up")
    assert alone.backups.back_up() == {"db": SAVED} and not [key for key in bucket.objects if "/locks/" in key]
