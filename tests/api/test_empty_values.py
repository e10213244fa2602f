"""An empty, blank or null value never means "all nodes".

Kinds, routes, fields and options come from openapi.json and from the program's table of commands. A field counts as a
choice of nodes if one of SAMPLES narrows the answer, so a new one is covered without a change here.
"""

import itertools
import json
import re
import urllib.parse

import pytest

import contiv
from hardware import UcsManager, add_bmc, blades
from harness import TOP

API = json.loads((TOP / "clusterctl/api/openapi.json").read_text())
SCHEMAS = API["components"]["schemas"]
BLANKS = ["", " ", "\t", "\r\n", ",", " , ", "\u00a0"]
EMPTIES = [None, [], {}, [None], *BLANKS, *([blank] for blank in BLANKS)]
SAMPLES = ["w1", "rack=a", "service-worker", "etcd", "dom1", "Unallocated"]
NAME = re.compile(r"\b(?:[mwn]\[?\d|dom\d)\b")
# These parameters choose no nodes. "job" takes a part of a random id, which may happen to hold one of SAMPLES.
NO_CHOICES = ("after", "fields", "limit", "job")
# A kind or a command is refused without these.
NEEDED_FIELDS = {
    "service-upgrade": {"services": ["docker"], "version": "26.1"},
    "unlock": {"vars": {"swarm_unlock_key": "SWMKEY-1-x"}},
}
NEEDED_WORDS = {
    "node maintenance": "enter",
    "node power": "cycle",
    "node label": "a=b",
    "node allocate": "--as spare",
    "cluster rotate": "ssh-key",
    "service upgrade": "docker --version 26.1",
    "node unlock": "--var swarm_unlock_key=SWMKEY-1-x",
}


@pytest.fixture(name="site")
def site_with_something_to_choose(workers):
    workers.add("n1", "service-worker", labels={"rack": "a"})
    workers.add("n2", "service-worker")
    workers.send("PATCH", "/v1/nodes/w1", {"spec": {"labels": {"rack": "a"}}}).ok()
    with UcsManager(blades("w1", "w2")) as one, UcsManager(blades("w3", "w4")) as two:
        add_bmc(workers, one)
        add_bmc(workers, two, "dom2")
        yield workers


def resolved(schema):
    while "$ref" in schema:
        _, _, section, name = schema["$ref"].split("/")
        schema = API["components"][section][name]
    return schema


def operations():
    return [
        (method.upper(), path, one)
        for path, item in API["paths"].items()
        for method, one in item.items()
        if method != "parameters"
    ]


def names_in(value):
    return set(NAME.findall(json.dumps(value)))


def report(found):
    assert not found, "these widen the work:\n" + "\n".join(sorted(found))


def plan_job(daemon, request, route="/v1/jobs"):
    answer = daemon.send("POST", route, dict(request if route == "/v1/jobs" else {"job": request}, dry_run=True))
    assert answer.status in (200, 400, 404, 409, 422), (request, answer.body)
    return answer


def reach(daemon, request):
    plan = plan_job(daemon, request).json.get("plan")
    return names_in([plan["title"], [stage["nodes"] for stage in plan["stages"]]]) if plan else set()


def job_requests(daemon):
    kinds = daemon.get("/openapi.json").ok()["components"]["schemas"]["JobKind"]["enum"]
    return [dict(NEEDED_FIELDS.get(kind, {}), kind=kind) for kind in kinds]


def choices_of_jobs(daemon):
    """Returns {field: a sample that changes what some kind works on}."""
    found = {}
    for request in job_requests(daemon):
        usual = reach(daemon, request)
        for (field, schema), word in itertools.product(SCHEMAS["JobRequest"]["properties"].items(), SAMPLES):
            sample = {"string": word, "array": [word]}.get(str(schema.get("type")))
            if (
                sample
                and field not in found
                and "enum" not in schema
                and reach(daemon, {**request, field: sample}) not in (usual, set())
            ):
                found[field] = sample
    return found


def test_no_empty_field_widens_a_job_of_any_kind(site):
    choices, found = choices_of_jobs(site), set()
    assert set(choices) >= {"nodes", "selector", "host_group", "services", "bmcs"}
    for request, (field, sample) in itertools.product(job_requests(site), choices.items()):
        if plan_job(site, {**request, field: sample}).status == 400:  # The kind does not take it.
            continue
        for beside, empty, route in itertools.product(
            [{}, {"host_group": "service-worker"}, {"selector": "rack=a"}], EMPTIES, ["/v1/jobs", "/v1/plans"]
        ):
            if field not in beside and plan_job(site, {**request, **beside, field: empty}, route).status == 200:
                found.add(f"{route} {field} {request['kind']}")
    report(found)


def test_empty_fields_beside_named_nodes_count_as_omitted(site):
    planned = 0
    for request, node, empty in itertools.product(job_requests(site), ["m1", "w1", "n1"], ["", None]):
        named = dict(request, nodes=[node])
        plain, padded = plan_job(site, named), plan_job(
            site, {"selector": empty, "host_group": empty, "services": None, "bmcs": None, **named}
        )
        assert (padded.status, padded.json.get("plan")) == (plain.status, plain.json.get("plan")), named
        planned += plain.status == 200
    assert planned > 40
    assert names_in(site.get("/v1/nodes?names=w1&selector=&host_group=&fields=name").ok()) == {"w1"}
    assert len(reach(site, {"kind": "patch"})) == 7


def test_no_empty_filter_widens_a_list(site):
    def listed(path, **query):
        answer = site.get(f"{path}?{urllib.parse.urlencode(query)}")
        return names_in(answer.json) if answer.status == 200 else set()

    filters = [
        (path, one["name"])
        for method, path, operation in operations()
        for one in map(resolved, operation.get("parameters", []))
        if method == "GET" and "{" not in path and one["in"] == "query" and one["name"] not in NO_CHOICES
    ]
    choices = [
        (path, name)
        for path, name in filters
        if path == "/v1/nodes" or any(set() < listed(path, **{name: word}) < listed(path) for word in SAMPLES)
    ]
    assert set(choices) >= {("/v1/nodes", "selector"), ("/v1/jobs", "node"), ("/v1/audit", "node")}
    report(
        {
            f"{path} ?{name}"
            for (path, name), blank in itertools.product(choices, BLANKS)
            if listed(path, **{name: blank})
        }
    )


# Each other route whose body chooses nodes has valid requests here. Those that describe one node give it a group, and
# choose nothing.
BODIES = {
    "/v1/plans": [
        {"document": {"nodes": [{"name": "w1"}]}, "prune": True, "dry_run": True},
        {"changes": {"nodes": [], "remove": []}, "prune": True, "dry_run": True},
    ],
    "/v1/inventory/import": [{"nodes": [], "dry_run": True}],
    "/v1/monitor/event": [{"name": "disappeared", "nodes": [{"name": "x", "addr": "127.0.0.1"}]}],
    "/v1/discoveries": [
        {"targets": ["127.0.0.1:1"], "dry_run": True},
        {"machines": [{"addr": "127.0.0.1"}], "dry_run": True},
    ],
    "/v1/tokens": [
        {"name": "ann", "role": "operator", "scope": {"selector": "rack=a", "host_group": "service-worker"}}
    ],
}
ABOUT_ONE_NODE = {"/v1/nodes", "/v1/nodes/{n}", "/v1/nodes/{n}/accept", "/v1/join"}
CHOOSING = {"nodes", "selector", "host_group", "remove", "targets", "machines", "scope", "document", "changes"}


def has_choice(schema):
    return any(name in CHOOSING or has_choice(inner) for name, inner in resolved(schema).get("properties", {}).items())


def emptied(body):
    """Yields each field that chooses nodes, with each copy of the body in which it is empty."""
    for key in CHOOSING & set(body):
        yield from ((key, {**body, key: empty}) for empty in EMPTIES + [[{}], [{"name": ""}], [{"name": " "}]])
        if isinstance(body[key], dict):
            yield from ((f"{key}.{field}", {**body, key: inner}) for field, inner in emptied(body[key]))


def test_no_empty_field_widens_another_route(workers):
    choosing = {
        path
        for _, path, one in operations()
        if has_choice(
            resolved(one.get("requestBody", {})).get("content", {}).get("application/json", {}).get("schema", {})
        )
    }
    assert choosing == {"/v1/jobs", "/v1/patch-policy", *BODIES, *ABOUT_ONE_NODE}
    before, found = contiv.everything(workers), set()
    for path, bodies in BODIES.items():
        for field, body in itertools.chain(*map(emptied, bodies)):
            answer = workers.send("POST", path, body)
            assert answer.status < 500, (body, answer.body)
            if answer.status < 400 and (answer.status == 201 or names_in(answer.json)):
                found.add(f"{path} {field}")
                workers.ask("DELETE", "/v1/tokens/ann")
    report(found)
    assert contiv.everything(workers) == before


def test_only_null_widens_the_patch_policy(daemon):
    daemon.send("PATCH", "/v1/patch-policy", {"selector": "rack=a", "host_group": "service-worker"}).ok()
    for field, empty in itertools.product(["selector", "host_group"], EMPTIES):
        assert daemon.send("PATCH", "/v1/patch-policy?dry_run=true", {field: empty}).status == (
            200 if empty is None else 400
        ), (field, empty)


def test_contivs_routes_refuse_empty_nodes(allocated):
    before = contiv.everything(allocated)
    for kind, group in itertools.product(["commission", "update", "decommission"], ["", "service-worker"]):
        for empty in EMPTIES:
            assert contiv.post(allocated, f"/{kind}/nodes", nodes=empty, host_group=group).status >= 400, (kind, empty)
        for blank in BLANKS:
            assert (
                contiv.post(allocated, f"/{kind}/node/{urllib.parse.quote(blank)}", host_group=group).status >= 400
            ), (kind, blank)
    assert contiv.everything(allocated) == before


def commands(entry, path=()):
    yield " ".join(path), entry["options"]
    for inner in entry["commands"]:
        yield from commands(inner, (*path, inner["name"]))


def test_no_blank_option_or_argument_widens_a_command(site):
    tried, found = set(), set()
    for command, options in commands(json.loads(site.cli("__commands").stdout)):
        plans = any("--plan" in option["names"] for option in options)
        if command in ("discover", "cluster adopt") or not (
            plans or command.endswith((" ls", " ps", " get", " inspect"))
        ):
            continue  # These would contact machines, or change this one.
        for option in options:
            if (
                not re.search("NAME|NODE|SELECTOR|GROUP|SERVICE|OLD|NEW", option["value"])
                or option["names"] == "--owner"
            ):
                continue
            name = option["names"].split(",")[-1]
            tried.add(f"{command} {name}")
            for blank in ("", " \t", ","):
                done = site.cli(
                    *command.split(),
                    *NEEDED_WORDS.get(command, "").split(),
                    *[name] * name.startswith("-"),
                    blank,
                    *["--plan"] * plans,
                )
                assert done.returncode in (0, 64, 65), done
                if done.returncode == 0 and NAME.search(done.stdout):
                    found.add(f"{command} {name}")
    assert tried >= {
        "node decommission --selector",
        "node patch NAMES",
        "node label --host-group",
        "bmc scan NAMES",
        "job ls --node",
    }
    report(found)


def test_no_option_takes_the_next_option_as_its_value(cluster):
    """A shell drops an unset variable that is not quoted."""
    tried, jobs = 0, cluster.get("/v1/jobs").ok()["jobs"]
    for command, options in commands(json.loads(cluster.cli("__commands").stdout)):
        if not any("--plan" in option["names"] for option in options):
            continue
        for name in (
            name for option in options if option["value"] for name in option["names"].split(",") if name.startswith("-")
        ):
            done = cluster.cli(*command.split(), *NEEDED_WORDS.get(command, "").split(), name, "--plan")
            assert done.returncode == 64 and "needs a value, but the option --plan follows" in done.stderr, (
                command,
                name,
                done.stderr,
            )
            tried += 1
    assert tried > 100 and cluster.get("/v1/jobs").ok()["jobs"] == jobs
    for reason in (["--reason=--plan"], ["--reason", "--no-such-option"], ["--reason", "-5 degrees"]):
        assert cluster.cli("node", "update", "m1", *reason, "--plan").returncode == 0


def test_a_condition_that_excludes_an_empty_value_is_refused(cluster):
    plan_job(cluster, {"kind": "decommission", "selector": "rack!= "}).problem(400, "bad_selector")
    cluster.get("/v1/nodes?selector=rack!%3D").problem(400, "bad_selector")
    cluster.send("POST", "/v1/tokens", {"name": "ann", "role": "admin", "scope": {"selector": "rack!="}}).problem(
        400, "bad_selector"
    )
    assert len(reach(cluster, {"kind": "verify", "selector": "rack!=a"})) == 4


def test_pruning_ends_a_cluster_only_on_request(cluster):
    spare = {"name": "n1", "spec": {"addr": "192.0.2.99", "allocation": "spare"}}
    cluster.send("POST", "/v1/plans", {"document": {"nodes": []}, "prune": True}).problem(400, "no_nodes")
    for source in ({"document": {"nodes": [spare]}}, {"to_revision": 0}):
        cluster.send("POST", "/v1/plans", dict(source, prune=True)).problem(409, "prunes_all")
    assert cluster.cli("plan", "--to-revision", "0", "--prune", "--end-cluster").returncode == 2
    plan = cluster.send("POST", "/v1/plans", {"document": {"nodes": []}, "prune": True, "end_cluster": True}).ok(201)
    for job in cluster.send("POST", f"/v1/plans/{plan['id']}/apply", {}).ok(202)["jobs"]:
        cluster.wait(job["id"], "succeeded")
    assert cluster.get("/v1/nodes").ok()["nodes"] == []


def test_null_globals_in_a_document_remove_no_variable(fleet):
    assert fleet.send("POST", "/v1/plans", {"document": {"globals": None}, "dry_run": True}).ok()["globals"] == []
