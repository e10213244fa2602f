"""A recovery notices an engine that has lost its overlay networks while it made the new swarm."""

import pytest

from ansible.module_utils import swarm_survivor


@pytest.mark.parametrize("before, inode, lost", [({"7"}, "8", False), ({"7"}, "7", False), ({"7"}, "", True), (set(), "", False)])
def test_the_engine_needs_a_restart_only_if_its_gossip_port_was_open_and_stays_closed(monkeypatch, before, inode, lost):
    table = "head\n" + (f"0: 00000000:1F0A 00000000:0000 0A 0:0 0:0 0 0 0 {inode} 1\n" if inode else "")
    monkeypatch.setattr(swarm_survivor, "read_text", lambda _path: table)
    monkeypatch.setattr(swarm_survivor, "GOSSIP_SECONDS", 0)
    assert swarm_survivor.has_lost_its_networks(before) == lost
