"""Real Ansible runs the action clusterctl_bmc: a cancel leaves no login open, and the password shows nowhere."""

import contextlib
import json
import os
import pathlib
import signal
import subprocess
import threading
import time

import pytest

from bmc_world import TOP, Imc, IpmiSim, UcsManager, domain, node_of

FULL = pytest.mark.full


@contextlib.contextmanager
def playbook(folder, stand_in, action, *more_tasks):
    """The play's host is only a name. If Ansible tried to reach it, the program for ssh would fail."""
    task = {
        "clusterctl_bmc": {"bmc": "{{ bmc }}", "action": action, "machines": [node_of(stand_in.servers[0])]},
        "register": "result",
    }
    (folder / "play.yml").write_text(json.dumps([{"hosts": "all", "tasks": [task, *more_tasks]}]))
    (folder / "hosts.json").write_text(
        json.dumps({"all": {"hosts": {"bmc1": {"bmc": stand_in.settings(), "ansible_ssh_executable": "/bin/false"}}}})
    )
    env = dict(
        os.environ,
        ANSIBLE_CONFIG=str(TOP / "ansible.cfg"),
        ANSIBLE_LOCAL_TEMP=str(folder / "tmp"),
        ANSIBLE_KEEP_REMOTE_FILES="1",
    )
    with open(folder / "log", "w") as log:
        process = subprocess.Popen(
            ["ansible-playbook", "-vvvv", "-i", "hosts.json", "play.yml"],
            cwd=folder,
            env=env,
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=log,
            start_new_session=True,
        )
    try:
        yield process
    finally:
        cancel(folder, signal.SIGKILL)
        process.wait()
    assert [path.name for path in folder.rglob("*") if path.is_file() and b"s3cret" in path.read_bytes()] == [
        "hosts.json"
    ]


def until(condition):
    deadline = time.monotonic() + 120
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.01)


def of_processes(name):
    """Yields the id and this file of each process."""
    for path in pathlib.Path("/proc").glob("[0-9]*/" + name):
        with contextlib.suppress(OSError):
            yield int(path.parent.name), path.read_bytes()


def cancel(folder, number=signal.SIGTERM):
    """Signals the processes of this playbook, and returns True if none is left. Newer releases of Ansible move their
    workers out of the process group, so they are found by their environment. The shim of a run reaches them too, and
    repeats its TERM in the same way.
    """
    own = [
        pid
        for pid, variables in of_processes("environ")
        if b"ANSIBLE_LOCAL_TEMP=%s\0" % bytes(folder / "tmp") in variables
    ]
    for pid in own:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)
    return not own


def test_the_text_of_a_bmc_is_no_template(tmp_path):
    with UcsManager(domain(1)) as ucs:
        ucs.servers[0].faults = [("F1", "major", "{{ 6 * 7 }}")]
        more = {"set_fact": {"kept": "{{ result.machines[0].faults }}"}}, {
            "debug": {"msg": "it said {{ kept[0].text }}"}
        }
        with playbook(tmp_path, ucs, "scan", *more) as process:
            assert process.wait(120) == 0
    assert "it said {{ 6 * 7 }}" in (tmp_path / "log").read_text()


@FULL
def test_a_problem_of_the_bmc_is_a_result_and_a_wrong_task_a_failure(tmp_path):
    with Imc(domain(1)) as imc:
        imc.read_only = True
        more = {"debug": {"msg": "it said {{ result.nodes.n1.problem.code }}"}}, {
            "clusterctl_bmc": {"bmc": "{{ bmc }}", "action": "cycle"}
        }
        with playbook(tmp_path, imc, False, *more) as process:  # YAML reads a bare off as false.
            assert process.wait(120) == 2
    log = (tmp_path / "log").read_text()
    assert "it said bmc_refused" in log and "action must be one of" in log


@pytest.mark.parametrize("kind", [UcsManager, pytest.param(Imc, marks=FULL), pytest.param(IpmiSim, marks=FULL)])
def test_a_cancel_during_the_wait_leaves_no_login_open(kind, tmp_path):
    with kind(domain(1)) as bmc:
        bmc.servers[0].ignores = ("shutdown",)
        with playbook(tmp_path, bmc, "shutdown"):
            until(lambda: bmc.orders)
            assert kind is not UcsManager or bmc.open_logins == 1
            until(lambda: cancel(tmp_path))
        assert (len(bmc.orders), bmc.open_logins) == (1, 0)


@pytest.mark.parametrize(
    "held, orders",
    [(b"aaaLogin", 0), pytest.param(b"configResolveDn", 0, marks=FULL), pytest.param(b"aaaLogout", 1, marks=FULL)],
)
def test_a_cancel_in_the_middle_of_a_request_leaves_no_login_open(held, orders, tmp_path):
    arrived, cancelled = threading.Event(), threading.Event()

    def hold(request):
        if held in request.body:
            arrived.set()
            cancelled.wait(120)

    with UcsManager(domain(1)) as ucs:
        ucs.intercept = hold
        with playbook(tmp_path, ucs, "off") as process:
            assert arrived.wait(120)
            os.killpg(process.pid, signal.SIGTERM)
            process.wait(120)
            cancelled.set()
            until(lambda: cancel(tmp_path))
        assert (len(ucs.orders), ucs.open_logins) == (orders, 0) and b"aaaLogout" in ucs.requests[-1].body


@FULL
def test_ipmitool_has_no_password_in_its_arguments_and_logs_out_after_a_cancel(tmp_path):
    def look_and_obey(server, order):
        lines.extend(line for _, line in of_processes("cmdline") if b"\0-p\0%d\0" % sim.port in line)
        obey(server, order)

    with IpmiSim(domain(1)) as sim:
        lines, obey = [], sim.obey
        sim.obey, sim.answer_after, sim.servers[0].ignores = look_and_obey, 1, ("off",)
        with playbook(tmp_path, sim, "off"):
            until(lambda: sim.orders)
            until(lambda: cancel(tmp_path))
        assert (
            lines and not [line for line in lines if b"s3cret" in line] and (len(sim.orders), sim.open_logins) == (1, 0)
        )
