"""The last release lets one service wait for its node, and begins to move another.

This tree's program then takes over its state.
"""

import pytest

import product
import released_package
from moving_rows import NODES, VOLUMES, assert_has_all_rows, create, let_it_stop, move, move_until_it_stops
from pinned_services import owners_spec
from real_cluster import give_image, tasks

pytestmark = pytest.mark.full

SERVICES = ("db", "books")


@pytest.fixture(name="lab")
def three_nodes(tmp_path):
    lab = product.Lab("reldata", tmp_path / "lab")
    lab.run("down", check=False)
    lab.up(len(NODES))
    yield lab
    lab.run("down")


@pytest.fixture(name="c")
def cluster_of_the_release(lab, tmp_path):
    """db has its data on node2, and books on node3. Neither is pinned."""
    program = released_package.program()
    c = product.Product(lab, tmp_path, released_package.TREE / "playbooks", copies=True)
    c.program = program
    c.start()
    try:
        for node in NODES:
            c.cli(
                "node",
                "add",
                node,
                "--addr",
                lab.address(node),
                "--host-group",
                "service-master" if node == "node1" else "service-worker",
            )
        c.do("commission", NODES)
        give_image(lab, *NODES)
        for name, home in zip(SERVICES, NODES[1:]):
            others = " ".join(node for node in NODES if node != home)
            lab.sh("node1", f"for node in {others}; do docker node update --availability pause $node; done")
            create(lab, name, "src=" + name)
            assert_has_all_rows(lab, c, home, name, f"{VOLUMES}/{name}/_data")
            lab.sh("node1", f"for node in {others}; do docker node update --availability active $node; done")
        yield c
    finally:
        c.stop()


def specs(lab):
    return [owners_spec(lab, name) for name in SERVICES]


def start_this_release(c):
    c.config.write_text(c.config.read_text().replace(str(released_package.TREE), str(product.ROOT)))
    c.program = product.BINARY
    c.start()


def await_no_guards_or_records(lab, c):
    """While guards are off, the daemon lifts those of a job after it has ended. The map stays for the pins."""
    c.cli("cluster", "update", "--guards", "off")
    c.until(
        lambda: "clusterctl-move" not in lab.sh("node1", "docker config ls")
        and not any(lab.sh(node, "docker volume ls -qf label=clusterctl.guard") for node in NODES),
        120,
        "the guards and records are gone",
    )


@pytest.mark.parametrize("how, home", [("stop", "node1"), ("power_cut", "node2")])
def test_a_wait_and_a_move_of_the_last_release_end_with_all_rows_and_leave_no_guard(lab, c, how, home):
    """After a plain restart the move goes on. After a power cut it is undone."""
    before = specs(lab)
    c.do("maintenance-enter", ["node3"], accept_downtime=True)
    assert tasks(lab, "books") == []
    job = move_until_it_stops(lab, c, "node2", "node1")
    getattr(c, how)()
    start_this_release(c)
    if how == "power_cut":
        c.until(
            lambda: "db: stopping on node2" in c.rest("GET", f"/v1/jobs/{job}/log").rpartition("PLAY [")[2],
            300,
            "the undo waits for the old task",
        )
    let_it_stop(lab, "node2")
    ended = c.wait(job)
    assert (ended["state"] == "succeeded") == (how == "stop"), c.explain(ended)
    assert_has_all_rows(lab, c, home)
    assert tasks(lab, "books") == []

    c.do("maintenance-exit", ["node3"])
    assert_has_all_rows(lab, c, "node3", "books", VOLUMES + "/books/_data")
    assert specs(lab) == before
    await_no_guards_or_records(lab, c)
    move(c, home, "node3")
    assert_has_all_rows(lab, c, "node3")
    await_no_guards_or_records(lab, c)
