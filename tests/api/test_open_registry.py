"""What a plan says before the open registry loses its last replica or its images."""

import pytest

pytestmark = pytest.mark.full


@pytest.fixture(name="site")
def cluster_with_a_registry(cluster):
    variables = {
        "registry_provider": "distribution",
        "registry_address": "10.0.0.101:5000",
        "registry_vip": "10.0.0.101",
        "dtr_storage": "nfs",
    }
    cluster.send("PATCH", "/v1/globals", {"vars": variables}).ok()
    add_replica(cluster, "r1", "dtr-controller")
    return cluster


def add_replica(cluster, name, capability):
    cluster.add(name, "service-worker")
    cluster.wait(cluster.submit("commission", nodes=[name], capabilities=[capability])["id"], "succeeded")


def warned(cluster, code, kind, nodes, **request):
    plan = cluster.send("POST", "/v1/jobs", {"kind": kind, "nodes": nodes, "dry_run": True, **request}).ok()["plan"]
    return [warning["message"] for warning in plan["warnings"] if warning["code"] == code]


def test_a_plan_warns_if_the_last_replica_goes(site):
    last = ["r1 is the last replica of the registry, so no node can pull its images afterwards"]
    assert warned(site, "last_replica", "decommission", ["r1"]) == last
    assert warned(site, "last_replica", "update", ["r1"], capabilities=["service-worker"]) == last
    assert not warned(site, "last_replica", "update", ["r1"]) and not warned(
        site, "last_replica", "decommission", ["w1"]
    )
    add_replica(site, "r2", "dtr-replica")
    assert not warned(site, "last_replica", "decommission", ["r2"])
    assert "are the last replicas" in warned(site, "last_replica", "decommission", ["r1", "r2"])[0]


def test_only_a_cleanup_at_the_level_images_names_the_images(site):
    site.double.orders(survey="image:r1:web")
    assert warned(site, "data_loss", "decommission", ["r1"], level="images", look=True) == [
        "the cleanup (level images) of r1 deletes 1 image of the registry (web)"
    ]
    assert not warned(site, "data_loss", "decommission", ["r1"], look=True)
