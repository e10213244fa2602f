"""The advert with which a node gives up the virtual address, and the watchdog's patience during an election of the
swarm.
"""

import json
import struct
import types

import pytest

from ansible.module_utils.ucarp_handover import YIELDING_SKEW, checksum, yielding
from ansible.module_utils.ucarp_network import advert_in

NO_LEADER = "status 503 The swarm does not have a leader."


@pytest.mark.parametrize("data, expected", [("0001f203f4f5f6f7", 0x220D), ("0000", 0xFFFF), ("ffffffff0001", 0xFFFE)])
def test_the_checksum_adds_every_carry(data, expected):
    assert checksum(bytes.fromhex(data)) == expected


@pytest.mark.parametrize(
    "options, padding", [(b"", b""), (bytes(4), b""), (b"", b"\xaa" * 4)], ids=["plain", "IP options", "padded"]
)
def test_a_yielding_advert_differs_only_in_its_receiver_its_skew_and_its_checksum(options, padding):
    body = bytes([0x21, 9, 10, 7, 0, 1, 0x12, 0x34]) + bytes(range(100, 128))
    packet = struct.pack(
        "!BBHIBBH", 0x45 + len(options) // 4, 0, 20 + len(options) + len(body), 0, 255, 112, 0
    ) + bytes([192, 0, 2, 4, 224, 0, 0, 18])
    head = bytes.fromhex("01005e000012 00005e000109 0800") + packet + options
    made = yielding(head + body + padding, "02:42:c0:00:02:05")
    new = made[len(head) :]
    assert (
        made[: len(head)] == bytes.fromhex("0242c0000205") + head[6:]
        and advert_in(made) == advert_in(head + body) is not None
    )
    assert new[:6] + new[8:] == body[:2] + bytes([YIELDING_SKEW]) + body[3:6] + body[8:] and checksum(new) == 0


@pytest.fixture(name="watch")
def watchdog_that_looks_once_a_second(vip, tmp_path, monkeypatch):
    """Gives the watchdog a check's error for each second, or "". Returns the seconds in which it has changed
    its mind.
    """
    (tmp_path / "armed").write_text(json.dumps(["docker", "swarm"]))
    monkeypatch.setattr(vip, "RUN", str(tmp_path))
    monkeypatch.setattr(vip, "ARMED", str(tmp_path / "armed"))

    def watch(check, errors):
        clock = types.SimpleNamespace(now=0, monotonic=lambda: clock.now)

        def answer(_timeout):
            if errors[clock.now]:
                raise RuntimeError(errors[clock.now])

        monkeypatch.setattr(vip, "time", clock)
        monkeypatch.setitem(vip.CHECKS, check, answer)
        health, changes = (
            vip.Health({"check_command": [], "checks": [check], "check_timeout": 2, "check_failures": 3}),
            [],
        )
        while clock.now < len(errors):
            changes += [clock.now] if health.changed() else []
            clock.now += 1
        return changes

    return watch


@pytest.mark.parametrize("error", [NO_LEADER, "timed out", "status 500 rpc error: code = DeadlineExceeded"])
def test_the_holder_keeps_the_address_through_each_election(watch, error):
    assert watch("swarm", ([error] * 30 + [""]) * 2) == []


def test_a_manager_that_stays_without_a_leader_gives_the_address_up_and_returns_with_the_leader(vip, watch):
    assert watch("swarm", [NO_LEADER] * 100 + [""] * 5) == [vip.ELECTION_SECONDS, 102]


@pytest.mark.parametrize(
    "check, error",
    [
        ("swarm", "status 503 This node is not a swarm manager."),
        ("swarm", "Connection refused"),
        ("docker", "timed out"),
    ],
)
def test_a_fault_of_the_node_itself_is_not_waited_out(watch, check, error):
    assert watch(check, [error] * 10) == [2]
