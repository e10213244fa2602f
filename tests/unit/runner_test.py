"""scripts/test can be believed. Most tests run a copy of it in a small tree whose own tests pass or fail on demand."""

import collections
import json
import os
import pathlib
import re
import runpy
import shutil
import subprocess
import sys

import pytest

TOP = pathlib.Path(__file__).resolve().parents[2]
PARTS = runpy.run_path(str(TOP / "scripts/test.d/parts.py"))
PASSES = "def test_passes():\n    pass\n"


class Tree:
    def __init__(self, top):
        self.top = top
        shutil.copytree(TOP / "scripts/test.d", top / "scripts/test.d")
        for name in ("scripts/test", "tests/pytest.ini", "cmake/clusterctl_sanitizer.cmake", "tests/unit/sanitizer_reports.cpp"):
            self.write(name, (TOP / name).read_text())
        self.write("scripts/setup", "#!/bin/sh\n")
        self.write("tests/roles/test_static.py", PASSES)
        self.write("tests/unit-ansible/test_plugin.py", PASSES)

    def write(self, name, text):
        path = self.top / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(0o755)

    def project(self, script, language="NONE", more=""):
        """Writes a CMake project with one test program. That runs the shell script and then reports one passed test."""
        folders = {"release": "build", "asan": "build/asan", "tsan": "build/tsan"}
        self.write("CMakePresets.json", json.dumps({
            "version": 6, "buildPresets": [{"name": name, "configurePreset": name} for name in folders],
            "configurePresets": [{"name": name, "generator": "Ninja", "binaryDir": folder} for name, folder in folders.items()]}))
        self.write("program", "#!/bin/sh\nmkdir -p results\necho '<testsuite><testcase name=\"one\"/></testsuite>' >results/program.xml\n" + script)
        self.write("CMakeLists.txt", f"""cmake_minimum_required(VERSION 3.25)
            set(CMAKE_CXX_COMPILER clang++-19)
            set(CMAKE_CXX_COMPILER_FORCED ON)
            project(small {language})
            add_custom_target(clusterctl)
            add_custom_target(threaded_tests)
            enable_testing()
            add_test(NAME program COMMAND {self.top}/program)
            set_tests_properties(program PROPERTIES LABELS threads)
            {more}""")

    def run(self, *arguments, **variables):
        return subprocess.run([self.top / "scripts/test", *arguments], env={"PATH": os.environ["PATH"], **variables}, text=True,
                              stdin=subprocess.DEVNULL, capture_output=True, timeout=600)

    def rows(self, *arguments):
        """Runs scripts/test with suites that only report success, and returns the names in its table."""
        self.write("scripts/test.d/suite", '#!/bin/sh\necho "passed $1" >"$2/steps"\n')
        self.write("scripts/test.d/count", "print(1, 0, 0)\n")
        done = self.run(*arguments)
        assert done.returncode == 0, done.stdout + done.stderr
        return re.findall(r"(?m)^([\w-]+) +ok ", done.stdout)


@pytest.fixture(name="tree")
def small_tree(tmp_path):
    return Tree(tmp_path)


def test_a_failed_python_test_is_not_repeated(tree):
    tree.write("tests/unit-ansible/test_plugin.py", "def test_once():\n    with open('tries', 'a') as f:\n        f.write('x')\n        assert f.tell() > 1\n")
    done = tree.run("roles")
    assert done.returncode == 1 and "roles: 1 passed, 1 failed" in done.stdout and "failed: unit-ansible.test_plugin.test_once" in done.stdout
    assert (tree.top / "tries").read_text() == "x"


def test_a_failed_test_program_is_not_repeated(tree):
    tree.project("echo >>tries; [ $(wc -l <tries) -gt 1 ]")
    done = tree.run("unit")
    assert done.returncode == 1 and "failed: program" in done.stdout
    assert (tree.top / "build/tries").read_text() == "\n"


def test_a_program_that_exits_with_0_before_its_tests_end_fails(tree):
    tree.project("mv results/program.xml results/another.xml")
    done = tree.run("unit")
    assert done.returncode == 1 and "failed: program: the program ended before its tests did" in done.stdout


def test_no_suite_waits_for_the_unit_tests_to_compile(tree):
    """Here the build of the unit tests ends only after the page's tests have run, and those start only while it is under way."""
    tree.write("wait-for", '#!/bin/sh\nfor _ in $(seq 1200); do [ -e "$1" ] && exit; sleep 0.1; done; exit 1\n')
    tree.project("", more="add_custom_target(slow ALL COMMAND touch compiling COMMAND ../wait-for page-tested)")
    tree.write("bin/npm", "#!/bin/sh\n./wait-for build/compiling\n")
    tree.write("tests/web/test_page.py", "def test_page():\n    open('build/page-tested', 'w').close()\n")
    done = tree.run("unit", "web", PATH=f"{tree.top}/bin:{os.environ['PATH']}")
    assert done.returncode == 0, done.stdout


def test_only_the_suite_trixie_makes_debian_13(tree):
    tree.project("")
    tree.write("scripts/lab", '#!/bin/sh\necho "$*" >>lab-calls\n')
    for name in ("lab/test_product.py", "lab/test_rolling.py", "lab/test_lab.py", "contract/test_ucp.py"):
        tree.write("tests/" + name, PASSES)
    for suite in ("lab", "trixie"):
        assert f"{suite}: 2 passed, 0 failed" in tree.run(suite, CLUSTERCTL_LAB_ENGINE_DIR=str(tree.top / "engine")).stdout
        assert ("trixie" in (tree.top / "lab-calls").read_text()) == (suite == "trixie")


FAULTS = """#include <climits>
#include <string.h>
#include <pthread.h>
int number = INT_MAX;
void* write_number(void*) { number = 0; return nullptr; }
int main(int, char** words) {
  if (!strcmp(words[1], "freed")) { int* p = new int; delete p; return *p; }
  if (!strcmp(words[1], "leak")) for (int i = 0; i < 9; ++i) (void)new int(i);
  if (!strcmp(words[1], "overflow")) ++number;
  if (!strcmp(words[1], "race")) {
    pthread_t threads[4];
    for (auto& thread : threads) pthread_create(&thread, nullptr, write_number, nullptr);
    for (auto& thread : threads) pthread_join(thread, nullptr);
  }
}
"""


@pytest.mark.parametrize("suite, sanitizers, faults", [
    ("asan", "address,undefined", {"freed": "heap-use-after-free", "leak": "leaked", "overflow": "undefined-behavior"}),
    ("tsan", "thread", {"race": "data race"}),
], ids=["asan", "tsan"])
def test_a_sanitizer_report_of_an_unwatched_child_fails_the_suite(tree, suite, sanitizers, faults):
    tree.write("faults.cpp", FAULTS)
    tree.project('for fault in $FAULTS; do env -i ./faults "$fault" 2>/dev/null; done; true', "CXX", f"""
        set(CLUSTERCTL_SANITIZE {sanitizers})
        add_compile_options(-fsanitize={sanitizers} -w)
        add_link_options(-fsanitize={sanitizers} -fuse-ld=lld)
        include(cmake/clusterctl_sanitizer.cmake)
        add_executable(faults faults.cpp)
        add_dependencies(threaded_tests faults)
        clusterctl_keep_sanitizer_reports(faults)""")
    done = tree.run(suite, FAULTS=" ".join(faults))
    assert done.returncode == 1
    for words in faults.values():
        assert re.search(r"failed: SUMMARY: .*" + words, done.stdout), done.stdout
    done = tree.run(suite, FAULTS="none")
    assert done.returncode == 0, "an earlier run's reports do not count\n" + done.stdout


def test_the_seed_is_fixed_in_the_fast_tier_and_printed_in_the_full_tier(tree):
    tree.project('echo "$CLUSTERCTL_TEST_SEED $PYTHONHASHSEED" $RC_PARAMS >seeds')

    def seed_of(*arguments, **variables):
        done = tree.run(*arguments, **variables)
        seed, *others = (tree.top / "build/seeds").read_text().split()
        assert done.returncode == 0 and others == [seed, "seed=" + seed]
        assert (f"the seed is {seed};" in done.stdout) == (arguments != ("unit",))
        return seed

    assert seed_of("unit") == "0"
    assert seed_of("--full", "unit") != seed_of("--part", "unit")
    assert seed_of("--full", "unit", CLUSTERCTL_TEST_SEED="42") == "42"


def test_only_the_full_tier_runs_marked_tests(tree):
    tree.write("tests/unit-ansible/test_new.py", "import pytest\n@pytest.mark.full\n" + PASSES)
    assert "roles: 2 passed, 0 failed" in tree.run("roles").stdout
    assert "roles: 3 passed, 0 failed" in tree.run("--part", "roles").stdout


@pytest.mark.parametrize("name, text", [("suite", "#!/bin/sh\n"), ("suite", '#!/bin/sh\necho "passed one" >"$2/steps"; kill -9 $$\n'), ("count", "1 / 0\n")],
                         ids=["no test ran", "the suite died", "the counter died"])
def test_a_suite_without_a_result_fails(tree, name, text):
    tree.write("scripts/test.d/" + name, text)
    done = tree.run("roles")
    assert done.returncode == 1 and re.search(r"roles +FAILED", done.stdout)


def test_arguments_choose_suites_and_parts(tree):
    assert tree.rows() == ["lint", "unit", "api", "web", "roles", "lab"]
    assert tree.rows("asan", "fuzz", "tsan", "trixie", "asan") == ["asan", "fuzz", "tsan", "trixie"]
    assert tree.rows("api", "--full") == ["api", "api-group", "api-storm", "api-failover", "api-asan"]
    assert tree.rows("--part", "lab-other", "--part", "web") == ["lab-other", "web"]
    assert tree.rows("--full") == [part.name for part in PARTS["PARTS"]]


@pytest.mark.parametrize("arguments, seed", [("units", ""), ("--part", ""), ("--part lab", ""), ("--part web lint", ""), ("lint", "x"), ("lint", "007")])
def test_bad_input_gets_one_line_and_runs_nothing(tree, arguments, seed):
    done = tree.run(*arguments.split(), CLUSTERCTL_TEST_SEED=seed)
    assert (done.returncode, done.stdout, done.stderr.count("\n")) == (64, "", 1)
    assert not (tree.top / "build").exists()


def test_the_help_lists_every_part(tree):
    text = tree.run("--help").stdout
    assert max(map(len, text.splitlines())) <= 80
    for part in PARTS["PARTS"]:
        assert re.search(rf"(?m)^  {part.name} +{part.suite} +{part.minutes} ", text)
        assert f"suite_{part.kind}()" in (TOP / "scripts/test.d/suite").read_text()


def collected(*arguments):
    output = subprocess.check_output([sys.executable, "-m", "pytest", "-q", "-p", "no:cacheprovider", "--collect-only", *arguments], cwd=TOP, text=True)
    return [line for line in output.splitlines() if "::" in line]


def test_every_test_belongs_to_exactly_one_part():
    parts_of = collections.defaultdict(list)
    for part in PARTS["PARTS"]:
        for file in PARTS["files_of"](part):
            parts_of[file, part.release].append(part)
    files = {str(path.relative_to(TOP)) for path in (TOP / "tests").rglob("*.py") if PARTS["is_test_file"](path)}
    assert {file for file, _ in parts_of} == files, "correct the paths in scripts/test.d/parts.py"
    for (file, release), parts in parts_of.items():
        if not release and (len(parts) > 1 or parts[0].keyword):
            assert sorted(test for part in parts for test in collected(*PARTS["arguments_of"](part))) == sorted(collected(file))


def test_a_new_file_joins_the_part_that_has_its_folder(tree):
    for name in ("test_new.py", "test_founding.py", "helper.py"):
        tree.write("tests/lab/" + name, "")
    assert subprocess.check_output([tree.top / "scripts/test.d/parts.py", "arguments", "lab-other"], text=True) == "tests/lab/test_new.py\n"


def test_every_folder_of_unit_tests_is_built():
    rooms = re.search(r"foreach\(room ([^)]*)\)", (TOP / "tests/unit/CMakeLists.txt").read_text())[1].split()
    assert {str(path.parent.relative_to(TOP / "tests/unit")) for path in (TOP / "tests/unit").rglob("*_test.cpp")} == set(rooms)


def test_yaml_linters_skip_what_git_ignores(tmp_path):
    for name in (".gitignore", ".yamllint", ".ansible-lint"):
        shutil.copy(TOP / name, tmp_path)
    folders = [line.strip("/") for line in (TOP / ".gitignore").read_text().splitlines() if line.endswith("/")]
    assert {"build", ".lab", "web/node_modules"} <= set(folders)
    for folder in [*folders, "ours"]:
        (tmp_path / folder).mkdir(parents=True)
        (tmp_path / folder / "broken.yml").write_text("a: [\n")
    subprocess.run(["git", "init", "-q", tmp_path], check=True)
    for command in (["yamllint", "-f", "parsable", "."], ["ansible-lint", "--offline", "-q", "-p", "--nocolor"]):
        done = subprocess.run(command, cwd=tmp_path, env=dict(os.environ, LANG="C.UTF-8"), stdin=subprocess.DEVNULL, capture_output=True, text=True)
        assert set(re.findall(r"(?m)^(?:\./)?(\S+)/broken\.yml", done.stdout)) == {"ours"}, done.stdout + done.stderr
