"""Each mail arrives once, also at a server that is slow, strict or refuses one."""

import contextlib
import email
import os
import pathlib
import shutil
import socket
import subprocess
import tempfile
from typing import Any, Iterator

import pytest
from mail_server import MailServer

from harness import wait_for
from test_mail_and_chat import private_file

# It delivers all mail into one folder, and relays none.
MAIN_CF = """compatibility_level = 3.6
queue_directory = {folder}/queue
data_directory = {folder}/data
maillog_file_prefixes = {folder}
maillog_file = {folder}/log
myhostname = mail.example.com
myorigin = example.com
mydestination =
alias_maps =
inet_interfaces = 127.0.0.1
inet_protocols = ipv4
default_transport = error
relay_transport = error
virtual_mailbox_domains = example.com
virtual_mailbox_base = {folder}/mail
virtual_mailbox_maps = static:box/
virtual_uid_maps = static:65534
virtual_gid_maps = static:65534
postscreen_access_list =
postscreen_greet_wait = 6s
postscreen_greet_action = enforce
smtpd_peername_lookup = no
smtpd_helo_required = yes
smtpd_helo_restrictions = reject_invalid_helo_hostname, reject_non_fqdn_helo_hostname
header_checks = regexp:{{ {{/^Subject:.*spam/ REJECT looks like spam}} }}
"""
MASTER_CF = """127.0.0.1:{port} inet n - n - 1 postscreen
smtpd pass - - n - - smtpd
cleanup unix n - n - 0 cleanup
qmgr unix n - n 300 1 qmgr
rewrite unix - - n - - trivial-rewrite
bounce unix - - n - 0 bounce
defer unix - - n - 0 bounce
error unix - - n - - error
virtual unix - n n - - virtual
anvil unix - - n - 1 anvil
proxymap unix - - n - - proxymap
postlog unix-dgram n - n - 1 postlogd
"""


@contextlib.contextmanager
def running_postfix() -> Iterator[tuple[pathlib.Path, int]]:
    """Postfix's user cannot enter pytest's folders."""
    with tempfile.TemporaryDirectory(prefix="postfix-") as name, socket.socket() as probe:
        folder = pathlib.Path(name)
        folder.chmod(0o755)
        probe.bind(("127.0.0.1", 0))
        port = probe.getsockname()[1]
        for part, owner in (("etc", "root"), ("queue", "root"), ("data", "postfix"), ("mail", "nobody")):
            (folder / part).mkdir()
            shutil.chown(folder / part, owner)
        for file, text in (("main.cf", MAIN_CF), ("master.cf", MASTER_CF)):
            (folder / "etc" / file).write_text(text.format(folder=folder, port=port))
            os.utime(folder / "etc" / file, (0, 0))  # Postfix waits for a file that has just changed.
        subprocess.run(["/usr/sbin/postfix", "-c", folder / "etc", "check"], check=True)
        probe.close()
        with subprocess.Popen(
            ["/usr/lib/postfix/sbin/master", "-c", folder / "etc", "-d"], start_new_session=True
        ) as master:
            try:
                wait_for(
                    lambda: (folder / "log").exists() and "daemon started" in (folder / "log").read_text(),
                    "Postfix",
                    60,
                )
                yield folder, port
            finally:
                master.terminate()
                print((folder / "log").read_text())


def state(daemon: Any) -> Any:
    return daemon.get("/v1/notifications").ok()["receivers"][0]


def names_in(mails: list[Any]) -> list[str]:
    """Returns the node of each subject "Cluster default: NODE was added"."""
    return [one["Subject"].split()[2] for one in mails]


@pytest.mark.full
def test_postfix_with_postscreen_gets_each_mail_once_also_after_one_that_it_refuses(stopped: Any) -> None:
    with running_postfix() as (folder, port):
        stopped.config["notifications"] = [
            {
                "url": f"smtp://127.0.0.1:{port}",
                "tls": False,
                "from": "cluster@example.com",
                "to": "root",
                "events": ["node.added"],
            }
        ]
        daemon = stopped.start()
        for name in ("n1", "spam", "n2"):
            daemon.add(name)
        wait_for(lambda: state(daemon)["delivered"] == 2, "two mails", 60)
        assert (state(daemon)["failures"], state(daemon)["dropped"]) == (1, 1)
        daemon.restart().add("n3")
        box = folder / "mail/box/new"
        wait_for(
            lambda: len(list(box.glob("*"))) >= 3 and not state(daemon)["pending"], "three mails in the mailbox", 60
        )
        assert sorted(names_in([email.message_from_bytes(one.read_bytes()) for one in box.iterdir()])) == [
            "n1",
            "n2",
            "n3",
        ]
        log = (folder / "log").read_text()
        assert "PASS NEW" in log and log.count("reject: header") == 1


def test_a_mail_that_is_refused_for_good_is_dropped_and_one_that_is_put_off_is_sent_again(
    stopped: Any, tmp_path: pathlib.Path
) -> None:
    with MailServer(tmp_path, tls="none", login=False) as server:
        server.refusals = ["554 5.7.1 spam", "451 4.3.0 try later"]
        stopped.config["notifications"] = [server.receiver(to="root", events=["node.added"])]
        daemon = stopped.start()
        for name in ("n1", "n2", "n3"):
            daemon.add(name)
        wait_for(lambda: state(daemon)["delivered"] >= 2, "two mails")
        assert names_in(server.mails) == ["n2", "n3"] and state(daemon)["dropped"] == 1
        assert server.recipients == ["root", "root"] and all("." in name for name in server.greetings)


def test_a_server_that_never_confirms_delays_nobody_and_gets_no_mail_twice(
    stopped: Any, tmp_path: pathlib.Path
) -> None:
    with MailServer(tmp_path, tls="none", login=False) as slow, MailServer(tmp_path, tls="none", login=False) as quick:
        slow.confirms = False
        stopped.config["notifications"] = [
            slow.receiver(name="slow", events=["node.added"]),
            quick.receiver(events=["node.added"]),
        ]
        daemon = stopped.start()
        daemon.add("n1")
        wait_for(lambda: slow.raw, "the first mail")
        daemon.add("n2")
        wait_for(lambda: len(quick.raw) == 2, "both mails at the other server")
        assert state(daemon)["state"] == "sending" and state(daemon)["failures"] == 0
        assert daemon.stop() == 0
        slow.confirms = True
        daemon.start()
        wait_for(lambda: state(daemon)["delivered"] and not state(daemon)["pending"], "the second mail")
        assert names_in(slow.mails) == ["n1", "n2"]


def test_a_refused_login_shows_the_codes_of_the_reply_and_keeps_the_mail(stopped: Any, tmp_path: pathlib.Path) -> None:
    with MailServer(tmp_path) as server:
        stopped.config["notifications"] = [
            server.receiver(password_file=private_file(tmp_path / "wrong", "wrong"), events=["node.added"])
        ]
        daemon = stopped.start()
        daemon.add("n1")
        wait_for(lambda: state(daemon)["failures"], "the refusal")
        assert (state(daemon)["error"], state(daemon)["pending"]) == ("the login was refused with 535 5.7.8", 1)
