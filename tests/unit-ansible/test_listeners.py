"""Who listens on the ports of a service, and who holds the registry's address."""

import pathlib
import socket

import pytest


def test_a_port_of_another_program_is_reported_with_its_name(plugin):
    module = plugin("modules", "clusterctl_listeners")
    with socket.create_server(("127.0.0.1", 0)) as server:
        port = server.getsockname()[1]
        found = module.judge(module.listeners({port}, "clusterctl-absent.service"), "haproxy", {port: "haproxy_ports"})
    name = pathlib.Path("/proc/self/comm").read_text(encoding="utf-8").strip()
    assert found == {
        "missing": [port],
        "problems": [
            {
                "service": "haproxy",
                "code": "port_taken",
                "message": f"port {port} is in use by {name}",
                "hint": "stop that program, or choose another port with haproxy_ports",
            }
        ],
    }


@pytest.mark.parametrize(
    "sockets, taken, missing",
    [
        ([], False, [80]),
        ([("any", True)], False, []),
        ([("any", True), ("any", False)], True, []),
        ([("any", True), ("::1", False)], False, []),
    ],
)
def test_a_port_that_the_unit_has_is_taken_only_by_a_program_that_shares_it(plugin, sockets, taken, missing):
    module = plugin("modules", "clusterctl_listeners")
    found = module.judge(
        [module.Listener(address, 80, "x", is_own) for address, is_own in sockets], "haproxy", {80: "haproxy_ports"}
    )
    assert (bool(found["problems"]), found["missing"]) == (taken, missing)


@pytest.mark.parametrize(
    "holder, own, takes_part, strangers",
    [
        (None, [], False, []),
        ("replica", [], False, []),
        ("printer", [], False, ["printer"]),
        (None, [("192.0.2.101", 32)], True, []),
        (None, [("192.0.2.101", 32)], False, ["this machine's eth0"]),
        (None, [("192.0.2.101", 24)], True, ["this machine's eth0"]),
    ],
)
def test_only_a_replica_may_hold_the_address(plugin, monkeypatch, tmp_path, holder, own, takes_part, strangers):
    module = plugin("modules", "registry_vip_strangers")
    answers = {"192.0.2.101": {holder} - {None}, "192.0.2.2": {"replica"}}
    monkeypatch.setattr(
        module,
        "ask",
        lambda _interface, addresses, _seconds, only_arp: ({one: answers[one] for one in addresses}, set()),
    )
    params = {
        "address": "192.0.2.101",
        "interface": "eth0",
        "nodes": ["192.0.2.2"],
        "settings": tmp_path if takes_part else tmp_path / "none",
    }
    assert module.strangers(params, {"eth0": [("192.0.2.1", 24), *own]}) == strangers
