"""The role dtr against what is known of the vendor's product and of volplugin's locks."""

import os
import time

import pytest
import yaml

from ansible.module_utils import dtr_check
from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.dtr_converge import converge
from ansible.module_utils.dtr_registry import replicas_of
from ansible.module_utils.dtr_settings import prepare_volume, secrets_of
from ansible.module_utils.dtr_verify import verify
from dtr_world import FakeUcp, FakeWeb, World

FIRST = "0123456789ab"
NFS = {"backends": {"mount": "nfs"}}
VOLUME = {
    "storage": "volplugin",
    "volume": "registry/images",
    "volume_driver": "volcontiv",
    "volume_options": {"mount": "10.0.0.9:/images"},
}


@pytest.fixture(name="world")
def quiet_world(monkeypatch):
    made = World()
    made.connect(monkeypatch)
    for name, value in (("listening", lambda: [22]), ("left_over_links", lambda *_: []), ("owners", lambda _port: [])):
        monkeypatch.setattr(dtr_check, name, value)
    return made


def without_volumes(node):
    def get(path, *query, usual=node.engine.get):
        if path.startswith("/volumes/"):
            raise EngineError("no such volume", 404)
        return usual(path, *query)

    node.engine.get = get
    return node


def findings(node):
    """Returns the codes of the problems and of the warnings."""
    answer = dtr_check.check(without_volumes(node))
    return tuple([one["code"] for one in answer.get(kind, [])] for kind in ("problems", "notes"))


@pytest.mark.parametrize(
    "policy, settings, found",
    [
        (dict(NFS, unlocked=True), {}, ([], [])),
        ({"backend": "nfs", "unlocked": True}, {}, ([], [])),
        (NFS, {}, (["dtr_volume"], [])),
        ({"backends": {"mount": "ceph"}, "unlocked": True}, {}, (["dtr_volume"], [])),
        (dict(NFS, unlocked=True), {"volume": "images"}, (["dtr_volume"], [])),
        (dict(NFS, unlocked=True), {"volume_options": {}, "ucp_authority": ""}, (["dtr_volume"], [])),
        (NFS, {"recorded": FIRST}, ([], ["dtr_volume"])),
        (NFS, {"volume_driver": "local"}, ([], ["dtr_volume"])),
    ],
)
def test_a_volume_of_volplugin_must_be_an_unlocked_share(world, tmp_path, policy, settings, found):
    assert findings(world.node("n1", tmp_path, **{**VOLUME, "policies": {"registry": policy}, **settings})) == found


def test_the_volume_is_made_with_its_options(world, tmp_path):
    node, made = without_volumes(world.node("n1", tmp_path, **VOLUME)), []
    node.engine.post = lambda _path, body: made.append(body)
    prepare_volume(node)
    assert made == [{"Name": "registry/images", "Driver": "volcontiv", "DriverOpts": {"mount": "10.0.0.9:/images"}}]


@pytest.mark.parametrize(
    "memory, recorded, found",
    [
        (4000, "", (["dtr_minimums"], [])),
        (4000, FIRST, ([], ["dtr_minimums"])),
        (7800, "", ([], ["dtr_minimums"])),
        (15600, "", ([], [])),
    ],
)
def test_the_registry_needs_memory(world, tmp_path, monkeypatch, memory, recorded, found):
    monkeypatch.setattr(dtr_check, "memory_mb", lambda: memory, raising=False)
    assert findings(world.node("n1", tmp_path, force_minimums=False, recorded=recorded)) == found


@pytest.mark.parametrize("engine_is_new", [True, False])
def test_verify_waits_for_a_replica_that_has_just_started(world, tmp_path, monkeypatch, top, engine_is_new):
    world.add(FIRST, "n1")
    (tmp_path / "pid").touch()
    if not engine_is_new:
        os.utime(tmp_path / "pid", (0, 0))
    troubles = iter(8 * ["the replica is starting"])
    monkeypatch.setattr("ansible.module_utils.clusterctl_starting.ENGINE_PID", str(tmp_path / "pid"))
    monkeypatch.setattr(FakeWeb, "trouble", lambda _web: next(troubles, ""))
    monkeypatch.setattr(time, "sleep", lambda _seconds: None)
    wait = yaml.safe_load((top / "roles/dtr/defaults/main.yml").read_text())["dtr_start_wait"]
    assert wait >= 9 * 60 and verify(world.node("n1", tmp_path, start_wait=wait))["fact"]["healthy"] is engine_is_new


@pytest.mark.parametrize("state", ["exited", "created"])
def test_verify_does_not_wait_for_a_container_that_nothing_will_start(world, tmp_path, monkeypatch, state):
    world.add(FIRST, "n1", state=state, healthy=False)
    (tmp_path / "pid").touch()
    monkeypatch.setattr("ansible.module_utils.clusterctl_starting.ENGINE_PID", str(tmp_path / "pid"))
    monkeypatch.setattr(time, "sleep", lambda _seconds: pytest.fail("it waits"))
    assert verify(world.node("n1", tmp_path, start_wait=600))["fact"]["cause"] == "stopped"


def test_the_tool_gets_the_certificate_under_both_names(world, tmp_path):
    assert set(secrets_of(world.node("n1", tmp_path, certificate="PEM"))) == {
        prefix + name for prefix in ("DTR_", "MSR_") for name in ("CA", "CERT", "KEY")
    }


def test_a_web_server_without_root_is_found_too():
    (replica,) = replicas_of(
        [
            {
                "Names": ["/dtr-nginx-" + FIRST],
                "Ports": [{"PrivatePort": 8443, "PublicPort": 443}, {"PrivatePort": 8080, "PublicPort": 80}],
            }
        ]
    )
    assert (replica.http_port, replica.https_port) == (80, 443)


def test_a_drained_node_is_active_only_while_its_replica_starts(world, tmp_path, monkeypatch):
    world.add(FIRST, "n1", state="exited", healthy=False)
    node, spec, seen = world.node("n1", tmp_path, availability="drain"), {"Availability": "drain", "Role": "worker"}, []
    monkeypatch.setattr(
        FakeUcp,
        "call",
        lambda _ucp, _method, _path, body=None: spec.update(body or {})
        or {"Spec": dict(spec), "Version": {"Index": 7}},
    )
    node.engine.info = lambda: {"Name": "n1", "Swarm": {"NodeID": "id1"}}
    node.engine.post = lambda path, start=node.engine.post: seen.append(spec["Availability"]) or start(path)
    converge(node)
    assert set(seen) == {"active"} and spec == {"Availability": "drain", "Role": "worker"}


def test_the_images_of_an_upgrade_must_be_at_hand(world, tmp_path, monkeypatch):
    world.add(FIRST, "n1")
    monkeypatch.setattr(dtr_check, "has_image", lambda _engine, _name: False)
    assert findings(world.node("n1", tmp_path, pull="never")) == ([], [])
    assert findings(world.node("n1", tmp_path, pull="never", version="2.8.2")) == (["dtr_image"], [])
