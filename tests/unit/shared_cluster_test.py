"""When test files share a cluster, and when the next one gets a new one. tests/lab/test_shared_cluster.py tries the
checks on real nodes.
"""

import os
import pathlib
import re
import subprocess
import sys

import pytest

LAB = pathlib.Path(__file__).resolve().parents[1] / "lab"
CLUSTER_WITHOUT_NODES = """
import shared_cluster

class Cluster:
    def __init__(self, size, directory):
        self.size, self.lab, self.c = size, None, []
    def build(self):
        print("<build>")
        assert self.size[0] > 0
    def renew(self):
        print("<renew>")
        assert not self.c
    def remove(self):
        print("<remove>")

shared_cluster.Cluster = Cluster
"""
FILE = "import shared_cluster\nlab, c = shared_cluster.fixtures({})\ndef test_it(c):\n    {}\n"


@pytest.mark.parametrize(
    "arguments, body, steps",
    [
        pytest.param("3", "pass", "build renew remove", id="unchanged"),
        pytest.param("3", "c.append('change')", "build renew remove build remove", id="changed"),
        pytest.param("3", "assert False", "build remove build remove", id="failed-test"),
        pytest.param("0", "pass", "build remove build remove", id="failed-build"),
        pytest.param("3, destroys=True", "pass", "build remove build remove", id="destroyed"),
        pytest.param("3, workers=1", "pass", "build remove build remove", id="other-size"),
    ],
)
def test_the_second_file_passes_whatever_the_first_has_done(tmp_path, arguments, body, steps):
    (tmp_path / "conftest.py").write_text(CLUSTER_WITHOUT_NODES)
    (tmp_path / "test_first.py").write_text(FILE.format(arguments, body))
    (tmp_path / "test_second.py").write_text(FILE.format("3", "assert c == []"))
    env = dict(os.environ, PYTHONPATH=str(LAB), PYTEST_DISABLE_PLUGIN_AUTOLOAD="1", PYTEST_ADDOPTS="")
    shown = subprocess.run(
        [sys.executable, "-m", "pytest", "-s", "-rp", "--tb=no", f"--basetemp={tmp_path}/tmp"],
        cwd=tmp_path,
        env=env,
        text=True,
        capture_output=True,
        timeout=120,
    ).stdout
    assert re.findall(r"<(\w+)>", shown) == steps.split() and "PASSED test_second.py" in shown, shown
