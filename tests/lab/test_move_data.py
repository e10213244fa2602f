"""Services take their data to another node, whatever breaks meanwhile. In order: every test builds on the one before.
"""

import json

import pytest

import product
from moving_rows import NODES, VOLUMES, assert_has_all_rows, create, let_it_stop, move, move_until_it_stops
from pinned_services import owners_spec, unpin
from real_cluster import give_image, tasks

pytestmark = pytest.mark.full

lab = product.running_lab("move", nodes=3)
c = product.running_controller()


def assert_settled(lab, c, node):
    assert_has_all_rows(lab, c, node)
    assert [one for one in NODES if lab.sh(one, f"ls {VOLUMES}/db/_data", check=False)] == [node]
    assert lab.sh(
        node,
        f"cd {VOLUMES}/db/_data; sha256sum -c sum; stat -c %u:%a .; docker volume inspect -f '{{{{.Labels.team}}}}' db",
    ).split() == ["table:", "OK", "999:750", "shop"]
    assert "clusterctl-move" not in lab.sh("node1", "docker config ls")
    assert "clusterctl" not in json.dumps(owners_spec(lab, "db"))
    labels = lab.sh("node1", "docker node inspect -f '{{.Description.Hostname}} {{.Spec}}' $(docker node ls -q)")
    assert [row.split()[0] for row in labels.splitlines() if "clusterctl.pin.db:" in row] == [node]
    for one in NODES:
        assert (
            lab.sh(
                one,
                f"grep clusterctl-move ~ops/.ssh/authorized_keys; ls -d /run/clusterctl-move* {VOLUMES}/clusterctl*",
                check=False,
            )
            == ""
        )


def failure_of(c, job):
    ended = c.wait(job)
    print(ended["error"], ended["warnings"])
    assert ended["state"] in ("failed", "interrupted", "cancelled"), c.explain(ended)
    return ended["error"]


def switch_on(lab, c, node):
    lab.run("start", node)
    c.until(lambda: lab.sh(node, "docker info -f '{{.Swarm.LocalNodeState}}'", check=False) == "active", 180)
    c.until(lambda: lab.sh("node1", "docker node inspect -f '{{.Status.State}}' " + node) == "ready", 180)
    c.until(lambda: c.node(node)["status"]["presence"] == "Discovered", 180)


def test_a_database_runs_on_a_node_where_root_may_not_log_in(lab, c):
    for node in NODES[1:]:
        c.rest("PATCH", "/v1/nodes/" + node, {"spec": {"host_group": "service-worker"}}, status=200)
        lab.sh(node, "echo PermitRootLogin no >/etc/ssh/sshd_config.d/00-root.conf; systemctl reload ssh")
    c.do("commission", NODES)
    give_image(lab, *NODES)
    lab.sh(
        "node2",
        (
            f"docker volume create --label team=shop db; cd {VOLUMES}/db/_data; head -c 20M /dev/urandom >table;"
            " sha256sum table >sum; chown 999 .; chmod 750 ."
        ),
    )
    create(lab, "db", "src=db", "--constraint node.hostname==node2 --update-order start-first")
    c.until(lambda: "clusterctl.pin.db:" in lab.sh("node1", "docker node inspect -f {{.Spec}} node2"), 180)
    assert_settled(lab, c, "node2")


def test_a_move_overwrites_nothing_and_takes_no_volume_from_a_container(lab, c):
    before = lab.sh("node1", "docker service inspect db")
    assert "copies the volume db (20 MiB) from node2" in move(c, "node2", "node3", "--plan")
    lab.sh("node3", f"docker volume rm -f db; docker volume create db; echo mine >{VOLUMES}/db/_data/rows")
    for options in (["--plan"], []):
        said = move(c, "node2", "node3", *options, succeeds=False)
        assert "node3: its volume db has content" in said and "clusterctl workload pin db --to node3" in said
    assert lab.sh("node3", f"cat {VOLUMES}/db/_data/*; rm {VOLUMES}/db/_data/rows") == "mine"
    lab.sh("node2", "docker create --name dump -v db:/data box:1 /busybox true")
    assert "the container dump uses the volume db too" in move(c, "node2", "node3", succeeds=False)
    lab.sh("node2", "docker rm dump")
    assert lab.sh("node1", "docker service inspect db") == before


def test_pinned_services_that_share_a_volume_move_together(lab, c):
    create(lab, "indexer", "src=db", "--constraint node.hostname==node2")
    c.until(lambda: tasks(lab, "indexer") == ["node2"])
    said = move(c, "node2", "node3")
    assert (
        'change the constraint "node.hostname==node2" to "node.labels.clusterctl.pin.db == true"' in said
        and "with its volume db (20 MiB); it was down for" in said
    )
    assert_settled(lab, c, "node3")
    assert_has_all_rows(lab, c, "node3", "indexer")
    assert "table" in lab.sh("node2", f"ls {VOLUMES}/db.old-*/_data")
    lab.sh("node1", "docker service rm indexer")
    create(lab, "old-stack-file", "src=db", "--constraint node.hostname==node2")
    c.until(lambda: "data-was-moved-to-node3" in lab.sh("node1", "docker service ps --no-trunc old-stack-file"))
    lab.sh("node1", "docker service rm old-stack-file")


def test_a_service_that_does_not_start_goes_back(lab, c):
    before = owners_spec(lab, "db")
    lab.sh("node2", "touch /run/lock/broken")
    assert "its data is still on node3: db does not start on node2" in move(c, "node3", "node2", succeeds=False)
    lab.sh("node2", "rm /run/lock/broken")
    assert_settled(lab, c, "node3")
    assert owners_spec(lab, "db") == before


def test_an_unpinned_service_moves_back_while_the_daemon_is_killed(lab, c):
    unpin(lab, "db")
    before = owners_spec(lab, "db")
    job = move_until_it_stops(lab, c, "node3", "node2")
    c.kill()
    assert lab.sh("node2", "docker ps -q") == ""
    let_it_stop(lab, "node3")
    assert_has_all_rows(lab, c, "node2")
    c.start()
    assert c.wait(job)["state"] == "succeeded"
    assert_settled(lab, c, "node2")
    assert owners_spec(lab, "db") == before


def test_a_move_is_undone_after_a_power_cut_of_the_controller(lab, c):
    job = move_until_it_stops(lab, c, "node2", "node3")
    c.power_cut()
    c.start()
    c.until(
        lambda: "db: stopping on node2" in c.rest("GET", f"/v1/jobs/{job}/log").rpartition("PLAY [")[2],
        300,
        "the undo waits for the old task",
    )
    assert len(lab.sh("node2", "docker ps -q").split()) == 1
    let_it_stop(lab, "node2")
    failure_of(c, job)
    assert_settled(lab, c, "node2")


def test_a_move_is_undone_if_the_service_is_changed_meanwhile(lab, c):
    job = move_until_it_stops(lab, c, "node2", "node3")
    lab.sh("node1", "docker service update -d --no-resolve-image --mount-add type=bind,src=/proc,dst=/host,ro db")
    let_it_stop(lab, "node2")
    assert "db was deployed" in failure_of(c, job)
    assert_settled(lab, c, "node2")


def test_a_full_target_fails_the_move_before_and_during_the_copy(lab, c):
    lab.sh("node3", f"mount -t tmpfs -o size=30M small {VOLUMES}")
    assert "node3: it has 30 MiB free" in move(c, "node2", "node3", succeeds=False)
    lab.sh("node3", f"mount -o remount,size=100M {VOLUMES}")
    job = move_until_it_stops(lab, c, "node2", "node3")
    lab.sh("node2", f"head -c 100M /dev/urandom >{VOLUMES}/db/_data/grown")
    let_it_stop(lab, "node2")
    assert "No space left" in failure_of(c, job)
    assert_settled(lab, c, "node2")
    lab.sh("node3", f"umount {VOLUMES}")
    lab.sh("node2", f"rm {VOLUMES}/db/_data/grown")


def test_after_a_power_cut_of_the_target_the_service_runs_on_the_source(lab, c):
    job = move_until_it_stops(lab, c, "node2", "node3")
    lab.run("kill", "node3")
    let_it_stop(lab, "node2")
    assert "its data is still on node2" in failure_of(c, job)
    assert_has_all_rows(lab, c, "node2")
    switch_on(lab, c, "node3")


def test_after_a_power_cut_of_the_source_the_service_waits_for_it(lab, c):
    job = move_until_it_stops(lab, c, "node2", "node3")
    lab.run("kill", "node2")
    assert "its data is still on node2" in failure_of(c, job)
    assert [lab.sh(node, "docker ps -q") for node in ("node1", "node3")] == ["", ""]
    switch_on(lab, c, "node2")
    assert_has_all_rows(lab, c, "node2")
    move(c, "node2", "node3")
    assert_settled(lab, c, "node3")


def test_a_drain_gives_its_price_and_takes_another_target_when_the_first_loses_power(lab, c):
    assert "the move copies " in c.cli("node", "drain", "node3", "--move-data", "--plan").stdout
    lab.sh("node3", "rm -f /run/lock/stopping; touch /run/lock/slow")
    job = c.submit("drain", ["node3"], move_data=True)
    c.until(lambda: lab.sh("node3", "ls /run/lock/stopping", check=False), 300, "the task is told to stop")
    (first,) = [one for one in NODES if lab.sh(one, "ls -d /run/clusterctl-move-*-target", check=False)]
    assert first == "node2"
    lab.run("kill", first)
    let_it_stop(lab, "node3")
    ended = c.wait(job)
    assert ended["state"] == "succeeded", c.explain(ended)
    assert_has_all_rows(lab, c, "node1")
    switch_on(lab, c, first)
    c.do("activate", ["node3"])
    move(c, "node1", "node2")
    move(c, "node2", "node3")
    assert_settled(lab, c, "node3")


def test_one_replica_moves_with_the_volume_of_its_slot(lab, c):
    create(lab, "ring", "src=ring{{.Task.Slot}}", "--replicas 2 --constraint node.role==worker")
    c.until(lambda: tasks(lab, "ring") == ["node2", "node3"])
    assert "constraint node.role==worker" in move(c, "node2", "node1", name="ring", succeeds=False)
    lab.sh("node1", "docker service update -d --no-resolve-image --constraint-rm node.role==worker ring")
    without_guards = 'docker volume ls -qf name=ring | grep -vxF "$(docker volume ls -qf label=clusterctl.guard)"'
    volume, other = lab.sh("node2", without_guards), lab.sh("node3", "docker ps -aqf name=ring")
    move(c, "node2", "node1", name="ring")
    assert tasks(lab, "ring") == ["node1", "node3"] and lab.sh("node3", "docker ps -aqf name=ring") == other
    assert lab.sh("node1", without_guards) == volume
    assert lab.sh("node1", f"cat {VOLUMES}/{volume}/_data/rows").startswith(
        lab.sh("node2", "cat /run/lock/ring.acks") + "\n"
    )
    lab.sh("node1", "docker service rm ring")


def test_a_bind_mount_is_copied_only_on_request(lab, c):
    lab.sh("node2", "mkdir -p '/srv/shop/up loads'")
    create(lab, "files", "'type=bind,src=/srv/shop/up loads'", "--constraint node.hostname==node2")
    c.until(lambda: tasks(lab, "files") == ["node2"])
    assert "/srv/shop/up loads is copied only on request" in move(c, "node2", "node1", name="files", succeeds=False)
    move(c, "node2", "node1", "--copy-binds", name="files")
    assert_has_all_rows(lab, c, "node1", "files", "'/srv/shop/up loads'")
    assert lab.sh("node1", "ls -A /srv/shop") == "up loads" and lab.sh("node2", "ls -A /srv/shop").startswith(
        "up loads.old-"
    )
    lab.sh("node1", "docker service rm files")


def test_a_decommission_is_refused_until_it_may_move_the_data(lab, c):
    lab.sh("node1", "docker service update -d --no-resolve-image --constraint-add node.role==worker db")
    assert (
        "without its data" in c.do("decommission", ["node3"], state="failed", accept_downtime=True, force=True)["error"]
    )
    assert_settled(lab, c, "node3")
    c.cli("node", "drain", "node3", "--accept-downtime")
    assert tasks(lab, "db") == []
    print(c.cli("node", "decommission", "node3", "--yes", "--move-data", "--wipe").stderr)
    assert_settled(lab, c, "node2")
    assert product.leftovers(lab, "node3") == {} and lab.sh("node3", "ls " + VOLUMES, check=False) == ""


def test_a_replace_moves_a_database_that_a_label_pins_and_keeps_other_data(lab, c):
    c.cli("node", "label", "node2", "db=true")
    c.do("update", ["node2"])
    lab.sh("node1", "docker service update -d --no-resolve-image --constraint-add node.labels.db==true db")
    create(lab, "agent", "src=agent", "--mode global")
    create(lab, "idle", "src=idle", "--constraint node.labels.db==true")
    c.until(lambda: tasks(lab, "agent") + tasks(lab, "idle") == ["node1", "node2", "node2"])
    lab.sh("node1", "docker service scale -d idle=0")
    lab.sh("node1", "docker node update --label-add rack=7 node2")
    before = owners_spec(lab, "db")
    command = ["node", "replace", "node2", "--with", "node3", "--yes", "--level", "images"]
    lab.sh("node2", "docker create --name dump -v db:/from:ro box:1 /busybox true")
    assert "the container dump uses the volume db too" in c.cli(*command, code=65).stderr
    lab.sh("node2", "docker rm dump")
    said = c.cli(*command).stderr
    print(said)
    assert (
        json.loads(lab.sh("node1", "docker node inspect -f '{{json .Spec.Labels}}' node3")).items()
        >= {"db": "true", "rack": "7"}.items()
    )
    assert_settled(lab, c, "node3")
    assert owners_spec(lab, "db") == before and "agent, db.old-" in said and "idle.old-" in said
    kept = {path.split("/")[-3].partition("-")[0] for path in lab.sh("node2", f"ls {VOLUMES}/*/_data/rows").split()}
    assert kept >= {"agent", "db.old", "idle.old"}
    lab.sh("node1", "docker service scale -d idle=1")
    assert_has_all_rows(lab, c, "node3", "idle", VOLUMES + "/idle/_data")


def test_a_database_waits_for_a_machine_that_was_removed_as_dead_and_its_commission_deletes_no_volume(lab, c):
    lab.run("kill", "node3")
    c.until(lambda: lab.sh("node1", "docker node inspect -f '{{.Status.State}}' node3") == "down", 180)
    c.until(lambda: c.node("node3")["status"]["presence"] == "Disappeared", 180)
    done = c.cli("node", "decommission", "node3", "--force", "--i-have-powered-it-off", "--yes")
    assert "db stays down, because its volume db is on node3" in done.stderr
    lab.run("start", "node3")
    c.until(lambda: c.node("node3")["status"]["presence"] == "Discovered", 180)
    assert "--keep-existing" in json.dumps(c.do("commission", ["node3"], state="failed")["nodes"])
    c.do("commission", ["node3"], keep_existing=True)
    assert_settled(lab, c, "node3")


def test_the_decommission_of_all_nodes_keeps_the_data(lab, c):
    """The volumes of node3 are its owner's, since they were there before its last commission."""
    said = c.cli("node", "decommission", "node1", "node3", "--yes", "--force").stderr
    assert "node1: these volumes have content, and stay" in said
    assert lab.sh("node3", f"cd {VOLUMES}/db/_data; sha256sum -c sum") == "table: OK"
