"""The real Ansible runs a site's own steps on this machine."""

import json
import os
import subprocess


def test_a_step_can_import_a_file_beside_it(top, tmp_path):
    for name in ("before-leave.yml", "after-return.yml"):
        (tmp_path / name).write_text("- import_tasks: balancer.yml\n")
    (tmp_path / "balancer.yml").write_text("- debug: {msg: the balancer is told}\n")
    given = {
        "clusterctl_site_dir": str(tmp_path),
        "clusterctl_site_step": "before-leave",
        "ansible_become": False,
        "ansible_connection": "local",
    }
    (tmp_path / "hosts.json").write_text(
        json.dumps({"all": {"vars": given, "children": {"clusterctl_targets": {"hosts": {"node1": {}}}}}})
    )
    run = subprocess.run(
        ["ansible-playbook", "-i", tmp_path / "hosts.json", top / "playbooks/site_steps.yml"],
        stdin=subprocess.DEVNULL,
        text=True,
        capture_output=True,
        check=False,
        env=dict(os.environ, ANSIBLE_CONFIG=str(top / "ansible.cfg")),
    )
    assert (run.returncode, run.stdout.count("the balancer is told")) == (0, 1), run.stdout + run.stderr
