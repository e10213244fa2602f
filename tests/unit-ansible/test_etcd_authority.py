"""The control host's side of etcd's authority: its rotation, and members whose authority is lost."""

import base64
import json
import shutil
import subprocess
import types

import pytest
import yaml

from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.etcd_authorities import Authorities
from ansible.module_utils.etcd_pem import certificates_in


def openssl(*words, data=None):
    return subprocess.run(
        ["openssl", *words],
        input=data,
        capture_output=True,
        check=True,
        env={"SSL_CERT_FILE": "/dev/null", "PATH": "/usr/bin"},
    ).stdout


def run_command(words, data=None, environ_update=None):
    done = subprocess.run(
        words, input=data or "", capture_output=True, text=True, check=False, env=dict(environ_update, PATH="/usr/bin")
    )
    return done.returncode, done.stdout, done.stderr


class World:
    """Calls the operations of etcd_ca in this process, for a cluster whose only member is m1."""

    def __init__(self, module, findings, folder):
        self.module, self.findings, self.pki = module, findings, folder / "etcd"
        self.pki.mkdir()
        openssl("genpkey", "-algorithm", "EC", "-pkeyopt", "ec_paramgen_curve:P-256", "-out", folder / "key")
        self.csr = openssl("req", "-new", "-key", folder / "key", "-subj", "/CN=m1").decode()
        self.files = {}
        self.converge()

    def call(self, operation, check_mode=False, **given):
        params = {name: option.get("default") for name, option in self.module.ARGUMENTS.items()}
        params.update({"directory": str(self.pki), "alternatives": ["m1", "10.0.0.1"], **given})
        return self.module.OPERATIONS[operation](
            Authorities(types.SimpleNamespace(params=params, check_mode=check_mode, run_command=run_command))
        )

    def sign(self, **more):
        return self.call(
            "sign",
            **{
                "name": "m1",
                "address": "10.0.0.1",
                "csr": self.csr,
                "is_member": True,
                "has_data": True,
                **self.files,
                **more,
            }
        )

    def converge(self):
        """Returns the names of the files that an update changes."""
        before, answer = self.files, self.sign()
        self.files = {name: answer[name] for name in ("certificate", "authority", "revoked")}
        return {name for name, text in self.files.items() if before.get(name) != text}

    def of_all(self, operation, listed=None, **more):
        return self.call(
            operation, members=[dict(self.files, name="m1", id="1", listed=listed or {"1": "m1"}, loaded=True)], **more
        )

    def rotate(self, **more):
        self.of_all("begin", **more)
        for phase in ("trust", "issue", "drop"):
            self.call("advance", phase=phase)
            self.converge()
        self.of_all("finish", **more)

    def warnings(self):
        fact = self.findings.etcd_with_authority(
            {"certificate_ends": "2031-02-03T00:00:00Z"}, self.files["authority"], str(self.pki)
        )
        return {one["code"]: one["message"] for one in fact.get("warnings", [])}

    def takes_members(self):
        return not self.findings.etcd_authority_problems(self.files["authority"], str(self.pki))

    def lose(self):
        shutil.rmtree(self.pki)
        self.pki.mkdir()


@pytest.fixture(name="world")
def world_with_one_member(plugin, tmp_path):
    return World(plugin("modules", "etcd_ca"), plugin("filter", "etcd_authority"), tmp_path)


def test_an_update_is_safe_in_each_phase(world):
    first, old_key = dict(world.files), (world.pki / "ca.key").read_text()
    assert not world.warnings() and world.takes_members()
    world.of_all("begin")
    assert (
        "certificate" not in world.converge()
        and world.takes_members()
        and list(world.warnings()) == ["authority_unfinished"]
    )
    new, old = certificates_in(world.files["authority"])
    assert old == first["authority"] and not world.of_all("begin")["changed"]
    with pytest.raises(Problem, match="has not reached"):
        world.of_all("finish")
    world.call("advance", phase="issue")
    assert (
        "authority" not in world.converge()
        and world.files["certificate"] != first["certificate"]
        and world.takes_members()
    )
    world.call("advance", phase="drop")
    world.call("advance", phase="issue")
    assert world.converge() == {"authority"} and world.files["authority"] == new
    world.of_all("finish", order="job")
    assert not world.converge() and not world.warnings() and world.takes_members()
    assert [path.read_text() == old_key for path in world.pki.rglob("*.key")] == [False]
    assert not world.of_all("begin", order="job")["changed"], "a resumed job makes no further authority"
    assert (
        world.sign(**first, is_member=False)["authority"] == new
    ), "a machine that left before the rotation can return"


def test_a_lost_authority_changes_nothing_until_it_is_rotated(world):
    world.call("revoke", revoke=["m1"])
    world.converge()
    (revoked,) = [
        serial
        for serial, entry in json.loads((world.pki / "certificates.json").read_text())["certificates"].items()
        if "revoked" in entry
    ]
    world.lose()
    assert not world.converge() and not world.sign(check_mode=True)["changed"] and not list(world.pki.iterdir())
    assert "2031-02-03" in world.warnings()["authority_lost"] and not world.takes_members()
    assert not world.call("revoke", revoke=["m2"])["revoked"]
    with pytest.raises(Problem, match="another certificate authority"):
        world.sign(is_member=False)
    world.of_all("begin")
    assert world.converge() == {"authority"} and not world.takes_members()
    world.rotate()
    assert not world.warnings() and world.takes_members()
    assert (
        revoked
        in openssl("crl", "-inform", "DER", "-noout", "-text", data=base64.b64decode(world.files["revoked"])).decode()
    )


@pytest.mark.full
def test_a_flaw_that_needs_the_lost_key_is_named(world, top):
    world.lose()
    causes = yaml.safe_load((top / "playbooks" / "hints.yml").read_text())["causes"]
    known = next(row["text"] for row in causes if row["code"] == "etcd_authority_lost")
    for more, text in (
        ({"address": "10.0.0.2"}, "is not valid for 10.0.0.2"),
        ({"certificate": ""}, "is missing or damaged"),
    ):
        with pytest.raises(Problem, match=text + ", " + known):
            world.sign(**more)
    assert world.sign(revoked="")["revoked"], "etcd needs a list"


@pytest.mark.full
def test_the_authority_of_another_cluster_is_neither_used_nor_deleted(world):
    world.lose()
    world.sign(certificate="", authority="")
    stranger = (world.pki / "ca.key").read_text()
    assert not world.converge() and list(world.warnings()) == ["authority_lost"]
    world.rotate()
    assert [path.read_text() for path in world.pki.glob("former/*/ca.key")] == [stranger] and len(
        certificates_in(world.files["authority"])
    ) == 1


@pytest.mark.full
def test_a_kept_authority_ends_with_the_next_rotation(world):
    old = world.files["authority"]
    world.rotate(keep=True)
    assert (
        not world.converge()
        and certificates_in(world.files["authority"])[1:] == [old]
        and list(world.pki.glob("former/*/ca.key"))
    )
    assert not world.warnings() and world.takes_members()
    world.rotate()
    assert len(certificates_in(world.files["authority"])) == 1 and not list(world.pki.glob("former/*"))


@pytest.mark.full
@pytest.mark.parametrize("has_begun", [False, True])
def test_an_older_backup_of_the_controller_replaces_no_certificate(world, tmp_path, has_begun):
    if has_begun:
        world.of_all("begin")
    shutil.copytree(world.pki, tmp_path / "backup")
    world.rotate(keep=True)
    shutil.rmtree(world.pki)
    shutil.copytree(tmp_path / "backup", world.pki)
    assert not world.converge() & {"certificate", "authority"} and world.warnings()


def test_an_unknown_member_or_a_damaged_note_stops_everything(world):
    with pytest.raises(Problem, match="no part in the rotation: m2"):
        world.of_all("begin", listed={"1": "m1", "2": "m2"})
    assert not (world.pki / "next").exists()
    (world.pki / "authorities.json").write_text("")
    with pytest.raises(Problem, match="is damaged"):
        world.converge()
