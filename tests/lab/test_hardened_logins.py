"""Logins that a hardened machine refuses, and what the operator is told."""

import pytest

import product
from hardened import INSTALL, SPEAK_GERMAN, failure, log_in_as, warnings

pytestmark = pytest.mark.full

lab = product.running_lab("logins", 1)
controller = product.running_controller()

ADD_USER = """useradd -m -s /bin/sh {0} && install -d -o {0} /home/{0}/.ssh && install -o {0} /root/.ssh/authorized_keys /home/{0}/.ssh/
usermod -p '*' {0} && echo '{0} ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/{0}
"""


@pytest.mark.parametrize(
    "user, setting, code, advice",
    [
        ("asked", "echo 'asked ALL=(ALL) ALL' >/etc/sudoers.d/asked", "sudo_password", "NOPASSWD"),
        ("notty", "echo 'Defaults:notty requiretty' >>/etc/sudoers.d/notty", "sudo_needs_tty", "!requiretty"),
        ("aged", "chage -M 90 -d 2020-01-01 aged", "password_expired", "chage"),
        ("ended", "chage -E 2020-01-01 ended", "account_expired", "chage -E"),
        ("noshell", "usermod -s /usr/sbin/nologin noshell", "login_runs_no_commands", "ssh.user"),
        (
            "forced",
            """sed -i 's/^/command="echo x >>logins;echo Use debian.;sleep 1;exit 142" /' /home/forced/.ssh/authorized_keys""",
            "login_runs_no_commands",
            "ssh.user",
        ),
    ],
    ids=["password", "requiretty", "aged", "ended", "nologin", "forced"],
)
def test_a_login_that_cannot_work_gets_its_own_hint(lab, c, user, setting, code, advice):
    lab.sh("node1", SPEAK_GERMAN + ADD_USER.format(user) + setting)
    log_in_as(c, user)
    row = failure(c)
    assert row["code"] == code and advice in row["hint"]
    if user == "forced":
        assert "Use debian." in row["message"] and lab.sh("node1", "cat /home/forced/logins") == "x"


def test_fail2ban_is_named_before_and_after_a_ban(lab, c):
    log_in_as(c, "ops")
    lab.sh(
        "node1",
        "mkdir -p /etc/fail2ban && printf '[sshd]\\nenabled = true\\nbackend = systemd\\nmode = aggressive\\nmaxretry ="
        " 99\\n' >/etc/fail2ban/jail.local && "
        + INSTALL
        + "fail2ban python3-systemd iptables && systemctl restart fail2ban",
    )
    c.until(lambda: "sshd" in lab.sh("node1", "fail2ban-client status", check=False))
    address = lab.address("node1").rpartition(".")[0] + ".1"
    assert f"add {address} to ignoreip" in warnings(c)["fail2ban"]
    lab.sh("node1", f"fail2ban-client set sshd banip {address}")
    row = failure(c)
    assert row["code"] == "ssh_rejected_by_firewall" and "ignoreip" in row["hint"]
    lab.sh("node1", f"fail2ban-client set sshd addignoreip {address} && fail2ban-client unban {address}")
    assert "fail2ban" not in warnings(c)
