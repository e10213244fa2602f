"""Everyday work on a single node stays within `ufw limit ssh`, which refuses the sixth connection in 30 s."""

import contextlib
import time

import pytest

import costs
import product

pytestmark = pytest.mark.full

lab = product.running_lab("limit", 1)
controller = product.running_controller(commission=["node1"])

WINDOW, ALLOWED = 30, 5
# Notes the time of each first packet of a connection to port 22, as ufw counts them.
COUNTER = """
import socket, time
packets, seen = socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_TCP), set()
with open("/run/connections", "w", buffering=1) as out:
    while True:
        packet = packets.recv(128)
        tcp = packet[(packet[0] & 15) * 4:]
        if tcp[2:4] == bytes([0, 22]) and tcp[13] & 0x12 == 0x02 and tcp[:8] not in seen:
            seen.add(tcp[:8])
            print(time.monotonic(), file=out)
"""


@contextlib.contextmanager
def connections(lab, c):
    """Gives a list, which afterwards holds the times of the node's new connections."""
    lab.feed(
        "node1",
        "cat >/run/counter.py; rm -f /run/connections; systemd-run -q -u counter python3 /run/counter.py",
        COUNTER.encode(),
    )
    c.until(lambda: lab.sh("node1", "ls /run/connections", check=False), 60, "the counter starts")
    times = []
    try:
        yield times
    finally:
        times += map(float, lab.sh("node1", "systemctl stop counter; cat /run/connections").split())


def sessions(lab):
    """Returns the ports from which the controller is logged in."""
    return set(lab.sh("node1", "ss -Htn state established sport = :22 | awk '{ print $4 }'").split())


def test_updates_in_a_row_stay_within_five_connections_in_30_seconds(lab, c):
    before = costs.logins(lab, "node1")
    with connections(lab, c) as times:
        for files in (11, 12, 13):
            c.cli("global", "set", f"docker_log_max_files={files}")
            c.cli("node", "update", "node1", "--yes", "--allow-outage")
        c.cli("node", "verify", "node1")
        time.sleep(WINDOW)  # The run for the guards, the looks and the probes follow.
    print(costs.logins(lab, "node1") - before, "logins; connections at", [round(at - times[0]) for at in times])
    assert 0 < max(sum(first <= at <= first + WINDOW for at in times) for first in times) <= ALLOWED, times


def test_the_logins_of_jobs_end_and_the_looks_go_on_without_a_failure(lab, c):
    c.do("verify", ["node1"])
    c.until(
        lambda: not product.processes_with("run-shim\0" + str(c.state)), 180, "the shims end with their connections"
    )
    c.until(lambda: len(sessions(lab)) == 1, 60, "the quick looks have a login of their own")
    assert "the look at node1 has failed" not in c.log.read_text()


def test_a_job_logs_in_again_if_the_node_has_ended_the_last_login(lab, c):
    c.do("verify", ["node1"])
    before = sessions(lab)
    lab.end_logins("node1")
    c.do("verify", ["node1"])
    assert before and not before & sessions(lab)


def test_a_check_finds_a_login_that_has_just_been_forbidden(lab, c):
    c.do("verify", ["node1"])
    lab.sh("node1", "echo 'DenyUsers *' >/etc/ssh/sshd_config.d/nobody.conf; systemctl reload ssh")
    c.do("check", ["node1"], state="failed")
    lab.sh("node1", "rm /etc/ssh/sshd_config.d/nobody.conf; systemctl reload ssh")


def test_the_next_job_tries_a_new_host_key_in_the_record(lab, c):
    c.do("verify", ["node1"])
    other = lab.sh("node1", "ssh-keygen -q -t ed25519 -N '' -C '' -f /run/other && cat /run/other.pub")
    c.rest("PATCH", "/v1/nodes/node1", {"spec": {"ssh": {"host_key": other}}}, status=200)
    (row,) = c.do("verify", ["node1"], state="failed")["nodes"]
    assert row["code"] == "host_key_changed"
