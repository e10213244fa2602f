"""Which manager gets the virtual address around a drain, and which closed ports stop a job."""

import socket

import pytest

from ansible.module_utils.ucarp_ports import published_by
from ansible.module_utils.ucarp_sockets import end_in, open_connections

DRAIN = {"availability": "drain"}


@pytest.fixture(name="moves", scope="module")
def filters(plugin):
    return plugin("filter", "ucarp_moves")


def published(*ports, **more):
    return [{"port": port, "name": "proxy", "placement": 1, **more} for port in ports]


def seen(holder="a", targets="a", due="", services=(80,), **managers):
    """Each of the managers a, b and c answers port 80, unless it is described."""
    views = {}
    for name in "abc":
        views[name] = {
            "vip": "192.0.2.100",
            "address": name,
            "holds": name == holder,
            "standing": "usual",
            "skew": 0,
            "lowest": False,
            "healthy": True,
            "services": published(*services, mesh=False),
            "answers": [80],
            "tasks": [],
            "answered": {},
            "availability": "active",
            **managers.get(name, {}),
        }
        views[name]["offers"] = views[name]["answers"]
    return {"views": views, "unseen": [], "targets": list(targets), "due": list(due)}


def answering(*ports, **more):
    return {"answers": list(ports), **more}


def before(**more):
    return [{"ports": [80], "services": published(80), "origin": "a", **more}]


@pytest.mark.parametrize(
    "cluster, order",
    [
        (seen(), "bc"),
        (seen(due="b"), "cb"),
        (seen(due="bc"), "cb"),
        (seen(due="c", b=DRAIN), "cb"),
        (seen(due="c", b=answering()), "cb"),
        (seen(b={"healthy": False}), "cb"),
        (seen(b={"standing": "aside"}), "cb"),
        (seen(due="c", b={"skew": 10}), "cb"),
    ],
)
def test_a_handover_prefers_a_manager_that_answers_is_active_and_is_not_due(moves, cluster, order):
    assert moves.ucarp_handover(cluster, "a", True)["move"]["successors"] == list(order)


@pytest.mark.parametrize(
    "own, shared, drains, passed_back",
    [
        ([80], [], True, None),
        ([80], [9100], True, None),
        ([9000], [], True, None),
        ([9000], [80], True, [9000]),
        ([80], [], False, [80]),
    ],
)
def test_a_holder_that_alone_answers_keeps_the_address_through_its_drain_or_gets_those_ports_passed_back(
    moves, own, shared, drains, passed_back
):
    cluster = seen(services=own + shared, a=answering(*own, *shared), b=answering(*shared), c=answering(*shared))
    assert moves.ucarp_handover(cluster, "a", drains).get("move", {}).get("ports") == passed_back


def test_a_drain_notes_the_ports_from_before_the_handover_unless_they_have_closed(moves):
    cluster = seen("b", a=answering(80, standing="aside", answered={"ports": [80, 81]}, **DRAIN), b=answering(9000))
    assert moves.ucarp_before_work(cluster) == {"answered": before(holder="b")[0]}


def test_a_drain_leaves_the_address_and_ends_all_standing_back_if_no_manager_stays_active(moves):
    cluster = seen(a=DRAIN, b=dict(DRAIN, standing="drained"), c=DRAIN)
    assert list(moves.ucarp_before_work(cluster)) == ["answered"]
    assert moves.ucarp_after_work(cluster, before(), False) == {
        "move": {},
        "marks": [{"host": "b", "standing": "usual", "answered": {}}],
        "findings": [],
    }


@pytest.mark.parametrize(
    "cluster, answered, successor",
    [
        (seen("b"), before(), None),
        (seen("b", b=answering(), c=answering()), before(), "a"),
        (seen("b", a=answering(), b=answering()), before(), "c"),
        (seen("b", a=answering(tasks=[80]), b=answering(), c=answering()), before(), "a"),
        (seen("b", a={"answered": before()[0]}, b=answering(), c=answering()), [], "a"),
        (seen("b", b=DRAIN, c=DRAIN), [], "a"),
        (seen("b", targets="w", b=DRAIN), before(), None),
        (seen("b", a=answering(9000)), before(ports=[9000], services=[]), None),
    ],
)
def test_the_address_moves_after_a_return_only_for_a_port_or_an_active_manager(moves, cluster, answered, successor):
    assert moves.ucarp_after_work(cluster, answered, True)["move"].get("successor") == successor


@pytest.mark.parametrize(
    "holder, services, answered, codes",
    [
        ("b", [80], before(), ["not_back"]),
        ("", [80], before(), ["not_back"]),
        ("b", [], before(), []),
        ("b", [80], before(services=published(80, placement=2)), ["port_unanswered"]),
        ("b", [], before(services=[]), ["port_unanswered"]),
    ],
)
def test_a_closed_port_stops_a_job_only_if_an_unchanged_service_publishes_it(moves, holder, services, answered, codes):
    cluster = seen(holder, services=services, **dict.fromkeys("abc", answering()))
    assert [one["code"] for one in moves.ucarp_after_work(cluster, answered, True)["findings"]] == codes
    assert bool(moves.ucarp_awaited(cluster, answered, True)) == bool(codes)


@pytest.mark.parametrize(
    "mode, ports",
    [
        ({"Global": {}}, [80]),
        ({"Replicated": {"Replicas": 1}}, [80]),
        ({"Replicated": {"Replicas": 0}}, []),
        ({"ReplicatedJob": {}}, []),
    ],
)
def test_only_fixed_tcp_ports_of_services_that_should_run_count(mode, ports):
    listed = [
        {"Protocol": "tcp", "PublishedPort": 80},
        {"Protocol": "udp", "PublishedPort": 53},
        {"Protocol": "tcp", "PublishMode": "host"},
    ]
    service = {"ID": "1", "Spec": {"Name": "proxy", "Mode": mode, "TaskTemplate": {}}, "Endpoint": {"Ports": listed}}
    assert [one["port"] for one in published_by(service)] == ports


@pytest.mark.parametrize(
    "text, address",
    [
        ("640200C0", "192.0.2.100"),
        ("0" * 16 + "FFFF0000640200C0", "192.0.2.100"),
        ("0" * 32, "0.0.0.0"),
        ("0" * 24 + "01000000", ""),
    ],
)
def test_an_ipv6_socket_is_read_by_its_ipv4_address(text, address):
    assert end_in(text + ":0050") == (address, 80)


def test_a_connection_counts_until_it_is_closed():
    with socket.create_server(("127.74.0.1", 0)) as server:
        with socket.create_connection(server.getsockname()) as client, server.accept()[0] as served:
            assert open_connections("127.74.0.1") == {(*client.getsockname(), served.getsockname()[1])}
        assert open_connections("127.74.0.1") == set()
