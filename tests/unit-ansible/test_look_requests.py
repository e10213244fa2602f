"""Quick looks find out whether requests get through: to the registry's storage, over the overlay, and to a service that
is only slow.
"""

import base64
import os
import signal
import socket
import subprocess
import threading
import types

import pytest
from ansible.module_utils import distribution_look, etcd_grpc, look_node, look_progress
from ansible.module_utils.swarm.looks import ipvs, overlay as swarm_overlay, packets, workloads
from look_world import node_with_engine  # pylint: disable=unused-import
from test_look_services import members_without_tls  # pylint: disable=unused-import


@pytest.mark.parametrize(
    "layer, catalog, front, cause, text",
    [
        (200, None, None, None, ""),
        (404, b'{"repositories":["web"]}', None, None, ""),
        (404, b'{"repositories":[]}', None, "storage_empty", "the replica finds no image in /images"),
        (0, None, 200, "storage", "the replica cannot read from /images"),
        (500, None, None, "storage", "the replica cannot read from /images"),
        (503, None, None, "storage", "the replica cannot read from /images"),
        (0, None, 0, "stopped", "the replica does not answer"),
        (401, None, None, None, "the replica refuses the cluster's login"),
    ],
)
def test_a_replica_is_judged_by_a_read_from_its_storage(
    world, tmp_path, monkeypatch, plugin, layer, catalog, front, cause, text
):
    for name, content in {
        "config.yml": '  addr: ":5001"',
        "place": "/images\n",
        "curlrc": '#\nuser = "me:p\\"ä"\nfail\n',
    }.items():
        (tmp_path / name).write_text(content)
    answers = {
        plugin("filter", "clusterctl_registry").clusterctl_trial_layer("r1.site"): (layer, b""),
        "/v2/_catalog?n=1": (200, catalog),
        "/": (front, b""),
    }

    def http_get(_node, url, headers, _seconds):
        path = url.removeprefix("https://127.0.0.1:5001")
        assert path == "/" or base64.b64decode(headers["Authorization"].split()[1]).decode() == 'me:p"ä'
        return answers[path]

    monkeypatch.setattr(distribution_look, "ETC", str(tmp_path))
    monkeypatch.setattr(look_node.Node, "http_get", http_get)
    fact = world.look("distribution", name="r1.site")
    assert (fact.get("cause"), fact["message"]) == (cause, text)


@pytest.fixture(name="process")
def process_of_the_units(world, monkeypatch):
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        world.units.update({name: {"MainPID": str(process.pid)} for name in ("docker.service", "etcd.service")})
        monkeypatch.setattr(look_node.Node, "left", lambda *_: 0.1)
        yield process
        process.kill()


def test_a_silent_engine_is_slow_while_its_process_works(world, process):
    world.answers["GET", "/containers/json"] = lambda _body: threading.Event().wait()
    assert {fact["cause"] for fact in world.answer("docker", "swarm")["services"].values()} == {"slow"}
    process.send_signal(signal.SIGSTOP)
    os.waitpid(process.pid, os.WUNTRACED)
    assert world.look("docker")["cause"] == "slow", "it has run since the last look"
    world.session.memory["silence", "docker.service"][1]["moved"] -= look_progress.STILL_SECONDS
    assert world.look("docker")["cause"] == "stopped"


@pytest.mark.usefixtures("process")
def test_an_engine_that_works_but_never_answers_is_down_in_the_end(world):
    world.answers["GET", "/containers/json"] = lambda _body: threading.Event().wait()
    assert world.look("docker")["cause"] == "slow"
    world.session.memory["silence", "docker.service"][1]["since"] -= look_progress.SILENT_SECONDS
    assert world.look("docker")["cause"] == "stopped"


@pytest.mark.parametrize("late", ["Maintenance/Status", "Cluster/MemberList", "KV/Range"])
@pytest.mark.usefixtures("store", "process")
def test_a_member_of_etcd_that_answers_late_is_slow(world, monkeypatch, late):
    in_time = etcd_grpc.call

    def call(endpoint, context, method, *more):
        if method == late and "127.0.0.1" in endpoint:
            raise socket.timeout()
        return in_time(endpoint, context, method, *more)

    monkeypatch.setattr(etcd_grpc, "call", call)
    fact = world.look("etcd")
    assert (fact["cause"], fact["message"]) == ("slow", "etcd.service runs, but does not answer in time")


def silence(monkeypatch, address, error):
    in_time = etcd_grpc.call

    def call(endpoint, *more):
        if address in endpoint:
            raise error()
        return in_time(endpoint, *more)

    monkeypatch.setattr(etcd_grpc, "call", call)


@pytest.mark.usefixtures("store")
def test_a_member_that_is_stopped_for_a_moment_is_slow_at_the_first_look(world, process, monkeypatch):
    assert world.look("etcd")["healthy"]
    silence(monkeypatch, "127.0.0.1", socket.timeout)
    process.send_signal(signal.SIGSTOP)
    os.waitpid(process.pid, os.WUNTRACED)
    assert world.look("etcd").get("cause") == "slow"
    world.session.memory["silence", "etcd.service"][1]["moved"] -= look_progress.STILL_SECONDS
    assert world.look("etcd")["cause"] == "stopped"


@pytest.mark.parametrize(
    "error, at_first", [(socket.timeout, True), (etcd_grpc.NoConnection, False)], ids=["late", "dead"]
)
@pytest.mark.usefixtures("store")
def test_the_others_miss_a_late_member_only_after_its_own_look_has_had_time(world, monkeypatch, error, at_first):
    assert world.look("etcd")["healthy"]
    silence(monkeypatch, "127.0.0.3", error)
    assert world.look("etcd")["members"][2]["reachable"] is at_first
    world.session.troubled_since["etcd"] = float("-inf")
    assert not world.look("etcd")["members"][2]["reachable"]


@pytest.fixture(name="wire")
def two_namespaces():
    """Two namespaces are joined by a pair of interfaces, and have no way to anything else."""
    if subprocess.run(["unshare", "--net", "true"], check=False, stderr=subprocess.DEVNULL).returncode:
        pytest.skip("this needs root, for network namespaces")
    ends = [
        subprocess.Popen(
            ["unshare", "--net", "sh", "-c", "echo; exec cat"], stdin=subprocess.PIPE, stdout=subprocess.PIPE
        )
        for _ in range(2)
    ]
    wire = types.SimpleNamespace(paths=["/proc/%d/ns/net" % end.pid for end in ends if end.stdout.readline()])
    wire.sh = lambda end, command: subprocess.run(
        ["nsenter", "--net=" + wire.paths[end], "sh", "-ec", command], check=True
    )
    wire.sh(0, "ip link add eth0 type veth peer name eth0 netns %d" % ends[1].pid)
    for end in (0, 1):
        wire.sh(end, "ip address add 192.0.2.%d/24 dev eth0; ip link set eth0 up" % (end + 1))
    yield wire
    for end in ends:
        end.communicate()


def test_real_packets_tell_a_peer_that_answers_from_one_that_loses_all_or_the_large_ones(wire):
    def losses(address, seconds):
        return packets.in_namespace(wire.paths[0], lambda: packets.losses([address], seconds))[address]

    own = os.readlink("/proc/thread-self/ns/net")
    assert packets.in_namespace(wire.paths[1], packets.own_address) == "192.0.2.2"
    assert (losses("192.0.2.2", 20), losses("192.0.2.3", 0.1)) == ("", "all")
    wire.sh(1, "ip link set eth0 mtu 1200")
    assert losses("192.0.2.2", 0.5) == "large"
    assert os.readlink("/proc/thread-self/ns/net") == own


def test_tuning_changes_a_namespace_once_and_no_other(wire, monkeypatch):
    monkeypatch.setattr(ipvs, "SETTING", "/proc/sys/net/ipv4/ip_nonlocal_bind")  # The test's kernel may lack IPVS.
    gone = "/proc/0/ns/net"
    assert [ipvs.is_untuned(path) for path in (*wire.paths, gone)] == [True, True, False]
    assert [ipvs.tune([gone, wire.paths[0]]) for _ in range(2)] == [wire.paths[:1], []]
    assert [ipvs.is_untuned(path) for path in wire.paths] == [False, True]


def test_tuning_changes_nothing_if_the_kernel_lacks_ipvs(wire, monkeypatch):
    monkeypatch.setattr(ipvs, "SETTING", "/proc/sys/net/ipv4/absent/expire_nodest_conn")
    assert not ipvs.tune(wire.paths)


@pytest.mark.parametrize(
    "code, steps, lacks",
    [
        (0, "insmod /lib/modules/6.1/ip_vs.ko \n", False),
        (1, "", True),
        (127, "", True),
        (0, "insmod a.ko\ninstall /bin/true \n", True),
        (0, "install /usr/bin/false\n", True),
    ],
)
def test_ipvs_is_missing_if_it_cannot_be_loaded(tmp_path, monkeypatch, code, steps, lacks):
    node = look_node.Node({}, {}, [], 10)
    node.run_command = lambda _words: (code, steps, "")
    for name in ("IPVS_TABLE", "MODULES_DISABLED"):
        monkeypatch.setattr(swarm_overlay, name, str(tmp_path / name))
    assert swarm_overlay.lacks_ipvs(node) is lacks
    (tmp_path / "IPVS_TABLE").touch()
    assert not swarm_overlay.lacks_ipvs(node)


@pytest.mark.parametrize("loaded_by_hand", [False, True])
def test_an_engine_that_has_missed_ipvs_lacks_it_until_it_restarts(tmp_path, monkeypatch, loaded_by_hand):
    answers = {
        "ip_vs": (1, "", ""),
        "_SYSTEMD_INVOCATION_ID=a": (0, f'level=error msg="{swarm_overlay.NO_IPVS} from the kernel."', ""),
    }
    node = look_node.Node({}, {}, [], 10)
    node.run_command, node.states = lambda words: answers.get(words[-1], (0, "", "")), {
        "docker.service": {"InvocationID": "a"}
    }
    for name in ("IPVS_TABLE", "MODULES_DISABLED"):
        monkeypatch.setattr(swarm_overlay, name, str(tmp_path / name))
    assert swarm_overlay.lacks_ipvs(node)
    del answers["ip_vs"]
    if loaded_by_hand:
        (tmp_path / "IPVS_TABLE").touch()
    assert swarm_overlay.lacks_ipvs(node)
    node.states["docker.service"]["InvocationID"] = "b"
    assert not swarm_overlay.lacks_ipvs(node)


@pytest.mark.parametrize(
    "endpoint, needs",
    [
        ({"Ports": [{"PublishMode": "host"}]}, []),
        ({"VirtualIPs": [{}]}, ["balanced"]),
        ({"VirtualIPs": [{}], "Ports": [{"PublishMode": "ingress"}]}, ["balanced", "published"]),
    ],
)
def test_a_service_needs_ipvs_for_a_virtual_address_or_the_routing_mesh(endpoint, needs):
    assert list(workloads.balancing({"Endpoint": endpoint})) == needs


def test_a_namespace_that_an_engine_has_left_behind_with_its_data_is_no_endpoint(tmp_path):
    folder = tmp_path / "root/run/docker/netns"
    folder.mkdir(parents=True)
    for name, made in (("lb_old", 10), ("../../docker.pid", 20), ("lb_new", 30)):
        (folder / name).touch()
        os.utime(folder / name, (made, made))
    (tmp_path / "mountinfo").write_text(
        "".join(f"1 2 0:4 net:[5] /run/docker/netns/lb_{key} rw - nsfs nsfs rw\n" for key in ("old", "new"))
    )
    assert list(ipvs.sandboxes_of(f"..{tmp_path}")) == ["new"]
