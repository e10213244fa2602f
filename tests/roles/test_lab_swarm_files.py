"""The modules that read and write a swarm's private files run against each of Debian's Docker engines.

Most swarms have autolock.
"""

import contextlib
import functools
import hashlib
import itertools
import json
import shutil
import sys
import time

import pytest

import debian_engines
from bare_engines import Machine, Switch, until
from harness import TOP

pytestmark = pytest.mark.full

VERSIONS = list(debian_engines.RELEASES)
# With this interval, the swarm's state lies partly in a snapshot and partly in the log.
FOUND = """
docker swarm init --advertise-addr eth0 --autolock --default-addr-pool 10.40.0.0/16 --data-path-port 4790 --task-history-limit 3 --snapshot-interval 10
echo sesame | docker secret create word -
echo hello | docker config create page -
docker network create -d overlay inner
docker service create --detach --no-resolve-image --replicas 0 --network inner --secret word --config page --name web localhost/box:1
"""


@pytest.fixture(scope="module", name="programs")
def unpacked_engines(tmp_path_factory):
    folder = tmp_path_factory.mktemp("engines")
    yield functools.cache(lambda version: debian_engines.unpack(version, folder / version))
    shutil.rmtree(folder)


@pytest.fixture(name="start")
def machines(programs, tmp_path):
    """Yields a function that starts another machine with an engine of the given version."""
    with contextlib.ExitStack() as stack:
        switch, numbers = Switch(), itertools.count(1)
        stack.callback(switch.switch_off)

        def start(version):
            number = next(numbers)
            machine = Machine(tmp_path / f"node{number}", programs(version), f"192.0.2.{number}")
            stack.callback(shutil.rmtree, machine.folder / "lib")
            stack.callback(machine.switch_off)
            switch.connect(machine)
            machine.restart_engine()
            return machine

        yield start


def unlock_key(manager):
    return manager.sh("docker swarm unlock-key -q")


def found(manager):
    manager.sh(FOUND)
    return unlock_key(manager)


def members(manager):
    return sorted(manager.sh("docker node ls --format '{{.Status}} {{.ManagerStatus}}'", check=False).splitlines())


def join(machine, manager):
    machine.sh(f"docker swarm join --token {manager.sh('docker swarm join-token -q manager')} {manager.address}:2377")
    until(lambda: members(machine) == ["Ready Leader", "Ready Reachable"], "the swarm has two managers")


def get(manager, path):
    """All engines are asked in the same version of the API, so that their answers can be compared."""
    return json.loads(manager.sh("curl -sSf --unix-socket /run/docker.sock http://engine/v1.41" + path))


def content(manager):
    swarm = get(manager, "/swarm")
    return {
        "swarm": {name: swarm[name] for name in ("ID", "Spec", "TLSInfo", "DefaultAddrPool", "DataPathPort")},
        "unlock key": unlock_key(manager),
        "networks": {one["Id"]: one["IPAM"]["Config"] for one in get(manager, "/networks") if one["Scope"] == "swarm"},
        **{
            path: {one["ID"]: one["Spec"] for one in get(manager, path)}
            for path in ("/services", "/secrets", "/configs")
        },
    }


def restart_and_unlock(manager, key):
    manager.module("swarm_rotation", step="confirm-unlock-key", unlock_key=key)
    manager.restart_engine()
    assert manager.state() == "locked"
    manager.module("clusterctl_swarm", op="unlock", unlock_key=key)
    manager.module("swarm_rotation", step="find-leader")


def rotate_ca(manager):
    old = manager.module("swarm_rotation", step="read-ca")["report"]["replaces"]
    manager.module("swarm_rotation", step="renew-ca", replaces=old)
    assert manager.module("swarm_rotation", step="confirm-ca", replaces=old)["report"]["complete"]


def save(manager, **arguments):
    path = manager.module("swarm_data", op="save", **arguments)["path"]
    return (manager.folder / path.removeprefix("/var/")).read_bytes()


def restore(machine, archive, **arguments):
    path = machine.folder / "swarm.tar.gz"
    path.write_bytes(archive)
    return machine.module(
        "swarm_data",
        op="restore",
        archive=str(path),
        sha256=hashlib.sha256(archive).hexdigest(),
        address=machine.address,
        name=machine.folder.name,
        **arguments,
    )


@pytest.mark.parametrize("saved_by, restored_by", [*zip(VERSIONS, VERSIONS), *itertools.pairwise(VERSIONS)])
def test_a_restore_at_another_address_keeps_everything_and_takes_a_new_manager(start, saved_by, restored_by):
    old, new = start(saved_by), start(restored_by)
    key = found(old)
    rotate_ca(old)
    old.sh("ls /var/lib/docker/swarm/raft/snap-v3-encrypted/*.snap; echo last | docker config create newest -")
    before, archive = content(old), save(old)
    old.switch_off()
    restore(new, archive)
    assert content(new) == before and [node["ManagerStatus"]["Addr"] for node in get(new, "/nodes")] == [
        new.address + ":2377"
    ]
    assert not restore(new, archive)["changed"]
    restart_and_unlock(new, key)
    second = start(restored_by)
    join(second, new)
    assert content(second) == before


def labels(manager):
    return {node["Description"]["Hostname"]: node["Spec"]["Labels"] for node in get(manager, "/nodes")}


def admit(machine, manager):
    """Joins as the role does, by the machine's name."""
    machine.sh(f"docker swarm join --token {manager.sh('docker swarm join-token -q worker')} {manager.address}:2377")
    manager.module(
        "clusterctl_swarm",
        op="admit",
        node_id=machine.sh("docker info -f '{{.Swarm.NodeID}}'"),
        names=[machine.folder.name],
    )


@pytest.mark.parametrize("version", VERSIONS)
def test_a_restore_gives_the_saved_managers_labels_and_pinned_services_to_no_other_machine(start, version):
    old, new = start(version), start(version)
    found(old)
    service = (
        "docker service create --detach --no-resolve-image --restart-delay 0s --name %s --constraint %s"
        " localhost/box:1; "
    )
    old.sh(
        "docker node update --label-add disk=one node1; "
        + service % ("db", "node.labels.disk==one")
        + service % ("mail", "node.id==$(docker info -f '{{.Swarm.NodeID}}')")
    )
    settings, archive = get(old, "/swarm")["Spec"], save(old)
    old.sh("docker swarm leave --force")
    assert [notice["code"] for notice in restore(new, archive)["notices"]] == ["labels_wait", "pinned_by_name"]
    assert labels(new) == {"node2": {}}
    assert get(new, "/services/mail")["Spec"]["TaskTemplate"]["Placement"]["Constraints"] == ["node.hostname == node1"]
    admit(old, new)
    assert labels(new) == {"node1": {"disk": "one"}, "node2": {}} and get(new, "/swarm")["Spec"] == settings


@pytest.mark.parametrize("version", VERSIONS)
def test_the_saved_manager_is_refused_when_it_boots_after_a_restore_on_its_peer(start, version):
    saved, peer = start(version), start(version)
    saved.sh("docker swarm init --advertise-addr eth0; yes | docker network rm ingress")
    join(peer, saved)
    old_ids, archive = {node["ID"] for node in get(saved, "/nodes")}, save(saved)
    saved.crash_engine()
    peer.sh("docker swarm leave --force")
    restore(peer, archive)
    saved.restart_engine()
    until(
        lambda: "was removed from swarm" in (saved.folder / "dockerd.log").read_text(), "the saved manager is refused"
    )
    (node,) = get(peer, "/nodes")
    assert (
        node["ID"] not in old_ids
        and node["Description"]["Hostname"] == "node2"
        and not peer.sh("docker network ls -q -f scope=swarm")
    )


def test_the_backup_of_a_restored_manager_is_restored_on_it_with_the_same_id(start):
    old, new = start(VERSIONS[1]), start(VERSIONS[1])
    found(old)
    archive = save(old)
    old.switch_off()
    restore(new, archive)
    ids, archive = new.sh("docker node ls -q"), save(new)
    new.sh("docker swarm leave --force")
    restore(new, archive)
    assert new.sh("docker node ls -q") == ids


def test_a_restore_on_the_saved_machine_keeps_its_labels(start):
    manager = start(VERSIONS[1])
    found(manager)
    manager.sh("docker node update --label-add disk=one node1")
    archive = save(manager)
    manager.sh("docker swarm leave --force")
    assert restore(manager, archive)["notices"] == [] and labels(manager) == {"node1": {"disk": "one"}}


@pytest.mark.parametrize("version", VERSIONS)
def test_a_node_joins_a_restored_swarm_whose_lost_manager_was_its_external_ca(start, version):
    old, new = start(version), start(version)
    found(old)
    old.sh(f"docker swarm update --external-ca protocol=cfssl,url=https://{old.address}:12381/api/v1/cfssl/sign")
    archive = save(old)
    old.switch_off()
    restore(new, archive)
    join(start(version), new)


def test_an_older_engine_refuses_a_restore_and_stays_empty(start):
    old, new = start(VERSIONS[-1]), start(VERSIONS[-2])
    found(old)
    archive = save(old)
    old.switch_off()
    assert "docker_version" in restore(new, archive, check=False)["msg"]
    assert new.state() == "inactive" and new.sh("ls -A /var/lib/docker/swarm") == ""


@pytest.mark.parametrize("state", ["running", "locked"])
@pytest.mark.parametrize("version", VERSIONS)
def test_a_forced_recovery_keeps_everything_and_the_lock(start, version, state):
    lost, survivor = start(version), start(version)
    key = found(lost)
    join(survivor, lost)
    before = content(survivor)
    if state == "locked":
        survivor.restart_engine()
    lost.switch_off()
    given = {"address": survivor.address, "unlock_key": key}
    standing = survivor.module("swarm_recovery", op="assess", **given)["standing"]
    assert (standing["state"], standing["has_data"], standing["leader"], standing.get("problem")) == (
        state,
        True,
        False,
        None,
    )
    assert "forced a new cluster" in survivor.module("swarm_recovery", op="force", **given)["changes"]
    assert content(survivor) == before and not survivor.module("swarm_recovery", op="force", **given)["changed"]
    restart_and_unlock(survivor, key)
    assert content(survivor) == before
    survivor.sh("echo later | docker config create later -")


@pytest.mark.parametrize("version", VERSIONS)
def test_a_survivor_that_lost_power_too_keeps_the_last_acknowledged_change(start, version):
    lost, survivor = start(version), start(version)
    lost.sh("docker swarm init --advertise-addr eth0")
    join(survivor, lost)
    time.sleep(8)  # The swarm's own changes after a join come first.
    lost.sh("for name in one two three; do echo $name | docker secret create $name -; done")
    survivor.crash_engine()
    lost.switch_off()
    survivor.restart_engine()
    survivor.module("swarm_recovery", op="force", address=survivor.address)
    assert sorted(secret["Spec"]["Name"] for secret in get(survivor, "/secrets")) == ["one", "three", "two"]


@pytest.mark.parametrize("version", VERSIONS)
def test_the_files_of_a_locked_manager_are_restored_only_with_its_key(start, version):
    old, new = start(version), start(version)
    key = found(old)
    rotate_ca(old)  # The save of a locked manager cannot tell how often that was done.
    before = content(old)
    old.restart_engine()
    archive = save(old, cold=True)
    old.switch_off()
    assert restore(new, archive, unlock_key="SWMKEY-1-" + "A" * 43, check=False)["failed"] and new.state() == "inactive"
    restore(new, archive, unlock_key=key)
    assert content(new) == before


@pytest.mark.parametrize("version", VERSIONS)
def test_rotations_replace_the_tokens_the_ca_and_the_unlock_key(start, version):
    manager = start(version)
    old_key, before = found(manager), get(manager, "/swarm")
    manager.module("swarm_rotation", step="renew-tokens")
    assert not set(get(manager, "/swarm")["JoinTokens"].values()) & set(before["JoinTokens"].values())
    rotate_ca(manager)
    assert get(manager, "/swarm")["TLSInfo"]["TrustRoot"] != before["TLSInfo"]["TrustRoot"]
    key = manager.module(
        "swarm_rotation", step="renew-unlock-key", replaces=hashlib.sha256(old_key.encode()).hexdigest()
    )["key"]
    assert key != old_key
    restart_and_unlock(manager, key)
    assert content(manager)["swarm"]["Spec"] == dict(
        before["Spec"], CAConfig=dict(before["Spec"]["CAConfig"], ForceRotate=1)
    )


CHURN = """(n=0; while :; do n=$((n + 1)); echo x | docker secret create s$n -; docker network create -d overlay n$n
docker service update --detach --label-add turn=$n web; docker secret rm s$n; docker network rm n$n; done || :) </dev/null >/dev/null 2>&1 &"""


@pytest.mark.parametrize("version", VERSIONS)
def test_a_follower_is_verified_and_saved_while_the_swarm_keeps_changing(start, version):
    leader, follower = start(version), start(version)
    found(leader)
    leader.sh("head -c 400000 /dev/urandom | docker config create large -")
    join(follower, leader)
    assert follower.module("swarm_data", op="save")["report"]["verified"] == {
        "services": 1,
        "secrets": 1,
        "configs": 2,
        "networks": 2,
        "nodes": 2,
    }
    leader.sh(CHURN)
    until(lambda: get(leader, "/services/web")["Spec"]["Labels"], "the swarm changes")
    for _ in range(6):
        assert follower.module("swarm_own_data")["fault"] == {}
        assert follower.module("swarm_data", op="save")["report"]["verified"]["services"] == 1


@pytest.mark.parametrize("pattern", ["snap-v3-encrypted/*.snap", "wal-v3-encrypted/*.wal"])
def test_a_damaged_file_fails_verify_the_backup_and_the_restore(start, pattern):
    old, new = start(VERSIONS[1]), start(VERSIONS[1])
    found(old)
    old.sh("docker swarm update --snapshot-interval 10000")
    assert old.module("swarm_own_data")["fault"] == {}
    old.sh(
        f"for file in /var/lib/docker/swarm/raft/{pattern}; do echo damaged | dd of=$file bs=1 seek=1000 conv=notrunc;"
        " done"
    )
    assert old.module("swarm_own_data")["fault"]["cause"] == "data_incomplete"
    assert "would not restore the swarm" in old.module("swarm_data", op="save", check=False)["msg"]
    assert "data_incomplete" in old.sh("cat /run/clusterctl-swarm-damage.json")
    archive = save(old, cold=True, unlock_key=unlock_key(old))
    old.switch_off()
    assert "restore an older backup" in restore(new, archive, check=False)["msg"] and new.state() == "inactive"


@pytest.mark.parametrize("version", VERSIONS)
def test_a_recovery_renews_the_expired_certificate_of_the_only_manager(start, version):
    manager = start(version)
    manager.sh("docker swarm init --advertise-addr eth0; echo sesame | docker secret create word -")
    manager.run(sys.executable, "-B", TOP / "tests/roles/expire_swarm_certificate.py", "/var/lib/docker/swarm")
    manager.restart_engine()
    standing = manager.module("swarm_recovery", op="assess", address=manager.address)["standing"]
    assert (standing["state"], standing["has_data"], standing["leader"]) == ("expired", True, False)
    manager.module("swarm_recovery", op="force", address=manager.address)
    manager.restart_engine()
    until(lambda: manager.sh("docker secret ls --format '{{.Name}}'", check=False) == "word", "the swarm is back")
