"""Runs the examples of docs/rest.md with the real ansible-playbook and curl."""

import contextlib
import json
import re
import subprocess

import yaml

import manual_blocks
from harness import SLOW, TOP, wait_for

BLOCKS = manual_blocks.blocks("docs/rest.md")
PLAYBOOK = (TOP / "examples/rest/fleet.yml").read_text()


class Background:
    """A program whose output goes into a file."""

    def __init__(self, daemon, name, command, **env):
        self.file = daemon.directory / f"{name}.out"
        with open(self.file, "wb") as out:
            self.process = subprocess.Popen(  # pylint: disable=consider-using-with
                list(map(str, command)),
                env=dict(daemon.environment(), **env),
                cwd=daemon.directory,
                stdin=subprocess.DEVNULL,
                stdout=out,
                stderr=out,
            )

    @property
    def said(self):
        return self.file.read_text()

    def shows(self, text):
        def has_it():
            ended = self.process.poll() is not None
            assert text in self.said or not ended, self.said
            return text in self.said

        wait_for(has_it, f"{text!r} in {self.file.name}", 90)

    def ends(self, code=0):
        assert self.process.wait(120 * SLOW) == code, self.said
        return self.said

    def close(self):
        self.process.kill()
        self.process.wait()


def background(daemon, name, command, **env):
    return contextlib.closing(Background(daemon, name, command, **env))


class Recipe:
    """Its `variables` override those of the playbook. The machines are the example's until a test changes them."""

    def __init__(self, daemon, api, ca_file, token_file):
        self.daemon, self.said = daemon, ""
        self.machines = yaml.safe_load(PLAYBOOK)[0]["vars"]["machines"]
        self.variables = {"machines": self.machines, "api": api, "ca_file": str(ca_file), "token_file": str(token_file)}
        (daemon.directory / "fleet.yml").write_text(PLAYBOOK)

    def start(self, *options):
        return background(
            self.daemon,
            "recipe",
            ["ansible-playbook", "fleet.yml", "-e", json.dumps(self.variables), *options],
            PYTHONUNBUFFERED="1",
        )

    def recap_of(self, running):
        """Returns the numbers of changed and of failed tasks."""
        running.process.wait(120 * SLOW)
        self.said = running.said
        recap = re.search(r"ok=\d+ +changed=(\d+) +unreachable=0 +failed=(\d+).*", self.said)
        assert recap and (running.process.returncode == 0) == (recap[2] == "0"), self.said
        print(self.said)
        return int(recap[1]), int(recap[2])

    def run(self, *options):
        with self.start(*options) as running:
            return self.recap_of(running)


def curl_wait(daemon, job, api, ca_file):
    """Runs the page's function wait_for_job with another address, CA and token."""
    functions = "".join(block.text for block in BLOCKS if re.search(r"^\w+\(\) \{$", block.text, re.M))
    for printed, own in {
        "https://127.0.0.1:9007/v1": api,
        "/var/lib/clusterctl/api-pki/ca.crt": ca_file,
        "/var/lib/clusterctl/token": "token",
    }.items():
        assert printed in functions
        functions = functions.replace(printed, str(own))
    return background(daemon, "curl", ["bash", "-c", f"set -eo pipefail\n{functions}wait_for_job {job}"])
