"""Every module as Ansible packs and runs it, from an installed copy: what it shares with others is found."""

import json
import os
import re
import shutil
import subprocess

import pytest
import yaml

# Their action plugins let only known names through. Wrong values do the same, and harm as little.
WRONG = {"clusterctl_node": {"fence_wait": "wrong"}, "clusterctl_reboot": {"delay": "wrong"}}
# The action of this name sends the module only arguments of its own.
BEHIND_ACTION = {"clusterctl_fetch"}
# Operators' roles use these without loading the role that holds them.
PUBLIC_MODULES = ["clusterctl_" + name for name in ("engine", "node", "packages", "reboot", "swarm", "unit")]
PUBLIC_FILTERS = ["base_hosts", "docker_proxy", "swarm_peer", "clusterctl_no_proxy"]


@pytest.fixture(scope="module")
def installed(top, tmp_path_factory):
    """The Ansible files as the package installs them in /usr/share/clusterctl."""
    share = tmp_path_factory.mktemp("share")
    for name in ("playbooks", "roles"):
        shutil.copytree(top / name, share / name, symlinks=True)
    shutil.copy(top / "ansible.cfg", share)
    return share


@pytest.mark.full
def test_every_module_finds_what_it_imports(installed, tmp_path):
    modules = sorted(path.stem for folder in ("playbooks/plugins/modules", "roles/*/library") for path in installed.glob(folder + "/*.py")
                     if path.stem not in BEHIND_ACTION)
    roles = sorted(path.parent.name for path in installed.glob("roles/*/library"))
    tasks = [{"name": "Only load " + role, "ansible.builtin.import_role": {"name": role}, "when": False, "tags": ["never"]} for role in roles]
    assert len(modules) >= 9
    assert_modules_start(installed, tmp_path, tasks, modules)


def test_public_plugins_are_found_without_their_roles(installed, tmp_path):
    tasks = [{"name": "Filters", "ansible.builtin.assert": {"that": ["'%s' is filter" % name for name in PUBLIC_FILTERS]}}]
    assert_modules_start(installed, tmp_path, tasks, PUBLIC_MODULES)


def assert_modules_start(installed, tmp_path, first_tasks, modules):
    tasks = first_tasks + [{"name": name, name: WRONG.get(name, {"wrong": "wrong"}), "ignore_errors": True} for name in modules]
    playbook = tmp_path / "packing.yml"
    playbook.write_text(yaml.safe_dump([{"hosts": "localhost", "gather_facts": False, "tasks": tasks}]))
    environment = dict(os.environ, PATH="/usr/bin:/bin", LANG="C.UTF-8", ANSIBLE_CONFIG=str(installed / "ansible.cfg"), CLUSTERCTL_RUN_DIR=str(tmp_path))
    (tmp_path / "hosts.yml").write_text("service-worker: {hosts: {localhost: {ansible_connection: local}}}")
    done = subprocess.run(["ansible-playbook", "--check", "-i", "hosts.yml", str(playbook)], cwd=tmp_path, env=environment,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    assert done.returncode == 0, done.stdout
    events = map(json.loads, (tmp_path / "events.jsonl").read_text().splitlines())
    said = {event["task"]: event["msg"] for event in events if event["event"] == "result" and "msg" in event}
    # Only the module itself says this, after all its imports.
    own = re.compile("Unsupported parameters for|missing required arguments|cannot be converted to an int")
    silent = {name: said.get(name) for name in modules if not own.search(said.get(name, ""))}
    assert not silent
