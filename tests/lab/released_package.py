"""Builds the Debian package of a released commit from git. The program is not optimised, which halves the time, and is kept below build/."""

import pathlib
import subprocess

import pytest

from product import ROOT


def package_of(commit):
    tree = ROOT / "build" / "released" / commit
    program = tree / "build/bin/clusterctl"
    if not program.exists():
        archive = subprocess.run(["git", "-C", ROOT, "archive", commit], capture_output=True, check=False)
        if archive.returncode != 0:
            pytest.skip("this clone does not have the commit " + commit)
        tree.mkdir(parents=True, exist_ok=True)
        subprocess.run(["tar", "-x", "-C", tree], input=archive.stdout, check=True)
        subprocess.run(["cmake", "--preset", "release", "-DCMAKE_BUILD_TYPE=None", "-DCLUSTERCTL_TESTS=OFF"], cwd=tree, check=True)
        subprocess.run(["cmake", "--build", "build", "--target", "clusterctl", "-j2"], cwd=tree, check=True)
    path = subprocess.check_output([tree / "scripts/package", "--program", program], text=True)
    return pathlib.Path(path.strip()).read_bytes()
