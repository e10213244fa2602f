"""After the pause of a backup, a service goes on, and swarm's health checks count again."""

import subprocess

import pytest
from ansible.module_utils.swarm.backup.pause import begins_a_check

import guard_runs
from owner import definition
from real_swarm import SECOND, until
from test_volume_backups import SAVED, World


def with_check(interval, *command):
    spec = definition("db", "rows")
    check = {"Test": ["CMD", "/busybox", *command], "Interval": int(interval * SECOND), "Retries": 2}
    spec["TaskTemplate"]["ContainerSpec"]["Healthcheck"] = check
    return spec


@pytest.mark.parametrize("age, expected", [(0.1, False), (3.9, False), (4.5, True), (5.5, True), (7, False)])
def test_no_pause_begins_around_the_start_of_a_check(age, expected):
    state = {"StartedAt": "1970-01-01T00:00:01Z", "Health": {"Log": [{"End": "1970-01-01T05:31:40.25+05:30"}]}}
    container = {"Config": {"Healthcheck": {"Interval": 5 * SECOND}}, "State": state}
    assert begins_a_check(container, 100.25 + age) == expected


@pytest.mark.full
def test_a_task_that_breaks_before_its_next_check_is_replaced(new_swarm, tmp_path):
    """The check fails once the container has been paused, which its status shows."""
    world = World(new_swarm(1), tmp_path)
    world.owner.start(with_check(8, "sh", "-c", "[ ! -e /data/broken ]"))
    node = world.swarm.nodes["node1"]
    until(lambda: "(healthy)" in node.containers("db")[0]["Status"], "db is healthy")
    first = node.containers("db")[0]["Id"]

    def break_it(_line):
        if "(unhealthy)" in "".join(one["Status"] for one in node.containers("db")):
            (world.folder("node1", "rows") / "broken").touch()

    world.backups.say = break_it
    assert world.backups.back_up() == {"db": SAVED} and (world.folder("node1", "rows") / "broken").exists()
    until(lambda: {one["Id"] for one in node.containers("db")} - {first}, "swarm starts another task", 60)


@pytest.mark.full
def test_a_container_that_a_watchdog_has_restarted_is_named(new_swarm, tmp_path):
    def cures():
        found = guard_runs.look(world.swarm.manager, guard_runs.surveys(world.swarm.reachable()))
        return [one["first"] for one in found["risks"] if one["kind"] == "twice"]

    world = World(new_swarm(1), tmp_path)
    world.owner.start(definition("db", "rows"))
    node = world.swarm.nodes["node1"]
    first = node.containers("db")[0]["Id"]
    node.engine.post(f"/containers/{first}/stop")
    until(lambda: len(world.swarm.reports.starts("db")) == 2, "swarm starts another task")
    assert not cures()
    node.engine.post(f"/containers/{first}/start")
    assert cures() == [f"run docker stop {first[:12]} on node1, and check the data"]
    node.engine.post(f"/containers/{first}/stop")
    assert not cures()


@pytest.fixture
def cgroup_v2(private_mounts):
    subprocess.run(["mount", "-t", "cgroup2", "none", "/sys/fs/cgroup"], check=True)
    yield
    subprocess.run(["umount", "--lazy", "/sys/fs/cgroup"], check=True)


@pytest.mark.full
def test_a_service_that_cannot_be_paused_goes_on(cgroup_v2, new_swarm, tmp_path, request):
    """It also writes to a disk that stands still for longer than runc waits."""
    spec, disk = definition("db", "rows"), tmp_path / "disk"
    disk.mkdir()
    script = "truncate -s 16M image; mkfs.ext4 -q image; mount -o loop image disk"
    subprocess.run(["sh", "-ec", script], cwd=tmp_path, check=True)
    request.addfinalizer(lambda: subprocess.run(["sh", "-c", "fsfreeze -u disk; umount -l disk"], cwd=tmp_path))
    world, container = World(new_swarm(1), tmp_path), spec["TaskTemplate"]["ContainerSpec"]
    container["Mounts"].append({"Type": "bind", "Source": str(disk), "Target": "/disk"})
    loop = "while :; do echo >>/disk/beats; /busybox sleep 0.1; done"
    container["Command"] = ["/busybox", "sh", "-c", loop + " & exec /busybox sh /reporter.sh"]
    spec["Labels"].update({"clusterctl.backup-skip": "/disk"})
    world.owner.start(spec)
    subprocess.run(["fsfreeze", "--freeze", disk], check=True)
    problem = world.backups.back_up()["db"]["problem"]
    subprocess.run(["fsfreeze", "--unfreeze", disk], check=True)
    beats = (disk / "beats").stat().st_size
    until(lambda: (disk / "beats").stat().st_size > beats + 5, "the service goes on", 20)
    assert problem["code"] == "cannot_pause" and not world.paused()
