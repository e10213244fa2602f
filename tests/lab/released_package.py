"""Builds the last release from git. The program is not optimised, which halves the time, and is kept below build/."""

import fcntl
import os
import pathlib
import subprocess

import pytest

from product import ROOT

COMMIT, VERSION = "2640e146", "1.1.0"
TREE = ROOT / "build" / "released" / COMMIT


def program():
    path = TREE / "build/bin/clusterctl"
    TREE.parent.mkdir(parents=True, exist_ok=True)
    with open(TREE.with_suffix(".lock"), "w", encoding="ascii") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # Two parts may need it at once.
        if not path.exists():
            archive = subprocess.run(["git", "-C", ROOT, "archive", COMMIT], capture_output=True, check=False)
            if archive.returncode != 0:
                pytest.skip("this clone does not have the commit " + COMMIT)
            TREE.mkdir(exist_ok=True)
            subprocess.run(["tar", "-x", "-C", TREE], input=archive.stdout, check=True)
            subprocess.run(
                ["cmake", "--preset", "release", "-DCMAKE_BUILD_TYPE=None", "-DCLUSTERCTL_TESTS=OFF"],
                cwd=TREE,
                env={**os.environ, "CXX": "/usr/bin/g++"},  # It was released with Debian's compiler and libstdc++.
                check=True,
            )
            subprocess.run(["cmake", "--build", "build", "--target", "clusterctl", "-j2"], cwd=TREE, check=True)
    return path


def package():
    # dpkg-shlibdeps must find Debian's libstdc++ before that of a newer compiler, which belongs to no package.
    environment = {**os.environ, "LD_LIBRARY_PATH": ":".join(map(str, pathlib.Path("/usr/lib").glob("*-linux-*")))}
    path = subprocess.check_output([TREE / "scripts/package", "--program", program()], env=environment, text=True)
    return pathlib.Path(path.strip()).read_bytes()
