"""A planned move of the virtual address breaks no connection, and the address ends where its ports are answered."""

import contextlib
import json
import pathlib

from concurrent.futures import ThreadPoolExecutor

import pytest
from vip_lab import MANAGERS, UNIT, alone, answering, fixtures, holder, look, moved, others, seconds_until, vip

PROXY, ON_HOST = 80, 8000
SERVICE = (
    "docker service create -q --name proxy --no-resolve-image --stop-grace-period 1s --publish"
    " mode=host,published=80,target=80 --mount type=bind,source=/usr,target=/usr,readonly %s empty:1 /usr/bin/python3"
    " /usr/vip_traffic.py serve 80"
)
TRACES = (
    "iptables -t mangle -S PREROUTING; ip route show table local dev lo; cd /proc/sys/net/ipv4/conf/eth0; cat"
    " arp_ignore arp_announce"
)
# Like ufw and firewalld, this drops what belongs to no known connection.
FIREWALL = (
    "for chain in INPUT FORWARD; do iptables -I $chain -i eth0 -p tcp ! --syn -m conntrack --ctstate NEW,INVALID -j"
    " DROP; done"
)

founded, ucarp = fixtures("traffic", ("base", "docker", "ucarp", "swarm"))
only_with_ucarp = pytest.mark.parametrize("founded", ["ucarp"], indirect=True, ids=["by_ucarp"])


@pytest.fixture(name="site")
def cluster_with_a_server_on_each_manager(request, founded):  # pylint: disable=redefined-outer-name
    lab, program = founded, pathlib.Path(__file__).with_name("vip_traffic.py").read_text(encoding="utf-8")
    if not lab.on("node4", "find /usr -maxdepth 1 -name vip_traffic.py"):
        for node in lab.everyone():
            lab.on(node, f"cat >/usr/vip_traffic.py <<'END'\n{program}END")
        for node in MANAGERS:
            lab.on(
                node,
                (
                    "set -e; cd /; tar c lib* | docker import - empty:1; systemd-run python3 /usr/vip_traffic.py serve"
                    f" {ON_HOST}; {FIREWALL}"
                ),
            )
    yield request.getfixturevalue("ucarp")
    lab.on("node1", "docker service rm proxy", check=False)


def play(lab, playbook, node, availability="active", **more):
    return lab.play(
        playbook,
        alone(
            lab,
            node,
            node_vars={node: {"clusterctl_availability": availability}},
            clusterctl_accept_downtime=True,
            **more,
        ),
    )


def step_aside(lab, node, **more):
    return play(lab, "handover", node, clusterctl_in_service=False, **more)


def notices(run):
    return [one["code"] for listed in run.must().facts("clusterctl_warnings").values() for one in listed]


def traces(lab):
    return [lab.on(node, TRACES) for node in MANAGERS]


def answers(lab):
    return lab.on("node4", f"timeout 3 bash -c ': </dev/tcp/{vip(lab)}/{PROXY}' && echo yes", check=False) == "yes"


@contextlib.contextmanager
def clients(lab, *ports):
    result = {}
    with ThreadPoolExecutor() as pool:
        output = pool.submit(
            lab.on, "node4", f"python3 /usr/vip_traffic.py call {vip(lab)} " + " ".join(map(str, ports))
        )
        lab.on("node4", "timeout 30 sh -c 'until rm /tmp/calling; do sleep 0.2; done'")
        yield result
    result.update(json.loads(output.result()))


@contextlib.contextmanager
def endless_connection(lab, port):
    lab.on("node4", f"systemd-run --collect --unit endless bash -c 'exec cat </dev/tcp/{vip(lab)}/{port}'")
    yield
    lab.on("node4", "systemctl stop endless", check=False)


def test_a_handover_and_a_drain_move_the_address_once_and_break_no_connection(site):
    site.on("node1", SERVICE % "--mode global")
    node, before = holder(site), traces(site)
    finished, due = others(node)  # Left to itself, keepalived would choose the higher address.
    with clients(site, PROXY, ON_HOST) as result:
        assert notices(step_aside(site, node, clusterctl_still_due=[due])) == []
    play(site, "handover", node).must()
    assert (result, holder(site), traces(site)) == ({"failed": [], "servers": 2}, finished, before)

    with clients(site, PROXY) as result:
        assert notices(play(site, "availability", finished, "drain", clusterctl_still_due=[node])) == []
    assert (result, holder(site)) == ({"failed": [], "servers": 2}, due)
    site.on(due, "systemctl stop " + UNIT)
    seconds_until(
        site, lambda: moved(site, due) and answers(site), "the holder has failed, and the active manager has taken over"
    )
    site.on(due, "systemctl start " + UNIT)
    play(site, "availability", finished).must()
    assert holder(site) == node and "ucarp-a" not in site.on(finished, "ls /var/lib/clusterctl-node | grep -v armed")


def test_a_move_has_one_holder_and_leaves_nothing_if_its_run_is_killed(site):
    node, before = holder(site), traces(site)
    with endless_connection(site, ON_HOST), ThreadPoolExecutor() as pool:
        run = pool.submit(
            step_aside, site, node, clusterctl_run_id="killed", ucarp_connections_wait=15, ucarp_handover_wait=5
        )
        seconds_until(site, lambda: moved(site, node), "the address has moved", 90)
        for name in others(node):  # The run must not get to tidy up there.
            site.on(name, "iptables -I INPUT -p tcp --dport 22 -j REJECT --reject-with tcp-reset")
        site.on(
            node,
            "sleep 2; kill -KILL $(grep -lsz '^CLUSTERCTL_RUN_ID=killed$' /proc/[0-9]*/environ | cut -d/ -f3)",
            check=False,
        )
        assert run.result().code != 0
        for name in others(node):
            site.on(name, "iptables -D INPUT 1")
        assert len(answering(site)) == 1 and sum(now != then for now, then in zip(traces(site), before)) == 2
        assert sorted((fact["role"], fact["healthy"]) for fact in look(site).values()) == [
            ("backup", True),
            ("backup", True),
            ("holder", True),
        ]
        seconds_until(site, lambda: traces(site) == before, "the rules, the route and the settings are gone", 90)
    play(site, "handover", node).must()


@only_with_ucarp
def test_a_move_says_when_it_cuts_connections(site):
    node, before = holder(site), traces(site)
    refused = step_aside(site, node, ucarp_connections_wait=-1)
    assert "from 0 to 600" in refused.failed()[node]["msg"] and refused.changed() == {}
    with endless_connection(site, ON_HOST):
        assert notices(step_aside(site, node, ucarp_connections_wait=1)) == ["connections_cut"]
        assert site.on("node4", "systemctl is-active endless", check=False) == "inactive"
    play(site, "handover", node).must()

    node, without_tee = holder(site), "/usr/local/sbin/iptables"
    for name in MANAGERS:
        site.on(
            name,
            (
                f"printf '#!/bin/bash\\nexec /usr/sbin/iptables \"${{@/TEE/ABSENT}}\"' >{without_tee}; chmod +x"
                f" {without_tee}"
            ),
        )
    with clients(site, ON_HOST) as result:
        run = step_aside(site, node)
    for name in MANAGERS:
        site.on(name, "rm " + without_tee)
    play(site, "handover", node).must()
    assert notices(run) == ["connections_not_kept"] and moved(site, node) and traces(site) == before
    assert {line.split()[0] for line in result["failed"]} == {"download", "stream", "keep-alive", "idle"}


def take_out(lab, node):
    """Returns the variables with which a job brings the node back."""
    step_aside(lab, node, clusterctl_drained_next=[node]).must()
    assert holder(lab) == node and answers(lab)
    run = play(lab, "availability", node, "drain", clusterctl_coming_back=[node], clusterctl_job_returns=True).must()
    assert moved(lab, node)
    play(lab, "handover", node).must()
    return {
        "clusterctl_departures": run.facts("clusterctl_report"),
        "clusterctl_job_returns": True,
        "clusterctl_drain_deadline": 0,
    }


@only_with_ucarp
def test_the_address_stays_with_a_single_proxy(site):
    node = holder(site)
    site.on(node, f"docker node update --label-add edge=yes {node}; " + SERVICE % "--constraint node.labels.edge==yes")
    play(site, "availability", node, **take_out(site, node)).must()
    assert holder(site) == node and answers(site)

    held = play(site, "keep_data", node, clusterctl_data_step="hold").must().facts("clusterctl_report")
    step_aside(site, node).must()
    assert moved(site, node)
    play(site, "handover", node).must()
    play(site, "keep_data", node, clusterctl_data_step="release", clusterctl_departures=held).must()
    assert holder(site) == node and answers(site)

    other = others(node)[-1]
    site.on(node, "docker node update --label-add edge=yes " + other)
    back = take_out(site, node)
    assert holder(site) == other and answers(site)
    site.on(other, f"iptables -I OUTPUT -p tcp --dport {PROXY} -j REJECT")
    run = play(site, "availability", node, ucarp_ports_wait=1, **back)
    site.on(other, "iptables -D OUTPUT 1")
    stops = [
        one["message"]
        for one in run.must().facts("clusterctl_scheduling")[node]["warnings"]
        if one["code"] == "not_back"
    ]
    assert stops == [
        f"port 80 of service proxy no longer answers at the virtual address {vip(site)}, which {other} holds"
    ]
