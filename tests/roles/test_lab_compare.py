"""States made by hand on real nodes.

A comparison names each of them and changes nothing; after a converge it names nothing.
"""

import pytest

pytestmark = pytest.mark.lab

ETCDCTL = "set -a; . /etc/etcd/etcdctl.env; "
IMPATIENT = {"ucarp_verify_wait": 4, "swarm_verify_wait": 4, "etcd_verify_wait": 4}

# Each row holds a node, what is done there, and the service and words that must name it.
STATES = {
    "edited files": [
        ("node1", "echo '# edited' >>/etc/etcd/etcd.yml", "etcd", "write /etc/etcd/etcd.yml, restart etcd.service"),
        ("node2", "echo '# edited' >>/usr/local/lib/clusterctl-ucarp/vip-up", "ucarp", "vip-up"),
        ("node2", "chmod 644 /etc/etcd/member.key", "etcd", "mode or owner of /etc/etcd/member.key"),
        ("node3", "grep -v ' node1$' /etc/hosts >/tmp/hosts; cat /tmp/hosts >/etc/hosts", "base", "block hosts"),
        (
            "node4",
            "echo '{}' >/etc/docker/daemon.json",
            "docker",
            "to do: write /etc/docker/daemon.json, restart docker.service",
        ),
    ],
    "stopped units, removed members and a removed package": [
        ("node1", "systemctl stop clusterctl-ucarp-watchdog", "ucarp", "clusterctl-ucarp-watchdog.service is inactive"),
        ("node2", "dpkg --remove --force-depends procps", "base", "install the package procps"),
        (
            "node3",
            ETCDCTL + "etcdctl member remove $(etcdctl member list | awk -F, '/node3/ {print $1}') || true",
            "etcd",
            "not a member",
        ),
        ("node4", "docker swarm leave", "swarm", "not in a swarm"),
    ],
}


def compare(lab, **more):
    run = lab.play("check", lab.inventory(lab.everyone(), clusterctl_compare=True, **more))
    assert run.changed() == {}
    return run


def differences(run):
    facts = run.must().facts("clusterctl_differences")
    assert len(facts) == 4
    return {
        (node, one["service"]): " ".join(other["message"] for other in found if other["service"] == one["service"])
        for node, found in facts.items()
        for one in found
    }


def test_a_new_cluster_has_no_differences(cluster):
    assert differences(compare(cluster)) == {}


@pytest.mark.parametrize("name", STATES)
def test_a_comparison_names_what_a_converge_then_changes(cluster, name):
    for node, script, _service, _words in STATES[name]:
        cluster.on(node, script)
    found = differences(compare(cluster, **IMPATIENT))
    assert set(found) == {(node, service) for node, _script, service, _words in STATES[name]}, found
    for node, _script, service, words in STATES[name]:
        assert words in found[node, service]
    changed = cluster.converge().must().changed_services()
    assert {(node, service) for node, services in changed.items() for service in services} == set(found)
    assert differences(compare(cluster)) == {}


def test_a_stopped_engine_is_seen_although_asking_it_starts_it(cluster):
    cluster.on("node4", "systemctl stop docker.service")
    assert "docker.service" in differences(compare(cluster))["node4", "docker"]
    cluster.converge().must()


def test_changed_variables_and_a_due_certificate_are_differences(cluster):
    variables = {
        "node1": {"etcd_cert_renew_days": 2000},
        "node2": {"ucarp_advskew": 7},
        "node4": {"docker_log_max_size": "1m"},
    }
    found = differences(compare(cluster, node_vars=variables))
    assert (
        set(found) == {("node1", "etcd"), ("node2", "ucarp"), ("node4", "docker")} and "renew" in found["node1", "etcd"]
    )


def test_a_foreign_address_and_a_full_disk_are_problems(cluster):
    address = cluster.variables["service_vip"] + "/32 dev eth0"
    cluster.on(
        "node4",
        (
            f"ip address add {address}; mkdir -p /tmp/lib; mount --rbind /var/lib /tmp/lib; mount --make-rprivate"
            " /tmp/lib;mount -t tmpfs -o size=1m full /var/lib; ln -s /tmp/lib/* /var/lib/; head -c 2M /dev/zero"
            " >/var/lib/filler || true"
        ),
    )
    try:
        run = compare(cluster, **IMPATIENT)
    finally:
        cluster.on("node4", f"ip address delete {address}; umount /var/lib; umount -l /tmp/lib")
    codes = {node: [problem["code"] for problem in found] for node, found in run.facts("clusterctl_problems").items()}
    assert codes.pop("node4") == ["disk_full"]
    assert sorted(codes.values()) == [[], ["ucarp_vip_taken"], ["ucarp_vip_taken"]], "the holder does not ask"
    assert all("answer" in run.unhealthy()[node]["ucarp"] for node in codes)
