"""`cluster adopt` on the command line and in REST, and the rules for adopted nodes."""

import json

import pytest

from adopting import look, member, put_members, tour_of_adoption
from bare import Bare, fingerprint
from contract import Contract
from joining import host_key

OPTIONS = {"log-driver": "local", "log-opts": {"max-size": "7m"}, "max-concurrent-downloads": 5, "mtu": 1400}
ENGINE = {"docker_data_root": "/srv/docker", "docker_daemon_options": OPTIONS, "docker_version": "20.10.24"}
NAMES = ("m1", "m2", "m3", "w1", "w2")


def by_hand(daemon, **changes):
    """Makes m[1-3] and w[1-2] at 198.51.100.1-5."""
    nodes = {
        name: member(name, f"198.51.100.{i + 1}", host_key=host_key(i + 1), described={"vars": ENGINE})
        for i, name in enumerate(NAMES)
    }
    put_members(daemon, {name: {**node, **changes.get(name, {})} for name, node in nodes.items()})
    return daemon


def run(daemon, *words, code=0):
    done = daemon.cli(*words, env={"COLUMNS": "80"})
    assert done.returncode == code, done
    return done.stdout + done.stderr


def adopt(daemon, *more, code=0):
    return run(daemon, "cluster", "adopt", "198.51.100.1", "--yes", *more, code=code)


def global_vars(daemon):
    return daemon.get("/v1/globals").ok()["vars"]


def conditions(daemon, name):
    return [one["type"] for one in daemon.node(name)["status"]["conditions"]]


def test_a_swarm_is_adopted_as_it_is_and_a_missing_member_later(daemon):
    by_hand(
        daemon,
        w1={
            "availability": "drain",
            "labels": {"zone": "a", "no label!": "x"},
            "described": {"vars": dict(ENGINE, docker_version="24.0.7")},
        },
        m2={"described": {"vars": ENGINE, "needs": [{"variable": "swarm_unlock_key", "why": "autolock is on"}]}},
    )
    daemon.send("PATCH", "/v1/globals", {"vars": {"service_vip": "198.51.100.100"}}).ok()
    daemon.add("m3", addr="198.51.100.3", labels={"rack": "r1"})
    daemon.double.orders(down=["w2"], verify="unhealthy:m3:docker:the disk is full")
    shown = adopt(daemon, "--plan")
    print(shown)
    assert max(map(len, shown.splitlines())) <= 80 and len(daemon.get("/v1/nodes").ok()["nodes"]) == 1
    for words in (
        "docker_data_root=/srv/docker",
        "zone=a",
        "docker_version=24.0.7",
        fingerprint(4),
        "swarm_unlock_key",
        "etcd_provider=clusterctl",
        "service_vip=198.51.100.100",
        "No route to host",
        "no label!",
    ):
        assert words in " ".join(shown.split())
    assert "the disk is full" in " ".join(adopt(daemon).split())
    assert daemon.double.playbooks() == ["adopt", "verify"]
    assert global_vars(daemon) == {
        "docker_data_root": "/srv/docker",
        "docker_daemon_options": OPTIONS,
        "etcd_provider": "none",
    }
    for name in NAMES[:4]:
        status = daemon.node(name)["status"]
        assert (status["lifecycle"], status["applied"]["services"], status["conditions"]) == (
            "Allocated",
            ["base", "docker", "swarm"],
            [],
        )
        assert status["adopted"]
    worker = daemon.node("w1")
    assert (worker["spec"]["labels"], worker["spec"]["versions"], worker["spec"]["ssh"]["host_key"]) == (
        {"zone": "a"},
        {"docker": "24.0.7"},
        host_key(4),
    )
    assert worker["spec"]["availability"] == worker["status"]["applied"]["availability"] == "drain"
    assert (
        daemon.node("m3")["spec"]["labels"] == {"rack": "r1"}
        and not daemon.node("m3")["status"]["services"]["docker"]["healthy"]
    )
    assert daemon.double.variables("adopt")["w1"]["clusterctl_note"]["labels"] == {"zone": "a"}
    assert "No further member" in adopt(daemon, code=1)
    daemon.double.orders()
    job = json.loads(daemon.cli("cluster", "adopt", "m1", "--yes", "-o", "json").stdout)
    assert (job["state"], [node["name"] for node in job["nodes"]]) == ("succeeded", ["w2"])
    assert "nothing to adopt" in adopt(daemon)
    assert "Adopted:" in run(daemon.restart(), "node", "inspect", "w2")


@pytest.mark.full
def test_work_goes_on_while_a_manager_is_not_adopted(daemon):
    by_hand(daemon).double.orders(describe="unreachable:m3:root@198.51.100.3: Permission denied (publickey).")
    assert "USER@ADDRESS" in adopt(daemon)
    daemon.double.orders(survey="volume:w2:data")
    run(daemon, "node", "update", "--yes")
    for step in ("enter", "exit"):
        run(daemon, "node", "maintenance", step, "m2")
    daemon.add("m4", "service-master")
    assert (
        daemon.send("POST", "/v1/jobs", {"kind": "commission", "nodes": ["m4"], "dry_run": True}).ok()["plan"][
            "quorum"
        ]["swarm"]["before"]
        == 3
    )
    daemon.commission("m4")
    assert (
        "adopted" not in daemon.node("m4")["status"]
        and "clusterctl_adopted" not in daemon.double.variables("site")["m4"]
    )
    assert (
        "m3"
        in daemon.send("POST", "/v1/jobs", {"kind": "decommission", "nodes": [*NAMES[:2], "m4", "w1", "w2"]}).problem(
            409, "last_manager"
        )["detail"]
    )

    shown = " ".join(run(daemon, "node", "decommission", "w2", "--plan").split())
    assert "leaves the engine" in shown and "level state deletes" not in shown
    assert "1 volume (data)" in " ".join(run(daemon, "node", "decommission", "w2", "--wipe", "--plan").split())
    assert "membership deletes nothing" in " ".join(
        run(daemon, "node", "decommission", "w2", "--wipe", "--level", "membership", "--yes", code=64).split()
    )
    run(daemon, "node", "decommission", "w2", "--wipe", "--yes")
    assert (
        daemon.double.variables("cleanup")["w2"]["clusterctl_existing"] == "wipe"
        and "adopted" not in daemon.node("w2")["status"]
    )
    daemon.add("w3")
    run(daemon, "node", "replace", "w1", "--with", "w3", "--wipe", "--yes")
    cleaned = daemon.double.variables("cleanup")["w1"]
    assert cleaned["clusterctl_adopted"] and "clusterctl_existing" not in cleaned


@pytest.mark.full
def test_the_later_work_is_done_only_on_request(daemon):
    by_hand(daemon).send("PATCH", "/v1/cluster", {"drift_policy": "auto"}).ok()
    adopt(daemon)
    assert not any(conditions(daemon, name) for name in NAMES) and len(daemon.get("/v1/jobs").ok()["jobs"]) == 1
    run(daemon, "cluster", "update", "--drift-policy", "ask")
    run(daemon, "global", "set", "etcd_provider=clusterctl")
    run(daemon, "node", "update", "--service", "etcd", "--yes")
    assert "availability" not in daemon.double.playbooks() and not any(conditions(daemon, name) for name in NAMES)
    run(daemon, "global", "set", "service_vip=198.51.100.100")
    run(daemon, "node", "update", "--yes")
    assert daemon.node("m3")["status"]["applied"]["services"] == ["base", "docker", "etcd", "ucarp", "swarm"]


@pytest.mark.full
@pytest.mark.parametrize("playbook", ["adopt", "verify"])
@pytest.mark.parametrize("way", ["goes on", "resume", "again"])
def test_an_adoption_survives_a_killed_daemon(daemon, playbook, way):
    by_hand(daemon).double.orders(**{playbook: "gate:stop"})
    found = look(daemon, "198.51.100.1")
    job = daemon.submit("adopt", adoption=found["id"])["id"]
    daemon.double.wait_gate("stop")
    daemon.send("POST", "/v1/jobs", {"kind": "adopt", "adoption": found["id"]}).problem(409, "duplicate")
    (daemon.kill if way == "goes on" else daemon.power_cut)()
    daemon.double.open_gate("stop")
    daemon.start().wait(job, "succeeded" if way == "goes on" else "interrupted")
    if way == "resume":
        run(daemon, "job", "resume", job, "--yes")
    elif way == "again":
        adopt(daemon)
    assert {
        node["name"]: node["status"]["lifecycle"] for node in daemon.get("/v1/nodes").ok()["nodes"]
    } == dict.fromkeys(NAMES, "Allocated")
    assert set(daemon.double.playbooks()) == {"adopt", "verify"} and not any(conditions(daemon, name) for name in NAMES)


@pytest.mark.full
def test_a_member_that_has_changed_since_the_look_fails_alone_and_is_not_cleaned(daemon):
    found = look(by_hand(daemon), "198.51.100.1")
    by_hand(daemon, w2={"services": {"base": "b", "docker": "d", "swarm": "rejoined"}})
    daemon.wait(daemon.submit("adopt", adoption=found["id"])["id"], "failed")
    assert (daemon.lifecycle("w1"), daemon.lifecycle("w2"), conditions(daemon, "w2")) == (
        "Allocated",
        "Unallocated",
        ["Failed"],
    )
    adopt(daemon)
    assert daemon.lifecycle("w2") == "Allocated" and set(daemon.double.playbooks()) == {"adopt", "verify"}


@pytest.mark.full
def test_the_cluster_of_a_lost_controller_keeps_its_name_and_its_notes_are_claims(daemon):
    note = {
        "host_group": "service-master",
        "labels": {"rack": "r9"},
        "vars": {
            "base_lock_wait": 7,
            "env": {"secret": "globals.x@1"},
            "ansible_host": "elsewhere",
            "base_min_free_mb": "much",
        },
    }
    ours = {
        "made_by": {"controller": "old", "cluster_name": "prod"},
        "note": note,
        "etcd": {"made_by_clusterctl": True, "own_authority": False},
        "vip": {"address": "198.51.100.100", "provider": "ucarp", "made_by_clusterctl": True},
        "cluster_vars": {"service_vip": "198.51.100.100"},
    }
    nodes = {name: member(name, f"198.51.100.{i + 1}", described=ours) for i, name in enumerate(NAMES[:3])}
    for name, node in nodes.items():
        node["services"].update(etcd="e" + name, ucarp="u")
    put_members(daemon, nodes)
    untrusted = json.loads(daemon.cli("cluster", "adopt", "198.51.100.1", "--plan", "-o", "json").stdout)
    assert (
        untrusted["globals"] == {"service_vip": "198.51.100.100"}
        and untrusted["members"][0]["note"] == note
        and untrusted["plan"]["stages"]
    )
    assert "not used without --trust-notes" in adopt(daemon, "--plan")
    shown = adopt(daemon, "--trust-notes")
    print(shown)
    assert shown.count("is not used") == 3 and "next: clusterctl cluster rotate etcd-ca" in shown
    assert (
        global_vars(daemon) == {"service_vip": "198.51.100.100", "base_lock_wait": 7}
        and daemon.get("/v1/cluster").ok()["name"] == "prod"
    )
    assert daemon.node("m1")["spec"]["labels"] == {"rack": "r9"} and "adopted" not in daemon.node("m1")["status"]
    assert "level state deletes" in run(daemon, "node", "decommission", "m3", "--plan")


@pytest.mark.full
def test_bad_input_gets_one_line_and_changes_nothing(cluster):
    before = cluster.get("/v1/nodes").body
    for body, code in (
        ({}, "no_addr"),
        ({"address": "-oProxyCommand=x"}, "bad_addr"),
        ({"address": "m1", "ssh_port": 0}, "bad_ssh_port"),
        ({"address": "m1", "adress": 1}, "unknown_key"),
        ({"address": ["m1"]}, "wrong_type"),
    ):
        cluster.send("POST", "/v1/adoptions", body).problem(400, code)
    cluster.send("POST", "/v1/jobs", {"kind": "adopt", "nodes": ["m1"]}).problem(400, "adopt_form")
    cluster.send("POST", "/v1/jobs", {"kind": "adopt", "adoption": "x"}).problem(404, "no_such_adoption")
    cluster.send("POST", "/v1/jobs", {"kind": "adopt", "adoption": look(cluster, "m1")["id"]}).problem(
        409, "nothing_to_adopt"
    )
    other = {"state": "active", "manager": True, "node_id": "a", "members": [{"id": "a", "role": "manager"}]}
    put_members(
        cluster,
        {
            name: member(name, f"198.51.100.{i + 1}", described={"swarm": swarm})
            for i, (name, swarm) in enumerate(
                {
                    "wa": other,
                    "wb": {"state": "locked"},
                    "wc": {"state": "inactive"},
                    "wd": {"state": "active", "manager": True, "error": "no leader"},
                }.items()
            )
        },
    )
    for words, code, said in (
        (["198.51.100.1"], 65, "another swarm"),
        (["198.51.100.2"], 65, "docker swarm unlock"),
        (["198.51.100.3"], 65, "in no swarm"),
        (["198.51.100.4"], 65, "no leader"),
        (["198.51.100.9"], 65, "No route"),
        (["w1"], 65, cluster.node("m1")["spec"]["addr"]),
        (["198.51.100.1-3"], 64, "one manager"),
        (["m1", "-i", "key"], 64, "USER@m1"),
        (["m1", "--ssh-port", "0"], 64, "65535"),
    ):
        shown = " ".join(run(cluster, "cluster", "adopt", *words, "--yes", code=code).split())
        assert said in shown and shown.count("error: ") == 1
    assert "--yes" in run(cluster, "cluster", "adopt", "m1", code=64) and cluster.get("/v1/nodes").body == before


@pytest.mark.full
def test_one_command_installs_the_key_with_one_password_and_adopts(stopped):
    bare = Bare(stopped)
    for number, name in enumerate(("m1", "w1"), 1):
        bare.put(number, password="s3cret", facts={"host_name": name, "serial": "S-" + name})
    put_members(stopped.start(), {name: member(name, f"127.0.1.{i + 1}") for i, name in enumerate(("m1", "w1", "w2"))})
    assert fingerprint(1) in bare.cli("cluster", "adopt", "ops@127.0.1.1", "--plan") and not bare.seen(1, 2)
    terminal = bare.in_terminal("cluster", "adopt", "ops@127.0.1.1")
    for question, times, answer in (
        ("Log in to this machine?", 1, "y"),
        ("Password of ops: ", 1, "s3cret"),
        ("Log in to this machine?", 2, "y"),
        ("Adopt m1, w1?", 1, "y"),
    ):
        terminal.wait_for(lambda said, question=question, times=times: said.count(question) == times, question)
        terminal.press(answer + "\n")
    assert terminal.end() == 0, terminal.said
    terminal.close()
    print(terminal.said)
    assert terminal.said.count("Password of") == 1 and "silent: 127.0.1.3" in terminal.said
    assert {
        node["name"]: (node["status"]["lifecycle"], node["spec"]["ssh"]["user"])
        for node in stopped.get("/v1/nodes").ok()["nodes"]
    } == dict.fromkeys(("m1", "w1"), ("Allocated", "clusterctl"))


@pytest.mark.full
def test_two_hundred_members_fit_on_one_screen(daemon):
    put_members(
        daemon,
        {
            name: member(name, f"198.51.100.{i + 1}", described={"vars": ENGINE})
            for i, name in enumerate(["m1", "m2", "m3"] + [f"w{number}" for number in range(1, 198)])
        },
    )
    shown = adopt(daemon, "--plan")
    assert "w[1-197]" in shown and len(shown.splitlines()) < 35, shown
    adopt(daemon)
    assert len(run(daemon, "node", "ls", "--filter", "status=allocated", "-q").split()) == 200


@pytest.mark.full
def test_the_answers_are_as_described(cluster):
    tour_of_adoption(cluster)
    contract = Contract(cluster.get("/openapi.json").json)
    for address in ("m1", "w1"):
        assert contract.check({"$ref": "#/components/schemas/Adoption"}, look(cluster, address), "") == []


def test_an_adopted_label_that_is_removed_from_the_record_leaves_the_swarm(daemon):
    adopt(by_hand(daemon, w1={"labels": {"zone": "a", "no label!": "x"}}))
    assert conditions(daemon, "w1") == []
    run(daemon, "node", "label", "w1", "zone-")
    daemon.wait(daemon.submit("update", nodes=["w1"])["id"], "succeeded")
    assert daemon.double.variables("labels")["w1"]["clusterctl_scheduler_labels"] == {
        "wanted": {},
        "given": {"zone": "a"},
        "new": True,
    }


def test_accounts_that_use_docker_on_all_managers_are_offered_and_the_commands_work(daemon):
    users = {"m1": ["ann", "ops", "a b"], "m2": ["ops", "a b"], "w1": []}
    put_members(
        daemon,
        {
            name: member(name, f"198.51.100.{number}", described={"docker_users": users[name]})
            for number, name in enumerate(users, 1)
        },
    )
    (offer,) = (work for work in look(daemon, "198.51.100.1")["later"] if work["code"] == "docker_users")
    assert daemon.cli("cluster", "adopt", "198.51.100.1", "--yes").returncode == 0
    assert daemon.get("/v1/docker-context").ok()["users"] == []
    for command in offer["hint"].split("`")[1::2]:
        done = daemon.cli(*command.split()[1:], *["--yes"] * ("update" in command))
        assert done.returncode == 0, done
    assert (
        daemon.get("/v1/docker-context").ok()["users"] == ["ops"]
        and "docker_users" in daemon.node("m2")["status"]["applied"]["services"]
    )
