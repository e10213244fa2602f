"""The life of a group of controllers: founding, joining, handing over, removing and ending it, with real daemons and
real etcds.
"""

import contextlib
import hashlib
import hmac
import json
import signal
import socket
import sqlite3

import pytest

import group
import released_state
from contract import Contract, watched
from harness import wait_for
from test_notifications import Receiver, configure
from test_released_state import STATES

SECRET = "correct-horse-battery-staple"
LEASE = 9


@pytest.fixture(name="three")
def three_controllers():
    with group.running(lease_seconds=LEASE) as made:
        yield made


def rows(asked, code):
    return [check for check in asked.get("/v1/health").ok()["checks"] if check["code"] == code]


def wait_for_row(asked, code):
    return json.dumps(wait_for(lambda: rows(asked, code), "the check " + code, 60))


def roles(controller):
    return {one["name"]: one["role"] for one in controller.view().get("controllers", [])}


def commission_manager(asked):
    asked.add("m1", "service-master")
    return asked.commission("m1")


def step_down(three):
    former = three.leader()
    former.send("POST", "/v1/controllers/step-down", {}).ok(202)
    wait_for(lambda: former.view().get("leader") not in (None, "", former.name), "another leader", 90)
    return three.leader()


def test_a_single_controller_refuses_what_needs_a_group(daemon):
    view = daemon.get("/v1/controllers").ok()
    assert not view["group"] and view["controllers"] == []
    for path in ("tokens", "step-down", "disable"):
        daemon.send("POST", "/v1/controllers/" + path, {}).problem(409, "no_group")
    daemon.ask("DELETE", "/v1/controllers/c1").problem(409, "no_group")
    daemon.send("POST", "/v1/controllers/join", {}, {"Authorization": "Bearer CCTC-1-0"}, via="tcp").problem(
        401, "wrong_token"
    )
    daemon.send("POST", "/v1/controllers/enable", {}).problem(422, "no_tls")
    daemon.get("/v1/copies/sealing-keys").problem(403, "only_by_standby")
    assert not (daemon.state_dir / "group").exists()


def test_a_seat_that_cannot_work_is_refused_and_changes_nothing():
    with group.prepared(size=1) as one, socket.create_server(("127.0.0.1", 0)) as taken:
        first = one.first.start()
        for seat, status, code in (
            ({"name": "No Name"}, 400, "bad_value"),
            ({"address": "203.0.113.9"}, 400, "bad_value"),
            ({"address": "0.0.0.0"}, 400, "bad_value"),
            ({"peer_port": 9008}, 400, "bad_value"),
            ({"client_port": 70000}, 400, "bad_value"),
            ({"adress": "x"}, 400, "unknown_key"),
            ({"client_port": taken.getsockname()[1]}, 409, "in_use"),
        ):
            first.send("POST", "/v1/controllers/enable", {"name": "c1", **seat}).problem(status, code)
        assert not (first.state_dir / "group").exists()


@pytest.mark.full
def test_an_etcd_that_does_not_start_leaves_a_working_single_controller(monkeypatch, tmp_path):
    (tmp_path / "etcd").write_text("#!/bin/sh\necho 'the disk is on fire'\nexit 1\n")
    (tmp_path / "etcd").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    with group.prepared(size=1) as one:
        first = one.first.start()
        first.add("w1")
        done = first.cli("controller", "enable", *first.seat(), timeout=120)
        assert done.returncode != 0 and "the disk is on fire" in " ".join(done.stderr.split())
        assert not first.view()["group"] and not (first.state_dir / "group").exists()
        first.add("w2")


@pytest.mark.full
def test_a_running_job_goes_on_while_the_state_moves_to_etcd_and_back():
    with group.prepared(size=1) as one:
        first = one.first.start()
        first.add("m1", "service-master", vars={"db_password": SECRET})
        one.double.orders(site="gate:go")
        job = first.submit("commission", nodes=["m1"])
        one.double.wait_gate("go")
        one.enable()
        with contextlib.closing(
            sqlite3.connect(f"file:{first.state_dir}/clusterctl.db?immutable=1", uri=True)
        ) as store:
            assert store.execute("SELECT count(*) FROM record").fetchone() == (0,)
        assert "one of three" in wait_for_row(one, "StandbyMissing")
        first.succeed("controller", "disable", "--yes")
        assert not (first.state_dir / "group").exists() and not (first.state_dir / "lease").exists()
        one.double.open_gate("go")
        first.wait(job["id"], "succeeded")
        assert one.double.playbooks().count("site") == 1
        assert one.double.variables("site")["m1"]["db_password"] == SECRET


@pytest.mark.full
@pytest.mark.parametrize("state", STATES, ids=lambda path: path.name)
def test_a_released_state_goes_to_etcd_and_comes_back_whole(state):
    def stored():
        found = released_state.answers(first)
        # These show the group, and the starts of the daemon.
        return {route: answer for route, answer in found.items() if route not in ("/v1/status", "/v1/events")}

    with group.prepared(size=1) as one:
        first = one.first
        first.config["logs"] = {"keep_days": 0}
        released_state.restore(state, first)
        first.start()
        before, events = stored(), first.get("/v1/events").ok()["events"]
        one.enable()
        assert stored() == before
        first.succeed("controller", "disable", "--yes")
        assert stored() == before
        assert first.get("/v1/events").ok()["events"][: len(events)] == events
        first.commission("w2")


@pytest.mark.full
def test_the_new_leader_sends_the_notification_that_the_lost_one_could_not_deliver():
    with group.prepared(lease_seconds=LEASE) as three, contextlib.ExitStack() as stack:
        receiver = Receiver()
        stack.callback(receiver.end)
        for controller in three.controllers:
            configure(controller, receiver, events=["job.ended"])
        three.start()
        delivered = commission_manager(three)
        wait_for(
            lambda: three.get("/v1/notifications").ok()["receivers"][0]["state"] == "idle" and receiver.accepted(),
            "the first notification",
        )
        receiver.answers = [503] * 1000
        owed = three.wait(three.submit("verify", nodes=["m1"])["id"], "succeeded")
        three.leader().power_cut()
        receiver.answers = []
        wait_for(lambda: len(receiver.accepted()) > 1, "the second notification", 90)
        assert [delivered["id"] in got["body"].decode() for got in receiver.accepted()] == [True, False]
        assert owed["id"] in receiver.accepted()[1]["body"].decode()


@pytest.mark.full
def test_a_step_down_waits_for_the_stage_and_the_new_leader_has_logs_and_backups(three):
    done = commission_manager(three)
    three.wait(three.submit("backup")["id"], "succeeded")
    log = three.get(f"/v1/jobs/{done['id']}/log").body
    former, term = three.leader(), three.leader().view()["term"]
    three.add("w1", "service-worker")
    three.double.orders(check="gate:go")
    job = three.submit("commission", nodes=["w1"])
    three.double.wait_gate("go")
    former.send("POST", "/v1/controllers/step-down", {}).ok(202)
    assert former.view()["stepping_down"] and three.leader() is former
    three.double.open_gate("go")
    three.wait(job["id"], "succeeded")
    assert three.leader() is not former and three.leader().view()["term"] == term + 1
    assert three.get(f"/v1/jobs/{done['id']}/log").body == log
    assert three.get("/v1/backups/latest").ok()["state"] == "ok"
    assert three.leader().name + " has taken the lead" in three.get("/v1/events").body
    wait_for(lambda: roles(former).get(former.name) == "standby", "the former leader to stand by")
    assert "stands by already" in former.succeed("controller", "step-down")
    with pytest.raises(ConnectionRefusedError), socket.create_connection((former.address, former.port)):
        pass


@pytest.mark.full
def test_a_restarted_leader_still_leads_and_its_run_goes_on():
    with group.running(lease_seconds=60) as three:
        leader = three.leader()
        term = leader.view()["term"]
        three.add("m1", "service-master")
        three.double.orders(site="gate:go")
        job = three.submit("commission", nodes=["m1"])
        three.double.wait_gate("go")
        leader.restart()
        three.double.open_gate("go")
        three.wait(job["id"], "succeeded")
        assert three.leader() is leader and leader.view()["term"] == term


@pytest.mark.full
def test_a_missing_standby_and_one_that_differs_are_health_checks(three):
    wait_for(lambda: not rows(three, "StandbyMissing"), "a whole group")
    standby = three.standbys()[0]
    standby.power_cut()
    assert standby.name + " does not answer" in wait_for_row(three, "StandbyMissing")
    standby.config["ssh"]["user"] = "ops"
    standby.start()
    assert "ssh.user" in wait_for_row(three, "ControllersDiffer")
    wait_for(lambda: not rows(three, "StandbyMissing"), "the standby to be back", 60)
    standby.config["ssh"]["user"] = "root"
    standby.restart()
    wait_for(lambda: not rows(three, "ControllersDiffer"), "the controllers to agree", 60)


@pytest.mark.full
def test_a_file_that_a_variable_names_and_a_standby_lacks_is_a_health_check(tmp_path):
    with group.prepared(size=2, lease_seconds=LEASE) as two:
        (tmp_path / "ucp.lic").write_text("a licence")
        two.start()
        two.send("PATCH", "/v1/globals", {"vars": {"ucp_license_file": str(tmp_path / "ucp.lic")}}).ok()
        standby = two.standbys()[0]
        standby.stop()
        standby.wrapper = ["unshare", "--mount", "sh", "-c", f'mount -t tmpfs none {tmp_path} && exec "$@"', "sh"]
        standby.start()
        assert f"{standby.name} lacks {tmp_path}/ucp.lic (ucp_license_file)" in wait_for_row(two, "StandbyLacksFile")
        standby.stop()
        standby.wrapper = []
        standby.start()
        wait_for(lambda: not rows(two, "StandbyLacksFile"), "the standby to have the file", 60)


@pytest.mark.full
def test_a_standby_that_cannot_lead_gives_the_lead_back_and_says_why():
    with group.running(size=2, lease_seconds=LEASE) as two:
        leader, standby = two.leader(), two.standbys()[0]
        with socket.create_server((standby.address, standby.port)):
            leader.send("POST", "/v1/controllers/step-down", {}).ok(202)
            wait_for(lambda: "cannot lead" in standby.log(), "the standby's attempt", 60)
        wait_for(lambda: "is in use" in json.dumps(rows(two, "StandbyMissing")), "the reason", 60)
        assert two.leader() is leader
        leader.send("POST", "/v1/controllers/step-down", {}).problem(409, "no_standby")


@pytest.mark.full
def test_a_damaged_record_keeps_all_controllers_from_leading_and_each_names_it():
    with group.running(size=2, lease_seconds=LEASE) as two:
        leader = two.leader()
        leader.put_record("globals", "{")
        leader.send("POST", "/v1/controllers/step-down", {}).ok(202)
        wait_for(
            lambda: all("cannot lead" in one.log() and one.view() for one in two.controllers),
            "the attempts of both",
            60,
        )
        for one in two.controllers:
            wait_for(lambda one=one: "no controller can lead" in one.get("/v1/nodes").body, "the refusal", 60)
            assert "the record globals is damaged" in one.get("/v1/nodes").problem(503, "not_leader")["detail"]


@pytest.mark.full
def test_a_removed_controller_never_leads_and_the_last_one_ends_the_group(three):
    commission_manager(three)
    leader, (gone, other) = three.leader(), three.standbys()
    leader.ask("DELETE", "/v1/controllers/" + leader.name).problem(409, "is_leader")
    leader.ask("DELETE", "/v1/controllers/nobody").problem(404, "no_such_controller")
    leader.send("POST", "/v1/controllers/disable", {"force": True}).problem(409, "not_last")
    gone.power_cut()
    wait_for(lambda: roles(leader)[gone.name] == "missing", "the loss to be noticed", 60)
    leader.ask("DELETE", "/v1/controllers/" + other.name).problem(409, "majority_needed")
    leader.ask("DELETE", "/v1/controllers/" + gone.name).ok()
    gone.start()
    wait_for(lambda: gone.view().get("removed"), "the removed controller to notice", 60)
    gone.get("/v1/nodes").problem(409, "removed_controller")
    leader.ask("DELETE", "/v1/controllers/" + other.name).ok()
    leader.succeed("controller", "disable", "--yes")
    assert leader.lifecycle("m1") == "Allocated" and not leader.view()["group"]
    assert leader.restart().lifecycle("m1") == "Allocated"


@pytest.mark.full
def test_without_a_majority_the_former_leader_shows_its_memory_as_old_and_comes_back(three):
    commission_manager(three)
    leader, standbys = three.leader(), three.standbys()
    for standby in standbys:
        standby.power_cut()
    wait_for(
        lambda: "lost its lease" in leader.log() and leader.view().get("majority") is False, "the leader to stop", 60
    )
    answer = leader.get("/v1/nodes/m1")
    assert answer.ok()["name"] == "m1" and answer.headers["Clusterctl-Stale"] == "1"
    assert leader.get("/v1/health").ok()["verdict"] == "critical"
    leader.send("PATCH", "/v1/globals", {"vars": {"a": 1}}).problem(503, "no_majority")
    standbys[0].start()
    three.send("PATCH", "/v1/globals", {"vars": {"a": 1}}).ok()


@pytest.mark.full
def test_a_leader_that_wakes_from_a_freeze_does_not_answer_from_its_old_memory(three):
    old = three.leader()
    with contextlib.ExitStack() as stack:
        waiting = [stack.enter_context(contextlib.closing(old.connection())) for _ in range(8)]
        old.process.send_signal(signal.SIGSTOP)
        three.add("n1")
        for connection in waiting:
            connection.request("GET", "/v1/nodes/n1")
        old.process.send_signal(signal.SIGCONT)
        for connection in waiting:
            with contextlib.suppress(*group.TROUBLE):  # It may close its socket first.
                assert connection.getresponse().status == 503
    three.wait_whole()


@pytest.mark.full
def test_the_only_survivor_of_three_becomes_a_single_controller_with_everything(three):
    three.send("PATCH", "/v1/globals", {"vars": {"db_password": SECRET}}).ok()
    commission_manager(three)
    token, term = three.token(), three.leader().view()["term"]
    leader, (survivor, other) = three.leader(), three.standbys()
    leader.power_cut()
    other.power_cut()
    wait_for(lambda: survivor.view().get("majority") is False, "the survivor to notice", 60)
    survivor.send("POST", "/v1/controllers/disable", {}).problem(503, "no_majority")
    survivor.send("POST", "/v1/controllers/disable", {"force": True}).ok(202)
    wait_for(lambda: survivor.view().get("group") is False or "failure" in survivor.view(), "the rescue", 90)
    view = survivor.view()
    assert "failure" not in view and view["term"] > term + 1000
    assert survivor.token() == token
    wait_for(
        lambda: f"{survivor.name} was forced out of its group by uid:" in survivor.get("/v1/events").body, "the event"
    )
    survivor.add("w1", "service-worker", "192.0.2.77")
    survivor.commission("w1")
    assert three.double.variables("site")["w1"]["db_password"] == SECRET


@pytest.mark.full
def test_a_new_sealing_key_reaches_all_controllers_first_and_etcd_holds_no_secret(three):
    three.send("PATCH", "/v1/globals", {"vars": {"db_password": SECRET}}).ok()
    leader, (away, present) = three.leader(), three.standbys()
    before = (leader.directory / "sealing.key").read_text()
    away.stop()
    refused = leader.cli("cluster", "rotate", "sealing-key", "--yes")
    assert refused.returncode != 0 and away.name in refused.stderr and present.name not in refused.stderr
    away.start()
    three.wait_whole()
    leader.succeed("cluster", "rotate", "sealing-key", "--yes")
    assert (leader.directory / "sealing.key").read_text() != before
    step_down(three)
    commission_manager(three)
    assert three.double.variables("site")["m1"]["db_password"] == SECRET
    for controller in three.controllers:
        files = [path for path in (controller.state_dir / "group/etcd").rglob("*") if path.is_file()]
        assert any(b"records/secrets/" in path.read_bytes() for path in files)
        assert not any(
            text.encode() in path.read_bytes() for path in files for text in (SECRET, three.token(), "PRIVATE KEY")
        )


def pass_of_a_standby(controller):
    content = (
        json.dumps({"kind": "controller", "who": "c9", "issuer": "c9", "expires": "2999-01-01T00:00:00Z"})
        .encode()
        .hex()
    )
    secret = (controller.state_dir / "group/secret").read_bytes()
    return f"CCTP-1-{content}-{hmac.new(secret, ('CCTP-1-' + content).encode(), hashlib.sha256).hexdigest()}"


@pytest.mark.full
def test_the_routes_of_a_group_answer_as_described():
    with group.prepared(size=2, lease_seconds=LEASE) as two:
        first, second = two.controllers
        first.start()
        faults, contract = [], Contract(first.get("/openapi.json").json)
        watched(first, contract, faults)
        job = commission_manager(first)
        seat = {"name": "c1", "address": first.address, "client_port": first.client_port, "peer_port": first.peer_port}
        first.send("POST", "/v1/controllers/enable", seat).ok(202)
        wait_for(lambda: first.view().get("group"), "the group", 60)
        first.send("POST", "/v1/controllers/enable", seat).problem(409, "in_group")
        first.send("POST", "/v1/controllers/tokens", {"ttl_seconds": 0}).problem(400, "out_of_range")
        bearer = {"Authorization": "Bearer " + first.send("POST", "/v1/controllers/tokens", {}).ok(201)["token"]}

        def join(**fields):
            return first.send(
                "POST",
                "/v1/controllers/join",
                {"client_port": second.client_port, "peer_port": second.peer_port, **fields},
                bearer,
                via="tls",
            )

        join(name="c1").problem(409, "duplicate")
        join(name="c8", version="0.0.1").problem(409, "controllers_differ")
        for _ in range(2):
            assert "PRIVATE KEY" in join(name="c8").ok()["files"]["ssh.private_key"]
        join(name="c9", client_port=1, peer_port=2).problem(409, "learner_pending")
        for name in ("c8", "c9"):
            join(name=name).ok()
            first.ask("DELETE", "/v1/controllers/" + name).ok()
        join(name="c7").problem(401, "wrong_token")
        standby = {"Authorization": "Bearer " + pass_of_a_standby(first)}
        name = first.get("/v1/copies?all=true", headers=standby, via="tls").ok()["files"][0]["name"]
        assert (
            first.get("/v1/copies/file?name=" + name, headers=standby, via="tls").body
            in first.get(f"/v1/jobs/{job['id']}/log").body
        )
        first.get("/v1/copies/file?name=group/secret", headers=standby, via="tls").problem(404)
        assert first.get("/v1/copies/sealing-keys", headers=standby, via="tls").status == 200
        two.join(second)
        step_down(two)
        step_down(two)
        first.ask("DELETE", "/v1/controllers/c2").ok()
        first.send("POST", "/v1/controllers/disable", {}).ok(202)
        assert sorted(set(faults)) == []
        assert [
            answer
            for answer in contract.answers_never_seen()
            if " /v1/controllers/" in answer or " /v1/copies" in answer
        ] == []
        assert [name for name in contract.fields_never_seen() if name.startswith("Controller")] == [
            "Controllers.failure",
            "ControllerToken.install_pin",
        ]
