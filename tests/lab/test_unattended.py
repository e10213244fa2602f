"""Rolling jobs with default settings, under the services of usual_stacks.py and their clients. node5 serves packages.
"""

import re
import time

import pytest

import shared_cluster
from real_cluster import holders, leader
from site_server import Site
from stack_clients import clients_of
from usual_stacks import CONTAINER, IMAGE, NODES, deployed_stacks

pytestmark = pytest.mark.full

lab, c = shared_cluster.fixtures(managers=3, workers=1, destroys=True)
stacks_fixture = pytest.fixture(deployed_stacks, scope="module", name="stacks")
NEEDS_ANOTHER = {"vote_worker"}  # The table judges each service by itself.
WANTED_TASKS = (
    "docker service ps --no-trunc -f desired-state=running -f desired-state=ready $(docker service ls -qf"
    " mode=replicated)"
)


@pytest.fixture(scope="module", name="site")
def package_archive(lab):
    lab.up(5)
    site = Site(lab, "node5")
    site.serve_packages()
    return site


def boots(lab):
    return {node: lab.sh(node, "systemctl show -P InvocationID docker") for node in NODES}


def restarted(lab, before):
    return [node for node, boot in boots(lab).items() if boot != before[node]]


def is_ready(lab, node):
    return (
        lab.sh(node, "docker info -f '{{.Swarm.LocalNodeState}}'", check=False) == "active"
        and lab.sh("node1", "docker node inspect -f '{{.Status.State}}' " + node, check=False) == "ready"
    )


def print_failures(clients, outcomes, records):
    for name, client in sorted(clients.items()):
        print(
            f"  {name:20} {outcomes.get(name, ''):10} {len(client.failures):3} of {client.sent:3} failed; down"
            f" {records.gaps[name]} s"
        )


def roll(c, stacks, capsys, request):
    """Runs the job, prints what each service's clients have seen, and compares that with the plan's table."""
    lab, records = stacks.lab, stacks.records
    before, held = boots(lab), (holders(lab, NODES), leader(lab, "node1"))
    table = {
        row["name"]: row
        for row in c.rest("POST", "/v1/jobs", dict(request, dry_run=True, look=True), status=200)["plan"]["services"]
    }
    with clients_of(lab.vip, set(stacks.replicas()) - {CONTAINER}) as clients, stacks.keep_their_data() as marks:
        job = c.wait(c.rest("POST", "/v1/jobs", request, status=202)["id"], 3600)
        assert job["state"] == "succeeded", c.explain(job)
    with capsys.disabled():
        order = [stage["nodes"][0] for stage in job["stages"] if stage["name"] == "drain"]
        print(
            f"\n{request['kind']} of {order} from {job['started']} to {job['ended']}; holder and leader before: {held}"
        )
        print_failures(clients, {name: row["outcome"] for name, row in table.items()}, records)
    assert restarted(lab, before) == NODES
    assert {name: table[name]["outcome"] for name in stacks.replicas()} == {
        name: records.outcome(name, marks) for name in stacks.replicas()
    }
    assert {
        name for name, row in table.items() if len(records.gaps[name]) > 1 + ("moves twice" in row["why"])
    } <= NEEDS_ANOTHER
    undisturbed = ["long"] + [name for name in clients if table.get(name, {}).get("outcome") == "stays_up"]
    assert {name: clients[name].failures for name in undisturbed if clients[name].failures} == {}
    assert len(clients["stream"].failures) == 1, "the address moves once, and a stream without an end outlasts the wait"


def test_a_reboot_of_all_nodes_does_what_the_table_says(c, stacks, capsys):
    roll(c, stacks, capsys, {"kind": "reboot", "all": True})


def test_a_reboot_stops_after_the_node_whose_service_does_not_come_back_and_the_printed_cure_finishes_it(
    lab, c, stacks
):
    flag = "$(docker volume inspect -f '{{.Mountpoint}}' store_objects1)/broken"
    lab.sh("node3", "touch " + flag)
    before = boots(lab)
    with stacks.keep_their_data():
        said = " ".join(c.cli("node", "reboot", "node3", "node4", "--yes", code=None, timeout=1800).stderr.split())
        assert "store_objects1 has not come back after the work on node3: its task keeps failing on node3" in said
        assert restarted(lab, before) == ["node3"] and not stacks.records.gaps["store_objects2"]
        lab.sh("node3", "rm " + flag)
        c.cli(*re.search(r"`clusterctl (job resume \w+)`", said).group(1).split(), timeout=1800)
    assert restarted(lab, before) == ["node3", "node4"]


def test_a_drain_stops_nothing_while_a_job_runs_on_the_node(lab, c, stacks):
    lab.sh(
        "node1",
        (
            "docker service create -d --no-resolve-image --name import --mode replicated-job --constraint"
            f" node.hostname==node4 {IMAGE}"
        ),
    )
    c.until(lambda: lab.sh("node4", "docker ps -q -f name=import"), 60, "the job runs")
    with stacks.keep_their_data():
        said = c.cli("node", "reboot", "node4", "--yes", "--deadline", "10s", code=None)
    lab.sh("node1", "docker service rm import")
    assert (
        "job import still runs on node4" in " ".join((said.stdout + said.stderr).split())
        and not stacks.records.interrupted
    )


def test_an_upgrade_of_docker_with_keepalived_does_what_the_table_says(c, stacks, site, capsys):
    for provider in ("external", "keepalived"):
        c.cli("global", "set", "vip_provider=" + provider)
        c.cli("node", "update", "--service", "ucarp", "--yes", timeout=1800)
    site.make_known(*NODES)
    version = site.newer_version("docker.io")
    site.offer_newer("docker.io", version + "+lab-1")
    roll(c, stacks, capsys, {"kind": "service-upgrade", "services": ["docker"], "version": version})


def test_a_patch_with_reboots_does_what_the_table_says(lab, c, stacks, site, capsys):
    site.offer_own("lab-tool", "1")
    for node in NODES:  # Debian's pending updates would make each run differ.
        lab.sh(node, "rm -f /etc/apt/sources.list /etc/apt/sources.list.d/*")
        lab.feed(
            node,
            "cat >/tmp/tool.deb && dpkg -i /tmp/tool.deb",
            lab.feed("node5", "cat /srv/archive/lab-tool_1.deb", b""),
        )
    site.make_known(*NODES)
    site.offer_own("lab-tool", "2", "touch /run/reboot-required")
    roll(c, stacks, capsys, {"kind": "patch", "all": True})


def reboot_by_hand(c, stacks, capsys, pauses):
    """Each node reboots when it is empty, and the next one waits until swarm has started what it can.

    Returns the outcome of each service.
    """
    lab, records = stacks.lab, stacks.records
    c.cli("cluster", "update", "--guards", "off")
    c.until(
        lambda: not any(lab.sh(node, "docker volume ls -qf label=clusterctl.guard") for node in NODES),
        300,
        "the guards are lifted",
    )
    records.count_anew()
    marks, began = records.marks(), time.monotonic()
    with clients_of(lab.vip, set(stacks.replicas()) - {CONTAINER}) as clients:
        for node in reversed(NODES):
            others = [other for other in NODES if other != node and pauses]
            stacks.set_availability("pause", *others)
            stacks.set_availability("drain", node)
            c.until(lambda node=node: not lab.sh(node, "docker ps -qf is-task=true"), 300, "the node is empty")
            lab.run("reboot", node)
            c.until(lambda node=node: is_ready(lab, node), 300, "the node is back")
            stacks.set_availability("active", node)
            c.until(
                lambda: not pauses or "no suitable node" not in lab.sh("node1", WANTED_TASKS),
                300,
                "the tasks have their node",
            )
            stacks.set_availability("active", *others)
            end = time.monotonic() + 60  # Swarm gives some tasks up for good.
            c.until(lambda end=end: not stacks.incomplete("") or time.monotonic() > end, 300, "the services are back")
    outcomes = {name: records.outcome(name, marks) for name in clients if name in stacks.replicas()}
    with capsys.disabled():
        print(
            f"\nby hand{' with pauses' * pauses} in {time.monotonic() - began:.0f} s; not back: {stacks.incomplete('')}"
        )
        print_failures(clients, outcomes, records)
    return outcomes


def test_a_reboot_by_hand_keeps_the_data_if_the_other_nodes_are_paused(c, stacks, capsys):
    """This baseline does equal work for the data."""
    assert "loses_data" not in reboot_by_hand(c, stacks, capsys, pauses=True).values()


def test_a_plain_drain_and_reboot_by_hand_starts_services_without_their_data(c, stacks, capsys):
    """This baseline spoils the stacks."""
    assert "loses_data" in reboot_by_hand(c, stacks, capsys, pauses=False).values()
