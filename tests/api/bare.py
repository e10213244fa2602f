"""Bare machines for the tests of discover.

They exist only in a stand-in for ssh; tests/lab/test_discover.py has real ones.
"""

import base64
import hashlib
import json
import os

from harness import BINARY, TOP, wait_for
from joining import host_key
from terminal import InTerminal

STAND_IN = TOP / "tests/doubles/bare/ssh"


def fingerprint(number):
    digest = hashlib.sha256(base64.b64decode(host_key(number).split()[1])).digest()
    return "SHA256:" + base64.b64encode(digest).decode().rstrip("=")


class Bare:
    """Machine N has the address 127.0.1.N, and lets ops in by key unless it has a password.

    Make this before the daemon starts.
    """

    def __init__(self, daemon):
        self.daemon, self.machines = daemon, {}
        self.folder = daemon.directory / "bare"
        self.folder.mkdir()
        (self.folder / "config").write_text(
            f"UserKnownHostsFile {self.folder}/known_hosts\nGlobalKnownHostsFile /dev/null\n"
        )
        (self.folder / "log").touch()
        (self.folder / "machines.json").write_text("{}")
        self.env = {"CLUSTERCTL_BARE_DIR": str(self.folder), "PATH": f"{STAND_IN.parent}:{os.environ['PATH']}"}
        daemon.config["ansible"]["env"].update(
            CLUSTERCTL_BARE_DIR=str(self.folder), ANSIBLE_SSH_EXECUTABLE=str(STAND_IN)
        )

    def put(self, *numbers, facts=None, **more):
        for number in numbers:
            usual = {
                "host_name": f"n{number}",
                "serial": f"FCH{number}",
                "mac": f"00:25:b5:00:00:{number:02x}",
                "cpus": 8,
                "memory_kb": 33554432,
                "os": "debian",
                "os_version": "12",
                "python": "yes",
            }
            self.machines[f"127.0.1.{number}"] = {"key": host_key(number), "facts": {**usual, **(facts or {})}, **more}
        (self.folder / "new").write_text(json.dumps(self.machines))
        (self.folder / "new").rename(self.folder / "machines.json")

    def seen(self, *numbers):
        """Returns what has reached these machines: logins with their user, and passwords."""
        lines = map(json.loads, (self.folder / "log").read_text().splitlines())
        return [(what, value) for host, what, value in lines if int(host.split(".")[3]) in numbers]

    def cli(self, *words, code=0):
        done = self.daemon.cli(*words, env=self.env)
        assert done.returncode == code, done
        return done.stdout + done.stderr

    def full_env(self):
        return {**self.daemon.environment(), "CLUSTERCTL_SERVER": f"unix:{self.daemon.socket}", **self.env}

    def in_terminal(self, *words):
        return InTerminal([str(BINARY), *words], self.full_env(), columns=80)

    def search(self, **request):
        started = self.daemon.send("POST", "/v1/discoveries", request)
        assert started.ok(202)["state"] == "running"
        return self.result(started.headers["Location"])

    def result(self, path):
        wait_for(lambda: self.daemon.get(path).ok()["state"] == "ended", "the discovery to end")
        return self.daemon.get(path).ok()
