"""Warnings of check and verify fail no work, are shown everywhere, and go when their cause is gone."""

from typing import Any, List

from callers import holder

LONG = "the address pool 10.0.0.0/8 overlaps the route 10.0.1.0/24, which containers on an overlay network cannot reach"


def codes(daemon: Any, node: str) -> List[str]:
    return [warning["code"] for warning in daemon.node(node)["status"].get("warnings", [])]


def run(daemon: Any, kind: str, node: str, state: str = "succeeded", **request: Any) -> Any:
    return daemon.wait(daemon.submit(kind, nodes=[node], **request)["id"], state)


def test_a_warning_is_shown_everywhere_until_it_is_gone(daemon: Any) -> None:
    daemon.add("m1", "service-master")
    daemon.add("w1", "service-worker")
    daemon.double.orders(verify=["warning:%s:swarm:address_pools:%s" % (node, LONG) for node in ("m1", "w1")])
    daemon.commission("m1", "w1")
    daemon.restart()
    assert "warning: w1: swarm: " + LONG in daemon.cli("node", "verify", "w1").stderr
    status = daemon.get("/v1/status").ok()
    assert not status["problems"] and [warning["nodes"] for warning in status["warnings"]] == [["m1", "w1"]]
    for command, subject in ((["status"], "m1, w1: swarm: "), (["node", "inspect", "w1"], "swarm: ")):
        shown = daemon.cli(*command).stdout.partition("Warnings:\n")[2]
        assert (
            " ".join(shown.split()).startswith(subject + LONG + " hint: ") and max(map(len, shown.splitlines())) <= 80
        )
    daemon.double.orders()
    assert (
        not run(daemon, "verify", "m1")["warnings"]
        and not codes(daemon, "m1")
        and codes(daemon, "w1") == ["address_pools"]
    )
    run(daemon, "decommission", "w1")
    assert "warnings" not in daemon.get("/v1/status").ok()


def test_a_warning_of_the_check_lasts_until_a_door_that_can_find_it_reports(daemon: Any) -> None:
    daemon.add("m1", "service-master")
    daemon.double.orders(
        check=[
            "check-warning:m1:base:sources:a source is broken",
            "check-warning:m1:docker:verified:the MTU is too large",
        ]
    )
    assert [warning["node"] for warning in run(daemon, "check", "m1")["warnings"]] == ["m1", "m1"]
    daemon.commission("m1")
    assert codes(daemon, "m1") == ["sources"]
    daemon.double.orders(check="fail-host:m1:base")
    run(daemon, "check", "m1", "failed")
    assert codes(daemon, "m1") == ["sources"]
    daemon.double.orders()
    run(daemon, "check", "m1")
    assert not codes(daemon, "m1")


def test_a_job_shows_only_some_of_many_warnings(daemon: Any) -> None:
    daemon.add("m1", "service-master")
    daemon.double.orders(
        check=[
            "check-warning:m1:%s:many:number %d" % (service, n)
            for service in ("base", "docker", "swarm")
            for n in range(12)
        ]
    )
    warnings = run(daemon, "check", "m1")["warnings"]
    assert len(codes(daemon, "m1")) == 30 and len(warnings) == 21 and "30 warnings" in warnings[-1]["message"]


def test_another_version_fails_only_the_work_that_should_have_installed_the_wanted_one(daemon: Any) -> None:
    daemon.add("m1", "service-master")
    daemon.add("w1", "service-worker")
    daemon.commission("m1", "w1")
    daemon.double.orders(verify="warning:w1:docker:other_version:version 20.10 runs, 23.0 is wanted")
    run(daemon, "verify", "w1")
    run(daemon, "reboot", "w1", force=True)
    assert "23.0 is wanted" in run(daemon, "update", "w1", "failed", force=True)["error"]


def test_a_fault_that_no_update_can_mend_fails_only_verify(daemon: Any) -> None:
    daemon.add("m1", "service-master")
    daemon.add("w1", "service-worker")
    daemon.commission("m1", "w1")
    daemon.double.orders(verify="warning:w1:swarm:fault:port 4789/udp is closed")
    assert "4789/udp" in run(daemon, "verify", "w1", "failed")["error"]
    daemon.wait(daemon.submit("observe")["id"], "succeeded")
    assert codes(daemon, "w1") == ["fault"]
    for kind in ("reboot", "update"):
        assert "swarm: port 4789/udp is closed" in [
            warning["message"] for warning in run(daemon, kind, "w1", force=True)["warnings"]
        ]
    assert daemon.cli("node", "ls").stdout.splitlines()[-1].endswith("fault: fault")
    run(daemon, "decommission", "w1")


def test_a_decommission_says_what_its_cleanup_has_left(daemon: Any) -> None:
    daemon.add("m1", "service-master")
    daemon.add("w1", "service-worker")
    daemon.commission("m1", "w1")
    daemon.double.orders(cleanup="cleanup-warning:w1:base:packages_kept:docker.io stays")
    assert (
        "warning: w1: docker.io stays"
        in daemon.cli("node", "decommission", "w1", "--level", "packages", "--yes").stderr
    )
    assert not codes(daemon, "w1")


def test_a_dismissed_warning_stays_hidden_until_its_text_changes(cluster: Any) -> None:
    def shown() -> List[str]:
        return [warning["code"] for warning in cluster.get("/v1/status").ok()["warnings"]]

    cluster.double.orders(
        verify=["warning:m1:docker:address_pools:it is near", "warning:m1:docker:disk_space:little is free"]
    )
    run(cluster, "verify", "m1")
    assert (
        "clusterctl health dismiss address_pools"
        in cluster.cli("health", "mute", "address_pools", "--for", "1h", "--reason", "known").stderr
    )
    assert (
        "health mute DiskLow"
        in cluster.ask("PUT", "/v1/health/dismissals/disk_space").problem(409, "counts_for_health")["hint"]
    )
    assert (
        cluster.ask("PUT", "/v1/health/dismissals/pools").problem(404, "no_such_warning")["hint"]
        == "one of: address_pools"
    )
    assert cluster.cli("health", "dismiss", "-q").stdout.split() == shown() == ["address_pools", "disk_space"]
    holder(cluster, "ann", "operator").send("PUT", "/v1/health/dismissals/address_pools").ok()
    cluster.restart()
    assert [warning["code"] for warning in run(cluster, "verify", "m1")["warnings"]] == shown() == ["disk_space"]
    assert "it is near (dismissed)" in cluster.cli("node", "inspect", "m1").stdout
    assert cluster.cli("health", "dismiss", "address_pools", "--undo").returncode == 0 and "address_pools" in shown()
    assert cluster.cli("health", "dismiss", "address_pools").stdout == "address_pools is dismissed on m1\n"
    cluster.double.orders(verify="warning:m1:docker:address_pools:it overlaps")
    run(cluster, "verify", "m1")
    assert shown() == ["address_pools"]
