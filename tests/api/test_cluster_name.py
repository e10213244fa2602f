"""A cluster with nodes gets a new name, which reaches neither its nodes nor the folder of its backups."""

import shutil

import pytest

from copying import POLICY, back_up_and_copy, copy_to, run, s3_options, trial
from copying import empty_folder, key_file, s3_server  # pylint: disable=unused-import


def rename(cluster, name):
    run(cluster, 0, "cluster", "update", "--name", name)


def test_a_new_name_is_shown_and_no_playbook_gets_it(cluster):
    before = cluster.get("/v1/nodes").ok()["nodes"], cluster.get("/v1/inventory").ok()
    rename(cluster, "harbour")
    assert (cluster.get("/v1/nodes").ok()["nodes"], cluster.get("/v1/inventory").ok()) == before
    cluster.restart()
    assert cluster.get("/v1/cluster").ok()["name"] == cluster.get("/v1/status").ok()["cluster"] == "harbour"
    cluster.add("w2", "worker")
    cluster.commission("w2")
    given = "".join(path.read_text() for call in cluster.double.calls() for path in call["dir"].glob("*.json"))
    assert "clusterctl_cluster_name" in given and "harbour" not in given


@pytest.mark.skipif(not shutil.which("age"), reason="the program age is not installed")
@pytest.mark.parametrize("kind", ["folder", "s3"])
def test_a_renamed_cluster_finds_its_copied_backups(cluster, key, place, s3, kind):
    there = [place] if kind == "folder" else [s3.url, *s3_options(s3)]
    options = there + ["--allow-same-disk"] * (kind == "folder")
    rename(cluster, "harbour")
    folder = copy_to(cluster, key, *options)
    assert folder == "harbour-" + cluster.get("/v1/cluster").ok()["id"]
    archive = back_up_and_copy(cluster)[0]
    rename(cluster, "prod")
    assert copy_to(cluster, key, *options) == folder
    run(cluster, 0, *POLICY, "--to", "off")
    assert copy_to(cluster, key, *options) == folder
    (cluster.state_dir / "cluster-backups" / archive).unlink()
    run(cluster, 0, "cluster", "backups", "retrieve", archive.split(".")[0])
    assert (cluster.state_dir / "cluster-backups" / archive).exists()
    trial(cluster, 0, *there, "--identity", key)
