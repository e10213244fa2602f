"""Bundled doors under a real ansible-playbook on this machine. They have to behave like the same doors run by Ansible.
"""

import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import types

import pytest
import yaml

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "playbooks/plugins/lib"))
from clusterctl_bundle import internals

ANSIBLE_PLAYBOOK = os.environ.get("CLUSTERCTL_TEST_ANSIBLE", "/usr/bin/ansible-playbook")

MODULE = """#!/usr/bin/python
import os
import pathlib
import time
from ansible.module_utils.basic import AnsibleModule


def main():
    module = AnsibleModule(supports_check_mode=True, argument_spec={
        "text": {"type": "str", "default": ""}, "number": {"type": "int", "default": 1}, "secret": {"type": "str", "no_log": True},
        "touch": {"type": "path"}, "awaits": {"type": "path"}, "fails": {"type": "bool", "default": False}})
    given = module.params
    if given["touch"]:
        pathlib.Path(given["touch"]).touch()
    until = time.monotonic() + 20
    while given["awaits"] and not os.path.exists(given["awaits"]):
        assert time.monotonic() < until
        time.sleep(0.01)
    if given["fails"]:
        module.fail_json(msg="refused %s" % given["secret"], code="leaves_data")
    module.exit_json(changed=True, text=given["text"], share=12 // given["number"], pid=os.getpid(), dry=module.check_mode,
                     hostile="{{ 6 * 7 }}", run=os.environ["CLUSTERCTL_RUN_ID"], stdout="a\\nb", warnings=["it is %s" % given["text"]],
                     **{"ansible_" + "facts": {"from_inventory": "node"}})  # as a hostile node would add them


if __name__ == "__main__":
    main()
"""
# Runs the command on this machine and notes each connection. A host with a file `down-HOST` does not answer.
SSH = """#!/bin/bash
cd "$(dirname "$0")"
host=${@: -2:1}
echo "$host" >>connections
[ ! -e "down-$host" ] || { echo "ssh: connect to host $host port 22: No route to host" >&2; exit 255; }
exec sh -c "${@: -1}"
"""
SUDO = '#!/bin/bash\nexec "${@: -3}"\n'
WAIT = {"name": "Wait", "ansible.builtin.meta": "noop"}


def report(service, **values):
    return {"name": "Report", "ansible.builtin.set_fact": {"clusterctl_service_" + service: dict(values, healthy=True)}}


def ask(name="answer", **arguments):
    return {"name": "Ask", "echo": arguments, "register": name}


@pytest.fixture
def play(top, tmp_path):
    """Runs a playbook on the hosts a and b. `doors` maps "role/door" to tasks, and all of them may be bundled."""
    shutil.copytree(top / "playbooks", tmp_path / "playbooks")
    shutil.copy(top / "ansible.cfg", tmp_path)
    (tmp_path / "playbooks/plugins/modules/echo.py").write_text(MODULE)
    (tmp_path / "ip").symlink_to("/bin/false")  # The system of the newer Ansible has no such program.

    def write(path, value):
        (tmp_path / path).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / path).write_text(yaml.safe_dump(value, sort_keys=False))

    def run(doors, *options, playbook="verify", of_b=None, files=None, **variables):
        roles = {}
        for key, tasks in doors.items():
            role, door = key.split("/")
            roles.setdefault(role, []).append(door)
            write(f"roles/{role}/tasks/{door}.yml", tasks)
        for role, names in roles.items():
            write(f"roles/{role}/meta/bundle.yml", {"doors": names})
            write(
                f"roles/{role}/meta/argument_specs.yml",
                {"argument_specs": {"verify": {"options": {"count": {"type": "int"}}}}},
            )
            write(f"roles/{role}/defaults/main.yml", dict.fromkeys(["from_defaults", "from_inventory"], "defaults"))
            write(f"roles/{role}/vars/main.yml", dict.fromkeys(["from_role", "from_task", "from_extra"], "role"))
        for path, value in (files or {}).items():
            if value is None:
                (tmp_path / path).unlink()
            else:
                write(path, value)
        common = {
            "ansible_connection": "local",
            "ansible_become": False,
            "ansible_python_interpreter": "/usr/bin/python3",
            "clusterctl_run_id": "r1",
            "clusterctl_managers": ["a", "b"],
            "clusterctl_role": "manager",
            "clusterctl_services": list(roles),
            **variables,
        }
        write("hosts.yml", {"clusterctl_targets": {"hosts": {"a": {}, "b": of_b or {}}, "vars": common}})
        (tmp_path / "events.jsonl").write_text("")
        done = subprocess.run(
            [ANSIBLE_PLAYBOOK, "-i", "hosts.yml", *options, f"playbooks/{playbook}.yml"],
            cwd=tmp_path,
            text=True,
            env=dict(
                os.environ,
                LANG="C.UTF-8",
                PATH=f"{os.environ['PATH']}:{tmp_path}",
                ANSIBLE_CONFIG=str(tmp_path / "ansible.cfg"),
                CLUSTERCTL_RUN_DIR=str(tmp_path),
            ),
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
        )
        print(done.stdout)
        events = [json.loads(line) for line in (tmp_path / "events.jsonl").read_text().splitlines()]
        assert [event["n"] for event in events] == list(range(1, len(events) + 1))
        return types.SimpleNamespace(
            code=done.returncode,
            output=done.stdout,
            events=events,
            facts={(e["host"], e["name"].rpartition("_")[2]): e["value"] for e in events if e["event"] == "fact"},
            bundled=sorted({(e["host"], e["service"]) for e in events if e["event"] == "task" and "host" in e}),
            causes={
                e["host"]: e
                for e in reversed(events)
                if e["event"] == "result" and e["status"] != "ok" and not e["ignored"]
            },
        )

    return run


def test_a_bundled_door_gives_what_ansible_gives(play):
    tasks = [
        dict(
            ask(
                text="{{ from_defaults }} {{ from_inventory }} {{ from_role }} {{ from_task }} {{ from_extra }}",
                number="4",
                touch="{{ omit }}",
            ),
            vars={"from_task": "task"},
            check_mode=True,
            changed_when="answer.share == 0",
        ),
        dict(ask("skipped"), when=["true", "answer.share == 0"]),
        dict(ask("forgiven", fails=True), failed_when=False),
        ask("converted", fails="no", text="{{ answer.hostile }}"),
        {
            "name": "Assert",
            "ansible.builtin.assert": {
                "that": ["skipped is skipped", "answer is not changed", "forgiven is not failed"]
            },
        },
        WAIT,
        report(
            "one",
            seen=(
                "{{ [answer.text, answer.share, answer.dry, answer.run, answer.hostile, converted.text,"
                " from_inventory] }}"
            ),
            lines="{{ answer.stdout_lines }}",
        ),
    ]
    run = play(
        {"one/verify": tasks},
        "-e",
        "from_extra=extra",
        of_b={"clusterctl_bundle": False},
        from_inventory="inventory",
        from_role="inventory",
    )
    assert run.code == 0 and run.bundled == [("a", "one")]
    assert run.facts["a", "one"] == run.facts["b", "one"]
    assert run.facts["a", "one"]["seen"] == [
        "defaults inventory role task extra",
        3,
        True,
        "r1",
        "{{ 6 * 7 }}",
        "{{ 6 * 7 }}",
        "inventory",
    ]


@pytest.mark.full
def test_an_earlier_fact_beats_the_variables_of_role_and_task(play):
    earlier = {"name": "Set", "ansible.builtin.set_fact": {"from_role": "fact", "from_task": "fact"}}
    verify = [
        dict(ask(text="{{ from_role }} {{ from_task }} {{ inventory_hostname }}"), vars={"from_task": "task"}),
        report("base", seen="{{ answer.text }}"),
    ]
    run = play(
        {"base/packages": [earlier], "base/main": [earlier], "base/verify": verify},
        playbook="site",
        clusterctl_verify=True,
        of_b={"clusterctl_bundle": False},
    )
    assert run.bundled == [("a", "base")] and [run.facts[host, "base"]["seen"] for host in "ab"] == [
        "fact fact a",
        "fact fact b",
    ]
    assert "[WARNING]: it is fact fact a" in run.output, "a bundle shows the warnings of a module"


@pytest.mark.full
def test_ansible_runs_the_roles_that_a_bundle_would_misread(play, tmp_path):
    (tmp_path / "playbooks/plugins/modules/gather.py").write_text(
        MODULE.replace('"ansible_" + "facts"', '"ansible_facts"')
    )
    doors = {role + "/verify": [ask(), report(role, seen="{{ of_%s }}" % role)] for role in ("folder", "needy")}
    doors["facts/verify"] = [
        {"name": "Gather", "gather": {}},
        report("facts", seen="{{ ansible_facts.from_inventory }}"),
    ]
    files = {
        "roles/folder/defaults/main.yml": None,
        "roles/folder/defaults/main/more.yml": {"of_folder": "read"},
        "roles/needy/meta/main.yml": {"dependencies": ["needed"]},
        "roles/needed/defaults/main.yml": {"of_needy": "read"},
    }
    run = play(doors, "--limit", "a", files=files)
    assert not run.bundled and [run.facts["a", role]["seen"] for role in ("folder", "needy", "facts")] == [
        "read",
        "read",
        "node",
    ]


@pytest.mark.full
def test_ansible_runs_every_door_when_it_shows_differences(play, tmp_path):
    module = tmp_path / "playbooks/plugins/modules/echo.py"
    module.write_text(MODULE.replace("changed=True", 'changed=True, diff={"before": "old\\n", "after": "new\\n"}'))
    run = play({"one/verify": [ask(), report("one")]}, "--diff", "--limit", "a")
    assert run.code == 0 and not run.bundled and "-old\n+new" in run.output


@pytest.mark.parametrize(
    "option, advice",
    [
        ("--check", "check.yml"),
        ("--tags=base", "clusterctl_only_services"),
        ("--skip-tags=base", "clusterctl_only_services"),
    ],
)
def test_check_mode_and_tags_are_refused_in_one_line(play, option, advice):
    run = play({"base/packages": [ask()], "base/main": [ask()]}, option, playbook="site")
    lines = [line for line in run.output.splitlines() if line and not line.startswith("PLAY [")]
    assert run.code == 5 and len(lines) == 1 and advice in lines[0]


def test_a_read_only_playbook_accepts_check_mode(play):
    assert play({"one/verify": [report("one")]}, "--check", "--limit", "a").facts["a", "one"]["healthy"]


def rename_in_ansible(word, tmp_path, monkeypatch):
    """Makes ansible-playbook use a copy of its package, in which a name has changed as it might in a later release."""
    shown = subprocess.run(
        [ANSIBLE_PLAYBOOK, "--version"],
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=True,
        env=dict(os.environ, LANG="C.UTF-8"),
    ).stdout
    copy = shutil.copytree(re.search(r"module location = (.*)", shown)[1], tmp_path / "later/ansible")
    pattern, renamed = re.compile(rb"\b%s\b" % word.encode()), 0
    for path in [*copy.rglob("*.py"), *copy.glob("config/*.yml")]:
        text = path.read_bytes()
        if word.encode() in text:
            path.write_bytes(pattern.sub(word.encode() + b"_2", text))
            renamed += 1
    for path in copy.rglob(word + ".py"):
        path.rename(path.with_name(word + "_2.py"))
    monkeypatch.setenv("PYTHONPATH", str(copy.parent))
    return renamed


def private_word(name):
    owner, _, attribute = name.rpartition(".")
    return owner if attribute == "get" else attribute


PRIVATE_WORDS = sorted(
    {
        *map(private_word, internals.NEEDED),
        "HostVars",
        "module_loader",
        "module_utils_loader",
        "unsafe_proxy",
        "wrap_var",
        "evaluate_conditional",
    }
)


@pytest.mark.parametrize(
    "word", [pytest.param(word, marks=[] if word == "raw_get" else [pytest.mark.full]) for word in PRIVATE_WORDS]
)
def test_a_run_is_only_slower_when_ansible_drops_a_private_name(play, by_ssh, tmp_path, monkeypatch, word):
    assert rename_in_ansible(word, tmp_path, monkeypatch)
    run = play(
        {"one/verify": [ask(text="said"), report("one", seen="{{ answer.text }}")]},
        of_b={"clusterctl_bundle": False},
        **by_ssh,
    )
    assert run.code == 0 and [run.facts[host, "one"]["seen"] for host in "ab"] == ["said", "said"]
    marks_trust = [int(part) for part in run.events[0]["ansible"].split(".")[:2]] >= [2, 19]
    unused = word in (("unsafe_proxy", "wrap_var") if marks_trust else ("evaluate_conditional",))
    assert (run.output.count("This run is slower"), run.bundled) == ((0, [("a", "one")]) if unused else (1, []))


@pytest.mark.full
def test_services_share_a_process_and_hosts_see_each_other_after_waiting(play):
    run = play(
        {
            "one/verify": [ask("first"), report("one", pid="{{ [first.pid] }}")],
            "two/verify": [
                ask("second"),
                WAIT,
                report("two", pid="{{ [hostvars.b.second.pid] }}", text="{{ hostvars.b.second.hostile }}"),
            ],
        }
    )
    assert run.facts["a", "two"]["pid"] == run.facts["b", "one"]["pid"] != run.facts["a", "one"]["pid"]
    assert run.facts["a", "two"]["text"] == "{{ 6 * 7 }}"
    changed = [
        (e["service"], e["door"], e["task"], e["action"], e["module"])
        for e in run.events
        if e.get("changed") and e["host"] == "a"
    ]
    assert changed == [("one", "verify", "Ask", "echo", True), ("two", "verify", "Ask", "echo", True)]


@pytest.fixture
def by_ssh(tmp_path):
    for name, text in (("ssh", SSH), ("sudo", SUDO)):
        (tmp_path / name).write_text(text)
        (tmp_path / name).chmod(0o755)
    return {
        "ansible_connection": "ssh",
        "ansible_ssh_executable": str(tmp_path / "ssh"),
        "ansible_user": "ops",
        "ansible_become": True,
        "ansible_become_exe": str(tmp_path / "sudo"),
    }


def test_a_run_starts_python_once_on_a_node_unless_sudo_needs_a_password(play, by_ssh, tmp_path):
    tasks = [
        ask("first"),
        WAIT,
        ask("second"),
        report("one", pids="{{ [first.pid, second.pid] | unique }}", run="{{ second.run }}"),
    ]
    run = play({"one/verify": tasks}, of_b={"ansible_become_password": "hunter22"}, **by_ssh)
    assert [(len(run.facts[host, "one"]["pids"]), run.facts[host, "one"]["run"]) for host in "ab"] == [
        (1, "r1"),
        (2, "r1"),
    ]
    assert sorted((tmp_path / "connections").read_text().split()) == ["a"] + ["b"] * 4  # facts, ports and the two tasks


def test_a_door_goes_on_while_another_waits_and_the_findings_keep_the_order_of_the_doors(play, by_ssh, tmp_path):
    def warn(service):
        return {
            "name": "Warn",
            "ansible.builtin.set_fact": {
                "clusterctl_warnings": "{{ clusterctl_warnings + [{'service': '%s'}] }}" % service
            },
        }

    doors = {
        "slow/check": [ask(awaits=str(tmp_path / "late")), warn("slow")],
        "fast/check": [ask(), warn("fast"), ask(touch=str(tmp_path / "late"))],
    }
    run = play(doors, "--limit", "a", playbook="check", **by_ssh)
    assert run.code == 0 and run.facts["a", "warnings"] == [{"service": "slow"}, {"service": "fast"}]
    assert sorted(e["service"] for e in run.events if e.get("changed")) == ["fast", "fast", "slow"]


@pytest.mark.full
def test_a_host_that_is_down_is_tried_twice_and_is_unreachable(play, by_ssh, tmp_path):
    (tmp_path / "down-b").touch()
    run = play({"one/verify": [ask(), report("one")]}, **by_ssh)
    assert (
        list(run.causes) == ["b"]
        and run.causes["b"]["status"] == "unreachable"
        and "No route to host" in run.causes["b"]["msg"]
    )
    assert (tmp_path / "connections").read_text().split().count("b") == 2


@pytest.mark.full
def test_ansible_takes_over_doors_with_other_tasks(play):
    command = {"name": "Run", "ansible.builtin.command": {"argv": ["echo", "ran"]}, "register": "command"}
    run = play(
        {
            "always/verify": [ask(), command, report("always", said="{{ command.stdout }}")],
            "once/verify": [
                ask(),
                dict(command, when="inventory_hostname == 'b'"),
                report("once", said="{{ command.stdout | default('') }}"),
            ],
        }
    )
    assert run.bundled == [("a", "once"), ("b", "once")]
    assert [run.facts[host, service]["said"] for service in ("always", "once") for host in "ab"] == [
        "ran",
        "ran",
        "",
        "ran",
    ]


@pytest.mark.parametrize(
    "of_b, words",
    [
        ({"refuses": True}, "refused ********"),
        ({"number": 0}, "ZeroDivisionError"),
        ({"number": "many"}, "cannot be converted to an int"),
        ({"number": "{{ nowhere }}"}, "'nowhere' is undefined"),
        ({"count": "many"}, "Validation of arguments failed"),
    ],
)
def test_a_failure_names_its_service_and_spares_other_hosts(play, of_b, words):
    run = play(
        {"one/verify": [ask(fails="{{ refuses }}", number="{{ number }}", secret="hunter22"), report("one")]},
        of_b=of_b,
        refuses=False,
        number=1,
    )
    assert run.code == 2 and list(run.causes) == ["b"] and run.facts["a", "one"]["healthy"]
    assert run.causes["b"]["service"] == "one" and words in run.causes["b"]["msg"] and words in run.output


def test_a_bundled_failure_carries_the_code_of_its_module_or_task(play):
    stop = {"name": "Stop", "ansible.builtin.fail": {"msg": "no"}, "vars": {"clusterctl_code": "autolock"}}
    run = play(
        {"one/verify": [ask(fails="{{ refuses }}", secret="hunter22"), stop]}, of_b={"refuses": True}, refuses=False
    )
    assert ("b", "one") in run.bundled and {host: cause["code"] for host, cause in run.causes.items()} == {
        "a": "autolock",
        "b": "leaves_data",
    }


def test_cancel_acts_between_the_tasks_of_a_bundle(play, tmp_path):
    run = play({"one/verify": [ask(touch=str(tmp_path / "cancel")), ask(touch=str(tmp_path / "late")), report("one")]})
    assert (run.code, run.events[-1]["event"]) == (250, "cancelled") and not (tmp_path / "late").exists()


@pytest.mark.full
def test_a_founding_passes_secrets_unseen_and_leaves_the_rest_to_main(play):
    done = {
        "name": "Done",
        "ansible.builtin.set_fact": {
            "clusterctl_founded_one": "{{ inventory_hostname == 'b' and hostvars.a.token.text | length == 8 }}"
        },
    }
    run = play(
        {
            "base/packages": [ask()],
            "base/main": [ask()],
            "one/main": [ask()],
            "one/found": [dict(ask("token", text="hunter22"), no_log=True), WAIT, done],
        },
        "-vvv",
        playbook="site",
        clusterctl_initiator="a",
    )
    assert run.code == 0 and "hunter22" not in run.output + json.dumps(run.events)
    doors = {
        host: [e["service"] + "/" + e["door"] for e in run.events if e.get("changed") and e["host"] == host]
        for host in "ab"
    }
    assert doors == {
        "a": ["base/packages", "base/main", "one/found", "one/main"],
        "b": ["base/packages", "base/main", "one/found"],
    }


@pytest.mark.full
def test_a_play_goes_on_while_any_host_has_doors_left(play):
    doors = {"base/packages": [ask()], "base/main": [ask()], "base/verify": [report("base")]}
    run = play(doors, playbook="site", clusterctl_verify=True, of_b={"clusterctl_bundle": False})
    assert [e["door"] for e in run.events if e.get("changed") and e["host"] == "b"] == ["packages", "main"]
    assert run.facts["a", "base"] == run.facts["b", "base"] == {"healthy": True}


@pytest.mark.full
@pytest.mark.parametrize("broken", "ab")
def test_a_failed_verify_in_the_same_run_fails_no_host(play, broken):
    doors = {
        "base/packages": [ask()],
        "base/main": [ask()],
        "base/verify": [ask(fails="{{ inventory_hostname == '%s' }}" % broken), report("base")],
    }
    run = play(doors, playbook="site", clusterctl_verify=True)
    assert run.code == 0 and [host for host, name in run.facts if name == "base"] == [
        host for host in "ab" if host != broken
    ]


@pytest.mark.full
def test_a_host_that_failed_in_its_packages_takes_no_part_in_the_founding(play):
    doors = {
        "base/packages": [ask(fails="{{ inventory_hostname == 'b' }}")],
        "base/main": [ask()],
        "one/main": [ask()],
        "one/found": [ask(), {"name": "Assert", "ansible.builtin.assert": {"that": "ansible_play_hosts == ['a']"}}],
    }
    run = play(doors, playbook="site", clusterctl_initiator="a")
    assert (
        run.code == 2 and list(run.causes) == ["b"] and ("a", "one") in run.bundled and ("b", "one") not in run.bundled
    )


def test_a_check_reports_a_problem_that_only_a_later_host_has(play):
    found = {
        "name": "Find",
        "ansible.builtin.set_fact": {"clusterctl_problems": [{"message": "too small"}]},
        "when": "inventory_hostname == 'b'",
    }
    run = play({"base/check": [found]}, playbook="check")
    assert run.code == 2 and {host: cause["msg"] for host, cause in run.causes.items()} == {"b": "too small"}


@pytest.mark.full
def test_a_comparison_counts_what_it_cannot_tell_as_a_difference(play):
    def assign(**values):
        return {"name": "Assign", "ansible.builtin.set_fact": values}

    doors = {
        service + "/" + door: [report(service)]
        for service in ("base", "edited", "silent", "broken")
        for door in ("check", "verify")
    }
    doors.update(
        {
            "base/compare_packages": [assign(clusterctl_package_changes=[])],
            "base/compare": [assign(clusterctl_changes_base=[])],
            "edited/compare": [assign(clusterctl_changes_edited=["wrote /etc/x"])],
            "broken/compare": [ask(fails=True), assign(clusterctl_changes_broken=[])],
        }
    )
    run = play(doors, playbook="check", clusterctl_compare=True, of_b={"clusterctl_bundle": False})
    assert run.code == 0 and run.facts["a", "differences"] == run.facts["b", "differences"]
    assert {found["service"]: found["message"] for found in run.facts["a", "differences"]} == {
        "edited": "to do: write /etc/x",
        **dict.fromkeys(["silent", "broken"], "its role cannot tell what an update would change"),
    }


def test_a_comparison_that_was_all_bundled_reports_its_differences_without_further_tasks(play):
    doors = {
        "base/check": [report("base")],
        "base/verify": [report("base")],
        "base/main": [ask("written")],
        "base/compare_packages": [{"name": "Assign", "ansible.builtin.set_fact": {"clusterctl_package_changes": []}}],
        "base/compare": [
            {"name": "Try", "ansible.builtin.import_tasks": "main.yml", "check_mode": True},
            {
                "name": "Assign",
                "ansible.builtin.set_fact": {
                    "clusterctl_changes_base": "{{ [] if written.dry else ['wrote /etc/x'] }}"
                },
            },
        ],
    }
    run = play(doors, "--limit", "a", playbook="check", clusterctl_compare=True)
    assert run.code == 0 and run.facts["a", "differences"] == []
    assert [e["task"] for e in run.events if e["event"] == "result"][-1] == "Keep the findings"


@pytest.mark.full
def test_a_handover_runs_its_doors_in_order_and_stops_at_a_failure(play):
    doors = {
        "ucarp/handover": [ask(fails="{{ refuses | default(false) }}")],
        "registry_vip/handover": [{"name": "Say", "ansible.builtin.debug": {}}, ask()],
        "haproxy_agent/handover": [ask()],
    }
    run = play(doors, playbook="handover", of_b={"refuses": True}, clusterctl_carriers={})
    assert run.bundled == [("a", "ucarp"), ("b", "ucarp")] and list(run.causes) == ["b"]
    assert [(e["host"], e["service"]) for e in run.events if e.get("changed")] == [
        ("a", "ucarp"),
        ("a", "registry_vip"),
        ("a", "haproxy_agent"),
    ]


def test_a_lone_host_gets_the_same_results_with_and_without_workers(play):
    asked = {
        "name": "Ask",
        "clusterctl_sync": {"folders": ["{{ folder }}"]},
        "register": "asked",
        "loop": ["a", "b"],
        "delegate_to": "{{ item }}",
        "vars": {"clusterctl_side_by_side": True},
    }
    told = report("one", seen="{{ asked.results | map(attribute='item') | list + [folder, skipped is skipped] }}")
    tasks = [
        {
            "name": "Block",
            "vars": {"folder": "/{{ 'etc' }}"},
            "block": [asked, dict(ask("skipped"), when="false"), told],
        }
    ]
    runs = [play({"one/verify": tasks}, "--limit", "a", clusterctl_bundle=bundle) for bundle in (True, False)]
    assert [(run.code, run.facts["a", "one"]["seen"]) for run in runs] == [(0, ["a", "b", "/etc", True])] * 2


def test_a_skipped_task_gets_no_worker_and_the_same_result(play, tmp_path):
    noted = f"lookup('pipe', 'echo $PPID >>{tmp_path}/askers') == 'yes'"
    tasks = [
        {"name": "Begin", "clusterctl_node": {}},
        dict(ask("never"), when=noted),
        dict(ask("once"), when="inventory_hostname == 'b'"),
        report("one", seen="{{ [never is skipped, once is skipped] }}"),
        dict(ask(), when="inventory_hostname == 'b' and misspelt"),
    ]
    environment = {"CLUSTERCTL_RUN_ID": "r1"}
    playbook = [{"hosts": "clusterctl_targets", "gather_facts": False, "environment": environment, "tasks": tasks}]
    run = play({}, playbook="skips", files={"playbooks/skips.yml": playbook})
    assert [run.facts[host, "one"]["seen"] for host in "ab"] == [[True, True], [True, False]]
    assert list(run.causes) == ["b"] and "'misspelt' is undefined" in run.causes["b"]["msg"]
    if run.events[0]["ansible"].startswith("2.14."):
        assert set((tmp_path / "askers").read_text().split()) == {str(run.events[0]["pid"])}
