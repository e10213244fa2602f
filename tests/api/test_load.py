"""The looks bring each node's use of processor, memory and disks."""

import re

from harness import wait_for
from looking import start_looking, wait_for_looks
from test_looks import events, metric


def load_of(daemon, name):
    return (daemon.get("/v1/load?node=" + name).ok()["load"] or [{}])[0]


def test_figures_are_shown_while_current_and_never_stored(workers):
    daemon = start_looking(workers)
    assert daemon.get("/v1/load").ok() == {"load": []} and "Memory" not in daemon.cli("node", "inspect", "m1").stdout
    wait_for_looks(daemon, "w4", 2)
    before = (events(daemon), metric(daemon, "clusterctl_store_commit_duration_seconds_count"))

    daemon.double.orders(quick=["load:m1:10,25,40", "load:w1:80,50,90"])
    wait_for(lambda: "cpu" in load_of(daemon, "m1") and "cpu" in load_of(daemon, "w1"), "two looks at each")
    assert [one["name"] for one in daemon.get("/v1/load").ok()["load"]] == ["m1", "w1"]
    load = load_of(daemon, "w1")
    assert (load["current"], load["cpu"]["percent"], load["cpu"]["count"]) == (True, 80, 4)
    assert load["memory"] == {"percent": 50, "used_mb": 4096, "size_mb": 8192}
    assert load["disks"] == [{"mount": "/", "percent": 90, "used_mb": 92160, "free_mb": 10240}]
    assert re.search(
        (
            r"Processor: +80% of 4 CPUs, averaged over \d+s\nMemory: +50%, 4.0 GiB of 8.0 GiB\nDisk: +90% of /, 10.0"
            r" GiB free\nMeasured: +20"
        ),
        daemon.cli("node", "inspect", "w1").stdout,
    )
    assert (events(daemon), metric(daemon, "clusterctl_store_commit_duration_seconds_count")) == before

    daemon.double.orders(quick=["cut:m1"])
    wait_for(lambda: not load_of(daemon, "m1")["current"], "a failed look")
    shown = daemon.cli("node", "inspect", "m1").stdout
    assert "not known now; last measured 20" in shown and "Memory" not in shown
    daemon.get("/v1/load?node=nobody").problem(404)
