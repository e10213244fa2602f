"""The program for people who hold licences, with a made-up cluster. tests/contract runs it against the stand-ins."""

import os
import subprocess

import pytest

from controller import Controller
from python_file import load

REPLICA = "0123456789ab"


@pytest.fixture(name="cluster")
def made_up_cluster(top):
    """Answers of a controller: `first` is a manager, `second` a worker with a replica of DTR. All is as the roles
    expect.
    """
    known = load(top / "tests" / "contract" / "known.py")
    nodes, containers = [], []
    for name, role in (("first", "manager"), ("second", "worker")):
        nodes.append(
            {
                "ID": "id" + name,
                "Description": {"Hostname": name, "Engine": {"EngineVersion": "19.03.5"}},
                "Spec": {"Role": role},
                "Status": {"State": "ready", "Addr": "127.0.0.1"},
            }
        )
        parts = known.of_ucp(known.UCP_CONTAINERS, (3, 2), role == "manager")
        containers += [
            {"Names": ["/%s/%s" % (name, part)], "Image": "docker/%s:3.2.0" % part} for part in sorted(parts)
        ]
        containers[-1]["Ports"] = [
            {"PublicPort": port} for port in known.of_ucp(known.UCP_PORTS, (3, 2), role == "manager")
        ]
    labels = {known.DTR_REPLICA_LABEL: REPLICA, known.DTR_VERSION_LABEL: "2.7.1"}
    containers += [
        {"Names": ["/second/%s-%s" % (part, REPLICA)], "Image": "docker/dtr:2.7.1", "Labels": labels}
        for part in known.DTR_CONTAINERS
    ]
    return {
        "GET /_ping": (200, "OK"),
        "GET /nodes": (200, nodes),
        "GET /containers/json": (200, containers),
        "GET /swarm": (200, {"JoinTokens": {"Manager": "secret-m", "Worker": "secret-w"}}),
        "GET /version": (200, {"Version": "ucp/3.2.0"}),
        "GET /volumes": (200, {"Volumes": [{"Name": "first/" + name} for name in known.UCP_VOLUMES]}),
    }


@pytest.fixture(name="check")
def field_check(top, tmp_path, cluster):
    """Lines of the report, or the one line with which the program ends when it compares nothing."""
    controller = Controller(tmp_path, cluster)

    def run(code, *words, password="right"):
        place = "127.0.0.1:%d" % controller.port
        command = [str(top / "tests" / "field-check"), place, "--dtr", place, *words]
        done = subprocess.run(
            command,
            cwd=tmp_path,
            env=dict(os.environ, UCP_PASSWORD=password),
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
            check=False,
        )
        assert done.returncode == code, done.stdout + done.stderr
        return done.stderr.splitlines() if code == 2 else (tmp_path / "field-report.txt").read_text().splitlines()

    yield run
    controller.close()


def test_a_cluster_as_the_roles_expect_it(check):
    lines = check(0)
    assert lines[:2] == ["UCP 3.2.0, DTR 2.7.1, engines 19.03.5", "1 managers, 1 workers, 1 replicas of DTR"]
    assert len(lines) == 14 and all(line.startswith("as expected  ") for line in lines[3:])


def test_differences_are_told_without_names(check, cluster):
    cluster["GET /nodes"][1][1]["Status"].update(State="down", Message="second is gone")
    cluster["GET /swarm"] = (404, {"message": "page not found"})
    cluster["GET /version"] = (200, ["another form"])
    lines = check(1)
    assert len([line for line in lines if line.startswith("DIFFERENT")]) == 3
    assert "    NODE2: down: NODE2 is gone" in lines and any("/swarm answers with status 404" in line for line in lines)
    assert not [
        word for word in ("first", "second", "127.0.0.1", "right", "secret", REPLICA) if word in "\n".join(lines)
    ]


def test_when_nothing_can_be_compared(check, cluster):
    assert "refuses the administrator" in check(2, password="wrong")[0]
    assert check(2, "--output", "nowhere/report") == [
        "field-check: nowhere/report: No such file or directory; choose another file with --output"
    ]
    cluster["GET /nodes"] = (200, [{"ID": "idfirst"}])
    (line,) = check(2)
    assert "have another form" in line
