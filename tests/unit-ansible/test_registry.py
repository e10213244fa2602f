"""The client side of a registry: files on a node, and what the engine says of them."""

import json
import stat
import types

import pytest

from ansible.module_utils import registry_probe
from ansible.module_utils.clusterctl_engine import Engine
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.registry_client import Client
from stand_in import Engine as EngineStandIn

CA = "-----BEGIN CERTIFICATE-----\nMII\n-----END CERTIFICATE-----"
PLACE = "registry.example.com:5000"


def settings(address=PLACE, authority=CA, username="robot"):
    return {"address": address, "authority": authority, "username": username}


@pytest.fixture(name="client")
def client_of_a_node(tmp_path):
    def make(**more):
        return Client(
            types.SimpleNamespace(check_mode=False),
            authorities=str(tmp_path / "certs.d"),
            note=str(tmp_path / "var" / "registry.json"),
            home=str(tmp_path),
            **more
        )

    make.authority = tmp_path / "certs.d" / PLACE / "ca.crt"
    make.config = tmp_path / ".docker" / "config.json"
    return make


# ---- files ------------------------------------------------------------------------------------


def test_files_are_written_once_and_removed_again(client):
    first = client()
    first.converge(settings(), "s3cret")
    assert client.authority.read_text() == CA + "\n" and stat.S_IMODE(client.config.stat().st_mode) == 0o600
    assert json.loads(client.config.read_text()) == {"auths": {PLACE: {"auth": "cm9ib3Q6czNjcmV0"}}}
    again = client()
    again.converge(settings(), "s3cret")
    assert first.changes and not again.changes and "s3cret" not in str(first.changes)
    client().remove()
    assert not client.authority.parent.exists() and not client.config.exists()
    last = client()
    last.remove()
    assert not last.changes


def test_what_belongs_to_others_stays(client):
    client.config.parent.mkdir()
    client.config.write_text(json.dumps({"auths": {"other": {"auth": "eA=="}}, "proxies": {"default": {}}}))
    client.authority.parent.mkdir(parents=True)
    (client.authority.parent / "client.cert").write_text("of the operator")
    client().converge(settings(), "s3cret")
    assert set(json.loads(client.config.read_text())["auths"]) == {"other", PLACE}
    client().remove()
    assert json.loads(client.config.read_text()) == {"auths": {"other": {"auth": "eA=="}}, "proxies": {"default": {}}}
    assert [path.name for path in client.authority.parent.iterdir()] == ["client.cert"]


@pytest.mark.parametrize(
    "now, left",
    [(settings(address="other:5000"), {"other:5000"}), (settings(address=""), set()), (settings(username=""), set())],
)
def test_nothing_stays_of_earlier_settings(client, now, left):
    client().converge(settings(), "s3cret")
    client().converge(now, "s3cret" if now["username"] else "")
    logins = set(json.loads(client.config.read_text())["auths"]) if client.config.exists() else set()
    assert logins == left and client.authority.exists() == (now["address"] == PLACE)


def test_looking_changes_nothing(client):
    looking = client(only_look=True)
    looking.converge(settings(), "s3cret")
    assert len(looking.changes) >= 2 and not client.authority.exists() and not client.config.exists()


@pytest.mark.parametrize(
    "text, reason", [("{", "damaged"), ("[]", "damaged"), ('{"credsStore": "pass"}', "docker-credential-pass")]
)
def test_a_configuration_that_cannot_take_a_login(client, text, reason):
    client.config.parent.mkdir()
    client.config.write_text(text)
    with pytest.raises(Problem, match=reason):
        client().converge(settings(), "s3cret")
    assert client.config.read_text() == text


# ---- variables --------------------------------------------------------------------------------


@pytest.mark.parametrize(
    "address, fine",
    [
        (PLACE, True),
        ("10.0.0.9", True),
        ("[fd00::9]:5000", True),
        ("https://registry", False),
        ("registry/images", False),
        ("registry:0", False),
        ("registry:99999", False),
        ("registry\n", False),
        ("$(id)", False),
        ("", True),
    ],
)
def test_addresses(role_filter, address, fine):
    found = role_filter("registry").registry_problems(settings(address=address), "", True)
    assert [problem["code"] for problem in found] == ([] if fine else ["registry_address"])


@pytest.mark.parametrize(
    "given, ca_file, has_password, codes",
    [
        (settings(), "/ca.pem", True, []),
        (settings(authority=""), "/ca.pem", True, ["registry_authority"]),
        (settings(authority="x"), "/ca.pem", True, ["registry_authority"]),
        (settings(), "", False, ["registry_credentials"]),
        (settings(username=""), "", True, ["registry_credentials"]),
        (settings(authority="", username=""), "", False, []),
    ],
)
def test_variables_that_do_not_go_together(role_filter, given, ca_file, has_password, codes):
    assert [
        problem["code"] for problem in role_filter("registry").registry_problems(given, ca_file, has_password)
    ] == codes


def test_an_unknown_provider(role_filter):
    found = role_filter("registry").registry_problems(settings(), "", True, "harbour")
    assert [problem["code"] for problem in found] == ["registry_provider"]


# ---- what the engine says ---------------------------------------------------------------------

X509 = {"message": 'Get "https://registry.example.com:5000/v2/": x509: certificate signed by unknown authority'}
REFUSED = {
    "message": 'Get "https://registry.example.com:5000/v2/": dial tcp 10.0.0.9:5000: connect: connection refused'
}


@pytest.mark.parametrize(
    "username, answer, may_be_missing, wrong",
    [
        ("robot", (200, {"Status": "Login Succeeded"}), False, ""),
        (
            "robot",
            (401, {"message": "unauthorized: incorrect username or password"}),
            False,
            "refuses the login of robot",
        ),
        ("robot", (500, X509), True, "does not trust"),
        ("", (404, {"message": "manifest unknown: manifest unknown"}), False, ""),
        ("", (401, {"message": "unauthorized: authentication required"}), False, ""),
        ("", (500, X509), True, "does not trust"),
        ("", (500, REFUSED), False, "does not answer"),
        ("", (500, REFUSED), True, ""),
        ("robot", (500, REFUSED), True, ""),
    ],
)
def test_what_is_wrong(tmp_path, username, answer, may_be_missing, wrong):
    path = ("POST", "/auth") if username else ("GET", "/distribution/%s/clusterctl/json" % PLACE)
    EngineStandIn(str(tmp_path / "s"), {path: answer})
    said = registry_probe.what_is_wrong(
        Engine(str(tmp_path / "s")), settings(username=username), "s3cret", may_be_missing, 0
    )
    assert (wrong in said) if wrong else said == ""


def test_only_what_may_come_right_is_asked_again(tmp_path, monkeypatch):
    monkeypatch.setattr(registry_probe, "PAUSE", 0)
    answers = [(500, REFUSED), (500, REFUSED), (401, {"message": "unauthorized"}), (200, {})]
    engine = EngineStandIn(str(tmp_path / "s"), {("POST", "/auth"): lambda _body: answers.pop(0)})
    assert "refuses" in registry_probe.what_is_wrong(Engine(str(tmp_path / "s")), settings(), "s3cret", False, 60)
    assert len(engine.calls) == 3


@pytest.mark.parametrize(
    "answer, may_be_behind, healthy, warnings",
    [
        ((401, {"message": "unauthorized"}), True, True, ["registry_access"]),
        ((401, {"message": "unauthorized"}), False, False, []),
        ((500, X509), True, False, []),
        ((200, {}), True, True, []),
    ],
)
def test_a_refused_login_is_a_warning_if_the_replicas_may_be_behind(tmp_path, answer, may_be_behind, healthy, warnings):
    EngineStandIn(str(tmp_path / "s"), {("POST", "/auth"): answer})
    fact = registry_probe.verdict(
        registry_probe.what_is_wrong(Engine(str(tmp_path / "s")), settings(), "s3cret", False, 0), may_be_behind
    )
    assert (fact["healthy"], [warning["code"] for warning in fact.get("warnings", [])]) == (healthy, warnings)
    assert fact.get("cause") == (None if healthy else "registry_access")
