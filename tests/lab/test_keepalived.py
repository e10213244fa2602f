"""A cluster whose virtual address keepalived holds, and its change to ucarp by the steps that the refusal names.

The tests run in order.
"""

import pytest

import product

pytestmark = pytest.mark.full

MANAGERS = ["node1", "node2", "node3"]

lab = product.running_lab("keepalived", 3)
controller = product.running_controller()


def holder(lab, c):
    """Returns the manager that has the address, which must be the one that clusterctl names."""
    (found,) = [node for node in MANAGERS if lab.vip + "/32" in lab.sh(node, "ip -4 -o address")]
    assert f"{lab.vip}, held by {found}" in c.cli("cluster", "info").stdout
    return found


def programs(lab):
    return {lab.sh(node, "ps -e -o comm= | grep -x -e ucarp -e keepalived | sort -u", check=False) for node in MANAGERS}


def test_a_misspelt_provider_is_refused(c):
    refused = c.cli("global", "set", "vip_provider=keepalive", code=65).stderr
    assert 'vip_provider is "keepalive"' in refused and 'did you mean "keepalived"?' in refused


def test_the_founding_is_complete_and_an_update_has_nothing_to_do(lab, c):
    c.cli("global", "set", "vip_provider=keepalived")
    events = c.events(c.do("commission", MANAGERS)["id"])
    assert not [event for event in events if event.get("door") == "main" and event["service"] == "ucarp"]
    assert programs(lab) == {"keepalived"} and c.node(holder(lab, c))["status"]["services"]["ucarp"][
        "version"
    ].startswith("2.")
    assert [stage["name"] for stage in c.do("update", MANAGERS)["stages"] if stage["state"] == "succeeded"] == ["check"]


def test_a_reboot_of_the_holder_moves_the_address(lab, c):
    before = holder(lab, c)
    c.do("reboot", [before])
    assert holder(lab, c) != before and c.conditions(before) == set()
    assert lab.sh(
        before, "systemctl is-active keepalived; grep -c 'priority 254' /run/clusterctl-ucarp/keepalived.conf"
    ).split() == ["inactive", "1"]


def test_the_provider_changes_in_two_steps(lab, c):
    c.cli("global", "set", "vip_provider=ucarp")
    refused = c.cli("node", "update", "--service", "ucarp", "--yes", code=None)
    print(refused.stdout + refused.stderr)
    assert refused.returncode != 0 and "first with vip_provider=external and then with ucarp" in " ".join(
        (refused.stdout + refused.stderr).split()
    )
    assert programs(lab) == {"keepalived"}
    for provider, running in (("external", ""), ("ucarp", "ucarp")):
        c.cli("global", "set", "vip_provider=" + provider)
        c.cli("node", "update", "--service", "ucarp", "--yes")
        assert programs(lab) == {running}
    assert holder(lab, c) and [c.lifecycle(node) for node in MANAGERS] == ["Allocated"] * 3
