"""The choice of a provider, and what else a manager may have: the operator's own keepalived and ucarp, or no
/usr/bin/python3.

The tests run in order. node3 has the operator's programs from the start, and node2 a keepalived.conf without the
package.
"""

import subprocess

import harness
import pytest
from vip_lab import (
    MANAGERS,
    SHARE,
    UNIT,
    WATCHDOG,
    alone,
    converge,
    everywhere,
    fixtures,
    holders,
    inventory,
    invocations,
    leave,
    look,
    seconds_until,
    settled,
    vip,
)

RELEASE = "f2e2ca39"
VRRP_GROUP, CARP_GROUP, VRRP_HOST, CARP_HOST = 201, 202, 191, 192
OWN_SETTINGS = "vrrp_instance own {\n interface eth0\n virtual_router_id %d\n virtual_ipaddress {\n  %s/32\n }\n}"
OWN_THINGS = (
    "systemctl show -p InvocationID,ActiveState,UnitFileState keepalived own-ucarp; cat /etc/keepalived/keepalived.conf"
    " /run/keepalived.pid"
)


def move_in(lab):
    for node in ("node2", "node3"):
        lab.on(
            node,
            "mkdir -p /etc/keepalived; echo '%s' >/etc/keepalived/keepalived.conf"
            % (OWN_SETTINGS % (VRRP_GROUP, vip(lab, VRRP_HOST))),
        )
    lab.on(
        "node3",
        (
            "apt-get -qq update && apt-get -qq -y --no-install-recommends install keepalived ucarp && systemctl start"
            " keepalived"
        ),
    )
    lab.on(
        "node3",
        "systemd-run --unit own-ucarp ucarp -i eth0 -s %s -v %d -p theirs -a %s -u /usr/share/ucarp/vip-up -d"
        " /usr/share/ucarp/vip-down" % (lab.hosts["node3"]["ansible_host"], CARP_GROUP, vip(lab, CARP_HOST)),
    )
    lab.on("node3", "ip address replace %s/32 dev eth0" % vip(lab, CARP_HOST))
    seconds_until(
        lab,
        lambda: vip(lab, VRRP_HOST) in lab.on("node3", "ip -o address"),
        "the operator's keepalived holds its address",
    )
    lab.own_things = lab.on("node3", OWN_THINGS)


founded, ucarp = fixtures("providers", before=move_in)


def is_untouched(lab):
    addresses = lab.on("node3", "ip -o address")
    return lab.on("node3", OWN_THINGS) == lab.own_things and all(
        vip(lab, host) + "/32" in addresses for host in (VRRP_HOST, CARP_HOST)
    )


def other_provider(lab):
    return "keepalived" if lab.provider == "ucarp" else "ucarp"


def findings(lab, given):
    found = lab.play("check", given).facts("clusterctl_problems")
    print(found)
    return {node: [(problem["code"], problem["message"]) for problem in problems] for node, problems in found.items()}


def test_only_the_chosen_package_is_installed_and_its_own_unit_stays_off(ucarp):
    assert ucarp.on("node2", "ls /usr/sbin | grep -x -e ucarp -e keepalived") == ucarp.provider
    if ucarp.provider == "keepalived":
        assert ucarp.on(
            "node2", "systemctl is-active keepalived; systemctl is-enabled keepalived", check=False
        ).split() == ["inactive", "disabled"]
    assert is_untouched(ucarp)


def test_an_update_from_the_previous_release_restarts_only_the_watchdog(ucarp, tmp_path, monkeypatch):
    if ucarp.provider != "ucarp":
        pytest.skip("does not apply: that release has only ucarp")
    archive = subprocess.run(
        ["git", "-C", harness.TOP, "archive", RELEASE, "ansible.cfg", "playbooks", "roles"], capture_output=True
    )
    if archive.returncode != 0:
        pytest.skip("this clone does not have the commit " + RELEASE)
    subprocess.run(["tar", "-x", "-C", tmp_path], input=archive.stdout, check=True)
    with monkeypatch.context() as patch:
        patch.setattr(harness, "TOP", tmp_path)
        converge(ucarp).must()
    seconds_until(ucarp, lambda: settled(ucarp), "the previous release runs")

    def started(unit):
        return {ucarp.on(node, "systemctl show -p InvocationID " + unit) for node in MANAGERS}

    providers, watchdogs, holding = started(UNIT), started(WATCHDOG), holders(ucarp)
    converge(ucarp).must()
    assert (started(UNIT), holders(ucarp)) == (providers, holding)
    assert started(WATCHDOG).isdisjoint(watchdogs)
    assert not any("ucarp" in services for services in converge(ucarp).must().changed_services().values())


def test_another_provider_is_refused_while_the_cluster_runs(ucarp):
    before, wanted = invocations(ucarp), everywhere(vip_provider=other_provider(ucarp))
    reason = "the cluster runs %s, and with %s beside it two managers would hold the address" % (
        ucarp.provider,
        other_provider(ucarp),
    )
    assert findings(ucarp, inventory(ucarp, **wanted)) == dict.fromkeys(MANAGERS, [("ucarp_provider", reason)])
    message = ucarp.play("site", alone(ucarp, "node3", **wanted)).failed()["node3"]["msg"]
    assert message.startswith(reason) and "vip_provider=external" in message and "\n" not in message
    facts = look(ucarp, **wanted).values()
    assert all(fact["healthy"] and [warning["code"] for warning in fact["warnings"]] == ["drifted"] for fact in facts)
    assert invocations(ucarp) == before


def test_a_node_without_the_usual_python(ucarp):
    python = {"node_vars": {"node3": {"ansible_python_interpreter": ucarp.on("node3", "readlink -f /usr/bin/python3")}}}
    ucarp.on("node3", "mv /usr/bin/python3 /usr/bin/python3.away")
    try:
        ucarp.play("site", alone(ucarp, "node3", **python)).must()
        assert '="%s" %s/vip' % (python["node_vars"]["node3"]["ansible_python_interpreter"], SHARE) in ucarp.on(
            "node3", "systemctl cat " + UNIT
        )
        assert all(fact["healthy"] for fact in look(ucarp, **python).values())
    finally:
        ucarp.on("node3", "mv /usr/bin/python3.away /usr/bin/python3")


def test_a_cleanup_spares_the_operators_programs_and_a_newcomer_is_checked_against_them(ucarp):
    """service_vip names the operator's address here, as it may after a mistake."""
    leave(
        ucarp, "node3", "packages", clusterctl_only_services=[], **everywhere(service_vip=vip(ucarp, VRRP_HOST))
    ).must()
    assert is_untouched(ucarp) and ucarp.on("node3", "pgrep -a -f '[/]clusterctl-ucarp[/]'", check=False) == ""
    seconds_until(ucarp, lambda: len(holders(ucarp)) == 1, "the others hold the address")
    own = ucarp.hosts["node3"]["ansible_host"]
    for group in (VRRP_GROUP, CARP_GROUP):
        found = findings(ucarp, alone(ucarp, "node3", **everywhere(ucarp_vhid=group)))
        assert found == {"node3": [("ucarp_vhid_taken", "group id %d is used on this network by %s" % (group, own))]}
    ((code, message),) = findings(ucarp, alone(ucarp, "node3", **everywhere(vip_provider=other_provider(ucarp))))[
        "node3"
    ]
    assert code == "ucarp_provider" and message.startswith("the cluster runs " + ucarp.provider)
    assert findings(ucarp, alone(ucarp, "node3")) == {"node3": []}


def test_a_sole_manager_changes_its_provider_in_one_step(ucarp):
    stopped = inventory(
        ucarp, ["node1", "node2"], clusterctl_leaving=["node1", "node2"], clusterctl_cleanup_level="membership"
    )
    ucarp.play("cleanup", stopped).must()
    for provider in (other_provider(ucarp), ucarp.provider):
        given = dict(everywhere(vip_provider=provider), targets=["node3"])
        converge(ucarp, **given).must()
        assert look(ucarp, **given)["node3"]["role"] == "holder"
        assert ("vip-keepalived" in ucarp.on("node3", "ls " + SHARE)) == (provider == "keepalived")
    converge(ucarp).must()
    seconds_until(ucarp, lambda: settled(ucarp), "all three take part again")
    assert is_untouched(ucarp)
