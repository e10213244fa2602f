"""Which of the host's own units stop a rolling job, and which are started again. tests/lab/test_host_services.py asks
the real systemd.
"""

import pathlib
import socket
import types

import pytest

from ansible.module_utils import base_addresses, base_host_return, base_unit_containers, base_units

NOW = 100000
RUNNING = {
    "LoadState": "loaded",
    "ActiveState": "active",
    "SubState": "running",
    "UnitFileState": "enabled",
    "WantedBy": "multi-user.target",
    "InvocationID": "old",
    "Result": "success",
    "NRestarts": 0,
    "ConditionResult": "yes",
    "DefaultDependencies": "yes",
    "InactiveExit": NOW - 600,
    "ActiveEnter": NOW - 600,
}
FAILED = {
    "ActiveState": "failed",
    "SubState": "failed",
    "Result": "exit-code",
    "ExecMainStatus": 1,
    "InvocationID": "new",
}
DEAD = {"ActiveState": "inactive", "SubState": "dead"}
STOPPED = {**DEAD, "ActiveExit": NOW - 30, "ExecMainExit": NOW - 29}
ENDED = {**DEAD, "ExecMainExit": NOW - 30, "ActiveExit": NOW - 30, "InvocationID": "new"}
NEVER_STARTED = {**DEAD, "InactiveExit": 0, "ActiveEnter": 0, "InvocationID": "", "ConditionResult": "no"}
LOOPING = {"ActiveState": "activating", "SubState": "auto-restart", "NRestarts": 3, "InvocationID": "new"}
COMPOSE = {
    "SubState": "exited",
    "After": "docker.service",
    "WorkingDirectory": "/srv/wiki",
    "ExecStart": "{ argv[]=/usr/bin/docker compose up -d }",
}
WIKI = {
    "Names": ["/wiki_app_1"],
    "State": "running",
    "Status": "Up 2 hours",
    "Labels": {
        "com.docker.compose.project": "wiki",
        "com.docker.compose.service": "app",
        "com.docker.compose.project.working_dir": "/srv/wiki",
    },
}


class Host:
    """It has one unit. `on_start` is the state that another start gives it."""

    def __init__(self, folder):
        self.folder, self.now, self.name = folder, NOW, "app.service"
        self.unit, self.on_start, self.starts, self.ports, self.containers = dict(RUNNING), {}, 0, [], []

    def run_command(self, words):
        if {"start", "restart", "stop"} & set(words):
            self.starts += 1
            self.unit.update(self.on_start)
        times = ("InactiveExit", "ActiveEnter", "ActiveExit", "ExecMainExit", "Condition")
        lines = [
            f"{key}TimestampMonotonic={value * 10**6}" if key in times else f"{key}={value}"
            for key, value in self.unit.items()
        ]
        return 0, "\n".join([f"Id={self.name}", *lines]) + "\n", ""

    def sleep(self, seconds):
        self.now += seconds

    def module(self, **params):
        given = {
            "order": "j1",
            "host": "node2",
            "exempt": [],
            "drained": False,
            "attended": False,
            "may_start": True,
            "wait": 600,
            "patience": 90,
        }
        return types.SimpleNamespace(params={**given, "socket": "", **params}, run_command=self.run_command)

    def note(self, **params):
        base_host_return.note_what_works(self.module(**params))

    def reboot(self):
        (self.folder / "boot_id").write_text("second")

    def compare(self, **params):
        result = base_host_return.compare_with_note(self.module(**params))
        return [one["message"].partition("node2: ")[2] for one in result["not_back"]], [
            one["code"] for one in result["notices"]
        ]


@pytest.fixture(name="host")
def host_with_one_unit(tmp_path, monkeypatch):
    host = Host(tmp_path)
    for module in (base_units, base_host_return):
        monkeypatch.setattr(module, "time", types.SimpleNamespace(monotonic=lambda: host.now, sleep=host.sleep))
    monkeypatch.setattr(base_units, "SYSTEMD", str(tmp_path))
    for name, value in {
        "NOTE": str(tmp_path / "host.json"),
        "BOOT_ID": str(tmp_path / "boot_id"),
        "plain_containers": lambda _socket: host.containers,
        "listening": lambda: dict(enumerate(host.ports)),
        "ports_of": lambda _units: {host.name: host.ports} if host.ports else {},
    }.items():
        monkeypatch.setattr(base_host_return, name, value)
    return host


@pytest.mark.parametrize(
    "before, after, why",
    [
        ({}, FAILED, "it has failed (exit code 1)"),
        ({}, STOPPED, "it was stopped"),
        ({}, NEVER_STARTED, "it was stopped"),
        ({}, LOOPING, "it keeps ending"),
        ({"ActiveEnter": 1}, ENDED, "it has ended"),
        ({"UnitFileState": "enabled-runtime"}, FAILED, "it has failed (exit code 1)"),
    ],
)
def test_a_unit_that_worked_and_does_not_work_again_is_named(host, before, after, why):
    host.unit.update(before)
    host.note()
    host.unit.update(after)
    assert host.compare() == ([why], []) and not host.starts


@pytest.mark.parametrize(
    "before, after",
    [
        pytest.param({}, {"InvocationID": "new", "ActiveEnter": NOW}, id="restarted"),
        pytest.param({}, ENDED, id="finished its work"),
        pytest.param(FAILED, FAILED, id="broken before"),
        pytest.param({"NRestarts": 9, "ActiveEnter": NOW - 1}, LOOPING, id="looping before"),
        pytest.param({"UnitFileState": "static"}, FAILED, id="not enabled"),
        pytest.param({"TriggeredBy": "app.timer"}, FAILED, id="run by a timer"),
        pytest.param({"TriggeredBy": "app.socket"}, NEVER_STARTED, id="waits for its socket"),
        pytest.param({"BusName": "org.example.Disks"}, NEVER_STARTED, id="waits for D-Bus"),
        pytest.param({}, {**NEVER_STARTED, "Condition": NOW - 30}, id="condition not met"),
        pytest.param({}, {**DEAD, "LoadState": "not-found"}, id="renamed"),
    ],
)
def test_a_unit_that_is_meant_to_be_off_or_was_broken_stops_nothing(host, before, after):
    host.unit.update(before)
    host.note()
    host.unit.update(after)
    assert host.compare() == ([], []) and host.now <= NOW + 6 and not (host.folder / "host.json").exists()


@pytest.mark.parametrize(
    "before, after, found",
    [
        ("8203/tcp", "8203/tcp on loopback", ["its port 8203/tcp is open only on loopback"]),
        ("8203/tcp on loopback", "8203/tcp", []),
        ("22397/tcp", "24037/tcp", []),
        ("80/tcp", "24037/tcp", ["nothing listens on its port 80/tcp"]),
    ],
)
def test_a_unit_may_widen_its_address_or_choose_another_high_port(host, before, after, found):
    host.ports = [before]
    host.note()
    host.ports = [after]
    assert host.compare() == (found, [])


def test_the_kernels_table_tells_a_port_on_loopback_from_an_open_one():
    with socket.create_server(("127.0.0.1", 0)) as server:
        port = f":{server.getsockname()[1]:04X}"
        rows = [
            line.split()[1]
            for line in pathlib.Path("/proc/net/tcp").read_text(encoding="ascii").splitlines()
            if line.split()[1].endswith(port)
        ]
    assert base_units.LOOPBACK.match(rows[0]) and not base_units.LOOPBACK.match("00000000" + port)


def test_a_unit_that_was_disabled_during_the_work_is_only_named(host):
    host.note()
    host.unit.update(STOPPED, UnitFileState="disabled")
    assert host.compare() == ([], ["units_stopped"])


def test_a_controller_that_has_become_a_standby_needs_no_port(host):
    host.name, host.ports = "clusterctl.service", ["9007/tcp"]
    host.note()
    host.ports = []
    assert host.compare() == ([], [])


def test_a_script_is_read_unless_it_lies_on_a_share(tmp_path, monkeypatch):
    (tmp_path / "self").mkdir()
    (tmp_path / "start").write_text("#!/bin/sh\ndocker compose up -d\n")
    monkeypatch.setattr(base_units, "PROC", str(tmp_path))
    unit = base_units.Unit({"ExecStart": f"{{ path={tmp_path}/start ; argv[]={tmp_path}/start }}"})
    assert unit.needs_docker()
    (tmp_path / "self/mounts").write_text(f"server:/export {tmp_path} nfs4 rw 0 0\n")
    assert not unit.needs_docker()


def test_a_running_unit_without_its_port_is_named_until_it_is_exempt(host):
    host.ports = ["80/tcp", "443/tcp"]
    host.note()
    host.ports = ["80/tcp"]
    assert host.compare() == host.compare(may_start=False) == (["nothing listens on its port 443/tcp"], [])
    assert host.compare(exempt=["app"]) == ([], [])


def test_the_note_before_the_patch_counts_after_the_reboot_and_a_new_job_makes_its_own(host):
    host.note()
    host.unit.update(FAILED)
    host.note()
    host.reboot()
    assert host.compare(drained=True) == (["it has failed (exit code 1)"], []) and host.starts == 1
    host.note(order="j2")
    assert host.compare(order="j2") == ([], [])


@pytest.mark.parametrize(
    "after, drained", [(FAILED, True), (STOPPED, False)], ids=["failed on the drained node", "stopped with Docker"]
)
def test_a_unit_that_could_not_run_during_the_work_is_started_once(host, after, drained):
    host.unit.update(COMPOSE)
    host.note()
    host.unit.update(after)
    host.on_start = {**RUNNING, **COMPOSE}
    assert host.compare(drained=drained) == ([], ["unit_restarted"]) and host.starts == 1


def test_a_failed_firewall_is_named_and_never_started(host):
    host.unit.update(DefaultDependencies="no")
    host.note()
    host.unit.update(FAILED)
    assert host.compare(drained=True)[0] and not host.starts


@pytest.mark.parametrize(
    "invocation, now, found",
    [
        ("new", [], ["its container wiki/app is gone"]),
        ("old", [], []),
        ("new", [dict(WIKI, Names=["/wiki-app-1"])], []),
    ],
)
def test_a_container_has_to_return_if_its_unit_has_run_again(host, invocation, now, found):
    host.unit.update(COMPOSE)
    host.containers = [WIKI]
    host.note()
    host.unit.update(InvocationID=invocation)
    host.containers = now
    assert host.compare(drained=True)[0] == found and not host.starts


def test_a_server_that_is_not_enabled_is_only_named_after_a_reboot(host):
    host.unit.update(UnitFileState="disabled", WantedBy="")
    host.ports = ["8080/tcp"]
    host.note()
    host.reboot()
    host.unit.update(NEVER_STARTED)
    host.ports = []
    assert host.compare(drained=True) == ([], ["units_stopped"])


@pytest.mark.parametrize("after, codes", [(STOPPED, []), (FAILED, ["units_stopped"])])
def test_the_end_of_a_maintenance_only_warns_and_leaves_alone_what_the_operator_has_stopped(host, after, codes):
    host.note()
    host.unit.update(after)
    assert host.compare(order="j2", attended=True, drained=True) == ([], codes) and host.starts == len(codes)


@pytest.mark.parametrize(
    "commands, starts",
    [
        ("docker compose -f /srv/wiki/compose.yml up", True),
        ("docker-compose -p wiki up", True),
        ("docker compose up /srv/wiki-old", False),
        ("docker compose up /srv", False),
        ("tar c /srv/wiki", False),
    ],
)
def test_a_compose_project_belongs_to_the_unit_that_names_it(commands, starts):
    assert base_unit_containers.is_started_by(WIKI, commands) is starts


@pytest.mark.parametrize("unit, count", [("keepalived.service", 1), ("clusterctl-ucarp.service", 0)])
def test_an_address_is_named_if_the_owners_keepalived_holds_it_here(tmp_path, monkeypatch, unit, count):
    (tmp_path / "7/root/etc/keepalived").mkdir(parents=True)
    (tmp_path / "7/cgroup").write_text(f"0::/system.slice/{unit}\n")
    (tmp_path / "7/root/etc/keepalived/keepalived.conf").write_text(
        "vrrp_instance a {\n unicast_src_ip 192.0.2.2\n virtual_ipaddress {\n  192.0.2.50/24 dev eth0\n  192.0.2.51\n "
        " # 192.0.2.2\n }\n}\n"
    )
    monkeypatch.setattr(base_addresses, "PROC", str(tmp_path))
    monkeypatch.setattr(base_addresses, "processes", lambda: [(7, ["/usr/sbin/keepalived", "--dont-fork"])])
    module = types.SimpleNamespace(
        run_command=lambda _words: (0, "2: eth0 inet 192.0.2.2/24\n2: eth0 inet 192.0.2.50/24\n", "")
    )
    assert [one["message"].split(",")[0] for one in base_addresses.held_addresses(module)] == [
        "keepalived holds the address 192.0.2.50"
    ] * count
