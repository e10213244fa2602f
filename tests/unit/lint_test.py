"""Each linter and each compiler passes a small good tree with the project's settings, and fails when a fault is planted
in it.
"""

import re

import pytest

from small_tree import TOP, SmallTree

LINT = ("scripts/test.d/lint", "build/steps")
COPIED = [
    "scripts/test.d/lint*",
    "scripts/test.d/mypy.ini",
    "scripts/test.d/pylintrc",
    "pyproject.toml",
    ".clang-*",
    ".yamllint",
    ".ansible-lint",
    "CMake*",
    "cmake",
    "clusterctl/base/annotations.h",
]
EXEMPT = (TOP / "scripts/test.d/lint.exempt").read_text().split()[1::2]
HELPER = "def double(number: int) -> int:\n    return 2 * number\n"
GOOD = {
    **dict.fromkeys(EXEMPT, ""),
    "build/steps": "",
    "clusterctl/CMakeLists.txt": (
        "clusterctl_library(base)\nadd_executable(clusterctl main.cpp)\ntarget_link_libraries(clusterctl"
        " clusterctl_base)\n"
    ),
    "clusterctl/precompiled.h": "",
    "clusterctl/main.cpp": "int main() {}\n",
    "clusterctl/base/one.cpp": '#include "base/one.h"\n',
    "clusterctl/base/one.h": "#pragma once\n",
    "tests/fuzz/CMakeLists.txt": "",
    "roles/one/tasks/main.yml": "---\n- name: Ping\n  ansible.builtin.ping:\n",
    "roles/one/module_utils/helper.py": HELPER,
    "playbooks/look/look_helper.py": HELPER,
    "playbooks/plugins/lib/package/helper.py": HELPER,
    "playbooks/plugins/module_utils/clusterctl_files.py": "def double(number):\n    return 2 * number\n",
}

ZERO_POINTER = "inline int* nothing() { return 0; }\n"
DIVISION = "int divide(int number) { int zero = 0; return number / zero; }\n"
# Each row holds the check, a file, the text that is appended to it, and a part of the finding.
FAULTS = [
    ("exempt", "scripts/test.d/lint.exempt", "mypy roles/one/module_utils/helper.py\n", "has changed"),
    ("exempt", "scripts/test.d/lint.exempt", "mypy gone.py\n", "gone.py is gone"),
    ("unread", "scripts/perl", "#!/usr/bin/perl\n", "no linter reads"),
    ("unread", "clusterctl/base/two.hpp", "", "no linter reads"),
    ("unread", "web/outside.js", "", "no linter reads"),
    ("format", "clusterctl/base/one.h", "int  two;\n", "clang-format-violations"),
    ("format", "tests/größe one.cpp", "int  two;\n", "clang-format-violations"),
    ("shell", "scripts/no-suffix", "#!/usr/bin/env bash\nrm $1\n", "SC2086"),
    ("shell", "scripts/no-first-line.sh", "rm $1\n", "SC2086"),
    ("yaml", "only-a-warning.yml", "---\nkey: yes\n", "truthy"),
    ("layout", "tests/spaces.py", "ONE  = 1\n", "+ONE = 1"),
    ("layout", "roles/one/module_utils/long.py", "#" + " word" * 24 + "\n", "over 120 columns"),
    ("python", "tests/no-suffix", "#!/usr/bin/python3 -IS\nprint(unknown)\n", "undefined-variable"),
    ("python", "tests/same-name/helper.py", "print(unknown)\n", "undefined-variable"),
    ("types", "scripts/untyped", "#!/usr/bin/python3\ndef main(): pass\n", "[no-untyped-def]"),
    (
        "types",
        "roles/two/library/helper.py",
        "from ansible.module_utils.helper import double\ndouble('1')\n",
        "[arg-type]",
    ),
    (
        "types",
        "roles/two/module_utils/look.py",
        "from ansible.module_utils.look_helper import double\ndouble()\n",
        "[call-arg]",
    ),
    (
        "types",
        "roles/two/library/calls_exempt.py",
        "from ansible.module_utils.clusterctl_files import double\ndouble()\n",
        "[call-arg]",
    ),
    ("types", "roles/two/action_plugins/action.py", "from package.helper import double\ndouble(1, 2)\n", "[call-arg]"),
    ("types", "roles/two/library/misspelt.py", "from ansible.module_utils.hepler import double\n", "[import"),
    ("types", "playbooks/plugins/module_utils/clusterctl_files.py", "def exempt():\n    double()\n", "[call-arg]"),
    ("ansible", "roles/one/tasks/verify.yml", "---\n- name: Run\n  ansible.builtin.command: date\n", "no-changed-when"),
    ("tidy", "clusterctl/base/one.h", ZERO_POINTER, "modernize-use-nullptr"),
    ("tidy", "clusterctl/main.cpp", ZERO_POINTER, "modernize-use-nullptr"),
    ("tidy", "clusterctl/base/folder/two.cpp", DIVISION, "clang-analyzer-core.DivideZero"),
    (
        "tidy",
        "clusterctl/base/one.cpp",
        "#include <string>\nchar first(std::string s) { auto* p = s.c_str(); s += s; return *p; }\n",
        "InnerPointer",
    ),
]


@pytest.fixture(scope="module")
def shared_tree(tmp_path_factory):
    return SmallTree(tmp_path_factory.mktemp("tree"), COPIED, GOOD)


@pytest.fixture
def tree(shared_tree):
    (shared_tree.top / "build/steps").write_text("")
    return shared_tree.reset()


def steps_of(tree):
    return set((tree.top / "build/steps").read_text().splitlines())


def test_the_good_tree_passes_and_every_check_has_a_planted_fault(tree):
    tree.passes(*LINT)
    assert steps_of(tree) == {"passed " + row[0] for row in FAULTS}


@pytest.mark.parametrize("check, name, text, finding", FAULTS, ids=[f"{row[0]}-{row[1]}" for row in FAULTS])
def test_a_planted_fault_fails_its_check(tree, check, name, text, finding):
    tree.append(name, text)
    output = tree.fails(*LINT, check)
    assert name in output and finding in output, output
    assert steps_of(tree) == {"failed " + check}


def test_a_new_file_cannot_take_the_place_of_an_exempt_one(tree):
    tree.replace("scripts/test.d/lint.exempt", EXEMPT[0], "roles/one/module_utils/helper.py")
    assert "has changed" in tree.fails(*LINT, "exempt")


@pytest.mark.parametrize("check", ["format", "python", "types", "tidy"])
def test_a_check_without_files_fails(tree, check):
    tree.passes("git", "rm", "-q", "*.cpp", "*.h", "*.py")
    assert "found no files" in tree.fails(*LINT, check)


def test_an_unknown_check_is_refused_before_any_runs(tree):
    assert tree.run(*LINT, "format", "typos").returncode == 64
    assert not steps_of(tree)


def record_lint(tree, latest="passed", commit=""):
    """Commits the tree, and then a run of the part lint on it."""
    tree.commit()
    commit = commit or tree.passes("git", "rev-parse", "HEAD").strip()
    tree.append("scripts/test.d/last-green.txt", f"lint {commit} 2027-01-01T00:00:00Z 1.0 {latest}\n")
    tree.commit()


@pytest.mark.parametrize(
    "check, name, fault",
    [
        ("python", "tests/größe one.py", "print(unknown)\n"),
        ("tidy", "clusterctl/base/one.cpp", DIVISION),
        ("tidy", "clusterctl/base/not_included.h", ZERO_POINTER),
    ],
    ids=["python", "source", "header"],
)
def test_a_slow_linter_reads_a_file_that_is_new_or_has_changed_since_its_green_run(tree, check, name, fault):
    tree.append(name, fault)
    record_lint(tree)
    assert "--full reads all" in tree.passes(*LINT, check)
    assert name in tree.fails(*LINT, "--full", check)
    new = name.replace(".", "_new.")
    tree.append(new, fault)
    output = tree.fails(*LINT, check)
    assert new in output and name not in output
    (tree.top / new).unlink()
    tree.append(name, "\n")
    tree.commit()
    assert name in tree.fails(*LINT, check)


def test_a_changed_module_or_header_fails_the_unchanged_file_that_uses_it(tree):
    tree.append("tests/doubling.py", HELPER)
    tree.append("tests/caller.py", "from doubling import double\ndouble(1)\n")
    tree.append("clusterctl/base/one.h", "inline int divisor() { return 1; }\n")
    tree.append("clusterctl/two/a.cpp", '#include "base/one.h"\nint divide() { return 1 / divisor(); }\n')
    record_lint(tree)
    tree.replace("tests/doubling.py", "number: int", "number: int, other: int")
    tree.replace("clusterctl/base/one.h", "return 1", "return 0")
    output = tree.fails(*LINT, "python", "tidy")
    assert re.search("caller.py:.*no-value-for-parameter", output) and re.search(
        "two/a.cpp:.*DivideZero", output
    ), output


@pytest.mark.parametrize(
    "record, changed",
    [
        ({"latest": "failed"}, "README.md"),
        ({"commit": "0123456789ab"}, "README.md"),
        ({"commit": "-"}, "README.md"),
        ({}, ".clang-tidy"),
        ({}, "scripts/test.d/pylintrc"),
        ({}, "scripts/test.d/lint.exempt"),
        ({}, "CMakeLists.txt"),
    ],
    ids=str,
)
def test_every_file_is_read_without_a_green_run_with_the_same_settings(tree, record, changed):
    tree.append("clusterctl/base/one.cpp", DIVISION)
    record_lint(tree, **record)
    tree.append(changed, "\n")
    assert "DivideZero" in tree.fails(*LINT, "tidy")


def test_a_new_version_makes_no_slow_linter_read_every_file(tree):
    tree.append("clusterctl/base/one.cpp", DIVISION)
    record_lint(tree)
    tree.replace("CMakeLists.txt", "project(clusterctl VERSION ", "project(clusterctl VERSION 1")
    assert "--full reads all" in tree.passes(*LINT, "tidy")


def test_clang_tidy_reads_a_named_room_although_it_is_unchanged(tree):
    tree.append("clusterctl/base/one.cpp", DIVISION)
    record_lint(tree)
    assert "DivideZero" in tree.fails("scripts/test.d/lint.tidy", "base")
    assert "no room 'bass'" in tree.fails("scripts/test.d/lint.tidy", "bass")


def test_clang_tidy_finds_a_fault_in_each_of_many_rooms(tree):
    rooms = ("one", "two", "three", "four", "five")
    for room in rooms:
        tree.append(f"clusterctl/{room}/a.cpp", f"namespace {room} {{\n{DIVISION}}}\n")
    output = tree.fails(*LINT, "tidy")
    assert sorted(re.findall(r"clusterctl/(\w+)/a.cpp:.*DivideZero", output)) == sorted(rooms)


@pytest.mark.parametrize(
    "preset, text, finding",
    [
        ("release", "void take(int unused) {}\n", "-Werror=unused-parameter"),
        (
            "asan",
            (
                '#include "base/annotations.h"\nclusterctl::Mutex mutex;\nint count GUARDED_BY(mutex);\nint get() {'
                " return count; }\n"
            ),
            "-Werror,-Wthread-safety",
        ),
    ],
    ids=["release", "asan"],
)
def test_a_compiler_warning_fails_the_build_in_ci(tree, preset, text, finding):
    flags = re.search(r"(?m)^export (CXXFLAGS=\S+)", (TOP / ".ci/run").read_text())[1]
    tree.passes("env", flags, "cmake", "--preset", preset, "-DCLUSTERCTL_TESTS=OFF")
    tree.append("clusterctl/base/one.cpp", text)
    assert finding in tree.fails("cmake", "--build", "--preset", preset, "--target", "clusterctl_base")
