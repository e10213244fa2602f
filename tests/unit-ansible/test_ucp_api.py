"""The client of UCP's interface: whom it trusts, and the one line when something is wrong."""

import types

import pytest

from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_ucp_api import Ucp
from ansible.module_utils.ucp_node import Node
from controller import Controller

NODES = [{"ID": "n1", "Status": {"State": "ready"}}]


@pytest.fixture(name="serve")
def running_controllers(tmp_path):
    started = []

    def start(answers=None, **more):
        started.append(Controller(tmp_path, answers or {}, **more))
        return started[-1]

    yield start
    for one in started:
        one.close()


def client(controller, password="right", **more):
    return Ucp("127.0.0.1", controller.port, "admin", password, **more)


def test_an_administrator_sees_the_cluster(serve):
    controller = serve(
        {"GET /nodes": (200, NODES), "GET /containers/json": (200, [{"Id": "c"}]), "DELETE /networks/dtr-ol": (204, "")}
    )
    ucp = client(controller)
    assert ucp.nodes() == NODES and ucp.containers({"name": ["dtr-nginx"]}) == [{"Id": "c"}]
    assert controller.asked.count("POST /auth/login") == 1
    assert controller.asked[-1] == "GET /containers/json?all=true&filters=%7B%22name%22%3A+%5B%22dtr-nginx%22%5D%7D"
    assert ucp.call("DELETE", "/networks/dtr-ol") is None
    with pytest.raises(Problem, match="/swarm answers with status 404: page not found"):
        ucp.call("GET", "/swarm")


def test_a_wrong_password_is_told_with_what_to_do(serve):
    with pytest.raises(Problem, match="refuses the administrator admin: set ucp_admin_username and ucp_admin_password"):
        client(serve(), "wrong").nodes()


@pytest.mark.parametrize(
    "status, healthy, message", [(200, True, ""), (500, False, "/_ping answers with status 500: ucp-kv is not running")]
)
def test_ping(serve, status, healthy, message):
    answer = client(serve({"GET /_ping": (status, "OK" if healthy else "ucp-kv is\nnot running")})).ping()
    assert (answer["healthy"], answer["version"]) == (healthy, "3.2.0") and answer["message"].endswith(message)


def test_a_certificate_from_somebody_else_is_refused(serve):
    controller = serve({"GET /_ping": (200, "OK")}, signed_by_another=True)
    assert "shows a certificate that its authority did not sign" in client(controller).ping()["message"]
    with pytest.raises(Problem, match="did not sign"):
        client(controller).nodes()
    assert "POST /auth/login" not in controller.asked, "the password is not given to a stranger"


def test_an_authority_that_is_given_is_the_only_one(serve, tmp_path):
    controller = serve({"GET /_ping": (200, "OK")})
    assert client(controller, authority=controller.ca[1].read_text()).ping()["healthy"]
    (tmp_path / "elsewhere").mkdir()
    other = Controller(tmp_path / "elsewhere", {})
    other.close()
    assert "did not sign" in client(controller, authority=other.ca[1].read_text()).ping()["message"]
    assert "holds no certificate" in client(controller, authority="nonsense").ping()["message"]


def test_names_in_the_certificate(serve):
    assert client(serve(names=("127.0.0.1", "ucp.example.com"))).names() == ["127.0.0.1", "ucp.example.com"]


def test_nobody_there(serve):
    controller = serve()
    controller.close()
    assert "does not answer" in client(controller).ping()["message"]
    assert Ucp("fd00::1", 8443).url == "https://[fd00::1]:8443" and Ucp("10.0.0.1").url == "https://10.0.0.1"


def test_a_dropped_session_is_begun_again_and_ended(serve):
    controller = serve({"GET /nodes": (200, NODES)})
    ucp = client(controller)
    assert ucp.nodes() == NODES
    controller.sessions.clear()
    assert ucp.nodes() == NODES and controller.asked.count("POST /auth/login") == 2
    ucp.session.end()
    assert not controller.sessions


def test_all_polls_of_a_module_run_share_one_login(serve):
    controller = serve({"GET /nodes": (200, NODES), "GET /_ping": (200, "OK")})
    settings = {"answer_wait": 5, "controller_port": controller.port, "username": "admin", "password": "right"}
    node = Node(types.SimpleNamespace(params={"settings": settings}, check_mode=False))
    node.member = lambda: {"NodeAddr": "127.0.0.1"}
    assert [node.healthy_controller().nodes() for _ in range(16)] == 16 * [NODES]
    assert controller.asked.count("POST /auth/login") == 1
    assert set(controller.tokens_seen) == {"/nodes"}, "the token never goes over a connection that is not verified"


def test_a_refused_password_is_not_tried_at_every_poll(serve):
    controller = serve()
    ucp = client(controller, "wrong")
    for _ in range(5):
        with pytest.raises(Problem, match="refuses the administrator"):
            ucp.nodes()
    assert controller.asked.count("POST /auth/login") == 1
