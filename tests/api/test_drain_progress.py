"""A drain shows what it is waiting for: in REST, in `job inspect` and in the progress of the command line."""

import contextlib
import subprocess

from harness import BINARY, wait_for
from terminal import InTerminal

PENDING = "service web: task web.2 is pending: no suitable node (insufficient resources on 2 nodes)"
STOPPING = "service db: task db.1 still runs on w1"


def unwrapped(text):
    return " ".join(text.split())


def test_a_drain_shows_what_is_left_until_it_is_over(cluster):
    cluster.double.orders(availability=[f"left:w1:placed:{PENDING}|{STOPPING}", f"left:w1:stopped:{STOPPING}"])
    job = cluster.submit("drain", nodes=["w1"])["id"]
    command = [str(BINARY), "job", "wait", job]
    environment = {**cluster.environment(), "CLUSTERCTL_SERVER": f"unix:{cluster.socket}"}
    log = cluster.directory / "progress.txt"

    def remaining():
        return (cluster.get(f"/v1/jobs/{job}/timeline").ok()["current"] or {}).get("remaining")

    with contextlib.ExitStack() as stack:
        redirected = stack.enter_context(
            subprocess.Popen(
                command, env=environment, stdin=subprocess.DEVNULL, stdout=stack.enter_context(log.open("w"))
            )
        )
        stack.callback(redirected.kill)
        terminal = stack.enter_context(contextlib.closing(InTerminal(command, environment, columns=80)))

        assert wait_for(remaining, "the first report") == [{"node": "w1", "lines": [PENDING, STOPPING], "more": 0}]
        assert f"Still waiting for: w1: {PENDING} w1: {STOPPING}" in unwrapped(
            cluster.cli("job", "inspect", job).stdout
        )
        terminal.wait_for(lambda text: f"{PENDING} {STOPPING}" in unwrapped(text), "the reasons")
        wait_for(lambda: STOPPING in log.read_text(), "the reasons in the redirected output")

        cluster.double.open_gate("placed")
        wait_for(lambda: remaining() == [{"node": "w1", "lines": [STOPPING], "more": 0}], "the second report")
        cluster.double.open_gate("stopped")
        assert terminal.end() == 0 and redirected.wait(120) == 0

    assert "db.1" not in terminal.said.rpartition("\x1b[J")[2], "the block is erased"
    text = log.read_text()
    assert [
        unwrapped(text).count(part)
        for part in (PENDING, STOPPING, "w1: still waiting for 1 task", "w1: this step is done")
    ] == [1] * 4
    assert max(len(line) for line in text.splitlines() if line.startswith(" ")) <= 80
    assert remaining() is None and "Still waiting" not in cluster.cli("job", "inspect", job).stdout
