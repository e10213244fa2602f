"""The action clusterctl_bmc never switches the wrong machine, and believes only what it reads back."""

import re
import uuid

import pytest

from bmc_world import (
    TOP,
    Imc,
    IpmiSim,
    Reply,
    Server,
    UcsManager,
    act,
    domain,
    identity,
    ipmi,
    message_of,
    node_of,
    refusal,
    work,
)

ALL = pytest.mark.parametrize("kind", [UcsManager, Imc, IpmiSim])
SEVERAL = pytest.mark.parametrize("kind", [UcsManager, Imc])


@pytest.fixture(autouse=True)
def short_pauses(monkeypatch):
    monkeypatch.setattr(work, "FIRST_PAUSE", 0.005)


@pytest.mark.parametrize("kind", [UcsManager, Imc, pytest.param(IpmiSim, marks=pytest.mark.full)])
def test_a_machine_is_switched_and_read_back(kind):
    with kind(domain(1)) as bmc:
        bmc.servers[0].lag = 0.05
        steps = [
            ("on", "on", False),
            ("off", "off", True),
            ("off", "off", False),
            ("state", "off", False),
            ("on", "on", True),
            ("shutdown", "off", True),
            ("locate", "off", True),
            ("unlocate", "off", True),
        ]
        for action, power, sent in steps:
            assert act(bmc, action)["nodes"] == {"n1": {"power": power, "sent": sent}}
            assert (bmc.servers[0].power, bmc.servers[0].lamp) == (power, action == "locate")
        assert [order for _, order in bmc.orders] == [
            action for action, _, sent in steps if sent
        ] and bmc.open_logins == 0


@ALL
@pytest.mark.parametrize("action", ["off", "locate"])
def test_a_foreign_serial_gets_no_order(kind, action):
    with kind(domain(1)) as bmc:
        result = act(bmc, action, [{"node": "n1", "serial": "OTHER1", "uuid": ""}])
        assert "has no machine with the serial OTHER1 of n1" in refusal(bmc, result, "wrong_machine")
        assert result["nodes"]["n1"]["power"] == "unknown"


@ALL
def test_a_placeholder_matches_nothing(kind):
    with kind([Server("Not Specified", str(uuid.UUID(int=0)), profile="p")]) as bmc:
        assert "no usable serial" in refusal(bmc, act(bmc, "off"), "wrong_machine")


def test_placeholders_are_those_of_the_controller():
    source = (TOP / "clusterctl/fleet/identity/identity.cpp").read_text()
    assert (
        set(re.findall(r'"(.*)"', "".join(re.findall(r"(?s)> kPlaceholder\w+\{(.*?)\};", source))))
        == identity.PLACEHOLDERS
    )


def test_neither_blade_is_switched_after_a_profile_has_moved():
    with UcsManager(domain(2)) as ucs:
        node = node_of(ucs.servers[0])
        ucs.move_profile(*ucs.servers)
        assert "at sys/chassis-1/blade-1, but with the UUID" in refusal(ucs, act(ucs, "off", [node]), "wrong_machine")
        ucs.servers[0].uuid = ""
        assert "but its UUID at sys/chassis-1/blade-2" in refusal(ucs, act(ucs, "off", [node]), "wrong_machine")
        del ucs.servers[0]
        assert "but with the serial FCH00000002" in refusal(ucs, act(ucs, "off", [node]), "wrong_machine")


@SEVERAL
def test_the_right_serial_with_another_uuid_gets_no_order(kind):
    with kind(domain(1)) as bmc:
        assert "but with the UUID" in refusal(
            bmc, act(bmc, "off", [node_of(bmc.servers[0], uuid=str(uuid.uuid4()))]), "wrong_machine"
        )


@SEVERAL
def test_the_uuid_counts_in_either_order_of_bytes_and_alone_only_without_a_serial(kind):
    with kind(domain(1)) as bmc:
        node = node_of(
            bmc.servers[0], serial="fch00000001 ", uuid=str(uuid.UUID(bytes=uuid.UUID(bmc.servers[0].uuid).bytes_le))
        )
        assert act(bmc, "state", [node])["nodes"]["n1"] == {"power": "on", "sent": False}
        assert "but with the serial" in refusal(bmc, act(bmc, "off", [dict(node, serial="")]), "wrong_machine")
        bmc.servers[0].serial = ""
        assert act(bmc, "off", [node])["nodes"]["n1"] == {"power": "off", "sent": True}


@SEVERAL
@pytest.mark.parametrize("index", [0, 1])
def test_of_two_systems_only_the_node_is_switched(kind, index):
    with kind(domain(2)) as bmc:
        act(bmc, "off", [node_of(bmc.servers[index])])
        assert bmc.orders == [(bmc.servers[index].serial, "off")]


@SEVERAL
def test_two_systems_with_one_serial_get_no_order(kind):
    with kind(domain(2)) as bmc:
        bmc.servers[1].serial = bmc.servers[0].serial
        assert "has 2 machines with the serial FCH00000001" in refusal(bmc, act(bmc, "off"), "wrong_machine")


@ALL
def test_two_nodes_that_claim_one_machine_get_no_order(kind):
    with kind(domain(1)) as bmc:
        assert "n1, n2 all claim" in refusal(
            bmc, act(bmc, "off", [node_of(bmc.servers[0], name) for name in ("n1", "n2")]), "wrong_machine"
        )


@SEVERAL
def test_a_machine_that_is_exchanged_just_before_the_order_gets_none(kind):
    def exchange(request):
        if (
            b"configResolveDn" in request.body
            or len([seen for seen in bmc.requests if seen.path.endswith("FCH00000001")]) == 2
        ):
            bmc.servers[0].uuid = str(uuid.uuid4())

    with kind(domain(1)) as bmc:
        bmc.intercept = exchange
        assert "but with the UUID" in refusal(bmc, act(bmc, "off"), "wrong_machine")


def test_ipmi_reads_the_serial_again_in_the_login_of_the_order():
    with IpmiSim(domain(1)) as sim:
        with pytest.raises(work.Problem, match="now reports the serial FCH00000001 instead of OTHER1"):
            ipmi.Ipmi(work.Bmc.of(sim.settings())).order(work.Machine("chassis", "OTHER1"), "off")
        assert (sim.orders, sim.open_logins) == ([], 0)


@ALL
@pytest.mark.parametrize("action", ["off", "on"])
def test_unknown_power_is_never_off_and_gets_no_order(kind, action):
    with kind(domain(1)) as bmc:
        bmc.servers[0].unknown_power = True
        result = act(bmc, action, wait=0)
        assert (
            "so no order was sent" in refusal(bmc, result, "power_unconfirmed")
            and result["nodes"]["n1"]["power"] == "unknown"
        )


@pytest.mark.parametrize("kind, presence", [(UcsManager, "missing"), (UcsManager, "mismatch"), (Imc, "missing")])
def test_a_blade_that_is_not_there_is_not_off(kind, presence):
    with kind(domain(1)) as bmc:
        bmc.servers[0].power, bmc.servers[0].presence = "off", presence
        assert (
            refusal(bmc, act(bmc, "off", wait=0), "power_unconfirmed")
            and act(bmc, "state")["nodes"]["n1"]["power"] == "unknown"
        )


@ALL
def test_an_order_without_effect_is_unconfirmed_and_not_repeated(kind):
    with kind(domain(1)) as bmc:
        bmc.servers[0].ignores = ("shutdown",)
        node = act(bmc, "shutdown", wait=0.1)["nodes"]["n1"]
        assert "has not shown n1 as off within 0.1 s" in message_of(node, "power_unconfirmed")
        assert (node["power"], node["sent"], len(bmc.orders), bmc.open_logins) == ("on", True, 1, 0)


@SEVERAL
def test_a_bmc_that_falls_silent_after_the_order_proves_nothing(kind):
    with kind(domain(1)) as bmc:
        bmc.intercept = lambda request: Reply(502) if bmc.orders and b"aaaLogout" not in request.body else None
        node = act(bmc, "off", wait=0.05)["nodes"]["n1"]
        assert "HTTP 502" in message_of(node, "power_unconfirmed") and (
            node["power"],
            len(bmc.orders),
            bmc.open_logins,
        ) == ("unknown", 1, 0)


@SEVERAL
def test_a_lost_answer_is_followed_by_a_read(kind):
    with kind(domain(1)) as bmc:
        bmc.lose_answers, bmc.servers[0].lag = 1, 0.1
        assert act(bmc, "off")["nodes"]["n1"] == {"power": "off", "sent": True} and len(bmc.orders) == 1


@pytest.mark.full
def test_ipmitool_does_not_repeat_an_order_whose_answer_is_late():
    with IpmiSim(domain(1)) as sim:
        sim.answer_after = 6
        assert act(sim, "off")["nodes"]["n1"] == {"power": "off", "sent": True}
        assert (len(sim.orders), sim.open_logins) == (1, 0)


def test_a_refusal_that_ipmitool_prints_is_passed_on(monkeypatch):
    """The simulator lets every account switch, so this answer is put in its place."""
    said, answer = "Set Chassis Power Control to Down/Off failed: Insufficient privilege level", ipmi.Ipmi.answer
    monkeypatch.setattr(
        ipmi.Ipmi,
        "answer",
        lambda self, process, command: said if command == "chassis power off" else answer(self, process, command),
    )
    with IpmiSim(domain(1)) as sim:
        assert refusal(sim, act(sim, "off"), "bmc_refused") == "bmc1 has refused: " + said


@SEVERAL
def test_the_refusal_of_a_read_only_account_comes_with_the_words_of_the_bmc(kind):
    with kind(domain(1)) as bmc:
        bmc.read_only = True
        assert len(act(bmc, "scan")["machines"]) == 1
        assert "Insufficient privileges" in refusal(bmc, act(bmc, "off"), "bmc_refused")


def test_a_blade_without_a_profile_cannot_be_switched():
    with UcsManager([Server("FCH1", chassis="FOX1")]) as ucs:
        assert "no service profile" in refusal(ucs, act(ucs, "off"), "no_profile")


def test_a_profile_that_still_wants_up_is_told_to_stay_down():
    with UcsManager(domain(1)) as ucs:
        ucs.keeps_wish = True
        assert act(ucs, "shutdown")["nodes"]["n1"] == {"power": "off", "sent": True}
        assert [order for _, order in ucs.orders] == ["shutdown", "stay-off"] and ucs.servers[0].wish == "down"


def test_a_blade_that_its_profile_could_restart_is_not_proven_off():
    with UcsManager(domain(1)) as ucs:
        ucs.servers[0].power, ucs.servers[0].wish = "off", "up"
        ucs.intercept = lambda request: Reply(200, b"<configConfMo/>") if b"configConfMo" in request.body else None
        node = act(ucs, "off", wait=0)["nodes"]["n1"]
        assert "would switch it on again" in message_of(node, "power_unconfirmed") and node["power"] == "unknown"


def test_on_is_repeated_only_while_redfish_answers_with_a_conflict():
    with Imc([Server("FCH1", power="off")]) as imc:
        imc.conflicts = 1000
        assert "still powering off" in refusal(imc, act(imc, "on", wait=0), "bmc_refused")
        imc.conflicts = 2
        assert act(imc, "on")["nodes"]["n1"] == {"power": "on", "sent": True} and imc.orders == [("FCH1", "on")]


def test_one_login_serves_all_nodes_and_a_wrong_one_stops_no_other():
    with UcsManager(domain(4)) as ucs:
        nodes = [node_of(server, server.profile) for server in ucs.servers[:3]]
        nodes[1]["serial"] = "OTHER1"
        result = act(ucs, "off", nodes)["nodes"]
        assert [result[name]["power"] for name in ("node1", "node2", "node3")] == ["off", "unknown", "off"]
        assert [server.power for server in ucs.servers] == ["off", "on", "off", "on"]
        assert len([request for request in ucs.requests if b"aaaLogin" in request.body]) == 1 and ucs.open_logins == 0


def test_a_login_that_ends_during_the_wait_is_renewed():
    def end_login(_):
        if ucs.orders and not ended:
            ended.append(ucs.logins.pop())

    with UcsManager(domain(1)) as ucs:
        ended, ucs.intercept = [], end_login
        assert act(ucs, "off")["nodes"]["n1"] == {"power": "off", "sent": True}
        assert (len(ended), len(ucs.orders), ucs.open_logins) == (1, 1, 0)


@pytest.mark.parametrize(
    "change, said",
    [
        ({"action": "cycle"}, "action must be"),
        ({"machines": []}, "needs machines"),
        ({"wait": "soon"}, "wait must be"),
        ({"bmc": "x"}, "bmc must be"),
        ({"machines": [{"node": "a"}, {"node": "a"}]}, "twice"),
        *[
            ({"bmc": {"url": url}}, "url of a BMC")
            for url in ("http://127.0.0.1", "ucsm://", "ipmi://-x", "ucsm://a:b@127.0.0.1", "ucsm://127.0.0.1:99999")
        ],
    ],
)
def test_a_wrong_task_is_refused_before_any_request(change, said):
    with UcsManager(domain(1)) as ucs:
        with pytest.raises(work.BadArguments, match=said):
            work.perform({"bmc": ucs.settings(), "action": "off", "machines": [node_of(ucs.servers[0])], **change})
        assert ucs.requests == []
