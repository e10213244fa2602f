"""The reason why the engine or etcd does not start decides on the repair, so data counts as lost only if the program
says so.
"""

import contextlib
import json
import os
import signal
import subprocess
import time
import types

import pytest

from ansible.module_utils import docker_failures, docker_obstacles, etcd_damage
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_systemd import stays_down
from ansible.module_utils.swarm.base import lost_log
from ansible.module_utils.swarm_verdict import state_problem

LOST_RAFT = (
    'time="2026-01-02T03:04:05Z" level=panic msg="tocommit(41) is out of range [lastIndex(0)]. Was the raft log'
    ' corrupted, truncated, or lost?" module=raft\npanic: (*logrus.Entry) 0xc000360930\ngoroutine 229 [running]:'
)
BOLT = "panic: invalid page type: 7: 6f28\ngoroutine 229 [running]:\ngo.etcd.io/bbolt.(*Cursor).search(0x1)\n"
ETCD = (
    '{"level":"panic","ts":"2026-01-02T03:04:05Z","msg":"failed to open'
    ' database","error":"%s","stacktrace":"bbolt.(*DB)"}\npanic: failed to open database'
)


def machine(journal, **unit):
    state = {
        "LoadState": "loaded",
        "ActiveState": "failed",
        "Result": "exit-code",
        "StateChangeTimestampMonotonic": int(time.monotonic() * 1e6),
        **unit,
    }

    def run_command(words):
        return (
            0,
            (
                journal
                if words[0] == "journalctl"
                else ""
                if words[-1] == "containerd.service"
                else "".join("%s=%s\n" % pair for pair in state.items())
            ),
            "",
        )

    return types.SimpleNamespace(run_command=run_command)


@pytest.mark.parametrize(
    "journal, ending, cause",
    [
        (LOST_RAFT, "Was the raft log corrupted, truncated, or lost?", "data_lost"),
        (
            'time="t" level=fatal msg="Error starting cluster component: unexpected end of JSON input"',
            "end of JSON input",
            "bad_identity",
        ),
        (
            'time="t" level=fatal msg="Error starting cluster component: open state.json: permission denied"',
            "permission denied",
            "start_failed",
        ),
        (
            BOLT + "github.com/docker/swarmkit/agent.getBucket(0x1)",
            "tasks.db is damaged: panic: invalid page type: 7: 6f28",
            "start_failed",
        ),
        (
            BOLT + "github.com/docker/docker/volume/service.listMeta(0x1)",
            "fails: panic: invalid page type: 7: 6f28",
            "start_failed",
        ),
        ("Status: unknown flag: --graph\nSee 'dockerd --help'., Code: 125", "unknown flag: --graph", "start_blocked"),
    ],
)
def test_the_journal_gives_the_reason_and_the_cause_of_a_failed_engine(journal, ending, cause):
    message, found = docker_failures.engine_trouble(machine(journal))
    assert message.endswith(ending) and found == cause


@pytest.mark.parametrize(
    "unit, trouble",
    [
        ({"ActiveState": "inactive", "Result": "success"}, None),
        (
            {
                "ActiveState": "active",
                "Result": "success",
                "NRestarts": 2,
                "StateChangeTimestampMonotonic": -3600 * 10**6,
            },
            None,
        ),
        ({"Result": "oom-kill"}, ("docker.service fails: systemd reports oom-kill", "start_failed")),
    ],
)
def test_an_earlier_crash_is_not_taken_for_the_reason(unit, trouble):
    assert docker_failures.engine_trouble(machine(LOST_RAFT, **unit)) == trouble


@pytest.mark.parametrize(
    "error, cause",
    [
        ("invalid database", "data_lost"),
        ("open db: permission denied", "start_failed"),
        ("write db: no space left on device", "start_failed"),
        ("timeout", "start_failed"),
    ],
)
def test_the_data_of_etcd_counts_as_lost_only_if_it_is_damaged(error, cause):
    message, found = etcd_damage.member_trouble(machine(ETCD % error), "etcd.service")
    assert message.endswith("failed to open database: " + error) and found == cause


@pytest.mark.parametrize(
    "error, cause",
    [
        ("manager stopped: can't initialize raft node: irreparable WAL error: walpb: crc mismatch", "data_lost"),
        ("manager stopped: can't initialize raft node: failed to create WAL: no space left on device", ""),
        ("invalid database", "start_failed"),
        (
            "error while loading TLS certificate in swarm-node.crt: x509: certificate has expired or is not yet valid",
            "bad_identity",
        ),
        ("manager stopped: failed to listen on remote API address: bind: address already in use", "start_blocked"),
    ],
)
def test_the_error_of_the_swarm_gives_the_cause(error, cause):
    assert state_problem({"state": "error", "message": error})[1] == cause


@pytest.mark.parametrize("managers, answering, leaves", [(3, 3, True), (3, 2, False), (2, 2, False), (1, 1, False)])
def test_a_manager_leaves_its_swarm_only_while_the_others_have_the_majority(
    tmp_path, monkeypatch, managers, answering, leaves
):
    (tmp_path / "swarm").mkdir()
    (tmp_path / "swarm/docker-state.json").write_text("{}")
    (tmp_path / "swarm/state.json").write_text(
        json.dumps([{"node_id": f"m{n}", "addr": f"m{n}:2377"} for n in range(managers)])
    )
    monkeypatch.setattr(docker_obstacles.dockerd, "configured_root", lambda: str(tmp_path))
    monkeypatch.setattr(docker_obstacles, "own_id", lambda _folder: "m0")
    monkeypatch.setattr(docker_obstacles, "answers_tls", lambda host, _port: int(host[1:]) < answering)
    assert bool(docker_obstacles.get_past_swarm_files(machine(LOST_RAFT))) == leaves
    assert (tmp_path / "swarm/docker-state.json").exists() != leaves


@pytest.mark.parametrize(
    "later, ends",
    [
        ({"ActiveState": "active", "InvocationID": "a"}, False),
        ({"ActiveState": "activating", "InvocationID": "a"}, True),
        ({"ActiveState": "active", "InvocationID": "b"}, True),
    ],
    ids=["follows", "restarting", "restarted"],
)
def test_a_started_manager_is_watched_until_it_follows_a_leader(tmp_path, monkeypatch, later, ends):
    (tmp_path / "swarm").mkdir()
    (tmp_path / "swarm/state.json").write_text(
        json.dumps([{"node_id": f"m{n}", "addr": f"m{n}:2377"} for n in range(3)])
    )
    states, follows = [{"ActiveState": "active", "InvocationID": "a"}] * 2 + [later], [False, not ends]
    monkeypatch.setattr(docker_obstacles.dockerd, "configured_root", lambda: str(tmp_path))
    for name, stand_in in {
        "own_id": lambda _folder: "m0",
        "answers_tls": lambda *_: True,
        "show": lambda *_: (states.pop(0), None),
        "follows_a_leader": lambda: follows.pop(0),
    }.items():
        monkeypatch.setattr(docker_obstacles, name, stand_in)
    with pytest.raises(Problem, match="ended just after its start.*raft log") if ends else contextlib.nullcontext():
        docker_obstacles.require_first_heartbeat(machine(LOST_RAFT))
    assert not states


@pytest.mark.parametrize(
    "authority_is_older, joined, lost",
    [(3600, "05.004", True), (1, "05.004", False), (-3600, "05.004", False), (3600, "09", False)],
    ids=["lost", "founded", "restored", "joined with a late clock"],
)
def test_an_empty_swarm_is_told_from_a_new_or_restored_one(tmp_path, monkeypatch, authority_is_older, joined, lost):
    begun, authority = "2026-01-02T03:04:05Z", tmp_path / "swarm/certificates/swarm-root-ca.crt"
    authority.parent.mkdir(parents=True)
    authority.touch()
    os.utime(authority, (0, lost_log.seconds_of(begun) - authority_is_older))
    monkeypatch.setattr(lost_log, "configured_root", lambda: str(tmp_path))
    engine = types.SimpleNamespace(get=lambda _path: {"CreatedAt": f"2026-01-02T03:04:{joined}Z"})
    assert lost_log.has_lost_its_log(engine, {"CreatedAt": begun}, [{"id": "m1", "voter": True}]) == lost


@pytest.mark.parametrize(
    "state, job, stays",
    [("inactive", "", True), ("failed", "", True), ("inactive", "71", False), ("activating", "", False)],
)
def test_nobody_waits_for_a_unit_that_systemd_will_not_start(state, job, stays):
    module = types.SimpleNamespace(run_command=lambda _words: (0, f"ActiveState={state}\nJob={job}\n", ""))
    assert stays_down(module, ["etcd.service"]) is stays


def test_an_engine_that_a_signal_has_stopped_is_continued():
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as process:
        try:
            assert not docker_obstacles.continue_engine(str(process.pid))
            process.send_signal(signal.SIGSTOP)
            os.waitpid(process.pid, os.WUNTRACED)
            assert docker_obstacles.continue_engine(str(process.pid))
            assert os.WIFCONTINUED(os.waitpid(process.pid, os.WCONTINUED)[1])
        finally:
            process.kill()
