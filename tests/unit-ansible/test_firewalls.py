"""Which ports are opened in firewalld and ufw, for whom, and on which nodes."""

import types

import pytest
from ansible.module_utils import base_ufw, volplugin_layout
from ansible.module_utils.base_firewall_rules import Rule, described, rules_for
from ansible.module_utils.base_firewalld import Firewalld
from ansible.module_utils.clusterctl_problem import Problem

NETWORK = "192.0.2.0/24"
INTERFACES = {"eth0": [{"address": "192.0.2.1", "prefix": 24}], "eth1": [{"address": "198.51.100.1", "prefix": 25}]}
MARK = " comment=" + base_ufw.MARK.encode().hex()


@pytest.fixture(scope="module", name="filters")
def port_filters(plugin):
    return plugin("filter", "clusterctl_ports")


def host(active=("ufw",), managed=False, converged=False, **variables):
    node = {
        "address": "192.0.2.1",
        "interface": "eth0",
        "subnet": NETWORK,
        "interfaces": INTERFACES,
        "firewall": {"active": list(active), "managed": managed, "converged": converged},
    }
    return {"clusterctl_node": node, "clusterctl_services": ["base", "swarm"], "clusterctl_role": "worker", **variables}


def opening(port, network=NETWORK):
    return {"network": network, "interface": "eth0", "protocol": "tcp", "port": port}


def module_that(answer):
    return types.SimpleNamespace(params={"state": "present"}, get_bin_path=lambda name: name, run_command=answer)


@pytest.mark.parametrize(
    "variables, manages",
    [
        (host(), True),
        (host(active=[]), False),
        (host(base_open_ports="false"), False),
        (host(managed=True, base_open_ports=False), False),
        (host(converged=True), False),
        (host(clusterctl_recorded={"swarm": "id"}), False),
        (host(converged=True, base_open_ports=True), True),
        (host(converged=True, managed=True), True),
        (host(converged=True, clusterctl_existing="refuse"), True),
    ],
)
def test_a_commissioned_node_is_opened_only_on_request(filters, variables, manages):
    assert filters.clusterctl_manages_firewall(variables) is manages


@pytest.mark.parametrize(
    "variables, gossip, data",
    [
        ({}, [NETWORK], [NETWORK]),
        ({"control_subnet": "192.0.0.0/16", "swarm_data_address": "eth1"}, ["192.0.0.0/16"], ["198.51.100.0/25"]),
        (
            {"base_cluster_networks": "10.1.0.0/16, 10.2.0.0/16"},
            ["10.1.0.0/16", "10.2.0.0/16"],
            ["10.1.0.0/16", "10.2.0.0/16"],
        ),
    ],
)
def test_the_networks_follow_the_address_of_each_port(filters, variables, gossip, data):
    found = filters.clusterctl_openings(host(**variables))
    assert [
        [one["network"] for one in found if (one["protocol"], one.get("port")) == kind]
        for kind in (("tcp", 7946), ("udp", 4789))
    ] == [gossip, data]


def test_the_ports_of_all_versions_are_opened_and_only_the_wanted_ones_are_tried(filters):
    variables = host(clusterctl_services=["ucp"], ucp_version="2.2.4")
    assert [one.get("port", one["protocol"]) for one in filters.clusterctl_openings(variables)] == [
        12376,
        179,
        10250,
        4,
    ]
    assert [one["port"] for one in filters.clusterctl_ports(variables)] == [12376]
    assert 9055 in [
        one["port"]
        for one in filters.clusterctl_ports(dict(variables, ucp_version="3.10.1", clusterctl_role="manager"))
    ]


def test_a_published_port_is_not_tried_while_it_is_in_use(plugin, monkeypatch):
    ports = plugin("modules", "clusterctl_ports")
    monkeypatch.setattr(ports, "listening", lambda: [443])
    monkeypatch.setattr(ports, "interfaces", lambda _module: {"lo": [{"local": "127.0.0.1"}]})
    wanted = [{"port": 443, "protocol": "tcp", "place": "lo", "published": True}]
    assert ports.listen(types.SimpleNamespace(params={"listen": wanted})) == {}


@pytest.mark.parametrize(
    "variables, source, refused",
    [
        (host(), "192.0.2.2", False),
        (host(), "198.51.100.2", True),
        (host(base_open_ports=False), "192.0.2.2", True),
        (host(active=[]), "192.0.2.2", True),
        (host(clusterctl_ports_opened_already=True), "192.0.2.2", True),
        (host(clusterctl_only_services=["swarm"]), "192.0.2.2", True),
    ],
)
def test_a_port_that_will_be_opened_to_the_sender_refuses_nothing(filters, variables, source, refused):
    probe = {"service": "swarm", "label": "7946/udp", "sender": "m1", "place": "192.0.2.1", "sources": [source]}
    found = filters.clusterctl_port_findings(
        dict(variables, clusterctl_problems=[], clusterctl_ports_heard={"missing": [probe]}), "n1", []
    )
    assert bool(found["problems"]) is refused and not found["warnings"]


def test_a_closed_port_of_a_vendor_is_only_a_warning_on_a_commissioned_node(filters):
    variables = host(
        active=[],
        clusterctl_services=["swarm", "ucarp", "ucp"],
        clusterctl_recorded={"swarm": "id"},
        clusterctl_problems=[],
        clusterctl_ports_heard={"missing": [{"service": "ucp", "label": "12390/tcp", "sender": "m2", "to": "manager"}]},
    )
    found = filters.clusterctl_port_findings(variables, "m1", [])
    assert not found["problems"] and [one["fault"] for one in found["warnings"]] == [False]


def test_a_manager_names_the_nodes_outside_its_networks(plugin):
    hostvars = {"m1": host(), "w1": {"clusterctl_node": {"address": "198.51.100.2"}}, "silent": {}}
    (found,) = plugin("filter", "base_firewall").base_firewall_outsiders(hostvars, list(hostvars), [opening(2377)])
    assert found["message"] == "the firewall would be opened only to 192.0.2.0/24, which leaves out w1 (198.51.100.2)"


@pytest.mark.parametrize(
    "zones, wanted",
    [
        ({"public": ("default", "", ""), "work": ("default", "eth1", "")}, {"public"}),
        ({"public": ("default", "", ""), "work": ("default", "eth0", "fd00::/64 ipset:others")}, {"work"}),
        ({"public": ("default", "eth0", ""), "work": ("default", "", "192.0.0.0/16")}, {"work"}),
        ({"public": ("default", "eth0", ""), "work": ("default", "", "192.0.2.7")}, {"public", "work"}),
        ({"public": ("default", "", ""), "trusted": ("ACCEPT", "eth0", "")}, set()),
    ],
)
def test_firewalld_gets_its_rules_in_the_zones_that_receive_the_traffic(zones, wanted):
    listing = "".join(
        "%s (active)\n  target: %s\n  interfaces: %s\n  sources: %s\n  rich rules: \n\n" % (name, *row)
        for name, row in zones.items()
    )
    firewall = Firewalld(
        module_that(lambda words: (0, listing if "--list-all-zones" in words else "public\n", "")), True
    )
    assert rules_for(firewall, [opening(2377)]) == {
        Rule(NETWORK, "tcp", "2377", zone, permanent) for zone in wanted for permanent in (False, True)
    }


def test_a_rule_that_firewalld_rejects_with_a_warning_is_a_failure():
    firewall = Firewalld(
        module_that(lambda words: (0, "", "Warning: COMMAND_FAILED\n" if "--zone=public" in words else "")), True
    )
    with pytest.raises(Problem, match="COMMAND_FAILED; repair firewalld, or set base_open_ports=false"):
        firewall.add({Rule(NETWORK, "tcp", "2377", "public")})


@pytest.fixture(name="ufw_with")
def ufw_with_rules(tmp_path, monkeypatch):
    def make(lines, answer=None):
        (tmp_path / "user.rules").write_text("".join("### tuple ### %s\n" % line for line in lines))
        monkeypatch.setattr(base_ufw, "RULE_FILES", [str(tmp_path / "user.rules")])
        return base_ufw.Ufw(module_that(answer), True)

    return make


def test_ufw_never_replaces_a_rule_of_the_operator(ufw_with):
    firewall = ufw_with(
        [
            "deny tcp 2377 0.0.0.0/0 any 192.0.2.0/24 in",
            "allow tcp 2379:2380 0.0.0.0/0 any 192.0.2.0/24 in" + MARK,
            "allow tcp 7946 0.0.0.0/0 any 192.0.2.0/24 in_eth1",
            "allow tcp 22 0.0.0.0/0 any 0.0.0.0/0 OpenSSH - in",
        ]
    )
    assert firewall.ours == {Rule(NETWORK, "tcp", "2379-2380")}
    assert described(rules_for(firewall, [opening(port) for port in (7946, 2380, 2379, 2377)]), "ufw") == [
        "2379-2380/tcp, 7946/tcp to 192.0.2.0/24 in ufw"
    ]
    with pytest.raises(Problem, match="base_cluster_networks has 'lan', which is not a network"):
        rules_for(firewall, [opening(2377, "lan")])


def test_an_older_ufw_gets_the_multicast_group_of_the_virtual_address(ufw_with):
    calls = []

    def answer(words):
        calls.append(" ".join(words[1:-2]))
        return (1, "", "ERROR: Unsupported protocol 'vrrp'") if "vrrp" in words else (0, "", "")

    ufw_with([], answer).add({Rule(NETWORK, "112")})
    ufw_with(["allow any any 224.0.0.18 any 192.0.2.0/24 in" + MARK], answer).remove({Rule(NETWORK, "112")})
    assert calls[1:] == ["allow from 192.0.2.0/24 to 224.0.0.18", "delete allow from 192.0.2.0/24 to 224.0.0.18"]


def test_the_store_of_volplugin_gets_its_watcher_only_where_it_is_asked_for():
    settings = {"networks": [NETWORK], "etcd_port": 1, "peer_port": 2, "api_port": 3, "firewall": "script"}
    plain, watched = (volplugin_layout.firewall(dict(settings, firewall_watch=text)) for text in ("", "script"))
    assert [unit["name"] for unit in watched["units"] if unit not in plain["units"]] == [
        volplugin_layout.FIREWALL_WATCH
    ]
    assert watched["files"][:-2] == plain["files"]
