"""What a prune keeps, which services stay down after a shutdown, and when etcd and networks count as filling."""

import os

import pytest
from swarm_world import Swarm, definition

from ansible.module_utils.clusterctl_disks import DataDisk
from ansible.module_utils.distribution_garbage import garbage_in, marks_by_tags, read_marks
from ansible.module_utils.etcd_quota import quota_findings
from ansible.module_utils.swarm.drain.shutdown import staying_down
from ansible.module_utils.swarm.looks.stock import filling_networks

DRY_RUN = """app
app: marking manifest list
app: marking blob amd64
manifest eligible for deletion: amd64
manifest eligible for deletion: old
manifest eligible for deletion: signature
team/web
manifest eligible for deletion: rollback-arm64
manifest eligible for deletion: rollback

2 blobs marked, 9 blobs and 5 manifests eligible for deletion
""" + "".join(
    "blob eligible for deletion: %s\n" % name
    for name in "old signature rollback rollback-arm64 shared only-old arm orphan".split()
)
MANIFESTS = {
    "amd64": {"layers": [{"digest": "shared", "size": 5}]},
    "old": {"layers": [{"digest": "shared", "size": 5}, {"digest": "only-old", "size": 7}]},
    "signature": {"subject": {"digest": "amd64"}},
    "rollback": {"manifests": [{"digest": "rollback-arm64"}]},
    "rollback-arm64": {"layers": [{"digest": "arm", "size": 1}]},
}


def test_the_registry_keeps_platforms_signatures_and_what_services_name_by_digest():
    garbage = garbage_in(read_marks(DRY_RUN), {"rollback"}, lambda one: MANIFESTS[one[1]])
    assert garbage.manifests == [("app", "old")] and garbage.blobs == {"old": 0, "only-old": 7, "orphan": 0}
    assert ("team/web", "rollback-arm64") in garbage_in(
        read_marks(DRY_RUN), set(), lambda one: MANIFESTS[one[1]]
    ).manifests


@pytest.mark.parametrize(
    "tags, digests, needed, containerd, goes",
    [
        (["nginx:1"], ["nginx@sha256:a"], [], False, True),
        ([], [], [], False, False),
        ([], ["r:5000/web@sha256:a"], ["r:5000/web:1@sha256:b"], False, True),
        ([], ["r:5000/web@sha256:a"], ["r:5000/web:1@sha256:a"], False, False),
        (["nginx:latest"], ["nginx@sha256:a"], ["docker.io/library/nginx"], False, False),
        (["built:1"], [], [], False, False),
        (["nginx:1", "mine:1"], ["nginx@sha256:a"], [], False, False),
        (["built:1"], ["built@sha256:a"], [], True, False),
        (["r:5000/web:1"], ["r:5000/web@sha256:a"], [], True, False),
        ([], ["r:5000/web@sha256:a"], [], True, True),
        (["web:1@sha256:a"], ["web@sha256:a"], ["web:1@sha256:b"], True, True),
        (["web:1@sha256:a"], ["web@sha256:a"], ["web:2@sha256:a"], True, False),
        (["web:1@sha256:a", "mine:1"], ["web@sha256:a"], [], True, False),
        ([], ["sha256:i"], [], True, False),
        ([], ["<none>@<none>"], [], False, False),
        (["mirantis/ucp-agent:3"], ["mirantis/ucp-agent@sha256:a"], [], False, False),
    ],
)
def test_an_engine_loses_only_images_that_nobody_needs_and_that_can_be_pulled_again(
    plugin, tags, digests, needed, containerd, goes
):
    kept, image = plugin("modules", "docker_prune").reasons_to_keep, {
        "Id": "sha256:i",
        "RepoTags": tags,
        "RepoDigests": digests,
    }
    assert bool(kept([image], set(), set(), needed, containerd)) is not goes
    assert kept([image], {"sha256:i"}, set(), needed, containerd) and kept(
        [image], set(), {"sha256:i"}, needed, containerd
    )


def test_a_prune_that_deletes_nothing_warns_only_of_unused_images(plugin):
    module = plugin("modules", "docker_prune")
    (warning,) = module.with_kept([], [module.ONLY_HERE, module.NEEDED, module.ONLY_HERE])
    assert (
        warning["message"]
        == "docker keeps 3 images: 1 needed by a container or a service, 2 that may be in no registry"
    )
    assert warning["code"] == "not_pruned" and not module.with_kept([], [module.NEEDED])


@pytest.mark.parametrize(
    "tagged, goes", [({"current"}, True), (set(), False), ({"current", ""}, False), ({"converted"}, False)]
)
def test_a_repository_loses_manifests_only_if_all_its_tags_are_understood(tagged, goes):
    output = (
        "app\napp: marking manifest current \napp: marking manifest old \napp: marking blob shared\napp: marking blob"
        " only-old\nnew\nnew: marking manifest by-digest \nnew: marking blob shared\nblob eligible for deletion:"
        " orphan\n"
    )
    garbage = garbage_in(marks_by_tags(output, {"app": tagged, "new": set()}.get), set(), lambda one: MANIFESTS[one[1]])
    assert (garbage.manifests, set(garbage.blobs)) == (
        ([("app", "old")], {"old", "only-old", "orphan"}) if goes else ([], {"orphan"})
    )


def test_many_untagged_images_are_counted_by_their_repository(plugin):
    manifests = [("app", "sha256:%d" % number) for number in range(8)] + [("web", "sha256:9")]
    assert (
        plugin("modules", "distribution_prune").images_in_words(manifests)
        == "9 untagged images in 2 repos (app: 8, web: 1)"
    )


def with_volume(source="db", **mount):
    return {
        "ContainerSpec": {"Image": "v1", "Mounts": [{"Type": "volume", "Source": source, "Target": "/data", **mount}]}
    }


@pytest.mark.parametrize(
    "template, place, named",
    [
        ({}, "a", False),
        (with_volume(), "a", True),
        (with_volume(), "b", False),
        ({"Placement": {"Constraints": ["node.hostname==a"]}}, "a", True),
        ({"replicas": 0}, "a", True),
    ],
)
def test_a_shutdown_names_the_services_that_need_a_paused_node(template, place, named):
    swarm = Swarm("a", "b")
    swarm.nodes["a"]["Spec"]["Availability"] = "pause"
    found = staying_down([swarm.create(definition(**{"replicas": 1, **template}), place)], list(swarm.nodes.values()))
    assert ["paused node" in one["message"] for one in found] == [True] * named


def test_the_ingress_network_counts_nodes_services_and_running_tasks():
    network = {
        "Id": "n",
        "Name": "ingress",
        "Driver": "overlay",
        "Ingress": True,
        "IPAM": {"Config": [{"Subnet": "10.0.0.0/24"}]},
    }
    services = [{"Endpoint": {"VirtualIPs": [{"NetworkID": "n"}]}}] * 50
    tasks = [
        {"Status": {"State": state}, "NodeID": "a", "NetworksAttachments": [{"Network": {"ID": "n"}}]}
        for state in ["running", "failed"] * 100
    ]
    assert not filling_networks([network], services, tasks, 52)
    assert (
        filling_networks([network], services, tasks, 53)[0]["message"]
        == "the network ingress uses 203 of its 253 addresses"
    )


def test_etcd_warns_from_four_fifths_of_its_quota():
    assert (
        not quota_findings({"size": 79 << 20}, 100 << 20)
        and "100 MiB" in quota_findings({"size": 80 << 20}, 100 << 20)[0]["message"]
    )


@pytest.mark.parametrize(
    "inodes, free, codes",
    [(100000, 5000, []), (100000, 4999, ["disk_space"]), (100000, 255, ["disk_full"]), (0, 0, [])],
)
def test_few_inodes_are_a_warning_before_they_are_a_fault(tmp_path, monkeypatch, inodes, free, codes):
    monkeypatch.setattr(
        os,
        "statvfs",
        lambda path: os.statvfs_result((4096, 4096, 10**7, 10**7, 10**7, inodes, free, free, 0, 255)),
    )
    assert [one["code"] for one in DataDisk("none.service", str(tmp_path)).findings(1)] == codes


@pytest.mark.parametrize(
    "unit, offered", [("docker.service", True), ("etcd.service", True), ("clusterctl-volplugin-etcd.service", False)]
)
def test_the_hint_for_little_space_names_a_prune_only_for_its_services(tmp_path, unit, offered):
    assert (DataDisk(unit, str(tmp_path)).little_space(1 << 40)[0]["remedy"] == "prune") is offered
