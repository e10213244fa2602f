"""A recovery notices an engine that has lost its overlay networks while it made the new swarm."""

import contextlib
import types

import pytest

from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.swarm.recovery import survivor as swarm_survivor


@pytest.mark.parametrize(
    "before, inode, lost", [({"7"}, "8", False), ({"7"}, "7", False), ({"7"}, "", True), (set(), "", False)]
)
def test_the_engine_needs_a_restart_only_if_its_gossip_port_was_open_and_stays_closed(monkeypatch, before, inode, lost):
    table = "head\n" + (f"0: 00000000:1F0A 00000000:0000 0A 0:0 0:0 0 0 0 {inode} 1\n" if inode else "")
    monkeypatch.setattr(swarm_survivor, "read_text", lambda _path: table)
    monkeypatch.setattr(swarm_survivor, "GOSSIP_SECONDS", 0)
    assert swarm_survivor.has_lost_its_networks(before) == lost


@pytest.mark.parametrize("second_error", ["", "no space left"])
def test_the_attempt_after_a_restart_gets_the_newest_key_unlocked_and_leaves_it_locked(
    monkeypatch, tmp_path, second_error
):
    key, used = tmp_path / "key", []
    key.write_text("locked 0")

    def initialise(_addresses):
        used.append(key.read_text())
        if len(used) == 2 and second_error:
            return second_error
        key.write_text(f"locked {len(used)}")
        return ""

    monkeypatch.setattr(swarm_survivor, "position", lambda _folder: {"has_data": True})
    monkeypatch.setattr(swarm_survivor, "has_lost_its_networks", lambda _before: True)
    monkeypatch.setattr(swarm_survivor, "without_lock", lambda text, _key: text.replace("locked", "open"))
    survivor = swarm_survivor.Survivor(
        None, None, types.SimpleNamespace(log_folder="", key_file=key, write_key=key.write_text), {"unlock_key": "k"}
    )
    survivor.initialise, survivor.restart_outside_swarm, survivor.has_uncommitted_entries = (
        initialise,
        lambda: None,
        lambda: False,
    )
    with pytest.raises(Problem, match=second_error) if second_error else contextlib.nullcontext():
        survivor.force_new_cluster({}, restart=False)
    assert used == ["open 0", "open 1"] and key.read_text() == ("locked 1" if second_error else "locked 2")
