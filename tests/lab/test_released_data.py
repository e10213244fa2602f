"""The last release runs services with data, and this tree's program then takes over its state.

Each test of a job that is under way gets a cluster of its own. The others share one, and run in order.
"""

import json
from typing import NamedTuple

import pytest

import product
from moving_rows import NODES, assert_has_all_rows, create, let_it_stop, move, move_until_it_stops
from pinned_services import owners_spec, unpin
from real_cluster import tasks, volumes
from released_cluster import (
    FOLDERS,
    HOMES,
    PIN,
    assert_at_home,
    await_guards,
    back_up,
    back_up_to,
    cluster_of_the_release,
    guards,
    only_on,
    rows,
    shown,
    start_this_release,
    start_writer,
)

pytestmark = pytest.mark.full

until = product.Product.until

# The engine answers, but its restart does not end while the file is there.
HOLD_RESTART = b"[Service]\nExecStartPost=/bin/sh -c 'while [ -e /run/lock/held ]; do sleep 1; done'\n"


def pinned_by_clusterctl(lab):
    return set(lab.sh("node1", "docker service ls -f label=clusterctl.pinned --format {{.Name}}").split())


def record(lab):
    config = json.loads(lab.sh("node1", "docker config inspect clusterctl-volumes"))[0]
    return json.loads(config["Spec"]["Labels"]["clusterctl.volumes"])


def claims_in(whole):
    """Returns the state and the users of each claim of the record or of a node's note, by source and host."""
    return {
        (name, claim["host"]): (claim.get("state", "placed"), *claim.get("users", []))
        for name, source in whole.get("sources", {}).items()
        for claim in source["claims"].values()
    }


def claims_noted_on(lab, node):
    return claims_in(json.loads(lab.sh(node, "cat /var/lib/clusterctl-node/claims.json", check=False) or "{}"))


def complaints(c):
    return {row["code"] for row in c.rest("GET", "/v1/health", status=200)["checks"]}


# ---- jobs that the last release has begun ---------------------------------------------------------------------------


@pytest.fixture(name="fresh")
def cluster_without_pins(tmp_path):
    with cluster_of_the_release(tmp_path) as (lab, c):
        for name in ("db", "books"):
            start_writer(lab, c, name)
        await_guards(lab)
        yield lab, c


def specs(lab):
    return [owners_spec(lab, name) for name in ("db", "books")]


def await_no_guards_or_records(lab, c):
    """While guards are off, the daemon lifts those of a job after it has ended. The claims of pins stay."""
    c.cli("cluster", "update", "--guards", "off")
    until(
        lambda: "clusterctl-move" not in lab.sh("node1", "docker config ls") and not any(guards(lab).values()),
        120,
        "the guards and records are gone",
    )


@pytest.mark.parametrize("how, home", [("stop", "node1"), ("power_cut", "node2")])
def test_a_wait_and_a_move_of_the_last_release_end_with_all_rows_and_leave_no_guard(fresh, how, home):
    """After a plain restart the move goes on. After a power cut it is undone."""
    lab, c = fresh
    before = specs(lab)
    c.do("maintenance-enter", ["node3"], accept_downtime=True)
    assert tasks(lab, "books") == []
    job = move_until_it_stops(lab, c, "node2", "node1")
    getattr(c, how)()
    start_this_release(c)
    if how == "power_cut":
        until(
            lambda: "db: stopping on node2" in c.rest("GET", f"/v1/jobs/{job}/log").rpartition("PLAY [")[2],
            300,
            "the undo waits for the old task",
        )
    let_it_stop(lab, "node2")
    ended = c.wait(job)
    assert (ended["state"] == "succeeded") == (how == "stop"), c.explain(ended)
    assert_has_all_rows(lab, c, home)
    wanted = {("db", home): ("placed", "db"), ("books", "node3"): ("placed", "books")}
    until(lambda: claims_in(record(lab)) == wanted, 180, "the claims name the copies that count")
    assert tasks(lab, "books") == []

    c.do("maintenance-exit", ["node3"])
    assert_at_home(lab, c, "books")
    assert specs(lab) == before
    await_no_guards_or_records(lab, c)
    move(c, home, "node3")
    assert_has_all_rows(lab, c, "node3")
    await_no_guards_or_records(lab, c)


def test_a_rolling_update_goes_on_with_the_old_playbooks_beside_the_claims_and_keeps_all_rows(fresh):
    """The daemon replaces the map while db and wiki wait for node2, so the rest of the job finds none."""
    lab, c = fresh
    start_writer(lab, c, "wiki")
    until(lambda: pinned_by_clusterctl(lab) == {"wiki"}, 300, "the automatic pin")
    c.cli("global", "set", "docker_log_max_size=20m")
    lab.feed("node2", "install -Dm644 /dev/stdin /run/systemd/system/docker.service.d/hold.conf", HOLD_RESTART)
    lab.sh("node2", "systemctl daemon-reload; touch /run/lock/slow /run/lock/held")
    job = c.submit("update", ["node2", "node3"], accept_downtime=True)
    until(lambda: lab.sh("node2", "ls /run/lock/stopping", check=False), 600, "the tasks are told to stop")
    c.stop()
    start_this_release(c)
    let_it_stop(lab, "node2")
    until(lambda: record(lab)["v"] == 2, 180, "the map becomes claims")
    assert c.job(job)["state"] == "running" and tasks(lab, "db") == []
    lab.sh("node2", "rm /run/lock/held")
    ended = c.wait(job)
    assert ended["state"] == "succeeded", c.explain(ended)
    assert_at_home(lab, c, *HOMES)
    wanted = {("/srv/wiki" if name == "wiki" else name, home): ("placed", name) for name, home in HOMES.items()}
    until(lambda: claims_in(record(lab)) == wanted, 180, "the claims")
    await_guards(lab)
    for node in NODES:
        started = lab.sh(node, "find /run/lock -name '*.acks' -printf '%f '").replace(".acks", "").split()
        assert set(started) == {name for name, home in HOMES.items() if home == node}


# ---- a cluster at rest ----------------------------------------------------------------------------------------------


class Before(NamedTuple):
    """This is what the last release has left."""

    tasks: list
    services: list
    complaints: set
    key: str  # the file that opens the backups
    backup: str
    rows: dict  # those that each service had written before that backup


def all_tasks(lab):
    """Returns each task that swarm remembers, and the containers that run."""
    listed = lab.sh("node1", "docker service ps -q --no-trunc $(docker service ls -q)").split()
    return [sorted(listed), *(lab.sh(node, "docker ps -q | sort") for node in NODES)]


def definitions(lab):
    services = json.loads(lab.sh("node1", "docker service inspect books db queue wiki"))
    return [(one["Spec"], one.get("PreviousSpec")) for one in services]


@pytest.fixture(scope="module", name="upgraded")
def cluster_after_the_upgrade(tmp_path_factory):
    """db has only guards, and books its owner's pin. The last release pins wiki for its bound folder, and pins and
    limits queue, whose two replicas share the name of their volumes.
    """
    safe = tmp_path_factory.mktemp("safe")
    with cluster_of_the_release(tmp_path_factory.mktemp("c")) as (lab, c):
        start_writer(lab, c, "db")
        start_writer(lab, c, "books", PIN)
        start_writer(lab, c, "wiki")
        with only_on(lab, "node2", "node3"):
            create(lab, "queue", "src=queue", "--replicas 2")
            until(lambda: tasks(lab, "queue") == ["node2", "node3"], 180, "both replicas run")
        until(lambda: pinned_by_clusterctl(lab) == {"wiki", "queue"}, 300, "the automatic pins")
        await_guards(lab)

        written = {name: rows(lab, name) for name in HOMES}
        backup = back_up_to(c, safe, *HOMES, "queue")
        for name, home in HOMES.items():
            lab.sh(home, f"touch {FOLDERS[name]}/later")

        assert record(lab)["v"] == 1 and "clusterctl.pinned-limit" in lab.sh("node1", "docker service inspect queue")
        shown(c, "health", code=None)
        before = Before(all_tasks(lab), definitions(lab), complaints(c), safe / "key", backup, written)
        c.stop()
        start_this_release(c)
        yield lab, c, before


def test_the_map_becomes_claims_that_name_the_nodes_with_the_data(upgraded):
    lab, _c, _before = upgraded
    wanted = {
        ("db", "node2"): ("placed", "db"),
        ("books", "node3"): ("placed", "books"),
        ("/srv/wiki", "node2"): ("placed", "wiki"),
        ("queue", "node2"): ("placed", "queue"),
        ("queue", "node3"): ("placed", "queue"),
    }
    until(lambda: record(lab)["v"] == 2, 180, "the claims")
    assert claims_in(record(lab)) == wanted
    for node in ("node2", "node3"):
        own = {key: claim for key, claim in wanted.items() if (key[0], node) in wanted}
        until(lambda node=node, own=own: claims_noted_on(lab, node) == own, 180, "the note of " + node)
    await_guards(lab, "queue")
    until(
        lambda: [node for node in NODES if lab.sh(node, "ls /srv") == "wiki"] == ["node2"], 180, "the folder's guards"
    )


def test_the_looks_and_an_update_restart_no_task_change_no_service_and_leave_health_no_worse(upgraded):
    lab, c, before = upgraded
    shown(c, "health", code=None)
    shown(c, "node", "update", "--allow-outage", "--yes")  # node1 is the only manager.
    since = c.rest("GET", "/v1/health")["time"]
    until(lambda: (c.rest("GET", "/v1/health")["looks"]["managers_seen"] or "") > since, 120, "the next look")
    until(lambda: complaints(c) <= before.complaints, 180, "health is no worse")
    shown(c, "health", code=None)
    assert all_tasks(lab) == before.tasks
    assert definitions(lab) == before.services
    assert_at_home(lab, c, *HOMES)


def test_no_service_starts_empty_while_its_node_and_the_controller_are_away(upgraded):
    lab, c, _before = upgraded
    c.stop()
    unpin(lab, "wiki")
    lab.sh("node1", "for node in node2 node3; do docker node update --availability drain $node; done")
    errors = {"db": "the-data-is-on-node2", "wiki": "bind source path does not exist"}
    for name, error in {**errors, "books": "no suitable node", "queue": "no suitable node"}.items():
        listing = "docker service ps --no-trunc " + name
        until(lambda error=error, listing=listing: error in lab.sh("node1", listing), 120, name + " is kept out")
    assert volumes(lab, "node1") == [] and lab.sh("node1", "find /run/lock -name '*.acks'") == ""

    lab.sh("node1", "for node in node2 node3; do docker node update --availability active $node; done")
    c.start()
    until(lambda: all(tasks(lab, name) == [home] for name, home in HOMES.items()), 300, "the services return")
    assert_at_home(lab, c, *HOMES)
    until(lambda: tasks(lab, "queue") == ["node2", "node3"], 180, "each replica has its copy")


def restore(lab, c, name, node, backup):
    shown(c, "workload", "restore", name, "--to", node, "--backup", backup, "--yes")
    until(lambda: tasks(lab, name) == [node], 120, f"{name} runs on {node}")
    return lab.sh(node, "ls " + FOLDERS[name]).split()


def test_the_backups_of_the_last_release_open_and_restore_beside_a_new_one(upgraded):
    lab, c, before = upgraded
    assert "is intact" in shown(c, "cluster", "backups", "check", "latest", "--identity", before.key)
    assert "check 5 backups" in shown(c, "cluster", "backups", "check", before.backup)
    written = rows(lab, "books")
    backup = back_up(c, *HOMES, "queue")
    assert backup != before.backup
    assert len({one["repository"] for one in c.rest("GET", "/v1/backups/volumes")["backups"]}) == 1
    for name, node in (("db", "node3"), ("wiki", "node1")):
        assert restore(lab, c, name, node, before.backup) == ["rows"]
        assert before.rows[name] <= rows(lab, name, node)
    assert restore(lab, c, "books", "node1", backup) == ["later", "rows"]
    assert written <= rows(lab, "books", "node1")
