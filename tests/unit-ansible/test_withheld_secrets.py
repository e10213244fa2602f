"""The dynamic inventory has only the names of secrets, and no playbook may write such a name to a node."""

import json
import os
import subprocess


def test_a_converge_without_the_value_of_a_secret_is_refused(top, tmp_path):
    def node(**variables):
        return {
            "clusterctl_services": ["base", "docker"],
            "clusterctl_role": "worker",
            "ansible_host": "127.0.0.1",
            "ansible_port": 1,
            **variables,
        }

    name = {"secret": "globals.docker_repository@1"}
    hosts = {"lacking": node(docker_repository=name), "unconcerned": node(ucarp_secret=name, my_token=name)}
    (tmp_path / "inventory.json").write_text(
        json.dumps({"all": {"children": {"clusterctl_targets": {"hosts": hosts}}}})
    )
    environment = dict(
        os.environ, LANG="C.UTF-8", ANSIBLE_CONFIG=str(top / "ansible.cfg"), ANSIBLE_SSH_EXECUTABLE="/bin/false"
    )
    done = subprocess.run(
        ["/usr/bin/ansible-playbook", "-i", "inventory.json", str(top / "playbooks" / "site.yml")],
        cwd=tmp_path,
        env=environment,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=False,
    )
    (refused,) = [line for line in done.stdout.splitlines() if line.startswith("fatal") and "pass it with -e" in line]
    assert "[lacking]" in refused and "docker_repository is a secret" in refused
