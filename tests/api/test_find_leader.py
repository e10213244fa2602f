"""The command line finds the leader of a group of real controllers, and its followers go on at the next one."""

import contextlib
import json
import os
import shutil
import signal
import subprocess

import pytest

import group
import joining
from harness import BINARY, SLOW, wait_for

LEASE = 6


@pytest.fixture(name="three")
def three_controllers():
    with group.running(lease_seconds=LEASE) as running:
        yield running


class Follower:
    """A command that runs in the background."""

    def __init__(self, machine, name, *arguments):
        self.out, self.err = (machine.directory / f"{name}.{end}" for end in ("out", "err"))
        with open(self.out, "wb") as out, open(self.err, "wb") as err:
            self.process = subprocess.Popen(  # pylint: disable=consider-using-with
                [str(BINARY), *arguments],
                env=dict(machine.environment(), CLUSTERCTL_SERVER=f"unix:{machine.socket}"),
                stdin=subprocess.DEVNULL,
                stdout=out,
                stderr=err,
            )

    def shows(self, text):
        def has_it():
            assert self.process.poll() is None, self.err.read_text()
            return text in self.out.read_text()

        wait_for(has_it, f"{text!r} in {self.out.name}", 90)

    def succeeds(self):
        assert self.process.wait(90 * SLOW) == 0, self.out.read_text() + self.err.read_text()
        return self.out.read_text(), self.err.read_text()

    def close(self):
        self.process.kill()
        self.process.wait()


def following(machine, name, *arguments):
    return contextlib.closing(Follower(machine, name, *arguments))


def remote_options(controllers):
    """Names only the first controller, as a context from before the group does.

    A power cut ends whatever names that one's folder.
    """
    token, authority = (
        shutil.copy(path, controllers.directory)
        for path in (controllers.first.directory / "token", controllers.ca_file)
    )
    return ["--server", controllers.first.url, "--token-file", token, "--ca-file", authority]


def has_every_event_once(follower, controllers, last_node):
    follower.shows(f'"{last_node}"')
    seen = [json.loads(line) for line in follower.out.read_text().split("\n")[:-1]]
    assert seen == controllers.get("/v1/events").ok()["events"][: len(seen)]


def test_commands_and_a_follower_go_with_the_lead():
    with group.running(size=2) as two:
        first, second = two.controllers
        with following(first, "events", "events", "-f", "-o", "json") as events:
            second.succeed("node", "add", "n1", "--addr", "192.0.2.31")
            assert two.get("/v1/nodes/n1/history").ok()["history"][0]["by"] == f"uid:{os.getuid()}"
            assert second.succeed("ui") == first.url + "/\n"
            assert second.succeed("node", "ls", "-q", *remote_options(two)) == "n1\n"
            events.shows('"n1"')
            first.succeed("controller", "step-down")
            second.succeed("node", "add", "n2", "--addr", "192.0.2.32", *remote_options(two))
            assert two.leader() is second
            has_every_event_once(events, two, "n2")


@pytest.mark.full
def test_followers_of_a_job_end_with_its_continuation(three):
    leader, standby, other = three.controllers
    three.add("m1", "service-master")
    three.double.orders(site="gate:go:etcd")
    with following(standby, "commission", "node", "commission", "m1") as commission:
        commission.shows("site: m1")
        job = three.get("/v1/jobs/last").ok()["id"]
        with following(other, "logs", "job", "logs", "-f", job, *remote_options(three)) as logs:
            wait_for(lambda: logs.out.read_text().count("PLAY [") > 1, "the log of site")
            leader.power_cut()
            successor = wait_for(lambda: three.job(job).get("resumed_by"), "the job to be resumed", 90)
            three.double.open_gate("go")
            said = f"a new leader resumed the job as {successor}\n"
            out, err = commission.succeeds()
            assert err.count(said) == 1 and f"job {successor} succeeded" in out
            out, err = logs.succeeds()
            assert err.count(said) == 1 and out.endswith(three.get(f"/v1/jobs/{successor}/log").body)
    assert three.lifecycle("m1") == "Allocated"


@pytest.mark.full
def test_nobody_stays_with_a_frozen_leader(three):
    leader, standby, other = three.controllers
    three.add("before")
    with following(standby, "local", "events", "-f", "-o", "json") as local, following(
        other, "remote", "events", "-f", "-o", "json", *remote_options(three)
    ) as remote, following(other, "watch", "node", "ls", "--watch") as watch:
        for follower in (local, remote, watch):
            follower.shows("before")
        leader.process.send_signal(signal.SIGSTOP)
        done = standby.cli("node", "add", "after", "--addr", "192.0.2.99")
        assert done.returncode == 0 and done.stderr.count("no leader answers") == 1, done.stderr
        watch.shows("after")
        for follower in (local, remote):
            has_every_event_once(follower, three, "after")


@pytest.mark.full
def test_a_machine_joins_and_leaves_whoever_leads(three):
    urls, _, token = (
        three.first.succeed("cluster", "token", "create", "--join").split("clusterctl cluster join ")[1].split()[:3]
    )
    assert set(urls.split(",")) == {one.url for one in three.controllers}
    three.first.power_cut()
    machine = joining.make_machine()
    try:
        joined = joining.on(
            machine, three.controllers[1], "cluster", "join", urls, "--token", token, "--addr", "192.0.2.11"
        )
        assert joined.returncode == 0 and three.node("n1"), joined.stderr
        three.leader().succeed("node", "rm", "n1")
        left = joining.on(machine, three.controllers[1], "cluster", "leave")
        assert left.returncode == 0 and "n1 has left" in left.stdout, left.stderr
    finally:
        shutil.rmtree(machine)


@pytest.mark.full
def test_without_a_majority_reads_warn_and_changes_fail(three):
    three.add("n1")
    for standby in three.standbys():
        standby.power_cut()
    wait_for(
        lambda: "as a standby" in three.first.log() and three.first.view().get("majority") is False,
        "the leader to give up",
        60,
    )
    listed = three.first.cli("status")
    assert listed.stderr.count("warning: this may be out of date") == 1, listed.stderr
    refused = three.first.cli("node", "rm", "n1")
    assert refused.returncode == 69 and "controller disable --force" in refused.stderr, refused.stderr
