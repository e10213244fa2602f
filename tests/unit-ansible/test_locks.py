"""Packages while another program holds a lock, as apt-daily does on each machine after its first boot."""

import fcntl
import subprocess
import threading
import time
import types

import pytest

from ansible.module_utils import clusterctl_locks
from ansible.module_utils.clusterctl_problem import Problem

# An apt that knows no repository, and has lists and downloads of its own.
PRIVATE = """
Dir::State::Lists "%(folder)s";
Dir::Etc::SourceList "/dev/null";
Dir::Etc::SourceParts "/dev/null";
Dir::Cache "%(folder)s";
APT::Sandbox::User "root";
"""


def run_command(command, environ_update=None):
    done = subprocess.run(
        ["env", *["%s=%s" % pair for pair in (environ_update or {}).items()], *command],
        capture_output=True,
        text=True,
        check=False,
    )
    return done.returncode, done.stdout, done.stderr


@pytest.fixture(name="apt")
def private_apt(plugin, tmp_path, monkeypatch):
    """A function that makes the Apt of the module with so many seconds to wait."""
    (tmp_path / "apt.conf").write_text(PRIVATE % {"folder": tmp_path})
    monkeypatch.setenv("APT_CONFIG", str(tmp_path / "apt.conf"))
    monkeypatch.setattr(clusterctl_locks, "PAUSE", 0.1)
    params = {"retries": 0}
    module = types.SimpleNamespace(params=params, run_command=run_command)
    return lambda seconds: params.update(lock_wait=seconds) or plugin("modules", "clusterctl_packages").Apt(module)


@pytest.fixture(name="held")
def held_lists(tmp_path):
    """The lock on the package lists, in the hand of another program. apt reports it only when it is not its own process
    that has it.
    """
    lock = open(tmp_path / "lock", "w", encoding="ascii")
    fcntl.lockf(lock, fcntl.LOCK_EX)
    yield lock
    lock.close()


def test_locked_lists_are_waited_for(apt, held):
    threading.Timer(1, held.close).start()
    apt(60).apt("update")
    assert held.closed


def test_waiting_has_an_end(apt, held):
    began = time.monotonic()
    with pytest.raises(Problem, match="Could not get lock"):
        apt(0.5).apt("update")
    assert not held.closed and time.monotonic() - began > 0.4


@pytest.mark.parametrize(
    "text, again",
    [
        ("E: Could not get lock /var/lib/apt/lists/lock. It is held by process 812 (apt-get)", True),
        ("metadata already locked by 812", True),
        ("Transaction failed: Failed to obtain rpm transaction lock. Another transaction is in progress.", True),
        ("error: can't create transaction lock on /var/lib/rpm/.rpm.lock (Resource temporarily unavailable)", True),
        ("E: Could not open lock file /var/lib/apt/lists/lock - open (13: Permission denied)", False),
        ("E: Unable to locate package docker.oi", False),
    ],
)
def test_only_a_lock_is_waited_for(monkeypatch, text, again):
    monkeypatch.setattr(clusterctl_locks, "PAUSE", 0)
    answers = [(100, "", text), (0, "done", "")]
    module = types.SimpleNamespace(run_command=lambda _command: answers.pop(0))
    code = clusterctl_locks.run_when_free(module, ["apt-get", "update"], 60)[0]
    assert code == (0 if again else 100)


def test_dnf_would_wait_for_ever(plugin):
    commands = []
    module = types.SimpleNamespace(
        params={"lock_wait": 1}, run_command=lambda command: commands.append(command) or (0, "", "")
    )
    plugin("modules", "clusterctl_packages").Dnf(module).remove(["docker-ce"], purged=[])
    assert commands == [["dnf", "-q", "-y", "--setopt=exit_on_lock=True", "remove", "--noautoremove", "docker-ce"]]
