"""What a drain reports while it waits: the choice of lines, the module's returns, and a real ansible-playbook on this
machine.
"""

import json
import os
import subprocess
import types

import pytest
import stand_in
from ansible.module_utils import clusterctl_swarm_scheduler
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_tasks import blockers, excerpt
from test_tasks import NODE, SERVICES, engine, swarm, task

GONE = task("s1", 1, "n1", "shutdown", "shutdown")
STOPPING = task("s3", 1, "n1", "running", "shutdown")
STILL_RUNS = "service db: task db.1 still runs on w1 (its stop grace period is 90 s)"


@pytest.fixture(name="clock")
def clock_of_the_scheduler(monkeypatch):
    clock = types.SimpleNamespace(
        now=0, time=lambda: clock.now, sleep=lambda seconds: setattr(clock, "now", clock.now + seconds)
    )
    monkeypatch.setattr(clusterctl_swarm_scheduler, "time", clock)
    return clock


def test_a_replacement_that_only_waits_for_the_old_task_has_no_line():
    ready = task("s3", 1, "n2", "ready", "ready", made=2)
    assert blockers(NODE, [STOPPING, ready], SERVICES, ["s3.1"]) == [STILL_RUNS]
    assert blockers(NODE, [ready], SERVICES, ["s3.1"]) == ["service db: task db.1 is ready"]


@pytest.mark.parametrize(
    "state, status, expected",
    [
        ("pending", {"Message": "pending task scheduling"}, "does not start on another node: No such image"),
        ("preparing", {"Message": "preparing"}, "does not start on another node: No such image"),
        ("failed", {"Err": "exit 1"}, "does not start on another node: exit 1"),
        ("pending", {"Err": "no suitable node"}, "is pending: no suitable node"),
    ],
)
def test_a_replacement_that_keeps_failing_names_its_error(state, status, expected):
    slot = [
        GONE,
        task("s1", 1, "n2", "rejected", "shutdown", made=2, Err="No such image"),
        task("s1", 1, "n2", state, made=3, **status),
    ]
    assert blockers(NODE, slot, SERVICES, ["s1.1"]) == ["service web: task web.1 " + expected]


def test_hundreds_of_tasks_hide_no_cause():
    lines = [f"service api: task api.{number} still runs on w1" for number in range(1, 301)]
    lines += [STILL_RUNS, "service web: task web.1 is pending: " + "x" * 5000]
    shown = excerpt(lines)
    assert shown == excerpt(lines[::-1]) and (len(shown["lines"]), shown["more"]) == (10, 292)
    assert shown["lines"][:3] == [lines[-1][:297] + "...", lines[0], STILL_RUNS]


def test_an_empty_node_needs_one_call_and_no_pause(clock):
    assert not swarm(engine(), reported={}, wait=600).vacate() and clock.now == 0


def test_only_a_change_is_reported_and_the_deadline_covers_all_calls(clock):
    left = swarm(engine(STOPPING), reported={}, wait=600).vacate()["left"]
    assert left == {"lines": [STILL_RUNS], "more": 0} and clock.now == 2
    with pytest.raises(Problem, match="not drained after 600 s: service db"):
        swarm(engine(STOPPING), reported=left, wait=600, waited=2).vacate()
    assert clock.now == 600


def test_ansible_prints_what_is_left_and_writes_an_event(top, tmp_path):
    events, socket = tmp_path / "events.jsonl", str(tmp_path / "s")
    pending = [GONE, task("s1", 1, "", "pending", made=2, Err="no suitable node {{ 6 * 7 }}\x1b[2J\nend")]
    stand_in.Engine(
        socket,
        {
            ("GET", "/nodes"): engine().get("/nodes"),
            ("GET", "/services"): list(SERVICES.values()),
            ("GET", "/tasks"): lambda _body: [] if '"waiting"' in events.read_text() else pending,
        },
    )
    vacate = {
        "op": "vacate",
        "members": [{"name": "w1", "ids": ["n1"]}],
        "slots": ["s1.1"],
        "wait": 60,
        "socket": socket,
    }
    (tmp_path / "p.yml").write_text(
        json.dumps([{"hosts": "all", "gather_facts": False, "tasks": [{"name": "Wait", "clusterctl_swarm": vacate}]}])
    )
    (tmp_path / "hosts.ini").write_text("w1 ansible_connection=local ansible_python_interpreter=/usr/bin/python3\n")
    environment = {
        "PATH": os.environ["PATH"],
        "HOME": str(tmp_path),
        "LANG": "C.UTF-8",
        "ANSIBLE_CONFIG": str(top / "ansible.cfg"),
        "CLUSTERCTL_RUN_DIR": str(tmp_path),
    }
    done = subprocess.run(
        [
            os.environ.get("CLUSTERCTL_TEST_ANSIBLE", "/usr/bin/ansible-playbook"),
            "-i",
            tmp_path / "hosts.ini",
            tmp_path / "p.yml",
        ],
        env=environment,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=120,
        check=False,
    )
    line = "service web: task web.1 is pending: no suitable node {{ 6 * 7 }} [2J end"
    assert done.returncode == 0 and done.stdout.count(f"waiting: [w1] {line}\n") == 1, done.stdout + done.stderr
    found = [json.loads(text) for text in events.read_text().splitlines()]
    assert [event["event"] for event in found] == ["start", "play", "task", "waiting", "result", "stats"]
    assert found[3] == dict(found[3], n=4, host="w1", value=[line], more=0)
