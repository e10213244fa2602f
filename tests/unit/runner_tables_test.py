"""The real tables of suites and parts lose no test and no name."""

import collections
import os
import subprocess
import sys

from runner_tree import TOP, parts, plan, schedule, suites, tools

TEST_FILES = {str(path.relative_to(TOP)) for path in (TOP / "tests").rglob("*.py") if parts.is_test_file(path)}
RELEASED_PARTS = """
lint unit api api-group api-storm api-failover api-asan web asan fuzz-network fuzz-lists fuzz-other tsan roles roles-cluster roles-etcd roles-looks
roles-vip roles-ucp roles-dtr roles-vendors roles-volplugin roles-other lab-product lab-founding lab-rolling lab-trouble lab-losses lab-restore
lab-terms lab-rotate lab-identity lab-discover lab-installers lab-lived lab-in-use lab-adopt lab-hosts lab-firewalls lab-releases lab-datacenter
lab-dc-restarts lab-dc-upgrades lab-dc-rounds lab-package-12 lab-package-13 lab-controllers lab-fresh lab-contract lab-health lab-repairs
lab-authority lab-recover lab-recover-cut lab-power lab-returning lab-stack lab-sites lab-debian-13 lab-other
""".split()


def collected(*arguments):
    output = subprocess.check_output(
        [sys.executable, "-m", "pytest", "-q", "-p", "no:cacheprovider", "--collect-only", *arguments],
        cwd=TOP,
        text=True,
        env=os.environ | {"CLUSTERCTL_TEST_SOAK": "1"},
    )
    return [line for line in output.splitlines() if "::" in line]


def test_the_two_steps_of_ci_run_every_suite_and_file_once():
    rows = [*plan().items(), *plan("--rest").items()]
    assert {name.removesuffix("-rest") for name, _ in rows} >= set(
        "lint unit api web roles lab asan fuzz storm trixie tour".split()
    )
    # The tests of roles on nodes are too long for CI.
    files = [file for file in TEST_FILES if not file.startswith("tests/roles/test_lab")]
    run = {member for _, members in rows for member in members.split()}
    may_rest = {file for part in parts.PARTS if part.rests_until_changed for file in parts.files_of(part)}
    files = [file for file in files if file in run or file not in may_rest]
    assert sorted(member for name, members in rows if name != "unit" for member in members.split()) == sorted(files)


def test_the_second_step_runs_the_unit_tests_of_all_rooms_only_with_the_address_sanitizer():
    rest = plan("--rest")
    assert "unit-rest" not in rest and "tsan" not in rest and rest["asan"] == ""


def test_every_pattern_of_the_fast_tier_matches_a_file_or_room():
    for suite in suites.SUITES:
        members = suites.members_of(suite)
        assert not [
            pattern for pattern in suite.fast.split() if not any(suites.matches(member, pattern) for member in members)
        ]


def test_every_test_belongs_to_exactly_one_part():
    parts_of = collections.defaultdict(list)
    for part in parts.PARTS:
        for file in parts.files_of(part):
            parts_of[file].append(part)
    assert set(parts_of) == TEST_FILES, "correct the paths in scripts/test.d/parts.py"
    for file, owners in parts_of.items():
        # A part may repeat tests on Debian 13 or with a sanitizer.
        owners = [part for part in owners if part.release != "trixie" and part.kind != "api_asan"] or owners
        if len(owners) > 1 or owners[0].keyword:
            options = [parts.arguments_of(part)[len(parts.files_of(part)) :] for part in owners]
            assert sorted(test for words in options for test in collected(file, *words)) == sorted(collected(file))


def test_every_part_that_runs_pytest_has_test_files():
    assert [part.name for part in parts.PARTS if not parts.files_of(part)] == ["unit", "asan", "tsan"]


def test_each_released_name_chooses_one_part():
    names = [name for part in parts.PARTS for name in [part.name, *part.formerly.split()]]
    assert len(names) == len(set(names)) and not set(RELEASED_PARTS + parts.RELEASE_SET) - set(names)


def test_every_row_has_a_known_kind_suite_release_and_tools():
    names = {suite.name for suite in suites.SUITES}
    for kind in names | {part.kind for part in parts.PARTS}:
        assert kind in schedule.KINDS and f"suite_{kind}()" in (TOP / "scripts/test.d/suite").read_text()
    for part in parts.PARTS:
        assert (
            part.suite in names
            and part.release in ("", "bookworm", "trixie")
            and set(part.needs.split()) <= set(tools.PACKAGES)
        ), part.name


def test_covered_paths_exist_and_a_part_with_nodes_covers_each_role_and_playbook():
    files = subprocess.check_output(["git", "ls-files", "-co", "--exclude-standard"], cwd=TOP, text=True).splitlines()
    assert not [part.name for part in parts.PARTS if not part.covers]
    patterns = {pattern for part in parts.PARTS for pattern in part.covers.split()}
    assert not [pattern for pattern in patterns if not any(parts.covers(pattern, file) for file in files)]
    uncovered = {file for file in files if file.startswith(("roles/", "playbooks/"))}
    for part in parts.PARTS:
        if part.kind in ("lab", "role_nodes"):
            uncovered -= set(parts.covered_by(part, uncovered))
    assert not uncovered


def test_the_engines_and_the_api_never_run_together(monkeypatch):
    monkeypatch.setenv("CLUSTERCTL_TEST_JOBS", "2")
    api, storm, web = (schedule.Task(kind, kind, "rest", ()) for kind in ("api", "storm", "web"))
    assert schedule.next_task([api, web], [storm]) == web
    assert schedule.next_task([storm], [api]) is None
    assert schedule.next_task([api], [web]) == api
