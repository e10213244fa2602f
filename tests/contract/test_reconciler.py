"""Runs the unit tests of the UCP stand-in's reconciler. They need no lab, but share the build of the stand-ins."""

import fcntl
import pathlib
import runpy
import subprocess

import pytest

pytestmark = pytest.mark.full  # Compiling takes over a minute.

TOP = pathlib.Path(__file__).resolve().parents[2]


def test_reconciler():
    folder = TOP / "build" / "standins"
    folder.mkdir(parents=True, exist_ok=True)
    with open(folder / "lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        runpy.run_path(str(TOP / "tests" / "doubles" / "ddc" / "build"))["compile_programs"](
            folder, ["ucp_reconcile_test"], 1
        )
    done = subprocess.run([folder / "bin" / "ucp_reconcile_test"], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
