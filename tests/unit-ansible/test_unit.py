"""Files, blocks and units of a service, as clusterctl_unit and other modules keep them."""

import errno
import os
import shutil
import subprocess
import time
import types

import pytest

from ansible.module_utils.clusterctl_blocks import with_block
from ansible.module_utils.clusterctl_files import Files
from ansible.module_utils.clusterctl_parts import Parts, digest_of
from ansible.module_utils.clusterctl_problem import Problem, in_words
from ansible.module_utils.clusterctl_systemd import Record, replaced
from ansible.module_utils.clusterctl_units import Units


@pytest.mark.parametrize("text", ["", "a\n", "a\nb\n", "\n", "127.0.1.1 me\n\n"])
def test_block_goes_in_once_and_out_again(text):
    once = with_block(text, "hosts", "1.2.3.4 n1")
    assert once == text + "# BEGIN clusterctl hosts\n1.2.3.4 n1\n# END clusterctl hosts\n"
    assert with_block(once, "hosts", "1.2.3.4 n1") == once
    assert with_block(once, "hosts", "") == text
    twice = once + "tail\n" + once
    assert with_block(twice, "hosts", "x").count("BEGIN") == 1


def test_block_stays_in_its_place():
    text = "a\n# BEGIN clusterctl hosts\nold\n# END clusterctl hosts\nb\n"
    assert with_block(text, "hosts", "new") == "a\n# BEGIN clusterctl hosts\nnew\n# END clusterctl hosts\nb\n"
    with pytest.raises(Problem):
        with_block("# BEGIN clusterctl hosts\nrest of the file\n", "hosts", "x")


def test_a_block_with_enough_lines_is_left_alone(tmp_path):
    path = tmp_path / "hosts"
    path.write_text("10.9.9.9 m9\n# BEGIN clusterctl hosts\n10.0.0.4 w1\n10.0.0.1 m1\n# END clusterctl hosts\n")
    block = {"path": str(path), "name": "hosts", "content": "10.0.0.4 w1\n10.0.0.2 m2"}

    def changes(**more):
        made = files(check=True)
        made.block(dict(block, **more))
        return made.changes
    assert changes() and changes(enough=[]) and changes(enough=["10.0.0.4 w1", "10.0.0.100 api"]) and changes(enough=["10.9.9.9 m9"])
    assert changes(enough=["10.0.0.4 w1"]) == []


def files(calls=None, check=False):
    module = types.SimpleNamespace(check_mode=check, run_command=lambda argv: (0, "", ""))
    return Files(module, lambda: (calls if calls is not None else []).append("forgotten"))


def item(path, content, **more):
    return dict({"path": str(path), "content": content, "mode": "0640", "owner": str(os.getuid()), "group": str(os.getgid()),
                 "in_place": False, "restart": True}, **more)


def test_files_are_written_once_and_the_record_goes_first(tmp_path):
    calls = []
    there = tmp_path / "sub" / "file"
    first = files(calls)
    first.file(item(there, "x"))
    assert there.read_text() == "x" and oct(there.stat().st_mode)[-3:] == "640" and calls == ["forgotten"]
    again = files(calls)
    again.file(item(there, "x"))
    assert again.changes == [] and calls == ["forgotten"]
    there.chmod(0o777)
    third = files(calls)
    third.file(item(there, "x"))
    assert len(third.changes) == 1 and oct(there.stat().st_mode)[-3:] == "640"


@pytest.mark.parametrize("in_place", [False, True])
def test_a_full_disk_names_the_file(tmp_path, monkeypatch, in_place):
    def no_space(_descriptor):
        raise OSError(errno.ENOSPC, "No space left on device")

    path = tmp_path / "daemon.json"
    path.write_text("old")
    monkeypatch.setattr(os, "fsync", no_space)
    with pytest.raises(OSError) as caught:
        files().file({"path": str(path), "content": "new", "mode": "0644", "owner": str(os.getuid()), "group": str(os.getgid()),
                      "in_place": in_place, "restart": False})
    assert in_words(caught.value) == f"{path}: No space left on device"


def test_a_file_that_is_as_good_is_left_alone(tmp_path):
    there = tmp_path / "file"
    there.write_text("a b c\n")
    wanted = item(there, "a c\n", accepts="a( b)* c\n")
    found = files().as_it_stands(wanted)
    assert found["content"] == "a b c\n" and digest_of([found], [], {}) == digest_of([item(there, "a b c\n")], [], {}), "and no restart is due"
    there.write_text("a b c\nmore\n")
    assert files().as_it_stands(wanted) == wanted
    there.unlink()
    assert files().as_it_stands(wanted) == wanted


def test_in_place_keeps_the_inode(tmp_path):
    there = tmp_path / "file"
    there.write_text("longer than before")
    before = there.stat().st_ino
    files().file(item(there, "x", in_place=True))
    assert there.read_text() == "x" and there.stat().st_ino == before
    files().file(item(there, "y"))
    assert there.stat().st_ino != before


def test_check_mode_touches_nothing(tmp_path):
    looked = files(check=True)
    looked.file(item(tmp_path / "a", "x"))
    looked.directory({"path": str(tmp_path / "d"), "mode": "0755", "owner": "root", "group": "root"})
    (tmp_path / "b").write_text("b")
    looked.absent(str(tmp_path / "b"))
    assert len(looked.changes) == 3 and sorted(os.listdir(tmp_path)) == ["b"]


def test_absent_does_not_follow_links_and_refuses_the_top(tmp_path):
    outside = tmp_path / "outside"
    outside.mkdir()
    (outside / "precious").write_text("x")
    tree = tmp_path / "tree"
    tree.mkdir()
    (tree / "link").symlink_to(outside)
    (tmp_path / "link").symlink_to(outside)
    made = files()
    made.absent(str(tree))
    made.absent(str(tmp_path / "link"))
    made.absent(str(tmp_path / "never"))
    assert (outside / "precious").exists() and not tree.exists() and len(made.changes) == 2
    for path in ("/", "/etc", "/etc/.."):
        with pytest.raises(Problem):
            made.absent(path)


def test_digest_depends_on_what_a_restart_depends_on():
    base = digest_of([item("/a", "x")], [], {})
    assert base == digest_of([item("/a", "x"), item("/b", "y", restart=False)], [], {})
    assert base != digest_of([item("/a", "y")], [], {})
    assert base != digest_of([item("/a", "x")], [], {"version": "2"})


def test_a_restart_is_due_when_the_unit_was_started_with_something_else(tmp_path, monkeypatch):
    monkeypatch.setattr("ansible.module_utils.clusterctl_systemd.RECORDS", str(tmp_path / "units"))
    now, hour = time.time(), 3600
    state = {"InvocationID": "a", "ActiveEnterTimestampMonotonic": str(int((time.monotonic() - hour) * 1e6))}
    record = Record("demo.service")
    assert record.outdated(state, "digest", 0), "nobody knows what it was started with"
    record.remember("digest", state)
    assert not record.outdated(state, "digest", now) and record.outdated(state, "another", 0)
    # Started by somebody else an hour ago.
    other = dict(state, InvocationID="b")
    assert record.outdated(other, "digest", now - hour / 2) and not record.outdated(other, "digest", now - 2 * hour)
    record.forget()
    assert record.outdated(state, "digest", 0)


@pytest.mark.parametrize("check", [False, True])
@pytest.mark.parametrize("change, restarted", [
    ("a new script", ["watchdog"]), ("a new script and new settings", ["server", "watchdog"]),
    ("a new script and edited settings", ["server", "watchdog"]), ("an edited script", ["server", "watchdog"])])
def test_a_new_file_spares_a_unit_only_if_nothing_else_has_changed(tmp_path, monkeypatch, check, change, restarted):
    monkeypatch.setattr("ansible.module_utils.clusterctl_systemd.RECORDS", str(tmp_path / "units"))
    module = types.SimpleNamespace(check_mode=False, run_command=lambda words: (0, "ActiveState=active\nInvocationID=a\n\n" * 2, ""))

    def converge(script, settings, check=False):
        parts = Parts(module, {
            "files": [item(tmp_path / "settings", settings), item(tmp_path / "script", script, spares=["server"])],
            "units": [{"name": name, "state": "started", "enabled": True, "restart": True} for name in ("server", "watchdog")],
            "absent": [], "directories": [], "blocks": [], "inputs": {}, "settle": 0}, check)
        parts.converge()
        return parts.units.restarted

    converge("old", "old")
    for name in ("script", "settings"):
        if "edited " + name in change:
            (tmp_path / name).write_text("edited")
    wanted = ["new" if "new " + name in change else "old" for name in ("script", "settings")]
    assert converge(*wanted, check) == restarted
    assert converge(*wanted) == (restarted if check else [])


def test_a_program_that_a_package_has_replaced(tmp_path):
    program, newer = (shutil.copy("/bin/sleep", tmp_path / name) for name in ("program", "newer"))
    with subprocess.Popen([program, "120"]) as process:
        state = {"MainPID": str(process.pid)}
        assert not replaced(state)
        os.replace(newer, program)
        assert replaced(state)
        process.kill()
    assert not replaced({"MainPID": "0"}) and not replaced({})


def test_systemd_is_asked_once_for_all_units_and_again_after_a_command():
    verbs = []

    def run_command(words):
        verbs.append(words[1])
        return 0, f"ActiveState={'active' if 'start' in verbs else 'inactive'}\n\nActiveState=failed\n", ""
    units = Units(types.SimpleNamespace(check_mode=False, run_command=run_command), ["a.service", "b.service"], 0)
    assert [units.show(name) for name in units.names] == [{"ActiveState": "inactive"}, {"ActiveState": "failed"}]
    units.must("start", "a.service")
    assert units.show("a.service") == {"ActiveState": "active"}
    assert verbs == ["show", "start", "show"]
