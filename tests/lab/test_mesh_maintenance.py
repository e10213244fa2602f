"""All rolling work under request load, through the routing mesh at the virtual address.

Three managers have a kernel of their own and run the tasks. node4 is a container that serves newer packages. Each test
prints its figures. The reboot always runs, and the seed chooses one other kind.
"""

import contextlib

import pytest

import repetitions
from kernel_lab import KernelLab, patient_controller
from onlookers import Load
from real_cluster import holders
from site_server import Site
from slow_services import Stack, Tasks, give_image
from stack_clients import Client

pytestmark = pytest.mark.full

NODES = ["node1", "node2", "node3"]
SERVICES = {
    "pair": {"replicas": 2},
    "six": {"replicas": 6},  # It gets a target for a rollback, so its containers are stopped one by one.
    "first": {"replicas": 1, "update_config": {"order": "start-first"}},
    "global": {"mode": "global"},
    "pinned": {"replicas": 1, "placement": {"constraints": ["node.hostname == node2"]}},
}
FEWEST = {"pair": 1, "six": 5, "first": 1, "global": 2}
SECONDS = 2400
# With the usual timers, three of these nodes would do little else than heartbeats and probes, and would miss some.
SLOW_TIMERS = [
    "etcd_heartbeat_ms=2000",
    "etcd_election_ms=20000",
    "ucarp_interval=20",
    "ucarp_check_interval=120",
    "ucarp_check_timeout=60",
    "ucarp_deadratio=20",
    "ucarp_verify_wait=90",
    "ucarp_handover_wait=90",
]
CHOSEN = repetitions.choose(1, ["maintenance", "update", "upgrade", "patch", "decommission"])


def if_chosen(kind):
    return pytest.mark.skipif(
        kind not in CHOSEN and not repetitions.soaking(), reason="does not apply: only --soak runs all kinds"
    )


@pytest.fixture(scope="module", name="lab")
def four_nodes(tmp_path_factory):
    lab = KernelLab("mesh", tmp_path_factory.mktemp("lab"))
    try:
        lab.up(3)
        lab.use_kernel("")
        lab.up(4)
        yield lab
    finally:
        lab.run("down")


def commission(lab, c):
    c.cli("global", "set", *SLOW_TIMERS)
    for node in NODES:
        c.cli("node", "add", node, "--addr", lab.address(node), "--host-group", "service-master")
    c.do("commission", NODES, seconds=SECONDS)
    lab.sh(
        "node1", "docker swarm update --dispatcher-heartbeat 60s"
    )  # A slow node misses the usual one while it starts containers.
    for (
        node
    ) in NODES:  # On a node's one slow processor, Ansible would delay the engine until the others call it failed.
        lab.sh(node, "systemctl set-property ssh.service CPUWeight=10")
    give_image(lab, *NODES)
    site = Site(lab, "node4")
    site.serve_packages()
    for node in NODES:  # Debian's pending updates would make each run differ.
        lab.sh(node, "rm -f /etc/apt/sources.list /etc/apt/sources.list.d/*")
    site.make_known(*NODES)


@pytest.fixture(scope="module", name="c")
def cluster(lab, tmp_path_factory):
    c = patient_controller(lab, tmp_path_factory.mktemp("c"))
    try:
        commission(lab, c)
        yield c
    finally:
        c.stop()


def wait_until_recovered(c):
    """A node that starts many tasks at once is too slow for its health checks, and clusterctl takes no other manager
    away meanwhile.
    """
    c.until(
        lambda: c.rest("GET", "/v1/health", status=200)["verdict"] == "ok",
        600,
        "the nodes have recovered from the start of many tasks",
    )


@pytest.fixture(scope="module", name="stack")
def slow_services(lab, c):
    with Tasks(lab) as tasks:
        stack = Stack(lab, tasks, SERVICES, first_port=8081)
        stack.deploy()
        lab.sh("node1", "docker service update --detach --label-add release=2 app_six")
        stack.wait_until_whole(len(NODES), 600)
        for port in stack.ports.values():
            c.until(
                lambda port=port: not any(Load("", [f"{lab.vip}:{port}"], "/", tls=False).ask() for _ in range(6)),
                120,
                f"the port {port} answers",
            )
        wait_until_recovered(c)
        yield stack


@pytest.fixture(autouse=True)
def show_figures(capsys):
    """pytest would show what a test prints only if the test fails."""
    yield
    figures = capsys.readouterr().out
    with capsys.disabled():
        print(figures)


@contextlib.contextmanager
def measured(stack, what, nodes=len(NODES)):
    """Yields the loads by service. The requests to `six` take a tenth of a second, so some are always in flight."""
    loads = {
        name: Load(name, [f"{stack.lab.vip}:{port}"], "/cgi-bin/slow" if name == "six" else "/", tls=False)
        for name, port in stack.ports.items()
    }
    stack.tasks.count_anew()
    try:
        with contextlib.ExitStack() as running:
            for load in loads.values():
                load.pause = 1  # More requests would leave these nodes no time for their work.
                running.enter_context(load)
            yield loads
            stack.wait_until_whole(nodes, 600)
    finally:
        print(
            f"\n{what}",
            *(f"  {load}; at least {stack.tasks.fewest[name]} healthy" for name, load in loads.items()),
            sep="\n",
        )


@contextlib.contextmanager
def unnoticed(stack, what, nodes=len(NODES)):
    definitions = stack.definitions()
    with measured(stack, what, nodes) as loads:
        yield
    assert [str(loads[name]) for name in FEWEST if loads[name].failures()] == []
    assert {name: min(stack.tasks.fewest[name], number) for name, number in FEWEST.items()} == FEWEST
    assert [stack.tasks.most[name] for name in ("pair", "six")] == [2, 6]
    assert stack.definitions() == definitions


def roll(c, kind, **fields):
    """The plan names the pinned service as the only one that is interrupted, and so does the result."""
    request = dict(fields, kind=kind, accept_downtime=True)
    plan = c.rest("POST", "/v1/jobs", dict(request, dry_run=True, look=True), status=200)["plan"]
    job = c.wait(c.rest("POST", "/v1/jobs", request, status=202)["id"], SECONDS)
    assert job["state"] == "succeeded", c.explain(job)
    for record, codes in ((plan, ("will_interrupt", "cannot_move")), (job, ("interrupted", "not_back"))):
        said = " ".join(one["message"] for one in record["warnings"] if one["code"] in codes)
        assert [name for name in SERVICES if "app_" + name in said] == ["pinned"], record["warnings"]


@if_chosen("maintenance")
def test_a_maintenance_of_each_node_fails_no_request(c, stack):
    with unnoticed(stack, "maintenance"):
        for node in NODES:
            c.do("maintenance-enter", [node], seconds=SECONDS, accept_downtime=True)
            c.do("maintenance-exit", [node], seconds=SECONDS)


@if_chosen("update")
def test_an_update_of_all_engines_fails_no_request(c, stack):
    c.cli("global", "set", "docker_log_max_size=33m")
    with unnoticed(stack, "update"):
        roll(c, "update", nodes=NODES)
    assert len(set(stack.places()["pair"])) == 2 and stack.places()["six"] == sorted(NODES * 2)


@if_chosen("upgrade")
def test_an_upgrade_of_all_engines_fails_no_request(lab, c, stack):
    site = Site(lab, "node4")
    version = site.newer_version("docker.io")
    site.offer_newer("docker.io", version + "+lab-1")
    with unnoticed(stack, "service upgrade docker"):
        roll(c, "service-upgrade", services=["docker"], version=version)
    assert {lab.sh(node, "docker version --format '{{.Server.Version}}' | cut -d+ -f1") for node in NODES} == {version}


def boots(lab):
    return {lab.sh(node, "cat /proc/sys/kernel/random/boot_id") for node in NODES}


@if_chosen("patch")
def test_a_patch_that_reboots_all_nodes_fails_no_request(lab, c, stack):
    site, before = Site(lab, "node4"), boots(lab)
    site.offer_own("lab-tool", "1")
    for node in NODES:
        lab.feed(
            node,
            "cat >/tmp/tool.deb && dpkg -i /tmp/tool.deb",
            lab.feed("node4", "cat /srv/archive/lab-tool_1.deb", b""),
        )
    site.offer_own("lab-tool", "2", "touch /run/reboot-required")
    with unnoticed(stack, "patch"):
        c.do("patch", NODES, seconds=SECONDS, accept_downtime=True)
    assert not before & boots(lab)


def test_a_reboot_of_all_nodes_fails_no_request(lab, c, stack):
    before = boots(lab)
    with unnoticed(stack, "reboot"), Client(lab.vip, "long", stack.ports["pair"]) as long, Client(
        lab.vip, "stream", stack.ports["global"]
    ) as stream:
        roll(c, "reboot", all=True)
        print(
            f"\n{len(long.failures)} of {long.sent} requests of 15 s failed, and the stream broke"
            f" {len(stream.failures)} times"
        )
    assert not long.failures
    assert not before & boots(lab)


@if_chosen("by hand")
def test_the_same_drains_by_hand_take_more_than_the_limits_allow(lab, c, stack):
    """This is the baseline.

    Each node is active again as soon as it is empty, and the next one waits until all services are whole.
    """
    with measured(stack, "docker node update --availability drain"):
        for node in NODES:
            lab.sh("node1", "docker node update --availability drain " + node)
            c.until(lambda node=node: not lab.sh(node, "docker ps -qf is-task=true"), 300, "the node is empty")
            lab.sh("node1", "docker node update --availability active " + node)
            stack.wait_until_whole(len(NODES), 600)
    assert stack.tasks.fewest["first"] == 0 and stack.tasks.fewest["six"] < FEWEST["six"]


@if_chosen("decommission")
def test_a_decommission_of_the_addresss_holder_fails_no_request(lab, c, stack):
    wait_until_recovered(c)
    (holder,) = holders(lab, NODES)
    stack.manager = next(node for node in NODES if node != holder)
    if holder == "node2":
        lab.sh(stack.manager, "docker service rm app_pinned")
        del stack.ports["pinned"]
        stack.services = {name: SERVICES[name] for name in stack.ports}
    with unnoticed(stack, "decommission", nodes=2):
        c.do("decommission", [holder], seconds=SECONDS)
