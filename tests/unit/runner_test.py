"""scripts/test can be believed. Most tests run a copy of it in a small tree whose own tests pass or fail on demand."""

import os
import pty
import re
import shutil
import subprocess

import pytest

from runner_tree import PASSES, TOP, Tree, parts, plan, progress, suites


@pytest.fixture(name="tree")
def small_tree(tmp_path):
    return Tree(tmp_path)


def test_a_failed_python_test_is_not_repeated(tree):
    tree.write(
        "tests/unit-ansible/test_plugin.py",
        "def test_once():\n    with open('tries', 'a') as f:\n        f.write('x')\n        assert f.tell() > 1\n",
    )
    done = tree.run("roles")
    assert (
        done.returncode == 1
        and "roles: 1 passed, 1 failed" in done.stdout
        and "failed: unit-ansible.test_plugin.test_once" in done.stdout
    )
    assert (tree.top / "tries").read_text() == "x"


def test_a_failure_is_in_the_log_although_the_run_breaks_off(tree):
    tree.write(
        "tests/unit-ansible/test_plugin.py",
        "import os\ndef test_first():\n    assert 6 * 7 == 41\ndef test_second():\n    os._exit(1)\n",
    )
    assert tree.run("roles").returncode == 1
    assert "assert (6 * 7) == 41" in (tree.top / "build/test/roles/log").read_text()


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
    """Here the build of the unit tests ends only after the page's tests have run, and those start only while it is
    under way.
    """
    tree.project("", more="add_custom_target(slow ALL COMMAND touch compiling COMMAND ../wait-for page-tested)")
    tree.write("bin/npm", "#!/bin/sh\n./wait-for build/compiling\n")
    tree.write("tests/web/test_page.py", "def test_page():\n    open('build/page-tested', 'w').close()\n")
    done = tree.run("unit", "web")
    assert done.returncode == 0, done.stdout


def test_only_the_suite_trixie_makes_debian_13(tree):
    tree.project("")
    for name in ("lab/test_product.py", "lab/test_rolling.py", "lab/test_lab.py", "contract/test_ucp.py"):
        tree.write("tests/" + name, PASSES)
    for suite in ("lab", "trixie"):
        assert f"{suite}: 2 passed, 0 failed" in tree.run(suite).stdout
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


@pytest.mark.parametrize(
    "suite, sanitizers, faults",
    [
        (
            "asan",
            "address,undefined",
            {"freed": "heap-use-after-free", "leak": "leaked", "overflow": "undefined-behavior"},
        ),
        ("tsan", "thread", {"race": "data race"}),
    ],
    ids=["asan", "tsan"],
)
def test_a_sanitizer_report_of_an_unwatched_child_fails_the_suite(tree, suite, sanitizers, faults):
    tree.write("faults.cpp", FAULTS)
    tree.project(
        'for fault in $FAULTS; do env -i ./faults "$fault" 2>/dev/null; done; true',
        "CXX",
        f"""
        set(CLUSTERCTL_SANITIZE {sanitizers})
        add_compile_options(-fsanitize={sanitizers} -w)
        add_link_options(-fsanitize={sanitizers} -fuse-ld=lld)
        include(cmake/clusterctl_sanitizer.cmake)
        add_executable(faults faults.cpp)
        add_dependencies(threaded_tests faults)
        clusterctl_keep_sanitizer_reports(faults)""",
    )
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


@pytest.mark.parametrize(
    "name, text",
    [
        ("suite", "#!/bin/sh\n"),
        ("suite", '#!/bin/sh\necho "passed one" >"$2/steps"; kill -9 $$\n'),
        ("count", "1 / 0\n"),
    ],
    ids=["no test ran", "the suite died", "the counter died"],
)
def test_a_suite_without_a_result_fails(tree, name, text):
    tree.write("scripts/test.d/" + name, text)
    done = tree.run("roles")
    assert done.returncode == 1 and re.search(r"roles +FAILED", done.stdout)


def test_arguments_choose_suites_and_parts(tree):
    tree.suite()
    assert tree.rows("asan", "fuzz", "tsan", "trixie", "asan") == ["asan", "fuzz", "tsan", "trixie"]
    assert tree.rows("api", "--full") == ["api", "api-group", "api-storm", "api-failover", "api-pairs", "api-asan"]
    assert tree.rows("--part", "asan", "--part", "web") == ["asan", "web"]
    assert list(plan("--full")) == list(plan("--soak")) == [part.name for part in parts.PARTS]


@pytest.mark.parametrize(
    "arguments, variables",
    [
        *(
            (words, {})
            for words in (
                "units",
                "--ful",
                "--part",
                "--part lab",
                "--part web lint",
                "--due",
                "--due 0",
                "--due=",
                "--due 1h",
                "--due -5",
                "--due 1 tsan",
                "--due 60 --soak",
                "--rest --full",
            )
        ),
        *(
            ("lint", {"CLUSTERCTL_TEST_" + name: value})
            for name, value in (("SEED", "x"), ("SEED", "007"), ("SOAK", "yes"), ("RELEASE", "13"))
        ),
    ],
)
def test_bad_input_gets_one_line_and_runs_nothing(tree, arguments, variables):
    done = tree.run(*arguments.split(), **variables)
    assert (done.returncode, done.stdout, done.stderr.count("\n")) == (64, "", 1)
    assert not (tree.top / "build").exists()


def test_the_help_lists_every_part(tree):
    text = tree.run("--help").stdout
    assert max(map(len, text.splitlines())) <= 80
    for part in parts.PARTS:
        assert re.search(rf"(?m)^  {part.name} +{part.suite} +{part.minutes} ", text)
    assert all(suite.about in text for suite in suites.SUITES)


def test_only_the_suite_web_installs_a_browser(tree):
    tree.suite()
    for arguments in ([], ["--rest", "web"], ["--part", "unit"]):
        tree.table("suites", "Suite('roles', '', 'unit-ansible/', fast='*')", "Suite('web', '')")
        tree.rows(*arguments)
    assert tree.read("setup-calls").splitlines() == ["--no-browser", "", "--full"]


def test_ci_runs_each_file_and_room_once_and_adds_up_both_steps(tree):
    tree.table("suites", "Suite('roles', '', 'unit-ansible/', fast='* !slow')", "Suite('unit', '', fast='base')")
    tree.write("scripts/demo", "#!/bin/sh\n")
    tree.write("tests/unit-ansible/test_slow.py", PASSES)
    tree.write("tests/unit-ansible/test_broken.py", "def test_fails():\n    assert False\n")
    for room in ("base", "database"):
        tree.write(f"tests/unit/{room}/a_test.cpp", "")
    tree.project(
        f"mv results/program.xml results/$1.xml; echo $1 *.built >>{tree.top}/room-calls",
        more=f"""
        foreach(room base database)
          add_custom_target(${{room}}_test ALL COMMAND touch ${{room}}.built)
          add_test(NAME ${{room}} COMMAND {tree.top}/program ${{room}})
          set_tests_properties(${{room}} PROPERTIES LABELS ${{room}})
        endforeach()""",
    )
    tree.commit()
    done = tree.run(program=".ci/run")
    assert done.returncode == 1 and re.fullmatch(
        r"4 passed, 1 failed, 0 skipped in \d+\.\d min", done.stdout.splitlines()[-1]
    ), done.stdout
    assert "roles: 1 passed, 1 failed" in done.stdout and "roles-rest: 1 passed, 0 failed" in done.stdout
    assert tree.read("room-calls").splitlines() == ["base base.built", "database base.built database.built"]


@pytest.mark.parametrize(
    "broken, counts", [("nothing", "1 passed, 0"), ("demo", "0 passed, 1"), ("setup", "0 passed, 1")]
)
def test_ci_ends_with_its_numbers_whatever_fails(tree, broken, counts):
    tree.suite()
    tree.write("scripts/demo", "#!/bin/sh\n")
    tree.write("scripts/" + broken, "#!/bin/sh\nexit 1\n")
    tree.commit()
    done = tree.run("roles", program=".ci/run")
    assert done.stdout.splitlines()[-1].startswith(counts + " failed") and (done.returncode == 0) == (
        broken == "nothing"
    )


def test_ci_clones_to_the_same_path_unless_another_run_has_it(tree):
    tree.write("scripts/demo", f"#!/bin/sh\npwd >>{tree.top}/demo-calls\nexit 1\n")
    tree.commit()
    tree.write("ci/tree/left-by-a-killed-run", "")
    tree.run(program=".ci/run")
    tree.run(program=".ci/run")
    assert not (tree.top / "ci/tree").exists()
    tree.write("ci/tree/of-another-run", "")
    subprocess.run(
        ["flock", tree.top / "ci", tree.top / ".ci/run"],
        env=tree.environment,
        capture_output=True,
        timeout=60,
        check=False,
    )
    first, second, beside = tree.read("demo-calls").splitlines()
    assert first == second == str(tree.top / "ci/tree") != beside
    assert (tree.top / "ci/tree/of-another-run").exists() and not os.path.exists(os.path.dirname(beside))


def test_the_second_step_lints_the_changes_and_runs_the_tour_on_debian_13(tree):
    tree.project("")
    tree.write("scripts/test.d/lint", '#!/bin/sh\n[ "$2 $(nice)" = " 19" ]\n')
    tree.write("tests/unit/a_test.py", PASSES)
    tree.write(
        "tests/tour/test_tour.py",
        "import os\ndef test_release():\n    assert os.environ['CLUSTERCTL_TEST_RELEASE'] == 'trixie'\n",
    )
    assert tree.rows("--rest", "lint", "tour") == ["lint", "tour"]
    assert tree.read("lab-calls") == "image bookworm\nimage trixie\n"


def test_the_part_lint_reads_every_file(tree):
    tree.write("scripts/test.d/lint", '#!/bin/sh\n[ "$2" = --full ]\n')
    tree.write("tests/unit/a_test.py", PASSES)
    assert tree.rows("--part", "lint") == ["lint"]


@pytest.mark.skipif(
    not os.path.exists("/proc/self/autogroup"), reason="does not apply: this kernel does not share time among sessions"
)
def test_a_linter_lowers_the_share_of_its_session_and_the_tests_after_it_do_not(tree):
    tree.write("scripts/test.d/lint", "#!/bin/sh\ngrep 'nice 19' /proc/self/autogroup\n")
    tree.write(
        "tests/unit/a_test.py", "def test_share():\n    assert 'nice 0' in open('/proc/self/autogroup').read()\n"
    )
    assert tree.rows("lint") == ["lint"]


def test_a_terminal_shows_the_progress_of_a_running_suite(tree):
    tree.write(
        "tests/roles/test_static.py", "import os\ndef test_waits():\n    assert os.system('./wait-for seen') == 0\n"
    )
    screen, terminal = pty.openpty()
    with tree.start("roles", stdout=terminal) as runner:
        os.close(terminal)
        shown = b""
        while b"0 of 1 done; roles: testing 50%" not in shown:
            shown += os.read(screen, 4096)
        tree.write("seen", "")
    os.close(screen)
    assert runner.returncode == 0


def test_a_log_gets_a_plain_line_of_progress_every_half_minute(tmp_path, capsys):
    display, log = progress.Display(), progress.Log(tmp_path / "log")
    for line, state in [
        ("[3/50] Building CXX object", "compiling 3/50"),
        ("a warning", "compiling 3/50"),
        ("--- tidy", "tidy"),
        (" 2/46 Test  #7: base-0 ...   Passed", "testing 2/46"),
        ("[gw1] [  9%] PASSED a.py::b[1]", "testing 9%"),
    ]:
        with log.path.open("a") as file:
            print(line, file=file)
        assert log.read() == [line]
        display.last_status -= 30
        for _ in range(2):
            display.status(1, 4, {"unit": log.state})
        assert re.fullmatch(rf"scripts/test: [\d.]+ min, 1 of 4 done; unit: {state}\n", capsys.readouterr().out)


def test_verbose_shows_all_output_of_a_suite(tree):
    tree.suite("printf 'first words\nlast words'")
    assert "first words\nlast words\n" in tree.run("-v", "roles").stdout and "words" not in tree.run("roles").stdout


def test_a_process_that_a_test_leaves_behind_fails_its_suite(tree):
    tree.write("tests/roles/test_static.py", "import os\ndef test_leaves():\n    os.system('setsid sleep 600 &')\n")
    done = tree.run("roles")
    assert done.returncode == 1 and "failed: nothing-left-behind" in done.stdout


def test_every_folder_of_unit_tests_is_built():
    rooms = re.search(r"foreach\(room ([^)]*)\)", (TOP / "tests/unit/CMakeLists.txt").read_text())[1].split()
    assert {path.relative_to(TOP / "tests/unit").parts[0] for path in (TOP / "tests/unit").rglob("*_test.cpp")} == set(
        rooms
    )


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
        done = subprocess.run(
            command,
            cwd=tmp_path,
            env=dict(os.environ, LANG="C.UTF-8"),
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
        )
        assert set(re.findall(r"(?m)^(?:\./)?(\S+)/broken\.yml", done.stdout)) == {"ours"}, done.stdout + done.stderr
