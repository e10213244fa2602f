"""UCP and its registry: every refusal that concerns them, by REST and by the command line, before anything has run on a
node.
"""

import json

import pytest

WORKER = {"host_group": "service-worker"}
REGISTRY = dict(WORKER, capabilities=["dtr-controller"])
REPLICA = dict(WORKER, capabilities=["dtr-replica"])
BLADE = {"vendor": "Cisco Systems Inc", "model": "UCSB-B200-M4", "series": "b-series"}

VARIABLES = {
    "scheduler_provider": "ucp-swarm",
    "ucp_version": "3.8.11",
    "dtr_version": "2.9.27",
    "registry_address": "registry.example.com",
    "dtr_storage": "nfs",
}


def begin(stopped, **variables):
    """A cluster of one master, and workers that are not commissioned."""
    stopped.start()
    stopped.send("PATCH", "/v1/globals", {"vars": dict(VARIABLES, **variables)}).ok()
    stopped.add("m1", "service-master")
    for name in ("n1", "n2", "n3"):
        stopped.add(name, "service-worker")
    stopped.commission("m1")
    return stopped


@pytest.fixture
def site(stopped):
    return begin(stopped)


# (code, what the command line says, request, variables of the request)
REFUSALS = [
    ("version_missing", "ucp_version is not set", WORKER, {"ucp_version": ""}),
    ("version_missing", "dtr_version is not set", REGISTRY, {"dtr_version": ""}),
    ("version_too_old", "needs docker 19.03.8 or newer", WORKER, {"docker_version": "18.09.9"}),
    ("registry_address_missing", "registry_address", REGISTRY, {"registry_address": ""}),
    ("bad_registry_address", "HOST:PORT", REGISTRY, {"registry_address": "https://registry.example.com"}),
    ("registry_not_made", "registry_provider", REGISTRY, {"registry_provider": "external"}),
    ("unknown_provider", 'did you mean "external"?', WORKER, {"registry_provider": "extrenal"}),
    ("unknown_storage", "one of: local", REGISTRY, {"dtr_storage": "nsf"}),
    ("port_conflict", "dtr_http_port", REGISTRY, {"dtr_http_port": 443}),
    ("port_conflict", "ucp and dtr (dtr_https_port) both use port 12376", REGISTRY, {"dtr_https_port": 12376}),
    ("bad_port", "1 to 65535", REGISTRY, {"dtr_https_port": 0}),
    ("no_registry", "--capabilities=registry", REPLICA, {}),
    ("ucp_with_dtr", "ucp-controller", dict(WORKER, capabilities=["dtr-controller", "ucp-controller"]), {}),
]


def as_options(request, variables):
    out = ["--host-group", request["host_group"]]
    if "capabilities" in request:
        out += ["--capabilities", ",".join(request["capabilities"])]
    return out + ["--var=%s=%s" % pair for pair in variables.items()]


def test_each_refusal_comes_before_anything_runs(site):
    before = site.cli("node", "ls", "-o", "json").stdout, len(site.double.calls())
    for code, text, request, variables in REFUSALS:
        body = dict(request, kind="commission", nodes=["n1"], vars=variables)
        problem = site.send("POST", "/v1/jobs", body).problem(422)
        assert code in {p["code"] for p in problem["problems"]}, (code, problem)
        done = site.cli("node", "commission", "n1", *as_options(request, variables))
        assert done.returncode == 65 and text in done.stderr, (code, done.stderr)
        assert (site.cli("node", "ls", "-o", "json").stdout, len(site.double.calls())) == before, code


def test_what_check_finds_on_a_machine_decides_before_the_first_change(site):
    site.double.orders(hardware={"n1": BLADE, "n2": {"memory_mb": 2048}})
    local = dict(REGISTRY, vars={"dtr_storage": "local"})
    job = site.wait(site.submit("commission", nodes=["n1"], **local)["id"], "failed")
    assert job["nodes"][0]["code"] == "local_storage_on_blade"
    assert "b-series" in job["error"] and "Cisco Systems Inc UCSB-B200-M4" in job["error"], job["error"]
    assert site.lifecycle("n1") == "Unallocated" and site.double.playbooks()[-1] == "check"
    job = site.wait(site.submit("commission", nodes=["n2"], **WORKER)["id"], "failed")
    assert job["nodes"][0]["code"] == "too_little_memory" and site.double.playbooks()[-1] == "check"
    # Known now: the request itself is refused.
    problem = site.send("POST", "/v1/jobs", dict(local, kind="commission", nodes=["n1"])).problem(422)
    assert "local_storage_on_blade" in {p["code"] for p in problem["problems"]}
    site.wait(site.submit("commission", nodes=["n1"], **REGISTRY)["id"], "succeeded")


def test_the_capabilities_reach_the_roles(site):
    site.wait(site.submit("commission", nodes=["n1"], **REGISTRY)["id"], "succeeded")
    given = json.loads((site.double.calls("site")[-1]["dir"] / "inventory.json").read_text())
    n1 = given["all"]["children"]["clusterctl_targets"]["hosts"]["n1"]
    assert (
        n1["clusterctl_capabilities"] == [{"__ansible_unsafe": "dtr-controller"}]
        and n1["clusterctl_services"][-1] == "dtr"
    )


def test_the_same_fleet_without_ucp_takes_the_capabilities_and_installs_nothing_for_them(stopped):
    site = begin(stopped, scheduler_provider="swarm-mode", registry_provider="none")
    site.double.orders(hardware={"n1": BLADE})
    site.wait(site.submit("commission", nodes=["n1"], vars={"dtr_storage": "local"}, **REGISTRY)["id"], "succeeded")
    # The role registry is on every node with an address of one, and lays down nothing when there is no provider.
    assert set(site.node("n1")["status"]["services"]) == {"base", "docker", "registry", "swarm"}
