"""Three controllers are killed, frozen and cut off under concurrent work; an independent checker reads what really ran
(tests/crash).
"""

import functools
import subprocess
import sys

import pytest

import repetitions
from harness import SEED, TOP

pytestmark = pytest.mark.full


@functools.cache
def has_namespaces():
    return (
        subprocess.run(["unshare", "--mount", "--net", "--pid", "--fork", "true"], capture_output=True).returncode == 0
    )


@pytest.fixture
def storm(capsys):
    """Runs the program, shows its figures even if the test passes, and returns its output."""
    if not has_namespaces():
        pytest.skip("the storm needs root, for its namespaces")

    def run(*arguments, exit_code=0):
        done = subprocess.run(
            [sys.executable, TOP / "tests/crash/group_storm.py", *arguments, "--seed", str(SEED)],
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=1750,
        )
        with capsys.disabled():
            print("\n" + done.stdout, file=sys.stderr)
        assert done.returncode == exit_code, done.stdout
        return done.stdout

    return run


def test_nothing_is_lost_or_done_twice_in_any_kind_of_fault(storm):
    """The first 20 faults include every kind."""
    assert "\n0 violations" in storm("storm", "--faults", str(repetitions.rounds(20, 60)))


@pytest.mark.speed
def test_a_new_leader_answers_within_25_seconds_each_time(storm):
    assert "\n0 violations" in storm("failovers", "--tries", str(repetitions.rounds(3, 10)))


def test_without_deadline_and_gates_the_checker_finds_an_overlap(storm):
    assert "m1 was changed by run" in storm("overlap", "--without", "deadline", "--without", "gates", exit_code=1)


def test_the_deadline_alone_keeps_two_runs_off_a_node(storm):
    assert "the old run has been stopped" in storm("overlap", "--without", "gates")


def test_the_gates_alone_keep_two_runs_off_a_node(storm):
    assert "the old run is still there" in storm("overlap", "--without", "deadline")
