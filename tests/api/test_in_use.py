"""What the controller tells the playbooks about machines that may be in use."""

import json

import pytest


def given(daemon, playbook, node, *names):
    text = (daemon.double.calls(playbook)[-1]["dir"] / "inventory.json").read_text()
    shared = json.loads(text, object_hook=lambda value: value.get("__ansible_unsafe", value))["all"]["vars"]
    variables = {**shared, **daemon.double.variables(playbook)[node]}
    return [variables.get("clusterctl_" + name) for name in names]


@pytest.mark.full
@pytest.mark.parametrize(
    "options, existing", [([], "refuse"), (["--keep-existing"], "keep"), (["--wipe", "--yes"], "wipe")]
)
def test_only_a_commission_and_its_check_judge_what_a_machine_holds(daemon, options, existing):
    daemon.add("m1", "service-master")
    daemon.cli("node", "check", "m1", *options)
    assert given(daemon, "check", "m1", "existing") == [existing]
    daemon.cli("node", "commission", "m1", *options)
    assert given(daemon, "site", "m1", "existing", "returning") == [existing, None]
    daemon.cli("node", "check", "m1")
    assert given(daemon, "check", "m1", "existing") == [None]
    daemon.cli("node", "update", "m1", "--allow-outage", "--no-drain")
    assert given(daemon, "site", "m1", "existing") == [None]


def test_the_undo_names_its_job_and_a_decommission_is_no_undo(daemon):
    daemon.add("m1", "service-master")
    daemon.double.orders(site="fail-host:m1:docker")
    job = daemon.commission("m1", state="failed")
    assert given(daemon, "cleanup", "m1", "undo", "order") == [True, job["id"]]
    daemon.double.orders()
    daemon.commission("m1")
    daemon.cli("node", "decommission", "m1", "--yes", "--force", "--level", "membership")
    assert given(daemon, "cleanup", "m1", "undo", "existing") == [None, None]
    daemon.commission("m1")
    assert given(daemon, "check", "m1", "returning", "controller_id") == [True, daemon.get("/v1/cluster").ok()["id"]]


@pytest.mark.parametrize(
    "request_fields, code",
    [
        ({"kind": "commission", "wipe": True, "keep_existing": True}, "keep_and_wipe"),
        ({"kind": "update", "wipe": True}, "not_for_kind"),
    ],
)
def test_options_that_do_not_fit_are_refused(daemon, request_fields, code):
    daemon.add("m1", "service-master")
    answer = daemon.send("POST", "/v1/jobs", dict(request_fields, nodes=["m1"]))
    assert answer.status == 400 and code in answer.body
    assert daemon.double.calls() == []


def test_a_wipe_needs_a_confirmation(daemon):
    daemon.add("m1", "service-master")
    refused = daemon.cli("node", "commission", "m1", "--wipe")
    assert refused.returncode == 64 and "--yes" in refused.stderr
    assert daemon.double.calls() == []


def test_the_plan_of_a_wipe_lists_what_goes(daemon):
    daemon.add("m1", "service-master")
    daemon.double.orders(survey="volume:m1:pgdata")
    shown = daemon.cli("node", "commission", "m1", "--wipe", "--plan")
    assert "m1: it holds pgdata" in shown.stdout + shown.stderr
    unseen = daemon.send(
        "POST", "/v1/jobs", {"kind": "commission", "nodes": ["m1"], "wipe": True, "dry_run": True}
    ).ok()
    assert "data_unknown" in [warning["code"] for warning in unseen["plan"]["warnings"]]
