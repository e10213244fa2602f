"""Builds the Debian package of the working tree for lab nodes.

A package fits only the release that it was built on. For this machine's release, the built program is packed. For another release,
scripts/package runs in a container. Its build folder stays beside the lab's images, so a later run compiles only what has changed.
"""

import fcntl
import filecmp
import os
import pathlib
import platform
import shutil
import subprocess
import tempfile

from product import BINARY, BUILD_TIMEOUT, ROOT

ENGINE_DIR = pathlib.Path(os.environ.get("CLUSTERCTL_LAB_ENGINE_DIR", "/var/lib/clusterctl-lab"))


def package_for(lab, release):
    """Returns the bytes of the package. The lab must be up, since its engine runs the container."""
    if release == platform.freedesktop_os_release().get("VERSION_CODENAME"):
        with tempfile.TemporaryDirectory() as folder:
            path = subprocess.check_output([ROOT / "scripts/package", "--program", BINARY, "--output", folder], text=True)
            return pathlib.Path(path.strip()).read_bytes()
    image = lab.run("image", release, timeout=BUILD_TIMEOUT).stdout.strip()
    tree = ENGINE_DIR / ("package-" + image.partition(":")[2])
    with open(f"{tree}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        copy_sources(tree)
        build_in_container(lab, image, tree)
        package, = (tree / "build/package").glob("*.deb")
        return package.read_bytes()


def copy_sources(tree):
    """Makes the folder equal to the working tree. Unchanged files keep their times, so they are not compiled again."""
    listed = subprocess.check_output(["git", "-C", ROOT, "ls-files", "-zco", "--exclude-standard"], text=True).split("\0")
    names = {pathlib.Path(name) for name in listed if (ROOT / name).is_file() or (ROOT / name).is_symlink()}
    for old in sorted(tree.rglob("*"), reverse=True):
        name = old.relative_to(tree)
        if name.parts[0] == "build":
            continue
        if old.is_symlink() or old.is_file() and not (name in names and is_same(ROOT / name, old)):
            old.unlink()
        elif old.is_dir() and not any(old.iterdir()):
            old.rmdir()
    for name in names:
        if not (tree / name).exists():
            (tree / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / name, tree / name, follow_symlinks=False)


def is_same(source, copy):
    return source.stat().st_mode == copy.stat().st_mode and filecmp.cmp(source, copy, shallow=False)


def build_in_container(lab, image, tree):
    """The compiler gives way to lab nodes. With --init, a signal to the client ends the build."""
    command = ["docker", "--host", lab.settings["DOCKER_HOST"], "run", "--rm", "--init", "--network", "host", "--cpu-shares", "256",
               "--label", "clusterctl.run=" + os.environ.get("CLUSTERCTL_TEST_RUN", ""), "--env", "CCACHE_DISABLE=1",
               "--volume", f"{tree}:/src", "--entrypoint", "/src/scripts/package", image]
    done = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=BUILD_TIMEOUT)
    assert done.returncode == 0, f"scripts/package failed in {image}:\n{done.stdout[-5000:]}"
