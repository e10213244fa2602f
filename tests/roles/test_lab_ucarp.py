"""The doors of the role ucarp on three managers, with both providers."""

import json
import re
import subprocess

import pytest
from vip_lab import (MANAGERS, ONLY, SHARE, UNIT, WATCHDOG, answering, converge, everywhere, fixtures, holder, holders, inventory, leave, look, seconds_until,
                     settled, vip)

founded, ucarp = fixtures("vip")


def repaired(run, node):
    run.must()
    return run.changed_services() == {node: {"ucarp"}}


def wrong(lab, node, **more):
    fact = look(lab, extra={"ucarp_verify_wait": 1}, **more)[node]
    assert fact["healthy"] is False and "\n" not in fact["message"]
    print("verify of %s: %s" % (node, fact["message"]))
    return fact["message"]


# ---- converge ---------------------------------------------------------------------------------

def test_one_holder(ucarp):
    facts = look(ucarp)
    assert sorted(fact["role"] for fact in facts.values()) == ["backup", "backup", "holder"]
    assert {fact["endpoint"] for fact in facts.values()} == {vip(ucarp)} and all(fact["healthy"] for fact in facts.values())
    assert all(re.fullmatch({"ucarp": r"1\.5\.\d", "keepalived": r"2\.\d\.\d+"}[ucarp.provider], fact["version"]) for fact in facts.values())
    assert facts[holder(ucarp)]["role"] == "holder" and len(answering(ucarp)) == 1
    ucarp.on("node4", "ping -c 1 -W 2 %s" % vip(ucarp))


def test_second_converge_changes_nothing(ucarp):
    run = converge(ucarp).must()
    assert run.changed() == {}
    print("module runs: %s" % dict(run.module_runs()))


def test_compare_names_only_what_differs(ucarp):
    given = inventory(ucarp, clusterctl_compare=True, node_vars={"node2": {"ucarp_advskew": 7}})
    found = ucarp.play("check", given).must().facts("clusterctl_differences")
    assert found["node1"] == found["node3"] == [] and "write /etc/clusterctl-ucarp/config.json" in found["node2"][0]["message"]


def test_a_lower_skew_is_preferred(ucarp):
    node = holder(ucarp)
    preferred = next(n for n in MANAGERS if n != node)
    converge(ucarp, node_vars={n: {"ucarp_advskew": 0 if n == preferred else 100, "ucarp_deadratio": 2} for n in MANAGERS}).must()
    seconds_until(ucarp, lambda: holders(ucarp) == [preferred], "the preferred node holds")
    assert "nknown keyword" not in ucarp.on(node, "journalctl --no-pager -u " + UNIT)
    converge(ucarp).must()


def test_secret_is_nowhere_but_in_its_file(ucarp):
    secrets = {ucarp.on(node, "cat /etc/clusterctl-ucarp/secret") for node in MANAGERS}
    assert len(secrets) == 1
    secret = secrets.pop()
    assert 1 <= len(secret) <= 19
    for node in MANAGERS:
        assert ucarp.on(node, "stat -c %a /etc/clusterctl-ucarp/secret /etc/clusterctl-ucarp").split() == ["600", "700"]
        assert secret not in ucarp.on(node, "cat /proc/[0-9]*/cmdline /proc/[0-9]*/environ 2>/dev/null | tr '\\0' ' '; journalctl --no-pager -o cat", check=False)
        assert ucarp.on(node, "find /run/clusterctl-ucarp -name '*.conf' -perm /077; grep -rlF %s /run/clusterctl-ucarp -D skip" % secret[:8], check=False) == ""
    run = converge(ucarp, **everywhere(ucarp_secret="another one!")).must()
    seconds_until(ucarp, lambda: settled(ucarp), "another secret, one holder")
    assert "another one!" not in run.output and "another one!" not in json.dumps(run.events)
    assert converge(ucarp).must().changed_services() == {name: {"ucarp"} for name in MANAGERS}


def test_id_and_secret_differ_between_clusters(ucarp):
    now = json.loads(ucarp.on("node1", "cat /etc/clusterctl-ucarp/config.json"))
    converge(ucarp, targets=["node1"], clusterctl_cluster_name="another").must()
    other = json.loads(ucarp.on("node1", "cat /etc/clusterctl-ucarp/config.json"))
    assert other["vhid"] != now["vhid"] and 1 <= int(other["vhid"]) <= 255
    converge(ucarp).must()


@pytest.mark.parametrize("damage", [
    "systemctl stop " + UNIT, "systemctl stop " + WATCHDOG, "systemctl disable -q " + UNIT, "echo '# edited' >> %s/vip-up" % SHARE,
    "rm /etc/clusterctl-ucarp/config.json", "echo x > /etc/clusterctl-ucarp/secret", "rm -r %s /etc/clusterctl-ucarp" % SHARE,
], ids=["stopped", "watchdog stopped", "disabled", "script edited", "no config", "secret edited", "no files"])
def test_damage_is_repaired_by_this_role_alone(ucarp, damage):
    node = next(n for n in MANAGERS if n != holder(ucarp))
    ucarp.on(node, damage)
    assert repaired(converge(ucarp), node)
    seconds_until(ucarp, lambda: settled(ucarp), "repaired")


# ---- scripts ----------------------------------------------------------------------------------

def test_scripts_repeat_and_undo_each_other(ucarp):
    """On a node where nothing of ours runs, with an address that nobody uses."""
    for name in ("vip-up", "vip-down"):
        text = ucarp.on("node1", "cat %s/%s" % (SHARE, name))
        ucarp.on("node4", "cat > /tmp/%s <<'END'\n%s\nEND\nchmod +x /tmp/%s" % (name, text, name))
    other = vip(ucarp).rsplit(".", 1)[0] + ".199"
    state = "ip -4 route show table all; ip -o -4 address"
    before = ucarp.on("node4", state)
    ucarp.on("node4", "/tmp/vip-up eth0 %s" % other)
    once = ucarp.on("node4", state)
    ucarp.on("node4", "/tmp/vip-up eth0 %s" % other)
    assert ucarp.on("node4", state) == once
    routes = [line for line in once.splitlines() if "inet" not in line and line not in before.splitlines()]
    assert all(line.startswith("local %s " % other) for line in routes) and other + "/32" in once
    for _turn in range(2):
        ucarp.on("node4", "/tmp/vip-down eth0 %s" % other)
        assert ucarp.on("node4", state) == before
    ucarp.on("node4", "/tmp/vip-up eth0 %s; /tmp/vip-down" % other)
    assert ucarp.on("node4", state) == before
    ucarp.on("node4", "rm -r /run/clusterctl-ucarp /tmp/vip-*")


# ---- check ------------------------------------------------------------------------------------

def problems(lab, node="node1", targets=None, **variables):
    given = lab.inventory(targets or MANAGERS, (), None, node_vars={name: variables for name in MANAGERS}, **ONLY)
    run = lab.play("check", given)
    return [problem["code"] for problem in run.facts("clusterctl_problems")[node]]


def test_check_finds_addresses_that_cannot_be(ucarp):
    base = vip(ucarp).rsplit(".", 1)[0]
    assert problems(ucarp) == []
    for value, code in ((base + ".12", "ucarp_vip_is_node"), ("192.0.2.9", "ucarp_vip_subnet"), (base + ".255", "ucarp_vip_subnet"), ("not an address", "ucarp_vip"),
                        ("127.0.0.5", "ucarp_vip"), ("{{ lookup('pipe','id') }}", "ucarp_vip"), (base + ".1", "ucarp_vip_taken")):
        found = problems(ucarp, service_vip=value)
        print("service_vip %s: %s" % (value, found))
        assert found == [code], value
    assert problems(ucarp, control_interface="nope0") == ["ucarp_interface"]
    assert problems(ucarp, control_subnet="192.0.2.0/24") == ["ucarp_vip_subnet"]
    assert problems(ucarp, service_vip=base + ".197") == []


def test_check_finds_a_stranger_with_our_group_id(ucarp):
    """The holder, seen by a cluster that does not know it."""
    node = holder(ucarp)
    fresh = [n for n in MANAGERS if n != node]
    given = ucarp.inventory(fresh, (), None, node_vars={n: {"service_vip": vip(ucarp).rsplit(".", 1)[0] + ".197"} for n in fresh}, **ONLY)
    found = ucarp.play("check", given).facts("clusterctl_problems")
    assert [p["code"] for p in found[fresh[0]]] == ["ucarp_vhid_taken"]


# ---- verify sees it ---------------------------------------------------------------------------

def still(lab, node):
    """Nothing repairs this node now."""
    lab.on(node, "systemctl kill -s STOP " + WATCHDOG)


def moving(lab, node):
    lab.on(node, "systemctl kill -s CONT " + WATCHDOG)


@pytest.mark.parametrize("damage,message", [
    ("systemctl stop " + UNIT, UNIT + " is inactive"), ("systemctl stop " + WATCHDOG, WATCHDOG + " is inactive"),
    ("systemctl disable -q " + UNIT, UNIT + " is not enabled"), ("systemctl disable -q " + WATCHDOG, WATCHDOG + " is not enabled"),
], ids=["ucarp dead", "watchdog dead", "ucarp not enabled", "watchdog not enabled"])
def test_verify_units(ucarp, damage, message):
    node = next(n for n in MANAGERS if n != holder(ucarp))
    ucarp.on(node, damage)
    assert message in wrong(ucarp, node)


def test_verify_holder_without_the_address(ucarp):
    if ucarp.provider == "keepalived":
        pytest.skip("does not apply: a keepalived that loses the address stops being the holder at once")
    node = holder(ucarp)
    still(ucarp, node)
    ucarp.on(node, "ip address delete %s/32 dev eth0" % vip(ucarp))
    facts = look(ucarp, extra={"ucarp_verify_wait": 1})
    print({n: f["message"] for n, f in facts.items()})
    moving(ucarp, node)
    assert "this node is the holder, but the address is on none" in facts[node]["message"]
    assert all("nobody holds the address" == fact["message"] for name, fact in facts.items() if name != node)


def test_verify_backup_with_the_address(ucarp):
    node = holder(ucarp)
    other = next(n for n in MANAGERS if n != node)
    still(ucarp, other)
    ucarp.on(other, "ip address add %s/32 dev eth0" % vip(ucarp))
    facts = look(ucarp, extra={"ucarp_verify_wait": 1})
    print({n: f["message"] for n, f in facts.items()})
    moving(ucarp, other)
    assert "not the holder, but the address is on eth0" in facts[other]["message"]
    assert "answers for the address, too" in facts[node]["message"]
    third = next(n for n in MANAGERS if n not in (node, other))
    assert "several machines answer" in facts[third]["message"]


def test_verify_subnet_route(ucarp):
    node = holder(ucarp)
    still(ucarp, node)
    ucarp.on(node, "ip address add %s/24 dev eth0" % vip(ucarp))
    try:
        assert "subnet route" in wrong(ucarp, node)
    finally:
        ucarp.on(node, "ip address delete %s/24 dev eth0" % vip(ucarp))
        moving(ucarp, node)


def test_verify_ucarp_stopped(ucarp):
    node = next(n for n in MANAGERS if n != holder(ucarp))
    still(ucarp, node)
    ucarp.on(node, "systemctl kill -s STOP " + UNIT)
    try:
        assert ucarp.provider + " is stopped" in wrong(ucarp, node)
    finally:
        ucarp.on(node, "systemctl kill -s CONT " + UNIT)
        moving(ucarp, node)


def test_show_names_one_holder(ucarp):
    facts = ucarp.play("show", inventory(ucarp)).must().facts("clusterctl_service_ucarp")
    assert [name for name, fact in facts.items() if fact["role"] == "holder"] == [holder(ucarp)]


# ---- going ------------------------------------------------------------------------------------

def test_the_holder_leaves(ucarp):
    node = holder(ucarp)
    # The worst case: everything was killed, and systemd does not look after it any more.
    ucarp.on(node, "systemctl stop %s %s; ip address add %s/32 dev eth0; mkdir -p /run/clusterctl-ucarp; echo eth0 %s > /run/clusterctl-ucarp/held" % (
        WATCHDOG, UNIT, vip(ucarp), vip(ucarp)))
    leave(ucarp, node).must()
    left = ucarp.on(node, "ls -d /etc/clusterctl-ucarp %s /etc/systemd/system/clusterctl-ucarp* /run/clusterctl-ucarp /var/lib/clusterctl-node/ucarp* 2>/dev/null; "
                    "ip -o address | grep -w %s; pgrep -x ucarp; pgrep -x keepalived; systemctl list-units --all --no-legend 'clusterctl-ucarp*'" % (SHARE, vip(ucarp)), check=False)
    assert left == ""
    assert leave(ucarp, node).must().changed() == {}
    seconds_until(ucarp, lambda: len(holders(ucarp)) == 1, "the holder has left, another one holds")
    converge(ucarp).must()
    seconds_until(ucarp, lambda: settled(ucarp), "it is back")


def test_running_holder_leaves(ucarp):
    node = holder(ucarp)
    leave(ucarp, node).must()
    assert node not in holders(ucarp)
    seconds_until(ucarp, lambda: len(holders(ucarp)) == 1, "the running holder has left, another one holds")
    converge(ucarp).must()


def test_what_was_taken_away_from_the_cluster_leaves(ucarp):
    """No setting names the address any more, and it must not stay on anybody."""
    node = holder(ucarp)
    given = inventory(ucarp, [node], [n for n in MANAGERS if n != node], clusterctl_leaving=[node])
    for variables in given["all"]["hosts"].values():
        del variables["service_vip"]
    fact = ucarp.play("verify", given).facts("clusterctl_service_ucarp")[node]
    assert fact["healthy"] and fact["endpoint"] == vip(ucarp) and [warning["code"] for warning in fact["warnings"]] == ["drifted"]
    ucarp.play("cleanup", given).must()
    assert node not in holders(ucarp) and ucarp.on(node, "ls -d /etc/clusterctl-ucarp 2>/dev/null", check=False) == ""
    converge(ucarp).must()


def test_level_membership_keeps_the_files(ucarp):
    node = holder(ucarp)
    leave(ucarp, node, "membership").must()
    assert ucarp.on(node, "ls /etc/clusterctl-ucarp").split() == ["config.json", "secret"] and node not in holders(ucarp)
    assert repaired(converge(ucarp), node)


def test_hostile_values_execute_nothing(ucarp):
    evil = "{{ lookup('pipe','touch /tmp/ucarp-pwned') }} $(touch /tmp/ucarp-pwned)\n; touch /tmp/ucarp-pwned"
    program = {"ucarp": "ucarp_program", "keepalived": "ucarp_keepalived_program"}[ucarp.provider]
    for name in ("control_interface", "ucarp_secret", "service_vip", "vip_provider", program):
        run = converge(ucarp, node_vars={"node3": {name: evil}})
        assert set(run.failed()) == {"node3"}, name
        assert ucarp.on("node3", "ls /tmp/ucarp-pwned 2>/dev/null", check=False) == ""
        assert subprocess.run(["ls", "/tmp/ucarp-pwned"], stderr=subprocess.DEVNULL).returncode != 0
    converge(ucarp).must()
