"""A small tree with a copy of scripts/test, whose own tests pass or fail on demand. It has stand-ins for docker and
scripts/lab, and an engine folder of its own, so that no test of the runner reaches a real lab."""

import importlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys

TOP = pathlib.Path(__file__).resolve().parents[2]
PASSES = "def test_passes():\n    pass\n"

sys.path.append(str(TOP / "scripts/test.d"))
parts, progress, schedule, suites, tools = map(
    importlib.import_module, ("parts", "progress", "schedule", "suites", "tools")
)


class Tree:
    def __init__(self, top):
        self.top = top
        self.environment = {
            "PATH": f"{top}/bin:/usr/bin:/usr/sbin",
            "CLUSTERCTL_LAB_ENGINE_DIR": str(top / "engine"),
            "CLUSTERCTL_TEST_JOBS": "2",
            "CLUSTERCTL_CI_DIR": str(top / "ci"),
        }
        shutil.copytree(TOP / "scripts/test.d", top / "scripts/test.d")
        for name in (
            "scripts/test",
            ".ci/run",
            "tests/pytest.ini",
            "tests/common/failures_at_once.py",
            "cmake/clusterctl_sanitizer.cmake",
            "tests/unit/sanitizer_reports.cpp",
        ):
            self.write(name, (TOP / name).read_text())
        self.write("scripts/test.d/last-green.txt", "")
        for name in ("scripts/setup", "scripts/lab", "bin/docker", "bin/micromamba"):
            self.write(name, f'#!/bin/sh\necho "$*" >>{os.path.basename(name)}-calls\n')
        for name in ("cmake", "ctest"):  # Those in /usr/bin may be too old.
            self.write("bin/" + name, f'#!/bin/sh\nexec {shutil.which(name)} "$@"\n')
        self.write("wait-for", '#!/bin/sh\nfor _ in $(seq 1200); do [ -e "$1" ] && exit; sleep 0.1; done; exit 1\n')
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
        self.write(
            "CMakePresets.json",
            json.dumps(
                {
                    "version": 6,
                    "buildPresets": [{"name": name, "configurePreset": name} for name in folders],
                    "configurePresets": [
                        {"name": name, "generator": "Ninja", "binaryDir": folder} for name, folder in folders.items()
                    ],
                }
            ),
        )
        self.write(
            "program",
            "#!/bin/sh\nmkdir -p results\necho '<testsuite><testcase name=\"one\"/></testsuite>' >results/program.xml\n"
            + script,
        )
        self.write(
            "CMakeLists.txt",
            f"""cmake_minimum_required(VERSION 4.4)
            set(CMAKE_CXX_COMPILER clang++-22)
            set(CMAKE_CXX_COMPILER_FORCED ON)
            project(small {language})
            add_custom_target(clusterctl)
            add_custom_target(threaded_tests)
            enable_testing()
            add_test(NAME program COMMAND {self.top}/program)
            set_tests_properties(program PROPERTIES LABELS threads)
            {more}""",
        )

    def read(self, name):
        return (self.top / name).read_text()

    def suite(self, script=""):
        """Replaces all suites by a shell script, before which one check has passed. $name is the suite or part, and
        $out its folder.
        """
        self.write(
            "scripts/test.d/suite", '#!/bin/bash\nout=$2 name=${2##*/}\necho "passed $1" >"$out/steps"\n' + script
        )

    def table(self, module, *rows):
        """Replaces the rows of parts.py or suites.py."""
        name = f"scripts/test.d/{module}.py"
        self.write(name, f"{self.read(name)}\n{module.upper()} = [{', '.join(rows)}]\n")

    def commit(self):
        self.write(".gitignore", "/build/\n/engine/\n/ci/\n/*-calls\n")
        return subprocess.check_output(
            (
                "git init -q && git add -A && git -c user.name=test -c user.email=test@localhost commit -qm test && "
                "git rev-parse --short=12 HEAD"
            ),
            shell=True,
            cwd=self.top,
            env=self.environment,
            text=True,
        ).strip()

    def start(self, *arguments, stdout=subprocess.DEVNULL):
        return subprocess.Popen(
            [self.top / "scripts/test", *arguments], env=self.environment, stdin=subprocess.DEVNULL, stdout=stdout
        )

    def run(self, *arguments, program="scripts/test", **variables):
        return subprocess.run(
            [self.top / program, *arguments],
            env=self.environment | variables,
            text=True,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            timeout=600,
        )

    def rows(self, *arguments):
        """Runs scripts/test, which must succeed, and returns the names in its table."""
        done = self.run(*arguments)
        assert done.returncode == 0, done.stdout + done.stderr
        return re.findall(r"(?m)^([\w-]+) +ok ", done.stdout)


def plan(*arguments, top=TOP):
    """Returns the names that --plan lists, each with the rest of its line."""
    output = subprocess.check_output(
        [top / "scripts/test", "--plan", *arguments],
        env={"PATH": os.environ["PATH"], "CLUSTERCTL_TEST_JOBS": "2"},
        text=True,
    )
    return dict(re.findall(r"(?m)^([\w-]+)(?: +|$)(.*)", output))
