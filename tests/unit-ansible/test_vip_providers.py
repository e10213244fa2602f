"""The choice between ucarp and keepalived: packages, units, keepalived's settings, and what the check makes of adverts.
"""

import hashlib
import importlib.machinery
import re
import socket
import struct
import types

import pytest
from ansible.errors import AnsibleError
from ansible.module_utils.ucarp_check import check_newcomer
from ansible.module_utils.ucarp_network import Advert, Finding, advert_in
from python_file import load

VIP, OWN, MANAGER = "192.0.2.100", "192.0.2.4", "192.0.2.5"
PLATFORM_PYTHON = "/usr/libexec/platform-python"


@pytest.fixture
def filters(plugin):
    return plugin("filter", "ucarp_providers")


@pytest.fixture
def launcher(top, tmp_path, monkeypatch):
    monkeypatch.setattr("sys.dont_write_bytecode", True)
    loaded = types.ModuleType("launcher")
    loaded.__file__ = str(top / "roles/ucarp/files/vip-keepalived")
    importlib.machinery.SourceFileLoader("launcher", loaded.__file__).exec_module(loaded)
    vars(loaded)["vip"].__dict__.update(
        RUN=str(tmp_path), SECRET=str(tmp_path / "secret"), ASIDE=str(tmp_path / "aside")
    )
    (tmp_path / "secret").write_text("a # secret }\n")
    return loaded


def test_the_files_of_ucarp_are_those_that_released_clusters_have(top):
    """Any change to them makes the next update restart ucarp on every manager."""
    names = ("vip-up", "vip-down", "clusterctl-ucarp.service", "clusterctl-ucarp-watchdog.service")
    assert (
        hashlib.sha256(b"".join((top / "roles/ucarp/files" / name).read_bytes() for name in names)).hexdigest()[:16]
        == "3b50fa87b082b198"
    )


@pytest.mark.parametrize("family, ip", [("Debian", "iproute2"), ("RedHat", "iproute")])
@pytest.mark.parametrize(
    "variables, package",
    [({}, "ucarp"), ({"vip_provider": ""}, "ucarp"), ({"vip_provider": "keepalived"}, "keepalived")],
)
def test_the_provider_chooses_the_package(plugin, family, ip, variables, package):
    assert plugin("filter", "clusterctl").clusterctl_packages(["ucarp"], family, variables) == [package, ip]


def test_plain_ansible_refuses_a_misspelt_provider(top, plugin):
    chosen, catalog = (
        load(top / "playbooks/plugins/action/clusterctl_node.py", "action_node").chosen_services,
        plugin("filter", "clusterctl").read_catalog(),
    )
    variables = {"group_names": ["service-master"], "service_vip": VIP}
    assert "ucarp" in chosen(dict(variables, vip_provider="keepalived"), catalog)
    with pytest.raises(
        AnsibleError,
        match="^vip_provider 'keepalive' is not known: set it to one of ucarp, keepalived, external, none$",
    ):
        chosen(dict(variables, vip_provider="keepalive"), catalog)


@pytest.mark.parametrize(
    "wanted, other, message",
    [
        ("ucarp", None, None),
        ("keepalived", "keepalived", None),
        ("keepalived", "external", None),
        ("keepalived", None, "vip_provider is keepalived on m1 and ucarp on m2, so both would hold the address"),
        ("carp\n", None, "vip_provider 'carp\\n' cannot hold the address"),
    ],
)
def test_managers_must_agree_on_a_known_provider(filters, wanted, other, message):
    found = filters.ucarp_provider_problems(
        {"m1": {}, "m2": {"vip_provider": other}}, "m1", ["m1", "m2", "absent"], wanted
    )
    assert [problem["message"] for problem in found] == ([message] if message else [])


@pytest.mark.parametrize(
    "unit, verb", [("clusterctl-ucarp.service", "run"), ("clusterctl-ucarp-watchdog.service", "watch")]
)
def test_a_unit_names_the_python_that_was_found(top, filters, unit, verb):
    plain = {"path": unit, "content": (top / "roles/ucarp/files" / unit).read_text()}
    assert filters.ucarp_unit_file(plain, "ucarp", "/usr/bin/python3", True) == plain
    for provider, script in (("ucarp", "vip"), ("keepalived", "vip-keepalived")):
        made = filters.ucarp_unit_file(plain, provider, PLATFORM_PYTHON, False)
        assert (
            f'\nExecStart="{PLATFORM_PYTHON}" /usr/local/lib/clusterctl-ucarp/{script} {verb}\n' in made["content"]
            and "accepts" not in made
        )
    assert re.fullmatch(
        filters.ucarp_unit_file(plain, "ucarp", PLATFORM_PYTHON, True)["accepts"], plain["content"]
    ), "an old unit that works stays"


def test_the_settings_of_keepalived(launcher, tmp_path):
    def words(**more):
        config = dict({"vip": VIP, "vhid": 9, "advbase": 1, "deadratio": 3, "skew": 4, "skew_demoted": 240}, **more)
        return " ".join(launcher.settings(config, "eth1", OWN).split())

    assert "virtual_router_id 9 priority 250 advert_int 1 authentication" in words() and f"{VIP}/32 dev eth1" in words()
    assert "down_timer_adverts 5" in words(deadratio=5)
    password = re.search(r"auth_pass ([A-Z2-7]{8}) }", words())[1]
    (tmp_path / "secret").write_text("a # secret too\n")
    assert password not in words()
    (tmp_path / "aside").touch()
    assert "priority 14 " in words()


def test_only_a_state_changes_the_note_of_the_holder(launcher, tmp_path):
    for event, held in (
        ("BACKUP", False),
        ("MASTER", True),
        ("MASTER_RX_LOWER_PRI", True),
        ("FAULT", False),
        ("BACKUP_PRIORITY", False),
    ):
        launcher.note(f'INSTANCE "clusterctl" {event} 254', "eth0 " + VIP)
        assert (tmp_path / "held").exists() == held, event
    assert (tmp_path / "keepalived.state").read_text() == "FAULT\n"


@pytest.mark.parametrize("reported, dropped", [("", ["eth0"]), ("eth0 " + VIP, [])])
def test_the_watchdog_gives_keepalived_time_to_report_a_new_address(launcher, tmp_path, monkeypatch, reported, dropped):
    seen = []
    monkeypatch.setattr(launcher.vip, "links", lambda: {"eth0": [OWN, VIP]})
    monkeypatch.setattr(launcher.vip, "script_drop", lambda name, _address: seen.append(name))
    monkeypatch.setattr("time.sleep", lambda _seconds: (tmp_path / "held").write_text(reported))
    launcher.guard({"vip": VIP})
    assert seen == dropped


def frame(body):
    header = (
        struct.pack("!BBHIBBH", 0x45, 0, 20 + len(body), 0, 255, 112, 0)
        + socket.inet_aton(MANAGER)
        + socket.inet_aton("224.0.0.18")
    )
    return (bytes(12) + b"\x08\0" + header + body).ljust(60, b"\0")


@pytest.mark.parametrize(
    "body, advert",
    [
        (bytes([0x21, 9, 0, 7]) + bytes(32), Advert(MANAGER, "ucarp", 2, 9, ())),
        (
            bytes([0x21, 9, 254, 1]) + bytes(4) + socket.inet_aton(VIP) + bytes(8),
            Advert(MANAGER, "keepalived", 2, 9, (VIP,)),
        ),
        (
            bytes([0x21, 9, 254, 7]) + bytes(4) + socket.inet_aton(VIP) * 7 + bytes(8),
            Advert(MANAGER, "keepalived", 2, 9, (VIP,) * 7),
        ),
        (bytes([0x31, 9, 254, 200]) + bytes(4) + socket.inet_aton(VIP), Advert(MANAGER, "keepalived", 3, 9, (VIP,))),
        (bytes([0x21, 9]), None),
    ],
    ids=["CARP", "VRRP", "seven addresses", "VRRP 3, cut short", "too short"],
)
def test_adverts_are_told_apart(body, advert):
    assert advert_in(frame(body)) == advert


def test_a_group_id_in_use_is_named_before_the_group_that_has_the_address():
    adverts = {Advert("192.0.2.1", "keepalived", 2, 8, (VIP,)), Advert(OWN, "keepalived", 2, 9, ("192.0.2.99",))}
    with pytest.raises(Finding, match="group id 9 is used on this network by " + OWN):
        check_newcomer({"vip": VIP, "vhid": 9, "provider": "keepalived"}, adverts, {OWN}, True, False)


@pytest.mark.parametrize(
    "wanted, advert, held, code",
    [
        ("ucarp", (MANAGER, "ucarp", 2, 9, ()), True, None),
        ("keepalived", (MANAGER, "keepalived", 2, 9, (VIP,)), True, None),
        ("keepalived", (OWN, "keepalived", 2, 8, ("192.0.2.99",)), False, None),
        ("keepalived", (MANAGER, "ucarp", 2, 9, ()), True, "ucarp_provider"),
        ("ucarp", (MANAGER, "keepalived", 2, 9, (VIP,)), True, "ucarp_provider"),
        ("keepalived", (MANAGER, "ucarp", 2, 9, ()), False, "ucarp_vhid_taken"),
        ("keepalived", (MANAGER, "keepalived", 3, 9, ("192.0.2.99",)), False, "ucarp_vhid_taken"),
        ("ucarp", (OWN, "ucarp", 2, 9, ()), False, "ucarp_vhid_taken"),
        ("keepalived", (MANAGER, "keepalived", 2, 8, (VIP,)), True, "ucarp_vip_taken"),
    ],
)
def test_what_a_newcomer_makes_of_an_advert(wanted, advert, held, code):
    found = None
    try:
        check_newcomer({"vip": VIP, "vhid": 9, "provider": wanted}, {Advert(*advert)}, {OWN}, held, False)
    except Finding as finding:
        found = finding.code
    assert found == code
