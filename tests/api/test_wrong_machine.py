"""The wrong machine is never switched.

Scans and orders go through the real Ansible and the real action to the stand-ins for BMCs.
"""

import os
import pathlib
import signal
import subprocess
import threading
import time

import pytest

from hardware import Imc, IpmiSim, Server, UcsManager, add_bmc
from harness import wait_for

pytestmark = pytest.mark.full

UUID, OTHER_UUID = "4c4c4544-0031-3010-8052-b4c04f4e3132", "4c4c4544-0031-3010-8052-b4c04f4e3133"
SECRET = "s3cret"  # The stand-ins' password begins with it, however the rest is escaped.


def blade():
    return Server("S-n1", UUID, chassis="FOX1", slot=1, profile="n1")


@pytest.fixture(name="c")
def daemon_with_a_node(stopped):
    stopped.config["ansible"]["env"]["CLUSTERCTL_BMC_WAIT"] = "2"
    stopped.start().add("n1", "service-master")
    stopped.double.orders(hardware={"n1": {"uuid": UUID}}, scan="real", power="real")
    stopped.wait(stopped.submit("check", nodes=["n1"])["id"], "succeeded")
    yield stopped
    assert SECRET not in everything_told(stopped)


def everything_told(daemon):
    paths = [
        "/v1/bmcs",
        "/v1/machines",
        "/v1/nodes",
        "/v1/jobs",
        "/v1/events",
        "/v1/health",
        "/v1/status",
        "/v1/globals",
        "/v1/inventory",
        "/v1/audit",
        "/metrics",
    ]
    paths += [
        f"/v1/jobs/{job['id']}/{part}"
        for job in daemon.get("/v1/jobs").ok()["jobs"]
        for part in ("log", "events", "timeline")
    ]
    files = [path.read_bytes().decode(errors="replace") for path in daemon.state_dir.rglob("*") if path.is_file()]
    return " ".join([daemon.log(), *files, *(daemon.get(path).body for path in paths)])


def is_refused(daemon, stand_in, code, words):
    said = daemon.cli("node", "power", "off", "n1", "--cut-power", "--force", "--yes")
    (node,) = daemon.job("last")["nodes"]
    print(said.stdout, said.stderr)
    assert (
        said.returncode == 1 and node["code"] == code and words in node["message"] and "\n" not in node["message"]
    ), node
    assert node["message"] in said.stdout and not stand_in.orders and stand_in.open_logins == 0
    assert not daemon.node("n1")["status"]["conditions"]


@pytest.mark.parametrize("kind", [UcsManager, Imc, IpmiSim])
def test_the_right_machine_is_switched(c, kind):
    with kind([blade()]) as stand_in:
        add_bmc(c, stand_in)
        for words in ("power off n1 --cut-power --yes", "locate n1", "power on n1"):
            said = c.cli("node", *words.split())
            assert said.returncode == 0, said
        assert stand_in.orders == [("S-n1", "off"), ("S-n1", "locate"), ("S-n1", "on")] and stand_in.open_logins == 0


def test_rule_2_a_moved_profile(c):
    with UcsManager([blade(), Server("FCH2", chassis="FOX1", slot=2)]) as ucs:
        add_bmc(c, ucs)
        ucs.move_profile(*ucs.servers)
        is_refused(c, ucs, "wrong_machine", "with the UUID")
        assert c.cli("bmc", "scan").returncode == 0 and "profile may have moved" in c.cli("bmc", "machines").stdout
        c.send("POST", "/v1/jobs", {"kind": "power-off", "nodes": ["n1"]}).problem(409, "wrong_machine")


@pytest.mark.parametrize("kind", [UcsManager, Imc])
def test_rule_1_a_foreign_serial(c, kind):
    with kind([blade()]) as stand_in:
        add_bmc(c, stand_in)
        stand_in.servers[0].serial = "FCH9"
        is_refused(c, stand_in, "wrong_machine", "FCH9")
        assert ("service profile" in c.job("last")["nodes"][0]["hint"]) == (kind is UcsManager)


def test_rule_1_two_systems_in_one_service(c):
    with Imc([blade(), Server("WZP2", OTHER_UUID)]) as imc:
        add_bmc(c, imc)
        imc.servers[1].serial = "S-n1"
        is_refused(c, imc, "wrong_machine", "2 machines")
        imc.servers[1].serial = "WZP2"
        assert c.cli("node", "power", "off", "n1", "--yes").returncode == 0 and imc.orders == [("S-n1", "shutdown")]


def test_rule_1_two_bmcs_that_claim_one_node(c):
    with UcsManager([blade()]) as ucs, Imc([blade()]) as imc:
        add_bmc(c, ucs)
        add_bmc(c, imc, "rack1")
        said = c.cli("node", "power", "off", "n1", "--force", "--yes")
        assert (
            said.returncode == 65
            and "the BMCs dom1 and rack1 both claim n1" in said.stderr
            and not ucs.orders + imc.orders
        )


def test_rule_4_unknown_power(c):
    with UcsManager([blade()]) as ucs:
        add_bmc(c, ucs)
        ucs.servers[0].unknown_power = True
        is_refused(c, ucs, "power_unconfirmed", "no order was sent")
        assert c.node("n1")["status"]["machine"]["power"] == "unknown"


def test_a_changed_certificate(c):
    with UcsManager([blade()]) as ucs:
        add_bmc(c, ucs)
        ucs.new_certificate()
        ucs.requests.clear()
        is_refused(c, ucs, "bmc_certificate", "certificate")
        assert not ucs.requests and ucs.fingerprint in c.job("last")["hint"]


def test_an_account_that_may_not_switch(c):
    with UcsManager([blade()]) as ucs:
        add_bmc(c, ucs)
        ucs.read_only = True
        is_refused(c, ucs, "bmc_refused", "Insufficient privileges")


@pytest.mark.parametrize("now", [False, True])
@pytest.mark.parametrize("kind", [UcsManager, IpmiSim])
def test_a_cancel_leaves_no_login_and_no_process_shows_the_password(c, kind, now):
    c.config["ansible"]["env"]["CLUSTERCTL_BMC_WAIT"] = "600" if now else "5"
    with kind([blade()]) as stand_in:
        add_bmc(c.restart(), stand_in)
        stand_in.servers[0].ignores = ("off",)
        job = c.submit("power-off", nodes=["n1"], cut_power=True)["id"]
        wait_for(lambda: stand_in.orders, "the order")
        for _ in range(20):
            assert (
                SECRET
                not in subprocess.run(["ps", "-eww", "-o", "args"], capture_output=True, text=True, check=True).stdout
            )
        c.send("POST", f"/v1/jobs/{job}/cancel", {"now": now}).ok(202)
        c.wait(job, "cancelled")
        assert stand_in.open_logins == 0 and c.node("n1")["status"]["machine"]["power"] == "unknown"


@pytest.mark.parametrize("loss", ["deadline", "epoch"])
def test_a_controller_that_has_lost_the_lead_sends_no_order(c, loss):
    """The lease ends between the last read and the order, while the run's shim is paused and cannot notice it."""
    boot = pathlib.Path("/proc/sys/kernel/random/boot_id").read_text(encoding="utf-8").strip()
    later, lease = int(time.clock_gettime(time.CLOCK_BOOTTIME) + 3600) * 1000, c.state_dir / "lease"
    logged_in, go_on = threading.Event(), threading.Event()
    with UcsManager([blade()]) as ucs:
        add_bmc(c, ucs)
        lease.write_text(f"{boot} {later} 1\n")
        ucs.intercept = lambda request: logged_in.set() or (go_on.wait(60) and None)
        job = c.submit("power-off", nodes=["n1"], cut_power=True)["id"]
        assert logged_in.wait(120)
        shim = wait_for(c.shims, "the shim")[0]
        os.kill(shim, signal.SIGSTOP)
        lease.write_text(f"{boot} 1 1\n" if loss == "deadline" else f"{boot} {later} 2\n")
        go_on.set()
        wait_for(lambda: b"aaaLogout" in ucs.requests[-1].body, "the logout")
        os.kill(shim, signal.SIGCONT)
        lease.unlink()
        c.send("POST", f"/v1/jobs/{job}/cancel", {"now": True})
        assert c.wait(job)["state"] != "succeeded" and not ucs.orders
