"""One manager at a time runs volsupervisor, and verify sees whether that is so."""

import json
import types

import pytest
from ansible.module_utils import clusterctl_problem, volplugin_supervision, volplugin_supervisor
from ansible.module_utils.volplugin_layout import SUPERVISOR, daemons
from ansible.module_utils.volplugin_supervisor import GRACE, LEASE, LOCK, TICK, TTL, Candidate, StoreError

SETTINGS = {
    "name": "m1",
    "managers": [{}, {}],
    "etcd_port": 2389,
    "api_port": 9005,
    "plugin_name": "volcontiv",
    "verify_wait": 1,
    "python": "/usr/bin/python3",
    "supervise": "",
    "start_driver": "",
}
EARLIER_UNIT = (
    "ExecStart=/usr/local/lib/clusterctl-volplugin/volsupervisor --etcd http://127.0.0.1:2389 --host-label m1\n"
)


class World:
    """A store, a clock, and managers that take one step in each tick."""

    def __init__(self):
        self.now, self.index, self.keys, self.cut_off, self.broken = 1000.0, 0, {}, set(), set()
        self.alive = {name: Candidate(self.member(name), name, [name]) for name in ("m1", "m2", "m3")}

    def member(self, name):
        def reachable(method):
            def call(*arguments):
                if name in self.cut_off:
                    raise StoreError("no majority")
                return method(*arguments)

            return call

        return types.SimpleNamespace(
            get=reachable(self.get),
            replace=reachable(self.replace),
            remove=reachable(lambda key, _seen: self.keys.pop(key)),
        )

    def get(self, key):
        record = self.keys.get(key, {})
        return record if record.get("ends", self.now + 1) > self.now else {}

    def replace(self, key, seen, value, ttl):
        if self.get(key) != seen:
            return False
        self.index += 1
        self.keys[key] = {
            "value": value,
            "modifiedIndex": self.index,
            **({"ttl": ttl, "ends": self.now + ttl} if ttl else {}),
        }
        return True

    def lock(self, label):
        """Takes the lock as a young supervisor of the last commit does: without a time limit."""
        return self.replace(LOCK, {}, json.dumps({"Hostname": label}), 0)

    def start(self, command):
        if command[0] in self.broken:
            raise PermissionError("not executable")
        code = None if self.lock("clusterctl:" + command[0]) else 1
        return types.SimpleNamespace(poll=lambda: code, returncode=code, kill=lambda: None, wait=lambda: None)

    def running(self):
        return [name for name, candidate in self.alive.items() if candidate.child and candidate.child.poll() is None]

    def sleep(self, seconds):
        for _ in range(max(1, int(seconds / TICK))):
            self.now += TICK
            for candidate in self.alive.values():
                candidate.step()
                assert len(self.running()) <= 1


@pytest.fixture(name="world")
def three_managers(monkeypatch):
    world = World()
    clock = types.SimpleNamespace(monotonic=lambda: world.now, time=lambda: world.now, sleep=world.sleep)
    monkeypatch.setattr(volplugin_supervisor, "time", clock)
    monkeypatch.setattr(clusterctl_problem, "time", clock)
    monkeypatch.setattr(volplugin_supervisor, "subprocess", types.SimpleNamespace(Popen=world.start))
    return world


def test_a_dead_manager_is_replaced_although_its_lock_never_ends(world):
    world.sleep(10 * TTL)
    assert world.running() == ["m1"]
    del world.alive["m1"]
    world.sleep(TTL + TICK)
    assert world.running() == ["m2"]


def test_a_manager_that_leaves_is_replaced_at_once(world):
    world.sleep(TICK)
    world.alive.pop("m1").resign()
    world.sleep(TICK)
    assert world.running() == ["m2"]


def test_a_manager_that_is_cut_off_stops_before_another_one_starts(world):
    world.sleep(TICK)
    world.cut_off.add("m1")
    world.sleep(GRACE)
    assert world.running() == ["m1"], "an election in the store is no reason to stop"
    world.sleep(TTL)
    world.cut_off.clear()
    world.sleep(TTL)
    assert world.running() == ["m2"]


def test_a_manager_whose_program_does_not_start_gives_way(world):
    world.broken.add("m1")
    world.sleep(TICK)
    assert world.running() == ["m2"]


def test_the_supervisor_of_an_earlier_release_is_left_alone_while_it_lives(world):
    world.lock("old")
    for _ in range(10):
        world.sleep(TTL)
        assert not world.running() and "old" in world.get(LOCK)["value"]
        world.replace(LOCK, world.get(LOCK), world.get(LOCK)["value"], 0)
    world.sleep(volplugin_supervisor.LOCK_TTL + 2 * TICK)
    assert len(world.running()) == 1


@pytest.fixture(name="seen_from")
def supervision_on_a_manager(world, tmp_path, monkeypatch):
    def seen_from(name, strays=0, unit=None):
        (tmp_path / SUPERVISOR).write_text(unit or daemons(SETTINGS, [], "")[SUPERVISOR]["files"][0]["content"])
        monkeypatch.setattr(volplugin_supervision, "SYSTEMD", f"{tmp_path}/")
        monkeypatch.setattr(volplugin_supervision, "Store", lambda _host, _port: world.member(name))
        monkeypatch.setattr(
            volplugin_supervision,
            "processes",
            lambda: [(1, ["/x/volsupervisor"])] * (strays + world.running().count(name)),
        )
        return volplugin_supervision.Supervision(dict(SETTINGS, name=name))

    return seen_from


def test_verify_takes_no_lease_of_a_dead_manager_for_a_supervisor(world, seen_from):
    world.sleep(TTL)
    assert [(seen_from(name).missing(), seen_from(name).warnings()) for name in ("m1", "m2")] == [("", [])] * 2
    world.broken.update(world.alive)
    del world.alive["m1"]
    assert "running" in world.get(LEASE)["value"] and "no manager runs volsupervisor" in seen_from("m2").missing()


@pytest.mark.parametrize("name, count", [("m1", "2 here"), ("m2", "1 here and one on m1")])
def test_a_second_supervisor_is_a_fault(world, seen_from, name, count):
    world.sleep(TTL)
    (warning,) = seen_from(name, strays=1).warnings()
    assert warning["fault"] and warning["message"].endswith(count)


def test_a_manager_of_an_earlier_release_only_warns(world, seen_from):
    world.alive.clear()
    supervision = seen_from("m1", strays=1, unit=EARLIER_UNIT)
    (warning,) = supervision.warnings()
    assert supervision.missing() == "" and "fault" not in warning and "node update" in warning["hint"]
