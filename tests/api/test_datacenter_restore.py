"""The order in which examples/datacenter is restored and recovered, with the stand-in for Ansible."""

import json

import pytest

from harness import TOP

OLD, CARRIERS = ["node1", "node2", "node3"], ["node4", "node5", "node6"]


@pytest.fixture(name="site")
def saved_datacenter(daemon):
    done = daemon.cli("apply", "-f", str(TOP / "examples" / "datacenter"), "--yes", timeout=120)
    assert done.returncode == 0, done.stdout + done.stderr
    daemon.wait(daemon.submit("backup")["id"], "succeeded")
    return daemon


def saved(site, playbook):
    text = (site.double.calls(playbook)[-1]["dir"] / "inventory.json").read_text()
    return json.loads(text, object_hook=lambda value: value.get("__ansible_unsafe", value))["all"]["vars"][
        "clusterctl_saved"
    ]


def steps(job):
    return "; ".join(" ".join([stage["name"], *stage["nodes"]]) for stage in job["stages"])


def test_a_failed_restore_of_ucp_keeps_the_other_managers_out_until_it_is_resumed(site):
    for name in ("n1", "n2"):
        site.add(name)
    site.double.orders(down=OLD, reinstall="fail-host:n1:ucp:wrong password")
    site.wait(site.submit("observe")["id"])
    job = site.wait(site.submit("restore", nodes=["n1", "n2"], from_backup="latest", powered_off=True)["id"], "failed")
    assert "wrong password" in job["error"] and "swarm" not in site.double.members()["n2"]["services"]
    assert site.double.calls("reinstall")[-1]["peers"] == ["n2", *CARRIERS, "node7"]
    site.double.orders(down=OLD)
    site.wait(site.send("POST", "/v1/jobs/%s/resume" % job["id"], {}).ok(202)["id"], "succeeded")
    assert site.double.playbooks()[-9:] == "site reinstall site reconnect site repair site verify keep_data".split()
    assert saved(site, "repair")["dtr"]["node"] in CARRIERS
    assert {site.lifecycle(name) for name in ["n1", "n2", *CARRIERS]} == {"Allocated"}


def test_a_recovery_restores_ucp_and_only_warns_of_the_registry(site):
    site.double.orders(down=OLD[:2], repair="fail-host:node4:dtr:no replica is healthy")
    job = site.wait(site.submit("recover", **{"from": "node3", "powered_off": True})["id"], "succeeded")
    assert (
        steps(job)
        == "assess node3; save node3; recover node3; reinstall node3; verify node3; repair node4 node5 node6;"
        " release-services node3"
    )
    assert "ucp" in saved(site, "reinstall")
    assert any("no replica is healthy" in warning["message"] for warning in job["warnings"])


@pytest.mark.full
def test_the_registry_alone_is_restored_on_a_fresh_machine(site):
    site.add("node8", "service-worker", capabilities=["dtr-replica"])
    job = site.wait(site.submit("restore", nodes=["node8"], from_backup="latest", powered_off=True)["id"], "succeeded")
    everybody = "node8 node4 node5 node6"
    assert (
        steps(job)
        == f"check node8; site node8; repair {everybody}; site {everybody}; verify {everybody}; release-services"
        f" {everybody}"
    )
    assert {site.lifecycle(name) for name in [*OLD, *CARRIERS, "node8"]} == {"Allocated"}
    assert "dtr" in site.node("node8")["status"]["applied"]["services"]
