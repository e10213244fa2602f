"""A manager and a worker behind firewalld, and then behind ufw. The tests follow the life of each cluster in order."""

import ipaddress
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

import pytest

import product
import real_cluster
from hardened import INSTALL

pytestmark = pytest.mark.full

NODES = ["node1", "node2"]
WORKER_PORTS = "4789/udp, 7946/tcp, 7946/udp, IP protocol 50"
STRANGER = "198.51.100.2"  # node2 takes this address to come from outside the cluster's network.
# The start of firewalld deletes the rules that lead to the lab's name server.
PIN_MIRRORS = """(apt-get indextargets --format '$(SITE)'; apt-config dump | grep Proxy) | sed -nE 's|.*://([^/@]*@)?([^/:"]+).*|\\2|p' | sort -u |
  while read -r name; do getent ahostsv4 $name | sed -n "1s/ .*/ $name/p"; done >/tmp/mirrors; cat /tmp/mirrors >>/etc/hosts
"""
RICH_RULE = (
    "for p in '' --permanent; do firewall-cmd $p --%s-rich-rule='rule %s family=ipv4 source address={net} port"
    " port={port} protocol=udp %s'; done"
)
UFW_RULE = "ufw %s from {net} to any port {port} proto udp"


class Firewall(NamedTuple):
    """The fields from `start` on are shell commands. The last four are about one UDP port."""

    name: str
    mark: str
    start: str
    reload: str
    rules: str
    allow: str
    deny: str
    undo_deny: str
    delete_ours: str


FIREWALLS = [
    Firewall(
        "firewalld",
        'priority="32123"',
        "systemctl enable --now firewalld && firewall-cmd --state",
        "firewall-cmd --reload",
        (
            "firewall-cmd --zone=public --list-rich-rules; firewall-cmd --permanent --zone=public --list-rich-rules |"
            " sed 's/^./saved &/'"
        ),
        RICH_RULE % ("add", "", "accept"),
        RICH_RULE % ("add", "", "drop"),
        RICH_RULE % ("remove", "", "drop"),
        RICH_RULE % ("remove", "priority=32123", "accept"),
    ),
    Firewall(
        "ufw",
        "managed by clusterctl",
        "ufw allow 22/tcp && ufw --force enable && systemctl enable ufw",
        "ufw reload",
        "ufw show added",
        UFW_RULE % "allow",
        UFW_RULE % "deny",
        UFW_RULE % "delete deny",
        UFW_RULE % "delete allow",
    ),
]


@pytest.fixture(scope="module", name="firewall", params=FIREWALLS, ids=lambda firewall: firewall.name)
def each_firewall(request):
    return request.param


@pytest.fixture(scope="module", name="lab")
def nodes_behind_a_firewall(firewall, tmp_path_factory):
    lab = product.Lab("behind-" + firewall.name, tmp_path_factory.mktemp("lab"))
    lab.run("down", check=False)
    try:
        lab.up(len(NODES))
        with ThreadPoolExecutor() as pool:
            list(
                pool.map(
                    lambda node: sh(lab, node, PIN_MIRRORS + INSTALL + firewall.name + " && " + firewall.start), NODES
                )
            )
        sh(lab, "node1", firewall.allow, port=7946)
        yield lab
    finally:
        lab.run("down")


controller = product.running_controller()


def network(lab):
    return str(ipaddress.ip_interface(lab.address("node1") + "/24").network)


def sh(lab, node, command, port=None):
    try:
        return lab.sh(node, command.format(net=network(lab), port=port) if port else command)
    except subprocess.CalledProcessError as error:
        raise AssertionError(error.stdout[-2000:] + error.stderr[-2000:]) from error


def rules(lab, firewall, node):
    return sorted(filter(None, sh(lab, node, firewall.rules).splitlines()))


def ours(lab, firewall, node):
    return [rule for rule in rules(lab, firewall, node) if firewall.mark in rule]


def notices(answer):
    return {
        warning["node"]: warning["message"] for warning in answer["warnings"] if warning["code"] == "firewall_ports"
    }


def test_the_check_names_the_ports_or_refuses_those_that_stay_closed(lab, c, firewall):
    c.rest("PATCH", "/v1/nodes/node2", {"spec": {"host_group": "service-worker"}}, status=200)
    found = notices(c.do("check", NODES))
    assert found["node2"] == f"the commission opens {WORKER_PORTS} to {network(lab)} in {firewall.name}"
    assert all(port in found["node1"] for port in ("2377/tcp", "2379-2380/tcp", "IP protocol 112"))
    for variables, refusal in (
        ({"base_open_ports": False}, "of node1 are closed to node2"),
        ({"base_cluster_networks": [lab.address("node1")]}, f"which leaves out node2 ({lab.address('node2')})"),
    ):
        job = c.do("check", NODES, state="failed", vars=variables)
        assert refusal in job["nodes"][0]["message"], c.explain(job)
    assert not ours(lab, firewall, "node1")


def test_the_plan_names_the_ports(lab, c, firewall):
    shown = " ".join(c.cli("node", "commission", *NODES, "--plan").stdout.split())
    assert f"node2: the commission opens {WORKER_PORTS} to {network(lab)} in {firewall.name}" in shown


def test_a_port_that_the_operator_denies_stops_the_commission_and_the_undo_closes_the_others(lab, c, firewall):
    sh(lab, "node2", firewall.deny, port=4789)
    before = rules(lab, firewall, "node2")
    job = c.do("commission", NODES, state="failed")
    assert "the port 4789/udp of node2 is closed to node1, even after" in job["nodes"][1]["message"], c.explain(job)
    assert c.lifecycle("node1") == "Allocated", c.explain(job)
    assert rules(lab, firewall, "node2") == before


def test_a_node_that_comes_later_changes_no_other(lab, c, firewall):
    sh(lab, "node2", firewall.undo_deny, port=4789)
    before = rules(lab, firewall, "node1")
    c.do("commission", ["node2"])
    assert rules(lab, firewall, "node1") == before and ours(lab, firewall, "node2")


def test_only_the_network_of_the_cluster_gets_in(lab):
    def connects(source, port):
        script = (
            f"import socket; socket.create_connection(('{lab.address('node1')}', {port}), 2, ('{source}', 0));"
            " print('yes')"
        )
        return lab.sh("node2", f'python3 -c "{script}"', check=False) == "yes"

    sh(lab, "node1", f"ip route add {STRANGER} dev eth0")
    sh(lab, "node2", f"ip address add {STRANGER}/32 dev lo")
    assert [connects(lab.address("node2"), 2377), connects(STRANGER, 22), connects(STRANGER, 2377)] == [
        True,
        True,
        False,
    ]


@pytest.mark.parametrize("protocol, arrives", [(50, True), (112, True), (253, False)])
def test_encrypted_overlays_and_the_virtual_address_get_in(lab, protocol, arrives):
    raw = f"import socket, time; raw = socket.socket(socket.AF_INET, socket.SOCK_RAW, {protocol}); raw.settimeout(3)"
    send = f"for _ in range(15): raw.sendto(b'a test of the firewall', ('{lab.address('node1')}', 0)); time.sleep(0.1)"
    receive = "while b'a test' not in raw.recv(99): pass\nprint('yes')"
    with ThreadPoolExecutor() as pool:
        heard = pool.submit(lab.sh, "node1", f'timeout 20 python3 -c "{raw}\n{receive}"', check=False)
        for _ in range(10):
            if not heard.done():
                sh(lab, "node2", f'python3 -c "{raw}\n{send}"')
    assert (heard.result() == "yes") is arrives


def containers_reach_each_other(lab):
    """Each node's container pings the other's over the overlay network."""
    container = "$(docker ps -qf name=echo)"
    addresses = [
        lab.sh(node, "docker inspect -f '{{.NetworkSettings.Networks.shop.IPAddress}}' " + container, check=False)
        for node in NODES
    ]
    return (
        all(addresses)
        and addresses[0] != addresses[1]
        and all(
            "1 packets received"
            in lab.sh(node, f"docker exec {container} /busybox ping -c 1 -W 2 {address}", check=False)
            for node, address in zip(NODES, reversed(addresses))
        )
    )


def test_containers_reach_each_other_after_a_reload_and_a_reboot(lab, c, firewall):
    real_cluster.give_image(lab, *NODES)
    sh(lab, "node1", "docker network create -d overlay shop")
    real_cluster.create(lab, "echo", "--mode global --network shop")
    c.until(lambda: containers_reach_each_other(lab), 60, "traffic after the commission")
    for node in NODES:
        sh(lab, node, firewall.reload)
    c.until(lambda: containers_reach_each_other(lab), 60, "traffic after the reload")
    for node in NODES:
        lab.run("reboot", node)
    c.until(lambda: containers_reach_each_other(lab), 120, "traffic after the reboot")
    job = c.do("verify", NODES)
    assert not [
        warning for warning in job["warnings"] if warning["code"] in ("port_closed", "drifted", "firewall_failed")
    ]
    assert all(ours(lab, firewall, node) for node in NODES)
    sh(lab, "node1", "docker service rm echo")


def test_an_update_restores_a_rule_but_opens_an_older_node_only_on_request(lab, c, firewall):
    complete = rules(lab, firewall, "node2")
    sh(lab, "node2", firewall.delete_ours, port=4789)
    job = c.do("verify", ["node2"], state="failed")
    assert f"an update would open 4789/udp to {network(lab)} in {firewall.name}" in str(job["warnings"]), job[
        "warnings"
    ]
    assert c.changed(c.do("update", NODES, allow_outage=True)["id"]) == {"node2": {"base"}}
    assert rules(lab, firewall, "node2") == complete
    # An earlier release has left neither rules nor a note.
    sh(lab, "node2", firewall.delete_ours + "; rm /var/lib/clusterctl-node/firewall.json", port=4789)
    assert c.changed(c.do("update", ["node2"])["id"]) == {} and rules(lab, firewall, "node2") != complete
    c.do("update", ["node2"], vars={"base_open_ports": True})
    assert rules(lab, firewall, "node2") == complete


def test_a_promotion_opens_the_ports_of_a_manager_and_a_demotion_closes_them(lab, c, firewall):
    of_worker = rules(lab, firewall, "node2")
    c.do("promote", ["node2"], force=True)
    assert all(port in str(ours(lab, firewall, "node2")) for port in ("2377", "2379"))
    c.do("demote", ["node2"], force=True)
    assert rules(lab, firewall, "node2") == of_worker


LAYOUT = """
import ansible.module_utils, pathlib, sys
top = pathlib.Path(sys.argv[1])
ansible.module_utils.__path__ += [str(top / "playbooks/plugins/module_utils"), str(top / "roles/volplugin/module_utils")]
from ansible.module_utils.volplugin_layout import firewall
scripts = {name.replace("-", "_"): (top / "roles/volplugin/files" / name).read_text() for name in ("firewall", "firewall-watch")}
parts = firewall(dict(scripts, networks=[sys.argv[2]], etcd_port=2389, peer_port=2390, api_port=9005))
for file in parts["files"]:
    print("install -D -m %(mode)s /dev/stdin %(path)s <<'END'\\n%(content)sEND" % file)
print("systemctl daemon-reload; systemctl start", *(unit["name"] for unit in parts["units"]))
"""


def test_the_chain_that_guards_the_store_of_volplugin_comes_back(lab, c, firewall):
    """Lays down only the role's firewall files, which need no volplugin."""
    guarded = "/usr/local/lib/clusterctl-volplugin/firewall check && iptables -C FORWARD -j DOCKER-USER && echo yes"
    sh(
        lab,
        "node1",
        subprocess.check_output([sys.executable, "-B", "-c", LAYOUT, product.ROOT, network(lab)], text=True),
    )
    for command in (firewall.reload, "systemctl restart " + firewall.name):
        sh(
            lab, "node1", command + " && " + firewall.rules
        )  # firewalld lists its rules only after it has emptied iptables.
        c.until(lambda: lab.sh("node1", guarded, check=False) == "yes", 40, "the chain after " + command)
    sh(lab, "node1", "systemctl stop 'clusterctl-volplugin-*'; rm -r /etc/clusterctl-volplugin")


def test_a_decommission_leaves_only_the_rules_of_the_operator(lab, c, firewall):
    sh(lab, "node2", firewall.allow, port=4789)
    theirs = {node: [rule for rule in rules(lab, firewall, node) if firewall.mark not in rule] for node in NODES}
    assert "7946" in str(theirs["node1"]) and "4789" in str(theirs["node2"])
    sh(lab, "node2", "systemctl stop firewalld" if firewall.name == "firewalld" else "ufw disable")
    c.do("decommission", NODES, force=True)
    assert (
        lab.sh("node2", "firewall-cmd --state 2>&1; ufw status 2>&1", check=False).count(
            "not running" if firewall.name == "firewalld" else "inactive"
        )
        == 1
    )
    sh(lab, "node2", firewall.start)
    assert {node: rules(lab, firewall, node) for node in NODES} == theirs
