"""The virtual address has one holder whatever happens, with both providers.

With -s, the first two tests print how long it does not answer.
"""

import time

import pytest
import repetitions
from vip_lab import (
    MANAGERS,
    SHARE,
    UNIT,
    WATCHDOG,
    alone,
    answering,
    converge,
    everywhere,
    fixtures,
    holder,
    holders,
    look,
    moved,
    others,
    seconds_until,
    settled,
    timed_silence,
    vip,
)

ROUNDS = repetitions.rounds(1, 3)

founded, ucarp = fixtures("moves")
only_with_ucarp = pytest.mark.parametrize("founded", ["ucarp"], indirect=True, ids=["by_ucarp"])


def report(lab, what, silences):
    print(
        "\n%s, %s: %s s without an answer" % (lab.provider, what, ", ".join("%.2f" % seconds for seconds in silences))
    )


def hand_over(lab, node, in_service=False, **more):
    return lab.play("handover", alone(lab, node, clusterctl_in_service=in_service, **more))


def power_on(lab, node):
    lab.lab("start", node)
    seconds_until(
        lab, lambda: lab.on(node, "systemctl is-active " + UNIT, check=False) == "active", "the node is up again", 90
    )


def stays_with(lab, node):
    """A node that has just started would have taken the address within this time."""
    time.sleep(5)
    return holders(lab) == [node]


def has_steady_holder(lab):
    """Instances that start together may all take the address, until they have heard each other."""
    found = holders(lab)
    return len(found) == 1 and stays_with(lab, found[0])


def test_planned_move(ucarp):
    silences = []
    for _round in range(ROUNDS):
        node = holder(ucarp)
        with timed_silence(ucarp, silences):
            hand_over(ucarp, node).must()
        new = holder(ucarp)
        assert new != node and len(answering(ucarp)) == 1
        hand_over(ucarp, node, in_service=True).must()
        assert holders(ucarp) == [new]
    report(ucarp, "planned move", silences)
    assert stays_with(ucarp, new)


def takeovers(lab, nodes):
    return [int(lab.on(node, "journalctl -u %s | grep -c 'state: MASTER'" % UNIT, check=False)) for node in nodes]


@only_with_ucarp
def test_only_one_manager_takes_the_address_if_all_are_slow_to_do_so(ucarp):
    """The connections to the first holder would be reset when a second one announces the address."""
    node = holder(ucarp)
    before = takeovers(ucarp, others(node))
    try:
        for other in others(node):
            ucarp.on(other, "sed -i '1a sleep 1.3' %s/vip-up" % SHARE)
        hand_over(ucarp, node).must()
        assert stays_with(ucarp, holder(ucarp))
        assert sum(takeovers(ucarp, others(node))) == sum(before) + 1
    finally:
        for other in others(node):
            ucarp.on(other, "sed -i '/^sleep 1.3$/d' %s/vip-up" % SHARE)
        hand_over(ucarp, node, in_service=True).must()


def test_an_active_manager_is_asked_before_a_drained_one(ucarp):
    node = holder(ucarp)
    drained, active = others(node)
    hand_over(ucarp, node, node_vars={drained: {"clusterctl_availability": "drain"}}).must()
    assert holders(ucarp) == [active]
    hand_over(ucarp, node, in_service=True).must()


def test_dead_host(ucarp):
    silences = []
    for _round in range(ROUNDS):
        node = holder(ucarp)
        try:
            with timed_silence(ucarp, silences):
                ucarp.lab("kill", node)
            # Both survivors may take the address at the same moment. One gives it up when it hears the other.
            seconds_until(ucarp, lambda: len(holders(ucarp)) == 1, "one holder remains")
            new = holder(ucarp)
        finally:
            power_on(ucarp, node)
        assert stays_with(ucarp, new), "a node that comes back does not take the address"
    report(ucarp, "dead host", silences)
    assert settled(ucarp)


def test_a_node_stays_aside_over_a_power_cut_and_holds_only_if_nobody_else_can(ucarp):
    node = holder(ucarp)
    hand_over(ucarp, node).must()
    ucarp.lab("kill", node)
    for other in others(node):
        ucarp.on(other, "systemctl stop " + UNIT)
    power_on(ucarp, node)
    seconds_until(ucarp, lambda: holders(ucarp) == [node], "only the node that stands aside is left, and holds")
    for other in others(node):
        ucarp.on(other, "systemctl start " + UNIT)
    seconds_until(ucarp, lambda: moved(ucarp, node), "the others are back, and one of them holds")
    assert hand_over(ucarp, node).must().changed() == {}
    hand_over(ucarp, node, in_service=True).must()


def test_a_handover_to_nobody_fails_and_is_undone(ucarp):
    node = holder(ucarp)
    for other in others(node):
        ucarp.on(other, "systemctl stop " + UNIT)
    run = hand_over(ucarp, node, **everywhere(ucarp_handover_wait=1))
    assert "was not handed over within 1 s" in run.failed()[node]["msg"]
    assert "ucarp-aside" not in ucarp.on(node, "ls /var/lib/clusterctl-node")
    seconds_until(ucarp, lambda: holders(ucarp) == [node], "the node holds again")


def test_lost_address_comes_back(ucarp):
    """ucarp's watchdog puts it back, and keepalived starts an election."""
    node = holder(ucarp)
    ucarp.on(node, "ip address delete %s/32 dev eth0" % vip(ucarp))
    seconds_until(ucarp, lambda: settled(ucarp), "address removed from the holder, back")
    assert ucarp.provider == "keepalived" or holders(ucarp) == [node]


def test_address_on_a_backup_goes_away_even_after_the_watchdog_was_killed(ucarp):
    node = holder(ucarp)
    ucarp.on(others(node)[0], "systemctl kill -s KILL %s; ip address add %s/32 dev eth0" % (WATCHDOG, vip(ucarp)))
    seconds_until(ucarp, lambda: holders(ucarp) == [node], "address added on a backup, gone")


@pytest.mark.parametrize("victims", ["head -n 9", "head -n 1", "tail -n 1"], ids=["all", "first", "last"])
def test_processes_killed(ucarp, victims):
    """With keepalived the unit has three processes.

    Whichever dies, the unit starts anew and leaves no address behind.
    """
    node = holder(ucarp)
    before = ucarp.on(node, "systemctl show -p InvocationID " + UNIT)
    ucarp.on(node, "kill -KILL $(grep -l /%s /proc/[0-9]*/cgroup | cut -d/ -f3 | sort -n | %s)" % (UNIT, victims))
    seconds_until(
        ucarp, lambda: ucarp.on(node, "systemctl show -p InvocationID " + UNIT) != before, "the unit has started again"
    )
    seconds_until(ucarp, lambda: settled(ucarp), "one holder again")
    assert ucarp.on(holder(ucarp), "cat /run/clusterctl-ucarp/held") == "eth0 " + vip(ucarp)


def test_holder_frozen(ucarp):
    node = holder(ucarp)
    ucarp.lab("pause", node)
    try:
        seconds_until(ucarp, lambda: len(holders(ucarp, others(node))) == 1, "holder frozen, another one holds")
    finally:
        ucarp.lab("unpause", node)
    seconds_until(ucarp, lambda: settled(ucarp), "holder thawed, one holder again")
    assert stays_with(ucarp, holder(ucarp))


def test_provider_suspended(ucarp):
    """After SIGSTOP it announces nothing and keeps the address. The watchdog ends it."""
    node = holder(ucarp)
    main_pid = "systemctl show -p MainPID --value " + UNIT
    before = ucarp.on(node, main_pid)
    ucarp.on(node, "systemctl kill -s STOP " + UNIT)
    seconds_until(ucarp, lambda: ucarp.on(node, main_pid) not in (before, "0"), "suspended, ended and started again")
    seconds_until(ucarp, lambda: settled(ucarp), "one holder again")


def test_own_check_command_and_a_cluster_where_all_are_unhealthy(ucarp):
    mark = "/tmp/may hold $(false)"
    for node in MANAGERS:
        ucarp.on(node, "touch '%s'" % mark)
    converge(
        ucarp, **everywhere(ucarp_check_command=["test", "-e", mark], ucarp_check_interval=1, ucarp_interval=1)
    ).must()
    seconds_until(ucarp, lambda: settled(ucarp), "settings changed, one holder")
    node = holder(ucarp)
    ucarp.on(node, "rm '%s'" % mark)
    seconds_until(ucarp, lambda: moved(ucarp, node), "the check fails on the holder, another one holds")
    for other in others(node):
        ucarp.on(other, "rm '%s'" % mark)
    seconds_until(
        ucarp,
        lambda: all("demoted" in ucarp.on(name, "ls /run/clusterctl-ucarp") for name in MANAGERS),
        "the check fails everywhere",
    )
    seconds_until(ucarp, lambda: has_steady_holder(ucarp), "the address is still somewhere")
    last = others(holder(ucarp))[0]
    ucarp.on(last, "touch '%s'" % mark)
    seconds_until(ucarp, lambda: holders(ucarp) == [last], "one node is healthy again, and holds")
    converge(ucarp).must()


def test_verify_of_a_survivor_whose_services_are_back_ends_after_the_provider_has_restarted(ucarp):
    mark, main_pid = "/tmp/healthy", "systemctl show -p MainPID --value " + UNIT
    # The watchdog needs longer for ten checks than verify does for one look.
    settings = everywhere(
        ucarp_check_command=["test", "-e", mark], ucarp_check_interval=1, ucarp_interval=1, ucarp_check_failures=10
    )
    converge(ucarp, **settings).must()
    for other in others("node1"):
        ucarp.on(other, f"systemctl stop {WATCHDOG} {UNIT}")
    seconds_until(
        ucarp,
        lambda: "demoted" in ucarp.on("node1", "ls /run/clusterctl-ucarp") and has_steady_holder(ucarp),
        "the unhealthy survivor holds",
    )
    assert look(ucarp, ["node1"], {"ucarp_verify_wait": 1}, **settings)["node1"][
        "healthy"
    ], "dead services are no fault of the address"
    before = ucarp.on("node1", f"touch {mark}; {main_pid}")
    assert look(ucarp, ["node1"], {"ucarp_verify_wait": 60}, **settings)["node1"]["healthy"]
    assert ucarp.on("node1", main_pid) != before and holders(ucarp) == ["node1"]
    converge(ucarp).must()
