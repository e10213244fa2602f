"""Plans, questions and refusals name what a job would delete or stop."""

import pytest

from harness import BINARY
from terminal import InTerminal

CONTENTS = ["volume:w1:pgdata", "container:w1:db"]
DRAINING = [
    "node drain w1",
    "node maintenance enter w1",
    "node reboot w1 --force",
    "node update w1 --drain",
    "node decommission w1 -y",
    "service upgrade docker --version 26.1 -y",
]


def plan_of(daemon, kind, **request):
    return daemon.send("POST", "/v1/jobs", dict(request, kind=kind, dry_run=True)).ok()["plan"]


def warnings_of(plan):
    return {warning["code"]: warning["message"] for warning in plan["warnings"]}


def test_a_decommission_drains_and_names_what_goes(cluster):
    cluster.double.orders(survey=CONTENTS)
    plan = plan_of(cluster, "decommission", nodes=["w1"], look=True)
    assert [stage["name"] for stage in plan["stages"]] == ["move-data", "drain", "cleanup"]
    assert plan["cleanup"] == {
        "level": "state",
        "nodes": [
            {
                "name": "w1",
                "known": True,
                "volumes": ["pgdata"],
                "volume_count": 1,
                "containers": ["db"],
                "container_count": 1,
            }
        ],
    }
    assert warnings_of(plan) == {
        "data_loss": "the cleanup (level state) of w1 deletes 1 empty volume (pgdata) and 1 container (db)",
        "last_worker": "w1 is the last active worker, so only active managers can run tasks afterwards",
    }
    kept = plan_of(cluster, "decommission", nodes=["w1"], look=True, level="membership", drain="never")
    assert kept["cleanup"] == {"level": "membership", "nodes": []} and [stage["name"] for stage in kept["stages"]] == [
        "move-data",
        "cleanup",
    ]
    assert not list(cluster.directory.glob("**/runs/survey-*"))


def test_the_question_names_what_goes_within_the_width_of_the_terminal(cluster):
    cluster.double.orders(survey=CONTENTS)
    terminal = InTerminal(
        [str(BINARY), "node", "decommission", "w1"],
        {**cluster.environment(), "CLUSTERCTL_SERVER": f"unix:{cluster.socket}"},
        columns=80,
    )
    said = terminal.wait_for(lambda text: "[y/N]" in text, "the question")
    terminal.press("n\n")
    assert terminal.end() == 65
    terminal.close()
    assert " ".join(said.split()).endswith(
        "The cleanup (level state) deletes 1 empty volume (pgdata) and 1 container (db); --level membership keeps them. "
        "Decommission w1? [y/N]"
    )
    assert max(map(len, said.splitlines())) <= 80


def declined(daemon, *words):
    """Runs a command on a terminal, answers its question with no, and returns what it has said as one line."""
    terminal = InTerminal(
        [str(BINARY), *words], {**daemon.environment(), "CLUSTERCTL_SERVER": f"unix:{daemon.socket}"}, columns=80
    )
    said = terminal.wait_for(lambda text: "[y/N]" in text, "the question")
    terminal.press("n\n")
    assert terminal.end() == 65
    terminal.close()
    return " ".join(said.split())


@pytest.mark.parametrize("verb", ["retry", "resume"])
def test_a_continued_decommission_looks_again_and_asks(cluster, verb):
    cluster.double.orders(availability="blocked:w1")
    failed = cluster.wait(cluster.submit("decommission", nodes=["w1"])["id"], "failed")
    cluster.double.orders(survey=CONTENTS)
    assert "1 empty volume (pgdata)" in cluster.cli("job", verb, "last", "--plan").stdout
    assert "The cleanup (level state) deletes 1 empty volume (pgdata)" in declined(cluster, "job", verb, "last")
    assert cluster.get("/v1/jobs/last").ok()["id"] == failed["id"]
    assert cluster.cli("job", verb, "last", "--yes").returncode == 0


def test_a_repeated_wipe_lists_what_goes_now(daemon):
    daemon.add("m1", "service-master")
    daemon.double.orders(site="fail-host:m1:docker")
    daemon.wait(
        daemon.submit("commission", nodes=["m1"], wipe=True, vars={"registry_password": "kept secret"})["id"], "failed"
    )
    daemon.double.orders(survey="volume:m1:since")
    assert "it holds since" in declined(daemon, "job", "retry", "last")
    assert "it holds since" in declined(daemon, "job", "resume", "last")


def test_a_resume_that_builds_on_a_wiped_node_lists_nothing(daemon):
    daemon.add("m1", "service-master")
    daemon.double.orders(site="fail-host:m1:swarm")
    daemon.wait(daemon.submit("commission", nodes=["m1"], wipe=True, keep_on_failure=True)["id"], "failed")
    daemon.double.orders(survey="volume:m1:since")
    assert "since" not in daemon.cli("job", "resume", "last", "--plan").stdout
    assert "since" in daemon.cli("job", "retry", "last", "--plan").stdout


@pytest.mark.parametrize(
    "orders, look, why",
    [
        ({}, False, "the node was not asked"),
        ({"down": ["w1"]}, True, "w1 does not answer"),
        ({"survey": "broken:1"}, True, "asking the nodes failed"),
    ],
)
def test_a_node_that_was_not_seen_is_not_called_empty(cluster, orders, look, why):
    cluster.double.orders(**orders)
    plan = plan_of(cluster, "decommission", nodes=["w1"], look=look)
    assert plan["cleanup"]["nodes"] == [{"name": "w1", "known": False}] and why in warnings_of(plan)["data_unknown"]


def test_a_token_for_reading_starts_no_run(cluster):
    token = cluster.send("POST", "/v1/tokens", {"name": "viewer", "read_only": True}).ok(201)["token"]
    job = {"kind": "decommission", "nodes": ["w1"], "dry_run": True, "look": True}
    for path, body in (("/v1/jobs", job), ("/v1/plans", {"job": job, "dry_run": True, "look": True})):
        assert "data_unknown" in cluster.send("POST", path, body, {"Authorization": "Bearer " + token}, via="tcp").body
    cluster.double.orders(availability="blocked:w1")
    cluster.wait(cluster.submit("decommission", nodes=["w1"])["id"], "failed")
    cluster.send(
        "POST", "/v1/jobs/last/retry", {"dry_run": True, "look": True}, {"Authorization": "Bearer " + token}, via="tcp"
    ).ok()
    assert cluster.double.calls("survey") == []


def test_replace_and_prune_name_what_goes(cluster):
    cluster.add("n1", "service-worker")
    cluster.double.orders(survey=CONTENTS + ["pinned:w1:any.1"])
    said = cluster.cli("node", "replace", "w1", "--with", "n1", "--plan").stdout
    assert (
        "1 empty volume (pgdata)" in said
        and "--level membership" in said
        and "any.1" in said
        and "last active worker" not in said
    )
    cluster.double.orders(survey=CONTENTS + ["pinned:w1:pin.1:firm"])
    assert cluster.cli("node", "replace", "w1", "--with", "n1", "--plan").returncode == 65
    hosts = cluster.directory / "hosts.yml"
    hosts.write_text("service-master:\n  hosts: {m1: {}, m2: {}, m3: {}}\nall:\n  vars: {service_vip: 192.0.2.100}\n")
    prune = ["apply", "-f", str(hosts), "--prune", "--plan"]
    assert "pin.1" in cluster.cli(*prune).stderr
    assert "1 empty volume (pgdata)" in cluster.cli(*prune, "--accept-downtime").stdout
    assert (
        "level membership keeps containers" in cluster.cli(*prune, "--accept-downtime", "--level", "membership").stdout
    )


def test_a_task_that_cannot_move_refuses_every_drain_until_its_downtime_is_accepted(cluster):
    cluster.double.orders(survey="pinned:w1:pin.1")
    calls = len(cluster.double.calls())
    for command in DRAINING:
        refused = cluster.cli(*command.split())
        assert refused.returncode == 65 and "pin.1" in refused.stderr and "--accept-downtime" in refused.stderr, refused
        accepted = cluster.cli(*command.split(), "--accept-downtime", "--plan")
        assert accepted.returncode == 0 and "pin.1" in accepted.stdout, accepted
    assert len(cluster.double.calls()) == calls
    assert cluster.cli("node", "update", "w1", "--always", "--no-drain").returncode == 0


@pytest.mark.full
@pytest.mark.parametrize("kind", ["maintenance-enter", "reboot", "decommission"])
def test_without_a_look_the_drain_itself_refuses_and_warns(cluster, kind):
    cluster.double.orders(availability=["pinned:w1:pin.1", "local-data:w1:db.1"])
    job = cluster.wait(cluster.submit(kind, nodes=["w1"])["id"], "failed")
    assert "pin.1" in job["error"] and "--accept-downtime" in job["hint"]
    status = cluster.node("w1")["status"]
    assert (status["lifecycle"], status["conditions"], status["applied"]["availability"]) == ("Allocated", [], "active")
    job = cluster.wait(cluster.submit(kind, nodes=["w1"], accept_downtime=True)["id"], "succeeded")
    assert "db.1" in warnings_of(job)["data_stays"] and cluster.node("w1")["status"]["conditions"] == []


def test_force_still_accepts_that_no_other_node_is_active(daemon):
    daemon.add("m1", "service-master")
    daemon.commission("m1")
    daemon.double.orders(**{"*": "pinned:m1:web.1:alone"})
    assert daemon.cli("node", "reboot", "m1", "--force", "--allow-outage").returncode == 0
    assert daemon.cli("node", "decommission", "m1", "-y").returncode == 0


def test_autolock_refuses_a_restart_until_the_key_is_set(cluster):
    cluster.double.orders(survey="autolock")
    for command in ("node reboot m1", "service upgrade docker --version 26.1 -y", "node unlock m1"):
        refused = cluster.cli(*command.split())
        assert refused.returncode == 65 and "swarm_unlock_key" in refused.stderr, refused
    for command in ("node update m1", "node maintenance enter m1"):
        assert "would come back locked" in cluster.cli(*command.split(), "--plan").stdout
    assert cluster.cli("global", "set", "swarm_unlock_key=SWMKEY-1-abcdef").returncode == 0
    assert "abcdef" not in cluster.get("/v1/globals").body
    assert cluster.cli("node", "maintenance", "enter", "m1").returncode == 0
    assert [stage["name"] for stage in plan_of(cluster, "maintenance-exit", nodes=["m1"])["stages"]][:2] == [
        "unlock",
        "verify",
    ]
    assert cluster.cli("node", "unlock").returncode == 0
    assert cluster.double.calls("unlock")[0]["targets"] == ["m1", "m2", "m3"]
