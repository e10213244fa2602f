"""The parts of a bundle that need no playbook, and the doors of our own roles."""

import json
import os
import pathlib
import subprocess
import sys
import types

import pytest

from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

LIB = pathlib.Path(__file__).resolve().parents[2] / "playbooks/plugins/lib"
sys.path.append(str(LIB))
from clusterctl_bundle import compiled, node_main, payload, plugin_cache, preload
from clusterctl_bundle.node_arguments import Declined, validated

SPEC = {
    "name": {"type": "str", "required": True, "choices": ["a", "b"]},
    "wait": {"type": "int", "default": 3},
    "pause": {"type": "float"},
    "files": {
        "type": "list",
        "elements": "dict",
        "default": [],
        "options": {"path": {"type": "path"}, "keep": {"type": "bool", "default": True}},
    },
    "settings": {"type": "dict", "apply_defaults": True, "options": {"user": {"type": "str", "default": "root"}}},
}


@pytest.mark.parametrize(
    "given",
    [
        {},
        {"wait": "7", "pause": "1.5"},
        {"pause": 2},
        {"files": [{"path": "~/x"}, {"keep": False}]},
        {"settings": {"user": "me"}},
    ],
)
def test_arguments_come_out_as_with_ansible(given):
    given = dict(given, name="a")
    assert validated(SPEC, given, []) == ArgumentSpecValidator(SPEC).validate(given).validated_parameters


@pytest.mark.parametrize(
    "given",
    [
        {"name": "c"},
        {"name": None},
        {"wait": "soon"},
        {"wait": True},
        {"wait": 1.5},
        {"other": 1},
        {"files": "a,b"},
        {"files": [{"keep": "no"}]},
        {"settings": {"other": 1}},
    ],
)
def test_unusual_arguments_are_left_to_ansible(given):
    with pytest.raises(Declined):
        validated(SPEC, {"name": "a", **given}, [])


def test_calls_are_repeated_only_if_they_never_started():
    assert payload.results_in("Welcome\n", "python3: not found", 2) == [None, None]
    assert payload.results_in("Welcome\n" + node_main.STARTED + '\n[{"a": 1}, null]\nGoodbye', "", 2) == [
        {"a": 1},
        None,
    ]
    for rest in ("", "[{}]", "[1, 2]", "{}"):
        assert [
            dict(result)["failed"] for result in payload.results_in(node_main.STARTED + "\n" + rest, "Killed", 2)
        ] == [True, True]


def test_a_node_cannot_steer_ansible():
    sent = [{"address": "kept", "add_host": {}, "add_group": "x", "ansible_facts": {}, "_ansible_no_log": False}]
    assert payload.results_in(node_main.STARTED + json.dumps(sent), "", 1) == [{"address": "kept"}]


def in_ansible(top, code):
    return subprocess.run(
        [sys.executable, "-c", code],
        check=True,
        stdout=subprocess.PIPE,
        env=dict(os.environ, PYTHONPATH=str(LIB), ANSIBLE_CONFIG=str(top / "ansible.cfg")),
    ).stdout


def test_another_python_version_gets_the_source(top):
    """The module imports shared code of its own name, which must not be taken for the module."""
    program = in_ansible(
        top,
        (
            "import importlib.util as u, marshal; from clusterctl_bundle.payload import *\n"
            "u.MAGIC_NUMBER, marshal.dumps = b'other', lambda code: b'unreadable'\n"
            "print(program([Call('clusterctl_swarm', {'socket': '/nowhere'})], [3, 6]).decode())"
        ),
    )
    output = subprocess.run([sys.executable, "-I"], input=program, check=True, stdout=subprocess.PIPE).stdout.decode()
    assert payload.results_in(output, "", 1)[0]["answers"] is False


def test_our_bundled_doors_need_ansible_only_for_known_tasks(top):
    """Any other such task would silently make every run slower."""
    names = [path.parents[1].name for path in top.glob("roles/*/meta/bundle.yml")]
    doors = json.loads(
        in_ansible(
            top,
            (
                "import json; from clusterctl_bundle.role import find_role\n"
                f"print(json.dumps([(name, door, find_role(name).tasks_of(door)) for name in {names} "
                "for door in find_role(name).bundled_doors]))"
            ),
        )
    )
    assert {(name, fields["name"]) for name, _door, tasks in doors for action, fields in tasks if not action} == {
        ("base", "Ask whether the node knows the operator's packages of the engine"),
        ("base", "Know the operator's packages of the engine"),
        ("base", "Install the operator's archive of etcd"),
        ("ucarp", "Find a successor"),
        ("base", "Compare the operator's packages of the engine"),
        ("etcd", "Ask the cluster for the versions of its members"),
        ("swarm", "Ask a manager"),
    }
    for name, door, tasks in doors:
        waits = sum(action == "ansible.builtin.meta" for action, _fields in tasks)
        assert waits <= {"found": 4, "main": 0, "packages": 0, "handover": 0}.get(door, 1), (name, door)


@pytest.mark.parametrize("folder, compilations", [(".", 2), ("missing", 4)])
def test_workers_share_compiled_templates_if_they_can_write_them(tmp_path, monkeypatch, folder, compilations):
    monkeypatch.setattr("ansible.constants.DEFAULT_LOCAL_TMP", str(tmp_path / folder))
    sources = []

    def compile_template(source):
        sources.append(source)
        return compile(repr(source), "template", "eval")

    for worker in (compiled.shared(compile_template), compiled.shared(compile_template)):
        assert [worker(source).co_consts[0] for source in "aba"] == ["a", "b", "a"]
    assert len(sources) == compilations


def test_a_later_run_on_the_same_copy_compiles_only_what_was_damaged(tmp_path, monkeypatch):
    (tmp_path / ".jobs").mkdir()
    monkeypatch.setattr(compiled, "TOP", tmp_path)
    built = []

    def run(number):
        monkeypatch.setattr("ansible.constants.DEFAULT_LOCAL_TMP", str(tmp_path / f"run-{number}"))
        return compiled.shared(lambda source: built.append(number) or source * 50)("a")

    assert run(1) == run(2) == "a" * 50
    (stored,) = tmp_path.glob(".compiled-*/*")
    stored.write_bytes(stored.read_bytes()[:-10] + bytes(10))
    assert run(3) == run(4) == "a" * 50 and built == [1, 3]


def test_a_run_preloads_only_the_doors_of_its_playbook(top):
    assert [preload.doors_in([top / "playbooks" / name]) for name in ("handover.yml", "verify.yml", "sync.yml")] == [
        {"handover"},
        {"verify"},
        set(),
    ]


def test_a_plugin_is_searched_again_only_after_a_folder_was_added():
    folders, searches = [], []
    find = plugin_cache.remembering(
        types.SimpleNamespace(_extra_dirs=folders), lambda name: searches.append(name) or list(folders)
    )
    assert find("own") == find("own") == []
    folders.append("roles/own/filter_plugins")
    assert find("own") == folders and len(searches) == 2
