"""The Python process that serves a node's bundles. A local shell stands in for ssh."""

import errno
import json
import os
import pathlib
import signal
import sys
import time

import pytest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "playbooks/plugins/lib"))
from clusterctl_bundle import node_main, payload, session


@pytest.fixture
def ask(tmp_path, monkeypatch):
    """Runs Python statements as a module, each time as a new worker would. They may assign `value`."""
    monkeypatch.setattr("ansible.constants.DEFAULT_LOCAL_TMP", str(tmp_path))

    def run(statements="", python=sys.executable, timeout=60):
        source = tmp_path / "probe.py"
        source.write_text(
            "import os, subprocess, sys\nfrom ansible.module_utils.basic import AnsibleModule\nSEEN = []\ndef"
            f" main():\n    value = None\n    {statements}\n    AnsibleModule({{}}).exit_json(pid=os.getpid(),"
            " value=value)\n"
        )
        request = json.loads(payload.request([], [3, 6]))
        request["calls"] = [payload.Call("probe", {})._asdict()]
        request["files"]["ansible.modules.probe"] = payload.pack_file(str(source))
        command = [b"sh", b"-c", f"echo Welcome; {python} {session.PYTHON_ARGUMENTS}; echo Goodbye".encode()]
        return payload.results_in(*session.Session("node1", command, timeout).run(json.dumps(request)), 1)[0]

    yield run
    session.end_all()


def wait_until_ended(pid):
    deadline = time.monotonic() + 60
    while os.path.exists(f"/proc/{pid}"):
        assert time.monotonic() < deadline
        time.sleep(0.01)


def set_idle_time(monkeypatch, folder, seconds):
    text = session.SERVER.read_text() + f"\nIDLE_SECONDS = {seconds}\n"
    monkeypatch.setattr(session, "SERVER", folder / "server.py")
    session.SERVER.write_text(text)


def test_requests_share_a_process_but_no_state_of_modules(ask):
    first, second = ask("SEEN.append(1); value = SEEN"), ask("SEEN.append(2); value = SEEN")
    assert first["pid"] == second["pid"] and (first["value"], second["value"]) == ([1], [2])


def test_large_requests_and_results_pass(ask):
    text = os.urandom(500_000).hex()
    assert ask(f"value = {text!r}")["value"] == text


def test_a_started_program_finds_its_input_empty(ask):
    assert ask("value = subprocess.check_output('cat', timeout=30)")["value"] == ""


def test_a_crash_is_a_result_and_the_next_request_gets_a_new_process(ask):
    first = ask("print('earlier', file=sys.stderr, flush=True)")
    crashed = ask("print('last words', file=sys.stderr, flush=True); os._exit(3)")
    assert crashed["failed"] and crashed["module_stderr"] == "last words\n"
    assert ask()["pid"] != first["pid"]


def test_a_broken_connection_or_a_missing_python_is_lost(ask):
    with pytest.raises(session.Lost):
        ask("os.kill(os.getppid(), 9); os._exit(1)")
    with pytest.raises(session.Lost):
        ask(python="/nowhere/python")


def test_a_full_disk_on_the_control_host_is_lost_before_any_work(ask, monkeypatch, tmp_path):
    def no_space(*_arguments):
        raise OSError(errno.ENOSPC, "No space left on device")

    monkeypatch.setattr(os, "mkfifo", no_space)
    with pytest.raises(session.Lost):
        ask(f"open('{tmp_path}/done', 'w')")
    assert not (tmp_path / "done").exists()


def test_a_frozen_node_gets_no_work_that_it_could_begin_later(ask, tmp_path):
    pid = ask()["pid"]
    os.kill(pid, signal.SIGSTOP)
    try:
        with pytest.raises(session.Lost):
            ask(f"open('{tmp_path}/late', 'w')", timeout=0.2)
    finally:
        os.kill(pid, signal.SIGCONT)
    session.send(next(tmp_path.glob(session.PREFIX + "*")), node_main.END)
    wait_until_ended(pid)
    assert not (tmp_path / "late").exists()


def test_the_answer_to_an_interrupted_worker_reaches_no_other(ask, monkeypatch, tmp_path):
    def interrupt(*_arguments):
        raise KeyboardInterrupt()

    set_idle_time(monkeypatch, tmp_path, 2)
    usual = signal.signal(signal.SIGUSR1, interrupt)
    try:
        with pytest.raises(KeyboardInterrupt):
            ask(f"os.kill({os.getpid()}, {int(signal.SIGUSR1)}); import time; time.sleep(0.3); value = 'old'")
    finally:
        signal.signal(signal.SIGUSR1, usual)
    assert ask("value = 'new'")["value"] == "new"


def test_a_session_ends_with_its_run(ask, monkeypatch, tmp_path):
    set_idle_time(monkeypatch, tmp_path, 90)
    pid = ask()["pid"]
    session.end_all()
    wait_until_ended(pid)


def test_an_idle_session_ends_and_is_opened_again(ask, monkeypatch, tmp_path):
    set_idle_time(monkeypatch, tmp_path, 1)
    wait_until_ended(ask()["pid"])
    assert ask("value = 'again'")["value"] == "again"


def test_a_session_ends_when_its_python_is_upgraded(ask, tmp_path):
    python, program = tmp_path / "python3", pathlib.Path(sys.executable).read_bytes()

    def install():
        python.unlink(missing_ok=True)
        python.write_bytes(program)
        python.chmod(0o755)

    install()
    first = ask(python=python)
    install()
    assert ask(python=python)["pid"] != first["pid"]
