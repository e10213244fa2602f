"""The event stream with the ansible-core of a newer Debian release: the tests that the machine's own ansible-core
passes as well.
"""

import os
import subprocess
import sys

import pytest

import product


@pytest.mark.full
def test_the_event_stream_of_a_newer_ansible(tmp_path):
    program = product.Lab("events", tmp_path / "lab").ansible_of("trixie")
    result = subprocess.run(
        [
            sys.executable,
            "-m",
            "pytest",
            "-q",
            "-p",
            "no:cacheprovider",
            f"--basetemp={tmp_path / 'events'}",
            product.ROOT / "tests" / "unit-ansible" / "test_events.py",
            product.ROOT / "tests" / "unit-ansible" / "test_bundle.py",
        ],
        env=dict(os.environ, CLUSTERCTL_TEST_ANSIBLE=program),
        text=True,
        capture_output=True,
        timeout=1800,
    )
    assert result.returncode == 0, result.stdout[-5000:] + result.stderr
