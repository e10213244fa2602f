"""`node prune` says what it would delete, and deletes it."""

from working import do, said, stages_run, told


def test_the_plan_names_what_would_go_and_the_job_what_has_gone(cluster):
    cluster.double.orders(
        **{"*": ["garbage:m1:docker:2 images", "garbage:w1:docker:2 images", "garbage:m2:etcd:its history"]}
    )
    plan = said(cluster.cli("node", "prune", "--plan"))
    assert "m1, w1: docker would delete 2 images." in plan and "m2: etcd would delete its history." in plan
    assert not cluster.double.calls("prune")
    done = cluster.cli("node", "prune", "--services", "etcd", "--yes")
    assert done.returncode == 0 and "Freed: m2: etcd has deleted its history" in said(done), said(done)
    assert "images" not in said(done) and "warning" not in said(done)
    job = cluster.restart().job("last")
    assert ([one["node"] for one in job["freed"]], job["warnings"]) == (["m2"], [])
    assert told(cluster, "prune")["clusterctl_pruned"] == {name: ["etcd"] for name in ("m1", "m2", "m3")}


def test_all_replicas_of_the_registry_take_part_in_the_prune_of_one(cluster):
    settings = {
        "registry_provider": "distribution",
        "registry_vip": "192.0.2.201",
        "registry_address": "192.0.2.201:5000",
        "dtr_storage": "nfs",
        "dtr_nfs_url": "nfs://192.0.2.9/images",
    }
    cluster.send("PATCH", "/v1/globals", {"vars": settings}).ok()
    for name, capability in (("r1", "dtr-controller"), ("r2", "dtr-replica")):
        cluster.add(name, "service-worker", capabilities=[capability])
    cluster.commission("r1", "r2")
    assert stages_run(do(cluster, "prune", "r1")) == ["prune", "verify"]
    variables = told(cluster, "prune")
    assert (
        variables["clusterctl_replicas"]["distribution"] == ["r1", "r2"]
        and "docker" not in variables["clusterctl_pruned"]["r2"]
    )


def test_a_bad_choice_prunes_nothing(cluster):
    cluster.add("n1", "service-worker")
    for status, fields in (
        (400, {"services": ["dockre"]}),
        (400, {"services": []}),
        (400, {"nodes": []}),
        (400, {"selector": ""}),
        (404, {"nodes": ["w1"], "services": ["etcd"]}),
        (409, {"nodes": ["n1"]}),
    ):
        cluster.send("POST", "/v1/jobs", {"kind": "prune", **fields}).problem(status)
    assert cluster.cli("node", "prune").returncode == 64 and not cluster.double.calls("prune")
