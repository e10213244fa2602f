"""The action clusterctl_bmc scans, trusts only the right certificate, and survives what a BMC can answer."""

import json
import re
import threading

import pytest

from bmc_world import Imc, IpmiSim, Reply, Server, UcsManager, act, domain, https, message_of, refusal, ucsm

TLS = pytest.mark.parametrize("kind", [UcsManager, Imc])
SYSTEM = "/redfish/v1/Systems/FCH00000001"


def test_a_scan_of_a_domain_joins_cards_and_faults_to_their_machines():
    with UcsManager(domain(88) + [Server("WZP1", model="UCSC-C240-M5SX", power="off")]) as ucs:
        ucs.servers[0].faults = [("F0185", "major", "DIMM A1 is inoperable"), ("F0207", "minor", "a link is down")]
        ucs.chassis_faults["FOX00000001"] = [("F0408", "critical", "power redundancy is lost")]
        result = act(ucs, "scan")
        assert (result["requests"], len(ucs.requests), ucs.orders, ucs.open_logins) == (7, 7, [], 0)
    first, *_, rack = result["machines"]
    assert first == {
        "serial": "FCH00000001",
        "uuid": ucs.servers[0].uuid,
        "model": "UCSB-B200-M4",
        "form": "blade",
        "place": "sys/chassis-1/blade-1",
        "chassis": "FOX00000001",
        "slot": "1",
        "profile": "node1",
        "power": "on",
        "macs": ["00:25:b5:0a:00:00", "00:25:b5:0b:00:00"],
        "faults": [
            {"code": "F0408", "severity": "critical", "text": "power redundancy is lost"},
            {"code": "F0185", "severity": "major", "text": "DIMM A1 is inoperable"},
        ],
    }
    assert [len(machine["faults"]) for machine in result["machines"]] == [2] + [1] * 7 + [
        0
    ] * 81  # chassis-1 is not above chassis-10.
    assert [rack[name] for name in ("form", "chassis", "slot", "profile", "power")] == ["rack", "", "", "", "off"]


def test_a_scan_of_redfish_reads_place_cards_and_health():
    with Imc(domain(1) + [Server("WZP1")]) as imc:
        imc.servers[0].faults = [("Power.1.0.Lost", "critical", "PSU 2 has no input")]
        imc.changes["/redfish/v1/Systems/WZP1"] = {
            "Status": {"Health": "OK", "HealthRollup": "Warning"},
            "EthernetInterfaces": {"@odata.id": "/gone"},
        }
        blade, rack = act(imc, "scan")["machines"]
    assert blade == {
        "serial": "FCH00000001",
        "uuid": imc.servers[0].uuid,
        "model": "UCSB-B200-M4",
        "form": "blade",
        "place": SYSTEM,
        "chassis": "FOX00000001",
        "slot": "1",
        "profile": "",
        "power": "on",
        "macs": ["00:25:b5:0a:00:00", "00:25:b5:0b:00:00"],
        "faults": [{"code": "Power.1.0.Lost", "severity": "critical", "text": "PSU 2 has no input"}],
    }
    assert (rack["form"], rack["chassis"], rack["macs"], [fault["severity"] for fault in rack["faults"]]) == (
        "rack",
        "",
        [],
        ["major"],
    )


def test_a_scan_of_ipmi_reads_the_fru():
    with IpmiSim([Server("QCI1", model="UCSC-C220-M3S", power="off")]) as sim:
        (machine,) = act(sim, "scan")["machines"]
    assert [machine[name] for name in ("serial", "model", "uuid", "power")] == ["QCI1", "UCSC-C220-M3S", "", "off"]


@TLS
@pytest.mark.parametrize(
    "trust, said",
    [
        ("fingerprint", "is not the one that was accepted"),
        ("ca", "does not fit its CA"),
        ("", "has not been accepted yet"),
    ],
)
def test_no_request_reaches_a_changed_or_unknown_certificate(kind, trust, said):
    with kind(domain(1)) as bmc:
        old = {"fingerprint": "", **({trust: getattr(bmc, trust)} if trust else {})}
        bmc.new_certificate()
        result = act(bmc, "off", **old)
        assert (
            said in refusal(bmc, result, "bmc_certificate")
            and result["problem"]["fingerprint"] == bmc.fingerprint
            and bmc.requests == []
        )


@TLS
def test_the_certificate_is_checked_on_every_connection(kind):
    with kind(domain(1)) as bmc:
        bmc.intercept = lambda request: bmc.new_certificate()
        assert message_of(act(bmc, "off"), "bmc_certificate") and len(bmc.requests) == 1


@TLS
def test_a_ca_or_a_fingerprint_in_any_form_is_enough(kind):
    with kind(domain(1)) as bmc:
        assert "machines" in act(bmc, "scan", fingerprint="", ca=bmc.ca)
        assert "machines" in act(bmc, "scan", fingerprint=":".join(re.findall("..", bmc.fingerprint.upper())))
        assert "PEM" in message_of(act(bmc, "scan", fingerprint="", ca="no certificate"), "bmc_certificate")
        assert "mismatch" in message_of(
            act(bmc, "scan", fingerprint="", ca=bmc.ca, url=bmc.url.replace("127.0.0.1", "localhost")),
            "bmc_certificate",
        )


@TLS
def test_old_tls_needs_its_switch(kind):
    with kind(domain(1)) as bmc:
        bmc.new_certificate(old_tls=True)
        assert "allow old TLS" in message_of(act(bmc, "scan"), "bmc_unreachable") and bmc.requests == []
        assert "machines" in act(bmc, "scan", old_tls=True)


@TLS
def test_a_refused_password_is_sent_once(kind):
    with kind(domain(1)) as bmc:
        assert (
            "check the user and the password" in refusal(bmc, act(bmc, "off", password="not-this"), "bmc_login")
            and bmc.refused_logins == 1
        )


@TLS
def test_a_password_that_changes_during_the_wait_is_sent_once(kind):
    def change_password(_):
        if bmc.orders:
            bmc.password, bmc.logins = "another", []

    with kind(domain(1)) as bmc:
        bmc.intercept = change_password
        node = act(bmc, "off")["nodes"]["n1"]
        assert message_of(node, "bmc_login") and (node["power"], node["sent"], bmc.refused_logins) == (
            "unknown",
            True,
            1,
        )


@pytest.mark.parametrize(
    "settings, code, said",
    [
        ({"password": "not-this"}, "bmc_login", "HMAC is invalid"),
        ({"user": "nobody"}, "bmc_login", "unauthorized name"),
        ({"password": "x" * 21}, "bmc_login", "20 bytes"),
        ({"cipher_suite": 17}, "bmc_refused", "cipher suite 17"),
    ],
)
def test_ipmi_says_why_a_login_fails(settings, code, said):
    with IpmiSim(domain(1)) as sim:
        result = act(sim, "off", **settings)
        assert said in message_of(result, code) and result["requests"] <= 1 and sim.orders == []


def test_ipmi_names_the_missing_program(monkeypatch, tmp_path):
    with IpmiSim(domain(1)) as sim:
        monkeypatch.setenv("PATH", str(tmp_path))
        assert "install that package" in message_of(act(sim, "scan"), "bmc_unreachable")


@TLS
def test_a_password_may_hold_any_character(kind):
    with kind(domain(1), password="a&b<c>\"d' é\t{{ x }}:%s") as bmc:
        assert "machines" in act(bmc, "scan")


@TLS
def test_too_many_logins_are_not_a_wrong_password(kind):
    with kind(domain(1)) as bmc:
        bmc.login_cap = 0
        assert refusal(bmc, act(bmc, "off"), "bmc_busy")


@pytest.mark.parametrize("kind", [UcsManager, Imc, pytest.param(IpmiSim, marks=pytest.mark.full)])
def test_a_bmc_that_is_gone_is_unreachable_and_lists_nothing(kind):
    with kind(domain(1)) as bmc:
        pass
    result = act(bmc, "scan")
    assert "does not answer at 127.0.0.1" in message_of(result, "bmc_unreachable") and "machines" not in result


@TLS
def test_redirects_and_proxies_are_not_used(kind, monkeypatch):
    with kind(domain(1)) as bmc, kind(domain(1)) as other:
        monkeypatch.setenv("https_proxy", "http://127.0.0.1:%d" % other.port)
        bmc.intercept = lambda request: Reply(
            307, b"", {"Location": "https://127.0.0.1:%d%s" % (other.port, request.path)}
        )
        assert "307" in act(bmc, "scan")["problem"]["message"] and (len(bmc.requests), other.requests) == (1, [])


@pytest.mark.parametrize("start", ["https://127.0.0.1:{other}", "//127.0.0.1:{other}", "http://127.0.0.1:{own}"])
def test_a_link_that_leaves_the_bmc_is_not_followed(start):
    with Imc(domain(1)) as imc, Imc(domain(1)) as other:
        reset = {"target": start.format(own=imc.port, other=other.port) + SYSTEM + "/Actions/ComputerSystem.Reset"}
        imc.changes[SYSTEM] = {"Actions": {"#ComputerSystem.Reset": reset}}
        assert "is not followed" in refusal(imc, act(imc, "off"), "bmc_refused") and other.requests == []
        reset["target"] = "https://127.0.0.1:%d%s/Actions/ComputerSystem.Reset" % (imc.port, SYSTEM)
        assert act(imc, "off")["nodes"]["n1"] == {"power": "off", "sent": True}


def test_pages_of_a_list_are_followed_but_not_for_ever():
    with Imc(domain(2)) as imc:
        page = {"Members": [{"@odata.id": SYSTEM[:-1] + "2"}]}
        imc.changes["/redfish/v1/Systems"] = {
            "Members": [{"@odata.id": SYSTEM}],
            "Members@odata.nextLink": "/more?skip=1",
        }
        imc.intercept = lambda request: (
            Reply(200, json.dumps(page).encode()) if request.path == "/more?skip=1" else None
        )
        assert len(act(imc, "scan")["machines"]) == 2
        page["Members@odata.nextLink"] = "/more?skip=1"
        assert "32 pages" in message_of(act(imc, "scan"), "bmc_unreachable")


def test_the_newer_lamp_of_redfish_is_preferred():
    with Imc(domain(1)) as imc:
        imc.changes[SYSTEM] = {"LocationIndicatorActive": False}
        act(imc, "locate")
        assert json.loads(imc.requests[-1].body) == {"LocationIndicatorActive": True}


@pytest.mark.parametrize(
    "junk", [None, 7, "text", [], [[]], {"@odata.id": None}, {"Conditions": [7, {"Severity": []}], "Health": {}}]
)
def test_fields_of_another_shape_are_left_out(junk):
    with Imc(domain(1)) as imc:
        imc.changes[SYSTEM] = dict.fromkeys(
            ("UUID", "Model", "PowerState", "Status", "Links", "EthernetInterfaces", "Actions"), junk
        )
        (machine,) = act(imc, "scan")["machines"]
        assert (machine["serial"], machine["power"], machine["faults"]) == ("FCH00000001", "unknown", [])


@TLS
@pytest.mark.parametrize(
    "reply",
    [
        Reply(200),
        Reply(200, b"<html>Welcome</html>"),
        Reply(200, b"\xff\x00"),
        Reply(200, b"[" * 100_000),
        Reply(200, b"{}", {"Content-Length": "9", "Connection": "close"}),
    ],
    ids=["empty", "page", "bytes", "deep", "cut"],
)
def test_an_answer_of_another_kind_gives_one_line(kind, reply):
    with kind(domain(1)) as bmc:
        bmc.intercept = lambda request: reply
        assert refusal(bmc, act(bmc, "off"), "bmc_unreachable")


@pytest.mark.parametrize(
    "kind, body, said",
    [
        (Imc, b" " * (5 << 20), "more than 4 MiB"),
        (UcsManager, b" " * (2 << 20), "more than 1 MiB"),
        (UcsManager, b"<a>" * 100_001, "100000 elements"),
        (UcsManager, b'<!DOCTYPE a [<!ENTITY x "y">]><configResolveClass a="&x;"/>', "document type"),
    ],
    ids=["json", "xml", "elements", "entities"],
)
def test_sizes_and_entities_are_bounded(kind, body, said, monkeypatch):
    monkeypatch.setattr(ucsm, "MOST_BYTES", 1 << 20)
    with kind(domain(1)) as bmc:
        bmc.intercept = lambda request: None if b"aaaLog" in request.body else Reply(200, body)
        assert said in refusal(bmc, act(bmc, "off"), "bmc_unreachable")


@TLS
def test_an_answer_that_never_comes_times_out(kind, monkeypatch):
    monkeypatch.setattr(https, "ANSWER_SECONDS", 0.05)
    over = threading.Event()
    with kind(domain(1)) as bmc:
        bmc.intercept = lambda request: over.wait(60) and Reply(500)
        assert "timed out" in message_of(act(bmc, "scan"), "bmc_unreachable")
        over.set()


def test_descriptions_that_ucs_manager_has_not_escaped_are_read():
    assert ucsm.parse(b'<a descr="R&D <1> &amp; \x01more"/>')[0].attributes == {"descr": "R&D <1> &  more"}


@TLS
def test_the_text_of_a_bmc_becomes_one_clean_line(kind):
    with kind(domain(1)) as bmc:
        bmc.servers[0].faults = [("F1", "major", "fan\r\n\u202e 2\u0085failed " + "x" * 9000)]
        text = act(bmc, "scan")["machines"][0]["faults"][0]["text"]
        assert text.startswith("fan 2 failed xxx") and len(text) == 200


@TLS
def test_an_error_that_repeats_the_request_shows_no_password(kind):
    def repeat(request):
        if kind is Imc:
            return Reply(
                400,
                json.dumps(
                    {"error": {"message": "\x1b[31m%s %s" % (request.headers["Authorization"], bmc.password)}}
                ).encode(),
            )
        return Reply(200, ucsm.xml("error", errorCode="ERR-xml-parse-error", errorDescr=request.body.decode()).encode())

    with kind(domain(1)) as bmc:
        bmc.intercept = repeat
        said = message_of(act(bmc, "scan"), "bmc_refused")
        assert "********" in said and not re.search(r"s3cret|b3Bz|31m", said)
