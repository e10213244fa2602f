"""The probes of the cluster's ports: who sends them, which ones arrive, and what a missing one means."""

import os
import socket

from typing import Any, Dict, List

import pytest

GOSSIP = {"service": "swarm", "label": "7946/udp", "sender": "m1"}
CONTROL = {"service": "swarm", "label": "2377/tcp", "sender": "n1", "to": "manager", "vital": True}


@pytest.mark.skipif(os.geteuid() != 0, reason="raw sockets need root")
def test_a_probe_is_heard_on_a_port_that_a_service_has(plugin: Any) -> None:
    ports = plugin("modules", "clusterctl_ports")
    with socket.socket() as stream, socket.socket(type=socket.SOCK_DGRAM) as datagrams, socket.socket(
        type=socket.SOCK_DGRAM
    ) as left_out:
        for taken in (stream, datagrams, left_out):
            taken.bind(("127.0.0.1", 0))
        stream.listen()
        wanted = [
            {"port": taken.getsockname()[1], "protocol": protocol, "place": "127.0.0.1"}
            for taken, protocol in ((stream, "tcp"), (datagrams, "udp"), (left_out, "udp"))
        ]
        module = type(
            "Module",
            (),
            {
                "params": {"listen": wanted, "seconds": 60},
                "run_command": lambda _words: (0, '[{"ifname": "lo", "addr_info": [{"local": "127.0.0.1"}]}]', ""),
            },
        )
        listener = ports.listen(module)["listener"]
        module.params["send"] = listener["ports"][:2]
        sent = ports.send(module)
        left_out.sendto(b"other traffic", left_out.getsockname())
        module.params.update(collect=listener, expect=[dict(port, **sent) for port in listener["ports"]])
        assert [probe["port"] for probe in ports.collect(module)["missing"]] == [wanted[2]["port"]]
        with pytest.raises(OSError):
            ports.collect(module)


def test_the_ports_follow_role_and_variables(plugin: Any) -> None:
    def ports(**variables: Any) -> List[str]:
        known = dict(variables, clusterctl_services=["base", "swarm"], ansible_host="192.0.2.1")
        return [
            "%(place)s:%(port)d/%(protocol)s" % port
            for port in plugin("filter", "clusterctl_ports").clusterctl_ports(known)
        ]

    assert ports(clusterctl_role="worker", swarm_data_port="4790", swarm_data_address="eth1") == [
        "192.0.2.1:7946/tcp",
        "192.0.2.1:7946/udp",
        "eth1:4790/udp",
    ]
    assert ports(clusterctl_role="manager")[0] == "192.0.2.1:2377/tcp" and not ports(base_probe_ports=False)


def test_three_nodes_send_and_one_that_is_down_is_not_expected(plugin: Any) -> None:
    filters = plugin("filter", "clusterctl_ports")
    senders = filters.clusterctl_port_senders(["w%d" % number for number in range(500)] + ["m1", "m2"], ["m1", "m2"])
    assert senders == ["m1", "m2", "w0"]
    sent = {"clusterctl_ports_sent": {"sources": ["192.0.2.1"]}}
    hostvars = {
        "m1": dict(sent, clusterctl_role="manager"),
        "m2": {"clusterctl_ports_sent": {"unreachable": True}},
        "w0": dict(sent, clusterctl_role="worker"),
    }
    expected = filters.clusterctl_expected_probes(
        hostvars, {"ports": [{"port": 7946}, {"port": 2380, "from": "manager"}]}, senders, {}
    )
    assert [(probe["sender"], probe["port"]) for probe in expected] == [("m1", 7946), ("m1", 2380), ("w0", 7946)]


@pytest.mark.parametrize(
    "variables, own, of_peer, problems, faults",
    [
        ({"clusterctl_problems": []}, [GOSSIP], [], ["the port 7946/udp of n1 is closed to m1"], []),
        (
            {"clusterctl_problems": []},
            [],
            [CONTROL, dict(GOSSIP, sender="n1")],
            ["the port 2377/tcp of m1 is closed to n1"],
            [None],
        ),
        ({"clusterctl_problems": [], "clusterctl_recorded": {"swarm": "id"}}, [GOSSIP], [CONTROL], [], [True, None]),
        ({}, [GOSSIP], [], [], [True]),
    ],
)
def test_only_the_check_of_a_new_node_is_refused(
    plugin: Any, variables: Dict[str, Any], own: Any, of_peer: Any, problems: Any, faults: Any
) -> None:
    found = plugin("filter", "clusterctl_ports").clusterctl_port_findings(
        dict(variables, clusterctl_services=["swarm"], clusterctl_peer="m1", clusterctl_ports_heard={"missing": own}),
        "n1",
        of_peer,
    )
    assert [one["message"] for one in found["problems"]] == problems and [
        one.get("fault") for one in found["warnings"]
    ] == faults
