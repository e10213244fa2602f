"""A plan, its progress and its result each fit a terminal of 80 x 24, and a failure is told once."""

import contextlib
import re

import pytest

from harness import BINARY, wait_for
from terminal import InTerminal
from wanted import apply, hosts, write

CAUSE = "no space left on device"


def rows_of(said):
    """Returns the rows that a terminal of 80 columns holds in the end, including those that have scrolled away."""
    rows, row, column = [""], 0, 0
    for piece in re.findall(r"\x1b\[[0-9;]*[A-Za-z]|.", said, re.S):
        if piece == "\r":
            column = 0
        elif piece == "\n":
            row += 1
        elif piece == "\x1b[J":
            rows[row:] = [rows[row][:column]]
        elif piece.startswith("\x1b"):
            row -= int(piece[2:-1]) if piece.endswith("A") else 0
        else:
            if column == 80:
                row, column = row + 1, 0
                rows += [""] * (row + 1 - len(rows))
            rows[row] = rows[row][:column].ljust(column) + piece + rows[row][column + 1 :]
            column += 1
        rows += [""] * (row + 1 - len(rows))
    return rows if rows[-1] else rows[:-1]


def started(daemon, *words):
    environment = {**daemon.environment(), "CLUSTERCTL_SERVER": f"unix:{daemon.socket}"}
    return contextlib.closing(InTerminal([str(BINARY), *words], environment, columns=80, lines=24))


def screen_of(daemon, *words, code=0):
    with started(daemon, *words) as terminal:
        assert terminal.end(600) == code, terminal.said
    rows = rows_of(terminal.said)
    assert len(rows) <= 22, "\n".join(rows)
    return "\n".join(rows)


def watch_late_and_detach(daemon, count):
    wait_for(lambda: (daemon.get("/v1/jobs/active/timeline").ok()["silence_ms"] or 0) > 1000, "a second of silence")
    with started(daemon, "job", "wait", "active") as terminal:
        terminal.wait_for(
            lambda said: any(row.startswith(f"  worker[1-{count}]") for row in rows_of(said)) and "main docker" in said,
            "the live area",
        )
        assert len(rows_of(terminal.said)) <= 22 and "site  0s" not in terminal.said
        terminal.press("\x03")
        assert terminal.end() == 130
    rows = rows_of(terminal.said)
    assert [row.split()[0] for row in rows if not row.startswith(" ")] == ["job", "detached;", "hint:", "hint:"], rows
    assert "^C" not in "".join(rows) and "main docker" not in "".join(rows)


@pytest.mark.parametrize("count", [30, pytest.param(1000, marks=pytest.mark.full)])
def test_a_large_commission_fits_the_screen(cluster, count):
    names = f"worker[1-{count}]"
    members = {f"worker{n}": {"ansible_host": f"198.18.{n // 250}.{n % 250 + 1}"} for n in range(1, count + 1)}
    path = write(cluster, hosts(service_worker=members))
    assert f"+ {names} ({count} nodes)" in screen_of(cluster, "plan", "-f", path, code=2)
    apply(cluster, path, "--records-only")

    cluster.double.orders(site=["gate:go:docker", f"fail-host:worker17:swarm:{CAUSE}"])
    with started(cluster, "node", "commission", "-g", "service-worker") as terminal:
        plan = rows_of(terminal.wait_for(lambda said: "[y/N]" in said, "the question"))
        assert len(plan) <= 23 and plan[-1] == f"Commission {count} nodes ({names})? [y/N] "
        terminal.press("y\n")
        cluster.double.wait_gate("go")
        watch_late_and_detach(cluster, count)
        cluster.double.open_gate("go")
        assert terminal.end(600) == 1
    rest = rows_of(terminal.said)[len(plan) :]
    text = "\n".join(rest)
    assert len(rest) <= 22 and text.count(CAUSE) == 1 and "main swarm" not in text, text
    assert f"{count - 1} succeeded: worker[1-16,18-{count}]" in rest
    assert screen_of(cluster, "job", "inspect", "last").count(CAUSE) == 1

    redirected = cluster.cli("job", "wait", "last")
    assert len(re.findall(r"^worker\d+ +(?:succeeded|failed) ", redirected.stdout, re.M)) == count
    assert (redirected.stdout + redirected.stderr).count(CAUSE) == 1

    update = screen_of(cluster, "node", "update", "--plan", "--drain", "--max-unavailable", "5")
    assert "m1, m2, m3 in 3 batches of 1: check quorum, divert traffic, drain, check quorum, set up" in " ".join(
        update.split()
    )
    assert f"in {count // 5} batches of 5: drain, set up, verify, end drain" in " ".join(update.split())
