"""In which order site.yml and cleanup.yml take hosts and services: the real playbooks, with roles that only write down
that they were there.
"""

import json
import os
import shutil
import subprocess

import pytest
import yaml

SERVICES = {
    "base": {"on": "all", "needs_cluster": False},
    "swarm": {"on": "all", "needs": ["base"], "quorum": "members"},
    "dtr": {"on": {"capability": ["dtr-controller", "dtr-replica"]}, "needs": ["swarm"], "quorum": "members"},
}
HOSTS = {"w1": [], "r1": ["dtr-replica"], "r2": ["dtr-controller"], "m1": [], "m2": []}
TASK = [
    {
        "name": "Be there",
        "ansible.builtin.command": {"argv": ["sh", "-c", "echo '%s' {{ inventory_hostname }} >>{{ log }}"]},
        "changed_when": False,
    }
]


@pytest.fixture
def played(top, tmp_path):
    """What a playbook did, as (door, service, host) in order.

    All hosts are this machine, and nothing on it is changed.
    """
    shutil.copytree(top / "playbooks", tmp_path / "playbooks", ignore=shutil.ignore_patterns("__pycache__"))
    shutil.copy(top / "ansible.cfg", tmp_path)
    catalog = yaml.safe_load((tmp_path / "playbooks" / "catalog.yml").read_text())
    (tmp_path / "playbooks" / "catalog.yml").write_text(
        yaml.safe_dump(dict(catalog, services=SERVICES), sort_keys=False)
    )
    for service in SERVICES:
        tasks = tmp_path / "roles" / service / "tasks"
        tasks.mkdir(parents=True)
        for door in ("main", "cleanup", "packages"):
            text = json.dumps(TASK).replace("%s", "%s %s" % (door, service))
            (tasks / (door + ".yml")).write_text(text)

    def run(playbook, *options, refusal="", **variables):
        log = tmp_path / "log"
        log.write_text("")
        common = {
            "ansible_connection": "local",
            "ansible_become": False,
            "ansible_python_interpreter": "/usr/bin/python3",
            "log": str(log),
            "clusterctl_managers": ["m1", "m2"],
        }
        hosts = {
            name: {
                "clusterctl_capabilities": capabilities,
                "clusterctl_role": "manager" if name[0] == "m" else "worker",
                "clusterctl_services": [s for s in SERVICES if s != "dtr" or capabilities],
            }
            for name, capabilities in HOSTS.items()
        }
        groups = {
            "clusterctl_targets": {"hosts": hosts},
            "service-master": {"hosts": {"m1": {}, "m2": {}}},
            "service-worker": {"hosts": {"w1": {}, "r1": {}, "r2": {}}},
        }
        (tmp_path / "hosts.json").write_text(
            json.dumps({"all": {"vars": dict(common, **variables), "children": groups}})
        )
        done = subprocess.run(
            [
                "/usr/bin/ansible-playbook",
                "-i",
                str(tmp_path / "hosts.json"),
                str(tmp_path / "playbooks" / (playbook + ".yml")),
                *options,
            ],
            cwd=tmp_path,
            env=dict(os.environ, LANG="C.UTF-8", ANSIBLE_CONFIG=str(tmp_path / "ansible.cfg")),
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )
        assert (done.returncode != 0) == bool(refusal) and refusal in done.stdout, done.stdout
        return [tuple(line.split()) for line in log.read_text().splitlines()]

    return run


def hosts_of(steps, door, service):
    return [host for found, name, host in steps if (found, name) == (door, service)]


def test_a_converge(played):
    steps = played("site", clusterctl_initiator="m1")
    assert sorted(hosts_of(steps, "main", "base")) == sorted(HOSTS)
    swarm = hosts_of(steps, "main", "swarm")
    assert swarm[:2] == ["m1", "m2"] and sorted(swarm[2:]) == ["r1", "r2", "w1"]
    assert hosts_of(steps, "main", "dtr") == ["r2", "r1"], "who begins the registry is the first"
    order = [name for door, name, _ in steps if door == "main"]
    assert order == ["base"] * 5 + ["swarm"] * 5 + ["dtr"] * 2


@pytest.mark.full
def test_a_cleanup_that_names_no_host_removes_none(played):
    assert played("cleanup", refusal="pass --limit") == []


@pytest.mark.full
def test_a_cleanup(played):
    steps = played("cleanup", "--limit", "all")
    assert [name for _, name, _ in steps[:2]] == ["dtr"] * 2 and hosts_of(steps, "cleanup", "dtr") == ["r1", "r2"]
    swarm = hosts_of(steps, "cleanup", "swarm")
    assert sorted(swarm[:3]) == ["r1", "r2", "w1"] and swarm[3:] == ["m2", "m1"]
    assert len(steps) == 12
