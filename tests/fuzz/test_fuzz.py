"""Runs each fuzz target, and fails at its first finding (docs/dev/testing.md).

Without $CLUSTERCTL_FUZZ_SECONDS, a target of build/asan makes a fixed number of runs, which are the same each time.
With it, a target of build/fuzz runs for that long, and continues with the inputs that earlier runs have collected."""

import json
import os
import pathlib
import re
import resource
import shutil
import subprocess
from typing import NamedTuple

import pytest

HERE = pathlib.Path(__file__).resolve().parent
TOP = HERE.parents[1]
SECONDS = int(os.environ.get("CLUSTERCTL_FUZZ_SECONDS", "0"))
BUILD = TOP / ("build/fuzz" if SECONDS else "build/asan")


class Target(NamedTuple):
    runs: int  # They take a few seconds in build/asan.
    sources: str  # These patterns below clusterctl/ name the files whose lines count for the coverage.


TARGETS = {
    "archive": Target(2000, "backup/age_header backup/archive backup/cluster_archive backup/contents backup/restore"),
    "events": Target(2000, "ansible/events ansible/facts ansible/run_result ansible/timeline look/answer run/redactor"),
    "http": Target(4000, "http/body http/exchange http/intake http/refusals http/target"),
    "inventory": Target(
        2000, "inventory/host_* inventory/plain_references inventory/source* inventory/survey inventory/values"
    ),
    "json": Target(6000, "base/json base/numbers fleet/identity/evidence fleet/input_checks fleet/spec_*"),
    "keys": Target(3000, "access/join_token access/pass backup/age_keys base/base64 base/mask base/ssh_key"),
    "machines": Target(1200, "base/text_file inventory/lists/*"),
    "sse": Target(10000, "client/sse_reader"),
    "words": Target(
        4000,
        (
            "base/duration base/name_ranges base/time fleet/selector fleet/placement/subnet inventory/ssh_arguments"
            " discover/targets"
        ),
    ),
    "yaml": Target(4000, "base/yaml*"),
}


def inputs_and_limits(name):
    seeds = HERE / "corpus" / name
    if SECONDS:
        collected = BUILD / "corpus" / name
        collected.mkdir(parents=True, exist_ok=True)
        return [f"-max_total_time={SECONDS}", collected, seeds]
    # The order of a folder and the operands of comparisons, which include paths, differ between machines.
    return [
        f"-runs={TARGETS[name].runs}",
        "-use_cmp=0",
        "-use_memmem=0",
        "-seed_inputs=" + ",".join(sorted(map(str, seeds.iterdir()))),
    ]


def fixed_addresses():
    """The sanitizer's cache of types branches on addresses.

    Some containers forbid fixing them, and short runs then vary a little.
    """
    return (
        ["setarch", "-R"]
        if subprocess.run(["setarch", "-R", "true"], capture_output=True, check=False).returncode == 0
        else []
    )


def share_of_lines(program, profile, patterns):
    files = [file for pattern in patterns.split() for file in (TOP / "clusterctl").glob(pattern + ".cpp")]
    merged = profile.with_suffix(".profdata")
    subprocess.run(["llvm-profdata-22", "merge", "-o", merged, profile], check=True)
    report = subprocess.check_output(
        ["llvm-cov-22", "export", "-summary-only", program, f"-instr-profile={merged}", *files]
    )
    return f'{json.loads(report)["data"][0]["totals"]["lines"]["percent"]:.0f}%'


def seconds_of_children():
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def test_each_target_has_its_files():
    declared = re.findall(r"^clusterctl_fuzz\((\w+)", (HERE / "CMakeLists.txt").read_text(), re.M)
    assert declared == list(TARGETS) == sorted(os.listdir(HERE / "corpus")) == sorted(os.listdir(HERE / "dictionaries"))
    assert not [
        pattern
        for target in TARGETS.values()
        for pattern in target.sources.split()
        if not list(TOP.glob(f"clusterctl/{pattern}.cpp"))
    ]


@pytest.fixture(name="scratch")
def folder_in_memory():
    """A disk would spend the time on fsync. The name has no random letters, for the reason given in harness.cpp."""
    folder = pathlib.Path(f"/dev/shm/clusterctl-fuzz-{os.getpid():07}")
    folder.mkdir(mode=0o700)
    yield folder
    shutil.rmtree(folder)


@pytest.mark.parametrize("name", TARGETS)
def test_the_fuzzer_finds_nothing(name, scratch, tmp_path, record_property):
    program, profile, findings = BUILD / "bin" / f"fuzz_{name}", tmp_path / "profile", BUILD / "findings"
    findings.mkdir(exist_ok=True)
    seed = 1 + int(os.environ.get("CLUSTERCTL_TEST_SEED", "0"))  # With 0, libFuzzer would draw one.
    before = seconds_of_children()
    done = subprocess.run(
        [
            *fixed_addresses(),
            program,
            f"-seed={seed}",
            f"-dict={HERE}/dictionaries/{name}",
            f"-artifact_prefix={findings}/{name}-",
            "-max_len=4096",
            "-len_control=100",
            "-timeout=120",
            "-reload=0",
            "-print_funcs=0",
            "-print_final_stats=1",
            *inputs_and_limits(name),
        ],
        env={
            "PATH": os.environ["PATH"],
            "TMPDIR": str(scratch),
            "LLVM_PROFILE_FILE": str(profile),
            "ASAN_OPTIONS": "malloc_context_size=2:quarantine_size_mb=16",
            "UBSAN_OPTIONS": "halt_on_error=1:print_stacktrace=1",
        },
        stderr=subprocess.PIPE,
        errors="replace",
        check=False,
    )
    seconds, failed = seconds_of_children() - before, done.returncode != 0
    executions, edges = (
        int(["0", *re.findall(label + r" +(\d+)", done.stderr)][-1]) for label in ("executed_units:", " cov:")
    )
    lines = share_of_lines(program, profile, TARGETS[name].sources) if SECONDS and not failed else "-"
    record_property("row", [name, f"{executions:,}", f"{seconds:.0f}", f"{edges:,}", lines, int(failed)])
    assert not failed, "\n".join(re.findall(r"^(?!#\d).*", done.stderr, re.M)[-80:])
    assert executions > 100 and edges > 100, "the target is not instrumented, or has not run"
