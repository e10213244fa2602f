"""On which interface of a node the virtual address goes."""

import subprocess

import pytest
from ansible.module_utils import ucarp_network

LINKS = {"lo": ["127.0.0.1"], "eth0": ["198.51.100.4"], "eth1": ["192.0.2.4", "192.0.2.100"]}
# Of names with several addresses only one may be of this machine: the others lead here from outside.
NAMES = {"n1": ["203.0.113.9", "192.0.2.4"], "local": ["127.0.0.1", "192.0.2.4"], "lost": ["203.0.113.9"]}


@pytest.fixture
def names(monkeypatch):
    monkeypatch.setattr("socket.gethostbyname_ex", lambda name: (name, [], NAMES[name]))


@pytest.mark.parametrize("address", ["192.0.2.4", "n1", "local"])
def test_the_interface_carries_one_of_the_nodes_addresses(vip, monkeypatch, names, address):
    monkeypatch.setattr(vip, "links", lambda: LINKS)
    assert vip.place({"address": address, "interface": "", "vip": "192.0.2.100"}) == ("eth1", "192.0.2.4")
    assert vip.place({"address": address, "interface": "eth0", "vip": "192.0.2.100"}) == ("eth0", "198.51.100.4")
    have = {name: [(a, 24) for a in addresses] for name, addresses in LINKS.items()}
    assert ucarp_network.place({"interface": "", "address": address, "vip": "192.0.2.100"}, have) == "eth1"


def test_a_name_that_leads_elsewhere_is_told_with_its_addresses(vip, monkeypatch, names):
    monkeypatch.setattr(vip, "links", lambda: LINKS)
    with pytest.raises(RuntimeError, match="no interface carries 203.0.113.9"):
        vip.place({"address": "lost", "interface": "", "vip": "192.0.2.100"})


def test_a_second_call_releases_the_address_after_the_first_was_killed(top, tmp_path):
    script = tmp_path / "vip-down"
    script.write_text((top / "roles/ucarp/files/vip-down").read_text().replace("/run/clusterctl-ucarp", str(tmp_path)))
    (tmp_path / "held").write_text("eth0 192.0.2.100\n")

    def release(ip_does):
        (tmp_path / "ip").write_text(f"#!/bin/sh\n{ip_does}\n")
        (tmp_path / "ip").chmod(0o755)
        return subprocess.run(["sh", script], env={"PATH": f"{tmp_path}:/usr/bin:/bin"}, check=False).returncode

    assert release("kill -9 $PPID") == -9 and not (tmp_path / "held").exists()
    assert release(f'echo "$@" >>{tmp_path}/calls') == 0
    assert "address delete 192.0.2.100/32 dev eth0" in (tmp_path / "calls").read_text() and not (tmp_path / "leaving").exists()
