"""A new machine gets the package from its controller, whose key the pasted line pins. tests/lab/test_package.py
installs it for real.
"""

import os
import re
import subprocess

import pytest

from harness import BINARY
from joining import new_token

CONTENT = bytes(range(256)) * 1000


@pytest.fixture(name="offering")
def daemon_with_packages(stopped):
    folder = stopped.directory / "packages"
    folder.mkdir()
    (folder / "clusterctl_1+deb11_amd64.deb").write_text("older")
    os.utime(folder / "clusterctl_1+deb11_amd64.deb", (1, 1))
    (folder / "clusterctl_2+deb11_amd64.deb").write_bytes(CONTENT)
    (folder / "clusterctl_2+20270101+ubuntu20.04_amd64.deb").write_text("for Ubuntu")
    (folder / "other_2+deb10_amd64.deb").write_text("another program")
    stopped.config["listen"]["tls"] = True
    stopped.config["join"] = {"packages": str(folder)}
    return stopped.start()


def pasted_line(daemon):
    shown = daemon.cli("cluster", "token", "create", "--join").stdout
    # The command line never names a loopback address for other machines.
    line = re.sub(r"https://[^/]+", f"https://127.0.0.1:{daemon.port}", re.search(r"curl .*", shown)[0])
    return line.replace("/run/", f"{daemon.directory}/")


def paste(line, path):
    return subprocess.run(["/bin/sh", "-c", line], env={"PATH": path}, capture_output=True, text=True, check=False)


def piped(line):
    """Returns the line as earlier releases printed it."""
    return re.sub(r"-o \S+ (\S+) && (\S+) sh \S+", r"\1 | \2 sh -s --", line)


@pytest.mark.parametrize(
    "form", [str, piped, "{} -s --".format], ids=["printed", "piped", "with-the-options-of-a-pipe"]
)
def test_the_line_joins_with_the_options_behind_it(offering, machine, form):
    done = paste(
        f"{form(pasted_line(offering))} --root {machine} --addr 192.0.2.11",
        f"{BINARY.parent}:{machine}/bin:{os.environ['PATH']}",
    )
    assert done.returncode == 0, done.stderr
    assert offering.node("n1")["spec"]["addr"] == "192.0.2.11"


def test_the_line_fails_and_runs_nothing_when_the_pin_is_stale(offering):
    (offering.directory / "clusterctl-join.sh").write_text("echo left by an earlier attempt")
    done = paste(re.sub(r"sha256//\S+", "sha256//" + "A" * 43 + "=", pasted_line(offering)), os.environ["PATH"])
    assert (done.returncode, done.stdout) == (90, "")


def test_a_machine_of_another_release_is_told_what_to_do(offering, tmp_path):
    for tool in ("sh", "curl", "id", "mktemp", "chmod", "rm", "dpkg", "apt-get", "sed", "uname", "tr", "cut"):
        (tmp_path / tool).symlink_to("/usr/bin/" + tool)
    done = paste(pasted_line(offering), str(tmp_path))
    assert done.returncode == 65
    assert re.fullmatch(r"error: the controller has no package for .+ on \w+\nhint: .*scripts/package.*\n", done.stderr)


def test_the_newest_package_of_a_system_arrives_whole(offering):
    connection = offering.connection("tls")
    connection.request("GET", "/v1/join/package?system=deb11_amd64")
    assert connection.getresponse().read() == CONTENT
    connection = offering.connection("tls")
    connection.request("GET", "/v1/join/package?system=ubuntu20.04_amd64")
    assert connection.getresponse().read() == b"for Ubuntu"
    for system in ("deb10_amd64", "../token", ""):
        offering.get("/v1/join/package?system=" + system, via="tls").problem(404, "no_package")


def test_the_pin_stays_when_the_controller_gets_another_name(offering):
    certificate = offering.state_dir / "api-pki/server.pem"
    pin, before = new_token(offering)["install_pin"], certificate.read_text()
    offering.config["auth"]["hosts"] = ["controller.example.com"]
    offering.restart()
    assert certificate.read_text() != before and new_token(offering)["install_pin"] == pin
    assert certificate.read_text().count("BEGIN CERTIFICATE") == 1


def test_a_host_that_is_no_address_stays_out_of_the_script(offering):
    offering.get("/v1/join/install", headers={"Host": "localhost:1'; id; '"}, via="tls").problem(400, "bad_header")
    offering.get("/v1/join/install", headers={"Host": "localhost';id;'"}, via="tls").problem(403, "unknown_host")


def test_nothing_is_offered_without_tls(offering):
    offering.config["listen"]["tls"] = False
    assert "install_pin" not in new_token(offering.restart())
    offering.get("/v1/join/install", via="tcp").problem(404, "no_package")
