"""The role dtr without a cluster: how nodes come into the registry, stay in it and leave it."""

import base64
import copy
import json
import socket

import pytest

from ansible.module_utils import dtr_certificate, dtr_settings
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.dtr_certificate import prepare
from ansible.module_utils.dtr_check import check
from ansible.module_utils.dtr_converge import compare, converge
from ansible.module_utils.dtr_overlay import left_over_links, owners
from ansible.module_utils.dtr_registry import PARTS, replicas_of
from ansible.module_utils.dtr_remove import forget, leave
from ansible.module_utils.dtr_verify import verify
from ansible.module_utils.dtr_versions import default_image, forbidden_step, ucp_too_old, unsupported
from dtr_world import World

FIRST, SECOND, THIRD = "0123456789ab", "123456789abc", "23456789abcd"
CERTIFICATE = "-----BEGIN CERTIFICATE-----\nMII=\n-----END CERTIFICATE-----\n"
BUCKET = base64.b64encode(b'{"bucket": "images"}').decode()


@pytest.fixture(name="world")
def world_of_three(monkeypatch, tmp_path):
    made = World()
    made.connect(monkeypatch)
    for module in (dtr_certificate, dtr_settings):
        monkeypatch.setattr(module, "KEY", str(tmp_path / "key"))
    return made


def three(world):
    for number, node in ((FIRST, "n1"), (SECOND, "n2"), (THIRD, "n3")):
        world.add(number, node)


# ---- coming in --------------------------------------------------------------------------------


def test_the_first_installs_and_others_join(world, tmp_path):
    first = converge(world.node("n1", tmp_path, certificate=CERTIFICATE))
    second = converge(world.node("n2", tmp_path, may_install=False))
    assert world.orders == ["install", "join"] and set(world.replicas) == {first["member_id"], second["member_id"]}
    for name in ("n1", "n2"):
        again = world.node(name, tmp_path)
        converge(again)
        assert again.changes == []
    assert world.orders == ["install", "join"]


def test_a_new_machine_joins_when_the_first_one_is_gone(world, tmp_path):
    world.add(SECOND, "n2")
    converge(world.node("n1", tmp_path))
    assert world.orders == ["join"]


def test_joins_through_a_healthy_replica(world, tmp_path):
    world.add(FIRST, "n1", healthy=False)
    world.add(SECOND, "n2")
    converge(world.node("n3", tmp_path))
    assert world.orders == ["join"]


@pytest.mark.parametrize(
    "prepared, settings, reason",
    [
        (lambda world: None, {"may_install": False}, "commission a dtr-controller first"),
        (lambda world: None, {"recorded": FIRST}, "restore the registry by `clusterctl cluster recover"),
        (lambda world: (world.add(FIRST, "n1"), world.away.add("n1")), {}, "UCP does not reach n1"),
        (lambda world: world.add(FIRST, "n1", version="2.6.4"), {}, "set dtr_version to 2.6.4"),
        (lambda world: world.add(FIRST, "n1", healthy=False), {}, "no replica of the registry is healthy"),
    ],
)
def test_refusals(world, tmp_path, prepared, settings, reason):
    prepared(world)
    with pytest.raises(Problem, match=reason):
        converge(world.node("n2", tmp_path, certificate=CERTIFICATE, **settings))
    assert world.orders == []


@pytest.mark.parametrize("replicas, command, undone", [([], "install", "destroy"), ([FIRST], "join", "remove")])
def test_what_fails_is_undone_and_can_be_repeated(world, tmp_path, replicas, command, undone):
    for number in replicas:
        world.add(number, "n1")
    world.faults[command] = "Port conflict on node n2"
    with pytest.raises(Problem, match="failed: Port conflict on node n2"):
        converge(world.node("n2", tmp_path, certificate=CERTIFICATE))
    assert world.orders == [command, undone] and list(world.replicas) == replicas
    converge(world.node("n2", tmp_path, certificate=CERTIFICATE))
    assert len(world.replicas) == len(replicas) + 1


def test_a_running_join_is_followed(world, tmp_path):
    world.add(FIRST, "n1")
    world.node("n2", tmp_path).remember(began="join")
    world.pending["dtr-join"] = lambda: world.add(SECOND, "n2")
    node = world.node("n2", tmp_path)
    assert converge(node) == {"member_id": SECOND} and world.orders == []
    assert "followed the join" in node.changes[0] and "began" not in node.note


def test_a_new_address_is_seen_after_a_join_that_was_followed(world, tmp_path, monkeypatch):
    def still_runs(*_words):
        raise Problem("dtr-join still runs")

    world.add(FIRST, "n1")
    with monkeypatch.context() as patch, pytest.raises(Problem, match="still runs"):
        patch.setattr(world, "join", still_runs)
        converge(world.node("n2", tmp_path))
    world.pending["dtr-join"] = lambda: world.add(SECOND, "n2")
    converge(world.node("n2", tmp_path, registry="other:443"))
    assert world.orders == ["join", "reconfigure"]


def test_a_half_made_replica_is_made_anew(world, tmp_path):
    world.add(FIRST, "n1")
    world.add(SECOND, "n2", parts={"dtr-rethinkdb"}, healthy=False, counted=False)
    world.node("n2", tmp_path).remember(began="join")
    converge(world.node("n2", tmp_path))
    assert world.orders == ["destroy", "join"] and SECOND not in world.replicas


def test_a_replica_that_was_in_use_is_never_removed(world, tmp_path):
    world.add(FIRST, "n1", healthy=False)
    with pytest.raises(Problem, match="replica 0123456789ab of the registry"):
        converge(world.node("n1", tmp_path))
    assert world.orders == [] and FIRST in world.replicas


def test_an_object_store_is_set_once(world, tmp_path):
    settings = {"storage": "s3", "storage_settings": BUCKET}
    converge(world.node("n1", tmp_path, certificate=CERTIFICATE, **settings))
    converge(world.node("n1", tmp_path, **settings))
    ((path, method, body, log_in),) = world.stores
    assert (path, method, log_in) == ("/api/v0/admin/settings/registry/simple", "PUT", True) and body["storage"][
        "s3"
    ] == {"bucket": "images"}


# ---- staying ----------------------------------------------------------------------------------


@pytest.mark.parametrize(
    "state, settings, orders",
    [
        ({"state": "exited", "healthy": False}, {}, []),
        ({"parts": PARTS - {"dtr-api"}, "healthy": False}, {}, ["reconfigure"]),
        ({}, {"https_port": 4443}, ["reconfigure"]),
        ({}, {"certificate": CERTIFICATE}, ["reconfigure"]),
    ],
)
def test_repairs(world, tmp_path, state, settings, orders):
    world.add(FIRST, "n1", **state)
    node = world.node("n1", tmp_path, **settings)
    converge(node)
    assert world.orders == orders and node.changes and verify(world.node("n1", tmp_path))["fact"]["healthy"]


def test_upgrade_of_all_at_once(world, tmp_path):
    three(world)
    converge(world.node("n2", tmp_path, version="2.8.2"))
    converge(world.node("n3", tmp_path, version="2.8.2"))
    assert world.orders == ["upgrade"] and {one["version"] for one in world.replicas.values()} == {"2.8.2"}


def test_an_upgrade_that_stops_tells_the_versions_and_goes_on(world, tmp_path):
    three(world)
    world.faults["upgrade"] = "lost connection"
    with pytest.raises(Problem, match="lost connection. Versions now: n1 2.8.2, n2 2.7.1, n3 2.7.1"):
        converge(world.node("n2", tmp_path, version="2.8.2"))
    with pytest.raises(Problem, match="an older one .2.7.1. cannot replace it"):
        converge(world.node("n2", tmp_path))
    converge(world.node("n2", tmp_path, version="2.8.2"))
    assert {one["version"] for one in world.replicas.values()} == {"2.8.2"}


def test_an_upgrade_that_fails_after_the_last_replica_is_repeated(world, tmp_path):
    world.add(FIRST, "n1")
    world.faults["upgrade"] = "lost connection"
    with pytest.raises(Problem, match="Versions now: n1 2.8.2. Mend"):
        converge(world.node("n1", tmp_path, version="2.8.2"))
    for _ in range(2):
        converge(world.node("n1", tmp_path, version="2.8.2"))
    assert world.orders == ["upgrade", "upgrade"]


@pytest.mark.parametrize(
    "left, own, others, wanted",
    [
        (1000, False, [], False),
        (60, False, [], True),
        (None, False, [], True),
        (60, True, [], False),
        ("none", False, [], True),
        ("none", False, [SECOND], False),
    ],
)
def test_when_a_certificate_is_wanted(world, tmp_path, monkeypatch, left, own, others, wanted):
    monkeypatch.setattr(dtr_certificate, "new_request", lambda node: "request")
    if left != "none":
        world.add(FIRST, "n1", left=left and left * 86400)
    for number in others:
        world.add(number, "n2")
    assert prepare(world.node("n1", tmp_path, own_certificate=own))["csr"] == ("request" if wanted else "")


# ---- comparing --------------------------------------------------------------------------------


def differences(world, node):
    before = copy.deepcopy((vars(world), node.note))
    assert compare(node) == {"changed": False} and (vars(world), node.note) == before
    return node.changes


@pytest.mark.parametrize(
    "state, note, settings, count",
    [
        ({}, {}, {}, 0),
        ({"certificate": CERTIFICATE, "left": 1}, {}, {"certificate": CERTIFICATE, "own_certificate": True}, 0),
        ({}, {}, {"certificate": CERTIFICATE, "own_certificate": True}, 1),
        ({"state": "exited", "healthy": False}, {}, {}, 1),
        ({"parts": PARTS - {"dtr-api"}}, {}, {}, 1),
        ({}, {}, {"http_port": 81, "version": "2.8.2"}, 2),
        ({}, {"address": "old:443"}, {}, 1),
        ({}, {"upgrading": "2.7.1"}, {}, 1),
    ],
)
def test_compare_names_what_a_converge_then_does(world, tmp_path, state, note, settings, count):
    world.add(FIRST, "n1", **state)
    node = world.node("n1", tmp_path, **settings)
    node.remember(**note)
    named = differences(world, world.node("n1", tmp_path, **settings))
    converge(node)
    assert named == node.changes and len(named) == count
    assert differences(world, world.node("n1", tmp_path, **settings)) == []


def test_compare_names_a_renewal_and_makes_no_key(world, tmp_path):
    world.add(FIRST, "n1", left=60 * 86400)
    assert differences(world, world.node("n1", tmp_path)) == ["gave the registry a new certificate"]
    assert not (tmp_path / "key").exists()


def test_compare_names_what_an_interrupted_run_left(world, tmp_path):
    three(world)
    world.replicas[SECOND]["healthy"] = False
    world.pending["dtr-join"] = lambda: None
    key = tmp_path / "key"
    key.touch()
    node = world.node("n2", tmp_path)
    node.remember(began="join")
    get = node.engine.get
    node.engine.get = lambda path, *query: {"State": {"Status": "exited"}} if "phase2" in path else get(path, *query)
    assert differences(world, node) == [
        "followed the join that an earlier run had started",
        "cleared the container dtr-phase2 of an earlier command",
        "set up the replica",
        "removed %s" % key,
    ]
    assert key.exists()


# ---- leaving ----------------------------------------------------------------------------------


def test_leaves_through_another_one(world, tmp_path):
    three(world)
    leave(world.node("n1", tmp_path))
    assert world.orders == ["remove"] and set(world.replicas) == {SECOND, THIRD}
    again = world.node("n1", tmp_path)
    leave(again)
    assert again.changes == []


def test_stays_while_another_one_is_not_healthy(world, tmp_path):
    three(world)
    world.away.add("n3")
    with pytest.raises(Problem, match="23456789abcd on a node that UCP does not reach"):
        leave(world.node("n1", tmp_path))
    assert world.orders == []


@pytest.mark.parametrize(
    "settings, note, goes",
    [
        ({}, {}, False),
        ({"remove_last": True}, {}, True),
        ({"managers": []}, {}, True),
        ({}, {"order": "job1"}, True),
        ({}, {"order": "job0"}, False),
    ],
)
def test_the_last_one_goes_only_on_purpose(world, tmp_path, settings, note, goes):
    world.add(FIRST, "n1")
    node = world.node("n1", tmp_path, **settings)
    node.remember(**note)
    if goes:
        leave(node)
        assert not world.replicas and not world.networks
    else:
        with pytest.raises(Problem, match="dtr_remove_last=true"):
            leave(node)
        assert world.orders == [] and world.replicas


@pytest.mark.parametrize("wipe", [False, True])
@pytest.mark.parametrize(
    "has_others, settings, kept",
    [
        (True, {}, "images-of-dtr-"),
        (False, {"remove_last": True}, "dtr-registry-"),
        (False, {"managers": []}, "dtr-registry-"),
    ],
    ids=["one of two", "the last one", "the cluster ends"],
)
def test_only_a_wipe_deletes_the_images_on_its_disk(world, tmp_path, has_others, settings, kept, wipe):
    world.add(FIRST, "n1")
    if has_others:
        world.add(SECOND, "n2")
    world.add_volume("dtr-nginx-" + FIRST, tmp_path / "empty")
    world.add_volume("dtr-registry-" + FIRST, tmp_path / "images")
    (tmp_path / "images/layer").write_text("bytes")
    leave(world.node("n1", tmp_path, wipe=wipe, **settings))
    found = {name: (folder / "layer").read_text() for name, folder in world.folders.items()}
    assert FIRST not in world.replicas and found == ({} if wipe else {kept + FIRST: "bytes"})


def test_a_lost_disk_does_not_keep_the_entry(world, tmp_path):
    three(world)
    world.replicas[FIRST].update(parts=set(), healthy=False)
    leave(world.node("n1", tmp_path, recorded=FIRST))
    assert world.orders == ["remove"] and FIRST not in world.replicas


def test_a_copy_of_another_node_leaves_its_replica_alone(world, tmp_path):
    three(world)
    here = world.node("n1", tmp_path, others={FIRST: "n7"})
    here.module.run_command = lambda _words: (0, "[]", "")
    assert [problem["message"] for problem in check(here)["problems"] if problem["code"] == "dtr_copied_disk"] == [
        "the machine is a copy of n7: it holds its replica of the registry"
    ]
    leave(here)
    assert world.orders == [], "its containers go from this machine alone"


def test_a_machine_without_an_engine_leaves_it_to_a_manager(world, tmp_path):
    three(world)
    world.replicas[FIRST].update(parts=set(), healthy=False)
    world.without_engine.add("n1")
    assert leave(world.node("n1", tmp_path, recorded=FIRST)) == {"lost": FIRST} and world.orders == []
    assert leave(world.node("n1", tmp_path, recorded=FIRST, managers=[])) == {"lost": ""}


@pytest.mark.parametrize("member", [{"name": "n3", "id": THIRD}, {"name": "n3", "id": ""}])
def test_forget(world, tmp_path, member):
    three(world)
    if member["id"]:
        world.away.add("n3")
    forget(world.node("m1", tmp_path, members=[member]))
    assert world.orders == ["remove"] and set(world.replicas) == {FIRST, SECOND}


def test_nobody_is_left_to_tell(world, tmp_path):
    world.add(FIRST, "n1")
    world.away.add("n1")
    forget(world.node("m1", tmp_path, members=[{"name": "n1", "id": FIRST}]))
    assert world.orders == []


# ---- verify -----------------------------------------------------------------------------------


def test_a_healthy_replica_reports_all_members(world, tmp_path):
    three(world)
    world.away.add("n3")
    fact = verify(world.node("n1", tmp_path))["fact"]
    assert (fact["healthy"], fact["member_id"], fact["version"]) == (True, FIRST, "2.7.1")
    assert [(member["name"], member["reachable"]) for member in fact["members"]] == [
        ("n1", True),
        ("n2", True),
        ("", False),
    ]


@pytest.mark.parametrize(
    "state, settings, reason",
    [
        ({"node": "n2"}, {}, "carries no replica"),
        ({"parts": PARTS - {"dtr-api"}}, {}, "no container dtr-api"),
        ({"state": "exited"}, {}, "not running"),
        ({"healthy": False}, {}, "not healthy"),
        ({"counted": False}, {}, "does not count"),
        ({"left": 86400}, {}, "expires in 1 days"),
    ],
)
def test_verify_sees(world, tmp_path, state, settings, reason):
    world.add(FIRST, **dict({"node": "n1"}, **state))
    fact = verify(world.node("n1", tmp_path, **settings))["fact"]
    assert not fact["healthy"] and reason in fact["message"]


def test_another_version_is_only_a_warning(world, tmp_path):
    world.add(FIRST, node="n1")
    fact = verify(world.node("n1", tmp_path, version="2.8.2"))["fact"]
    assert fact["healthy"] and fact["warnings"][0]["message"] == "version 2.7.1 runs, 2.8.2 is wanted"


# ---- check ------------------------------------------------------------------------------------


@pytest.fixture(name="machine")
def bare_machine(world, tmp_path, monkeypatch):
    """{setting: value} -> codes of the problems found on a machine where nothing else is wrong."""
    for name, value in (("listening", lambda: [22]), ("left_over_links", lambda *_: []), ("owners", lambda _port: [])):
        monkeypatch.setattr("ansible.module_utils.dtr_check." + name, value)

    def run(**settings):
        node = world.node("n1", tmp_path, **settings)
        node.module.get_bin_path = lambda name, opt_dirs: None
        node.module.run_command = lambda words: (1, "", "")
        return sorted({problem["code"] for problem in check(node)["problems"]})

    return run


@pytest.mark.parametrize(
    "settings, codes",
    [
        ({}, []),
        ({"manager": True}, ["dtr_manager"]),
        ({"https_port": 22}, ["dtr_port_taken"]),
        ({"host": ""}, ["dtr_address"]),
        ({"storage": "nfs"}, ["dtr_nfs_client", "dtr_storage"]),
        ({"storage": "volplugin"}, ["dtr_storage"]),
        ({"storage": "s3"}, ["dtr_storage"]),
        ({"storage": "floppy"}, ["dtr_storage"]),
        ({"storage": "s3", "storage_settings": BUCKET}, []),
        ({"own_authority": True}, ["dtr_certificate"]),
        ({"version": ""}, ["dtr_version"]),
        ({"version": "2.3.9"}, ["dtr_version"]),
        ({"version": "3.0.0"}, ["dtr_version"]),
        ({"ucp_version": "3.1.4"}, ["dtr_ucp_version"]),
    ],
)
def test_check(machine, settings, codes):
    assert machine(**settings) == codes


def test_check_knows_the_version_that_runs(machine, world):
    world.add(FIRST, "n1")
    assert machine(version="2.8.2") == [] and machine(version="2.9.0") == machine(version="2.6.1") == ["dtr_version"]
    world.replicas[FIRST]["node"] = "n2"  # now it would join
    assert machine() == [] and machine(version="2.8.2") == ["dtr_version"]


def test_who_holds_the_port_of_overlay_networks():
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as taken:
        taken.bind(("127.0.0.1", 0))
        ((_pid, name),) = owners(taken.getsockname()[1])
        assert name
    assert owners(1) == []


@pytest.mark.parametrize(
    "links, found",
    [
        ([], []),
        ([{"ifname": "vx-001001-abcde", "linkinfo": {"info_data": {"port": 4789}}}], ["vx-001001-abcde"]),
        (
            [
                {"ifname": "flannel.1", "linkinfo": {"info_data": {"port": 8472}}},
                {"ifname": "vxlan.calico", "linkinfo": {"info_data": {"port": 4789}}},
                {},
            ],
            [],
        ),
    ],
)
def test_left_over_links(links, found):
    class Machine:
        def run_command(self, _words):
            return 0, json.dumps(links), ""

    assert left_over_links(Machine(), 4789) == found


# ---- names and versions -----------------------------------------------------------------------


def test_replicas_are_known_by_their_containers():
    containers = [
        {
            "Names": ["/n1/dtr-nginx-" + FIRST],
            "Labels": {},
            "Image": "docker/dtr-nginx:2.5.0",
            "Ports": [{"PrivatePort": 443, "PublicPort": 4443}],
        },
        {"Names": ["/n1/dtr-phase2"]},
        {"Names": ["/n2/ucp-proxy"]},
    ]
    (replica,) = replicas_of(containers, addresses={"n1": "10.0.0.1"})
    assert (replica.id, replica.node, replica.address, replica.version, replica.https_port) == (
        FIRST,
        "n1",
        "10.0.0.1",
        "2.5.0",
        4443,
    )


@pytest.mark.parametrize(
    "version, image",
    [
        ("2.4.0", "docker/dtr"),
        ("2.6.14", "docker/dtr"),
        ("2.6.15", "mirantis/dtr"),
        ("2.7.1", "docker/dtr"),
        ("2.7.8", "mirantis/dtr"),
        ("2.8.1", "docker/dtr"),
        ("2.9.1", "mirantis/dtr"),
        ("2.10.0", "registry.mirantis.com/msr/dtr"),
    ],
)
def test_names_of_images(version, image):
    assert default_image(version) == image


def test_versions():
    assert unsupported("x") and unsupported("2.3.9") and unsupported("3.1.0") and not unsupported("2.10.2")
    assert forbidden_step("2.7.1", "2.7.8") == forbidden_step("2.7.1", "2.8.0") == ("", "")
    assert all(forbidden_step("2.7.1", "2.9.0")) and all(forbidden_step("2.7.8", "2.7.1"))
    assert ucp_too_old("2.8.0", "3.1.9") and not ucp_too_old("2.8.0", "3.3.0") and not ucp_too_old("2.5.0", "")
