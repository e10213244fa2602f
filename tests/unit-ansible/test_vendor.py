"""Commands of vendors' tools: started once, followed by later runs, without a trace of their secrets."""

import os
import signal
import subprocess
import threading
import time

import pytest

from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_vendor import Vendor, login_file
from ansible.module_utils.clusterctl_vendor_log import complaint, messages

DOCKER = """#!/bin/sh
here=$(dirname "$0")
echo "$*" >>"$here/calls"
[ "$1 $2" != "pull -q" ] || { echo "unknown shorthand flag: 'q' in -q"; exit 125; }  # as engines before 19.03 do
[ "$1" = run ] || exit 0
printf '%s' "$SECRET" >"$here/secret"
. "$here/behaviour"
"""
IMAGE = "docker/ucp:3.2.0"


class Node:
    """Runs units as processes. With `dies` the module is killed as soon as it has started one."""

    def __init__(self, folder):
        self.bin, self.units, self.commands, self.dies = folder / "bin", {}, [], False
        self.bin.mkdir()
        (self.bin / "docker").write_text(DOCKER)
        (self.bin / "docker").chmod(0o755)
        self.behaves("exit 0")

    def behaves(self, script):
        (self.bin / "behaviour").write_text(script)

    def calls(self, verb="run"):
        lines = (self.bin / "calls").read_text().splitlines() if (self.bin / "calls").exists() else []
        return [line for line in lines if line.startswith(verb + " ")]

    def run_command(self, words):
        self.commands.append(words)
        if words[0] == "systemd-run":
            name = words[words.index("--unit") + 1]
            assert not self.runs(name), "systemd refuses a second unit of the same name"
            environment = {"PATH": "%s:/usr/bin:/bin" % self.bin}
            self.units[name] = subprocess.Popen(words[-2:], env=environment, start_new_session=True)
            if self.dies:
                raise KeyboardInterrupt
        elif words[:2] == ["systemctl", "show"]:
            return 0, "ActiveState=%s\n" % ("active" if self.runs(words[-1]) else "inactive"), ""
        elif words[:2] == ["systemctl", "stop"] and self.runs(words[-1]):
            self.end(words[-1])
        return 0, "", ""

    def runs(self, name):
        return name in self.units and self.units[name].poll() is None

    def end(self, name):
        os.killpg(self.units[name].pid, signal.SIGKILL)
        self.units[name].wait()


@pytest.fixture(name="node")
def node_with_docker(tmp_path):
    made = Node(tmp_path)
    yield made
    for name in made.units:
        if made.runs(name):
            made.end(name)


@pytest.fixture(name="vendor")
def vendor_of_run(node, tmp_path, monkeypatch):
    monkeypatch.setattr("ansible.module_utils.clusterctl_vendor_log.LOGS", str(tmp_path / "logs"))
    return lambda run, step="ucp-install": Vendor(node, step, run, str(tmp_path / "vendor"))


def until(condition):
    end = time.monotonic() + 120
    while not condition():
        assert time.monotonic() < end
        time.sleep(0.02)


def broken_off(node, vendor):
    """A run starts the command and is killed before it sees anything of it."""
    node.dies = True
    with pytest.raises(KeyboardInterrupt):
        vendor.run(IMAGE, ["install"])
    node.dies = False


def test_secrets_reach_the_tool_and_nothing_else(node, vendor, tmp_path):
    secret = 'it\'s\na $secret "of" two lines'
    node.behaves(
        'cp "$here/../vendor/ucp-install/files/0" "$here/licence"; ls -lR "$here/../vendor" >"$here/modes"; echo hello'
    )
    answer = vendor("r1").run(
        IMAGE,
        ["install", "--san", "a b"],
        {"SECRET": secret},
        mounts=["/a:/a"],
        files={"/config/lic": "licence text"},
        login=("me", "registry-password"),
    )
    assert answer == {"code": 0, "output": "hello", "fatal": "", "resumed": False, "image": IMAGE}
    assert (node.bin / "secret").read_text() == secret and (node.bin / "licence").read_text() == "licence text"
    told = str(node.commands) + (node.bin / "calls").read_text()
    assert not [word for word in ("lines", "licence text", "registry-password") if word in told]
    assert node.calls()[0].endswith(":/config/lic:ro docker/ucp:3.2.0 install --san a b")
    modes = [line.split()[0] for line in (node.bin / "modes").read_text().splitlines() if line.startswith("-")]
    assert set(modes) == {"-rw-------"}
    assert not (tmp_path / "vendor" / "ucp-install").exists()


def test_a_later_run_follows_the_command(node, vendor):
    node.behaves('until [ -e "$here/go" ]; do sleep 0.02; done; echo done')
    broken_off(node, vendor("r1"))
    assert vendor("r2").pending() and not vendor("r2", "dtr-join").pending()
    threading.Timer(0.3, (node.bin / "go").touch).start()
    answer = vendor("r2").run(IMAGE, ["install"])
    assert (answer["code"], answer["output"], answer["resumed"]) == (0, "done", True)
    assert len(node.calls()) == 1 and not vendor("r3").pending()


def test_a_success_that_nobody_saw_counts(node, vendor):
    broken_off(node, vendor("r1"))
    until(lambda: not node.runs("clusterctl-ucp-install-r1.service"))
    answer = vendor("r2").run("docker/ucp:3.3.0", ["install"])
    assert answer["resumed"] and answer["image"] == IMAGE, "the caller sees that it was about another version"
    assert len(node.calls()) == 1


def test_a_failure_that_nobody_saw_is_tried_again(node, vendor):
    node.behaves("exit 1")
    broken_off(node, vendor("r1"))
    until(lambda: not node.runs("clusterctl-ucp-install-r1.service"))
    node.behaves("exit 0")
    assert vendor("r1").run(IMAGE, ["install"]) == {
        "code": 0,
        "output": "",
        "fatal": "",
        "resumed": False,
        "image": IMAGE,
    }
    assert len(node.calls()) == 2


def test_a_command_that_is_ended_from_outside(node, vendor):
    node.behaves("sleep 60")
    broken_off(node, vendor("r1"))
    threading.Timer(0.3, node.end, ["clusterctl-ucp-install-r1.service"]).start()
    answer = vendor("r2").run(IMAGE, ["install"])
    assert answer["code"] == -1 and answer["fatal"] == "it was ended from outside"


def test_a_command_that_takes_too_long_goes_on(node, vendor):
    node.behaves("sleep 60")
    with pytest.raises(
        Problem, match="ucp-install still runs after 0 s; it goes on as clusterctl-ucp-install-r1.service"
    ):
        vendor("r1").run(IMAGE, ["install"], wait=0)
    assert vendor("r2").pending()
    assert vendor("r2").discard() and not vendor("r2").pending() and not vendor("r2").discard()


def test_errors_are_told_without_secrets(node, vendor):
    node.behaves(
        r"""printf '%s\n' 'time="t" level=info msg="password is hunter22"' 'time="t" level=fatal msg="cannot log in with \"hunter22\""'; exit 1"""
    )
    answer = vendor("r1").run(IMAGE, ["install"], {"SECRET": "hunter22", "USER": "in"})
    assert answer["code"] == 1 and answer["fatal"].startswith('cannot log in with "***"')


def test_the_log_of_a_failure_stays_on_the_node_without_secrets(node, vendor, tmp_path):
    node.behaves(
        r"""printf '%s\n' 'step one' 'with "a\"b"' 'Generated random admin password: s3cret' '-----BEGIN EC PRIVATE KEY-----' 'MHc' \
                 '-----END EC PRIVATE KEY-----' 'FATA[0001] no'; exit 1"""
    )
    log = tmp_path / "logs" / "ucp-install.log"
    assert (
        vendor("r1").run(IMAGE, ["install"], {"SECRET": 'a"b'})["fatal"]
        == "no (the node has the whole log in %s)" % log
    )
    assert log.read_text() == 'step one\nwith "***"\nGenerated random admin password: ***\n***\nFATA[0001] no\n'
    assert log.stat().st_mode & 0o777 == 0o600


def test_an_old_engine_can_pull_the_tool(node, vendor):
    assert vendor("r1").run(IMAGE, ["install"], pull="always")["code"] == 0 and node.calls("pull") == ["pull " + IMAGE]


def test_a_backup_goes_to_its_file_and_into_no_log(node, vendor, tmp_path):
    node.behaves("echo archive; echo progress >&2")
    assert vendor("r1").run(IMAGE, ["backup"], save=str(tmp_path / "a b.tar"))["output"] == "progress"
    assert (tmp_path / "a b.tar").read_text() == "archive\n" and (tmp_path / "a b.tar").stat().st_mode & 0o777 == 0o600
    assert "--log-driver none" in node.calls()[0]


def test_a_file_is_the_tools_standard_input(node, vendor, tmp_path):
    node.behaves("cat")
    (tmp_path / "a b.tar").write_text("archive")
    assert vendor("r1").run(IMAGE, ["restore"], feed=str(tmp_path / "a b.tar"))["output"] == "archive"
    assert "--interactive" in node.calls()[0].split()


@pytest.mark.parametrize(
    "output, line",
    [
        (
            'time="2016-08-09T11:39:48Z" level=error msg="first"\ntime="2016-08-09T11:39:48Z" level=fatal msg=second\n',
            "first; second",
        ),
        ("INFO[0000] fine\nFATA[0003] flag needs an argument: -id\n", "flag needs an argument: -id"),
        ('{"level":"fatal","msg":"no","time":"t"}\n{"odd": 1}\n{', "no"),
        (
            "docker: Error response from daemon: Conflict.\nSee 'docker run --help'.\n",
            "docker: Error response from daemon: Conflict.",
        ),
        ("\x1b[36mINFO\x1b[0m[0000] fine\n\x1b[31mFATA\x1b[0m[0003] Port conflict   \n", "Port conflict"),
        ("payload\n", ""),
    ],
)
def test_errors_of_all_forms(output, line):
    assert complaint(output, [""]) == line


def test_messages_and_payload():
    assert messages('time="t" level=info msg="Replica ID is set to: 0123456789ab"\nABCD\n') == [
        ("info", "Replica ID is set to: 0123456789ab"),
        ("", "ABCD"),
    ]


@pytest.mark.parametrize(
    "image, server",
    [
        ("docker/ucp:3.2.0", "https://index.docker.io/v1/"),
        ("registry.example.com:5000/mirantis/ucp:3.3.4", "registry.example.com:5000"),
    ],
)
def test_credentials_are_for_the_registry_of_the_image(image, server):
    assert login_file(image, ("me", "pw")) == '{"auths": {"%s": {"auth": "bWU6cHc="}}}' % server
