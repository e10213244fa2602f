"""The registry comes back in the way that loses least, and each version gets the flags that keep its tags."""

import pytest

import dtr_world
from ansible.module_utils import dtr_converge, dtr_restore, dtr_storage
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.dtr_registry import Replica

SAVED, OTHER = "0123456789ab", "ba9876543210"
NFS = {"storage": "nfs", "nfs_url": "nfs://10.0.0.9/images"}


class World(dtr_world.World):
    """`volumes` are named as UCP lists them, and `given` holds the words of each command."""

    def __init__(self):
        super().__init__()
        self.volumes, self.given, self.made_volumes = [], [], []

    def tool(self, version, words):
        self.given.append(words)
        return super().tool(version, [words[0].replace("-", "_")] + words[1:])

    def emergency_repair(self, version, flags, broken):
        if not broken:
            self.replicas.clear()
            self.add(flags["--existing-replica-id"], "n2", version=version)

    def restore(self, version, flags, broken):
        assert not self.replicas, "the vendor's tool refuses to restore beside old replicas"
        self.add(flags["--replica-id"], flags["--ucp-node"], version=version, healthy=not broken)

    def call(self, method, path):
        if method == "GET":
            return {"Volumes": [{"Name": name} for name in self.volumes]}
        if path.startswith("/volumes/"):
            self.volumes.remove(path[len("/volumes/") :])
        self.replicas = {
            number: one
            for number, one in self.replicas.items()
            if not path.startswith("/containers/") or number not in path
        }
        return None


@pytest.fixture(name="world")
def cluster(monkeypatch):
    world = World()
    world.connect(monkeypatch)
    monkeypatch.setattr(dtr_world.FakeUcp, "call", lambda _, method, path: world.call(method, path))
    monkeypatch.setattr(dtr_world.FakeEngine, "post", lambda _, path, body=None: world.made_volumes.append(body))
    return world


def repairer(world, tmp_path, saved=None, force=False, recovers=False, **settings):
    node = world.node("n1", tmp_path, **settings)
    node.module.params.update(
        saved={"version": "2.7.1", "member_id": SAVED, "storage": ""} if saved is None else saved,
        force=force,
        recovers=recovers,
        archive=str(tmp_path / "brought.tar"),
    )
    return node


def bring_back(node):
    """Returns the codes of the warnings."""
    answer = dtr_restore.repair(node)
    return [
        note["code"]
        for note in answer["notes"] + (dtr_restore.restore(node)["notes"] if answer["wants_archive"] else [])
    ]


def test_a_registry_with_a_healthy_replica_on_any_node_keeps_its_data(world, tmp_path):
    world.add(SAVED, "n1", healthy=False)
    world.add(OTHER, "n2")
    assert bring_back(repairer(world, tmp_path)) == [] and world.orders == []


def test_a_registry_that_asks_a_lost_manager_about_logins_is_reconfigured(world, tmp_path, monkeypatch):
    world.add(SAVED, "n1")
    monkeypatch.setattr(dtr_world.FakeWeb, "members", lambda _: {})
    bring_back(repairer(world, tmp_path, recovers=True))
    assert [words[:3] for words in world.given] == [["reconfigure", "--ucp-url", "https://10.0.0.1"]]


def test_a_replica_with_its_volumes_is_repaired_before_the_backup_is_used(world, tmp_path):
    world.volumes = [
        "n2/dtr-rethink-" + OTHER,
        "n1/dtr-rethink-000000000001",
    ]  # An earlier repair has dropped the second one.
    assert bring_back(repairer(world, tmp_path, others={OTHER: "n2"})) == ["dtr_repaired"]
    assert [words[3:] for words in world.given] == [["--existing-replica-id", OTHER, "--yes"]]


@pytest.mark.parametrize(
    "version, faults, reason",
    [("2.7.1", {"emergency_repair": "corrupt"}, "corrupt"), ("2.5.3", {}, "has no emergency-repair")],
)
def test_only_force_gives_up_volumes_that_cannot_be_repaired_and_it_keeps_the_images(
    world, tmp_path, version, faults, reason
):
    world.add(SAVED, "n1", healthy=False, version=version)
    world.volumes, world.faults = ["n1/dtr-rethink-" + SAVED, "n1/dtr-registry-" + SAVED, "n1/mine"], dict(faults)
    with pytest.raises(Problem, match=reason + ".*--force"):
        bring_back(repairer(world, tmp_path))
    assert len(world.volumes) == 3 and SAVED in world.replicas
    world.faults = dict(faults)
    assert "dtr_restored" in bring_back(repairer(world, tmp_path, force=True))
    assert world.volumes == ["n1/dtr-registry-" + SAVED, "n1/mine"] and "destroy" not in world.orders


def test_replicas_that_are_only_out_of_reach_get_no_second_registry_beside_them(world, tmp_path):
    world.add(OTHER, "n2")
    world.away.add("n2")
    with pytest.raises(Problem, match="does not reach those on n2"):
        bring_back(repairer(world, tmp_path, others={OTHER: "n2"}))
    assert world.orders == []


def test_a_recovery_of_the_managers_rebuilds_no_registry(world, tmp_path):
    world.volumes = ["n1/dtr-rethink-" + SAVED]
    with pytest.raises(Problem, match="cluster recover --from-backup"):
        bring_back(repairer(world, tmp_path, recovers=True, recorded=SAVED))
    assert world.orders == []


@pytest.mark.parametrize(
    "version, settings, flags",
    [
        ("2.4.8", NFS, ["--nfs-storage-url", NFS["nfs_url"]]),
        ("2.5.0", NFS, ["--dtr-storage-volume", dtr_storage.SHARE]),
        ("2.6.3", NFS, ["--dtr-storage-volume", dtr_storage.SHARE]),
        ("2.6.4", NFS, ["--nfs-storage-url", NFS["nfs_url"]]),
        ("2.9.27", {"volume": "/srv/images"}, ["--dtr-storage-volume", "/srv/images"]),
        ("2.5.3", {}, []),
        ("2.6.0", {"storage": "s3"}, ["--dtr-use-default-storage"]),
    ],
)
def test_a_released_backup_is_restored_with_the_storage_flag_that_keeps_the_tags(
    world, tmp_path, version, settings, flags
):
    bring_back(repairer(world, tmp_path, {"version": version, "member_id": SAVED}, **settings))
    (words,) = world.given
    assert (
        words[3:7] == ["--ucp-node", "n1", "--replica-id", SAVED]
        and words[13:] == flags
        and world.replicas[SAVED]["version"] == version
    )
    share = {
        "Name": dtr_storage.SHARE,
        "DriverOpts": {"type": "nfs", "o": "addr=10.0.0.9,rw,sync", "device": ":/images"},
    }
    assert world.made_volumes == ([share] if dtr_storage.SHARE in flags else [])


def test_a_replica_that_joins_gets_the_prepared_share(world, tmp_path):
    world.add(SAVED, "n2")
    restored = Replica(SAVED, "n2")
    restored.add(
        "dtr-registry",
        {"Image": "docker/dtr-registry:2.7.1", "Mounts": [{"Destination": "/storage", "Name": dtr_storage.SHARE}]},
    )
    dtr_converge.join(world.node("n1", tmp_path, **NFS), [restored])
    assert [volume["Name"] for volume in world.made_volumes] == [dtr_storage.SHARE]


@pytest.mark.parametrize(
    "saved, words",
    [
        ({}, "the backup holds none either"),
        ({"version": "2.7.1", "member_id": ""}, "--var dtr_replica_id=ID"),
        (
            {"version": "2.7.1", "member_id": SAVED, "storage": NFS["nfs_url"]},
            "were in nfs://10.0.0.9/images, but .* name the replica's own volume",
        ),
    ],
)
def test_a_backup_that_does_not_fit_says_what_to_give(world, tmp_path, saved, words):
    with pytest.raises(Problem, match=words):
        bring_back(repairer(world, tmp_path, saved))
    assert world.orders == []


def test_images_that_were_in_a_lost_volume_are_named(world, tmp_path):
    assert bring_back(repairer(world, tmp_path)) == ["dtr_restored", "dtr_images_missing"]


def test_a_restore_that_broke_off_is_repeated_and_never_taken_for_a_registry(world, tmp_path):
    world.faults["restore"] = "no space left"
    with pytest.raises(Problem, match="cannot be restored: no space left"):
        bring_back(repairer(world, tmp_path))
    world.replicas[SAVED]["healthy"] = True
    with pytest.raises(Problem, match="a restore of the registry broke off"):
        dtr_converge.run_replica(world.node("n1", tmp_path))
    bring_back(repairer(world, tmp_path))
    assert world.orders == ["restore", "restore"] and dtr_converge.run_replica(world.node("n1", tmp_path)).id == SAVED
