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
    assert (
        "address delete 192.0.2.100/32 dev eth0" in (tmp_path / "calls").read_text()
        and not (tmp_path / "leaving").exists()
    )


class Node:
    """The note of ucarp and the address of a node. ucarp changes its state at the given step of the watchdog."""

    def __init__(self, vip, folder, monkeypatch, holds, step):
        self.note, self.steps, self.step, self.wants, self.has = folder / "held", 0, step, not holds, not holds
        self.switch()
        real_read = vip.read
        monkeypatch.setattr(vip, "RUN", str(folder))
        monkeypatch.setattr(vip, "ucarp_pid", self.stepping(lambda: (7, False)))
        monkeypatch.setattr(vip, "read", self.stepping(real_read))
        monkeypatch.setattr(vip, "links", self.stepping(lambda: {"eth1": ["192.0.2.4"] + ["192.0.2.100"] * self.has}))
        monkeypatch.setattr(vip, "announce", lambda *_: None)
        monkeypatch.setattr("subprocess.run", self.stepping(self.run))

    def switch(self):
        self.wants = not self.wants
        self.run(["vip-up" if self.wants else "vip-down"])

    def run(self, words, **_):
        self.has = words[0].endswith("vip-up") or "replace" in words
        if words[0].endswith("vip-up"):
            self.note.write_text("eth1 192.0.2.100\n")
        elif words[0].endswith("vip-down"):
            self.note.unlink(missing_ok=True)

    def stepping(self, function):
        def counted(*arguments, **options):
            self.steps += 1
            if self.steps == self.step:
                self.switch()
            return function(*arguments, **options)

        return counted


@pytest.mark.parametrize("step", range(1, 11))
@pytest.mark.parametrize("misplaced", [False, True])
@pytest.mark.parametrize("holds", [False, True])
def test_the_address_follows_ucarp_that_changes_its_state_while_the_watchdog_looks(
    vip, tmp_path, monkeypatch, holds, misplaced, step
):
    node = Node(vip, tmp_path, monkeypatch, holds, step)
    node.has ^= misplaced
    for _ in range(8):
        vip.guard({"vip": "192.0.2.100"})
    assert (node.wants, node.has, node.note.exists()) == (not holds,) * 3
