"""scripts/test looks after the lab's engine.

Here the engine is an idle process named dockerd, and its containers are lines of a file.
"""

import fcntl
import os
import signal
import subprocess

import pytest

from runner_tree import Tree

LAB = """#!/bin/bash
[ -e engine/dockerd.pid ] && exit
mkdir -p engine && touch engine/dockerd.pid && echo started >>starts
setsid flock -F alive bash -c 'echo $$ >engine/dockerd.pid; exec -a dockerd tail -f "$PWD/engine/dockerd.pid"' >engine/log 2>&1 &
until [ -s engine/log ]; do sleep 0.05; done
"""
DOCKER = """#!/bin/bash
[ "$DOCKER_HOST" = "unix://$PWD/engine/docker.sock" ] || exit 1
case $1 in
  ps) cat containers ;;
  rm) for id in "${@:3}"; do sed -i "/^$id|/d" containers; done ;;
  network) echo "$3" >>removed-networks ;;
esac
"""


def is_held(tree, lock):
    return subprocess.run(["flock", "-n", tree.top / lock, "true"]).returncode != 0


@pytest.fixture(name="tree")
def tree_with_an_engine(tmp_path):
    tree = Tree(tmp_path)
    tree.write("scripts/lab", LAB)
    tree.write("bin/docker", DOCKER)
    tree.write("containers", "")
    yield tree
    if is_held(tree, "alive"):
        os.kill(int(tree.read("engine/dockerd.pid")), signal.SIGTERM)


def test_the_engine_starts_once_and_stops_after_the_last_suite(tree):
    tree.suite("! flock -n alive true")
    assert tree.rows("lab", "trixie", "tour") == ["lab", "trixie", "tour"]
    assert tree.read("starts") == "started\n" and not is_held(tree, "alive")


def test_a_suite_without_nodes_starts_no_engine(tree):
    tree.suite()
    assert tree.rows("api") == ["api"] and not (tree.top / "engine").exists()


def test_an_engine_that_was_running_keeps_running(tree):
    subprocess.run(["scripts/lab"], cwd=tree.top, check=True)
    tree.suite()
    assert tree.rows("lab") == ["lab"] and is_held(tree, "alive")


def test_a_demo_that_begins_during_the_run_keeps_the_engine(tree):
    tree.suite("echo 'node1|lab|' >containers")
    assert tree.rows("lab") == ["lab"] and is_held(tree, "alive") and tree.read("containers") == "node1|lab|\n"


@pytest.mark.parametrize("lock", ["lab-lab", "build", "engine", "tests"])
def test_a_lock_of_another_lab_or_run_keeps_the_engine(tree, lock):
    tree.suite()
    tree.write(f"engine/{lock}.lock", "")
    with (tree.top / f"engine/{lock}.lock").open() as file:
        fcntl.flock(file, fcntl.LOCK_SH)
        assert tree.rows("lab") == ["lab"] and is_held(tree, "alive")


def test_only_nodes_of_ended_runs_are_removed(tree):
    impossible_pid = 2**22 + 1
    kept = f"demo|lab|\nforeign||\nnamed|mine|by-hand\nolder-tree|both|{os.getpid()}-123\n"
    tree.write(
        "containers",
        kept + f"dead|one|{impossible_pid}-t5\nreused-pid|two|{os.getpid()}-t0\nold|both|{impossible_pid}-123\n",
    )
    tree.suite("cp containers at-start")
    tree.rows("lab")
    assert tree.read("at-start") == tree.read("containers") == kept
    assert sorted(tree.read("removed-networks").split()) == ["clusterctl-one", "clusterctl-two"]


def test_the_nodes_of_a_running_suite_outlast_the_suite_beside_it(tree):
    tree.suite(
        """. scripts/test.d/leftovers.sh; rmdir "$scratch"
        case $name in
          lab) echo "node1|one|$CLUSTERCTL_TEST_RUN" >containers; touch up; ./wait-for third; [ -s containers ] ;;
          trixie) ./wait-for up ;;
          tour) touch third ;;
        esac"""
    )
    assert len(tree.rows("lab", "trixie", "tour")) == 3 and tree.read("containers") == ""


@pytest.mark.parametrize("number, code", [(signal.SIGINT, 130), (signal.SIGTERM, 143)])
def test_an_interrupted_run_ends_its_tests_nodes_and_engine(tree, number, code):
    tree.project("")
    tree.write(
        "test",
        (
            '#!/bin/sh\necho "node1|one|$CLUSTERCTL_TEST_RUN" >containers\nsetsid flock daemon sh -c "touch up; sleep'
            ' 600"\n'
        ),
    )
    tree.write("tests/lab/test_long.py", "import os\ndef test_long():\n    os.system('./test')\n")
    with tree.start("lab") as runner:
        tree.run(tree.top / "up", program="wait-for")
        second = tree.run("roles")
        runner.send_signal(number)
    assert second.returncode == 1 and "another scripts/test" in second.stderr
    assert (runner.returncode, tree.read("containers"), is_held(tree, "daemon"), is_held(tree, "alive")) == (
        code,
        "",
        False,
        False,
    )
