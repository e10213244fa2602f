"""Other people's clients read and switch our stand-ins, so that their format is not only our opinion."""

import os
import shutil
import subprocess

import pytest

from bmc_world import Imc, UcsManager, domain

pytestmark = pytest.mark.full


def fence(agent, stand_in, action, **more):
    """Returns the exit code and the output. The agents read their options from standard input."""
    program = shutil.which(agent, path="/usr/sbin") or pytest.skip(
        "fence-agents is not installed: scripts/setup --full"
    )
    options = dict(
        more,
        ip="127.0.0.1",
        ipport=stand_in.port,
        username=stand_in.user,
        password=stand_in.password,
        ssl_insecure=1,
        action=action,
    )
    done = subprocess.run(
        [program],
        input="".join("%s=%s\n" % pair for pair in options.items()),
        text=True,
        capture_output=True,
        timeout=120,
        env={"PATH": os.defpath},
    )
    return done.returncode, done.stdout.strip()


def test_fence_cisco_ucs_lists_and_switches_the_stand_in():
    with UcsManager(domain(2), password="secret") as ucs:
        assert sorted(fence("fence_cisco_ucs", ucs, "list")[1].split()) == ["org-root/ls-node1,", "org-root/ls-node2,"]
        assert fence("fence_cisco_ucs", ucs, "status", plug="node2") == (0, "Status: ON")
        assert fence("fence_cisco_ucs", ucs, "off", plug="node2") == (0, "Success: Powered OFF")
        assert [server.power for server in ucs.servers] == ["on", "off"]
        assert fence("fence_cisco_ucs", ucs, "on", plug="node2") == (0, "Success: Powered ON")
        assert (ucs.orders, ucs.open_logins) == ([("FCH00000002", "off"), ("FCH00000002", "on")], 0)


def test_fence_redfish_reads_and_switches_the_stand_in():
    with Imc(domain(1)) as imc:
        assert fence("fence_redfish", imc, "status") == (0, "Status: ON")
        assert fence("fence_redfish", imc, "off") == (0, "Success: Powered OFF")
        assert fence("fence_redfish", imc, "on") == (0, "Success: Powered ON")
        assert [order for _, order in imc.orders] == ["off", "on"]


def test_sushy_reads_and_switches_the_stand_in(tmp_path, monkeypatch):
    sushy = pytest.importorskip("sushy", reason="python3-sushy is not installed: scripts/setup --full")
    monkeypatch.setenv("no_proxy", "127.0.0.1")
    with Imc(domain(2)) as imc:
        (tmp_path / "ca.pem").write_text(imc.ca)
        monkeypatch.setenv(
            "REQUESTS_CA_BUNDLE", str(tmp_path / "ca.pem")
        )  # If the machine sets this, it wins over sushy's argument.
        with sushy.auth.SessionAuth(imc.user, imc.password) as login:
            service = sushy.Sushy(
                "https://127.0.0.1:%d/redfish/v1" % imc.port, auth=login, verify=str(tmp_path / "ca.pem")
            )
            systems = service.get_system_collection().get_members()
            assert [(system.serial_number, system.uuid.lower()) for system in systems] == [
                (server.serial, server.uuid) for server in imc.servers
            ]
            assert [card.mac_address for card in systems[1].ethernet_interfaces.get_members()] == imc.servers[1].macs
            systems[1].reset_system(sushy.ResetType.FORCE_OFF)
            systems[1].set_indicator_led(sushy.IndicatorLED.LIT)
            systems[1].refresh()
            assert (systems[1].power_state, systems[1].indicator_led, imc.open_logins) == (
                sushy.PowerState.OFF,
                sushy.IndicatorLED.LIT,
                1,
            )
        assert (imc.orders, imc.open_logins) == ([("FCH00000002", "off"), ("FCH00000002", "locate")], 0)
