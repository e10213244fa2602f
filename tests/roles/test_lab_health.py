"""Check and verify on real nodes that look healthy and do not work.

The tests share one cluster and stand in the order in which they use it.
"""

from typing import Any, Dict, Iterator, List

import pytest
from harness import Lab

pytestmark = pytest.mark.lab

MANAGERS = ["node1", "node2", "node3"]
RECORDED = {node: {"clusterctl_recorded": {"swarm": "", "etcd": ""}} for node in MANAGERS}
OVERLAY_CLOSED = (
    "iptables -A INPUT -p udp --dport 4789 -j REJECT; for p in tcp udp; do iptables -A INPUT -p $p --dport 7946 -j"
    " DROP; done"
)
OPEN = "iptables -F INPUT"
SITE_NETWORK = (
    "ip link add lan0 type veth peer name lan1; ip link set lan0 up; ip link set lan1 up; ip address add %s dev lan0"
)


@pytest.fixture(scope="module", name="nodes")
def fresh_nodes() -> Iterator[Lab]:
    lab = Lab("health")
    lab.begin()
    yield lab
    lab.end()


def messages(run: Any, fact: str) -> Dict[str, List[str]]:
    return {node: [one["message"] for one in found] for node, found in run.facts(fact).items() if found}


def warnings(run: Any, service: str, node: str) -> Dict[str, str]:
    return {one["code"]: one["message"] for one in run.facts("clusterctl_service_" + service)[node]["warnings"]}


def on_worker(nodes: Lab, playbook: str, **variables: Any) -> Any:
    """Runs the playbook for the engine of node4 alone."""
    return nodes.play(playbook, nodes.inventory(["node4"], MANAGERS, clusterctl_only_services=["docker"], **variables))


def test_the_check_of_a_new_cluster_names_closed_ports_pools_and_disks(nodes: Lab) -> None:
    nodes.on("node2", "apt-get install -y iptables; iptables -A INPUT -p tcp --dport 2380 -j DROP; " + OVERLAY_CLOSED)
    nodes.on("node3", SITE_NETWORK % "10.253.0.5/24" + "; echo '/dev/sdz1 /var/lib/etcd ext4 nofail 0 2' >>/etc/fstab")
    nodes.on("node4", "ip link set eth0 mtu 1400")
    run = nodes.play(
        "check", nodes.inventory(nodes.everyone(), initiator="node1", swarm_address_pools=["10.253.0.0/16"])
    )
    nodes.on("node2", OPEN)
    nodes.on("node3", "sed -i /sdz1/d /etc/fstab")
    nodes.on("node4", "ip link set eth0 mtu 1500")
    assert messages(run, "clusterctl_problems") == {
        "node1": ["the address pool 10.253.0.0/16 overlaps the route 10.253.0.0/24 of node3"],
        "node2": [
            "the port 2380/tcp of node2 is closed to node1, node3",
            "the ports 7946/tcp, 7946/udp, 4789/udp of node2 are closed to node1, node3",
        ],
        "node3": [
            "/etc/fstab names /var/lib/etcd, which is not mounted, so /var/lib/etcd/clusterctl is on another disk"
        ],
    }, run.output
    assert "eth0 has 1400" in messages(run, "clusterctl_warnings")["node4"][0]


def test_a_new_swarm_gets_a_pool_that_misses_the_routes(nodes: Lab) -> None:
    check, _site, verify = [run.must() for run in nodes.commission(MANAGERS)]
    assert nodes.on("node1", "docker network inspect ingress -f '{{(index .IPAM.Config 0).Subnet}}'") == "10.248.0.0/24"
    assert not messages(check, "clusterctl_warnings") and not any(warnings(verify, "docker", node) for node in MANAGERS)
    assert nodes.on("node1", "pgrep -fc 'SO_PEERCRE[D]' || true") == "0"


def test_one_more_node_is_tried_in_both_directions(nodes: Lab) -> None:
    nodes.on("node4", "apt-get install -y iptables; " + OVERLAY_CLOSED)
    nodes.on(
        "node1",
        "iptables -A INPUT -s %s -p tcp -m multiport --dports 2377,7946 -j DROP" % nodes.hosts["node4"]["ansible_host"],
    )
    run = nodes.play("check", nodes.inventory(["node4"], MANAGERS))
    for node in ("node1", "node4"):
        nodes.on(node, OPEN)
    assert messages(run, "clusterctl_problems") == {
        "node4": [
            "the ports 7946/tcp, 7946/udp, 4789/udp of node4 are closed to node1",
            "the port 2377/tcp of node1 is closed to node4",
        ]
    }, run.output
    assert messages(run, "clusterctl_warnings") == {"node4": ["the port 7946/tcp of node1 is closed to node4"]}


def test_user_namespaces_and_a_linked_data_folder_work(nodes: Lab) -> None:
    nodes.on("node4", "mkdir -p /srv; ln -sfn /var/lib/docker /srv/docker")
    for run in nodes.commission(
        ["node4"], MANAGERS, docker_data_root="/srv/docker/", docker_daemon_options={"userns-remap": "default"}
    )[1:]:
        assert not run.must().unhealthy()
    nodes.on("node4", "docker swarm leave")
    nodes.play("site", nodes.inventory(["node4"], MANAGERS)).must()


def test_a_closed_port_of_a_running_cluster_is_a_fault_that_refuses_no_update(nodes: Lab) -> None:
    nodes.on("node3", "iptables -A INPUT -p udp --dport 4789 -j DROP")
    runs = [
        nodes.play("verify", nodes.inventory(nodes.everyone())),
        nodes.play("check", nodes.inventory(["node3"], MANAGERS[:2], node_vars=RECORDED)),
    ]
    nodes.on("node3", OPEN)
    for run, senders in zip(runs, ("node1, node2", "node1")):
        assert messages(run.must(), "clusterctl_warnings") == {
            "node3": ["the port 4789/udp of node3 is closed to " + senders]
        }
        assert run.facts("clusterctl_warnings")["node3"][0]["fault"] and "4789/udp" in run.output


def test_drift_is_a_warning_and_a_difference(nodes: Lab) -> None:
    drift = {"docker_log_max_size": "10m", "etcd_client_port": 2479, "base_endpoint_alias": "other", "service_vip": ""}
    inventory = nodes.inventory(MANAGERS, node_vars=dict.fromkeys(MANAGERS, drift))
    run = nodes.play("verify", inventory).must()
    assert warnings(run, "docker", "node1") == {
        "drifted": "an update would write /etc/docker/daemon.json, restart docker.service"
    }
    assert all("would write" in warnings(run, service, "node2")["drifted"] for service in ("base", "etcd", "ucarp"))
    found = on_worker(nodes, "check", clusterctl_compare=True, docker_log_max_size="10m")
    assert messages(found, "clusterctl_differences") == {
        "node4": ["to do: write /etc/docker/daemon.json, restart docker.service"]
    }


def test_forwarding_and_firewall_rules_are_repaired(nodes: Lab) -> None:
    nodes.on(
        "node4",
        (
            "echo net.ipv4.ip_forward=0 >/etc/sysctl.d/99-hardening.conf; sysctl -p /etc/sysctl.d/99-hardening.conf;"
            " iptables -F; iptables -t nat -F"
        ),
    )
    message = on_worker(nodes, "verify").unhealthy()["node4"]["docker"]
    assert "forwarding is off" in message and "missing from FORWARD, PREROUTING, POSTROUTING" in message
    on_worker(nodes, "site").must()
    nodes.on("node4", "/lib/systemd/systemd-sysctl --prefix=net.ipv4.ip_forward")  # A boot does the same.
    on_worker(nodes, "verify").must()
    assert on_worker(nodes, "site").must().changed() == {}


def test_a_container_is_started_and_nothing_of_it_stays(nodes: Lab) -> None:
    nodes.on("node4", "tar -C /etc -c hostname | docker import -c 'ENTRYPOINT [\"/missing\"]' - empty")
    since = nodes.on("node4", "date +%s")
    on_worker(nodes, "verify").must()
    # `--until 0s` would leave out the events of the current second.
    assert (
        nodes.on(
            "node4",
            "docker events --since %s --until $(date +%%s.%%N) -f event=die --format '{{.Actor.Attributes.exitCode}}'"
            % since,
        )
        == "0"
    )
    nodes.on("node4", "ip link delete docker0")
    assert "bridge docker0 is gone" in on_worker(nodes, "verify").unhealthy()["node4"]["docker"]
    nodes.on("node4", "systemctl restart docker; mount --bind /bin/false $(command -v runc)")
    assert "a container does not start" in on_worker(nodes, "verify").unhealthy()["node4"]["docker"]
    assert (
        nodes.on("node4", "umount $(command -v runc); docker ps -aq; docker volume ls -q; systemctl restart docker")
        == ""
    )


def test_a_full_or_missing_data_disk_is_unhealthy(nodes: Lab) -> None:
    nodes.on("node4", "mkdir -p /mnt/data; mount -t tmpfs -o size=64m,nr_inodes=2000 data /mnt/data")
    small = {"docker_data_root": "/mnt/data/docker", "docker_daemon_options": {"storage-driver": "vfs"}}
    on_worker(nodes, "site", **small).must()
    nodes.on("node4", "head -c 99M /dev/zero >/mnt/data/filler || true")
    assert "is full: less than 32 MB are free" in on_worker(nodes, "verify", **small).unhealthy()["node4"]["docker"]
    nodes.on("node4", "systemctl stop docker.socket docker; umount -l /mnt/data; systemctl start docker")
    assert "/mnt/data is not mounted" in on_worker(nodes, "verify", **small).unhealthy()["node4"]["docker"]
    assert "/mnt/data is not mounted" in messages(on_worker(nodes, "check", **small), "clusterctl_problems")["node4"][0]


def test_a_peer_that_is_down_closes_no_port(nodes: Lab) -> None:
    nodes.lab("kill", "node1")
    run = nodes.play("verify", nodes.inventory(["node2", "node3"], ["node1"], clusterctl_only_services=["etcd"]))
    nodes.lab("start", "node1")
    assert not messages(run.must(), "clusterctl_warnings")
