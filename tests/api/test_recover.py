"""`cluster recover` with the stand-in for Ansible."""

import pytest

RECOVER = ("cluster", "recover", "--from", "m3", "--i-have-powered-it-off", "--skip-backup", "--yes")
REQUEST = {"from": "m3", "powered_off": True, "skip_backup": True}


def reasons(daemon, name):
    return {one["type"]: one["reason"] for one in daemon.node(name)["status"]["conditions"]}


def test_the_survivor_is_found_and_the_dead_are_removed(cluster):
    cluster.double.orders(down=["m1", "m2"])
    shown = cluster.cli("cluster", "recover").stdout
    for words in (
        "m3 has the newest data",
        "save",
        "one at a time",
        "--keep-existing",
        "clusterctl cluster recover --from m3 --i-have-powered-it-off",
    ):
        assert words in shown
    assert cluster.lifecycle("m1") == "Allocated"
    done = cluster.cli(*RECOVER)
    assert done.returncode == 0 and "commission two more managers" in done.stdout, done
    assert cluster.double.playbooks()[-4:] == ["assess", "recover", "verify", "keep_data"]
    assert cluster.double.calls("recover")[-1]["peers"] == ["w1"]
    assert [cluster.lifecycle(name) for name in ("m1", "m2", "m3")] == ["Decommissioned", "Decommissioned", "Allocated"]
    assert reasons(cluster, "m1") == {"NotCleaned": "removed by cluster recover without reaching it"} and not reasons(
        cluster, "m3"
    )
    assert "the majority of the managers answers" in cluster.cli(*RECOVER).stderr


@pytest.mark.full
def test_refusals_change_nothing(cluster):
    for orders, code, words in (
        ({"down": ["m1"]}, "majority_answers", "node decommission m1 --force"),
        (
            {"down": ["m1", "m2"], "assess": ["cut-off:m1", "cut-off:m2"]},
            "majority_answers",
            "the controller's network",
        ),
        ({"down": ["m1"], "assess": ["stopped:m2:etcd"]}, "majority_alive", "node update m2"),
        ({"down": ["m1"], "assess": ["locked:m2:swarm"]}, "majority_alive", "node unlock"),
        ({"down": ["m1", "m2", "m3"]}, "no_survivor", "--from-backup"),
    ):
        cluster.double.orders(**orders)
        answer = cluster.send("POST", "/v1/jobs", dict(REQUEST, kind="recover"))
        answer.problem(409, code)
        assert words in str(answer.json)
    assert not cluster.double.calls("recover") and cluster.lifecycle("m1") == "Allocated"


def test_bad_options_get_one_line(daemon):
    for options in (
        "--from m3 --yes",
        "--from m3 --from-backup 1 m4",
        "--from-backup 1",
        "m3",
        "--identity key",
        "--i-have-powered-it-off",
        "--from-backup 1 m4 --plan --passphrase-file /nonexistent/sesame",
    ):
        said = daemon.cli("cluster", "recover", *options.split())
        assert said.returncode == 64 and "sesame" not in said.stderr, said


@pytest.mark.full
@pytest.mark.parametrize("playbook, service", [("recover", "swarm"), ("recover", "etcd"), ("verify", "swarm")])
def test_an_interrupted_recovery_is_resumed(cluster, playbook, service):
    cluster.double.orders(down=["m1", "m2"], **{playbook: f"gate:go:{service}"})
    job = cluster.submit("recover", **REQUEST)["id"]
    cluster.double.wait_gate("go")
    cluster.power_cut()
    cluster.double.open_gate("go")
    cluster.start().wait(job, "interrupted")
    done = cluster.cli("job", "resume", job)
    assert done.returncode == 0, done
    assert sorted(cluster.double.members()) == ["m3", "w1"]
    assert cluster.lifecycle("m2") == "Decommissioned" and list(reasons(cluster, "m2")) == ["NotCleaned"]


@pytest.mark.full
def test_a_resume_is_refused_if_the_dead_have_returned(cluster):
    cluster.double.orders(down=["m1", "m2"], recover="fail:2")
    job = cluster.wait(cluster.submit("recover", **REQUEST)["id"], "failed")
    assert cluster.lifecycle("m1") == "Allocated"
    cluster.double.orders()
    assert cluster.cli("job", "resume", job["id"]).returncode == 1
    assert cluster.job("last")["reason"] == "still_running" and len(cluster.double.calls("recover")) == 1
