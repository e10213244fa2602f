"""A swarm that was made by hand is adopted while it serves, and is then managed.

In order: every test builds on the one before.
"""

import contextlib
import json

import pytest

import by_hand
import product
import real_cluster
from by_hand import MANAGERS, MEMBERS

pytestmark = pytest.mark.full

FOLDER = "/var/lib/clusterctl-node"

lab = product.running_lab("adopt", nodes=6)


@pytest.fixture(scope="module", name="c")
def controller_beside_a_swarm(lab, tmp_path_factory):
    controller = product.Product(lab, tmp_path_factory.mktemp("c"))
    by_hand.build(lab)
    controller.until(lambda: by_hand.serves(lab), 120, "the stack serves")
    controller.start()
    yield controller
    controller.stop()


@contextlib.contextmanager
def undisturbed(lab, nodes=tuple(MEMBERS)):
    """No request fails within the block, and processes, settings, labels and availabilities are the same after it."""
    before = by_hand.state(lab, nodes)
    with by_hand.Requests(lab) as requests:
        yield
    print("%d requests" % len(requests.answers))
    assert requests.answers and set(requests.answers) == {""}
    assert by_hand.state(lab, nodes) == before


def adopt(lab, c):
    said = c.cli("cluster", "adopt", lab.address("node1"), "--yes", code=None)
    return said.returncode, said.stdout + said.stderr


def allocated(c):
    return sorted(
        node["name"]
        for node in c.rest("GET", "/v1/nodes", status=200)["nodes"]
        if node["status"]["lifecycle"] == "Allocated"
    )


def stages(job):
    return [stage["name"] for stage in job["stages"]]


def test_the_check_points_to_the_adoption(lab, c):
    c.cli("node", "add", "node4", "--addr", lab.address("node4"), "--host-group", "service-master")
    assert "clusterctl cluster adopt " + lab.address("node1") in json.dumps(
        c.do("check", ["node4"], state="failed")["problems"]
    )
    c.cli("node", "rm", "node4", "--yes")


def test_the_members_that_answer_are_adopted_and_the_other_is_named(lab, c):
    lab.sh("node5", "systemctl stop ssh.socket ssh.service", check=False)
    try:
        with undisturbed(lab):
            _code, said = adopt(lab, c)
    finally:
        lab.sh("node5", "systemctl start ssh.service")
    assert allocated(c) == MEMBERS[:4], said
    assert "node5" in said and "swarm_unlock_key" in said
    assert lab.sh("node5", "ls -d " + FOLDER, check=False) == ""
    assert c.node("node3")["status"]["applied"]["availability"] == "pause"


def test_the_other_is_adopted_later(lab, c):
    with undisturbed(lab):
        code, said = adopt(lab, c)
    assert code == 0 and allocated(c) == MEMBERS, said
    assert json.loads(lab.sh("node5", "cat %s/note.json" % FOLDER))["host_group"] == "service-worker"
    assert not [
        path for path in c.state.rglob("*") if path.is_file() and by_hand.PASSWORD.encode() in path.read_bytes()
    ]


def test_the_first_update_disturbs_nothing_and_the_second_only_compares(lab, c):
    with undisturbed(lab):
        assert not {"handover", "drain"} & set(stages(c.do("update", MEMBERS)))
        assert stages(c.do("update", MEMBERS)) == ["check"]
    assert all(service["healthy"] for node in MEMBERS for service in c.node(node)["status"]["services"].values())


def test_even_a_forced_converge_restarts_nothing(lab, c):
    with undisturbed(lab):
        c.do("update", ["node2", "node5"], always=True, drain="never")


def test_etcd_and_the_address_are_added_later(lab, c):
    c.cli("global", "set", "etcd_provider=clusterctl", "service_vip=" + lab.vip)
    with undisturbed(lab):
        assert "drain" not in stages(c.do("update", MEMBERS))
    real_cluster.both_say(lab, "node1", MANAGERS)
    assert len(real_cluster.holders(lab, MANAGERS)) == 1


def test_maintenance_works(lab, c):
    c.cli("node", "maintenance", "enter", "node2", "--yes")
    assert real_cluster.swarm(lab, "node1")["node2"][0] == "Drain"
    c.cli("node", "maintenance", "exit", "node2")
    assert real_cluster.swarm(lab, "node1")["node2"][0] == "Active"


def test_a_bare_machine_becomes_a_manager_with_the_settings_that_were_found(lab, c):
    c.cli("node", "add", "node6", "--addr", lab.address("node6"), "--host-group", "service-master")
    with undisturbed(lab):
        c.do("commission", ["node6"])
    real_cluster.both_say(lab, "node1", MANAGERS + ["node6"])
    assert json.loads(lab.sh("node6", "cat /etc/docker/daemon.json")).items() >= by_hand.SETTINGS.items()


def test_an_engine_that_is_not_enabled_comes_back_from_a_reboot(lab, c):
    job = c.do(
        "reboot", ["node5"], state="failed", accept_downtime=True
    )  # cron has no restart policy and no port, so it is not run again.
    assert job["nodes"][0]["state"] == "failed" and job["error"].startswith(
        "the container cron has not come back on node5: it is stopped"
    )
    c.until(lambda: by_hand.serves(lab), 120, "the stack serves again")
    lab.sh("node5", "docker start cron")


def test_a_decommission_leaves_the_engine_and_all_volumes(lab, c):
    lab.sh(
        "node5", "docker volume create later; docker run -d --name newer --stop-timeout 1 box:1 /busybox sleep 100000"
    )
    kept = (
        "systemctl show -p MainPID docker; docker inspect -f '{{.State.Pid}}' cron newer; docker volume ls -q; md5sum"
        " /etc/docker/daemon.json"
    )
    c.cli("cluster", "update", "--guards", "off")
    c.until(lambda: not lab.sh("node5", "docker volume ls -qf label=clusterctl.guard"), 120, "the guards are lifted")
    before = lab.sh("node5", kept)
    c.do("decommission", ["node5"], accept_downtime=True)
    assert lab.sh("node5", kept) == before and {"later", "spool"} <= set(before.split())
    assert (
        "node5" not in real_cluster.swarm(lab, "node1")
        and lab.sh("node5", "docker info -f '{{.Swarm.LocalNodeState}}'") == "inactive"
    )
    assert (
        lab.sh("node5", "ls %s/before.json %s/note.json %s/services" % ((FOLDER,) * 3), check=False).replace(
            FOLDER + "/services:", ""
        )
        == ""
    )


def test_a_wipe_deletes_the_volumes(lab, c):
    command = ["node", "decommission", "node4", "--wipe", "--accept-downtime", "--plan"]
    assert "--leave-data shop_db" in c.cli(*command, code=65).stderr
    assert "shop_rows" in c.cli(*command, "--leave-data", "shop_db").stdout
    c.do("decommission", ["node4"], wipe=True, accept_downtime=True, force=True, leave_data=["shop_db"])
    assert lab.sh("node4", "docker volume ls -q; docker ps -aq") == ""


def test_the_last_manager_stays_in_the_swarm(lab, c):
    c.do("demote", ["node2"], force=True)
    assert real_cluster.managers(lab, "node1") == ["node1", "node3", "node6"]
    job = c.do("decommission", MANAGERS + ["node6"], force=True, allow_outage=True, accept_downtime=True)
    assert "swarm_kept" in json.dumps(job["warnings"])
    assert [lab.sh(node, "docker secret ls --format '{{.Name}}'", check=False) for node in MANAGERS + ["node6"]].count(
        "greeting"
    ) == 1
