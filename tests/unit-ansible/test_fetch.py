"""The action clusterctl_fetch moves a file in pieces, proves it, and leaves no copy."""

import os
import types

import pytest
from ansible.errors import AnsibleActionFail
from ansible.module_utils import clusterctl_transfer
from python_file import load

CONTENT = bytes(range(256)) * 10


@pytest.fixture(name="action")
def action_on_this_machine(top, plugin, tmp_path, monkeypatch):
    monkeypatch.setattr(clusterctl_transfer, "FOLDER", str(tmp_path / "transfer"))
    code, steps = (
        load(top / "playbooks/plugins/action/clusterctl_fetch.py", "action_clusterctl_fetch"),
        plugin("modules", "clusterctl_fetch").STEPS,
    )
    monkeypatch.setattr(code, "PIECE", 1000)
    action = code.ActionModule.__new__(code.ActionModule)
    action.steps = dict(steps)
    vars(action).update(
        _task=types.SimpleNamespace(args={}),
        _execute_module=lambda _, module_args, task_vars: action.steps[module_args["op"]](module_args),
    )
    (tmp_path / "original").write_bytes(CONTENT)
    return action


def test_a_file_goes_there_and_back(action, tmp_path):
    sent = action.send(str(tmp_path / "original"))
    assert os.stat(sent["path"]).st_mode & 0o777 == 0o600
    target = tmp_path / "backup" / "copy"
    assert action.take(sent["path"], str(target)) == {"size": len(CONTENT), "sha256": sent["sha256"]}
    assert target.read_bytes() == CONTENT and target.stat().st_mode & 0o777 == 0o600
    assert not (tmp_path / "transfer").exists()


def test_a_copy_that_differs_is_refused_and_removed_on_both_sides(action, tmp_path):
    sent = action.send(str(tmp_path / "original"))
    action.steps.update(read=lambda params: {"data": "AAAA"}, append=lambda params: {})
    with pytest.raises(AnsibleActionFail, match="differs"):
        action.take(sent["path"], str(tmp_path / "copy"))
    with pytest.raises(AnsibleActionFail, match="differs"):
        action.send(str(tmp_path / "original"))
    assert os.listdir(tmp_path) == ["original"]


def test_what_a_killed_run_has_left_goes_with_the_next(action):
    old, running = clusterctl_transfer.new_file("old"), clusterctl_transfer.new_file("running")
    os.utime(old, (0, 0))
    clusterctl_transfer.new_file("new")
    assert not os.path.exists(old) and os.path.exists(running)
