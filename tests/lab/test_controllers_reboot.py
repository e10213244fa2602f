"""Three controllers run on the three managers, and reboot their own machines.

A global service in host mode answers at the virtual address.
"""

import re

import pytest

import package_build
import product
from controller_group import NODES, ask, roles, wait_for_the_group
from onlookers import Load
from real_cluster import both_say
from slow_services import Stack, Tasks, give_image

pytestmark = pytest.mark.full

until = product.Product.until


def install(lab):
    for node in NODES:
        package_build.install(lab, node)
    with open(lab.settings["LAB_SSH_KEY"], "rb") as key:
        lab.feed("node1", "umask 077; cat >/root/.ssh/id_ed25519", key.read())
    lab.sh(
        "node1",
        (
            f"clusterctl cluster init --vip {lab.vip} && clusterctl discover ops@{lab.address('node1')}-13 --host-group"
            " service-master --yes && clusterctl node commission --host-group=service-master --yes"
        ),
    )
    join = re.search(r"clusterctl controller join .*", lab.sh("node1", "clusterctl controller enable"))[0]
    for node in NODES[1:]:
        lab.sh(node, join)
    wait_for_the_group(lab)


@pytest.fixture(scope="module", name="lab")
def three_managers_with_controllers(tmp_path_factory):
    lab = product.Lab("own-machines", tmp_path_factory.mktemp("lab"), product.HOST_RELEASE)
    try:
        lab.up(len(NODES))
        install(lab)
        yield lab
    finally:
        lab.run("down")


@pytest.fixture(name="stack")
def global_service_in_host_mode(lab):
    give_image(lab, *NODES)
    with Tasks(lab) as tasks:
        stack = Stack(lab, tasks, {"proxy": {"mode": "global"}})
        stack.host_ports["proxy"] = 8080
        stack.deploy()
        stack.wait_until_whole(len(NODES))
        yield stack


def boots(lab):
    return {lab.sh(node, "cat /proc/sys/kernel/random/boot_id") for node in NODES}


def test_a_reboot_of_all_takes_the_leader_last_and_fails_no_request(lab, stack):
    before, listed = boots(lab), roles(lab)
    leader = min(listed, key=listed.get)
    with Load("proxy", [lab.vip + ":8080"], "/", tls=False) as load:
        job = lab.sh("node1", "clusterctl node reboot --all --yes --detach -o name")
        until(lambda: ask(lab, "job inspect " + job).get("ended"), 1200, "the end of the job")
    print(load)
    wait_for_the_group(lab)
    record = ask(lab, "job inspect " + job)
    assert record["state"] == "succeeded", record
    assert [stage["nodes"] for stage in record["stages"] if stage["name"] == "reboot"][-1] == [leader]
    assert roles(lab)[leader] == "standby" and not before & boots(lab)
    assert load.failures() == []
    stack.wait_until_whole(len(NODES))
    both_say(lab, "node1", NODES)
