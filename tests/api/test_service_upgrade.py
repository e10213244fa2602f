"""`service ls` and `service upgrade`: one service, another version, in the order that the catalog says; nothing else is
touched.
"""

import json
import shutil

import pytest
import yaml

from harness import TOP
from test_drift import reasons
from test_one_service import ledger, narrowed


def upgrade(cluster, *words):
    return cluster.cli("service", "upgrade", *words, "--yes")


def versions(cluster, service):
    services = cluster.get("/v1/services").ok()["services"]
    return next(row["versions"] for row in services if row["name"] == service)


def test_the_services_and_their_versions(cluster):
    shown = cluster.cli("service", "ls").stdout.splitlines()
    assert shown[0].split() == ["NAME", "VERSION", "NODES", "HEALTHY", "MEMBERS"]
    assert [line.split()[0] for line in shown[1:]] == ["base", "docker", "etcd", "ucarp", "swarm"]
    assert shown[2].split() == ["docker", "20.10.24", "4", "4", "-"]
    assert shown[3].split() == ["etcd", "3.4.23", "3", "3", "3", "of", "3"]
    assert cluster.cli("service", "ls", "-q").stdout.split() == ["base", "docker", "etcd", "ucarp", "swarm"]


def test_one_service_gets_another_version_everywhere(cluster):
    begun, since = len(ledger(cluster)), len(cluster.double.calls())
    done = upgrade(cluster, "docker", "--version", "24.0.7")
    assert done.returncode == 0, done.stdout + done.stderr
    assert versions(cluster, "docker") == {"24.0.7": 4}
    changed = [
        entry
        for entry in ledger(cluster)[begun:]
        if entry["door"] not in ("check", "fetch", "verify", "backup", "handover")
    ]
    assert {(entry["service"], entry["door"]) for entry in changed} == {
        ("docker", "upgrade")
    }, "the others are left alone"
    assert [entry["host"] for entry in changed] == ["m2", "m3", "m1", "w1"], "managers one by one, then workers"
    calls = cluster.double.calls()[since:]
    assert all(narrowed(call) == ["docker"] for call in calls if call["playbook"] in ("upgrade", "verify"))
    assert "site" not in [call["playbook"] for call in calls]
    assert cluster.get("/v1/globals").ok()["vars"]["docker_version"] == "24.0.7", "nodes that come later get it, too"
    assert reasons(cluster, "Drifted") == {}
    assert {cluster.lifecycle(name) for name in ("m1", "m2", "m3", "w1")} == {"Allocated"}
    job = cluster.get("/v1/jobs?limit=1").ok()["jobs"][0]
    assert job["kind"] == "service-upgrade" and job["title"] == "upgrade docker to 24.0.7 on 4 nodes"


@pytest.mark.full
def test_a_node_that_comes_later_gets_the_version(cluster):
    assert upgrade(cluster, "docker", "--version", "24.0.7").returncode == 0
    cluster.add("w2", "service-worker")
    cluster.commission("w2")
    given = json.loads((cluster.double.calls("site")[-1]["dir"] / "inventory.json").read_text())
    assert (
        given["all"]["children"]["clusterctl_targets"]["hosts"]["w2"]["docker_version"]["__ansible_unsafe"] == "24.0.7"
    )


@pytest.mark.full
def test_what_fails_is_wanted_as_it_was_and_can_be_gone_on_with(cluster):
    cluster.double.orders(upgrade="fail-host:m3:docker:no space left on device")
    done = upgrade(cluster, "docker", "--version", "24.0.7")
    assert done.returncode == 1 and "no space left on device" in done.stdout
    assert versions(cluster, "docker") == {"24.0.7": 1, "20.10.24": 3}
    wanted = {name: cluster.node(name)["spec"]["versions"] for name in ("m1", "m2", "m3", "w1")}
    assert wanted == {"m1": {}, "m2": {"docker": "24.0.7"}, "m3": {}, "w1": {}}
    assert "docker_version" not in cluster.get("/v1/globals").ok()["vars"]
    assert reasons(cluster, "Drifted") == {}, "what is done stays"
    cluster.double.orders()
    done = cluster.cli("job", "resume", "last")
    assert done.returncode == 0, done.stdout + done.stderr
    assert versions(cluster, "docker") == {"24.0.7": 4}
    assert cluster.get("/v1/globals").ok()["vars"]["docker_version"] == "24.0.7"


@pytest.mark.parametrize(
    "body, status, words",
    [
        ({"services": ["docker"], "version": "19.03"}, 409, ["docker on m1 is 20.10.24, and 19.03 is older"]),
        ({"services": ["swarm"], "version": "24.0"}, 400, ["swarm has no selectable version", "docker, etcd"]),
        ({"services": ["dokcer"], "version": "24.0"}, 400, ["there is no service dokcer", "did you mean docker"]),
        ({"services": ["docker"], "version": 24.1}, 400, ["numbers lose digits"]),
        ({"services": ["docker"], "version": "latest"}, 400, ["latest", "begins with a number"]),
        ({"services": ["docker"], "version": "24 && reboot"}, 400, ["is not a version of docker"]),
        ({"services": ["docker"]}, 400, ["service upgrade NAME --version VERSION"]),
        ({"services": ["docker", "etcd"], "version": "24.0"}, 400, ["takes one service"]),
        ({"version": "24.0"}, 400, ["takes one service"]),
        (
            {"services": ["docker"], "version": "24.0", "host_group": "service-worker", "nodes": ["m1"]},
            400,
            ["does not apply to service-upgrade"],
        ),
        ({"services": ["docker"], "version": "24.0", "vars": {"docker_version": "25.0"}}, 400, ["docker_version"]),
    ],
)
def test_what_cannot_be_is_refused_before_anything_runs(cluster, body, status, words):
    before, calls = cluster.get("/v1/nodes").body, len(cluster.double.calls())
    answer = cluster.send("POST", "/v1/jobs", dict(body, kind="service-upgrade"))
    assert answer.status == status, answer.body
    assert all(word in answer.body for word in words), answer.body
    assert cluster.get("/v1/nodes").body == before and len(cluster.double.calls()) == calls


def test_the_command_line_refuses_in_one_line(cluster):
    done = upgrade(cluster, "docker", "--version", "19.03")
    assert (
        done.returncode == 65
        and "is 20.10.24, and 19.03 is older" in done.stderr
        and "hint: give 20.10.24 or a newer version" in done.stderr
    )
    assert upgrade(cluster, "docker").returncode == 64
    assert (
        cluster.cli("service", "upgrade", "docker", "--version", "24.0").returncode == 64
    ), "nobody is there to be asked"


def with_own_catalog(cluster, change):
    """The same daemon with another catalog."""
    place = cluster.directory / "own"
    shutil.copytree(TOP / "playbooks", place / "playbooks", symlinks=True)
    (place / "roles").symlink_to(TOP / "roles")
    path = place / "playbooks" / "catalog.yml"
    catalog = yaml.safe_load(path.read_text())
    for service in catalog["services"].values():
        if True in service:
            service["on"] = service.pop(True)
    change(catalog["services"])
    path.write_text(yaml.safe_dump(catalog, sort_keys=False))
    cluster.config["ansible"]["playbooks"] = str(place / "playbooks")
    return cluster.restart()


def test_a_tool_that_upgrades_the_managers_itself(workers):
    """Catalog: upgrade: cluster-then-workers. One command on one manager, then the workers within the budget."""
    with_own_catalog(
        workers, lambda services: services["docker"].update(upgrade="cluster-then-workers", disrupts="service")
    )
    workers.double.orders(upgrade={"do": "everywhere", "times": 1})
    begun = len(ledger(workers))
    done = upgrade(workers, "docker", "--version", "24.0.7", "--max-unavailable", "2")
    assert done.returncode == 0, done.stdout + done.stderr
    runs = {}
    for entry in ledger(workers)[begun:]:
        if entry["door"] == "upgrade":
            runs.setdefault(entry["run"], []).append(entry["host"])
    assert list(runs.values()) == [["m1"], ["w1", "w2"], ["w3", "w4"]]
    assert versions(workers, "docker") == {"24.0.7": 7}


@pytest.mark.full
def test_a_tool_that_stops_half_way(workers):
    with_own_catalog(
        workers, lambda services: services["docker"].update(upgrade="cluster-then-workers", disrupts="service")
    )
    done = upgrade(workers, "docker", "--version", "24.0.7")  # it changes only the first manager
    assert done.returncode == 1 and "docker has version 20.10.24, not 24.0.7" in done.stdout
    job = workers.job("last")
    assert {n["name"]: n["state"] for n in job["nodes"]} == {
        "m1": "succeeded",
        "m2": "failed",
        "m3": "failed",
        "w1": "untouched",
        "w2": "untouched",
        "w3": "untouched",
        "w4": "untouched",
    }
    workers.double.orders(upgrade={"do": "everywhere", "times": 1})
    done = workers.cli("job", "resume", "last")
    assert done.returncode == 0, done.stdout + done.stderr
    assert versions(workers, "docker") == {"24.0.7": 7}


def test_who_ran_a_tool_that_failed_is_looked_at_as_well(workers):
    with_own_catalog(
        workers, lambda services: services["docker"].update(upgrade="cluster-then-workers", disrupts="service")
    )
    workers.double.orders(upgrade="fail-host:m1:docker:no space left on device")
    done = upgrade(workers, "docker", "--version", "24.0.7")
    job = workers.job("last")
    assert done.returncode == 1 and f"clusterctl job resume {job['id']}" in job["hint"]
    assert "m1" in job["error"] and "no space left on device" in job["error"]
    given = json.loads((workers.double.calls("verify")[-1]["dir"] / "inventory.json").read_text())
    assert set(given["all"]["children"]["clusterctl_targets"]["hosts"]) == {"m1", "m2", "m3"}


def test_no_minor_version_is_left_out_where_that_counts(cluster):
    with_own_catalog(cluster, lambda services: services["etcd"].update(steps="minor"))
    done = upgrade(cluster, "etcd", "--version", "3.6")
    assert done.returncode == 65 and "etcd on m1 is 3.4.23, and 3.6 skips 3.5" in done.stderr
    assert "clusterctl service upgrade etcd --version 3.5" in done.stderr
    assert upgrade(cluster, "etcd", "--version", "3.5").returncode == 0


def test_the_installed_package_is_no_offer_while_only_one_node_has_listed_its_packages(cluster):
    cluster.double.orders(verify=["offered:docker:20.10.24-3", "installed:docker:20.10.24-3"])
    assert cluster.cli("node", "verify", "m1").returncode == 0
    assert next(row["offered"] for row in cluster.get("/v1/services").ok()["services"] if row["name"] == "docker") == []
    assert "nothing to do" in upgrade(cluster, "docker").stderr


def test_an_upgrade_without_a_version_takes_the_newest_on_offer_once(cluster):
    assert "service ls --refresh" in cluster.cli("service", "upgrade", "docker", "--plan").stderr
    cluster.double.orders(verify=["offered:docker:24.0.7-1", "installed:docker:20.10.24-3"])
    assert cluster.cli("service", "upgrade", "docker", "--yes").returncode == 0
    cluster.double.orders()
    assert cluster.cli(
        "service", "upgrade", "docker", "-g", "worker", "--version", "25", "--plan", "-q"
    ).stdout.split() == ["w1"]
    done = cluster.cli("service", "upgrade", "docker", "--yes")
    assert (
        done.returncode,
        "nothing to do" in done.stderr,
        cluster.get("/v1/globals").ok()["vars"]["docker_version"],
    ) == (0, True, "24.0.7-1")
