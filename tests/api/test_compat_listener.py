"""contiv's client against a controller from `cluster init`: the plain listener, its guards and contiv's phrases."""

import contextlib
import pathlib
import re
import shutil
import socket
import subprocess
import tempfile

import pytest

from contiv import Client, Controller, done, down, everything, finish, nodes, post, refused, up
from harness import TOP

LISTENER = {"listen": "127.0.0.1:0"}
NO_MASTER = (
    "Cannot commission a worker node without existence of a master node in the cluster, make sure atleast one master"
    " node is commissioned. Reason: "
)
NO_MASTER_LEFT = (
    "Updating these nodes as worker will result in no master node in the cluster, make sure atleast one node is"
    " commissioned as master. Reason: "
)
ONLY_WORKERS = (
    "decommissioning the specified node(s) will leave only worker nodes in the cluster, make sure all worker nodes are"
    " decommissioned before last master node. Reason: "
)
FIXED = "configuration can't be changed. Only changes to ansible configuration are allowed. Reason: "


@contextlib.contextmanager
def new_controller():
    made = Controller(pathlib.Path(tempfile.mkdtemp(prefix="d")))
    try:
        yield made
    finally:
        made.end()
        shutil.rmtree(made.directory, ignore_errors=True)


@pytest.fixture(name="fresh")
def fresh_controller():
    with new_controller() as made:
        yield made


@pytest.fixture(name="client", scope="module")
def shared_client():
    """The tests share this controller, so they must leave its only node, idle-1, as it is."""
    with new_controller() as made:
        client = Client(made.set_up(compat=LISTENER).start())
        up(client, "idle", "1", "192.0.2.30")
        yield client


def begins(answer, status, phrase):
    assert refused(answer, status).startswith(phrase), answer.body


def test_the_blocks_of_the_page_lead_from_the_hint_to_an_answer(fresh):
    def run(block, port):
        for old, new in (
            ("/etc/clusterctl", fresh.directory),
            ("/var/lib/clusterctl", fresh.state_dir),
            ("9008", port),
            ("systemctl", "echo"),
        ):
            block = block.replace(old, str(new))
        return subprocess.run(
            ["sh", "-ec", block], env=fresh.environment(), capture_output=True, text=True, check=True, timeout=120
        ).stdout

    fresh.set_up().start()
    assert "compat.listen" in fresh.get("/info/nodes", via="tcp").problem(400, "tls_required")["hint"]
    assert "compat.listen" not in fresh.get("/v1/nodes", via="tcp").problem(400, "tls_required")["hint"]
    turn_on, ask = re.findall(r"^```\w*\n(.*?)^```", (TOP / "docs/compat.md").read_text(), re.M | re.S)
    assert run(turn_on, 0) == "restart clusterctl\n"
    fresh.stop()
    waiting = fresh.init()
    assert waiting.returncode == 69 and "not running yet" in waiting.stderr, waiting.stderr
    fresh.start()
    assert run(ask, fresh.plain_port()).strip() == "{}"
    assert "compat.listen" in fresh.send("POST", "/globals", {}, via="tcp").problem(400, "tls_required")["hint"]
    assert fresh.init().returncode == 0


def test_the_port_serves_only_the_routes_of_contiv(client):
    bearer = {"Authorization": "Bearer " + client.controller.token(), "Host": "127.0.0.1"}
    for path in ("/", "/healthz", "/metrics", "/openapi.json", "/v1/nodes", "/%761/nodes", "//v1/nodes"):
        refused(client.get(path, bearer), 404, "only contiv's routes")
    refused(client.get("/info/../v1/nodes", bearer), 404)
    for path in ("/v1/join", "/v1/sessions", "/v1/jobs"):
        refused(client.send("POST", path, {}, bearer), 404, "only contiv's routes")
    assert list(client.get("/info/nodes", bearer).ok()) == ["idle-1"]
    assert len(client.controller.get("/v1/nodes", headers=bearer, via="tls").ok()["nodes"]) == 1


def test_the_port_checks_tokens_rights_and_bodies(client):
    controller = client.controller
    before = everything(controller)
    refused(controller.get("/info/nodes", headers={"Host": "0.0.0.0:9007"}, via="plain"), 401, "--url token:TOKEN@")
    refused(post(Client(controller, "wrong"), "/globals", extra_vars='{"a": 1}'), 401, "token")
    reader = Client(
        controller, controller.send("POST", "/v1/tokens", {"name": "reader", "read_only": True}).ok(201)["token"]
    )
    assert list(nodes(reader)) == ["idle-1"]
    refused(post(reader, "/globals", extra_vars='{"a": 1}'), 403, "reader")
    refused(
        client.send("POST", "/globals", {"extra_vars": '{"a": 1}'}, {"Content-Type": "text/plain"}),
        415,
        "application/json",
    )
    refused(post(client, "/globals", extra_vars=" " * (1 << 20)), 413)
    assert everything(controller) == before


def test_the_default_address_is_for_programs_and_not_for_browsers(client):
    for host in ("0.0.0.0:9007", "0.0.0.0:9008", "0.0.0.0", "localhost:9008", "127.0.0.1:9008"):
        assert client.get("/info/nodes", {"Host": host}).status == 200, host
    for host in ("other.example:9007", "0.0.0.0.example:9007"):
        refused(client.get("/info/nodes", {"Host": host}), 403, host)
    for sign in (
        {"Origin": "http://0.0.0.0:9007"},
        {"Origin": "http://other.example"},
        {"Origin": "null"},
        {"Referer": "http://other.example/"},
        {"Accept-Language": "en"},
        {"Sec-Fetch-Mode": "no-cors"},
        {"Sec-Fetch-Site": "none"},
        {"User-Agent": "Mozilla/5.0 (X11)"},
    ):
        refused(client.get("/info/nodes", sign), 403)
        refused(client.send("POST", "/globals", {}, sign), 403)
    for sign in ({"Origin": "http://other.example"}, {"Sec-Fetch-Site": "cross-site"}):
        refused(client.get("/info/nodes", dict(sign, Host="127.0.0.1:9008")), 403, "other sites")


def test_the_released_listener_takes_the_default_address_on_these_routes_only(contiv):
    headers = {"Host": "0.0.0.0:9007", "Authorization": "Bearer " + contiv.token()}
    assert contiv.get("/info/nodes", headers=headers, via="tcp").ok() == {}
    contiv.get("/v1/nodes", headers=headers, via="tcp").problem(403, "unknown_host")


@pytest.mark.parametrize(
    "compat, words",
    [
        ({"listen": "0.0.0.0:9008"}, 'must be a loopback address, not "0.0.0.0:9008"'),
        ({"listen": "127.0.0.1:9007"}, "compat.listen and listen.tcp both use port 9007"),
        ({"listen": 9008, "enabled": False}, "compat.enabled is false"),
    ],
)
def test_a_wrong_setting_is_refused_before_anything_is_opened(stopped, compat, words):
    stopped.config["listen"]["tcp"], stopped.config["compat"] = "0.0.0.0:9007", compat
    code, told = stopped.fails_to_start()
    assert code == 64 and words in told and not stopped.state_dir.exists()


def test_a_port_in_use_stops_the_start_and_no_other_tcp_listener_is_needed(fresh):
    fresh.set_up()
    socket_only = re.sub(r"  tcp: .*\n", "", fresh.config_file.read_text())
    del fresh.config["listen"]["tcp"]
    with socket.create_server(("127.0.0.1", 0)) as other:
        fresh.config_file.write_text(f"{socket_only}compat: {{listen: {other.getsockname()[1]}}}\n")
        assert re.search(
            r"compat.listen: cannot listen on 127.0.0.1:\d+: port \d+ is in use", fresh.fails_to_start()[1]
        )
    fresh.config_file.write_text(socket_only + "compat: {listen: 0}\n")
    assert nodes(Client(fresh.start())) == {}


@pytest.mark.parametrize(
    "path, fields, status, phrase",
    [
        ("/info/node/x", None, 404, 'node with name or address "x" doesn\'t exists'),
        ("/info/job/x", None, 400, 'Invalid or empty job label specified: "x"'),
        ("/info/logs/last", None, 404, 'info for "last" job doesn\'t exist'),
        ("/decommission/nodes", {"nodes": ["x"]}, 404, 'node with name or address "x" doesn\'t exists'),
        ("/update/nodes", {}, 400, "atleast one node should be specified"),
        ("/commission/node/idle-1", {"host_group": "x"}, 400, 'invalid or empty host-group specified: "x"'),
        ("/update/node/idle-1", {"host_group": "x"}, 400, 'invalid host-group specified: "x"'),
        ("/commission/node/idle-1", {"host_group": "service-worker"}, 422, NO_MASTER),
        ("/update/node/idle-1", {"host_group": "service-worker"}, 409, NO_MASTER_LEFT),
        (
            "/update/node/idle-1",
            {},
            409,
            (
                'failed to update idle-1\'s state in inventory, Error: transition from "Unallocated" to "Maintenance"'
                " is not allowed"
            ),
        ),
        ("/globals", {"extra_vars": "{"}, 400, '"extra_vars" should be a valid json. Error: '),
        ("/commission/nodes", {"extra_vars": "[]"}, 400, '"extra_vars" should be a valid json. Error: '),
        ("/monitor/event", {"monitor_event": {"name": "x"}}, 400, 'Invalid or empty event name specified: "x"'),
        ("/monitor/event", {}, 400, 'Invalid or empty event name specified: ""'),
        ("/config", {"config": None}, 403, "nil value specified for clusterm configuration"),
        ("/config", {"config": {"inventory": {"collins": {"url": "x"}}}}, 403, '"inventory" ' + FIXED),
        ("/config", {"config": {"manager": {"addr": "x"}}}, 403, '"manager" ' + FIXED),
        ("/config", {"config": {"ansible": {"user": "x"}}}, 403, "the configuration cannot be changed here"),
    ],
)
def test_a_refusal_begins_with_the_phrase_of_contiv(client, path, fields, status, phrase):
    begins(client.get(path) if fields is None else post(client, path, **fields), status, phrase)


def test_label_and_serial_stay_as_reported(fresh):
    def reported():
        return {
            name: (node["monitoring_state"]["label"], node["monitoring_state"]["serial_number"])
            for name, node in nodes(client).items()
        }

    client = Client(fresh.set_up(compat=LISTENER).start())
    up(client, "cluster-node1", "0", "192.0.2.31")
    up(client, "cluster-node2", "0", "192.0.2.32")
    up(client, "Blade3", "FCH3", "192.0.2.33")
    up(client, "stranger", "FCH4", "192.0.2.33")
    down(client, "cluster-node2", "0", "192.0.2.32")
    assert fresh.cli("node", "rename", "blade3-fch3", "db1").returncode == 0
    fresh.restart()
    assert reported() == {
        "cluster-node1-0": ("cluster-node1", "0"),
        "cluster-node2-0": ("cluster-node2", "0"),
        "db1": ("Blade3", "FCH3"),
    }


@pytest.mark.full
def test_the_life_of_a_cluster_with_the_phrases_on_its_way(fresh):
    client = Client(fresh.set_up(compat=LISTENER).start())
    machines = {"m-0": ("m", "0", "192.0.2.31"), "w-0": ("w", "0", "192.0.2.32"), "n-0": ("n", "0", "192.0.2.33")}
    for machine in machines.values():
        up(client, *machine)
    assert "master node" not in refused(
        post(client, "/commission/node/m-0", host_group="service-master"), 422, "node accept"
    )
    for name in machines:
        fresh.send("POST", f"/v1/nodes/{name}/accept", {}).ok()
    begins(post(client, "/commission/nodes", nodes=["w-0", "n-0"], host_group="service-worker"), 422, NO_MASTER)

    fresh.double.orders(site="gate:go", hardware={"m-0": {"serial": "FCH1"}})
    started = done(post(client, "/commission/node/m-0", host_group="service-master"))
    begins(post(client, "/update/node/m-0"), 409, "there is already an active job, please try in sometime. Job: ")
    fresh.double.open_gate("go")
    finish(client, started)
    assert nodes(client)["m-0"]["monitoring_state"] == {
        "label": "m",
        "serial_number": "0",
        "management_address": "192.0.2.31",
    }
    finish(client, post(client, "/commission/node/w-0", host_group="service-worker"))

    begins(post(client, "/decommission/node/m-0"), 409, ONLY_WORKERS)
    begins(post(client, "/update/node/m-0", host_group="service-worker"), 409, NO_MASTER_LEFT)
    begins(
        post(client, "/commission/node/w-0", host_group="service-worker"),
        409,
        "failed to update w-0's state in inventory, Error: transition from",
    )
    down(client, *machines["m-0"])
    begins(post(client, "/commission/node/n-0", host_group="service-worker"), 422, NO_MASTER)
    assert "only worker nodes" not in refused(post(client, "/decommission/node/w-0"), 409)
    down(client, *machines["w-0"])
    begins(
        post(client, "/update/nodes", nodes=["m-0", "w-0"]),
        409,
        (
            "one or more nodes are not in discovered state, please check their network reachability. Non-discovered"
            " nodes: [m-0 w-0]"
        ),
    )
