"""Refused logins, units that do not start, and settings of a host that work against the controller."""

import pathlib
import socket
import sys
import types

import pytest

from ansible.errors import AnsibleConnectionFailure
from ansible.module_utils.clusterctl_journal import telling_lines, why_it_failed

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "playbooks/plugins/lib"))
from clusterctl_bundle import refusals, session

SHUTDOWN = [
    'time="t" level=info msg="Processing signal \'terminated\'"',
    'time="t" level=error msg="stream ended"',
    'time="t" level=info msg="Starting up"',
]
REFUSED = "Failed to connect to the host via ssh: ssh: connect to host 127.0.0.1 port %d: Connection refused"


@pytest.mark.parametrize(
    "journal, telling",
    [
        (SHUTDOWN + ["failed to start daemon: no bridge"] + SHUTDOWN * 3, ["failed to start daemon: no bridge"]),
        (
            ["2026 C | etcdmain: cannot access data directory", "2026 I | etcdmain: stopped"],
            ["2026 C | etcdmain: cannot access data directory"],
        ),
        (["one", "two", "three", "four", "five"], ["two", "three", "four", "five"]),
        (["starting", "bad option"] * 5, ["starting", "bad option"]),
        (["-- No entries --", SHUTDOWN[0]], []),
    ],
)
def test_the_lines_that_say_why_a_unit_failed(journal, telling):
    assert telling_lines("\n".join(journal)) == telling


def test_systemd_is_quoted_if_the_program_says_nothing():
    module = types.SimpleNamespace(
        run_command=lambda words: (
            0,
            "a.service: start operation timed out" if "--unit=a.service" in words else SHUTDOWN[2],
            "",
        )
    )
    assert why_it_failed(module, "a.service", 1.5) == "a.service: start operation timed out"


def failing(*errors):
    """Returns a command that fails with each of these errors in turn, and then succeeds."""
    left = list(errors)

    def execute():
        if left:
            raise AnsibleConnectionFailure(left.pop(0))
        return "done"

    return execute


@pytest.fixture(name="pauses")
def recorded_pauses(monkeypatch):
    pauses = []
    monkeypatch.setattr(refusals, "time", types.SimpleNamespace(sleep=pauses.append))
    return pauses


def test_a_closed_port_fails_at_once(pauses):
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        with pytest.raises(AnsibleConnectionFailure, match="Connection refused"):
            refusals.with_diagnosis(None, failing(REFUSED % closed.getsockname()[1]))
    assert not pauses


def test_a_rate_limit_is_waited_out_three_times(pauses, monkeypatch):
    monkeypatch.setattr(refusals, "rejected_by_firewall", lambda _error: "127.0.0.1 port 22")
    assert refusals.with_diagnosis(None, failing(*["refused"] * 3)) == "done" and pauses == [31] * 3
    with pytest.raises(
        AnsibleConnectionFailure, match="a firewall rejects the controller's connections to 127.0.0.1 port 22"
    ):
        refusals.with_diagnosis(None, failing(*["refused"] * 4))


def test_the_error_of_a_jump_host_is_shown(tmp_path, monkeypatch):
    (tmp_path / "ssh").write_text('#!/bin/sh\necho "open failed for $2 with $4" >&2; exit 255\n')
    (tmp_path / "ssh").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))
    options = {
        "ssh_common_args": "-o 'ProxyCommand=ssh -W [%h]:%p -i /100%%/key -- gate'",
        "host": "node1",
        "port": None,
    }
    with pytest.raises(
        AnsibleConnectionFailure,
        match=r"the jump host gate did not forward the connection: open failed for \[node1\]:22 with /100%/key",
    ):
        refusals.with_diagnosis(
            types.SimpleNamespace(get_option=options.get), failing("Connection closed by UNKNOWN port 65535")
        )


@pytest.mark.parametrize(
    "login, error",
    [
        ("echo Log in as debian.; exit 142", AnsibleConnectionFailure),
        ("echo Welcome; echo sudo: a password is required >&2; exit 1", session.Lost),
        ("echo Welcome; exit 255", session.Lost),
    ],
)
def test_only_a_forced_command_ends_the_attempts_to_log_in(tmp_path, monkeypatch, login, error):
    monkeypatch.setattr("ansible.constants.DEFAULT_LOCAL_TMP", str(tmp_path))
    with pytest.raises(error):
        session.Session("node1", [b"sh", b"-c", b"read -r line; " + login.encode()], 60).run("{}")


@pytest.mark.parametrize(
    "patterns, ignored, warned",
    [
        ("^kex_exchange_identification: ", "No IP address/network is ignored", True),
        (
            "^kex_exchange_identification: ",
            "These IP addresses/networks are ignored:\n|- 127.0.0.0/8\n|- ::1\n`- 10.0.0.0/24",
            False,
        ),
        ("^Failed password", "", False),
    ],
)
def test_fail2ban_is_a_warning_if_it_would_ban_the_probe(plugin, patterns, ignored, warned):
    answers = {
        "status": "Status\n|- Number of jail:\t2\n`- Jail list:\tnginx, sshd\n",
        "failregex": patterns,
        "ignoreip": ignored,
    }
    module = types.SimpleNamespace(get_bin_path=str, run_command=lambda words: (0, answers[words[-1]], ""))
    hints = [found["hint"] for found in plugin("modules", "base_hardening").fail2ban_warnings(module, "10.0.0.1")]
    assert ["add 10.0.0.1 to ignoreip" in hint for hint in hints] == [True] * warned
