"""The life of one cluster with volplugin: three managers and a worker, whose names have dots. The tests run in order.
"""

import time

import pytest
from volplugin_lab import ETCD, HOME, ONLY, SHARE, SHARE_FOLDER, Volplugin, until

pytestmark = pytest.mark.full
WORKER = "node4.example.com"
RUN = (
    "docker run -d --stop-timeout 0 --name {0} --restart {1} -v shared/{2}:/data box:1 /busybox sh -c 'echo {0}"
    " >>/data/starts; /busybox sleep 9999'"
)


@pytest.fixture(scope="module", name="nodes")
def four_nodes():
    made = Volplugin("volplugin-life", 4, "git-3865691", ".example.com")
    made.begin()
    yield made
    made.end()


def running(nodes):
    return sorted(nodes.on(WORKER, "docker ps --format '{{.Names}}'").split())


def findings(facts):
    """The messages and the codes of the warnings, by node. A healthy node without warnings has the empty list."""
    return {
        node: [fact["message"]] * (not fact["healthy"]) + [warning["code"] for warning in fact["warnings"]]
        for node, fact in facts.items()
    }


def test_check_refuses_a_share_that_the_driver_would_not_mount(nodes):
    share = nodes.hosts[nodes.managers[0]]["ansible_host"] + ":/export"
    found = nodes.run("check", extra=dict(ONLY, volplugin_trials={"shared": {"mount": share}})).facts(
        "clusterctl_problems"
    )
    (problem,) = found.pop(WORKER)
    assert problem["code"] == "volplugin_share" and problem["message"].endswith("lies behind eth0, which is a veth")
    assert found == {node: [] for node in nodes.managers}


def test_a_commission_starts_one_supervisor_and_tries_a_volume(nodes):
    facts = nodes.converge(clusterctl_verify=True).must().facts("clusterctl_service_volplugin")
    assert findings(facts) == {node: [] for node in nodes.hosts} and {fact["version"] for fact in facts.values()} == {
        nodes.archive.version
    }
    assert len(nodes.supervisors()) == 1
    assert nodes.on(nodes.managers[1], f"{HOME}/volcli policy list; {HOME}/volcli volume list-all") == "shared"


def test_after_a_reboot_the_engine_finds_the_driver(nodes):
    nodes.bring_box(WORKER)
    nodes.on(
        WORKER,
        (
            f"docker volume create -d volcontiv shared/locked --opt mount={SHARE} &&"
            f"docker volume create -d volcontiv shared/open --opt mount={SHARE} --opt unlocked=true"
        ),
    )
    for container in (
        ("database", "always", "locked"),
        ("web", "always", "open"),
        ("retired", "unless-stopped", "open"),
    ):
        nodes.on(WORKER, RUN.format(*container))
    nodes.on(WORKER, "docker stop retired")
    nodes.lab("reboot", WORKER)
    assert running(nodes) == ["database", "web"]
    journal = nodes.on(
        WORKER, "journalctl -q -o short-precise _SYSTEMD_INVOCATION_ID=$(systemctl show -p InvocationID --value docker)"
    )
    print("the engine's first and last line:", *journal.splitlines()[:: len(journal.splitlines()) - 1], sep="\n")
    assert "Loading containers: done" in journal and "Unable to locate plugin" not in journal
    until(
        lambda: nodes.on(WORKER, f"grep -c database {SHARE_FOLDER}/starts") == "2", 30, "the second start on the share"
    )


def test_a_restarted_driver_knows_the_mounts(nodes):
    nodes.on(WORKER, "systemctl restart clusterctl-volplugin")
    refused = nodes.on(WORKER, "docker run --rm -v shared/locked:/data box:1 /busybox true", check=False)
    assert "Duplicate mount" in refused


def test_containers_start_when_the_store_comes_late(nodes):
    """The engine tries to start `web` too, although the operator has stopped it."""
    nodes.on(WORKER, "docker stop web")
    nodes.lab("kill", WORKER)
    for node in nodes.managers:
        nodes.on(node, "systemctl stop " + ETCD)
    nodes.lab("start", WORKER)
    (warning,) = nodes.facts([WORKER])[WORKER]["warnings"]
    assert (
        warning["code"] == "volplugin_containers"
        and "could not start database for" in warning["message"]
        and not running(nodes)
    )
    until(lambda: not nodes.supervisors(), 60, "no supervisor without a store")
    for node in nodes.managers:
        nodes.on(node, "systemctl start " + ETCD)
    until(
        lambda: "started the container database" in nodes.on(WORKER, "journalctl -q -u clusterctl-volplugin"),
        90,
        "the container",
    )
    assert running(nodes) == ["database"]
    nodes.supervisor()


def test_verify_sees_two_supervisors_and_none(nodes):
    holder = nodes.supervisor()
    other = next(node for node in nodes.managers if node != holder)
    nodes.on(
        other, f"systemd-run -q --unit second {HOME}/volsupervisor --etcd http://127.0.0.1:2389 --prefix /elsewhere"
    )
    (warning,) = nodes.facts([other])[other]["warnings"]
    nodes.on(other, "systemctl stop second")
    assert warning["fault"] and warning["message"] == f"more than one volsupervisor runs: 1 here and one on {holder}"
    for node in nodes.managers:
        nodes.on(node, f"chmod -x {HOME}/volsupervisor")
    nodes.on(holder, "kill -9 $(pgrep -x volsupervisor)")
    try:
        assert "no manager runs volsupervisor" in nodes.wrong(other)
    finally:
        for node in nodes.managers:
            nodes.on(node, f"chmod +x {HOME}/volsupervisor")


def test_the_supervisor_moves_when_its_manager_dies(nodes):
    """It dies young, so a lock of its own has no time limit yet."""
    members = nodes.members(nodes.managers[0])
    dead = nodes.supervisor()
    nodes.lab("kill", dead)
    began = time.monotonic()
    nodes.managers.remove(dead)
    print("%s supervises after %.0f s" % (nodes.supervisor(), time.monotonic() - began))
    lost = [{"name": dead, "addr": nodes.hosts[dead]["ansible_host"], "ids": {"volplugin": members[dead]}}]
    nodes.run("forget", nodes.managers[1:], ONLY, clusterctl_lost=lost).must()
    assert set(nodes.members(nodes.managers[0])) == set(nodes.managers)
    # A request of the real driver hangs if it takes an open connection to the dead manager. The next one goes
    # elsewhere.
    listing = "curl -s -m 15 -X POST --unix-socket /run/docker/plugins/volcontiv.sock http://driver/VolumeDriver.List"
    until(lambda: "shared/locked" in nodes.on(WORKER, listing, check=False), 90, "the driver's answer")
    alive = nodes.managers + [WORKER]
    assert findings(nodes.facts(alive)) == {node: [] for node in alive}
    assert len(nodes.supervisors()) == 1 and running(nodes) == ["database"]


def test_a_decommission_moves_the_supervisor_and_leaves_nothing(nodes):
    nodes.run("cleanup", [WORKER], ONLY, clusterctl_leaving=[WORKER]).must()
    leaving = nodes.supervisor()
    nodes.leave(leaving, extra=ONLY).must()
    (last,) = nodes.managers
    assert findings(nodes.facts([last])) == {last: []} and nodes.supervisors() == [last]
    nodes.leave(last, extra=ONLY).must()
    assert [nodes.leftovers(node) for node in (WORKER, leaving, last)] == ["", "", ""]
    assert "database" in nodes.on(WORKER, f"cat {SHARE_FOLDER}/starts")
