"""A plan knows what its job will meet, and a job that has changed nothing marks no node."""

import pytest

from harness import BINARY, wait_for
from looking import DATA, WORKLOADS, start_looking
from terminal import InTerminal
from test_losses import declined
from test_maintenance import conditions
from test_site_steps import give_steps
from working import do, inventory_of, plan_of, said, told

OLD, NEW = "20.10.24+dfsg1-1", "20.10.24+dfsg1-1+deb12u1"
UPGRADE = {"services": ["docker"], "version": "26.1", "skip_backup": True}


def in_terminal(daemon, *words):
    return InTerminal([str(BINARY), *words], {**daemon.environment(), "CLUSTERCTL_SERVER": f"unix:{daemon.socket}"})


def looked_at_workloads(daemon):
    daemon.double.orders(workloads=dict(WORKLOADS, **DATA))
    start_looking(daemon)
    wait_for(lambda: daemon.get("/v1/workloads").ok().get("reboot"), "the table of services")


def test_a_version_that_is_not_offered_is_refused_before_the_question(cluster):
    cluster.double.orders(survey=f"offered:docker:{NEW}:{OLD}")
    terminal = in_terminal(cluster, "service", "upgrade", "docker", "--version", "26.1")
    assert terminal.end() == 65
    text = " ".join(terminal.read().split())
    terminal.close()
    assert (
        f"has docker 26.1; on offer: {NEW}, {OLD}" in text
        and "give --version one that is on offer" in text
        and "[y/N]" not in text
    )


def test_a_request_without_a_look_is_refused_only_if_the_nodes_confirm_their_old_lists(cluster):
    cluster.double.orders(**{"*": f"offered:docker:{OLD}"})
    do(cluster, "verify")
    assert "version_unknown" in [one["code"] for one in plan_of(cluster, "service-upgrade", **UPGRADE)["warnings"]]
    assert not cluster.double.calls("survey")
    cluster.send("POST", "/v1/jobs", dict(UPGRADE, kind="service-upgrade")).problem(409, "version_not_offered")
    cluster.double.orders(survey="offered:docker:26.1.5-1")
    assert do(cluster, "service-upgrade", "w1", **UPGRADE)["warnings"] == []
    assert told(cluster, "survey")["clusterctl_upgrade"] == {"service": "docker", "version": "26.1", "nodes": ["w1"]}


@pytest.mark.parametrize(
    "kind, fields, orders",
    [
        ("service-upgrade", UPGRADE, {"check": "problem:w1"}),
        ("promote", {}, {"check": "problem:w1"}),
        ("update", {}, {"check": "fail:2"}),
    ],
)
def test_a_job_that_has_changed_nothing_marks_no_node(cluster, kind, fields, orders):
    cluster.double.orders(**orders)
    do(cluster, kind, "w1", state="failed", **fields)
    assert "Failed" not in conditions(cluster, "w1") and cluster.lifecycle("w1") == "Allocated"


@pytest.mark.parametrize("order", ["unreachable:w1", "unreachable:w1:Permission denied (publickey)."])
def test_a_node_that_the_job_could_not_reach_is_still_marked(cluster, order):
    cluster.double.orders(check=order)
    do(cluster, "update", "w1", state="failed")
    assert "Failed" in conditions(cluster, "w1")


def test_an_upgrade_of_one_node_asks_only_that_node_and_shows_the_builds(cluster):
    cluster.double.orders(verify=[f"offered:docker:{OLD}", f"installed:docker:{OLD}"])
    do(cluster, "verify")
    assert "builds" not in cluster.get("/v1/services").ok()["services"][1]
    cluster.double.orders(verify=[f"offered:docker:{NEW}:{OLD}", f"installed:docker:{OLD}"])
    text = declined(cluster, "service", "upgrade", "docker", "w1")
    assert "verify w1" in text and f"Upgrade docker to {NEW} on" in text
    assert list(inventory_of(cluster.double.calls("verify")[-1])[2]) == ["w1"]
    cluster.double.orders(verify=[f"offered:docker:{NEW}:{OLD}", f"installed:docker:{NEW}"])
    do(cluster, "verify", "w1")
    assert f"docker {OLD} (3), {NEW} (1)" in said(cluster.cli("service", "ls"))


def test_an_upgrade_of_a_workload_leads_to_docker(cluster):
    looked_at_workloads(cluster)
    for options in ([], ["--version", "2"]):
        text = said(cluster.cli("service", "upgrade", "web", "--plan", *options))
        assert "web is a workload" in text and "docker service update --image IMAGE web" in text
    assert "no node has the service wbe" in said(cluster.cli("service", "upgrade", "wbe", "--plan"))


def test_a_plan_without_a_survey_shows_the_last_table_and_the_drain_still_decides(cluster):
    looked_at_workloads(cluster)
    cluster.double.orders(survey="broken:4", availability="pinned:w1:db.1", workloads=dict(WORKLOADS, **DATA))
    plan = plan_of(cluster, "reboot", nodes=["w1"], look=True)
    assert [row["name"] for row in plan["services"]] == ["db", "vpn", "web"]
    assert "the table of services is from " in next(
        one["message"] for one in plan["warnings"] if one["code"] == "tasks_unknown"
    )
    assert cluster.cli("node", "reboot", "w1", "--plan").stdout.splitlines()[1].startswith("SERVICE")
    assert not any(
        "services" in plan_of(cluster, kind, nodes=[node], look=True)
        for kind, node in (("reboot", "m1"), ("decommission", "w1"))
    )
    assert "db.1" in do(cluster, "reboot", "w1", state="failed", look=True)["error"]


def test_a_slow_survey_says_what_it_waits_for(cluster):
    cluster.double.orders(survey="gate:slow:survey")
    terminal = in_terminal(cluster, "node", "reboot", "w1", "--plan")
    terminal.wait_for(lambda text: "waiting for the nodes" in text, "the line")
    cluster.double.open_gate("slow")
    assert terminal.end() == 0
    terminal.close()


def test_plans_and_the_preview_name_a_step_of_the_site_that_ansible_cannot_load(cluster):
    def problems(kind):
        answer = cluster.send("POST", "/v1/jobs", {"kind": kind, "nodes": ["w1"], "dry_run": True}).json
        found = answer["problems"] if answer.get("status") == 409 else answer["plan"]["warnings"]
        return [(one["message"], "plan" in answer) for one in found if one["code"] == "site_steps_invalid"]

    site = give_steps(cluster, ["before-leave"]).directory / "site"
    (cluster.double.directory / "real-syntax-check").touch()
    (site / "more.yml").write_text("- ansible.builtin.debug: {msg: '{{ inventory_hostname }}'}\n")
    (site / "before-leave.yml").write_text("- import_tasks: more.yml\n")
    assert problems("reboot") == []
    for text, reason in (
        ("- import_tasks: gone.yml\n", "gone.yml"),
        ("- name: a: planted\n", "line 1"),
        ("- no_such_balancer: {}\n", "no_such_balancer"),
    ):
        (site / "more.yml").write_text(text)
        ((problem, is_planned),) = problems("reboot")
        assert not is_planned
        assert "before-leave.yml" in problem and reason in problem and "planted" not in problem
    assert problems("activate") == []
    assert [is_planned for _, is_planned in problems("patch")] == [True], "a patch may need no reboot"
    assert "no_such_balancer" in said(
        cluster.cli(
            "cluster", "patch-policy", "--days", "fri-mon", "--window", "02:00-05:00", "--time-zone", "UTC", "--plan"
        )
    )
    done = cluster.cli(
        "serve", "--config", str(cluster.config_file), "--state-dir", str(cluster.state_dir), "--check-config"
    )
    assert done.returncode == 0 and "no_such_balancer" in done.stderr
