"""Which plain containers are started again after a restart of their engine, and which stop a rolling job."""

import json

import pytest

from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.swarm.returning.plain_containers import await_plain, list_plain, resume_plain

PORT = {"ExposedPorts": {"80/tcp": {}}}
RUNNING = {"Running": True, "Status": "running", "StartedAt": "2020-01-01T00:00:00Z"}


class Engine:
    def __init__(self, root, policy="no", config=None, removes=False):
        self.root = root
        self.container = {
            "Id": "c1",
            "Name": "/vpn",
            "State": dict(RUNNING),
            "Config": config or {},
            "HostConfig": {"RestartPolicy": {"Name": policy}, "AutoRemove": removes},
        }

    def get(self, path):
        if not self.container:
            raise EngineError("no such container", 404)
        return [{"Id": "c1", "Labels": {}}] if path == "/containers/json" else self.container

    def post(self, _path, **_options):
        self.container["State"] = dict(RUNNING)

    def info(self):
        return {"DockerRootDir": str(self.root)}

    def stop(self, by_hand=False):
        self.container["State"].update(Running=False, Status="exited")
        (self.root / "containers/c1").mkdir(parents=True)
        (self.root / "containers/c1/config.v2.json").write_text(json.dumps({"HasBeenManuallyStopped": by_hand}))


def reasons(engine, before):
    return [one["message"].partition(": ")[2] for one in await_plain(engine, before, "n1", 0)["not_back"]]


@pytest.mark.parametrize(
    "policy, config, by_hand, started, expected",
    [
        ("always", {}, False, True, []),
        ("on-failure", {}, False, True, []),
        ("no", PORT, False, True, []),
        ("always", {}, True, False, []),
        ("no", {}, False, False, ["it is stopped"]),
        ("no", dict(PORT, AttachStdout=True), False, False, []),
    ],
)
def test_a_stopped_server_is_started_and_other_work_stops_the_job_unless_somebody_owns_it(
    tmp_path, policy, config, by_hand, started, expected
):
    engine = Engine(tmp_path, policy, config)
    before = list_plain(engine)
    engine.stop(by_hand)
    assert resume_plain(engine, before, False, True)["changed"] == started and reasons(engine, before) == expected


@pytest.mark.parametrize(
    "removes, expected", [(False, []), (True, ["it was started with --rm, so Docker has removed it"])]
)
def test_a_removed_container_stops_the_job_only_if_the_restart_has_removed_it(tmp_path, removes, expected):
    engine = Engine(tmp_path, removes=removes)
    before = list_plain(engine)
    engine.container = None
    assert reasons(engine, before) == expected


@pytest.mark.parametrize(
    "state, reason",
    [
        ({"Health": {"Status": "unhealthy"}}, "it is unhealthy"),
        ({"Restarting": True, "Status": "restarting", "ExitCode": 1}, "it keeps ending with the exit code 1"),
    ],
)
def test_an_ill_container_stops_the_job_only_if_it_was_well_before(tmp_path, state, reason):
    engine = Engine(tmp_path, "always")
    before = list_plain(engine)
    engine.container["State"].update(state)
    assert reasons(engine, before) == [reason] and reasons(engine, list_plain(engine)) == []


def test_after_a_maintenance_a_container_that_keeps_crashing_is_not_back_and_a_stopped_one_is_only_named(tmp_path):
    engine = Engine(tmp_path, "always")
    before = list_plain(engine)
    engine.container["State"].update(Restarting=True, ExitCode=3)
    [finding] = await_plain(engine, before, "n1", 0, attended=True)["not_back"]
    assert finding["message"].endswith("it keeps ending with the exit code 3")
    engine.container["State"].update(Restarting=False)
    engine.stop()
    assert await_plain(engine, before, "n1", 0, attended=True)["not_back"] == []
