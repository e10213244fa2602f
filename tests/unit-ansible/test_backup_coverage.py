"""Which data of a service a backup takes, as a quick look at a swarm in memory reports it."""

import types

import pytest
from ansible.module_utils.swarm.backup.choice import BackupChoice
from data_world import NFS, bind, volume
from test_look_data import holding, look, three_nodes  # pylint: disable=unused-import

SKIP, BINDS = "clusterctl.backup-skip", "clusterctl.backup-binds"


def row_of(swarm, mounts, labels=None, **seen):
    swarm.add("db", "a", container={"Mounts": mounts}, labels=labels)
    found = look(swarm, a=dict(holding(), **seen))
    assert "data_failure" not in found
    return next(iter(found["to_back_up"]), None)


@pytest.mark.parametrize(
    "path", ["/srv/uploads", "/opt/app", "/var/lib/postgresql", "/etc/letsencrypt", "/usr/local/data", "/library"]
)
def test_a_written_bind_mount_is_taken(swarm, path):
    assert row_of(swarm, [bind(path)])["takes"] == [path]


@pytest.mark.parametrize("path", ["/", "/etc", "/var/log/nginx", "/var/lib/docker/volumes", "/usr/bin/docker", "/tmp/"])
def test_a_folder_of_the_host_is_left_out_and_lacks_nothing(swarm, path):
    row = row_of(swarm, [bind(path)])
    assert not row["takes"] and not row["lacks"] and "the host's own" in row["left_out"]


@pytest.mark.parametrize("mount", [bind("/var/run/docker.sock"), bind("/srv/site", ReadOnly=True), bind("/proc")])
def test_a_service_that_writes_nothing_has_no_row(swarm, mount):
    assert row_of(swarm, [mount]) is None


@pytest.mark.parametrize(
    "labels, takes",
    [
        ({}, ["/srv/Media", "data"]),
        ({SKIP: "/x, /Media/"}, ["data"]),
        ({SKIP: "data"}, ["/srv/Media"]),
        ({BINDS: "false"}, ["data"]),
        ({BINDS: "true"}, ["/srv/Media", "/var/log", "data"]),
        ({"clusterctl.backup": "false"}, []),
        ({"clusterctl.leave-data": "true"}, []),
    ],
)
def test_labels_choose_among_the_mounts(swarm, labels, takes):
    row = row_of(swarm, [volume(), bind("/srv/Media", Target="/Media"), bind("/var/log", Target="/logs")], labels)
    assert (row["takes"], row["lacks"]) == (takes, "")


@pytest.mark.parametrize("mounts", [[], [volume()]])
def test_an_anonymous_volume_is_lacking_until_its_hint_is_followed(swarm, mounts):
    anonymous = {"anonymous": {"db": ["/var/lib/postgresql"]}}
    row = row_of(swarm, mounts, **anonymous)
    assert "anonymous volume at /var/lib/postgresql" in row["lacks"]
    params = {"storage": {"a": dict(holding(), **anonymous)}, "services": [], "hosts": {"a": "a"}, "not_due": []}
    assert BackupChoice(swarm, types.SimpleNamespace(params=params)).choose()["lacks"] == {"db": row["lacks"]}
    key, value = row["hint"].split()[-1].split("=")
    swarm.services["db"]["Spec"]["Labels"][key] = value
    (row,) = look(swarm, a=dict(holding(), **anonymous))["to_back_up"]
    assert (row["lacks"], len(row["takes"])) == ("", len(mounts))


def test_shared_storage_is_lacking(swarm):
    row = row_of(swarm, [volume(), volume("files", Target="/files", **NFS)], {"clusterctl.backup-every": "1h"})
    assert (row["takes"], row["lacks"], row["every"]) == (
        ["data"],
        "the volume files, which is on shared storage",
        "1h",
    )
