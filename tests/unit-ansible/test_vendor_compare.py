"""The doors `compare` of ucp, dtr and volplugin report what they cannot find out, and do not fail."""

import json
import os
import subprocess

ROLES = ["ucp", "dtr", "volplugin"]


def test_results_become_one_list(plugin):
    results = [
        {"skipped": True},
        {"changes": [], "failed": False},
        {"missing": ["a.tar"]},
        {"changes": ["wrote /x"], "failed": True, "msg": "no engine"},
    ]
    assert plugin("filter", "clusterctl_dry_runs").clusterctl_would_change(results) == [
        "loaded a.tar",
        "wrote /x",
        "cannot compare: no engine",
    ]


def test_doors_on_a_machine_without_the_services(top, tmp_path):
    archive = tmp_path / "ucp_images_3.2.8.tar.gz"
    archive.touch()
    variables = {
        "ansible_python_interpreter": "/usr/bin/python3",
        "clusterctl_role": "manager",
        "clusterctl_managers": [],
        "clusterctl_pki_dir": str(tmp_path),
        "clusterctl_node": {"address": "127.0.0.1", "subnet": "127.0.0.0/8"},
        "image_archives": [str(archive)],
        "ucp_version": "3.2.8",
        "dtr_version": "2.8.2",
        "dtr_certificate_file": "/no/such/file",
        "dtr_key_file": "/no/such/file",
        "volplugin_version": "0.4",
    }
    lists = "{{ [%s] | to_json }}" % ", ".join("clusterctl_changes_" + role for role in ROLES)
    tasks = [{"include_role": {"name": role, "tasks_from": "compare"}} for role in ROLES]
    tasks.append({"copy": {"content": lists, "dest": str(tmp_path / "found")}, "changed_when": False})
    (tmp_path / "play.yml").write_text(json.dumps([{"hosts": "localhost", "gather_facts": False, "tasks": tasks}]))
    environment = dict(
        os.environ, LANG="C.UTF-8", ANSIBLE_CONFIG=str(top / "ansible.cfg"), ANSIBLE_ROLES_PATH=str(top / "roles")
    )
    done = subprocess.run(
        ["/usr/bin/ansible-playbook", "-e", json.dumps(variables), "play.yml"],
        cwd=tmp_path,
        env=environment,
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0 and "changed=0" in done.stdout, done.stdout + done.stderr
    ucp, dtr, volplugin = json.loads((tmp_path / "found").read_text())
    assert ucp[0] == "loaded " + archive.name and len(ucp) > 1
    assert dtr[0].startswith("cannot compare: ") and "/no/such/file" in dtr[0]
    assert "made the user clusterctl-volplugin" in volplugin
