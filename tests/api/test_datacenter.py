"""The documented fleet of examples/datacenter, and the refusals that concern UCP, its registry, storage and ports where
these are in use.
"""

import json
import shutil

import pytest

from harness import TOP
from working import do, plan_of, said, stages_run, warnings_of

FOLDER = TOP / "examples" / "datacenter"
CONTROLLERS, CARRIERS = ["node1", "node2", "node3"], ["node4", "node5", "node6"]


@pytest.fixture(name="site")
def documented(daemon):
    done = daemon.cli("apply", "-f", str(FOLDER), "--yes", timeout=120)
    assert done.returncode == 0, done.stdout + done.stderr
    daemon.add("node8", "service-worker")
    return daemon


def services(site, name):
    return list(site.node(name)["status"]["applied"]["services"])


def test_the_documented_folder_is_the_fleet_that_it_promises(site):
    common = ["base", "docker", "registry"]
    assert {tuple(services(site, name)) for name in CONTROLLERS} == {
        (*common, "etcd", "volplugin", "ucarp", "swarm", "ucp")
    }
    assert {tuple(services(site, name)) for name in CARRIERS} == {(*common, "swarm", "ucp", "dtr")}
    assert services(site, "node7") == [*common, "volplugin", "swarm", "ucp"]
    again = site.cli("plan", "-f", str(FOLDER))
    assert again.returncode == 0, again.stdout


def test_the_plan_names_the_nodes_that_a_vendors_tool_upgrades(site):
    plan = site.send("POST", "/v1/plans", {"job": upgrade("dtr", "2.10.0")}).ok(201)
    (stage,) = [stage for step in plan["steps"] for stage in step["stages"] if stage["name"] == "upgrade"]
    assert sorted(stage["nodes"] + stage["about"]) == CARRIERS


def test_the_path_of_a_password_is_no_secret(site):
    shown = site.get("/v1/globals").ok()["vars"]
    assert shown["ucp_admin_password_file"].startswith("/") and "secret" not in shown["ucp_license_file"]


def test_two_other_variables_give_a_swarm_without_ucp(daemon):
    folder = daemon.directory / "fleet"
    shutil.copytree(FOLDER, folder)
    settings = folder / "group_vars" / "all.yml"
    settings.write_text(settings.read_text().replace(": ucp-swarm\n", ": swarm-mode\n").replace(": dtr\n", ": none\n"))
    done = daemon.cli("apply", "-f", str(folder), "--yes", timeout=120)
    assert done.returncode == 0, done.stdout + done.stderr
    for name in [*CONTROLLERS, *CARRIERS, "node7"]:
        assert "swarm" in services(daemon, name) and not {"ucp", "dtr"} & set(services(daemon, name))


def commission(*capabilities, **variables):
    return {"kind": "commission", "nodes": ["node8"], "capabilities": list(capabilities), "vars": variables}


def upgrade(service, version):
    return {"kind": "service-upgrade", "services": [service], "version": version}


# (status, code, what the command line says, request)
REFUSALS = [
    (422, "second_dtr_controller", "a second registry", commission("dtr-controller")),
    (422, "dtr_twice", "registry-replica", commission("dtr-controller", "dtr-replica")),
    (422, "storage_differs", "registry_storage", commission("dtr-replica", dtr_storage="s3")),
    (
        422,
        "registry_contradiction",
        "dtr_bootstrap_node_name",
        commission("dtr-replica", dtr_bootstrap_node_name="node8"),
    ),
    (
        422,
        "unknown_bootstrap_node",
        "dtr_bootstrap_node_name",
        commission("dtr-replica", dtr_bootstrap_node_name="node9"),
    ),
    (422, "port_conflict", "7946", commission("dtr-replica", dtr_http_port=7946)),
    (
        422,
        "version_too_old",
        "needs ucp 3.6 or newer",
        commission("dtr-replica", dtr_version="2.10.0", ucp_version="3.5.1"),
    ),
    (
        422,
        "version_too_old",
        "needs ucp 3.8.11 or newer",
        commission("dtr-replica", docker_version="29.2.1", ucp_version="3.8.8"),
    ),
    (422, "version_unsupported", "choose a version of ucp before 4", commission("dtr-replica", ucp_version="4.1.0")),
    (422, "ucp_address_range", "is not a network", commission("dtr-replica", ucp_pod_cidr="pods")),
    (409, "minor_left_out", "skips 3.9", upgrade("ucp", "3.10.1")),
    (409, "downgrade", "3.1.9 is older", upgrade("ucp", "3.1.9")),
    (409, "minor_left_out", "skips 2.10", upgrade("dtr", "2.11.1")),
    (409, "downgrade", "2.6.4 is older", upgrade("dtr", "2.6.4")),
    (409, "last_member", "dtr_remove_last", {"kind": "decommission", "nodes": CARRIERS, "force": True}),
]


def as_words(request):
    """The same request on the command line."""
    if request["kind"] == "service-upgrade":
        return ["service", "upgrade", *request["services"], "--version", request["version"], "--yes"]
    if request["kind"] == "decommission":
        return ["node", "decommission", *request["nodes"], "--force", "--yes"]
    return [
        "node",
        "commission",
        *request["nodes"],
        "--capabilities",
        ",".join(request["capabilities"]),
        *["--var=%s=%s" % pair for pair in request["vars"].items()],
    ]


@pytest.mark.full
def test_each_refusal_comes_before_anything_runs(site):
    def state():
        return (
            site.cli("node", "ls", "-o", "json").stdout,
            site.get("/v1/jobs?limit=100").body,
            len(site.double.calls()),
        )

    before = state()
    for status, code, text, request in REFUSALS:
        problem = site.send("POST", "/v1/jobs", request).problem(status)
        assert code in {problem["code"]} | {p["code"] for p in problem["problems"]}, (code, problem)
        done = site.cli(*as_words(request))
        assert done.returncode == 65 and text in done.stderr, (code, done.stderr)
        assert state() == before, code


@pytest.mark.full
def test_only_an_upgrade_changes_the_version_of_ucp(site):
    newer = {"kind": "update", "nodes": ["node7"], "vars": {"ucp_version": "3.8.12"}}
    assert (
        "service upgrade ucp --version 3.8.12"
        in site.send("POST", "/v1/jobs", newer).problem(409, "version_differs")["hint"]
    )
    site.double.orders(upgrade="everywhere")
    assert site.cli(*as_words(upgrade("ucp", "3.8.12")), timeout=120).returncode == 0
    forgotten = site.cli("plan", "-f", str(FOLDER))
    assert forgotten.returncode == 3 and "set ucp_version to 3.8.12" in forgotten.stderr, forgotten
    site.wait(site.submit("update", nodes=["node7"])["id"], "succeeded")


def test_a_replica_on_another_port_is_taken(site):
    planned = site.send("POST", "/v1/jobs", dict(commission("dtr-replica", dtr_http_port=8080), dry_run=True)).ok()
    assert json.dumps(planned).count("node8")


def test_a_registry_node_in_maintenance_is_upgraded_with_the_others_and_stays_drained(site):
    site.double.orders(upgrade="everywhere")
    do(site, "maintenance-enter", "node5")
    for named in ([], ["node5"], ["node4"]):
        planned = plan_of(site, **upgrade("dtr", "2.9.28"), **({"nodes": named} if named else {}))
        assert len(warnings_of(planned, "upgraded_together")) == len(named)
        assert "activates node5" in warnings_of(planned, "active_meanwhile")[0]
    job = do(site, "service-upgrade", "node5", services=["dtr"], version="2.9.28")
    assert stages_run(job)[-3:] == ["upgrade", "drain", "verify"]
    assert [site.node(name)["status"]["services"]["dtr"]["version"] for name in CARRIERS] == ["2.9.28"] * 3
    assert site.get("/v1/globals").ok()["vars"]["dtr_version"] == "2.9.28"
    status = site.node("node5")["status"]
    assert (status["lifecycle"], status["applied"]["availability"]) == ("Maintenance", "drain")
    do(site, "maintenance-exit", "node5")
    assert site.node("node5")["status"]["applied"]["availability"] == "active"


def test_in_maintenance_volplugin_is_upgraded_and_ucp_names_the_way(site):
    do(site, "maintenance-enter", "node7")
    refused = site.send("POST", "/v1/jobs", upgrade("ucp", "3.8.12")).problem(409, "not_active")
    assert "maintenance exit node7` first; `clusterctl service upgrade ucp --version 3.8.12`" in refused["hint"]
    site.send("POST", "/v1/jobs", upgrade("dtr", "v2.9.28")).problem(400, "bad_version")
    unnamed = site.cli("service", "upgrade", "volplugin", "--version", "v0.3.1", "--plan")
    assert "service upgrade volplugin node7 --version v0.3.1" in said(unnamed)
    job = do(site, "service-upgrade", "node7", services=["volplugin"], version="v0.3.1")
    assert "upgrade" in stages_run(job)
    do(site, "maintenance-exit", "node7")


def test_hints_fit_the_vendors_services(site):
    shrinks = plan_of(site, "decommission", nodes=["node4"])
    (hint,) = [one["hint"] for one in shrinks["warnings"] if one["code"] == "less_tolerance"]
    assert hint.endswith("`clusterctl node commission NAME --capability dtr-replica`")
    clash = {"kind": "commission", "nodes": ["node8"], "host_group": "manager", "vars": {"volplugin_port": 443}}
    assert site.send("POST", "/v1/jobs", clash).problem(422, "port_conflict")["hint"].startswith("set volplugin_port ")
    for words in (["--plan"], ["--yes"]):
        unversioned = site.cli("service", "upgrade", "dtr", *words)
        assert unversioned.returncode == 64 and "pass --version" in unversioned.stderr
        assert "--refresh" not in said(unversioned) and "package lists" not in said(unversioned)
