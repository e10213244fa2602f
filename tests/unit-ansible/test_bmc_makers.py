"""The action clusterctl_bmc copes with the ways of other makers than Cisco.

The answers are ours, in the form of public recordings.
"""

import json
import uuid

import pytest

from bmc_world import Imc, IpmiSim, Reply, Server, act, domain, ipmi, message_of, node_of, refusal, work

SYSTEM, CHASSIS = "/redfish/v1/Systems/SRV1234", "/redfish/v1/Chassis/1"
UUID = "4c4c4544-0052-5610-8031-d3c04f323334"
DELL = {"Manufacturer": "Dell Inc.", "SKU": "SRV1234", "SerialNumber": "CN7016300A0042"}
SWITCHED = {"power": "off", "sent": True}


@pytest.fixture(name="imc")
def one_system(monkeypatch):
    monkeypatch.setattr(work, "FIRST_PAUSE", 0.005)
    with Imc([Server("SRV1234", UUID, macs=["02:00:00:00:00:01", "02:00:00:00:00:02"])]) as imc:
        yield imc


def sent(imc):
    return [json.loads(request.body) for request in imc.requests if request.method != "GET"]


def scanned(stand_in):
    return act(stand_in, "scan")["machines"][0]


def offer(imc, types, where="system"):
    """The types of reset are listed in the system, or in an ActionInfo."""
    listing = {"ResetType@Redfish.AllowableValues": types} if where == "system" else {"@Redfish.ActionInfo": "/info"}
    imc.changes[SYSTEM] = {
        "Actions": {"#ComputerSystem.Reset": {"target": SYSTEM + "/Actions/ComputerSystem.Reset", **listing}}
    }
    info = json.dumps(
        {"Parameters": [{"Name": "Delay", "AllowableValues": ["0"]}, {"Name": "ResetType", "AllowableValues": types}]}
    ).encode()
    imc.intercept = lambda request: Reply(500 if where == "broken" else 200, info) if request.path == "/info" else None


def test_a_dell_is_known_by_its_service_tag_and_not_by_its_board(imc):
    imc.changes[SYSTEM] = DELL
    assert scanned(imc)["serial"] == "SRV1234"
    for other in ({"serial": DELL["SerialNumber"]}, {"serial": "SRV9999"}, {"uuid": UUID[:-1] + "5"}):
        assert refusal(imc, act(imc, "off", [node_of(imc.servers[0], **other)]), "wrong_machine")
    assert act(imc, "off")["nodes"]["n1"] == SWITCHED


@pytest.mark.parametrize(
    "maker, sku",
    [("HPE", "P10000-B21"), ("Lenovo", "7X00CTO1WW"), ("Dellwood", "PART12"), (None, "PART12"), ("Dell Inc.", " ")],
)
def test_a_part_number_or_an_empty_tag_matches_nothing(imc, maker, sku):
    imc.changes[SYSTEM] = {"Manufacturer": maker, "SKU": sku}
    assert scanned(imc)["serial"] == "SRV1234"
    assert refusal(imc, act(imc, "off", [node_of(imc.servers[0], serial=sku, uuid="")]), "wrong_machine")


def test_the_uuid_of_a_dell_board_without_a_tag_matches_nothing():
    with Imc([Server("", "4c4c4544-0000-2010-8020-80c04f202020")]) as imc:
        assert "no usable serial" in refusal(imc, act(imc, "off"), "wrong_machine")


def test_the_lamp_of_a_dell_blinks_to_be_found(imc):
    imc.changes[SYSTEM] = DELL
    for action in ("locate", "unlocate"):
        act(imc, action)
    assert sent(imc) == [{"IndicatorLED": "Blinking"}, {"IndicatorLED": "Lit"}]


@pytest.mark.parametrize("serial, patched", [("SRV1234", [CHASSIS]), ("SHARED1", [SYSTEM])])
def test_a_system_without_a_lamp_uses_that_of_its_own_chassis(imc, serial, patched):
    imc.changes[SYSTEM] = {"LocationIndicatorActive": None}
    imc.changes[CHASSIS] = {"SerialNumber": serial, "LocationIndicatorActive": False}
    imc.intercept = lambda request: Reply(204) if request.method == "PATCH" else None
    assert act(imc, "locate")["nodes"]["n1"]["sent"]
    assert [request.path for request in imc.requests if request.method == "PATCH"] == patched


@pytest.mark.parametrize("accepted, tries", [('W/"7"', 1), ('"7"', 2), (None, 3), ("nothing", 3)])
def test_a_refused_etag_is_sent_in_its_strong_form_and_then_left_out(imc, accepted, tries):
    def with_etag(request):
        if request.method == "GET":
            return imc.answer(request)._replace(headers={"ETag": 'W/"7"'})
        return None if request.headers.get("If-Match") == accepted else Reply(412)

    imc.intercept = with_etag
    act(imc, "locate")
    assert (len(sent(imc)), imc.servers[0].lamp) == (tries, accepted != "nothing")


@pytest.mark.parametrize("action, power", [("on", "off"), ("off", "on")])
@pytest.mark.parametrize(
    "status, key, name",
    [
        (400, "MessageId", "iLO.2.15.InvalidOperationForSystemState"),
        (400, "MessageID", "iLO.0.10.InvalidOperationForSystemState"),
        (500, "MessageId", "IDRAC.2.8.SYS518"),
    ],
)
def test_an_order_is_repeated_while_the_bmc_is_not_ready(imc, action, power, status, key, name):
    body = json.dumps(
        {"error": {"message": "See the extended information.", "@Message.ExtendedInfo": [{key: name}]}}
    ).encode()
    imc.servers[0].power = power
    imc.intercept = lambda request: Reply(status, body) if request.method == "POST" and len(sent(imc)) <= 3 else None
    assert name in refusal(imc, act(imc, action, wait=0), "bmc_refused")
    assert act(imc, action)["nodes"]["n1"] == {"power": action, "sent": True} and imc.orders == [("SRV1234", action)]


@pytest.mark.parametrize(
    "types, where, chosen",
    [
        (["On", "ForceOff", "PushPowerButton"], "system", "PushPowerButton"),
        (["On", "ForceOff", "PushPowerButton"], "info", "PushPowerButton"),
        (["PushPowerButton", "GracefulShutdown"], "system", "GracefulShutdown"),
        (None, "system", "GracefulShutdown"),
        (["On"], "broken", "GracefulShutdown"),
    ],
)
def test_a_shutdown_uses_what_the_bmc_offers_and_only_while_the_machine_is_on(imc, types, where, chosen):
    offer(imc, types, where)
    assert [act(imc, "shutdown")["nodes"]["n1"] for _ in range(2)] == [SWITCHED, dict(SWITCHED, sent=False)]
    assert sent(imc) == [{"ResetType": chosen}]


@pytest.mark.parametrize("where", ["system", "info"])
def test_a_bmc_without_a_graceful_shutdown_gets_no_order_and_the_cut_is_named(imc, where):
    offer(imc, ["On", "ForceOff", "Off"], where)
    assert "--cut-power" in refusal(imc, act(imc, "shutdown"), "bmc_refused") and not sent(imc)
    assert act(imc, "off")["nodes"]["n1"] == SWITCHED


@pytest.mark.parametrize("types", [["On", "PushPowerButton"], ["On", "Off"]])
def test_a_system_that_is_switching_itself_off_is_only_watched(imc, types):
    def go_off(_):
        if len(imc.requests) > 6:
            imc.servers[0].power = "off"

    offer(imc, types)
    halting = [node_of(imc.servers[0], halting=True)]
    assert "has not shown n1 as off" in message_of(
        act(imc, "shutdown", halting, wait=0)["nodes"]["n1"], "power_unconfirmed"
    )
    imc.requests.clear()
    imc.intercept = go_off
    assert act(imc, "shutdown", halting)["nodes"]["n1"] == {"power": "off", "sent": False} and not sent(imc)


@pytest.mark.parametrize(
    "links, serial, chassis",
    [(["/box"], "BOX1", "BOX1"), ([CHASSIS, "/box"], "BOX1", "BOX1"), (["/box"], "SRV1234", "")],
)
def test_a_link_straight_to_a_shared_enclosure_gives_the_chassis(imc, links, serial, chassis):
    box = json.dumps({"ChassisType": "Enclosure", "SerialNumber": serial}).encode()
    imc.changes[SYSTEM] = {"Links": {"Chassis": [{"@odata.id": link} for link in links]}}
    imc.intercept = lambda request: Reply(200, box) if request.path == "/box" else None
    assert scanned(imc)["chassis"] == chassis


@pytest.mark.parametrize("path, macs", [("/EthernetInterfaces/0", ["02:00:00:00:00:02"]), ("/EthernetInterfaces", [])])
def test_a_card_that_fails_is_left_out_of_the_scan(imc, path, macs):
    imc.intercept = lambda request: Reply(500) if request.path == SYSTEM + path else None
    assert scanned(imc)["macs"] == macs


@pytest.mark.parametrize(
    "path, status, code", [(CHASSIS, 500, "bmc_unreachable"), (SYSTEM + "/EthernetInterfaces/0", 401, "bmc_login")]
)
def test_a_chassis_that_fails_or_a_refused_login_still_fails_the_scan(imc, path, status, code):
    imc.intercept = lambda request: Reply(status) if request.path == path else None
    assert message_of(act(imc, "scan"), code) and imc.requests[-1].path == path


def test_ipmi_without_a_product_serial_switches_only_the_machine_with_the_uuid():
    with IpmiSim([Server("", UUID)]) as sim:
        assert scanned(sim)["uuid"] == UUID
        assert refusal(
            sim, act(sim, "off", [node_of(sim.servers[0], serial="SRV1234", uuid=domain(1)[0].uuid)]), "wrong_machine"
        )
        with pytest.raises(work.Problem, match="now reports the UUID " + UUID):
            ipmi.Ipmi(work.Bmc.of(sim.settings())).order(work.Machine("chassis", "", UUID[:-1] + "5"), "off")
        assert (
            act(sim, "off", [node_of(sim.servers[0], serial="SRV1234")])["nodes"]["n1"] == SWITCHED
            and len(sim.orders) == 1
        )


def test_the_guid_of_ipmi_is_read_in_the_order_of_smbios_or_of_ipmi():
    value = uuid.UUID("6f1c2a10-7b3e-11e9-8f21-0c44aa0102f3")
    for raw in (value.bytes_le, value.bytes[::-1]):
        assert ipmi.uuid_in("RAW RSP (16 bytes)\n " + raw.hex(" ") + "\n") == str(value)
    assert ipmi.uuid_in("Unable to send RAW command: Invalid command\n") == ""
