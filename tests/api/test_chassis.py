"""The chassis as a failure domain, as an operator meets it in a terminal of 80 columns."""

import re
from typing import Any, Dict, List

import pytest

from harness import BINARY, SLOW, wait_for
from looking import health, start_looking, turn_looks_on, wait_for_checks
from terminal import InTerminal

BLADES = {
    "m1": "FOX1",
    "m2": "FOX1",
    "m3": "FOX2",
    "w1": "FOX1",
    "w2": "FOX3",
    "w3": "FOX1",
    "w4": "FOX3",
    "w5": "Not Specified",
}
SHARED = "the failure domain FOX1 holds 2 of 3 managers (m1, m2), so the majority fails with it"


def hardware(blades: Dict[str, str]) -> Dict[str, Any]:
    return {name: {"chassis": chassis} for name, chassis in blades.items()}


def typed(daemon: Any, line: str, code: int = 0) -> str:
    """Runs a command in a terminal, and returns what it has shown as one line."""
    environment = {
        **daemon.environment(),
        "CLUSTERCTL_SERVER": f"unix:{daemon.socket}",
        "NO_COLOR": "1",
        "PAGER": "cat",
    }
    terminal = InTerminal([str(BINARY), *line.split()], environment, columns=80, lines=50)
    try:
        assert terminal.end(120 * SLOW) == code, terminal.said
    finally:
        terminal.close()
    # The progress of a job redraws its lines, so every movement of the cursor begins a new one.
    shown = re.sub(r"\x1b\[[0-9;?]*[A-Za-z]", "\n", re.sub(r"\x1b\[[0-9;]*m", "", terminal.said))
    assert max(map(len, shown.splitlines())) <= 80, shown
    return " ".join(shown.split())


def batches(daemon: Any, kind: str) -> List[List[str]]:
    request = {"kind": kind, "nodes": ["w1", "w2", "w3", "w4", "w5"], "max_unavailable": 3, "dry_run": True}
    stages = daemon.send("POST", "/v1/jobs", request).ok()["plan"]["stages"]
    return [stage["nodes"] for stage in stages if stage["name"] == "verify"]


def add_blades(daemon: Any) -> None:
    daemon.send("PATCH", "/v1/globals", {"vars": {"service_vip": "192.0.2.100"}}).ok()
    for name in BLADES:
        daemon.add(name, "service-master" if name[0] == "m" else "service-worker")


def test_managers_in_one_chassis_are_named_until_the_advice_is_followed(daemon: Any) -> None:
    add_blades(daemon)
    daemon.double.orders(hardware=hardware(BLADES))
    assert "failure domain" not in typed(daemon, "node commission m[1-3] w[1-5] --plan")
    shown = typed(daemon, "node commission m[1-3] w[1-5] --yes")
    assert SHARED in shown and "make w2 a manager instead of m2" in shown
    assert "Domain: FOX1 (the chassis serial from DMI)" in typed(daemon, "node inspect m1")
    domains = {
        node["name"]: node.get("failure_domain", {}).get("name") for node in daemon.get("/v1/nodes").ok()["nodes"]
    }
    assert domains == {**BLADES, "w5": None}
    assert "holds 3 of 4 managers" in typed(daemon, "node promote w1 --plan")
    assert batches(daemon, "update") == batches(daemon, "reboot") == [["w1", "w3"], ["w2", "w4"], ["w5"]]
    assert "only one failure domain" in typed(daemon, "node reboot w[1-5] --max-unavailable 3 --plan")

    turn_looks_on(daemon).restart()
    wait_for_checks(daemon, "SharedChassis")
    assert "managers share a failure domain" in typed(daemon, "status")
    assert SHARED in typed(daemon, "health", 1)
    for cure in ("node promote w2", "node demote m2"):
        assert wait_for_checks(daemon, "SharedChassis")["checks"][0]["remedies"][0]["command"] == "clusterctl " + cure
        typed(daemon, cure + " --yes")
    wait_for_checks(daemon)


@pytest.mark.full
def test_a_shared_chassis_that_appears_during_an_upgrade_stops_nothing_and_can_be_muted(daemon: Any) -> None:
    add_blades(daemon)
    daemon.commission("m1", "m2", "m3", "w1")
    start_looking(daemon)
    job = daemon.submit("service-upgrade", nodes=["m3", "w1"], services=["docker"], version="24.0.7", canary=1)["id"]
    wait_for(lambda: daemon.job(job)["state"] == "paused", "the pause after the canary")
    for name in ("m1", "m2", "m3", "w1"):
        daemon.send("PATCH", "/v1/nodes/" + name, {"spec": {"labels": {"failure_domain": "rack7"}}}).ok()
    assert "there is no node to promote instead" in health(daemon)["checks"][0]["advice"]
    typed(daemon, "job resume " + job)
    daemon.wait(job, "succeeded")
    daemon.wait(daemon.submit("service-upgrade", services=["docker"], version="24.0.7")["id"], "succeeded")
    daemon.wait(daemon.submit("update")["id"], "succeeded")
    assert "Domain: rack7 (the label failure_domain)" in typed(daemon, "node inspect m1")
    typed(daemon, "health mute SharedChassis --for 30d --reason one-rack")
    wait_for(lambda: daemon.get("/v1/health").ok()["verdict"] == "ok", "the verdict without the muted check")


@pytest.mark.full
def test_a_registry_in_one_chassis_is_named_until_the_advice_is_followed(cluster: Any) -> None:
    variables = {
        "registry_provider": "distribution",
        "registry_address": "10.0.0.101:5000",
        "registry_vip": "10.0.0.101",
        "dtr_storage": "nfs",
    }
    cluster.send("PATCH", "/v1/globals", {"vars": variables}).ok()
    cluster.double.orders(hardware=hardware({"r1": "FOX1", "r2": "FOX1"}))
    cluster.add("r1", "service-worker", capabilities=["dtr-controller"])
    cluster.add("r2", "service-worker", capabilities=["dtr-replica"])
    shown = typed(cluster, "node commission r1 r2 --yes")
    advice = re.search(r"FOX1 holds all registry nodes \(r1, r2\).*? put a replica on w1 .*?`clusterctl (.*?)`", shown)
    assert advice and "registry nodes share a failure domain" in str(health(cluster))
    assert "failure domain" not in typed(cluster, advice[1] + " --yes") + str(health(cluster))
