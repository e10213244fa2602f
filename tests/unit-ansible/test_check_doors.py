"""The doors `check` as a playbook runs them, on this machine: they change nothing and say what is wrong with the
variables.
"""

import json
import os
import subprocess

import pytest
import yaml

COMMON = {
    "ansible_connection": "local",
    "ansible_python_interpreter": "/usr/bin/python3",
    "clusterctl_managers": [],
    "clusterctl_role": "manager",
    "clusterctl_initiator": "{{ inventory_hostname }}",
    "clusterctl_services": ["base", "docker", "swarm"],
    "clusterctl_problems": [],
    "clusterctl_node": {"listening": [], "interfaces": {}, "family": "Debian"},
}


APT_CACHE = """#!/bin/sh
case "$*" in
*policy*) printf 'etcd-server:\\n  Installed: (none)\\n  Candidate: 3.4.23-4\\n' ;;
*madison*) for name; do
    case $name in
    etcd-server) printf 'etcd-server | 3.6.1-1 | here\\netcd-server | 3.4.23-4 | here\\n' ;;
    docker.io) echo 'docker.io | 20.10.24+dfsg1-1 | here' ;;
    ca-certificates | iproute2 | iptables | procps) echo "$name | 1.0 | here" ;;
    esac
  done ;;
esac
"""
# Nothing is installed. The lists of the repositories are as they were.
PROGRAMS = {
    "apt-cache": APT_CACHE,
    "apt-get": "#!/bin/sh\ncase $* in *update) ;; *) exit 1 ;; esac\n",
    "dpkg-query": "#!/bin/sh\ncase $* in *Package*) ;; *) exit 1 ;; esac\n",
}


@pytest.fixture
def check(top, tmp_path):
    """{host: codes of the problems found} for {host: variables}; all hosts are this machine."""

    def run(roles, hosts):
        tasks = [
            {
                "name": "Check",
                "ansible.builtin.include_role": {"name": "{{ item }}", "tasks_from": "check"},
                "loop": roles,
            },
            {
                "name": "Keep",
                "ansible.builtin.copy": {
                    "content": "{{ clusterctl_problems | map(attribute='code') | list | to_json }}",
                    "dest": str(tmp_path) + "/{{ inventory_hostname }}",
                    "mode": "0600",
                },
            },
        ]
        (tmp_path / "play.yml").write_text(yaml.safe_dump([{"hosts": "all", "gather_facts": False, "tasks": tasks}]))
        (tmp_path / "hosts.json").write_text(json.dumps({"all": {"hosts": hosts, "vars": COMMON}}))
        (tmp_path / "bin").mkdir()
        for name, text in PROGRAMS.items():
            (tmp_path / "bin" / name).write_text(text)
            (tmp_path / "bin" / name).chmod(0o755)
        environment = dict(
            os.environ,
            PATH=str(tmp_path / "bin") + ":/usr/sbin:/usr/bin:/sbin:/bin",
            LANG="C.UTF-8",
            ANSIBLE_CONFIG=str(top / "ansible.cfg"),
            ANSIBLE_ROLES_PATH=str(top / "roles"),
        )
        done = subprocess.run(
            ["/usr/bin/ansible-playbook", "-i", str(tmp_path / "hosts.json"), str(tmp_path / "play.yml")],
            cwd=tmp_path,
            env=environment,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )
        assert done.returncode == 0, done.stdout
        return {name: json.loads((tmp_path / name).read_text()) for name in hosts}

    return run


def test_variables_that_cannot_be_meant(check):
    found = check(
        ["docker", "swarm", "etcd"],
        {
            "fine": {
                "docker_daemon_options": {"debug": True},
                "swarm_address_pools": ["10.20.0.0/16"],
                "swarm_subnet_size": "26",
                "clusterctl_managers": ["fine", "wrong"],
            },
            "alone": {"docker_daemon_options": {"live-restore": True}, "clusterctl_services": ["base", "docker"]},
            "wrong": {
                "docker_daemon_options": {"live-restore": True, "hosts": []},
                "swarm_address_pools": ["10.20.0.0/26"],
                "etcd_version": "3.6",
                "clusterctl_managers": ["fine", "wrong"],
            },
        },
    )
    # This machine may have an engine with containers of its own.
    ours = {
        name: [code for code in codes if code in ("daemon_option", "address_pools", "etcd_version")]
        for name, codes in found.items()
    }
    assert ours == {
        "fine": [],
        "alone": [],
        "wrong": ["daemon_option", "daemon_option", "address_pools", "etcd_version"],
    }


@pytest.mark.full
def test_variables_of_the_registry_the_load_balancer_and_the_slices(check, tmp_path):
    (tmp_path / "used").mkdir()
    (tmp_path / "used/letter").touch()
    fine = {
        "clusterctl_carriers": dict.fromkeys(["haproxy_agent", "ucp", "dtr", "distribution"], []),
        "distribution_directory": str(tmp_path / "new"),
    }
    found = check(
        ["slices", "distribution", "haproxy_agent", "haproxy"],
        {
            "fine": fine,
            "wrong": dict(
                fine,
                slices_cpu_weight=0,
                distribution_directory=str(tmp_path / "used"),
                distribution_users={"a b": "c"},
                haproxy_agent_port=8404,
                haproxy_ports={"80": 80},
            ),
            "rhel": dict(fine, clusterctl_node=dict(COMMON["clusterctl_node"], family="RedHat")),
        },
    )
    assert {name: [code for code in codes if code != "port_taken"] for name, codes in found.items()} == {
        "fine": [],
        "wrong": ["slices_settings", "distribution_storage", "distribution_users", "haproxy_ports", "haproxy_ports"],
        "rhel": ["os_unsupported"],
    }


def test_a_sole_manager_is_told_about_its_etcd_and_the_archive(check):
    found = check(
        ["etcd"],
        {
            "old": {"etcd_version": "3.3"},
            "no_file": {"etcd_version": "3.5.21", "etcd_archive": "/nowhere/etcd-v{version}.tar.gz"},
        },
    )
    assert {
        name: [code for code in codes if code in ("etcd_version", "etcd_archive")] for name, codes in found.items()
    } == {"old": ["etcd_version"], "no_file": ["etcd_archive"]}


@pytest.mark.full
def test_variables_of_ucp_and_files_on_the_control_host(check, tmp_path):
    (tmp_path / "password").write_text("secret\n")
    (tmp_path / "licence").write_text('{"key_id": "x"}')
    fine = {
        "ucp_version": "3.2.8",
        "ucp_admin_password_file": str(tmp_path / "password"),
        "ucp_license_file": str(tmp_path / "licence"),
    }
    found = check(
        ["ucp"],
        {
            "fine": fine,
            "old": dict(fine, ucp_version="1.1.4"),
            "missing": dict(fine, ucp_admin_password_file="/no/such/file", ucp_license_file="/no/such/file"),
            "worker": {"ucp_version": "3.2.8", "clusterctl_role": "worker"},
        },
    )
    # Ports and size are those of this machine.
    ours = {
        name: [code for code in codes if code in ("ucp_version", "ucp_password", "ucp_license")]
        for name, codes in found.items()
    }
    assert ours == {"fine": [], "old": ["ucp_version"], "missing": ["ucp_password", "ucp_license"], "worker": []}


@pytest.mark.full
def test_settings_of_volplugin_that_cannot_be_meant(check):
    subnet = {
        "clusterctl_node": dict(COMMON["clusterctl_node"], address="10.0.0.1", subnet="10.0.0.0/24"),
        "volplugin_version": "v0.3.0",
    }
    found = check(
        ["volplugin"],
        {
            "fine": dict(
                subnet, volplugin_archive="https://example.com/{version}", volplugin_checksums={"v0.3.0": "ab" * 32}
            ),
            "wrong": dict(
                subnet,
                etcd_version="3.6",
                volplugin_archive="/nowhere/{version}",
                volplugin_networks=["192.0.2.0/24"],
                volplugin_policies={"a": {}},
            ),
            "worker": dict(subnet, clusterctl_role="worker", etcd_version="3.6"),
        },
    )
    assert found == {
        "fine": [],
        "worker": ["volplugin_archive", "volplugin_checksum"],
        "wrong": [
            "volplugin_archive",
            "volplugin_checksum",
            "volplugin_networks",
            "volplugin_policy",
            "volplugin_etcd",
        ],
    }


@pytest.mark.full
def test_packages_that_no_repository_has(check):
    machine = {
        "clusterctl_hardware": {"memory_mb": 0},
        "clusterctl_node": {
            "family": "Debian",
            "pretty_name": "",
            "uid": 0,
            "systemd": True,
            "free_mb": 9000,
            "interfaces": {},
            "interface": "",
            "address": "10.0.0.1",
        },
    }
    repository = {"docker_edition": "ce", "docker_repository": "https://example.com/debian", "docker_version": "27.3.1"}
    found = check(
        ["base"],
        {
            "usual": machine,
            "chosen": dict(machine, docker_version="20.10"),
            "wrong": dict(machine, docker_version="99.0"),
            "misspelt": dict(machine, base_extra_packages=["nfs-comon=1"]),
            "not_known_yet": dict(machine, **repository),
            "no_key": dict(machine, docker_repository_key_file="/no/such/key", **repository),
        },
    )
    assert found == {
        "usual": [],
        "chosen": [],
        "wrong": ["no_such_package"],
        "misspelt": ["no_such_package"],
        "not_known_yet": [],
        "no_key": [],
    }
