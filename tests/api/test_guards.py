"""Work that changes little is planned as such: a manager's new address, and an upgrade to the installed version."""

from test_drift import reasons


def stages(job):
    return [stage["name"] for stage in job["stages"]]


def test_the_hosts_files_follow_a_manager_that_moved(cluster):
    assert cluster.cli("node", "move", "w1", "192.0.2.202").returncode == 0
    assert reasons(cluster, "Drifted") == {}, "no other node lists a worker"
    cluster.wait(cluster.submit("update", nodes=["w1"])["id"], "succeeded")
    assert cluster.cli("node", "move", "m3", "192.0.2.201").returncode == 0
    cluster.restart()
    assert reasons(cluster, "Drifted") == dict.fromkeys(
        ["m1", "m2", "w1"], "differs from what was applied: address of m3 in /etc/hosts"
    )
    cluster.wait(cluster.submit("update", nodes=["m1"], services=["etcd"])["id"], "succeeded")
    assert "m1" in reasons(cluster, "Drifted")
    job = cluster.wait(cluster.submit("update", nodes=["m1", "m2", "w1"])["id"], "succeeded")
    assert "drain" not in stages(job) and reasons(cluster, "Drifted") == {}


def test_an_upgrade_to_the_installed_version_only_records_it(cluster):
    done = cluster.cli("service", "upgrade", "docker", "--version", "20.10", "--yes")
    assert done.returncode == 0 and "nothing to do on m[1-3], w1" in done.stdout + done.stderr
    assert stages(cluster.job("last")) == ["verify"]
    assert cluster.get("/v1/globals").ok()["vars"]["docker_version"] == "20.10"
    assert reasons(cluster, "Drifted") == {}


def test_an_upgrade_with_nothing_to_do_hides_no_drift(cluster):
    cluster.send("PATCH", "/v1/globals", {"vars": {"docker_log_max_size": "10m"}}).ok()
    cluster.wait(cluster.submit("service-upgrade", services=["docker"], version="20.10")["id"], "succeeded")
    assert set(reasons(cluster, "Drifted").values()) == {"differs from what was applied: variable docker_log_max_size"}
