"""A controller names its disk before it is full, and a group of controllers names a full disk and an etcd that does not
fit.
"""

import contextlib
import json
import os
import subprocess

import pytest

import group
from harness import wait_for
from test_full_disk import fill, small_disk

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="mounting a file system needs root")


@contextlib.contextmanager
def first_on_own_disk(size):
    with group.prepared(size, lease_seconds=9) as made, small_disk(made.first):
        subprocess.run(["mount", "-o", "remount,size=400m", str(made.first.state_dir)], check=True)
        yield made


def run_out_of_space(controller):
    """etcd has allocated its log in advance, so it notices only at its next start or much later."""
    for spare in (controller.state_dir / "group/etcd/member/wal").glob("*.tmp"):
        spare.rename(controller.state_dir / spare.name)  # If it were deleted, the kill would free its space.
    fill(controller)
    os.kill(controller.etcd_pid(), 9)


def test_a_controller_warns_of_little_space_and_founds_no_group_there():
    with group.prepared(1) as one, small_disk(one.first):
        first = one.first.start()
        done = first.cli("controller", "enable", *first.seat())
        assert done.returncode != 0 and f"the disk of {first.state_dir} is full" in done.stderr
        assert "MiB free" not in first.get("/v1/health").body
        space = os.statvfs(first.state_dir)
        (first.state_dir / "ballast").write_bytes(b"x" * (space.f_bavail * space.f_frsize - 600_000))
        assert f"the disk of {first.state_dir} has less than 1 MiB free" in first.get("/v1/health").body


def test_a_group_refuses_an_older_etcd():
    with group.running(1) as one:
        wait_for((one.first.state_dir / "group/etcd.oldest").exists, "the version of the group's etcd")
        headers = {"Authorization": "Bearer " + one.invitation()["token"]}
        refusal = one.first.send(
            "POST", "/v1/controllers/join", {"name": "c2", "address": "127.0.0.1", "etcd_version": "3.3.25"}, headers
        )
        refusal.problem(409, "controllers_differ")
        assert (
            "etcd 3.3.25 cannot run in a group that has etcd 3." in refusal.body
            and len(one.first.view()["controllers"]) == 1
        )


@pytest.mark.full
def test_the_new_leader_names_the_full_disk_of_the_former_one():
    with first_on_own_disk(3) as three:
        three.start()
        run_out_of_space(three.first)
        wait_for(
            lambda: f"c1 cannot run its etcd: the disk of {three.first.state_dir} is full"
            in json.dumps(three.get("/v1/health").json),
            "the cause",
            90,
        )


@pytest.mark.full
def test_a_group_of_one_names_its_full_disk_and_goes_on_when_there_is_room():
    with first_on_own_disk(1) as one:
        first = one.start().first
        run_out_of_space(first)
        wait_for(lambda: not first.view().get("majority", True), "the end of the majority", 60)
        wait_for(
            lambda: f"the disk of {first.state_dir} is full"
            in first.send("PATCH", "/v1/cluster", {"max_unavailable": 2}).body,
            "the cause",
            60,
        )
        (first.state_dir / "ballast").unlink()
        wait_for(lambda: first.view().get("leader") == "c1", "the lead", 90)
