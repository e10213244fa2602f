"""UCP is removed and restored after a restore or a recovery of the swarm: the order, the flags of each version, and
second tries.
"""

import pathlib
import tarfile

import pytest

from ansible.module_utils import ucp_leave, ucp_removal, ucp_restore
from ansible.module_utils.clusterctl_problem import Problem
from ucp_world import FINE, Controller, container, entry, node_with_engine  # noqa: F401  pylint: disable=unused-import

DEAD_CA, OTHER_CA = {"URL": "https://10.0.0.7:12381/api/v1/cfssl/sign"}, {"URL": "https://ca.example.com/sign"}
MINE = dict(container("ucp-exporter"), Image="example/exporter:1")


def member(node_id, role="worker", **more):
    found = entry(node_id, **more)
    return dict(found, Spec=dict(found["Spec"], Role=role))


class Manager:
    """A manager with a former UCP. Its tool fails the steps in `failing`, and its restore brings a controller with the
    names in `restored_names`.
    """

    def __init__(self, node, folder, nodes=(), failing=(), settings=None, **params):
        self.controller, self.failing, self.restored_names = (
            Controller(wrong="no leader"),
            failing,
            ["10.0.0.7", "10.0.0.100"],
        )
        given = dict(
            {"saved_version": "3.2.0", "recovers": False, "idle": [], "archive": str(folder / "brought.tar")}, **params
        )
        self.made = made = node(
            FINE + [MINE, container("k8s_pod")],
            controller=self.controller,
            tool=self.tool,
            settings=settings or {},
            **given
        )
        self.node, self.answers = made.node, made.answers
        self.swarm = {"CAConfig": {"ExternalCAs": [DEAD_CA, OTHER_CA]}}
        services = [
            {"Spec": {"Name": name, "TaskTemplate": {"ContainerSpec": {"Image": image}}}}
            for name, image in (("ucp-agent", "docker/ucp-agent:3.2.0"), ("ucp-exporter", "example/exporter:1"))
        ]
        self.answers["GET", "/info"]["DockerRootDir"] = str(folder)
        self.answers.update(
            {
                ("GET", "/services"): services,
                ("DELETE", "/services/ucp-agent"): {},
                ("GET", "/nodes"): [member("n1", "manager"), *nodes],
                ("GET", "/volumes"): {"Volumes": [{"Name": "ucp-kv"}, {"Name": "ucp-my-dumps"}]},
                ("DELETE", "/volumes/ucp-kv"): {},
                ("GET", "/swarm"): {"ID": "cluster", "Spec": self.swarm, "Version": {"Index": 1}},
                ("POST", "/swarm/update"): self.swarm.update,
                ("GET", "/swarm/unlockkey"): {"UnlockKey": "SWMKEY-1"},
                ("POST", "/nodes/n1/update"): self.update_node,
                **{
                    ("DELETE", "/containers/" + name): lambda _, name=name: self.remove(name)
                    for name in ("ucp-proxy", "ucp-controller", "k8s_pod")
                },
            }
        )

    def remove(self, name):
        self.answers["GET", "/containers/json"] = [
            one for one in self.answers["GET", "/containers/json"] if one["Names"] != ["/" + name]
        ]

    def update_node(self, spec):
        self.made.spec.update(spec)
        self.controller.values["names"] = spec["Labels"].get("com.docker.ucp.SANs", "").split(",")

    def tool(self, made):
        step, _image, _words, given = made.tools[-1]
        if step in self.failing:
            return {"code": 1, "fatal": "no quorum"}
        if step == "ucp-backup":
            with tarfile.open(given["save"], "w") as archive:
                archive.addfile(tarfile.TarInfo("data"))
        if step == "ucp-restore":
            self.answers["GET", "/containers/json"] = FINE
            self.controller.values.update(wrong="", names=self.restored_names)
        return {}

    def steps(self):
        return [step for step, *_ in self.made.tools]

    def deleted(self):
        return [path for method, path, _ in self.made.engine.calls if method == "DELETE"]

    def restore(self):
        answer = ucp_restore.uninstall(self.node)
        return answer["notes"] + (ucp_restore.reinstall(self.node)["notes"] if answer["due"] else [])


def test_ucp_is_uninstalled_and_then_restored_with_the_tool_of_the_backup(node, tmp_path):
    (tmp_path / "brought.tar").write_text("keys")
    manager = Manager(node, tmp_path, settings={"version": "3.3.4"})
    assert manager.restore() == []
    assert (
        manager.steps() == ["ucp-uninstall", "ucp-images", "ucp-restore"]
        and "--purge-config" not in manager.made.tools[0][2]
    )
    _step, image, _words, given = manager.made.tools[-1]
    assert (image, given) == (
        "docker/ucp:3.2.0",
        {"env": {"UNLOCK_KEY": "SWMKEY-1"}, "feed": str(tmp_path / "brought.tar")},
    )
    assert manager.swarm["CAConfig"]["ExternalCAs"] == [OTHER_CA] and not (tmp_path / "brought.tar").exists()


def test_only_what_ucp_has_made_is_removed(node, tmp_path):
    manager = Manager(node, tmp_path, failing=["ucp-uninstall"])
    manager.restore()
    assert manager.deleted() == [
        "/services/ucp-agent",
        "/containers/ucp-controller",
        "/containers/k8s_pod",
        "/containers/ucp-proxy",
        "/volumes/ucp-kv",
    ]


@pytest.mark.parametrize(
    "other, idle", [(member("n2", state="down"), []), (member("n2", availability="drain"), ["n2"])]
)
def test_the_vendors_uninstaller_is_left_out_if_it_cannot_reach_a_node(node, tmp_path, other, idle):
    manager = Manager(node, tmp_path, nodes=[other])
    assert (
        ucp_restore.uninstall(manager.node)["idle"] == idle
        and manager.steps() == []
        and "/services/ucp-agent" in manager.deleted()
    )


def test_a_drained_worker_keeps_its_containers(node, tmp_path):
    worker = Manager(node, tmp_path, idle=["n1"])
    ucp_removal.remove_leftovers_of_peer(worker.node)
    assert worker.deleted() == []


@pytest.mark.parametrize(
    "version, command, more",
    [
        ("2.0.4", ["install", "--from-backup"], []),
        ("3.1.9", ["restore"], []),
        ("3.2.0", ["restore"], ["--swarm-grpc-port", "2377", "--force-minimums"]),
    ],
)
def test_each_version_gets_only_its_own_flags(node, version, command, more):
    assert (
        ucp_restore.restore_words(node(settings={"version": version}).node)
        == command + ["--host-address", "10.0.0.1", "--san", "10.0.0.100"] + more
    )


def test_the_certificate_of_the_saved_manager_is_renewed(node, tmp_path):
    manager = Manager(node, tmp_path)
    manager.made.spec["Labels"]["com.docker.ucp.SANs"] = "10.0.0.1,10.0.0.100"
    manager.restore()
    assert manager.controller.values["names"] == ["10.0.0.100", "10.0.0.1"]


def test_the_operators_certificate_stays_with_a_warning(node, tmp_path):
    manager = Manager(node, tmp_path, settings={"install_options": ["--external-server-cert"]})
    assert [note["code"] for note in manager.restore()] == [
        "ucp_certificate"
    ] and "ucp-uninstall" not in manager.steps()


def test_another_password_is_named_and_the_next_try_restores_nothing_twice(node, tmp_path, monkeypatch):
    def refuse():
        manager.node.session.refused_at = 1
        raise Problem("refused")

    manager = Manager(node, tmp_path)
    with monkeypatch.context() as patched, pytest.raises(
        Problem, match="the password that admin had at the time of the backup"
    ):
        patched.setattr(manager.controller, "nodes", refuse)
        manager.restore()
    manager.restore()
    assert manager.steps().count("ucp-restore") == 1 and not ucp_restore.uninstall(manager.node)["due"]


def test_a_backup_without_ucp_removes_nothing(node, tmp_path):
    manager = Manager(node, tmp_path, saved_version="")
    with pytest.raises(Problem, match="holds no data of UCP"):
        manager.restore()
    assert manager.deleted() == []


def test_a_recovery_restores_the_survivors_own_data_also_on_a_second_try(node, tmp_path):
    manager = Manager(node, tmp_path, recovers=True, saved_version="3.1.9", archive="", failing=["ucp-restore"])
    with pytest.raises(Problem, match="UCP 3.2.0 cannot be restored: no quorum"):
        manager.restore()
    manager.failing = []
    assert manager.restore() == [] and manager.steps().count("ucp-backup") == 1
    assert pathlib.Path(manager.made.tools[-1][3]["feed"]) == tmp_path / "FOLDER" / "ucp-3.2.0.tar"


@pytest.mark.parametrize(
    "saved, code, image", [("3.1.9", "older_data", "docker/ucp:3.1.9"), ("", "left_by_hand", "docker/ucp:3.2.0")]
)
def test_a_survivor_that_cannot_be_saved_needs_a_backup(node, tmp_path, saved, code, image):
    manager = Manager(node, tmp_path, recovers=True, saved_version=saved, failing=["ucp-backup"])
    assert [note["code"] for note in manager.restore()] == [code]
    assert manager.made.tools[-1][1] == image and bool(manager.deleted()) == bool(saved)


def test_a_recovery_leaves_a_healthy_ucp_alone(node, tmp_path):
    manager = Manager(node, tmp_path, recovers=True)
    manager.controller.values["wrong"] = ""
    assert manager.restore() == [] and manager.steps() == [] and manager.deleted() == []


def test_a_drained_survivor_is_active_only_during_the_restore(node, tmp_path):
    manager = Manager(node, tmp_path, recovers=True, settings={"availability": "drain"})
    manager.restore()
    seen = [body["Availability"] for _, path, body in manager.made.engine.calls if path == "/nodes/n1/update"]
    assert (seen[0], seen[-1]) == ("active", "drain")


def test_a_swarm_that_stays_gets_its_own_ca_back_or_a_warning(node, tmp_path):
    manager = Manager(node, tmp_path, last=True, swarm_stays=True)
    assert "notes" not in ucp_leave.leave(manager.node) and manager.swarm["CAConfig"]["ExternalCAs"] == [OTHER_CA]
    manager = Manager(node, tmp_path, last=True, swarm_stays=True)
    manager.answers["POST", "/swarm/update"] = (
        400,
        {"message": "there must be at least one valid, reachable external CA"},
    )
    assert [note["code"] for note in ucp_leave.leave(manager.node)["notes"]] == ["swarm_without_ca"]
