"""A node for quick looks, with a made-up systemd and engine."""

import types

import pytest

from ansible.module_utils import clusterctl_disks, look_answers, look_engine, look_node
from stand_in import Engine as EngineStandIn

INFO = {
    "Name": "m1",
    "ServerVersion": "20.10.24",
    "DockerRootDir": "/var/lib/docker",
    "Swarm": {
        "LocalNodeState": "active",
        "NodeID": "id-m1",
        "NodeAddr": "127.0.0.1",
        "ControlAvailable": True,
        "RemoteManagers": [{"NodeID": "id-m%d" % number, "Addr": "127.0.0.%d:2377" % number} for number in (1, 2, 3)],
    },
}


def swarm_node(name, role="manager", state="ready", availability="active", **status):
    return {
        "ID": "id-" + name,
        "Description": {"Hostname": name},
        "Spec": {"Role": role, "Availability": availability},
        "Status": {"State": state, "Addr": "127.0.0." + name[-1]},
        **({"ManagerStatus": {"Reachability": "reachable", **status}} if role == "manager" else {}),
    }


def peers(*names):
    return [{"id": "id-" + name, "name": name, "addr": "127.0.0." + name[-1]} for name in names]


@pytest.fixture(name="world")
def node_with_engine(tmp_path, monkeypatch):
    """`units` holds the units that are not active, `commands` all that was run, and `free_mb` the room on every
    disk.
    """
    world = types.SimpleNamespace(
        units={}, commands=[], free_mb=9000, session=look_answers.Session(), request={"name": "m1", "role": "manager"}
    )
    world.answers = {
        ("GET", "/containers/json"): [],
        ("GET", "/info"): INFO,
        ("GET", "/nodes"): [
            swarm_node("m2", Leader=True),
            swarm_node("m1"),
            swarm_node("m3"),
            swarm_node("w4", "worker"),
        ],
    }
    world.engine = EngineStandIn(str(tmp_path / "engine"), world.answers)
    really_run = look_node.Node.run_command

    def run_command(node, words, data=""):
        world.commands.append(words)
        if words[0] != "systemctl":
            return really_run(node, words, data)
        states = [
            {"ActiveState": "active", "UnitFileState": "enabled", "InvocationID": "1", **world.units.get(name, {})}
            for name in words[5:]
        ]
        return 0, "\n".join("".join("%s=%s\n" % pair for pair in state.items()) for state in states), ""

    monkeypatch.setattr(look_node.Node, "run_command", run_command)
    monkeypatch.setattr(look_engine, "SOCKET", str(tmp_path / "engine"))
    monkeypatch.setattr(look_answers, "PAUSE", 60)  # No look has the time to try again.
    monkeypatch.setattr(clusterctl_disks, "free_mb", lambda _folder: (world.free_mb, str(tmp_path)))
    monkeypatch.setattr(clusterctl_disks, "configured_mounts", dict)
    monkeypatch.setattr("ansible.module_utils.docker_disks.SYSTEM_MB", 0)
    world.answer = lambda *services, **more: world.session.answer(
        {**world.request, "services": list(services), "address": "127.0.0.1", **more}
    )
    world.look = lambda service, **more: world.answer(service, **more)["services"][service]
    yield world
    world.engine.listener.close()
