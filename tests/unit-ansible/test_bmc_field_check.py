"""tests/field-check scans a BMC for people with real hardware. Here it scans the stand-ins."""

import json
import os
import subprocess
import uuid

import pytest

from bmc_world import TOP, Imc, IpmiSim, UcsManager, domain


def status_of(server):
    return {
        "identity": {"serial": server.serial, "uuid": server.uuid, "macs": [mac.lower() for mac in server.macs]},
        "hardware": {"chassis": server.chassis},
    }


def check(folder, stand_in, statuses, code, trusted=True):
    """Returns the report, or the error if there is none."""
    (folder / "nodes.json").write_text(json.dumps([{"name": "node1", "status": status} for status in statuses]))
    pin = ["--fingerprint", stand_in.settings().get("fingerprint", "")] if trusted else []
    done = subprocess.run(
        [TOP / "tests/field-check", stand_in.url, "--user", stand_in.user, "--nodes", "nodes.json", *pin],
        cwd=folder,
        text=True,
        env=dict(os.environ, BMC_PASSWORD=stand_in.password),
        capture_output=True,
    )
    assert (done.returncode, stand_in.orders, stand_in.open_logins) == (code, [], 0), done.stderr
    if code == 2:
        return done.stderr
    report = (folder / "field-report.txt").read_text()
    assert not [
        word for word in ("FCH", "FOX", "node1", "127.0.0.1", "s3cret", stand_in.servers[0].uuid) if word in report
    ]
    return report


@pytest.mark.parametrize(
    "kind, settled",
    [(UcsManager, 6), pytest.param(Imc, 6, marks=pytest.mark.full), pytest.param(IpmiSim, 3, marks=pytest.mark.full)],
)
def test_hardware_as_we_assume_it(kind, settled, tmp_path):
    with kind(domain(1)) as bmc:
        report = check(tmp_path, bmc, [status_of(bmc.servers[0]), {}], 0)
    assert (report.count("as expected  "), report.count("not settled  ")) == (
        settled,
        6 - settled,
    ) and "1 of 2 nodes would be found" in report


def test_each_assumption_that_fails_is_named(tmp_path):
    with UcsManager(domain(4)) as ucs:
        statuses = [status_of(server) for server in ucs.servers]
        statuses[0]["identity"]["serial"] = "PROFILE1"
        statuses[1]["identity"]["uuid"] = str(uuid.uuid5(uuid.NAMESPACE_OID, ucs.servers[1].serial))
        statuses[2]["hardware"]["chassis"] = ucs.servers[2].serial
        ucs.servers[3].unknown_power = True
        report = check(tmp_path, ucs, statuses, 1)
    assert "2 of 4 nodes would be found" in report
    assert [line.partition("UCSB-B200-M4: ")[2] for line in report.splitlines() if line.startswith("    ")] == [
        "operPower is unknown, presence is equipped",
        "they differ",
        "DMI has originalUuid instead",
        "DMI has the blade's own serial",
    ]


def test_the_first_run_shows_the_fingerprint_and_sends_nothing(tmp_path):
    with UcsManager(domain(1)) as ucs:
        assert check(tmp_path, ucs, [], 2, trusted=False).endswith(
            ucs.fingerprint + "; if that is right, pass it with --fingerprint\n"
        )
        assert (
            check(tmp_path, ucs, [7], 2) == "field-check: nodes.json is not the output of clusterctl node ls -o json\n"
            and ucs.requests == []
        )
