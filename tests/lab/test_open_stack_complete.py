"""One cluster of Debian 13 has every service that needs no licence, and each is seen to work. The tests run in order.

Other files test each service in depth, on Debian 12.
"""

import json
import sys

import pytest

import etcd_archives
import open_stack
import product
import real_cluster
from open_stack import MANAGERS, NODES, REPLICAS
from site_server import Site, needs_s3

sys.path.append(str(product.ROOT / "tests" / "contract"))

from volplugin_archive import (
    POLICY,
    SERVE_SHARE,
    SHARE,
    SHARE_FOLDER,
    Archive,
)  # noqa: E402  pylint: disable=wrong-import-order

pytestmark = [pytest.mark.full, needs_s3]

WORKER = "node6"

lab = product.running_lab("complete", nodes=7, releases="trixie")
controller = product.running_controller(imported=False)


def run_box(lab, options, command):
    return lab.sh(WORKER, f"docker run --rm --network none {options} {open_stack.image(lab)} /busybox {command}")


def test_a_commission_makes_every_service_healthy(lab, c, tmp_path_factory):
    site, volplugin = Site(lab, "node7"), Archive("git-3865691")
    lab.sh(WORKER, SERVE_SHARE)
    open_stack.describe_cluster(lab, c, site)
    settings = {
        **etcd_archives.variables(lab, tmp_path_factory.mktemp("etcd")),
        **volplugin.variables(),
        "volplugin_archive": site.serve_by_https(volplugin.path, *MANAGERS, WORKER),
        "volplugin_policies": {"shared": POLICY},
        "volplugin_trials": {"shared": {"mount": SHARE}},
        "vip_provider": "keepalived",
        "slices_enabled": True,
        "slices_workload_memory": "200M",
    }
    c.rest("PATCH", "/v1/globals", {"vars": settings}, status=200)
    c.do("commission", NODES)
    found = {
        (name, service["healthy"]) for node in NODES for name, service in c.node(node)["status"]["services"].items()
    }
    assert found == {
        (name, True)
        for name in "base slices docker registry etcd volplugin ucarp swarm distribution registry_vip haproxy_agent haproxy".split()
    }
    open_stack.run_web(lab, c)


def test_an_update_has_nothing_to_do(c):
    job = c.do("update", ["node1", "node4", WORKER])
    assert all(node["up_to_date"] for node in job["nodes"]), json.dumps(job["nodes"])


def test_etcd_runs_from_the_archive(lab):
    assert {etcd_archives.program(lab, node) for node in MANAGERS} == {etcd_archives.HOME + "/etcd"}
    real_cluster.both_say(lab, "node1", MANAGERS)


def test_the_slices_limit_containers_and_hold_the_services(lab):
    for size, code in (("50M", "0"), ("300M", "137")):
        assert run_box(lab, "", f"dd if=/dev/zero of=/dev/null bs={size} count=1; echo $?") == code
    for name in ("dockerd", "containerd"):
        assert "/clusterctl.slice/" in lab.sh(WORKER, f"cat /proc/$(pgrep -x {name})/cgroup")


def test_a_container_writes_to_a_volume_of_volplugin(lab):
    lab.sh(WORKER, f"docker volume create -d volcontiv shared/data --opt mount={SHARE}")
    run_box(lab, "-v shared/data:/data", "sh -c 'echo kept >/data/note'")
    assert lab.sh(WORKER, f"cat {SHARE_FOLDER}/note") == "kept"
    assert len([pid for node in MANAGERS for pid in lab.sh(node, "pgrep -x volsupervisor", check=False).split()]) == 1


def test_a_reboot_of_the_holder_moves_the_address_of_keepalived_and_haproxy_answers_there(lab, c):
    [before] = real_cluster.holders(lab, MANAGERS)
    c.do("reboot", [before])
    [after] = real_cluster.holders(lab, MANAGERS)
    assert after != before and lab.sh(after, "pgrep -x keepalived") and not c.conditions(before)
    c.until(
        lambda: open_stack.states_in_haproxy(lab, before) == {"managers": "UP", "port-8080": "UP"},
        120,
        "the manager takes requests again",
    )
    assert open_stack.through_haproxy(lab).ask() == ""


def test_the_address_of_the_registry_moves_when_its_replica_stops(lab, c):
    [holder] = open_stack.holders(lab)
    open_stack.push(lab, "node1", "before:1")
    lab.sh(holder, "systemctl stop clusterctl-registry")
    c.until(
        lambda: open_stack.holders(lab) == [name for name in REPLICAS if name != holder]
        and not open_stack.at_registry(lab).ask(),
        60,
        "the other replica answers",
    )
    assert lab.sh("node2", "docker pull -q " + open_stack.image(lab, "before:1"))
    open_stack.push_and_pull(lab, "after:1")
    lab.sh(holder, "systemctl start clusterctl-registry")


def test_a_decommission_of_each_kind_of_node_leaves_nothing(lab, c):
    leaving = ["node3", "node5", WORKER]
    c.do("decommission", leaving, force=True)
    for node in leaving:
        # A cleanup never stops a slice, so systemd keeps the empty one until the next boot.
        assert (
            lab.sh(
                node,
                (
                    "systemctl show --value -p TasksCurrent -p FragmentPath clusterctl.slice && systemctl stop"
                    " clusterctl.slice"
                ),
            )
            == "0"
        )
        assert not product.leftovers(lab, node)
    assert lab.sh(WORKER, f"cat {SHARE_FOLDER}/note") == "kept"
