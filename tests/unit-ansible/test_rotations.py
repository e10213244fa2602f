"""The modules of rotations: which lines of authorized_keys change, what counts as a proof, and when the swarm is left
alone.
"""

import json
import types

import pytest
from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.clusterctl_key_files import paths_in
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.swarm.membership.autolock import Lock
from python_file import load

OLD, NEW, THEIRS = ("ssh-ed25519 " + body for body in ("T0xE", "TkVX", "T1BT"))


@pytest.fixture(name="keys")
def module_for_keys(plugin):
    return plugin("modules", "clusterctl_ssh_keys")


@pytest.mark.parametrize("options", ["", "restrict,pty ", 'from="10.0.0.1",command="echo \\"a b\\" # c" '])
def test_the_new_key_gets_the_options_and_only_the_old_one_goes(keys, options):
    others = (
        f'# {OLD}\n#{OLD}\n{THEIRS} like {OLD}\r\n\ncommand="echo {OLD} " {THEIRS}\ncert-authority {OLD}\n{OLD}x \xe9\n'
    )
    added = keys.with_new_key({"f": f"{others}{options}{OLD} mine", "g": THEIRS}, [OLD], NEW, "c")
    assert added == {"f": f"{others}{options}{OLD} mine\n{options}{NEW} c\n"}
    assert keys.with_new_key(added, [OLD], NEW, "c") == {}
    assert keys.without_keys(added, [OLD]) == {"f": f"{others}{options}{NEW} c\n"}


def test_no_line_is_invented_and_the_newest_old_key_is_the_model(keys):
    assert keys.with_new_key({"f": THEIRS + "\n"}, [OLD], NEW, "c") == {}
    assert keys.with_new_key({"f": f"{THEIRS}\nrestrict {OLD}\n"}, [OLD, THEIRS], NEW, "c")["f"].endswith(
        f"{OLD}\nrestrict {NEW} c\n"
    )


def test_the_files_of_sshd_are_expanded():
    account = types.SimpleNamespace(pw_dir="/h/ops", pw_name="ops", pw_uid=7)
    assert paths_in("/k/%u.%U%% %h/a .ssh/b none", account) == ["/h/ops/.ssh/b", "/h/ops/a", "/k/ops.7%"]


def test_a_joined_machine_learns_which_key_to_remove_when_it_leaves(keys, tmp_path):
    file = tmp_path / "joined.json"
    file.write_text(json.dumps({"public_key": OLD, "node": "n1"}))
    file.chmod(0o600)
    assert keys.with_new_membership(str(file), [THEIRS], NEW) == {}
    keys.replace(*keys.with_new_membership(str(file), [OLD], NEW).popitem())
    assert json.loads(file.read_text()) == {"public_key": NEW, "node": "n1"} and file.stat().st_mode & 0o777 == 0o600


@pytest.mark.parametrize(
    "proves, jump, code, accepted, said",
    [
        ("new_works", "", 0, [NEW], ""),
        ("new_works", "", 0, [NEW, OLD], "does not accept the new key"),
        ("new_works", "", 0, [], "did not say"),
        ("new_works", "gate", 255, [], "the jump host gate"),
        ("old_refused", "", 0, [OLD], "still accepts"),
        ("old_refused", "", 0, [NEW], ""),
    ],
)
def test_only_the_key_that_sshd_has_accepted_is_a_proof(top, proves, jump, code, accepted, said):
    proof = load(top / "playbooks/plugins/action/clusterctl_ssh_proof.py")
    log = "".join(
        f"debug1: Server accepts key: /k ED25519 {proof.fingerprint(key)} explicit\r\n" for key in accepted
    ) + "Permission denied" * bool(code)
    found = proof.objection({"new": {"file": "/k", "public": NEW}, "old": [{"public": OLD}]}, proves, jump, code, log)
    assert said in found and bool(found) == bool(said)


def rotation_on(plugin, swarm, nodes=(), **params):
    """Its engine takes no change."""
    engine = types.SimpleNamespace(get=lambda path, timeout=0: {"/swarm": swarm, "/nodes": list(nodes)}[path])
    return plugin("modules", "swarm_rotation").Rotation(
        engine, dict({"wait": 0, "replaces": "old", "awaited": [], "members": []}, **params)
    )


def test_an_external_ca_and_a_swarm_without_autolock_are_refused(plugin):
    rotation = rotation_on(plugin, {"Spec": {"CAConfig": {"ExternalCAs": [{"URL": "https://ca"}]}}})
    with pytest.raises(Problem, match="an external CA"):
        rotation.read_ca()
    with pytest.raises(Problem, match="autolock is off"):
        rotation.read_unlock_key()


def test_a_member_that_the_controller_does_not_know_keeps_the_ca_unfinished(plugin):
    def tls(issuer):
        return {"TLSInfo": {"CertIssuerPublicKey": issuer, "TrustRoot": "old"}}

    swarm = dict(tls("new"), RootRotationInProgress=True, Spec={})
    nodes = [
        {"ID": "a", "Description": tls("new")},
        {"ID": "b", "Description": tls("old"), "Status": {"State": "down"}},
    ]
    assert rotation_on(plugin, swarm).read_ca() == {"report": {"replaces": ""}}
    assert rotation_on(plugin, swarm, nodes, members=["a", "b"]).confirm_ca() == {
        "report": {"complete": False},
        "renewed": ["a"],
    }
    with pytest.raises(Problem, match="until b has a new certificate"):
        rotation_on(plugin, swarm, nodes, members=["a"]).confirm_ca()


def test_a_stale_entry_is_named_by_its_id_before_the_ca_is_rotated(plugin):
    nodes = [
        {"ID": node_id, "Description": {"Hostname": "node4"}, "Status": {"State": state}}
        for node_id, state in (("new", "ready"), ("old", "down"))
    ]
    with pytest.raises(Problem, match="nothing was changed.*node4.*`docker node rm old`"):
        rotation_on(plugin, {"Spec": {}}, nodes, members=["new"]).read_ca()
    assert rotation_on(plugin, {"Spec": {}}, nodes, members=["new", "old"]).read_ca()["report"][
        "replaces"
    ], "a known node may be off"


def test_a_manager_that_missed_the_rotation_is_unlocked_with_a_former_key():
    tried = []

    def post(_path, body, timeout):
        tried.append(body["UnlockKey"])
        if body["UnlockKey"] != "oldest" or not timeout:
            raise EngineError("invalid key", 401)

    engine = types.SimpleNamespace(post=post, info=lambda wait=0: {"Swarm": {"LocalNodeState": "locked"}})
    Lock(engine, {"unlock_key": "new", "former_keys": "old oldest never", "wait": 0}).unlock()
    assert tried == ["new", "old", "oldest"]
