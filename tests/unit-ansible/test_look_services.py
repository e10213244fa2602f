"""Quick looks at etcd, volplugin, the virtual address, UCP and DTR."""

import http.server
import json
import ssl
import subprocess
import threading
import types

import pytest
from ansible.module_utils import etcd_grpc, etcd_look, ucarp_look, ucarp_providers, ucarp_verify, volplugin_look
from ansible.module_utils.dtr_registry import PARTS
from look_world import node_with_engine, peers  # pylint: disable=unused-import


def message(*fields):
    """Encodes protobuf fields with small numbers and short texts."""
    parts = [(number, value.encode() if isinstance(value, str) else value) for number, value in fields]
    return b"".join(
        bytes([number << 3, value]) if isinstance(value, int) else bytes([number << 3 | 2, len(value)]) + value
        for number, value in parts
    )


@pytest.fixture(name="store")
def members_without_tls(world, tmp_path, monkeypatch):
    """Three members on loopback addresses. Those in `up` answer."""
    store = types.SimpleNamespace(up={1, 2, 3}, listed=[3, 2, 1], leader=2, errors=[], clusters={})

    def call(endpoint, _context, method, _message, _seconds):
        number = int(endpoint.split(":")[1][-1])
        if number not in store.up:
            raise ConnectionRefusedError()
        if method == "Cluster/MemberList":
            return message(
                *[
                    (
                        2,
                        message(
                            (1, one),
                            (2, "m%d" % one),
                            (3, "http://127.0.0.%d:2380" % one),
                            (4, "http://127.0.0.%d:2479" % one),
                        ),
                    )
                    for one in store.listed
                ]
            )
        return message(
            (1, message((1, store.clusters.get(number, 9)), (2, number))),
            (2, "3.5.16"),
            (4, store.leader),
            *[(8, one) for one in store.errors]
        )

    (tmp_path / "etcd.yml").write_text('data-dir: "%s"\nadvertise-client-urls: "http://127.0.0.1:2479"\n' % tmp_path)
    with_paths = etcd_look.with_paths
    monkeypatch.setattr(
        etcd_look,
        "with_paths",
        lambda settings: dict(with_paths(dict(settings, secure=False, config_dir=str(tmp_path))), unit_file="/"),
    )
    monkeypatch.setattr(etcd_look, "data_of", lambda _folder: {"member": 1, "cluster": 9})
    monkeypatch.setattr(etcd_grpc, "call", call)
    world.request["peers"] = {"etcd": peers("m2", "m3")}
    return store


def test_a_member_is_judged_by_the_port_that_it_runs_with(world, store):
    store.up.remove(3)
    fact = world.look("etcd", vars={"etcd_client_port": 1})
    assert [fact[key] for key in ("healthy", "version", "member_id", "role", "endpoint")] == [
        True,
        "3.5.16",
        "1",
        "member",
        "http://127.0.0.1:2479",
    ]
    assert [(one["name"], one["role"], one["reachable"]) for one in fact["members"]] == [
        ("m1", "member", True),
        ("m2", "leader", True),
        ("m3", "member", False),
    ]


@pytest.mark.parametrize(
    "change, state, text, cause, lists",
    [
        ({"up": {1}, "leader": 0}, "active", "no majority: 1 of 3 members answer (m2, m3 do not)", "no_majority", True),
        ({"leader": 0}, "active", "not healthy: the member has no leader", "no_majority", True),
        (
            {"listed": [1], "up": {1}, "errors": ["alarm:CORRUPT "]},
            "active",
            "the alarm CORRUPT stops all writes: no other member has the data",
            "data_lost",
            True,
        ),
        ({"errors": ["memberID:2 alarm:NOSPACE "]}, "active", "alarm NOSPACE raised by m2", "quota_full", True),
        ({"up": {2, 3}}, "inactive", "etcd.service is inactive", "stopped", False),
        ({"up": {2, 3}}, "activating", "etcd.service does not answer at http://127.0.0.1:2479", "stopped", False),
        (
            {"up": {2, 3}, "listed": [2, 3]},
            "activating",
            "1 is not a member of the cluster any more (member list of 127.0.0.2)",
            "not_member",
            False,
        ),
        (
            {"clusters": {1: 7}},
            "active",
            "this member is in another etcd cluster (7) than 127.0.0.2 (9)",
            "not_member",
            False,
        ),
    ],
)
def test_faults_of_a_member(world, store, change, state, text, cause, lists):
    vars(store).update(change)
    world.units["etcd.service"] = {"ActiveState": state}
    fact = world.look("etcd")
    assert (fact["message"], fact.get("cause"), "members" in fact) == (text, cause, lists)


@pytest.mark.parametrize(
    "role, down, text",
    [
        ("manager", "", ""),
        ("worker", "", ""),
        ("manager", volplugin_look.SUPERVISOR, ""),
        ("worker", volplugin_look.FIREWALL_WATCH, ""),
        ("worker", volplugin_look.DRIVER, "clusterctl-volplugin.service is not running"),
        ("manager", volplugin_look.ETCD, "the store: clusterctl-volplugin-etcd.service is failed"),
    ],
)
@pytest.mark.usefixtures("store")
def test_volplugin_needs_the_units_that_its_release_has_written(world, tmp_path, monkeypatch, role, down, text):
    (tmp_path / "release.json").write_text('{"version": "v0.3.0", "programs": {"volplugin": 0}}')
    for name in ("volplugin", volplugin_look.DRIVER, volplugin_look.SUPERVISOR):
        (tmp_path / name).touch()
    for name in ("HOME", "SYSTEMD"):
        monkeypatch.setattr(volplugin_look, name, "%s/" % tmp_path)
    world.units[down] = {"ActiveState": "failed"}
    fact = world.look("volplugin", role=role)
    assert (fact["message"], fact["version"], fact.get("member_id"), fact.get("members")) == (
        text,
        "v0.3.0",
        "1" if role == "manager" else None,
        None,
    )
    (tmp_path / "volplugin").write_text("damaged")
    assert "not all of it" in world.look("volplugin", role=role)["message"]


@pytest.mark.parametrize(
    "holds, others, state, role, cause",
    [
        (True, 0, "active", "holder", None),
        (False, 1, "active", "backup", None),
        (False, 0, "active", "backup", "address_unheld"),
        (True, 1, "active", "holder", "address_shared"),
        (False, 2, "active", "backup", "address_shared"),
        (False, 1, "inactive", None, "stopped"),
        (True, 0, "failed", "holder", "stopped"),
    ],
)
def test_the_address(world, tmp_path, monkeypatch, holds, others, state, role, cause):
    (tmp_path / "config").write_text('{"vip": "192.0.2.100", "address": "192.0.2.1", "interface": ""}')
    (tmp_path / "held").write_text("eth0 192.0.2.100" * holds)
    monkeypatch.setattr(ucarp_providers, "CONFIG", str(tmp_path / "config"))
    monkeypatch.setattr(ucarp_providers, "command_of", lambda _pid: ["ucarp", "--advskew=240"])
    monkeypatch.setattr(ucarp_look, "package_version", lambda *_: "1.5.2")
    monkeypatch.setattr(ucarp_verify, "RUN", str(tmp_path))
    monkeypatch.setattr(
        ucarp_verify, "links", lambda _module: {"eth0": [("192.0.2.1", 24)] + [("192.0.2.100", 32)] * holds}
    )
    monkeypatch.setattr(
        ucarp_verify,
        "ask",
        lambda *_, **_more: ({"192.0.2.100": {"mac%d" % number for number in range(others)}}, set()),
    )
    world.units[ucarp_providers.UNIT] = {"ActiveState": state}
    fact = world.look("ucarp", vars={"service_vip": "192.0.2.200"})
    assert (fact["healthy"], fact.get("role"), fact.get("cause"), fact["endpoint"]) == (
        not cause,
        role,
        cause,
        "192.0.2.100",
    )


def certificate(folder, name):
    subprocess.run(
        [
            "openssl",
            "req",
            "-x509",
            "-newkey",
            "ec",
            "-pkeyopt",
            "ec_paramgen_curve:P-256",
            "-nodes",
            "-days",
            "90",
            "-subj",
            "/CN=" + name,
            "-keyout",
            folder / "key.pem",
            "-out",
            folder / "cert.pem",
        ],
        check=True,
        stderr=subprocess.DEVNULL,
    )


@pytest.fixture(name="web", scope="module")
def servers_of_a_vendor(tmp_path_factory):
    """HTTPS servers on one port of two loopback addresses. `statuses` holds the answer of each to /_ping."""
    web = types.SimpleNamespace(folder=tmp_path_factory.mktemp("web"), statuses={}, asked=set(), port=0)
    certificate(web.folder, "Operator")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(web.folder / "cert.pem", web.folder / "key.pem")

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            web.asked.add((self.path, self.headers.get("Authorization")))
            status = web.statuses[self.server.server_address[0]] if self.path == "/_ping" else 200
            self.send_response(status)
            self.end_headers()
            self.wfile.write(
                (web.folder / "cert.pem").read_bytes()
                if self.path == "/ca"
                else json.dumps({"Healthy": status == 200}).encode()
            )

    servers = []
    for address in ("127.0.0.1", "127.0.0.2"):
        servers.append(http.server.HTTPServer((address, web.port), Handler))
        servers[-1].socket, web.port = (
            context.wrap_socket(servers[-1].socket, server_side=True),
            servers[-1].server_port,
        )
        threading.Thread(target=servers[-1].serve_forever, args=(0.02,), daemon=True).start()
    yield web
    assert web.asked <= {("/_ping", None), ("/ca", None)}
    for server in servers:
        server.shutdown()
        server.server_close()


def container(name, state="running", **more):
    return {"Names": ["/" + name], "State": state, "Image": "vendor/part:3.8.11", **more}


def controller(port, folder, state="running"):
    return container(
        "ucp-controller",
        state,
        Ports=[{"PrivatePort": 8080, "PublicPort": port}],
        Mounts=[{"Name": "ucp-controller-server-certs", "Source": str(folder)}],
    )


@pytest.mark.parametrize(
    "role, status, state, text, cause",
    [
        ("manager", 200, "running", "", None),
        ("worker", 500, "exited", "", None),
        ("manager", 500, "running", "/_ping answers with status 500", None),
        ("manager", 200, "exited", "ucp-controller does not run", "stopped"),
    ],
)
def test_ucp(world, web, role, status, state, text, cause):
    web.statuses["127.0.0.1"] = status
    world.answers["GET", "/containers/json"] = [container("ucp-proxy"), controller(web.port, web.folder, state)]
    fact = world.look("ucp", role=role, availability="drain")
    assert fact["message"].endswith(text) and (fact["healthy"], fact.get("cause")) == (not text, cause)
    assert (fact["version"], fact["role"], fact["member_id"]) == ("3.8.11", role, "id-m1")
    assert (fact.get("endpoint"), "certificate_ends" in fact) == (
        ("https://127.0.0.1:%d" % web.port, True) if state == "running" else (None, False)
    )


def test_a_certificate_that_ucp_renews_itself_has_no_end_to_warn_of(world, web, tmp_path):
    certificate(tmp_path, "UCP Client Root CA")
    web.statuses["127.0.0.1"] = 200
    world.answers["GET", "/containers/json"] = [container("ucp-proxy"), controller(web.port, tmp_path)]
    fact = world.look("ucp")
    assert fact["healthy"] and "certificate_ends" not in fact


def test_verify_of_ucp_passes_on_the_end_of_the_certificate_and_a_cause(role_filter):
    seen = {"message": "UCP sees the node as down: broken", "certificate_ends": "2030-01-01T00:00:00Z"}
    fact = role_filter("ucp").ucp_verdict({"m": {"ucp_seen": {"seen": seen}}}, "m", ["m"])
    assert (fact["certificate_ends"], fact["cause"]) == (seen["certificate_ends"], "ucp_node_state")


@pytest.mark.parametrize(
    "own, other, days, text, cause, reachable",
    [
        (200, 200, 30, "", None, [True, True, False]),
        (503, 503, 30, "no majority: 1 of 3 replicas answer", "no_majority", [True, False, False]),
        (503, 200, 30, "the replica is not healthy", None, [False, True, False]),
        (200, 200, 99, "expires in less than 99 days", None, [True, True, False]),
    ],
)
def test_dtr(world, web, own, other, days, text, cause, reachable):
    web.statuses.update({"127.0.0.1": own, "127.0.0.2": other})
    world.answers["GET", "/containers/json"] = [
        container(part + "-0123456789ab", Ports=[{"PrivatePort": 443, "PublicPort": web.port}]) for part in PARTS
    ]
    fact = world.look(
        "dtr",
        role="worker",
        peers={"dtr": [{"id": "id-r3", "name": "", "addr": ""}] + peers("r2")},
        vars={"registry_address": "hub", "dtr_certificate_min_days": days},
    )
    assert text in fact["message"] and (fact["healthy"], fact.get("cause"), "certificate_ends" in fact) == (
        not text,
        cause,
        own == 200,
    )
    assert [one["reachable"] for one in fact["members"]] == reachable and (fact["endpoint"], fact["member_id"]) == (
        "hub",
        "0123456789ab",
    )
    assert fact["members"][0] == {
        "id": "0123456789ab",
        "name": "m1",
        "addr": "127.0.0.1",
        "role": "member",
        "reachable": reachable[0],
        "leader": False,
    }


def test_a_stopped_part_of_dtr_is_named(world):
    world.answers["GET", "/containers/json"] = [
        container(part + "-0123456789ab", "exited" if part == "dtr-api" else "running") for part in PARTS
    ]
    fact = world.look("dtr", role="worker")
    assert fact["cause"] == "stopped" and fact["message"].startswith("dtr-api of replica 0123456789ab: not running")
