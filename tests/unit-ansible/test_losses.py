"""What the roles foresee: tasks that cannot move, data that stays behind or is deleted, and managers that come back
locked.
"""

import pytest

from ansible.module_utils import clusterctl_engine
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_swarm_node import Node
from ansible.module_utils.clusterctl_swarm_scheduler import Scheduler
from ansible.module_utils.clusterctl_tasks import blockers
from ansible.module_utils.swarm.base.placement import Drain
from ansible.module_utils.swarm.membership.autolock import Lock, restart_problem
from stand_in import Engine

GIB = 1 << 30
HOST_PORT = {"Ports": [{"PublishMode": "host", "PublishedPort": 80, "Protocol": "tcp"}]}


def node(name, role="worker", availability="active", state="ready", arch="x86_64", labels=None):
    return {
        "ID": "id-" + name,
        "Spec": {"Role": role, "Availability": availability, "Labels": labels or {}},
        "Status": {"State": state, "Addr": "10.0.0.%d" % ord(name)},
        "Description": {
            "Hostname": name,
            "Platform": {"OS": "linux", "Architecture": arch},
            "Engine": {"Labels": labels},
            "Resources": {"NanoCPUs": 2 * 10**9, "MemoryBytes": 4 * GIB},
        },
    }


def service(name, mode="Replicated", endpoint=None, **template):
    return {"ID": name, "Spec": {"Name": name, "Mode": {mode: {}}, "TaskTemplate": template, "EndpointSpec": endpoint}}


def task(of, host, slot=1):
    return {
        "ID": f"{of['ID']}{slot}",
        "ServiceID": of["ID"],
        "Slot": slot,
        "NodeID": "id-" + host,
        "DesiredState": "running",
        "Status": {"State": "running"},
        "Spec": of["Spec"]["TaskTemplate"],
    }


NODES = [node("a", labels={"disk": "ssd"}), node("b", "manager", arch="aarch64")]


def reasons(one, hosts="a", nodes=None, leaving="a"):
    tasks = [task(one, host, slot) for slot, host in enumerate(hosts, 1)]
    return [stuck.reason for stuck in Drain(nodes or NODES, [one], tasks, {"id-" + name for name in leaving}).stuck]


@pytest.mark.parametrize(
    "constraint, moves",
    [
        ("node.hostname==a", False),
        ("node.hostname == B", True),
        ("node.hostname!=b", False),
        ("node.id==id-a", False),
        ("node.role==worker", False),
        ("Node.Role==manager", True),
        ("node.labels.disk==ssd", False),
        ("node.labels.disk!=hdd", True),
        ("engine.labels.disk==ssd", False),
        ("node.platform.arch==x86_64", False),
        ("node.platform.os==linux", True),
        ("node.ip==10.0.0.0/24", True),
        ("node.ip!=10.0.0.98", False),
    ],
)
def test_constraints(constraint, moves):
    assert reasons(service("s", Placement={"Constraints": [constraint]})) == (
        [] if moves else ["constraint " + constraint]
    )


@pytest.mark.parametrize(
    "one, hosts, expected",
    [
        (service("s"), "aab", []),
        (service("s", "Global", Placement={"Constraints": ["node.hostname==a"]}), "a", []),
        (service("s", Placement={"MaxReplicas": 1}), "a", []),
        (service("s", Placement={"MaxReplicas": 2}), "aab", ["at most 2 per node"]),
        (service("s", endpoint=HOST_PORT), "a", []),
        (service("s", endpoint=HOST_PORT), "ab", ["host port 80/tcp is taken elsewhere"]),
        (
            service("s", Resources={"Reservations": {"MemoryBytes": 2 * GIB}}),
            "aab",
            ["no other node has the memory that it reserves"],
        ),
        (
            service(
                "s",
                Resources={
                    "Reservations": {"GenericResources": [{"DiscreteResourceSpec": {"Kind": "gpu", "Value": 1}}]}
                },
            ),
            "a",
            ["no other node has the gpu that it reserves"],
        ),
        (
            service("s", Placement={"Platforms": [{"OS": "linux", "Architecture": "amd64"}]}),
            "a",
            ["no other node has its platform"],
        ),
        (service("s", Placement={"Platforms": [{"OS": "linux", "Architecture": "arm64"}]}), "a", []),
        (service("s", RestartPolicy={"Condition": "none"}), "a", ["its restart condition is none"]),
    ],
)
def test_room_on_the_other_nodes(one, hosts, expected):
    assert reasons(one, hosts) == expected


@pytest.mark.parametrize(
    "other, leaving", [(node("b", availability="pause"), "a"), (node("b", state="down"), "a"), (node("b"), "ab")]
)
def test_only_an_active_node_that_stays_takes_tasks(other, leaving):
    assert reasons(service("s"), nodes=[NODES[0], other], leaving=leaving) == ["no other node is active"]


def test_a_drain_does_not_wait_for_a_task_whose_downtime_was_accepted():
    one = service("pin")
    pending = dict(task(one, ""), NodeID="", Status={"State": "pending"})
    arguments = ({"id": "id-a", "name": "a", "state": "ready"}, [pending], {"pin": one}, ["pin.1"])
    assert blockers(*arguments) == ["service pin: task pin.1 is pending"] and not blockers(*arguments, ["pin"])


@pytest.fixture(name="engine")
def engine_with_answers(tmp_path):
    def make(answers):
        path = str(tmp_path / "engine.sock")
        Engine(path, answers)
        return clusterctl_engine.Engine(path)

    return make


@pytest.mark.parametrize(
    "nodes, accepts, refused",
    [
        (NODES, {}, True),
        (NODES, {"accept_no_place": True}, True),
        (NODES, {"accept_downtime": True}, False),
        (NODES[:1], {"accept_no_place": True}, False),
        ([node("a", state="down"), NODES[1]], {}, False),
    ],
)
def test_the_role_refuses_a_drain_before_it_changes_anything(engine, nodes, accepts, refused):
    one, members = service("pin", Placement={"Constraints": ["node.hostname==a"]}), [{"name": "a", "ids": ["id-a"]}]
    params = {
        "members": members,
        "drains": [members],
        "restarts": False,
        "accept_downtime": False,
        "accept_no_place": False,
        "wait": 0,
        **accepts,
    }
    step = Scheduler(
        engine({("GET", "/nodes"): nodes, ("GET", "/services"): [one], ("GET", "/tasks"): [task(one, "a")]}), params
    )
    if refused:
        with pytest.raises(Problem, match=r"cannot move: pin.1 \(constraint node.hostname==a\)"):
            step.before_drain()
    else:
        assert step.before_drain()["stranded"] == ["pin"]


def info(state="active", autolock=True):
    return {
        ("GET", "/info"): {
            "Swarm": {
                "LocalNodeState": state,
                "Cluster": {"Spec": {"EncryptionConfig": {"AutoLockManagers": autolock}}},
            }
        },
        ("GET", "/swarm/unlockkey"): {"UnlockKey": "right"},
    }


@pytest.mark.parametrize(
    "answers, key, end",
    [
        (info(autolock=False), "", ""),
        (info(), "right", ""),
        (info(), "", "is not set"),
        (info(), "old", "is not the current key"),
        (info("locked", False), "", "m1 is locked, and swarm_unlock_key is not set"),
        (info("locked", False), "any", ""),
        ({}, "", ""),
    ],
)
def test_a_restart_needs_the_current_key(engine, answers, key, end):
    message = restart_problem(engine(answers), key, "m1").get("message", "")
    assert message.endswith(end) and bool(message) == bool(end)


def test_a_locked_manager_is_unlocked_and_never_joins_anew(engine, plugin):
    locked = engine(
        {
            **info("locked"),
            ("POST", "/swarm/unlock"): lambda body: (
                None if body == {"UnlockKey": "right"} else (400, {"message": "invalid"})
            ),
        }
    )
    step = Lock(locked, {"unlock_key": "right\n", "wait": 0})
    step.unlock()
    assert step.changes == ["unlocked the manager"]
    with pytest.raises(Problem, match="does not unlock this manager .invalid"):
        Lock(locked, {"unlock_key": "old", "wait": 0}).unlock()
    with pytest.raises(Problem, match="does not join anew"):
        Node(locked, {}).join()
    filters, seen = plugin("filter", "clusterctl_swarm"), step.status_now()
    assert (
        filters.swarm_stale_entries({"m1": {"swarm_seen": seen, "clusterctl_recorded": {"swarm": "id-m1"}}}, "m1") == []
    )
    assert "clusterctl node unlock" in filters.verdict(seen, None, "manager", "active")["message"]


def test_the_contents_leave_out_what_a_cleanup_spares_and_need_no_engine(engine, plugin, monkeypatch, tmp_path):
    module = plugin("modules", "docker_contents")
    monkeypatch.setattr(module, "spared", {"containers": {"c1"}, "volumes": {"old"}}.get)
    volumes = [
        {"Name": name, "Driver": driver}
        for name, driver in (("0" * 64, "local"), ("old", "local"), ("pgdata", "local"), ("far", "ceph"))
    ]
    volumes.append(
        {
            "Name": "guard",
            "Driver": "local",
            "Labels": {"clusterctl.guard": "n2"},
            "Options": {"device": "/proc/clusterctl-guard/n2"},
        }
    )
    found = module.contents(
        engine(
            {
                ("GET", "/containers/json"): [{"Id": "c1", "Names": ["/mine"]}, {"Id": "c2", "Names": ["/db"]}],
                ("GET", "/volumes"): {"Volumes": volumes},
            }
        ),
        "",
    )
    assert (found["containers"], found["volumes"]) == (["db"], ["pgdata", "0" * 64])
    (tmp_path / "volumes/pgdata").mkdir(parents=True)
    (tmp_path / "volumes/metadata.db").touch()
    assert module.contents(clusterctl_engine.Engine(str(tmp_path / "none")), str(tmp_path))["volumes"] == ["pgdata"]
