"""Machines and their names: an address is no host name, another name is said when it is given.

And what plain Ansible sees of it.
"""

import os
import subprocess

import pytest
import yaml

import product

pytestmark = pytest.mark.full

lab = product.running_lab("names", 2)


controller = product.running_controller(imported=False)


def host_names(lab):
    return [lab.sh(node, "cat /etc/hostname; hostname").split() for node in ("node1", "node2")]


def test_an_address_leaves_a_machine_its_name_and_a_rename_is_said(lab, c):
    address = lab.address("node1")
    path = c.directory / "hosts.yml"
    path.write_text(
        yaml.safe_dump(
            {
                "service-master": {"hosts": {address: None}},
                "service-worker": {"hosts": {"w9": {"ansible_host": lab.address("node2")}}},
            }
        )
    )
    done = c.cli("apply", "-f", str(path), "--yes")
    assert "w9: the machine is called node2 and gets the host name w9" in done.stderr
    assert host_names(lab) == [["node1"] * 2, ["w9"] * 2]
    c.do("verify", [address, "w9"])


def test_plain_ansible_finds_healthy_nodes_healthy(lab, c):
    """Nothing in the checkout tells it otherwise."""
    env = dict(
        os.environ,
        CLUSTERCTL_SERVER=f"unix:{c.socket}",
        ANSIBLE_CONFIG=str(product.ROOT / "ansible.cfg"),
        ANSIBLE_HOST_KEY_CHECKING="False",
        ANSIBLE_SSH_EXTRA_ARGS="-o UserKnownHostsFile=/dev/null",
        LC_ALL="C.UTF-8",
    )
    done = subprocess.run(
        [
            "ansible-playbook",
            "-i",
            "inventory/clusterctl",
            "playbooks/verify.yml",
            "--user",
            lab.settings["LAB_SSH_USER"],
            "--private-key",
            lab.settings["LAB_SSH_KEY"],
        ],
        cwd=product.ROOT,
        env=env,
        text=True,
        capture_output=True,
        timeout=600,
        check=False,
    )
    assert done.returncode == 0, done.stdout[-3000:] + done.stderr


def test_a_decommission_restores_the_host_name(lab, c):
    c.cli("node", "decommission", "w9", lab.address("node1"), "--yes", "--allow-outage")
    assert host_names(lab) == [["node1"] * 2, ["node2"] * 2]
