"""SSH as it really is: a machine whose host key has changed, and one that is reached through another."""

import pathlib

import pytest

import product
from site_server import Site

pytestmark = pytest.mark.full

KNOWN = pathlib.Path("/etc/ssh/ssh_known_hosts")  # where the host key of a jump host belongs

lab = product.running_lab("ssh", 2)


controller = product.running_controller(looks={"enabled": False})  # They would count as logins.


@pytest.fixture(name="jump_is_known")
def known_jump_host(lab):
    before = KNOWN.read_bytes() if KNOWN.exists() else None
    key = lab.sh("node1", "cat /etc/ssh/ssh_host_ed25519_key.pub")
    with open(KNOWN, "a") as file:
        file.write(f"{lab.address('node1')} {key}\n")
    yield
    if before is None:
        KNOWN.unlink()
    else:
        KNOWN.write_bytes(before)


def logins(lab, node):
    """Addresses that sshd has let in since the machine booted."""
    return lab.sh(node, "journalctl -q -u ssh -o cat | sed -n 's/^Accepted .* from \\([^ ]*\\) port.*/\\1/p'").split()


def test_a_node_behind_another(lab, c, jump_is_known):
    node1 = lab.address("node1")
    c.rest("PATCH", "/v1/nodes/node2", {"spec": {"ssh": {"jump": f"root@{node1}"}}}, status=200)
    before = len(logins(lab, "node2"))
    c.do("check", ["node2"])
    came_from = logins(lab, "node2")[before:]
    assert came_from and set(came_from) == {node1}
    c.rest("PATCH", "/v1/nodes/node2", {"spec": {"ssh": {"jump": ""}}}, status=200)


@pytest.mark.usefixtures("jump_is_known")
def test_a_jump_host_that_does_not_forward_is_named(lab, c):
    node1 = lab.address("node1")
    lab.sh("node1", "printf 'Match User ops\\n  AllowTcpForwarding no\\n' >>/etc/ssh/sshd_config; systemctl restart ssh")
    c.rest("PATCH", "/v1/nodes/node2", {"spec": {"ssh": {"jump": f"ops@{node1}"}}}, status=200)
    row, = c.do("check", ["node2"], state="failed")["nodes"]
    c.rest("PATCH", "/v1/nodes/node2", {"spec": {"ssh": {"jump": ""}}}, status=200)
    assert row["code"] == "jump_forwarding_refused" and f"the jump host {node1}" in row["message"], row


@pytest.mark.usefixtures("jump_is_known")
def test_a_jump_host_with_another_key_is_named(lab, c):
    node1 = lab.address("node1")
    pinned = KNOWN.read_text()
    other = lab.sh("node2", "cat /etc/ssh/ssh_host_ed25519_key.pub")
    KNOWN.write_text(pinned.replace(lab.sh("node1", "cat /etc/ssh/ssh_host_ed25519_key.pub"), other))
    c.rest("PATCH", "/v1/nodes/node2", {"spec": {"ssh": {"jump": f"root@{node1}"}}}, status=200)
    row, = c.do("check", ["node2"], state="failed")["nodes"]
    assert row["code"] == "jump_host_key_changed" and str(KNOWN) in row["hint"], row
    assert f"did not forward the connection: Offending ED25519 key in {KNOWN}" in row["message"], row
    KNOWN.write_text(pinned)
    c.do("check", ["node2"])
    c.rest("PATCH", "/v1/nodes/node2", {"spec": {"ssh": {"jump": ""}}}, status=200)


def test_a_changed_host_key_is_named_at_once_and_can_be_learnt_anew(lab, c):
    old = c.node("node1")["spec"]["ssh"]["host_key"]
    assert old
    lab.sh("node1", "rm /etc/ssh/ssh_host_*; ssh-keygen -A; systemctl restart ssh")
    job = c.do("check", ["node1", "node2"], state="failed")
    row = {n["name"]: n for n in job["nodes"]}
    assert row["node1"]["code"] == "host_key_changed" and row["node1"]["hint"], row["node1"]
    assert row["node2"]["state"] == "succeeded"
    attempts = [e for e in c.events(job["id"]) if e["event"] == "result" and e["host"] == "node1"]
    assert len(attempts) == 1, "a wrong key does not get right by trying again"
    assert c.node("node1")["spec"]["ssh"]["host_key"] == old, "never taken over by itself"
    c.rest("PATCH", "/v1/nodes/node1", {"spec": {"ssh": {"host_key": ""}}}, status=200)
    c.do("check", ["node1"])
    new = c.node("node1")["spec"]["ssh"]["host_key"]
    assert new and new != old
    assert new.split()[1] in lab.sh("node1", "cat /etc/ssh/ssh_host_*.pub")
    for _ in range(2):
        c.do("check", ["node1"])
    assert c.node("node1")["spec"]["ssh"]["host_key"] == new


@pytest.mark.usefixtures("jump_is_known")
def test_a_job_logs_in_once_through_a_jump_host_and_sudo_and_leaves_no_connection(lab, c):
    c.rest("PATCH", "/v1/nodes/node2", {"spec": {"ssh": {"jump": "root@" + lab.address("node1"), "user": "ops"}}}, status=200)
    before = {node: len(logins(lab, node)) for node in ("node1", "node2")}
    c.do("commission", ["node2"])
    assert {node: len(logins(lab, node)) - count for node, count in before.items()} == {"node1": 1, "node2": 1}
    c.until(lambda: not product.processes_with(str(c.state)), 120, "the shims end with their connections")


def test_a_patch_that_breaks_sshd_fails(lab, c):
    """The connection of the job would go on working, so the job has to log in again."""
    c.rest("PATCH", "/v1/nodes/node2", {"spec": {"ssh": {"jump": ""}}}, status=200)
    site = Site(lab, "node1")
    site.serve_packages()
    site.make_known("node2")
    site.offer_own("lockout", "1")
    lab.sh("node2", "apt-get -qq update && apt-get -qq install -y lockout")
    site.offer_own("lockout", "2", "echo 'DenyUsers *' >/etc/ssh/sshd_config.d/lockout.conf; kill -HUP $(cat /run/sshd.pid)")
    row, = c.do("patch", ["node2"], state="failed", allow_outage=True, no_reboot=True)["nodes"]
    assert row["stage"] == "verify" and "lockout" in lab.sh("node2", "ls /etc/ssh/sshd_config.d"), row
